/* The status process itself, on the stage: over real sockets, with a quorum process that obeys, is
 * silent, refuses, or is lost. */
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/api_client.h"
#include "orchestrator/sys/now.h"
#include "tests/ctl/stage.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <jansson.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CALL_MS = 15000, LIMIT_MS = 10000 };

struct show {
    pid_t pid;
    int to, from;
    uint16_t port;
    char socket[64];
};

static void read_line(const struct show *show, char *line, size_t size)
{
    size_t used = 0;
    while (used + 1 < size && read(show->from, line + used, 1) == 1 && line[used] != '\n')
        used++;
    line[used] = '\0';
    ck_assert_uint_gt(used, 0);
}

static void show_do(const struct show *show, const char *command)
{
    char line[64];
    ck_assert_int_eq(write(show->to, command, strlen(command)), (ssize_t)strlen(command));
    ck_assert_int_eq(write(show->to, "\n", 1), 1);
    read_line(show, line, sizeof(line));
    ck_assert_str_eq(line, "done");
}

static void await(const struct show *show, const char *path, const char *text);

static void show_start(struct show *show)
{
    int to[2], from[2];
    char line[64];
    ck_assert_int_eq(pipe2(to, O_CLOEXEC), 0);
    ck_assert_int_eq(pipe2(from, O_CLOEXEC), 0);
    snprintf(show->socket, sizeof(show->socket), "test_status.%d.sock", (int)getpid());
    show->pid = fork();
    if (show->pid == 0) {
        close(to[1]);
        close(from[0]);
        exit(stage_play(to[0], from[1], show->socket));
    }
    close(to[0]);
    close(from[1]);
    show->to = to[1];
    show->from = from[0];
    read_line(show, line, sizeof(line));
    show->port = (uint16_t)strtoul(line, NULL, 10);
}

static void show_open(struct show *show)
{
    static const char *const well[] = {
        "work on",
        "reach n1 1 ",
        "reach n2 1 ",
        "reach n3 1 ",
        "opinion web/n1/http 0 fine",
        "opinion web/n2/http 0 fine",
        "opinion batch/n2/<b>queue</b> 0 fine",
        "opinion batch/n3/<b>queue</b> 0 fine",
        "opinion node/n1/ping 0 fine",
        "opinion vip/web-ip/answers 0 fine",
    };
    show_start(show);
    for (size_t i = 0; i < sizeof(well) / sizeof(well[0]); i++)
        show_do(show, well[i]);
    await(show, "/api/v1/status", "All services are up"); /* it has been fed all of it */
}

/* The status process must end cleanly, in sanitized builds without a leak. */
static void show_close(struct show *show)
{
    int status;
    close(show->to);
    ck_assert_int_eq(waitpid(show->pid, &status, 0), show->pid);
    ck_assert_msg(WIFEXITED(status) && WEXITSTATUS(status) == 0, "ended with %x", status);
    close(show->from);
    unlink(show->socket);
}

static uint32_t call(const struct show *show, const char *path, const char *body,
                     struct api_answer *answer)
{
    struct errbuf e = {.text = ""};
    int err = api_call(show->socket, path, body, CALL_MS, answer, &e);
    ck_assert_msg(err == ERR_OK, "%s: %s", path, e.text);
    return answer->status;
}

static void expect(const struct show *show, const char *path, const char *body, uint32_t status,
                   const char *text)
{
    struct api_answer answer;
    call(show, path, body, &answer);
    ck_assert_msg(answer.status == status, "%s: %u %s", path, answer.status,
                  buf_string(&answer.body));
    ck_assert_msg(strstr(buf_string(&answer.body), text) != NULL, "%s: no '%s' in %s", path, text,
                  buf_string(&answer.body));
    api_answer_close(&answer);
}

/* Ask until the answer has that text: what is fed arrives a moment later. */
static void await(const struct show *show, const char *path, const char *text)
{
    int64_t end_ms = now_mono_ms() + LIMIT_MS;
    for (bool found = false; !found;) {
        struct api_answer answer;
        call(show, path, NULL, &answer);
        found = strstr(buf_string(&answer.body), text) != NULL;
        ck_assert_msg(found || now_mono_ms() < end_ms, "%s: no '%s' in %s", path, text,
                      buf_string(&answer.body));
        api_answer_close(&answer);
        run_for(NULL, found ? 0 : 10);
    }
}

