/* Kafka: brokers, controller and partitions, as one broker knows them. The messages are specified
 * in clients/src/main/resources/common/message/ of Kafka's source.
 *
 * A request that names a topic can create it, so the check requests all topics and selects among
 * them. It reads that answer topic by topic, because large clusters send many megabytes. */
#include "checks/kinds/list.h"
#include "checks/kinds/patterns.h"
#include "checks/kinds/stranger.h"
#include "checks/kinds/wire.h"
#include "checks/range.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/rows.h"

#include <string.h>

enum api { METADATA = 3, SASL_HANDSHAKE = 17, API_VERSIONS = 18, SASL_AUTHENTICATE = 36 };

/* Version 1 of Metadata adds the controller. Kafka 1.0 to 4 support version 4. */
enum { METADATA_MIN = 1, METADATA_MAX = 4, ANSWER_MAX = 64 << 20, TOPIC_SIZE = 256 };
enum { UNSUPPORTED_SASL_MECHANISM = 33 };

struct fault {
    unsigned partitions;
    char topic[TOPIC_SIZE]; /* the first one that has it */
};

struct kafka {
    enum api asked;
    int64_t version; /* of Metadata */
    size_t bytes_left;
    int64_t topics_left;
    struct patterns topics;
    int brokers, controller;
    unsigned partitions;
    struct fault offline, under_replicated;
};

/* ---------------------------------------------------------------- requests */

static void send_number(struct ephor_talk *talk, uint64_t number, int size)
{
    uint8_t bytes[4] = {0};
    for (int i = 0; i < size; i++)
        bytes[i] = (uint8_t)(number >> 8 * (size - 1 - i));
    ephor_send(talk, bytes, (size_t)size);
}

/* Each API is requested once, so its key also serves as the correlation id. */
static void send_header(struct ephor_talk *talk, enum api api, int64_t version, size_t body_size)
{
    static const char client[] = "\0\5ephor";
    struct kafka *kafka = talk->own;
    kafka->asked = api;
    send_number(talk, 8 + sizeof(client) - 1 + body_size, 4);
    send_number(talk, api, 2);
    send_number(talk, (uint64_t)version, 2);
    send_number(talk, api, 4);
    ephor_send(talk, client, sizeof(client) - 1);
}

static void begin(struct ephor_talk *talk)
{
    struct kafka *kafka = talk->own;
    kafka->topics.lines = ephor_setting(talk, "topics");
    send_header(talk, API_VERSIONS, 0, 0);
}

/* The list of topics is null, which means all. Version 4 adds AllowAutoTopicCreation. */
static void request_metadata(struct ephor_talk *talk)
{
    static const uint8_t body[] = {0xff, 0xff, 0xff, 0xff, false};
    const struct kafka *kafka = talk->own;
    size_t size = sizeof(body) - (kafka->version < 4);
    send_header(talk, METADATA, kafka->version, size);
    ephor_send(talk, body, size);
}

static void request_mechanism(struct ephor_talk *talk)
{
    static const char body[] = "\0\5PLAIN";
    send_header(talk, SASL_HANDSHAKE, 1, sizeof(body) - 1);
    ephor_send(talk, body, sizeof(body) - 1);
}

/* The message is that of RFC 4616. */
static void request_login(struct ephor_talk *talk)
{
    const char *user = ephor_setting(talk, "user"), *password = ephor_setting(talk, "password");
    size_t size = strlen(user) + strlen(password) + 2;
    send_header(talk, SASL_AUTHENTICATE, 0, 4 + size);
    send_number(talk, size, 4);
    ephor_send(talk, "", 1);
    ephor_send(talk, user, strlen(user) + 1);
    ephor_send(talk, password, strlen(password));
}

/* ---------------------------------------------------------------- the result */

