/* Kafka: brokers, controller and partitions, as one broker knows them. The messages are specified
 * in clients/src/main/resources/common/message/ of Kafka's source.
 *
 * A request for the metadata of a topic can create it, so the check requests all topics and selects
 * among them. It reads that answer topic by topic, because large clusters send many megabytes. */
#include "checks/kinds/list.h"
#include "checks/kinds/patterns.h"
#include "checks/kinds/scram.h"
#include "checks/kinds/stranger.h"
#include "checks/kinds/wire.h"
#include "checks/range.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/rows.h"

#include <string.h>

enum api {
    METADATA = 3,
    SASL_HANDSHAKE = 17,
    API_VERSIONS = 18,
    DESCRIBE_CONFIGS = 32,
    SASL_AUTHENTICATE = 36
};

/* Version 1 of Metadata adds the controller, those after 4 add nothing that the check needs, and 9
 * changes the encoding. */
enum { METADATA_MIN = 1, METADATA_BEST = 4, METADATA_MAX = 8, NOT_OFFERED = -1 };
enum { ANSWER_MAX = 64 << 20, TOPIC_SIZE = 256, SUSPECTS_MAX = 128 };
enum { UNSUPPORTED_SASL_MECHANISM = 33, RESOURCE_OF_TOPIC = 2 };

enum mechanism { SCRAM_SHA_512, SCRAM_SHA_256, PLAIN, MECHANISMS };
static const char *const mechanism_names[] = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"};
static const char minimum_key[] = "min.insync.replicas";

struct login {
    enum mechanism mechanism;
    unsigned excluded; /* These mechanisms, as bits, have failed or are not offered. */
    int error;         /* of the last rejected password */
    struct scram scram;
};

struct suspect { /* This topic has replicas that are out of sync. */
    char topic[TOPIC_SIZE];
    int64_t in_sync; /* in the worst of those partitions */
    int64_t minimum; /* 0: The broker has not reported it. */
};

struct fault {
    unsigned partitions;
    char topic[TOPIC_SIZE]; /* the first one that has it */
};

struct kafka {
    enum api asked;
    int64_t version; /* of Metadata */
    int64_t configs_version, login_version;
    struct login login;
    bool has_metadata;
    size_t bytes_left;
    int64_t topics_left;
    struct patterns topics;
    int brokers, controller;
    unsigned partitions;
    struct fault offline, under_replicated;
    size_t suspect_count;
    struct suspect suspects[SUSPECTS_MAX];
};

/* ---------------------------------------------------------------- requests */

static void send_number(struct ephor_talk *talk, uint64_t number, int size)
{
    uint8_t bytes[4] = {0};
    for (int i = 0; i < size; i++)
        bytes[i] = (uint8_t)(number >> 8 * (size - 1 - i));
    ephor_send(talk, bytes, (size_t)size);
}

static void send_string(struct ephor_talk *talk, const char *text)
{
    send_number(talk, strlen(text), 2);
    ephor_send(talk, text, strlen(text));
}

/* Only one request is open at a time, so its key also serves as the correlation id. */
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

/* The list of topics is null, which means all. Version 4 adds AllowAutoTopicCreation, and version 8
 * two flags that request permissions. */
static void request_metadata(struct ephor_talk *talk)
{
    static const uint8_t body[] = {0xff, 0xff, 0xff, 0xff, false, false, false};
    const struct kafka *kafka = talk->own;
    size_t size = kafka->version < 4 ? 4 : kafka->version < 8 ? 5 : sizeof(body);
    send_header(talk, METADATA, kafka->version, size);
    ephor_send(talk, body, size);
}