/* A request that is not waited for: the socket on which its answer will come. */
static int ask_local(const struct show *show, const char *method, const char *path)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    char request[256];
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    text_copy(to.sun_path, sizeof(to.sun_path), show->socket);
    text_format(request, sizeof(request),
                "%s %s HTTP/1.1\r\nHost: localhost\r\nAccept: text/html\r\n"
                "Content-Length: 0\r\nConnection: close\r\n\r\n",
                method, path);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    ck_assert_int_eq(send(fd, request, strlen(request), 0), (ssize_t)strlen(request));
    return fd;
}

/* Reads until the connection ends, and closes it. The clock moves in poll, but not in recv. */
static void read_answer(int fd, char *answer, size_t size)
{
    size_t used = 0;
    for (ssize_t n = 1; n > 0 && used + 1 < size; used += n > 0 ? (size_t)n : 0) {
        ck_assert_int_eq(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, LIMIT_MS), 1);
        n = recv(fd, answer + used, size - 1 - used, 0);
    }
    answer[used] = '\0';
    close(fd);
}

/* Its answer, which has to be there within LIMIT_MS and to have these texts; closes it. */
static void expect_local(int fd, const char *status, const char *text)
{
    static char answer[1 << 20];
    read_answer(fd, answer, sizeof(answer));
    ck_assert_msg(strstr(answer, status) != NULL, "no '%s' in %s", status, answer);
    ck_assert_msg(strstr(answer, text) != NULL, "no '%s' in %s", text, answer);
}

