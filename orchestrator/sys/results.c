/* The results table. A writer makes the entry's sequence odd, writes, makes it even again; a reader
 * copies and accepts what it copied if the sequence was even and the same before and after.
 * Entries come in blocks; each block is of one writer, who has to remember which of its entries are
 * free. When a process has died, the one that replaces it looks at what is there and then gives
 * the blocks back. Entries keep their places and sequences for ever, so that a reader who comes by
 * an old number finds at worst the result of another check, which it knows by its number.
 * Most checks say little and are well: that fits into the entry. For what does not there is room
 * elsewhere in the file, which takes memory only where it was written. */
#include "orchestrator/sys/results.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_TRIES = 64 };

const int64_t results_lateness_ms[RESULTS_LATENESS_BUCKETS] = {1,   5,   10,   50,
                                                               100, 500, 1000, INT64_MAX};

const int64_t results_duration_ms[RESULTS_DURATION_BUCKETS] = {1,    5,    25,    100,      500,
                                                               1000, 5000, 10000, INT64_MAX};

/* What an http check or check_ping say fits into the first two, which are mapped. The others are
 * read and written by system calls: address spaces of 32 bits have no room for them. Few results
 * need a tail, which is kept apart so that three rests share a page. */
enum { BODY_SIZE = 40, MORE_SIZE = 216, REST_SIZE = 1352, TAIL_SIZE = 16384 };

enum { BLOCK_ENTRIES = 1024, BLOCKS = RESULTS_SLOTS_MAX / BLOCK_ENTRIES * 2 + 16 };
enum { ENTRIES = BLOCKS * BLOCK_ENTRIES, PAGE = 4096 };

struct entry {
    _Atomic uint32_t sequence;
    uint32_t check; /* FREE: it is of none */
    uint64_t policy_index;
    int64_t started_wall_ms;
    uint32_t duration_us, runs;
    uint16_t attempt, origin;
    _Atomic uint16_t size; /* of the body */
    uint8_t state;
    bool is_truncated : 1, has_trouble : 1, serves : 1;
    char body[BODY_SIZE]; /* struct trouble, if it has that; reason, output, perfdata */
};
static const uint32_t FREE = UINT32_MAX;

struct trouble {      /* not of those that are always well */
    uint32_t runs[3]; /* WARNING, CRITICAL, UNKNOWN */
    uint32_t timeouts, asked_from_s, found_s;
};

struct table {
    struct results_checker checkers[RESULTS_CHECKERS_MAX];
    _Atomic uint32_t writers;                     /* that there have been */
    _Atomic uint32_t owners[BLOCKS];              /* see struct results; 0: nobody's */
    _Atomic uint32_t places[RESULTS_SLOTS_MAX];   /* entries by the number of the check; 0: none */
    _Alignas(PAGE) struct entry entries[ENTRIES]; /* the first one is never used */
    _Alignas(PAGE) char more[ENTRIES][MORE_SIZE];
};
static const off_t FILE_SIZE =
    (off_t)sizeof(struct table) + (off_t)ENTRIES * (REST_SIZE + TAIL_SIZE);
_Static_assert(sizeof(off_t) == 8, "the sparse file is larger than 4 GiB");

enum { OWNER_CHECKER = 16, NO_CHECKER = OWNER_CHECKER - 1 };

struct results {
    struct table *table;
    int fd;              /* the whole file */
    uint32_t owner;      /* which of all writers, times OWNER_CHECKER, and which checker it is */
    uint32_t fresh, end; /* entries of the newest block that were not in use yet */
    uint32_t free;       /* the first of the others; each has the next one in its policy_index */
};

int results_create(void)
{
    int fd = memfd_create("ephor-results", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return err_from_errno(errno);
    /* Who gets it to read may not open it anew to write. */
    if (fchmod(fd, S_IRUSR | S_IWUSR) != 0 || ftruncate(fd, FILE_SIZE) != 0 ||
        fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL) != 0) {
        int err = err_from_errno(errno);
        close(fd);
        return err;
    }
    return fd;
}

