/* Two kinds of database. One has timelines: a standby follows only a primary whose log continues
 * its own, a rejoin discards the rest, and a primary is a primary again after a boot. The other
 * counts the writes of each server: a standby follows whatever else it has, and every boot is
 * read-only. */
#include "tests/sim/whole_database.h"

#include "orchestrator/base/text.h"
#include "tests/sim/whole_forks.h"
#include "tests/sim/whole_isolation.h"
#include "tests/sim/whole_sites.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    TURN_US = 100000,
    WRITE_PERCENT = 40, /* of the turns */
    CLIENTS = 8,
    RESERVED_WRITES = 2 * WHOLE_BRANCHES, /* for others than clients */
    TIMELINES_LISTED = 12,
    REPAIR_EVERY_US = 2000000,
    REBUILD_AFTER_US = 6000000, /* Ephor's own rejoin comes first */
    DECIDE_AFTER_US = 30000000,
};

static struct whole_copy *copy_of(const struct whole_node *node)
{
    return &node->whole->database->copies[node->index];
}

static bool runs(const struct whole_node *node)
{
    return !node->is_down && !node->is_paused && node->services[0] == WHOLE_RUNS;
}

/* ---- logs */

static void append(struct whole_copy *copy, uint16_t write)
{
    copy->log[copy->count++] = write;
    copy->has[write] = true;
}

static void truncate_log(struct whole_copy *copy, uint32_t count)
{
    while (copy->count > count)
        copy->has[copy->log[--copy->count]] = false;
    copy->waiting = copy->count;
}

static uint32_t common_count(const struct whole_copy *a, const struct whole_copy *b)
{
    uint32_t count = a->count < b->count ? a->count : b->count;
    while (count > 0 && a->log[count - 1] != b->log[count - 1]) /* a write has one history */
        count--;
    return count;
}

static uint16_t write_on(struct whole_node *node, bool is_of_client)
{
    struct whole_database *db = node->whole->database;
    struct whole_copy *copy = copy_of(node);
    uint16_t write = (uint16_t)db->write_count++;
    uint16_t number =
        node->whole->profile.has_timelines ? (uint16_t)(copy->count + 1) : ++db->ends[copy->branch];
    db->writes[write] = (struct whole_write){
        .branch = copy->branch, .number = number, .is_of_client = is_of_client};
    append(copy, write);
    return write;
}

static void begin_branch(struct whole_node *node)
{
    struct whole *whole = node->whole;
    if (whole->database->branch_count == WHOLE_BRANCHES) {
        sim_broken(whole->world, "LIVENESS", "s1 was promoted or rebuilt %d times", WHOLE_BRANCHES);
        return;
    }
    copy_of(node)->branch = (uint8_t)whole->database->branch_count++;
    if (whole->profile.has_timelines)
        write_on(node, false);
}

/* ---- replication and clients */

static bool is_connected(const struct whole_node *standby, const struct whole_node *source)
{
    return runs(standby) && runs(source) && !whole_machine_is_cut_off(standby) &&
           !whole_machine_is_cut_off(source) && !standby->whole->is_filtered &&
           !standby->whole->link.is_split && !copy_of(standby)->is_stalled &&
           !whole_sites_separate(standby, source) && !whole_warden_closes_ports(standby) &&
           !whole_warden_closes_ports(source);
}

static bool is_streaming(const struct whole_node *standby)
{
    const struct whole_copy *copy = copy_of(standby);
    return copy->source != NULL && is_connected(standby, copy->source) &&
           (!standby->whole->profile.has_timelines ||
            common_count(copy, copy_of(copy->source)) == copy->count);
}

void whole_database_receive(struct whole_node *standby)
{
    struct whole *whole = standby->whole;
    struct whole_copy *copy = copy_of(standby);
    if (!is_streaming(standby) ||
        (!whole->is_responsive && sim_percent(&whole->world->random, copy->slow_percent)))
        return;
    const struct whole_copy *source = copy_of(copy->source);
    for (uint32_t i = 0; i < source->count; i++)
        if (!copy->has[source->log[i]]) {
            append(copy, source->log[i]);
            whole->database->writes[source->log[i]].receivers |= (uint8_t)(1U << standby->index);
        }
    copy->waiting = copy->count;
}

