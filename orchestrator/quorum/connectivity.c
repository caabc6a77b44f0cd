#include "orchestrator/quorum/connectivity.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>

enum { CANARY_REPORTS = 3 }; /* one comes each second */

enum answer { ANSWER_NONE, ANSWER_ALIVE, ANSWER_SILENT };

struct connectivity_node {
    uint32_t answered, silent; /* checks of the node and of its members that may fail over */
    bool was_alive;
};

struct connectivity_record {
    uint64_t hash;
    uint8_t answer;
    bool was_alive;
};

/* ---------------------------------------------------------------- own answers */

static void forget_answers(struct connectivity *connectivity)
{
    free(connectivity->answers);
    free(connectivity->nodes);
    free(connectivity->records);
    connectivity->records = NULL;
    connectivity->answers = NULL;
    connectivity->nodes = NULL;
    connectivity->check_count = connectivity->node_count = connectivity->silent_checks = 0;
}

/* Room for the policy in force. False: no memory, and no doubt for now. */
static bool prepare(struct connectivity *connectivity, const struct connectivity_view *view)
{
    if (connectivity->answers != NULL && connectivity->policy_index == view->policy_index)
        return true;
    forget_answers(connectivity);
    connectivity->answers = calloc(view->checks + 1, 1);
    connectivity->nodes = calloc(view->nodes + 1, sizeof(*connectivity->nodes));
    if (connectivity->answers == NULL || connectivity->nodes == NULL) {
        forget_answers(connectivity);
        return false;
    }
    if (view->hash_of != NULL)
        connectivity->records = calloc(view->checks + 1, sizeof(*connectivity->records));
    connectivity->policy_index = view->policy_index;
    connectivity->check_count = (uint32_t)view->checks;
    connectivity->node_count = (uint32_t)view->nodes;
    return true;
}

/* Whoever refuses or answers wrongly is there. */
static enum answer answer_of(const Ephor__OpinionChange *change)
{
    Ephor__State state = change->attempts > 0 ? change->suspect : change->state;
    if (state == EPHOR__STATE__STATE_UNKNOWN)
        return ANSWER_NONE;
    return state == EPHOR__STATE__STATE_CRITICAL &&
                   (change->cause == EPHOR__CAUSE__CAUSE_SILENT ||
                    change->cause == EPHOR__CAUSE__CAUSE_UNREACHABLE)
               ? ANSWER_SILENT
               : ANSWER_ALIVE;
}

static void take_answer(struct connectivity *connectivity, const struct connectivity_view *view,
                        uint32_t check, enum answer answer)
{
    int32_t number = view->node_of(view->data, check);
    if (number < 0 || connectivity->answers[check] == (uint8_t)answer)
        return;
    struct connectivity_node *node = &connectivity->nodes[number];
    node->answered -= connectivity->answers[check] != ANSWER_NONE;
    node->answered += answer != ANSWER_NONE;
    node->silent -= connectivity->answers[check] == ANSWER_SILENT;
    node->silent += answer == ANSWER_SILENT;
    connectivity->silent_checks -= connectivity->answers[check] == ANSWER_SILENT;
    connectivity->silent_checks += answer == ANSWER_SILENT;
    node->was_alive |= answer == ANSWER_ALIVE;
    connectivity->answers[check] = (uint8_t)answer;
    if (connectivity->records != NULL && view->hash_of != NULL)
        connectivity->records[check] = (struct connectivity_record){
            view->hash_of(view->data, check), (uint8_t)answer, node->was_alive};
}