struct results *results_open(int fd, bool writable)
{
    struct stat st;
    if (fstat(fd, &st) != 0 || st.st_size != FILE_SIZE)
        return NULL; /* of another version: reading it would be reading noise */
    struct results *results = calloc(1, sizeof(*results));
    if (results == NULL)
        return NULL;
    int protection = writable ? PROT_READ | PROT_WRITE : PROT_READ;
    results->table = mmap(NULL, sizeof(struct table), protection, MAP_SHARED, fd, 0);
    results->fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (results->table == MAP_FAILED || results->fd < 0) {
        results_close(results);
        return NULL;
    }
    if (writable)
        results->owner = (atomic_fetch_add(&results->table->writers, 1) + 1) * OWNER_CHECKER;
    results_set_checker(results, NO_CHECKER);
    return results;
}

void results_close(struct results *results)
{
    if (results == NULL)
        return;
    if (results->table != MAP_FAILED)
        munmap(results->table, sizeof(struct table));
    if (results->fd >= 0)
        close(results->fd);
    free(results);
}

/* ---------------------------------------------------------------- entries */

void results_set_checker(struct results *results, uint32_t index)
{
    PRE(index < OWNER_CHECKER && results->end == 0);
    results->owner = results->owner / OWNER_CHECKER * OWNER_CHECKER + index;
}

void results_forget_former(struct results *results)
{
    for (uint32_t i = 0; i < BLOCKS; i++) {
        uint32_t owner = atomic_load(&results->table->owners[i]);
        if (owner != 0 && owner != results->owner &&
            owner % OWNER_CHECKER == results->owner % OWNER_CHECKER)
            atomic_store(&results->table->owners[i], 0);
    }
}

static bool take_block(struct results *results)
{
    for (uint32_t i = 0; i < BLOCKS; i++) {
        uint32_t nobody = 0;
        if (!atomic_compare_exchange_strong(&results->table->owners[i], &nobody, results->owner))
            continue;
        results->fresh = i == 0 ? 1 : i * BLOCK_ENTRIES;
        results->end = (i + 1) * BLOCK_ENTRIES;
        return true;
    }
    return false;
}

/* Others write into the same memory. */
static bool is_own(const struct results *results, uint64_t entry)
{
    return entry < ENTRIES &&
           atomic_load(&results->table->owners[entry / BLOCK_ENTRIES]) == results->owner;
}

/* 0: there is none. */
static uint32_t take_entry(struct results *results)
{
    uint32_t entry = results->free;
    if (entry != 0) {
        uint64_t next = results->table->entries[entry].policy_index;
        results->free = is_own(results, next) ? (uint32_t)next : 0;
        return entry;
    }
    if (results->fresh == results->end && !take_block(results))
        return 0;
    return results->fresh++;
}

/* Whoever died inside of an entry left an odd number. */
static uint32_t write_begin(struct entry *e)
{
    uint32_t odd = atomic_load_explicit(&e->sequence, memory_order_relaxed) | 1;
    atomic_store_explicit(&e->sequence, odd, memory_order_relaxed);
    atomic_thread_fence(memory_order_release);
    return odd;
}

static void write_end(struct entry *e, uint32_t odd)
{
    atomic_store_explicit(&e->sequence, odd + 1, memory_order_release);
}

void results_drop(struct results *results, uint32_t entry)
{
    struct entry *e = &results->table->entries[entry];
    if (entry == 0)
        return;
    uint32_t odd = write_begin(e);
    e->check = FREE;
    e->policy_index = results->free;
    write_end(e, odd);
    results->free = entry;
}

/* The entry that readers find; 0: none. Anything may be there. */
static uint32_t place_of(const struct table *table, uint32_t check)
{
    uint32_t entry = atomic_load_explicit(&table->places[check], memory_order_acquire);
    return entry < ENTRIES ? entry : 0;
}

