/* The configuration as a whole: what the policy and the local half become, what is looked at on
 * this machine, limits, and that a dump loads again to the same. Texts of errors are in
 * test_conf_corpus.c. */
#include "orchestrator/base/text.h"
#include "orchestrator/core/limits.h"
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

#define NODES                                                                          \
    "name = \"t\";\n"                                                                  \
    "nodes : { a : { address = \"10.0.0.1\"; parents = [ \"b\" ]; }; b : { address = " \
    "\"fd00::2\"; }; };\n"

static struct conf_test t;

static void set_up(void)
{
    conf_test_init(&t);
}

static void tear_down(void)
{
    conf_test_close(&t);
}

static void must_fail(const char *text)
{
    ck_assert_int_lt(conf_test_load_text(&t, text, 0), 0);
    ck_assert_ptr_null(t.conf);
}

static void must_say(const char *words)
{
    ck_assert_msg(strstr(buf_string(&t.report.errors), words) != NULL, "'%s' is not in:\n%s", words,
                  buf_string(&t.report.errors));
}

/* ---------------------------------------------------------------- the policy */

static const char checks_text[] = NODES
    "checks : {\n"
    "  page : { type = \"http\"; url = \"http://$ADDRESS$:8080/$NODE$?$$1&s=$SERVICE$\";\n"
    "           vhost = \"$SERVICEDESC$.example.org\"; status = \"204\"; tls_ca = \"ca.pem\";\n"
    "           interval = \"200ms\"; redirects = 1; };\n"
    "  run : { command = [ \"bin/x\", \"-H\", \"$HOSTADDRESS$\", \"http://$ADDRESS$\",\n"
    "          \"$ADDRESS$/\", \"a b;c\" ]; timeout_state = \"unknown\"; retry = \"1s\"; };\n"
    "  answers : { type = \"tcp\"; scope = \"vip\"; port = 80; failover = false; };\n"
    "  via : { type = \"http\"; scope = \"vip\"; url = \"https://$ADDRESS$/$VIP$\"; };\n"
    "  ssh : { type = \"tcp\"; scope = \"node\"; host = \"$HOSTNAME$.lan\"; port = 22; };\n"
    "};\n"
    "vips : { v4 : { address = \"10.0.0.9/32\"; interface = \"eth0\"; };\n"
    "         v6 : { address = \"FD00:0::9\"; interface = \"eth0\"; lease = \"1m\"; }; };\n"
    "defaults : { check : { rise = 7; tls_warning_days = 0; };\n"
    "             service : { moves_max = 2; }; vip : { lease = \"4s\"; }; };\n"
    "services : {\n"
    "  one : { members = ( { node = \"b\"; }, { node = \"a\"; priority = 5; } );\n"
    "          checks = [ \"run\", \"via\", \"page\", \"answers\" ]; vips = [ \"v6\", \"v4\" ];\n"
    "          restart = [ \"x\", \"$y\" ]; };\n"
    "  two : { members = ( { node = \"a\"; } ); checks = [ \"page\" ]; run = \"active\";\n"
    "          start : { command = [ \"s\" ]; timeout = \"5s\"; }; stop = [ \"p\", \"\" ]; };\n"
    "};\n";

static const Ephor__Check *find(const char *id)
{
    const Ephor__Policy *p = conf_policy(t.conf);
    for (size_t i = 0; i < p->n_checks; i++)
        if (strcmp(p->checks[i]->id, id) == 0)
            return p->checks[i];
    ck_abort_msg("there is no check %s", id);
}

static void load_checks(void)
{
    char text[sizeof(checks_text) + 64];
    snprintf(text, sizeof(text), "%s", checks_text);
    char *node = strstr(text, "fd00::2\";");
    memmove(node + 9 + 20, node + 9, strlen(node + 9) + 1);
    memcpy(node + 9, " checks = [ \"ssh\" ];", 20);
    conf_test_must_load_text(&t, text);
}

TEST(policy_has_every_check_of_every_target_in_order)
{
    static const char *const ids[] = {"one/b/run",      "one/a/run",      "vip/v6/via",
                                      "vip/v4/via",     "one/b/page",     "one/a/page",
                                      "vip/v6/answers", "vip/v4/answers", "vip/v6/holder",
                                      "vip/v4/holder",  "two/a/page",     "node/b/ssh"};
    load_checks();
    const Ephor__Policy *p = conf_policy(t.conf);
    ck_assert_uint_eq(p->n_checks, 12);
    for (size_t i = 0; i < 12; i++)
        ck_assert_str_eq(p->checks[i]->id, ids[i]);
    ck_assert_uint_eq(find("one/b/run")->target, 0); /* members in the order of the file */
    ck_assert_uint_eq(find("one/a/run")->target, 1);
    ck_assert_uint_eq(find("two/a/page")->target, 2);
    ck_assert_uint_eq(find("vip/v6/via")->target, 1); /* VIPs likewise */
    ck_assert_uint_eq(find("node/b/ssh")->target, 1);
    ck_assert_uint_eq(p->members[0]->node, 1);
    ck_assert_uint_eq(p->members[0]->priority, 100);
    ck_assert_uint_eq(p->members[1]->priority, 5);
    ck_assert_uint_eq(p->members[2]->service, 1);
    ck_assert_uint_eq(p->version, 1);
    ck_assert_str_eq(p->name, "t");
}

static bool has(const char *id)
{
    const Ephor__Policy *p = conf_policy(t.conf);
    for (size_t i = 0; i < p->n_checks; i++)
        if (strcmp(p->checks[i]->id, id) == 0)
            return true;
    return false;
}

