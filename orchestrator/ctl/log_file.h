/* The log, read from its file: for what looks into the past by the rules themselves. */
#ifndef CTL_LOG_FILE_H
#define CTL_LOG_FILE_H

#include "orchestrator/consensus/store/store_reader.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/machine.h"

/* Open the log that --log, or else --state-dir, names. machine (new) becomes what its snapshot
 * says, if it begins with one. The reader is the caller's to close, also after an error. */
int log_file_open(const struct ctl *ctl, struct store_reader **reader, struct machine *machine,
                  struct errbuf *e);

/* Apply what was written until then. */
int log_file_replay(struct store_reader *reader, struct machine *machine, int64_t wall_ms,
                    struct errbuf *e);

#endif
