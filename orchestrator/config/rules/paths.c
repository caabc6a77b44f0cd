/* Files of this machine that a configuration names: plugins, SSH keys, CA certificates, providers,
 * secrets. They are looked at when it is read, so that a wrong name is told with its line and not
 * by the first check or order that needs it. Not done with CONF_ELSEWHERE. */
#include "orchestrator/config/rules/rules.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/expand/model_nodes.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* ---------------------------------------------------------------- plugins */

static int look_at_program(const char *path, struct errbuf *e)
{
    struct stat status;
    if (stat(path, &status) != 0)
        return err_set(e, ERR_NOT_FOUND, "%s: %s", path, strerror(errno));
    if (!S_ISREG(status.st_mode))
        return err_set(e, ERR_INVALID, "%s is not a file", path);
    if ((status.st_mode & 0111) == 0)
        return err_set(e, ERR_DENIED, "%s is not executable; run: chmod +x %s", path, path);
    return ERR_OK;
}

const char *conf_plugin_path(const struct conf_doc *doc, const struct conf_value *command,
                             unsigned flags, struct errbuf *e)
{
    const struct conf_value *program = command->first;
    struct conf_scope scope = conf_scope_top(doc, "plugins");
    const struct conf_value *directories = conf_setting(&scope, "path");
    bool is_elsewhere = (flags & CONF_ELSEWHERE) != 0;
    if (strchr(program->text, '/') != NULL) {
        const char *path = conf_value_absolute(doc->arena, program);
        return is_elsewhere || look_at_program(path, e) == ERR_OK ? path : NULL;
    }
    err_set(e, ERR_NOT_FOUND, "'%.80s' is not in any directory of plugins.path", program->text);
    CONF_EACH_TEXT(directory, directories)
    {
        const char *path = conf_arena_format(
            doc->arena, "%s/%s", conf_value_absolute(doc->arena, directory), program->text);
        struct errbuf found;
        int err = is_elsewhere ? ERR_OK : look_at_program(path, &found);
        if (err == ERR_OK)
            return path;
        if (err != ERR_NOT_FOUND) /* it is there, but cannot be it */
            *e = found;
    }
    return NULL;
}

const char *conf_fence_path(const struct conf_doc *doc, const struct conf_value *agent,
                            unsigned flags, struct errbuf *e)
{
    const char *path = strchr(agent->text, '/') != NULL
                           ? conf_value_absolute(doc->arena, agent)
                           : conf_arena_format(doc->arena, "/usr/sbin/%s", agent->text);
    if ((flags & CONF_ELSEWHERE) != 0 || look_at_program(path, e) == ERR_OK)
        return path;
    return NULL;
}

/* ---------------------------------------------------------------- keys */

/* What is wrong with a secret file; NULL: nothing. Nothing is said where this user may not look.
 * hint: how to make one. */
static const char *secret_flaw(const char *path, const char *hint, char text[256])
{
    struct stat status;
    int known = stat(path, &status);
    if (known != 0 && errno == EACCES)
        return NULL;
    if (known != 0)
        text_format(text, 256, "%s%s", strerror(errno), hint);
    else if (!S_ISREG(status.st_mode))
        text_format(text, 256, "is not a file");
    else if ((status.st_mode & 077) != 0)
        text_format(text, 256, "other users can read it (mode %04o); run: chmod 600 FILE",
                    (unsigned)status.st_mode & 07777U);
    else
        return NULL;
    return text;
}

static const char *key_flaw(const char *path, char text[256])
{
    return secret_flaw(path, "; make one with: ssh-keygen -t ed25519 -N '' -f FILE", text);
}

static const char *hosts_flaw(const char *path, char text[256])
{
    struct stat status;
    int known = stat(path, &status);
    if (known == 0 ? S_ISREG(status.st_mode) : errno == EACCES)
        return NULL;
    text_format(
        text, 256,
        "%s; run 'ephorctl node add NODE', or: ssh-keyscan NODE >> FILE, and compare the keys",
        known == 0 ? "is not a file" : strerror(errno));
    return text;
}

