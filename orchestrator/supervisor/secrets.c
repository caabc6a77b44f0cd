#include "orchestrator/supervisor/secrets.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/file_kinds.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static char *borrow(const char *text)
{
    return (char *)(uintptr_t)text;
}

/* Many keys may share one large known_hosts, which only the first identity carries. */
static Ephor__SshIdentity *read_identity(const struct conf_ssh *const *from, size_t at,
                                         size_t *total)
{
    Ephor__SshIdentity *id = calloc(1, sizeof(*id));
    PRE(id != NULL);
    ephor__ssh_identity__init(id);
    id->key = secrets_read_bytes("ssh.key", &conf_file_ssh_key, from[at]->key_path, total);
    char certificate[PATH_MAX];
    text_format(certificate, sizeof(certificate), "%s" SSH_CERTIFICATE_SUFFIX, from[at]->key_path);
    id->certificate = secrets_read_bytes("ssh.key", &conf_file_ssh_certificate, certificate, total);
    id->jump = (char *)(uintptr_t)from[at]->jump;
    const char *path = from[at]->known_hosts_path;
    for (uint32_t i = 0; i < at && id->known_hosts_of == 0; i++)
        if (strcmp(from[i]->known_hosts_path, path) == 0)
            id->known_hosts_of = i + 1;
    if (id->known_hosts_of == 0)
        id->known_hosts =
            secrets_read_bytes("ssh.known_hosts", &conf_file_known_hosts, path, total);
    return id;
}

static void add_node(Ephor__SshIdentity *id, const char *node)
{
    id->nodes = realloc(id->nodes, (id->n_nodes + 1) * sizeof(id->nodes[0]));
    PRE(id->nodes != NULL);
    id->nodes[id->n_nodes++] = (char *)(uintptr_t)node;
}

/* The default is for all others, and stays alone. */
static bool is_same(const struct conf_ssh *one, const struct conf_ssh *other)
{
    return one->node[0] != '\0' && other->node[0] != '\0' &&
           strcmp(one->key_path, other->key_path) == 0 && strcmp(one->jump, other->jump) == 0 &&
           strcmp(one->known_hosts_path, other->known_hosts_path) == 0;
}

/* Hundreds of nodes may have the same files, from a template: these go over once. */
size_t secrets_read_ssh(const struct conf_local *local, Ephor__Setup *setup)
{
    size_t total = 0;
    const struct conf_ssh **from = calloc(local->ssh_count + 1, sizeof(*from));
    setup->ssh = calloc(local->ssh_count + 1, sizeof(Ephor__SshIdentity *));
    PRE(setup->ssh != NULL && from != NULL);
    for (uint32_t i = 0; i < local->ssh_count; i++) {
        size_t at = 0;
        while (at < setup->n_ssh && !is_same(from[at], &local->ssh[i]))
            at++;
        if (at == setup->n_ssh) {
            from[at] = &local->ssh[i];
            setup->ssh[setup->n_ssh++] = read_identity(from, at, &total);
        }
        if (local->ssh[i].node[0] != '\0')
            add_node(setup->ssh[at], local->ssh[i].node);
    }
    free(from);
    return total;
}

static void free_identities(Ephor__Setup *setup)
{
    for (size_t i = 0; i < setup->n_ssh; i++) {
        secrets_wipe(&setup->ssh[i]->key);
        free(setup->ssh[i]->certificate.data);
        free(setup->ssh[i]->known_hosts.data);
        free(setup->ssh[i]->nodes);
        free(setup->ssh[i]);
    }
    free(setup->ssh);
}

/* ---------------------------------------------------------------- what a policy names */

typedef void path_cb(void *data, const char *setting, Ephor__Role role, const char *path);

