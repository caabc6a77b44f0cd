/* The table of settings, the reference sample and ephor.conf(5) say the same. */
#include "checks/kinds.h"
#include "orchestrator/base/contract.h"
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

/* Where a package puts things, for what this build was configured with. */
static void as_installed(const char *text, char out[512])
{
    static const char *const places[][2] = {{EPHOR_SYSCONFDIR, "/etc/ephor"},
                                            {EPHOR_STATEDIR, "/var/lib/ephor"},
                                            {EPHOR_LIBDIR, "/usr/lib/ephor"}};
    size_t used = 0;
    out[0] = '\0';
    while (*text != '\0') {
        size_t i = 0;
        while (i < 3 && !text_starts_with(text, places[i][0]))
            i++;
        const char *piece = i < 3 ? places[i][1] : text;
        size_t size = i < 3 ? strlen(piece) : 1;
        PRE(used + size < 512);
        memcpy(out + used, piece, size);
        used += size;
        out[used] = '\0';
        text += i < 3 ? strlen(places[i][0]) : 1;
    }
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

/* ".It Va checks.*.fall = 3" to path and default ("" if none); false: another line. */
static bool read_item(const char *line, char path[64], char fallback[256])
{
    static const char item[] = ".It Va ";
    size_t used = 0;
    if (!text_starts_with(line, item))
        return false;
    line += strlen(item);
    size_t size = strcspn(line, " \n");
    text_format(path, 64, "%.*s", (int)size, line);
    line += size;
    if (text_starts_with(line, " = "))
        for (line += 3; *line != '\n' && *line != '\0' && used < 255;) {
            bool is_quote = text_starts_with(line, "\\(dq");
            fallback[used++] = is_quote ? '"' : *line;
            line += is_quote ? 4 : 1;
        }
    fallback[used] = '\0';
    return true;
}

/* What an item says up to the next one. */
static bool item_has(const char *line, const char *wanted)
{
    const char *end = strstr(line, "\n.It "), *found = strstr(line, wanted);
    return found != NULL && (end == NULL || found < end);
}

TEST(manual_says_the_same)
{
    struct buf page;
    char path[64], fallback[256], wanted[512];
    size_t items = 0;
    conf_test_read(TEST_SRCDIR "/doc/ephor.conf.5", &page);
    for (const char *line = buf_string(&page); *line != '\0'; line++) {
        size_t i = 0;
        if (read_item(line, path, fallback)) {
            while (i < conf_row_count && strcmp(conf_rows[i].path, path) != 0)
                i++;
            ck_assert_msg(i < conf_row_count, "the manual describes %s, which is none", path);
            as_installed(conf_rows[i].fallback == NULL ? "" : conf_rows[i].fallback, wanted);
            ck_assert_msg(strcmp(wanted, fallback) == 0, "%s: manual says %s, wanted %s", path,
                          fallback, wanted);
            snprintf(wanted, sizeof(wanted), "at most %lld", (long long)conf_rows[i].max);
            ck_assert_msg(
                (conf_rows[i].type != CONF_TYPE_MAP && conf_rows[i].type != CONF_TYPE_ARRAY) ||
                    conf_rows[i].like != NULL || item_has(line, wanted),
                "%s: the manual does not say '%s'", path, wanted);
            items++;
        }
        line += strcspn(line, "\n");
        if (*line == '\0')
            break;
    }
    ck_assert_uint_eq(items, conf_row_count);
    buf_close(&page);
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

static void write_help(struct buf *out, const char *text, int indent)
{
    while (*text != '\0') {
        int size = (int)strnlen(text, (size_t)(100 - indent));
        while (text[size] != '\0' && text[size] != ' ')
            size++;
        buf_format(out, "%*s## %.*s\n", indent, "", size, text);
        text += size + (text[size] == ' ');
    }
}

static void write_group(struct buf *out, const char *prefix, int indent);

static void write_row(struct buf *out, const struct conf_row *row, const char *name, int indent)
{
    char text[1024], types[CONF_TYPES_SIZE], inner[CONF_PREFIX_SIZE];
    bool is_map = row->type == CONF_TYPE_MAP, is_list = row->type == CONF_TYPE_LIST;
    text_format(
        text, sizeof(text), "%s%s%s%s", row->help, row->flags & CONF_REQUIRED ? " Required." : "",
        row->only == NULL ? "" : " Types: ", row->only == NULL ? "" : conf_row_types(row, types));
    write_help(out, text, indent);
    buf_format(out, "%*s# %s ", indent, "", name);
    if (row->like != NULL) {
        buf_format(out, ": { <as in %s> };\n", row->like);
    } else if (row->type <= CONF_TYPE_LIST || row->type == CONF_TYPE_ACTION) {
        buf_text(out, is_map ? ": { <name> : {\n" : is_list ? "= ( {\n" : ": {\n");
        write_group(out, conf_row_prefix(row, inner), indent + 2);
        buf_format(out, "%*s# %s\n", indent, "", is_map ? "}; };" : is_list ? "} );" : "};");
    } else if (row->fallback != NULL) {
        as_installed(row->fallback, text);
        buf_format(out, "= %s;%s%s\n", text, row->choices == NULL ? "" : "  # ",
                   row->choices == NULL ? "" : row->choices);
    } else {
        buf_format(out, "= <%s>;\n",
                   row->choices != NULL ? row->choices : conf_type_text(row->type));
    }
}

static void write_group(struct buf *out, const char *prefix, int indent)
{
    CONF_EACH_ROW (row) {
        if (conf_row_name(row, prefix) == NULL)
            continue;
        buf_text(out, indent == 0 ? "\n" : "");
        write_row(out, row, conf_row_name(row, prefix), indent);
    }
}

static const char *write_reference(struct buf *out)
{
    buf_init(out, OUTPUT_MAX);
    buf_text(out, "## Every setting, with its default where it has one. See also examples.conf and "
                  "ephor.conf(5).\n");
    write_group(out, "", 0);
    return buf_string(out);
}

TEST(reference_has_every_setting_with_its_default)
{
    struct buf text, wanted;
    conf_test_read(SAMPLES "reference.conf", &text);
    ck_assert_msg(strcmp(buf_string(&text), write_reference(&wanted)) == 0,
                  "the reference sample is outdated: run 'make update-reference'");
    buf_close(&text);
    buf_close(&wanted);
}

/* make update-reference runs this. */
TEST(print_reference, .on_request = true)
{
    struct buf out;
    fputs(write_reference(&out), stdout);
    buf_close(&out);
}

static bool prepare_suite(void)
{
    conf_row_count = conf_test_rows(conf_rows);
    return true;
}

SUITE(.prepare = prepare_suite, .setup = set_up, .teardown = tear_down);
