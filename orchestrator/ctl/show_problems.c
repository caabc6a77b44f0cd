/* The problems in ephorctl status: each cause with its consequences, and what to do first. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"

#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum {
    BRIEF_GROUPS = 7, /* with the other lines of a brief status: 24 at most */
    BRIEF_KINDS = 3,
    STATE_COLUMNS = 12, /* a shape, the longest state, and blanks */
    WIDTH_MIN = 80,
    TEXT_MAX = 1024
};

static size_t screen_width(void)
{
    struct winsize size;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col < WIDTH_MIN ? WIDTH_MIN
           : size.ws_col < TEXT_MAX                                                ? size.ws_col
                                                                                   : TEXT_MAX;
}

/* Whole words only, so that no name or address is cut into another one. */
static void print_within(const char *text, size_t columns)
{
    char cut[TEXT_MAX];
    text_copy_words(cut, columns < sizeof(cut) ? columns + 1 : sizeof(cut), text);
    out_text(cut);
}

static bool is_consequence(const json_t *problem)
{
    return json_is_string(json_object_get(problem, "cause"));
}

static const char *handled_note(const json_t *problem)
{
    if (json_flag(problem, "handled") && !json_flag(problem, "group_handled") &&
        !is_consequence(problem))
        return " (has new consequences)";
    return json_flag(problem, "downtime")       ? " (in downtime)"
           : json_flag(problem, "acknowledged") ? " (acknowledged)"
           : json_flag(problem, "handled")      ? " (in maintenance)"
                                                : "";
}

/* ---------------------------------------------------------------- one problem */

static void print_whole(const struct ctl *ctl, const json_t *problem)
{
    const char *kind = json_text(json_object_get(problem, "diagnosis"), "kind");
    char clock[32];
    fputs(is_consequence(problem) ? "    " : "", stdout);
    out_state(ctl, json_text(problem, "state"));
    fputs("  ", stdout);
    out_text(json_text(problem, "object"));
    fputs(": ", stdout);
    out_text(json_text(problem, "text"));
    if (json_is_string(json_object_get(problem, "since")))
        printf(", since %s", out_clock(json_object_get(problem, "since"), clock));
    if (kind[0] != '\0')
        printf(" [%s]", kind);
    puts(handled_note(problem));
}

/* A cause in one line, with the number of its consequences. */
static void print_brief(const struct ctl *ctl, const json_t *problem)
{
    const char *state = json_text(problem, "group_state");
    char text[TEXT_MAX], end[64] = "";
    if (json_number(problem, "consequences") > 0)
        text_format(end, sizeof(end), " (+%lld)", json_number(problem, "consequences"));
    text_format(end + strlen(end), sizeof(end) - strlen(end), "%s", handled_note(problem));
    text_format_words(text, sizeof(text), "%s: %s", json_text(problem, "object"),
                      json_text(problem, "text"));
    size_t room = screen_width() - STATE_COLUMNS - strlen(end);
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
    return on != NULL || strchr(name, '/') != NULL ||
           json_find(json_object_get(status, "services"), "name", name) != NULL ||
           json_find(json_object_get(status, "nodes"), "name", name) != NULL;
}

/* For the worst problem that is not handled and has one. */
static void print_next_step(const json_t *status, bool is_brief)
{
    const json_t *problem;
    char name[TEXT_MAX];
    size_t i;
    json_array_foreach(json_object_get(status, "problems"), i, problem)
    {
        const json_t *diagnosis = json_object_get(problem, "diagnosis");
        const char *next = json_text(diagnosis, "next");
        bool has_subject = find_subject(status, problem, name);
        if (handled_note(problem)[0] != '\0' || (!has_subject && next[0] == '\0'))
            continue;
        if (!has_subject && !is_brief) {
            out_text(json_text(diagnosis, "evidence"));
            putchar('\n');
        }
        if (next[0] != '\0') {
            fputs("What to do: ", stdout);
            print_within(next, is_brief && has_subject ? 2 * WIDTH_MIN - 12 : TEXT_MAX);
            putchar('\n');
        }
        if (has_subject) {
            fputs("Why, and what to do: ephorctl why ", stdout);
            out_text(name);
            putchar('\n');
        }
        return;
    }
}

/* ---------------------------------------------------------------- all */

/* What most of the failing services have in common. */
static void print_kinds(const json_t *kinds)
{
    const json_t *kind, *example;
    char line[TEXT_MAX];
    size_t k;
    puts("Services that are not ok, by cause:");
    for (size_t i = 0; i < BRIEF_KINDS && (kind = json_array_get(kinds, i)) != NULL; i++) {
        long long services = json_number(kind, "services");
        text_format(line, sizeof(line), "%7lld  %s (%s): ", services, json_text(kind, "cause"),
                    json_text(kind, "help"));
        json_array_foreach(json_object_get(kind, "examples"), k, example)
            text_format(line + strlen(line), sizeof(line) - strlen(line), "%s%s", k > 0 ? ", " : "",
                        json_string_value(example));
        if (services > (long long)k)
            text_copy(line + strlen(line), sizeof(line) - strlen(line), ", ...");
        print_within(line, screen_width());
        putchar('\n');
    }
}

void print_problems(const struct ctl *ctl, const json_t *status, bool is_brief)
{
    const json_t *problems = json_object_get(status, "problems"), *problem;
    const json_t *summary = json_object_get(status, "summary");
    long long shown = 0, total = json_number(summary, "problems");
    size_t i, lines = 0;
    json_array_foreach(problems, i, problem)
    {
        if (is_brief && (is_consequence(problem) || lines++ >= BRIEF_GROUPS))
            continue;
        (is_brief ? print_brief : print_whole)(ctl, problem);
        shown += 1 + (is_brief ? json_number(problem, "consequences") : 0);
    }
    if (shown < total)
        printf("and %lld more problems%s\n", total - shown,
               is_brief ? "; 'ephorctl status -o wide' lists them" : "");
    print_next_step(status, is_brief);
    if (json_array_size(problems) > 0)
        putchar('\n');
    if (is_brief && shown < total && json_array_size(json_object_get(summary, "causes")) > 0)
        print_kinds(json_object_get(summary, "causes"));
}
