/* NO-HARM: the supervisor keeps its configuration unless the new file is valid, needs no restart,
 * and has passed the actor's test of the logins. */
#include "orchestrator/machine/policy/policy_logins.h"
#include "orchestrator/supervisor/supervisor.h"
#include "tests/harness/clock.h"
#include "tests/harness/harness.h"
#include "tests/harness/wrapped.h"
#include "tests/unit/fleet_fixture.h"

#define FILE_WITH(local)                                                                     \
    "name = \"shop\"; nodes : { n1 : { address = \"127.0.0.1\"; transport = \"none\"; }; };" \
    "local : { user = \"\"; operator_group = \"\"; cluster_dir = \"/nonexistent\"; " local " };"

WRAPPED(children_report);
WRAPPED(children_setup);
WRAPPED(children_setup_role);

static bool is_adopted;

void __wrap_children_report(struct supervisor *s, Ephor__Role role, const Ephor__Message *m, int fd)
{
    (void)s, (void)role, (void)m, (void)fd;
}

void __wrap_children_setup(struct supervisor *s)
{
    (void)s;
    is_adopted = true;
}

void __wrap_children_setup_role(struct supervisor *s, Ephor__Role role)
{
    (void)s, (void)role;
}

static const struct reload {
    const char *file;
    bool is_adopted;
    bool login_fails, is_result_old, is_forced, is_trial, was_edited;
} reloads[] = {
    {FILE_WITH(""), .is_adopted = true},
    {FILE_WITH("unknown = 1;"), false, .is_forced = true},
    {FILE_WITH("state_dir = \"/nonexistent\";"), false, .is_forced = true},
    {FILE_WITH(""), false, .login_fails = true},
    {FILE_WITH(""), true, .login_fails = true, .is_forced = true},
    {FILE_WITH(""), false, .is_result_old = true},
    {FILE_WITH(""), false, .is_trial = true},
    {FILE_WITH(""), false, .was_edited = true},
};

TEST(only_a_tested_file_is_adopted, .rows = COUNT_OF(reloads), .setup = clock_use_virtual)
{
    struct supervisor s = {.notify.fd = -1, .child_count = 1};
    const struct reload *row = &reloads[_i];
    Ephor__PolicyApply apply = EPHOR__POLICY_APPLY__INIT;
    Ephor__LoginResult result = EPHOR__LOGIN_RESULT__INIT;
    char path[32], digest[DIGEST_SIZE] = "";
    int fd = memfd_create("conf", MFD_CLOEXEC);
    ck_assert_int_gt(dprintf(fd, "%s", row->file), 0);
    text_format(path, sizeof(path), "/proc/self/fd/%d", fd);
    s.conf_path = path;
    s.conf = fleet_load(FILE_WITH(""));
    s.children[0] =
        (struct child){.role = EPHOR__ROLE__ACTOR, .is_ready = true, .control = (void *)&s};
    if (!row->was_edited)
        offer_digest(s.conf, digest);
    apply.digest = digest;
    apply.force = row->is_forced;
    apply.trial = row->is_trial;
    supervisor_apply(&s, &apply);
    result.sequence = s.login_sequence - row->is_result_old;
    result.refusal = FLEET_TEXT(row->login_fails ? "the new login fails" : "");
    logins_on_result(&s, &result);
    clock_advance(LOGIN_TEST_MS);
    logins_watch(&s);
    ck_assert_msg(is_adopted == row->is_adopted, "%s", s.last_reload_text);
    secrets_past_close(&s.past);
    conf_free(s.conf);
    close(fd);
}
