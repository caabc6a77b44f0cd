/* How clients reach the service that ephorctl setup describes; doc/addresses.md compares the ways.
 */
#ifndef CTL_SETUP_REACH_H
#define CTL_SETUP_REACH_H

#include "orchestrator/base/buf.h"
#include "orchestrator/core/limits.h"

struct plan;

enum reach { REACH_LAN, REACH_BGP, REACH_BALANCER, REACH_PROVIDER, REACH_DNS, REACHES };

/* Prints the choices, and returns the question. */
const char *reach_explain(void);
/* Takes the answer. After false, the error was printed. */
bool reach_set(struct plan *plan, const char *text);
const char *reach_address_question(const struct plan *plan);
/* Writes the address or name in its usual form. After false, the error was printed. */
bool reach_read_address(const struct plan *plan, const char *text, char address[ADDRESS_SIZE]);

/* Returns true if clients connect to the nodes' own addresses, whose ports are then guarded. */
bool reach_guards_ports(const struct plan *plan);
/* The nodes then run this, which prints both ends of the connection. */
#define REACH_PEERS_COMMAND "echo $SSH_CONNECTION"

/* Writes the settings of the VIP that follow its interface. */
void reach_write_settings(const struct plan *plan, struct buf *out);
/* Prints what the operator has to set up outside Ephor. */
void reach_print_steps(const struct plan *plan);

#endif