static void request_minimums(struct ephor_talk *talk)
{
    const struct kafka *kafka = talk->own;
    size_t size = 4 + 1;
    for (size_t i = 0; i < kafka->suspect_count; i++)
        size += 1 + 2 + strlen(kafka->suspects[i].topic) + 4 + 2 + strlen(minimum_key);
    send_header(talk, DESCRIBE_CONFIGS, kafka->configs_version, size);
    send_number(talk, kafka->suspect_count, 4);
    for (size_t i = 0; i < kafka->suspect_count; i++) {
        send_number(talk, RESOURCE_OF_TOPIC, 1);
        send_string(talk, kafka->suspects[i].topic);
        send_number(talk, 1, 4);
        send_string(talk, minimum_key);
    }
    send_number(talk, false, 1); /* IncludeSynonyms */
}

/* A run begins with the mechanism that worked last, because brokers log each failed attempt. */
static void request_mechanism(struct ephor_talk *talk)
{
    struct login *login = &((struct kafka *)talk->own)->login;
    const uint8_t *last = ephor_keep(talk, NULL, 1);
    if (login->excluded == 0 && last != NULL)
        login->mechanism = (enum mechanism)(*last % MECHANISMS);
    send_header(talk, SASL_HANDSHAKE, 1, 2 + strlen(mechanism_names[login->mechanism]));
    send_string(talk, mechanism_names[login->mechanism]);
}

static void request_scram(struct ephor_talk *talk)
{
    const struct kafka *kafka = talk->own;
    size_t size = strlen(kafka->login.scram.message);
    send_header(talk, SASL_AUTHENTICATE, kafka->login_version, 4 + size);
    send_number(talk, size, 4);
    ephor_send(talk, kafka->login.scram.message, size);
}

/* The message is that of RFC 4616. */
static void request_plain(struct ephor_talk *talk)
{
    const struct kafka *kafka = talk->own;
    const char *user = ephor_setting(talk, "user"), *password = ephor_setting(talk, "password");
    size_t size = strlen(user) + strlen(password) + 2;
    send_header(talk, SASL_AUTHENTICATE, kafka->login_version, 4 + size);
    send_number(talk, size, 4);
    ephor_send(talk, "", 1);
    ephor_send(talk, user, strlen(user) + 1);
    ephor_send(talk, password, strlen(password));
}

/* ---------------------------------------------------------------- the result */

/* Makes an item of each topic that refuses producers, and returns the first one, or NULL. */
static const struct suspect *report_starved(struct ephor_talk *talk, bool *are_all_known)
{
    const struct kafka *kafka = talk->own;
    const struct suspect *first = NULL;
    for (size_t i = 0; i < kafka->suspect_count; i++) {
        const struct suspect *suspect = &kafka->suspects[i];
        *are_all_known &= suspect->minimum > 0;
        if (suspect->in_sync >= suspect->minimum)
            continue;
        ephor_item(talk, suspect->topic, EPHOR_CRITICAL);
        first = first == NULL ? suspect : first;
    }
    return first;
}

/* All brokers report these faults alike, and restarting one that answers would add to them. */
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
    bool knows_minimums = true;
    const struct suspect *starved = report_starved(talk, &knows_minimums);
    ephor_serves(talk);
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
    else if (starved != NULL)
        ephor_end(
            talk, EPHOR_CRITICAL, "wrong",
            "topic %s refuses producers with acks=all: a partition has %d in sync, and %s is %d",
            starved->topic, (int)starved->in_sync, minimum_key, (int)starved->minimum);
    else if (!is_critical && patterns_find_unmatched(&kafka->topics, missing))
        ephor_end(talk, EPHOR_UNKNOWN, "no-data",
                  "no topic matches '%s', or this user may not describe it", missing);
    else if (!is_critical && kafka->partitions == 0 && !patterns_have_name(&kafka->topics, "!*"))
        ephor_end(talk, EPHOR_UNKNOWN, "no-data",
                  "it shows no topic: allow this user to describe topics, or set topics = [ \"!*\" "
                  "] to check only the brokers");
    else
        ephor_end(
            talk, EPHOR_OK, "", "%d broker%s, %u partition%s%s%s%s", kafka->brokers,
            kafka->brokers == 1 ? "" : "s", kafka->partitions, kafka->partitions == 1 ? "" : "s",
            behind > 0 ? ", replicas out of sync in topic " : "", kafka->under_replicated.topic,
            knows_minimums ? "" : "; min.insync.replicas is unknown: allow DescribeConfigs");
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

