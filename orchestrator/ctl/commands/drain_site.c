/* ephorctl drain --site: evacuates a site, or with --off brings its services back. One request does
 * either, so the cluster goes on if this command is interrupted. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/rules/sites.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    LOOK_US = 200000,
    DRAIN_PATIENCE_MS = 2000,   /* Without a move for so long, the other services stay. */
    RETURN_PATIENCE_MS = 60000, /* Members of a site that was switched off have to catch up. */
};

struct progress {
    size_t pending, moving;
};

static bool is_pending(const struct ctl *ctl, const json_t *service)
{
    if (ctl->is_off)
        return strcmp(json_text(service, "returns_to"), ctl->operands[0]) == 0;
    FOR_EACH_JSON (member, json_object_get(service, "members"))
        if ((json_flag(member, "active") || json_flag(member, "may_return")) &&
            strcmp(json_text(member, "site"), ctl->operands[0]) == 0)
            return true;
    return strcmp(json_text(service, "site"), ctl->operands[0]) == 0;
}

static struct progress count_services(const struct ctl *ctl, const json_t *status, bool prints)
{
    struct progress progress = {0, 0};
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const char *phase = json_text(service, "phase");
        if (!is_pending(ctl, service) || strcmp(phase, "stopped") == 0)
            continue;
        progress.pending++;
        progress.moving += strcmp(phase, "steady") != 0 && strcmp(phase, "placing") != 0;
        if (prints)
            out_line("%s has not %s: %s", json_text(service, "name"),
                     ctl->is_off ? "returned" : "left", json_text(service, "reason"));
    }
    return progress;
}

static int wait_for_services(const struct ctl *ctl)
{
    int64_t patience_ms = ctl->is_off ? RETURN_PATIENCE_MS : DRAIN_PATIENCE_MS;
    int64_t start_ms = now_mono_ms(), moved_ms = start_ms;
    for (;; usleep(LOOK_US)) {
        json_t *status;
        int code = ctl_get(ctl, "/api/v1/status", &status);
        if (code != CTL_OK)
            return code;
        struct progress progress = count_services(ctl, status, false);
        int64_t now_ms = now_mono_ms();
        moved_ms = progress.moving > 0 ? now_ms : moved_ms;
        bool gives_up = now_ms - moved_ms > patience_ms || now_ms - start_ms > SITE_RETURN_MS;
        if (gives_up && !ctl->is_json)
            count_services(ctl, status, true);
        json_decref(status);
        if (progress.pending == 0 && !ctl->is_json)
            printf("%s site %s, after %.1f s\n",
                   ctl->is_off ? "all services are back in" : "no service is active in",
                   ctl->operands[0], (double)(now_ms - start_ms) / 1000);
        if (progress.pending == 0 || gives_up)
            return progress.pending == 0 ? CTL_OK : CTL_FAILED;
    }
}

static int ask_to_return(const struct ctl *ctl)
{
    char encoded[3 * ID_SIZE], query[4 * ID_SIZE];
    text_format(query, sizeof(query), "return=%s",
                ctl_encode(encoded, sizeof(encoded), ctl->operands[0]));
    if (!ctl->is_json)
        puts("What will happen:");
    int code = ctl->is_json ? CTL_OK : print_forecast(ctl, query);
    return code == CTL_OK && !ask_yes(ctl, "Move its services back?") ? CTL_FAILED : code;
}

int drain_site(const struct ctl *ctl)
{
    char object[ID_SIZE];
    char *operands[] = {object, NULL};
    struct ctl request = *ctl;
    text_format(object, sizeof(object), SITE_PREFIX "%s", ctl->operands[0]);
    request.operands = operands;
    int code = ctl->is_off ? ask_to_return(&request) : ask_to_empty(&request);
    if (code == CTL_OK)
        code = set_maintenance(&request);
    fflush(stdout);
    return code == CTL_OK ? wait_for_services(ctl) : code;
}