/* Told at the setting, or at the node where it has its default. */
static void check_path(struct conf_issues *issues, struct conf_scope *scope,
                       struct conf_value *node, const char *name,
                       const char *(*flaw_of)(const char *, char text[256]))
{
    char text[256];
    struct conf_value *value = conf_setting(scope, name);
    if (value == NULL)
        return;
    const char *path = conf_value_absolute(scope->doc->arena, value);
    const char *flaw = flaw_of(path, text);
    if (flaw == NULL)
        return;
    if (value->file != NULL)
        conf_issue(issues, value, NULL, "%.200s: %s", path, flaw);
    else
        conf_issue(issues, node, conf_arena_format(scope->doc->arena, "ssh.%s", name), "%.200s: %s",
                   path, flaw);
}

static void check_keys(struct conf_issues *issues, struct conf_doc *doc)
{
    bool is_key_seen = false, are_hosts_seen = false; /* those of all nodes */
    CONF_EACH_NODE_AND_MODEL (node, doc) {
        struct conf_scope scope = conf_scope_ssh(doc, node);
        bool has_key = conf_value_child(scope.own, "key") != NULL;
        bool has_hosts = conf_value_child(scope.own, "known_hosts") != NULL;
        if (conf_node_transport(doc, node) != EPHOR__TRANSPORT__SSH)
            continue;
        if (has_key || !is_key_seen)
            check_path(issues, &scope, node, "key", key_flaw);
        is_key_seen = is_key_seen || !has_key;
        if (conf_value_child(node, "host_key") != NULL)
            continue;
        if (has_hosts || !are_hosts_seen)
            check_path(issues, &scope, node, "known_hosts", hosts_flaw);
        are_hosts_seen = are_hosts_seen || !has_hosts;
    }
}

/* ---------------------------------------------------------------- certificates */

static void check_cert(struct conf_issues *issues, struct conf_doc *doc,
                       const struct conf_value *group, const char *name)
{
    struct stat status;
    struct conf_value *value = conf_value_child(group, name);
    if (value == NULL || value->is_bad || value->kind != CONF_STRING || value->text[0] == '\0')
        return;
    const char *path = conf_value_absolute(doc->arena, value);
    if (stat(path, &status) != 0 && errno != EACCES)
        conf_issue(issues, value, NULL, "%.200s: %s", path, strerror(errno));
}

/* What services are guarded without, such as the page: told, but no reason not to start. */
static void warn_missing(struct conf_issues *issues, struct conf_doc *doc,
                         const struct conf_value *group, const char *name)
{
    struct stat status;
    const struct conf_value *value = conf_value_child(group, name);
    if (value == NULL || value->is_bad || value->kind != CONF_STRING || value->text[0] == '\0')
        return;
    const char *path = conf_value_absolute(doc->arena, value);
    if (stat(path, &status) != 0 && errno != EACCES)
        conf_warn(issues, value, "%.200s: %s", path, strerror(errno));
}

/* ---------------------------------------------------------------- secrets */

#define HOW_TO_HIDE "; make it with: install -m 600 /dev/null FILE, and write the secret into it"

static void check_secret(struct conf_issues *issues, struct conf_doc *doc,
                         const struct conf_value *group, const char *name)
{
    char text[256];
    struct conf_value *value = conf_value_child(group, name);
    if (value == NULL || value->is_bad || value->kind != CONF_STRING || value->text[0] == '\0')
        return;
    const char *path = conf_value_absolute(doc->arena, value);
    const char *flaw = secret_flaw(path, strcmp(name, "tls_key") == 0 ? "" : HOW_TO_HIDE, text);
    if (flaw != NULL)
        conf_issue(issues, value, NULL, "%.200s: %s", path, flaw);
}

/* Services are guarded without logins, so the supervisor only leaves such a secret out. */
static void warn_secret(struct conf_issues *issues, struct conf_doc *doc,
                        const struct conf_value *group, const char *name)
{
    char text[256];
    const struct conf_value *value = conf_value_child(group, name);
    if (value == NULL || value->is_bad || value->kind != CONF_STRING)
        return;
    const char *path = conf_value_absolute(doc->arena, value);
    const char *flaw = secret_flaw(path, HOW_TO_HIDE, text);
    if (flaw != NULL)
        conf_warn(issues, value, "%.200s: %s", path, flaw);
}

