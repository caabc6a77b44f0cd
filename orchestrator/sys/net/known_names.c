#include "orchestrator/sys/net/known_names.h"

#include "orchestrator/base/sorted.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

enum {
    REVIEW_MS = 5000,
    REVIEWS_PER_ROUND = 120, /* Each name in use is renewed within ten minutes. */
    IN_USE_MS = 600000,
    SLOW_DENIAL_MS = 2000,
    PROOFS_MAX = 1024,
};

/* Lookups that will probably hang must not delay those for which a caller waits. */
enum lane { LANE_AWAITED, LANE_BACKGROUND, LANES };
static const unsigned lookups_max[LANES] = {16, 4};

enum lookup { LOOKUP_IDLE, LOOKUP_QUEUED, LOOKUP_RUNNING };

struct name_wait {
    LIST_ENTRY(name_wait) link;
    struct known_name *name;
    struct timer *timer;
    name_cb *cb;
    void *data;
};

struct known_name {
    TAILQ_ENTRY(known_name) queue;
    LIST_HEAD(name_waits, name_wait) waits;
    char *addresses; /* It is NULL if none is known. */
    uint64_t *proofs;
    int64_t used_ms, asked_ms, answered_ms;
    int64_t failing_ms; /* The first lookup after the last success began then. */
    uint16_t proof_count;
    uint8_t lookup, lane, answer;
    bool is_expected, is_strict, is_used, is_answered;
    char host[];
};

struct known_names {
    struct loop *loop;
    struct known_names_params params;
    struct timer *review;
    struct known_name **list; /* It is sorted by the hosts. */
    size_t count, capacity, next_renewal;
    TAILQ_HEAD(name_queue, known_name) queues[LANES];
    unsigned running[LANES];
    bool has_changed;
    enum name_answer trouble;
    char example[DNS_NAME_SIZE];
};

bool name_list_next(const char **list, char address[NAME_ADDRESS_SIZE])
{
    if (**list == '\0')
        return false;
    size_t size = strcspn(*list, ",");
    text_format(address, NAME_ADDRESS_SIZE, "%.*s", (int)size, *list);
    *list += size + ((*list)[size] == ',');
    return true;
}

/* ---------------------------------------------------------------- the table */

static int by_host(const void *host, const void *name)
{
    return strcasecmp(host, (*(struct known_name *const *)name)->host);
}

static bool find_place(const struct known_names *names, const char *host, size_t *place)
{
    return sorted_find(host, (const void *)names->list, names->count, sizeof(struct known_name *),
                       by_host, place);
}

static struct known_name *find(const struct known_names *names, const char *host)
{
    size_t i;
    return names != NULL && find_place(names, host, &i) ? names->list[i] : NULL;
}

static const char *addresses_of(const struct known_name *name)
{
    return name->addresses == NULL ? "" : name->addresses;
}

static void free_name(struct known_name *name)
{
    free(name->addresses);
    free(name->proofs);
    free(name);
}

/* "localhost" and ".invalid" do not depend on a resolver (RFC 6761). */
static bool is_host_name(const char *host)
{
    size_t size = strlen(host);
    const char *dot = strrchr(host, '.');
    return strspn(host, "0123456789.") < size && size < DNS_NAME_SIZE &&
           strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-") ==
               size &&
           strcasecmp(host, "localhost") != 0 && (dot == NULL || strcasecmp(dot, ".invalid") != 0);
}

static struct known_name *find_or_add(struct known_names *names, const char *host)
{
    if (names == NULL || !is_host_name(host))
        return NULL;
    size_t i;
    if (find_place(names, host, &i))
        return names->list[i];
    if (names->count == KNOWN_NAMES_MAX)
        return NULL;
    if (names->count == names->capacity) {
        size_t capacity = 2 * names->capacity + 8;
        struct known_name **list = realloc(names->list, capacity * sizeof(struct known_name *));
        if (list == NULL)
            return NULL;
        names->list = list;
        names->capacity = capacity;
    }
    size_t size = strlen(host) + 1;
    struct known_name *name = calloc(1, sizeof(*name) + size);
    if (name == NULL)
        return NULL;
    memcpy(name->host, host, size);
    memmove(names->list + i + 1, names->list + i, (names->count - i) * sizeof(struct known_name *));
    names->list[i] = name;
    if (names->count++ == 0)
        timer_start(names->review, REVIEW_MS, REVIEW_MS);
    return name;
}

