/* Text files as people save them. */
#include "orchestrator/base/charset.h"
#include "tests/harness/harness.h"

#include <string.h>

#define ASSERT_DECODED(bytes, wanted)              \
    do {                                           \
        struct buf b;                              \
        buf_init(&b, 1000);                        \
        buf_append(&b, bytes, sizeof(bytes) - 1);  \
        charset_decode_buf(&b);                    \
        ck_assert(!b.failed);                      \
        ck_assert_str_eq(buf_string(&b), wanted);  \
        ck_assert_uint_eq(b.size, strlen(wanted)); \
        buf_close(&b);                             \
    } while (0)

TEST(files_become_utf_8)
{
    ASSERT_DECODED("", "");
    ASSERT_DECODED("a\xfc", "a\xfc");
    ASSERT_DECODED("\xef\xbb\xbf", "");
    ASSERT_DECODED("\xef\xbb\xbfname\r\n", "name\r\n");
    ASSERT_DECODED("\xff\xfe", "");
    ASSERT_DECODED("\xff\xfe"
                   "a\0\xfc\0",
                   "a\xc3\xbc");
    ASSERT_DECODED("\xfe\xff\0a\0\xfc", "a\xc3\xbc");
    ASSERT_DECODED("\xff\xfe\x2f\x66\x2f\x66\x2f\x66\x2f\x66\x2f\x66",
                   "\xe6\x98\xaf\xe6\x98\xaf\xe6\x98\xaf\xe6\x98\xaf\xe6\x98\xaf");
    ASSERT_DECODED("\xff\xfe\x3d\xd8\x00\xde"
                   "x\0\x3d\xd8!",
                   "\xf0\x9f\x98\x80x\xef\xbf\xbd");
}

TEST(characters_have_names)
{
    char name[CHARSET_NAME_SIZE];
    ck_assert_str_eq(charset_name("\xc2\xa0", 2, name), "a no-break space (U+00A0)");
    ck_assert_str_eq(charset_name("\xe2\x80\x9c", 3, name), "a curly quote (U+201C)");
    ck_assert_str_eq(charset_name("\xc3\xbcx", 3, name), "'\xc3\xbc' (U+00FC)");
    ck_assert_str_eq(charset_name("\xfcx", 2, name), "the byte 0xfc, which is not UTF-8");
    ck_assert_uint_eq(charset_blank("\xc2\xa0x", 3), 2);
    ck_assert_uint_eq(charset_blank("\xc2", 1), 0);
    ck_assert_uint_eq(charset_blank(" ", 1), 0);
    const char text[] = "x\n\xc3\xbc\xc3\xbcy";
    ck_assert_uint_eq(charset_column(text, strchr(text, 'y')), 3);
    ck_assert_ptr_null(charset_find_flaw(text, strlen(text)));
    ck_assert_str_eq(charset_find_flaw("ab\xc3\xbc\xe0\x80\x80", 7), "\xe0\x80\x80");
}

TEST(blanks_are_shown)
{
    char text[12];
    charset_show(text, sizeof(text), "a\xc2\xa0\xfc");
    ck_assert_str_eq(text, "a<U+00A0>\xfc");
    charset_show(text, sizeof(text), "abcd\xc2\xa0");
    ck_assert_str_eq(text, "abcd");
}
