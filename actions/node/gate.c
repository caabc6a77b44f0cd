/* The lines "address" and "port" of the gate's file; gate.sh has the syntax. */
#include "actions/node/system.h"

#include "actions/node/holder_ports.h"
#include "orchestrator/base/lease_name.h"
#include "orchestrator/base/text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { READ_EVERY_MS = 1000, WORDS = 3 };

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Returns the text behind the word; NULL: a quote is not closed, or the word is too long. */
static const char *take_word(const char *at, char word[ADDRESS_SIZE])
{
    size_t size = 0;
    for (char quote = '\0'; quote != '\0' || strchr(" \t\n", *at) == NULL; at++) {
        if (*at == '\0' || size + 1 == ADDRESS_SIZE)
            return NULL;
        if (quote == '\0' && (*at == '"' || *at == '\''))
            quote = *at;
        else if (*at == quote)
            quote = '\0';
        else
            word[size++] = *at;
    }
    word[size] = '\0';
    return at;
}

static void read_line(struct system *system, const char *at)
{
    char words[WORDS][ADDRESS_SIZE], allowed[HOLDER_WORD_SIZE] = "";
    int count = 0;
    while (at != NULL && strchr("#\n", at[strspn(at, " \t")]) == NULL)
        at = count == WORDS ? NULL : take_word(at + strspn(at, " \t"), words[count++]);
    bool is_address = at != NULL && count == 3 && strcmp(words[0], "address") == 0;
    bool is_port = at != NULL && count == 2 && strcmp(words[0], "port") == 0;
    if ((is_address && text_format(allowed, sizeof(allowed), "%s@%s", words[1], words[2])) ||
        (is_port && text_format(allowed, sizeof(allowed), "port %s", words[1])))
        buf_append(&system->gate.words, allowed, sizeof(allowed));
}

static const char *read_file(struct system *system)
{
    struct stat about;
    char *line = NULL;
    size_t size = 0;
    FILE *file = fopen(system->gate.path, "re");
    if (file == NULL)
        return "is missing; 'ephorctl config gate NODE' prints one";
    bool is_safe = fstat(fileno(file), &about) == 0 && S_ISREG(about.st_mode) &&
                   about.st_uid == system->gate.owner && (about.st_mode & (S_IWGRP | S_IWOTH)) == 0;
    while (is_safe && getline(&line, &size, file) >= 0)
        read_line(system, line);
    free(line);
    fclose(file);
    return is_safe ? "" : "must belong to root, and be writable by nobody else";
}

/* A change applies to the very next line. Reading again after a while covers a second change within
 * one tick of the file system's clock. */
static bool is_stale(struct system *system)
{
    struct stat about = {.st_size = 0};
    const struct stat *known = &system->gate.about;
    bool is_same = stat(system->gate.path, &about) == 0 && about.st_ino == known->st_ino &&
                   about.st_size == known->st_size &&
                   about.st_ctim.tv_sec == known->st_ctim.tv_sec &&
                   about.st_ctim.tv_nsec == known->st_ctim.tv_nsec;
    system->gate.about = about;
    return !is_same || system->holder.now_ms - system->gate.read_ms >= READ_EVERY_MS;
}

static void refresh(struct system *system)
{
    struct holder *holder = &system->holder;
    struct buf *words = &system->gate.words;
    if (!is_stale(system))
        return;
    system->gate.read_ms = holder->now_ms;
    buf_clear(words);
    text_copy(holder->gate_problem, sizeof(holder->gate_problem), read_file(system));
    if (words->size > 0)
        qsort(words->data, words->size / HOLDER_WORD_SIZE, HOLDER_WORD_SIZE, by_text);
}

static bool allows(const struct system *system, const char *word)
{
    const struct buf *words = &system->gate.words;
    return words->size > 0 && bsearch(word, words->data, words->size / HOLDER_WORD_SIZE,
                                      HOLDER_WORD_SIZE, by_text) != NULL;
}

void gate_judge_leases(struct system *system)
{
    if (system->gate.path == NULL)
        return;
    refresh(system);
    FOR_EACH_LEASE (&system->holder, lease) {
        char anywhere[HOLDER_WORD_SIZE];
        text_format(anywhere, sizeof(anywhere), "%.*s@" INTERFACE_AUTO,
                    (int)strcspn(lease->word, "@"), lease->word);
        lease->is_forbidden = !allows(system, lease->word) && !allows(system, anywhere);
    }
}

static void judge_port(const struct system *system, struct port_group *group, uint16_t port)
{
    char word[HOLDER_WORD_SIZE];
    text_format(word, sizeof(word), "port %u", port);
    if (group->forbidden == 0 && !allows(system, word))
        group->forbidden = port;
}

void gate_judge_ports(struct system *system)
{
    if (system->gate.path == NULL)
        return;
    refresh(system);
    FOR_EACH_PORT_GROUP (system->holder.ports, group) {
        group->forbidden = 0;
        for (int i = 0; i < group->port_count; i++)
            judge_port(system, group, group->ports[i]);
        if (group->probe != 0)
            judge_port(system, group, group->target);
    }
}
