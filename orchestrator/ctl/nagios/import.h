/* Nagios' object configuration as a configuration of Ephor: text in, text out. No file is read and
 * nothing is looked up here; that is done by "ephorctl import nagios" (import.c).
 *
 *   nagios_read          text to definitions                     read.c
 *   nagios_inherit       templates                               inherit.c
 *   nagios_assign        groups: which service on which host     assign.c
 *   nagios_match_next    lists of names                          match.c
 *   nagios_find_parents                                          parents.c
 *   nagios_select        services of a dependency or escalation  select.c
 *   nagios_find_hangs    services that depend on others          dependencies.c
 *   nagios_command       macros and words of a command           command.c
 *   nagios_find_recipients, nagios_put_recipients
 *                        who is notified about what              recipients.c
 *   nagios_put_receivers contacts                                contacts.c
 *   nagios_hours         time periods                            period.c
 *   nagios_check         intervals, and passive checks           check.c
 *   nagios_write         all of that, and the result             write.c
 *
 * icinga.h is a second source of definitions.
 *
 * What is left out or changed becomes a note; the same note is kept once, and counted. */
#ifndef CTL_NAGIOS_IMPORT_H
#define CTL_NAGIOS_IMPORT_H

#include "orchestrator/base/buf.h"
#include "orchestrator/config/syntax/value.h"
#include "orchestrator/core/limits.h"

#include <regex.h>
#include <stdbool.h>
#include <stdint.h>

enum {
    NAGIOS_USERS_MAX = 256, /* $USER1$ to $USER256$ */
    NAGIOS_ARGS_MAX = 32,
    NAGIOS_NAME_SIZE = 256,
    NAGIOS_CONTACTS_MAX = 32, /* Each has a bit, and a label of the objects. */
    NAGIOS_DEFINITIONS_MAX = 200000,
    NAGIOS_VALUE_MAX = 65536, /* bytes, after all that it inherits */
    NAGIOS_NOTES_MAX = 1000,  /* different ones */
    NAGIOS_OUTPUT_MAX = 64 << 20,
};

/* In a list, this precedes each name that may contain commas and blanks. */
#define NAGIOS_LITERAL "\037"

/* A note that begins with this makes the import fail, unless it is forced. */
#define NAGIOS_MISSING "missing: "

/* Keys in the order in which they came, found by name. */
struct nagios_entry {
    const char *key;
    void *value; /* NULL until it is set */
    uint32_t count;
    struct nagios_entry *next;
};

struct nagios_map {
    void *root;
    struct nagios_entry *first, *last;
    uint32_t count;
};

enum nagios_type {
    NAGIOS_COMMAND,
    NAGIOS_HOST,
    NAGIOS_HOSTGROUP,
    NAGIOS_CONTACT,
    NAGIOS_CONTACTGROUP,
    NAGIOS_TIMEPERIOD,
    NAGIOS_SERVICEGROUP,
    NAGIOS_SERVICE, /* this one and those behind it have no names */
    NAGIOS_HOSTDEPENDENCY,
    NAGIOS_SERVICEDEPENDENCY,
    NAGIOS_HOSTESCALATION,
    NAGIOS_SERVICEESCALATION,
    NAGIOS_TYPES,
    NAGIOS_NONE = NAGIOS_TYPES, /* not imported */
};

extern const char *const nagios_type_names[NAGIOS_TYPES]; /* as "define" has them */

struct nagios_place {
    const char *file;
    uint32_t line;
};

struct nagios_setting {
    const char *name, *value;
    bool is_literal; /* "null" and "+" have no special meaning. */
    struct nagios_setting *next;
};

