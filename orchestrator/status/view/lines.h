/* Journal lines, for the page, the API and those who follow: the newest, and those that the archive
 * found among the older ones. */
#ifndef STATUS_VIEW_LINES_H
#define STATUS_VIEW_LINES_H

#include "orchestrator/base/buf.h"
#include "orchestrator/core/core.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum {
    LINES_MAX = 2000,        /* the newest */
    LINES_FOUND_MAX = 20000, /* by the archive, for one answer */
    LINES_BEFORE_MS = 2000,  /* so much before an incident led to it */
    EVENT_NAME_SIZE = 16,
    WORDS_SIZE = 1024
};

struct line {        /* its texts are borrowed */
    uint64_t index;  /* of the log entry */
    uint32_t number; /* within the entry */
    uint64_t term;
    int64_t wall_ms;
    enum severity severity;
    const char *event, *object, *text;
};

struct line_record { /* a line on its way; its texts are elsewhere, one behind the other */
    uint64_t index, term;
    int64_t wall_ms;
    uint32_t number, severity;
    uint64_t texts_at;
};

struct lines;

struct lines *lines_new(uint32_t capacity); /* NULL: out of memory */
void lines_free(struct lines *lines);
void lines_clear(struct lines *lines);

/* Keep a line (copied); the oldest one goes when there are too many. A line that is not newer than
 * the newest is known already and left out. */
void lines_add(struct lines *lines, const struct line *line);

/* At most LINES_MAX lines of one applied entry, and one that the quorum process kept. */
void lines_add_effects(struct lines *lines, uint64_t index, uint64_t term, int64_t wall_ms,
                       const struct effects *effects, uint32_t first);
void lines_add_message(struct lines *lines, const Ephor__JournalLine *message);

uint32_t lines_count(const struct lines *lines);

/* i = 0 is the oldest one kept. */
const struct line *lines_at(const struct lines *lines, uint32_t i);

/* The first line behind (index, number): its place, or lines_count if there is none. */
uint32_t lines_after(const struct lines *lines, uint64_t index, uint32_t number);

/* Some lines in their order, in the place of all that there are. */
void lines_load(struct lines *lines, const struct line_record *list, uint32_t count,
                const char *texts);

/* A line into two buffers, and back. */
void line_record(struct buf *records, struct buf *texts, const struct line *line);
struct line line_recorded(const struct line_record *record, const char *texts);

/* Is this line about an object: a service, node, address or check of that name? */
bool line_is_about(const struct line *line, const char *object);

/* Which lines somebody wants; all of them if fits is NULL. It is pure, for a worker calls it. */
struct line_wish {
    bool (*fits)(const struct line_wish *wish, const struct line *line);
    char words[WORDS_SIZE]; /* for fits, each ended by a NUL */
    size_t used;
    /* A line can fit only if its object or text has one of the words, or if it is of one of these
     * events. The archive then skips what has none of these clues. */
    bool needs_clue;
    const char *const *events; /* static, ended by NULL; may be NULL */
};
void line_wish_add(struct line_wish *wish, const char *word); /* left out where there is no room */

/* The next word, from NULL on; NULL: there is none. */
const char *line_wish_next(const struct line_wish *wish, const char *word);

/* The lines that line_is_about finds. */
void line_wish_about(struct line_wish *wish, const char *object);

/* What the archive found where the newest lines do not suffice. */
struct older {
    const struct lines *lines; /* those that were asked for */
    int64_t begins_ms;         /* the oldest one of all; 0: there is none */
    bool is_cut;               /* there may be more: it took too long */
    const char *trouble;       /* why only the newest were looked at; NULL: all were */
    const struct buf *tallies; /* instead of lines: archive/tallies.h; NULL: none */
};

#endif
