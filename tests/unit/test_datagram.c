/* Checks that ask by datagrams: DNS against dnsmasq, NTP against chrony, and pings.
 */
#include "tests/harness/harness.h"
#include "tests/unit/hosts_fixture.h"
#include "tests/unit/server_fixture.h"

#include <net/if.h>
#include <pthread.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <time.h>

static struct observe t;
static char folder[] = "/tmp/test_datagram.XXXXXX";
static char log_path[64];

static void set_up(void)
{
    observe_init(&t);
    ck_assert_ptr_nonnull(mkdtemp(folder));
    snprintf(log_path, sizeof(log_path), "%s/log", folder);
}

static void tear_down(void)
{
    observe_close(&t);
    unlink(log_path);
    rmdir(folder);
}

static char host[] = "127.0.0.1";

static Ephor__Check check_of(char *type, char **params, size_t count)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    check.kind = EPHOR__CHECK_KIND__TALK;
    check.type = type;
    check.host = host;
    check.timeout_ms = 2000;
    check.params = params;
    check.n_params = count;
    return check;
}

/* A server that makes its answer out of the question, in a process of its own. */
static pid_t answer_with(uint32_t *port, size_t (*make)(uint8_t *bytes, size_t size))
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t address_size = sizeof(address);
    uint8_t bytes[512];
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&address, address_size), 0);
    ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&address, &address_size), 0);
    *port = ntohs(address.sin_port);
    pid_t pid = fork();
    if (pid != 0) {
        close(fd);
        return pid;
    }
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) {
        ssize_t size =
            recvfrom(fd, bytes, sizeof(bytes), 0, (struct sockaddr *)&address, &address_size);
        size_t made = make(bytes, (size_t)size);
        (void)!sendto(fd, bytes, made, 0, (struct sockaddr *)&address, address_size);
    }
}

static size_t make_noise(uint8_t *bytes, size_t size)
{
    memset(bytes, 0x5a, size);
    return size;
}

/* An answer with one record, of which there is a piece. */
static size_t break_dns(uint8_t *bytes, size_t size)
{
    bytes[2] |= 0x80;
    bytes[7] = 1;
    memcpy(bytes + size, "\xc0\x0c\0\x01", 4);
    return size + 4;
}

/* "Kiss of death", RFC 5905 7.4. */
static size_t refuse_ntp(uint8_t *bytes, size_t size)
{
    memcpy(bytes + 24, bytes + 40, 8);
    bytes[0] = 0x24;
    bytes[1] = 0;
    memcpy(bytes + 12, "DENY", 4);
    return size;
}

/* ntpd that has not found the time yet, RFC 5905 7.4. */
static size_t have_no_time(uint8_t *bytes, size_t size)
{
    refuse_ntp(bytes, size);
    bytes[0] = 0xe4;
    memcpy(bytes + 12, "INIT", 4);
    return size;
}

static void put_time(uint8_t bytes[8])
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    uint64_t time = (uint64_t)(now.tv_sec + INT64_C(2208988800)) << 32 |
                    ((uint64_t)now.tv_nsec << 32) / 1000000000;
    for (int i = 0; i < 8; i++)
        bytes[i] = (uint8_t)(time >> 8 * (7 - i));
}

/* The first question gets lost. */
static size_t tell_time_late(uint8_t *bytes, size_t size)
{
    static int asked;
    if (asked++ == 0)
        return make_noise(bytes, size);
    memcpy(bytes + 24, bytes + 40, 8);
    bytes[0] = 0x24;
    bytes[1] = 2;
    put_time(bytes + 32);
    put_time(bytes + 40);
    return size;
}

/* What comes first belongs to somebody else, and the question got lost. */
static size_t refuse_second(uint8_t *bytes, size_t size)
{
    static int asked;
    return asked++ == 0 ? make_noise(bytes, size) : refuse_ntp(bytes, size);
}

static void observe_answer(Ephor__Check check, size_t (*make)(uint8_t *bytes, size_t size))
{
    pid_t pid = answer_with(&check.port, make);
    check.timeout_ms = make == make_noise ? 200 : 5000;
    observe(&t, &check);
    server_stop(pid);
}

TEST(strange_answers)
{
    clock_use_virtual();
    char dns[] = "dns", ntp[] = "ntp", query[] = "query=web.example", record[] = "record=A";
    char *params[] = {query, record};
    observe_answer(check_of(dns, params, 2), make_noise);
    ASSERT_OBSERVED(&t.seen.o, CRITICAL, "timeout", "no answer within 200ms");
    observe_answer(check_of(dns, params, 2), break_dns);
    ASSERT_OBSERVED(&t.seen.o, CRITICAL, "protocol", "the answer is damaged");
    observe_answer(check_of(ntp, params, 0), make_noise);
    ASSERT_OBSERVED(&t.seen.o, CRITICAL, "timeout", "no answer within 200ms");
    observe_answer(check_of(ntp, params, 0), refuse_ntp);
    ASSERT_OBSERVED(&t.seen.o, UNKNOWN, "refusal", "it refuses to send the time: DENY");
    observe_answer(check_of(ntp, params, 0), have_no_time);
    ASSERT_OBSERVED(&t.seen.o, CRITICAL, "wrong", "it is not synchronised itself");
    char critical[] = "critical=-0.2:0.2", *figures[] = {critical};
    observe_answer(check_of(ntp, figures, 1), tell_time_late);
    ASSERT_OBSERVED(&t.seen.o, OK, "", "stratum 2");
    observe_answer(check_of(ntp, params, 0), refuse_second);
    ASSERT_OBSERVED(&t.seen.o, UNKNOWN, "refusal", "it refuses to send the time: DENY");
}

