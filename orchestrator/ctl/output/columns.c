/* What is said of services, members, nodes, addresses and checks in a line. */
#include "orchestrator/ctl/output/columns.h"

#include "orchestrator/base/text.h"
#include "orchestrator/core/words.h"
#include "orchestrator/ctl/output/problems.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---------------------------------------------------------------- services and their members */

static bool is_member(const json_t *row)
{
    return json_object_get(row, "node") != NULL;
}

static void cell_service(struct cell *cell)
{
    cell->value = json_text(cell->row, is_member(cell->row) ? "node" : "name");
}

const char *member_state(const json_t *member)
{
    return json_flag(member, "idle") ? "stopped" : json_text(member, "state");
}

const char *service_state(const json_t *service)
{
    const char *stage = json_text(json_object_get(service, "stop"), "stage");
    bool is_stopped =
        strcmp(stage, "stopped") == 0 || json_text(service, "stopped_with")[0] != '\0';
    return is_stopped ? "stopped" : json_text(service, "state");
}

static void cell_serving(struct cell *cell)
{
    const char *state = is_member(cell->row) ? member_state(cell->row) : service_state(cell->row);
    cell_state(cell);
    if (cell->is_raw || strcmp(state, "stopped") != 0)
        return;
    cell->value = out_state_word("stopped");
    cell->colour = out_state_colour("stopped");
}

static const char *part_of(const json_t *member)
{
    const char *membership = json_text(member, "membership");
    if (membership[0] != '\0' && strcmp(membership, "serving") != 0)
        return membership;
    if (json_flag(member, "active"))
        return "active";
    if (!json_flag(member, "fit") && !json_flag(member, "secondary"))
        return "not fit";
    return json_text(member, "unready_reason")[0] != '\0' ? "not ready" : "standby";
}

static void cell_active(struct cell *cell)
{
    const char *active = json_text(cell->row, "active");
    cell->value = is_member(cell->row)                ? part_of(cell->row)
                  : active[0] != '\0' || cell->is_raw ? active
                                                      : "none";
}

/* Who holds an address is only told where that is not as it should be. */
static void cell_addresses(struct cell *cell)
{
    FOR_EACH_JSON (vip, json_object_get(cell->row, "vips")) {
        char item[256];
        const char *holder = json_text(vip, "holder"), *phase = json_text(vip, "phase");
        if (cell->is_raw) {
            cell_append(cell, " ", json_text(vip, "address"));
            continue;
        }
        bool is_settled = !cell->is_wide && strcmp(phase, "held") == 0 &&
                          text_has_word(json_text(cell->row, "active"), holder);
        text_format(item, sizeof(item), "%s%s%s%s%s", json_text(vip, "address"),
                    is_settled ? "" : " ", is_settled ? "" : phase,
                    is_settled || holder[0] == '\0' ? "" : " by ", is_settled ? "" : holder);
        cell_append(cell, ", ", item);
    }
}

static void cell_service_note(struct cell *cell)
{
    const json_t *row = cell->row;
    const char *phase = json_text(row, "phase"), *step = json_text(row, "step");
    const char *unready = json_text(row, "unready_reason");
    if (json_object_get(row, "stop") != NULL)
        cell->value = json_text(json_object_get(row, "stop"), "text");
    else if (!is_member(row))
        cell->value = strcmp(phase, "steady") != 0 ? phase : json_text(row, "reason");
    else if (strcmp(step, "idle") != 0)
        cell->value = step;
    else if (json_flag(row, "secondary"))
        cell->value = unready[0] != '\0' ? unready : "a working secondary";
    else if (!json_flag(row, "fit") && !json_flag(row, "active"))
        cell->value = json_text(row, "unfit_reason");
    else
        cell->value = unready[0] != '\0' ? unready : json_text(row, "text");
}

const struct column service_columns[] = {TERMINAL_COLUMNS(SERVICE_COLUMNS)};

/* ---------------------------------------------------------------- nodes */

static bool is_seen_only(const json_t *node)
{
    return strcmp(json_text(node, "transport"), "none") == 0;
}

static void cell_reach(struct cell *cell)
{
    const json_t *reachable = json_object_get(cell->row, "reachable");
    cell->value = is_seen_only(cell->row)    ? "-"
                  : json_is_true(reachable)  ? "yes"
                  : json_is_false(reachable) ? "no"
                                             : "not yet";
    if (json_is_false(reachable) && !is_seen_only(cell->row))
        cell->colour = COLOUR_RED;
}

static void describe_maintenance(const json_t *node, char note[CELL_SIZE])
{
    const json_t *until = json_object_get(node, "maintenance_until");
    const char *reason = json_text(node, "maintenance_reason");
    char clock[32];
    text_format(note, CELL_SIZE, "maintenance by %s%s%s%s%s", json_text(node, "maintenance_author"),
                json_is_string(until) ? " until " : "",
                json_is_string(until) ? out_clock(until, clock) : "", reason[0] != '\0' ? ": " : "",
                reason);
}

