/* The actor process: what it is told, and by whom. */
#include "orchestrator/actor/actor.h"

#include "orchestrator/actor/beat.h"
#include "orchestrator/actor/commands.h"
#include "orchestrator/actor/delegation.h"
#include "orchestrator/actor/fresh_logins.h"
#include "orchestrator/actor/lease.h"
#include "orchestrator/actor/lease_ports.h"
#include "orchestrator/actor/login_test.h"
#include "orchestrator/actor/node.h"
#include "orchestrator/actor/node_links.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/positions.h"
#include "orchestrator/actor/probes.h"
#include "orchestrator/actor/providers/providers.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/actor/roll_commands.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { TELL_STATUS_MS = 2000, STOP_MS = 200 };

/* ---------------------------------------------------------------- orders */

/* Clients wait for the end of a lease: that is not left to the next beat. */
static void on_expiry(void *data)
{
    struct actor *actor = data;
    int64_t next_ms = leases_report_ended(actor);
    if (next_ms != INT64_MAX)
        timer_start(actor->expiry, next_ms - now_mono_ms(), 0);
}

static void on_orders(struct actor *actor, const Ephor__Orders *orders)
{
    pending_orders_take(actor, orders);
    on_expiry(actor);
}

/* ---------------------------------------------------------------- links */

static void on_adopted(struct actor *actor, const Ephor__Adopted *adopted, int fd)
{
    struct shared_bytes *shared = shared_bytes_take(&adopted->policy, fd);
    if (shared != NULL && actor->policy != NULL &&
        shared_bytes_equal(shared, actor->shared_policy)) { /* what was told of it is forgotten */
        shared_bytes_drop(shared);
        actor->policy_index = adopted->index;
        nodes_adopt(actor, actor->policy);
        readiness_restart(actor);
        delegation_send(actor, true);
        return;
    }
    struct policy_counts counts;
    Ephor__Policy *policy = shared == NULL ? NULL : policy_unpack_few(&shared->bytes, &counts);
    if (policy == NULL) {
        shared_bytes_drop(shared);
        log_error("policy", "policy %llu cannot be read", (unsigned long long)adopted->index);
        return;
    }
    source_label_nodes(&counts.source, policy);
    /* Discovery may change the nodes several times a second, so work in progress has to go on. */
    bool is_graft = adopted->grafted_on != 0 && adopted->grafted_on == actor->policy_index;
    actor->policy_index = adopted->index;
    delegation_divide(actor, policy, &shared->bytes);
    struct former_readers former = {.count = 0};
    if (is_graft) {
        nodes_graft(actor, policy);
        readiness_graft(actor, policy, shared, counts.members);
    } else {
        former = positions_stop(actor);
        nodes_adopt(actor, policy);
        readiness_adopt(actor, policy, shared, counts.members);
    }
    positions_adopt(actor, former);
    lease_ports_adopt(actor, is_graft);
    nodes_adopt_duties(actor);
    for (struct actor_node *node = actor->nodes; node != NULL && !is_graft; node = node->next)
        node_links_ask(node);
    remote_checks_adopt(actor);
    delegation_send(actor, !is_graft);
}

static bool is_among(const char *name, char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(names[i], name) == 0)
            return true;
    return false;
}

