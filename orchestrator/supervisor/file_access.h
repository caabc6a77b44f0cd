/* Whether the processes of ephord can use the files that the configuration names. Root reads the
 * configuration, but other users run its programs and read its templates and CA certificates. */
#ifndef SUPERVISOR_FILE_ACCESS_H
#define SUPERVISOR_FILE_ACCESS_H

#include "orchestrator/config/config.h"

enum file_access_time {
    FILE_ACCESS_BEFORE_START,
    FILE_ACCESS_RUNNING, /* Also tests the state directories, which only the start hands over. */
};

/* Appends a line with file, user and remedy for each file that a process may not use. Only root can
 * find that out. conf must not be settled, since that drops its checks and services. */
void file_access_check(const struct conf *conf, enum file_access_time time, struct buf *lines);

/* Returns true, with a warning in e, if plugins would have access to the log. */
bool file_access_exposes_log(const struct conf_local *local, struct errbuf *e);

#endif
