/* Contacts of Nagios as receivers of ephor.conf(5), one for each notification command. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/import.h"

#include <stdlib.h>
#include <string.h>

enum { REPEAT_MAX_S = 7 * 24 * 3600 };

static struct nagios_definition *find(const struct nagios *nagios, enum nagios_type type,
                                      const char *name)
{
    const struct nagios_entry *entry = nagios_find(&nagios->by_name[type], name);
    return entry == NULL ? NULL : entry->value;
}

/* The next one of addresses with blanks or commas in between, also as "Ops <ops@example.org>";
 * without an '@' a mail goes to a user of this machine. */
static bool next_address(const char **text, bool has_names, char *address, size_t size)
{
    static const char between[] = " \t,<>";
    for (*text += strspn(*text, between); **text != '\0'; *text += strspn(*text, between)) {
        size_t length = strcspn(*text, between);
        bool has_host = memchr(*text, '@', length) != NULL;
        text_format(address, size, "%.*s%s", (int)length, *text, has_host ? "" : "@localhost");
        *text += length;
        if (has_host || !has_names)
            return true;
    }
    return false;
}

/* False: there is none. */
static bool put_addresses(struct nagios *nagios, const struct nagios_definition *contact,
                          const char *text, struct buf *out)
{
    char address[NAGIOS_NAME_SIZE];
    bool has_names = text != NULL && strchr(text, '<') != NULL;
    const char *before = "to = [ ";
    while (text != NULL && next_address(&text, has_names, address, sizeof(address))) {
        if (address[0] == '@' || address[strlen(address) - 1] == '@') {
            nagios_note(nagios, &contact->place,
                        "left out: '%.100s' of the contact '%.60s' is no e-mail address", address,
                        nagios_get(contact, "contact_name"));
            continue;
        }
        buf_text(out, before);
        buf_quote(out, address);
        before = ", ";
    }
    buf_text(out, before[0] == ',' ? " ];" : "");
    return before[0] == ',';
}

/* Ephor sends e-mails itself; any other command stays one. */
enum way { WAY_EMAIL = 1, WAY_PAGER = 2, WAY_COMMAND = 4 };

/* Is there a program such as mail, sendmail or @MAIL_PROG@? $CONTACTEMAIL$ may be anything. */
static bool sends_mail(const char *line)
{
    for (const char *at = line; (at = strcasestr(at, "mail")) != NULL; at++)
        if (at == line || at[-1] != 'E')
            return true;
    return false;
}

static enum way way_of(const struct nagios_definition *contact, const char *line)
{
    bool is_for_pager =
        nagios_get(contact, "pager") != NULL && strstr(line, "$CONTACTPAGER$") != NULL;
    if (!sends_mail(line))
        return WAY_COMMAND;
    return is_for_pager ? WAY_PAGER : WAY_EMAIL;
}

static const char *line_of(const struct nagios *nagios, const char *command)
{
    const struct nagios_definition *of = find(nagios, NAGIOS_COMMAND, command);
    return of == NULL ? NULL : nagios_get(of, "command_line");
}

static bool put_way(struct nagios *nagios, const struct nagios_definition *contact,
                    const char *command, struct buf *out)
{
    const char *line = line_of(nagios, command);
    const char *email = nagios_get(contact, "email"), *pager = nagios_get(contact, "pager");
    if (line == NULL) {
        nagios_note(nagios, &contact->place, "left out: there is no command '%.60s'", command);
        return false;
    }
    bool is_for_pager = pager != NULL && strstr(line, "$CONTACTPAGER$") != NULL;
    const char *to = is_for_pager ? pager : email;
    if (way_of(contact, line) != WAY_COMMAND && to != NULL)
        return put_addresses(nagios, contact, to, out);
    if (to == NULL && strstr(line, "$CONTACTEMAIL$") != NULL) {
        nagios_note(nagios, &contact->place, "left out: the contact '%.60s' has no email",
                    nagios_get(contact, "contact_name"));
        return false;
    }
    buf_text(out, "type = \"command\"; command = [ ");
    if (!nagios_notice_command(nagios, contact, command, out))
        return false;
    buf_text(out, " ];");
    if (to != NULL) {
        buf_text(out, " to = [ ");
        buf_quote(out, to);
        buf_text(out, " ];");
    }
    return true;
}

static void put_duration(struct buf *out, const char *name, double s)
{
    char text[32];
    double ms = (s < REPEAT_MAX_S ? s : REPEAT_MAX_S) * 1000;
    buf_format(out, " %s = \"%s\";", name, text_from_duration(text, sizeof(text), (int64_t)ms));
}

/* Those of the contact, or those of all that it is notified about. NULL: never. */
static const char *hours_of(struct nagios *nagios, const struct nagios_recipient *to)
{
    const struct nagios_definition *contact = to->contact;
    const char *name = nagios_get(contact, "contact_name");
    const char *of_hosts = nagios_hours(nagios, nagios_get(contact, "host_notification_period"));
    const char *of_services =
        nagios_hours(nagios, nagios_get(contact, "service_notification_period"));
    const char *hours = nagios_wants_services(contact) ? of_services : of_hosts;
    if (hours == NULL || to->has_hours)
        return hours;
    if (hours[0] == '\0')
        return to->hours;
    if (to->hours[0] != '\0' && strcmp(hours, to->hours) != 0)
        nagios_note(nagios, &contact->place,
                    "the receiver of the contact '%.60s' has its hours, but not the "
                    "notification_period of hosts and services",
                    name);
    return hours;
}

