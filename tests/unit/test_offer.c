/* What the quorum process is told of the policy, and what becomes of its answer. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/sys/now.h"

#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

static struct supervisor s;
static struct conf_test t;
static int64_t clock_ms;
static bool was_asked, was_compared;
static char digest[DIGEST_SIZE];

/* ---- what the rest of the supervisor would do */

void supervisor_on_change(struct supervisor *supervisor)
{
    (void)supervisor;
}

int64_t now_mono_ms(void)
{
    return clock_ms;
}

void children_report(struct supervisor *supervisor, Ephor__Role role, const Ephor__Message *m,
                     int fd)
{
    (void)supervisor, (void)fd;
    ck_assert_int_eq(role, EPHOR__ROLE__QUORUM);
    ck_assert_int_eq(m->body_case, EPHOR__MESSAGE__BODY_POLICY_OFFER);
    was_asked = m->policy_offer->asked;
    was_compared = m->policy_offer->compares;
    snprintf(digest, sizeof(digest), "%s", m->policy_offer->digest);
}

/* ---- */

static void set_up(void)
{
    conf_test_init(&t);
    conf_test_must_load_text(&t, "name = \"t\";\n");
}

static void tear_down(void)
{
    conf_test_close(&t);
}

/* A file that nobody asked for changes nothing where others have a policy: a reload that began
 * while there was no quorum process would be forgotten, and told as done. */
TEST(a_reload_without_an_answer_is_still_asked_for)
{
    Ephor__PolicyReply reply = EPHOR__POLICY_REPLY__INIT;
    char text[] = "adopted";
    reply.accepted = true;
    reply.text = text;
    offer_send(&s, t.conf, false, NULL);
    ck_assert(!was_asked);
    s.is_reload_open = true;
    offer_send(&s, t.conf, false, NULL);
    ck_assert(was_asked);
    offer_on_reply(&s, &reply);
    ck_assert(s.last_reload_ok);
    offer_send(&s, t.conf, false, NULL);
    ck_assert(!was_asked);
}

static void edit(const char *text)
{
    was_compared = false;
    clock_ms += 3600000;
    s.conf_path = conf_test_write(&t, "edited.conf", text, strlen(text), 0600);
    offer_compare(&s);
}

TEST(an_edited_file_is_noticed_without_a_reload)
{
    char loaded[DIGEST_SIZE];
    offer_digest(t.conf, loaded);
    edit("name = \"other\";\n");
    ck_assert(!was_compared); /* ephord has only begun */
    edit("name = \"t\";\n");
    ck_assert(was_compared && strcmp(digest, loaded) == 0);
    edit("name = \"other\";\n");
    ck_assert(was_compared && strcmp(digest, loaded) != 0);
    edit("name = ;\n");
    ck_assert(!was_compared && strstr(s.file_trouble, "edited.conf:1") != NULL);
    edit("name = \"t\";\n");
    ck_assert(was_compared && s.file_trouble[0] == '\0');
    was_compared = false;
    offer_compare(&s); /* not all the time */
    ck_assert(!was_compared);
    s.has_cluster = s.cluster.is_observer = true;
    edit("name = \"t\";\n");
    ck_assert(!was_compared);
    s.has_cluster = s.cluster.is_observer = false;
}

static bool compares_after(int64_t ms)
{
    was_compared = false;
    clock_ms += ms;
    offer_compare(&s);
    return was_compared;
}

/* Receivers would otherwise read after 30 seconds that a file which was copied is outdated. */
TEST(the_file_is_compared_upon_a_new_policy_and_soon_after)
{
    edit("name = \"t\";\n");
    ck_assert(!compares_after(10000));
    offer_on_new_policy(&s);
    ck_assert(compares_after(0));
    ck_assert(compares_after(10000));
    ck_assert(compares_after(60000));
    ck_assert(!compares_after(10000));
}

TEST(a_copied_file_is_compared_within_seconds)
{
    const char *text = "name = \"copied\";\n";
    edit("name = \"t\";\n");
    s.conf_path = conf_test_write(&t, "edited.conf", text, strlen(text), 0600);
    ck_assert(!compares_after(1000));
    ck_assert(compares_after(5000));
}

SUITE(.setup = set_up, .teardown = tear_down);
