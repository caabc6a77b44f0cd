/* The table of settings, and the samples. tests/docs/test_settings_page.py checks the reference. */
#include "checks/kinds.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/schema.h"
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

enum { SHORT_LINES_MAX = 25 };

static struct conf_row conf_rows[CONF_TEST_ROWS_MAX];
static size_t conf_row_count;
static struct conf_test t;

static void set_up(void)
{
    conf_test_init(&t);
}

static void tear_down(void)
{
    conf_test_close(&t);
}

TEST(rows_are_whole)
{
    char prefix[CONF_PREFIX_SIZE];
    for (size_t i = 0; i < conf_row_count; i++) {
        const struct conf_row *row = &conf_rows[i];
        ck_assert_msg(row->help != NULL && *row->help != '\0', "%s has no help", row->path);
        ck_assert_uint_lt(strlen(row->path) + 3, CONF_PREFIX_SIZE);
        for (size_t j = 0; j < i; j++)
            ck_assert_msg(strcmp(conf_rows[j].path, row->path) != 0, "%s is twice", row->path);
        ck_assert(row->type != CONF_TYPE_CHOICE || row->choices != NULL);
        ck_assert(row->min <= row->max);
        ck_assert_ptr_nonnull(conf_row_prefix(row, prefix));
    }
}

TEST(rows_are_found)
{
    struct conf_index index;
    ck_assert_uint_le(2 * conf_row_count, CONF_INDEX_SIZE);
    conf_index_init(&index);
    const struct conf_row *row = conf_row_find(&index, "services.*.members[]", "priority");
    ck_assert_ptr_nonnull(row);
    ck_assert_str_eq(row->fallback, "100");
    ck_assert_ptr_null(conf_row_find(&index, "services.*", "priority"));
    ck_assert_ptr_null(conf_row_find(&index, "services", "web"));
    ck_assert_ptr_null(conf_row_find(&index, "check", "interval"));
    row = conf_row_find(&index, "checks.*", "type");
    ck_assert_int_eq(conf_row_choice(row, "plugin"), 0);
    ck_assert_int_gt(conf_row_choice(row, "tcp"), 0);
    ck_assert_int_eq(conf_row_choice(row, "htt"), -1);
    ck_assert_int_eq(conf_row_choice(row, ""), -1);
}

/* A misspelt name would make the type refuse that setting. */
TEST(kinds_take_settings_that_exist)
{
    struct conf_index index;
    char names[CONF_TYPES_SIZE];
    conf_index_init(&index);
    for (size_t i = 0; kinds_at(i) != NULL; i++) {
        const struct kind_settings *settings = kinds_settings(kinds_at(i)->name);
        text_copy(names, sizeof(names), settings->takes);
        for (char *rest = names, *name; (name = strsep(&rest, "|")) != NULL && *name != '\0';)
            ck_assert_msg(conf_row_find(&index, "checks.*", name) != NULL, "%s takes '%s'",
                          kinds_at(i)->name, name);
    }
}

TEST(schema_prints_every_setting)
{
    struct buf out;
    buf_init(&out, OUTPUT_MAX);
    conf_print_schema(&out);
    for (size_t i = 0; i < conf_row_count; i++)
        ck_assert_msg(strstr(buf_string(&out), conf_rows[i].path) != NULL, "%s", conf_rows[i].path);
    ck_assert(!out.failed);
    buf_close(&out);
}

TEST(samples_load)
{
    static const char *const samples[] = {"ephor.conf", "three-controllers.conf", "examples.conf"};
    for (size_t i = 0; i < sizeof(samples) / sizeof(samples[0]); i++) {
        char path[512];
        snprintf(path, sizeof(path), SAMPLES "%s", samples[i]);
        conf_test_must_load(&t, path);
    }
    ck_assert_uint_eq(conf_policy(t.conf)->n_services, 3);
}

TEST(short_sample_is_short)
{
    struct buf text;
    int lines = 0;
    conf_test_read(SAMPLES "ephor.conf", &text);
    for (const char *c = buf_string(&text); *c != '\0'; c++)
        lines += *c == '\n';
    ck_assert_int_le(lines, SHORT_LINES_MAX);
    buf_close(&text);
    conf_test_must_load(&t, SAMPLES "ephor.conf");
    ck_assert_uint_eq(conf_policy(t.conf)->n_nodes, 2);
    ck_assert_uint_eq(conf_policy(t.conf)->n_vips, 1);
    ck_assert_uint_eq(conf_policy(t.conf)->services[0]->restart->n_argv, 3);
}

static bool prepare_suite(void)
{
    conf_row_count = conf_test_rows(conf_rows);
    return true;
}

SUITE(.prepare = prepare_suite, .setup = set_up, .teardown = tear_down);