static uint32_t standbys_needed(const struct whole_node *primary)
{
    return copy_of(primary)->is_unsynchronized ? 0 : primary->whole->profile.synchronous;
}

/* Its standbys that have this write; -1: that could confirm one. */
static uint32_t count_confirming(const struct whole_node *primary, int32_t write)
{
    uint32_t count = 0;
    for (int32_t n = 0; n < primary->whole->profile.nodes; n++) {
        const struct whole_node *standby = &primary->whole->nodes[n];
        count += copy_of(standby)->source == primary && is_streaming(standby) &&
                 (write < 0 || copy_of(standby)->has[write]);
    }
    return count;
}

bool whole_database_can_commit(const struct whole_node *node)
{
    return count_confirming(node, -1) >= standbys_needed(node);
}

static void acknowledge(struct whole_node *primary)
{
    struct whole *whole = primary->whole;
    struct whole_copy *copy = copy_of(primary);
    for (; copy->waiting < copy->count; copy->waiting++) {
        struct whole_write *write = &whole->database->writes[copy->log[copy->waiting]];
        uint32_t confirming = count_confirming(primary, copy->log[copy->waiting]);
        if (whole->isolation != NULL) /* A confirmation outlasts the standby's connection. */
            confirming = (uint32_t)__builtin_popcount(write->receivers);
        if (confirming < standbys_needed(primary))
            return;
        if (whole->isolation != NULL)
            whole_data_check_acknowledged(primary, copy->log[copy->waiting]);
        write->is_acknowledged = write->is_of_client;
        write->is_unconfirmed = confirming < whole->profile.synchronous;
        whole->totals->writes += write->is_of_client;
        if (whole->forks != NULL && write->is_of_client)
            whole_forks_check_write(primary, write);
    }
}

/* With two histories, each holder of the address may have clients. */
static bool has_clients(const struct whole_node *node)
{
    if (node->whole->isolation != NULL)
        return !whole_warden_closes_ports(node);
    return node->whole->forks != NULL ? whole_node_holds(node, 0) && whole_machine_has_clients(node)
                                      : node == whole_server_of(node->whole, 0);
}

static void on_turn(struct whole_call *call)
{
    struct whole *whole = call->whole;
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        whole_database_receive(&whole->nodes[n]);
        if (!has_clients(&whole->nodes[n])) /* they have lost their connections */
            whole->database->copies[n].waiting = whole->database->copies[n].count;
    }
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        struct whole_node *server = &whole->nodes[n];
        if (!has_clients(server) || !runs(server) || !server->leads[0])
            continue;
        if (copy_of(server)->count - copy_of(server)->waiting < CLIENTS &&
            whole->database->write_count < WHOLE_WRITES - RESERVED_WRITES &&
            sim_percent(&whole->world->random, WRITE_PERCENT))
            write_on(server, true);
        acknowledge(server);
    }
    whole_call_in(whole, TURN_US, NULL, NULL, on_turn, NULL);
}

/* The standby becomes a copy of the primary, under a new identity. */
static void rebuild(struct whole_node *node, struct whole_node *primary)
{
    struct whole_copy *copy = copy_of(node);
    truncate_log(copy, 0);
    for (uint32_t i = 0; i < copy_of(primary)->count; i++)
        append(copy, copy_of(primary)->log[i]);
    copy->source = primary;
    copy->is_primary = false;
    if (!node->whole->profile.has_timelines)
        begin_branch(node);
}

void whole_database_begin(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    if (!whole->profile.is_replicated)
        return;
    whole->database = whole_alloc(whole, sizeof(*whole->database));
    struct whole_node *primary = whole_some_node(whole);
    primary->leads[0] = copy_of(primary)->is_primary = true;
    begin_branch(primary);
    write_on(primary, false);
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        if (n != primary->index)
            rebuild(&whole->nodes[n], primary);
        if (sim_percent(random, 50))
            whole->database->copies[n].slow_percent = (uint32_t)sim_between(random, 50, 95);
    }
    whole_call_in(whole, TURN_US, NULL, NULL, on_turn, NULL);
}

