/* Performance data: what real plugins print, and what they should not. */
#include "checks/perfdata.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"

#include <math.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

static struct perfdata_item item;

static bool parse_one(const char *text)
{
    const char *cursor = text;
    return perfdata_next(&cursor, &item);
}

static int count(const char *text)
{
    int n = 0;
    while (perfdata_next(&text, &item))
        n++;
    ck_assert_int_eq(*text, '\0');
    return n;
}

TEST(every_field)
{
    ck_assert(parse_one("time=0.0042s;1:5;@~:10;0;60;"));
    ck_assert_str_eq(item.label, "time");
    ck_assert_double_eq(item.value, 0.0042);
    ck_assert(item.has_value);
    ck_assert_str_eq(item.unit, "s");
    ck_assert_int_eq(item.kind, PERFDATA_SECONDS);
    ck_assert_str_eq(item.warning, "1:5");
    ck_assert_str_eq(item.critical, "@~:10");
    ck_assert(item.has_min && item.min == 0);
    ck_assert(item.has_max && item.max == 60);
}

TEST(missing_fields)
{
    ck_assert(parse_one("load1=0.120;;;0;"));
    ck_assert_str_eq(item.warning, "");
    ck_assert(item.has_min && !item.has_max);
    ck_assert(parse_one("n=1"));
    ck_assert(!item.has_min && !item.has_max);
    ck_assert(parse_one("n=1;;20")); /* as far as it goes */
    ck_assert_str_eq(item.critical, "20");
    ck_assert(parse_one("n=-5%;~:-1;;-10;1e2"));
    ck_assert(item.min == -10 && item.max == 100);
    ck_assert(parse_one("n=1;;;x;y"));
    ck_assert(!item.has_min && !item.has_max);
}

TEST(unknown_value)
{
    ck_assert(parse_one("rta=U;1;2"));
    ck_assert(!item.has_value);
    ck_assert_str_eq(item.warning, "1");
    ck_assert(parse_one("rta=U"));
    ck_assert(!item.has_value);
    ck_assert(!parse_one("rta=Ux"));
}

TEST(labels)
{
    ck_assert(parse_one("'a b'=1"));
    ck_assert_str_eq(item.label, "a b");
    ck_assert(parse_one("'it''s'=1"));
    ck_assert_str_eq(item.label, "it's");
    ck_assert(parse_one("/home=1"));
    ck_assert_str_eq(item.label, "/home");
    ck_assert(parse_one("'x=y'=1"));
    ck_assert_str_eq(item.label, "x=y");
    ck_assert(parse_one("ping::rta=1")); /* of check_multi */
    ck_assert_str_eq(item.label, "ping::rta");
    ck_assert(!parse_one("=1"));
    ck_assert(!parse_one("''=1"));
    ck_assert(!parse_one("'open=1"));
    ck_assert(!parse_one("a'b=1"));
}

TEST(numbers)
{
    static const struct {
        const char *text;
        double value;
    } good[] = {{"a=+1", 1},
                {"a=-1.5", -1.5},
                {"a=.5", 0.5},
                {"a=5.", 5},
                {"a=1e3", 1000},
                {"a=1E-3", 0.001},
                {"a=123456789012", 123456789012.0}};
    static const char *const bad[] = {"a=",     "a=x",     "a=1,5", "a=--1", "a=nan", "a=inf",
                                      "a=0x10", "a=1.2.3", "a=.",   "a=1=2", "a=- 1"};
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        ck_assert_msg(parse_one(good[i].text), "%s", good[i].text);
        ck_assert_double_eq(item.value, good[i].value);
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        ck_assert_msg(!parse_one(bad[i]), "%s", bad[i]);
    ck_assert(parse_one("a=1e999"));
    ck_assert(!item.has_value); /* not a number that anything could show */
}

