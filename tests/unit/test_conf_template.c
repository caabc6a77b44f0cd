/* Templates, apply and select: what is said once gives the same policy, to the byte, as when it is
 * written to each object by hand. */
#include "orchestrator/base/text.h"
#include "orchestrator/supervisor/secrets.h"
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

static struct conf_test t;

static void set_up(void)
{
    conf_test_init(&t);
}

static void tear_down(void)
{
    conf_test_close(&t);
}

/* The dump of the second text loads to the same, too. */
static void must_be_same(const char *short_text, const char *long_text)
{
    struct buf dump;
    size_t size[3];
    uint8_t *bytes[3];
    buf_init(&dump, OUTPUT_MAX);
    conf_test_must_load_text(&t, long_text);
    bytes[0] = conf_test_pack(t.conf, &size[0]);
    conf_test_must_load_text(&t, short_text);
    bytes[1] = conf_test_pack(t.conf, &size[1]);
    conf_dump(t.conf, &dump);
    conf_test_must_load_text(&t, buf_string(&dump));
    bytes[2] = conf_test_pack(t.conf, &size[2]);
    for (size_t i = 1; i < 3; i++) {
        ck_assert_uint_eq(size[i], size[0]);
        ck_assert_int_eq(memcmp(bytes[i], bytes[0], size[0]), 0);
    }
    for (size_t i = 0; i < 3; i++)
        free(bytes[i]);
    buf_close(&dump);
}

static const struct conf_ssh *ssh_of(const char *node)
{
    const struct conf_local *local = conf_local(t.conf);
    for (uint32_t i = 0; i < local->ssh_count; i++)
        if (strcmp(local->ssh[i].node, node) == 0)
            return &local->ssh[i];
    ck_abort_msg("no settings of '%s'", node);
}

/* ---------------------------------------------------------------- templates */

#define TEMPLATES                                                                                 \
    "templates : {\n"                                                                             \
    "  checks : { quick : { interval = \"1s\"; fall = 9; rise = 9; use = [ \"deep\" ]; };\n"      \
    "             deep : { slow = \"7s\"; retry = \"700ms\"; rise = 8; };\n"                      \
    "             web : { type = \"http\"; interval = \"2s\"; slow = \"6s\"; timeout = \"9s\";\n" \
    "                     url = \"http://$ADDRESS$/\"; use = [ \"deep\" ]; }; };\n"               \
    "  vips : { lan : { interface = \"eth7\"; }; };\n"                                            \
    "  services : { pair : { members = ( { node = \"a\"; }, { node = \"b\"; } );\n"               \
    "                        checks = [ \"page\" ]; restart = [ \"x\" ]; hold_down = \"9s\"; }; " \
    "};\n"                                                                                        \
    "  nodes : { here : { ssh : { user = \"u\"; port = 23; key = \"k\"; }; capacity = 3; };\n"    \
    "            there : { ssh : { port = 24; connect_timeout = \"4s\"; }; }; };\n"               \
    "};\n"

