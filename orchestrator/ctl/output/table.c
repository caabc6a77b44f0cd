/* Tables for people by libsmartcols; CSV and TSV row by row, so that they can also be followed. */
#include "orchestrator/ctl/output/table.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/output/shorten.h"
#include "orchestrator/ctl/output/terminal.h"

#include <ctype.h>
#include <libsmartcols.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { COLUMNS_MAX = 32, BRANCH_WIDTH = 2 };

struct table {
    const struct ctl *ctl;
    const struct column *columns;
    struct libscols_table *lines; /* NULL: for programs */
};

/* ---------------------------------------------------------------- cells */

void cell_text(struct cell *cell)
{
    cell->value = json_text(cell->row, cell->key);
}

void cell_append(struct cell *cell, const char *separator, const char *item)
{
    static const char more[] = " \xe2\x80\xa6";
    size_t used = strlen(cell->text);
    if (used >= strlen(more) && strcmp(cell->text + used - strlen(more), more) == 0)
        return;
    if (used + strlen(separator) + strlen(item) + sizeof(more) > CELL_SIZE)
        text_copy(cell->text + used, CELL_SIZE - used, more);
    else
        text_format(cell->text + used, CELL_SIZE - used, "%s%s", used > 0 ? separator : "", item);
}

void cell_number(struct cell *cell)
{
    const json_t *value = json_object_get(cell->row, cell->key);
    if (json_is_real(value))
        text_format(cell->text, CELL_SIZE, "%.1f", json_real_value(value));
    else if (json_is_integer(value))
        text_format(cell->text, CELL_SIZE, "%lld", (long long)json_integer_value(value));
}

void cell_flag(struct cell *cell)
{
    const json_t *value = json_object_get(cell->row, cell->key);
    if (json_is_boolean(value))
        cell->value = json_is_true(value) ? "yes" : "no";
}

void cell_state(struct cell *cell)
{
    const char *state = json_text(cell->row, cell->key);
    if (cell->is_raw || state[0] == '\0') {
        cell->value = state;
        return;
    }
    cell->value = out_state_word(state, cell->text);
    cell->colour = out_state_colour(state);
}

void cell_age(struct cell *cell)
{
    if (cell->is_raw)
        cell_text(cell);
    else
        out_age(json_object_get(cell->row, cell->key), cell->text);
}

void cell_clock(struct cell *cell)
{
    if (cell->is_raw)
        cell_text(cell);
    else
        out_clock(json_object_get(cell->row, cell->key), cell->text);
}

/* ---------------------------------------------------------------- for programs */

bool wants_rows(const struct ctl *ctl)
{
    return ctl->format == FORMAT_CSV || ctl->format == FORMAT_TSV;
}

/* Would a spreadsheet work it out, instead of showing it? */
static bool is_formula(const char *value)
{
    char *end;
    if (value[0] == '\0' || strchr("=+-@\t\r", value[0]) == NULL)
        return false;
    strtod(value, &end);
    return *end != '\0' || end == value;
}

/* Others wrote this: no control characters. Lines stay lines within the quotes of CSV. */
static void put_value(bool is_csv, const char *value)
{
    bool is_quoted = is_csv && strpbrk(value, ",\"\r\n") != NULL;
    if (is_quoted)
        putchar('"');
    if (is_csv && is_formula(value))
        putchar('\''); /* it is text */
    for (const char *s = value; *s != '\0'; s++) {
        if (is_csv && *s == '"')
            putchar('"');
        putchar(((unsigned char)*s < 0x20 && !(is_csv && *s == '\n')) || *s == 0x7f ? ' ' : *s);
    }
    if (is_quoted)
        putchar('"');
}

/* The heading if row is NULL. */
static void put_row(const struct table *table, const json_t *row)
{
    bool is_csv = table->ctl->format == FORMAT_CSV;
    for (const struct column *column = table->columns; column->name != NULL; column++) {
        struct cell cell = {.row = row, .key = column->key, .is_raw = true, .is_wide = true};
        cell.value = cell.text;
        if (row != NULL)
            column->cell(&cell);
        else
            for (size_t i = 0; column->name[i] != '\0' && i + 1 < CELL_SIZE; i++)
                cell.text[i] = (char)tolower((unsigned char)column->name[i]);
        if (column != table->columns)
            putchar(is_csv ? ',' : '\t');
        put_value(is_csv, cell.value);
    }
    fputs(is_csv ? "\r\n" : "\n", stdout);
}