/* Releases up to 0.3.0 only append the note to the channel. */
static const char *find_channel_note(const json_t *node)
{
    if (json_object_get(node, "channel_note") != NULL)
        return json_text(node, "channel_note");
    const char *separator = strstr(json_text(node, "channel"), "; ");
    return separator == NULL ? "" : separator + 2;
}

static void cell_node_note(struct cell *cell)
{
    const char *channel = json_text(cell->row, "channel"), *note = find_channel_note(cell->row);
    if (json_flag(cell->row, "maintenance"))
        describe_maintenance(cell->row, cell->text);
    else if (note[0] != '\0')
        cell->value = note;
    else if (!json_flag(cell->row, "reachable") && !is_seen_only(cell->row))
        cell->value = channel;
    else if (!cell->is_raw && !cell->is_wide &&
             strcmp(json_text(cell->row, "lease_program"), "ephor-node") == 0)
        cell->value = "with ephor-node";
}

static void cell_rtt(struct cell *cell)
{
    int64_t rtt_us = json_integer_value(json_object_get(cell->row, "rtt_us"));
    if (rtt_us > 0)
        text_format(cell->text, CELL_SIZE, "%.1f%s", (double)rtt_us / 1000.0,
                    cell->is_raw ? "" : " ms");
}

static void cell_holding(struct cell *cell)
{
    FOR_EACH_JSON (address, json_object_get(cell->row, "holding")) {
        if (json_is_string(address))
            cell_append(cell, ", ", json_string_value(address));
    }
}

const struct column node_columns[] = {TERMINAL_COLUMNS(NODE_COLUMNS)};

/* ---------------------------------------------------------------- addresses */

static void cell_phase(struct cell *cell)
{
    cell_text(cell);
    cell->colour = strcmp(cell->value, "held") == 0 || strcmp(cell->value, "unused") == 0
                       ? COLOUR_GREEN
                   : strcmp(cell->value, "lost") == 0 ? COLOUR_RED
                                                      : COLOUR_YELLOW;
}

const struct column vip_columns[] = {TERMINAL_COLUMNS(VIP_COLUMNS)};

/* ---------------------------------------------------------------- checks */

static void cell_diagnosis(struct cell *cell)
{
    cell->value = json_text(json_object_get(cell->row, "diagnosis"), "kind");
    if (!cell->is_raw)
        cell->value = diagnosis_label_of(cell->value);
}

const struct column check_columns[] = {TERMINAL_COLUMNS(CHECK_COLUMNS)};

/* ---------------------------------------------------------------- problems */

/* A consequence is indented, and a cause has the number of its consequences. */
static void cell_problem_name(struct cell *cell)
{
    const char *object = json_text(cell->row, "object");
    long long count = json_number(cell->row, "consequences");
    if (count > 0)
        text_format(cell->text, CELL_SIZE, "%s (+%lld)", object, count);
    else
        text_format(cell->text, CELL_SIZE, "%s%s", problem_is_consequence(cell->row) ? "  " : "",
                    object);
}

static void cell_problem_state(struct cell *cell)
{
    if (json_number(cell->row, "consequences") > 0)
        cell->key = "group_state";
    cell_state(cell);
}

/* The note comes first, because the end of the text may be cut off. */
static void cell_problem(struct cell *cell)
{
    const char *note = problem_handled_note(cell->row);
    text_format(cell->text, CELL_SIZE, "%s%s%s", note + strspn(note, " "),
                note[0] != '\0' ? " " : "", json_text(cell->row, "text"));
}

const struct column problem_columns[] = {
    {"PROBLEM", "", cell_problem_name, 0},
    {"STATE", "state", cell_problem_state, 0},
    {"TEXT", "", cell_problem, COLUMN_CUT},
    {0},
};

/* ---------------------------------------------------------------- order */

enum { RANKS = 4 };

const char *row_state(const json_t *row)
{
    return json_text(row, json_object_get(row, "state") != NULL ? "state" : "phase");
}

static int rank_of(const json_t *row)
{
    static const struct {
        const char *state;
        int rank;
    } ranks[] = {{"critical", 0}, {"lost", 0},    {"unknown", 1},   {"free", 1},
                 {"warning", 2},  {"granted", 2}, {"releasing", 2}, {"ok", 3}};
    const char *state = row_state(row);
    for (size_t i = 0; i < sizeof(ranks) / sizeof(ranks[0]); i++) {
        if (strcmp(ranks[i].state, state) == 0)
            return ranks[i].rank;
    }
    return RANKS - 1;
}

bool row_is_well(const json_t *row)
{
    return rank_of(row) == RANKS - 1;
}

const json_t **worst_first(const json_t *array)
{
    size_t count = json_array_size(array), used = 0;
    const json_t **rows = count == 0 ? NULL : calloc(count, sizeof(json_t *));
    for (int rank = 0; rows != NULL && rank < RANKS; rank++) {
        for (size_t i = 0; i < count; i++) {
            if (rank_of(json_array_get(array, i)) == rank)
                rows[used++] = json_array_get(array, i);
        }
    }
    return rows;
}
