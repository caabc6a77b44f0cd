#include "orchestrator/core/rules/pause.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/journal.h"
#include "orchestrator/core/replication/standbys.h"
#include "orchestrator/core/rules/dependencies.h"
#include "orchestrator/core/rules/evidence.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/core/state/stale.h"

#include <string.h>

static int64_t until_ms(const struct core *core, const struct fact *f)
{
    return f->request.for_ms > 0 ? core->at_ms + f->request.for_ms : 0;
}

/* " for 2h" */
static const char *for_words(const struct core *core, int64_t until_ms, char words[48])
{
    char span[32];
    words[0] = '\0';
    if (until_ms > 0)
        text_format(words, 48, " for %s",
                    text_from_age(span, sizeof(span), until_ms - core->at_ms));
    return words;
}

void pause_set(struct core *core, const struct fact *f, struct effects *effects)
{
    bool pause = f->request.verb == VERB_PAUSE;
    char words[48], name[ID_SIZE], rest[LINE_SIZE] = "";
    if (core->pause_count > 0) {
        core_pause_object(core, &core->pauses[0], name);
        text_format(rest, sizeof(rest), "; %s %s paused: run 'ephorctl resume %s'", name,
                    core->pause_count > 1 ? "and others stay" : "stays", name);
    }
    if (!core->is_paused && !pause) {
        journal_reply(effects, true, "it is not paused%s%s", rest[0] != '\0' ? " as a whole" : "",
                      rest);
        return;
    }
    core->is_paused = pause;
    if (!pause)
        evidence_note_resume(core, NONE, NONE);
    stale_services(core);
    core->paused_since_ms = core->at_ms;
    core->paused_until_ms = pause ? until_ms(core, f) : 0;
    text_copy(core->paused_author, sizeof(core->paused_author), f->request.author);
    text_copy(core->paused_reason, sizeof(core->paused_reason), f->request.reason);
    for_words(core, core->paused_until_ms, words);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author, "%s%s%s%s%s",
                pause ? "paused" : "resumed", words, pause ? ": no automatic actions" : "",
                f->request.reason[0] ? ": " : "", f->request.reason);
    journal_reply(effects, true, "%s%s%s", pause ? "paused" : "resumed", words,
                  pause ? ": Ephor keeps monitoring and keeps the addresses where they are, but "
                          "takes no other automatic action"
                        : rest);
}

/* ---------------------------------------------------------------- of one object */

/* "web", "n1", "web/n1", and "node/web" for a node that has the name of a service: by what it says,
 * people resume it. */
const char *core_pause_object(const struct core *core, const struct pause *pause,
                              char name[ID_SIZE])
{
    const char *node = pause->node == NONE ? "" : core_node(core, pause->node)->name;
    const char *service = pause->service != NONE ? service_name(core_service(core, pause->service))
                          : core_find_service(core, node) != NONE ? "node"
                                                                  : "";
    text_format(name, ID_SIZE, "%s%s%s", service, service[0] == '\0' || node[0] == '\0' ? "" : "/",
                node);
    return name;
}

const char *pause_text(const struct core *core, const struct pause *pause, char text[TEXT_SIZE])
{
    char name[ID_SIZE];
    text_format_words(text, TEXT_SIZE, _("%s is paused by %s%s%s"),
                      core_pause_object(core, pause, name), pause->author,
                      pause->reason[0] ? ": " : "", pause->reason);
    return text;
}

const struct pause *pause_of(const struct core *core, int32_t service)
{
    for (uint32_t i = 0; i < core->pause_count; i++)
        if (core->pauses[i].node == NONE &&
            dependency_head(core, core->pauses[i].service) == dependency_head(core, service))
            return &core->pauses[i];
    return NULL;
}

const struct pause *pause_on(const struct core *core, int32_t node, int32_t service)
{
    for (uint32_t i = 0; i < core->pause_count; i++) {
        const struct pause *p = &core->pauses[i];
        if (p->node == node && (p->service == NONE || p->service == service))
            return p;
    }
    return NULL;
}

/* A service, a node, SERVICE/NODE, or node/NAME where a service has the same name. */
static bool find_object(const struct core *core, const char *object, struct pause *pause)
{
    char service[NAME_SIZE];
    const char *slash = strchr(object, '/');
    text_copy(service, sizeof(service), object);
    service[strcspn(service, "/")] = '\0';
    pause->service = core_find_service(core, service);
    pause->node = NONE;
    if (slash != NULL)
        pause->node = core_find_node(core, slash + 1);
    else if (pause->service == NONE)
        pause->node = core_find_node(core, object);
    if (slash == NULL)
        return pause->service != NONE || pause->node != NONE;
    return pause->node != NONE &&
           (pause->service == NONE
                ? strcmp(service, "node") == 0
                : dependency_member_on(core, pause->service, pause->node) != NONE);
}

