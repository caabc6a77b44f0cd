/* Configurations that ephorctl writes: a policy as text, and a node added to a user's file. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/config/policy_text.h"
#include "orchestrator/ctl/setup/node_edit.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "tests/harness/harness.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static struct conf *load_file(const char *path)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    conf_load_flags(path, CONF_ELSEWHERE, &conf, &report);
    ck_assert_msg(conf != NULL, "%.1500s", buf_string(&report.errors));
    conf_report_close(&report);
    return conf;
}

static struct conf *load_text(const char *text)
{
    char path[32];
    int fd = memfd_create("conf", MFD_CLOEXEC);
    ck_assert_int_eq(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    text_format(path, sizeof(path), "/proc/self/fd/%d", fd);
    struct conf *conf = load_file(path);
    close(fd);
    return conf;
}

static void assert_text(const Ephor__Policy *policy, const char *digest, bool is_exact,
                        const char *part)
{
    struct buf text;
    buf_init(&text, POLICY_TEXT_MAX);
    policy_text_write(policy, &text);
    if (is_exact)
        conf_free(load_text(buf_string(&text)));
    ck_assert_msg(strstr(buf_string(&text), part) != NULL, "no %s in %.1500s", part,
                  buf_string(&text));
    ck_assert(policy_text_is_exact(&text, digest) == is_exact);
    buf_close(&text);
}

/* Takes conf. The source is always exact; the arguments are about the one that is guessed. */
static void assert_shown(struct conf *conf, bool is_exact, const char *part)
{
    char digest[DIGEST_SIZE];
    Ephor__Policy policy = *conf_policy(conf);
    policy_digest(conf_packed(conf), digest);
    assert_text(&policy, digest, true, is_exact ? part : "labels : { port = \"2\"; };");
    ProtobufCBinaryData old = policy_in_form(conf_packed(conf), POLICY_FORM_0_2);
    struct arena arena = {.blocks = NULL};
    policy_digest(&old, digest);
    assert_text(policy_unpack(&old, &arena), digest, is_exact, part);
    arena_close(&arena);
    free(old.data);
    conf_free(conf);
}

TEST(samples_are_safe_and_shown_as_the_same_policy, .rows = 5)
{
    static const char *const samples[] = {
        TEST_SAMPLES "/ephor.conf", TEST_SAMPLES "/three-controllers.conf",
        TEST_SAMPLES "/fifty-nodes.conf", TEST_SAMPLES "/../../tests/unit/released.conf",
        TEST_SAMPLES "/examples.conf"};
    struct conf *conf = load_file(samples[_i]);
    const Ephor__Policy *policy = conf_policy(conf);
    for (size_t i = 0; i < policy->n_checks; i++) /* a full disk is no reason to move a service */
        ck_assert_msg(policy->checks[i]->scope != EPHOR__SCOPE__NODE ||
                          !policy->checks[i]->failover,
                      "%s can cause a failover", policy->checks[i]->id);
    if (_i < 4) {
        assert_shown(conf, true, "$ADDRESS$");
        return;
    }
    char digest[DIGEST_SIZE]; /* No release has these types of checks, so none is guessed. */
    policy_digest(conf_packed(conf), digest);
    assert_text(policy, digest, true, "$ADDRESS$");
    conf_free(conf);
}

#define TWO_NODES                                                                           \
    "name = \"t\"; nodes : { a : { address = \"10.0.0.1\"; labels : { port = \"1\"; }; }; " \
    "b : { address = \"fd00::1\"; labels : { port = \"2\"; }; }; };"                        \
    "services : { s : { members = ({ node = \"a\"; }, { node = \"b\"; }); checks = [\"c\"]; }; };"

