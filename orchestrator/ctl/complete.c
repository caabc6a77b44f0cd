/* ephorctl complete: what may come next on a command line, for the completion of shells. It reads
 * the same tables as everything else: of a synopsis the words in capitals say what an argument is.
 */
#include "orchestrator/ctl/complete.h"

#include "orchestrator/base/text.h"

#include <ctype.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 256, WORD_SIZE = 512, ASK_MS = 1000 };

struct line {
    struct ctl *ctl;
    char *words[WORDS_MAX + 2]; /* argv of ephorctl up to the word that is written now */
    char joined[WORDS_MAX + 1][WORD_SIZE];
    int count;
    char head[WORD_SIZE];                /* of that word, what stays: "--to=" */
    const char *typed;                   /* the rest of it */
    char option[WORD_SIZE];              /* which it is the argument of; "" = none */
    const char *synopsis;                /* of the command or of its verb */
    const struct subcommand *subcommand; /* NULL: none yet */
};

/* ---------------------------------------------------------------- suggestions */

/* What a shell would not take as it is would have to be quoted, and is nothing to be typed. */
static void suggest(const struct line *line, const char *name, const char *help)
{
    if (!text_starts_with(name, line->typed) || name[0] == '\0')
        return;
    for (const char *s = name; *s != '\0'; s++) {
        if (!isascii((unsigned char)*s) ||
            (!isalnum((unsigned char)*s) && strchr("-_./@:+", *s) == NULL))
            return;
    }
    printf("%s%s", line->head, name);
    if (help[0] != '\0') {
        putchar('\t');
        out_text(help);
    }
    putchar('\n');
}

static void suggest_list(const struct line *line, const char *list)
{
    char names[WORD_SIZE], *rest = NULL;
    text_copy(names, sizeof(names), list);
    for (char *name = strtok_r(names, ", ", &rest); name != NULL;
         name = strtok_r(NULL, ", ", &rest))
        suggest(line, name, "");
}

static json_t *ask(const struct line *line, const char *path)
{
    struct errbuf e;
    return ctl_ask(line->ctl, path, ASK_MS, &e);
}

static void suggest_names(const struct line *line, const json_t *array, const char *key)
{
    FOR_EACH_JSON (element, array)
        suggest(line, json_text(element, key), json_text(element, "state"));
}

static void suggest_vips(const struct line *line, const json_t *status)
{
    FOR_EACH_JSON (service, json_object_get(status, "services"))
        suggest_names(line, json_object_get(service, "vips"), "name");
}

/* Policies that can be brought back. */
static void suggest_policies(const struct line *line)
{
    json_t *config = ask(line, "/api/v1/config");
    FOR_EACH_JSON (policy, json_object_get(config, "history")) {
        char number[32];
        text_format(number, sizeof(number), "%lld", json_number(policy, "number"));
        if (json_flag(policy, "kept") && !json_flag(policy, "in_force"))
            suggest(line, number, json_text(policy, "changes"));
    }
    json_decref(config);
}

/* ---------------------------------------------------------------- kinds of arguments */

/* What only the daemon knows. */
static void suggest_live(const struct line *line, const char *kinds, bool is_of_cluster)
{
    static const char *const live[] = {"SERVICE", "NODE", "CHECK", "VIP", "CONTROLLER", "OBJECT"};
    bool is_any = text_has_word(kinds, "OBJECT"), is_live = is_of_cluster;
    for (size_t i = 0; i < sizeof(live) / sizeof(live[0]); i++)
        is_live = is_live || text_has_word(kinds, live[i]);
    json_t *status = is_live ? ask(line, "/api/v1/status?silences=1") : NULL;
    if (is_any || text_has_word(kinds, "SERVICE"))
        suggest_names(line, json_object_get(status, "services"), "name");
    if (is_any || text_has_word(kinds, "NODE"))
        suggest_names(line, json_object_get(status, "nodes"), "name");
    if (is_any || text_has_word(kinds, "VIP"))
        suggest_vips(line, status);
    if (is_any || text_has_word(kinds, "CHECK"))
        suggest_names(line, json_object_get(status, "checks"), "id");
    if (is_of_cluster || text_has_word(kinds, "CONTROLLER"))
        suggest_names(line, json_object_get(status, "controllers"), "name");
    json_decref(status);
}