static bool is_text(struct wire string, const char *text)
{
    return string.size == strlen(text) && memcmp(string.at, text, string.size) == 0;
}

/* Returns the offered version that is nearest to `best`, or NOT_OFFERED. */
static int64_t choose_version(struct wire apis, enum api api, int64_t best)
{
    while (apis.size > 0) {
        int64_t key = wire_big_endian(&apis, 2);
        int64_t min = wire_big_endian(&apis, 2), max = wire_big_endian(&apis, 2);
        if (key == api)
            return best < min ? min : best > max ? max : best;
    }
    return NOT_OFFERED;
}

static void read_versions(struct ephor_talk *talk, struct wire *in)
{
    struct kafka *kafka = talk->own;
    int64_t error = wire_big_endian(in, 2);
    struct wire apis = wire_take(in, 6 * wire_big_endian(in, 4));
    if (in->is_short)
        return;
    kafka->version = choose_version(apis, METADATA, METADATA_BEST);
    kafka->configs_version = choose_version(apis, DESCRIBE_CONFIGS, 1);
    kafka->login_version = choose_version(apis, SASL_AUTHENTICATE, 0) > 0;
    if (error != 0 || kafka->version == NOT_OFFERED)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "it does not offer Metadata: use the port of a broker, not of a controller");
    else if (kafka->version < METADATA_MIN || kafka->version > METADATA_MAX)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "it offers Metadata in none of the versions %d to %d: use a check of type tcp",
                  METADATA_MIN, METADATA_MAX);
    else if (ephor_setting(talk, "user")[0] != '\0')
        request_mechanism(talk);
    else
        request_metadata(talk);
}

/* A user may have a password for only one of the mechanisms. A failure ends the connection. */
static void try_next_mechanism(struct ephor_talk *talk, struct login *login)
{
    login->excluded |= 1U << login->mechanism;
    for (enum mechanism next = 0; next < MECHANISMS; next++) {
        if ((login->excluded >> next & 1) == 0) {
            login->mechanism = next;
            ephor_reconnect(talk);
            return;
        }
    }
    if (login->error != 0)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it rejects the login (error %d): check user and secret_file", login->error);
    else
        ephor_end(
            talk, EPHOR_UNKNOWN, "unsupported",
            "it does not offer SASL PLAIN or SCRAM: use another listener, or a client certificate");
}

static void read_mechanisms(struct ephor_talk *talk, struct login *login, struct wire *in)
{
    int error = (int)wire_big_endian(in, 2);
    unsigned offered = 0;
    for (int64_t left = wire_big_endian(in, 4); left > 0 && !in->is_short; left--) {
        struct wire name = take_string(in);
        for (unsigned i = 0; i < MECHANISMS; i++)
            offered |= (unsigned)is_text(name, mechanism_names[i]) << i;
    }
    if (in->is_short)
        return;
    login->excluded |= offered == 0 ? 0 : ~offered; /* A proxy may name none. */
    login->scram = (struct scram){.is_sha512 = login->mechanism == SCRAM_SHA_512};
    if (error == UNSUPPORTED_SASL_MECHANISM)
        try_next_mechanism(talk, login);
    else if (error != 0)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it rejects the login (error %d): remove user if this listener has no SASL",
                  error);
    else if (login->mechanism == PLAIN)
        request_plain(talk);
    else if (scram_begin(&login->scram, talk))
        request_scram(talk);
    else
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "user is too long for SCRAM");
}

