/* One controller of a pair goes on alone, because a person or the tie-breaker says that the other
 * machine is off. The other one stays a member without a vote, and gets its vote back like any
 * learner. If both have gone alone, the loser abandons its log and receives the winner's. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/consensus/store/store.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/members/saved_controllers.h"
#include "orchestrator/quorum/pair/pair.h"
#include "orchestrator/quorum/quorum.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>

struct takeover {
    struct quorum *quorum;
    bool is_asked; /* The status process waits for the answer. */
    uint64_t sequence;
    char text[LINE_SIZE];
};

static void on_alone(void *data, int err, uint64_t index)
{
    struct takeover *takeover = data;
    (void)index;
    if (takeover->is_asked)
        cluster_answer(takeover->quorum, 0, takeover->sequence, err == ERR_OK,
                       err == ERR_OK
                           ? takeover->text
                           : "the log could not be written; see 'ephorctl cluster status'");
    free(takeover);
}

/* Returns the members without the vote of the other controller, for the caller to free. */
static Ephor__Membership *make_members(const struct quorum *q, const char **other)
{
    Ephor__Membership *m = message_copy(engine_members(q->engine));
    for (size_t i = 0; i < m->n_members; i++) {
        if (m->members[i]->id == q->controller || m->members[i]->kind != EPHOR__MEMBER_KIND__VOTER)
            continue;
        m->members[i]->kind = EPHOR__MEMBER_KIND__LEARNER;
        *other = m->members[i]->name;
    }
    m->is_pair = false;
    m->marked_only = 0;
    m->alone_wall_ms = now_wall_ms() > 0 ? now_wall_ms() : 1;
    return m;
}

static bool go_alone(struct quorum *q, struct takeover how, const char *why)
{
    struct takeover *takeover = malloc(sizeof(*takeover));
    const char *other = "";
    Ephor__Membership *m = make_members(q, &other);
    PRE(takeover != NULL);
    *takeover = how;
    takeover->quorum = q;
    text_format(takeover->text, sizeof(takeover->text),
                "%s goes on alone; %s rejoins by itself when it is back", q->controller_name,
                other);
    bool has_begun = engine_go_alone(q->engine, m, on_alone, takeover);
    if (has_begun)
        log_warning("pair", "%s: %s", why, takeover->text);
    else
        free(takeover);
    ephor__membership__free_unpacked(m, NULL);
    return has_begun;
}

static const char *judge(const struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    struct engine_status status;
    engine_status(q->engine, &status);
    if (status.leader != 0)
        return "the cluster has a leader, so there is nothing to take over; to move a service, "
               "use 'ephorctl failover'";
    if (m->alone_wall_ms != 0 || status.lost_index != 0 ||
        m->is_pair != roster_is_pair_for(m, q->controller))
        return "this controller has not caught up with the other one yet, and lacks decisions; "
               "start that one, or see 'ephorctl cluster recover'";
    if (!m->is_pair)
        return "only a controller of a pair can take over; if a majority is lost for good, see "
               "'ephorctl cluster recover'";
    return NULL;
}

void takeover_on_request(struct quorum *q, const Ephor__ClusterRequest *r)
{
    const char *refusal = judge(q);
    char why[LINE_SIZE];
    text_format(why, sizeof(why), "%s asks for a takeover", r->author);
    if (refusal == NULL &&
        !go_alone(q, (struct takeover){.is_asked = true, .sequence = r->sequence}, why))
        refusal = "the log cannot be written now; see 'ephorctl cluster status'";
    if (refusal != NULL)
        cluster_answer(q, 0, r->sequence, false, refusal);
}

bool takeover_begin(struct quorum *q, enum takeover_cause cause, const char *why)
{
    return cause == TAKEOVER_BY_GATEWAY && go_alone(q, (struct takeover){.is_asked = false}, why);
}

uint32_t takeover_weight(const struct quorum *q)
{
    return (uint32_t)(engine_members(q->engine)->alone_wall_ms / 1000);
}

static void take_over_by_fence(struct quorum *q)
{
    char why[LINE_SIZE];
    if (q->pair.fence.proof[0] == '\0' || !q->pair.is_leaderless ||
        !roster_is_pair_for(engine_members(q->engine), q->controller))
        return;
    text_format(why, sizeof(why), "%s is off", q->pair.fence.node);
    go_alone(q, (struct takeover){.is_asked = false}, why);
}

void takeover_work(struct quorum *q)
{
    struct engine_status status;
    pair_gateway_take_over(q);
    take_over_by_fence(q);
    if (engine_members(q->engine)->alone_wall_ms == 0 || q->pair.rival_term != 0)
        return;
    engine_status(q->engine, &status);
    if (status.rival_term == 0)
        return;
    log_error("pair",
              "both controllers went on alone, and the other one wins: this one abandons its "
              "decisions, which stay in its journal and in %s/log.db.abandoned",
              q->pair.state_dir);
    q->pair.rival_term = status.rival_term;
    q->pair.fork_index = status.members_index;
    saved_controllers_save(q->pair.state_dir, engine_members(q->engine));
    process_restart(q->process);
}

/* If this fails, the next run meets the winner again. */
void takeover_close(struct quorum *q)
{
    const struct pair *pair = &q->pair;
    struct errbuf e = {.text = ""};
    if (pair->rival_term != 0 && store_abandon(pair->state_dir, q->controller, pair->fork_index,
                                               pair->rival_term, &e) != ERR_OK)
        log_error("pair", "the log cannot be abandoned: %s", e.text);
}