/* One raw request over TCP; the first bytes of the answer. */
static void ask_tcp(const struct show *show, const char *request, char *answer, size_t size)
{
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons(show->port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    ck_assert_int_eq(send(fd, request, strlen(request), 0), (ssize_t)strlen(request));
    read_answer(fd, answer, size);
}

/* ---------------------------------------------------------------- reading */

static uint64_t applied_index(const char *answer)
{
    static const char name[] = "X-Ephor-Applied-Index: ";
    const char *at = strstr(answer, name);
    ck_assert_ptr_nonnull(at);
    return strtoull(at + strlen(name), NULL, 10);
}

TEST(passive_results_wait_for_the_first_policy)
{
    struct show show;
    stage_withhold_policy();
    show_start(&show);
    expect(&show, "/api/v1/passive", "n1\tping\t0\tfine\n", 503, "there is no policy yet");
    int fd = ask_local(&show, "POST", "/api/v1/passive");
    expect(&show, "/api/v1/config/policy", NULL, 503, "no policy"); /* the other one has arrived */
    show_do(&show, "adopt");
    expect_local(fd, "400", "there is no result in it");
    show_close(&show);
}

TEST(a_request_waits_for_what_is_newer)
{
    struct show show;
    char path[64];
    char answer[4096];
    show_open(&show);
    await(&show, "/api/v1/status", "\"state\":\"ok\"");
    expect(&show, "/api/v1/services/web?index=1", NULL, 200, "\"state\":\"ok\"");
    expect(&show, "/api/v1/services/web?index=1000000&wait=10ms", NULL, 200, "\"state\":\"ok\"");
    expect(&show, "/api/v1/status?index=-1", NULL, 400, "'index'");
    expect(&show, "/api/v1/status?index=1&wait=1d", NULL, 400, "'wait'");
    expect(&show, "/api/v1/status?rows=0", NULL, 400, "'rows'");
    expect(&show, "/api/v1/status?rows=many", NULL, 400, "'rows'");
    expect(&show, "/api/v1/status?rows=1", NULL, 200, "\"checks\":[]");
    ask_tcp(&show,
            "GET /api/v1/services/web HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
            answer, sizeof(answer));
    uint64_t index = applied_index(answer);
    text_format(path, sizeof(path), "/api/v1/services/web?index=%d", (int)index);
    int fd = ask_local(&show, "GET", path);
    show_do(&show, "opinion web/n1/http 1 slow");
    expect_local(fd, " 200 ", "\"name\":\"web\"");
    ask_tcp(&show,
            "GET /api/v1/services/web HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
            answer, sizeof(answer));
    ck_assert_uint_gt(applied_index(answer), index);
    show_close(&show);
}

TEST(everything_can_be_read)
{
    struct show show;
    show_open(&show);
    await(&show, "/api/v1/status", "\"state\":\"ok\"");
    expect(&show, "/", NULL, 200, "All services are up");
    expect(&show, "/services/web", NULL, 200, "decides");
    expect(&show, "/services/none", NULL, 404, "not_found");
    expect(&show, "/services/", NULL, 404, "not_found");
    expect(&show, "/api/v1/why?service=web", NULL, 200, "\"decides\":true");
    expect(&show, "/api/v1/why", NULL, 400, "missing");
    expect(&show, "/api/v1/why?service=%3Cb%3E", NULL, 404, "there is no service '<b>'");
    expect(&show, "/api/v1/journal?count=3", NULL, 200, "lines");
    expect(&show, "/api/v1/journal?count=-1", NULL, 400, "bad_request");
    expect(&show, "/metrics", NULL, 200, "ephor_raft_is_leader 1\n");
    expect(&show, "/api/v1/services/web", NULL, 200, "{\"name\":\"web\"");
    expect(&show, "/api/v1/nodes/n1", NULL, 200, "{\"name\":\"n1\"");
    expect(&show, "/api/v1/checks/web/n1/http", NULL, 200, "{\"id\":\"web/n1/http\"");
    expect(&show, "/api/v1/checks/none", NULL, 404, "there is no check 'none'");
    expect(&show, "/leader", NULL, 200, "leading");
    expect(&show, "/service/web", NULL, 200, "up");
    expect(&show, "/service/web/member/n1", NULL, 200, "up");
    expect(&show, "/service/web/member/n2", NULL, 503, "not active: n1 is");
    expect(&show, "/service/web/member/none", NULL, 404, "no member on 'none'");
    expect(&show, "/service/web/other", NULL, 404, "nothing at this path");
    expect(&show, "/healthz", NULL, 200, "ok");
    expect(&show, "/readyz", NULL, 200, "leading");
    expect(&show, "/style.css", NULL, 200, "color-scheme");
    expect(&show, "/app.js?v=1", NULL, 200, "EventSource");
    expect(&show, "/nothing", NULL, 404, "not_found");
    expect(&show, "/api/v1/status", "{}", 405, "GET");
    expect(&show, "/api/v1/pause", NULL, 405, "POST");
    show_close(&show);
}

/* The names in a list of the status, one after the other. */
static void list_names(const json_t *status, const char *list, const char *key, char names[256])
{
    size_t i;
    const json_t *thing;
    names[0] = '\0';
    json_array_foreach(json_object_get(status, list), i, thing)
    {
        size_t used = strlen(names);
        text_format(names + used, 256 - used, "%s%s", i > 0 ? " " : "",
                    json_string_value(json_object_get(thing, key)));
    }
}

TEST(the_status_can_be_about_one_thing)
{
    static const struct {
        const char *about, *services, *nodes, *checks, *problems;
    } wanted[] = {
        {"web", "web", "n1 n2", "web/n1/http web/n2/http node/n1/ping vip/web-ip/answers", "web"},
        {"web-ip", "web", "n1 n2", "web/n1/http web/n2/http node/n1/ping vip/web-ip/answers", ""},
        {"192.0.2.100", "web", "n1 n2", "web/n1/http web/n2/http node/n1/ping vip/web-ip/answers",
         ""},
        {"n3", "batch", "n3", "batch/n3/<b>queue</b>", ""},
        {"node/n1/ping", "", "", "node/n1/ping", ""},
        {"none", "", "", "", ""},
    };
    static const char *const lists[][2] = {
        {"services", "name"}, {"nodes", "name"}, {"checks", "id"}, {"problems", "object"}};
    struct show show;
    show_open(&show);
    show_do(&show, "opinion web/n1/http 1 slow");
    await(&show, "/api/v1/status?about=web", "\"object\":\"web\"");
    for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); i++) {
        const char *const names[] = {wanted[i].services, wanted[i].nodes, wanted[i].checks,
                                     wanted[i].problems};
        struct api_answer answer;
        char path[64], found[256];
        text_format(path, sizeof(path), "/api/v1/status?about=%s", wanted[i].about);
        ck_assert_uint_eq(call(&show, path, NULL, &answer), 200);
        json_t *status = json_loadb(answer.body.data, answer.body.size, 0, NULL);
        for (size_t l = 0; l < 4; l++) {
            list_names(status, lists[l][0], lists[l][1], found);
            ck_assert_msg(strcmp(found, names[l]) == 0, "%s of '%s': %s", lists[l][0],
                          wanted[i].about, found);
        }
        json_decref(status);
        api_answer_close(&answer);
    }
    show_close(&show);
}

