/* ephorctl roll: ask_roll.c starts and changes a roll, show_roll.c prints it. */
#ifndef CTL_COMMANDS_ROLL_H
#define CTL_COMMANDS_ROLL_H

#include "orchestrator/ctl/ctl.h"

int show_roll(const struct ctl *ctl);

/* Prints each change until the roll has ended or stopped. */
int follow_roll(const struct ctl *ctl);

/* CTL_REFUSED: it would not be started. */
int print_roll_preview(const struct ctl *ctl, const json_t *preview);

/* One line of the status; nothing for null. */
void print_roll_line(const json_t *roll);

#endif
