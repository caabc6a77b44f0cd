/* The digests here are what "config diff --json" of the releases prints as file_digest, with all
 * plugins in the first folder of plugins.path. If one changes, the ephorctl of that release can no
 * longer apply a file: add a form. */
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_message.h"

#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

#define SMALL TEST_SRCDIR "/tests/releases/policy.conf"
#define COMPLETE TEST_SRCDIR "/tests/unit/released.conf"

static const struct {
    const char *path;
    enum policy_form form;
    const char *digest;
} recorded[] = {
    {SMALL, POLICY_FORM_0_1, "7cb3791aa138c07e78ae545c9b19f8b9"},
    {SMALL, POLICY_FORM_0_2, "838aafedb9e303e902f5b6b25e34fbc5"},
    {SMALL, POLICY_FORM_CURRENT, "5b2d963100daca5d838aafedb9e303e902f5b6b25e34fbc5"},
    {COMPLETE, POLICY_FORM_0_2, "5bb00d343233569d5944d3a976abe948"},
    {COMPLETE, POLICY_FORM_0_4, "8eacf0b08982ddf75bb00d343233569d5944d3a976abe948"},
};

static const char *const of_other_files[] = {
    "61de9d01de738250d66bb22d4e2abff8",
    "e4b8fafb9a3f6d04eb33a8ad7b65fd35",
    "b82cdd54cda182d9838aafedb9e303e902f5b6b25e34fbc5", /* Only the source differs. */
    "838aafedb9e303e9",
    "",
};

static struct conf_test file;

static void setup(void)
{
    conf_test_init(&file);
}

static void teardown(void)
{
    conf_test_close(&file);
}

SUITE(.setup = setup, .teardown = teardown);

static const ProtobufCBinaryData *load(const char *path)
{
    conf_test_load(&file, path, CONF_ELSEWHERE);
    ck_assert_str_eq(buf_string(&file.report.errors), "");
    return conf_packed(file.conf);
}

TEST(digests_of_the_releases_are_recognised, .rows = COUNT_OF(recorded))
{
    char digest[DIGEST_SIZE];
    const ProtobufCBinaryData *policy = load(recorded[_i].path);
    policy_digest_in_form(policy, recorded[_i].form, digest);
    ck_assert_str_eq(digest, recorded[_i].digest);
    ck_assert(policy_has_file_digest(policy, digest));
}

TEST(a_budget_that_is_written_with_its_default_is_marked, .rows = 4)
{
    static const char *const budgets[] = {"restart_budget = 3;", "moves_max = 6;",
                                          "site_moves_max = 2;", "restart_tries = 1;"};
    static const char format[] =
        "name = \"t\"; nodes : { a : { address = \"10.0.0.1\"; transport = \"local\"; }; };"
        "checks : { c : { type = \"tcp\"; port = 1; }; };"
        "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"c\" ]; %s }; };";
    char text[sizeof(format) + NAME_SIZE], plain[DIGEST_SIZE], digest[DIGEST_SIZE];
    text_format(text, sizeof(text), format, "");
    conf_test_must_load_text(&file, text);
    ck_assert_uint_eq(conf_policy(file.conf)->services[0]->written_budgets, 0);
    policy_digest(conf_packed(file.conf), plain);
    text_format(text, sizeof(text), format, budgets[_i]);
    conf_test_must_load_text(&file, text);
    ck_assert_uint_eq(conf_policy(file.conf)->services[0]->written_budgets, 1U << _i);
    policy_digest_in_form(conf_packed(file.conf), POLICY_FORM_0_4, digest);
    ck_assert_str_eq(digest, plain);
}

TEST(digests_of_other_files_are_refused, .rows = COUNT_OF(of_other_files))
{
    const ProtobufCBinaryData *policy = load(SMALL);
    ck_assert(!policy_has_file_digest(policy, of_other_files[_i]));
    for (int form = 0; form < POLICY_FORM_COUNT; form++)
        ck_assert(!policy_has_fetched_digest(policy, (enum policy_form)form, of_other_files[_i]));
}

/* In another form, the digest may be that of an earlier policy without labels or placement. */
TEST(a_fetched_digest_counts_only_in_its_form, .rows = 2)
{
    const ProtobufCBinaryData *policy = load(recorded[_i].path);
    for (int form = 0; form < POLICY_FORM_COUNT; form++)
        ck_assert_int_eq(
            policy_has_fetched_digest(policy, (enum policy_form)form, recorded[_i].digest),
            form == (int)recorded[_i].form);
}
