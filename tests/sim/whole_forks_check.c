/* The invariants of the scenario "forks".
 *
 *   ONE-HOLDER        Two machines answer for an address only while they cannot hear each other,
 *                     and for a second afterwards. It counts from when both controllers run.
 *   ONE-PRIMARY       A primary that takes clients has all acknowledged writes, except those that a
 *                     promotion has given up, or that a person has put at stake by --accept-loss.
 *   DATA-FIRST        A promotion gives up no write that was confirmed by a standby, or made
 *                     after a proven takeover that its history lacks. A rejoin discards only what
 *                     was given up. Each policy and request is in the last history, or in a report.
 *   ACTS-IF-POSSIBLE  With beacons, s2 serves if a sound machine has had the gateway for 10 s.
 *
 * Whatever else may pass is a row of exceptions.h. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/data_hold.h"
#include "tests/sim/whole_forks.h"

#include <string.h>

enum { YIELDS_US = 1000000, SERVES_US = 10000000 };
enum { MISLEADS_US = 200000 }; /* from the last question of a takeover to its commit */

/* ---- acts */

static uint64_t note_act(struct whole_controller *c, const char *name)
{
    struct whole_forks *forks = c->whole->forks;
    uint32_t i = 0;
    while (i < forks->act_count && strcmp(forks->acts[i], name) != 0)
        i++;
    if (i == FORKS_ACTS) {
        sim_broken(c->whole->world, "LIVENESS", "there were %d takeovers and requests", FORKS_ACTS);
        return 0;
    }
    if (i == forks->act_count)
        text_copy(forks->acts[forks->act_count++], sizeof(forks->acts[0]), name);
    c->acts |= UINT64_C(1) << i;
    return UINT64_C(1) << i;
}

void whole_forks_note_takeover(struct whole_controller *c, uint16_t config)
{
    char name[16];
    text_format(name, sizeof(name), "takeover %u", config);
    uint64_t act = note_act(c, name);
    struct whole_forks *forks = c->whole->forks;
    if ((forks->takeovers & act) == 0)
        forks->was_misled = c->whole->world->now_us < forks->split_us + MISLEADS_US;
    forks->takeovers |= act;
}

void whole_forks_note_fact(struct whole_controller *c, const struct whole_blob *bytes)
{
    const struct quorum *q = c->quorum.data;
    bool is_accepted = q->effects->has_reply && q->effects->is_accepted;
    if (!is_accepted && q->machine.policy_index != q->machine.index)
        return;
    Ephor__Fact *fact = ephor__fact__unpack(NULL, bytes->size, bytes->bytes);
    bool is_request = fact->body_case == EPHOR__FACT__BODY_REQUEST;
    if (fact->body_case == EPHOR__FACT__BODY_POLICY)
        note_act(c, fact->policy->author);
    else if (is_request && text_starts_with(fact->request->author, "bob"))
        note_act(c, fact->request->author);
    c->whole->forks->has_chosen |= is_request && fact->request->accept_loss;
    ephor__fact__free_unpacked(fact, NULL);
}

static bool is_reported(const Ephor__DroppedHistories *dropped, const char *author)
{
    for (size_t i = 0; dropped != NULL && i < dropped->n_list; i++)
        for (size_t d = 0; d < dropped->list[i]->n_decisions; d++)
            if (!dropped->list[i]->is_cleared &&
                strstr(dropped->list[i]->decisions[d], author) != NULL)
                return true;
    return false;
}

void whole_forks_check_end(struct whole *whole)
{
    const struct whole_forks *forks = whole->forks;
    const struct whole_controller *c = &whole->controllers[1];
    if (c->acts != whole->controllers[2].acts)
        sim_broken(whole->world, "SAME", "the pair is formed again from two histories");
    for (uint32_t i = 0; i < forks->act_count; i++)
        if (((c->acts | forks->takeovers) >> i & 1) == 0 &&
            !is_reported(whole_machine_of(c)->dropped, forks->acts[i]))
            sim_broken(whole->world, "DATA-FIRST", "the change by %s is lost without a report",
                       forks->acts[i]);
}

/* ---- writes */

/* Those in the history of the controller that the node obeys. */
static uint64_t takeovers_for(const struct whole_node *node)
{
    return node->whole->controllers[node->who].acts & node->whole->forks->takeovers;
}

static bool lacks(const struct whole_node *node, uint32_t write)
{
    const struct whole_database *db = node->whole->database;
    return !db->copies[node->index].has[write] && db->writes[write].is_acknowledged &&
           !db->writes[write].is_given_up;
}