TEST(units)
{
    static const struct {
        const char *text;
        enum perfdata_kind kind;
        double scale;
    } list[] = {{"a=1", PERFDATA_PLAIN, 1},         {"a=1ms", PERFDATA_SECONDS, 1e-3},
                {"a=1us", PERFDATA_SECONDS, 1e-6},  {"a=1%", PERFDATA_RATIO, 0.01},
                {"a=1c", PERFDATA_COUNTER, 1},      {"a=1B", PERFDATA_BYTES, 1},
                {"a=1KB", PERFDATA_BYTES, 1000},    {"a=1kB", PERFDATA_BYTES, 1e3},
                {"a=1MB", PERFDATA_BYTES, 1e6},     {"a=1GB", PERFDATA_BYTES, 1e9},
                {"a=1TB", PERFDATA_BYTES, 1e12},    {"a=1PB", PERFDATA_BYTES, 1e15},
                {"a=1MiB", PERFDATA_BYTES, 0x1p20}, {"a=1TiB", PERFDATA_BYTES, 0x1p40},
                {"a=1PiB", PERFDATA_BYTES, 0x1p50}, {"a=1s", PERFDATA_SECONDS, 1},
                {"a=1ns", PERFDATA_SECONDS, 1e-9},  {"a=1m", PERFDATA_SECONDS, 60},
                {"a=1h", PERFDATA_SECONDS, 3600},   {"a=1d", PERFDATA_SECONDS, 86400},
                {"a=1b", PERFDATA_PLAIN, 1},        {"a=1KiB", PERFDATA_BYTES, 1024},
                {"a=1GiB", PERFDATA_BYTES, 0x1p30}, {"a=1rpm", PERFDATA_PLAIN, 1},
                {"a=1e", PERFDATA_PLAIN, 1}};
    for (size_t i = 0; i < sizeof(list) / sizeof(list[0]); i++) {
        ck_assert(parse_one(list[i].text));
        ck_assert_int_eq(item.kind, list[i].kind);
        ck_assert_double_eq(item.scale, list[i].scale);
        ck_assert_double_eq(item.value, 1);
    }
    ck_assert(!parse_one("a=1averylongunitindeed"));
}

TEST(bad_item_spares_its_neighbours)
{
    ck_assert_int_eq(count("a=1 b=x c=3 ' d=4 e= f=6"), 4);
    ck_assert_int_eq(count(""), 0);
    ck_assert_int_eq(count("   "), 0);
    ck_assert_int_eq(count("garbage without end"), 0);
    ck_assert_int_eq(count("a=1\nb=2;3\tc=3"), 3);
    ck_assert_int_eq(count("load1=0.1;5;10;0; load5=0.2;4;6;0; load15=0.3;3;4;0;"), 3);
    ck_assert_int_eq(count("rta=0.03ms;200.0;500.0;0; pl=0%;40;80;; rtmax=0.08ms;;;;"), 3);
}

TEST(random_bytes)
{
    static const char alphabet[] = "abU'=;.-+e0123456789% |\xc3,:@~";
    uint64_t random = 3;
    char text[64];
    for (int round = 0; round < 100000; round++) {
        size_t size = (size_t)(round % 63);
        for (size_t i = 0; i < size; i++) {
            random = random * 6364136223846793005ULL + 1442695040888963407ULL;
            text[i] = alphabet[(random >> 33) % (sizeof(alphabet) - 1)];
        }
        text[size] = '\0';
        count(text);
    }
}

TEST(numbers_are_those_of_strtod)
{
    uint64_t random = 1;
    for (int n = 0; n < 20000; n++) {
        char text[32] = "n=";
        int size = 2 + n % 19;
        for (int i = 0; i < size; i++) {
            random = random * 6364136223846793005ULL + 1442695040888963407ULL;
            text[2 + i] = (char)('0' + (random >> 33) % 10);
        }
        text[2 + (random >> 50) % (uint64_t)size] = '.';
        if (!parse_one(text) || item.value != strtod(text + 2, NULL))
            ck_abort_msg("%s is read as %.17g", text, item.value);
    }
}

TEST(items_are_read_as_plugins_mean_them)
{
    static const char *const cases[][2] = {
        {"last minute busy=9 last day busy=1", "last minute busy;;|last day busy;;|"},
        {"a b=x c d =1 | e=2 , f=3", "c d;;|e;;|f;;|"},
        {"used=5 MB free=3 MB c drive=1", "used;;|free;;|c drive;;|"},
        {"d=1 d=U d=3%", "d;;|d #2;;|d #3;;|"},
        {"'d #2'=1 d=2 d=3 'd #3'=4", "d #2;;|d;;|d #3;;|d #3 #2;;|"},
        {"a=70;10;5 b=-60;-70;-80", "a;10:;5:|b;-70:;-80:|"},
        {"a=1;5;10 b=1;5;5 c=1;5;0 d=1;0:9;5", "a;5;10|b;5;5|c;5;0|d;0:9;5|"}};
    static struct perfdata_reader reader;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char seen[512] = "";
        perfdata_open(&reader, cases[i][0], PERFDATA_BY_LABEL);
        for (size_t used = 0; perfdata_read(&reader, &item); used = strlen(seen))
            text_format(seen + used, sizeof(seen) - used, "%s;%s;%s|", item.label, item.warning,
                        item.critical);
        ck_assert_str_eq(seen, cases[i][1]);
    }
}
