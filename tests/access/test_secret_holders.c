/* Which process receives which secret, and that it masks what it has received. */
#include "orchestrator/base/mask.h"
#include "orchestrator/discovery/source_query.h"
#include "tests/access/controller.h"
#include "tests/harness/wrapped.h"

#include <stdlib.h>

enum {
    CHECKER = 1 << EPHOR__ROLE__CHECKER,
    QUORUM = 1 << EPHOR__ROLE__QUORUM,
    ACTOR = 1 << EPHOR__ROLE__ACTOR,
    STATUS = 1 << EPHOR__ROLE__STATUS,
};

#define SOURCE "type = \"http\"; url = \"https://127.0.0.1/\"; networks = [\"192.0.2.0/24\"];"
#define SOURCES                                           \
    "discover : { none : {" SOURCE "};"                   \
    "  one : {" SOURCE "secret_file = \"one.secret\"; };" \
    "  two : {" SOURCE "secret_file = \"two.secret\"; }; };"

static const char everything[] = SOURCES
    "http : { url = \"https://localhost\"; passive_secret_file = \"passive.secret\";"
    "  tls_cert = \"cert.secret\"; tls_key = \"https.secret\"; };"
    "login : { key_file = \"login.secret\";" GROUPS PROXY
    "  oidc : { issuer = \"https://localhost\"; client_id = \"e\"; secret_file = \"oidc.secret\"; "
    "}; };"
    "quorum : { engine = \"etcd\"; endpoints = [\"https://127.0.0.1:1\"]; user = \"e\";"
    "  secret_file = \"etcd.secret\"; tls_cert = \"cert.secret\"; tls_key = \"etcd-key.secret\"; };"
    "push : { p : { type = \"pushgateway\"; url = \"https://127.0.0.1:1\"; secret_file = "
    "\"push.secret\"; }; };"
    "fences : { f : { agent = \"fence_dummy\"; secret = \"fence.secret\"; }; };"
    "receivers : { r : { type = \"command\"; command = [\"/bin/true\"]; secret = "
    "\"receiver.secret\"; }; };";

static const struct {
    const char *secret;
    int holders;
    bool is_masked; /* by the status process */
} secrets[] = {
    {SECRET("ssh"), ACTOR, false},       {SECRET("fence"), ACTOR, false},
    {SECRET("provider"), ACTOR, false},  {SECRET("check"), CHECKER, false},
    {SECRET("cluster"), QUORUM, false},  {SECRET("etcd"), QUORUM, false},
    {SECRET("etcd-key"), QUORUM, false}, {SECRET("passive"), QUORUM | STATUS, true},
    {SECRET("https"), STATUS, false},    {SECRET("login"), STATUS, true},
    {SECRET("oidc"), STATUS, true},      {SECRET("proxy"), STATUS, true},
    {SECRET("push"), STATUS, true},      {SECRET("receiver"), STATUS, true},
    {SECRET("one"), STATUS, true},
};

static bool contains(ProtobufCBinaryData bytes, const char *text)
{
    return bytes.len > 0 && memmem(bytes.data, bytes.len, text, strlen(text)) != NULL;
}

static int find_holders(const char *secret)
{
    int holders = 0;
    for (Ephor__Role role = EPHOR__ROLE__CHECKER; role <= EPHOR__ROLE__STATUS; role++) {
        uint8_t *bytes = malloc(ephor__setup__get_packed_size(controller_setup(role)));
        size_t size = ephor__setup__pack(controller_setup(role), bytes);
        holders |= contains((ProtobufCBinaryData){size, bytes}, secret) << role;
        free(bytes);
    }
    return holders;
}

TEST(a_secret_reaches_only_its_processes_and_never_the_log)
{
    controller_configure("%s", everything);
    for (int i = 0; i < COUNT_OF(secrets); i++) {
        const char *secret = secrets[i].secret;
        char text[TEXT_SIZE];
        ck_assert_msg(find_holders(secret) == secrets[i].holders, "%s", secret);
        ck_assert(!contains(machine_policy_bytes(&controller.routes->feed->machine), secret));
        mask_sanitize(text, sizeof(text), secret, strlen(secret));
        ck_assert_msg((text[strspn(text, "*")] == '\0') == secrets[i].is_masked, "%s: %s", secret,
                      text);
    }
}

TEST(output_is_masked_and_the_comments_of_operators_are_not)
{
    controller_configure("http : { passive_secret_file = \"passive.secret\"; };");
    ck_assert_int_eq(
        VISIT("POST /api/v1/passive", .listener = "ctl", .body = "n1\tjob\t0\t" SECRET("passive")),
        PASSED_ON);
    ck_assert_int_eq(controller.sent->passive_results->results[0]->output[0], '*');
    ck_assert_int_eq(
        VISIT("POST /act", .listener = "ctl", .body = "what=pause&reason=" SECRET("passive")),
        PASSED_ON);
    ck_assert_str_eq(controller.sent->propose->fact->request->reason, SECRET("passive"));
}

WRAPPED(source_query_start);
static int questions;

struct source_query *__wrap_source_query_start(struct loop *loop,
                                               const Ephor__SourceQuestion *question,
                                               source_answer_cb *cb, void *data)
{
    (void)loop, (void)cb, (void)data;
    ck_assert(contains(question->secret, SECRET("one")) ==
              (strcmp(question->source->name, "one") == 0));
    ck_assert(contains(question->secret, SECRET("two")) ==
              (strcmp(question->source->name, "two") == 0));
    questions++;
    return NULL;
}

TEST(a_source_receives_only_its_own_secret)
{
    controller_configure(SOURCES);
    controller_tick();
    ck_assert_int_eq(questions, 3);
}
