/* Answers of etcd's gateway, also in the forms of versions that Debian does not have: since 3.6 an
 * error has no member "error", and that of a stream has "code" in place of "grpc_code". */
#include "orchestrator/consensus/external/etcd/etcd_reply.h"

#include "orchestrator/base/mask.h"
#include "tests/harness/harness.h"

#include <string.h>

static struct errbuf e;

static const struct {
    int status, err;
    const char *body, *words;
} refusals[] = {
    {401, ERR_STALE,
     "{\"error\":\"etcdserver: invalid auth token\",\"message\":\"etcdserver: invalid auth "
     "token\",\"code\":16}",
     "invalid auth token"},
    {401, ERR_STALE, "{\"code\":16, \"message\":\"etcdserver: invalid auth token\"}", "auth token"},
    {429, ERR_NO_SPACE, "{\"code\":8, \"message\":\"etcdserver: mvcc: database space exceeded\"}",
     "alarm disarm"},
    {503, ERR_IO,
     "{\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"etcdserver: no leader\"}}",
     "etcdserver: no leader"},
    {200, ERR_IO, "{\"error\":{\"code\":14, \"message\":\"etcdserver: no leader\"}}\n",
     "no leader"},
    {412, ERR_UNSUPPORTED, "{\"code\":9,\"message\":\"etcdserver: authentication is not enabled\"}",
     "not enabled"},
    {400, ERR_DENIED,
     "CommonName of client sending a request against gateway will be ignored and not used as "
     "expected\n",
     "without a common name"},
    {404, ERR_PROTOCOL, "404 page not found\n", "enable-grpc-gateway"},
    {200, ERR_PROTOCOL, "{}", "HTTP status 200"}, /* must not pass for an empty log */
    {200, ERR_PROTOCOL, "{\"header\":{},\"kvs\":[{\"ke", "HTTP status 200"},
};

TEST(errors_keep_the_words_of_etcd, .rows = COUNT_OF(refusals))
{
    json_t *reply;
    const char *body = refusals[_i].body;
    ck_assert_int_eq(etcd_reply_open(refusals[_i].status, body, strlen(body), &reply, &e),
                     refusals[_i].err);
    ck_assert_ptr_null(reply);
    ck_assert_msg(strstr(e.text, refusals[_i].words) != NULL, "%s", e.text);
}

TEST(a_proxy_that_repeats_the_login_shows_no_password)
{
    static const char body[] = "denied: {\"password\":\"Sword\\\"fish-7\"}";
    json_t *reply;
    mask_add("Sword\"fish-7", strlen("Sword\"fish-7"));
    ck_assert_int_eq(etcd_reply_open(403, body, strlen(body), &reply, &e), ERR_PROTOCOL);
    ck_assert_str_eq(e.text, "HTTP status 403: denied: {\"password\":\"*\"}");
}

TEST(a_stream_gives_its_first_result)
{
    static const char body[] = "{\"result\":{\"header\":{}, \"ID\":\"7587886303136071429\"}}\n{}";
    json_t *reply;
    ck_assert_int_eq(etcd_reply_open(200, body, strlen(body), &reply, &e), ERR_OK);
    ck_assert_int_eq(etcd_reply_number(reply, "ID"), 7587886303136071429);
    ck_assert_int_eq(etcd_reply_number(reply, "TTL"), 0);
    json_decref(reply);
}

/* /t/log/0...010 = "ab", /t/log/last = "10", /t/log/lock = "2 x" */
TEST(a_range_has_records_their_end_and_the_lock)
{
    static const char body[] =
        "{\"header\":{}, \"kvs\":[{\"key\":\"L3QvbG9nLzAwMDAwMDAwMDAwMDAwMDAwMDEw\", "
        "\"value\":\"YWI=\"}, {\"key\":\"L3QvbG9nL2xhc3Q=\", \"value\":\"MTA=\"}, "
        "{\"key\":\"L3QvbG9nL2xvY2s=\", \"mod_revision\":\"5\", \"value\":\"MiB4\"}]}";
    struct etcd_range range;
    json_t *reply;
    ck_assert_int_eq(etcd_reply_open(200, body, strlen(body), &reply, &e), ERR_OK);
    ck_assert_int_eq(etcd_range_open(&range, reply, "/t/log/", &e), ERR_OK);
    ck_assert(range.count == 1 && range.records[0].number == 10 && range.records[0].size == 2);
    ck_assert_mem_eq(range.records[0].bytes, "ab", 2);
    ck_assert(range.last == 10 && range.lock_revision == 5 && !range.has_more);
    ck_assert_str_eq(range.lock, "2 x");
    etcd_range_close(&range);
    ck_assert_int_eq(etcd_range_open(&range, reply, "/u/log/", &e), ERR_INVALID);
    etcd_range_close(&range);
    json_decref(reply);
}