static void on_lead(struct actor *actor, const Ephor__Lead *lead)
{
    bool is_other_role = actor->is_keeping != (lead->keeping != 0);
    bool is_new =
        lead->leading && (!actor->is_leading || actor->term != lead->term || is_other_role);
    bool is_over = actor->is_leading && !lead->leading;
    bool could_extend = actor_may_extend(actor);
    bool is_link_news =
        actor->probes != (lead->probes != 0) || actor->withdraws != (lead->withdraws != 0);
    bool is_monitor_news = is_new || is_over || actor->rules != lead->rules ||
                           (lead->cluster != 0 && actor->cluster != lead->cluster);
    if (is_other_role) /* One term may have orders of both kinds, and the new ones follow. */
        actor->orders_term = 0;
    actor->is_keeping = lead->keeping;
    actor->is_leading = lead->leading;
    actor->fresh_until_ms = lead->fresh_until_ms;
    actor->extend_until_ms = lead->extend_until_ms;
    actor->acquire_until_ms = lead->acquire_until_ms;
    actor->probes = lead->probes;
    actor->withdraws = lead->withdraws;
    actor->short_until_ms = lead->short_until_ms;
    actor->fence_until_ms = lead->fence_until_ms;
    actor->confirmed_ms = lead->confirmed_ms;
    actor->is_distant = lead->is_distant;
    if (lead->cluster != 0)
        actor->cluster = lead->cluster;
    if (lead->leading)
        actor->term = lead->term;
    if (is_over)
        nodes_follow(actor);
    if (lead->reconnect)
        nodes_hurry(actor);
    if (lead->rules > actor->rules && actor->rules > 0) { /* older rules did not keep all of it */
        nodes_report(actor);
        readiness_restart(actor);
    }
    actor->rules = lead->rules;
    if (is_monitor_news)
        delegation_send_lead(actor);
    actor->longest_fresh_ms = lead->longest_fresh_ms;
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next) {
        lease_sender_doubt(node, is_among(node->name, lead->doubted, lead->n_doubted));
        if (lead->leading && node->has_program)
            lease_sender_pause(node, is_among(node->name, lead->paused, lead->n_paused));
    }
    positions_take_duties(actor, lead);
    if (lead->announces)
        announce_again(actor);
    if (!is_new && (is_link_news || (!could_extend && actor_may_extend(actor))))
        lease_sender_beat_all(actor); /* leases have waited for this */
    lease_sender_resume(actor);
    lease_sender_answer_leaving(actor, lead);
    if (!is_new) {
        lease_sender_lengthen(actor);
        return;
    }
    /* Another controller may have extended any lease until just now: what this one remembers of
     * leases is worth nothing (rule 7 of the lease protocol). */
    leases_close(actor);
    actor->blind_until_ms = now_mono_ms() - (lead->unrivalled ? actor->fresh_ms : 0);
    nodes_lead(actor, lead->unrivalled);
    readiness_restart(actor);
}

/* What has waited for the log to know that a node was booted can begin. */
static void on_proposed(struct actor *actor, const Ephor__Proposed *proposed)
{
    struct actor_node *node = outbox_on_proposed(actor, proposed);
    if (node == NULL)
        return;
    if (node->phase == NODE_OPEN)
        lease_sender_beat(node);
    commands_run(actor);
}

static void on_quorum_message(void *data, const Ephor__Message *m, int fd)
{
    struct actor *actor = data;
    if (fd >= 0 && (actor->is_stopping || m->body_case != EPHOR__MESSAGE__BODY_ADOPTED))
        close(fd);
    if (actor->is_stopping) /* it must not lead again, or take orders */
        return;
    if (m->body_case != EPHOR__MESSAGE__BODY_LEAD || m->lead->leading != actor->is_leading ||
        m->lead->reconnect || m->lead->fence_until_ms != 0)
        beat_resume(actor);
    if (m->body_case == EPHOR__MESSAGE__BODY_LEAD) {
        Ephor__LeadHeard heard = EPHOR__LEAD_HEARD__INIT;
        on_lead(actor, m->lead);
        if (actor->is_keeping || actor->acquire_until_ms != 0)
            nodes_describe_holders(actor, &heard);
        heard.obeyed_term = nodes_obeyed_term(actor);
        heard.overload = actor->overload;
        if (actor->is_keeping)
            nodes_list_repairable(actor, &heard);
        link_send(actor->quorum, MESSAGE_OF(LEAD_HEARD, lead_heard, &heard), -1);
        free(heard.obedient_nodes);
        free(heard.missing_vips);
        actor->overload[0] = '\0';
    }
    delegation_on_quorum(actor, m);
    if (m->body_case == EPHOR__MESSAGE__BODY_ORDERS)
        on_orders(actor, m->orders);
    else if (m->body_case == EPHOR__MESSAGE__BODY_ROLL_ORDERS)
        roll_commands_take(actor, m->roll_orders);
    else if (m->body_case == EPHOR__MESSAGE__BODY_HOSTS_RETURNED)
        nodes_hurry(actor);
    else if (m->body_case == EPHOR__MESSAGE__BODY_ROLES)
        agent_roles_take(actor, m->roles);
    else if (m->body_case == EPHOR__MESSAGE__BODY_ADOPTED)
        on_adopted(actor, m->adopted, fd);
    else if (m->body_case == EPHOR__MESSAGE__BODY_PROPOSED)
        on_proposed(actor, m->proposed);
    else if (m->body_case == EPHOR__MESSAGE__BODY_LOGIN_TEST)
        login_test_start(actor, EPHOR__ROLE__QUORUM, m->login_test, -1);
    else if (m->body_case == EPHOR__MESSAGE__BODY_RECHECK_LOGIN)
        fresh_logins_request(actor, m->recheck_login);
}

