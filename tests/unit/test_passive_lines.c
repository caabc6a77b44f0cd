/* Results of passive checks in the lines of other programs. */
#include "orchestrator/status/passive/passive_json.h"
#include "orchestrator/status/passive/passive_match.h"
#include "tests/harness/harness.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct passive_line line;
static struct errbuf e;

static int read_one(const char *text, const char *node)
{
    const char *at = text;
    e.text[0] = '\0';
    return passive_next(&at, text + strlen(text), node, &line, &e);
}

static void assert_line(const char *text, const char *node, const char *wanted)
{
    char seen[PASSIVE_OUTPUT_SIZE + 512];
    int found = read_one(text, node);
    ck_assert_msg(found == 1, "'%s': %s", text, e.text);
    snprintf(seen, sizeof(seen), "%s %s %d %s", line.node, line.name, line.state, line.output);
    ck_assert_str_eq(seen, wanted);
}

static void assert_none(const char *text, const char *why)
{
    ck_assert_int_eq(read_one(text, ""), ERR_INVALID);
    ck_assert_msg(strstr(e.text, why) != NULL, "'%s': %s", text, e.text);
}

TEST(send_nsca)
{
    assert_line("db1\tbackup\t2\tNO tape | age=5h;;4\n", "", "db1 backup 2 NO tape | age=5h;;4");
}

TEST(of_a_host)
{
    assert_line("db1\t2\tdown", "", "db1 host 2 down");
    assert_line("[1700000000] PROCESS_HOST_CHECK_RESULT;db1;0;up", "", "db1 host 0 up");
    assert_line("[1700000000] PROCESS_HOST_CHECK_RESULT;db1;1;down", "", "db1 host 2 down");
    assert_line("db1\t1\tdown", "", "db1 host 2 down");
    assert_line("db1\thost\t1\tslow", "", "db1 host 1 slow"); /* a service of that name */
}

TEST(command_file)
{
    assert_line("[1700000000] PROCESS_SERVICE_CHECK_RESULT;db1;disk /;1;85% used; look|a=1\r\n", "",
                "db1 disk / 1 85% used; look|a=1");
    assert_none("[1] SHUTDOWN_PROGRAM;now", "'SHUTDOWN_PROGRAM' is not supported");
}

TEST(checkmk)
{
    assert_line("0 Backup age=5;10;20|size=7 all is well", "db1",
                "db1 Backup 0 all is well | age=5;10;20 size=7");
    assert_line("1 \"My disk\" - nearly full", "db1", "db1 My disk 1 nearly full");
    assert_line("cached(1700000000,300) 2 \"Disk /\" - full", "n", "n Disk / 2 full");
    assert_line("P x v=5;10;20 t", "n", "n x 0 t | v=5;10;20");
    assert_line("P x v=10;10;20 t", "n", "n x 1 t | v=10;10;20");
    assert_line("P x a=0;10;20|v=25;10;20 t", "n", "n x 2 t | a=0;10;20 v=25;10;20");
    assert_line("P x v=1;2:10;0:20 t", "n", "n x 1 t | v=1;2:10;0:20");
    assert_none("0 Backup - well", "add ?node=NAME");
    assert_none("7 Backup - well", "'7' is not a state");
}

TEST(lines_in_an_output)
{
    assert_line("a\tb\t0\tdone\\n12 GB in C:\\\\new", "", "a b 0 done\n12 GB in C:\\new");
    assert_line("0 b v=1 done\\nmore", "a", "a b 0 done | v=1\nmore");
}

TEST(time_of_a_result)
{
    read_one("[1700000000] PROCESS_SERVICE_CHECK_RESULT;a;b;0;x", "");
    ck_assert_int_eq(line.time_s, 1700000000);
    read_one("cached(1700000001,300) 0 b - x", "a");
    ck_assert_int_eq(line.time_s, 1700000001);
    read_one("a\tb\t0\tx", "");
    ck_assert_int_eq(line.time_s, 0);
    read_one("[1] PROCESS_SERVICE_CHECK_RESULT;a;b;0;x", "");
    ck_assert_int_eq(line.time_s, 0);
}

