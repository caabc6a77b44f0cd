/* Prometheus, and what answers like it: the value of a query, judged by warning and critical. It
 * tells of others, so that a Prometheus that does not answer is no reason to do anything. */
#include "checks/kinds/list.h"
#include "checks/kinds/stranger.h"
#include "orchestrator/base/foreign_json.h"

#include <jansson.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
    QUERY_MAX = 16384,
    IN_ADDRESS_MAX = 512, /* of which each byte may become three */
    HEAD_MAX = 320,
    REQUEST_SIZE = HEAD_MAX + 3 * QUERY_MAX + 1,
    JSON_SIZE_MAX = 256 << 10,
    SERIES_MAX = 100,
    LABEL_SIZE = 64
};

/* Long queries are sent as forms are, since addresses have a limit; short ones stand in logs. */
static void begin(struct ephor_talk *talk)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~";
    const char *query = ephor_setting(talk, "query");
    char request[REQUEST_SIZE];
    int head =
        snprintf(request, HEAD_MAX,
                 "%s %s/api/v1/query%cquery=", strlen(query) > IN_ADDRESS_MAX ? "POST" : "GET",
                 ephor_setting(talk, "path"), strlen(query) > IN_ADDRESS_MAX ? '\n' : '?');
    if (strlen(query) > QUERY_MAX || head >= HEAD_MAX) {
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "the query is longer than %d bytes",
                  QUERY_MAX);
        return;
    }
    size_t used = (size_t)head;
    for (; *query != '\0'; query++) {
        if (strchr(plain, *query) != NULL)
            request[used++] = *query;
        else
            used += (size_t)snprintf(request + used, 4, "%%%02X", (unsigned char)*query);
    }
    ephor_send(talk, request, used);
}

/* The labels' values, as far as performance data can have them: "web1:9100/node". */
static void write_label(const json_t *metric, char label[LABEL_SIZE])
{
    static const char fine[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:/@%+";
    const char *name;
    json_t *value;
    size_t used = 0;
    json_object_foreach((json_t *)(uintptr_t)metric, name, value)
    {
        const char *text = json_string_value(value);
        if (text == NULL || strcmp(name, "__name__") == 0)
            continue;
        if (used > 0 && used < LABEL_SIZE - 1)
            label[used++] = '/';
        for (; *text != '\0' && used < LABEL_SIZE - 1; text++)
            label[used++] = strchr(fine, *text) != NULL ? *text : '_';
    }
    label[used] = '\0';
    if (used == 0)
        snprintf(label, LABEL_SIZE, "value");
}

/* A pair of time and value. False: the query divided by zero, or the like. */
static bool take_value(struct ephor_talk *talk, const json_t *pair, const char *label,
                       double *value)
{
    const char *text = json_string_value(json_array_get(pair, 1));
    *value = text == NULL ? NAN : strtod(text, NULL);
    if (isnan(*value))
        return false;
    ephor_measure(talk, label, *value, "", ephor_setting(talk, "warning"),
                  ephor_setting(talk, "critical"));
    return true;
}

static void end_without(struct ephor_talk *talk)
{
    static const char *const names[] = {"ok", "warning", "critical"};
    const char *state = ephor_setting(talk, "no_data");
    int i = 0;
    while (i < 3 && strcmp(names[i], state) != 0)
        i++;
    ephor_end(talk, (enum ephor_state)i, i == EPHOR_OK ? "" : "no-data", "the query has no data");
}

static void judge_series(struct ephor_talk *talk, const json_t *list)
{
    char label[LABEL_SIZE] = "value";
    size_t count = json_array_size(list), with_value = 0;
    double value = 0;
    if (count > SERIES_MAX) {
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "the query has %zu series, at most %d are judged: aggregate them, as with max()",
                  count, SERIES_MAX);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        const json_t *series = json_array_get(list, i);
        if (count > 1)
            write_label(json_object_get(series, "metric"), label);
        with_value += take_value(talk, json_object_get(series, "value"), label, &value);
    }
    if (with_value == 0)
        end_without(talk);
    else if (with_value == 1)
        ephor_end(talk, EPHOR_OK, "", "the value is %.15g", value);
    else
        ephor_end(talk, EPHOR_OK, "", "%zu series have values", with_value);
}

static void judge(struct ephor_talk *talk, const json_t *answer)
{
    const json_t *data = json_object_get(answer, "data");
    const char *error = json_string_value(json_object_get(answer, "error"));
    const char *type = json_string_value(json_object_get(data, "resultType"));
    const json_t *result = json_object_get(data, "result");
    const char *warning = json_string_value(json_array_get(json_object_get(answer, "warnings"), 0));
    double value;
    if (error != NULL)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "Prometheus reports: %.400s", error);
    else if (warning != NULL) /* as when a store of Thanos does not answer */
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "the answer may be incomplete: %.400s", warning);
    else if (type != NULL && strcmp(type, "vector") == 0)
        judge_series(talk, result);
    else if (type == NULL || strcmp(type, "scalar") != 0)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "the query has a %.40s, wanted a scalar or instant vector",
                  type == NULL ? "nothing" : type);
    else if (take_value(talk, result, "value", &value))
        ephor_end(talk, EPHOR_OK, "", "the value is %.15g", value);
    else
        end_without(talk);
}

static size_t take(struct ephor_talk *talk, const char *bytes, size_t size)
{
    json_t *json = size > JSON_SIZE_MAX ? NULL : foreign_json_read(bytes, size, 0, NULL);
    char words[STRANGER_WORDS_SIZE];
    if (talk->status == 401)
        ephor_end(talk, EPHOR_UNKNOWN, "refusal", "it rejects the login: see user, secret_file");
    else if (size > JSON_SIZE_MAX)
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported",
                  "the answer is longer than %d KiB: aggregate, as with max()",
                  JSON_SIZE_MAX >> 10);
    else if (!json_is_object(json))
        ephor_end(talk, EPHOR_UNKNOWN, "protocol", "this is not Prometheus: HTTP %d, %s",
                  talk->status, stranger_words(words, bytes, size));
    else
        judge(talk, json);
    json_decref(json);
    return size;
}

const struct ephor_kind kind_prometheus = {
    .api = EPHOR_CHECK_API,
    .name = "prometheus",
    .way = EPHOR_HTTP,
    .port = 9090,
    .begin = begin,
    .take = take,
    .is_witness = true,
};

const struct kind_settings settings_prometheus = {
    .takes = "trend|query|user|secret_file|path|no_data|warning|critical|tls|tls_cert|tls_key",
    .needs = "query"};
