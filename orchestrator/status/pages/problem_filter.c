#include "orchestrator/status/pages/problem_filter.h"

#include "orchestrator/status/pages/page_list.h"

#include <stdlib.h>

static int32_t find_node(const struct core *core, const struct finding *f)
{
    int32_t member =
        f->kind == FINDING_SERVICE ? view_failing_member(core, f->about.service) : NONE;
    return member == NONE ? f->about.node : core_member(core, member)->node;
}

bool problem_filter_shows(const struct view *view, const struct selector *selector,
                          const struct search *search, const struct finding *f)
{
    int32_t service = f->about.service, node = find_node(view->core, f);
    if (service == NONE && node == NONE)
        return f->consequences == 0;
    return labels_match_either(feed_labels(view->feed), view->core, service, node, selector) &&
           ((service != NONE && search_service(search, view, service)) ||
            (node != NONE && search_node(search, view, node)));
}

static bool matches(const struct view *view, const struct problem_filter *filter,
                    const struct selector *selector, const struct finding *f)
{
    const struct core *core = view->core;
    int32_t place = find_node(core, f);
    const char *node = place == NONE ? "" : core_node(core, place)->name;
    const char *service =
        f->about.service == NONE ? "" : service_name(core_service(core, f->about.service));
    bool has_label = selector == NULL || labels_match_either(feed_labels(view->feed), core,
                                                             f->about.service, place, selector);
    return has_label && list_fits(filter->service, service) && list_fits(filter->node, node) &&
           list_fits(filter->state, state_name(f->cause == NONE ? f->group_state : f->state)) &&
           (filter->before_wall_ms == 0 ||
            view_wall_ms(view, finding_since_ms(view, f)) <= filter->before_wall_ms);
}

static bool is_wanted(const struct view *view, const struct problem_filter *filter,
                      const struct finding *f)
{
    if (filter->wants_acknowledged) /* a summary of problems has no acknowledgement of its own */
        return f->quiet == QUIET_ACKNOWLEDGED && f->silence != NULL;
    return finding_can_be_acknowledged(view, f) &&
           !(f->cause == NONE ? f->is_group_handled : finding_is_handled(f));
}

static bool has_chosen_cause(const struct view *view, const bool *is_chosen, int32_t i)
{
    while ((i = view->findings[i].cause) != NONE)
        if (is_chosen[i])
            return true;
    return false;
}

int problem_filter_choose(const struct view *view, const struct problem_filter *filter,
                          struct problem_choice *choice, struct errbuf *e)
{
    struct selector selector;
    bool has_label = filter->label[0] != '\0';
    *choice = (struct problem_choice){.findings = NULL};
    if (has_label && !selector_read(filter->label, &selector))
        return err_set(e, ERR_INVALID,
                       _("'%.80s' is not a selector; write labels such as \"os=linux !db\""),
                       filter->label);
    bool *is_chosen = calloc(view->problem_total + 1, sizeof(*is_chosen));
    choice->findings = is_chosen == NULL ? NULL : calloc(view->problem_total + 1, sizeof(int32_t));
    if (choice->findings == NULL) {
        free(is_chosen);
        return err_set(e, ERR_NOMEM, "out of memory");
    }
    for (uint32_t i = 0; view->core != NULL && i < view->problem_total; i++)
        is_chosen[i] = is_wanted(view, filter, &view->findings[i]) &&
                       matches(view, filter, has_label ? &selector : NULL, &view->findings[i]);
    for (uint32_t k = 0; k < view->problem_total; k++) {
        int32_t i = view->order[k];
        if (is_chosen[i] && (filter->wants_acknowledged || !has_chosen_cause(view, is_chosen, i)))
            choice->findings[choice->count++] = i;
    }
    free(is_chosen);
    return ERR_OK;
}
