/* A file that is older than the active policy must not undo the changes of others. */
#include "tests/unit/conf_fixture.h"
#include "tests/unit/policy_offers_fixture.h"

#define N1 "{ node = \"n1\"; }"
#define FIRST "{ node = \"n1\"; priority = 3; }"
#define N2 "{ node = \"n2\"; }"
#define WEB(members, more) "web : { members = ( " members " ); " more " };"
#define DB "db : { members = ( " N1 " ); };"
#define MAIL "mail : { members = ( " N1 " ); };"
#define RESTART(words) "restart = [ \"/bin/web\", " words " ];"
#define PLAIN WEB(N1, "")
#define EDITED WEB(N1, "moves_max = 7;")

static struct conf_test file;
static char digest_of_file[DIGEST_SIZE];

static Ephor__PolicyOffer read_file(const char *services)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    char text[2048];
    text_format(text, sizeof(text),
                "name = \"t\"; nodes : { n1 : { address = \"10.0.0.1\"; transport = \"local\"; };"
                "n2 : { address = \"10.0.0.2\"; transport = \"none\"; }; }; services : { %s };",
                services);
    conf_test_init(&file);
    ck_assert_msg(conf_test_load_text(&file, text, 0) == ERR_OK, "%s",
                  buf_string(&file.report.errors));
    offer.policy = *conf_packed(file.conf);
    policy_digest(&offer.policy, digest_of_file);
    offer.digest = digest_of_file;
    offer.author = "file";
    return offer;
}

enum occasion { START, COMPARISON, RELOAD, APPLY, OVERWRITE };

static void offer_file(enum occasion occasion, const char *services)
{
    Ephor__PolicyOffer offer = read_file(services);
    offer.asked = occasion >= RELOAD;
    offer.sequence = occasion == APPLY ? 41 : 0;
    offer.overwrite = offer.force = occasion == OVERWRITE;
    offer.compares = occasion == COMPARISON;
    answer.text[0] = '\0';
    policy_proposals_read(&q, &offer, -1);
    conf_test_close(&file);
}

static void apply_elsewhere(const char *services)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    adopted.policy = read_file(services).policy;
    adopted.digest = digest_of_file;
    adopted.author = "root on c2";
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    apply(&fact);
    ck_assert_str_eq(q.machine.policy_digest, digest_of_file);
    conf_test_close(&file);
    file_base_follow(&q);
}

static void restart_process(void)
{
    q.machine.core->controllers[SELF - 1].file = file_base_follow(&q);
    q.file_base = (struct file_base){.seen = 0};
    q.file_digest[0] = '\0';
    q.machine.core->controllers[SELF - 1].file = file_base_follow(&q);
}

static void found_cluster(const char *services)
{
    static Ephor__ClusterMember all[THIRD], *list[THIRD];
    for (uint32_t i = 0; i < THIRD; i++) {
        ephor__cluster_member__init(list[i] = &all[i]);
        all[i].id = i + 1;
    }
    members.members = list;
    members.n_members = THIRD;
    machine_close(&q.machine);
    machine_init(&q.machine);
    q.seat = SELF;
    written = file_questions = 0;
    offer_file(START, services);
    commit();
    file_base_follow(&q);
}

static void answer_survey(uint32_t from, const char *digest)
{
    Ephor__FileDigest talk = EPHOR__FILE_DIGEST__INIT;
    talk.digest = (char *)(uintptr_t)digest;
    policy_proposals_on_file_digest(&q, from, &talk);
}

/* The other controllers have other files. NULL expects that the file is proposed. */
#define check_reload(...) check_offer(RELOAD, __VA_ARGS__)
static void check_offer(enum occasion occasion, const char *services, const char *refusal)
{
    offer_file(occasion, services);
    answer_survey(OTHER, "other");
    answer_survey(THIRD, "other");
    if (refusal != NULL)
        check_refused(refusal, written);
    else
        ck_assert_msg(proposed != NULL, "%s", answer.text);
}