TEST(every_vip_is_watched)
{
    load_checks();
    const Ephor__Check *check = find("vip/v6/holder");
    ck_assert_int_eq(check->kind, EPHOR__CHECK_KIND__HOLDER);
    ck_assert_int_eq(check->agree, EPHOR__AGREE__AGREE_ANY);
    ck_assert(check->implied && !check->failover);
    ck_assert_uint_eq(check->interval_ms, 5000);
    ck_assert_uint_eq(check->target, 1);
    ck_assert_str_eq(check->host, "fd00::9");
    ck_assert_uint_eq(check->n_nodes, 2);
    ck_assert_str_eq(check->nodes[0], "b");
    ck_assert_str_eq(check->node_addresses[1], "10.0.0.1");
}

TEST(a_vip_may_be_watched_otherwise_or_not_at_all)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { mine : { type = \"holder\"; scope = \"vip\"; };\n"
        "  up : { type = \"tcp\"; port = 80; };\n"
        "  holder : { type = \"tcp\"; port = 80; scope = \"vip\"; }; };\n"
        "vips : { v1 : { address = \"10.0.0.8\"; interface = \"eth0\"; };\n"
        "  v2 : { address = \"10.0.0.9\"; interface = \"eth0\"; watch = false; };\n"
        "  v3 : { address = \"10.0.0.7\"; interface = \"eth0\"; }; };\n"
        "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"mine\" ];\n"
        "    vips = [ \"v1\" ]; };\n"
        "  o : { members = ( { node = \"b\"; } ); checks = [ \"up\" ]; vips = [ \"v2\" ]; };\n"
        "  n : { members = ( { node = \"b\"; } ); checks = [ \"holder\" ];\n"
        "    vips = [ \"v3\" ]; }; };\n");
    ck_assert_uint_eq(conf_policy(t.conf)->n_checks, 3);
    const Ephor__Check *mine = find("vip/v1/mine");
    ck_assert_int_eq(mine->kind, EPHOR__CHECK_KIND__HOLDER);
    ck_assert(!mine->implied && mine->failover);
    ck_assert_str_eq(mine->host, "10.0.0.8");
    ck_assert_uint_eq(mine->n_nodes, 1);
    ck_assert_str_eq(mine->nodes[0], "a");
    ck_assert(!has("vip/v1/holder") && !has("vip/v2/holder"));
    ck_assert_int_eq(find("vip/v3/holder")->kind, EPHOR__CHECK_KIND__TCP);
}

/* What it compares may stand behind it; and it is made where and as often as that. */
TEST(comparisons_know_what_they_compare)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { same : { type = \"compare\"; of = \"up\"; value = \"lag\"; lag_max = 0; };\n"
        "  up : { type = \"redis\"; interval = \"9s\"; vantage = [ \"c1\" ]; };\n"
        "  via : { type = \"tcp\"; port = 80; scope = \"vip\"; }; };\n"
        "vips : { v1 : { address = \"10.0.0.8\"; interface = \"eth0\"; }; };\n"
        "services : { r : { members = ( { node = \"a\"; } ); checks = [ \"up\" ]; };\n"
        "  s : { members = ( { node = \"a\"; }, { node = \"b\"; } ); vips = [ \"v1\" ];\n"
        "    checks = [ \"via\", \"same\", \"up\" ]; }; };\n");
    const Ephor__Policy *p = conf_policy(t.conf);
    const Ephor__Check *check = find("s/b/same");
    ck_assert_int_eq(check->kind, EPHOR__CHECK_KIND__COMPARE);
    ck_assert_uint_eq(check->compare_count, 2);
    ck_assert_str_eq(p->checks[check->compare_first]->id, "s/a/up");
    ck_assert_str_eq(p->checks[check->compare_first + 1]->id, "s/b/up");
    ck_assert_uint_eq(find("s/a/same")->compare_first, check->compare_first);
    ck_assert_uint_eq(check->n_params, 3);
    ck_assert_str_eq(check->params[2], "lag_max=0");
    ck_assert_uint_eq(check->interval_ms, 9000);
    ck_assert_uint_eq(check->retry_ms, 9000);
    ck_assert(!check->confirm);
    ck_assert_int_eq(check->vantage, EPHOR__VANTAGE__VANTAGE_NAMES);
}

TEST(macros_are_expanded_within_their_word)
{
    load_checks();
    ck_assert_str_eq(find("one/a/page")->url, "http://10.0.0.1:8080/a?$1&s=one");
    ck_assert_str_eq(find("one/b/page")->url, "http://[fd00::2]:8080/b?$1&s=one");
    ck_assert_str_eq(find("two/a/page")->http_host, "two.example.org");
    ck_assert_str_eq(find("vip/v6/via")->url, "https://[fd00::9]/v6");
    ck_assert_str_eq(find("vip/v4/answers")->host, "10.0.0.9");
    ck_assert_str_eq(find("vip/v6/answers")->host, "fd00::9");
    ck_assert_str_eq(find("node/b/ssh")->host, "b.lan");
    const Ephor__Check *run = find("one/b/run");
    ck_assert_uint_eq(run->n_argv, 6);
    ck_assert_str_eq(run->argv[2], "fd00::2");
    ck_assert_str_eq(run->argv[3], "http://[fd00::2]");
    ck_assert_str_eq(run->argv[4], "fd00::2/");
    ck_assert_str_eq(run->argv[5], "a b;c");
}

/* Postfix greets after 6 s (postscreen_greet_wait). */
TEST(checks_of_mail_servers_are_patient)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { mail : { type = \"smtp\"; }; quick : { type = \"smtp\"; timeout = \"5s\"; };"
        "  other : { type = \"pop3\"; }; };\n"
        "services : { s : { members = ( { node = \"a\"; } );\n"
        "  checks = [ \"mail\", \"quick\", \"other\" ]; }; };\n");
    ck_assert_uint_eq(find("s/a/mail")->timeout_ms, 10000);
    ck_assert_uint_eq(find("s/a/quick")->timeout_ms, 5000);
    ck_assert_uint_eq(find("s/a/other")->timeout_ms, 5000);
}

