/* Collecting the view: indexes, the problems in their order, the state of everything. */
#include "orchestrator/status/view/view.h"

#include "orchestrator/status/view/findings.h"
#include "orchestrator/status/view/setup_warnings.h"

#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- problems */

static int compare_states(enum state a, enum state b)
{
    return a == b ? 0 : state_is_worse(a, b) ? -1 : 1;
}

/* Of services that are down, the likely culprit comes first: it has taken others with it, or it has
 * failed before them. Their findings are adjacent, so the order stays total. */
static int compare_roots(const struct finding *x, const struct finding *y)
{
    if (x->group_state != y->group_state)
        return compare_states(x->group_state, y->group_state);
    if (x->is_summary != y->is_summary)
        return x->is_summary ? 1 : -1;
    if (x->kind == FINDING_SERVICE && y->kind == FINDING_SERVICE) {
        if (x->services_down != y->services_down)
            return x->services_down > y->services_down ? -1 : 1;
        int64_t x_ms = x->down_ms - (x->has_head_start ? HEAD_START_MS : 0);
        int64_t y_ms = y->down_ms - (y->has_head_start ? HEAD_START_MS : 0);
        if (x_ms != y_ms)
            return x_ms < y_ms ? -1 : 1;
    }
    return x < y ? -1 : 1;
}

/* New groups first, then the worst; each root before its consequences. */
static int compare_findings(const void *a, const void *b, void *data)
{
    const struct finding *list = data;
    int32_t i = *(const int32_t *)a, k = *(const int32_t *)b;
    const struct finding *x = &list[list[i].root], *y = &list[list[k].root];
    if (x->is_group_handled != y->is_group_handled)
        return x->is_group_handled ? 1 : -1;
    if (x != y)
        return compare_roots(x, y);
    if (i == list[i].root || k == list[k].root)
        return (k == list[k].root) - (i == list[i].root);
    if (finding_is_handled(&list[i]) != finding_is_handled(&list[k]))
        return finding_is_handled(&list[i]) ? 1 : -1;
    int order = compare_states(list[i].state, list[k].state);
    return order != 0 ? order : (i > k) - (i < k);
}

/* The summary follows the group of the likely culprit. Behind hundreds of others, nobody would see
 * it. */
static void lift_summary(struct view *view)
{
    uint32_t second = 0;
    for (uint32_t i = 1; i < view->problem_total; i++) {
        int32_t index = view->order[i];
        const struct finding *f = &view->findings[index];
        if (f->cause != NONE)
            continue;
        second = second == 0 ? i : second;
        if (f->is_summary && !f->is_group_handled && f->consequences == 0) {
            memmove(&view->order[second + 1], &view->order[second], (i - second) * sizeof(index));
            view->order[second] = index;
        }
    }
}

static void count_groups(struct view *view)
{
    for (uint32_t i = 0; i < view->problem_total; i++) {
        const struct finding *f = &view->findings[i];
        if (state_is_worse(f->state, view->state))
            view->state = f->state;
        if (!finding_is_handled(f) && state_is_worse(f->state, view->new_state))
            view->new_state = f->state;
        if (f->cause != NONE)
            continue;
        view->group_count++;
        if (!f->is_group_handled)
            view->new_count++;
        else if (f->is_recovering)
            view->recovering_count++;
        else if (f->quiet == QUIET_ACKNOWLEDGED)
            view->acknowledged_count++;
        else if (f->quiet == QUIET_TOLERATED)
            view->tolerated_count++;
        else
            view->planned_count++;
    }
}

/* Causes get the room first; their consequences share the rest. */
static void describe_worst(struct view *view)
{
    uint32_t roots = view->group_count;
    uint32_t spare = view->problems_max > roots ? view->problems_max - roots : 0;
    for (uint32_t i = 0; i < view->problem_total && view->problem_count < view->problems_max; i++) {
        const struct finding *f = &view->findings[view->order[i]];
        if (f->cause != NONE && spare == 0)
            continue;
        spare -= f->cause != NONE;
        finding_describe(view, f, &view->problems[view->problem_count++]);
    }
}

static int find_problems(struct view *view)
{
    findings_add_own(view);
    view->own_total = view->problem_total;
    if (view_is_observer(view->feed))
        findings_add_of_observer(view);
    if (view->core != NULL) {
        findings_add_of_cluster(view);
        findings_add_of_resolver(view);
        findings_add_of_sources(view);
        findings_add_of_objects(view);
        findings_add_of_logins(view);
        findings_add_of_providers(view);
    }
    findings_add_of_setup(view);
    findings_link_causes(view);
    findings_judge_handling(view);
    view->order = calloc(view->problem_total + 1, sizeof(*view->order));
    if (view->has_failed || view->order == NULL)
        return ERR_NOMEM;
    for (uint32_t i = 0; i < view->problem_total; i++)
        view->order[i] = (int32_t)i;
    qsort_r(view->order, view->problem_total, sizeof(*view->order), compare_findings,
            view->findings);
    lift_summary(view);
    count_groups(view);
    describe_worst(view);
    view_write_headline(view);
    return ERR_OK;
}

/* ---------------------------------------------------------------- life */

static int index_checks(struct view *view)
{
    const struct core *core = view->core;
    view->member_check = malloc((core->shape.members + 1) * sizeof(int32_t));
    view->next_check = malloc((core->shape.checks + 1) * sizeof(int32_t));
    if (view->member_check == NULL || view->next_check == NULL)
        return ERR_NOMEM;
    for (int32_t i = 0; i < core_member_count(core); i++)
        view->member_check[i] = NONE;
    for (int32_t i = core_check_count(core) - 1; i >= 0; i--) {
        const struct check *check = core_check(core, i);
        if (check->scope != SCOPE_MEMBER)
            continue;
        view->next_check[i] = view->member_check[check->target];
        view->member_check[check->target] = i;
    }
    return ERR_OK;
}

int view_init(struct view *view, const struct feed *feed, int64_t now_wall_ms)
{
    return view_init_large(view, feed, now_wall_ms, PROBLEMS_MAX);
}

int view_init_large(struct view *view, const struct feed *feed, int64_t now_wall_ms,
                    uint32_t problems_max)
{
    *view = (struct view){.feed = feed,
                          .lines = feed->lines,
                          .core = feed->machine.core,
                          .now_wall_ms = now_wall_ms,
                          .problems_max = problems_max};
    quorum_loss_read(feed, &view->loss);
    view->problems = calloc(problems_max, sizeof(*view->problems));
    if (view->problems == NULL || (view->core != NULL && index_checks(view) != ERR_OK) ||
        (problems_max > 0 && find_problems(view) != ERR_OK)) {
        view_close(view);
        return ERR_NOMEM;
    }
    return ERR_OK;
}

void view_close(struct view *view)
{
    free(view->problems);
    free(view->findings);
    free(view->order);
    free(view->notes);
    free(view->member_check);
    free(view->next_check);
    free(view->is_planned);
    view->is_planned = NULL;
    view->problems = view->notes = NULL;
    view->findings = NULL;
    view->member_check = view->next_check = view->order = NULL;
}