/* Checkers take up a policy one after the other: in the next one the number may be another's, who
 * may not write again for hours. */
static void show(struct table *table, uint32_t entry, uint32_t check)
{
    const struct entry *own = &table->entries[entry];
    uint32_t shown = place_of(table, check);
    const struct entry *other = &table->entries[shown];
    if (shown != entry &&
        (shown == 0 || other->check != check || other->policy_index <= own->policy_index))
        atomic_store_explicit(&table->places[check], entry, memory_order_release);
}

void results_move(struct results *results, uint32_t entry, uint32_t check, uint64_t policy_index)
{
    PRE(check < RESULTS_SLOTS_MAX);
    struct entry *e = &results->table->entries[entry];
    if (entry == 0)
        return;
    uint32_t odd = write_begin(e);
    e->check = check;
    e->policy_index = policy_index;
    write_end(e, odd);
    show(results->table, entry, check);
}

/* ---------------------------------------------------------------- writing */

static uint32_t cut(uint64_t number)
{
    return number > UINT32_MAX ? UINT32_MAX : (uint32_t)number;
}

struct body { /* in one piece */
    size_t size;
    char bytes[BODY_SIZE + MORE_SIZE + REST_SIZE + TAIL_SIZE];
};
_Static_assert(sizeof(struct trouble) + sizeof(((struct result *)0)->reason) + RESULTS_OUTPUT_SIZE +
                       RESULTS_PERFDATA_SIZE <=
                   sizeof(((struct body *)0)->bytes),
               "any result fits");

static void add(struct body *body, const void *bytes, size_t size)
{
    memcpy(body->bytes + body->size, bytes, size);
    body->size += size;
}

static void add_text(struct body *body, const char *text, size_t text_size)
{
    add(body, text, strnlen(text, text_size - 1));
    add(body, "", 1);
}

static size_t smaller(size_t one, size_t other)
{
    return one < other ? one : other;
}

static off_t rest_offset(uint32_t entry)
{
    return (off_t)sizeof(struct table) + (off_t)entry * REST_SIZE;
}

static off_t tail_offset(uint32_t entry)
{
    return rest_offset(ENTRIES) + (off_t)entry * TAIL_SIZE;
}

static size_t count_bytes(ssize_t transferred)
{
    return transferred > 0 ? (size_t)transferred : 0;
}

/* Returns how much of it was written: without memory for the rest, only the beginning. */
static size_t write_body(const struct results *results, uint32_t entry, const struct body *body)
{
    const size_t mapped = BODY_SIZE + MORE_SIZE;
    struct table *table = results->table;
    memcpy(table->entries[entry].body, body->bytes, smaller(body->size, BODY_SIZE));
    if (body->size > BODY_SIZE)
        memcpy(table->more[entry], body->bytes + BODY_SIZE,
               smaller(body->size - BODY_SIZE, MORE_SIZE));
    if (body->size <= mapped)
        return body->size;
    size_t size =
        mapped + count_bytes(pwrite(results->fd, body->bytes + mapped,
                                    smaller(body->size - mapped, REST_SIZE), rest_offset(entry)));
    if (size == mapped + REST_SIZE && size < body->size)
        size += count_bytes(
            pwrite(results->fd, body->bytes + size, body->size - size, tail_offset(entry)));
    return size;
}

static struct trouble trouble_of(const struct result *result)
{
    struct trouble trouble = {.timeouts = cut(result->timeouts),
                              .asked_from_s = result->asked_from_s,
                              .found_s = result->found_s};
    for (int i = 1; i < 4; i++)
        trouble.runs[i - 1] = cut(result->runs_by_state[i]);
    return trouble;
}

