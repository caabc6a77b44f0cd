/* The problems in ephorctl status: each cause with its consequences, and what to do first. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/words.h"
#include "orchestrator/ctl/output/problems.h"

#include <stdio.h>
#include <string.h>

enum {
    BRIEF_KINDS = 3,
    KINDS_FROM = 5,     /* causes; a screen that has room for fewer has none for their kinds */
    STATE_COLUMNS = 12, /* a shape, the longest state, and blanks */
    TEXT_MAX = 1024
};

/* Whole words only, so that no name or address is cut into another one. */
static void print_within(const char *text, size_t columns)
{
    char cut[TEXT_MAX];
    text_copy_words(cut, columns < sizeof(cut) ? columns + 1 : sizeof(cut), text);
    out_text(cut);
}

bool problem_is_consequence(const json_t *problem)
{
    return json_is_string(json_object_get(problem, "cause"));
}

const char *problem_handled_note(const json_t *problem)
{
    if (json_flag(problem, "handled") && !json_flag(problem, "group_handled") &&
        !problem_is_consequence(problem))
        return " (has new consequences)";
    return json_flag(problem, "downtime")       ? " (in downtime)"
           : json_flag(problem, "acknowledged") ? " (acknowledged)"
           : json_flag(problem, "recovering")   ? " (recovering)"
           : json_flag(problem, "tolerated")    ? " (tolerated)"
           : json_flag(problem, "handled")      ? " (in maintenance)"
                                                : "";
}

/* ---------------------------------------------------------------- one problem */

static void print_whole(const struct ctl *ctl, const json_t *problem)
{
    const char *kind = json_text(json_object_get(problem, "diagnosis"), "kind");
    char clock[32];
    fputs(problem_is_consequence(problem) ? "    " : "", stdout);
    out_state(ctl, json_text(problem, "state"));
    fputs("  ", stdout);
    out_text(json_text(problem, "object"));
    fputs(": ", stdout);
    out_text(json_text(problem, "text"));
    if (json_is_string(json_object_get(problem, "since")))
        printf(", since %s", out_clock(json_object_get(problem, "since"), clock));
    if (kind[0] != '\0')
        printf(" [%s]", diagnosis_label_of(kind));
    puts(problem_handled_note(problem));
}

/* The consequences of the cause at this index, in one line. The daemon may list only some. */
static void print_consequences(const json_t *problems, size_t index, size_t columns)
{
    const json_t *cause = json_array_get(problems, index), *problem;
    long long count = json_number(cause, "consequences"), named = 0;
    bool names_new = json_flag(cause, "handled") && !json_flag(cause, "group_handled");
    char line[TEXT_MAX];
    if (count == 0)
        return;
    text_format(line, sizeof(line), "    %lld consequence%s", count, count == 1 ? "" : "s");
    while (problem_is_consequence(problem = json_array_get(problems, ++index))) {
        if (names_new && json_flag(problem, "handled"))
            continue;
        const char *separator = named++ > 0 ? ", " : names_new ? "; new: " : ": ";
        text_format(line + strlen(line), sizeof(line) - strlen(line), "%s%s", separator,
                    json_text(problem, "object"));
    }
    if (named > 0 && named < count && !names_new)
        text_copy(line + strlen(line), sizeof(line) - strlen(line), ", ...");
    print_within(line, columns);
    putchar('\n');
}

/* A cause in one line, with the number of its consequences. */
static void print_brief(const struct ctl *ctl, const json_t *problem, size_t columns)
{
    const char *state = json_text(problem, "group_state");
    char text[TEXT_MAX], end[64] = "";
    if (json_number(problem, "consequences") > 0)
        text_format(end, sizeof(end), " (+%lld)", json_number(problem, "consequences"));
    text_format(end + strlen(end), sizeof(end) - strlen(end), "%s", problem_handled_note(problem));
    text_format_words(text, sizeof(text), "%s: %s", json_text(problem, "object"),
                      json_text(problem, "text"));
    size_t fixed = STATE_COLUMNS + strlen(end), room = columns > fixed ? columns - fixed : 0;
    size_t least = strlen(json_text(problem, "object")) + sizeof(": ...");
    out_state(ctl, state[0] != '\0' ? state : json_text(problem, "state"));
    fputs("  ", stdout);
    print_within(text, room > least ? room : least);
    puts(end);
}

/* ---------------------------------------------------------------- the next step */

