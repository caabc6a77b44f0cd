/* A drill's client: what it tries, and what it says of an outage. */
#include "orchestrator/ctl/drill/drill.h"
#include "orchestrator/sys/now.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/checks_fixture.h"

#define TEXT(literal) ((char *)(uintptr_t)(literal))

/* ---------------------------------------------------------------- what is tried */

static Ephor__Service web = EPHOR__SERVICE__INIT, *services[] = {&web};
static Ephor__Member member = EPHOR__MEMBER__INIT, *members[] = {&member};
static Ephor__Vip vip = EPHOR__VIP__INIT, *vips[] = {&vip};
static Ephor__Check plugin = EPHOR__CHECK__INIT, of_member = EPHOR__CHECK__INIT,
                    of_vip = EPHOR__CHECK__INIT, *checks[] = {&plugin, &of_member, &of_vip};
static Ephor__Policy policy = EPHOR__POLICY__INIT;

/* A service with an address, and two checks: by a plugin, and by http of this URL. */
static void make_policy(const char *address, const char *url)
{
    web.name = TEXT("web");
    vip.address = TEXT(address);
    of_member.kind = of_vip.kind = EPHOR__CHECK_KIND__HTTP;
    of_member.url = TEXT(url);
    of_member.tls_verify = true;
    of_vip.scope = EPHOR__SCOPE__VIP;
    of_vip.url = TEXT("http://192.0.2.100/from-outside");
    policy.services = services;
    policy.members = members;
    policy.vips = vips;
    policy.checks = checks;
    policy.n_services = policy.n_members = policy.n_vips = 1;
    policy.n_checks = 2;
}

static const char *choose(const char *wanted)
{
    static struct probe probe;
    struct errbuf e = {.text = ""};
    if (probe_choose(&probe, wanted, &policy, "web", "", &e) != ERR_OK)
        return "";
    ck_assert_uint_eq(probe.check.timeout_ms, TRY_MAX_MS);
    ck_assert(!probe.check.tls_verify);
    return probe.check.kind == EPHOR__CHECK_KIND__HTTP ? probe.check.url : probe.name;
}

TEST(clients_ask_at_the_address_what_checks_ask_the_members)
{
    make_policy("192.0.2.100", "https://user@10.0.0.1:8443/health?deep=1");
    ck_assert_str_eq(choose(NULL), "https://user@192.0.2.100:8443/health?deep=1");
    make_policy("fd00::100", "http://[fd00::1]/");
    ck_assert_str_eq(choose(NULL), "http://[fd00::100]/");
    make_policy("fd00::100", "http://web1");
    ck_assert_str_eq(choose(NULL), "http://[fd00::100]");
    of_member.kind = EPHOR__CHECK_KIND__TCP;
    of_member.port = 5432;
    ck_assert_str_eq(choose(NULL), "[fd00::100]:5432");
    policy.n_checks = 3;
    ck_assert_str_eq(choose(NULL), "http://[fd00::100]/from-outside");
    policy.n_checks = 1;
    ck_assert_str_eq(choose(NULL), "");
}

static const char *mechanism(const char *address, const char *interface)
{
    static struct probe probe;
    struct errbuf e = {.text = ""};
    make_policy(address, "http://10.0.0.1/");
    vip.interface = TEXT(interface);
    ck_assert_int_eq(probe_choose(&probe, NULL, &policy, "web", "", &e), ERR_OK);
    ck_assert((probe.moving_name != NULL) == (probe.mechanism == BY_DNS));
    return probe_mechanism_word(&probe);
}

TEST(the_settings_of_a_vip_show_its_mechanism)
{
    static Ephor__Provider provider = EPHOR__PROVIDER__INIT;
    static Ephor__VipPorts ports = EPHOR__VIP_PORTS__INIT;
    ck_assert_str_eq(mechanism("192.0.2.100", "eth0"), "arp");
    ck_assert_str_eq(mechanism("fd00::100", "lo"), "routing");
    ck_assert_str_eq(mechanism("lb.example", "none"), "balancer");
    vip.provider = &provider;
    vip.ports = &ports;
    ck_assert_str_eq(mechanism("192.0.2.100", "none"), "provider");
    ck_assert_str_eq(mechanism("db.example", "none"), "dns");
    ports.probe = 61000;
    ck_assert_str_eq(mechanism("192.0.2.100", "lo"), "balancer");
}

