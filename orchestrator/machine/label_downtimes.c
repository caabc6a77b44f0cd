#include "orchestrator/machine/label_downtimes.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"

#include <stdlib.h>
#include <string.h>

struct label_model {
    struct silence silence;
    struct selector selector;
};

struct candidate {
    enum labelled kind;
    const char *name;
};

static uint32_t count_candidates(const struct core *core)
{
    return core->shape.nodes + core->shape.services;
}

static struct candidate candidate_at(const struct core *core, uint32_t i)
{
    if (i < core->shape.nodes)
        return (struct candidate){LABELLED_NODE, core_node(core, (int32_t)i)->name};
    return (struct candidate){LABELLED_SERVICE,
                              service_name(core_service(core, (int32_t)(i - core->shape.nodes)))};
}

static bool read_selector(const char *object, struct selector *selector)
{
    return text_starts_with(object, LABEL_DOWNTIME_PREFIX) && strlen(object) < ID_SIZE &&
           selector_read(object + strlen(LABEL_DOWNTIME_PREFIX), selector);
}

static struct silence *next_downtime(const struct machine *machine, const char *name,
                                     const struct silence *newer)
{
    const Ephor__SilenceRequest asked = {.kind = EPHOR__SILENCE_KIND__DOWNTIME,
                                         .object = (char *)(uintptr_t)name};
    return notifications_find_asked(&machine->notifications, &asked, newer);
}

/* There is no request to refuse here, so only the limit of snapshots applies. */
static bool add_copy(struct machine *machine, struct silence copy, const char *name,
                     struct effects *effects)
{
    if (machine->notifications.counts[SILENCE_DOWNTIME] >= DOWNTIMES_MAX) {
        journal_add(effects, SEVERITY_WARNING, EVENT_REFUSED, name,
                    "it gets no downtime, because there are already %d", DOWNTIMES_MAX);
        return false;
    }
    text_copy(copy.object, sizeof(copy.object), name);
    copy.is_view_only = !object_find(machine->core, name, &copy.about);
    notifications_reserve(&machine->notifications, 1);
    notifications_append(&machine->notifications, &copy);
    return true;
}

/* ---------------------------------------------------------------- requests */

static bool has_terms(const struct selector *narrow, const struct selector *wide)
{
    for (const struct selector_term *w = wide->terms; w < wide->terms + wide->count; w++) {
        bool has = false;
        for (const struct selector_term *n = narrow->terms; n < narrow->terms + narrow->count; n++)
            has |= n->is_not == w->is_not && strcmp(n->name, w->name) == 0 &&
                   strcmp(n->value, w->value) == 0;
        if (!has)
            return false;
    }
    return true;
}

/* The request ends or replaces all copies of a narrower model, so that one has to end, too. */
static void end_models(struct notifications *all, const Ephor__SilenceRequest *asked,
                       const struct selector *selector, struct effects *effects)
{
    struct selector own;
    for (uint32_t i = 0; i < all->silence_count; i++) {
        struct silence *s = &all->silences[i];
        s->has_ended = read_selector(s->object, &own) && silence_is_meant(s, asked) &&
                       has_terms(&own, selector);
        if (!s->has_ended || !asked->off)
            continue;
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, s->object, "downtime ended by %s",
                    asked->author);
        journal_reply(effects, true, "the downtime of %.100s has ended", s->object);
    }
    if (all->silence_count > 0)
        notifications_index(all);
}

static bool has_meant(const struct machine *machine, const char *name,
                      const Ephor__SilenceRequest *asked)
{
    const struct silence *s = next_downtime(machine, name, NULL);
    while (s != NULL && !silence_is_meant(s, asked))
        s = next_downtime(machine, name, s);
    return s != NULL;
}

static void load_labels(struct label_index *labels, const struct machine *machine)
{
    labels_load_policy(labels, &machine->source, machine->policy);
    labels->ignores_names = machine->core == NULL || machine->core->rules < RULES_NAMES;
}

static size_t choose(const struct machine *machine, const Ephor__SilenceRequest *asked,
                     const struct selector *selector, char **names)
{
    struct label_index labels = {.text = NULL};
    size_t count = 0;
    load_labels(&labels, machine);
    for (uint32_t i = 0; machine->source.len > 0 && i < count_candidates(machine->core); i++) {
        struct candidate c = candidate_at(machine->core, i);
        if (labels_match(&labels, c.kind, c.name, selector) &&
            (!asked->off || has_meant(machine, c.name, asked)))
            names[count++] = (char *)(uintptr_t)c.name;
    }
    labels_close(&labels);
    return count;
}

/* The model is made from the downtime of the last object, so a request that fails leaves none. */
static void plan(struct machine *machine, const Ephor__SilenceRequest *each, const char *model,
                 const struct selector *selector, int64_t wall_ms, struct effects *effects)
{
    struct notifications *all = &machine->notifications;
    size_t more = each->n_more_objects;
    uint32_t before = all->silence_count;
    notifications_apply(all, machine->core, each, wall_ms, effects);
    const struct silence *last =
        next_downtime(machine, more == 0 ? each->object : each->more_objects[more - 1], NULL);
    if (last == NULL || last->since_wall_ms != wall_ms || !silence_is_meant(last, each) ||
        (!silence_recurs(last) && all->silence_count == before))
        return;
    const struct silence planned = *last;
    if (silence_recurs(&planned))
        end_models(all, each, selector, effects);
    if (!add_copy(machine, planned, model, effects))
        journal_reply(effects, false,
                      "%zu planned, but not for later objects: there are already %d downtimes",
                      more + 1, DOWNTIMES_MAX);
}

