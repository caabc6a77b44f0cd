/* What is different between two policies: lines in the words of the file, from real files. */
#include "orchestrator/machine/policy/policy_diff.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/schema.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "tests/harness/comparisons.h"
#include "tests/harness/harness.h"
#include "tests/unit/big_policy.h"
#include "tests/unit/conf_fixture.h"

static const char BASE[] =
    "name = \"demo\";\n"
    "nodes : { n1 : { address = \"10.0.0.1\"; checks = [ \"up\" ]; };\n"
    "          n2 : { address = \"10.0.0.2\"; }; };\n"
    "checks : {\n"
    "  http : { type = \"http\"; url = \"http://$ADDRESS$/\"; interval = \"5s\"; };\n"
    "  port : { type = \"tcp\"; port = 25; };\n"
    "  up : { scope = \"node\"; failover = true; command = [ \"/bin/ping\", \"$ADDRESS$\" ]; };\n"
    "  answers : { type = \"http\"; scope = \"vip\"; url = \"http://$VIP$/\"; }; };\n"
    "vips : { front : { address = \"10.0.0.100\"; interface = \"eth0\"; }; };\n"
    "services : {\n"
    "  web : { members = ( { node = \"n1\"; priority = 10; }, { node = \"n2\"; } );\n"
    "          checks = [ \"http\", \"answers\" ]; vips = [ \"front\" ]; };\n"
    "  mail : { members = ( { node = \"n2\"; } ); checks = [ \"port\" ]; }; };\n";

static struct conf_row conf_rows[CONF_TEST_ROWS_MAX];
static size_t conf_row_count;
static struct conf_test old_test, new_test;
static struct buf told;
static bool has_source; /* If not, the old policy is one of a release. */

static void setup(void)
{
    conf_test_init(&old_test);
    conf_test_init(&new_test);
    has_source = false;
    buf_init(&told, 1 << 20);
}

static void teardown(void)
{
    conf_test_close(&old_test);
    conf_test_close(&new_test);
    buf_close(&told);
}

static void on_change(void *data, const struct policy_change *change)
{
    static const char *const kinds[] = {"added", "removed", "changed"};
    (void)data;
    buf_format(&told, "%s %s", kinds[change->kind], change->object);
    if (change->setting != NULL)
        buf_format(&told, " %s: %s -> %s", change->setting,
                   change->old_value == NULL ? "none" : change->old_value,
                   change->new_value == NULL ? "none" : change->new_value);
    buf_text(&told, "\n");
}

/* BASE with one text replaced, or several: pairs of old and new text, ended by NULL. */
static char *edited(const char *const *edits)
{
    char *text = strdup(BASE);
    for (; *edits != NULL; edits += 2) {
        char *at = strstr(text, edits[0]);
        ck_assert_msg(at != NULL, "BASE has no '%s'", edits[0]);
        size_t size = strlen(text) + strlen(edits[1]) + 1;
        char *longer = malloc(size);
        text_format(longer, size, "%.*s%s%s", (int)(at - text), text, edits[1],
                    at + strlen(edits[0]));
        free(text);
        text = longer;
    }
    return text;
}

static const char *diff_of(const char *const *edits)
{
    char *text = edited(edits);
    conf_test_must_load_text(&old_test, BASE);
    conf_test_load_text(&new_test, text, CONF_ELSEWHERE);
    ck_assert_str_eq(buf_string(&new_test.report.errors), "");
    free(text);
    buf_clear(&told);
    Ephor__Policy old = *conf_policy(old_test.conf);
    old.source.len = has_source ? old.source.len : 0;
    policy_diff(&old, conf_policy(new_test.conf), on_change, NULL);
    return buf_string(&told);
}

#define DIFF(...) diff_of((const char *const[]){__VA_ARGS__, NULL})