/* What 'why' can be asked about; false: it is none of these. */
static bool find_subject(const json_t *status, const json_t *problem, char name[TEXT_MAX])
{
    text_copy(name, TEXT_MAX, json_text(problem, "object"));
    char *on = strstr(name, " on "); /* a member is explained with its service */
    if (on != NULL)
        *on = '\0';
    return on != NULL || strchr(name, '/') != NULL || json_text(problem, "check")[0] != '\0' ||
           json_find(json_object_get(status, "services"), "name", name) != NULL ||
           json_find(json_object_get(status, "nodes"), "name", name) != NULL;
}

/* For the worst problem that is not handled and has one. Unless `columns` is 0, the advice is
 * shortened to about two lines where 'why' can show all of it. */
static void print_next_step(const json_t *status, size_t columns)
{
    static const char label[] = "What to do: ";
    bool is_brief = columns > sizeof(label);
    char name[TEXT_MAX];
    FOR_EACH_JSON (problem, json_object_get(status, "problems")) {
        const json_t *diagnosis = json_object_get(problem, "diagnosis");
        const char *next = json_text(diagnosis, "next");
        bool has_subject = find_subject(status, problem, name);
        if (problem_handled_note(problem)[0] != '\0' || (!has_subject && next[0] == '\0'))
            continue;
        if (!has_subject && !is_brief)
            out_line("%s", json_text(diagnosis, "evidence"));
        if (next[0] != '\0') {
            fputs(label, stdout);
            print_within(next, is_brief && has_subject ? 2 * columns - strlen(label) : TEXT_MAX);
            putchar('\n');
        }
        if (has_subject)
            out_line("Why, and what to do: ephorctl why %s", name);
        return;
    }
}

/* ---------------------------------------------------------------- all */

/* What most of the failing services have in common. */
static void print_kinds(const json_t *kinds, size_t columns)
{
    const json_t *kind, *example;
    char line[TEXT_MAX];
    size_t k;
    puts("Services that are not ok, by cause:");
    for (size_t i = 0; i < BRIEF_KINDS && (kind = json_array_get(kinds, i)) != NULL; i++) {
        long long services = json_number(kind, "services");
        text_format(line, sizeof(line), "%7lld  %s: ", services, json_text(kind, "help"));
        json_array_foreach(json_object_get(kind, "examples"), k, example)
            text_format(line + strlen(line), sizeof(line) - strlen(line), "%s%s", k > 0 ? ", " : "",
                        json_string_value(example));
        if (services > (long long)k)
            text_copy(line + strlen(line), sizeof(line) - strlen(line), ", ...");
        print_within(line, columns);
        putchar('\n');
    }
}

void print_problems(const struct ctl *ctl, const json_t *status)
{
    const json_t *problems = json_object_get(status, "problems"), *problem;
    long long total = json_number(json_object_get(status, "summary"), "problems");
    size_t i;
    json_array_foreach(problems, i, problem) print_whole(ctl, problem);
    if ((long long)i < total)
        printf("and %lld more problems\n", total - (long long)i);
    print_next_step(status, 0);
    if (i > 0)
        putchar('\n');
}

void print_causes(const struct ctl *ctl, const json_t *status, const struct cause_layout *layout)
{
    const json_t *problems = json_object_get(status, "problems"), *problem;
    const json_t *summary = json_object_get(status, "summary");
    const json_t *kinds = json_object_get(summary, "causes");
    long long hidden = json_number(summary, "problems");
    size_t i, shown = 0;
    json_array_foreach(problems, i, problem)
    {
        if (problem_is_consequence(problem) || shown == layout->count)
            continue;
        hidden -= 1 + json_number(problem, "consequences");
        if (shown++ >= layout->complete) {
            print_brief(ctl, problem, layout->columns);
            continue;
        }
        print_whole(ctl, problem);
        print_consequences(problems, i, layout->columns);
    }
    if (hidden > 0)
        printf("and %lld more problem%s; 'ephorctl status -o wide' lists them\n", hidden,
               hidden == 1 ? "" : "s");
    if (layout->is_bare)
        return;
    print_next_step(status, layout->complete > 0 ? 0 : layout->columns);
    if (i > 0)
        putchar('\n');
    if (hidden > 0 && shown >= KINDS_FROM && json_array_size(kinds) > 0)
        print_kinds(kinds, layout->columns);
}
