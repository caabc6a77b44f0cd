/* What checks cost when nothing is around them: the yardstick of tests/bench/bench_checks.py.
 *   check_limits spawn COUNT PROGRAM     start it, read what it prints, wait for its end
 *   check_limits connect COUNT PORT      connect to 127.0.0.1, close
 *   check_limits http COUNT URL          a libcurl multi handle, 16 at once, a connection each
 *   check_limits https COUNT URL CA      the same with TLS, verified by this one CA
 *   check_limits paced COUNT URL         like http, in bursts of 100 with pauses, as checks come
 *   check_limits answer PORT             the other side of these, until it is killed, at
 *                                        up to 5000 addresses from 127.0.0.1 on; prints how many
 * All but the last print the microseconds of processor time of one, children included. */
#include <arpa/inet.h>
#include <curl/curl.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { AT_ONCE = 16, ADDRESSES = 5000, BURST = 100, PAUSE_US = 90000 };

extern char **environ;

static void fail(const char *what)
{
    perror(what);
    exit(1);
}

static void spawn_one(char *program)
{
    char *argv[] = {program, NULL};
    char bytes[4096];
    posix_spawn_file_actions_t actions;
    int fds[2], status;
    pid_t pid;
    if (pipe2(fds, O_CLOEXEC) != 0)
        fail("pipe2");
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, fds[1], 1);
    if (posix_spawn(&pid, program, &actions, NULL, argv, environ) != 0)
        fail(program);
    posix_spawn_file_actions_destroy(&actions);
    close(fds[1]);
    while (read(fds[0], bytes, sizeof(bytes)) > 0)
        continue;
    close(fds[0]);
    if (waitpid(pid, &status, 0) != pid || status != 0)
        fail(program);
}

static struct sockaddr_in address_of(const char *port)
{
    return (struct sockaddr_in){.sin_family = AF_INET,
                                .sin_port = htons((uint16_t)strtol(port, NULL, 10)),
                                .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
}

/* As a check would: it must not block, and is over with a reset, which leaves no port behind. */
static void connect_one(int epoll, const struct sockaddr_in *address)
{
    const struct linger reset = {.l_onoff = 1};
    struct epoll_event event = {.events = EPOLLOUT};
    socklen_t size = sizeof(int);
    int err = 0;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        fail("socket");
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
    connect(fd, (const struct sockaddr *)address, sizeof(*address));
    epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
    if (epoll_wait(epoll, &event, 1, 5000) != 1 ||
        getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &size) != 0 || err != 0)
        fail("connect");
    close(fd);
}

static size_t drop(char *bytes, size_t size, size_t count, void *data)
{
    (void)bytes, (void)data;
    return size * count;
}

/* A pause after each `burst` requests lets the processor sleep and its caches cool. */
static void http_all(long count, const char *url, long burst, const char *ca)
{
    CURLM *multi = curl_multi_init();
    long started = 0, done = 0;
    int left;
    for (; started < AT_ONCE && started < count; started++) {
        CURL *easy = curl_easy_init();
        curl_easy_setopt(easy, CURLOPT_URL, url);
        curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, drop);
        curl_easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
        curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
        if (ca != NULL) {
            curl_easy_setopt(easy, CURLOPT_CAINFO, ca);
            curl_easy_setopt(easy, CURLOPT_CAPATH, NULL); /* or libcurl reads the CA each time */
            curl_easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L);
            curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
        }
        curl_multi_add_handle(multi, easy);
    }
    while (done < count) {
        CURLMsg *m;
        curl_multi_perform(multi, &left);
        while ((m = curl_multi_info_read(multi, &left)) != NULL) {
            CURL *easy = m->easy_handle;
            if (m->data.result != CURLE_OK) {
                fprintf(stderr, "%s: %s\n", url, curl_easy_strerror(m->data.result));
                exit(1);
            }
            if (++done % burst == 0 && done < count)
                usleep(PAUSE_US);
            curl_multi_remove_handle(multi, easy);
            if (started++ < count)
                curl_multi_add_handle(multi, easy);
            else
                curl_easy_cleanup(easy);
        }
        if (done < count)
            curl_multi_poll(multi, NULL, 0, 100, NULL);
    }
    curl_multi_cleanup(multi);
}

static void answer_one(int fd)
{
    static const char page[] = "HTTP/1.1 200 OK\r\nContent-Length: 3\r\n\r\nok\n";
    char bytes[4096];
    if (read(fd, bytes, sizeof(bytes)) <= 0 || write(fd, page, sizeof(page) - 1) < 0)
        close(fd); /* it went */
}

static void listen_at(int epoll, struct sockaddr_in address)
{
    const int one = 1;
    int listener = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    struct epoll_event event = {.events = EPOLLIN, .data.fd = listener};
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
    if (bind(listener, (struct sockaddr *)&address, sizeof(address)) != 0 ||
        listen(listener, 4096) != 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, listener, &event) != 0)
        fail("listen");
}

static void accept_all(int epoll, int listener)
{
    int fd;
    while ((fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK)) >= 0) {
        struct epoll_event event = {.events = EPOLLIN, .data.fd = fd};
        epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
    }
}

/* Half of the descriptors are left for connections. */
static int possible_addresses(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) != 0)
        fail("getrlimit");
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
    return files.rlim_max / 2 < ADDRESSES ? (int)(files.rlim_max / 2) : ADDRESSES;
}

static void answer(const char *port)
{
    struct sockaddr_in address = address_of(port);
    int epoll = epoll_create1(0);
    int last = epoll;
    int count = possible_addresses();
    for (int i = 0; i < count; i++, last++) { /* they get the numbers behind it */
        listen_at(epoll, address);
        address.sin_addr.s_addr = htonl(ntohl(address.sin_addr.s_addr) + 1);
    }
    printf("%d\n", count);
    fflush(stdout);
    for (;;) {
        struct epoll_event events[64];
        int ready = epoll_wait(epoll, events, 64, -1);
        for (int i = 0; i < ready; i++)
            if (events[i].data.fd > last)
                answer_one(events[i].data.fd);
            else
                accept_all(epoll, events[i].data.fd);
    }
}

static double cpu_us(int who)
{
    struct rusage usage;
    getrusage(who, &usage);
    return 1e6 * (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) +
           (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

int main(int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "answer") == 0)
        answer(argv[2]);
    bool is_tls = argc == 5 && strcmp(argv[1], "https") == 0;
    if (argc != 4 && !is_tls) {
        fputs("usage: check_limits spawn|connect|http|paced COUNT PROGRAM|PORT|URL, "
              "https COUNT URL CA, or answer PORT\n",
              stderr);
        return 2;
    }
    long count = strtol(argv[2], NULL, 10);
    if (strcmp(argv[1], "http") == 0 || is_tls) {
        http_all(count, argv[3], count, argv[4]);
    } else if (strcmp(argv[1], "paced") == 0) {
        http_all(count, argv[3], BURST, NULL);
    } else if (strcmp(argv[1], "spawn") == 0) {
        for (long i = 0; i < count; i++)
            spawn_one(argv[3]);
    } else {
        struct sockaddr_in address = address_of(argv[3]);
        int epoll = epoll_create1(0);
        for (long i = 0; i < count; i++)
            connect_one(epoll, &address);
    }
    printf("%.1f\n", (cpu_us(RUSAGE_SELF) + cpu_us(RUSAGE_CHILDREN)) / (double)count);
    return 0;
}