/* ---------------------------------------------------------------- for people */

static bool is_shown(const struct ctl *ctl, const struct column *column)
{
    return ctl->format == FORMAT_WIDE || (column->flags & COLUMN_WIDE) == 0;
}

static int flags_of(const struct column *column)
{
    return ((column->flags & COLUMN_TREE) != 0 ? SCOLS_FL_TREE : 0) |
           ((column->flags & COLUMN_RIGHT) != 0 ? SCOLS_FL_RIGHT : 0);
}

static bool begin_lines(struct table *table)
{
    table->lines = scols_new_table();
    if (table->lines == NULL)
        return false;
    scols_table_enable_colors(table->lines, table->ctl->has_colour);
    scols_table_set_termforce(table->lines, SCOLS_TERMFORCE_NEVER); /* see fit_table */
    for (const struct column *column = table->columns; column->name != NULL; column++) {
        if (is_shown(table->ctl, column) &&
            scols_table_new_column(table->lines, column->name, 0, flags_of(column)) == NULL)
            return false;
    }
    return true;
}

static void free_table(struct table *table)
{
    scols_unref_table(table->lines);
    free(table);
}

struct table *table_new(const struct ctl *ctl, const struct column *columns)
{
    struct table *table = calloc(1, sizeof(*table));
    if (table == NULL)
        return NULL;
    *table = (struct table){.ctl = ctl, .columns = columns};
    if (wants_rows(ctl)) {
        put_row(table, NULL);
    } else if (!begin_lines(table)) {
        free_table(table);
        return NULL;
    }
    return table;
}

/* A list has one line for each row: that of what a plugin says is the first one. */
static void set_data(struct libscols_line *line, size_t i, const char *value)
{
    value += strspn(value, "\r\n");
    size_t size = strcspn(value, "\r\n");
    char *first = value[size] == '\0' ? NULL : strndup(value, size);
    if (first == NULL)
        scols_line_set_data(line, i, value);
    else if (scols_line_refer_data(line, i, first) != 0) /* which frees it */
        free(first);
}

struct libscols_line *table_add(struct table *table, struct libscols_line *parent,
                                const json_t *row)
{
    if (table != NULL && table->lines == NULL)
        put_row(table, row);
    if (table == NULL || table->lines == NULL)
        return NULL;
    struct libscols_line *line = scols_table_new_line(table->lines, parent);
    size_t i = 0;
    for (const struct column *column = table->columns; line != NULL && column->name != NULL;
         column++) {
        struct cell cell = {.row = row, .key = column->key};
        if (!is_shown(table->ctl, column))
            continue;
        cell.value = cell.text;
        cell.is_wide = table->ctl->format == FORMAT_WIDE;
        column->cell(&cell);
        set_data(line, i, cell.value);
        if (cell.colour != NULL)
            scols_cell_set_color(scols_line_get_cell(line, i), cell.colour);
        i++;
    }
    return line;
}

/* ---------------------------------------------------------------- on a narrow terminal */

struct fit { /* of a column that is shown */
    unsigned flags;
    size_t width;
    size_t floor; /* its heading and its addresses are never shortened */
};

static size_t larger(size_t a, size_t b)
{
    return a > b ? a : b;
}

static const char *data_of(struct libscols_line *line, size_t i)
{
    const char *data = scols_cell_get_data(scols_line_get_cell(line, i));
    return data == NULL ? "" : data;
}

static size_t indent_of(struct libscols_line *line, const struct fit *fit)
{
    size_t indent = 0;
    while ((fit->flags & COLUMN_TREE) != 0 && (line = scols_line_get_parent(line)) != NULL)
        indent += BRANCH_WIDTH;
    return indent;
}