TEST(the_first_that_has_it_counts)
{
    must_be_same(
        TEMPLATES
        "name = \"t\"; defaults : { check : { slow = \"1m\"; agree = \"any\"; }; };\n"
        "nodes : { a : { use = [ \"here\", \"there\" ]; address = \"10.0.0.1\"; };\n"
        "  b : { use = [ \"there\", \"here\" ]; address = \"10.0.0.2\"; capacity = 1;\n"
        "        ssh : { user = \"v\"; }; }; };\n"
        "checks : { page : { use = [ \"quick\", \"web\" ]; rise = 1; };\n"
        "  port : { use = [ \"web\", \"quick\" ]; type = \"tcp\"; port = 1; }; };\n"
        "vips : { one : { use = [ \"lan\" ]; address = \"10.0.0.9\"; }; };\n"
        "services : { web : { use = [ \"pair\" ]; vips = [ \"one\" ]; };\n"
        "  two : { use = [ \"pair\" ]; checks = [ \"port\" ]; hold_down = \"1s\"; }; };\n",
        "name = \"t\"; defaults : { check : { agree = \"any\"; }; };\n"
        "nodes : { a : { address = \"10.0.0.1\"; capacity = 3;\n"
        "    ssh : { user = \"u\"; port = 23; connect_timeout = \"4s\"; }; };\n"
        "  b : { address = \"10.0.0.2\"; capacity = 1;\n"
        "    ssh : { user = \"v\"; port = 24; connect_timeout = \"4s\"; }; }; };\n"
        "checks : { page : { type = \"http\"; url = \"http://$ADDRESS$/\"; interval = \"1s\";\n"
        "    fall = 9; rise = 1; slow = \"7s\"; retry = \"700ms\"; timeout = \"9s\"; };\n"
        "  port : { type = \"tcp\"; port = 1; interval = \"2s\"; fall = 9; rise = 8;\n"
        "    slow = \"6s\"; retry = \"700ms\"; timeout = \"9s\"; }; };\n"
        "vips : { one : { address = \"10.0.0.9\"; interface = \"eth7\"; }; };\n"
        "services : { web : { members = ( { node = \"a\"; }, { node = \"b\"; } );\n"
        "    checks = [ \"page\" ]; vips = [ \"one\" ]; restart = [ \"x\" ]; hold_down = \"9s\"; "
        "};\n"
        "  two : { members = ( { node = \"a\"; }, { node = \"b\"; } ); checks = [ \"port\" ];\n"
        "    restart = [ \"x\" ]; hold_down = \"1s\"; }; };\n");
    ck_assert_ptr_nonnull(strstr(ssh_of("b")->key_path, "/k"));
}

TEST(templates_may_be_in_another_file)
{
    static const char shared[] = TEMPLATES;
    conf_test_write(&t, "shared.conf", shared, strlen(shared), 0600);
    conf_test_must_load_text(&t, "name = \"t\"; include = [ \"shared.conf\" ];\n"
                                 "templates : { checks : { own : { use = [ \"web\" ]; }; }; };\n"
                                 "nodes : { a : { address = \"10.0.0.1\"; };\n"
                                 "          b : { address = \"10.0.0.2\"; }; };\n"
                                 "checks : { page : { use = [ \"own\" ]; }; };\n"
                                 "services : { web : { use = [ \"pair\" ]; }; };\n");
    ck_assert_uint_eq(conf_policy(t.conf)->n_checks, 2);
    ck_assert_uint_eq(conf_policy(t.conf)->checks[1]->interval_ms, 2000);
}

TEST(nodes_with_the_same_key_have_it_once)
{
    static const size_t wanted[] = {2, 0, 1}; /* nodes; none: all others */
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    conf_test_write(&t, "one", "1", 1, 0600);
    conf_test_write(&t, "other", "2", 1, 0600);
    conf_test_write(&t, "hosts", "3", 1, 0600);
    conf_test_must_load_text(
        &t,
        "name = \"t\"; ssh : { key = \"one\"; known_hosts = \"hosts\"; };\n"
        "templates : { nodes : { x : { ssh : { key = \"other\"; }; checks = [ \"c\" ]; }; }; };\n"
        "nodes : { a : { use = [ \"x\" ]; address = \"10.0.0.1\"; };\n"
        "  b : { address = \"10.0.0.2\"; checks = [ \"c\" ]; };\n"
        "  c : { use = [ \"x\" ]; address = \"10.0.0.3\"; ssh : { key = \"one\"; }; };\n"
        "  d : { use = [ \"x\" ]; address = \"10.0.0.4\"; ssh : { port = 1; }; }; };\n"
        "checks : { c : { type = \"tcp\"; port = 1; scope = \"node\"; }; };\n");
    secrets_read(t.conf, &(struct secrets_past){.count = 0}, EPHOR__ROLE__ACTOR, &setup);
    ck_assert_uint_eq(setup.n_ssh, 3);
    for (size_t i = 0; i < 3; i++) {
        ck_assert_uint_eq(setup.ssh[i]->n_nodes, wanted[i]);
        ck_assert_int_eq(setup.ssh[i]->key.data[0], i == 0 ? '2' : '1');
    }
    ck_assert_str_eq(setup.ssh[0]->nodes[1], "d");
    ck_assert_str_eq(setup.ssh[2]->nodes[0], "c");
    secrets_free(&setup);
}