/* What it costs is not for strangers. */
TEST(forecasts_are_for_local_people)
{
    struct show show;
    static char raw[1 << 16];
    show_open(&show);
    await(&show, "/api/v1/status", "\"name\":\"web\"");
    expect(&show, "/api/v1/simulate?down=n2", NULL, 200, "\"lines\":[");
    expect(&show, "/api/v1/simulate?failover=web%40n1&stuck=n2", NULL, 200, "\"ends\":true");
    expect(&show, "/api/v1/simulate?failover=web%40n1&then=web%40n2", NULL, 200, "\"then\":[{");
    expect(&show, "/api/v1/simulate", NULL, 400, "specify what to simulate");
    expect(&show, "/api/v1/simulate?fail=web%40n9", NULL, 400, "there is no node 'n9'");
    expect(&show, "/api/v1/simulate?down=n1,n1,n1,n1,n1,n1,n1,n1,n1", NULL, 400,
           "at most 8 assumptions");
    expect(&show, "/api/v1/simulate?down=n1&down=n9", NULL, 400, "there is no node 'n9'");
    expect(&show, "/api/v1/journal?count=0&count=9", NULL, 200, "\"lines\":[]");
    expect(&show, "/api/v1/journal?count=1&count=1&other=1&other=2", NULL, 200, "\"lines\":[");
    ask_tcp(&show,
            "GET /api/v1/simulate?down=n1 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
            raw, sizeof(raw));
    ck_assert_ptr_nonnull(strstr(raw, "403"));
    ck_assert_ptr_nonnull(strstr(raw, "local_only"));
    show_close(&show);
}

/* Names of settings are for everybody; the policy with its commands is for those who may act. */
TEST(policies_are_shown_and_asked_for)
{
    static const char apply[] = "{\"digest\":\"d\",\"replaces\":\"0123456789abcdef\"}";
    struct show show;
    struct api_answer answer;
    static char raw[1 << 16];
    show_open(&show);
    await(&show, "/api/v1/config", "\"in_force\":true");
    expect(&show, "/api/v1/config", NULL, 200, "\"path\":\"/etc/ephor/stage.conf\"");
    call(&show, "/api/v1/config/policy", NULL, &answer);
    ck_assert_uint_eq(answer.status, 200);
    Ephor__Policy *policy =
        ephor__policy__unpack(NULL, answer.body.size, (const uint8_t *)answer.body.data);
    ck_assert_ptr_nonnull(policy);
    ck_assert_str_eq(policy->name, "stage");
    ephor__policy__free_unpacked(policy, NULL);
    api_answer_close(&answer);
    expect(&show, "/api/v1/config/policy?number=4711", NULL, 404, "no policy of that number");
    expect(&show, "/api/v1/config/policy?number=x", NULL, 400, "number");
    ask_tcp(&show,
            "GET /api/v1/config/policy HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n",
            raw, sizeof(raw));
    ck_assert_ptr_nonnull(strstr(raw, "403"));
    ck_assert_ptr_nonnull(strstr(raw, "local_only"));

    expect(&show, "/api/v1/config/apply", apply, 200, "\"accepted\":true");
    expect(&show, "/api/v1/config/rollback", "{\"number\":2,\"replaces\":\"d\"}", 200, "adopted");
    expect(&show, "/api/v1/config/rollback", "{\"replaces\":\"d\"}", 200, "adopted");
    expect(&show, "/api/v1/config/rollback", "{\"number\":1,\"replaces\":\"d\"}", 409,
           "there is no policy 1 any more");
    show_do(&show, "drop 1");
    expect(&show, "/api/v1/config/apply", apply, 409, "the <file> says something else");
    show_do(&show, "drop 0");
    expect(&show, "/api/v1/config/apply", "{\"digest\":\"d\"}", 400, "'replaces' is missing");
    expect(&show, "/api/v1/config/apply", "{\"replaces\":\"d\"}", 400, "'digest' is missing");
    expect(&show, "/api/v1/config/apply", "{\"argv\":[]}", 400, "'argv' is not known here");
    expect(&show, "/api/v1/config/rollback", "{\"number\":0,\"replaces\":\"d\"}", 400,
           "a number from 1");
    expect(&show, "/api/v1/config/rollback", "{\"number\":\"1\",\"replaces\":\"d\"}", 400,
           "a number from 1");
    show_do(&show, "silent 1");
    show_do(&show, "lose");
    expect(&show, "/api/v1/config/apply", apply, 503, "unavailable");
    show_close(&show);
}