static size_t measure_columns(const struct table *table, struct libscols_iter *rows,
                              struct fit fits[COLUMNS_MAX])
{
    size_t count = 0;
    struct libscols_line *line;
    for (const struct column *c = table->columns; c->name != NULL && count < COLUMNS_MAX; c++)
        if (is_shown(table->ctl, c))
            fits[count++] = (struct fit){c->flags, strlen(c->name), larger(strlen(c->name), 1)};
    while (scols_table_next_line(table->lines, rows, &line) == 0) {
        for (size_t i = 0; i < count; i++) {
            size_t indent = indent_of(line, &fits[i]);
            fits[i].width = larger(fits[i].width, indent + shorten_width(data_of(line, i)));
            fits[i].floor =
                larger(fits[i].floor, indent + larger(shorten_address_width(data_of(line, i)), 1));
        }
    }
    return count;
}

/* Texts and names give way in turns, the widest first. */
static void narrow_columns(struct fit *fits, size_t count, size_t width)
{
    static const struct {
        bool is_text;
        size_t floor;
    } turns[] = {{true, 24}, {false, 30}, {true, 14}, {false, 16}, {true, 0}, {false, 10}};
    size_t total = count - 1;
    for (size_t i = 0; i < count; i++)
        total += fits[i].width;
    for (size_t turn = 0; total > width && turn < sizeof(turns) / sizeof(turns[0]);) {
        struct fit *widest = NULL;
        for (struct fit *fit = fits; fit < fits + count; fit++)
            if (((fit->flags & (COLUMN_CUT | COLUMN_WRAP)) != 0) == turns[turn].is_text &&
                fit->width > larger(fit->floor, turns[turn].floor) &&
                (widest == NULL || fit->width > widest->width))
                widest = fit;
        if (widest == NULL) {
            turn++;
            continue;
        }
        widest->width--;
        total--;
    }
}

static void fit_cell(struct libscols_line *line, size_t i, const struct fit *fit)
{
    size_t width = fit->width - indent_of(line, fit);
    const char *data = data_of(line, i);
    if (shorten_width(data) <= width)
        return;
    char *text = (fit->flags & COLUMN_WRAP) != 0  ? shorten_wrap(data, width)
                 : (fit->flags & COLUMN_CUT) != 0 ? shorten_words(data, width)
                                                  : shorten_name(data, width);
    if (text != NULL && scols_line_refer_data(line, i, text) != 0) /* which frees it */
        free(text);
}

/* libsmartcols would cut anywhere and without a mark: 192.0.2.100 into 192.0.2.1. */
static void fit_table(struct table *table, size_t width)
{
    struct fit fits[COLUMNS_MAX];
    struct libscols_line *line;
    struct libscols_iter *rows = scols_new_iter(SCOLS_ITER_FORWARD);
    if (rows == NULL)
        return;
    size_t count = measure_columns(table, rows, fits);
    narrow_columns(fits, count, width);
    scols_reset_iter(rows, SCOLS_ITER_FORWARD);
    while (scols_table_next_line(table->lines, rows, &line) == 0)
        for (size_t i = 0; i < count; i++)
            fit_cell(line, i, &fits[i]);
    scols_free_iter(rows);
    for (size_t i = 0; i < count; i++) {
        struct libscols_column *column = scols_table_get_column(table->lines, i);
        if ((fits[i].flags & COLUMN_WRAP) == 0)
            continue;
        scols_column_set_flags(column, scols_column_get_flags(column) | SCOLS_FL_WRAP);
        scols_column_set_wrapfunc(column, scols_wrapnl_chunksize, scols_wrapnl_nextchunk, NULL);
        scols_column_set_safechars(column, "\n");
    }
}

void table_print(struct table *table)
{
    if (table == NULL)
        return;
    if (table->lines != NULL && scols_table_get_nlines(table->lines) > 0) {
        struct terminal_size size;
        if (table->ctl->format != FORMAT_WIDE && terminal_get_size(STDOUT_FILENO, &size))
            fit_table(table, size.columns);
        scols_print_table(table->lines);
    }
    free_table(table);
}

char *table_lines(struct table *table, size_t width)
{
    char *text = NULL;
    if (table == NULL)
        return NULL;
    fit_table(table, width);
    if (scols_print_table_to_string(table->lines, &text) != 0)
        text = NULL;
    free_table(table);
    return text;
}