static void read_login(struct ephor_talk *talk, struct login *login, struct wire *in)
{
    int error = (int)wire_big_endian(in, 2);
    take_string(in); /* error message */
    struct wire reply = wire_take(in, error == 0 ? wire_big_endian(in, 4) : 0);
    if (in->is_short)
        return;
    if (error != 0) {
        login->error = error;
        try_next_mechanism(talk, login);
    } else if (login->mechanism == PLAIN || scram_verify(&login->scram, reply)) {
        uint8_t *last = ephor_keep(talk, NULL, 1);
        if (last != NULL)
            *last = (uint8_t)login->mechanism;
        request_metadata(talk);
    } else if (login->scram.signature[0] != '\0') {
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it does not prove that it knows the password: verify host and port");
    } else if (scram_answer(&login->scram, talk, reply)) {
        request_scram(talk);
    } else {
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "its SCRAM challenge is invalid, or does not have %d to %d iterations",
                  SCRAM_ROUNDS_MIN, SCRAM_ROUNDS_MAX);
    }
}

/* Reads the settings of one topic. Returns 0 if they lack the minimum. */
static int64_t read_minimum(struct wire *in)
{
    int64_t minimum = 0;
    for (int64_t left = wire_big_endian(in, 4); left > 0 && !in->is_short; left--) {
        char digits[16];
        struct wire key = take_string(in), value = take_string(in);
        wire_take(in, 3); /* is read-only, source, is sensitive */
        for (int64_t synonyms = wire_big_endian(in, 4); synonyms > 0 && !in->is_short; synonyms--) {
            take_string(in);
            take_string(in);
            wire_take(in, 1);
        }
        text_sanitize(digits, sizeof(digits), value.at, value.size);
        if (is_text(key, minimum_key) && !text_parse_int(digits, 1, INT32_MAX, &minimum))
            minimum = 0;
    }
    return minimum;
}