/* ---------------------------------------------------------------- providers */

/* Of one VIP, or of defaults. */
static void check_provider(struct conf_issues *issues, struct conf_doc *doc,
                           const struct conf_value *group)
{
    struct errbuf e;
    struct conf_value *provider = conf_value_child(group, "provider");
    struct conf_value *command = conf_action_command(provider);
    if (command != NULL && command->first->text[0] == '/' &&
        look_at_program(command->first->text, &e) != ERR_OK)
        conf_issue(issues, command->first, NULL, "%.400s", e.text);
    check_secret(issues, doc, provider, "secret_file");
}

/* A source that fails changes nothing, so it is no reason not to start. */
static void warn_source(struct conf_issues *issues, struct conf_doc *doc,
                        const struct conf_value *source)
{
    const struct conf_value *command = conf_value_child(source, "command");
    struct errbuf e;
    warn_secret(issues, doc, source, "secret_file");
    warn_missing(issues, doc, source, "path");
    warn_missing(issues, doc, source, "tls_ca");
    warn_missing(issues, doc, source, "token_file");
    CONF_EACH_TEXT(word, command)
    if (word == command->first && look_at_program(word->text, &e) != ERR_OK)
        conf_warn(issues, word, "%.400s", e.text);
}

void conf_rules_files(struct conf_issues *issues, struct conf_doc *doc)
{
    const struct conf_value *fences = conf_doc_map(doc, "fences");
    const struct conf_value *checks = conf_doc_map(doc, "checks");
    const struct conf_value *vips = conf_doc_map(doc, "vips");
    const struct conf_value *defaults = conf_doc_map(doc, "defaults");
    check_keys(issues, doc);
    check_cert(issues, doc, conf_value_child(defaults, "check"), "tls_ca");
    CONF_EACH_GROUP(check, checks)
    {
        check_cert(issues, doc, check, "tls_ca");
        check_cert(issues, doc, check, "tls_cert");
        check_secret(issues, doc, check, "tls_key");
        check_secret(issues, doc, check, "secret_file");
        check_secret(issues, doc, check, "privacy_secret_file");
    }
    CONF_EACH_GROUP(fence, fences)
    check_secret(issues, doc, fence, "secret");
    check_provider(issues, doc, conf_value_child(defaults, "vip"));
    CONF_EACH_GROUP(vip, vips)
    check_provider(issues, doc, vip);
    const struct conf_value *quorum = conf_doc_map(doc, "quorum");
    check_secret(issues, doc, quorum, "secret_file");
    check_cert(issues, doc, quorum, "tls_ca");
    check_cert(issues, doc, quorum, "tls_cert");
    check_secret(issues, doc, quorum, "tls_key");
    const struct conf_value *http = conf_doc_map(doc, "http");
    warn_missing(issues, doc, http, "tls_cert");
    warn_missing(issues, doc, http, "tls_key");
    warn_missing(issues, doc, http, "passive_secret_file");
    const struct conf_value *login = conf_doc_map(doc, "login");
    warn_secret(issues, doc, login, "key_file");
    warn_secret(issues, doc, conf_value_child(login, "oidc"), "secret_file");
    warn_missing(issues, doc, conf_value_child(login, "oidc"), "tls_ca");
    warn_secret(issues, doc, conf_value_child(login, "proxy"), "secret_file");
    CONF_EACH_GROUP(receiver, conf_doc_map(doc, "receivers"))
    warn_missing(issues, doc, receiver, "secret");
    CONF_EACH_GROUP(source, conf_doc_map(doc, "discover"))
    warn_source(issues, doc, source);
    CONF_EACH_GROUP(push, conf_doc_map(doc, "push"))
    {
        check_secret(issues, doc, push, "secret_file");
        check_cert(issues, doc, push, "tls_ca");
    }
}
