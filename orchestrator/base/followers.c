#include "orchestrator/base/followers.h"

#include "orchestrator/base/text.h"

#include <string.h>

/* ---------------------------------------------------------------- reading */

/* Finds the next word that begins with the key, and advances the text behind it. */
static bool next_value(const char **text, const char *key, char value[FOLLOWER_SIZE])
{
    static const char blanks[] = " \t\r\n";
    size_t skipped = strlen(key);
    while (**text != '\0') {
        const char *word = *text + strspn(*text, blanks);
        size_t size = strcspn(word, blanks);
        *text = word + size;
        if (size > skipped && text_starts_with(word, key)) {
            text_sanitize(value, FOLLOWER_SIZE, word + skipped, size - skipped);
            return true;
        }
    }
    return false;
}

static bool find_value(const char *text, const char *key, char value[FOLLOWER_SIZE])
{
    return next_value(&text, key, value);
}

static const struct follower *find_follower(const struct follower *list, size_t count,
                                            const char *text)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(list[i].text, text) == 0)
            return &list[i];
    return NULL;
}

/* A server lists a broken connection until its timeout, next to the one that has replaced it. Equal
 * followers therefore count as one. */
static void read_list(struct followers *m, const char *text)
{
    struct follower before[FOLLOWERS_MAX], new = {.unexplained = 0};
    size_t count = m->count;
    memcpy(before, m->list, count * sizeof(before[0]));
    m->count = 0;
    while (m->count < FOLLOWERS_MAX && next_value(&text, "follower=", new.text)) {
        const struct follower *known = find_follower(before, count, new.text);
        if (find_follower(m->list, m->count, new.text) == NULL)
            m->list[m->count++] = known != NULL ? *known : new;
    }
}

/* Each value stands between two blanks. Returns false if some do not fit. */
static bool read_values(char values[FOLLOWER_ADDRESSES_SIZE], const char *text, const char *key)
{
    char value[FOLLOWER_SIZE];
    values[0] = '\0';
    for (size_t used = 0; next_value(&text, key, value); used += strlen(values + used))
        if (!text_format(values + used, FOLLOWER_ADDRESSES_SIZE - used, " %s ", value))
            return false;
    return true;
}

void followers_read(struct followers *member, const char *output, bool is_primary)
{
    char session[FOLLOWER_SIZE] = "";
    member->has_answered = output != NULL;
    member->is_primary = member->has_answered && is_primary;
    if (output == NULL)
        return;
    const char *text = output + strcspn(output, "\n");
    read_list(member, text);
    read_values(member->addresses, text, "address=");
    read_values(member->absent, text, "absent=");
    if (!read_values(member->listed, text, "listed="))
        member->listed[0] = '\0';
    member->is_described = find_value(text, "name=", member->name) || member->addresses[0] != '\0';
    find_value(text, "session=", session);
    if (strcmp(session, member->session) != 0) {
        member->is_session_proven = member->is_session_missed = false;
        text_copy(member->former_namesake, FOLLOWER_SIZE, member->namesake);
        member->namesake[0] = '\0';
    }
    text_copy(member->session, sizeof(member->session), session);
}

/* ---------------------------------------------------------------- who is behind a follower? */

static bool has_name(const struct followers *m, const struct follower *f)
{
    size_t size = strcspn(f->text, "@");
    return strlen(m->name) == size && strncmp(m->name, f->text, size) == 0;
}

static bool has_address(const struct followers *m, const struct follower *f)
{
    char word[FOLLOWER_SIZE + 2];
    const char *at = strchr(f->text, '@');
    return at != NULL && text_format(word, sizeof(word), " %s ", at + 1) &&
           strstr(m->addresses, word) != NULL;
}

/* Returns whether the server lists this member. */
static bool prove(struct followers *server, const struct followers *m)
{
    bool is_listed = false;
    for (struct follower *f = server->list; f < server->list + server->count; f++)
        if (server != m && has_name(m, f) && (has_address(m, f) || strchr(f->text, '@') == NULL))
            is_listed = f->is_proven = true;
    return is_listed;
}

/* One miss may be a session that began after the primary was read. A session that was proven once
 * has merely been given up by its source. */
static void review_session(struct followers *m, struct followers *const members[], size_t count)
{
    bool has_primary = false;
    if (!m->has_answered || m->session[0] == '\0')
        return;
    for (size_t i = 0; i < count; i++) {
        m->is_session_proven |= members[i]->has_answered && prove(members[i], m);
        has_primary |= members[i]->is_primary;
    }
    if (m->is_session_proven)
        m->is_translated = false;
    else if (has_primary && m->is_session_missed)
        m->is_translated = true;
    m->is_session_missed |= has_primary;
}