static const struct {
    const char *first, *elsewhere, *reloaded, *refusal;
} edits[] = {
    {PLAIN, PLAIN DB, EDITED,
     "would remove services.db: it is older than policy 2 (by root on c2)"},
    {PLAIN DB, PLAIN, EDITED DB, "would bring back services.db: "},
    {PLAIN, EDITED, PLAIN DB, "would revert services.web.moves_max: "},
    {PLAIN, EDITED DB MAIL, WEB(N1, "hold_down = \"9s\";"),
     "would remove services.db, services.mail and revert services.web.moves_max: "},
    {PLAIN, WEB(N1 "," N2, ""), WEB(FIRST, ""), "would revert services.web.members: "},
    {WEB(N1, RESTART("\"a\"")), WEB(N1, RESTART("\"a\", \"b\"")), WEB(N1, RESTART("\"a\", \"c\"")),
     "would revert services.web.restart"},
    {PLAIN, EDITED, WEB(N1, "moves_max = 8;"), "would revert services.web.moves_max"},
    {PLAIN, WEB(N2, ""), WEB(N1 "," N2, ""), "would revert services.web.members"},
    {PLAIN, WEB(FIRST, ""), WEB(N1 "," N2, ""), "would revert services.web.members"},
    {PLAIN, PLAIN DB, PLAIN "db : { members = ( " N2 " ); };", "would revert services.db.members"},
    {PLAIN DB, EDITED DB, DB, "would remove services.web"},
    /* These were copied, edited and reloaded before the copy was noticed. */
    {PLAIN, PLAIN DB, EDITED DB, NULL},
    {PLAIN MAIL, PLAIN MAIL DB, PLAIN DB, NULL},
    {PLAIN, WEB(FIRST, ""), WEB(FIRST "," N2, ""), NULL},
};

TEST(test_a_file_must_not_undo_changes_of_others, .rows = COUNT_OF(edits))
{
    found_cluster(edits[_i].first);
    apply_elsewhere(edits[_i].elsewhere);
    check_reload(edits[_i].reloaded, edits[_i].refusal);
    if (edits[_i].refusal == NULL)
        return;
    check_reload(edits[_i].reloaded, "'ephorctl config apply --overwrite'");
    offer_file(OVERWRITE, edits[_i].reloaded);
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_the_base_of_a_file_outlasts_edits_and_restarts, .rows = 2)
{
    bool was_copied = _i == 1;
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB MAIL);
    if (was_copied)
        offer_file(COMPARISON, PLAIN DB MAIL);
    offer_file(COMPARISON, EDITED MAIL);
    restart_process();
    offer_file(START, EDITED MAIL);
    ck_assert(answer.is_accepted && proposed == NULL);
    check_reload(EDITED MAIL, was_copied ? NULL : "would remove services.db");
}

TEST(test_a_copy_of_a_policy_between_lacks_the_later_ones)
{
    found_cluster(PLAIN);
    apply_elsewhere(EDITED DB);
    apply_elsewhere(EDITED DB MAIL);
    offer_file(COMPARISON, EDITED DB);
    check_reload(EDITED, "would remove services.mail: ");
}

/* The others were removed, or have not joined yet. */
TEST(test_the_start_of_a_last_controller_undoes_nothing)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    is_alone = true;
    restart_process();
    offer_file(START, EDITED);
    ck_assert(answer.is_accepted && proposed == NULL);
    ck_assert_ptr_nonnull(strstr(answer.text, "would remove services.db"));
}

TEST(test_a_new_controller_removes_nothing_even_with_the_name_of_an_author)
{
    found_cluster(PLAIN DB);
    q.file_base = (struct file_base){.seen = 0};
    q.file_digest[0] = '\0';
    offer_file(START, EDITED);
    check_reload(EDITED, "would remove services.db: ");
    check_reload(EDITED DB, NULL);
}