void whole_forks_check_write(const struct whole_node *node, struct whole_write *write)
{
    struct whole *whole = node->whole;
    struct whole_database *db = whole->database;
    /* What is written during a power-off is at stake in any failover. So is what a controller keeps
     * serving before its takeover is proven, because the other one cannot tell that from a power
     * loss. */
    const struct whole_controller *c = &whole->controllers[node->who];
    bool is_unproven =
        whole_controller_is_usable(c) && whole_machine_of(c)->core->parting.proof_ms != 0;
    write->takeovers =
        whole->world->now_us <= node->doomed_us || is_unproven ? 0 : takeovers_for(node);
    write->is_contested = whole->forks->accepts_loss[node->index];
    for (uint32_t i = 0; i < db->write_count; i++) {
        if (!lacks(node, i))
            continue;
        db->writes[i].is_contested |= write->is_contested;
        if (!whole_excuse(whole, EXCEPTION_TWO_COPIES, db->writes[i].is_contested) &&
            !whole_excuse(whole, EXCEPTION_ACCEPTED_LOSS, whole->forks->has_chosen))
            sim_broken(whole->world, "ONE-PRIMARY", "%s takes clients without b%u:%u", node->name,
                       db->writes[i].branch, db->writes[i].number);
    }
}

void whole_forks_check_promoted(const struct whole_node *node)
{
    struct whole *whole = node->whole;
    const struct whole_forks *forks = whole->forks;
    for (uint32_t i = 0; i < whole->database->write_count; i++) {
        struct whole_write *write = &whole->database->writes[i];
        if (!lacks(node, i))
            continue;
        /* Across a split link, the other history's writes are those after the last reading. */
        bool is_foreign = (write->takeovers & ~takeovers_for(node)) != 0 && !forks->was_split;
        bool is_asynchronous = whole->profile.synchronous == 0;
        if (whole_excuse(whole, EXCEPTION_ASYNCHRONOUS, is_asynchronous && !is_foreign) ||
            whole_excuse(whole, EXCEPTION_ACCEPTED_LOSS, forks->has_chosen))
            write->is_given_up = true;
        else if (whole_excuse(whole, EXCEPTION_TWO_COPIES,
                              forks->accepts_loss[node->index] || write->is_contested))
            write->is_contested = true;
        else
            sim_broken(whole->world, "DATA-FIRST", "%s is promoted without b%u:%u", node->name,
                       write->branch, write->number);
        whole->totals->lost_writes += write->is_given_up;
    }
}

/* ---- addresses */

static void extend_excuse(struct whole *whole, enum exception which, bool applies, int64_t for_us)
{
    if (applies)
        whole->forks->excused_us[which] = whole->world->now_us + for_us;
}

static bool is_excused(struct whole *whole, enum exception which)
{
    return whole_excuse(whole, which, whole->world->now_us <= whole->forks->excused_us[which]);
}

static bool is_set_aside(const struct whole *whole)
{
    return whole_members_of(&whole->controllers[1])->failed_gateway[0] != '\0' ||
           whole_members_of(&whole->controllers[2])->failed_gateway[0] != '\0';
}

static enum forks_tie_breaker tie_breaker_of(const struct whole *whole)
{
    return is_set_aside(whole) ? FORKS_NO_TIE_BREAKER : whole->forks->tie_breaker;
}

static int count_alone(const struct whole *whole)
{
    return whole_members_is_alone(&whole->controllers[1]) +
           whole_members_is_alone(&whole->controllers[2]);
}

/* No controller is left there that could end a lease early. */
static bool is_unattended(const struct whole_controller *c)
{
    return c->server->state == SIM_CRASHED || c->host->is_hung || c->host->is_deaf;
}

/* Such a holder answers neither clients nor probes, and only a line can take its address. */
static bool is_stranded(const struct whole_controller *c)
{
    return c->host->lacks_link && c->whole->forks->has_forked &&
           (is_unattended(c) || c->whole->link.uses_second);
}

/* Without beacons, the controllers only hear each other through their port. Then both must have
 * gone on alone, except that without a gateway a keeper restores the web address after a boot, and
 * that a split link makes the strict rule pass over a keeper. */
static bool are_apart(const struct whole *whole, int32_t vip)
{
    enum forks_tie_breaker kind = tie_breaker_of(whole);
    if (whole->link.is_split || kind == FORKS_BEACONS)
        return whole->link.is_split || whole->nodes[0].is_unplugged || whole->nodes[1].is_unplugged;
    int needed = (kind == FORKS_STRICT ? whole->forks->was_misled : vip == FORKS_WEB) ? 1 : 2;
    return whole->world->cut[1][2] && count_alone(whole) >= needed;
}

