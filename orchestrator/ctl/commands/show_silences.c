/* What status and why say of acknowledgements, downtimes, and who was told. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/output/table.h"

#include <stdio.h>
#include <string.h>

void print_silences(const json_t *status, size_t max)
{
    size_t i;
    const json_t *silence;
    json_array_foreach(json_object_get(status, "silences"), i, silence)
    {
        const json_t *until = json_object_get(silence, "until");
        char from[32], to[32], hours[128] = "";
        if (i == max)
            break;
        if (json_text(silence, "hours")[0] != '\0')
            text_format(hours, sizeof(hours), ", recurring %s (%s)", json_text(silence, "hours"),
                        json_text(silence, "zone"));
        out_line("%s of %s by %s, from %s until %s%s%s%s", json_text(silence, "kind"),
                 json_text(silence, "object"), json_text(silence, "author"),
                 out_clock(json_object_get(silence, "from"), from),
                 json_is_string(until) ? out_clock(until, to) : "it is ok", hours,
                 json_text(silence, "reason")[0] != '\0' ? ": " : "", json_text(silence, "reason"));
    }
    size_t more = json_array_size(json_object_get(status, "silences")) - i +
                  (size_t)json_integer_value(json_object_get(status, "silences_omitted"));
    if (more > 0)
        printf("and %zu more; 'ephorctl status -o wide' lists all\n", more);
}

int show_downtimes(const struct ctl *ctl)
{
    static const struct column columns[] = {
        {"OBJECT", "object", cell_text, 0},
        {"FROM", "from", cell_clock, 0},
        {"UNTIL", "until", cell_clock, 0},
        {"HOURS", "hours", cell_text, 0},
        {"ZONE", "zone", cell_text, 0},
        {"AUTHOR", "author", cell_text, 0},
        {"REASON", "reason", cell_text, COLUMN_WRAP},
        {0},
    };
    json_t *status;
    int code = ctl_get(ctl, "/api/v1/status?rows=1", &status);
    if (code != CTL_OK)
        return code;
    json_t *downtimes = json_array();
    FOR_EACH_JSON (silence, json_object_get(status, "silences")) {
        if (strcmp(json_text(silence, "kind"), "downtime") == 0)
            json_array_append(downtimes, silence);
    }
    if (ctl->is_json)
        out_json(downtimes);
    else if (json_array_size(downtimes) == 0 && !wants_rows(ctl))
        puts("There are no downtimes.");
    else
        table_print_all(ctl, columns, downtimes);
    json_decref(downtimes);
    json_decref(status);
    return CTL_OK;
}

/* "web", or "web on n1" for web. */
static bool is_of(const json_t *problem, const char *name)
{
    const char *object = json_text(problem, "object");
    size_t size = strlen(name);
    return strncmp(object, name, size) == 0 &&
           (object[size] == '\0' || text_starts_with(object + size, " on "));
}

static void print_command(const char *before, const char *name, const char *after, const char *help)
{
    char command[256];
    text_format(command, sizeof(command), "%s %s%s", before, name, after);
    printf("   ephorctl %-30s  %s\n", command, help);
}

/* What people do next about a service or a node. */
static void print_commands(const json_t *status, const char *name, bool has_problem)
{
    const json_t *thing = json_find(json_object_get(status, "services"), "name", name);
    if (thing == NULL)
        thing = json_find(json_object_get(status, "nodes"), "name", name);
    if (thing == NULL)
        return;
    if (!has_problem && json_text(thing, "attention")[0] != '\0') {
        fputs("\nIt is ", stdout);
        out_line("%s", json_text(thing, "attention"));
    }
    const char *silenced = json_text(thing, "attention_object");
    silenced = silenced[0] == '\0' ? name : silenced;
    puts("\nWhat you can do:");
    if (json_flag(thing, "acknowledged"))
        print_command("ack", silenced, " --off", "notify the recipients again");
    else if (has_problem)
        print_command("ack", name, "", "you handle it: no further notifications");
    const json_t *stop = json_object_get(thing, "stop");
    const char *asked = json_text(stop, "with")[0] != '\0' ? json_text(stop, "with") : name;
    if (json_object_get(stop, "author") != NULL)
        print_command("start", asked, "", "end the stop");
    if (json_flag(thing, "downtime"))
        print_command("downtime", silenced, " --off", "notify the recipients again");
    else
        print_command("downtime", name, " --for 2h", "you work on it: no notifications");
    print_command("history", name, "", "past states and actions");
}

/* Of the first problem of this name; false: it has none. */
static bool print_receivers(const json_t *status, const char *name)
{
    FOR_EACH_JSON (problem, json_object_get(status, "problems")) {
        const json_t *told = json_object_get(problem, "told");
        if (!is_of(problem, name))
            continue;
        if (json_text(problem, "description")[0] != '\0')
            out_line("About: %s", json_text(problem, "description"));
        if (json_text(problem, "runbook")[0] != '\0')
            out_line("Runbook: %s", json_text(problem, "runbook"));
        fputs("\nRecipients for ", stdout);
        out_line("%s:", json_text(problem, "object"));
        if (json_text(problem, "attention")[0] != '\0')
            out_line("   %s", json_text(problem, "attention"));
        FOR_EACH_JSON (sentence, told)
            out_line("   %s", json_string_value(sentence));
        if (json_array_size(told) == 0)
            puts("   none: there are no receivers (see ephor.conf(5))");
        return true;
    }
    return false;
}

void print_recipients(const json_t *status, const char *name)
{
    bool has_problem = print_receivers(status, name);
    print_commands(status, name, has_problem);
}
