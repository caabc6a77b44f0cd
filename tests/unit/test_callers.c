/* On whose word something is done, and by which names this machine is asked. */
#include "orchestrator/sys/callers.h"

#include "orchestrator/base/text.h"
#include "orchestrator/status/hosts.h"
#include "tests/harness/harness.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

enum { OPERATOR = 1000, GROUP = 500, OF_GROUP = 1001, PROCESS = 64104, STRANGER = 4711 };

static struct callers callers;
static char path[64];

static void set_up(void)
{
    static uint32_t uids[] = {OPERATOR}, process_uids[] = {PROCESS};
    static Ephor__Token tokens[2], *pointers[2] = {&tokens[0], &tokens[1]};
    static uint8_t hashes[2][TOKEN_HASH_SIZE];
    static char *names[] = {(char *)(uintptr_t)"ops", (char *)(uintptr_t)"old"};
    Ephor__HttpAccess http = EPHOR__HTTP_ACCESS__INIT;
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    for (int i = 0; i < 2; i++) {
        ephor__token__init(&tokens[i]);
        token_hash(names[i], hashes[i]);
        tokens[i].name = names[i];
        tokens[i].role = TOKEN_OPERATE;
        tokens[i].hash = (ProtobufCBinaryData){TOKEN_HASH_SIZE, hashes[i]};
    }
    tokens[1].until_wall_s = 1;
    http.tokens = pointers;
    http.n_tokens = 2;
    snprintf(path, sizeof(path), "/tmp/ephor-test-callers-%ld", (long)getpid());
    setup.operator_uids = uids;
    setup.n_operator_uids = 1;
    setup.operator_gid = GROUP;
    setup.process_uids = process_uids;
    setup.n_process_uids = 1;
    setup.socket_path = path;
    setup.passive_secret = (char *)(uintptr_t)"swordfish";
    setup.http = &http;
    callers_take(&callers, &setup);
}

TEST(a_process_of_ephord_is_no_operator)
{
    ck_assert(callers_have_user(&callers, 0, 0, -1));
    ck_assert(callers_have_user(&callers, OPERATOR, 1, -1));
    ck_assert(callers_have_user(&callers, OF_GROUP, GROUP, -1));
    ck_assert(!callers_have_user(&callers, PROCESS, GROUP, -1));
    ck_assert(!callers_have_user(&callers, STRANGER, 1, -1));
}

TEST(a_token_says_what_it_may)
{
    Ephor__Caller caller = EPHOR__CALLER__INIT;
    struct errbuf e;
    ck_assert_int_eq(callers_judge(&callers, NULL, -1, TOKEN_READ, true, &e), ERR_DENIED);
    ck_assert_int_eq(callers_judge(&callers, &caller, -1, TOKEN_READ, true, &e), ERR_DENIED);
    caller.token = (char *)(uintptr_t)"ops";
    ck_assert_int_eq(callers_judge(&callers, &caller, -1, TOKEN_OPERATE, true, &e), ERR_OK);
    ck_assert_int_eq(callers_judge(&callers, &caller, -1, TOKEN_ADMIN, true, &e), ERR_DENIED);
    caller.token = (char *)(uintptr_t)"old"; /* it has ended */
    ck_assert_int_eq(callers_judge(&callers, &caller, -1, TOKEN_READ, true, &e), ERR_DENIED);
    ck_assert(callers_know_passive_secret(&callers, "swordfish"));
    ck_assert(!callers_know_passive_secret(&callers, "swordfisH"));
    ck_assert(!callers_know_passive_secret(&callers, ""));
}

static int listen_at(const char *at)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    text_copy(address.sun_path, sizeof(address.sun_path), at);
    unlink(at);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    ck_assert_int_eq(listen(fd, 1), 0);
    return fd;
}

static int connect_to(const char *at)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    text_copy(address.sun_path, sizeof(address.sun_path), at);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    return fd;
}

/* Who is asked by strangers can get at connections to root, but not at one to our socket. */
TEST(a_connection_proves_who_asks)
{
    char other[80];
    struct errbuf e;
    snprintf(other, sizeof(other), "%s.other", path);
    int ours = listen_at(path), theirs = listen_at(other);
    int client = connect_to(path), stranger = connect_to(other);
    int served = accept(ours, NULL, NULL), elsewhere = accept(theirs, NULL, NULL);
    callers.uids[0] = getuid();
    ck_assert_int_eq(callers_judge(&callers, NULL, served, TOKEN_ADMIN, true, &e), ERR_OK);
    ck_assert_int_eq(callers_judge(&callers, NULL, elsewhere, TOKEN_READ, true, &e), ERR_DENIED);
    ck_assert_int_eq(callers_judge(&callers, NULL, client, TOKEN_READ, true, &e), ERR_DENIED);
    close(client);
    ck_assert_int_eq(callers_judge(&callers, NULL, served, TOKEN_READ, true, &e), ERR_DENIED);
    ck_assert_str_eq(e.text, "the client has disconnected");
    ck_assert_int_eq(callers_judge(&callers, NULL, served, TOKEN_READ, false, &e), ERR_OK);
    const int fds[] = {ours, theirs, stranger, served, elsewhere};
    for (size_t i = 0; i < sizeof(fds) / sizeof(fds[0]); i++)
        close(fds[i]);
    unlink(path);
    unlink(other);
}

TEST(a_page_elsewhere_cannot_have_our_name)
{
    static const char *const ours[] = {
        "localhost:7480",     "192.0.2.7",          "[2001:db8::1]:7480",    "ephor",
        "ephor.lan",          "status.example.org", "STATUS.example.org:80", "mon.example.net",
        "a.svc.cluster.local"};
    static const char *const theirs[] = {"evil.example.com", "example.org",
                                         "status.example.org.evil.com", "xmon.example.net",
                                         "192.0.2.7.evil.com"};
    Ephor__HttpAccess http = EPHOR__HTTP_ACCESS__INIT;
    Ephor__Setup setup = EPHOR__SETUP__INIT;
    char *names[] = {(char *)(uintptr_t)"mon.example.net"};
    struct hosts hosts;
    http.names = names;
    http.n_names = 1;
    setup.http = &http;
    setup.page_url = (char *)(uintptr_t)"https://status.example.org/ephor";
    hosts_take(&hosts, &setup);
    ck_assert(hosts_have(&hosts, NULL));
    for (size_t i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
        ck_assert_msg(hosts_have(&hosts, ours[i]), "%s", ours[i]);
    for (size_t i = 0; i < sizeof(theirs) / sizeof(theirs[0]); i++)
        ck_assert_msg(!hosts_have(&hosts, theirs[i]), "%s", theirs[i]);
    names[0] = (char *)(uintptr_t)"*";
    hosts_take(&hosts, &setup);
    ck_assert(hosts_have(&hosts, theirs[0]));
}

SUITE(.setup = set_up);
