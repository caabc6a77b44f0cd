#include "orchestrator/actor/monitored_hosts.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/fresh_logins.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/login_test.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    SLOW_BEAT_MS = 1000,
    LATE_MS = 3 * SLOW_BEAT_MS,
    UNLINKED_MS = 30000, /* An actor that had ended would be back by then. */
    NICENESS = 5,
    SPARE_FILES = 64,
};

struct monitor {
    struct actor actor;
    struct timer *test_beat; /* Login tests cannot wait for the slow beat. */
    size_t files_max;
    int64_t linked_ms, lent_ms;
};

/* ---------------------------------------------------------------- from the actor */

static void repeat_status(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        node->status_hash = 0;
        node_send_status(node);
    }
}

static void adopt_nodes(struct actor *actor, const Ephor__Policy *policy,
                        const Ephor__Delegation *delegation)
{
    free(actor->delegated);
    actor->delegated = calloc(policy->n_nodes + 1, 1);
    PRE(actor->delegated != NULL && delegation->nodes.len == policy->n_nodes);
    for (size_t i = 0; i < policy->n_nodes; i++)
        actor->delegated[i] = delegation->nodes.data[i];
    if (delegation->repeats)
        nodes_adopt(actor, policy);
    else
        nodes_graft(actor, policy);
    bool is_return = delegation->adopted->index == actor->policy_index && !delegation->repeats;
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        node->was_returned |= is_return && node->previous_number == UINT32_MAX;
    actor->policy_index = delegation->adopted->index;
}

static void on_delegation(struct monitor *monitor, const Ephor__Delegation *delegation, int fd)
{
    struct actor *actor = &monitor->actor;
    struct shared_bytes *shared = shared_bytes_take(&delegation->adopted->policy, fd);
    struct policy_counts counts;
    Ephor__Policy *policy = shared == NULL ? NULL : policy_unpack_few(&shared->bytes, &counts);
    if (policy == NULL) {
        shared_bytes_drop(shared);
        log_error("policy", "the policy for monitored hosts cannot be read: restarting");
        process_restart(actor->process);
        return;
    }
    adopt_nodes(actor, policy, delegation);
    readiness_adopt(actor, policy, shared, counts.members);
    remote_checks_adopt(actor);
    outbox_send(actor, delegation->repeats);
    if (!delegation->repeats)
        return;
    repeat_status(actor);
    if (actor->sorted_count + SPARE_FILES > monitor->files_max)
        log_error("limit",
                  "%zu monitored hosts need more than the %zu open files that are allowed; "
                  "raise LimitNOFILE or 'ulimit -Hn'",
                  actor->sorted_count, monitor->files_max);
}

/* The log only keeps the leader's reason why a node is unreachable, so a new leader repeats it. */
static void on_lead(struct actor *actor, const Ephor__Lead *lead)
{
    bool is_new = lead->leading && (!actor->is_leading || actor->term != lead->term);
    actor->is_leading = lead->leading;
    actor->term = lead->term;
    if (lead->cluster != 0)
        actor->cluster = lead->cluster;
    if (lead->rules > actor->rules && actor->rules > 0)
        nodes_report(actor);
    actor->rules = lead->rules;
    for (struct actor_node *node = actor->nodes; is_new && node != NULL; node = node->next)
        if (node->told == REACH_TOLD_DOWN)
            outbox_reach(node, false, node->reported_text);
    repeat_status(actor);
}

static void on_actor_message(void *data, const Ephor__Message *m, int fd)
{
    struct monitor *monitor = data;
    struct actor *actor = &monitor->actor;
    if (m->body_case == EPHOR__MESSAGE__BODY_DELEGATION) {
        on_delegation(monitor, m->delegation, fd);
    } else if (m->body_case == EPHOR__MESSAGE__BODY_LOGIN_TEST) {
        Ephor__Role asker =
            m->login_test->controller == 0 ? EPHOR__ROLE__SUPERVISOR : EPHOR__ROLE__QUORUM;
        login_test_start(actor, asker, m->login_test, fd);
        timer_start(monitor->test_beat, BEAT_MS, 0);
    } else if (fd >= 0) {
        close(fd);
    } else if (m->body_case == EPHOR__MESSAGE__BODY_LEAD) {
        on_lead(actor, m->lead);
    } else if (m->body_case == EPHOR__MESSAGE__BODY_RECHECK_LOGIN) {
        fresh_logins_request(actor, m->recheck_login);
        timer_start(monitor->test_beat, 0, 0);
    } else if (m->body_case == EPHOR__MESSAGE__BODY_PROPOSED) {
        outbox_on_proposed(actor, m->proposed);
        if (m->proposed->err == ERR_OK)
            outbox_send(actor, false);
    }
}

/* Sessions and checks go on, and reports wait for the next actor. */
static void on_actor_close(void *data, const char *reason)
{
    struct actor *actor = &((struct monitor *)data)->actor;
    (void)reason;
    link_free(actor->quorum);
    actor->quorum = actor->status = NULL;
}

static void on_peer(void *data, Ephor__Role role, uint32_t instance, int fd)
{
    static const struct link_ops ops = {on_actor_message, on_actor_close};
    struct actor *actor = &((struct monitor *)data)->actor;
    if (role == EPHOR__ROLE__CHECKER) {
        remote_checks_add_checker(actor, instance, fd);
        return;
    }
    link_free(actor->quorum);
    actor->quorum = actor->status = link_new(actor->loop, fd, &ops, data);
}

