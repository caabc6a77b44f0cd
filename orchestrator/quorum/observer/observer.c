#include "orchestrator/quorum/observer/observer.h"

#include "config.h"
#include "orchestrator/quorum/observer/observer_process.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/clock_health.h"
#include "orchestrator/quorum/connectivity.h"
#include "orchestrator/quorum/members/certificate.h"
#include "orchestrator/quorum/members/saved_controllers.h"
#include "orchestrator/quorum/mesh/mesh.h"
#include "orchestrator/quorum/observer/observer_checks.h"
#include "orchestrator/quorum/observer/observer_feeds.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { REPORT_MS = 1000, UNHEARD_MAX_MS = 1000, UNHEARD_LEADER_MS = 3000 };

/* ---------------------------------------------------------------- what it says */

static struct told *reported_to(struct observer_process *o, uint32_t id)
{
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (o->told[i].id == id)
            return &o->told[i];
    return NULL;
}

static int send_report(struct observer_process *o, uint32_t to, Ephor__Report *report)
{
    report->sees = o->sees;
    report->reason = o->reason;
    report->version = (char *)(uintptr_t)PACKAGE_VERSION;
    ProtobufCBinaryData bytes = message_to_bytes(WATCH_OF(REPORT, report, report));
    int err = mesh_send(o->mesh, to, MESH_WATCH, bytes.data, bytes.len);
    free(bytes.data);
    return err;
}

/* To whoever follows the policy by which the looks are, and was not told them all. */
void observer_report_all(struct observer_process *o)
{
    for (struct told *told = o->told; told < o->told + RAFT_MEMBERS_MAX; told++) {
        Ephor__Report report = EPHOR__REPORT__INIT;
        if (told->id == 0 || told->is_told || told->policy_index != o->looks.policy_index ||
            o->looks.policy_index == 0)
            continue;
        observer_checks_report(&o->looks, &report);
        told->is_told = send_report(o, told->id, &report) == ERR_OK;
        observer_checks_free_report(&report);
    }
}

static void report_again(struct observer_process *o)
{
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        o->told[i].is_told = false;
    observer_report_all(o);
}

/* These changes to those who know the rest, without their texts; or none, as a sign of life. */
void observer_report_changes(struct observer_process *o, const Ephor__Opinions *changes)
{
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__Report report = EPHOR__REPORT__INIT;
    if (changes != NULL)
        opinions = *changes;
    for (size_t i = 0; i < opinions.n_changes; i++)
        if (opinions.changes[i]->text[0] != '\0') /* protobuf-c's own empty text is read-only */
            opinions.changes[i]->text[0] = '\0';  /* ours, unpacked from its frame */
    opinions.policy_index = o->looks.policy_index;
    report.opinions = &opinions;
    for (struct told *told = o->told; told < o->told + RAFT_MEMBERS_MAX; told++) {
        if (told->id == 0 || (changes != NULL && !told->is_told))
            continue;
        if (send_report(o, told->id, &report) != ERR_OK)
            told->is_told = false;
    }
}

static bool have_checkers(const struct observer_process *o)
{
    for (uint32_t i = 0; i < o->checker_count && i < OBSERVER_CHECKERS_MAX; i++)
        if (o->checkers[i].link == NULL)
            return false;
    return true;
}

/* Can it judge? Says so if that changed. */
void observer_judge(struct observer_process *o)
{
    char reason[TEXT_SIZE];
    const char *text;
    struct connectivity_around around = {.has_checkers = have_checkers(o)};
    for (size_t i = 0; i < o->members->n_members; i++) {
        around.peers++;
        around.peers_up += mesh_is_connected(o->mesh, o->members->members[i]->id, &text);
    }
    bool sees = connectivity_judge(&o->connectivity, &around, reason);
    if (sees && !o->clock_health.is_responsive) {
        sees = false;
        text_copy(reason, sizeof(reason), o->clock_health.text);
    }
    if (sees == o->sees)
        return;
    o->sees = sees;
    text_copy(o->reason, sizeof(o->reason), reason);
    if (sees)
        log_info("sight", "it can check again");
    else
        log_warning("sight", "its results do not count: %s", reason);
    observer_report_changes(o, NULL);
    observer_feed(o);
}

