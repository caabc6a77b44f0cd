/* ephorctl ack, downtime, notify: who is told of problems, and who need not be. */
#include "orchestrator/base/text.h"
#include "orchestrator/base/zone.h"
#include "orchestrator/ctl/ctl.h"

#include <string.h>

static json_t *make_body(const struct ctl *ctl)
{
    json_t *body = json_pack("{s:b}", "on", !ctl->is_off), *objects = json_array();
    for (int i = 0; i < ctl->operand_count; i++)
        json_array_append_new(objects, json_string(ctl->operands[i]));
    if (ctl->operand_count == 1) /* as controllers of the first release expect it */
        json_object_set(body, "object", json_array_get(objects, 0));
    else if (ctl->operand_count > 1)
        json_object_set(body, "objects", objects);
    json_decref(objects);
    if (ctl->label != NULL)
        json_object_set_new(body, "label", json_string(ctl->label));
    return body;
}

static json_t *make_filter(const struct ctl *ctl)
{
    char nodes[TEXTS_MAX * 64] = "";
    for (int i = 0; i < ctl->setup.nodes.count; i++)
        text_format(nodes + strlen(nodes), sizeof(nodes) - strlen(nodes), "%s%s", i > 0 ? "," : "",
                    ctl->setup.nodes.items[i]);
    return json_pack("{s:o*,s:s*,s:s*,s:s*,s:s*}", "all", ctl->wants_all ? json_true() : NULL,
                     "state", ctl->states, "service", ctl->setup.service, "node",
                     ctl->setup.nodes.count > 0 ? nodes : NULL, "label", ctl->label);
}

int ask_ack(const struct ctl *ctl)
{
    json_t *filter = make_filter(ctl);
    if ((json_object_size(filter) > 0) == (ctl->operand_count > 0)) {
        json_decref(filter);
        out_error("usage: ephorctl ack OBJECT..., or choose problems with --all, --state, "
                  "--service, --node or --label");
        return CTL_USAGE;
    }
    json_t *body = make_body(ctl);
    json_object_update(body, filter);
    json_decref(filter);
    ctl_add_span(ctl, body, SPAN_FOREVER); /* until it is ok */
    return ctl_request(ctl, HANDLER_ACKNOWLEDGE, body);
}

static int ask_recurring(const struct ctl *ctl)
{
    char zone[ZONE_NAME_SIZE] = "UTC";
    if (ctl->roll.hours.count > 1 || ctl->roll.hours.items[0][0] == '\0' || ctl->span_ms != 0 ||
        ctl->at != NULL) {
        out_error("a recurring downtime takes one --hours, such as 'sun 02:00-04:00', and neither "
                  "--at nor --for");
        return CTL_USAGE;
    }
    if (!ctl->is_off && !find_local_zone(zone, sizeof(zone)))
        return CTL_FAILED;
    json_t *body = make_body(ctl);
    json_object_set_new(body, "hours", json_string(ctl->roll.hours.items[0]));
    json_object_set_new(body, "zone", json_string(zone));
    return ctl_request(ctl, HANDLER_DOWNTIME, body);
}

int ask_downtime(const struct ctl *ctl)
{
    int64_t from_ms = 0;
    if ((ctl->label != NULL) == (ctl->operand_count > 0)) {
        out_error("usage: ephorctl downtime OBJECT..., or choose objects with --label");
        return CTL_USAGE;
    }
    if (ctl->roll.hours.count > 0)
        return ask_recurring(ctl);
    if (!ctl->is_off && ctl->span_ms <= 0) {
        out_error("a downtime needs an end: add --for TIME, such as --for 2h");
        return CTL_USAGE;
    }
    if (ctl->at != NULL && !read_begin(ctl->at, &from_ms))
        return CTL_USAGE;
    json_t *body = make_body(ctl);
    if (!ctl->is_off)
        ctl_add_span(ctl, body, SPAN_FOREVER);
    if (from_ms > 0)
        json_object_set_new(body, "from_ms", json_integer(from_ms));
    return ctl_request(ctl, HANDLER_DOWNTIME, body);
}

int ask_notify(const struct ctl *ctl)
{
    if (strcmp(ctl->operands[0], "test") != 0) {
        out_error("there is no 'notify %s'; there is 'notify test RECEIVER'", ctl->operands[0]);
        return CTL_USAGE;
    }
    return ctl_request(ctl, HANDLER_NOTIFY_TEST, json_pack("{s:s}", "receiver", ctl->operands[1]));
}