static void on_supervisor_message(void *data, const Ephor__Message *m, int fd)
{
    struct actor *actor = data;
    beat_resume(actor);
    if (m->body_case == EPHOR__MESSAGE__BODY_LOGIN_TEST && !actor->is_stopping)
        login_test_start(actor, EPHOR__ROLE__SUPERVISOR, m->login_test, fd);
    else if (fd >= 0)
        close(fd);
}

static void on_quorum_close(void *data, const char *reason)
{
    struct actor *actor = data;
    log_warning("quorum", "no link to the quorum process (%s): leases are not extended", reason);
    link_free(actor->quorum);
    actor->quorum = NULL;
    actor->is_leading = actor->is_keeping = false;
    nodes_follow(actor);
    delegation_send_lead(actor);
}

static void ignore_message(void *data, const Ephor__Message *m, int fd)
{
    (void)data;
    (void)m;
    if (fd >= 0)
        close(fd);
}

static void on_status_close(void *data, const char *reason)
{
    struct actor *actor = data;
    (void)reason;
    link_free(actor->status);
    actor->status = NULL;
}

static void report_status(struct actor *actor)
{
    for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
        node_send_status(node);
    actor->reported_status_ms = now_mono_ms();
}

static void on_peer(void *data, Ephor__Role role, uint32_t instance, int fd)
{
    static const struct link_ops quorum_ops = {on_quorum_message, on_quorum_close};
    static const struct link_ops status_ops = {ignore_message, on_status_close};
    struct actor *actor = data;
    if (role == EPHOR__ROLE__CHECKER) {
        remote_checks_add_checker(actor, instance, fd);
        remote_checks_send_routes(actor);
    } else if (role == EPHOR__ROLE__ACTOR) {
        delegation_link(actor, fd);
    } else if (role == EPHOR__ROLE__QUORUM) {
        link_free(actor->quorum);
        actor->quorum = link_new(actor->loop, fd, &quorum_ops, actor);
        outbox_send(actor, true);
    } else {
        link_free(actor->status);
        actor->status = link_new(actor->loop, fd, &status_ops, actor);
        report_status(actor);
        delegation_send_lead(actor);
    }
}

/* ---------------------------------------------------------------- the process */

static void on_beat(void *data)
{
    struct actor *actor = data;
    if (beat_note_lateness(actor))
        nodes_excuse(actor);
    lease_sender_lengthen(actor);
    lease_channel_check(actor);
    commands_run(actor);
    local_programs_run(actor);
    providers_run(actor);
    nodes_report_repairs(actor);
    probes_run(actor);
    readiness_run(actor);
    remote_checks_run(actor);
    roll_commands_run(actor);
    positions_run(actor);
    login_tests_run(actor);
    fresh_logins_run(actor);
    delegation_run(actor);
    if (now_mono_ms() - actor->reported_status_ms >= TELL_STATUS_MS)
        report_status(actor);
    beat_rest_if_idle(actor);
}

static void on_resend(void *data)
{
    outbox_send(data, false);
}

