#include "orchestrator/ctl/setup/login.h"

#include "actions/channel.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/file_kinds.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/ctl/setup/node_program.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/ssh/ssh.h"
#include "orchestrator/sys/ssh/ssh_key.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LOGIN_MS = 10000 };

bool login_set_user(struct login *login, const char *user)
{
    if (user == NULL)
        return true;
    const char *flaw = user[0] == '\0' ? "is empty" : conf_format_flaw(CONF_TYPE_USER, user);
    if (flaw == NULL && !text_copy(login->user, sizeof(login->user), user))
        flaw = "is too long";
    if (flaw != NULL)
        out_error("the user '%s' %s", user, flaw);
    return flaw == NULL;
}

bool login_parse(struct login *login, const char *name, const char *address)
{
    const char *flaw = conf_format_flaw(CONF_TYPE_DOTTED_NAME, name);
    if (flaw != NULL) {
        out_error("'%s' %s", name, flaw);
        return false;
    }
    text_copy(login->node, sizeof(login->node), name);
    const char *at = strrchr(address, '@');
    if (at != NULL) {
        char user[2 * sizeof(login->user)];
        text_format(user, sizeof(user), "%.*s", (int)(at - address), address);
        if (!login_set_user(login, user))
            return false;
        address = at + 1;
    }
    login->port = 0;
    if (conf_format_is_ip(address) ||
        !text_split_port(address, login->host, sizeof(login->host), &login->port))
        text_copy(login->host, sizeof(login->host), address);
    flaw = conf_format_flaw(CONF_TYPE_HOST, login->host);
    if (flaw != NULL)
        out_error("'%s' %s", address, flaw);
    return flaw == NULL;
}

/* ---------------------------------------------------------------- one attempt */

struct attempt {
    struct loop *loop;
    struct login *login;
    struct ssh *ssh;
    struct channel *channel;
    int err;
    bool is_sudo_refused;
    bool has_sent_key;
    char text[ERR_TEXT_SIZE];
};

static void on_output(void *data, bool is_error, const char *bytes, size_t size)
{
    struct login *login = ((struct attempt *)data)->login;
    size_t used = strlen(login->output);
    if (!is_error)
        text_sanitize(login->output + used, sizeof(login->output) - used, bytes, size);
}

static void on_end(void *data, int status, const char *text)
{
    (void)status;
    (void)text;
    loop_stop(((struct attempt *)data)->loop);
}

static void on_program_line(void *data, const char *line)
{
    static const struct ssh_channel_ops ops = {on_output, on_end};
    struct attempt *attempt = data;
    const char *command = attempt->login->command;
    if (strcmp(line, "ready") != 0) {
        attempt->is_sudo_refused |= attempt->login->uses_sudo && channel_is_from_sudo(line);
        if (line[0] != '\0')
            text_sanitize(attempt->text, sizeof(attempt->text), line, strlen(line));
        return;
    }
    channel_close(attempt->channel);
    attempt->channel = NULL;
    attempt->err = ERR_OK;
    attempt->is_sudo_refused = false;
    if (command == NULL || ssh_exec(attempt->ssh, command, &ops, attempt) == NULL)
        loop_stop(attempt->loop);
}

static void on_program_end(void *data, const char *text)
{
    struct attempt *attempt = data;
    attempt->channel = NULL;
    if (attempt->text[0] == '\0')
        text_sanitize(attempt->text, sizeof(attempt->text), text, strlen(text));
    loop_stop(attempt->loop);
}

/* A login may succeed and still run nothing: cloud images only print which user to use. */
static void on_ready(void *data)
{
    static const struct channel_ops ops = {on_program_line, on_program_end};
    struct attempt *attempt = data;
    attempt->err = ERR_PROTOCOL;
    attempt->channel = channel_open(attempt->loop, attempt->ssh, CHANNEL_READY,
                                    channel_ready_program, &ops, attempt);
    PRE(attempt->channel != NULL);
    channel_send(attempt->channel, "end");
}

