/* What checks expect, and how they find it in JSON. */
#include "checks/json_value.h"
#include "checks/match.h"
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/tls/server_certificate.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

#define T MATCH_TERM

static const struct {
    const char *wanted, *text;
    bool has_all;
} texts[] = {
    {"", "anything", true},
    {"!~a, b", "x !~a, b x", true}, /* A single text has no signs. */
    {"!error", "fine", false},
    {T "!error", "fine", true},
    {T "!error", "an error", false},
    {T "=!error", "an !error", true},
    {T "one" T "two", "two one", true},
    {T "one" T "two", "one", false},
    {T "~^up \\d+$", "head\r\nup 12\r\ntail", true},
    {T "!~(?i)fatal", "FATAL", false},
    {T "~gr.n", "\xff gr\xc3\xbcn \xfe", true},
};

TEST(a_text_has_all_terms, .rows = sizeof(texts) / sizeof(texts[0]))
{
    struct match match = {.wanted = texts[_i].wanted, .compare = match_contains};
    struct match_term failed;
    match_see(&match, texts[_i].text, strlen(texts[_i].text));
    ck_assert(!match.has_given_up);
    ck_assert_int_eq(match_has_all(&match, &failed), texts[_i].has_all);
}

TEST(a_status_is_one_of_the_terms)
{
    char list[64], shown[MATCH_SHOWN_SIZE];
    const char *wanted = match_split("200-204 , 401", list, sizeof(list));
    ck_assert(match_accepts_status(wanted, 204) && match_accepts_status(wanted, 401));
    ck_assert(!match_accepts_status(wanted, 205));
    ck_assert_str_eq(match_describe(wanted, "or", shown), "200-204 or 401");
    ck_assert(match_accepts_status(T "!500-599", 404) && !match_accepts_status(T "!500-599", 500));
    ck_assert(!match_accepts_status(T "~^2" T "!204", 204));
}

/* The first takes exponential time at one place, and the second linear time at each place. */
TEST(a_pattern_gives_up, .rows = 2)
{
    enum { SIZE = 4 << 20 };
    static const char *const patterns[] = {T "~^(a+)+\\d", T "~a.*\\d"};
    struct match match = {.wanted = patterns[_i], .compare = match_contains};
    char *page = malloc(SIZE);
    ck_assert_ptr_nonnull(page);
    memset(page, 'a', SIZE);
    match_see(&match, page, SIZE);
    free(page);
    ck_assert(match.has_given_up);
}

static const struct {
    const char *path, *value; /* NULL: It is not found. */
} paths[] = {
    {"a.0.b", "1"},        {"a[0].b", "1"},     {"$.a[1].b", "2"}, {".a[-1].b", "2"},
    {"a.length", "2"},     {"a[2]", NULL},      {"a[-3]", NULL},   {"a[0", NULL},
    {"[\"x.y\"][0]", "3"}, {"$['x.y'].0", "3"}, {"x.y[0]", "3"},   {"m[0]", "literal"},
    {"$", "own"},          {"o.length", "7"},
};

TEST(a_path_has_the_usual_notations, .rows = sizeof(paths) / sizeof(paths[0]))
{
    static const char json[] = "{\"a\":[{\"b\":1},{\"b\":2}],\"x.y\":[3],\"m\":[0],"
                               "\"m[0]\":\"literal\",\"$\":\"own\",\"o\":{\"length\":7}}";
    char value[128];
    bool is_found = json_value_find(json, strlen(json), paths[_i].path, value, sizeof(value));
    ck_assert_pstr_eq(is_found ? value : NULL, paths[_i].value);
}

#define BAD "\xef\xbf\xbd"

static const struct {
    const char *json, *read; /* NULL: It is refused. */
} documents[] = {
    {"[\"GIF\\u0000\\\\u0000\"]", "[\"GIF" BAD "\\\\u0000\"]"},
    {"{\"\\u0000\":\"\\ud83d \\ud83d\\ude00\"}", "{\"" BAD "\":\"" BAD " \xf0\x9f\x98\x80\"}"},
    {"[\"gr\xfcn \xc3\xbc\"]", "[\"gr" BAD "n \xc3\xbc\"]"},
    {"\xef\xbb\xbf[18446744073709551615,1e999,NaN,-Infinity,-5,true]",
     "[\"18446744073709551615\",\"1e999\",\"NaN\",\"-Infinity\",-5,true]"},
    {"[\"\\u0000\",]", NULL},
    {"[nan]", NULL},
};

TEST(one_odd_value_leaves_json_readable, .rows = sizeof(documents) / sizeof(documents[0]))
{
    json_auto_t *json = foreign_json_read(documents[_i].json, strlen(documents[_i].json), 0, NULL);
    char *text = json == NULL ? NULL : json_dumps(json, JSON_COMPACT);
    ck_assert_pstr_eq(text, documents[_i].read);
    free(text);
}

TEST(the_position_counts_bytes_of_the_original)
{
    static const char json[] = "{\"a\":\"\\u0000\xff\"},{}";
    json_error_t error;
    json_auto_t *first = foreign_json_read(json, strlen(json), JSON_DISABLE_EOF_CHECK, &error);
    ck_assert_ptr_nonnull(first);
    ck_assert_str_eq(json + error.position, ",{}");
}

TEST(a_short_lived_certificate_hides_no_other)
{
    static const int64_t hour_ms = 3600000, day_ms = 24 * hour_ms;
    struct server_certificate first = {.end_ms = now_wall_ms() + 5 * hour_ms,
                                       .lifetime_ms = 12 * hour_ms};
    const struct server_certificate ca = {
        .end_ms = now_wall_ms() + 10 * day_ms, .lifetime_ms = 3650 * day_ms, .is_ca = true};
    ck_assert_int_eq(server_certificate_limits(&first, 14, 3).warning_ms, 2 * hour_ms);
    ck_assert_int_eq(server_certificate_limits(&first, 2, 3).warning_ms, 2 * day_ms);
    ck_assert_int_eq(server_certificate_limits(&ca, 14, 3).critical_ms, 3 * day_ms);
    server_certificate_merge(&first, &ca);
    ck_assert(first.is_ca);
}