struct nagios_definition {
    struct nagios_place place;
    enum nagios_type type;
    struct nagios_setting *first;
    const char *name;     /* as a template; NULL: it is none */
    bool is_abstract;     /* register 0 */
    bool lacks_check;     /* Its check cannot be imported, and a note says why. */
    double timeout_s;     /* Unless it is 0, this replaces the global timeout. */
    uint8_t phase;        /* of what is worked out when it is needed: 0, 1 at it, 2 done */
    uint32_t order;       /* of a host: among the hosts; likewise of others with names */
    const char *slug;     /* of a host: the name of its node */
    const char *address;  /* likewise, as ephor.conf(5) takes it ... */
    bool has_own_address; /* ... and what commands get is another one */
    uint8_t *marks;       /* of a host group: by the order of hosts, which are in it */
    struct nagios_assignment *services; /* of a host: the first one */
    struct nagios_definition *last;     /* of a host group: a host, see assign.c */
    bool has_bits;                      /* the next one is worked out */
    uint32_t bits;                /* of contacts that it names, that are in it, or its own bit */
    bool has_escalated;           /* the next one is worked out */
    uint32_t escalated;           /* likewise, by escalations */
    bool has_hours;               /* of a time period: the next one is worked out */
    const char *hours;            /* as ephor.conf(5) has them; "": always, NULL: never */
    struct nagios_member *joined; /* of a contact group: contacts that name it */
    struct nagios_definition *parents[PARENTS_MAX]; /* of a host, that have nodes; NULL ends */
    struct nagios_definition *next;
};

/* A contact that is in a group, or a group that a service is in. */
struct nagios_member {
    struct nagios_definition *is;
    struct nagios_member *next;
};

/* A service on one host. */
struct nagios_assignment {
    struct nagios_definition *service, *host;
    uint8_t rank;                 /* of how the service names the host: the highest one counts */
    const char *check, *slug;     /* names of what becomes of it; NULL: it is left out */
    struct nagios_member *groups; /* that name it */
    uint32_t escalated;           /* bits of contacts */
    struct nagios_assignment *inhibited_by[DEPENDENCIES_MAX]; /* NULL ends */
    uint32_t round;                                           /* the last one that came here */
    uint32_t order;
    struct nagios_assignment *next, *next_on_host;
};

/* A contact that is notified, at once or by escalations. */
struct nagios_recipient {
    struct nagios_definition *contact;
    uint32_t count;     /* hosts and services */
    const char *label;  /* that they have; NULL: all of them */
    const char *hours;  /* of their notification_period, as ephor.conf(5) has them */
    double repeat_s;    /* the shortest notification_interval; 0: no reminders */
    double after_s;     /* how long a problem has lasted then */
    bool is_escalated;  /* by escalations */
    bool has_intervals; /* of the objects differ ... */
    bool has_hours;     /* ... likewise */
    bool has_delays;    /* ... likewise, of the escalations */
};

struct nagios {
    struct arena arena;
    bool is_icinga;     /* The definitions come from Icinga 2, whose names are never patterns. */
    bool is_incomplete; /* Checks, or parts of them, are missing. */
    const char *users[NAGIOS_USERS_MAX + 1]; /* $USERn$; NULL: not set */
    double interval_length_s;
    const char *date_format;            /* of $SHORTDATETIME$, for date(1) in a shell */
    bool has_regexps, has_only_regexps; /* use_regexp_matching, use_true_regexp_matching */
    uint32_t service_timeout_s, host_timeout_s;
    struct nagios_map files; /* that are to be read, too: what cfg_file and so on name; the value is
                                the text that names it */
    struct nagios_map hints; /* notes of less weight */
    struct nagios_map notes; /* the value is the place of the first one */
    struct nagios_definition *first[NAGIOS_TYPES], *last[NAGIOS_TYPES];
    uint32_t definition_count;
    struct nagios_map templates; /* "type name" */
    struct nagios_map by_name[NAGIOS_TYPES];
    struct nagios_assignment *first_assignment, *last_assignment;
    struct nagios_map assignments;                           /* "host\nservice" */
    uint32_t round;                                          /* of looking for circles */
    struct nagios_recipient recipients[NAGIOS_CONTACTS_MAX]; /* bit n is the one of recipients[n] */
    uint32_t recipient_count;
    uint32_t hosts_bits, services_bits;  /* those who are notified about hosts, about services */
    uint32_t object_count;               /* hosts and services */
    struct nagios_map labels, receivers; /* names that are taken */
    struct nagios_map groups;            /* the value is the label of what is in it */
    uint32_t written[3];                 /* nodes, checks, services */
    /* The absolute path of a program; NULL: there is none. Not set: every one is there. */
    const char *(*find_program)(struct nagios *nagios, const char *program);
    /* Does it need more privileges than a plugin has? Not set: none does. */
    bool (*needs_privileges)(const char *program);
};

