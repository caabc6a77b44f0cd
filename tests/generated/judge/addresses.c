/* ONE-HOLDER, GRANT-FIRST, WAIT-OUT, SITE-ADDRESS, and FENCE-FIRST for addresses. A row of the
 * journal is written with its entry, so it shows from outside that a grant is committed. */
#include "tests/generated/judge/judge.h"

#include <string.h>

enum { RESUMED_MS = 2000, REUNITED_MS = 2000, STOP_LEASE_MS = 25000 };

static bool is_overlap_excused(struct gen_judge *j, uint32_t nodes)
{
    bool was_frozen = false;
    FOR_EACH_BIT (n, nodes)
        was_frozen |= gen_is_recent(j, j->nodes[n].frozen_ms, RESUMED_MS);
    /* No controller ends the long lease of an orderly stop early. */
    int64_t reunited_ms = j->w->now.running == 3 ? REUNITED_MS : STOP_LEASE_MS;
    return gen_excuse(j, EXCEPTION_PAUSED_HOLDER, was_frozen) ||
           gen_excuse(j, EXCEPTION_PAIR_APART, gen_is_recent(j, j->apart_ms, reunited_ms));
}

/* A packet filter lets beacons pass, so it breaks no assumption of the gateway. */
static bool is_pair_apart(const struct gen_world *w)
{
    uint64_t faults = w->now.machines[0] | w->now.machines[1];
    return gen_uses(&w->in, FEATURE_GATEWAY) &&
           (faults & (GEN_EVENT_BIT(ON_CABLE) | GEN_EVENT_BIT(ON_SITE_CUT))) != 0;
}

void gen_addresses_review(struct gen_judge *j)
{
    const struct gen_world *w = j->w;
    char name[16];
    gen_note_until(j, &j->apart_ms, is_pair_apart(w));
    for (int32_t n = 0; n < w->in.nodes; n++) {
        gen_note_until(j, &j->nodes[n].frozen_ms, gen_has(w->now.machines[n], ON_FREEZE));
        for (int32_t s = 0; s < GEN_SERVICES && (j->nodes[n].is_fenced || !gen_is_unreached(j, n));
             s++)
            j->records[s].unreleased &= ~GEN_BIT(n);
    }
    for (int32_t a = 0; a < w->address_count; a++) {
        uint32_t nodes = w->holders[a] & w->now.open;
        bool is_shared = __builtin_popcount(nodes) > 1, was_shared = gen_has(j->shared, a);
        j->shared = (j->shared & ~GEN_BIT(a)) | (is_shared ? GEN_BIT(a) : 0);
        if (is_shared && !was_shared && !is_overlap_excused(j, nodes))
            gen_blame(j, BREACH_TWO_HOLDERS, w->owners[a], "", "two nodes answer for %s",
                      gen_address_name(w, a, name));
    }
}

/* An overlap that was excused at first must not last. */
void gen_addresses_look(struct gen_judge *j)
{
    char name[16];
    FOR_EACH_BIT (a, j->shared)
        if (!is_overlap_excused(j, j->w->holders[a] & j->w->now.open))
            gen_blame(j, BREACH_TWO_HOLDERS, j->w->owners[a], "lasting",
                      "two nodes still answer for %s", gen_address_name(j->w, a, name));
}

static bool is_granted(const struct gen_judge *j, int32_t address, int32_t node)
{
    for (int32_t c = 0; c < j->w->in.controllers; c++)
        if (j->grants[c][address] == node)
            return true;
    return false;
}

void gen_addresses_check(struct gen_judge *j, int32_t address, int32_t node, bool is_held)
{
    const struct gen_world *w = j->w;
    int32_t s = w->owners[address];
    struct gen_record *r = &j->records[s];
    char name[16];
    if (!is_held) {
        r->unreleased |= gen_is_unreached(j, node) ? GEN_BIT(node) : 0;
        return;
    }
    gen_address_name(w, address, name);
    if (gen_is(&w->in.services[s], TRAIT_OBSERVED))
        gen_blame(j, BREACH_TOUCHED, s, "", "n%d acquires %s, which is only observed", node + 1,
                  name);
    if (!gen_address_fits(w, address, node))
        gen_blame(j, BREACH_WRONG_SITE, s, "", "n%d acquires %s of another site", node + 1, name);
    if (!is_granted(j, address, node) &&
        !gen_excuse(j, EXCEPTION_PAUSED_HOLDER,
                    gen_is_recent(j, j->nodes[node].frozen_ms, RESUMED_MS)))
        gen_blame(j, BREACH_UNGRANTED, s, "", "n%d acquires %s without a grant", node + 1, name);
    if (gen_is(&w->in.services[s], TRAIT_FENCING_REQUIRED) &&
        !gen_is(&w->in.services[s], TRAIT_SPREAD) && (r->unreleased & ~GEN_BIT(node)) != 0)
        gen_blame(j, BREACH_UNFENCED, s, "", "n%d acquires %s, whose holder is not fenced",
                  node + 1, name);
}

void gen_addresses_note_row(struct gen_judge *j, int32_t controller, bool is_new,
                            const char *object, const char *text)
{
    static const char grant[] = " granted to n";
    int32_t address = gen_address_of(j->w, object);
    const char *found = address == GEN_NONE ? NULL : strstr(text, grant);
    if (address != GEN_NONE && strstr(text, " is free: ") != NULL)
        j->grants[controller][address] = GEN_NONE;
    if (found == NULL)
        return;
    int32_t node = found[strlen(grant)] - '1';
    uint32_t others = j->w->holders[address] & ~GEN_BIT(node);
    j->grants[controller][address] = node;
    if (is_new && others != 0 && !is_overlap_excused(j, others))
        gen_blame(j, BREACH_EARLY_GRANT, j->w->owners[address], "",
                  "%s is granted to n%d while n%d has it", object, node + 1,
                  __builtin_ctz(others) + 1);
}