TEST(sources_are_shown_exactly_and_providers_get_labels)
{
    char digest[DIGEST_SIZE];
    struct policy_counts counts;
    struct conf *conf = load_text(
        "name = \"t\"; ssh : { port = 2222; }; checks : { c : { type = \"tcp\"; port = 1; }; };"
        "nodes : { a : { address = \"10.0.0.1\"; labels : { id = \"i-1\"; }; }; };"
        "templates : { nodes : { t : { transport = \"ssh\"; labels : { a = true; }; }; }; };"
        "discover : { x : { type = \"file\"; path = \"/x\"; networks = [ \"10.0.0.0/8\" ]; };"
        "y : { type = \"file\"; path = \"/y\"; networks = [ \"::/0\" ];"
        "node : { use = [ \"t\" ]; parents = [ \"a\" ]; }; }; };"
        "vips : { v : { address = \"10.0.0.9\"; interface = \"e\"; provider = [ \"/p\" ]; }; };"
        "services : { s : { members = ({ select = [ \"*\" ]; }); checks = [\"c\"];"
        "vips = [ \"v\" ]; }; };");
    policy_digest(conf_packed(conf), digest);
    assert_text(conf_policy(conf), digest, true, "transport = \"ssh\";");
    Ephor__Policy *few = policy_unpack_few(conf_packed(conf), &counts);
    source_label_nodes(&counts.source, few);
    ck_assert_uint_eq(few->nodes[0]->n_labels, 1);
    ck_assert_str_eq(few->nodes[0]->labels[0], "id=i-1");
    ephor__policy__free_unpacked(few, NULL);
    conf_free(conf);
}

TEST(the_fast_profile_changes_defaults_only)
{
    struct conf *conf = load_text(
        "name = \"t\"; recovery : { profile = \"fast\"; };\n"
        "nodes : { a : { address = \"10.0.0.1\"; }; };\n"
        "checks : { one : { type = \"tcp\"; port = 1; };\n"
        "  set : { type = \"tcp\"; port = 2; interval = \"5s\"; };\n"
        "  idle : { type = \"tcp\"; port = 3; }; };\n"
        "vips : { one : { address = \"10.0.0.8\"; interface = \"eth0\"; watch = false; };\n"
        "  set : { address = \"10.0.0.9\"; interface = \"eth0\"; watch = false;\n"
        "    lease = \"1s\"; }; };\n"
        "services : { web : { members = ( { node = \"a\"; } ); checks = [ \"one\", \"set\" ];\n"
        "    vips = [ \"one\", \"set\" ]; };\n"
        "  other : { members = ( { node = \"a\"; } ); checks = [ \"idle\" ]; }; };\n");
    const Ephor__Policy *policy = conf_policy(conf);
    ck_assert_uint_eq(policy->vips[0]->short_lease_ms, 200);
    ck_assert_uint_eq(policy->vips[0]->guarded_lease_ms, 1000);
    ck_assert_uint_eq(policy->vips[1]->short_lease_ms, 0);
    ck_assert_uint_eq(policy->checks[0]->interval_ms, 250);
    ck_assert_uint_eq(policy->checks[1]->interval_ms, 5000);
    ck_assert_uint_eq(policy->checks[2]->interval_ms, 5000);
    assert_shown(conf, true, "profile = \"fast\"");
}

TEST(macros_are_recognised)
{
    assert_shown(
        load_text(TWO_NODES
                  "checks : { c : { type = \"http\"; url = \"http://$ADDRESS$/10.0.0.10\"; headers "
                  "= [\"X: \\\"$$\", \"Y: z\"]; }; };"),
        true, "url = \"http://$ADDRESS$/10.0.0.10\"");
    assert_shown(load_text(TWO_NODES "checks : { c : { command = [\"/x\", \"$NODE$\"]; }; };"),
                 true, "\"$NODE$\"");
}

TEST(steps_are_shown)
{
    char digest[DIGEST_SIZE];
    struct conf *conf = load_text(
        TWO_NODES
        "checks : { c : { type = \"http\"; url = \"http://$ADDRESS$/\";"
        "steps = ({ store = [\"x=json:a\", \"y=header:B\"]; url = \"http://$ADDRESS$\"; },"
        "{ url = \"http://h/\"; redirects = 2; send = \"\\\"$$\\\\n\"; status = 201; }); }; };");
    ck_assert_ptr_nonnull(
        strstr(conf_policy(conf)->checks[1]->params[0], "url=http://[fd00::1]\n"));
    policy_digest(conf_packed(conf), digest);
    assert_text(
        conf_policy(conf), digest, true,
        "steps = ( { url = \"http://$ADDRESS$\"; store = [ \"x=json:a\", \"y=header:B\" ]; }, {");
    conf_free(conf);
}

