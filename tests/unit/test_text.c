/* Text: cutting, names, durations, sizes, distances. */
#include "orchestrator/base/name.h"
#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

TEST(test_copies_are_cut_between_characters)
{
    char dst[5];
    ck_assert(text_copy(dst, sizeof(dst), "four"));
    ck_assert_str_eq(dst, "four");
    ck_assert(!text_copy(dst, sizeof(dst), "fives"));
    ck_assert_str_eq(dst, "five");
    ck_assert(!text_copy(dst, sizeof(dst), "abc\xc3\xa9"));
    ck_assert_str_eq(dst, "abc");
    ck_assert(!text_copy(dst, sizeof(dst), "a\xe2\x82\xac\xe2\x82\xac"));
    ck_assert_str_eq(dst, "a\xe2\x82\xac");
    ck_assert(!text_format(dst, sizeof(dst), "%s%d", "ab", 1234));
    ck_assert_str_eq(dst, "ab12");
    ck_assert(!text_copy(dst, 1, "x"));
    ck_assert_str_eq(dst, "");
}

TEST(text_for_people_ends_with_a_word)
{
    char dst[16];
    ck_assert(text_copy_words(dst, sizeof(dst), "renew it on c1."));
    ck_assert_str_eq(dst, "renew it on c1.");
    ck_assert(!text_copy_words(dst, sizeof(dst), "renew it on c1, or elsewhere"));
    ck_assert_str_eq(dst, "renew it on\xe2\x80\xa6");
    ck_assert(!text_copy_words(dst, sizeof(dst), "look, it is there"));
    ck_assert_str_eq(dst, "look, it is\xe2\x80\xa6");
    ck_assert(!text_copy_words(dst, sizeof(dst), "0123456789abcdef0123"));
    ck_assert_str_eq(dst, "0123456789ab\xe2\x80\xa6");
    ck_assert(!text_format_words(dst, sizeof(dst), "%s: %s", "c1", "connection refused"));
    ck_assert_str_eq(dst, "c1\xe2\x80\xa6");
}

TEST(test_any_bytes_become_printable)
{
    char dst[64];
    ck_assert_uint_eq(text_sanitize(dst, sizeof(dst), "a\tb\n\x01z\0y", 9), 6);
    ck_assert_str_eq(dst, "a\tb\n z");
    text_sanitize(dst, sizeof(dst), "\xff|\xc3\xa9|\xc3", 6);
    ck_assert_str_eq(dst, "\xef\xbf\xbd|\xc3\xa9|\xef\xbf\xbd");
    static const char *const tricks[] = {"\xc2\x9b", "\xe2\x80\xae", "\xe2\x81\xa6", "\xd8\x9c"};
    for (size_t i = 0; i < sizeof(tricks) / sizeof(tricks[0]); i++) {
        text_sanitize(dst, sizeof(dst), tricks[i], strlen(tricks[i]));
        ck_assert_str_eq(dst, "\xef\xbf\xbd");
    }
    text_sanitize(dst, sizeof(dst), "\xc2\xa0\xe2\x80\xaf\xd7\x90", 7); /* spaces, and Hebrew */
    ck_assert_str_eq(dst, "\xc2\xa0\xe2\x80\xaf\xd7\x90");
    text_sanitize(dst, sizeof(dst), "\xc0\xaf", 2); /* an overlong slash */
    ck_assert_ptr_null(strchr(dst, '/'));
    text_sanitize(dst, 4, "\xff\xff", 2); /* as many as fit whole */
    ck_assert_str_eq(dst, "\xef\xbf\xbd");
}

TEST(test_words_are_whole)
{
    ck_assert(text_has_word("web on n1", "web"));
    ck_assert(text_has_word("web2, web", "web"));
    ck_assert(text_has_word("web/n1/http", "n1"));
    ck_assert(!text_has_word("web2 on n1", "web"));
    ck_assert(!text_has_word("my-web", "web"));
    ck_assert(!text_has_word("", "web"));
}

TEST(test_durations)
{
    static const struct {
        const char *text;
        int64_t ms;
    } good[] = {{"0s", 0},       {"10s", 10000},     {"300ms", 300},   {"5m", 300000},
                {"1h", 3600000}, {"1h30m", 5400000}, {"2d", 172800000}};
    static const char *const bad[] = {"",
                                      "5",
                                      "s",
                                      "5x",
                                      "-1s",
                                      "1s ",
                                      " 1s",
                                      "1.5s",
                                      "1s1",
                                      "99999999999999999999s",
                                      "9223372036854775807d"};
    int64_t ms;
    char text[32];
    for (size_t i = 0; i < sizeof(good) / sizeof(good[0]); i++) {
        ck_assert_msg(text_parse_duration(good[i].text, &ms), "%s", good[i].text);
        ck_assert_int_eq(ms, good[i].ms);
        ck_assert(text_parse_duration(text_from_duration(text, sizeof(text), ms), &ms));
        ck_assert_int_eq(ms, good[i].ms); /* what it writes it can read */
    }
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        ck_assert_msg(!text_parse_duration(bad[i], &ms), "'%s'", bad[i]);
    ck_assert_str_eq(text_from_duration(text, sizeof(text), 1500), "1500ms");
    ck_assert_str_eq(text_from_age(text, sizeof(text), 125000), "2m");
    ck_assert_str_eq(text_from_wall(text, sizeof(text), 1700000000042), "2023-11-14T22:13:20.042Z");
    ck_assert_str_eq(text_from_wall(text, sizeof(text), 0), "");
    ck_assert(text_parse_wall("2024-02-29", &ms));
    ck_assert_int_eq(ms, INT64_C(1709164800000));
    ck_assert(!text_parse_wall("2026-02-29", &ms));
}