/* Many name servers rotate their answers, which is no reason to write the file. */
static uint64_t hash_in_any_order(const char *list)
{
    char address[NAME_ADDRESS_SIZE];
    uint64_t sum = 0;
    while (name_list_next(&list, address)) {
        uint64_t hash = 0xcbf29ce484222325U; /* FNV-1a */
        for (const char *at = address; *at != '\0'; at++)
            hash = (hash ^ (unsigned char)*at) * 0x100000001b3U;
        sum += hash ^ hash >> 29;
    }
    return sum;
}

static void set_addresses(struct known_names *names, struct known_name *name, const char *list)
{
    if (strcmp(addresses_of(name), list) == 0)
        return;
    names->has_changed |= hash_in_any_order(addresses_of(name)) != hash_in_any_order(list);
    free(name->addresses);
    name->addresses = list[0] == '\0' ? NULL : strdup(list);
}

/* ---------------------------------------------------------------- lookups */

/* A lookup that cannot start stays in its queue until the next review. */
static void start_lookups(struct known_names *names)
{
    for (int lane = 0; lane < LANES; lane++) {
        struct known_name *name;
        while (names->running[lane] < lookups_max[lane] &&
               (name = TAILQ_FIRST(&names->queues[lane])) != NULL &&
               names->params.look_up(names->params.data, name->host)) {
            TAILQ_REMOVE(&names->queues[lane], name, queue);
            names->running[lane]++;
            name->lookup = LOOKUP_RUNNING;
            if (lane == LANE_BACKGROUND)
                name->asked_ms = now_mono_ms();
            if (name->answer == NAME_FOUND)
                name->failing_ms = now_mono_ms();
        }
    }
}

static void renew(struct known_names *names, struct known_name *name, int64_t fresh_ms,
                  enum lane lane)
{
    int64_t now_ms = now_mono_ms();
    if (name->answer != NAME_FOUND)
        fresh_ms = NAME_FRESH_MS;
    if (name->answer == NAME_UNANSWERED)
        lane = LANE_BACKGROUND;
    if (name->is_answered && now_ms - name->answered_ms < fresh_ms)
        return;
    if (name->lookup == LOOKUP_QUEUED && lane < name->lane)
        TAILQ_REMOVE(&names->queues[name->lane], name, queue);
    else if (name->lookup != LOOKUP_IDLE)
        return;
    name->lookup = LOOKUP_QUEUED;
    name->lane = (uint8_t)lane;
    name->asked_ms = now_ms;
    TAILQ_INSERT_TAIL(&names->queues[lane], name, queue);
    start_lookups(names);
}

void known_names_answer(struct known_names *names, const char *host, enum name_answer answer,
                        const char *addresses)
{
    struct known_name *name = find(names, host);
    if (name == NULL || name->lookup != LOOKUP_RUNNING)
        return;
    name->answered_ms = now_mono_ms();
    /* A later source in nsswitch.conf turns a timeout of DNS into "no such name". */
    if (answer == NAME_MISSING && name->addresses != NULL &&
        name->answered_ms - name->asked_ms >= SLOW_DENIAL_MS)
        answer = NAME_UNANSWERED;
    if (answer == NAME_FOUND)
        set_addresses(names, name, addresses);
    else if (answer == NAME_MISSING &&
             (name->is_expected ? name->is_strict : names->params.serves_checks))
        set_addresses(names, name, "");
    name->answer = (uint8_t)answer;
    name->is_answered = true;
    name->lookup = LOOKUP_IDLE;
    names->running[name->lane]--;
    for (struct name_wait *w = LIST_FIRST(&name->waits); w != NULL; w = LIST_NEXT(w, link))
        timer_start(w->timer, 0, 0);
    start_lookups(names);
}

/* ---------------------------------------------------------------- users */

void known_names_release(struct known_names *names)
{
    for (size_t i = 0; names != NULL && i < names->count; i++)
        names->list[i]->is_expected = names->list[i]->is_used = false;
}

static void expect(struct known_names *names, const char *host, bool is_strict)
{
    struct known_name *name = find_or_add(names, host);
    if (name == NULL)
        return;
    name->is_expected = true;
    name->is_strict = is_strict;
    renew(names, name, IN_USE_MS, LANE_BACKGROUND);
}

void known_names_expect(struct known_names *names, const char *host)
{
    expect(names, host, false);
}

void known_names_expect_strictly(struct known_names *names, const char *host)
{
    expect(names, host, true);
}

static struct known_name *use(struct known_names *names, const char *host, int64_t fresh_ms)
{
    struct known_name *name = find_or_add(names, host);
    if (name == NULL)
        return NULL;
    name->is_used = true;
    name->used_ms = now_mono_ms();
    renew(names, name, fresh_ms, LANE_AWAITED);
    return name;
}