static void judge(struct ephor_talk *talk)
{
    const struct kafka *kafka = talk->own;
    const char *warning = ephor_setting(talk, "warning"),
               *critical = ephor_setting(talk, "critical");
    const char *brokers_critical = ephor_setting(talk, "brokers_critical");
    unsigned behind = kafka->under_replicated.partitions;
    char missing[PATTERN_SIZE];
    bool is_critical =
        range_breaks(critical, behind) || range_breaks(brokers_critical, kafka->brokers);
    ephor_measure(talk, "brokers", kafka->brokers, "", ephor_setting(talk, "brokers_warning"),
                  brokers_critical);
    ephor_measure(talk, "partitions", kafka->partitions, "", "", "");
    ephor_measure(talk, "offline", kafka->offline.partitions, "", "", "");
    ephor_measure(talk, "under_replicated", behind, "", warning[0] == '\0' ? "0" : warning,
                  critical);
    if (kafka->offline.partitions > 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "%u of %u partitions offline, the first in topic %s", kafka->offline.partitions,
                  kafka->partitions, kafka->offline.topic);
    else if (kafka->controller < 0)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "the cluster has no controller");
    else if (!is_critical && patterns_find_unmatched(&kafka->topics, missing))
        ephor_end(talk, EPHOR_UNKNOWN, "no-data",
                  "no topic matches '%s', or this user may not describe it", missing);
    else
        ephor_end(
            talk, EPHOR_OK, "", "%d broker%s, %u partition%s%s%s", kafka->brokers,
            kafka->brokers == 1 ? "" : "s", kafka->partitions, kafka->partitions == 1 ? "" : "s",
            behind > 0 ? ", replicas out of sync in topic " : "", kafka->under_replicated.topic);
}

/* ---------------------------------------------------------------- answers
 * A function that finds its input short has no effect, and is called again with more of it. */

static struct wire take_string(struct wire *in)
{
    int64_t size = wire_big_endian(in, 2);
    return wire_take(in, size == -1 ? 0 : size);
}

/* Returns the length of an array of broker ids. */
static size_t skip_brokers(struct wire *in)
{
    return wire_take(in, 4 * wire_big_endian(in, 4)).size / 4;
}

static void read_versions(struct ephor_talk *talk, struct wire *in)
{
    struct kafka *kafka = talk->own;
    int64_t error = wire_big_endian(in, 2);
    struct wire apis = wire_take(in, 6 * wire_big_endian(in, 4));
    if (in->is_short)
        return;
    while (apis.size > 0) {
        int64_t key = wire_big_endian(&apis, 2);
        int64_t min = wire_big_endian(&apis, 2), max = wire_big_endian(&apis, 2);
        if (key == METADATA && min <= METADATA_MAX)
            kafka->version = max < METADATA_MAX ? max : METADATA_MAX;
    }
    if (error != 0 || kafka->version < METADATA_MIN)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "it does not offer Metadata in versions %d to %d: use the port of a broker, not "
                  "of a controller",
                  METADATA_MIN, METADATA_MAX);
    else if (ephor_setting(talk, "user")[0] != '\0')
        request_mechanism(talk);
    else
        request_metadata(talk);
}

static void read_login(struct ephor_talk *talk, struct wire *in)
{
    const struct kafka *kafka = talk->own;
    int error = (int)wire_big_endian(in, 2);
    if (in->is_short)
        return;
    if (error == UNSUPPORTED_SASL_MECHANISM)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "it does not offer SASL PLAIN: use another listener, or a client certificate");
    else if (error != 0)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it rejects the login (error %d): %s", error,
                  kafka->asked == SASL_HANDSHAKE ? "remove user if this listener has no SASL"
                                                 : "check user and secret_file");
    else if (kafka->asked == SASL_HANDSHAKE)
        request_login(talk);
    else
        request_metadata(talk);
}

static void read_cluster(struct kafka *kafka, struct wire *in)
{
    wire_take(in, kafka->version >= 3 ? 4 : 0); /* throttle time */
    kafka->brokers = (int)wire_big_endian(in, 4);
    for (int i = 0; i < kafka->brokers && !in->is_short; i++) {
        wire_take(in, 4); /* id */
        take_string(in);  /* host */
        wire_take(in, 4); /* port */
        take_string(in);  /* rack */
    }
    if (kafka->version >= 2)
        take_string(in); /* cluster id */
    kafka->controller = (int)wire_big_endian(in, 4);
    kafka->topics_left = wire_big_endian(in, 4);
}

static void add_fault(struct fault *fault, unsigned partitions, const char *topic)
{
    if (fault->partitions == 0 && partitions > 0)
        text_copy(fault->topic, sizeof(fault->topic), topic);
    fault->partitions += partitions;
}