/* kinds: "SERVICE|NODE", "FILE", "run", as in a synopsis. */
static void suggest_kinds(const struct line *line, const char *kinds)
{
    const char *command = line->subcommand == NULL ? "" : line->subcommand->name;
    if (text_has_word(kinds, "FILE"))
        puts(":files");
    if (text_has_word(kinds, "DIR"))
        puts(":dirs");
    if (text_has_word(kinds, "FORMAT"))
        suggest_list(line, OUTPUT_FORMATS);
    if (text_has_word(kinds, "STATES"))
        suggest_list(line, "ok,warning,critical,unknown");
    if (text_has_word(kinds, "PHASE"))
        suggest_list(line, "investigating,identified,monitoring");
    if (text_has_word(kinds, "NUMBER") && strcmp(command, "config") == 0)
        suggest_policies(line);
    for (const char *word = kinds; word[0] != '\0'; word += word[0] == '|') {
        size_t size = strcspn(word, "|");
        char literal[WORD_SIZE];
        text_format(literal, sizeof(literal), "%.*s", (int)size, word);
        if (islower((unsigned char)literal[0]))
            suggest(line, literal, "");
        word += size;
    }
    suggest_live(line, kinds, strcmp(command, "cluster") == 0 && text_has_word(kinds, "NAME"));
}

/* ---------------------------------------------------------------- synopses */

struct part {
    char text[WORD_SIZE];          /* without brackets */
    bool is_option, repeats, ends; /* ends: a bracket is closed behind it */
};

/* The next word of a synopsis; false at its end. */
static bool next_part(const char **at, struct part *part)
{
    *at += strspn(*at, " \n");
    size_t size = strcspn(*at, " \n");
    if (size == 0)
        return false;
    size_t skipped = strspn(*at, "[");
    text_format(part->text, sizeof(part->text), "%.*s", (int)(size - skipped), *at + skipped);
    *at += size;
    part->repeats = strstr(part->text, "...") != NULL;
    part->ends = strchr(part->text, ']') != NULL;
    part->is_option = part->text[0] == '-' && part->text[1] != '\0';
    part->text[strcspn(part->text, "[].")] = '\0';
    return true;
}

/* What an option takes; "" if it takes nothing, or that is not said. */
static void option_kinds(const char *synopsis, const char *option, char kinds[WORD_SIZE])
{
    struct part part;
    kinds[0] = '\0';
    while (next_part(&synopsis, &part)) {
        if (strcmp(part.text, option) != 0 || part.ends || !next_part(&synopsis, &part))
            continue;
        text_copy(kinds, WORD_SIZE, part.text);
        return;
    }
}

/* What the operand of that number, from 0 on, is; "" if there is none. */
static void operand_kinds(const char *synopsis, int number, char kinds[WORD_SIZE])
{
    struct part part;
    kinds[0] = '\0';
    while (next_part(&synopsis, &part)) {
        if (part.is_option) {
            const char *rest = synopsis + strspn(synopsis, " \n");
            if (!part.ends && rest[0] != '[' && rest[0] != '|') /* its argument */
                next_part(&synopsis, &part);
        } else if (strcmp(part.text, "|") != 0 && (number-- == 0 || part.repeats)) {
            text_copy(kinds, WORD_SIZE, part.text);
            return;
        }
    }
}

/* ---------------------------------------------------------------- the command line */

static const char *const global_synopsis =
    "[--socket FILE] [-s FILE] [--output FORMAT] [-o FORMAT] [--token-file FILE] [--ca FILE]";

static void suggest_options(const struct line *line)
{
    bool has_verb = line->subcommand != NULL && line->synopsis != line->subcommand->synopsis;
    for (enum option_id id = 0; id < OPTION_COUNT; id++) {
        char name[WORD_SIZE];
        text_format(name, sizeof(name), "--%s", options_name(id));
        bool is_taken = line->subcommand != NULL && line->subcommand->takes[id];
        if (options_is_general(id) ||
            (is_taken && (!has_verb || strstr(line->synopsis, name) != NULL)))
            suggest(line, name, "");
    }
}

/* Shells that take "--to=n1" apart give "--to", "=" and "n1". */
static bool is_glued(const char *last, char **words, int i)
{
    size_t size = strlen(last);
    if (i == 0 || !text_starts_with(last, "--"))
        return false;
    return strcmp(words[i], "=") == 0 || (last[size - 1] == '=' && strcmp(words[i - 1], "=") == 0);
}

static bool take_words(struct line *line, int count, char **words)
{
    if (count < 1 || count > WORDS_MAX)
        return false;
    text_copy(line->joined[0], WORD_SIZE, "ephorctl");
    line->words[line->count++] = line->joined[0];
    for (int i = 0; i < count; i++) {
        char *last = line->words[line->count - 1];
        size_t used = is_glued(last, words, i) ? strlen(last) : 0;
        char *word = used > 0 ? last : line->joined[line->count];
        if (!text_format(word + used, WORD_SIZE - used, "%s", words[i]))
            return false;
        if (used == 0)
            line->words[line->count++] = word;
    }
    return true;
}