TEST(test_a_base_that_has_left_the_history)
{
    char services[256];
    found_cluster(PLAIN);
    for (int i = 1; i <= HISTORY_MAX + 1; i++) {
        text_format(services, sizeof(services), WEB(N1, "moves_max = 7; hold_down = \"%dm\";") DB,
                    i);
        apply_elsewhere(services);
    }
    check_reload(EDITED, "would remove services.db");
    check_reload(WEB(N1, "hold_down = \"17m\";") DB, "would revert services.web.moves_max");
    offer_file(COMPARISON, services);
    check_reload(WEB(N1, "hold_down = \"17m\";") DB, NULL);
}

TEST(test_a_restored_file_is_as_old_as_the_policy_that_it_resembles, .rows = 2)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    apply_elsewhere(PLAIN DB MAIL);
    apply_elsewhere(PLAIN DB);
    offer_file(COMPARISON, PLAIN DB);
    check_offer(APPLY, _i == 0 ? PLAIN : EDITED, "would remove services.db: it looks like a");
}

TEST(test_a_file_does_not_remove_what_a_rollback_has_restored, .rows = 2)
{
    found_cluster(PLAIN DB);
    apply_elsewhere(PLAIN);
    offer_file(COMPARISON, PLAIN);
    roll_back(0, "");
    commit();
    is_alone = _i == 1;
    check_reload(EDITED, is_alone ? NULL : "would remove services.db");
}

TEST(test_a_file_may_undo_a_rollback_of_its_own_controller)
{
    found_cluster(PLAIN);
    check_reload(PLAIN DB, NULL);
    commit();
    file_base_follow(&q);
    roll_back(0, "");
    commit();
    check_reload(EDITED DB, NULL);
}

TEST(test_a_version_that_was_taken_back_may_be_applied_again)
{
    found_cluster(PLAIN DB);
    check_reload(PLAIN, NULL);
    commit();
    file_base_follow(&q);
    roll_back(0, "");
    commit();
    offer_file(COMPARISON, PLAIN DB);
    file_base_follow(&q);
    check_offer(APPLY, PLAIN, NULL);
}

TEST(test_the_author_may_have_the_same_file)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    offer_file(RELOAD, EDITED);
    ck_assert(file_questions == 2 && proposed == NULL && answer.text[0] == '\0');
    answer_survey(OTHER, "other");
    answer_survey(THIRD, digest_of_file);
    check_refused("would remove services.db", 2);
    offer_file(RELOAD, EDITED);
    answer_survey(OTHER, digest_of_file);
    answer_survey(THIRD, "other");
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_all_others_may_have_the_same_file)
{
    found_cluster(PLAIN DB);
    q.file_base = (struct file_base){.seen = 0};
    q.file_digest[0] = '\0';
    offer_file(RELOAD, EDITED);
    answer_survey(OTHER, digest_of_file);
    answer_survey(THIRD, digest_of_file);
    ck_assert_ptr_nonnull(proposed);
}

TEST(test_an_earlier_version_is_judged_by_its_presence, .rows = 2)
{
    found_cluster(PLAIN);
    apply_elsewhere(PLAIN DB);
    offer_file(COMPARISON, EDITED);
    q.machine.core->controllers[OTHER - 1].file =
        policy_digest_number(_i == 0 ? "other" : digest_of_file);
    offer_file(RELOAD, EDITED);
    mono_ms += FILE_SURVEY_MS;
    policy_proposals_propose(&q);
    ck_assert(answer.is_accepted == (_i == 1) && (proposed != NULL) == (_i == 1));
}

/* Its proposal could not name the policy that it replaces. */
TEST(test_a_follower_without_a_policy_proposes_none)
{
    machine_close(&q.machine);
    machine_init(&q.machine);
    q.is_leading = false;
    q.leader = OTHER;
    hang_up(2);
    ck_assert_ptr_null(proposed);
}

SUITE(.setup = setup, .teardown = teardown);
