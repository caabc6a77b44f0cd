/* Completion of command lines, and the tables that it reads. */
#ifndef CTL_COMPLETE_H
#define CTL_COMPLETE_H

#include "orchestrator/ctl/options.h"

#include <stdio.h>

/* Print what the last of the words behind "ephorctl", which may be empty or a beginning, could be:
 * a line each, with a tab and a help behind some. ":files" and ":dirs" stand for what the shell
 * knows. Silent whatever is wrong, and quick when there is no daemon. */
int complete(struct ctl *ctl, int count, char **words);

enum help_group {
    HELP_STATE,
    HELP_PAST,
    HELP_PROBLEMS,
    HELP_ACTIONS,
    HELP_TRIALS,
    HELP_SETUP,
    HELP_TOOLS,
    HELP_GROUPS,
    HELP_UNLISTED, /* Another command does the same, and only that one is taught. */
};

struct subcommand {
    const char *name;
    enum help_group group;
    const char *summary;         /* It has to fit into its line of --help. */
    const char *synopsis, *help; /* These are wrapped when they are printed. */
    int operands_min, operands_max;
    const bool *takes; /* by enum option_id, in addition to the general options */
    int (*run)(const struct ctl *ctl);
};

/* NULL behind the last one. */
const struct subcommand *subcommand_at(size_t i);

/* Prints the help of one command, or with NULL the list of all. */
void help_print(const struct subcommand *subcommand);

/* Prints both within 80 columns. Further lines of the text begin in column `indent`. */
void help_print_wrapped(FILE *to, const char *prefix, const char *text, int indent);

/* Say that there is none of this name, and which one may be meant. Returns CTL_USAGE. */
int no_subcommand(const char *typed);

/* Returns the synopsis of a verb. NULL ends the list, and i must not go beyond that. */
const char *verb_at(const char *subcommand, size_t i);
const char *config_verb_at(size_t i);

#endif
