/* One certificate that several checks report is one problem. */
#include "orchestrator/core/verdicts/survey.h"
#include "orchestrator/status/view/problem_links.h"

#include <stdlib.h>
#include <string.h>

enum { CERTIFICATES_MAX = 64 };

static bool reports_certificate(const struct core *core, const struct finding *f)
{
    return f->cause == NONE && f->is_of_check &&
           survey_views(core, f->check).by_cause[CAUSE_CERTIFICATE] != 0;
}

/* The item of a certificate is named after its end. A failed handshake has no item: it is about the
 * same certificate if it fails alike since the same time. */
static bool is_same_certificate(const struct core *core, int32_t a, int32_t b)
{
    const struct check_more *one = core_check_more(core, core_check(core, a));
    const struct check_more *other = core_check_more(core, core_check(core, b));
    if (one->news.items.count == 1 && other->news.items.count == 1)
        return one->news.items.first == other->news.items.first;
    return strcmp(one->text, other->text) == 0 &&
           llabs(core_check(core, a)->since_ms - core_check(core, b)->since_ms) < SAME_TIME_MS;
}

/* Returns `count` if it is none of them. */
static uint32_t find_alike(const struct links *l, const int32_t *first, uint32_t count,
                           const struct finding *f)
{
    uint32_t k = 0;
    while (k < count && (links_at(l, first[k])->state != f->state ||
                         !is_same_certificate(l->core, links_at(l, first[k])->check, f->check)))
        k++;
    return k;
}

/* The first check of the policy stands for the others, so that a failover does not change that. */
void links_group_certificates(const struct links *l)
{
    int32_t first[CERTIFICATES_MAX];
    uint32_t count = 0;
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        if (!reports_certificate(l->core, links_at(l, i)))
            continue;
        uint32_t k = find_alike(l, first, count, links_at(l, i));
        if (k == count && count < CERTIFICATES_MAX)
            first[count++] = i;
        else if (k < count && links_at(l, i)->check < links_at(l, first[k])->check)
            first[k] = i;
    }
    for (int32_t i = 0; count > 0 && i < (int32_t)l->view->problem_total; i++) {
        uint32_t k = reports_certificate(l->core, links_at(l, i))
                         ? find_alike(l, first, count, links_at(l, i))
                         : count;
        if (k < count)
            links_add(l, i, first[k], LINK_ALIKE);
    }
}
