/* The labels of nodes and services, for searching and selecting, and the notes of objects. */
#ifndef MACHINE_POLICY_LABELS_H
#define MACHINE_POLICY_LABELS_H

#include "orchestrator/base/selector.h"
#include "orchestrator/machine/notifications.h"

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>

enum { RULES_NAMES = 18 };

enum labelled { LABELLED_NODE, LABELLED_SERVICE };

struct label_index { /* all zero: there are none */
    char *text;
    char **lines; /* in text, sorted */
    size_t count;
    bool has_labels;
    bool ignores_names; /* as selectors do before RULES_NAMES; set it after loading */
};

/* Replaces all by those in the source of a policy. */
void labels_load(struct label_index *labels, const ProtobufCBinaryData *compressed);
/* The same, with the labels of the discovered nodes of a policy. */
void labels_load_policy(struct label_index *labels, const ProtobufCBinaryData *compressed,
                        const Ephor__Policy *policy);
void labels_close(struct label_index *labels);

/* "os=linux db=true"; "": it has none. */
const char *labels_of(const struct label_index *labels, enum labelled kind, const char *name);

/* Returns the alias of an object in the group "services" or "checks", or "". */
const char *labels_find_alias(const struct label_index *labels, const char *group,
                              const char *name);

bool labels_match(const struct label_index *labels, enum labelled kind, const char *name,
                  const struct selector *selector);

/* Does the selector match the service or the node? Each may be NONE. */
bool labels_match_either(const struct label_index *labels, const struct core *core, int32_t service,
                         int32_t node, const struct selector *selector);

struct notes {
    const char *description, *runbook; /* borrowed; "": there is none */
};

/* Each note is that of the check, or else of the service, or without a service that of the node.
 * `check` is the one that reports a problem of the object, or NONE. */
struct notes labels_find_notes(const struct label_index *labels, const struct core *core,
                               const struct object *object, int32_t check);

#endif
