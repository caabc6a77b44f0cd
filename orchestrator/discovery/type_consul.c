/* The instances of one service or all services in Consul, by blocking queries. It asks neither
 * for stale reads, which a restarted server answers with nothing, nor only for passing instances,
 * which would hide the sick ones. */
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/json_list.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/http/http_client.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

enum { CATALOG_PAUSE_MAX_MS = 3000, CATALOG_PAUSES_PER_INTERVAL = 10 };

struct catalog {
    uint64_t index; /* the highest one of the answers */
    struct buf urls;
    size_t count;
};

static bool reads_catalog(const Ephor__Source *source)
{
    return source_param(source, "service", NULL) == NULL;
}

/* A warning does not take an instance out of Consul's DNS either. The checks of its node cannot
 * show that it is ready. */
static Ephor__TargetCondition condition_of(const json_t *checks)
{
    bool is_checked = false, is_critical = false;
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const json_t *check = json_array_get(checks, i);
        const char *id = json_member_text(check, "CheckID");
        if (strcmp(id, "_node_maintenance") == 0 || text_starts_with(id, "_service_maintenance:"))
            return EPHOR__TARGET_CONDITION__TARGET_MAINTENANCE;
        is_critical |= strcmp(json_member_text(check, "Status"), "critical") == 0;
        is_checked |= json_member_text(check, "ServiceID")[0] != '\0';
    }
    if (is_critical)
        return EPHOR__TARGET_CONDITION__TARGET_UNREADY;
    return is_checked ? EPHOR__TARGET_CONDITION__TARGET_READY
                      : EPHOR__TARGET_CONDITION__TARGET_UNSTATED;
}

static void add_tags(struct targets *targets, struct target_labels *labels, const json_t *tags)
{
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));
        char name[NAME_SIZE];
        if (tag == NULL)
            continue;
        size_t size = strcspn(tag, "=");
        text_format(name, sizeof(name), "%.*s", (int)size, tag);
        targets_add_label(targets, labels, name, tag[size] == '=' ? tag + size + 1 : "true");
    }
}

static int parse_instance(struct targets *targets, json_t *instance, struct errbuf *e)
{
    const json_t *node = json_object_get(instance, "Node");
    const json_t *service = json_object_get(instance, "Service");
    const char *node_name = json_member_text(node, "Node");
    const char *service_id = json_member_text(service, "ID");
    const char *host = json_member_text(service, "Address");
    const char *group = reads_catalog(targets->source) ? json_member_text(service, "Service") : "";
    struct target_labels labels = {.condition = condition_of(json_object_get(instance, "Checks"))};
    char id[TARGET_ID_SIZE];
    if (node_name[0] == '\0' || service_id[0] == '\0')
        return err_set(e, ERR_PROTOCOL,
                       "an instance lacks Node.Node or Service.ID; is this Consul?");
    /* A sidecar has the metadata of its service, but answers only within the mesh. */
    if (group[0] != '\0' && strcmp(json_member_text(service, "Kind"), "connect-proxy") == 0)
        return ERR_OK;
    targets_add_label(targets, &labels, "service", group);
    targets_add_label(targets, &labels, "node", node_name);
    targets_add_label(targets, &labels, "datacenter", json_member_text(node, "Datacenter"));
    targets_add_labels(targets, &labels, json_object_get(service, "Meta"));
    add_tags(targets, &labels, json_object_get(service, "Tags"));
    targets_add_labels(targets, &labels, json_object_get(node, "Meta"));
    /* An ID is unique only on its node, and by default it is the name of the service. */
    bool is_default = strcmp(service_id, json_member_text(service, "Service")) == 0;
    text_format(id, sizeof(id), "%s%s%s%s%s", group, group[0] != '\0' ? "/" : "", node_name,
                is_default ? "" : "/", is_default ? "" : service_id);
    targets_add(targets, id, host[0] != '\0' ? host : json_member_text(node, "Address"),
                json_integer_value(json_object_get(service, "Port")), &labels);
    return ERR_OK;
}

int consul_parse(struct targets *targets, const char *text, size_t size, struct errbuf *e)
{
    return json_list_parse(targets, text, size, parse_instance, e);
}

/* ---------------------------------------------------------------- queries */

static int parse_index(struct reading *reading, const struct http_answer *answer, void *data,
                       struct errbuf *e)
{
    static const char index_header[] = "\nX-Consul-Index:";
    const char *header = strcasestr(answer->headers, index_header);
    uint64_t *highest = data;
    if (header == NULL)
        return err_set(e, ERR_PROTOCOL, "the answer lacks X-Consul-Index; is this Consul?");
    uint64_t index = strtoull(header + strlen(index_header), NULL, 10);
    *highest = index > *highest ? index : *highest;
    if (reading_remaining_ms(reading) > reading->source->timeout_ms)
        reading_set_deadline(reading, 0);
    return ERR_OK;
}

static int parse_headers(struct reading *reading, const struct http_answer *answer, uint64_t *index,
                         struct errbuf *e)
{
    if (strcasestr(answer->headers, "\nX-Consul-Results-Filtered-By-ACLs: true") != NULL)
        return err_set(e, ERR_DENIED,
                       "Consul hides instances; give the token service:read and node:read");
    return parse_index(reading, answer, index, e);
}

