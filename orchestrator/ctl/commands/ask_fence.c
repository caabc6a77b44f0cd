/* ephorctl fence: switch a node off by its fence devices, or say that it is off. */
#include "orchestrator/ctl/ctl.h"

#include <stdio.h>
#include <string.h>

/* What runs there would be lost: show it before asking. */
static void print_losses(const json_t *status, const char *node)
{
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        FOR_EACH_JSON (member, json_object_get(service, "members")) {
            if (strcmp(json_text(member, "node"), node) == 0 && json_flag(member, "active"))
                printf("%s is active on %s.\n", json_text(service, "name"), node);
        }
    }
}

void print_switched_off(const struct ctl *ctl, const json_t *status, json_t *were_on)
{
    FOR_EACH_JSON (node, json_object_get(status, "nodes")) {
        const char *name = json_text(node, "name");
        if (strcmp(json_text(node, "fence"), "off") != 0)
            json_object_set_new(were_on, name, json_true());
        else if (json_object_del(were_on, name) == 0 && !ctl->is_json)
            printf("%s was switched off; 'ephorctl journal' shows why.\n", name);
    }
}

static int ask(const struct ctl *ctl, const char *node)
{
    json_t *status;
    int code = ctl_get_about(ctl, node, &status);
    if (code != CTL_OK)
        return code;
    const json_t *found = json_find(json_object_get(status, "nodes"), "name", node);
    const char *question = "Switch it off?";
    if (found == NULL) {
        out_error("there is no node '%s'", node);
        code = CTL_FAILED;
    } else if (ctl->is_done) {
        question = "Is it certainly off, and will it stay off until an operator starts it?";
        printf("The services of %s will be started on other nodes, and its addresses will move. If "
               "it is\nstill running, both will be active twice.\n",
               node);
    } else if (!ctl->is_json) {
        print_losses(status, node);
    }
    json_decref(status);
    if (code != CTL_OK)
        return code;
    return ask_yes(ctl, question) ? CTL_OK : CTL_FAILED;
}

int ask_fence(const struct ctl *ctl)
{
    int code = ask(ctl, ctl->operands[0]);
    if (code != CTL_OK)
        return code;
    json_t *body = json_pack("{s:s,s:b}", "node", ctl->operands[0], "done", ctl->is_done);
    return ctl_request(ctl, HANDLER_FENCE, body);
}
