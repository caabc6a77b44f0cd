/* Links a problem to its cause, without making a cycle. */
#include "orchestrator/status/view/problem_links.h"

int32_t links_root(const struct links *l, int32_t i)
{
    while (i != NONE && links_at(l, i)->cause != NONE)
        i = links_at(l, i)->cause;
    return i;
}

bool links_add(const struct links *l, int32_t i, int32_t cause, enum finding_link link)
{
    struct finding *f = links_at(l, i);
    if (cause == NONE || f->cause != NONE || links_root(l, cause) == i)
        return false;
    int32_t c = f->state == STATE_CRITICAL ? cause : NONE;
    for (; c != NONE && links_at(l, c)->kind == FINDING_REPAIRED; c = links_at(l, c)->cause)
        links_at(l, c)->state = STATE_CRITICAL;
    if (f->state == STATE_CRITICAL && links_at(l, cause)->state != STATE_CRITICAL)
        return false;
    f->cause = cause;
    f->link = link;
    return true;
}