static void on_close(void *data, int err, const char *text)
{
    struct attempt *attempt = data;
    attempt->err = err;
    text_sanitize(attempt->text, sizeof(attempt->text), text, strlen(text));
    loop_stop(attempt->loop);
}

static void on_deadline(void *data)
{
    on_close(data, ERR_TIMEOUT, "the login works, but a command does not end");
}

static void try_login(struct attempt *attempt, const struct buf *key, const struct buf *known_hosts)
{
    static const struct ssh_ops ops = {on_ready, on_close};
    const struct login *login = attempt->login;
    char path[PATH_MAX];
    struct buf certificate;
    text_format(path, sizeof(path), "%s" SSH_CERTIFICATE_SUFFIX, login->key_path);
    file_read(path, &conf_file_ssh_certificate, &certificate, NULL);
    const struct ssh_params params = {.host = login->host,
                                      .certificate = buf_string(&certificate),
                                      .jump = login->jump,
                                      .port = login->port,
                                      .user = login->user,
                                      .key = buf_string(key),
                                      .key_size = key->size,
                                      .known_hosts = buf_string(known_hosts),
                                      .known_hosts_size = known_hosts->size,
                                      .host_key = login->host_key,
                                      .timeout_ms = LOGIN_MS,
                                      .uses_sudo = login->uses_sudo};
    struct timer *deadline = timer_new(attempt->loop, on_deadline, attempt);
    attempt->text[0] = '\0';
    attempt->is_sudo_refused = false;
    ssh_free(attempt->ssh);
    attempt->ssh = ssh_connect(attempt->loop, &params, &ops, attempt);
    file_close(&certificate);
    PRE(deadline != NULL && attempt->ssh != NULL);
    timer_start(deadline, 2 * LOGIN_MS, 0);
    loop_run(attempt->loop);
    channel_close(attempt->channel);
    attempt->channel = NULL;
    timer_free(deadline);
}

/* ---------------------------------------------------------------- the operator */

static bool is_listed(const struct texts *fingerprints, const char *fingerprint)
{
    for (int i = 0; i < fingerprints->count; i++)
        if (strcmp(fingerprints->items[i], fingerprint) == 0)
            return true;
    return false;
}

static bool confirm_key(const struct ctl *ctl, struct login *login, const struct ssh_host_key *key)
{
    printf("%s (%s) has the host key %.*s %s\n", login->node, login->host,
           (int)strcspn(key->text, " "), key->text, key->fingerprint);
    if (is_listed(&ctl->fingerprints, key->fingerprint))
        return true;
    if (ctl->fingerprints.count > 0) {
        out_error("%s: this host key is not among those given with --fingerprint", login->node);
        return false;
    }
    if (key->has_changed)
        puts("THIS IS NOT THE KEY THAT IT HAD. Either it was reinstalled, or another machine "
             "answers.");
    if (ctl->is_dry_run || (ctl->says_yes && !key->has_changed))
        return true;
    puts("To verify it, run on its console: cat /etc/ssh/ssh_host_*.pub | ssh-keygen -lf -");
    struct ctl asking = *ctl;
    asking.says_yes = false;
    login->was_asked = true;
    if (has_terminal())
        return ask_yes(&asking, "Is this its key?");
    out_error("confirm it with --fingerprint %s%s", key->fingerprint,
              key->has_changed ? "" : ", or accept it unverified with --yes");
    return false;
}

