/* What the values mean to each other, after merging. */
#ifndef CONFIG_RULES_RULES_H
#define CONFIG_RULES_RULES_H

#include "orchestrator/config/schema/doc.h"

enum { INSTANCES_MAX = 1 << 18 /* checks of all targets: slots of the results table */ };

/* All rules. flags: CONF_ELSEWHERE. */
void conf_rules(struct conf_issues *issues, struct conf_doc *doc, unsigned flags);

/* Those of the checks alone (rules_check.c). */
void conf_rules_checks(struct conf_issues *issues, struct conf_doc *doc, unsigned flags);

/* Warns about disk, load and memory checks that can fail over by default, and about checks of logs
 * that would be repeated (resource_checks.c). The document must be free of errors. */
void conf_warn_resource_checks(struct conf_issues *issues, struct conf_doc *doc);

/* Likewise about checks that test the controller instead of their node (misdirected_checks.c). */
void conf_warn_misdirected_checks(struct conf_issues *issues, struct conf_doc *doc);

/* Likewise about settings of checks that have no effect (unused_settings.c). */
void conf_warn_unused_settings(struct conf_issues *issues, const struct conf_doc *doc);

/* Returns what a plugin's command line reports, such as "a full disk", or NULL if it is not a
 * well-known check of disks, load or memory. */
const char *conf_resource_condition(const char *command);

/* Is it a well-known plugin that reports each line of a log to only one of its runs? */
bool conf_reports_once(const char *command);

/* Of an http or https URL (rules_check.c). */
void conf_rules_url(struct conf_issues *issues, struct conf_value *url);

/* Those of fences, ties and what a service does (rules_recovery.c). */
void conf_rules_recovery(struct conf_issues *issues, struct conf_doc *doc, unsigned flags);

/* Those of a service's group "replication". */
void conf_rules_replication(struct conf_issues *issues, struct conf_doc *doc,
                            struct conf_value *service);

/* Those of sources (discovery.c). */
void conf_rules_discovery(struct conf_issues *issues, struct conf_doc *doc);

/* Returns the first setting of a service that needs commands on its nodes, or NULL. */
struct conf_value *conf_service_action(const struct conf_value *service);

/* Those of receivers (receivers.c). */
void conf_rules_receivers(struct conf_issues *issues, struct conf_doc *doc);

/* Those of the public page (public_page.c). */
void conf_rules_public(struct conf_issues *issues, struct conf_doc *doc);

/* Those of a check of type compare; and of its `name` among those of a service
 * (compare.c). */
void conf_rules_compare(struct conf_issues *issues, struct conf_doc *doc, struct conf_value *check);
void conf_rules_compared(struct conf_issues *issues, struct conf_doc *doc,
                         const struct conf_value *names, struct conf_value *name,
                         const struct conf_value *check);

/* The group that `name` names in the map, or NULL after telling that there is none. */
struct conf_value *conf_refer(struct conf_issues *issues, struct conf_value *name,
                              const struct conf_value *map, const char *noun);

/* Is the same text in the array before? Then tell so. */
bool conf_is_repeated(struct conf_issues *issues, const struct conf_value *array,
                      struct conf_value *name);

/* Those about files of this machine (paths.c). */
void conf_rules_files(struct conf_issues *issues, struct conf_doc *doc);

/* The program of a plugin's command as an absolute path; NULL: not found, e says why. With
 * CONF_ELSEWHERE nothing is looked at. */
const char *conf_plugin_path(const struct conf_doc *doc, const struct conf_value *command,
                             unsigned flags, struct errbuf *e);

/* The fence agent as an absolute path; likewise. */
const char *conf_fence_path(const struct conf_doc *doc, const struct conf_value *agent,
                            unsigned flags, struct errbuf *e);

/* Is this check (a scope of "checks.*") asked on the node? */
bool conf_check_is_remote_check(const struct conf_scope *check);

/* Some types have a default of their own. */
uint32_t conf_check_timeout_ms(const struct conf_scope *scope);

/* Returns false if the check has to run on the node, whose transport is "none". */
bool conf_check_fits_node(const struct conf_scope *check, const struct conf_value *node);

/* A default for all checks does not apply to those in which the setting would be an error. */
bool conf_row_takes_effect(const struct conf_scope *scope, const struct conf_row *row);

/* The settings with which a node is reached. */
struct conf_scope conf_scope_ssh(const struct conf_doc *doc, const struct conf_value *node);

/* Does it run on all members or on the active one only? Of enum Ephor__RunMode; a scope of
 * "services.*" (build_recovery.c). */
int conf_service_run(const struct conf_scope *service);

/* Does it say nothing but who its members are, its checks, VIPs and labels? Then it uses no
 * template. */
bool conf_service_is_plain(const struct conf_value *service);

/* If its lease is shorter than an election, may a longer one stand in while promises do not work?
 */
bool conf_lease_may_rely_on_promises(const struct conf_doc *doc, const struct conf_scope *vip);

/* Of enum Ephor__Transport. */
int conf_node_transport(const struct conf_doc *doc, const struct conf_value *node);

#endif