/* With beacons, a controller notices its hang before it acquires anything. */
static bool may_have_old_probe(const struct whole *whole)
{
    return tie_breaker_of(whole) != FORKS_BEACONS && count_alone(whole) == 2 &&
           (whole->nodes[0].is_hung || whole->nodes[1].is_hung);
}

void whole_forks_check_now(struct whole *whole)
{
    struct whole_forks *forks = whole->forks;
    extend_excuse(whole, EXCEPTION_HUNG_PROBE, may_have_old_probe(whole), YIELDS_US);
    forks->split_us = whole->link.is_split ? whole->world->now_us : forks->split_us;
    forks->has_forked |= count_alone(whole) == 2;
    extend_excuse(whole, EXCEPTION_NO_CARRIER,
                  is_stranded(&whole->controllers[1]) || is_stranded(&whole->controllers[2]),
                  YIELDS_US);
    for (int32_t v = 0; v < whole->profile.vips; v++) {
        if (are_apart(whole, v))
            forks->apart_us[v] = whole->world->now_us;
        /* Without a disk, a controller sends no release, but lets its lease of a second end. */
        extend_excuse(whole, EXCEPTION_UNATTENDED,
                      whole->world->now_us <= forks->apart_us[v] + YIELDS_US &&
                          (whole->controllers[1].server->disk.is_failing ||
                           whole->controllers[2].server->disk.is_failing),
                      YIELDS_US);
        if (!whole_node_holds(&whole->nodes[0], v) || !whole_node_holds(&whole->nodes[1], v))
            continue;
        if (!whole_excuse(whole, EXCEPTION_PAIR_APART,
                          whole->world->now_us <= forks->apart_us[v] + YIELDS_US) &&
            !is_excused(whole, EXCEPTION_NO_CARRIER) && !is_excused(whole, EXCEPTION_HUNG_PROBE) &&
            !is_excused(whole, EXCEPTION_UNATTENDED))
            sim_broken(whole->world, "ONE-HOLDER", "both machines answer for v%d", v + 1);
        extend_excuse(whole, EXCEPTION_UNATTENDED,
                      is_unattended(&whole->controllers[1]) ||
                          is_unattended(&whole->controllers[2]),
                      YIELDS_US);
    }
}

static bool serves_web(const struct whole_node *node)
{
    return whole_node_holds(node, FORKS_WEB) && whole_machine_has_clients(node) &&
           !node->is_paused && node->services[FORKS_WEB] == WHOLE_RUNS;
}

static bool is_fit(const struct whole_controller *c)
{
    return (c->server->state == SIM_RUNNING || c->is_restarting) && c->stop_down_us == 0 &&
           !c->server->disk.is_failing && whole_machine_has_clients(c->host) &&
           c->host->services[FORKS_WEB] == WHOLE_RUNS && !c->whole->link.is_gateway_cut[c->id];
}

/* Controllers that hear only the beacons of each other cannot move away from a broken member. */
static bool is_stalemate(const struct whole *whole)
{
    bool is_broken = whole->nodes[0].services[FORKS_WEB] != WHOLE_RUNS ||
                     whole->nodes[1].services[FORKS_WEB] != WHOLE_RUNS;
    return whole->world->cut[1][2] && !are_apart(whole, FORKS_WEB) && is_broken &&
           whole->controllers[1].server->state == SIM_RUNNING &&
           whole->controllers[2].server->state == SIM_RUNNING;
}

/* WAIT-OUT: by this log, a holder that is out of reach may have the long lease of an orderly stop.
 */
static bool awaits_stop_lease(const struct whole_controller *c)
{
    const struct vip *vip =
        whole_controller_is_usable(c) ? core_vip(whole_machine_of(c)->core, FORKS_WEB) : NULL;
    return vip != NULL && vip->phase == VIP_RELEASING && vip->wait_ms >= WHOLE_STOP_LEASE_S * 1000;
}

/* NEVER-WORSE: the lines of a stale stand-in would take the address from this database. */
static bool only_keeps_database(const struct whole_controller *c)
{
    return (c->server->disk.is_failing || c->whole->forks->was_stopped[c->host->index]) &&
           whole_members_is_alone(c) && whole_node_holds(c->host, FORKS_DATABASE);
}

/* WAIT-OUT: a stand-in that cannot reach this holder has to wait for the end, and then probes. */
static bool answers_on_stop_lease(const struct whole_node *node)
{
    return (serves_web(node) || ((node->is_hung || node->is_deaf || node->whole->is_filtered) &&
                                 whole_node_holds(node, FORKS_WEB))) &&
           node->addresses[FORKS_WEB].ends_us - whole_node_uptime_us(node) > SERVES_US / 2;
}