TEST(pages_carry_their_headers)
{
    struct show show;
    static char answer[1 << 20];
    show_open(&show);
    ask_tcp(&show,
            "GET /checks HTTP/1.1\r\nHost: localhost\r\nAccept: text/html\r\nConnection: "
            "close\r\n\r\n",
            answer, sizeof(answer));
    ck_assert_ptr_nonnull(strstr(answer, "default-src 'none'"));
    ck_assert_ptr_nonnull(strstr(answer, "X-Content-Type-Options: nosniff"));
    ck_assert_ptr_nonnull(strstr(answer, "Referrer-Policy: same-origin"));
    ck_assert_ptr_null(strstr(answer, "<b>queue</b>"));
    ck_assert_ptr_nonnull(strstr(answer, "&lt;b&gt;queue&lt;/b&gt;"));
    ask_tcp(&show, "GET / HTTP/1.1\r\nHost: evil.example\r\nConnection: close\r\n\r\n", answer,
            sizeof(answer));
    ck_assert_ptr_nonnull(strstr(answer, "421"));
    ask_tcp(&show,
            "GET /no HTTP/1.1\r\nHost: localhost\r\nAccept: text/html\r\nConnection: close\r\n\r\n",
            answer, sizeof(answer));
    ck_assert_ptr_nonnull(strstr(answer, "<!doctype html>"));
    show_close(&show);
}

TEST(what_happens_is_seen)
{
    struct show show;
    show_open(&show);
    show_do(&show, "result web/n1/http 1 slow");
    show_do(&show, "process checker 0 ended by signal 9");
    show_do(&show, "channel n1 1 holds");
    show_do(&show, "storage 0 no space left");
    show_do(&show, "reload 0 line 3: what?");
    await(&show, "/api/v1/status", "\"observed\":\"warning\",\"output\":\"slow\"");
    await(&show, "/api/v1/status", "process is not running: ended by signal 9");
    await(&show, "/api/v1/status", "\"holding\":[\"192.0.2.100\"]");
    await(&show, "/api/v1/status", "\"lease_program\":\"ephor-node\"");
    await(&show, "/api/v1/status", "\"lease_program\":null");
    await(&show, "/api/v1/status", "no space left; Ephor makes no decisions");
    await(&show, "/api/v1/status", "line 3: what?");
    await(&show, "/metrics", "ephor_storage_ok 0");
    await(&show, "/api/v1/journal", "an older line, kept from before <script>");
    expect(&show, "/api/v1/pause", "{}", 503, "no space left");
    show_close(&show);
}

/* ---------------------------------------------------------------- asking */

TEST(requests_are_answered_by_the_core)
{
    struct show show;
    show_open(&show);
    expect(&show, "/api/v1/pause", "{\"reason\":\"racks\"}", 200, "\"accepted\":true");
    await(&show, "/api/v1/status", "\"reason\":\"racks\"");
    expect(&show, "/api/v1/resume", "", 200, "resumed");
    expect(&show, "/api/v1/failover", "{\"service\":\"web\"}", 200, "moving web to n2");
    await(&show, "/api/v1/status", "\"holder\":\"n2\"");
    expect(&show, "/api/v1/failover", "{\"service\":\"none\"}", 409, "there is no service");
    expect(&show, "/api/v1/failover", "{\"service\":\"web\",\"node\":\"n2\"}", 409, "already");
    expect(&show, "/api/v1/maintenance", "{\"node\":\"n3\",\"on\":true}", 200, "in maintenance");
    expect(&show, "/api/v1/maintenance", "{\"node\":\"n3\",\"on\":false}", 200, "has ended");
    await(&show, "/api/v1/journal?object=n3", "maintenance of n3 ends");
    show_close(&show);
}