/* ---- commands */

static bool boots_standby(const struct whole *whole)
{
    return !whole->profile.has_timelines || whole->profile.boots_standby;
}

void whole_database_boot(struct whole_node *node)
{
    if (node->whole->database == NULL)
        return;
    struct whole_copy *copy = copy_of(node);
    copy->runs_since_promotion = false;
    copy->is_primary &= !boots_standby(node->whole);
    copy->waiting = copy->count;
    node->leads[0] = copy->is_primary;
}

void whole_database_set_role(struct whole_node *node, bool is_primary)
{
    if (node->whole->database == NULL)
        return;
    struct whole_copy *copy = copy_of(node);
    if (is_primary) {
        node->whole->totals->promotions++;
        whole_data_check_promoted(node);
        copy->runs_since_promotion |= copy->source != NULL || copy->is_detached;
        copy->is_detached = false;
        copy->source = NULL;
    }
    if (is_primary && !copy->is_primary && node->whole->profile.has_timelines)
        begin_branch(node);
    copy->is_primary = is_primary;
    copy->waiting = copy->count;
}

/* This is may_discard of etc/databases/postgres. */
static bool may_discard(const struct whole_node *node, const struct whole_node *primary,
                        bool overlaps)
{
    return copy_of(primary)->runs_since_promotion || (copy_of(node)->source == NULL && !overlaps);
}

bool whole_database_rejoin(struct whole_node *node, struct whole_node *primary, bool overlaps)
{
    struct whole_copy *copy = copy_of(node);
    node->services[0] = node->is_broken[0] ? WHOLE_DEAD : WHOLE_RUNS;
    if (!is_connected(node, primary) || !primary->leads[0])
        return false;
    node->leads[0] = copy->is_primary = false;
    if (node->whole->profile.has_timelines) {
        uint32_t common = common_count(copy, copy_of(primary));
        if (common < copy->count && !may_discard(node, primary, overlaps)) {
            whole_trace(node->whole, "%s keeps what %s lacks", node->name, primary->name);
            copy->source = NULL;
            return false;
        }
        for (uint32_t i = common; i < copy->count; i++)
            whole_data_check_discarded(node, copy->log[i]);
        truncate_log(copy, common);
    }
    whole_trace(node->whole, "%s follows %s", node->name, primary->name);
    node->whole->totals->rejoins++;
    copy->source = primary;
    copy->is_detached = false;
    return true;
}

bool whole_database_detach(struct whole_node *node)
{
    if (!runs(node) || node->leads[0] || copy_of(node)->stays_attached)
        return false;
    node->whole->totals->detached++;
    copy_of(node)->source = NULL;
    copy_of(node)->is_detached = true;
    return true;
}

/* ---- the position command, under the program for checks */

struct question {
    struct channel *channel;
    int64_t number;
};

/* "primary synchronous=1 b0:17 b3:40", or "... b0/x:17 b3/x:23" without timelines. */
static void format_position(const struct whole_node *node, char *text, size_t size)
{
    const struct whole_database *db = node->whole->database;
    const struct whole_copy *copy = copy_of(node);
    bool has_timelines = node->whole->profile.has_timelines;
    uint16_t ends[WHOLE_BRANCHES] = {0};
    uint32_t listed = 0;
    for (uint32_t i = 0; i < copy->count; i++)
        ends[db->writes[copy->log[i]].branch] = db->writes[copy->log[i]].number;
    text_format(text, size, "%s synchronous=%u", node->leads[0] ? "primary" : "standby",
                standbys_needed(node));
    for (uint32_t b = db->branch_count; b-- > 0 && (!has_timelines || listed < TIMELINES_LISTED);) {
        if (ends[b] == 0)
            continue;
        listed++;
        text_format(text + strlen(text), size - strlen(text), " b%u%s:%u", b,
                    has_timelines ? "" : "/x", ends[b]);
    }
    if (node->leads[0])
        text_format(text + strlen(text), size - strlen(text), "\036confirming=%u",
                    count_confirming(node, -1));
    if (node->whole->isolation != NULL && boots_standby(node->whole))
        text_format(text + strlen(text), size - strlen(text), "%sboots=standby",
                    node->leads[0] ? " " : "\036");
}