TEST(settings_come_from_the_object_then_defaults_then_schema)
{
    char wanted[256];
    load_checks();
    const Ephor__Check *page = find("one/a/page");
    const Ephor__Check *run = find("one/a/run");
    ck_assert_uint_eq(page->interval_ms, 200);
    ck_assert_uint_eq(page->retry_ms, 200); /* never more than the interval */
    ck_assert_uint_eq(page->timeout_ms, 5000);
    ck_assert_uint_eq(page->rise, 7);
    ck_assert_uint_eq(page->fall, 3);
    ck_assert_uint_eq(page->http_status_min, 204);
    ck_assert_uint_eq(page->http_status_max, 204);
    ck_assert_uint_eq(page->tls_warning_days, 0);
    ck_assert_uint_eq(page->tls_critical_days, 3);
    ck_assert(page->tls_verify && page->failover && !page->keepalive);
    snprintf(wanted, sizeof(wanted), "%s/ca.pem", t.directory);
    ck_assert_str_eq(page->tls_ca, wanted);
    snprintf(wanted, sizeof(wanted), "%s/bin/x", t.directory);
    ck_assert_str_eq(run->argv[0], wanted);
    ck_assert_uint_eq(run->retry_ms, 1000);
    ck_assert_int_eq(run->timeout_state, EPHOR__STATE__STATE_UNKNOWN);
    ck_assert_int_eq(run->kind, EPHOR__CHECK_KIND__PLUGIN);
    ck_assert(!find("vip/v4/answers")->failover);
    const Ephor__Policy *p = conf_policy(t.conf);
    ck_assert_str_eq(p->vips[0]->address, "10.0.0.9");
    ck_assert_str_eq(p->vips[1]->address, "fd00::9");
    ck_assert_uint_eq(p->nodes[0]->n_parents, 1);
    ck_assert_uint_eq(p->nodes[0]->parents[0], 1); /* it stands behind its child */
    ck_assert_uint_eq(p->nodes[1]->n_parents, 0);
    ck_assert_uint_eq(p->vips[0]->lease_ms, 4000);
    ck_assert_uint_eq(p->vips[1]->lease_ms, 60000);
    ck_assert_uint_eq(p->vips[1]->service, 0);
    ck_assert_uint_eq(p->services[1]->moves_max, 2);
}

static const char remote_checks_text[] = NODES
    "checks : {\n"
    "  own : { via = \"ssh\"; command = [ \"/there/x\", \"$NODE$\" ]; };\n"
    "  disk : { scope = \"node\"; type = \"disk\"; disks = [ \"/\", \"/var\" ]; warning = 80;\n"
    "           inodes_critical = \"90\"; };\n"
    "  run : { scope = \"node\"; type = \"process\"; process = \"nginx\"; };\n"
    "  file : { scope = \"node\"; type = \"file\"; file = \"/x\"; missing = \"ok\"; critical = "
    "\"60\"; };\n"
    "};\n"
    "defaults : { check : { observers = \"all\"; }; };\n"
    "services : { one : { members = ( { node = \"a\"; } ); checks = [ \"own\" ]; }; };\n";

static void are(char *const *texts, size_t count, const char *wanted)
{
    char all[256] = "";
    for (size_t i = 0; i < count; i++)
        snprintf(all + strlen(all), sizeof(all) - strlen(all), "%s%s", i == 0 ? "" : " ", texts[i]);
    ck_assert_str_eq(all, wanted);
}

/* "0" and "no" are off where they are a number or a switch. */
TEST(words_of_a_check_are_kept_as_they_are)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { left : { type = \"postgres\"; user = \"u\"; query = \"0\"; expect = \"0\"; };\n"
        "  page : { type = \"http\"; url = \"http://a\"; send = \"no\"; json = \"0\"; redirects = "
        "0;\n"
        "    http2 = false; }; };\n"
        "services : { r : { members = ( { node = \"a\"; } ); checks = [ \"left\", \"page\" ]; }; "
        "};\n");
    const Ephor__Check *left = find("r/a/left"), *page = find("r/a/page");
    are(left->params, left->n_params, "query=0 expect=0 user=u");
    are(page->params, page->n_params, "send=no json=0");
}

TEST(checks_on_nodes_have_the_words_for_them)
{
    char text[sizeof(remote_checks_text) + 64];
    snprintf(text, sizeof(text), "%s", remote_checks_text);
    char *node = strstr(text, "fd00::2\";");
    const char checks[] = " checks = [ \"disk\", \"run\", \"file\" ];";
    node += strlen("fd00::2\";");
    memmove(node + strlen(checks), node, strlen(node) + 1);
    memcpy(node, checks, strlen(checks));
    ck_assert_msg(conf_test_load_text(&t, text, CONF_ELSEWHERE) == 0, "%s",
                  buf_string(&t.report.errors));
    const Ephor__Check *own = find("one/a/own");
    ck_assert_int_eq(own->kind, EPHOR__CHECK_KIND__NODE_PLUGIN);
    ck_assert_uint_eq(own->observers, 0); /* they have no way there */
    are(own->argv, own->n_argv, "/there/x a");
    const Ephor__Check *disk = find("node/b/disk");
    ck_assert_int_eq(disk->kind, EPHOR__CHECK_KIND__NODE_FIGURE);
    are(disk->argv, disk->n_argv, "disk / /var");
    are(disk->params, disk->n_params, "warning=80 inodes_critical=90");
    const Ephor__Check *run = find("node/b/run");
    are(run->argv, run->n_argv, "process nginx");
    are(run->params, run->n_params, "critical=1:");
    const Ephor__Check *file = find("node/b/file");
    are(file->argv, file->n_argv, "file /x");
    are(file->params, file->n_params, "critical=60 missing=ok");
}

