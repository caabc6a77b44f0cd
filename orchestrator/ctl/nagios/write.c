/* What Nagios' configuration becomes: a node for each host, and for each service on a host one with
 * that member. Checks that are the same are written once. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/ctl/nagios/import.h"

#include <string.h>

enum {
    CHECKS_MAX = 100000, /* as many as ephor.conf(5) takes */
    SERVICES_MAX = 100000,
    LABELS_MAX = 32, /* of each object */
    ALIAS_MAX = 159,
    BODY_MAX_BYTES = 128 << 10
};

struct writer {
    struct nagios *nagios;
    struct nagios_map nodes, checks, services; /* names that are taken */
    struct nagios_map bodies;                  /* of checks; the value is the name */
    struct buf nodes_text, checks_text, services_text;
};

/* ---------------------------------------------------------------- names */

/* Other programs go on using the old name. */
static void put_alias(const char *old, const char *name, struct buf *out)
{
    if (strcmp(old, name) == 0 || strlen(old) > ALIAS_MAX)
        return;
    buf_text(out, " alias = ");
    buf_quote(out, old);
    buf_text(out, ";");
}

/* ---------------------------------------------------------------- checks */

/* Write a check of that body; its name. */
static const char *write_check(struct writer *w, const struct nagios_definition *of,
                               const char *body)
{
    char wanted[NAME_SIZE];
    const char *text = of->type == NAGIOS_SERVICE ? nagios_get(of, "service_description")
                       : nagios_way(w->nagios, of) == NAGIOS_WAY_TOLD
                           ? "host"
                           : nagios_get(of, "check_command");
    text_format(wanted, sizeof(wanted), "%.*s", (int)strcspn(text, "!"), text);
    const char *name = nagios_take_name(w->nagios, &w->checks, wanted);
    buf_format(&w->checks_text, "  # from %s:%u\n  %s : {\n    %s\n  };\n", of->place.file,
               of->place.line, name, body);
    return name;
}

/* The name of the check that asks this, new or not; NULL: there is none. */
static const char *add_check(struct writer *w, const struct nagios_definition *host,
                             const struct nagios_definition *service)
{
    const struct nagios_definition *of = service != NULL ? service : host;
    struct nagios_entry *entry = NULL;
    struct buf body;
    if (of->lacks_check)
        return NULL;
    buf_init(&body, BODY_MAX_BYTES);
    if (nagios_check(w->nagios, host, service, &body)) {
        if (w->bodies.count < CHECKS_MAX)
            entry = nagios_add(w->nagios, &w->bodies, buf_string(&body));
        else
            entry = nagios_find(&w->bodies, buf_string(&body));
        w->nagios->is_incomplete |= entry == NULL;
        if (entry == NULL)
            nagios_note(w->nagios, &of->place, "left out: more than %d checks", CHECKS_MAX);
        else if (entry->value == NULL)
            entry->value = (void *)(uintptr_t)write_check(w, of, entry->key);
    }
    buf_close(&body);
    w->nagios->is_incomplete |= entry == NULL && w->nagios->is_icinga;
    return entry == NULL ? NULL : entry->value;
}

/* ---------------------------------------------------------------- hosts */

/* The host in a URL, or in front of a path or port; NULL: there is none. */
static const char *host_in(struct nagios *nagios, const char *address)
{
    static const char *const ends[] = {"/?# \t,;", "/?# \t,;:"};
    const char *scheme = strstr(address, "://");
    const char *begin = scheme == NULL ? address : scheme + 3;
    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        const char *host =
            conf_arena_format(&nagios->arena, "%.*s", (int)strcspn(begin, ends[i]), begin);
        if (host[0] != '\0' && conf_format_flaw(CONF_TYPE_HOST, host) == NULL)
            return host;
    }
    return NULL;
}

/* For Nagios an address is any text that its commands understand. */
static void name_host(struct writer *w, struct nagios_definition *host)
{
    const char *name = nagios_get(host, "host_name"), *address = nagios_get(host, "address");
    host->slug = nagios_take_name(w->nagios, &w->nodes, name);
    host->address = address != NULL ? address : name;
    if (conf_format_flaw(CONF_TYPE_HOST, host->address) == NULL)
        return;
    const char *inner = address == NULL ? NULL : host_in(w->nagios, address);
    host->has_own_address = true;
    host->address = inner != NULL ? inner : host->slug;
    nagios_note(w->nagios, &host->place,
                "the address '%.100s' is neither a host name nor an IP address: commands use it as "
                "it is, and the address of the node is '%.100s'",
                address != NULL ? address : name, host->address);
}