TEST(bad_bodies_are_refused_in_words)
{
    static const struct {
        const char *path, *body, *words;
    } bad[] = {
        {"/api/v1/failover", "", "'service' is missing"},
        {"/api/v1/failover", "{", "not JSON"},
        {"/api/v1/failover", "[]", "JSON object"},
        {"/api/v1/failover", "{\"service\":1}", "has to be a string"},
        {"/api/v1/failover", "{\"service\":\"a\",\"service\":\"b\"}", "not JSON"},
        {"/api/v1/failover", "{\"service\":\"a\\u0000b\"}", "not JSON"},
        {"/api/v1/failover", "{\"service\":\"\xff\"}", "not JSON"},
        {"/api/v1/failover", "{\"service\":\"a\",\"force\":true}", "'force' is not known"},
        {"/api/v1/maintenance", "{\"node\":\"n1\"}", "'on' is missing"},
        {"/api/v1/cluster/add", "{\"name\":\"c2\",\"fingerprint\":\"\"}", "'address' is missing"},
        {"/api/v1/cluster/add", "{\"name\":\"o1\",\"kind\":\"observer\"}",
         "'fingerprint' is missing"},
        {"/api/v1/maintenance", "{\"node\":\"n1\",\"on\":1}", "true or false"},
        {"/api/v1/maintenance",
         "{\"node\":\"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa\",\"on\":true}",
         "longer than 47 bytes"},
    };
    struct show show;
    show_open(&show);
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
        expect(&show, bad[i].path, bad[i].body, 400, bad[i].words);
    char *deep = malloc(60001);
    memset(deep, '[', 60000);
    deep[60000] = '\0';
    expect(&show, "/api/v1/pause", deep, 400, "not JSON");
    free(deep);
    show_close(&show);
}

TEST(changes_are_not_taken_from_the_network)
{
    struct show show;
    char answer[4096];
    show_open(&show);
    ask_tcp(&show,
            "POST /api/v1/pause HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n"
            "Content-Length: 2\r\n\r\n{}",
            answer, sizeof(answer));
    ck_assert_ptr_nonnull(strstr(answer, "403"));
    ck_assert_ptr_nonnull(strstr(answer, "local_only"));
    expect(&show, "/api/v1/status", NULL, 200, "\"paused\":null");
    show_close(&show);
}

/* As another user: started anew in a child, since a process cannot go back. */
static uint32_t pause_as(const struct show *show, uid_t uid, gid_t gid)
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        struct api_answer answer;
        struct errbuf e;
        if (setresgid(gid, gid, gid) != 0 || setresuid(uid, uid, uid) != 0 ||
            api_call(show->socket, "/api/v1/pause", "{}", CALL_MS, &answer, &e) != ERR_OK)
            _exit(9);
        _exit(answer.status == 200 ? 0 : answer.status == 403 ? 3 : 8);
    }
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    return WEXITSTATUS(status) == 0 ? 200 : WEXITSTATUS(status) == 3 ? 403 : 0;
}

TEST(only_operators_may_act, .omit = !need_root())
{
    struct show show;
    show_open(&show);
    ck_assert_uint_eq(pause_as(&show, 65001, 65001), 403);
    ck_assert_uint_eq(pause_as(&show, 65533, 65001), 200); /* an operator */
    ck_assert_uint_eq(pause_as(&show, 65001, 65532), 200); /* of the operators' group */
    show_close(&show);
}

/* ---------------------------------------------------------------- a quorum process in trouble */

TEST(silence_ends_in_words)
{
    struct show show;
    show_open(&show);
    show_do(&show, "silent 1");
    int64_t begin_ms = now_mono_ms();
    int waiting = ask_local(&show, "GET", "/?consistent=1");
    expect(&show, "/api/v1/pause", "{}", 504, "result is unknown");
    ck_assert_int_ge(now_mono_ms() - begin_ms, 9000);
    expect_local(waiting, " 503 ", "the quorum process does not answer");
    show_close(&show);
}

TEST(it_ends_well_whatever_comes_meanwhile, .rows = 5)
{
    enum { ASKING = 8 };
    struct show show;
    int fds[2 * ASKING];
    show_open(&show);
    show_do(&show, "silent 1");
    for (int i = 0; i < ASKING; i++) {
        fds[2 * i] = ask_local(&show, "GET", "/?consistent=1");
        fds[2 * i + 1] = ask_local(&show, "POST", "/api/v1/pause");
    }
    show_close(&show);
    for (int i = 0; i < 2 * ASKING; i++)
        close(fds[i]);
}