TEST(an_agent_alone_makes_a_service)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { mine : { type = \"agent\"; interval = \"5s\"; }; };\n"
        "services : {\n"
        "  fs : { members = ( { node = \"a\"; }, { node = \"b\"; } );\n"
        "    agent = [ \"ocf:heartbeat:Filesystem\", \"device=/dev/x\" ]; };\n"
        "  db : { members = ( { node = \"b\"; } ); promotable = true; checks = [ \"mine\" ];\n"
        "    agent : { command = [ \"ocf:heartbeat:redis\" ]; timeout = \"9s\"; };\n"
        "    demote = [ \"/own\" ]; }; };\n");
    const Ephor__Policy *p = conf_policy(t.conf);
    const Ephor__Service *fs = p->services[0], *db = p->services[1];
    ck_assert_int_eq(fs->run, EPHOR__RUN_MODE__ACTIVE_ONLY); /* or it would be mounted twice */
    are(fs->start->argv, fs->start->n_argv, "ocf:heartbeat:Filesystem start");
    are(fs->start->params, fs->start->n_params, "device=/dev/x");
    ck_assert_uint_eq(fs->stop->timeout_ms, 120000);
    ck_assert_uint_eq(fs->restart_grace_ms, 40000);
    ck_assert_uint_eq(fs->promote->n_argv, 0);
    const Ephor__Check *agent = find("fs/b/agent");
    ck_assert(agent->implied && agent->failover);
    are(agent->argv, agent->n_argv, "agent fs ocf:heartbeat:Filesystem device=/dev/x");
    ck_assert_int_eq(db->run, EPHOR__RUN_MODE__EVERYWHERE);
    ck_assert_uint_eq(db->start->n_argv, 0);
    are(db->promote->argv, db->promote->n_argv, "ocf:heartbeat:redis promote");
    are(db->demote->argv, db->demote->n_argv, "/own");
    are(db->restart_active->argv, db->restart_active->n_argv,
        "ocf:heartbeat:redis restart-promoted");
    ck_assert_uint_eq(db->restart->timeout_ms, 9000);
    ck_assert(!has("db/b/agent"));
    are(find("db/b/mine")->argv, 3, "agent db ocf:heartbeat:redis");
    ck_assert_uint_eq(find("db/b/mine")->interval_ms, 5000);
    ck_assert_uint_eq(p->n_checks, 3);
}

TEST(fence_devices_are_asked_whether_they_work)
{
    static const char text[] =
        "name = \"t\"; fences : { f : { agent = \"/x\"; timeout = \"9s\"; }; g : { agent = \"/y\"; "
        "}; };\n"
        "nodes : { a : { address = \"10.0.0.1\"; fence = [ \"f\", \"g\" ]; }; };\n";
    ck_assert_msg(conf_test_load_text(&t, text, CONF_ELSEWHERE) == 0, "%s",
                  buf_string(&t.report.errors));
    const Ephor__Check *first = find("node/a/fence"), *second = find("node/a/fence2");
    ck_assert(first->implied && !first->failover);
    ck_assert_uint_eq(first->timeout_ms, 9000);
    are(first->argv, first->n_argv, "f");
    are(second->argv, second->n_argv, "g");
}

TEST(observers_are_none_all_or_a_number)
{
    conf_test_must_load_text(&t, NODES
                             "checks : { c : { type = \"tcp\"; port = 80; };\n"
                             "  d : { type = \"tcp\"; port = 80; observers = 12; };\n"
                             "  e : { type = \"tcp\"; port = 80; observers = \"512\"; };\n"
                             "  f : { type = \"tcp\"; port = 80; observers = \"none\"; }; };\n"
                             "defaults : { check : { observers = \"all\"; }; };\n"
                             "services : { s : { members = ( { node = \"a\"; } );\n"
                             "  checks = [ \"c\", \"d\", \"e\", \"f\" ]; }; };\n");
    ck_assert_uint_eq(find("s/a/c")->observers, OBSERVERS_MAX);
    ck_assert_uint_eq(find("s/a/d")->observers, 12);
    ck_assert_uint_eq(find("s/a/e")->observers, OBSERVERS_MAX);
    ck_assert_uint_eq(find("s/a/f")->observers, 0);
    conf_test_close(&t);
    conf_test_init(&t);
    load_checks();
    ck_assert_uint_eq(find("one/a/page")->observers, 0); /* unless they are asked for */
}

/* They have no keys to nodes. */
TEST(observers_do_not_agree_about_what_nodes_say)
{
    must_fail(NODES
              "checks : { c : { type = \"load\"; agree = 12; }; };\n"
              "defaults : { check : { observers = \"all\"; }; };\n"
              "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"c\" ]; }; };\n");
    must_say("checks.c.agree: 12 controllers can never agree");
}

TEST(actions_are_words_as_they_stand)
{
    load_checks();
    const Ephor__Policy *p = conf_policy(t.conf);
    ck_assert_int_eq(p->services[0]->run, EPHOR__RUN_MODE__EVERYWHERE);
    ck_assert_uint_eq(p->services[0]->restart->n_argv, 2);
    ck_assert_str_eq(p->services[0]->restart->argv[1], "$y");
    ck_assert_uint_eq(p->services[0]->restart->timeout_ms, 30000);
    ck_assert_uint_eq(p->services[0]->start->n_argv, 0);
    ck_assert_int_eq(p->services[1]->run, EPHOR__RUN_MODE__ACTIVE_ONLY);
    ck_assert_uint_eq(p->services[1]->start->timeout_ms, 5000);
    ck_assert_uint_eq(p->services[1]->stop->n_argv, 2);
    ck_assert_str_eq(p->services[1]->stop->argv[1], "");
    ck_assert_uint_eq(p->services[1]->restart_window_ms, 600000);
    ck_assert(!p->services[1]->failback_auto);
}