static uint32_t place_of(const struct core *core, const struct pause *pause)
{
    uint32_t i = 0;
    while (i < core->pause_count &&
           (core->pauses[i].service != pause->service || core->pauses[i].node != pause->node))
        i++;
    return i;
}

static void drop_pause(struct core *core, uint32_t i)
{
    evidence_note_resume(core, core->pauses[i].service, core->pauses[i].node);
    core->pause_count--;
    memmove(&core->pauses[i], &core->pauses[i + 1],
            (core->pause_count - i) * sizeof(core->pauses[0]));
    core->pauses[core->pause_count] = (struct pause){.service = 0};
    stale_services(core);
    core->is_fence_stale = true;
}

void pause_set_object(struct core *core, const struct fact *f, struct effects *effects)
{
    struct pause pause = {.since_ms = core->at_ms, .until_ms = until_ms(core, f)};
    bool is_on = f->request.verb == VERB_PAUSE_OBJECT;
    char name[ID_SIZE], words[48];
    if (!find_object(core, f->request.service, &pause)) {
        journal_reply(effects, false, "%s: there is no such service, node, or member SERVICE/NODE",
                      f->request.service);
        return;
    }
    uint32_t i = place_of(core, &pause);
    if (is_on && i == PAUSES_MAX) {
        journal_reply(
            effects, false,
            "%s: too many objects are already paused (%d): pause Ephor, or resume some of them",
            f->request.service, PAUSES_MAX);
        return;
    }
    core_pause_object(core, &pause, name);
    if (!is_on && i == core->pause_count) {
        journal_reply(effects, true, "%s itself is not paused%s", name,
                      core->is_paused ? "; all of Ephor is: run 'ephorctl resume'" : "");
        return;
    }
    text_copy(pause.author, sizeof(pause.author), f->request.author);
    text_copy(pause.reason, sizeof(pause.reason), f->request.reason);
    if (!is_on) {
        drop_pause(core, i);
    } else {
        core->pauses[i] = pause;
        core->pause_count += i == core->pause_count;
        stale_services(core);
    }
    for_words(core, is_on ? pause.until_ms : 0, words);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author, "%s %s%s%s%s",
                is_on ? "paused" : "resumed", name, words, f->request.reason[0] ? ": " : "",
                f->request.reason);
    journal_reply(effects, true, "%s %s%s%s", is_on ? "paused" : "resumed", name, words,
                  is_on ? ": it is monitored, without automatic actions" : "");
}

static void end_pauses(struct core *core, struct effects *effects)
{
    for (uint32_t i = core->pause_count; i-- > 0;) {
        const struct pause *p = &core->pauses[i];
        char name[ID_SIZE];
        if (p->until_ms == 0 || core->at_ms < p->until_ms)
            continue;
        journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, p->author,
                    "the pause of %s has expired", core_pause_object(core, p, name));
        drop_pause(core, i);
    }
}

/* ---------------------------------------------------------------- the use of a node */

/* Maintenance is the step before a member is stopped, and commits would hang from then on. */
static bool refuses_maintenance(const struct core *core, int32_t i, uint8_t site,
                                const struct fact *f, struct effects *effects)
{
    const struct node *node = core_node(core, i);
    char why[LINE_SIZE];
    if (core->rules < RULES_SAFE_MAINTENANCE || f->request.allows_outage)
        return false;
    for (int32_t m = node->members; m != NONE; m = core_member(core, m)->next_on_node) {
        if (core_member(core, m)->verdict == STATE_CRITICAL || node_is_off(node) ||
            !standbys_are_too_few_outside(core, m, site, standbys_needed(core, m), why))
            continue;
        journal_add(effects, SEVERITY_INFO, EVENT_REFUSED, node->name,
                    "maintenance without --allow-outage, requested by %s: %s", f->request.author,
                    why);
        journal_reply(effects, false, "refused without --allow-outage: %s", why);
        return true;
    }
    return false;
}

static void switch_maintenance(struct core *core, int32_t i, const struct fact *f)
{
    struct node *node = core_busy_node(core, i);
    bool on = f->request.verb == VERB_MAINTENANCE_ON;
    node->is_drained_with_site = false;
    node->in_maintenance = on;
    if (!on)
        evidence_expire_node(core, i, false);
    core->is_many_stale = true;
    stale_node(core, i);
    node->maintenance_since_ms = core->at_ms;
    node->maintenance_until_ms = on ? until_ms(core, f) : 0;
    text_copy(node->maintenance_author, sizeof(node->maintenance_author), f->request.author);
    text_copy(node->maintenance_reason, sizeof(node->maintenance_reason), f->request.reason);
}

static bool refuses_site(const struct core *core, uint8_t site, const struct fact *f,
                         struct effects *effects)
{
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_node(core, i)->site == site && !core_node(core, i)->in_maintenance &&
            refuses_maintenance(core, i, site, f, effects))
            return true;
    return false;
}

