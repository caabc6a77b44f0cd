/* Which values are secrets, and in which forms they are found in foreign text. */
#include "orchestrator/base/mask.h"

#include "orchestrator/base/text.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>

static const char *masked(const char *text)
{
    static char copy[512];
    text_copy(copy, sizeof(copy), text);
    mask_text(copy);
    return copy;
}

static void add(const char *secret)
{
    mask_add(secret, strlen(secret));
}

static void forget(void)
{
    mask_renew();
    mask_renew();
}

TEST(each_part_of_a_secret_is_hidden)
{
    mask_add_lines(
        "# notes\nurl = https://hooks.example.org/services/SB0123456/SXyz98765?key=S0123456789\n"
        "password=Swordfish-7 \r\nuser=ann\n");
    ck_assert_str_eq(masked("no such hook /services/SB0123456/SXyz98765?key=S0123456789 here"),
                     "no such hook * here");
    ck_assert_str_eq(masked("no_team SB0123456"), "no_team *");
    ck_assert_str_eq(masked("key S0123456789, and S0123456789"), "key *, and *");
    ck_assert_str_eq(masked("login of ann with Swordfish-7"), "login of ann with *");
    ck_assert_str_eq(masked("hooks.example.org says no"), "hooks.example.org says no");
}

static const struct {
    const char *file, *secret;
} files[] = {
    {"header=Authorization: Bearer Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"header=Authorization: Token token=Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"header=Authorization: Basic YW5uOmh1c2g=\n", "YW5uOmh1c2g="},
    {"header=X-Api-Key: web-prod1\n", "web-prod1"},
    {"header=X-Hook: Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"header=Cookie: theme=dark; session=Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"token=Bearer Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"passwd=shop-frontend-prod\n", "shop-frontend-prod"},
    {"password=\"Xk29\"fjs0Qm\n", "\"Xk29\"fjs0Qm"},
    {"user=ann\nintegration=Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"url=https://ann:Xk29%40fjs0@example.org/\n", "Xk29@fjs0"},
    {"url=https://example.org/push?token=web-prod1\n", "web-prod1"},
    {"https://example.org/hook/Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"Xk29=fjs0Qm\n", "Xk29=fjs0Qm"},
    {"user=ann\nexport CLOUD_TOKEN='Xk29fjs0Qm'\n", "Xk29fjs0Qm"},
    {"credentials:\n  secret: Xk29fjs0Qm\n", "Xk29fjs0Qm"},
    {"{\n \"token\": \"Xk29fjs0Qm\",\n \"user\": \"ann\"\n}\n", "Xk29fjs0Qm"},
    {"-----BEGIN KEY-----\nb3BlbnNzaC1r\nZXktdjEAAA==\n-----END KEY-----\n", "ZXktdjEAAA=="},
};

TEST(secrets_are_found_in_files, .rows = COUNT_OF(files))
{
    char text[128];
    mask_add_lines(files[_i].file);
    text_format(text, sizeof(text), "invalid token %s!", files[_i].secret);
    ck_assert_str_eq(masked(text), "invalid token *!");
}

TEST(words_and_names_stay)
{
    mask_add_lines("url=https://hooks.example.org/services/SB0123456/SXyz98765\npassword=postgres\n"
                   "login=Administrator\nport=vm-web01\nip=10.0.0.111\ntopic=shop-frontend-prod\n"
                   "user=alerts@example.org\nplug=WEBSERVER-PROD-01\nserver=db1a-prod-frankfurt\n"
                   "OS_PROJECT_ID=4f1c2a9be07d\nflavour=general-purpose-large\ncredentials:\n"
                   "auth_url=https://login.example.org\nca=/etc/ephor/CA-2026.pem\n"
                   "header=Content-Type: application/json\nheader=Authorization: Negotiate X1\n");
    mask_add_url("https://ping.example.org/Xk29fjs0Qm/web-prod1");
    const char *text = "{\"services\": \"/services/postgres vm-web01 10.0.0.111 Administrator "
                       "shop-frontend-prod alerts@example.org WEBSERVER-PROD-01 web-prod1 "
                       "db1a-prod-frankfurt 4f1c2a9be07d general-purpose-large credentials: "
                       "https://login.example.org /etc/ephor/CA-2026.pem application/json "
                       "Negotiate, please\"}";
    ck_assert_str_eq(masked(text), text);
}

/* JSON, URLs, forms, HTML, and bytes as Python prints them. */
static const char *const escaped[] = {
    "Swordfish \\\"7\\\"/\\u00e4&\\ud83d\\ude00",
    "Swordfish \\\"7\\\"\\/ä\\u0026😀",
    "Swordfish%20%227%22/%C3%A4%26%F0%9F%98%80",
    "Swordfish+%227%22%2F%C3%A4%26%F0%9F%98%80",
    "Swordfish &quot;7&quot;/ä&amp;😀",
    "Swordfish &#x22;7&#34;/&#228;&amp;&#128512;",
    "Swordfish \"7\"/\\xc3\\xa4&\\xf0\\x9f\\x98\\x80",
};

TEST(escaped_forms_are_hidden, .rows = COUNT_OF(escaped))
{
    char text[128];
    add("Swordfish \"7\"/ä&😀");
    text_format(text, sizeof(text), "100%% \\ & (%s) %%4", escaped[_i]);
    ck_assert_str_eq(masked(text), "100% \\ & (*) %4");
}

/* Of "a:", "an:" and "ann:" before the password; what remains encodes only the user. */
TEST(base64_is_hidden_after_any_user)
{
    add("Swordfish-7");
    ck_assert_str_eq(masked("Basic YTpTd29yZGZpc2gtNw== is wrong"), "Basic YT*== is wrong");
    ck_assert_str_eq(masked("Basic YW46U3dvcmRmaXNoLTc= is wrong"), "Basic YW4*= is wrong");
    ck_assert_str_eq(masked("Basic YW5uOlN3b3JkZmlzaC03 is wrong"), "Basic YW5uO* is wrong");
}

TEST(beginnings_are_hidden)
{
    char cut[20];
    const char *answer = "invalid token Xk29fjs0Qm-1234567890";
    add("Xk29fjs0Qm-1234567890");
    add("postgres-7Xk");
    mask_sanitize(cut, sizeof(cut), answer, strlen(answer));
    ck_assert_str_eq(cut, "invalid token *");
    ck_assert_str_eq(masked("token 'Xk29fjs0Q...' expired"), "token '*...' expired");
    ck_assert_str_eq(masked("wrong password postgres-"), "wrong password *");
    ck_assert_str_eq(masked("postgres is running"), "postgres is running");
}

TEST(performance_data_keeps_its_numbers)
{
    char output[] = "PIN 12345678, Sword|fish=7 | sent=123456789B;12345678 Xk29fjs0Qm=1";
    add("12345678");
    add("Xk29fjs0Qm");
    add("Sword|fish=7");
    mask_plugin_output(output);
    ck_assert_str_eq(output, "PIN *, * | sent=123456789B;12345678 *=1");
}

TEST(what_is_short_is_no_secret)
{
    char end[] = {'1', '2', '3', '4', '5', '6', '7'}, copy[16]; /* without a terminator */
    add("ann");
    mask_add_lines("user=ann\n");
    ck_assert_str_eq(masked("ann"), "ann");
    add("12345678");
    mask_sanitize(copy, sizeof(copy), end, sizeof(end));
    ck_assert_str_eq(copy, "1234567");
}

TEST(a_replaced_secret_is_hidden_until_the_next_reload)
{
    add("Swordfish-7");
    add("Xk29fjs0Qm");
    mask_renew();
    add("Xk29fjs0Qm");
    ck_assert_str_eq(masked("Swordfish-7 Xk29fjs0Qm"), "* *");
    mask_renew();
    ck_assert_str_eq(masked("Swordfish-7 Xk29fjs0Qm"), "Swordfish-7 *");
}

TEST(thousands_of_secrets_are_hidden)
{
    char secret[32];
    for (unsigned i = 0; i < 5000; i++) {
        text_format(secret, sizeof(secret), "%08X-key", i * 2654435761u);
        add(secret);
    }
    ck_assert_str_eq(masked(secret), "*");
}

SUITE(.teardown = forget);