static void assert_json(const char *body, const char *service, const char *host, const char *wanted)
{
    char seen[PASSIVE_OUTPUT_SIZE + 512];
    int err = passive_from_json(
        body, strlen(body), &(struct passive_query){.service = service, .host = host}, &line, &e);
    snprintf(seen, sizeof(seen), "%s %s %d %s", line.node, line.name, line.state, line.output);
    ck_assert_str_eq(err == ERR_OK ? seen : e.text, wanted);
}

/* Objects as Icinga 2.14 gives them out (lib/base/perfdatavalue.ti). */
TEST(icinga)
{
    assert_json(
        "{\"exit_status\":1,\"plugin_output\":\"x\",\"performance_data\":[\"a=1\",\"b=2\"]}", "n!s",
        NULL, "n s 1 x | a=1 b=2");
    assert_json("{\"exit_status\":1.0,\"plugin_output\":\"x\\ny\",\"execution_end\":1700000000.5,"
                "\"performance_data\":[{\"type\":\"PerfdataValue\",\"label\":\"t a\",\"value\":0.5,"
                "\"unit\":\"seconds\",\"warn\":1,\"crit\":null,\"min\":0,\"counter\":false}]}",
                NULL, "n", "n host 2 x | 't a'=0.5s;1;;0;\ny");
    ck_assert_int_eq(line.time_s, 1700000000);
    assert_json("{\"exit_status\":0,\"execution_end\":1e300}", NULL, "n", "n host 0 ");
    ck_assert_int_eq(line.time_s, 0);
    assert_json("{\"plugin_output\":\"x\"}", "n!s", NULL,
                "exit_status is missing: set it to 0, 1, 2 or 3");
    assert_json("{\"exit_status\":\"2\",\"execution_end\":\"2023-11-14T23:13:20+01:00\","
                "\"performance_data\":[{\"label\":\"it's\",\"value\":18446744073709551615}]}",
                "n!s", NULL, "n s 2  | 'it''s'=1.84467440737096e+19;;;;");
    ck_assert_int_eq(line.time_s, 1700000000);
}

/* ---------------------------------------------------------------- for which check */

enum { NODES = 4, CHECKS = 6 };
static Ephor__Node nodes[NODES];
static Ephor__Check checks[CHECKS];

static void assert_match(const char *host, const char *name, const char *wanted)
{
    static const char *const names[NODES][2] = {
        {"n-", "Сервер базы"}, {"n--2", "Сервер печати"}, {"db-1", ""}, {"db-1-2", "db-1"}};
    static char *disk[] = {(char *)"told_as=Диск"}, *memory[] = {(char *)"told_as=Память"};
    static const char *const ids[CHECKS] = {"node/n-/n-",      "node/n-/n--2",
                                            "web/n--2/backup", "api/n--2/backup",
                                            "node/db-1/host",  "node/db-1-2/host"};
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    Ephor__Node *node_list[NODES];
    Ephor__Check *check_list[CHECKS];
    const Ephor__Check *meant[CHECKS];
    char seen[200] = "";
    for (int i = 0; i < NODES; i++) {
        ephor__node__init(node_list[i] = &nodes[i]);
        nodes[i].name = (char *)(uintptr_t)names[i][0];
        nodes[i].alias = (char *)(uintptr_t)names[i][1];
    }
    for (int i = 0; i < CHECKS; i++) {
        ephor__check__init(check_list[i] = &checks[i]);
        checks[i].id = (char *)(uintptr_t)ids[i];
        checks[i].n_params = i < 2;
        checks[i].params = i == 0 ? disk : memory;
    }
    policy.nodes = node_list;
    policy.n_nodes = NODES;
    snprintf(line.node, sizeof(line.node), "%s", host);
    snprintf(line.name, sizeof(line.name), "%s", name);
    struct passive_index *index = passive_index_new(&policy, check_list, CHECKS);
    size_t count = passive_match(index, &line, meant, &e);
    passive_index_free(index);
    for (size_t i = 0; i < count; i++)
        snprintf(seen + strlen(seen), sizeof(seen) - strlen(seen), "%s ", meant[i]->id);
    ck_assert_str_eq(count > 0 ? seen : e.text, wanted);
}

