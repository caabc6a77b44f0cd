/* An external command of Nagios or Icinga: "[TIME] NAME;FIELD;...". Results of checks are read by
 * status/passive/passive_lines.h instead. Pure. */
#ifndef STATUS_NAGIOS_EXTERNAL_COMMAND_H
#define STATUS_NAGIOS_EXTERNAL_COMMAND_H

#include "orchestrator/base/err.h"

#include <stdint.h>

enum external_verb {
    EXTERNAL_DOWNTIME,
    EXTERNAL_END_DOWNTIME,
    EXTERNAL_DISABLE, /* notifications */
    EXTERNAL_ENABLE,
    EXTERNAL_ACKNOWLEDGE,
    EXTERNAL_END_ACKNOWLEDGEMENT,
    EXTERNAL_RECHECK,
};

/* A command affects these parts of its hosts. The silence of a node covers its services, too. */
enum { EXTERNAL_NODE = 1, EXTERNAL_HOST_CHECKS = 2, EXTERNAL_SERVICES = 4 };

struct external_command {
    enum external_verb verb;
    unsigned parts;
    const char *host_group, *service_group, *host, *service; /* "" selects all. */
    const char *author, *comment;
    int64_t start_s, end_s; /* They are 0 if the command has none. */
};

/* Splits the line, into which the command then points. */
int external_command_parse(char *line, struct external_command *command, struct errbuf *e);

#endif