/* ---------------------------------------------------------------- labels */

static void put_group(struct nagios *nagios, const char *group, uint32_t *count, struct buf *out)
{
    char label[NAME_SIZE + 10];
    text_format(label, sizeof(label), " %s = true;", nagios_group_label(nagios, group));
    if (strstr(buf_string(out), label) != NULL)
        return;
    if ((*count)++ < LABELS_MAX)
        buf_text(out, label);
    else
        nagios_note(nagios, NULL,
                    "left out: the group '%.100s' of objects with more than %d labels", group,
                    LABELS_MAX);
}

/* Groups, and who is told: by these, checks and receivers of Ephor find it. */
static void put_labels(struct nagios *nagios, struct nagios_definition *host,
                       const struct nagios_assignment *a, struct buf *out)
{
    struct nagios_definition *service = a == NULL ? NULL : a->service;
    struct buf labels;
    buf_init(&labels, BODY_MAX_BYTES);
    uint32_t count = nagios_put_recipients(nagios, host, a, &labels);
    for (const struct nagios_entry *entry = nagios->by_name[NAGIOS_HOSTGROUP].first;
         service == NULL && entry != NULL; entry = entry->next) {
        const struct nagios_definition *group = entry->value;
        if (group->marks[host->order] != 0 && !group->is_abstract)
            put_group(nagios, entry->key, &count, &labels);
    }
    for (const struct nagios_member *m = a == NULL ? NULL : a->groups; m != NULL; m = m->next)
        if (!m->is->is_abstract)
            put_group(nagios, nagios_get(m->is, "servicegroup_name"), &count, &labels);
    if (count > 0)
        buf_format(out, " labels : {%s };", buf_string(&labels));
    buf_close(&labels);
}

static bool needs_ssh(const struct nagios_definition *host)
{
    const struct nagios_assignment *a = host->services;
    while (a != NULL && !nagios_is_set(a->service, "via_ssh"))
        a = a->next_on_host;
    return a != NULL || nagios_is_set(host, "via_ssh");
}

static void write_host(struct writer *w, struct nagios_definition *host)
{
    struct buf *out = &w->nodes_text;
    const char *name = nagios_get(host, "host_name");
    enum nagios_way way = nagios_way(w->nagios, host);
    bool has_check = way == NAGIOS_WAY_TOLD ||
                     (way == NAGIOS_WAY_ASKED && nagios_get(host, "check_command") != NULL);
    const char *check = has_check ? add_check(w, host, NULL) : NULL;
    buf_format(out, "  # %s, from %s:%u\n  %s : { address = \"%s\"; transport = \"%s\";", name,
               host->place.file, host->place.line, host->slug, host->address,
               needs_ssh(host) ? "ssh" : "none");
    put_alias(name, host->slug, out);
    if (check != NULL)
        buf_format(out, " checks = [ \"%s\" ];", check);
    put_labels(w->nagios, host, NULL, out);
    for (uint32_t i = 0; i < PARENTS_MAX && host->parents[i] != NULL; i++)
        buf_format(out, "%s\"%s\"", i == 0 ? " parents = [ " : ", ", host->parents[i]->slug);
    buf_text(out, host->parents[0] != NULL ? " ]; };\n" : " };\n");
}

/* ---------------------------------------------------------------- services */

/* What it becomes, for others hang on it by that name. */
static void name_service(struct writer *w, struct nagios_assignment *a)
{
    const struct nagios_place *place = &a->service->place;
    char wanted[2 * NAME_SIZE];
    if (nagios_way(w->nagios, a->service) == NAGIOS_WAY_NONE) {
        nagios_note(w->nagios, place, "left out: '%.100s' has neither active nor passive checks",
                    nagios_get(a->service, "service_description"));
        return;
    }
    if (w->services.count == SERVICES_MAX) {
        nagios_note(w->nagios, place, "left out: more than %d services", SERVICES_MAX);
        w->nagios->is_incomplete = true;
        return;
    }
    a->check = add_check(w, a->host, a->service);
    if (a->check == NULL)
        return;
    text_format(wanted, sizeof(wanted), "%s-%s", a->host->slug,
                nagios_get(a->service, "service_description"));
    a->slug = nagios_take_name(w->nagios, &w->services, wanted);
}

