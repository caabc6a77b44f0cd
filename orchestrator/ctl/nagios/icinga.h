/* Turns answers of Icinga 2's API (/v1/objects/TYPE) into the definitions of import.h. Icinga has
 * already evaluated its templates and apply rules, and each check result contains the command that
 * produced it, so its language needs no parser.
 *
 *   icinga_fetch           queries the API                 icinga_api.c
 *   icinga_read            answers to objects              icinga_read.c
 *   icinga_define          objects to definitions          icinga_objects.c
 *   icinga_define_command  what a check runs, and where    icinga_command.c */
#ifndef CTL_NAGIOS_ICINGA_H
#define CTL_NAGIOS_ICINGA_H

#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/nagios/import.h"

enum { ICINGA_ANSWER_MAX = 512 << 20 };

enum icinga_type {
    ICINGA_HOST,
    ICINGA_SERVICE,
    ICINGA_COMMAND,
    ICINGA_DEPENDENCY,
    ICINGA_PERIOD,
    ICINGA_ZONE,
    ICINGA_NOTIFICATION,
    ICINGA_DOWNTIME,
    ICINGA_SCHEDULED_DOWNTIME,
    ICINGA_COMMENT,
    ICINGA_TYPES,
};

extern const struct icinga_type_row {
    const char *name, *plural;
    const char *attributes; /* The import needs these, separated by commas. */
} icinga_types[ICINGA_TYPES];

struct icinga {
    struct nagios *nagios;
    json_t *objects[ICINGA_TYPES]; /* These map full names to attributes. */
    uint32_t answer_count;
    struct nagios_map zones;       /* This maps endpoints to the attributes of their zones. */
    struct nagios_map definitions; /* The keys are "host" and "host\nservice". */
    struct nagios_map groups;
};

void icinga_init(struct icinga *icinga, struct nagios *nagios);
void icinga_close(struct icinga *icinga);

/* Reads all types from the API, with the login and the CA of the options. */
int icinga_fetch(struct icinga *icinga, const struct ctl *ctl, const char *url, struct errbuf *e);

/* Reads one or more answers. A NUL must follow the text. */
int icinga_read(struct icinga *icinga, const char *text, size_t size, struct errbuf *e);

/* Call this once, after the last answer and before nagios_write. */
void icinga_define(struct icinga *icinga);

/* `object` is the host itself or one of its services. Returns false, with a note, if its check
 * cannot be imported. */
bool icinga_define_command(struct icinga *icinga, const json_t *host, const json_t *object,
                           struct nagios_definition *definition);

/* Icinga writes all numbers as reals. Returns 0 for anything else. */
static inline double icinga_number(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

#endif