static void free_secrets(struct actor *actor)
{
    for (size_t i = 0; i < actor->secret_count; i++) {
        explicit_bzero(actor->secrets[i]->bytes.data, actor->secrets[i]->bytes.len);
        ephor__secret__free_unpacked(actor->secrets[i], NULL);
    }
    free(actor->secrets);
    actor->secrets = NULL;
    actor->secret_count = 0;
}

static void adopt_secrets(struct actor *actor, const Ephor__Setup *setup)
{
    free_secrets(actor);
    actor->secrets = calloc(setup->n_secrets + 1, sizeof(actor->secrets[0]));
    PRE(actor->secrets != NULL);
    for (size_t i = 0; i < setup->n_secrets; i++) {
        Ephor__Secret *secret = calloc(1, sizeof(*secret));
        PRE(secret != NULL);
        ephor__secret__init(secret);
        secret->path = strdup(setup->secrets[i]->path);
        secret->bytes.len = setup->secrets[i]->bytes.len;
        secret->bytes.data = malloc(secret->bytes.len + 1);
        PRE(secret->path != NULL && secret->bytes.data != NULL);
        if (secret->bytes.len > 0)
            memcpy(secret->bytes.data, setup->secrets[i]->bytes.data, secret->bytes.len);
        actor->secrets[actor->secret_count++] = secret;
    }
}

static void on_setup(void *data, const Ephor__Setup *setup)
{
    struct actor *actor = data;
    actor->fresh_ms = setup->fresh_ms;
    text_copy(actor->name, sizeof(actor->name), setup->controller_name);
    identities_free(actor->identities);
    actor->identities = identities_copy(setup->ssh, setup->n_ssh);
    adopt_secrets(actor, setup);
    nodes_reconnect(actor);
}

static int on_start(void *data, struct process *process, const Ephor__Setup *setup,
                    struct errbuf *e)
{
    struct actor *actor = data;
    actor->process = process;
    actor->loop = process_loop(process);
    actor->blind_until_ms = now_mono_ms();
    actor->beat = timer_new(actor->loop, on_beat, actor);
    actor->resend = timer_new(actor->loop, on_resend, actor);
    actor->expiry = timer_new(actor->loop, on_expiry, actor);
    if (actor->beat == NULL || actor->resend == NULL || actor->expiry == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    process_raise_files(ACTOR_FILES_MAX);
    on_setup(actor, setup);
    timer_start(actor->beat, BEAT_MS, BEAT_MS);
    process_ready(process);
    return ERR_OK;
}

static void on_stopped(void *data)
{
    struct actor *actor = data;
    timer_free(actor->resend);
    timer_free(actor->expiry);
    outbox_close(actor);
    readiness_adopt(actor, NULL, NULL, 0);
    leases_close(actor);
    identities_free(actor->identities);
    free_secrets(actor);
    link_free(actor->quorum);
    link_free(actor->status);
    timer_free(actor->beat);
    process_done(actor->process);
}

static void on_stop(void *data)
{
    struct actor *actor = data;
    actor->is_stopping = true;
    actor->is_resting = false;
    actor->is_leading = false; /* no line is sent any more; addresses end by themselves */
    pending_orders_close(actor);
    providers_close(actor);
    positions_close(actor);
    remote_checks_close(actor);
    roll_commands_close(actor);
    login_tests_close(actor);
    fresh_logins_close(actor);
    nodes_close(actor);
    delegation_close(actor);
    /* programs on this machine get a moment to end, so that they are reaped */
    timer_free(actor->beat);
    actor->beat = timer_new(actor->loop, on_stopped, actor);
    PRE(actor->beat != NULL);
    timer_start(actor->beat, STOP_MS, 0);
}

int actor_main(uint32_t instance, int control_fd)
{
    static const struct process_ops ops = {on_start, on_setup, on_peer, on_supervisor_message,
                                           on_stop};
    struct actor *actor = calloc(1, sizeof(*actor));
    if (actor == NULL)
        return 71;
    int status = process_run(EPHOR__ROLE__ACTOR, instance, control_fd, &ops, actor);
    free(actor);
    return status;
}
