/* The source of a policy is what the operator wrote, after includes, templates and `defaults`:
 * nodes with their labels, each check once, and services with their selectors. Views and
 * comparisons read it, while decisions read only its expansion (doc/decisions/state.md).
 *
 * It is compressed text with a line for each object: its path, and then a tab and NAME=VALUE for
 * each setting that differs from its default. Values have the syntax of the file. The names
 * "#members" and "#checks" list what selectors have added.
 *
 *     nodes.n1 <tab> labels.os="linux" <tab> address="10.0.0.1" <tab> ssh.port=2222 */
#ifndef MACHINE_POLICY_POLICY_SOURCE_H
#define MACHINE_POLICY_POLICY_SOURCE_H

#include "orchestrator/base/buf.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { RULES_SOURCE = 16, SOURCE_MAX = 256 << 20, SOURCE_PATH_SIZE = 128 };

/* These are the groups of the file that belong to the policy, in the order of the source. The first
 * one is "", the top of the file, and a NULL follows the last one. */
extern const char *const source_groups[];

/* Each tab and line end of the text is replaced by a NUL. */
struct source_object {
    const char *path; /* "services.web", "recovery" or "" */
    const char *end;
};

struct source_setting {
    char name[SOURCE_PATH_SIZE];
    const char *value;
};

struct policy_source {
    char *text;
    struct source_object *objects; /* One without a path follows the last. */
    size_t count;
};

/* It is called once for each object, in their order. */
struct source_filter {
    bool (*wants)(void *data, const char *name);
    void *data;
};

/* A damaged source has no objects. The filter may be NULL. */
void source_open(struct policy_source *source, const ProtobufCBinaryData *compressed,
                 const struct source_filter *filter);
/* Takes the text. */
void source_open_text(struct policy_source *source, char *text, const struct source_filter *filter);
void source_close(struct policy_source *source);

/* Returns "web" for "services.web", and "recovery" for "recovery". */
const char *source_object_name(const struct source_object *object);

/* Moves to the next setting, beginning with one whose value is NULL. Returns false at the end. */
bool source_next_setting(const struct source_object *object, struct source_setting *setting);

/* Returns NULL if the setting has its default. */
const char *source_find_setting(const struct source_object *object, const char *name);

/* Gives the configured nodes their labels if a provider will need them. They are not part of the
 * expansion, which has to stay the same as with earlier versions. The policy owns its memory. */
void source_label_nodes(const ProtobufCBinaryData *compressed, Ephor__Policy *policy);

#endif