const char *known_names_use(struct known_names *names, const char *host, int64_t fresh_ms)
{
    const struct known_name *name = use(names, host, fresh_ms);
    return name == NULL ? NULL : addresses_of(name);
}

void known_names_cancel(struct name_wait *wait)
{
    if (wait == NULL)
        return;
    LIST_REMOVE(wait, link);
    timer_free(wait->timer);
    free(wait);
}

static void on_waited(void *data)
{
    const struct name_wait wait = *(struct name_wait *)data;
    known_names_cancel(data);
    wait.cb(wait.data, addresses_of(wait.name));
}

struct name_wait *known_names_wait(struct known_names *names, const char *host, int64_t fresh_ms,
                                   name_cb *cb, void *data)
{
    struct known_name *name = use(names, host, fresh_ms);
    struct name_wait *wait = name == NULL ? NULL : malloc(sizeof(*wait));
    struct timer *timer = wait == NULL ? NULL : timer_new(names->loop, on_waited, wait);
    if (timer == NULL) {
        free(wait);
        return NULL;
    }
    *wait = (struct name_wait){.name = name, .timer = timer, .cb = cb, .data = data};
    LIST_INSERT_HEAD(&name->waits, wait, link);
    int64_t left_ms = name->asked_ms + NAME_PATIENCE_MS - name->used_ms;
    bool is_fresh = name->is_answered && name->used_ms - name->answered_ms < fresh_ms;
    if (name->lookup == LOOKUP_IDLE)
        timer_start(timer, 0, 0);
    else if (name->addresses != NULL)
        timer_start(timer, is_fresh || name->answer != NAME_FOUND || left_ms < 0 ? 0 : left_ms, 0);
    return wait;
}

/* ---------------------------------------------------------------- programs */

bool known_names_has_expected(const struct known_names *names, const char *host)
{
    const struct known_name *name = find(names, host);
    return name != NULL && name->is_expected && name->addresses != NULL;
}

/* A program gets one address only, and more of them support IPv4. */
bool known_names_substitute(const struct known_names *names, const char *host, int64_t patience_ms,
                            char address[NAME_ADDRESS_SIZE])
{
    const struct known_name *name = find(names, host);
    if (name == NULL)
        return false;
    bool is_pending = name->lookup == LOOKUP_RUNNING ||
                      (name->lookup == LOOKUP_QUEUED && name->lane == LANE_AWAITED);
    if (name->answer == NAME_FOUND &&
        !(is_pending && now_mono_ms() - name->asked_ms >= patience_ms))
        return false;
    const char *list = addresses_of(name);
    for (const char *rest = list; name_list_next(&rest, address);)
        if (strchr(address, ':') == NULL)
            return true;
    return name_list_next(&list, address);
}

bool known_names_has_proof(const struct known_names *names, const char *host, uint64_t command)
{
    const struct known_name *name = find(names, host);
    for (size_t i = 0; name != NULL && i < name->proof_count; i++)
        if (name->proofs[i] == command)
            return true;
    return false;
}

void known_names_add_proof(struct known_names *names, const char *host, uint64_t command)
{
    struct known_name *name = find(names, host);
    if (name == NULL || known_names_has_proof(names, host, command))
        return;
    name->proof_count %= PROOFS_MAX;
    uint64_t *proofs = realloc(name->proofs, (name->proof_count + 1U) * sizeof(*proofs));
    if (proofs == NULL)
        return;
    name->proofs = proofs;
    proofs[name->proof_count++] = command;
}

/* ---------------------------------------------------------------- the review */

static bool is_in_use(const struct known_name *name)
{
    return name->is_expected || name->is_used;
}

/* A name that has never existed is a mistake in the configuration, which its user reports. */
static enum name_answer trouble_of(const struct known_name *name, int64_t now_ms)
{
    bool hangs = name->answer == NAME_FOUND && name->lookup == LOOKUP_RUNNING;
    enum name_answer answer = hangs ? NAME_UNANSWERED : (enum name_answer)name->answer;
    bool counts =
        name->addresses != NULL ? is_in_use(name) : name->is_used && answer == NAME_UNANSWERED;
    return counts && now_ms - name->failing_ms >= NAME_TROUBLE_MS ? answer : NAME_FOUND;
}

