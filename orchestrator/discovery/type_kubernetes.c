/* The EndpointSlices of a service, or the nodes of a cluster. Each reading is a consistent list, in
 * pages. A watch could miss changes silently, and resourceVersion=0 could go back in time. */
#include "orchestrator/discovery/json_list.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/http/http_client.h"

static bool lists_nodes(const Ephor__Source *source)
{
    return strcmp(source_param(source, "role", ""), "nodes") == 0;
}

static const json_t *find_element(const json_t *array, const char *key, const char *value)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (strcmp(json_member_text(json_array_get(array, i), key), value) == 0)
            return json_array_get(array, i);
    return NULL;
}

/* Endpoints that are not ready are listed too. Otherwise a sick pod would go without an alarm. */
static int parse_endpoint(struct targets *targets, const json_t *endpoint, int64_t port,
                          struct errbuf *e)
{
    const char *host = json_string_value(json_array_get(json_object_get(endpoint, "addresses"), 0));
    const char *pod = json_member_text(json_object_get(endpoint, "targetRef"), "name");
    const json_t *conditions = json_object_get(endpoint, "conditions");
    struct target_labels labels = {.count = 0};
    if (host == NULL)
        return err_set(e, ERR_PROTOCOL, "an endpoint has no address");
    labels.is_leaving = json_is_true(json_object_get(conditions, "terminating"));
    targets_add_label(targets, &labels, "pod", pod);
    targets_add_label(targets, &labels, "node", json_member_text(endpoint, "nodeName"));
    targets_add_label(targets, &labels, "zone", json_member_text(endpoint, "zone"));
    targets_add(targets, pod[0] != '\0' ? pod : host, host, port, &labels);
    return ERR_OK;
}

static int parse_slice(struct targets *targets, const json_t *slice, struct errbuf *e)
{
    const char *name = source_param(targets->source, "port_name", NULL);
    const json_t *ports = json_object_get(slice, "ports");
    const json_t *endpoints = json_object_get(slice, "endpoints");
    const json_t *port =
        name != NULL ? find_element(ports, "name", name) : json_array_get(ports, 0);
    int err = ERR_OK;
    /* The order of the ports is arbitrary. */
    if (name == NULL && json_array_size(ports) > 1)
        return err_set(e, ERR_INVALID, "the service has several ports; set port_name");
    if (name != NULL && port == NULL && json_array_size(endpoints) > 0)
        return err_set(e, ERR_INVALID, "the slice %s has no port named '%s'; correct port_name",
                       json_member_text(json_object_get(slice, "metadata"), "name"), name);
    for (size_t i = 0; err == ERR_OK && i < json_array_size(endpoints); i++)
        err = parse_endpoint(targets, json_array_get(endpoints, i),
                             json_integer_value(json_object_get(port, "port")), e);
    return err;
}

static int parse_node(struct targets *targets, const json_t *node, struct errbuf *e)
{
    const json_t *metadata = json_object_get(node, "metadata");
    const json_t *addresses = json_object_get(json_object_get(node, "status"), "addresses");
    const json_t *taints = json_object_get(json_object_get(node, "spec"), "taints");
    const char *name = json_member_text(metadata, "name");
    json_t *given = json_object_get(metadata, "labels");
    struct target_labels labels = {.count = 0};
    if (name[0] == '\0')
        return err_set(e, ERR_PROTOCOL, "a node has no name");
    labels.is_leaving = json_member_text(metadata, "deletionTimestamp")[0] != '\0' ||
                        find_element(taints, "key", "ToBeDeletedByClusterAutoscaler") != NULL;
    targets_add_label(targets, &labels, "zone",
                      json_member_text(given, "topology.kubernetes.io/zone"));
    for (void *at = json_object_iter(given); at != NULL; at = json_object_iter_next(given, at)) {
        const char *key = json_object_iter_key(at), *value = json_member_text(given, key);
        targets_add_label(targets, &labels, key, value[0] != '\0' ? value : "true"); /* as roles */
    }
    const char *type =
        find_element(addresses, "type", "InternalIP") != NULL ? "InternalIP" : "ExternalIP";
    if (find_element(addresses, "type", type) == NULL)
        targets_add(targets, name, "", 0, &labels);
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        const json_t *address = json_array_get(addresses, i);
        if (strcmp(json_member_text(address, "type"), type) == 0)
            targets_add(targets, name, json_member_text(address, "address"), 0, &labels);
    }
    return ERR_OK;
}

int kubernetes_parse(struct targets *targets, const char *text, size_t size, struct buf *next,
                     struct errbuf *e)
{
    bool are_nodes = lists_nodes(targets->source);
    const char *kind = are_nodes ? "NodeList" : "EndpointSliceList";
    json_error_t error;
    json_t *list = json_loadb(text, size, 0, &error);
    if (list == NULL)
        return err_set(e, ERR_PROTOCOL, "invalid JSON: %s", error.text);
    const json_t *items = json_object_get(list, "items");
    int err = ERR_OK;
    buf_clear(next);
    buf_text(next, json_member_text(json_object_get(list, "metadata"), "continue"));
    if (strcmp(json_member_text(list, "kind"), kind) != 0 || next->failed ||
        (!json_is_array(items) && !json_is_null(items)))
        err = err_set(e, ERR_PROTOCOL, "the answer is no %s; is this Kubernetes?", kind);
    for (size_t i = 0; err == ERR_OK && i < json_array_size(items); i++)
        err = (are_nodes ? parse_node : parse_slice)(targets, json_array_get(items, i), e);
    json_decref(list);
    return err;
}

static int parse_page(struct reading *reading, const struct http_answer *answer, void *next,
                      struct errbuf *e)
{
    return kubernetes_parse(&reading->targets, answer->body, answer->body_size, next, e);
}

static int read_page(struct reading *reading, struct buf *next, struct errbuf *e)
{
    const Ephor__Source *source = reading->source;
    const char *selector = source_param(source, "label_selector", "");
    struct buf url;
    reading_url_init(reading, &url);
    if (lists_nodes(source)) {
        buf_text(&url, "/api/v1/nodes?limit=100");
        reading_url_add(&url, "&labelSelector=", selector);
    } else {
        reading_url_add(&url, "/apis/discovery.k8s.io/v1/namespaces/",
                        source_param(source, "namespace", "default"));
        buf_text(&url, "/endpointslices?limit=100&labelSelector=kubernetes.io%2Fservice-name%3D");
        reading_url_add(&url, "", source_param(source, "service", ""));
        reading_url_add(&url, "%2C", selector);
    }
    reading_url_add(&url, "&continue=", buf_string(next));
    int err = reading_get(reading, buf_string(&url), parse_page, next, e);
    buf_close(&url);
    return err;
}

int source_read_kubernetes(struct reading *reading, struct errbuf *e)
{
    struct buf next;
    buf_init(&next, READING_URL_MAX / 4);
    int err = read_page(reading, &next, e);
    while (err == ERR_OK && next.size > 0)
        err = reading_remaining_ms(reading) > 1 ? read_page(reading, &next, e)
                                                : reading_fail_timeout(reading, e);
    buf_close(&next);
    return err;
}