static void load_with_secret(const char *name)
{
    char text[512];
    conf_test_write(&t, name, name, strlen(name), 0600);
    text_format(
        text, sizeof(text),
        "name = \"t\"; fences : { f : { agent = \"fence_dummy\"; secret = \"%s\"; }; };\n"
        "nodes : { a : { address = \"10.0.0.1\"; fence = [ \"f\" ]; checks = [ \"c\" ]; }; };\n"
        "checks : { c : { type = \"tcp\"; port = 1; scope = \"node\"; }; };\n",
        name);
    conf_test_must_load_text(&t, text);
}

/* As Notepad saves them. */
TEST(secrets_have_no_byte_order_mark)
{
    static const char saved[] = "\xef\xbb\xbfpassword=x";
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    load_with_secret("marked");
    conf_test_write(&t, "marked", saved, strlen(saved), 0600);
    secrets_read(t.conf, &(struct secrets_past){.count = 0}, EPHOR__ROLE__ACTOR, &setup);
    ck_assert_uint_eq(setup.n_secrets, 1);
    ck_assert_uint_eq(setup.secrets[0]->bytes.len, strlen("password=x"));
    ck_assert_mem_eq(setup.secrets[0]->bytes.data, "password=x", strlen("password=x"));
    secrets_free(&setup);
}

/* After a rollback the policy in force names the files of a configuration of before. */
TEST(secrets_of_before_are_still_given)
{
    struct secrets_past past = {.count = 0};
    Ephor__Setup setup = EPHOR__SETUP__INIT, others = EPHOR__SETUP__INIT;
    load_with_secret("first");
    secrets_keep(&past, t.conf);
    secrets_keep(&past, t.conf);
    load_with_secret("second");
    secrets_read(t.conf, &past, EPHOR__ROLE__ACTOR, &setup);
    ck_assert_uint_eq(setup.n_secrets, 2);
    ck_assert_str_eq((char *)setup.secrets[0]->bytes.data, "second");
    ck_assert_str_eq((char *)setup.secrets[1]->bytes.data, "first");
    secrets_free(&setup);
    secrets_read(t.conf, &past, EPHOR__ROLE__CHECKER, &others);
    ck_assert_uint_eq(others.n_secrets, 0);
    secrets_free(&others);
    secrets_past_close(&past);
}

/* ---------------------------------------------------------------- selectors */

#define NODES                                                                                 \
    "name = \"t\"; nodes : {\n"                                                               \
    "  a : { address = \"10.0.0.1\"; labels : { os = \"linux\"; web = true; }; };\n"          \
    "  b : { address = \"10.0.0.2\"; labels : { os = \"linux\"; box = true; rack = 2; };\n"   \
    "        checks = [ \"own\", \"load\" ]; };\n"                                            \
    "  c : { address = \"10.0.0.3\"; labels : { os = \"bsd\"; web = false; rack = 3; }; };\n" \
    "  d : { address = \"10.0.0.4\"; checks = [ \"own\" ]; };\n"                              \
    "};\n"

#define CHECK(name, apply)                                                                      \
    name " : { scope = \"node\"; failover = true; command = [ \"x\" ]; apply = [ " apply " ]; " \
         "};\n"

/* The nodes that have the check, by their first letters. */
static const char *found(const char *name, char nodes[8])
{
    const Ephor__Policy *p = conf_policy(t.conf);
    size_t used = 0;
    for (size_t i = 0; i < p->n_checks; i++)
        if (strcmp(p->checks[i]->name, name) == 0)
            nodes[used++] = p->nodes[p->checks[i]->target]->name[0];
    nodes[used] = '\0';
    return nodes;
}

