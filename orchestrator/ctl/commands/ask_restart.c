/* ephorctl restart, recheck: run the restart command of a member, or the checks of objects, now. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"

#include <stdio.h>

enum { WORD_SIZE = 128 };

static int print_preview(const struct ctl *ctl, const char *service, const char *node)
{
    char word[WORD_SIZE], encoded[3 * WORD_SIZE], query[4 * WORD_SIZE];
    text_format(word, sizeof(word), "%s%s%s", service, node == NULL ? "" : "@",
                node == NULL ? "" : node);
    text_format(query, sizeof(query), "restart_helps=1&restart=%s",
                ctl_encode(encoded, sizeof(encoded), word));
    puts("What will happen:");
    return print_forecast(ctl, query);
}

int ask_restart(const struct ctl *ctl)
{
    const char *service = ctl->operands[0];
    const char *node = ctl->operand_count > 1 ? ctl->operands[1] : NULL;
    int code = ctl->is_json ? CTL_OK : print_preview(ctl, service, node);
    if (code != CTL_OK)
        return code;
    if (!ask_yes(ctl, "Restart it?"))
        return CTL_FAILED;
    return ctl_request(ctl, HANDLER_RESTART,
                       json_pack("{s:s,s:s*}", "service", service, "node", node));
}

int ask_recheck(const struct ctl *ctl)
{
    return ctl_request(ctl, HANDLER_RECHECK, json_pack("{s:s}", "object", ctl->operands[0]));
}