static void find_trouble(struct known_names *names, int64_t now_ms)
{
    const struct known_name *worst = find(names, names->example);
    size_t known = 0, missing = 0;
    names->trouble = worst == NULL ? NAME_FOUND : trouble_of(worst, now_ms);
    for (size_t i = 0; i < names->count; i++) {
        const struct known_name *name = names->list[i];
        enum name_answer trouble = trouble_of(name, now_ms);
        known += is_in_use(name) && name->addresses != NULL;
        missing += trouble == NAME_MISSING;
        if (trouble > names->trouble) {
            names->trouble = trouble;
            worst = name;
        }
    }
    if (missing > 1 && 2 * missing > known) /* Such a resolver is as useless as a dead one. */
        names->trouble = NAME_UNANSWERED;
    text_copy(names->example, sizeof(names->example),
              worst == NULL || names->trouble == NAME_FOUND ? "" : worst->host);
}

enum name_answer known_names_trouble(const struct known_names *names, char host[DNS_NAME_SIZE])
{
    text_copy(host, DNS_NAME_SIZE, names->example);
    return names->trouble;
}

/* Unused names stay while there is room, because a connection may be open for months. */
static void drop_unused(struct known_names *names)
{
    size_t kept = 0;
    for (size_t i = 0; i < names->count; i++) {
        struct known_name *name = names->list[i];
        if (is_in_use(name) || name->lookup != LOOKUP_IDLE || !LIST_EMPTY(&name->waits))
            names->list[kept++] = name;
        else
            free_name(name);
    }
    names->has_changed |= kept < names->count;
    names->count = kept;
}

static void on_review(void *data)
{
    struct known_names *names = data;
    int64_t now_ms = now_mono_ms();
    if (names->count == KNOWN_NAMES_MAX)
        drop_unused(names);
    size_t due = 1 + names->count / REVIEWS_PER_ROUND, first = names->next_renewal;
    for (size_t k = 0; k < names->count; k++) {
        size_t i = (first + k) % names->count;
        struct known_name *name = names->list[i];
        name->is_used &= names->params.serves_checks || now_ms - name->used_ms < IN_USE_MS;
        bool has_turn = due > 0 && is_in_use(name);
        if (has_turn) {
            due--;
            names->next_renewal = i + 1;
        }
        /* A failure has to be confirmed before it is reported, and its end has to be noticed. */
        if (has_turn || trouble_of(name, now_ms + NAME_TROUBLE_MS) != NAME_FOUND)
            renew(names, name, REVIEW_MS / 2, LANE_BACKGROUND);
    }
    start_lookups(names);
    find_trouble(names, now_ms);
}

/* ---------------------------------------------------------------- the stored form */

static bool is_valid_list(const char *list)
{
    struct sockaddr_storage parsed;
    char address[NAME_ADDRESS_SIZE];
    size_t count = 0;
    for (const char *rest = list; name_list_next(&rest, address); count++)
        if (loop_parse_address(address, 0, &parsed) == 0)
            return false;
    return count > 0 && count <= NAME_ADDRESSES_MAX && strlen(list) < NAME_LIST_SIZE;
}

void known_names_read(struct known_names *names, const char *text)
{
    char line[DNS_NAME_SIZE + NAME_LIST_SIZE];
    for (const char *end; (end = strchr(text, '\n')) != NULL; text = end + 1) {
        bool fits = text_format(line, sizeof(line), "%.*s", (int)(end - text), text);
        char *blank = fits ? strchr(line, ' ') : NULL;
        if (blank == NULL || !is_valid_list(blank + 1))
            continue;
        *blank = '\0';
        struct known_name *name = find_or_add(names, line);
        if (name != NULL && name->addresses == NULL)
            name->addresses = strdup(blank + 1);
    }
}

bool known_names_write(struct known_names *names, struct buf *text)
{
    if (!names->has_changed)
        return false;
    names->has_changed = false;
    buf_clear(text);
    for (size_t i = 0; i < names->count; i++)
        if (names->list[i]->addresses != NULL)
            buf_format(text, "%s %s\n", names->list[i]->host, names->list[i]->addresses);
    return true;
}

/* ---------------------------------------------------------------- life */

struct known_names *known_names_new(struct loop *loop, const struct known_names_params *params)
{
    struct known_names *names = malloc(sizeof(*names));
    struct timer *review = names == NULL ? NULL : timer_new(loop, on_review, names);
    if (review == NULL) {
        free(names);
        return NULL;
    }
    *names = (struct known_names){.loop = loop, .params = *params, .review = review};
    for (int lane = 0; lane < LANES; lane++)
        TAILQ_INIT(&names->queues[lane]);
    return names;
}

void known_names_free(struct known_names *names)
{
    if (names == NULL)
        return;
    for (size_t i = 0; i < names->count; i++)
        free_name(names->list[i]);
    free(names->list);
    free(names);
}