/* With the operator's own key or a password, and only to the host key that was confirmed. */
static bool copy_key(const struct login *login, const char *public_path)
{
    char path[] = "/tmp/ephor-known-hosts-XXXXXX", option[64], port[8], target[400];
    int fd = mkstemp(path);
    if (fd < 0)
        return false;
    dprintf(fd, "* %s\n", login->host_key);
    close(fd);
    text_format(option, sizeof(option), "UserKnownHostsFile=%s", path);
    text_format(port, sizeof(port), "%u", login->port);
    text_format(target, sizeof(target), "%s@%s", login->user, login->host);
    const char *argv[] = {"ssh-copy-id", "-f", "-i",   public_path, "-p",
                          port,          "-o", option, "-o",        "StrictHostKeyChecking=yes",
                          target,        NULL};
    bool is_copied = system_run(argv, SYSTEM_QUIET) == 0;
    unlink(path);
    return is_copied;
}

static bool is_key_due(const struct ctl *ctl, const struct attempt *attempt)
{
    return ctl->setup.sends_key && !attempt->has_sent_key;
}

/* True: the key was installed on the node. */
static bool offer_key(const struct ctl *ctl, struct attempt *attempt, const struct buf *key)
{
    const struct login *login = attempt->login;
    char public_path[PATH_MAX], port[16] = "";
    struct buf line;
    text_format(public_path, sizeof(public_path), "%s.pub", login->key_path);
    bool can_copy = access(public_path, R_OK) == 0;
    bool is_demanded = is_key_due(ctl, attempt);
    attempt->has_sent_key = true;
    if (can_copy && !ctl->is_dry_run &&
        (is_demanded ||
         (has_terminal() && !ctl->says_yes &&
          ask_yes(ctl, "Install Ephor's key there now, with your own login (ssh-copy-id)?"))) &&
        copy_key(login, public_path))
        return true;
    if (login->port != 22)
        text_format(port, sizeof(port), " -p %u", login->port);
    if (can_copy)
        printf("To allow the login: ssh-copy-id -f -i %s%s %s@%s\n", public_path, port, login->user,
               login->host);
    buf_init(&line, LOGIN_HOST_KEY_SIZE);
    if (ssh_key_public(buf_string(key), &line) == ERR_OK)
        printf("%s this line to ~%s/.ssh/authorized_keys on %s:\n  %s ephor\n",
               can_copy ? "Or add" : "Add", login->user, login->node, buf_string(&line));
    buf_close(&line);
    if (strcmp(login->user, "root") == 0)
        puts("If root may not log in there, name a user who has sudo with --user.");
    return false;
}

/* Returns true if the login is to be tried again without sudo. */
static bool forgo_sudo(const struct attempt *attempt)
{
    struct login *login = attempt->login;
    bool needs_tty = channel_sudo_needs_tty(attempt->text);
    if (!login->is_sudo_optional) {
        out_error("%s: %s\nEphor needs root there to change addresses. Add this line to "
                  "/etc/sudoers.d/ephor on %s:\n  %s%s %s\nTo allow less, "
                  "see ephor-gate(8)",
                  login->node, attempt->text, login->node, needs_tty ? "Defaults:" : "",
                  login->user, needs_tty ? "!requiretty" : "ALL = (root) NOPASSWD: ALL");
        return false;
    }
    printf("%s: %s has no sudo without a %s, so checks and commands run as this user, and "
           "the node cannot hold addresses\n",
           login->node, login->user, needs_tty ? "terminal (requiretty)" : "password");
    login->uses_sudo = false;
    return true;
}

static bool is_login_refused(const struct attempt *attempt)
{
    const struct ssh_host_key *key = ssh_host_key(attempt->ssh);
    return attempt->err == ERR_DENIED && key != NULL && key->is_accepted;
}