bool label_downtimes_apply(struct machine *machine, const Ephor__SilenceRequest *asked,
                           int64_t wall_ms, struct effects *effects)
{
    struct selector selector;
    if (machine->core->rules < RULES_LABEL_DOWNTIMES || asked->n_more_objects > 0 ||
        asked->kind != EPHOR__SILENCE_KIND__DOWNTIME || !read_selector(asked->object, &selector))
        return false;
    char **names = (char **)calloc(count_candidates(machine->core) + 1, sizeof(*names));
    PRE(names != NULL);
    size_t count = choose(machine, asked, &selector, names);
    Ephor__SilenceRequest each = *asked;
    each.object = names[0];
    each.more_objects = names + 1;
    each.n_more_objects = count - (count > 0);
    if (asked->off) {
        journal_reply(effects, false,
                      "there is no such downtime of %.100s; a recurring one ends with its --hours",
                      asked->object);
        end_models(&machine->notifications, asked, &selector, effects);
        if (count > 0)
            notifications_apply(&machine->notifications, machine->core, &each, wall_ms, effects);
    } else if (count == 0) {
        journal_reply(effects, false, "no node or service has these labels in the active policy");
    } else if (count >= DOWNTIMES_MAX) {
        journal_reply(effects, false, "%zu objects do not fit into the limit of %d downtimes",
                      count, DOWNTIMES_MAX);
    } else {
        plan(machine, &each, asked->object, &selector, wall_ms, effects);
    }
    free((void *)names);
    return true;
}

/* ---------------------------------------------------------------- another policy */

void label_downtimes_prepare(struct label_change *change, const struct machine *machine,
                             const struct core *next)
{
    struct selector selector;
    *change = (struct label_change){.models = NULL};
    for (uint32_t i = 0; i < machine->notifications.silence_count; i++) {
        const struct silence *s = &machine->notifications.silences[i];
        if (s->kind != SILENCE_DOWNTIME || !read_selector(s->object, &selector))
            continue;
        struct label_model *models =
            reallocarray(change->models, change->count + 1, sizeof(*models));
        PRE(models != NULL);
        models[change->count++] = (struct label_model){*s, selector};
        change->models = models;
    }
    if (change->count == 0)
        return;
    load_labels(&change->before, machine);
    change->is_new = calloc(count_candidates(next) + 1, sizeof(bool));
    PRE(change->is_new != NULL);
    for (uint32_t i = 0; i < count_candidates(next); i++) {
        struct object unused;
        change->is_new[i] = !object_find(machine->core, candidate_at(next, i).name, &unused);
    }
}

static struct silence *find_copy(const struct machine *machine, const struct silence *model,
                                 const char *name)
{
    for (struct silence *s = NULL; (s = next_downtime(machine, name, s)) != NULL;)
        if (s->since_wall_ms == model->since_wall_ms && s->from_wall_ms == model->from_wall_ms &&
            s->until_wall_ms == model->until_wall_ms &&
            strcmp(s->recurrence.hours, model->recurrence.hours) == 0)
            return s;
    return NULL;
}

static void join(struct machine *machine, const struct silence *model, const char *name,
                 struct effects *effects)
{
    if (find_copy(machine, model, name) == NULL && add_copy(machine, *model, name, effects))
        journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, name,
                    "it gets the downtime of %.100s by %s", model->object, model->author);
}

static void leave(const struct label_change *change, struct machine *machine,
                  const struct silence *model, struct candidate c, struct effects *effects)
{
    struct silence *copy = find_copy(machine, model, c.name);
    if (copy == NULL)
        return;
    copy->has_ended = true;
    machine->notifications.counts[SILENCE_DOWNTIME]--;
    journal_add(effects, SEVERITY_INFO, EVENT_OPERATOR, c.name,
                "the downtime by %s has ended: it no longer matches %.100s", model->author,
                model->object);
    /* That copy may have replaced the one of another label with the same hours. */
    for (const struct label_model *m = change->models; m < change->models + change->count; m++)
        if (silence_recurs(model) &&
            strcmp(m->silence.recurrence.hours, model->recurrence.hours) == 0 &&
            labels_match(&change->after, c.kind, c.name, &m->selector))
            join(machine, &m->silence, c.name, effects);
}

static void follow_one(const struct label_change *change, struct machine *machine, uint32_t i,
                       struct effects *effects)
{
    struct candidate c = candidate_at(machine->core, i);
    if (!change->is_new[i] && strcmp(labels_of(&change->before, c.kind, c.name),
                                     labels_of(&change->after, c.kind, c.name)) == 0)
        return;
    for (const struct label_model *m = change->models; m < change->models + change->count; m++) {
        if (!labels_match(&change->after, c.kind, c.name, &m->selector))
            leave(change, machine, &m->silence, c, effects);
        else if (change->is_new[i] || !labels_match(&change->before, c.kind, c.name, &m->selector))
            join(machine, &m->silence, c.name, effects);
    }
}

void label_downtimes_follow(struct label_change *change, struct machine *machine,
                            struct effects *effects)
{
    if (change->count == 0)
        return;
    load_labels(&change->after, machine);
    /* A policy of the first releases has no labels, so "!db" would match everything. */
    for (uint32_t i = 0; machine->source.len > 0 && i < count_candidates(machine->core); i++)
        follow_one(change, machine, i, effects);
    notifications_index(&machine->notifications);
    labels_close(&change->before);
    labels_close(&change->after);
    free(change->is_new);
    free(change->models);
}