TEST(providers_are_of_a_vip_or_of_all)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { c : { type = \"tcp\"; port = 1; }; };\n"
        "defaults : { vip : { interface = \"eth0\"; provider : { command = [ \"/p\", \"x y\" ];\n"
        "  timeout = \"5s\"; params : { b = \"1=2\"; a = \"\"; }; secret_file = \"key\"; }; }; };\n"
        "vips : { v1 : { address = \"10.0.0.8\"; }; v2 : { address = \"10.0.0.9\"; };\n"
        "         v3 : { address = \"10.0.0.7\"; provider = [ \"/q\" ]; }; };\n"
        "services : { s : { members = ( { node = \"a\"; }, { node = \"b\"; } ); checks = [ \"c\" "
        "];\n"
        "                   vips = [ \"v1\", \"v2\", \"v3\" ]; }; };\n");
    Ephor__Vip *const *vips = conf_policy(t.conf)->vips;
    const Ephor__Provider *provider = vips[1]->provider;
    ck_assert_uint_eq(provider->n_argv, 2);
    ck_assert_str_eq(provider->argv[1], "x y");
    ck_assert_uint_eq(provider->timeout_ms, 5000);
    ck_assert_uint_eq(provider->n_params, 2);
    ck_assert_str_eq(provider->params[0], "b=1=2");
    ck_assert_str_eq(provider->params[1], "a=");
    ck_assert_str_eq(vips[2]->provider->argv[0], "/q");
    ck_assert_uint_eq(vips[2]->provider->timeout_ms, 30000);
    ck_assert_str_eq(vips[2]->provider->secret_file, "");
    ck_assert(text_starts_with(provider->secret_file, t.directory));
}

/* ---------------------------------------------------------------- the local half */

/* Checkers get their content from the supervisor, which has no checks any more by then. */
TEST(secrets_of_checks_outlast_the_checks)
{
    conf_test_must_load_text(
        &t, NODES
        "checks : { plain : { type = \"tcp\"; port = 1; };\n"
        "           own : { type = \"redis\"; user = \"u\"; secret_file = \"/k/$NODE\"; }; };\n"
        "services : { s : { members = ( { node = \"a\"; }, { node = \"b\"; } );\n"
        "                   checks = [ \"plain\", \"own\" ]; }; };\n");
    conf_settle(t.conf);
    ck_assert_uint_eq(conf_policy(t.conf)->n_checks, 0);
    struct shared_bytes *same = shared_bytes_new(conf_packed(t.conf));
    const ProtobufCBinaryData none = {.data = NULL};
    struct shared_bytes *other = shared_bytes_new(&none);
    conf_share(t.conf, other);
    ck_assert_ptr_ne(conf_shared(t.conf), other);
    conf_share(t.conf, same);
    ck_assert_ptr_eq(conf_shared(t.conf), same);
    shared_bytes_drop(same);
    shared_bytes_drop(other);
    ck_assert_uint_eq(conf_local(t.conf)->check_secret_count, 1);
    ck_assert_str_eq(conf_local(t.conf)->check_secrets[0], "/k/$NODE");
}

TEST(local_settings_are_local)
{
    char wanted[256];
    conf_test_must_load_text(
        &t, "name = \"t\";\n"
            "local : { state_dir = \"state\"; socket = \"/run/x.sock\"; user = \"nobody\";\n"
            "  users : { actor = \"\"; checker = 64101; }; operators = [ \"alice\", \"1000\" ];\n"
            "  operator_group = \"\"; log_level = \"debug\"; checkers = 2;\n"
            "  checks_running_max = 7; };\n"
            "http : { listen = [ \"127.0.0.1:80\", \"[0::1]:81\" ]; };\n");
    const struct conf_local *l = conf_local(t.conf);
    snprintf(wanted, sizeof(wanted), "%s/state", t.directory);
    ck_assert_str_eq(l->state_dir, wanted);
    ck_assert_str_eq(l->ctl_socket, "/run/x.sock");
    ck_assert_str_eq(l->users[EPHOR__ROLE__SUPERVISOR], "");
    ck_assert_str_eq(l->users[EPHOR__ROLE__QUORUM], "nobody");
    ck_assert_str_eq(l->users[EPHOR__ROLE__STATUS], "nobody");
    ck_assert_str_eq(l->users[EPHOR__ROLE__ACTOR], "");
    ck_assert_str_eq(l->users[EPHOR__ROLE__CHECKER], "64101");
    ck_assert_uint_eq(l->operator_count, 2);
    ck_assert_str_eq(l->operators[1], "1000");
    ck_assert_str_eq(l->operator_group, "");
    ck_assert_int_eq(l->log_level, CONF_LOG_DEBUG);
    ck_assert_uint_eq(l->checkers, 2);
    ck_assert_uint_eq(l->checks_running_max, 7);
    ck_assert_uint_eq(l->http_count, 2);
    ck_assert_str_eq(l->http[1].address, "::1");
    ck_assert_uint_eq(l->http[1].port, 81);
    ck_assert_uint_eq(l->ssh_count, 0);
}