static void read_topic(struct kafka *kafka, struct wire *in)
{
    char topic[TOPIC_SIZE];
    unsigned partitions = 0, offline = 0, under_replicated = 0;
    int64_t error = wire_big_endian(in, 2);
    struct wire name = take_string(in);
    wire_take(in, 1); /* is internal */
    for (int64_t count = wire_big_endian(in, 4); partitions < count && !in->is_short;
         partitions++) {
        wire_take(in, 2 + 4); /* error and index */
        bool has_leader = wire_big_endian(in, 4) >= 0;
        size_t replicas = skip_brokers(in), in_sync = skip_brokers(in);
        offline += !has_leader;
        under_replicated += has_leader && in_sync < replicas;
    }
    if (in->is_short)
        return;
    kafka->topics_left--;
    text_sanitize(topic, sizeof(topic), name.at, name.size);
    if ((error != 0 && partitions == 0) || !patterns_select(&kafka->topics, topic))
        return;
    kafka->partitions += partitions;
    add_fault(&kafka->offline, offline, topic);
    add_fault(&kafka->under_replicated, under_replicated, topic);
}

static size_t take_metadata(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct kafka *kafka = talk->own;
    struct wire in = {bytes, size < kafka->bytes_left ? size : kafka->bytes_left, false};
    size_t used = 0;
    do {
        if (kafka->topics_left == 0)
            read_cluster(kafka, &in);
        else
            read_topic(kafka, &in);
        if (!in.is_short)
            used = (size_t)(in.at - bytes);
    } while (!in.is_short && kafka->topics_left > 0);
    if (kafka->topics_left < 0 || kafka->brokers < 0 || (in.is_short && size >= kafka->bytes_left))
        ephor_end(talk, EPHOR_CRITICAL, "protocol", "its metadata is malformed");
    else if (!in.is_short)
        judge(talk);
    kafka->bytes_left -= used;
    return used;
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct kafka *kafka = talk->own;
    struct wire in = {bytes, size, false};
    if (kafka->bytes_left > 0)
        return take_metadata(talk, bytes, size);
    int64_t length = wire_big_endian(&in, 4) - 4, correlation = wire_big_endian(&in, 4);
    if (in.is_short)
        return 0;
    if (length <= 0 || length > ANSWER_MAX || correlation != kafka->asked) {
        stranger_end(talk, "Kafka", bytes, size);
        return size;
    }
    if (kafka->asked == METADATA) {
        kafka->bytes_left = (size_t)length;
        return size - in.size + take_metadata(talk, in.at, in.size);
    }
    struct wire body = wire_take(&in, length);
    if (in.is_short)
        return 0;
    if (kafka->asked == API_VERSIONS)
        read_versions(talk, &body);
    else
        read_login(talk, &body);
    if (body.is_short)
        stranger_end(talk, "Kafka", bytes, size);
    return size - in.size;
}

/* A listener with SASL answers ApiVersions, and disconnects a client that does not log in next. */
static void closed(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct kafka *kafka = talk->own;
    (void)bytes;
    if (kafka->asked == METADATA && kafka->bytes_left == 0 && size == 0 &&
        ephor_setting(talk, "user")[0] == '\0')
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it answers, but disconnects a client without a login: set user and secret_file");
}

const struct ephor_kind kind_kafka = {
    .api = EPHOR_CHECK_API,
    .name = "kafka",
    .way = EPHOR_STREAM,
    .port = 9092,
    .own_size = sizeof(struct kafka),
    .begin = begin,
    .take = take,
    .closed = closed,
};

static const struct conf_row rows[] = {
    ARRAY("checks.*.topics", TEXT, PATTERNS_MAX, .only = "kafka",
          .flags = CONF_PARAM | CONF_HAS_MACROS,
          .help =
              "Patterns for the topics whose partitions count; \"!\" excludes. If not set, all."),
    TEXT("checks.*.brokers_warning", RANGE, 63, .only = "kafka", .flags = CONF_PARAM,
         .help = "Range for the number of live brokers; outside of it the check is WARNING."),
    TEXT("checks.*.brokers_critical", RANGE, 63, .only = "kafka", .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    END,
};

const struct kind_settings settings_kafka = {
    .takes = "user|secret_file|warning|critical|tls|tls_cert|tls_key", .rows = rows};
