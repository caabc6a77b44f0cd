/* A channel: one of Ephor's constant shell programs running on a node, talked to by lines. Over an
 * SSH session, or as a child process when the node is this machine. Values never become part of
 * the program; they travel as lines. */
#ifndef ACTIONS_CHANNEL_H
#define ACTIONS_CHANNEL_H

#include "orchestrator/sys/loop/loop.h"
#include "orchestrator/sys/ssh/ssh.h"

#include <stdbool.h>
#include <string.h>

enum {
    CHANNEL_LINE_MAX = 4096,
    CHANNEL_LEASE_LINE_MAX = 1 << 20, /* Such a line names all addresses of a node. */
};

struct channel;

struct channel_ops {
    /* A whole line of its output or, over SSH, of its standard error; without its \n, cut when it
     * is longer. */
    void (*on_line)(void *data, const char *line);
    /* The program ended, or the way to it was lost. If it never began, the text has the last words
     * of the server, of the login shell or of sudo. Runs once; the channel is gone afterwards. */
    void (*on_end)(void *data, const char *text);
};

/* Names of the programs. The node's gate looks at nothing else, and knows by the number whether it
 * understands what will be said: a higher one where a program of before would not. */
#define CHANNEL_LEASE "ephor-lease-1"
#define CHANNEL_ORDER "ephor-order-1"
#define CHANNEL_READY "ephor-ready-1"
#define CHANNEL_CHECK "ephor-check-1"
#define CHANNEL_ROLL "ephor-roll-1"
#define CHANNEL_COPY "copy-ephor-node" /* Gates refuse this name. */
/* A shell ignores the comment. Gates that do not know watch.sh start the lease loop instead. */
#define CHANNEL_WATCH "ephor-watch-1 # " CHANNEL_LEASE

/* name also marks the program in the node's process list. ssh NULL: on this machine. NULL result:
 * the session is not ready, or out of memory. name, program and ops are borrowed for life. */
struct channel *channel_open(struct loop *loop, struct ssh *ssh, const char *name,
                             const char *program, const struct channel_ops *ops, void *data);

/* Does the program need no standard input on its way to an OpenSSH server? */
bool channel_fits_command(const char *program);

/* Is this line a complaint of sudo, or of a shell that does not find it? sudo also warns about
 * harmless things, so the line only explains a program that ends without an answer. */
static inline bool channel_is_from_sudo(const char *line)
{
    return strstr(line, "sudo: ") != NULL || strstr(line, "sudo-rs: ") != NULL ||
           strstr(line, "sudoers") != NULL;
}

/* Is it about "requiretty"? Older versions also mention the tty when they lack a password. */
static inline bool channel_sudo_needs_tty(const char *line)
{
    return strstr(line, " tty ") != NULL && strstr(line, "askpass") == NULL;
}

/* Returns the remedy to append to a line, or "" if that is not from sudo. */
static inline const char *channel_sudo_advice(const char *line)
{
    if (!channel_is_from_sudo(line))
        return "";
    return channel_sudo_needs_tty(line) ? "; ssh.sudo needs 'Defaults:USER !requiretty' in sudoers"
                                        : "; ssh.sudo needs NOPASSWD in sudoers";
}

/* Only a gate can have a program for checks that does not know a request. */
static inline const char *channel_explain_refusal(const char *why)
{
    return strstr(why, "it does not know what '") != why
               ? why
               : "the node's gate is too old for this request; see 'ephorctl config gate "
                 "--program'";
}

/* This remedy is short enough for TEXT_SIZE. ready.sh has a copy of it. */
#define CHANNEL_ROOT_ADVICE \
    "may not change addresses: set ssh.sudo = true, or see ephor-gate(8) for sudo with the gate"

/* Has the program begun, or does it wait for a free session on the node? */
bool channel_is_open(const struct channel *channel);
bool channel_lacks_session(const struct channel *channel); /* The node has refused it one. */

/* Send a line (without \n). False: too much is waiting. */
bool channel_send(struct channel *channel, const char *line);

/* Close it; no callbacks any more. NULL is fine. */
void channel_close(struct channel *channel);

/* The programs, from actions/scripts/. */
extern const char channel_lease_program[];
extern const char channel_start_program[]; /* It only starts ephor-node. */
extern const char channel_watch_program[];
extern const char channel_order_program[];
extern const char channel_ready_program[];
extern const char channel_check_program[];
extern const char channel_roll_program[];
extern const char channel_copy_program[];
extern const char channel_script_program[];
extern const char channel_bundle_program[];
extern const char channel_postgres_program[];

/* These are the files of etc/databases/, up to an entry without a name. */
extern const struct channel_script {
    const char *name, *text;
} channel_scripts[];
/* Each of them has this number in its line "# Revision". Raise it when nodes need new copies. */
#define CHANNEL_SCRIPTS_REVISION "2"

/* The gate of a node, with these programs in it. */
extern const char channel_gate[];

#endif