static void put_receiver(struct nagios *nagios, const struct nagios_recipient *to,
                         const char *command, struct buf *out)
{
    const struct nagios_definition *contact = to->contact;
    const char *options = nagios_get(contact, "service_notification_options");
    const char *name = nagios_get(contact, "contact_name"), *hours = hours_of(nagios, to);
    struct buf way;
    buf_init(&way, NAGIOS_VALUE_MAX);
    if (hours == NULL) {
        nagios_note(nagios, &contact->place,
                    "left out: the contact '%.60s' has no notification hours", name);
    } else if (!put_way(nagios, contact, command, &way)) {
        nagios_note(nagios, &contact->place, "left out: the contact '%.60s' by '%.60s'", name,
                    command);
    } else {
        if (nagios_wants_services(contact) && options != NULL && !nagios_has_option(options, "wu"))
            buf_text(&way, " severity = \"critical\";");
        if (to->after_s > 0)
            put_duration(&way, "after", to->after_s);
        put_duration(&way, "repeat", to->repeat_s);
        if (to->label != NULL)
            buf_format(&way, " select = [ \"%s\" ];", to->label);
        buf_format(out, "#   %s : { %s%s };\n", nagios_take_name(nagios, &nagios->receivers, name),
                   buf_string(&way), hours);
    }
    buf_close(&way);
}

static unsigned ways_in(const struct nagios *nagios, const struct nagios_definition *contact,
                        const char *commands)
{
    char command[NAGIOS_NAME_SIZE];
    unsigned ways = 0;
    while (nagios_next_name(&commands, command, sizeof(command))) {
        const char *line = line_of(nagios, command);
        unsigned way = line == NULL ? 0 : way_of(contact, line);
        ways |= way == WAY_EMAIL && nagios_get(contact, "email") == NULL ? 0 : way;
    }
    return ways;
}

/* A receiver has one way and one set of hours for hosts and services. */
static void compare_hosts(struct nagios *nagios, const struct nagios_definition *contact)
{
    const char *name = nagios_get(contact, "contact_name");
    const char *of_hosts = nagios_get(contact, "host_notification_commands");
    const char *of_services = nagios_get(contact, "service_notification_commands");
    const char *hours = nagios_hours(nagios, nagios_get(contact, "service_notification_period"));
    const char *others = nagios_hours(nagios, nagios_get(contact, "host_notification_period"));
    if (nagios_get(contact, "host_notification_options") == NULL ||
        nagios_get(contact, "service_notification_options") == NULL)
        nagios_hint(nagios, &contact->place,
                    "the contact '%.60s' has no notification_options for hosts or services: Nagios "
                    "does not notify it then, but Ephor does",
                    name);
    if (of_hosts == NULL || of_services == NULL || !nagios_wants_services(contact))
        return;
    if ((ways_in(nagios, contact, of_hosts) & ~ways_in(nagios, contact, of_services)) != 0)
        nagios_note(nagios, &contact->place,
                    "left out: host_notification_commands of the contact '%.60s': its receiver "
                    "uses service_notification_commands for hosts, too",
                    name);
    if (hours == NULL || others == NULL ? hours != others : strcmp(hours, others) != 0)
        nagios_note(nagios, &contact->place,
                    "the receiver of the contact '%.60s' uses service_notification_period for "
                    "hosts, too",
                    name);
}

static void put_contact(struct nagios *nagios, const struct nagios_recipient *to, struct buf *out)
{
    const struct nagios_definition *contact = to->contact;
    char command[NAGIOS_NAME_SIZE];
    const char *name = nagios_get(contact, "contact_name");
    const char *list = nagios_get(contact, "service_notification_commands");
    const char *of_hosts = nagios_get(contact, "host_notification_commands");
    if (list == NULL || (of_hosts != NULL && !nagios_wants_services(contact)))
        list = of_hosts;
    if (list == NULL)
        nagios_note(nagios, &contact->place, "left out: the contact '%.60s' has no command", name);
    compare_hosts(nagios, contact);
    while (nagios_next_name(&list, command, sizeof(command))) {
        if (nagios->receivers.count < NAGIOS_CONTACTS_MAX)
            put_receiver(nagios, to, command, out);
        else
            nagios_note(nagios, &contact->place,
                        "left out: the contact '%.60s' by '%.60s': more than %d receivers", name,
                        command, NAGIOS_CONTACTS_MAX);
    }
}

/* Behind '#': as long as Nagios runs, people would get everything twice. */
void nagios_put_receivers(struct nagios *nagios, struct buf *out)
{
    struct buf text;
    buf_init(&text, NAGIOS_OUTPUT_MAX);
    for (uint32_t i = 0; i < nagios->recipient_count; i++)
        if (nagios->recipients[i].count > 0)
            put_contact(nagios, &nagios->recipients[i], &text);
    if (text.size > 0)
        buf_format(out,
                   "\n# Recipients of notifications. Remove the \"# \" when Nagios no longer sends "
                   "them.\n# receivers : {\n%s# };\n",
                   buf_string(&text));
    buf_close(&text);
}
