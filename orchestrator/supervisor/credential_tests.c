/* The actor tests changed keys and known hosts before the supervisor adopts them. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/machine/policy/policy_logins.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/sys/now.h"

static bool has_actor(const struct supervisor *s)
{
    for (uint32_t i = 0; i < s->child_count; i++)
        if (s->children[i].role == EPHOR__ROLE__ACTOR)
            return s->children[i].is_ready && s->children[i].control != NULL;
    return false;
}

static void finish(struct supervisor *s, struct pending_login *pending, const char *refusal)
{
    struct pending_login done = *pending;
    if (done.then == NULL)
        return;
    *pending = (struct pending_login){.then = NULL};
    done.then(s, done.conf, done.apply, refusal);
    ephor__policy_apply__free_unpacked(done.apply, NULL);
}

void logins_cancel(struct supervisor *s, enum login_purpose purpose)
{
    struct pending_login *pending = &s->logins[purpose];
    offer_refuse(s, pending->apply, "the file was read again in the meantime");
    ephor__policy_apply__free_unpacked(pending->apply, NULL);
    conf_free(pending->conf);
    *pending = (struct pending_login){.then = NULL};
}

static void ask_actor(struct supervisor *s, const struct conf *fresh, uint64_t sequence)
{
    Ephor__LoginTest test = EPHOR__LOGIN_TEST__INIT;
    Ephor__Setup keys = EPHOR__SETUP__INIT;
    int fd = fresh == NULL ? -1 : conf_shared(fresh)->fd;
    secrets_read_ssh(conf_local(fresh != NULL ? fresh : s->conf), &keys);
    if (fresh != NULL && fd < 0)
        test.policy = *conf_packed(fresh);
    test.sequence = sequence;
    test.ssh = keys.ssh;
    test.n_ssh = keys.n_ssh;
    children_report(s, EPHOR__ROLE__ACTOR, MESSAGE_OF(LOGIN_TEST, login_test, &test), fd);
    secrets_free(&keys);
}

void logins_test(struct supervisor *s, struct conf *fresh, const Ephor__PolicyApply *apply,
                 logins_then *then)
{
    enum login_purpose purpose = fresh == NULL                   ? LOGIN_FOR_KEYS
                                 : apply != NULL && apply->trial ? LOGIN_FOR_TRIAL
                                                                 : LOGIN_FOR_RELOAD;
    logins_cancel(s, purpose);
    if (!has_actor(s) || (apply != NULL && apply->force)) { /* without one, no login works */
        then(s, fresh, apply, "");
        return;
    }
    s->logins[purpose] = (struct pending_login){.then = then,
                                                .conf = fresh,
                                                .apply = apply == NULL ? NULL : message_copy(apply),
                                                .sequence = ++s->login_sequence,
                                                .begin_ms = now_mono_ms()};
    ask_actor(s, fresh, s->login_sequence);
}

void logins_on_result(struct supervisor *s, const Ephor__LoginResult *result)
{
    s->are_logins_tested = result->has_tested;
    for (int i = 0; i < LOGIN_PURPOSES && !s->is_stopping; i++)
        if (s->logins[i].sequence == result->sequence)
            finish(s, &s->logins[i], result->refusal);
    s->are_logins_tested = false;
}

void logins_watch(struct supervisor *s)
{
    for (int i = 0; i < LOGIN_PURPOSES; i++)
        if (now_mono_ms() - s->logins[i].begin_ms >= LOGIN_TEST_MS)
            finish(s, &s->logins[i],
                   "the actor process did not finish its test of the SSH logins: try again, or "
                   "use 'ephorctl config apply --force'");
}

void logins_close(struct supervisor *s)
{
    for (int i = 0; i < LOGIN_PURPOSES; i++)
        logins_cancel(s, (enum login_purpose)i);
}