TEST(test_moments)
{
    static const char *const same[] = {
        "2024-02-29T23:30",       "2024-02-29 23:30:00.999Z", "2024-03-01T00:30:00+01:00",
        "2024-02-29 18:00 -0530", "2024-02-29 23:30 UTC",     "2024-03-01T00:30 01:00",
        "1709249400000"};
    static const char *const bad[] = {"",
                                      "23:30",
                                      "2024-02-29T",
                                      "2024-02-29T24:00",
                                      "2024-02-29 x",
                                      "2024-02-29T23:30+1",
                                      "2024-02-30T00:30+01:00"};
    int64_t ms;
    for (size_t i = 0; i < sizeof(same) / sizeof(same[0]); i++)
        ck_assert_msg(text_parse_wall(same[i], &ms) && ms == INT64_C(1709249400000), "'%s'",
                      same[i]);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        ck_assert_msg(!text_parse_wall(bad[i], &ms), "'%s'", bad[i]);
}

TEST(test_integers)
{
    int64_t value;
    ck_assert(text_parse_int("-5", -10, 10, &value));
    ck_assert_int_eq(value, -5);
    ck_assert(text_parse_int("10", -10, 10, &value));
    ck_assert(!text_parse_int("11", -10, 10, &value));
    ck_assert(!text_parse_int("", 0, 10, &value));
    ck_assert(!text_parse_int(" 1", 0, 10, &value));
    ck_assert(!text_parse_int("1 ", 0, 10, &value));
    ck_assert(!text_parse_int("0x1", 0, 10, &value));
    ck_assert(!text_parse_int("99999999999999999999", INT64_MIN, INT64_MAX, &value));
}

TEST(test_hosts_and_ports)
{
    char host[16];
    uint16_t port;
    ck_assert(text_split_port("db1:5432", host, sizeof(host), &port));
    ck_assert_str_eq(host, "db1");
    ck_assert_uint_eq(port, 5432);
    ck_assert(text_split_port("[fd00::1]:80", host, sizeof(host), &port));
    ck_assert_str_eq(host, "fd00::1");
    ck_assert(!text_split_port("fd00::1:80", host, sizeof(host), &port));
    ck_assert(!text_split_port("db1", host, sizeof(host), &port));
    ck_assert(!text_split_port(":80", host, sizeof(host), &port));
    ck_assert(!text_split_port("db1:0", host, sizeof(host), &port));
    ck_assert(!text_split_port("sixteen-letters-:1", host, sizeof(host), &port));
}

TEST(test_names)
{
    char name[64];
    ck_assert(text_is_name("web-1_b"));
    ck_assert(!text_is_name(""));
    ck_assert(!text_is_name("1web"));
    ck_assert(!text_is_name("web.1"));
    ck_assert(!text_is_name("w b"));
    memset(name, 'a', sizeof(name));
    name[47] = '\0';
    ck_assert(text_is_name(name));
    name[47] = 'a';
    name[48] = '\0';
    ck_assert(!text_is_name(name));
    name_from_text(name, "web-1_b");
    ck_assert_str_eq(name, "web-1_b");
    name_from_text(name, "Disk /var (%)");
    ck_assert_str_eq(name, "Disk-var");
    name_from_text(name, "10.0.0.1");
    ck_assert_str_eq(name, "n-10-0-0-1");
    name_from_text(name, "True");
    ck_assert_str_eq(name, "n-True");
    name_from_text(name, "");
    ck_assert_str_eq(name, "n-");
    name_from_text(name, "a-name-that-is-longer-than-any-name-may-be-and-has.dots");
    ck_assert(text_is_name(name));
    ck_assert(text_starts_with("failover", "fail"));
    ck_assert(!text_starts_with("fai", "fail"));
}

TEST(test_distances)
{
    ck_assert_uint_eq(text_distance("", ""), 0);
    ck_assert_uint_eq(text_distance("intervall", "interval"), 1);
    ck_assert_uint_eq(text_distance("kitten", "sitting"), 3);
    ck_assert_uint_eq(text_distance("", "abc"), 3);
}
