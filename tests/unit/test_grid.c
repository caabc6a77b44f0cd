/* The layout of text tables, and the fields of CSV. */
#include "orchestrator/base/grid.h"
#include "tests/harness/harness.h"

#include <locale.h>
#include <stdlib.h>

enum { SIZE = 4096 };

/* Each table has the columns A and B, and one row. */
static const struct {
    unsigned flags[2];
    const char *cells[2];
    size_t width;
    const char *lines;
} tables[] = {
    {{COLUMN_RIGHT, 0}, {"100", "x"}, 80, "  A B\n100 x\n"},
    {{0, 0}, {"日本", "x"}, 80, "A    B\n日本 x\n"},
    {{0, 0}, {"", "x"}, 80, "A B\n  x\n"},
    {{COLUMN_OPTIONAL, 0}, {"", "x"}, 80, "B\nx\n"},
    {{0, COLUMN_CUT}, {"n", "no route to 192.0.2.100"}, 23, "A B\nn no route to …\n"},
    {{0, 0}, {"frankfurt-rack-12", "x"}, 12, "A          B\nfrank…k-12 x\n"},
    {{0, 0}, {"2001:db8:12::25", "x"}, 1, "A               B\n2001:db8:12::25 x\n"},
    {{COLUMN_WRAP, 0}, {"one two three\nfour", "x"}, 10, "A        B\none two  x\nthree\nfour\n"},
    {{COLUMN_WRAP, 0}, {"192.0.2.100", "xyz"}, 12, "A        B\n192.0.2.100\n         xyz\n"},
    {{0, COLUMN_WRAP}, {"web", "192.0.2.100"}, 12, "A   B\nweb\n 192.0.2.100\n"},
};

TEST(test_tables_fit, .rows = COUNT_OF(tables))
{
    struct grid grid;
    struct buf out = {.size_max = SIZE};
    grid_init(&grid, SIZE);
    grid_column(&grid, "A", tables[_i].flags[0]);
    grid_column(&grid, "B", tables[_i].flags[1]);
    grid_cell(&grid, tables[_i].cells[0], NULL);
    grid_cell(&grid, tables[_i].cells[1], NULL);
    grid_finish(&grid, tables[_i].width, 1, &out);
    ck_assert_str_eq(buf_string(&out), tables[_i].lines);
    buf_close(&out);
}

TEST(test_a_table_beyond_its_limit_fails)
{
    struct grid grid;
    struct buf out = {.size_max = SIZE};
    grid_init(&grid, 8);
    grid_column(&grid, "A", 0);
    grid_cell(&grid, "much too long", NULL);
    grid_finish(&grid, GRID_UNLIMITED, 1, &out);
    ck_assert(out.failed);
    buf_close(&out);
}

TEST(test_csv_has_no_formulas)
{
    struct buf out = {.size_max = SIZE};
    grid_csv_field("-1", true, false, &out);
    grid_csv_field("=f(\"a\")", false, false, &out);
    grid_csv_field("@b", false, false, &out);
    grid_csv_field("c", false, true, &out);
    ck_assert_str_eq(buf_string(&out), "-1\"'=f(\"\"a\"\")\"'@b\"c\"");
    buf_close(&out);
}

static bool prepare_suite(void)
{
    setlocale(LC_CTYPE, "C.UTF-8");
    return true;
}

SUITE(.prepare = prepare_suite);