TEST(selectors_find_by_labels)
{
    static const char *const cases[][2] = {
        {"\"*\"", "abcd"},           {"\"os\"", "abc"},         {"\"!os\"", "d"},
        {"\"os=linux\"", "ab"},      {"\"!os=linux\"", "cd"},   {"\"os=linux !box\"", "a"},
        {"\"  os   !box  \"", "ac"}, {"\"web\"", "a"},          {"\"!web\"", "bcd"},
        {"\"web=true\"", "a"},       {"\"web=false\"", "bcd"},  {"\"rack=3\", \"web\"", "ac"},
        {"\"os\", \"web\"", "abc"},  {"\"os=linux web\"", "a"}, {"\"rack=2\"", "b"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        char text[4096], nodes[8];
        snprintf(text, sizeof(text),
                 NODES "checks : {\n" CHECK("own", "") CHECK("load", "\"!os=x\"")
                     CHECK("it", "%s") "};\n",
                 cases[i][0]);
        conf_test_must_load_text(&t, text);
        ck_assert_msg(strcmp(found("it", nodes), cases[i][1]) == 0, "%s finds %s, wanted %s",
                      cases[i][0], nodes, cases[i][1]);
    }
}

TEST(checks_go_where_they_say_in_their_order)
{
    static const char common[] =
        "name = \"t\"; vips : { v : { address = \"10.0.0.9\"; interface = \"eth0\"; }; };\n";
    char short_text[4096], long_text[4096];
    snprintf(
        short_text, sizeof(short_text), "%s%s", common,
        "templates : { nodes : { linux : { labels : { os = \"linux\"; up = true; };\n"
        "                                  checks = [ \"disk\" ]; };\n"
        "                       old : { labels : { old = true; os = \"x\"; }; }; }; };\n"
        "nodes : { a : { use = [ \"linux\" ]; address = \"10.0.0.1\"; };\n"
        "  b : { use = [ \"linux\", \"old\" ]; address = \"10.0.0.2\"; checks = [ \"ping\" ]; };\n"
        "  c : { use = [ \"linux\", \"old\" ]; address = \"10.0.0.3\"; };\n"
        "  d : { use = [ \"linux\" ]; address = \"10.0.0.4\"; labels : { up = false; }; }; };\n"
        "checks : { ping : { scope = \"node\"; command = [ \"p\" ]; apply = [ \"os=linux up\" ]; "
        "};\n"
        "  disk : { scope = \"node\"; command = [ \"d\" ]; apply = [ \"old\" ]; };\n"
        "  port : { type = \"tcp\"; port = 1; apply = [ \"web\", \"*\" ]; };\n"
        "  page : { type = \"tcp\"; scope = \"vip\"; port = 1; apply = [ \"*\" ]; }; };\n"
        "services : { web : { members = ( { node = \"a\"; } ); vips = [ \"v\" ];\n"
        "                     labels : { web = true; }; };\n"
        "             db : { members = ( { node = \"b\"; } ); }; };\n");
    snprintf(long_text, sizeof(long_text), "%s%s", common,
             "nodes : { a : { address = \"10.0.0.1\"; checks = [ \"disk\", \"ping\" ]; };\n"
             "  b : { address = \"10.0.0.2\"; checks = [ \"ping\", \"disk\" ]; };\n"
             "  c : { address = \"10.0.0.3\"; checks = [ \"disk\", \"ping\" ]; };\n"
             "  d : { address = \"10.0.0.4\"; checks = [ \"disk\" ]; }; };\n"
             "checks : { ping : { scope = \"node\"; command = [ \"p\" ]; };\n"
             "  disk : { scope = \"node\"; command = [ \"d\" ]; };\n"
             "  port : { type = \"tcp\"; port = 1; };\n"
             "  page : { type = \"tcp\"; scope = \"vip\"; port = 1; }; };\n"
             "services : { web : { members = ( { node = \"a\"; } ); vips = [ \"v\" ];\n"
             "                     checks = [ \"port\", \"page\" ]; };\n"
             "             db : { members = ( { node = \"b\"; } ); checks = [ \"port\" ]; }; };\n");
    must_be_same(short_text, long_text);
}

TEST(members_are_selected_once)
{
    static const char text[] = NODES
        "checks : { port : { type = \"tcp\"; port = 1; apply = [ \"*\" ]; };\n" CHECK("own", "")
            CHECK("load",
                  "") "};\n"
                      "templates : { services : { all : { members = ( { select = [ \"*\" ]; } ); "
                      "}; }; };\n"
                      "services : { e : { use = [ \"all\" ]; }; f : { use = [ \"all\" ]; };\n"
                      "  g : { members = ( { select = [ \"rack=3\", \"os\" ]; priority = 5; "
                      "capacity = 2; },\n"
                      "                    { node = \"a\"; priority = 9; }, { select = [ \"*\" ]; "
                      "} ); }; };\n";
    static const struct {
        uint32_t node, priority, capacity;
    } wanted[] = {{0, 100, 1}, {1, 100, 1}, {2, 100, 1}, {3, 100, 1}, {0, 100, 1}, {1, 100, 1},
                  {2, 100, 1}, {3, 100, 1}, {2, 5, 2},   {1, 5, 2},   {0, 9, 1},   {3, 100, 1}};
    conf_test_must_load_text(&t, text);
    const Ephor__Policy *p = conf_policy(t.conf);
    ck_assert_uint_eq(p->n_members, sizeof(wanted) / sizeof(wanted[0]));
    for (size_t i = 0; i < p->n_members; i++) {
        ck_assert_uint_eq(p->members[i]->node, wanted[i].node);
        ck_assert_uint_eq(p->members[i]->priority, wanted[i].priority);
        ck_assert_uint_eq(p->members[i]->capacity, wanted[i].capacity);
    }
}

/* ---------------------------------------------------------------- the dump */

TEST(the_dump_tells_where_it_is_from)
{
    static const char *const lines[] = {
        "\n    capacity = 4;  # %s:2\n",
        "\n    checks = [ \"own\",  # %s:4\n      \"load\",  # %s:5\n      \"disk\" ];  # %s:6\n",
        "\n    labels : {  # %s:2\n      os = \"linux\";  # %s:2\n    };\n",
    };
    struct buf dump;
    conf_test_must_load_text(
        &t,
        "name = \"t\";\n"
        "templates : { nodes : { x : { capacity = 4; labels : { os = \"linux\"; }; }; }; };\n"
        "nodes : { a : { use = [ \"x\" ];\n"
        "  checks = [ \"own\" ]; address = \"10.0.0.1\"; }; }; checks : {\n" CHECK("load", "\"os\"")
            CHECK("disk", "\"os\"") CHECK("own", "") "};\n");
    buf_init(&dump, OUTPUT_MAX);
    conf_dump(t.conf, &dump);
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        char wanted[1024] = "";
        for (const char *c = lines[i]; *c != '\0'; c++) {
            size_t used = strlen(wanted);
            bool is_path = strncmp(c, "%s", 2) == 0;
            snprintf(wanted + used, sizeof(wanted) - used, "%.*s", is_path ? 200 : 1,
                     is_path ? t.path : c);
            c += is_path;
        }
        ck_assert_msg(strstr(buf_string(&dump), wanted) != NULL, "%s is not in\n%s", wanted,
                      buf_string(&dump));
    }
    ck_assert_ptr_null(strstr(buf_string(&dump), "templates"));
    ck_assert_ptr_null(strstr(buf_string(&dump), "apply"));
    buf_close(&dump);
}

