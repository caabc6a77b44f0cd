/* The common part of the child processes. A child that is not stopped within STOP_MAX_MS ends
 * anyway; so does a child whose supervisor is gone, since nobody watches over it any more. */
#include "orchestrator/sys/process/process.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/link.h"
#include "orchestrator/sys/net/resolver.h"
#include "orchestrator/sys/process/memory.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

enum { ALIVE_MS = 1000, STOP_MAX_MS = 8000, ALIVES_PER_TIDYING = 4 };
enum { ALIVES_TO_KNOW_RESOLVER = 2 * NAME_TROUBLE_MS / ALIVE_MS };

struct process {
    struct loop *loop;
    struct link *control;
    struct timer *alive;
    struct timer *stop_limit;
    struct timer *restart;
    const struct process_ops *ops;
    void *data;
    Ephor__Role role;
    uint32_t instance;
    struct resolver *resolver;
    bool is_started;
    bool is_stopping;
    int status;
    uint32_t alives;
    struct memory memory;
};

const char *process_role_name(Ephor__Role role)
{
    static const char *const names[] = {"supervisor", "checker", "quorum",
                                        "actor",      "status",  "launcher"};
    return (unsigned)role < 6 ? names[role] : "unknown";
}

struct loop *process_loop(struct process *process)
{
    return process->loop;
}

void process_send(struct process *process, const Ephor__Message *m, int fd)
{
    link_send(process->control, m, fd);
}

void process_ready(struct process *process)
{
    Ephor__Ready ready = EPHOR__READY__INIT;
    process_send(process, MESSAGE_OF(READY, ready, &ready), -1);
}

void process_done(struct process *process)
{
    link_flush(process->control, 200);
    loop_stop(process->loop);
}

/* Returns false if the process has not run long enough to have noticed a failure. */
static bool read_resolver(const struct process *process, Ephor__ResolverState *state,
                          char name[DNS_NAME_SIZE])
{
    static const Ephor__State states[] = {[NAME_FOUND] = EPHOR__STATE__STATE_OK,
                                          [NAME_MISSING] = EPHOR__STATE__STATE_WARNING,
                                          [NAME_UNANSWERED] = EPHOR__STATE__STATE_CRITICAL};
    if (process->resolver != NULL) {
        state->state = states[known_names_trouble(loop_names(process->loop), name)];
        state->name = name;
        mask_text(name); /* It may come from a secret URL. */
    }
    return state->state != EPHOR__STATE__STATE_OK || process->alives >= ALIVES_TO_KNOW_RESOLVER;
}

static void on_alive(void *data)
{
    struct process *process = data;
    Ephor__Alive alive = EPHOR__ALIVE__INIT;
    Ephor__ResolverState resolver = EPHOR__RESOLVER_STATE__INIT;
    char name[DNS_NAME_SIZE];
    alive.resolver = read_resolver(process, &resolver, name) ? &resolver : NULL;
    alive.errors = log_count(LOG_LEVEL_ERROR);
    alive.warnings = log_count(LOG_LEVEL_WARNING);
    process_send(process, MESSAGE_OF(ALIVE, alive, &alive), -1);
    if (++process->alives % ALIVES_PER_TIDYING == 0)
        memory_tidy(&process->memory);
}

static void on_stop_limit(void *data)
{
    struct process *process = data;
    log_warning("stop", "some work did not finish within %d s, exiting anyway", STOP_MAX_MS / 1000);
    loop_stop(process->loop);
}

static void stop_process(struct process *process)
{
    if (process->is_stopping)
        return;
    process->is_stopping = true;
    timer_start(process->stop_limit, STOP_MAX_MS, 0);
    if (process->is_started)
        process->ops->on_stop(process->data);
    else
        loop_stop(process->loop);
}

static void on_restart(void *data)
{
    struct process *process = data;
    process->status = 1;
    stop_process(process);
}

void process_restart(struct process *process)
{
    timer_start(process->restart, 0, 0);
}

size_t process_raise_files(size_t max)
{
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return 0;
    if (limit.rlim_cur >= max)
        return max;
    limit.rlim_cur = limit.rlim_max < max ? limit.rlim_max : max;
    setrlimit(RLIMIT_NOFILE, &limit);
    return (size_t)limit.rlim_cur;
}

