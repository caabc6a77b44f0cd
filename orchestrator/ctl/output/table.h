/* Lists of ephorctl: columns are described once, a row is an object of the API's JSON, and it comes
 * out as --output says: for people, or as CSV (RFC 4180) or TSV for programs. */
#ifndef CTL_OUTPUT_TABLE_H
#define CTL_OUTPUT_TABLE_H

#include "orchestrator/ctl/ctl.h"

enum { CELL_SIZE = 4096 };

/* What a column makes of a row. */
struct cell {
    const json_t *row;
    const char *key;
    bool is_raw;        /* for a program: moments and states as the API has them */
    bool is_wide;       /* for somebody who wants to know more */
    const char *value;  /* text, or what is borrowed from the row */
    const char *colour; /* NULL = none */
    char text[CELL_SIZE];
};

typedef void cell_fn(struct cell *cell);

enum column_flags {
    COLUMN_WIDE = 1,  /* left out in a plain table */
    COLUMN_CUT = 2,   /* a text, which loses words at its end; others lose their middle */
    COLUMN_TREE = 4,  /* has the branches to rows below others */
    COLUMN_RIGHT = 8, /* figures */
    COLUMN_WRAP = 16, /* goes on in the next line */
};

struct column {
    const char *name; /* in capitals; the last column has none */
    const char *key;  /* for cell, in the row */
    cell_fn *cell;
    unsigned flags;
};

/* Cells that only need a key: text, a whole number, yes or no, a state, how long ago, and when. */
cell_fn cell_text, cell_number, cell_flag, cell_state, cell_age, cell_clock;

/* Adds an item to the list in text. One that does not fit is omitted whole, and "…" ends it. */
void cell_append(struct cell *cell, const char *separator, const char *item);

/* Does a program read it, row by row? */
bool wants_rows(const struct ctl *ctl);

struct table;
struct libscols_line;

/* NULL: out of memory, which the others take. The columns are borrowed. */
struct table *table_new(const struct ctl *ctl, const struct column *columns);

/* Add a row, below another one if parent is not NULL. For programs it is printed at once. */
struct libscols_line *table_add(struct table *table, struct libscols_line *parent,
                                const json_t *row);

/* Print what is there, and free the table. A table for people that has no rows is not printed. */
void table_print(struct table *table);

/* Free the table; its lines as they fit into so many columns of a terminal. The caller frees them;
 * NULL: out of memory. */
char *table_lines(struct table *table, size_t width);

#endif