/* ---------------------------------------------------------------- the sample */

/* Of the node first, then of the service; and without one nothing is made up. */
TEST(labels_are_macros)
{
#define LABELED(own)                                                                               \
    "name = \"t\"; ssh : { key = \"k\"; known_hosts = \"h\"; };\n"                                 \
    "nodes : { a : { address = \"10.0.0.1\"; labels : { port = 81; }; };\n"                        \
    "  b : { address = \"10.0.0.2\"; }; };\n"                                                      \
    "checks : { c : { type = \"http\"; url = \"http://$ADDRESS$:$LABEL:port$/$LABEL:page$\"; }; "  \
    "};\n"                                                                                         \
    "services : { s : { members = ( { node = \"a\"; }, { node = \"b\"; } ); checks = [ \"c\" ];\n" \
    "  labels : { page = \"x\"; " own " }; }; };\n"
    conf_test_must_load_text(&t, LABELED("port = 82;"));
    const Ephor__Policy *policy = conf_policy(t.conf);
    ck_assert_str_eq(policy->checks[0]->url, "http://10.0.0.1:81/x");
    ck_assert_str_eq(policy->checks[1]->url, "http://10.0.0.2:82/x");
    ck_assert_int_ne(conf_test_load_text(&t, LABELED(""), CONF_ELSEWHERE), 0);
    ck_assert_ptr_nonnull(strstr(buf_string(&t.report.errors),
                                 "$LABEL:port$, but there is no such label on b and s"));
}