/* Of checks, of fence devices and providers, of receivers and sources. */
static void give_paths(const struct conf *conf, path_cb *cb, void *data)
{
    const struct conf_local *local = conf_local(conf);
    const Ephor__Policy *policy = conf_policy(conf);
    for (uint32_t i = 0; i < local->check_secret_count; i++)
        cb(data, "checks", EPHOR__ROLE__CHECKER, local->check_secrets[i]);
    for (size_t i = 0; i < policy->n_fences; i++)
        cb(data, "fences.*.secret", EPHOR__ROLE__ACTOR, policy->fences[i]->secret);
    for (size_t i = 0; i < policy->n_vips; i++)
        if (policy->vips[i]->provider != NULL)
            cb(data, "vips.*.provider.secret_file", EPHOR__ROLE__ACTOR,
               policy->vips[i]->provider->secret_file);
    for (size_t i = 0; i < policy->n_receivers; i++)
        cb(data, "receivers.*.secret", EPHOR__ROLE__STATUS, policy->receivers[i]->secret);
    for (size_t i = 0; i < policy->n_sources; i++)
        cb(data, "discover.*.secret_file", EPHOR__ROLE__STATUS, policy->sources[i]->secret_file);
}

static void keep_path(void *data, const char *setting, Ephor__Role role, const char *path)
{
    struct secrets_past *past = data;
    for (size_t i = 0; i < past->count; i++)
        if (past->paths[i].role == role && strcmp(past->paths[i].path, path) == 0)
            return;
    if (path[0] == '\0')
        return;
    past->paths = realloc(past->paths, (past->count + 1) * sizeof(past->paths[0]));
    PRE(past->paths != NULL);
    past->paths[past->count] =
        (struct secrets_path){.setting = setting, .role = role, .path = strdup(path)};
    PRE(past->paths[past->count].path != NULL);
    past->count++;
}

void secrets_keep(struct secrets_past *past, const struct conf *conf)
{
    give_paths(conf, keep_path, past);
}

void secrets_past_close(struct secrets_past *past)
{
    for (size_t i = 0; i < past->count; i++)
        free(past->paths[i].path);
    free(past->paths);
    *past = (struct secrets_past){.paths = NULL};
}

static bool is_there(const Ephor__Setup *setup, const char *path)
{
    for (size_t i = 0; i < setup->n_secrets; i++)
        if (strcmp(setup->secrets[i]->path, path) == 0)
            return true;
    return path[0] == '\0';
}

/* Each file once. */
static void add_secret(const char *setting, Ephor__Setup *setup, const char *path, size_t *total)
{
    if (is_there(setup, path))
        return;
    Ephor__Secret *secret = calloc(1, sizeof(*secret));
    setup->secrets = realloc(setup->secrets, (setup->n_secrets + 1) * sizeof(setup->secrets[0]));
    PRE(secret != NULL && setup->secrets != NULL);
    ephor__secret__init(secret);
    secret->path = borrow(path);
    secret->bytes = secrets_read_bytes(setting, &conf_file_secrets, path, total);
    setup->secrets[setup->n_secrets++] = secret;
}

struct reading {
    Ephor__Role role;
    Ephor__Setup *setup;
    size_t *total;
};

static void read_path(void *data, const char *setting, Ephor__Role role, const char *path)
{
    const struct reading *reading = data;
    if (role == reading->role)
        add_secret(setting, reading->setup, path, reading->total);
}

/* A file of before may be gone for good: nothing is said then. */
static void add_secrets(const struct conf *conf, const struct secrets_past *past, Ephor__Role role,
                        Ephor__Setup *setup, size_t *total)
{
    struct reading reading = {role, setup, total};
    give_paths(conf, read_path, &reading);
    for (size_t i = 0; i < past->count; i++)
        if (access(past->paths[i].path, R_OK) == 0)
            read_path(&reading, past->paths[i].setting, past->paths[i].role, past->paths[i].path);
}

