/* What speaks against a drill. It takes a service away from where it works, so everything has to be
 * well that would be needed if the other node did not take it: Ephor, both nodes, and what else
 * runs there. What is wrong elsewhere is in nobody's way. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/drill/drill.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

struct obstacles {
    const json_t *status, *service;
    const char *name, *from, *to;
    uint32_t count;
};

static void add(struct obstacles *o, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static void add(struct obstacles *o, const char *fmt, ...)
{
    char text[ERR_TEXT_SIZE];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(text, sizeof(text), fmt, ap);
    va_end(ap);
    out_error("no drill of %s now: %s", o->name, text);
    o->count++;
}

static bool is_ok(const json_t *object)
{
    return strcmp(json_text(object, "state"), "ok") == 0;
}

static void look_at_ephor(struct obstacles *o)
{
    const json_t *cluster = json_object_get(o->status, "cluster");
    const json_t *paused = json_object_get(cluster, "paused");
    if (json_is_object(paused))
        add(o,
            "Ephor is paused by %s and would not act if the drill failed; run 'ephorctl resume' "
            "first",
            json_text(paused, "author"));
    if (json_text(cluster, "leader")[0] == '\0')
        add(o, "there is no leader; see 'ephorctl cluster status'");
    if (!json_flag(cluster, "storage_ok"))
        add(o, "the log cannot be written: %s", json_text(cluster, "storage_text"));
    FOR_EACH_JSON (controller, json_object_get(o->status, "controllers")) {
        const char *name = json_text(controller, "name"), *frozen = json_text(controller, "frozen");
        const char *trouble = json_text(controller, "trouble");
        if (frozen[0] != '\0')
            add(o, "%s is frozen by a file 'freeze' there (%s); remove it first", name, frozen);
        if (trouble[0] != '\0')
            add(o, "the controller %s: %s; see 'ephorctl why %s'", name, trouble, name);
        if (json_text(controller, "warning")[0] != '\0')
            add(o, "the controller %s: %s", name, json_text(controller, "warning"));
    }
}

static void look_at_node(struct obstacles *o, const char *name)
{
    const json_t *node = json_find(json_object_get(o->status, "nodes"), "name", name);
    const char *frozen = json_text(node, "frozen");
    if (frozen[0] != '\0')
        add(o, "%s is frozen by a file 'freeze' there (%s); remove it first", name, frozen);
    if (json_flag(node, "maintenance"))
        add(o, "%s is in maintenance; 'ephorctl drain %s --off' ends that", name, name);
    if (json_is_false(json_object_get(node, "reachable")))
        add(o, "%s is unreachable over SSH: %s; see 'ephorctl why %s'", name,
            json_text(node, "channel"), name);
    else if (!is_ok(node))
        add(o, "%s is %s; see 'ephorctl why %s'", name, json_text(node, "state"), name);
}

static void look_at_service(struct obstacles *o)
{
    const char *phase = json_text(o->service, "phase");
    const json_t *stop = json_object_get(o->service, "stop");
    if (stop != NULL)
        add(o, "it is not running (%s)", json_text(stop, "text"));
    else if (strcmp(phase, "steady") != 0)
        add(o, "a recovery of it is in progress (%s); try again afterwards", phase);
    else if (!is_ok(o->service))
        add(o, "it is %s; see 'ephorctl why %s'", json_text(o->service, "state"), o->name);
}

/* Of a service that runs on its active member only, the others are down as they should be. */
static void look_at_target(struct obstacles *o)
{
    const json_t *target = json_find(json_object_get(o->service, "members"), "node", o->to);
    uint32_t before = o->count;
    look_at_node(o, o->to);
    if (o->count > before)
        return; /* so that it is not said twice */
    if (!json_flag(target, "fit"))
        add(o, "%s is not fit, because %s", o->to, json_text(target, "unfit_reason"));
    else if (json_text(target, "unready_reason")[0] != '\0')
        add(o, "%s is not ready: %s", o->to, json_text(target, "unready_reason"));
    else if (strcmp(json_text(target, "state"), "warning") == 0)
        add(o, "it is warning on %s: %s", o->to, json_text(target, "text"));
}

static void look_at_setup(struct obstacles *o, const char *node)
{
    const json_t *member = json_find(json_object_get(o->service, "members"), "node", node);
    const char *warning = json_text(member, "warning");
    /* An outdated database script still does all that it did before the upgrade. */
    if (warning[0] != '\0' && strstr(warning, "--update-scripts") == NULL)
        add(o, "on %s, %s", node, warning);
}

static void look_at_provider(struct obstacles *o)
{
    char name[ERR_TEXT_SIZE];
    snprintf(name, sizeof(name), "provider of %s", o->name);
    const json_t *problem = json_find(json_object_get(o->status, "problems"), "object", name);
    if (problem != NULL)
        add(o, "%s", json_text(problem, "text"));
}

/* More work for a node does not help what is in trouble there. */
static void look_at_others(struct obstacles *o)
{
    FOR_EACH_JSON (other, json_object_get(o->status, "services")) {
        const char *name = json_text(other, "name"), *active = json_text(other, "active");
        bool is_near = strcmp(active, o->from) == 0 || strcmp(active, o->to) == 0;
        if (other == o->service || !is_near || is_ok(other))
            continue;
        add(o, "%s on %s is %s; see 'ephorctl why %s'", name, active, json_text(other, "state"),
            name);
    }
}

uint32_t drill_obstacles(const json_t *status, const json_t *service, const char *to)
{
    struct obstacles o = {.status = status,
                          .service = service,
                          .name = json_text(service, "name"),
                          .from = json_text(service, "active"),
                          .to = to};
    look_at_ephor(&o);
    look_at_node(&o, o.from);
    look_at_service(&o);
    look_at_provider(&o);
    look_at_target(&o);
    look_at_setup(&o, o.from);
    look_at_setup(&o, o.to);
    look_at_others(&o);
    return o.count;
}