static bool verify(const struct ctl *ctl, struct attempt *attempt, const struct buf *key,
                   const struct buf *known_hosts)
{
    struct login *login = attempt->login;
    try_login(attempt, key, known_hosts);
    const struct ssh_host_key *shown = ssh_host_key(attempt->ssh);
    if (shown != NULL && !shown->is_accepted && !confirm_key(ctl, login, shown))
        return false;
    if (shown != NULL)
        text_copy(login->host_key, sizeof(login->host_key), shown->text);
    if (shown != NULL && ctl->is_dry_run && key->size == 0)
        return true; /* the key would be created */
    if (shown != NULL && !shown->is_accepted)
        try_login(attempt, key, known_hosts);
    while (attempt->err != ERR_OK) {
        fflush(stdout);
        if (!attempt->is_sudo_refused && !(is_login_refused(attempt) && is_key_due(ctl, attempt)))
            out_error("%s: %s", login->node, attempt->text);
        bool may_retry = attempt->is_sudo_refused
                             ? forgo_sudo(attempt)
                             : is_login_refused(attempt) && offer_key(ctl, attempt, key);
        if (!may_retry)
            return ctl->is_dry_run && is_login_refused(attempt);
        try_login(attempt, key, known_hosts);
    }
    login->works = true;
    printf("%s: the login as %s works%s\n", login->node, login->user,
           login->uses_sudo ? ", with sudo" : "");
    return true;
}

/* The node works without ephor-node, so only a copy that an option demands has to succeed. */
static bool offer_program(const struct ctl *ctl, const struct attempt *attempt)
{
    const struct login *login = attempt->login;
    bool is_demanded = ctl->setup.copies_program;
    bool is_dialogue = login->was_asked && !ctl->says_yes && has_terminal();
    bool asks = !is_demanded && login->may_hold && is_dialogue;
    if (ctl->is_dry_run && is_demanded)
        printf("Would copy ephor-node to %s\n", login->node);
    if (ctl->is_dry_run)
        return true;
    const struct login_session session = {attempt->loop, attempt->ssh, login->node};
    if (is_demanded || asks)
        return node_program_copy(ctl, &session, asks) || asks;
    if (login->may_hold)
        node_program_suggest(&session);
    return true;
}

bool login_verify(const struct ctl *ctl, struct login *login)
{
    struct attempt attempt = {.loop = loop_new(), .login = login};
    struct buf key, known_hosts;
    struct errbuf e;
    PRE(attempt.loop != NULL);
    if (file_read(login->known_hosts_path, &conf_file_known_hosts, &known_hosts, &e) != ERR_OK)
        fprintf(stderr, "warning: ssh.known_hosts: %s\n", e.text);
    int err = file_read(login->key_path, &conf_file_ssh_key, &key, &e);
    bool is_verified = false;
    if (err == ERR_OK || (err == ERR_NOT_FOUND && ctl->is_dry_run))
        is_verified = verify(ctl, &attempt, &key, &known_hosts) && offer_program(ctl, &attempt);
    else
        out_error("%s%s", e.text,
                  err == ERR_NOT_FOUND ? ", or copy it from another controller" : "");
    ssh_free(attempt.ssh);
    loop_free(attempt.loop);
    file_close(&key);
    file_close(&known_hosts);
    return is_verified;
}

bool login_visit(const struct login *login, login_visit_fn *visit, void *data)
{
    struct login again = *login;
    struct attempt attempt = {.loop = loop_new(), .login = &again};
    struct buf key, known_hosts;
    struct errbuf e;
    PRE(attempt.loop != NULL);
    again.command = NULL;
    /* The host key of the login makes this file optional. */
    file_read(login->known_hosts_path, &conf_file_known_hosts, &known_hosts, &e);
    attempt.err = file_read(login->key_path, &conf_file_ssh_key, &key, &e);
    if (attempt.err == ERR_OK)
        try_login(&attempt, &key, &known_hosts);
    if (attempt.err != ERR_OK)
        out_error("%s: %s", login->node, attempt.ssh == NULL ? e.text : attempt.text);
    const struct login_session session = {attempt.loop, attempt.ssh, login->node};
    bool is_done = attempt.err == ERR_OK && visit(&session, data);
    ssh_free(attempt.ssh);
    loop_free(attempt.loop);
    file_close(&key);
    file_close(&known_hosts);
    return is_done;
}
