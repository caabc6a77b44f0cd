/* The EndpointSlices of services, or the nodes of a cluster. Each reading is a consistent list, in
 * pages. A watch could miss changes silently, and resourceVersion=0 could go back in time. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/foreign_json.h"
#include "orchestrator/base/text.h"
#include "orchestrator/discovery/json_list.h"
#include "orchestrator/discovery/types.h"
#include "orchestrator/sys/http/http_client.h"

#define SERVICE_LABEL "kubernetes.io/service-name"

struct slice {
    const char *group;     /* the beginning of the ids of its service */
    const char *wanted;    /* the name of a port, or "" */
    const char *port_name; /* NULL: it has no suitable port */
    int64_t port;
    struct target_labels labels;
};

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

static bool lists_all_namespaces(const Ephor__Source *source)
{
    return strcmp(source_param(source, "namespace", ""), "*") == 0;
}

static Ephor__TargetCondition condition_of(bool is_ready)
{
    return is_ready ? EPHOR__TARGET_CONDITION__TARGET_READY
                    : EPHOR__TARGET_CONDITION__TARGET_UNREADY;
}

/* An empty value marks a role. */
static void add_own_labels(struct targets *targets, struct target_labels *labels, json_t *given)
{
    for (void *at = json_object_iter(given); at != NULL; at = json_object_iter_next(given, at)) {
        const char *key = json_object_iter_key(at), *value = json_member_text(given, key);
        if (strcmp(key, SERVICE_LABEL) != 0 &&
            !text_starts_with(key, "endpointslice.kubernetes.io/"))
            targets_add_label(targets, labels, key, value[0] != '\0' ? value : "true");
    }
}

/* ---------------------------------------------------------------- services */

static int rank_port(const char *name)
{
    if (strstr(name, "metrics") != NULL)
        return 0;
    return text_starts_with(name, "http") || strcmp(name, "web") == 0 ? 2 : 1;
}

/* Only names can decide: the order of ports is arbitrary, and pods may have different numbers. */
static bool is_better_port(const char *name, const char *other)
{
    if (name == NULL || other == NULL)
        return name != NULL;
    int order = rank_port(name) - rank_port(other);
    return order != 0 ? order > 0 : strcmp(name, other) < 0;
}

/* A check that is meant for all services would find a UDP port closed. */
static void choose_port(struct slice *slice, const json_t *ports, bool needs_tcp)
{
    for (size_t i = 0; i < json_array_size(ports); i++) {
        const json_t *port = json_array_get(ports, i);
        const char *name = json_member_text(port, "name");
        const char *protocol = json_member_text(port, "protocol");
        bool suits = slice->wanted[0] != '\0'
                         ? strcmp(name, slice->wanted) == 0
                         : !needs_tcp || protocol[0] == '\0' || strcmp(protocol, "TCP") == 0;
        if (suits && is_better_port(name, slice->port_name)) {
            slice->port_name = name;
            slice->port = json_integer_value(json_object_get(port, "port"));
        }
    }
}

/* Endpoints that are not ready are listed too. Otherwise a sick pod would go without an alarm. */
static void add_endpoint(struct targets *targets, const struct slice *slice, const json_t *endpoint)
{
    const char *host = json_string_value(json_array_get(json_object_get(endpoint, "addresses"), 0));
    const char *pod = json_member_text(json_object_get(endpoint, "targetRef"), "name");
    const json_t *conditions = json_object_get(endpoint, "conditions");
    struct target_labels labels = slice->labels;
    char id[TARGET_ID_SIZE];
    host = host == NULL ? "" : host;
    labels.is_leaving |= json_is_true(json_object_get(conditions, "terminating"));
    labels.condition = condition_of(!json_is_false(json_object_get(conditions, "ready")));
    targets_add_label(targets, &labels, "pod", pod);
    targets_add_label(targets, &labels, "node", json_member_text(endpoint, "nodeName"));
    targets_add_label(targets, &labels, "zone", json_member_text(endpoint, "zone"));
    text_format(id, sizeof(id), "%s%s", slice->group, pod[0] != '\0' ? pod : host);
    struct target *target = targets_add(targets, id, host, slice->port, &labels);
    target->group = slice->group;
    target->port_name = slice->port_name;
    if (host[0] == '\0')
        targets_refuse(targets, target, "is listed without an address");
    else if (slice->wanted[0] != '\0' && slice->port_name == NULL)
        targets_refuse(targets, target, "has no port named '%s'; add it, or correct port_name",
                       slice->wanted);
}