/* A network of this test's own, with a loopback interface. False: not allowed here. */
static bool make_network(void)
{
    struct ifreq lo = {.ifr_name = "lo", .ifr_flags = IFF_UP};
    if (unshare(CLONE_NEWNET) != 0) {
        fprintf(stderr, "skipped: needs the right to make a network namespace\n");
        return false;
    }
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    ck_assert_int_eq(ioctl(fd, SIOCSIFFLAGS, &lo), 0);
    close(fd);
    return true;
}

TEST(each_address_of_a_name_is_asked)
{
    char ntp[] = "ntp", name[] = "both.test";
    if (!hosts_set(TWO_FAMILIES))
        return;
    Ephor__Check check = check_of(ntp, NULL, 0);
    check.host = name;
    observe_answer(check, refuse_ntp);
    ASSERT_OBSERVED(&t.seen.o, UNKNOWN, "refusal", "it refuses to send the time: DENY");
    check.port = free_port();
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "refused", "connection refused");
}

/* The first one has no route. */
TEST(each_address_of_a_name_is_pinged)
{
    char icmp[] = "icmp", name[] = "BÜcher.test";
    if (!make_network() ||
        !hosts_set("2001:db8::1 xn--bcher-kva.test\n127.0.0.1 xn--bcher-kva.test\n"))
        return;
    Ephor__Check check = check_of(icmp, NULL, 0);
    check.host = name;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "1 of 1 pings answered");
}

TEST(dns, .omit = !need_program("dnsmasq", "dnsmasq-base"))
{
    char type[] = "dns", query[] = "query=web.example", record[] = "record=A",
         expect[64] = "expect=";
    char *params[] = {query, record, expect};
    char port[32];
    Ephor__Check check = check_of(type, params, 3);
    check.port = free_port();
    snprintf(port, sizeof(port), "--port=%u", check.port);
    const char *const argv[] = {"dnsmasq",
                                "--no-daemon",
                                port,
                                "--no-resolv",
                                "--no-hosts",
                                "--conf-file=/dev/null",
                                "--listen-address=127.0.0.1",
                                "--bind-interfaces",
                                "--user=root",
                                "--pid-file",
                                "--host-record=web.example,192.0.2.7,2001:db8::7",
                                "--mx-host=web.example,mail.example,10",
                                "--txt-record=web.example,v=1",
                                "--host-record=xn--bcher-kva.example,192.0.2.9,2001:db8::9",
                                "--local=/example/",
                                NULL};
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "refused", "connection refused");
    pid_t pid = server_start(argv, log_path);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "web.example A is 192.0.2.7");
    snprintf(expect, sizeof(expect), "expect=192.0.2.8");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "is 192.0.2.7, wanted 192.0.2.8");
    char aaaa[] = "record=AAAA", mx[] = "record=MX", txt[] = "record=TXT",
         none[] = "query=no.example";
    snprintf(expect, sizeof(expect), "expect=2001:DB8::7");
    params[1] = aaaa;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "2001:db8::7");
    snprintf(expect, sizeof(expect), "expect=2001:db8:0:0::0:7");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "2001:db8::7");
    params[1] = mx;
    snprintf(expect, sizeof(expect), "expect=10  Mail.example.");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "10 mail.example");
    snprintf(expect, sizeof(expect), "expect=10 mail.example.org.");
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "is 10 mail.example, wanted");
    params[1] = txt;
    snprintf(expect, sizeof(expect), "expect=\"v=\" \"1\"");
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "TXT is v=1");
    char international[] = "query=BÜcher.example.", ptr[] = "record=PTR",
         addresses[][24] = {"query=192.0.2.9", "query=2001:db8::9"};
    snprintf(expect, sizeof(expect), "expect=bücher.example.");
    params[1] = ptr;
    for (int i = 0; i < 2; i++) {
        params[0] = addresses[i];
        ASSERT_OBSERVED(observe(&t, &check), OK, "", "PTR is xn--bcher-kva.example");
    }
    check.n_params = 2;
    params[0] = international;
    params[1] = record;
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "A is 192.0.2.9");
    params[0] = none;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "wrong", "NXDOMAIN");
    server_pause(pid);
    check.timeout_ms = 300;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "timeout", "no answer within 300ms");
    server_stop(pid);
}

