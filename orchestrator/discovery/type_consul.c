/* The instances of a service in Consul, by blocking queries of /v1/health/service. It asks neither
 * for stale reads, which a restarted server answers with nothing, nor only for passing instances,
 * which would hide the sick ones. */
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/json_list.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/http/http_client.h"

#include <inttypes.h>
#include <stdlib.h>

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
    struct target_labels labels = {.count = 0};
    char id[TARGET_ID_SIZE];
    if (node_name[0] == '\0' || service_id[0] == '\0')
        return err_set(e, ERR_PROTOCOL,
                       "an instance lacks Node.Node or Service.ID; is this Consul?");
    targets_add_label(targets, &labels, "node", node_name);
    targets_add_label(targets, &labels, "datacenter", json_member_text(node, "Datacenter"));
    targets_add_labels(targets, &labels, json_object_get(service, "Meta"));
    add_tags(targets, &labels, json_object_get(service, "Tags"));
    targets_add_labels(targets, &labels, json_object_get(node, "Meta"));
    /* An ID is unique only on its node, and by default it is the name of the service. */
    bool is_default = strcmp(service_id, json_member_text(service, "Service")) == 0;
    text_format(id, sizeof(id), "%s/%s", node_name, service_id);
    targets_add(targets, is_default ? node_name : id,
                host[0] != '\0' ? host : json_member_text(node, "Address"),
                json_integer_value(json_object_get(service, "Port")), &labels);
    return ERR_OK;
}

int consul_parse(struct targets *targets, const char *text, size_t size, struct errbuf *e)
{
    return json_list_parse(targets, text, size, parse_instance, e);
}

static int parse_answer(struct reading *reading, const struct http_answer *answer, void *data,
                        struct errbuf *e)
{
    static const char index_header[] = "\nX-Consul-Index:";
    const char *header = strcasestr(answer->headers, index_header);
    (void)data;
    if (header == NULL)
        return err_set(e, ERR_PROTOCOL, "the answer lacks X-Consul-Index; is this Consul?");
    if (strcasestr(answer->headers, "\nX-Consul-Results-Filtered-By-ACLs: true") != NULL)
        return err_set(e, ERR_DENIED,
                       "Consul hides instances; give the token service:read and node:read");
    int err = consul_parse(&reading->targets, answer->body, answer->body_size, e);
    uint64_t index = strtoull(header + strlen(index_header), NULL, 10);
    /* After an index has fallen, Consul's documentation demands a query without one. */
    if (err == ERR_OK && index >= reading->previous_version)
        reading->version = index > 0 ? index : 1;
    if (reading_remaining_ms(reading) > reading->source->timeout_ms)
        reading_set_deadline(reading, 0);
    return err;
}

int source_read_consul(struct reading *reading, struct errbuf *e)
{
    const Ephor__Source *source = reading->source;
    struct buf url;
    reading_url_init(reading, &url);
    reading_url_add(&url, "/v1/health/service/", source_param(source, "service", ""));
    /* Consul adds up to a sixteenth to the wait. */
    buf_format(&url, "?wait=%" PRIu32 "ms", source->interval_ms - source->interval_ms / 16);
    reading_url_add(&url, "&tag=", source_param(source, "tag", ""));
    reading_url_add(&url, "&dc=", source_param(source, "datacenter", ""));
    if (reading->previous_version != 0) {
        buf_format(&url, "&index=%" PRIu64, reading->previous_version);
        reading_set_deadline(reading, source->interval_ms);
    }
    int err = reading_get(reading, buf_string(&url), parse_answer, NULL, e);
    buf_close(&url);
    return err;
}