/* Where metrics are pushed, with what it takes to be let in there. */
static void add_pushes(const struct conf *conf, Ephor__Setup *setup, size_t *total)
{
    const struct conf_local *local = conf_local(conf);
    setup->pushes = calloc(local->push_count + 1, sizeof(setup->pushes[0]));
    PRE(setup->pushes != NULL);
    for (uint32_t i = 0; i < local->push_count; i++) {
        const struct conf_push *from = &local->pushes[i];
        Ephor__PushTarget *to = calloc(1, sizeof(*to));
        PRE(to != NULL);
        ephor__push_target__init(to);
        to->name = borrow(from->name);
        to->kind = from->kind;
        to->url = borrow(from->url);
        to->job = borrow(from->job);
        to->tenant = borrow(from->tenant);
        to->cluster = conf_policy(conf)->name;
        to->user = borrow(from->user);
        to->secret =
            secrets_read_text("push.*.secret_file", &conf_file_password, from->secret_path, total);
        to->tls_ca = borrow(from->tls_ca);
        to->interval_ms = from->interval_ms;
        to->timeout_ms = from->timeout_ms;
        to->buffer_bytes = (uint64_t)from->buffer_mib << 20;
        setup->pushes[setup->n_pushes++] = to;
    }
}

static void free_pushes(Ephor__Setup *setup)
{
    for (size_t i = 0; i < setup->n_pushes; i++) {
        secrets_wipe_text(setup->pushes[i]->secret);
        free(setup->pushes[i]);
    }
    free(setup->pushes);
}

static void add_engine(const struct conf_engine *from, Ephor__Setup *setup, size_t *total)
{
    Ephor__EngineSetup *to = malloc(sizeof(*to));
    char **endpoints = calloc(CONF_ENDPOINTS_MAX, sizeof(endpoints[0]));
    PRE(to != NULL && endpoints != NULL);
    ephor__engine_setup__init(to);
    to->name = borrow(from->place.name);
    to->endpoints = endpoints;
    for (uint32_t i = 0; i < from->place.endpoint_count; i++)
        endpoints[to->n_endpoints++] = borrow(from->place.endpoints[i]);
    to->prefix = borrow(from->place.prefix);
    to->session_ms = from->place.session_ms;
    to->user = borrow(from->user);
    to->password =
        secrets_read_text("quorum.secret_file", &conf_file_password, from->secret_path, total);
    to->tls_ca = borrow(from->tls_ca_path);
    to->tls_cert = secrets_read_text("quorum.tls_cert", &conf_file_pem, from->tls_cert_path, total);
    to->tls_key = secrets_read_text("quorum.tls_key", &conf_file_pem, from->tls_key_path, total);
    setup->engine = to;
}

static void free_engine(Ephor__EngineSetup *engine)
{
    if (engine == NULL)
        return;
    secrets_wipe_text(engine->password);
    secrets_wipe_text(engine->tls_cert);
    secrets_wipe_text(engine->tls_key);
    free(engine->endpoints);
    free(engine);
}

static void add_access(const struct conf *conf, bool serves, Ephor__Setup *setup, size_t *total)
{
    const struct conf_local *local = conf_local(conf);
    if (local->passive_secret_path[0] != '\0')
        setup->passive_secret =
            secrets_read_text("http.passive_secret_file", &conf_file_passive_secret,
                              local->passive_secret_path, total);
    setup->http = secrets_read_http(local, serves, total);
}

void secrets_read(const struct conf *conf, const struct secrets_past *past, Ephor__Role role,
                  Ephor__Setup *setup)
{
    size_t total = role == EPHOR__ROLE__ACTOR ? secrets_read_ssh(conf_local(conf), setup) : 0;
    add_secrets(conf, past, role, setup, &total);
    if (role == EPHOR__ROLE__STATUS)
        add_pushes(conf, setup, &total);
    if (role == EPHOR__ROLE__STATUS || role == EPHOR__ROLE__QUORUM)
        add_access(conf, role == EPHOR__ROLE__STATUS, setup, &total);
    if (role == EPHOR__ROLE__QUORUM && conf_local(conf)->engine.place.name[0] != '\0')
        add_engine(&conf_local(conf)->engine, setup, &total);
}

void secrets_free(Ephor__Setup *setup)
{
    free_pushes(setup);
    free_engine(setup->engine);
    free_identities(setup);
    for (size_t i = 0; i < setup->n_secrets; i++) {
        secrets_wipe(&setup->secrets[i]->bytes);
        free(setup->secrets[i]);
    }
    free(setup->secrets);
    secrets_free_http(setup->http);
    if (setup->passive_secret != protobuf_c_empty_string)
        secrets_wipe_text(setup->passive_secret);
}
