/* The types of sources. A new one needs its file, a row here, its settings in the schema, and a
 * section in doc/discovery.md. */
#ifndef DISCOVERY_TYPES_H
#define DISCOVERY_TYPES_H

#include "orchestrator/discovery/reading.h"

#define SOURCE_TYPE_LIST(X) X(file) X(http) X(dns) X(consul) X(kubernetes) X(command)

/* Adds all targets, or fails: a part of a list must never pass for the whole. */
typedef int source_read_fn(struct reading *reading, struct errbuf *e);

#define SOURCE_TYPE_DECLARE(name) source_read_fn source_read_##name;
SOURCE_TYPE_LIST(SOURCE_TYPE_DECLARE)
#undef SOURCE_TYPE_DECLARE

/* ---- Their parsers, which do no I/O. A NUL must follow the bytes. */

int target_groups_parse(struct targets *targets, const char *text, size_t size, struct errbuf *e);
int target_groups_parse_yaml(struct targets *targets, const char *text, size_t size,
                             struct errbuf *e);
int consul_parse(struct targets *targets, const char *text, size_t size, struct errbuf *e);

/* Replaces `next` with the token of the next page, which is empty after the last one. */
int kubernetes_parse(struct targets *targets, const char *text, size_t size, struct buf *next,
                     struct errbuf *e);

/* Follows the last page, because the slices of a service may be on several. */
void kubernetes_join_slices(struct targets *targets);

/* The records become targets, or addresses of `target` if that is not NULL. */
int dns_records_parse(struct targets *targets, struct target *target, const uint8_t *bytes,
                      size_t size, struct errbuf *e);

#endif
