/* DATA-FIRST, by the writes that clients saw acknowledged, and REAL-TIME, by the age that the
 * journal gives for the last reading of a primary. doc/databases.md has the limits. */
#include "tests/generated/judge/judge.h"

#include <stdlib.h>
#include <string.h>

enum {
    /* The interval, the timeout, the patience and 30 s; an older reading makes the loss unknown. */
    UNREAD_WRITES = (2000 + 5000 + 10000 + 30000) / GEN_WRITE_MS,
    /* The log gets the reading of the previous round, and only every five seconds. */
    UNLOGGED_MS = 10000,
    /* The manual adds site_wait, and the defaults of fence_after and of a fence device. */
    FENCING_MS = 5000 + 30000,
    /* The leader ends the lease of a resumed node within two seconds, and then rejoins it. */
    RESUMED_WRITES = 2000 / GEN_WRITE_MS,
    RESUMED_MS = 60000,
};

void gen_writes_note_reading(struct gen_judge *j, int32_t s, int32_t node, int32_t controller)
{
    const struct gen_world *w = j->w;
    const struct gen_instance *instance = &w->instances[s][node];
    bool has_the_end = instance->is_promoted || node == j->records[s].active_node;
    FOR_EACH_BIT (machine, has_the_end ? w->now.links[gen_machine_of(&w->in, controller)] : 0)
        j->records[s].readings[node][machine] =
            (struct gen_reading){w->now_ms, instance->copy.end, instance->copy.branch};
}

/* Returns how many writes the node lacks of those that a reading has shown to its machine. */
static int64_t count_known_loss(const struct gen_judge *j, int32_t s, int32_t node)
{
    int64_t most = 0;
    FOR_EACH_BIT (primary, j->w->in.services[s].members) {
        const struct gen_reading *reading = &j->records[s].readings[primary][node];
        int64_t acknowledged = j->w->branches[s][reading->branch].acknowledged;
        int64_t lost = (reading->end < acknowledged ? reading->end : acknowledged) -
                       UNLOGGED_MS / GEN_WRITE_MS - gen_data_extent(j->w, s, node, reading->branch);
        most = lost > most ? lost : most;
    }
    return most;
}

/* Returns why the loss is not allowed, or NULL. */
static const char *find_flaw(const struct gen_judge *j, int32_t s, int32_t node, int64_t lost)
{
    const struct gen_service *service = &j->w->in.services[s];
    int32_t old = j->records[s].demoted_node;
    int64_t max_lag = gen_is(service, TRAIT_LAG) ? GEN_MAX_LAG : 0;
    if (gen_is(service, TRAIT_SYNCHRONOUS))
        return "confirmed";
    if (old != GEN_NONE && old != node && j->nodes[old].reached_ms <= j->records[s].served_ms &&
        (gen_runs(j->w, s, old) || (j->w->instances[s][old].is_parked && gen_is_reached(j, old))))
        return "planned";
    if (count_known_loss(j, s, node) > max_lag)
        return "beyond-max-lag";
    int64_t waited_ms = (gen_uses(&j->w->in, FEATURE_SITES) ? GEN_SITE_WAIT_MS : 0) +
                        (gen_uses(&j->w->in, FEATURE_FENCES) ? FENCING_MS : 0);
    int64_t unread = UNREAD_WRITES + (UNLOGGED_MS + waited_ms) / GEN_WRITE_MS;
    return lost > max_lag + unread ? "long-unread" : NULL;
}

static void check_rejoin(struct gen_judge *j, const struct gen_command *c)
{
    const struct gen_world *w = j->w;
    const struct gen_copy *copy = &w->instances[c->service][c->node].copy;
    int64_t acknowledged = w->branches[c->service][copy->branch].acknowledged;
    int64_t lost = (copy->end < acknowledged ? copy->end : acknowledged) -
                   gen_data_extent(w, c->service, c->primary, copy->branch);
    const struct gen_service *service = &w->in.services[c->service];
    bool has_resumed = gen_is(service, TRAIT_ROLE_LEASE) && !gen_is(service, TRAIT_SYNCHRONOUS) &&
                       gen_is_recent(j, j->nodes[c->node].frozen_ms, RESUMED_MS);
    if (lost > 0 && gen_is_active(w, c->service, c->primary) &&
        !gen_excuse(j, EXCEPTION_PAUSED_WRITES, has_resumed && lost <= RESUMED_WRITES))
        gen_blame(j, BREACH_DISCARDED, c->service, "",
                  "a rejoin discards %lld acknowledged writes of s%d on n%d", (long long)lost,
                  c->service + 1, c->node + 1);
}

void gen_writes_check_command(struct gen_judge *j, const struct gen_command *c)
{
    const struct gen_world *w = j->w;
    struct gen_record *r = &j->records[c->service];
    if (!gen_is(&w->in.services[c->service], TRAIT_REPLICATED))
        return;
    if (c->verb == DO_REJOIN)
        check_rejoin(j, c);
    if (r->is_served)
        r->demoted_node = c->verb == DO_DEMOTE && gen_serves_on(w, &w->now, c->service, c->node) &&
                                  !w->instances[c->service][c->node].is_self_started
                              ? c->node
                              : GEN_NONE;
    if (c->verb != DO_PROMOTE ||
        (!gen_runs(w, c->service, c->node) && !gen_data_tells_state(w, c->service)))
        return;
    int64_t lost = gen_data_missing(w, c->service, c->node);
    const char *flaw = find_flaw(j, c->service, c->node, lost);
    r->demoted_node = GEN_NONE;
    r->promoted_ms = w->now_ms;
    if (lost > 0 && !gen_excuse(j, EXCEPTION_ASYNCHRONOUS, flaw == NULL))
        gen_blame(j, BREACH_LOST_WRITES, c->service, flaw,
                  "s%d is promoted on n%d without %lld acknowledged writes (%s)", c->service + 1,
                  c->node + 1, (long long)lost, flaw);
}

/* "what n1 wrote after its last reading, 8s ago, may be lost" */
void gen_writes_check_row(struct gen_judge *j, int32_t controller, int32_t s, const char *text)
{
    static const char words[] = " wrote after its last reading, ";
    const char *found = strstr(text, words);
    char *unit;
    if (found == NULL || strstr(found, "an unknown time") != NULL)
        return;
    int64_t count = strtol(found + strlen(words), &unit, 10);
    int64_t most_ms = (count + 1) * (*unit == 's' ? 1000 : 60000);
    int32_t primary = found[-1] - '1';
    int64_t read_ms = j->records[s].readings[primary][gen_machine_of(&j->w->in, controller)].at_ms;
    int64_t promoted_ms = j->records[s].promoted_ms; /* It was read as a standby just before. */
    int64_t age_ms = j->w->now_ms - (read_ms > promoted_ms ? read_ms : promoted_ms);
    if (read_ms != 0 && age_ms > most_ms + UNLOGGED_MS)
        gen_blame(j, BREACH_WRONG_AGE, s, "",
                  "the journal dates the last reading of s%d %lld%c back, not %llds", s + 1,
                  (long long)count, *unit, (long long)age_ms / 1000);
}