static void must_refuse(const char *text, const char *why)
{
    ck_assert_int_ne(conf_test_load_text(&t, text, CONF_ELSEWHERE), 0);
    ck_assert_msg(strstr(buf_string(&t.report.errors), why) != NULL, "%s",
                  buf_string(&t.report.errors));
}

TEST(one_template_has_many_args)
{
#define ARGS(args)                                                                        \
    "name = \"t\"; ssh : { key = \"k\"; known_hosts = \"h\"; };\n"                        \
    "nodes : { a : { address = \"10.0.0.1\"; }; };\n"                                     \
    "templates : { checks : { run : { command = [ \"x\", \"$ARG1$/$ARG2$\" ]; }; }; };\n" \
    "checks : { c : { use = [ \"run\" ]; args = [ " args " ]; }; };\n"                    \
    "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"c\" ]; }; };\n"
    conf_test_must_load_text(&t, ARGS("\"$ADDRESS$\", \"x$$y\""));
    ck_assert_str_eq(conf_policy(t.conf)->checks[0]->argv[1], "10.0.0.1/x$y");
    must_refuse(ARGS("\"a\""), "'$ARG2$' is not among the args of the check");
    must_refuse(ARGS("\"a\", \"$ARG1$\""), "'$ARG1$' is not among the args of the check");
#undef ARGS
}

/* A text of a file has 4 KiB, and each macro in it may be as long. */
TEST(expanded_texts_end_at_256_kib)
{
    struct buf text;
    buf_init(&text, OUTPUT_MAX);
    buf_text(&text,
             "name = \"t\"; nodes : { a : { address = \"10.0.0.1\"; }; };\n"
             "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"c\" ]; }; };\n"
             "checks : { c : { command = [ \"x\", \"");
    for (int i = 0; i < 65; i++)
        buf_text(&text, "$ARG1$");
    buf_format(&text, "\" ]; args = [ \"%04096d\" ]; }; };\n", 0);
    must_refuse(buf_string(&text), "a text of 's/a/c' is longer than 256 KiB");
    ck_assert_uint_eq(t.report.error_count, 1);
    buf_close(&text);
}

TEST(fifty_nodes_take_fifty_lines)
{
    struct buf text;
    int lines = 0;
    conf_test_read(SAMPLES "fifty-nodes.conf", &text);
    for (const char *c = buf_string(&text); *c != '\0'; c++)
        lines += *c == '\n';
    buf_close(&text);
    ck_assert_int_le(lines, 50);
    conf_test_must_load(&t, SAMPLES "fifty-nodes.conf");
    const Ephor__Policy *p = conf_policy(t.conf);
    ck_assert_uint_eq(p->n_nodes, 50);
    ck_assert_uint_eq(p->n_members, 50);
    ck_assert_uint_eq(p->n_checks, 50 + 50 + 2 + 4); /* the last ones by an agent */
}

SUITE(.setup = set_up, .teardown = tear_down);
