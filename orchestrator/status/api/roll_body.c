#include "orchestrator/status/api/roll_body.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum choice { UNNAMED, CHOSEN, EXCLUDED };

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text; /* messages know no const */
}

static bool are_texts(const json_t *array)
{
    size_t i;
    const json_t *element;
    json_array_foreach(array, i, element)
    {
        if (!json_is_string(element))
            return false;
    }
    return array == NULL || json_is_array(array);
}

/* ---------------------------------------------------------------- nodes */

struct selection {
    Ephor__RollRequest *request;
    const struct core *core;
    const struct label_index *labels;
    uint8_t *choices; /* by node */
};

static void choose(struct selection *s, int32_t node)
{
    if (s->choices[node] != UNNAMED)
        return;
    s->choices[node] = CHOSEN;
    s->request->nodes[s->request->n_nodes++] = core_node(s->core, node)->name;
}

/* The name of a node, or a selector. */
static int choose_by(struct selection *s, const char *text, struct errbuf *e)
{
    struct selector selector;
    int32_t named = core_find_node(s->core, text);
    bool is_selector = named == NONE && selector_read(text, &selector), has_match = named != NONE;
    if (named != NONE)
        choose(s, named);
    for (int32_t i = 0; is_selector && i < core_node_count(s->core); i++) {
        const struct node *node = core_node(s->core, i);
        if (!node->is_seen_only && labels_match(s->labels, LABELLED_NODE, node->name, &selector)) {
            choose(s, i);
            has_match = true;
        }
    }
    return has_match ? ERR_OK
                     : err_set(e, ERR_INVALID,
                               "'%.100s' is no node, and matches the labels of none", text);
}

static int choose_nodes(struct selection *s, const json_t *nodes, const json_t *except,
                        struct errbuf *e)
{
    size_t i;
    const json_t *text;
    json_array_foreach(except, i, text)
    {
        if (choose_by(s, json_string_value(text), e) != ERR_OK)
            return ERR_INVALID;
    }
    for (int32_t node = 0; node < core_node_count(s->core); node++)
        s->choices[node] = s->choices[node] == CHOSEN ? EXCLUDED : UNNAMED;
    s->request->n_nodes = 0;
    if (json_array_size(nodes) == 0)
        choose_by(s, "*", e);
    json_array_foreach(nodes, i, text)
    {
        if (choose_by(s, json_string_value(text), e) != ERR_OK)
            return ERR_INVALID;
    }
    return s->request->n_nodes > 0 ? ERR_OK : err_set(e, ERR_INVALID, "no node is left to roll");
}

/* ---------------------------------------------------------------- the whole */

static int read_start(struct roll_body *body, json_t *json, struct selection *s,
                      const char **reason, struct errbuf *e)
{
    Ephor__RollPlan *plan = body->request.plan = &body->plan;
    json_int_t parallel = 1, timeout_ms = ROLL_TIMEOUT_MS, settle_ms = ROLL_SETTLE_MS;
    json_t *nodes = NULL, *except = NULL, *hours = NULL;
    const char *command;
    char why[LINE_SIZE];
    json_error_t error;
    if (json_unpack_ex(json, &error, JSON_STRICT, "{s:s s?s s?o s?o s?o s?b s?b s?b s?I s?I s?I}",
                       "command", &command, "reason", reason, "nodes", &nodes, "except", &except,
                       "hours", &hours, "reboot", &plan->reboots, "allow_outage",
                       &plan->allows_outage, "stay", &plan->stays, "parallel", &parallel,
                       "timeout_ms", &timeout_ms, "settle_ms", &settle_ms) != 0)
        return err_set(e, ERR_INVALID, "the body is invalid: %s", error.text);
    if (!are_texts(nodes) || !are_texts(except) || !are_texts(hours))
        return err_set(e, ERR_INVALID,
                       "'nodes', 'except' and 'hours' have to be arrays of strings");
    if (json_array_size(hours) > HOURS_MAX)
        return err_set(e, ERR_INVALID, "'hours' has more than %d entries", HOURS_MAX);
    plan->command = borrow(command);
    plan->parallel = parallel < 1 || parallel > ROLL_NODES_MAX ? 0 : (uint32_t)parallel;
    plan->timeout_ms = timeout_ms;
    plan->settle_ms = settle_ms;
    plan->hours = body->hours;
    for (; plan->n_hours < json_array_size(hours); plan->n_hours++)
        body->hours[plan->n_hours] =
            borrow(hours_normalize(json_string_value(json_array_get(hours, plan->n_hours)),
                                   body->hours_texts[plan->n_hours]));
    if (roll_plan_is_invalid(plan, why))
        return err_set(e, ERR_INVALID, "%s", why);
    return choose_nodes(s, nodes, except, e);
}

static int read_change(struct roll_body *body, json_t *json, const char **reason, struct errbuf *e)
{
    const char *node = NULL;
    json_error_t error;
    int status = body->request.verb == ROLL_VERB(SKIP)
                     ? json_unpack_ex(json, &error, JSON_STRICT, "{s:s s?s}", "node", &node,
                                      "reason", reason)
                     : json_unpack_ex(json, &error, JSON_STRICT, "{s?s}", "reason", reason);
    if (status != 0)
        return err_set(e, ERR_INVALID, "the body is invalid: %s", error.text);
    if (node != NULL && !text_is_dotted_name(node))
        return err_set(e, ERR_INVALID, "'%.60s' is not the name of a node", node);
    if (node != NULL)
        body->request.nodes[body->request.n_nodes++] = borrow(node);
    return ERR_OK;
}

int roll_body_read(struct roll_body *body, Ephor__RollVerb verb, json_t *json,
                   const struct core *core, const struct label_index *labels, struct errbuf *e)
{
    size_t room = (size_t)core_node_count(core) + 1;
    struct selection s = {&body->request, core, labels, calloc(room, 1)};
    const char *reason = "";
    ephor__roll_request__init(&body->request);
    ephor__roll_plan__init(&body->plan);
    body->request.verb = verb;
    body->request.reason = body->reason;
    body->request.nodes = calloc(room, sizeof(body->request.nodes[0]));
    int err = s.choices == NULL || body->request.nodes == NULL
                  ? err_set(e, ERR_NOMEM, "out of memory")
              : verb == ROLL_VERB(START) ? read_start(body, json, &s, &reason, e)
                                         : read_change(body, json, &reason, e);
    free(s.choices);
    text_sanitize(body->reason, sizeof(body->reason), reason, strlen(reason));
    body->reason[strcspn(body->reason, "\n")] = '\0';
    return err;
}

void roll_body_close(struct roll_body *body)
{
    free(body->request.nodes);
}
