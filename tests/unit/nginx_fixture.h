/* For the tests of http checks: a real nginx on loopback, with and without TLS. */
#ifndef TESTS_NGINX_FIXTURE_H
#define TESTS_NGINX_FIXTURE_H

#include "checks/perfdata.h"
#include "tests/harness/harness.h"
#include "tests/harness/wait.h"
#include "tests/unit/server_fixture.h"

#include <stdio.h>

static struct observe t;
static char dir[64];
static pid_t nginx;
static uint16_t port, tls_port, strange_tls_port;

static inline void run_shell(const char *command)
{
    pid_t pid = fork();
    if (pid == 0) {
        execl("/bin/sh", "sh", "-c", command, (char *)NULL);
        _exit(127);
    }
    int status = -1;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(status == 0, "%s: status %d", command, status);
}

static inline void make_certificate(const char *name, const char *host, int days,
                                    const char *issuer)
{
    char command[1024];
    snprintf(command, sizeof(command),
             "cd %s && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes "
             "-keyout %s.key -out %s.pem -days %d -subj /CN=%s "
             "-addext subjectAltName=DNS:%s,IP:127.0.0.1 %s 2>/dev/null",
             dir, name, name, days, host, host, issuer);
    run_shell(command);
}

static inline void write_config(void)
{
    char path[128];
    snprintf(path, sizeof(path), "%s/nginx.conf", dir);
    FILE *f = fopen(path, "we");
    ck_assert_ptr_nonnull(f);
    fprintf(
        f,
        "daemon off; master_process off; pid %s/pid; error_log %s/error.log;\n"
        "events { worker_connections 64; }\n"
        "http { access_log off; client_body_temp_path %s/b; "
        "proxy_temp_path %s/p;\n"
        "fastcgi_temp_path %s/f; uwsgi_temp_path %s/u; scgi_temp_path %s/s;\n"
        "server { listen 127.0.0.1:%u; server_name _;\n"
        "  location = / { return 200 'all is well\\n'; }\n"
        "  location = /bad { return 502; }\n"
        "  location = /move { return 301 http://127.0.0.1:1/; }\n"
        "  location = /host { return 200 'host=$http_host'; }\n"
        "  location = /asked { return 200 '$request_method $content_length $http_x_a $http_x_b "
        "$http_authorization'; }\n"
        "  location = /there { return 302 /; }\n"
        "  location = /circle { return 302 /circle; }\n"
        "  location = /json { return 200 '{\"lag\":7,\"nodes\":[{},{\"role\":\"leader\"}]}'; }\n"
        "  location = /cookie { if ($http_cookie = 'sid=1') { return 200 'welcome'; }\n"
        "    add_header Set-Cookie 'sid=1; Path=/' always; return 302 /cookie; }\n"
        "  location = /closed { return 401; }\n"
        "  location = /limited { return 429; }\n"
        "  location = /certificate { return 496; }\n"
        "  location = /sent { return 302 /asked; }\n"
        "  location = /elsewhere { return 302 http://127.0.0.2:$server_port/; }\n"
        "  location = /secure { return 302 https://127.0.0.1:%u/; }\n"
        "  location = /packed { root %s; add_header Content-Encoding gzip; }\n"
        "  location = /close { return 444; }\n"
        "  location = /big { root %s; }\n"
        "}\n"
        "server { listen 127.0.0.2:%u; location / { return 200 'elsewhere'; } }\n"
        "server { listen 127.0.0.1:%u ssl http2; ssl_certificate %s/a.pem;\n"
        "  ssl_certificate_key %s/a.key; ssl_protocols TLSv1.2 TLSv1.3;\n"
        "  location = /groups { return 200 'offered=$ssl_curves;'; }\n"
        "  location = /stale { if ($connection = $arg_old) { return 503; }\n"
        "    if ($connection = $arg_mute) { set $limit_rate 1; }\n"
        "    return 200 '{\"connection\":$connection}'; }\n"
        "  location = /resumed { return 200 'resumed=$ssl_session_reused'; }\n"
        "  location / { return 200 'name=$ssl_server_name $server_protocol'; } }\n"
        "server { listen 127.0.0.1:%u ssl; ssl_certificate %s/b.pem;\n"
        "  ssl_certificate_key %s/b.key; location / { return 200 'b'; } }\n"
        "}\n",
        dir, dir, dir, dir, dir, dir, dir, (unsigned)port, (unsigned)tls_port, dir, dir,
        (unsigned)port, (unsigned)tls_port, dir, dir, (unsigned)strange_tls_port, dir, dir);
    fclose(f);
}