/* A maintenance of the node alone outlasts that of its site. */
static void switch_with_site(struct core *core, int32_t i, const struct fact *f)
{
    struct node *node = core_busy_node(core, i);
    bool on = f->request.verb == VERB_MAINTENANCE_ON;
    int64_t end_ms = until_ms(core, f);
    if (node->in_maintenance ? node->is_drained_with_site : on) {
        switch_maintenance(core, i, f);
        node->is_drained_with_site = on;
    } else if (on && node->maintenance_until_ms != 0 &&
               (end_ms == 0 || end_ms > node->maintenance_until_ms)) {
        node->maintenance_until_ms = end_ms;
    }
}

/* All nodes change in one step, so that no service moves to a neighbour that is drained next. */
static void set_site_maintenance(struct core *core, const char *name, const struct fact *f,
                                 struct effects *effects)
{
    bool on = f->request.verb == VERB_MAINTENANCE_ON;
    uint8_t site = site_find(core, name);
    char words[48];
    if (site == NO_SITE)
        journal_reply(effects, false, "there is no site '%s'", name);
    if (site == NO_SITE || (on && refuses_site(core, site, f, effects)))
        return;
    for (int32_t i = 0; i < core_node_count(core); i++)
        if (core_node(core, i)->site == site)
            switch_with_site(core, i, f);
    uint32_t count = on ? site_begin_drain(core, site) : site_begin_return(core, site);
    for_words(core, on ? until_ms(core, f) : 0, words);
    journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author,
                "maintenance of site %s %s%s%s%s", name, on ? "begins" : "ends", words,
                f->request.reason[0] ? ": " : "", f->request.reason);
    journal_reply(effects, true, "maintenance of site %s %s%s: %u %s to %s", name,
                  on ? "begins" : "has ended", words, count,
                  count == 1 ? "service is" : "services are", on ? "leave" : "return");
}

void pause_set_maintenance(struct core *core, const struct fact *f, struct effects *effects)
{
    bool on = f->request.verb == VERB_MAINTENANCE_ON;
    int32_t i = core_find_node(core, f->request.node);
    char words[48] = "";
    if (text_starts_with(f->request.node, SITE_PREFIX)) {
        set_site_maintenance(core, f->request.node + strlen(SITE_PREFIX), f, effects);
        return;
    }
    if (i == NONE) {
        journal_reply(effects, false, "there is no node '%s'", f->request.node);
        return;
    }
    if (on && !core_node(core, i)->in_maintenance &&
        refuses_maintenance(core, i, NO_SITE, f, effects))
        return;
    struct node *node = core_node(core, i);
    if (node->in_maintenance || on) {
        switch_maintenance(core, i, f);
        for_words(core, node->maintenance_until_ms, words);
        journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, f->request.author,
                    "maintenance of %s %s%s%s%s", node->name, on ? "begins" : "ends", words,
                    f->request.reason[0] ? ": " : "", f->request.reason);
    }
    journal_reply(effects, true,
                  on ? "in maintenance%s: its services move away when another member is fit, and "
                       "no new ones move to it"
                     : "maintenance has ended%s",
                  words);
}

/* ---------------------------------------------------------------- the end
 * What lowers protection ends by itself. */

void pause_end_expired(struct core *core, struct effects *effects)
{
    if (core->is_paused && core->paused_until_ms > 0 && core->at_ms >= core->paused_until_ms) {
        core->is_paused = false;
        evidence_note_resume(core, NONE, NONE);
        core->paused_until_ms = 0;
        core->is_fence_stale = true;
        stale_services(core);
        journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, core->paused_author,
                    "the pause has expired");
    }
    end_pauses(core, effects);
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++) {
        struct node *node = core_node(core, i);
        if (!node->in_maintenance || node->maintenance_until_ms == 0 ||
            core->at_ms < node->maintenance_until_ms)
            continue;
        node->in_maintenance = false;
        evidence_expire_node(core, i, false);
        core->is_many_stale = true;
        node->maintenance_until_ms = 0;
        stale_node(core, i);
        journal_add(effects, SEVERITY_WARNING, EVENT_OPERATOR, node->maintenance_author,
                    "maintenance of %s has expired", node->name);
    }
}

static int64_t sooner(int64_t next_ms, bool is_on, int64_t until_ms)
{
    return is_on && until_ms > 0 && until_ms < next_ms ? until_ms : next_ms;
}

int64_t pause_next_ms(const struct core *core)
{
    int64_t next_ms = sooner(NEVER_MS, core->is_paused, core->paused_until_ms);
    for (uint32_t i = 0; i < core->pause_count; i++)
        next_ms = sooner(next_ms, true, core->pauses[i].until_ms);
    for (int32_t i = 0; (i = core_next_busy_node(core, i)) != NONE; i++)
        next_ms = sooner(next_ms, core_node(core, i)->in_maintenance,
                         core_node(core, i)->maintenance_until_ms);
    return next_ms;
}