TEST(what_depends_on_labels_is_not_exact)
{
    assert_shown(
        load_text(TWO_NODES "checks : { c : { command = [\"/x\", \"$LABEL:port$\"]; }; };"), false,
        "# as for s/a/c");
}

TEST(selectors_and_unusual_defaults_are_shown)
{
    char digest[DIGEST_SIZE];
    struct conf *conf = load_text(
        "name = \"t\"; ssh : { port = 23; key = \"/k\"; };\n"
        "defaults : { check : { observers = 2; timeout = \"5s\"; }; };\n"
        "templates : { nodes : { t : { labels : { os = \"x\"; db = true; }; }; }; };\n"
        "nodes : { a : { use = [ \"t\" ]; address = \"a\"; labels : { db = false; }; };\n"
        "  b : { use = [ \"t\" ]; address = \"b\"; ssh : { port = 22; }; }; };\n"
        "checks : { mail : { type = \"smtp\"; apply = [ \"!none\" ]; };\n"
        "  ask : { type = \"tcp\"; port = 1; send = \"a\\r\\n\\tb\"; apply = [ \"!none\" ]; };\n"
        "  load : { type = \"load\"; scope = \"node\"; apply = [ \"os=x\" ]; }; };\n"
        "services : { s : { members = ( { select = [ \"db\" ]; priority = 5; },\n"
        "  { select = [ \"later\" ]; } ); }; };");
    policy_digest(conf_packed(conf), digest);
    assert_text(conf_policy(conf), digest, true,
                "members = ( { select = [ \"db\" ]; priority = 5; }, { select = [ \"later\" ]; } "
                ");\n    # selected members: [ \"b\" ]\n");
    assert_text(conf_policy(conf), digest, true, "labels : { db = \"false\"; os = \"x\"; };");
    conf_free(conf);
}

#define KEY "host_key = \"ssh-ed25519 AAAAnew\";"
#define ENTRY(nl) "  b : { address = \"h\";" nl "        " KEY " };" nl

static const struct {
    const char *before, *after;
} edits[] = {
    {"nodes : {\n  a : { address = \"x\"; }; # }\n  };\n",
     "nodes : {\n  a : { address = \"x\"; }; # }\n" ENTRY("\n") "  };\n"},
    {"nodes={a={address=\"b\"}}", "nodes={a={address=\"b\"}\n" ENTRY("\n") "}"},
    {"\xef\xbb\xbfnodes : {\r\n};\r\n", "\xef\xbb\xbfnodes : {\r\n" ENTRY("\r\n") "};\r\n"},
    {"templates : { nodes : { b : { }; }; }; # nodes : {",
     "templates : { nodes : { b : { }; }; }; # nodes : {\nnodes : {\n" ENTRY("\n") "};\n"},
    {"nodes : { b : { address = \"h\"; }; };", "nodes : { b : { " KEY " address = \"h\"; }; };"},
    {"nodes : { b : { address = \"h\"; host_key = \"ssh-rsa \"\n \"AAAAold\"; }; };",
     "nodes : { b : { address = \"h\"; " KEY " }; };"},
    {"nodes : { b : { address = \"h\"; host_key = \"\" } }",
     "nodes : { b : { address = \"h\"; host_key = \"ssh-ed25519 AAAAnew\" } }"},
};

TEST(a_node_is_edited_in_place, .rows = COUNT_OF(edits))
{
    const struct usual_login usual = {.user = "", .port = 22};
    static const struct login node = {
        .node = "b", .host = "h", .port = 22, .host_key = "ssh-ed25519 AAAAnew"};
    struct buf text, out;
    buf_init(&text, 1000);
    buf_init(&out, 1000);
    buf_text(&text, edits[_i].before);
    ck_assert(node_edit(&text, &node, &usual, &out));
    ck_assert_str_eq(buf_string(&out), edits[_i].after);
    buf_text(&out, "\nname = \"t\";");
    struct conf *conf = load_text(buf_string(&out));
    const Ephor__Policy *policy = conf_policy(conf);
    ck_assert_str_eq(policy->nodes[policy->n_nodes - 1]->host_key, node.host_key);
    conf_free(conf);
    buf_append(&text, "\0x", 2); /* as in UTF-16 */
    ck_assert(!node_edit(&text, &node, &usual, &out));
    buf_close(&text);
    buf_close(&out);
}