static int parse_service(struct reading *reading, const struct http_answer *answer, void *index,
                         struct errbuf *e)
{
    int err = parse_headers(reading, answer, index, e);
    return err != ERR_OK ? err
                         : consul_parse(&reading->targets, answer->body, answer->body_size, e);
}

/* With `wait_ms`, the query blocks until something has changed since the previous reading. */
static void add_url(const struct reading *reading, struct buf *urls, const char *path,
                    const char *name, uint32_t wait_ms)
{
    struct buf url;
    reading_url_init(reading, &url);
    reading_url_add(&url, path, name);
    /* Consul adds up to a sixteenth to the wait. */
    buf_format(&url, "?wait=%" PRIu32 "ms", wait_ms - wait_ms / 16);
    reading_url_add(&url, "&tag=", source_param(reading->source, "tag", ""));
    reading_url_add(&url, "&dc=", source_param(reading->source, "datacenter", ""));
    if (wait_ms > 0)
        buf_format(&url, "&index=%" PRIu64, reading->previous_version);
    buf_format(urls, "%s\n", buf_string(&url));
    buf_close(&url);
}

static int query(struct reading *reading, const char *path, const char *name, uint32_t wait_ms,
                 reading_answer_fn *parse, void *data, struct errbuf *e)
{
    struct buf url;
    buf_init(&url, READING_SIZE_MAX);
    add_url(reading, &url, path, name, wait_ms);
    int err = reading_get(reading, buf_string(&url), parse, data, e);
    buf_close(&url);
    return err;
}

static bool has_tag(const json_t *tags, const char *wanted)
{
    for (size_t i = 0; wanted != NULL && i < json_array_size(tags); i++) {
        const char *tag = json_string_value(json_array_get(tags, i));
        if (tag != NULL && strcasecmp(tag, wanted) == 0)
            return true;
    }
    return wanted == NULL;
}

static int parse_catalog(struct reading *reading, const struct http_answer *answer, void *data,
                         struct errbuf *e)
{
    struct catalog *catalog = data;
    const char *tag = source_param(reading->source, "tag", NULL);
    json_t *names = foreign_json_read(answer->body, answer->body_size, 0, NULL);
    int err = parse_headers(reading, answer, &catalog->index, e);
    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at)) {
        const char *name = json_object_iter_key(at);
        if (strcmp(name, "consul") == 0 || !has_tag(json_object_iter_value(at), tag))
            continue;
        add_url(reading, &catalog->urls, "/v1/health/service/", name, 0);
        catalog->count++;
    }
    if (err == ERR_OK && !json_is_object(names))
        err = err_set(e, ERR_PROTOCOL, "the answer is no catalog; is this Consul?");
    if (err == ERR_OK && (catalog->urls.failed || catalog->count > TARGETS_MAX))
        err = err_set(e, ERR_LIMIT, "it lists too many services; set tag");
    json_decref(names);
    return err;
}

/* One query ends with any registration, and the other when a check fails or recovers. A large
 * catalog changes all the time, so the pause protects Consul. */
static int await_catalog(struct reading *reading, uint32_t wait_ms, struct errbuf *e)
{
    uint32_t pause_ms = wait_ms / CATALOG_PAUSES_PER_INTERVAL;
    struct buf urls;
    pause_ms = pause_ms < CATALOG_PAUSE_MAX_MS ? pause_ms : CATALOG_PAUSE_MAX_MS;
    poll(NULL, 0, (int)pause_ms);
    buf_init(&urls, READING_SIZE_MAX);
    add_url(reading, &urls, "/v1/catalog/", "services", wait_ms - pause_ms);
    add_url(reading, &urls, "/v1/health/state/", "critical", wait_ms - pause_ms);
    int err = reading_get_many(reading, buf_string(&urls), 1, parse_index, &(uint64_t){0}, e);
    buf_close(&urls);
    return err;
}

/* Consul has no query for all instances. The index is taken before they are read, so that a change
 * during this reading causes another one. */
static int read_catalog(struct reading *reading, uint32_t wait_ms, uint64_t *index,
                        struct errbuf *e)
{
    struct catalog catalog = {.count = 0};
    int err = wait_ms > 0 ? await_catalog(reading, wait_ms, e) : ERR_OK;
    buf_init(&catalog.urls, READING_SIZE_MAX);
    if (err == ERR_OK)
        err = query(reading, "/v1/health/state/", "critical", 0, parse_index, &catalog.index, e);
    if (err == ERR_OK)
        err = query(reading, "/v1/catalog/", "services", 0, parse_catalog, &catalog, e);
    if (err == ERR_OK)
        err = reading_get_many(reading, buf_string(&catalog.urls), catalog.count, parse_service,
                               &(uint64_t){0}, e);
    *index = catalog.index;
    buf_close(&catalog.urls);
    return err;
}

int source_read_consul(struct reading *reading, struct errbuf *e)
{
    const char *service = source_param(reading->source, "service", NULL);
    uint32_t wait_ms = reading->previous_version != 0 ? reading->source->interval_ms : 0;
    uint64_t index = 0;
    reading_set_deadline(reading, wait_ms);
    int err = service == NULL ? read_catalog(reading, wait_ms, &index, e)
                              : query(reading, "/v1/health/service/", service, wait_ms,
                                      parse_service, &index, e);
    /* After an index has fallen, Consul's documentation demands a query without one. */
    if (err == ERR_OK && index >= reading->previous_version)
        reading->version = index > 0 ? index : 1;
    return err;
}