static void on_question(struct whole_call *call)
{
    const struct question *question = call->data;
    struct channel *channel = question->channel;
    long long number = question->number;
    char position[400], line[440];
    if (runs(call->node)) {
        format_position(call->node, position, sizeof(position));
        text_format(line, sizeof(line), "%lld|%s\036", number, position);
        whole_channel_tell(channel, line);
    }
    int status = runs(call->node) ? 0 : call->node->services[0] == WHOLE_HUNG ? 124 : 1;
    text_format(line, sizeof(line), "%lld=%d", number, status);
    whole_channel_tell(channel, line);
    text_format(line, sizeof(line), "%lld.", number);
    whole_channel_tell(channel, line);
}

/* "NUMBER SECONDS 1", then "position" */
void whole_positions_line(struct whole_node *node, struct channel *channel,
                          struct whole_inquiry *inquiry, const char *line)
{
    if (inquiry->number == 0) {
        inquiry->number = strtol(line, NULL, 10);
        return;
    }
    struct question *question = whole_alloc(node->whole, sizeof(*question));
    *question = (struct question){channel, inquiry->number};
    inquiry->number = 0;
    int64_t takes_us = node->services[0] == WHOLE_HUNG
                           ? 2000000
                           : sim_between(&node->whole->world->random, 1000, 50000);
    whole_call_in(node->whole, takes_us, NULL, node, on_question, question);
}

/* ---- faults, and careless administration */

void whole_database_set_stalled(struct whole_node *node, bool is_stalled)
{
    if (node->whole->database == NULL || copy_of(node)->is_stalled == is_stalled)
        return;
    whole_trace(node->whole, "%s: replication %s", node->name, is_stalled ? "stalls" : "goes on");
    copy_of(node)->is_stalled = is_stalled;
}

void whole_database_set_unsynchronized(struct whole_node *node, bool is_unsynchronized)
{
    if (copy_of(node)->is_unsynchronized == is_unsynchronized)
        return;
    whole_trace(node->whole, "%s: synchronous replication is %s", node->name,
                is_unsynchronized ? "off" : "on");
    copy_of(node)->is_unsynchronized = is_unsynchronized;
    node->whole->database->was_unsynchronized = true;
}

uint16_t whole_database_write_locally(struct whole_node *standby)
{
    whole_trace(standby->whole, "%s: an administrator writes to the standby", standby->name);
    return write_on(standby, false);
}

void whole_database_go_back(struct whole_node *primary, uint32_t count)
{
    struct whole_copy *copy = copy_of(primary);
    uint32_t kept = copy->count > count ? copy->count - count : 1;
    whole_trace(primary->whole, "%s goes back from %u to %u", primary->name, copy->count, kept);
    for (uint32_t i = kept; i < copy->count; i++)
        primary->whole->database->writes[copy->log[i]].is_dropped = true;
    primary->whole->database->has_gone_back = true;
    truncate_log(copy, kept);
    begin_branch(primary);
}

static void on_unstall(struct whole_call *call)
{
    whole_database_set_stalled(call->data, false);
}

static void on_synchronize(struct whole_call *call)
{
    whole_database_set_unsynchronized(call->data, false);
}