TEST(test_settings_of_every_kind_of_object)
{
    ck_assert_str_eq(DIFF("demo", "demo"), "");
    ck_assert_str_eq(DIFF("\"demo\"", "\"show\""), "changed  name: \"demo\" -> \"show\"\n");
    ck_assert_str_eq(DIFF("vips = [ \"front\" ]", "vips = [ \"front\" ]; hold_down = \"60s\""),
                     "changed services.web hold_down: \"30s\" -> \"1m\"\n");
    ck_assert_str_eq(DIFF("interval = \"5s\"", "interval = \"1s\"; fall = 2"),
                     "changed checks.http interval: \"5s\" -> \"1s\"\n"
                     "changed checks.http fall: 3 -> 2\n");
    ck_assert_str_eq(DIFF("port = 25", "port = 25; observers = 12"),
                     "changed checks.port observers: \"none\" -> 12\n");
    ck_assert_str_eq(DIFF("port = 25", "port = 25; observers = 512"),
                     "changed checks.port observers: \"none\" -> \"all\"\n");
    ck_assert_str_eq(DIFF("interface = \"eth0\"", "interface = \"eth1\""),
                     "changed vips.front interface: \"eth0\" -> \"eth1\"\n");
    ck_assert_str_eq(DIFF("interface = \"eth0\"", "interface = \"eth0\"; watch = false"),
                     "changed vips.front watch: true -> false\n");
    ck_assert_str_eq(DIFF("10.0.0.100", "10.0.0.101"), /* also of the implied check */
                     "changed vips.front address: \"10.0.0.100\" -> \"10.0.0.101\"\n");
    ck_assert_str_eq(DIFF("\"eth0\"", "\"eth0\"; provider : { command = [ \"/p\" ]; params : { a = "
                                      "\"1=2\"; b = \"\"; }; }"),
                     "changed vips.front provider.command: none -> [ \"/p\" ]\n"
                     "changed vips.front provider.timeout: none -> \"30s\"\n"
                     "changed vips.front provider.params: none -> { a = \"1=2\"; b = \"\"; }\n");
    ck_assert_str_eq(DIFF("\"10.0.0.1\"", "\"10.0.0.1\"; parents = [ \"n2\" ]"),
                     "changed nodes.n1 parents: [] -> [ \"n2\" ]\n");
    ck_assert_str_eq(DIFF("priority = 10", "priority = 20"),
                     "changed services.web members: ( { node = \"n1\"; priority = 10; }, { node = "
                     "\"n2\"; priority = 100; } ) -> ( { node = \"n1\"; priority = 20; }, { node = "
                     "\"n2\"; priority = 100; } )\n");
    ck_assert_str_eq(DIFF("checks = [ \"port\" ]", "restart = [ \"/bin/sh\", \"-c\", \"a\\\"b\" ]"),
                     "removed checks.port\n"
                     "changed services.mail checks: [ \"port\" ] -> []\n"
                     "changed services.mail restart.command: none -> "
                     "[ \"/bin/sh\", \"-c\", \"a\\\"b\" ]\n"
                     "changed services.mail restart.timeout: none -> \"30s\"\n");
    ck_assert_str_eq(DIFF("; checks = [ \"up\" ]", ""),
                     "changed nodes.n1 checks: [ \"up\" ] -> []\n"
                     "removed checks.up\n");
    ck_assert_str_eq(DIFF("type = \"tcp\"; port = 25", "type = \"http\"; url = \"http://x/\""),
                     "changed checks.port type: \"tcp\" -> \"http\"\n"
                     "changed checks.port port: 25 -> none\n"
                     "changed checks.port host: \"$ADDRESS$\" -> none\n"
                     "changed checks.port status: none -> \"200-399\"\n"
                     "changed checks.port body: none -> \"\"\n"
                     "changed checks.port keepalive: none -> false\n"
                     "changed checks.port tls_verify: none -> true\n"
                     "changed checks.port tls_ca: none -> \"\"\n"
                     "changed checks.port tls_warning_days: none -> 14\n"
                     "changed checks.port tls_critical_days: none -> 3\n"

                     "changed checks.port url: none -> \"http://x/\"\n"
                     "changed checks.port vhost: none -> \"\"\n");
}

TEST(test_words_with_macros_are_told_once, .rows = 2)
{
    has_source = _i;
    ck_assert_str_eq(
        DIFF("$ADDRESS$/", "$ADDRESS$/health"),
        "changed checks.http url: \"http://$ADDRESS$/\" -> \"http://$ADDRESS$/health\"\n");
    ck_assert_str_eq(DIFF("\"10.0.0.2\"", "\"10.0.0.3\""),
                     "changed nodes.n2 address: \"10.0.0.2\" -> \"10.0.0.3\"\n");
    ck_assert_str_eq(DIFF("\"/bin/ping\", \"$ADDRESS$\"", "\"/bin/ping\", \"-n\", \"$ADDRESS$\""),
                     "changed checks.up command: [ \"/bin/ping\", \"$ADDRESS$\" ] -> "
                     "[ \"/bin/ping\", \"-n\", \"$ADDRESS$\" ]\n");
}

TEST(test_labels_and_what_they_select)
{
    has_source = true;
    ck_assert_str_eq(DIFF("\"10.0.0.2\"", "\"10.0.0.2\"; labels : { db = true; }",
                          "scope = \"node\"", "scope = \"node\"; apply = [ \"db\" ]"),
                     "changed nodes.n2 labels.db: none -> \"true\"\n"
                     "changed nodes.n2 selected_checks: none -> [ \"up\" ]\n"
                     "changed checks.up apply: none -> [ \"db\" ]\n");
}