/* The broker has shown that it works, so a malformed answer only leaves the minimums unknown. */
static void read_minimums(struct ephor_talk *talk, struct wire in)
{
    struct kafka *kafka = talk->own;
    wire_take(&in, 4); /* throttle time */
    for (int64_t left = wire_big_endian(&in, 4); left > 0 && !in.is_short; left--) {
        wire_take(&in, 2); /* error */
        take_string(&in);  /* its message */
        wire_take(&in, 1); /* type */
        struct wire topic = take_string(&in);
        int64_t minimum = read_minimum(&in);
        for (size_t i = 0; i < kafka->suspect_count; i++)
            if (is_text(topic, kafka->suspects[i].topic))
                kafka->suspects[i].minimum = minimum;
    }
    judge(talk);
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

/* A full list keeps the topics with the fewest replicas in sync. */
static void add_suspect(struct kafka *kafka, const char *topic, int64_t in_sync)
{
    struct suspect *place = kafka->suspects;
    if (kafka->suspect_count < SUSPECTS_MAX) {
        place += kafka->suspect_count++;
    } else {
        for (size_t i = 1; i < SUSPECTS_MAX; i++)
            if (kafka->suspects[i].in_sync > place->in_sync)
                place = &kafka->suspects[i];
        if (place->in_sync <= in_sync)
            return;
    }
    text_copy(place->topic, sizeof(place->topic), topic);
    place->in_sync = in_sync;
}

static void read_topic(struct kafka *kafka, struct wire *in)
{
    char topic[TOPIC_SIZE];
    unsigned partitions = 0, offline = 0, under_replicated = 0;
    size_t fewest = SIZE_MAX;
    int64_t error = wire_big_endian(in, 2);
    struct wire name = take_string(in);
    wire_take(in, 1); /* is internal */
    for (int64_t count = wire_big_endian(in, 4); partitions < count && !in->is_short;
         partitions++) {
        wire_take(in, 2 + 4); /* error and index */
        bool has_leader = wire_big_endian(in, 4) >= 0;
        wire_take(in, kafka->version >= 7 ? 4 : 0); /* epoch of the leader */
        size_t replicas = skip_brokers(in), in_sync = skip_brokers(in);
        if (kafka->version >= 5)
            skip_brokers(in); /* offline replicas */
        if (has_leader && in_sync < replicas && in_sync < fewest)
            fewest = in_sync;
        offline += !has_leader;
        under_replicated += has_leader && in_sync < replicas;
    }
    wire_take(in, kafka->version >= 8 ? 4 : 0); /* permissions */
    if (in->is_short)
        return;
    kafka->topics_left--;
    text_sanitize(topic, sizeof(topic), name.at, name.size);
    if ((error != 0 && partitions == 0) || !patterns_select(&kafka->topics, topic))
        return;
    kafka->partitions += partitions;
    add_fault(&kafka->offline, offline, topic);
    add_fault(&kafka->under_replicated, under_replicated, topic);
    if (under_replicated > 0)
        add_suspect(kafka, topic, (int64_t)fewest);
}

/* Skips what follows the topics. Versions 1 and 2 of DescribeConfigs have the same format. */
static size_t finish_metadata(struct ephor_talk *talk, size_t size)
{
    struct kafka *kafka = talk->own;
    size_t used = size < kafka->bytes_left ? size : kafka->bytes_left;
    kafka->has_metadata = true;
    kafka->bytes_left -= used;
    if (kafka->suspect_count == 0 || kafka->configs_version < 1 || kafka->configs_version > 2)
        judge(talk);
    else if (kafka->bytes_left == 0)
        request_minimums(talk);
    return used;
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
    bool is_cut = in.is_short && size >= kafka->bytes_left;
    kafka->bytes_left -= used;
    if (kafka->topics_left < 0 || kafka->brokers < 0 || is_cut)
        ephor_end(talk, EPHOR_CRITICAL, "protocol", "its metadata is malformed");
    else if (!in.is_short)
        used += finish_metadata(talk, size - used);
    return used;
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    struct kafka *kafka = talk->own;
    struct wire in = {bytes, size, false};
    if (kafka->bytes_left > 0)
        return kafka->has_metadata ? finish_metadata(talk, size) : take_metadata(talk, bytes, size);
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
    else if (kafka->asked == DESCRIBE_CONFIGS)
        read_minimums(talk, body);
    else if (kafka->asked == SASL_HANDSHAKE)
        read_mechanisms(talk, &kafka->login, &body);
    else
        read_login(talk, &kafka->login, &body);
    if (body.is_short)
        stranger_end(talk, "Kafka", bytes, size);
    return size - in.size;
}

/* A listener with SASL answers ApiVersions, and disconnects a client that does not log in next. */
static void closed(struct ephor_talk *talk, const char *bytes, size_t size)
{
    const struct kafka *kafka = talk->own;
    (void)bytes;
    if (kafka->has_metadata)
        judge(talk);
    else if (kafka->asked == METADATA && kafka->bytes_left == 0 && size == 0 &&
             ephor_setting(talk, "user")[0] == '\0')
        ephor_end(talk, EPHOR_UNKNOWN, "refusal",
                  "it answers, but disconnects a client without a login: set user and secret_file");
}

static void timed_out(struct ephor_talk *talk)
{
    const struct kafka *kafka = talk->own;
    if (kafka->has_metadata)
        judge(talk);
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
    .timed_out = timed_out,
};

static const struct conf_row rows[] = {
    ARRAY("checks.*.topics", TEXT, PATTERNS_MAX, .only = "kafka",
          .flags = CONF_PARAM | CONF_HAS_MACROS,
          .help = "Shell patterns for the topics whose partitions count, written as in "
                  "checks.*.rows. If not set, all count."),
    TEXT("checks.*.brokers_warning", RANGE, 63, .only = "kafka", .flags = CONF_PARAM,
         .help = "Range for the number of live brokers; outside of it the check is WARNING."),
    TEXT("checks.*.brokers_critical", RANGE, 63, .only = "kafka", .flags = CONF_PARAM,
         .help = "Range outside of which the check is CRITICAL."),
    END,
};

const struct kind_settings settings_kafka = {
    .takes = "user|secret_file|warning|critical|tls|tls_cert|tls_key", .rows = rows};