bool whole_database_strikes(struct whole *whole)
{
    struct sim_random *random = &whole->world->random;
    const struct whole_database *db = whole->database;
    if (db == NULL || !db->has_primary || !sim_percent(random, 30))
        return false;
    struct whole_node *node = whole_some_node(whole);
    int64_t for_us = sim_between(random, 1000000, 12000000);
    if (node->leads[0] && whole->profile.synchronous > 0 && !db->was_unsynchronized) {
        whole_database_set_unsynchronized(node, true);
        whole_call_in(whole, for_us, NULL, NULL, on_synchronize, node);
    } else if (!whole->profile.has_timelines && runs(node) && !node->leads[0] &&
               sim_percent(random, 20)) {
        whole_database_write_locally(node);
    } else {
        whole_database_set_stalled(node, true);
        whole_call_in(whole, for_us, NULL, NULL, on_unstall, node);
    }
    return true;
}

/* ---- repairs */

static bool has_surplus(const struct whole_node *standby, const struct whole_node *primary)
{
    const struct whole_copy *copy = copy_of(standby);
    for (uint32_t i = 0; i < copy->count; i++)
        if (!copy_of(primary)->has[copy->log[i]])
            return true;
    return false;
}

static struct whole_node *most_complete(struct whole *whole)
{
    const struct whole_database *db = whole->database;
    int32_t best = 0, most = -1;
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        int32_t count = 0;
        for (uint32_t i = 0; i < db->copies[n].count; i++)
            count += db->writes[db->copies[n].log[i]].is_acknowledged &&
                     !db->writes[db->copies[n].log[i]].is_given_up;
        best = count > most ? n : best;
        most = count > most ? count : most;
    }
    return &whole->nodes[best];
}

/* Without a primary, Ephor cannot distinguish local writes of standbys from acknowledged ones. */
static void decide(struct whole_controller *leader)
{
    struct whole *whole = leader->whole;
    struct whole_node *best = most_complete(whole);
    for (int32_t n = 0; n < whole->profile.nodes && !whole->profile.has_timelines; n++)
        if (!whole->nodes[n].leads[0] && has_surplus(&whole->nodes[n], best))
            rebuild(&whole->nodes[n], best);
    whole_ask(leader,
              (struct whole_request){.verb = VERB_FAILOVER, .node = best, .accepts_loss = true});
}

/* The administrator rebuilds standbys that do not follow, and decides if Ephor leaves that to a
 * person. */
static void on_repair(struct whole_call *call)
{
    struct whole *whole = call->whole;
    struct whole_controller *leader = whole_leader(whole);
    struct whole_node *primary = whole_server_of(whole, 0);
    whole_call_in(whole, REPAIR_EVERY_US, NULL, NULL, on_repair, NULL);
    if (leader == NULL)
        return;
    const struct core *core = whole_machine_of(leader)->core;
    if (core_service_more(core, core_service(core, 0))->is_contested) {
        whole_ask(leader, (struct whole_request){.verb = VERB_FAILOVER,
                                                 .node = whole_some_node(whole),
                                                 .accepts_loss = true});
        return;
    }
    if (whole->database->has_gone_back)
        whole_ask(leader, (struct whole_request){.verb = VERB_RESUME_OBJECT, .accepts_loss = true});
    if (primary == NULL || !primary->leads[0] || !whole_check_is_active(whole, 0, primary)) {
        if (whole->world->now_us > whole->database->calm_us + DECIDE_AFTER_US)
            decide(leader);
        return;
    }
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        struct whole_node *node = &whole->nodes[n];
        if (node->leads[0] || (copy_of(node)->source == primary && !has_surplus(node, primary)))
            continue;
        whole_trace(whole, "%s is rebuilt from %s", node->name, primary->name);
        rebuild(node, primary);
    }
}

void whole_database_calm(struct whole *whole)
{
    if (whole->database == NULL)
        return;
    whole->database->calm_us = whole->world->now_us;
    for (int32_t n = 0; n < whole->profile.nodes; n++) {
        whole_database_set_stalled(&whole->nodes[n], false);
        whole_database_set_unsynchronized(&whole->nodes[n], false);
    }
    if (whole->isolation == NULL) /* There, Ephor has to do without a person. */
        whole_call_in(whole, REBUILD_AFTER_US, NULL, NULL, on_repair, NULL);
}