TEST(local_settings_do_not_change_the_policy)
{
    size_t size, other_size;
    conf_test_must_load(&t, SAMPLES "three-controllers.conf");
    uint8_t *bytes = conf_test_pack(t.conf, &size);
    struct buf text;
    conf_test_read(SAMPLES "three-controllers.conf", &text);
    char *user = strstr(text.data, "\"alice\"");
    memcpy(user, "\"carol\"", 7);
    conf_test_must_load_text(&t, buf_string(&text));
    uint8_t *other = conf_test_pack(t.conf, &other_size);
    ck_assert_uint_eq(size, other_size);
    ck_assert_mem_eq(bytes, other, size);
    ck_assert_str_eq(conf_local(t.conf)->operators[0], "carol");
    buf_close(&text);
    free(bytes);
    free(other);
}

TEST(nodes_override_how_they_are_reached)
{
    conf_test_must_load_text(
        &t,
        "name = \"t\"; ssh : { user = \"u\"; key = \"/k\"; connect_timeout = \"1s\"; };\n"
        "nodes : {\n"
        "  a : { address = \"a\"; checks = [ \"c\" ]; };\n"
        "  b : { address = \"b\"; checks = [ \"c\" ]; ssh : { port = 2222; user = \"v\"; }; };\n"
        "  c : { address = \"c\"; checks = [ \"c\" ]; ssh : { key = \"k2\"; }; };\n"
        "  d : { address = \"d\"; checks = [ \"c\" ]; transport = \"local\"; };\n"
        "};\n"
        "checks : { c : { scope = \"node\"; command = [ \"x\" ]; }; };\n");
    const Ephor__Policy *p = conf_policy(t.conf);
    const struct conf_local *l = conf_local(t.conf);
    ck_assert_str_eq(p->nodes[0]->user, "u");
    ck_assert_uint_eq(p->nodes[0]->port, 22);
    ck_assert_str_eq(p->nodes[1]->user, "v");
    ck_assert_uint_eq(p->nodes[1]->port, 2222);
    ck_assert_uint_eq(p->nodes[1]->connect_timeout_ms, 1000);
    ck_assert_int_eq(p->nodes[3]->transport, EPHOR__TRANSPORT__LOCAL);
    ck_assert_uint_eq(l->ssh_count, 2);
    ck_assert_str_eq(l->ssh[0].node, "");
    ck_assert_str_eq(l->ssh[0].key_path, "/k");
    ck_assert_str_eq(l->ssh[1].node, "c");
    ck_assert_str_eq(l->ssh[1].known_hosts_path, l->ssh[0].known_hosts_path);
    ck_assert_str_eq(p->checks[0]->argv[0], EPHOR_LIBDIR "/plugins/x");
}

TEST(timing_is_a_profile_or_what_is_set)
{
    conf_test_must_load_text(&t, "name = \"t\";");
    ck_assert_uint_eq(conf_local(t.conf)->election_ms, 300);
    ck_assert_uint_eq(conf_local(t.conf)->heartbeat_ms, 50);
    conf_test_must_load_text(&t, "name = \"t\"; quorum : { timing = \"wan\"; };");
    ck_assert_uint_eq(conf_local(t.conf)->election_ms, 2500);
    conf_test_must_load_text(&t, "name = \"t\"; quorum : { election = \"600ms\"; };");
    ck_assert_uint_eq(conf_local(t.conf)->heartbeat_ms, 100);
    must_fail("name = \"t\"; quorum : { election = \"600ms\"; heartbeat = \"300ms\"; };");
    must_say("set the heartbeat to at most 200 ms, or the election timeout to at least 900 ms");
}

TEST(a_controller_that_is_alone_is_named_like_its_host)
{
    char host[256] = "";
    gethostname(host, sizeof(host) - 1);
    host[strcspn(host, ".")] = '\0';
    conf_test_must_load_text(&t, "name = \"t\";");
    if (text_is_name(host))
        ck_assert_str_eq(conf_local(t.conf)->controller_name, host);
    conf_test_must_load_text(&t, "name = \"t\"; local : { controller_name = \"c9\"; };");
    ck_assert_str_eq(conf_local(t.conf)->controller_name, "c9");
}

/* ---------------------------------------------------------------- earlier names */

#define SERVICE "members = ( { node = \"a\"; } ); checks = [ \"job\" ]; "

static void must_be_same(const char *text, const char *other)
{
    size_t size, other_size;
    conf_test_must_load_text(&t, text);
    uint8_t *bytes = conf_test_pack(t.conf, &size);
    conf_test_must_load_text(&t, other);
    uint8_t *other_bytes = conf_test_pack(t.conf, &other_size);
    ck_assert_uint_eq(size, other_size);
    ck_assert_mem_eq(bytes, other_bytes, size);
    free(bytes);
    free(other_bytes);
}

TEST(settings_are_also_taken_by_their_earlier_names)
{
    must_be_same(NODES "recovery : { left_max = 3; left_window = \"5m\"; };"
                       "checks : { job : { type = \"passive\"; told_as = \"Backup /\"; }; };"
                       "templates : { services : { web : { hangs_on = [ \"db\" ]; }; }; };"
                       "services : { db : { " SERVICE "}; web : { " SERVICE
                       "use = [ \"web\" ]; }; };",
                 NODES "recovery : { failed_nodes_max = 3; failed_nodes_window = \"5m\"; };"
                       "checks : { job : { type = \"passive\"; alias = \"Backup /\"; }; };"
                       "services : { db : { " SERVICE "}; web : { " SERVICE
                       "inhibited_by = [ \"db\" ]; }; };");
    ck_assert_uint_eq(conf_policy(t.conf)->failed_nodes_max, 3);
    ck_assert_uint_eq(conf_policy(t.conf)->services[1]->n_ties, 1);
    ck_assert_str_eq(find("db/a/job")->params[0],
                     "told_as=Backup /"); /* as older controllers know it */
}

/* ---------------------------------------------------------------- dumps */

