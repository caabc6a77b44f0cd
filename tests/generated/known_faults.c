#include "tests/generated/known_faults.h"

#include "orchestrator/base/text.h"

#include <stdlib.h>
#include <string.h>

enum { LINE_MAX_SIZE = 400 };

/* "    INVARIANT breach CIRCUMSTANCE... | PROGRAM SEED" */
static bool parse_row(struct gen_known_fault *row, char *line)
{
    char *save = NULL, *example = strstr(line, " | ");
    int64_t seed;
    if (example == NULL)
        return false;
    *example = '\0';
    const char *program = strtok_r(example + strlen(" | "), " ", &save);
    const char *number = program == NULL ? NULL : strtok_r(NULL, "", &save);
    const char *invariant = strtok_r(line, " ", &save);
    const char *breach = invariant == NULL ? NULL : strtok_r(NULL, " ", &save);
    if (number == NULL || breach == NULL || !text_parse_int(number, 1, INT64_MAX, &seed) ||
        (strcmp(program, "core") != 0 && strcmp(program, "whole") != 0))
        return false;
    row->seed = (uint64_t)seed;
    text_format(row->kind, sizeof(row->kind), "%s %s", invariant, breach);
    text_format(row->program, sizeof(row->program), "generated_%s", program);
    text_copy(row->circumstances, sizeof(row->circumstances), save);
    return true;
}

int gen_known_faults_parse(struct gen_known_faults *known, const char *text)
{
    char name[GEN_KIND_SIZE] = "", line[LINE_MAX_SIZE];
    known->count = 0;
    for (int number = 1; *text != '\0'; number++) {
        size_t size = strcspn(text, "\n");
        if (!text_format(line, sizeof(line), "%.*s", (int)size, text))
            return number;
        text += size + (text[size] == '\n');
        char first = line[strspn(line, " \t\r")];
        if (first == '#' || first == '\0')
            continue;
        if (line[0] != ' ') {
            text_copy(name, sizeof(name), line);
            continue;
        }
        struct gen_known_fault *row = &known->rows[known->count];
        if (name[0] == '\0' || known->count == GEN_KNOWN_MAX || !parse_row(row, line))
            return number;
        memcpy(row->name, name, sizeof(name));
        row->line = number;
        known->count++;
    }
    return 0;
}

/* A condition is a word, or several with "/" between them, of which one has to be there. */
static bool is_met(char *condition, const char *circumstances)
{
    char *save = NULL, blanked[GEN_KIND_SIZE + 2];
    bool is_negated = condition[0] == '!', is_there = false;
    for (const char *word = strtok_r(condition + is_negated, "/", &save); word != NULL;
         word = strtok_r(NULL, "/", &save)) {
        text_format(blanked, sizeof(blanked), " %s ", word);
        is_there |= strstr(circumstances, blanked) != NULL;
    }
    return is_there != is_negated;
}

int32_t gen_known_faults_find(const struct gen_known_faults *known,
                              const struct gen_finding *finding)
{
    for (int32_t i = 0; i < known->count; i++) {
        char conditions[GEN_TEXT_SIZE], *save = NULL;
        bool matches = strcmp(known->rows[i].kind, finding->kind) == 0;
        memcpy(conditions, known->rows[i].circumstances, sizeof(conditions));
        for (char *condition = strtok_r(conditions, " ", &save); matches && condition != NULL;
             condition = strtok_r(NULL, " ", &save))
            matches = is_met(condition, finding->circumstances);
        if (matches)
            return i;
    }
    return GEN_NONE;
}
