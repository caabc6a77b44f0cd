/* The checks of a source are expanded before its nodes are known. Blanks mark the places of what
 * differs between them, so that the state machine needs to know nothing about macros. */
#ifndef MACHINE_DISCOVERY_BLANKS_H
#define MACHINE_DISCOVERY_BLANKS_H

#include "orchestrator/base/buf.h"
#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

/* A label is BLANK("name=fallback"). */
#define BLANK_BEGIN "\x1f\x1e{"
#define BLANK(name) BLANK_BEGIN name "}"
#define BLANK_NODE BLANK(":node")
#define BLANK_ADDRESS BLANK(":address")
#define BLANK_URL_HOST BLANK(":host")

enum { BLANK_PORT_IF_ANY = 1 << 16, BLANK_PORT }; /* These are values of Check.port. */

struct instance {
    const Ephor__Source *source;
    Ephor__Target target;
};

/* Returns its labels one by one as "name=value", beginning with `at` = 0, and then NULL. Those of
 * the configuration override those of the source. */
char *instance_next_label(const struct instance *instance, size_t *at);

/* Without selectors, every instance matches. */
bool instance_matches(const struct instance *instance, char *const *selectors, size_t count);

/* Appends the text with its blanks filled in, unless `out` is NULL. Returns false, and the name of
 * the label, if one is missing or unusable. */
bool blanks_fill(const char *text, const struct instance *instance, struct buf *out,
                 char missing[NAME_SIZE]);

/* Returns the texts of a check that may have blanks, one by one, and then NULL. */
char **blanks_place(Ephor__Check *check, size_t i);

#endif