static inline bool is_listening(void *data)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(strange_tls_port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    (void)data;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_there = connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0;
    close(fd);
    return is_there;
}

static inline void start_nginx(void)
{
    char command[256];
    snprintf(dir, sizeof(dir), "/tmp/ephor-test-http-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    port = free_port();
    tls_port = free_port();
    strange_tls_port = free_port();
    make_certificate("a", "www.example.org", 30, "");
    make_certificate("root", "ca.example.org", 30, "");
    make_certificate("b", "other.example.org", 5, "-CA root.pem -CAkey root.key");
    snprintf(command, sizeof(command), "head -c 200000 /dev/zero | tr '\\0' z > %s/big", dir);
    run_shell(command);
    snprintf(command, sizeof(command), "(cat %s/big; echo Imprint) | gzip >%s/packed", dir, dir);
    run_shell(command);
    snprintf(command, sizeof(command), "echo Imprint >>%s/big", dir);
    run_shell(command);
    write_config();
    nginx = fork();
    if (nginx == 0) {
        snprintf(command, sizeof(command), "%s/nginx.conf", dir);
        execl("/usr/sbin/nginx", "nginx", "-c", command, "-e", "stderr", (char *)NULL);
        _exit(127);
    }
    struct loop *loop = loop_new();
    ck_assert_msg(wait_until(loop, is_listening, NULL, HANG_MS),
                  MISSED_DEADLINE "nginx did not start");
    loop_free(loop);
}

static inline void stop_nginx(void)
{
    char command[128];
    kill(nginx, SIGKILL);
    waitpid(nginx, NULL, 0);
    snprintf(command, sizeof(command), "rm -rf %s", dir);
    run_shell(command);
}

static inline void set_up(void)
{
    observe_init(&t);
}

static inline void tear_down(void)
{
    observe_close(&t);
}

static char url[256];
static char ca[128];

static inline Ephor__Check check_of(const char *scheme, uint16_t to, const char *path)
{
    Ephor__Check check = EPHOR__CHECK__INIT;
    snprintf(url, sizeof(url), "%s://127.0.0.1:%u%s", scheme, (unsigned)to, path);
    snprintf(ca, sizeof(ca), "%s/a.pem", dir);
    check.kind = EPHOR__CHECK_KIND__HTTP;
    check.url = url;
    check.timeout_ms = 3000;
    check.http_status_min = 200;
    check.http_status_max = 399;
    check.tls_verify = true;
    check.tls_ca = ca;
    return check;
}

static inline const struct observation *ask(const char *path)
{
    Ephor__Check check = check_of("http", port, path);
    return observe(&t, &check);
}

static inline double perfdata_value(const struct observation *o, const char *label)
{
    const char *cursor = o->perfdata;
    struct perfdata_item item;
    while (perfdata_next(&cursor, &item))
        if (strcmp(item.label, label) == 0)
            return item.value;
    ck_abort_msg("no %s in '%s'", label, o->perfdata);
}

static inline bool has_fds(void *data)
{
    return count_fds() == *(int *)data;
}

static bool prepare_suite(void)
{
    return need_file("/usr/sbin/nginx", "nginx-light") & need_program("openssl", "openssl");
}

SUITE(.prepare = prepare_suite, .setup_once = start_nginx, .teardown_once = stop_nginx,
      .setup = set_up, .teardown = tear_down);

#endif