/* ---------------------------------------------------------------- what it is told */

static void choose(struct observer_process *o)
{
    if (!observer_checks_choose(&o->looks, o->id, o->present, o->present_count))
        return;
    observer_send_assignment(o);
    report_again(o);
}

static void take_present(struct observer_process *o, const Ephor__ObserverUpdate *update)
{
    bool has_same_seats = !observer_checks_set_seats(&o->looks, update->seats, update->n_seats);
    size_t count = update->n_present < OBSERVERS_MAX ? update->n_present : OBSERVERS_MAX;
    size_t size = count * sizeof(o->present[0]);
    if (has_same_seats && count == o->present_count &&
        (count == 0 || memcmp(o->present, update->present, size) == 0))
        return;
    if (count > 0)
        memcpy(o->present, update->present, size);
    o->present_count = count;
    choose(o);
}

static int32_t node_of_check(const void *data, uint32_t check)
{
    const Ephor__Policy *policy = data;
    const Ephor__Check *c = policy->checks[check];
    if (!c->failover || c->scope == EPHOR__SCOPE__VIP)
        return NONE;
    return (int32_t)(c->scope == EPHOR__SCOPE__NODE ? c->target : policy->members[c->target]->node);
}

static uint64_t hash_of_check(const void *data, uint32_t check)
{
    const Ephor__Policy *policy = data;
    return policy_check_hash(policy->checks[check]);
}

static struct connectivity_view view_of(const struct observer_checks *looks)
{
    const Ephor__Policy *policy = looks->policy;
    return (struct connectivity_view){.policy_index = looks->policy_index,
                                      .checks = policy->n_checks,
                                      .nodes = policy->n_nodes,
                                      .node_of = node_of_check,
                                      .hash_of = policy->n_sources > 0 ? hash_of_check : NULL,
                                      .data = policy};
}

static void take_policy(struct observer_process *o, const Ephor__ObserverUpdate *update)
{
    struct errbuf e = {.text = ""};
    if (observer_checks_adopt(&o->looks, update->policy_index, update->policy.data,
                              update->policy.len, &e) != ERR_OK) {
        log_error("policy", "policy %llu cannot be used by this version: %s",
                  (unsigned long long)update->policy_index, e.text);
        return;
    }
    const struct connectivity_view view = view_of(&o->looks);
    uint64_t file = policy_digest_number(update->digest);
    if (o->looks.policy->n_sources > 0 && file == o->policy_file)
        connectivity_renumber(&o->connectivity, &view);
    else
        log_info("policy", "following policy %llu", (unsigned long long)update->policy_index);
    o->policy_file = file;
    observer_checks_choose(&o->looks, o->id, o->present, o->present_count);
    observer_send_policy(o);
    report_again(o);
    observer_feed(o);
}

static void take_members(struct observer_process *o, const Ephor__Membership *members)
{
    if (members->n_members == 0 || message_equals(members, o->members))
        return;
    Ephor__Membership *copy = message_copy(members);
    saved_controllers_save(o->state_dir, members);
    ephor__membership__free_unpacked(o->members, NULL);
    o->members = copy;
    mesh_set_members(o->mesh, copy, true);
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++)
        if (roster_find(copy, o->told[i].id) == NULL)
            o->told[i] = (struct told){0};
}

/* Of those that say that they lead, the newest is right. One that was not heard for a while does
 * not stand in the way: a cluster that was recovered may have begun again with an earlier term. */
static bool is_newest_leader(const struct observer_process *o, const struct told *told)
{
    for (uint32_t i = 0; i < RAFT_MEMBERS_MAX; i++) {
        const struct told *other = &o->told[i];
        if (other->id != 0 && other->leads && other->term > told->term &&
            now_mono_ms() - other->received_ms < UNHEARD_LEADER_MS)
            return false;
    }
    return told->leads;
}