TEST(test_other_spellings_are_no_change)
{
    has_source = true;
    ck_assert_str_eq(DIFF("\"5s\"", "\"5000ms\"; fall = 3"), "");
    ck_assert_str_eq(DIFF("type = \"tcp\"; port = 25", "port = 25; use = [ \"t\" ]", "vips : {",
                          "templates : { checks : { t : { type = \"tcp\"; }; }; }; ssh : { key = "
                          "\"/k\"; }; vips : {"),
                     "");
}

TEST(test_objects_that_come_and_go)
{
    ck_assert_str_eq(DIFF("mail :", "post :"), "removed services.mail\nadded services.post\n");
    ck_assert_str_eq(
        DIFF("{ node = \"n1\"; priority = 10; }, ", "", "vips = [ \"front\" ]", "vips = []",
             "\"http\", \"answers\"", "\"http\"",
             "front : { address = \"10.0.0.100\"; "
             "interface = \"eth0\"; };",
             ""),
        "removed checks.answers\n"
        "removed vips.front\n"
        "changed services.web members: ( { node = \"n1\"; priority = 10; }, { node = \"n2\"; "
        "priority = 100; } ) -> ( { node = \"n2\"; priority = 100; } )\n"
        "changed services.web checks: [ \"http\", \"answers\" ] -> [ \"http\" ]\n"
        "changed services.web vips: [ \"front\" ] -> []\n");
}

/* Another order is another policy (another digest), and no setting tells it. */
TEST(test_another_order_is_told)
{
    ck_assert_str_eq(
        DIFF("n1 : { address = \"10.0.0.1\"; checks = [ \"up\" ]; };\n          n2 : { "
             "address = \"10.0.0.2\"; };",
             "n2 : { address = \"10.0.0.2\"; };\n          n1 : { address = "
             "\"10.0.0.1\"; checks = [ \"up\" ]; };"),
        "changed  order: the same objects -> in another order\n");
}

TEST(test_the_changes_in_one_line)
{
    char line[LINE_SIZE];
    DIFF("vips = [ \"front\" ]", "vips = [ \"front\" ]; hold_down = \"60s\"", "mail :", "post :");
    policy_diff_line(conf_packed(old_test.conf), conf_packed(new_test.conf), line);
    ck_assert_str_eq(line, "-services.mail, +services.post, services.web.hold_down");
    policy_diff_line(&(ProtobufCBinaryData){0}, conf_packed(new_test.conf), line);
    ck_assert_str_eq(line, "the first policy");
    policy_diff_line(conf_packed(new_test.conf), conf_packed(new_test.conf), line);
    ck_assert_str_eq(line, "nothing");
    Ephor__Policy *few = big_policy(1, false), *many = big_policy(400, false);
    ProtobufCBinaryData old = policy_pack(few), fresh = policy_pack(many);
    policy_diff_line(&old, &fresh, line);
    free(old.data);
    free(fresh.data);
    ck_assert_uint_lt(strlen(line), LINE_SIZE);
    ck_assert_ptr_nonnull(strstr(line, "+services.service-1, +services.service-10, "));
    ck_assert_str_eq(line + strlen(line) - 13, " and 389 more");
    ephor__policy__free_unpacked(few, NULL);
    ephor__policy__free_unpacked(many, NULL);
}

TEST(test_a_check_goes_to_its_node)
{
    ck_assert_str_eq(
        diff_of((const char *const[]){"\"/bin/ping\", \"$ADDRESS$\" ]",
                                      "\"/bin/ping\", \"$ADDRESS$\" ]; via = \"ssh\"", NULL}),
        "changed checks.up via: \"local\" -> \"ssh\"\n");
}

static bool is_told[512]; /* by row of the schema */

static bool is_setting(const char *object, const char *setting)
{
    char path[200];
    for (size_t i = 0; i < conf_row_count; i++) {
        text_format(path, sizeof(path), "%s.*.%s", object, setting);
        if (strcmp(conf_rows[i].path, path) == 0)
            return true;
        if (conf_rows[i].like == NULL)
            continue; /* nodes.*.ssh has the settings of ssh, start those of restart */
        size_t size = strlen(conf_rows[i].path);
        text_format(path, sizeof(path), "%s.*.%s", object, setting);
        if (strncmp(path, conf_rows[i].path, size) == 0 && path[size] == '.') {
            char like[200];
            text_format(like, sizeof(like), "%s%s", conf_rows[i].like, path + size);
            for (size_t k = 0; k < conf_row_count; k++)
                if (strcmp(conf_rows[k].path, like) == 0)
                    return true;
        }
    }
    return false;
}