/* Longer than a datagram of the DNS, as keys for DKIM with their policy may be. */
TEST(long_answers_of_the_dns, .omit = !need_program("dnsmasq", "dnsmasq-base"))
{
    char type[] = "dns", query[] = "query=key.example", record[] = "record=TXT";
    char part[201] = "", text[1024], port[32], expect[1024];
    char *params[] = {query, record, expect};
    Ephor__Check check = check_of(type, params, 3);
    memset(part, 'k', sizeof(part) - 1);
    snprintf(text, sizeof(text), "--txt-record=key.example,%s,%s,%s,end", part, part, part);
    snprintf(expect, sizeof(expect), "expect=%s%s%send", part, part, part);
    check.port = free_port();
    snprintf(port, sizeof(port), "--port=%u", check.port);
    const char *const argv[] = {"dnsmasq",
                                "--no-daemon",
                                port,
                                "--no-resolv",
                                "--no-hosts",
                                "--conf-file=/dev/null",
                                "--listen-address=127.0.0.1",
                                "--bind-interfaces",
                                "--user=root",
                                "--pid-file",
                                text,
                                NULL};
    pid_t pid = server_start(argv, log_path);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "key.example TXT is kkk");
    server_stop(pid);
}

TEST(ntp, .omit = !need_program("chronyd", "chrony"))
{
    char conf[64];
    const char *const argv[] = {"chronyd", "-x", "-n", "-U", "-u", "root", "-f", conf, NULL};
    char type[] = "ntp", warning[] = "warning=-1:1", critical[] = "critical=1:";
    char *params[] = {warning, critical};
    if (!make_network())
        return;
    snprintf(conf, sizeof(conf), "%s/conf", folder);
    FILE *file = fopen(conf, "we");
    fprintf(file, "local stratum 5\nallow all\ncmdport 0\npidfile %s/pid\n", folder);
    fclose(file);
    Ephor__Check check = check_of(type, params, 1);
    pid_t pid = server_start(argv, log_path);
    ASSERT_OBSERVED(observe_until_ok(&t, &check), OK, "", "stratum");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, "offset="));
    check.n_params = 2; /* it is the same clock */
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "threshold", "offset is ");
    server_stop(pid);
    unlink(conf);
    snprintf(conf, sizeof(conf), "%s/pid", folder);
    unlink(conf);
}

static void count_step(void *data, const char *text)
{
    int *pings = data;
    *pings += strstr(text, "ping 4 to 127.0.0.1") != NULL || strstr(text, "ping 4 is answered");
}

TEST(pings)
{
    int told = 0;
    char type[] = "icmp", packets[] = "packets=4", nobody[] = "192.0.2.1";
    char *params[] = {packets};
    if (!make_network())
        return;
    Ephor__Check check = check_of(type, params, 1);
    ASSERT_OBSERVED(observe(&t, &check), OK, "", "4 of 4 pings answered");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, "loss=0%"));
    t.context.on_step = count_step;
    t.context.step_data = &told;
    observe(&t, &check);
    ck_assert_int_eq(told, 2);
    check.host = nobody;
    check.timeout_ms = 300;
    ASSERT_OBSERVED(observe(&t, &check), CRITICAL, "unreachable", "there is no route to it");
    ck_assert_ptr_nonnull(strstr(t.seen.o.perfdata, " time=U;"));
    char zone[] = "fe80::1%lo"; /* without it, the address means nothing */
    const char *const add[] = {"ip", "addr", "add", "fe80::1/64", "dev", "lo", NULL};
    ck_assert_int_gt(waitpid(server_start(add, log_path), NULL, 0), 0);
    check.host = zone;
    ASSERT_OBSERVED(observe_until(&t, &check, "4 of 4"), OK, "", "4 of 4 pings answered");
}

static void wait_for_it(void *data)
{
    pthread_mutex_lock(data);
    pthread_mutex_unlock(data);
}

static void do_nothing(void *data)
{
    (void)data;
}

/* The only thread that looks up names has something else to do. */
TEST(a_ping_whose_name_is_not_found_in_time)
{
    static pthread_mutex_t busy = PTHREAD_MUTEX_INITIALIZER; /* until the loop has ended */
    char type[] = "icmp", name[] = "localhost";
    Ephor__Check check = check_of(type, NULL, 0);
    check.host = name;
    check.timeout_ms = 100;
    setenv("UV_THREADPOOL_SIZE", "1", 1);
    pthread_mutex_lock(&busy);
    ck_assert_int_eq(loop_work(t.context.loop, wait_for_it, do_nothing, &busy), ERR_OK);
    observe_start(&t, &check);
    bool is_told = wait_until(t.context.loop, is_observed, &t.seen, 5000);
    pthread_mutex_unlock(&busy);
    ck_assert(is_told);
    ASSERT_OBSERVED(&t.seen.o, UNKNOWN, "resolve", "does not resolve in time");
}

SUITE(.setup = set_up, .teardown = tear_down);