TEST(refusals_and_losses_are_told)
{
    struct show show;
    show_open(&show);
    show_do(&show, "drop 1");
    expect(&show, "/api/v1/pause", "{}", 503, "not_leading");
    show_do(&show, "drop 0");
    show_do(&show, "leading 0");
    await(&show, "/api/v1/status", "\"leading\":false");
    expect(&show, "/readyz", NULL, 503, "there is no leader at the moment");
    expect(&show, "/leader", NULL, 503, "there is no leader at the moment");
    expect(&show, "/", NULL, 200, "There is no leader");
    expect(&show, "/api/v1/status", NULL, 200, "\"leader\":null");
    expect(&show, "/service/web", NULL, 200, "up"); /* as it was: nothing moves now */
    expect(&show, "/api/v1/pause", "{}", 503, "there is no leader at the moment");
    show_do(&show, "lose");
    await(&show, "/readyz", "not ready");
    expect(&show, "/healthz", NULL, 200, "ok");
    expect(&show, "/api/v1/pause", "{}", 503, "is not running");
    expect(&show, "/api/v1/status", NULL, 200, "the data shown is outdated");
    show_do(&show, "leading 1");
    show_do(&show, "again");
    await(&show, "/readyz", "leading");
    expect(&show, "/api/v1/pause", "{}", 200, "paused");
    show_close(&show);
}

/* ---------------------------------------------------------------- consistent reads */

TEST(consistent_reads_miss_nothing)
{
    struct show show;
    show_open(&show);
    expect(&show, "/?consistent=1", NULL, 200, "All services are up");
    expect(&show, "/services/web?consistent=1", NULL, 200, "decides");
    expect(&show, "/services/none?consistent=1", NULL, 404, "not_found");
    expect(&show, "/api/v1/why?service=web&consistent=1", NULL, 200, "\"decides\":true");
    expect(&show, "/api/v1/journal?consistent=1&count=3", NULL, 200, "lines");
    expect(&show, "/api/v1/cluster?consistent=1", NULL, 200, "\"leading\":true");
    show_do(&show, "early 1");
    expect(&show, "/api/v1/status?consistent=1", NULL, 200, "came behind");
    show_close(&show);
}

TEST(only_the_state_is_read_consistently)
{
    struct show show;
    show_open(&show);
    show_do(&show, "silent 1"); /* nobody is asked */
    expect(&show, "/api/v1/status?consistent=0", NULL, 200, "\"services\"");
    expect(&show, "/api/v1/status?consistent=yes", NULL, 400, "0 or 1");
    expect(&show, "/api/v1/status?consistent", NULL, 400, "0 or 1");
    expect(&show, "/metrics?consistent=1", NULL, 400, "omit it here");
    expect(&show, "/healthz?consistent=1", NULL, 400, "omit it here");
    expect(&show, "/nothing?consistent=1", NULL, 404, "not_found");
    show_close(&show);
}

TEST(what_cannot_be_confirmed_is_not_shown)
{
    struct show show;
    show_open(&show);
    show_do(&show, "drop 1");
    expect(&show, "/api/v1/status?consistent=1", NULL, 503,
           "{\"error\":{\"code\":\"not_confirmed\",\"message\":\"the data of this controller may "
           "be outdated: no leader can be <reached>; try again, ask another controller, or omit "
           "'consistent'");
    expect_local(ask_local(&show, "GET", "/?consistent=1"), " 503 ",
                 "no leader can be &lt;reached&gt;");
    expect(&show, "/api/v1/status", NULL, 200, "\"services\"");
    show_do(&show, "drop 0");
    show_do(&show, "lose");
    await(&show, "/readyz", "not ready");
    expect(&show, "/api/v1/status?consistent=1", NULL, 503, "the quorum process is not running");
    show_do(&show, "again");
    await(&show, "/readyz", "leading");
    expect(&show, "/api/v1/status?consistent=1", NULL, 200, "\"services\"");
    show_close(&show);
}