uint32_t results_put(struct results *results, uint32_t entry, uint32_t check,
                     const struct result *result)
{
    PRE(check < RESULTS_SLOTS_MAX);
    static const struct trouble none;
    struct trouble trouble = trouble_of(result);
    struct body body; /* An initializer would clear 18 kB for every result. */
    body.size = 0;
    if (entry == 0)
        entry = take_entry(results);
    if (entry == 0)
        return 0;
    bool has_trouble = memcmp(&trouble, &none, sizeof(none)) != 0;
    if (has_trouble)
        add(&body, &trouble, sizeof(trouble));
    add_text(&body, result->reason, sizeof(result->reason));
    add_text(&body, result->output, sizeof(result->output));
    add_text(&body, result->perfdata, sizeof(result->perfdata));
    struct entry *e = &results->table->entries[entry];
    uint32_t odd = write_begin(e);
    e->check = check;
    e->policy_index = result->policy_index;
    e->started_wall_ms = result->started_wall_ms;
    e->duration_us = result->duration_us < 0 ? 0 : cut((uint64_t)result->duration_us);
    e->runs = cut(result->runs);
    e->attempt = result->attempt > UINT16_MAX ? UINT16_MAX : (uint16_t)result->attempt;
    e->origin = result->origin > UINT16_MAX ? UINT16_MAX : (uint16_t)result->origin;
    e->state = result->state;
    e->serves = result->serves;
    e->is_truncated = result->is_truncated;
    e->has_trouble = has_trouble;
    size_t size = write_body(results, entry, &body);
    atomic_store_explicit(&e->size, (uint16_t)size, memory_order_relaxed);
    write_end(e, odd);
    show(results->table, entry, check);
    return entry;
}

void results_write(struct results *results, uint32_t check, const struct result *result)
{
    PRE(check < RESULTS_SLOTS_MAX);
    uint32_t entry = place_of(results->table, check);
    bool is_own = entry != 0 && results->table->entries[entry].check == check &&
                  atomic_load(&results->table->owners[entry / BLOCK_ENTRIES]) == results->owner;
    results_put(results, is_own ? entry : 0, check, result);
}

/* ---------------------------------------------------------------- reading */

/* Whatever is there: half of a write, or what a writer that went wrong has left. */
static const char *read_text(const char *from, const char *end, char *to, size_t to_size)
{
    size_t size = strnlen(from, (size_t)(end - from));
    size_t kept = size < to_size ? size : to_size - 1;
    memcpy(to, from, kept);
    to[kept] = '\0';
    return from + size < end ? from + size + 1 : end;
}

static void read_body(const struct results *results, uint32_t entry, struct body *body)
{
    const struct entry *e = &results->table->entries[entry];
    size_t size = atomic_load_explicit(&e->size, memory_order_relaxed);
    body->size = 0;
    size = smaller(size, sizeof(body->bytes));
    add(body, e->body, smaller(size, BODY_SIZE));
    size -= body->size;
    if (size > 0)
        add(body, results->table->more[entry], smaller(size, MORE_SIZE));
    if (size > MORE_SIZE)
        body->size += count_bytes(pread(results->fd, body->bytes + body->size,
                                        smaller(size - MORE_SIZE, REST_SIZE), rest_offset(entry)));
    if (size > MORE_SIZE + REST_SIZE)
        body->size += count_bytes(pread(results->fd, body->bytes + body->size,
                                        size - MORE_SIZE - REST_SIZE, tail_offset(entry)));
}

/* All but those in trouble are well. */
static void read_runs(const struct entry *e, uint32_t runs_by_state[4])
{
    struct trouble trouble = {.timeouts = 0};
    if (e->has_trouble)
        memcpy(&trouble, e->body, sizeof(trouble));
    runs_by_state[0] = e->runs;
    for (int i = 1; i < 4; i++) {
        runs_by_state[i] = trouble.runs[i - 1];
        runs_by_state[0] -=
            runs_by_state[i] < runs_by_state[0] ? runs_by_state[i] : runs_by_state[0];
    }
}