void nagios_init(struct nagios *nagios);
void nagios_close(struct nagios *nagios);

/* Take up a file of any kind: objects, nagios.cfg, resource.cfg. name is for notes; both are
 * copied. */
void nagios_read(struct nagios *nagios, const char *name, const char *text, size_t size);

/* Work everything out and write the configuration, with the notes as comments at its end. Once. */
void nagios_write(struct nagios *nagios, struct buf *out);

/* The notes, a line each, behind prefix. */
void nagios_write_notes(const struct nagios *nagios, const char *prefix, struct buf *out);

/* What somebody reads first; the rest is only counted. */
void nagios_write_summary(const struct nagios *nagios, struct buf *out);

/* ---- between the files above */

/* Appends a definition without settings. */
struct nagios_definition *nagios_define(struct nagios *nagios, enum nagios_type type,
                                        const struct nagios_place *at);

/* Copies the name and the value. Hosts and services can thus have settings that Nagios lacks: their
 * own command_line, an environment (a command line that precedes it), and via_ssh. */
void nagios_set_literal(struct nagios *nagios, struct nagios_definition *definition,
                        const char *name, const char *value);

/* Returns the command_line of the named command, else that of the host or service, or NULL. */
const char *nagios_command_line(const struct nagios *nagios, const struct nagios_definition *of,
                                const char *command);

/* Copies any text as one printable line. */
void nagios_copy_line(char *line, size_t size, const char *text);

/* Returns the label that the members of a group have. */
const char *nagios_group_label(struct nagios *nagios, const char *group);

/* The entry of that key, new or not; the key is copied. */
struct nagios_entry *nagios_add(struct nagios *nagios, struct nagios_map *map, const char *key);
struct nagios_entry *nagios_find(const struct nagios_map *map, const char *key); /* or NULL */

/* What is in it belongs to the arena, and stays. */
void nagios_map_close(struct nagios_map *map);