TEST(only_so_many_reads_wait)
{
    enum { TAKEN = 64 };
    struct show show;
    struct pollfd waiting[TAKEN + 1];
    show_open(&show);
    show_do(&show, "silent 1");
    for (int i = 0; i <= TAKEN; i++)
        waiting[i] =
            (struct pollfd){.fd = ask_local(&show, "GET", "/?consistent=1"), .events = POLLIN};
    ck_assert_int_eq(poll(waiting, TAKEN + 1, LIMIT_MS / 2), 1); /* before any has waited long */
    show_do(&show, "lose");
    for (int i = 0; i <= TAKEN; i++)
        expect_local(waiting[i].fd, " 503 ",
                     waiting[i].revents != 0 ? "too many requests are already waiting"
                                             : "the quorum process has ended");
    show_do(&show, "again");
    await(&show, "/readyz", "leading");
    show_close(&show);
}

/* ---------------------------------------------------------------- the stream */

struct followed {
    const struct show *show;
    int hellos, patches, lines, steps;
};

static bool on_event(void *data, const char *id, const char *event, const char *text)
{
    struct followed *f = data;
    (void)id;
    json_t *json = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    ck_assert_ptr_nonnull(json);
    json_decref(json);
    f->hellos += strcmp(event, "hello") == 0;
    f->patches += strcmp(event, "patch") == 0;
    f->lines += strcmp(event, "journal") == 0;
    /* The first change moves the check to the top of its table; the second one is in its row. */
    if (f->steps < 2 && strstr(text, "\"journal\"") != NULL) { /* the last part: all is there */
        f->patches = 0;
        show_do(f->show, f->steps++ == 0 ? "opinion web/n2/http 2 failed"
                                         : "result web/n2/http 2 went <away>");
    }
    return !(f->steps == 2 && strstr(text, "went &lt;away&gt;") != NULL &&
             strstr(text, "\"check-1\"") != NULL);
}

/* Who looks at a page hears of what changes on it, row by row. */
TEST(changes_are_pushed)
{
    struct show show;
    struct followed f = {.show = &show};
    struct errbuf e = {.text = ""};
    show_open(&show);
    struct api_server server = {.address = show.socket};
    await(&show, "/readyz", "leading");
    ck_assert_int_eq(
        api_stream(&server, "/events?topic=page&page=%2Fservices%2Fweb", "", on_event, &f, &e),
        ERR_OK);
    ck_assert_int_eq(f.hellos, 1);
    ck_assert_int_eq(f.lines, 0);
    ck_assert_int_lt(f.patches, 12); /* not the whole page */
    await(&show, "/metrics", "ephor_http_sse_clients");
    show_close(&show);
}

TEST(pages_come_in_the_format_that_is_asked_for)
{
    static const struct {
        const char *path, *text;
    } cases[] = {
        {"/", "All services are up"},
        {"/.json", "not_found"},
        {"/services.csv", "service,state,active"},
        {"/services/web.json", "\"name\":\"web\""},
        {"/services/web?format=json", "\"name\":\"web\""},
        {"/services/web?format=html", "<!doctype html>"},
        {"/services/web?format=pdf", "html, txt, json or csv"},
        {"/services?service=b*", "1 of 2 services"},
        {"/services.json?state=!ok", "\"services\":[]"},
        {"/checks/web/n1/http.txt", "It checks web on n1"},
        {"/events.csv", "at,event,object,text"},
        {"/reports/4711", "not_found"},
        {"/metrics.json", "not_found"},
    };
    struct show show;
    show_open(&show);
    await(&show, "/", "All services are up");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        await(&show, cases[i].path, cases[i].text);
    show_close(&show);
}

static bool on_line(void *data, const char *id, const char *event, const char *text)
{
    struct followed *f = data;
    (void)text;
    f->patches += strcmp(event, "patch") == 0;
    f->lines += strcmp(event, "journal") == 0;
    ck_assert(f->lines != 1 || text_starts_with(id, "3-")); /* the next after the one named */
    return f->lines < 4;
}

TEST(a_follower_goes_on_where_it_was)
{
    struct show show;
    struct followed f = {.show = &show};
    struct errbuf e = {.text = ""};
    show_open(&show);
    struct api_server server = {.address = show.socket};
    ck_assert_int_eq(api_stream(&server, "/events?topic=journal", "2-99", on_line, &f, &e), ERR_OK);
    ck_assert_int_eq(f.patches, 0);
    show_close(&show);
}

SUITE(.setup = clock_use_virtual);