static void write_service(struct writer *w, const struct nagios_assignment *a)
{
    struct buf *out = &w->services_text;
    const char *before = " inhibited_by = [ ";
    buf_format(
        out,
        "  # %s on %s, from %s:%u\n"
        "  %s : { mode = \"observe\"; members = ( { node = \"%s\"; } ); checks = [ \"%s\" ];",
        nagios_get(a->service, "service_description"), nagios_get(a->host, "host_name"),
        a->service->place.file, a->service->place.line, a->slug, a->host->slug, a->check);
    for (uint32_t i = 0; i < DEPENDENCIES_MAX && a->inhibited_by[i] != NULL; i++) {
        if (a->inhibited_by[i]->slug == NULL)
            continue;
        buf_format(out, "%s\"%s\"", before, a->inhibited_by[i]->slug);
        before = ", ";
    }
    buf_text(out, *before == ',' ? " ];" : "");
    put_alias(nagios_get(a->service, "service_description"), a->check, out);
    nagios_put_flaps(w->nagios, a->service, out);
    put_labels(w->nagios, a->host, a, out);
    buf_text(out, " };\n");
}

/* ---------------------------------------------------------------- the file */

static const char head[] =
    "# Ephor only monitors these services (mode) and nodes (transport), and acts on them when you\n"
    "# configure it, see ephor.conf(5). The end of this file lists what was left out or changed.\n";

void nagios_write(struct nagios *nagios, struct buf *out)
{
    struct writer w = {.nagios = nagios};
    struct buf *const texts[] = {&w.nodes_text, &w.checks_text, &w.services_text};
    struct nagios_map *const maps[] = {&w.nodes, &w.checks, &w.services, &w.bodies};
    static const char *const titles[] = {"nodes", "checks", "services"};
    for (size_t i = 0; i < 3; i++)
        buf_init(texts[i], NAGIOS_OUTPUT_MAX);
    nagios_inherit(nagios);
    nagios_assign(nagios);
    const struct nagios_entry *hosts = nagios->by_name[NAGIOS_HOST].first;
    for (const struct nagios_entry *host = hosts; host != NULL; host = host->next)
        name_host(&w, host->value);
    nagios_find_parents(nagios);
    nagios_find_hangs(nagios);
    nagios_find_recipients(nagios);
    for (const struct nagios_entry *host = hosts; host != NULL; host = host->next)
        write_host(&w, host->value);
    for (struct nagios_assignment *a = nagios->first_assignment; a != NULL; a = a->next)
        name_service(&w, a);
    for (const struct nagios_assignment *a = nagios->first_assignment; a != NULL; a = a->next)
        if (a->slug != NULL)
            write_service(&w, a);
        else
            buf_format(&w.services_text, "  # left out: %s on %s, from %s:%u\n",
                       nagios_get(a->service, "service_description"),
                       nagios_get(a->host, "host_name"), a->service->place.file,
                       a->service->place.line);
    const char *source = nagios->is_icinga ? "icinga" : "nagios";
    buf_format(out, "# Made by ephorctl import %s.\n%sname = \"%s\";\n", source, head, source);
    for (size_t i = 0; i < 3; i++)
        buf_format(out, "\n%s : {\n%s};\n", titles[i], buf_string(texts[i]));
    nagios_put_receivers(nagios, out);
    buf_text(out,
             nagios->notes.count + nagios->hints.count > 0 ? "\n# Left out or changed:\n" : "");
    nagios_write_notes(nagios, "# ", out);
    for (size_t i = 0; i < 3; i++) {
        out->failed |= texts[i]->failed;
        nagios->written[i] = maps[i]->count;
        buf_close(texts[i]);
    }
    for (size_t i = 0; i < 4; i++)
        nagios_map_close(maps[i]);
}
