/* What runs on the nodes, and who judges it. The rest of the simulator knows only the protocols.
 * The staged scenarios have one model, and tests/generated/ has another. */
#ifndef TESTS_SIM_WHOLE_MODEL_H
#define TESTS_SIM_WHOLE_MODEL_H

#include "checks/check_ops.h"
#include "tests/sim/whole.h"

enum { WHOLE_COMMAND_WORDS = 8 };

struct whole_command { /* of order.sh */
    struct whole_node *node;
    struct channel *channel;
    uint32_t lines;
    uint64_t epoch, order;
    char boot[BOOT_SIZE];
    const char *words[WHOLE_COMMAND_WORDS]; /* These are the arguments, and then the parameters. */
    int32_t word_count;
    int32_t service;
    int64_t ready_cs, until_cs;
    bool overlaps; /* EPHOR_ORDER_OVERLAPS */
    bool is_repair;
    bool hangs; /* until its timeout, before or after it has had its effect */
    bool ends_role, has_watchdog;
    int64_t grace_ms; /* It arms the node, unless this is 0. */
};

struct whole_inquiry { /* of ready.sh or check.sh */
    long number;       /* of the check whose words come next */
    long words_left;
    int32_t service; /* that those words name */
    int32_t foreign; /* an address that is there, plus 1 */
    int definition;
    bool is_monitor;
};

struct whole_model {
    /* These return how long a command takes, its exit status, and the answer to "arm". */
    int64_t (*begin_command)(struct whole_command *command);
    int (*end_command)(struct whole_command *command);
    const char *(*arm)(const struct whole_command *command);
    bool (*has_role_expired)(const struct whole_node *node, int32_t service);
    void (*note_lease_line)(struct whole_node *node, const char *line); /* It was carried out. */
    bool (*needs_readiness)(const struct whole *whole);
    void (*read_check_line)(struct whole_node *node, struct channel *channel,
                            struct whole_inquiry *inquiry, const char *line);
    void (*observe)(struct whole_controller *controller, const Ephor__Check *check,
                    struct observation *o);
    /* Begins a fence agent or a hook, and returns how long it takes. */
    int64_t (*run_program)(struct whole_controller *controller, const struct pending_order *pending,
                           Ephor__Result *result);
    void (*note_row)(struct whole_controller *controller, const struct journal_row *row);
    void (*check_now)(struct whole *whole); /* after every event */
};

/* ---- whole_command.c */

struct whole_command *whole_command_begin(struct whole_node *node, struct channel *channel);
void whole_command_line(struct whole_command *command, const char *line);

/* ---- whole_staged.c */

extern const struct whole_model whole_staged_model;

#endif