enum resemblance { BY_ADDRESS, BY_NAME, BY_IGNORANCE, RESEMBLANCES };

static bool resembles(const struct followers *m, const struct follower *f, enum resemblance how)
{
    if (m->has_answered && m->is_session_proven) /* Its only session is known, and is another. */
        return false;
    if (how == BY_ADDRESS)
        return has_address(m, f);
    return how == BY_NAME ? m->is_translated && has_name(m, f) : !m->is_described;
}

/* It prefers the least suspect follower, so that the blame stays with the same one. */
static bool explain_one(struct followers *primary, struct followers *m, enum resemblance how)
{
    struct follower *best = NULL;
    for (struct follower *f = primary->list; f < primary->list + primary->count; f++)
        if (!f->is_explained && resembles(m, f, how) &&
            (best == NULL || f->unexplained < best->unexplained))
            best = f;
    if (best == NULL)
        return false;
    if (how == BY_NAME && m->session[0] != '\0')
        text_copy(m->namesake, FOLLOWER_SIZE, best->text);
    best->is_explained = true;
    return true;
}

/* A member behind several proxies may return from another address, while the primary still lists
 * its broken connection. */
static void prove_former_session(struct followers *primary, struct followers *m)
{
    for (struct follower *f = primary->list; f < primary->list + primary->count; f++)
        f->is_proven |= strcmp(f->text, m->former_namesake) == 0;
    m->former_namesake[0] = '\0';
}

static bool may_be_explained_later(const struct follower *f, const struct followers *primary,
                                   struct followers *const members[], size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (members[i] != primary && (!members[i]->is_taken || has_address(members[i], f)))
            return true;
    return false;
}

static void judge_primary(struct followers *primary, struct followers *const members[],
                          size_t count)
{
    struct follower *end = primary->list + primary->count;
    for (size_t i = 0; i < count; i++) {
        prove_former_session(primary, members[i]);
        members[i]->is_taken = members[i] == primary || prove(primary, members[i]);
    }
    for (struct follower *f = primary->list; f < end; f++)
        f->is_explained = f->is_proven;
    for (enum resemblance how = BY_ADDRESS; how < RESEMBLANCES; how++)
        for (size_t i = 0; i < count; i++)
            members[i]->is_taken = members[i]->is_taken || explain_one(primary, members[i], how);
    for (struct follower *f = primary->list; f < end; f++) {
        if (f->is_explained)
            f->unexplained = 0;
        else if (!may_be_explained_later(f, primary, members, count))
            f->unexplained = FOLLOWER_ROUNDS;
        else if (f->unexplained < FOLLOWER_ROUNDS)
            f->unexplained++;
    }
}

void followers_judge(struct followers *const members[], size_t count)
{
    for (size_t i = 0; i < count; i++)
        review_session(members[i], members, count);
    for (size_t i = 0; i < count; i++)
        if (members[i]->is_primary)
            judge_primary(members[i], members, count);
}

const char *followers_find_outsider(const struct followers *member)
{
    for (size_t i = 0; member->is_primary && i < member->count; i++)
        if (member->list[i].unexplained == FOLLOWER_ROUNDS)
            return member->list[i].text;
    return NULL;
}

/* ---------------------------------------------------------------- who may confirm? */

static bool is_named_in(const char *names, const struct followers *m)
{
    char word[FOLLOWER_SIZE + 2];
    return m->name[0] != '\0' && text_format(word, sizeof(word), " %s ", m->name) &&
           strcasestr(names, word) != NULL;
}

/* A member that has never answered has no known name, so each listed one must be another's. */
bool followers_exclude(const struct followers *primary, const struct followers *member,
                       struct followers *const members[], size_t count)
{
    char name[FOLLOWER_SIZE];
    if (!primary->is_primary || primary == member || primary->listed[0] == '\0' ||
        is_named_in(primary->listed, member))
        return false;
    for (const char *rest = primary->listed; next_value(&rest, "", name);) {
        bool is_taken = false;
        for (size_t i = 0; i < count; i++)
            is_taken |= members[i] != primary && strcasecmp(members[i]->name, name) == 0;
        if (!is_taken)
            return false;
    }
    return true;
}

bool followers_suspend(const struct followers *primary, const struct followers *member)
{
    return primary->is_primary && primary != member && is_named_in(primary->absent, member);
}

void followers_forget_proofs(struct followers *member)
{
    for (size_t i = 0; i < member->count; i++)
        member->list[i].is_proven = false;
}