/* The file of a check has a password in its first line, whatever that looks like, or PEM. */
static void register_secret_file(Ephor__Role role, const ProtobufCBinaryData *bytes)
{
    char *text = bytes->len == 0 ? NULL : strndup((const char *)bytes->data, bytes->len);
    if (text == NULL)
        return;
    if (role == EPHOR__ROLE__CHECKER && strstr(text, "-----BEGIN ") == NULL)
        mask_add(text, strcspn(text, "\r\n"));
    else
        mask_add_lines(text);
    explicit_bzero(text, strlen(text));
    free(text);
}

static void register_secrets(Ephor__Role role, const Ephor__Setup *setup)
{
    mask_renew();
    for (size_t i = 0; i < setup->n_secrets; i++)
        register_secret_file(role, &setup->secrets[i]->bytes);
    for (size_t i = 0; i < setup->n_pushes; i++)
        mask_add(setup->pushes[i]->secret, strlen(setup->pushes[i]->secret));
    mask_add(setup->passive_secret, strlen(setup->passive_secret));
    const Ephor__LoginSetup *login = setup->http == NULL ? NULL : setup->http->login;
    if (login != NULL) {
        mask_add(login->key, strlen(login->key));
        mask_add(login->client_secret, strlen(login->client_secret));
        mask_add(login->proxy_secret, strlen(login->proxy_secret));
    }
    if (setup->engine != NULL)
        mask_add(setup->engine->password, strlen(setup->engine->password));
    if (setup->heartbeat_url[0] != '\0')
        mask_add_url(setup->heartbeat_url);
}

static void setup_process(struct process *process, const Ephor__Setup *setup)
{
    struct errbuf e = {.text = ""};
    if (process->is_stopping)
        return; /* what it is for is gone */
    log_init(process_role_name(process->role), (enum log_level)setup->log_level);
    register_secrets(process->role, setup);
    if (process->is_started) {
        process->ops->on_setup(process->data, setup);
        return;
    }
    process->is_started = true;
    if (process->ops->on_start(process->data, process, setup, &e) != ERR_OK) {
        log_error("start", "%s", e.text);
        process->status = 1;
        process->is_started = false;
        stop_process(process);
    }
}

/* A process whose start has failed still reads the messages that came with the setup. A
 * process that stops has freed its state, but a pending reload may still send it a policy. */
static void on_control_message(void *data, const Ephor__Message *m, int fd)
{
    struct process *process = data;
    bool is_running = process->is_started && !process->is_stopping;
    if (m->body_case == EPHOR__MESSAGE__BODY_SETUP && process->resolver == NULL)
        process->resolver = resolver_new(process->loop, fd, process->instance,
                                         process->role == EPHOR__ROLE__CHECKER);
    if (m->body_case == EPHOR__MESSAGE__BODY_SETUP)
        setup_process(process, m->setup);
    else if (m->body_case == EPHOR__MESSAGE__BODY_STOP)
        stop_process(process);
    else if (is_running && m->body_case == EPHOR__MESSAGE__BODY_PEER_LINK && fd >= 0)
        process->ops->on_peer(process->data, m->peer_link->role, m->peer_link->instance, fd);
    else if (is_running && process->ops->on_message != NULL)
        process->ops->on_message(process->data, m, fd);
    else if (fd >= 0)
        close(fd);
}

static void on_control_close(void *data, const char *reason)
{
    struct process *process = data;
    log_warning("supervisor", "the supervisor has ended (%s), exiting", reason);
    process->status = 1;
    stop_process(process);
}

int process_run(Ephor__Role role, uint32_t instance, int control_fd, const struct process_ops *ops,
                void *data)
{
    static const struct link_ops control_ops = {on_control_message, on_control_close};
    struct process process = {.ops = ops, .data = data, .role = role, .instance = instance};
    signal(SIGPIPE, SIG_IGN);
    signal(SIGINT, SIG_IGN); /* Ctrl-C in a terminal reaches the whole group; the supervisor says
                                what to do about it */
    process.loop = loop_new();
    if (process.loop == NULL)
        return 71;
    process.control = link_new(process.loop, control_fd, &control_ops, &process);
    process.alive = timer_new(process.loop, on_alive, &process);
    process.stop_limit = timer_new(process.loop, on_stop_limit, &process);
    process.restart = timer_new(process.loop, on_restart, &process);
    timer_set_slack(process.alive, ALIVE_MS / 4);
    timer_start(process.alive, ALIVE_MS, ALIVE_MS);
    loop_run(process.loop);
    timer_free(process.alive);
    timer_free(process.stop_limit);
    timer_free(process.restart);
    link_free(process.control);
    process.control = NULL;
    loop_free(process.loop);
    resolver_free(process.resolver);
    return process.status;
}
