/* ephorctl availability: for how much of a time services and nodes were up; as a table, as lines
 * for a spreadsheet, or as a page that can be mailed. */
#include "orchestrator/base/availability.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/output/table.h"

#include <stdio.h>
#include <string.h>

/* ---------------------------------------------------------------- for people */

static void cell_span(struct cell *cell)
{
    availability_span(cell->text, json_number(cell->row, cell->key));
}

static void cell_not_known(struct cell *cell)
{
    availability_span(cell->text, json_number(cell->row, "unknown_ms") +
                                      json_number(cell->row, "not_watched_ms"));
}

static void cell_percent(struct cell *cell)
{
    const json_t *uptime = json_object_get(cell->row, "uptime");
    if (json_is_number(uptime))
        availability_percent(cell->text, json_number_value(uptime));
    else
        cell->value = "not known";
}

static const struct column columns[] = {TERMINAL_COLUMNS(AVAILABILITY_COLUMNS)};

/* ---------------------------------------------------------------- for spreadsheets */

static void cell_share(struct cell *cell)
{
    const json_t *uptime = json_object_get(cell->row, cell->key);
    if (json_is_number(uptime))
        text_format(cell->text, CELL_SIZE, "%.7f", json_number_value(uptime));
}

static void cell_seconds(struct cell *cell)
{
    text_format(cell->text, CELL_SIZE, "%.3f", (double)json_number(cell->row, cell->key) / 1000.0);
}

static const struct column sheet_columns[] = {
    {"NAME", "name", cell_text, 0},
    {"KIND", "kind", cell_text, 0},
    {"UPTIME", "uptime", cell_share, 0},
    {"CRITICAL_S", "critical_ms", cell_seconds, 0},
    {"PLANNED_S", "planned_ms", cell_seconds, 0},
    {"WARNING_S", "warning_ms", cell_seconds, 0},
    {"UNKNOWN_S", "unknown_ms", cell_seconds, 0},
    {"OK_S", "ok_ms", cell_seconds, 0},
    {"NOT_WATCHED_S", "not_watched_ms", cell_seconds, 0},
    {"LONGEST_OUTAGE_S", "longest_outage_ms", cell_seconds, 0},
    {"OUTAGES", "outages", cell_number, 0},
    {0},
};

/* ---------------------------------------------------------------- as a page */

static void print_escaped(const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '<' || *text == '>' || *text == '&' || *text == '"')
            printf("&#%d;", *text);
        else
            putchar((unsigned char)*text < 0x20 ? ' ' : *text);
    }
}

static void print_html_row(const json_t *object)
{
    printf("<tr%s>", json_number(object, "critical_ms") > 0 ? " class=\"down\"" : "");
    for (const struct column *column = columns; column->name != NULL; column++) {
        struct cell cell = {.row = object, .key = column->key};
        cell.value = cell.text;
        column->cell(&cell);
        fputs("<td>", stdout);
        print_escaped(cell.value);
    }
    puts("");
}

static void print_html(const json_t *availability)
{
    printf(
        "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>Availability</title>\n"
        "<style>body{font:16px/1.5 sans-serif;margin:2em auto;max-width:60em;padding:0 1em}"
        "table{border-collapse:collapse;width:100%%}th,td{padding:.4em .7em;text-align:right;"
        "border-bottom:1px solid #ccc}th:first-child,td:first-child,th:nth-child(2),"
        "td:nth-child(2){text-align:left}.down td:nth-child(3){color:#b00020;font-weight:bold}"
        "</style>\n<h1>Availability</h1>\n<p>From %.10s to %.10s (UTC).</p>\n<table>\n"
        "<tr><th>Name<th>Kind<th>Uptime<th>Outages<th>Longest<th>Down<th>Planned"
        "<th>Not known\n",
        json_text(availability, "from"), json_text(availability, "to"));
    FOR_EACH_JSON (object, json_object_get(availability, "objects"))
        print_html_row(object);
    puts("</table>\n<p>Uptime is the share of the known time in which it worked. "
         "Planned time is listed separately and does not count as an outage. \"Not known\" is time "
         "without monitoring or without a clear result.</p>\n</html>");
}

/* ---------------------------------------------------------------- asking */

/* What one answer has no time for is asked for again, behind the last one that came. */
static int ask(const struct ctl *ctl, const char *query, const char *kind, json_t **whole)
{
    char path[2048], after[1024];
    json_t *part;
    text_format(path, sizeof(path), "%s%s", query, kind);
    int code = ctl_get(ctl, path, whole);
    while (code == CTL_OK && json_text(*whole, "next")[0] != '\0') {
        text_format(path, sizeof(path), "/api/v1/availability?from=%lld&to=%lld&after=%s%s",
                    (long long)out_moment_ms(json_object_get(*whole, "from")),
                    (long long)out_moment_ms(json_object_get(*whole, "to")),
                    ctl_encode(after, sizeof(after), json_text(*whole, "next")), kind);
        code = ctl_get(ctl, path, &part);
        if (code != CTL_OK)
            break;
        json_array_extend(json_object_get(*whole, "objects"), json_object_get(part, "objects"));
        json_object_set(*whole, "next", json_object_get(part, "next"));
        json_object_set(*whole, "complete", json_object_get(part, "complete"));
        json_decref(part);
    }
    return code;
}

/* Earlier versions ignore the kind, and list the services again. */
static int add_nodes(const struct ctl *ctl, const char *query, json_t *availability)
{
    json_t *nodes;
    int code = ask(ctl, query, "&kind=node", &nodes);
    FOR_EACH_JSON (object, json_object_get(nodes, "objects"))
        if (strcmp(json_text(object, "kind"), "node") == 0)
            json_array_append(json_object_get(availability, "objects"),
                              (json_t *)(uintptr_t)object);
    json_decref(nodes);
    return code;
}

/* A name without data in the period is no mistake if the object exists. */
static int require_object(const struct ctl *ctl, const char *name)
{
    json_t *status;
    int code = ctl_get_about(ctl, name, &status);
    if (code == CTL_OK && json_find(json_object_get(status, "services"), "name", name) == NULL &&
        json_find(json_object_get(status, "nodes"), "name", name) == NULL) {
        out_error("there is no service, site or host '%s'; 'ephorctl availability' lists them",
                  name);
        code = CTL_FAILED;
    }
    json_decref(status);
    return code;
}

int show_availability(const struct ctl *ctl)
{
    char path[1024], name[512], period[128];
    json_t *availability;
    text_format(path, sizeof(path), "/api/v1/availability?period=%s&service=%s",
                ctl_encode(period, sizeof(period), ctl->period == NULL ? "30d" : ctl->period),
                ctl_encode(name, sizeof(name), ctl->operand_count > 0 ? ctl->operands[0] : ""));
    int code = ask(ctl, path, "", &availability);
    if (code == CTL_OK && ctl->operand_count == 0)
        code = add_nodes(ctl, path, availability);
    const json_t *objects = json_object_get(availability, "objects");
    if (code == CTL_OK && ctl->operand_count > 0 && json_array_size(objects) == 0 &&
        !ctl->is_json && !wants_rows(ctl))
        code = require_object(ctl, ctl->operands[0]);
    if (code != CTL_OK) {
        json_decref(availability);
        return code;
    }
    if (ctl->is_json)
        out_json(availability);
    else if (ctl->wants_html)
        print_html(availability);
    else if (json_array_size(objects) == 0 && !wants_rows(ctl))
        puts("There is no data for that time.");
    else
        table_print_all(ctl, wants_rows(ctl) ? sheet_columns : columns, objects);
    json_decref(availability);
    return CTL_OK;
}