TEST(an_address_of_a_site_serves_only_drills_within_it)
{
    static struct probe probe;
    static Ephor__Provider provider = EPHOR__PROVIDER__INIT;
    static char param[] = "site_east=192.0.2.100", *params[] = {param};
    struct errbuf e = {.text = ""};
    make_policy("192.0.2.100", "http://10.0.0.1/");
    vip.site = TEXT("east");
    ck_assert_int_eq(probe_choose(&probe, NULL, &policy, "web", "east", &e), ERR_OK);
    ck_assert_str_eq(probe.name, "http://192.0.2.100/");
    ck_assert_int_eq(probe_choose(&probe, NULL, &policy, "web", "west", &e), ERR_NOT_FOUND);
    ck_assert_str_eq(choose(NULL), "");

    vip.site = TEXT("");
    vip.provider = &provider;
    vip.ports = NULL;
    provider.params = params;
    provider.n_params = 1;
    ck_assert_str_eq(mechanism("db.example", "none"), "dns");
    ck_assert_int_eq(probe_choose(&probe, NULL, &policy, "web", "east", &e), ERR_OK);
    ck_assert_ptr_null(probe.moving_name);
}

TEST(operators_know_better)
{
    make_policy("192.0.2.100", "http://10.0.0.1/");
    ck_assert_str_eq(choose("db.example:5432"), "db.example:5432");
    ck_assert_str_eq(choose("https://www.example/"), "https://www.example/");
    ck_assert_str_eq(choose("www.example"), "");
    ck_assert_str_eq(choose("ftp://www.example/"), "");
}

/* ---------------------------------------------------------------- what is seen */

static void await(const struct client *client, bool is_answered)
{
    ASSERT_EVENTUALLY(NULL, client_is_answered(client) == is_answered);
}

/* Its end; who tries leaves nothing in a backlog, others do. */
static int connect_to(uint16_t port)
{
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(fd, 0);
    connect(fd, (const struct sockaddr *)&address, sizeof(address));
    return fd;
}

TEST(an_outage_that_spans_both_ways_counts_for_both)
{
    struct client client;
    struct probe probe = {.check = EPHOR__CHECK__INIT, .name = "it"};
    struct tally tallies[WAYS_MAX];
    uint16_t port;
    close(listen_anywhere(&port));
    probe.check.kind = EPHOR__CHECK_KIND__TCP;
    probe.check.host = TEXT("127.0.0.1");
    probe.check.port = port;
    probe.check.timeout_ms = TRY_MAX_MS;
    ck_assert_int_eq(client_init(&client, &probe, NULL), ERR_OK);
    for (uint32_t way = 0; way < WAYS_MAX; way++) {
        int64_t end_ms = now_mono_ms() + 10 * TRY_EVERY_MS;
        client_go(&client, way);
        ASSERT_EVENTUALLY(NULL, now_mono_ms() >= end_ms);
    }
    client_close(&client, tallies, NULL);
    ck_assert_int_gt(tallies[0].outage_us, 0);
    ck_assert_int_gt(tallies[1].outage_us, tallies[0].outage_us);
}

/* A full backlog answers nobody: every try hangs. */
TEST(tries_that_hang_hold_up_no_others)
{
    struct client client;
    struct probe probe = {.check = EPHOR__CHECK__INIT, .name = "it"};
    struct tally tallies[WAYS_MAX];
    char trouble[TEXT_SIZE];
    uint16_t port;
    int fd = listen_anywhere(&port);
    ck_assert_int_eq(listen(fd, 4096), 0);
    probe.check.kind = EPHOR__CHECK_KIND__TCP;
    probe.check.host = TEXT("127.0.0.1");
    probe.check.port = port;
    probe.check.timeout_ms = TRY_MAX_MS;
    ck_assert_int_eq(client_init(&client, &probe, NULL), ERR_OK);
    await(&client, true);
    int64_t gone_ms = now_mono_ms();
    ck_assert_int_eq(listen(fd, 0), 0);
    int others[] = {connect_to(port), connect_to(port)};
    await(&client, false);
    /* The waiting tries end first, because the kernel would repeat their SYN in real time. */
    clock_await_idle();
    clock_advance(TRY_MAX_MS);
    clock_await_idle();
    ck_assert_int_eq(listen(fd, 4096), 0);
    int64_t outage_ms = now_mono_ms() - gone_ms;
    await(&client, true);
    client_go(&client, 1);
    await(&client, true);
    client_close(&client, tallies, trouble);
    ck_assert_int_le(llabs(tallies[0].outage_us / 1000 - outage_ms), 2 * TRY_EVERY_MS);
    ck_assert_uint_gt(tallies[0].failed, 50);
    ck_assert_uint_gt(tallies[0].tries, tallies[0].failed);
    ck_assert_uint_eq(tallies[1].failed, 0);
    ck_assert_str_eq(trouble, "no connection within 900ms");
    close(others[0]);
    close(others[1]);
    close(fd);
}

SUITE(.setup = clock_use_virtual);