/* The word that is written now is none of those before. */
static void take_typed(struct line *line, bool is_split)
{
    char *word = line->words[--line->count], *equals = strchr(word, '=');
    const char *before = line->words[line->count - 1];
    line->words[line->count] = NULL;
    line->typed = word;
    if (text_starts_with(word, "--") && equals != NULL) {
        text_format(line->option, WORD_SIZE, "%.*s", (int)(equals - word), word);
        text_format(line->head, WORD_SIZE, "%.*s", is_split ? 0 : (int)(equals + 1 - word), word);
        line->typed = equals + 1;
    } else if (line->count > 1 && options_need_argument(before)) {
        text_copy(line->option, WORD_SIZE, before);
        line->words[--line->count] = NULL;
    }
}

static void suggest_first_words(const struct line *line)
{
    const struct subcommand *subcommand;
    for (size_t i = 0; (subcommand = subcommand_at(i)) != NULL; i++)
        if (subcommand->group != HELP_UNLISTED)
            suggest(line, subcommand->name, subcommand->help);
}

static void suggest_verbs(const struct line *line)
{
    const char *synopsis;
    for (size_t i = 0; (synopsis = verb_at(line->subcommand->name, i)) != NULL; i++) {
        char name[WORD_SIZE];
        text_format(name, sizeof(name), "%.*s", (int)strcspn(synopsis, " "), synopsis);
        suggest(line, name, "");
    }
}

/* Find the command, and whose synopsis counts: its own, or that of the verb behind it. False: there
 * is no such one. */
static bool find_synopsis(struct line *line, int operand_count, char **operands, bool has_verbs)
{
    const char *synopsis = "";
    for (size_t i = 0; operand_count > 0 && (line->subcommand = subcommand_at(i)) != NULL; i++)
        if (strcmp(line->subcommand->name, operands[0]) == 0)
            break;
    if (line->subcommand != NULL)
        synopsis = line->subcommand->synopsis;
    for (size_t i = 0; has_verbs && operand_count > 1; i++) {
        size_t size = strlen(operands[1]);
        synopsis = verb_at(operands[0], i);
        if (synopsis == NULL || (strncmp(synopsis, operands[1], size) == 0 &&
                                 (synopsis[size] == ' ' || synopsis[size] == '\0')))
            break;
    }
    line->synopsis = synopsis;
    return synopsis != NULL && (operand_count == 0 || line->subcommand != NULL);
}

static void suggest_next(struct line *line, int operand_count, char **operands)
{
    char kinds[WORD_SIZE];
    bool has_verbs = operand_count > 0 && verb_at(operands[0], 0) != NULL;
    if (!find_synopsis(line, operand_count, operands, has_verbs))
        return;
    if (line->option[0] != '\0') {
        option_kinds(global_synopsis, line->option, kinds);
        if (kinds[0] == '\0')
            option_kinds(line->synopsis, line->option, kinds);
        suggest_kinds(line, kinds);
    } else if (line->typed[0] == '-') {
        suggest_options(line);
    } else if (operand_count == 0) {
        suggest_first_words(line);
    } else if (has_verbs && operand_count == 1) {
        suggest_verbs(line);
    } else { /* a synopsis begins with the command or the verb itself */
        operand_kinds(line->synopsis, operand_count - has_verbs, kinds);
        suggest_kinds(line, kinds);
    }
}

static int complete_line(struct line *line, int count, char **words)
{
    bool given[OPTION_COUNT] = {false};
    bool is_split =
        count > 1 && (strcmp(words[count - 1], "=") == 0 || strcmp(words[count - 2], "=") == 0);
    if (freopen("/dev/null", "w", stderr) == NULL || !take_words(line, count, words))
        return CTL_FAILED;
    take_typed(line, is_split);
    if (!options_read(line->ctl, line->count, line->words, given) ||
        !use_server(line->ctl, given[OPTION_SOCKET]))
        return CTL_FAILED;
    suggest_next(line, line->count - optind, line->words + optind);
    return CTL_OK;
}

int complete(struct ctl *ctl, int count, char **words)
{
    struct line *line = calloc(1, sizeof(*line));
    if (line == NULL)
        return CTL_FAILED;
    line->ctl = ctl;
    int code = complete_line(line, count, words);
    free(line);
    return code;
}