/* The time to serve counts from the end of these. */
static void extend_delays(struct whole *whole)
{
    extend_excuse(whole, EXCEPTION_SET_ASIDE, is_set_aside(whole), SERVES_US);
    for (int32_t n = 0; n < FORKS_MACHINES; n++) {
        const struct whole_controller *c = &whole->controllers[n + 1];
        extend_excuse(whole, EXCEPTION_STOP_LEASE,
                      awaits_stop_lease(c) || answers_on_stop_lease(&whole->nodes[n]), SERVES_US);
        extend_excuse(whole, EXCEPTION_KEPT_DATABASE, only_keeps_database(c), SERVES_US);
    }
}

/* These faults strike later than their events: a fence device acts, or a failing disk is written.
 */
static uint32_t count_strikes(const struct whole *whole)
{
    uint32_t count = 0;
    for (int32_t n = 0; n < FORKS_MACHINES; n++)
        count += 2 * whole->nodes[n].life + (whole->controllers[n + 1].server->state == SIM_FAILED);
    return count;
}

static void check_served(struct whole *whole)
{
    struct whole_forks *forks = whole->forks;
    int64_t now_us = whole->world->now_us;
    extend_delays(whole);
    if (serves_web(&whole->nodes[0]) || serves_web(&whole->nodes[1]))
        forks->served_us = now_us;
    if (forks->strikes != count_strikes(whole))
        forks->event_us = now_us;
    forks->strikes = count_strikes(whole);
    bool is_due = forks->served_us < now_us && now_us > forks->event_us + SERVES_US;
    for (int32_t n = 0; n < FORKS_MACHINES; n++) {
        if (!is_fit(&whole->controllers[n + 1]))
            forks->unfit_us[n] = now_us;
        if (is_due && now_us > forks->unfit_us[n] + SERVES_US &&
            !is_excused(whole, EXCEPTION_STOP_LEASE) &&
            !is_excused(whole, EXCEPTION_KEPT_DATABASE) &&
            !is_excused(whole, EXCEPTION_SET_ASIDE) &&
            !whole_excuse(whole, EXCEPTION_STALEMATE, is_stalemate(whole)))
            sim_broken(whole->world, "ACTS-IF-POSSIBLE",
                       "n%d could serve s2, which is down for %lld ms", n + 1,
                       (long long)(now_us - forks->served_us) / 1000);
    }
}

static bool is_reunited(struct whole *whole)
{
    return whole_pair_is_formed(whole) && whole_leader(whole) != NULL && !whole->link.is_split &&
           whole_machine_of(whole_leader(whole))->core->parting.partner == 0 &&
           !data_hold_applies(whole_machine_of(whole_leader(whole))->core, FORKS_DATABASE);
}

/* SECURITY.md assumes that this does not follow a split link: a sole voter that is off has no
 * reason to suspect a power-off, and serves its primary after the boot. Neither copy may be lost.
 */
static void note_unaware(const struct whole_controller *c)
{
    struct whole_forks *forks = c->whole->forks;
    int32_t n = c->host->index;
    forks->was_stopped[n] &= c->server->state == SIM_CRASHED || c->stop_down_us != 0;
    if (forks->was_split && c->host->is_down && whole_members_is_alone(c))
        forks->accepts_loss[n] |= forks->was_stopped[n] || !c->whole->profile.has_fences;
}

/* What the common primary has is no longer from another history, and max_lag applies to it. */
static void adopt_writes(struct whole *whole)
{
    const struct service *s =
        core_service(whole_machine_of(whole_leader(whole))->core, FORKS_DATABASE);
    struct whole_database *db = whole->database;
    if (s->phase != PHASE_STEADY || !whole_is_served(whole, FORKS_DATABASE))
        return;
    whole->forks->was_split = false;
    int32_t n = whole_node_holds(&whole->nodes[0], FORKS_DATABASE) ? 0 : 1;
    for (uint32_t i = 0; i < db->write_count; i++)
        if (db->copies[n].has[i])
            db->writes[i].takeovers = 0;
}

static void on_look(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct whole_forks *forks = whole->forks;
    if (forks->tie_breaker == FORKS_BEACONS)
        check_served(whole);
    note_unaware(&whole->controllers[1]);
    note_unaware(&whole->controllers[2]);
    if (is_reunited(whole) && whole_is_served(whole, FORKS_DATABASE))
        forks->accepts_loss[0] = forks->accepts_loss[1] = false;
    forks->has_forked &= !is_reunited(whole);
    if (is_reunited(whole))
        adopt_writes(whole);
    whole_forks_watch(whole);
}

void whole_forks_watch(struct whole *whole)
{
    whole_call_in(whole, FORKS_LOOK_MS * INT64_C(1000), NULL, NULL, on_look, NULL);
}
