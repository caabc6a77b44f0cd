/* What ephorctl setup is to guard: from its options or from questions, and as a configuration. */
#ifndef CTL_SETUP_PLAN_H
#define CTL_SETUP_PLAN_H

#include "orchestrator/ctl/setup/login.h"
#include "orchestrator/ctl/setup/reach.h"

enum { ANSWER_SIZE = 1024, PLAN_CONTROLLERS_MAX = 9, PLAN_MEMBERS_MAX = 16, PLAN_NODES_MAX = 1000 };
enum { PLAN_POSTGRES_PORT = 5432 };

struct plan {
    bool only_monitors;
    bool observes;                                    /* Another program manages the address. */
    char mail[ANSWER_SIZE], mail_server[ANSWER_SIZE]; /* "": none */
    char service[ANSWER_SIZE];
    struct login nodes[PLAN_NODES_MAX]; /* the preferred one first */
    int node_count;
    bool is_unnamed[PLAN_NODES_MAX]; /* The name of that node was made of its address. */
    struct plan_url {
        char name[NAME_SIZE], url[ANSWER_SIZE];
    } urls[PLAN_NODES_MAX];
    int url_count;
    char vip[ANSWER_SIZE];       /* "": none */
    char interface[ANSWER_SIZE]; /* "": the nodes are asked */
    char check[ANSWER_SIZE];     /* a URL with $ADDRESS$, a port, or "postgres" */
    char restart[ANSWER_SIZE];   /* "": it is only moved */
    enum reach reach;
    struct {
        bool is_wanted; /* It replaces the check and the restart. */
        int port;       /* With 0, the nodes are asked. */
        int primary;    /* This is an index into the nodes. */
        int synchronous;
        bool has_check_rule; /* pg_hba.conf asks the checks for a password. */
    } postgres;
    struct plan_controller {
        char name[ANSWER_SIZE], address[ANSWER_SIZE];
    } controllers[PLAN_CONTROLLERS_MAX]; /* this one first; none: it runs alone */
    int controller_count;
    char gateway[ANSWER_SIZE]; /* the tie-breaker of two controllers; "": none */
};

/* Returns true unless options name the nodes. */
bool plan_needs_questions(const struct ctl *ctl);

/* Is the operand a bundle? With --monitor, operands are URLs and hosts. */
bool plan_has_bundle(const struct ctl *ctl);

/* False: the error was printed. */
bool plan_read(const struct ctl *ctl, bool asks, struct plan *plan);
bool plan_read_controllers(const struct ctl *ctl, bool may_ask, struct plan *plan);

/* From what the nodes printed for plan_interface_command. False: the error was printed. */
const char *plan_interface_command(const struct plan *plan, char command[ANSWER_SIZE]);
bool plan_find_interface(struct plan *plan);

/* The text of ephor.conf; its head alone is enough for an observer. */
void plan_write_head(const struct ctl *ctl, const char *name, struct buf *out);
void plan_write(const struct ctl *ctl, const struct plan *plan, struct buf *out);

/* Returns the URL as the setting has it, where a single '$' would begin a macro. */
const char *plan_url_setting(const struct plan_url *url, char text[2 * ANSWER_SIZE]);

#endif