static int by_hash(const void *left, const void *right)
{
    const struct connectivity_record *a = left, *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

void connectivity_renumber(struct connectivity *connectivity, const struct connectivity_view *view)
{
    struct connectivity_record *old = connectivity->records;
    size_t count = connectivity->check_count;
    if (old == NULL || view->hash_of == NULL)
        return;
    connectivity->records = NULL;
    qsort(old, count, sizeof(*old), by_hash);
    for (uint32_t i = 0; prepare(connectivity, view) && i < view->checks; i++) {
        const struct connectivity_record key = {.hash = view->hash_of(view->data, i)};
        const struct connectivity_record *same = bsearch(&key, old, count, sizeof(key), by_hash);
        if (same != NULL && same->was_alive)
            take_answer(connectivity, view, i, ANSWER_ALIVE);
        if (same != NULL)
            take_answer(connectivity, view, i, (enum answer)same->answer);
    }
    free(old);
}

void connectivity_on_opinions(struct connectivity *connectivity,
                              const struct connectivity_view *view, const Ephor__Opinions *opinions)
{
    if (opinions->policy_index != view->policy_index || !prepare(connectivity, view))
        return;
    for (size_t i = 0; i < opinions->n_changes; i++)
        if (opinions->changes[i]->check < connectivity->check_count)
            take_answer(connectivity, view, opinions->changes[i]->check,
                        answer_of(opinions->changes[i]));
}

void connectivity_on_checker(struct connectivity *connectivity, const Ephor__CheckerState *state)
{
    if (!state->has_canaries)
        return;
    connectivity->canaries = connectivity->canaries_up = 0;
    for (size_t i = 0; i < state->n_canaries; i++) {
        if (!state->canaries[i]->proven)
            continue;
        connectivity->canaries++;
        connectivity->canaries_up += state->canaries[i]->up ? 1 : 0;
    }
    connectivity->is_online = connectivity->canaries_up > 0 || state->n_canaries == 0;
    if (connectivity->canaries_up > 0)
        connectivity->canary_reports = 0;
    else if (connectivity->canary_reports < CANARY_REPORTS)
        connectivity->canary_reports++;
}

bool connectivity_lacks_canary(const struct connectivity *connectivity)
{
    return connectivity->canary_reports == CANARY_REPORTS;
}

bool connectivity_is_silent(const struct connectivity *connectivity, uint32_t node)
{
    const struct connectivity_node *n =
        node < connectivity->node_count ? &connectivity->nodes[node] : NULL;
    return n != NULL && n->was_alive && n->answered > 0 && n->silent == n->answered;
}

/* ---------------------------------------------------------------- the judgement */

/* Pods have a network of their own, whose failure must not stop failovers. Their silence counts
 * only without two other nodes, of which one is certainly not this machine. */
static struct outward look_outward(const struct connectivity *connectivity,
                                   const struct connectivity_around *around)
{
    struct outward outward = {.canaries = connectivity->canaries,
                              .canaries_up = connectivity->canaries_up,
                              .peers = around->peers,
                              .peers_up = around->peers_up};
    uint32_t others = 0, silent_listed = 0;
    for (uint32_t i = 0; i < connectivity->node_count && connectivity->silent_checks > 0; i++) {
        bool is_silent = connectivity_is_silent(connectivity, i);
        if (is_silent && around->is_absent != NULL && around->is_absent(around->data, i))
            continue;
        outward.nodes += connectivity->nodes[i].was_alive;
        outward.silent_nodes += is_silent;
        if (around->is_only_listed != NULL && around->is_only_listed(around->data, i))
            silent_listed += is_silent;
        else
            others += connectivity->nodes[i].was_alive;
    }
    if (others >= 2) {
        outward.nodes -= silent_listed;
        outward.silent_nodes -= silent_listed;
    }
    return outward;
}

/* Without canaries, nodes that go on answering stand in for them. That is remembered until a
 * further node falls silent, because the log forgets the opinions when this controller sees again.
 */
static bool is_witnessed(struct connectivity *connectivity,
                         const struct connectivity_around *around, const struct outward *outward,
                         bool is_in_doubt)
{
    if (outward->silent_nodes > connectivity->silent_nodes) {
        connectivity->silenced_ms = around->now_ms;
        connectivity->is_witnessed = false;
    }
    connectivity->silent_nodes = outward->silent_nodes;
    if (!is_in_doubt || outward->canaries > 0 || around->has_witnesses == NULL)
        return false;
    if (!connectivity->is_witnessed)
        connectivity->is_witnessed =
            around->has_witnesses(around->witness_data, around->now_ms - connectivity->silenced_ms);
    return connectivity->is_witnessed;
}

bool connectivity_judge(struct connectivity *connectivity, const struct connectivity_around *around,
                        char reason[TEXT_SIZE])
{
    reason[0] = '\0';
    if (around->has_checkers) {
        connectivity->had_checkers = true;
    } else if (connectivity->had_checkers) {
        text_copy(reason, TEXT_SIZE, "its checker process was lost");
        return false;
    }
    struct outward outward = look_outward(connectivity, around);
    bool can_see = self_doubt_can_see(&outward, reason);
    if (is_witnessed(connectivity, around, &outward, !can_see)) {
        can_see = true;
        reason[0] = '\0';
    }
    return can_see && (around->lone_leader == NULL ||
                       self_doubt_can_lead(&outward, around->lone_leader, reason));
}

void connectivity_close(struct connectivity *connectivity)
{
    free(connectivity->detection_ms);
    connectivity->detection_ms = NULL;
    forget_answers(connectivity);
}