/* The newest leader is followed; of the others only what they know is of interest. */
static void take_observer_update(struct observer_process *o, struct told *told,
                                 const Ephor__ObserverUpdate *update)
{
    told->term = update->term;
    told->leads = update->leading;
    told->received_ms = now_mono_ms();
    bool is_newest = is_newest_leader(o, told);
    if (told->policy_index != update->policy_index) {
        told->policy_index = update->policy_index;
        told->is_told = false;
    }
    if (is_newest) {
        o->term = update->term;
        o->leader = told->id;
        if (update->policy.len > 0 && update->policy_index != o->looks.policy_index)
            take_policy(o, update);
        take_present(o, update);
    }
    observer_report_all(o);
    if (update->members != NULL && update->term >= o->term)
        take_members(o, update->members);
}

static void on_frame(void *data, uint32_t from, enum mesh_channel channel, const uint8_t *bytes,
                     size_t size)
{
    struct observer_process *o = data;
    struct told *told = reported_to(o, from);
    Ephor__Watch *watch = ephor__watch__unpack(NULL, size, bytes);
    (void)channel;
    if (watch == NULL || told == NULL) {
        log_warning("peer", "controller %u sent an invalid message", from);
    } else if (watch->body_case == EPHOR__WATCH__BODY_OBSERVER_UPDATE) {
        take_observer_update(o, told, watch->observer_update);
    } else if (watch->body_case == EPHOR__WATCH__BODY_VERDICTS && from == o->leader) {
        observer_send_verdicts(o, watch->verdicts);
    }
    ephor__watch__free_unpacked(watch, NULL);
}

static void on_connected(void *data, uint32_t id, enum mesh_channel channel)
{
    struct observer_process *o = data;
    struct told *told = reported_to(o, id);
    (void)channel;
    if (told == NULL)
        told = reported_to(o, 0);
    if (told == NULL)
        return;
    *told = (struct told){.id = id};
    observer_judge(o);
    observer_report_changes(o, NULL);
    observer_feed(o);
}

static void on_unmet(void *data, uint32_t id, uint64_t incarnation)
{
    (void)data, (void)id, (void)incarnation; /* nobody says hello to an observer */
}

/* ---------------------------------------------------------------- what its checkers say */

void observer_on_opinions(struct observer_process *o, const Ephor__Opinions *opinions)
{
    if (!observer_checks_take(&o->looks, opinions))
        return;
    const struct connectivity_view view = view_of(&o->looks);
    connectivity_on_opinions(&o->connectivity, &view, opinions);
    observer_judge(o);
    observer_report_changes(o, opinions);
}

void observer_on_checker(struct observer_process *o, const Ephor__CheckerState *state)
{
    if (state->late_ms > 0)
        clock_health_note_lag(&o->clock_health, now_mono_ms(), state->late_ms,
                              "its checker lagged by");
    connectivity_on_checker(&o->connectivity, state);
    observer_judge(o);
}

int observer_open_mesh(struct observer_process *o, const Ephor__Setup *setup, struct errbuf *e)
{
    static const struct mesh_ops ops = {
        .on_frame = on_frame, .on_connected = on_connected, .on_unmet = on_unmet};
    Ephor__Membership contacts = EPHOR__MEMBERSHIP__INIT;
    int64_t unheard_ms = 3 * (int64_t)setup->fresh_ms;
    contacts.members = setup->contacts;
    contacts.n_members = setup->n_contacts;
    certificate_take(&o->certificate, setup);
    struct mesh_params params = {.id = o->id,
                                 .cluster = setup->cluster,
                                 .identity = o->certificate.identity,
                                 .unheard_max_ms =
                                     unheard_ms > UNHEARD_MAX_MS ? unheard_ms : UNHEARD_MAX_MS,
                                 .observes = true};
    o->mesh = mesh_new(o->loop, &params, &ops, o);
    o->members = saved_controllers_load(o->state_dir, setup->cluster);
    if (o->members == NULL)
        o->members = message_copy(&contacts);
    if (o->mesh == NULL || o->members == NULL)
        return err_set(e, ERR_NOMEM, "out of memory");
    mesh_set_members(o->mesh, o->members, true);
    return ERR_OK;
}