static void on_known_setting(void *data, const struct policy_change *change)
{
    char object[64];
    text_copy(object, sizeof(object), change->object);
    object[strcspn(object, ".")] = '\0';
    ck_assert_msg(change->setting == NULL || change->object[0] == '\0' ||
                      is_setting(object, change->setting),
                  "%s has no setting %s", change->object, change->setting);
    for (size_t i = 0; i < conf_row_count && change->setting != NULL; i++) {
        char path[200];
        text_format(path, sizeof(path), "%s.*.%s", object, change->setting);
        is_told[i] |= strcmp(conf_rows[i].path, path) == 0;
    }
    ++*(int *)data;
}

/* Whatever is told has the name that it has in the file, and every setting of a check is told. */
TEST(test_all_settings_are_those_of_the_file)
{
    memset(is_told, 0, sizeof(is_told));
    static const char *const edits[] = {
        "\"10.0.0.1\"",
        "\"10.0.0.9\"; ssh : { user = \"u\"; sudo = true; port = 23; connect_timeout = \"9s\"; }",
        "interval = \"5s\"",
        "interval = \"9s\"; timeout = \"9s\"; retry = \"900ms\"; fall = 9; rise = 9; failover = "
        "false; slow = \"1s\"; hours = [ \"mon 08:00-18:00\" ]; agree = 2; vantage = [ \"c1\", "
        "\"c2\" ]; observers = 7; confirm = "
        "false; stagger = false; vhost = "
        "\"h\"; status = \"201\"; body = \"b\"; tls_verify = false; tls_ca = "
        "\"/ca\"; tls_warning_days = 99; tls_critical_days = 98; keepalive = true; secret_file = "
        "\"/s\"",
        "port = 25",
        "port = 26; host = \"h\"",
        "\"/bin/ping\", \"$ADDRESS$\" ]",
        "\"/bin/true\" ]; timeout_state = \"unknown\"; exit_status = \"script\"; resident = true; "
        "new_privileges = true; raw_sockets = \"no\"; trend = \"60d\"; description = \"d\"; "
        "runbook = \"https://r\"",
        "\"eth0\"",
        "\"eth9\"; lease = \"9s\"",
        "vips = [ \"front\" ]",
        "vips = [ \"front\" ]; run = \"active\"; restart = [ \"/r\" ]; start = [ \"/s\" ]; stop = "
        "[ \"/t\" ]; restart_tries = 7; restart_budget = 7; restart_window = \"7s\"; "
        "restart_grace = \"7s\"; hold_down = \"7s\"; failback = \"auto\"; failback_after = "
        "\"7s\"; moves_max = 7; moves_window = \"7s\"",
        NULL};
    int count = 0;
    diff_of(edits);
    policy_diff(conf_policy(old_test.conf), conf_policy(new_test.conf), on_known_setting, &count);
    ck_assert_int_ge(count, 40);
    for (size_t i = 0; i < conf_row_count; i++) {
        const char *path = conf_rows[i].path;
        bool is_there = conf_row_is_for(&conf_rows[i], "plugin") ||
                        conf_row_is_for(&conf_rows[i], "http") ||
                        conf_row_is_for(&conf_rows[i], "tcp");
        if (text_starts_with(path, "checks.*.") && is_there &&
            (conf_rows[i].flags & (CONF_PARAM | CONF_FOR_OTHERS)) == 0 &&
            strcmp(path, "checks.*.type") != 0 && strcmp(path, "checks.*.scope") != 0 &&
            strcmp(path, "checks.*.url") != 0 && strcmp(path, "checks.*.via") != 0 &&
            !text_starts_with(path, "checks.*.overrides") && /* told as what they replace */
            strcmp(path, "checks.*.args") != 0) /* told as the command in which they are */
            ck_assert_msg(is_told[i], "%s was changed, and is not told", path);
    }
}

static void count_change(void *data, const struct policy_change *change)
{
    (void)change;
    ++*(int *)data;
}

static int64_t count_comparisons(size_t services)
{
    Ephor__Policy *old = big_policy(services, false), *fresh = big_policy(services, true);
    int count = 0;
    fresh->services[7]->hold_down_ms = 77;
    comparisons = 0;
    ck_assert_uint_eq(policy_diff(old, fresh, count_change, &count), services + 1);
    ck_assert_int_eq(count, (int)services + 1); /* every service has its checks in another order */
    ephor__policy__free_unpacked(old, NULL);
    ephor__policy__free_unpacked(fresh, NULL);
    return comparisons;
}

/* The proposer does this between two heartbeats, so the work must grow about linearly. */
TEST(test_large_policies_are_compared_in_no_time)
{
    ck_assert_int_lt(count_comparisons(5000), 15 * count_comparisons(500));
}

static bool prepare_suite(void)
{
    conf_row_count = conf_test_rows(conf_rows);
    return true;
}

SUITE(.prepare = prepare_suite, .setup = setup, .teardown = teardown);