/* Kubernetes copies the labels of a service to its slices, and keeps one even without pods. */
static int parse_slice(struct targets *targets, const json_t *json, struct errbuf *e)
{
    const json_t *metadata = json_object_get(json, "metadata");
    const json_t *ports = json_object_get(json, "ports");
    const json_t *endpoints = json_object_get(json, "endpoints");
    json_t *given = json_object_get(metadata, "labels");
    const char *service = json_member_text(given, SERVICE_LABEL);
    const char *space = json_member_text(metadata, "namespace");
    bool is_named = source_param(targets->source, "service", NULL) != NULL;
    struct slice slice = {.wanted = is_named ? "" : json_member_text(given, "ephor_port")};
    char group[TARGET_ID_SIZE] = "";
    if (!is_named && strcmp(service, "kubernetes") == 0 && strcmp(space, "default") == 0)
        return ERR_OK;
    if (slice.wanted[0] == '\0')
        slice.wanted = source_param(targets->source, "port_name", "");
    if (is_named && slice.wanted[0] == '\0' && json_array_size(ports) > 1)
        return err_set(e, ERR_INVALID, "the service has several ports; set port_name");
    if (lists_all_namespaces(targets->source))
        text_format(group, sizeof(group), "%s/%s/", space, service);
    else if (!is_named)
        text_format(group, sizeof(group), "%s/", service);
    slice.group = targets_copy_text(targets, group);
    choose_port(&slice, ports, !is_named);
    if (slice.port_name != NULL)
        slice.port_name = targets_copy_text(targets, slice.port_name);
    if (group[0] != '\0') {
        targets_add_label(targets, &slice.labels, "service", service);
        targets_add_label(targets, &slice.labels, "namespace", space);
        targets_add_label(targets, &slice.labels, "port_name",
                          slice.port_name == NULL ? "" : slice.port_name);
        add_own_labels(targets, &slice.labels, given);
    }
    struct target *empty =
        json_array_size(endpoints) == 0 ? targets_add_empty(targets, &slice.labels) : NULL;
    if (empty != NULL)
        empty->group = slice.group;
    for (size_t i = 0; i < json_array_size(endpoints); i++)
        add_endpoint(targets, &slice, json_array_get(endpoints, i));
    return ERR_OK;
}

static void set_port(json_t *ports, const char *group, const char *name)
{
    int result =
        json_object_set_new_nocheck(ports, group, name == NULL ? json_null() : json_string(name));
    PRE(result == 0);
}

/* A pod that lacks the port of its service must not get clients on another one. */
void kubernetes_join_slices(struct targets *targets)
{
    if (lists_nodes(targets->source) || targets->empty_groups.failed)
        return;
    json_t *ports = json_object(); /* The best one of each service. */
    struct target **groups = (void *)targets->empty_groups.data;
    size_t kept = 0;
    for (size_t i = 0; i < targets_count(targets); i++) {
        const struct target *target = targets_at(targets, i);
        const json_t *best = json_object_get(ports, target->group);
        if (best == NULL || is_better_port(target->port_name, json_string_value(best)))
            set_port(ports, target->group, target->port_name);
    }
    for (size_t i = 0; i < targets_count(targets); i++) {
        struct target *target = targets_at(targets, i);
        const char *best = json_string_value(json_object_get(ports, target->group));
        if (target->group[0] != '\0' && is_better_port(best, target->port_name))
            targets_refuse(targets, target, "lacks the port '%s' of its service; add it to the pod",
                           best);
    }
    for (size_t i = 0; i < targets->empty_groups.size / sizeof(void *); i++) {
        if (json_object_get(ports, groups[i]->group) != NULL)
            continue;
        set_port(ports, groups[i]->group, NULL);
        groups[kept++] = groups[i];
    }
    buf_cut(&targets->empty_groups, kept * sizeof(void *));
    json_decref(ports);
}

/* ---------------------------------------------------------------- nodes and pages */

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
    add_own_labels(targets, &labels, given);
    const json_t *ready = find_element(
        json_object_get(json_object_get(node, "status"), "conditions"), "type", "Ready");
    if (ready != NULL)
        labels.condition = condition_of(strcmp(json_member_text(ready, "status"), "True") == 0);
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
    json_t *list = foreign_json_read(text, size, 0, &error);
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
        buf_text(&url, "/apis/discovery.k8s.io/v1");
        if (!lists_all_namespaces(source))
            reading_url_add(&url, "/namespaces/", source_param(source, "namespace", "default"));
        buf_text(&url, "/endpointslices?limit=100&labelSelector=kubernetes.io%2Fservice-name");
        reading_url_add(&url, "%3D", source_param(source, "service", ""));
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
    kubernetes_join_slices(&reading->targets);
    return err;
}
