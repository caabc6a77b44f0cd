/* ephorctl adopt, hand-back. One request begins either, so the cluster goes on if this command is
 * interrupted, and repeating it shows the next step. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { PATIENCE_MS = 30000, RUNNING = -1 };

static bool is_return(const struct ctl *ctl)
{
    return strcmp(ctl->subcommand, "hand-back") == 0;
}

static const json_t *find_service(const struct ctl *ctl, const json_t *status)
{
    return json_find(json_object_get(status, "services"), "name", ctl->operands[0]);
}

static const char *head_of(const json_t *service)
{
    return json_text(service, json_text(service, "together")[0] != '\0' ? "together" : "name");
}

/* Returns the number of addresses. */
static size_t print_group(const json_t *status, const json_t *named)
{
    size_t count = 0;
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const char *active = json_text(
            service, json_object_get(service, "found_on") != NULL ? "found_on" : "active");
        if (strcmp(head_of(service), head_of(named)) != 0)
            continue;
        out_line("%s is %s, and %s%s.", json_text(service, "name"), json_text(service, "state"),
                 active[0] != '\0' ? "stays on " : "has no active member", active);
        FOR_EACH_JSON (vip, json_object_get(service, "vips")) {
            out_line("  address %s on %s", json_text(vip, "address"), json_text(vip, "interface"));
            count++;
        }
    }
    return count;
}

static void print_plan(const struct ctl *ctl, const json_t *status, const json_t *service)
{
    if (print_group(status, service) == 0) {
        puts(is_return(ctl) ? "Ephor will only observe it, and will stop nothing."
                            : "Without an address, Ephor does not wait for the other program: stop "
                              "that first.");
        return;
    }
    puts("What will happen:\n"
         "  1. Ephor pins the addresses on that node, and blocks them on the other members.");
    if (ctl->is_done)
        printf("  2. You confirm that %s.\n",
               is_return(ctl) ? "the addresses stay wherever another program has added them"
                              : "no other program manages them, now or after a boot");
    else if (is_return(ctl))
        puts("  2. You start Keepalived on that node only; or Pacemaker, in maintenance mode.");
    else
        puts("  2. You stop and disable Keepalived, on the standbys first; or Pacemaker, in\n"
             "     maintenance mode.");
    puts(is_return(ctl)
             ? "  3. Once that program has added the addresses, Ephor only observes the service."
             : "  3. Once the configuration has no mode = \"observe\", Ephor manages the service.");
    puts("Nothing is restarted. Until step 3, the loss of that node causes no failover.");
}

static int ask(const struct ctl *ctl)
{
    json_t *status;
    int code = ctl_get(ctl, "/api/v1/status", &status);
    if (code != CTL_OK)
        return code;
    const json_t *service = find_service(ctl, status);
    if (service == NULL)
        out_error("there is no service '%s'", ctl->operands[0]);
    else if (!ctl->is_json)
        print_plan(ctl, status, service);
    else if (ctl->is_dry_run)
        out_json(service);
    bool goes_on =
        service != NULL &&
        (ctl->is_dry_run || ask_yes(ctl, is_return(ctl) ? "Hand it back?" : "Adopt it?"));
    json_decref(status);
    return goes_on ? CTL_OK : CTL_FAILED;
}

/* The journal has the reason if the cut-over that began with this entry was cancelled. */
static int report_cancellation(const struct ctl *ctl, long long index)
{
    char encoded[3 * NAME_SIZE], path[4 * NAME_SIZE];
    json_t *journal;
    text_format(path, sizeof(path), "/api/v1/journal?object=%s",
                ctl_encode(encoded, sizeof(encoded), ctl->operands[0]));
    int code = ctl_get(ctl, path, &journal);
    if (code != CTL_OK)
        return code;
    FOR_EACH_JSON (line, json_object_get(journal, "lines")) {
        if (json_number(line, "index") < index || !line_is_of(line, "refused") ||
            strcmp(json_text(line, "severity"), "error") != 0)
            continue;
        out_error("%s", json_text(line, "text"));
        code = CTL_REFUSED;
    }
    json_decref(journal);
    return code;
}

static int report_end(const struct ctl *ctl, const json_t *service, long long index)
{
    bool is_returned = json_text(service, "cutover")[0] != '\0';
    bool is_managed = strcmp(json_text(service, "mode"), "act") == 0;
    int code = report_cancellation(ctl, index);
    if (code != CTL_OK)
        return code;
    if (is_return(ctl) ? !is_returned : !is_managed) {
        out_error(is_returned || is_return(ctl)
                      ? "the cut-over was reversed; see 'ephorctl journal %s'"
                      : "no member has an address to adopt: remove mode = \"observe\" from %s",
                  ctl->operands[0]);
        return CTL_FAILED;
    }
    if (!ctl->is_json)
        printf("Ephor %s %s.\n", is_managed ? "manages" : "only observes", ctl->operands[0]);
    return CTL_OK;
}

/* Stays until the operator has to act, or with --wait until the end. */
static int follow(const struct ctl *ctl, long long index)
{
    char shown[LINE_SIZE] = "";
    int64_t end_ms = now_mono_ms() + PATIENCE_MS;
    for (;; usleep(POLL_MS * 1000)) {
        json_t *status;
        int code = ctl_get_about(ctl, ctl->operands[0], &status);
        if (code != CTL_OK)
            return code;
        const json_t *service = find_service(ctl, status);
        const char *stage = json_text(service, "cutover"), *next = json_text(service, "reason");
        code = RUNNING;
        if (stage[0] == '\0' || strcmp(stage, "returned") == 0) {
            code = report_end(ctl, service, index);
        } else if (strcmp(stage, "adopting") == 0 || strcmp(stage, "returning") == 0) {
            if (!ctl->is_json && strcmp(shown, next) != 0)
                out_line("Next: %s", next);
            text_copy(shown, sizeof(shown), next);
            end_ms = now_mono_ms() + PATIENCE_MS;
            code = ctl->waits ? RUNNING : CTL_OK;
        } else if (now_mono_ms() > end_ms) {
            out_error("the cut-over makes no progress: %s; see 'ephorctl journal'", next);
            code = CTL_FAILED;
        }
        if (code == CTL_OK && ctl->is_json)
            out_json(service);
        json_decref(status);
        fflush(stdout);
        if (code != RUNNING)
            return code;
    }
}

int ask_cutover(const struct ctl *ctl)
{
    json_t *answer;
    int code = ask(ctl);
    if (code != CTL_OK || ctl->is_dry_run)
        return code;
    code = ctl_send(ctl, route_path(is_return(ctl) ? HANDLER_HAND_BACK : HANDLER_ADOPT),
                    json_pack("{s:s,s:b,s:s*}", "service", ctl->operands[0], "done", ctl->is_done,
                              "reason", ctl->reason),
                    &answer);
    if (code != CTL_OK)
        return code;
    code = follow(ctl, json_number(answer, "index"));
    json_decref(answer);
    return code;
}
