/* Lines of tokens, and headers that show one. */
#include "orchestrator/sys/token.h"
#include "tests/harness/harness.h"

#include <stdio.h>
#include <string.h>

#define HASH "5a7fe6937aaf7158d280672eadb72087297e55ba08423bd9ffd256acf2ad5164"

TEST(a_token_is_known_again)
{
    char text[TOKEN_TEXT_SIZE], other[TOKEN_TEXT_SIZE], line[TOKEN_LINE_SIZE], header[128];
    uint8_t hash[TOKEN_HASH_SIZE];
    struct token token = {.name = "deploy", .role = TOKEN_OPERATE, .until_wall_s = 1798848000};
    struct token read;
    ck_assert_int_eq(token_make(text, &token, NULL), ERR_OK);
    token_write_line(&token, line);
    ck_assert_ptr_null(strstr(line, text));
    ck_assert_ptr_nonnull(strstr(line, " 2027-01-01"));
    ck_assert_int_eq(token_read_line(line, &read, NULL), ERR_OK);
    ck_assert_str_eq(read.name, "deploy");
    ck_assert_int_eq(read.role, TOKEN_OPERATE);
    ck_assert_int_eq(read.until_wall_s, token.until_wall_s);
    snprintf(header, sizeof(header), "Bearer %s", text);
    ck_assert(token_from_header(header, false, other));
    token_hash(other, hash);
    ck_assert(token_is(&read, hash));
    other[10] ^= 1;
    token_hash(other, hash);
    ck_assert(!token_is(&read, hash));
}

TEST(bad_lines_are_told)
{
    static const struct {
        const char *line, *text;
    } cases[] = {
        {"deploy", "a line consists of a name"},
        {"deploy read", "a line consists of a name"},
        {"deploy read " HASH " 2027-01-01 more", "a line consists of a name"},
        {"../x read " HASH, "'../x' is not a name"},
        {"deploy root " HASH, "'root' is not a role"},
        {"deploy read 5a7f", "64 hexadecimal digits"},
        {"deploy read ephor_" HASH, "this is the token itself"},
        {"deploy read " HASH " tomorrow", "'tomorrow' is not a date"},
        {"deploy read " HASH " 2027-13-01", "is not a date such as 2027-03-01"},
        {"deploy read " HASH " 2027-02-30", "is not a date such as 2027-03-01"},
    };
    struct token token;
    struct errbuf e;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_int_eq(token_read_line(cases[i].line, &token, &e), ERR_INVALID);
        ck_assert_msg(strstr(e.text, cases[i].text) != NULL, "%s: %s", cases[i].line, e.text);
    }
    ck_assert_int_eq(token_read_line("", &token, &e), ERR_NOT_FOUND);
    ck_assert_int_eq(token_read_line("  # of last year\r\n", &token, &e), ERR_NOT_FOUND);
    ck_assert_int_eq(token_read_line("deploy\tread  " HASH " # CI\nnext", &token, &e), ERR_OK);
}

TEST(headers_of_strangers)
{
    char text[TOKEN_TEXT_SIZE], big[2000];
    memset(big, 'Q', sizeof(big) - 1);
    memcpy(big, "Basic ", 6);
    big[sizeof(big) - 1] = '\0';
    ck_assert(!token_from_header(NULL, true, text));
    ck_assert(!token_from_header("", true, text));
    ck_assert(!token_from_header("Digest x", true, text));
    ck_assert(!token_from_header(big, true, text));
    ck_assert(!token_from_header("Basic !!!!", true, text));
    ck_assert(!token_from_header("Basic QUJD", true, text)); /* ABC: no password */
    ck_assert(!token_from_header("Basic YTpi", false, text));
    ck_assert(token_from_header("basic YTpi", true, text)); /* a:b */
    ck_assert_str_eq(text, "b");
    ck_assert(token_from_header("Basic OnRva2Vu", true, text)); /* :token */
    ck_assert_str_eq(text, "token");
}