TEST(names_of_others)
{
    assert_match("Сервер базы", "Диск", "node/n-/n- ");
    assert_match("Сервер базы", "Память", "node/n-/n--2 ");
    assert_match("Сервер печати", "backup", "web/n--2/backup api/n--2/backup ");
    assert_match("n--2", "api/n--2/backup", "api/n--2/backup ");
    assert_match("db.1", "host", "node/db-1/host ");
    assert_match("db-1", "host", "node/db-1-2/host ");
    assert_match("Сервер почты", "backup", "there is no node 'Сервер почты'");
    assert_match("db.1", "disk", "there is no passive check 'disk' on node 'db.1'");
}

/* As imported before nodes had an alias. */
TEST(ambiguous_name)
{
    Ephor__Node one = EPHOR__NODE__INIT, two = EPHOR__NODE__INIT;
    Ephor__Node *both[] = {&one, &two};
    one.name = (char *)"n-";
    two.name = (char *)"n--2";
    Ephor__Policy policy = EPHOR__POLICY__INIT;
    policy.nodes = both;
    for (policy.n_nodes = 1; policy.n_nodes <= 2; policy.n_nodes++) {
        struct passive_index *index = passive_index_new(&policy, NULL, 0);
        ck_assert_ptr_eq(passive_find_node(index, "Сервер", &e), policy.n_nodes == 1 ? &one : NULL);
        passive_index_free(index);
    }
    ck_assert_str_eq(e.text, "'Сервер' may be node n- or n--2: set nodes.*.alias to the name that "
                             "is sent");
}

TEST(several_at_once)
{
    static const char text[] = "\n\na\tb\t0\tone\x17"
                               "a\tc\t9\ttwo\n\ra\td\t1\tthree";
    const char *at = text, *end = text + sizeof(text) - 1;
    ck_assert_int_eq(passive_next(&at, end, "", &line, &e), 1);
    ck_assert_str_eq(line.output, "one");
    ck_assert_int_eq(passive_next(&at, end, "", &line, &e), ERR_INVALID);
    ck_assert_int_eq(passive_next(&at, end, "", &line, &e), 1);
    ck_assert_str_eq(line.name, "d");
    ck_assert_int_eq(passive_next(&at, end, "", &line, &e), 0);
}

TEST(the_body_may_name_the_check_as_for_icinga)
{
    static const char refusal[] =
        "the filter does not name one check: write host.name==\"HOST\" && "
        "service.name==\"SERVICE\"";
#define RESULT(naming) "{\"exit_status\": 1, \"plugin_output\": \"x\", " naming "}"
    assert_json(RESULT("\"filter\": \"host.name==\\\"n\\\" && service.name == \\\"a&&b\\\"\""),
                NULL, NULL, "n a&&b 1 x");
    assert_json(RESULT("\"filter\": \"host.name==h\", \"filter_vars\": {\"h\": \"n\"}"), NULL, NULL,
                "n host 2 x");
    assert_json(RESULT("\"service\": \"n!c\""), NULL, NULL, "n c 1 x");
    assert_json(RESULT("\"filter\": \"host.name==\\\"n\\\" || true\""), NULL, NULL, refusal);
    assert_json(RESULT("\"filter\": \"host.name==\\\"n\\\"\", \"type\": \"Service\""), NULL, NULL,
                refusal);
}
