/* From a merged and checked configuration to its two halves. */
#ifndef CONFIG_BUILDER_BUILD_H
#define CONFIG_BUILDER_BUILD_H

#include "orchestrator/config/config.h"
#include "orchestrator/config/schema/doc.h"

struct conf {
    struct arena arena;
    struct conf_doc doc;
    unsigned flags; /* CONF_ELSEWHERE */
    struct conf_local local;
    Ephor__Policy *policy; /* in the arena, or `settled` */
    Ephor__Policy *settled;
    Ephor__Action *no_action;    /* that of all who have none; NULL: nobody has asked for it */
    struct shared_bytes *packed; /* the policy */
    ProtobufCBinaryData files;   /* on the heap; see conf_files */
};

/* There must be no errors before. The policy, with every check of every target, and packed; tells
 * an error if it is too large. */
void conf_build_policy(struct conf_issues *issues, struct conf *conf);

/* The quorum's two numbers, by profile or as set. */
void conf_timing(const struct conf_doc *doc, uint32_t *election_ms, uint32_t *heartbeat_ms);

/* What the policy says of recoveries as a whole, and its fences. Called by conf_build_policy. */
void conf_build_recovery(struct conf *conf, Ephor__Policy *policy);

/* The texts of an array that has a default. */
char **conf_build_texts(struct conf *conf, const struct conf_scope *scope, const char *name,
                        size_t *count);

/* The replicated services, when all services are there. */
void conf_build_replications(struct conf *conf, Ephor__Policy *policy);

/* The receivers of notifications, once all objects exist (receivers.c). */
void conf_build_receivers(struct conf *conf, Ephor__Policy *policy);

/* The public page (public_page.c). */
void conf_build_logo(struct conf *conf, struct conf_issues *issues);
void conf_build_public(struct conf *conf, Ephor__Policy *policy);

/* What a service does when it moves, and its ties; from may be NULL: one that says nothing. */
void conf_build_steps(struct conf *conf, const struct conf_value *from, Ephor__Service *service);

/* Point the comparisons of a service, whose checks begin at `first`, to what they compare
 * (compare.c). */
void conf_build_compare(Ephor__Policy *policy, size_t first, uint32_t members);

/* What a node is asked by a check of kind NODE_FIGURE, whose params are there. */
void conf_build_figure(struct arena *arena, const struct conf_scope *scope, Ephor__Check *check);

/* Returns the labels of a node as "name=value", sorted so that their order in the file does not
 * matter. */
char **conf_build_labels(struct conf *conf, const struct conf_value *node, size_t *count);

/* A VIP, without the service that it belongs to. */
Ephor__Vip *conf_build_vip(struct conf *conf, const struct conf_value *from);

/* A command with its timeout, of the rows that begin with `prefix`; from may be NULL: none. */
Ephor__Action *conf_build_action(struct conf *conf, const char *prefix, struct conf_value *from);

/* The hours that a receiver or check says. */
Ephor__Hours **conf_build_hours(struct arena *arena, const struct conf_scope *scope, size_t *count);

/* What the resource agent of this service (an entry of the file) is asked by a check. */
void conf_build_agent(struct conf *conf, const struct conf_value *service, Ephor__Check *check);

/* Returns false if the source is too large. */
bool conf_build_source(struct conf *conf, Ephor__Policy *policy);

/* Copies the settings whose rows have a FIELD into the message. `group` is their group or map at
 * the top of the file. */
void conf_build_fields(const struct conf_scope *scope, const char *group, void *message);

/* The local half. */
void conf_build_local(struct conf_issues *issues, struct conf *conf);

/* Warns if this machine surely cannot run as many plugins as the policy wants. */
void conf_judge_capacity(struct conf_issues *issues, struct conf *conf);

#endif
