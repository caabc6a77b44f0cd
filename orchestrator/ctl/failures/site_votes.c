#include "orchestrator/ctl/failures/site_votes.h"

#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/verdicts/controllers.h"

struct votes { /* The arrays are indexed by site. */
    int votes[SITES_MAX + 1], leaders[SITES_MAX + 1];
    int all_votes, all_leaders;
    uint32_t unplaced; /* the seat of a voter whose site is unknown, or 0 */
};

static struct votes count_votes(const struct core *core)
{
    struct votes v = {.unplaced = 0};
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &core->controllers[seat - 1];
        uint8_t site = site_of_controller(core, seat);
        if (!c->is_member || (!c->votes && c->looks)) /* A witness votes, but never leads. */
            continue;
        v.votes[site]++;
        v.all_votes++;
        v.leaders[site] += c->votes;
        v.all_leaders += c->votes;
        if (site == NO_SITE && v.unplaced == 0)
            v.unplaced = seat;
    }
    return v;
}

static bool holds_quorum(const struct votes *v, uint8_t site)
{
    return 2 * v->votes[site] >= v->all_votes;
}

static json_t *advise_votes(const struct core *core, const struct votes *v, uint8_t site)
{
    const char *name = site_name(core, site);
    int others = v->all_votes - v->votes[site];
    uint8_t second = NO_SITE;
    for (uint8_t i = 1; i <= core->sites.count; i++)
        if (i != site && v->votes[i] == others)
            second = i;
    if (second == NO_SITE)
        return json_sprintf("without %s there is no quorum: move votes out of it until it has "
                            "fewer than half of them",
                            name);
    if (v->votes[site] == others)
        return json_sprintf("neither %s nor %s has a quorum alone: add a witness in a third site "
                            "that has its own link to each of them",
                            name, site_name(core, second));
    return json_sprintf("without %s there is no quorum: give %s and %s the same number of votes, "
                        "and put one more, which may be a witness, into a third site",
                        name, name, site_name(core, second));
}

static json_t *advise(const struct core *core, const struct votes *v, bool has_external_quorum)
{
    char name[NAME_SIZE];
    if (v->unplaced != 0)
        return json_sprintf("controller %s is assumed to survive every site: list it in "
                            "sites.*.controllers",
                            controllers_name(core, v->unplaced, name));
    for (uint8_t site = 1; site <= core->sites.count; site++) {
        if (v->leaders[site] == v->all_leaders)
            return json_sprintf("only controllers in %s can lead: run one in a second site, and "
                                "have the third vote in a third site",
                                site_name(core, site));
        if (!has_external_quorum && holds_quorum(v, site))
            return advise_votes(core, v, site);
    }
    return json_string(
        has_external_quorum
            ? "the quorum engine is assumed to survive: it needs three sites for that"
            : "the quorum survives the loss of any one site");
}

json_t *site_votes_report(const struct core *core, bool has_external_quorum)
{
    if (core->sites.count == 0)
        return NULL;
    struct votes v = count_votes(core);
    json_t *list = json_array();
    for (uint8_t site = 1; site <= core->sites.count; site++)
        json_array_append_new(
            list, json_pack("{s:s, s:i}", "site", site_name(core, site), "votes", v.votes[site]));
    return json_pack("{s:o, s:o}", "votes", list, "advice", advise(core, &v, has_external_quorum));
}