/* A dump without its comments, and without the line breaks that make room for them in an array. */
static void strip(struct buf *dump)
{
    char *to = dump->data;
    for (const char *from = dump->data; *from != '\0';) {
        const char *comment = strstr(from, "  # ");
        size_t line = strcspn(from, "\n");
        size_t size = comment != NULL && comment < from + line ? (size_t)(comment - from) : line;
        memmove(to, from, size);
        to += size;
        bool goes_on = size > 0 && to[-1] == ',';
        *to++ = goes_on ? ' ' : '\n';
        from += line + (from[line] == '\n');
        from += goes_on ? strspn(from, " ") : 0;
    }
    *to = '\0';
}

static void round_trip(void)
{
    size_t size, again_size;
    struct buf first, second;
    buf_init(&first, OUTPUT_MAX);
    buf_init(&second, OUTPUT_MAX);
    uint8_t *bytes = conf_test_pack(t.conf, &size);
    conf_dump(t.conf, &first);
    conf_test_must_load_text(&t, buf_string(&first));
    uint8_t *again = conf_test_pack(t.conf, &again_size);
    conf_dump(t.conf, &second);
    ck_assert_uint_eq(size, again_size);
    ck_assert_mem_eq(bytes, again, size);
    strip(&first);
    strip(&second);
    ck_assert_str_eq(buf_string(&first), buf_string(&second));
    buf_close(&first);
    buf_close(&second);
    free(bytes);
    free(again);
}

TEST(dump_loads_to_the_same)
{
    conf_test_must_load(&t, SAMPLES "ephor.conf");
    round_trip();
    conf_test_must_load(&t, SAMPLES "three-controllers.conf");
    round_trip();
    conf_test_must_load(&t, SAMPLES "examples.conf");
    round_trip();
    load_checks();
    round_trip();
    conf_test_must_load_text(
        &t, "name = \"t\"; nodes : { a : { address = \"10.0.0.1\"; }; };\n"
            "checks : { port : { type = \"tcp\"; port = 1; }; };\n"
            "services : { s : { active = \"all\"; members = ( { node = \"a\"; } );\n"
            "                  checks = [ \"port\" ]; }; };\n");
    round_trip();
}

/* What is said for all checks, and holds for some of them only. */
TEST(dump_says_of_a_check_what_holds_for_it)
{
    conf_test_must_load_text(
        &t,
        "name = \"t\"; nodes : { a : { address = \"10.0.0.1\"; }; };\n"
        "defaults : { check : { observers = \"all\"; resident = true; }; };\n"
        "checks : { load : { type = \"load\"; failover = true; };\n"
        "  port : { type = \"tcp\"; port = 1; };\n"
        "  here : { command = [ \"/x\" ]; }; there : { command = [ \"/x\" ]; via = \"ssh\"; };\n"
        "  same : { type = \"compare\"; of = \"port\"; lag_max = 5000000000L;\n"
        "           observers = \"none\"; }; };\n"
        "services : { s : { members = ( { node = \"a\"; } );\n"
        "  checks = [ \"load\", \"port\", \"here\", \"there\", \"same\" ]; }; };\n");
    ck_assert(find("s/a/here")->resident);
    ck_assert(!find("s/a/there")->resident);
    round_trip();
}

/* Some words are paths, from the directory of their file on, and others only look like it. */
TEST(dump_tells_paths_from_other_words)
{
    conf_test_must_load_text(
        &t, "name = \"t\"; nodes : { a : { address = \"10.0.0.1\"; fence = [ \"f\" ]; }; };\n"
            "fences : { f : { options = [ \"key_file=/etc/xvm.key\" ]; agent = \"./f$1\"; }; };\n"
            "checks : { c : { command = [ \"./c\", \"./c\" ]; }; };\n"
            "receivers : {\n"
            "  a : { type = \"webhook\"; url = \"http://a/\"; template = \"slack\"; };\n"
            "  b : { type = \"webhook\"; url = \"http://b/\"; template = \"b/c.json\"; }; };\n"
            "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"c\" ]; }; };\n");
    struct buf dump;
    char path[128];
    snprintf(path, sizeof(path), "%s/b/c.json", t.directory);
    ck_assert_str_eq(conf_policy(t.conf)->receivers[0]->template_, "slack");
    ck_assert_str_eq(conf_policy(t.conf)->receivers[1]->template_, path);
    buf_init(&dump, OUTPUT_MAX);
    conf_dump(t.conf, &dump);
    ck_assert_ptr_nonnull(strstr(dump.data, path));
    ck_assert_ptr_nonnull(strstr(dump.data, "options = [ \"key_file=/etc/xvm.key\" ];"));
    ck_assert_ptr_null(strstr(dump.data, "agent = \"./"));
    buf_close(&dump);
    round_trip();
}

TEST(dump_has_the_default_timeout_of_the_type)
{
    conf_test_must_load_text(
        &t, "name = \"t\"; checks : { mail : { type = \"smtp\"; scope = \"node\"; }; };\n"
            "nodes : { a : { address = \"10.0.0.1\"; checks = [ \"mail\" ]; }; };\n");
    round_trip();
}

TEST(dump_keeps_strange_texts)
{
    static const char body[] = "a\\\"b\n\tc \xc3\xa9 # /* ${x} \\x";
    conf_test_must_load_text(
        &t,
        "name = \"t\"; http : { listen = []; };\n"
        "checks : { c : { type = \"http\"; scope = \"node\"; url = \"http://x/\"; status = 200;\n"
        "  body = \"a\\\\\\\"b\\n\\tc \" \"\xc3\xa9 # /* ${x} \\\\x\"; };\n"
        "  d : { type = \"tcp\"; port = 1; }; };\n"
        "nodes : { a : { address = \"fe80::1%eth0\"; checks = ( \"c\" ); }; };\n"
        "services : { s : { members = ( { node = \"a\"; } ); checks = [ \"d\" ];\n"
        "  restart = [ \"a\\\"\\\\\", \"$x\" ]; }; };\n");
    ck_assert_str_eq(conf_policy(t.conf)->checks[1]->http_body, body);
    round_trip();
    ck_assert_str_eq(conf_policy(t.conf)->checks[1]->http_body, body);
}