/* ---------------------------------------------------------------- the beat */

static void send_heartbeat(struct actor_node *node, int64_t now_ms)
{
    int64_t period_ms = node_splay(node, (MONITOR_HEARTBEAT_MS - SLOW_BEAT_MS) * 4 / 5);
    bool is_due = node->remote_checks.doubts_session || now_ms - node->received_ms >= period_ms;
    node->remote_checks.doubts_session = false;
    if (is_due && node->phase == NODE_WARM && node->sent_ms == 0)
        lease_sender_ask(node);
}

/* Only the leader's lease loop removes what an earlier one has left. A gate of an earlier version
 * does not say whether there was one. */
static void lend_led_nodes(struct monitor *monitor, int64_t now_ms)
{
    Ephor__Hosts led = EPHOR__HOSTS__INIT;
    char *names[MONITOR_LED_MAX];
    if (!monitor->actor.is_leading ||
        (monitor->lent_ms != 0 && now_ms - monitor->lent_ms < MONITOR_LOAN_MS))
        return;
    led.hosts = names;
    for (struct actor_node *node = monitor->actor.nodes; node != NULL; node = node->next)
        if ((node->is_led || !node->is_watched) && !node->was_returned &&
            node->phase == NODE_WARM && led.n_hosts < MONITOR_LED_MAX)
            names[led.n_hosts++] = node->name;
    if (led.n_hosts == 0)
        return;
    monitor->lent_ms = now_ms;
    link_send(monitor->actor.quorum, MESSAGE_OF(LED_HOSTS, led_hosts, &led), -1);
}

static void on_beat(void *data)
{
    struct monitor *monitor = data;
    struct actor *actor = &monitor->actor;
    int64_t now_ms = now_mono_ms();
    if (now_ms - actor->beat_ms > LATE_MS)
        nodes_excuse(actor);
    actor->beat_ms = now_ms;
    lease_channel_check(actor);
    remote_checks_run(actor);
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        send_heartbeat(node, now_ms);
    fresh_logins_run(actor);
    lend_led_nodes(monitor, now_ms);
    if (actor->quorum != NULL) {
        monitor->linked_ms = now_ms;
    } else if (now_ms - monitor->linked_ms > UNLINKED_MS) { /* Only a restart brings a new link. */
        log_error("link", "actor 1 has no link to actor 0: restarting");
        process_restart(actor->process);
    }
}

static void on_test_beat(void *data)
{
    struct monitor *monitor = data;
    login_tests_run(&monitor->actor);
    fresh_logins_run(&monitor->actor);
    if (monitor->actor.login_tests != NULL || monitor->actor.fresh_logins != NULL)
        timer_start(monitor->test_beat, BEAT_MS, 0);
}

static void on_resend(void *data)
{
    outbox_send(data, false);
}

/* ---------------------------------------------------------------- the process */

static void on_setup(void *data, const Ephor__Setup *setup)
{
    struct actor *actor = &((struct monitor *)data)->actor;
    text_copy(actor->name, sizeof(actor->name), setup->controller_name);
    identities_free(actor->identities);
    actor->identities = identities_copy(setup->ssh, setup->n_ssh);
    nodes_reconnect(actor);
}

static int on_start(void *data, struct process *process, const Ephor__Setup *setup,
                    struct errbuf *e)
{
    struct monitor *monitor = data;
    struct actor *actor = &monitor->actor;
    actor->is_monitor = true;
    actor->process = process;
    actor->loop = process_loop(process);
    /* The confirmation of an earlier monitor's report must not match one of this process. */
    actor->sequence = MONITOR_SEQUENCES + (uint64_t)now_mono_us();
    actor->beat = timer_new(actor->loop, on_beat, monitor);
    actor->resend = timer_new(actor->loop, on_resend, actor);
    monitor->test_beat = timer_new(actor->loop, on_test_beat, monitor);
    if (actor->beat == NULL || actor->resend == NULL || monitor->test_beat == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    monitor->files_max = process_raise_files(ACTOR_FILES_MAX);
    monitor->linked_ms = now_mono_ms();
    on_setup(monitor, setup);
    timer_set_slack(actor->beat, SLOW_BEAT_MS / 4);
    timer_start(actor->beat, SLOW_BEAT_MS, SLOW_BEAT_MS);
    process_ready(process);
    return ERR_OK;
}

static void on_stop(void *data)
{
    struct monitor *monitor = data;
    struct actor *actor = &monitor->actor;
    on_actor_close(monitor, "");
    remote_checks_close(actor);
    login_tests_close(actor);
    fresh_logins_close(actor);
    outbox_close(actor);
    nodes_close(actor);
    readiness_adopt(actor, NULL, NULL, 0);
    identities_free(actor->identities);
    free(actor->delegated);
    timer_free(actor->beat);
    timer_free(actor->resend);
    timer_free(monitor->test_beat);
    process_done(actor->process);
}

int monitor_main(int control_fd)
{
    static const struct process_ops ops = {on_start, on_setup, on_peer, NULL, on_stop};
    struct monitor monitor = {.test_beat = NULL};
    setsid(); /* The session of ephord has a raised priority, too. */
    setpriority(PRIO_PROCESS, 0, NICENESS);
    return process_run(EPHOR__ROLE__ACTOR, MONITOR_INSTANCE, control_fd, &ops, &monitor);
}
