/* A resolver that fails is one problem, however many names and controllers it affects. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/diagnosis/diagnose_text.h"
#include "orchestrator/status/view/problem_links.h"

void findings_add_of_resolver(struct view *view)
{
    static const char object[] = "name resolution";
    const struct controller_state *worst = NULL;
    uint32_t seats[STATE_UNKNOWN + 1] = {0};
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct controller_state *c = &view->core->controllers[seat - 1];
        if (!c->is_member || !c->looks || c->presence == PRESENCE_ABSENT || c->is_blind)
            continue;
        seats[c->resolver] |= SEAT_BIT(seat);
        if (worst == NULL || c->resolver > worst->resolver)
            worst = c;
    }
    if (worst == NULL || worst->resolver == STATE_OK)
        return;
    char who[DIAGNOSIS_SIZE] = "";
    struct diagnosis d = {.kind = DIAGNOSIS_NAME};
    diagnose_add_seats(view->core, seats[worst->resolver], who);
    diagnose_add(d.next,
                 "on %s, try 'getent hosts %s'; check /etc/resolv.conf and its name servers",
                 worst->name, worst->unresolved);
    if (worst->resolver == STATE_CRITICAL)
        *view_add_note(
            view, STATE_CRITICAL, object,
            "DNS fails on %s; Ephor uses the last known addresses; %s is one of the names", who,
            worst->unresolved) = d;
    else
        *view_add_note(view, STATE_WARNING, object,
                       "%s no longer resolves on %s; Ephor uses its last address",
                       worst->unresolved, who) = d;
}

void links_explain_by_resolver(const struct links *l, int32_t resolver)
{
    if (resolver == NONE || links_at(l, resolver)->state != STATE_CRITICAL)
        return;
    for (int32_t i = 0; i < (int32_t)l->view->problem_total; i++) {
        const struct finding *f = links_at(l, i);
        const struct check *check = f->check == NONE ? NULL : core_check(l->core, f->check);
        if (check != NULL && check->answers.name != 0 && check->verdict == STATE_UNKNOWN &&
            f->state != STATE_CRITICAL)
            links_add(l, i, resolver, LINK_RESULT);
    }
}