/* Something is not as it was; "left out: ..." comes first. at: where; may be NULL. */
void nagios_note(struct nagios *nagios, const struct nagios_place *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same of what makes no difference as a rule. */
void nagios_hint(struct nagios *nagios, const struct nagios_place *at, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Is the setting needed? Notes what it means that it is not. */
bool nagios_wants(struct nagios *nagios, enum nagios_type type, const struct nagios_place *at,
                  const char *name, const char *value);

/* The value as it is after inheritance, or NULL. */
const char *nagios_get(const struct nagios_definition *definition, const char *name);

/* Has it a value, or "null", which stands for none? */
bool nagios_is_set(const struct nagios_definition *definition, const char *name);

/* A number as Nagios reads it: what is behind the digits, such as a comment, does not count. */
int nagios_number(const char *text);

/* Is a setting of 0 and 1 on? usual: if it is not set. */
bool nagios_is_on(const struct nagios_definition *definition, const char *name, bool usual);

/* The next name of a list with commas, without blanks around; false: there is none. */
bool nagios_next_name(const char **list, char *name, size_t size);

/* A name of a list: itself, "*" for all, or a regular expression. is_regexp: it is one whatever it
 * looks like. */
struct nagios_pattern {
    const char *name;
    bool is_all, is_regexp;
    regex_t regexp;
};
void nagios_pattern_open(struct nagios *nagios, const struct nagios_place *at, const char *name,
                         bool is_regexp, struct nagios_pattern *pattern);
bool nagios_pattern_matches(const struct nagios_pattern *pattern, const char *text);
void nagios_pattern_close(struct nagios_pattern *pattern);

/* The definitions that a list names, until there is NULL. What names none is noted. */
struct nagios_match {
    enum nagios_type type;
    const struct nagios_definition *at; /* has the list */
    const char *list;
    bool is_out; /* the last one was named as "!x": all but x */
    /* inside */
    bool has_any;
    char name[NAGIOS_NAME_SIZE];
    struct nagios_pattern pattern;
    const struct nagios_entry *next;
};
struct nagios_definition *nagios_match_next(struct nagios *nagios, struct nagios_match *match);

/* A name of ephor.conf(5) that nothing in the map has: "PING", then "PING-2". */
const char *nagios_take_name(struct nagios *nagios, struct nagios_map *taken, const char *text);

void nagios_inherit(struct nagios *nagios);
void nagios_assign(struct nagios *nagios);

/* Mark the hosts of both lists, by their order; all others get 0. at: who names them. */
void nagios_mark(struct nagios *nagios, const struct nagios_definition *at, const char *hosts,
                 const char *groups, uint8_t *marks);

/* Lists of a definition, each NULL if it has none. */
struct nagios_names {
    const char *hosts, *hostgroups, *servicegroups, *services;
};

/* Mark the services that `at` applies to with 1, by their order, and all others with 0. hosts: for
 * marks of hosts, which are overwritten. */
void nagios_select(struct nagios *nagios, const struct nagios_definition *at,
                   const struct nagios_names *names, uint8_t *hosts, uint8_t *marks);

/* Add the services of a list, on marked hosts: 1, and 2 for those that it excludes. */
void nagios_mark_services(struct nagios *nagios, const struct nagios_definition *at,
                          const char *list, const uint8_t *hosts, uint8_t *marks);

/* On which others each service depends: no circles, and no more than Ephor takes. */
void nagios_find_hangs(struct nagios *nagios);

/* The parents of all hosts that have a slug: no circles, and no more than Ephor takes. */
void nagios_find_parents(struct nagios *nagios);

/* The command of a check for ephor.conf(5), with what it needs to run, appended to out. service:
 * NULL for the check of a host. False: it cannot be, and there is a note why. */
bool nagios_command(struct nagios *nagios, const struct nagios_definition *host,
                    const struct nagios_definition *service, struct buf *out);

/* Who is notified about what: before labels and receivers are written. */
void nagios_find_recipients(struct nagios *nagios);

/* Labels by which receivers find a host, or a service on it (NULL: none); how many. */
uint32_t nagios_put_recipients(struct nagios *nagios, struct nagios_definition *host,
                               const struct nagios_assignment *service, struct buf *labels);

/* Is one of the options, letters or words that begin with them, among the letters? 'a' is all of
 * them, 'n' takes back those before it. */
bool nagios_has_option(const char *options, const char *letters);

/* Is the contact notified about services? */
bool nagios_wants_services(const struct nagios_definition *contact);

void nagios_put_receivers(struct nagios *nagios, struct buf *out);

/* A time period as the hours of a receiver or check; "" for all of the time. NULL: it has none. */
const char *nagios_hours(struct nagios *nagios, const char *period);

/* The words of a notification command; its macros stay for Ephor. False: likewise. */
bool nagios_notice_command(struct nagios *nagios, const struct nagios_definition *contact,
                           const char *command, struct buf *out);

enum nagios_way { NAGIOS_WAY_ASKED, NAGIOS_WAY_TOLD, NAGIOS_WAY_NONE };

/* Is a host or service asked, only told of (a passive check), or neither? */
enum nagios_way nagios_way(struct nagios *nagios, const struct nagios_definition *of);

/* The settings of its check, appended to out; likewise. */
bool nagios_check(struct nagios *nagios, const struct nagios_definition *host,
                  const struct nagios_definition *service, struct buf *out);

/* When a service is said to flap: checks of a Nagios are minutes apart. */
void nagios_put_flaps(const struct nagios *nagios, const struct nagios_definition *service,
                      struct buf *out);

#endif
