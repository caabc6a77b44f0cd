/* The first login to a node, made with the same code as that of ephord: the operator confirms the
 * host key, and learns what is missing if the login fails. */
#ifndef CTL_SETUP_LOGIN_H
#define CTL_SETUP_LOGIN_H

#include "orchestrator/ctl/ctl.h"

#include <limits.h>

enum { LOGIN_HOST_KEY_SIZE = 4096, LOGIN_OUTPUT_SIZE = 512 };

struct login {
    char node[NAME_SIZE];
    char host[256];
    uint16_t port; /* 0: not given */
    char user[64]; /* "": not given */
    bool uses_sudo;
    bool is_sudo_optional; /* uses_sudo is cleared if sudo does not work */
    bool may_hold;         /* addresses, so that ephor-node is worth a question */
    bool was_asked;        /* The operator has answered a question, so this is not a script. */
    bool works;            /* A dry run goes on without that. */
    const char *key_path, *known_hosts_path;
    const char *jump;                   /* NULL or "": none */
    char host_key[LOGIN_HOST_KEY_SIZE]; /* that of the configuration, then the confirmed one */
    const char *command;                /* to run there; NULL: none */
    char output[LOGIN_OUTPUT_SIZE];     /* of the command */
};

/* Fill in node, host and port from a name and "HOST", "HOST:PORT" or "[V6]:PORT", and the user if
 * "USER@" precedes that. False: the error was printed. */
bool login_parse(struct login *login, const char *name, const char *address);
bool login_set_user(struct login *login, const char *user); /* likewise; NULL changes nothing */

/* Also copies ephor-node, if an option or the operator says so. False: the reason was printed. With
 * --dry-run nothing is asked, and only the host key is needed. */
bool login_verify(const struct ctl *ctl, struct login *login);

struct login_session {
    struct loop *loop;
    struct ssh *ssh;
    const char *node;
};
typedef bool login_visit_fn(const struct login_session *session, void *data);

/* Logs in to a node whose host key is known, and returns the result of `visit`. If the login fails,
 * it prints the reason. */
bool login_visit(const struct login *login, login_visit_fn *visit, void *data);

#endif