TEST(dump_tells_where_each_setting_is_from)
{
    struct buf dump;
    buf_init(&dump, OUTPUT_MAX);
    conf_test_must_load(&t, SAMPLES "three-controllers.conf");
    conf_dump(t.conf, &dump);
    ck_assert_ptr_nonnull(strstr(dump.data, "retry = \"500ms\";  # default\n"));
    ck_assert_ptr_nonnull(
        strstr(dump.data, "interface = \"eth0\";  # " SAMPLES "three-controllers.conf:15\n"));
    ck_assert_ptr_null(strstr(dump.data, "defaults"));
    buf_close(&dump);
}

/* ---------------------------------------------------------------- what the machine can do */

enum { MANY_CHECKS = 64, MANY_SERVICES = 120, TEXT_MAX = 256 << 10 };

/* Each check of each service ten times a second: more than 64 processors can do. */
static void write_many(char *text, const char *type)
{
    FILE *out = fmemopen(text, TEXT_MAX, "w");
    fputs("version = 1; name = \"t\";\n"
          "nodes : { a : { address = \"127.0.0.1\"; transport = \"local\"; }; };\n"
          "checks : {\n",
          out);
    for (int i = 0; i < MANY_CHECKS; i++)
        fprintf(out, "c%d : { %s interval = \"100ms\"; };\n", i, type);
    fputs("};\nservices : {\n", out);
    for (int i = 0; i < MANY_SERVICES; i++) {
        fprintf(out, "s%d : { members = ( { node = \"a\"; } ); checks = [ \"c0\"", i);
        for (int check = 1; check < MANY_CHECKS; check++)
            fprintf(out, ", \"c%d\"", check);
        fputs(" ]; };\n", out);
    }
    fputs("};\n", out);
    ck_assert_int_eq(fclose(out), 0);
}

TEST(more_than_the_machine_can_do_is_a_warning)
{
    const char *const types[] = {"command = [ \"/bin/true\" ];", "type = \"tcp\"; port = 1;",
                                 "type = \"http\"; url = \"https://127.0.0.1/\";"};
    const char *const needed[] = {"153.6", "4.6", "384.0"};
    char wanted[64];
    char *text = malloc(TEXT_MAX);
    for (int type = 0; type < 3; type++) {
        write_many(text, types[type]);
        ck_assert_msg(conf_test_load_text(&t, text, 0) == 0, "%s", buf_string(&t.report.errors));
        snprintf(wanted, sizeof(wanted), "checks: they need about %s processors", needed[type]);
        const char *found = strstr(buf_string(&t.report.warnings), wanted);
        bool is_too_much = type != 1 || sysconf(_SC_NPROCESSORS_ONLN) < 5;
        ck_assert_msg((found != NULL) == is_too_much, "%s", buf_string(&t.report.warnings));
    }
    free(text);
}

TEST(three_lines_are_enough_to_be_told)
{
    conf_test_must_load_text(
        &t, "name = \"t\";\n"
            "receivers : { ops : { to = [ \"ops@example.org\" ]; };\n"
            "  am : { type = \"alertmanager\"; url = \"http://am:9093\"; };\n"
            "  team : { to = [ \"t@example.org\" ]; select = [ \"team=web\" ]; severity = "
            "\"critical\";\n"
            "           hours = [ \"fri-mon,wed 08:30-18:00\", \"22:00-06:00\" ]; }; };\n"
            "nodes : { a : { address = \"10.0.0.1\"; };\n"
            "          b : { address = \"10.0.0.2\"; labels : { team = \"web\"; }; }; };\n"
            "checks : { tcp : { type = \"tcp\"; port = 1; apply = [ \"*\" ]; }; };\n"
            "services : { x : { members = ( { node = \"a\"; } ); labels : { team = \"web\"; }; };\n"
            "             y : { members = ( { node = \"b\"; } ); }; };\n");
    const Ephor__Policy *p = conf_policy(t.conf);
    const Ephor__Receiver *ops = p->receivers[0], *team = p->receivers[2];
    ck_assert_uint_eq(p->n_receivers, 3);
    ck_assert_int_eq(ops->kind, EPHOR__RECEIVER_KIND__EMAIL);
    ck_assert_str_eq(ops->to[0], "ops@example.org");
    ck_assert_str_eq(ops->url, "smtp://127.0.0.1:25");
    ck_assert_uint_eq(ops->after_ms, 30000);
    ck_assert_uint_eq(ops->repeat_ms, 4 * 3600 * 1000);
    ck_assert_uint_eq(ops->n_hours + ops->n_select, 0);
    ck_assert_uint_eq(p->receivers[1]->repeat_ms, 60000); /* it forgets */
    ck_assert_int_eq(team->severity, EPHOR__STATE__STATE_CRITICAL);
    ck_assert_uint_eq(team->n_services, 1);
    ck_assert_uint_eq(team->services[0], 0);
    ck_assert_uint_eq(team->n_nodes, 1);
    ck_assert_uint_eq(team->nodes[0], 1);
    ck_assert_uint_eq(team->hours[0]->days, 1 | 4 | 16 | 32 | 64);
    ck_assert_uint_eq(team->hours[0]->from_minute, 8 * 60 + 30);
    ck_assert_uint_eq(team->hours[1]->days, 127);
    ck_assert_uint_eq(team->hours[1]->to_minute, 6 * 60);
}

SUITE(.setup = set_up, .teardown = tear_down);