static void copy_numbers(const struct entry *e, struct result *to)
{
    struct trouble trouble = {.timeouts = 0};
    uint32_t runs_by_state[4];
    read_runs(e, runs_by_state);
    if (e->has_trouble)
        memcpy(&trouble, e->body, sizeof(trouble));
    to->policy_index = e->policy_index;
    to->state = e->state;
    to->serves = e->serves;
    to->is_truncated = e->is_truncated;
    to->started_wall_ms = e->started_wall_ms;
    to->asked_from_s = trouble.asked_from_s;
    to->found_s = trouble.found_s;
    to->duration_us = e->duration_us;
    to->runs = e->runs;
    for (int i = 0; i < 4; i++)
        to->runs_by_state[i] = runs_by_state[i];
    to->timeouts = trouble.timeouts;
    to->attempt = e->attempt;
    to->origin = e->origin;
}

static void copy_entry(const struct results *results, uint32_t entry, struct result *to)
{
    const struct entry *e = &results->table->entries[entry];
    struct body body;
    copy_numbers(e, to);
    read_body(results, entry, &body);
    const char *from = body.bytes, *end = from + body.size;
    if (e->has_trouble && body.size >= sizeof(struct trouble))
        from += sizeof(struct trouble);
    from = read_text(from, end, to->reason, sizeof(to->reason));
    from = read_text(from, end, to->output, sizeof(to->output));
    read_text(from, end, to->perfdata, sizeof(to->perfdata));
}

void results_look(const struct results *results, uint32_t entry, struct result *result)
{
    if (entry == 0)
        results_look_numbers(results, 0, result);
    else
        copy_entry(results, entry, result);
}

void results_look_numbers(const struct results *results, uint32_t entry, struct result *result)
{
    static const struct entry none;
    copy_numbers(entry == 0 ? &none : &results->table->entries[entry], result);
    result->reason[0] = result->output[0] = result->perfdata[0] = '\0';
}

bool results_read(const struct results *results, uint32_t check, struct result *result)
{
    if (check >= RESULTS_SLOTS_MAX)
        return false;
    for (int i = 0; i < READ_TRIES; i++) {
        uint32_t entry = place_of(results->table, check);
        const struct entry *e = &results->table->entries[entry];
        if (entry == 0) {
            results_look_numbers(results, 0, result);
            return true;
        }
        uint32_t before = atomic_load_explicit(&e->sequence, memory_order_acquire);
        bool is_its = e->check == check;
        copy_entry(results, entry, result);
        atomic_thread_fence(memory_order_acquire);
        uint32_t after = atomic_load_explicit(&e->sequence, memory_order_relaxed);
        if (before != after || before % 2 != 0)
            continue;
        if (!is_its)
            results_look_numbers(results, 0, result);
        return true;
    }
    return false;
}

bool results_glance(const struct results *results, uint32_t check, uint32_t *sequence,
                    struct glance *glance)
{
    uint32_t entry = check < RESULTS_SLOTS_MAX ? place_of(results->table, check) : 0;
    const struct entry *e = &results->table->entries[entry];
    if (entry == 0)
        return false;
    uint32_t before = atomic_load_explicit(&e->sequence, memory_order_acquire);
    uint32_t own = before + entry * UINT32_C(0x9e3779b1); /* other entries have others */
    if (own == *sequence || before % 2 != 0)              /* it is being written: the next time */
        return false;
    bool is_its = e->check == check;
    *glance = (struct glance){.policy_index = e->policy_index,
                              .started_wall_ms = e->started_wall_ms,
                              .duration_us = e->duration_us,
                              .runs = e->runs,
                              .state = e->state};
    read_runs(e, glance->runs_by_state);
    atomic_thread_fence(memory_order_acquire);
    if (atomic_load_explicit(&e->sequence, memory_order_relaxed) != before || !is_its)
        return false;
    *sequence = own;
    return true;
}

struct results_checker *results_checker(struct results *results, uint32_t index)
{
    PRE(index < RESULTS_CHECKERS_MAX);
    return &results->table->checkers[index];
}
