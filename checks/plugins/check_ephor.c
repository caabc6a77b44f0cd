/* A plugin for those who keep Nagios or Icinga beside Ephor: the state of its cluster, or of one
 * service, as a controller tells it. What may be old is no answer: a quorum has to confirm it. */
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/api_client.h"

#include <getopt.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

enum status { STATUS_OK, STATUS_WARNING, STATUS_CRITICAL, STATUS_UNKNOWN, STATUS_COUNT };

static const char *const words[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};

static const char usage_text[] =
    "Usage: check_ephor [-H HOST[:PORT] | -S SOCKET] [-s SERVICE] [-t SECONDS]\n"
    "Checks that the controllers of Ephor have a leader and are all there; with -s, that\n"
    "a service works.\n"
    "\n"
    " -H, --hostname=HOST[:PORT]  where a controller has its status page (port 7480)\n"
    " -S, --socket=PATH           the socket of a controller on this machine (default\n"
    "                             " EPHOR_RUNDIR "/ctl.sock)\n"
    " -s, --service=NAME          the state of this service\n"
    " -t, --timeout=SECONDS       CRITICAL without an answer by then (default 10)\n"
    " -h, --help                  this text\n"
    " -V, --version               the version\n";

struct options {
    char at[300]; /* as api_call takes it */
    const char *service;
    int64_t timeout_s;
};

/* One line, whatever is in the text: a '|' would begin performance data. */
static enum status tell(const char *subject, enum status status, const char *text,
                        const char *perfdata)
{
    printf("EPHOR%s%s %s - ", subject[0] == '\0' ? "" : " ", subject, words[status]);
    for (; *text != '\0'; text++)
        putchar(*text == '|' ? '/' : (unsigned char)*text < ' ' ? ' ' : *text);
    printf("%s%s\n", perfdata[0] == '\0' ? "" : " | ", perfdata);
    return status;
}

/* ---------------------------------------------------------------- options */

static enum status refuse(const char *what, const char *value)
{
    char text[300];
    text_format(text, sizeof(text), "%s '%s', see --help", what, value);
    return tell("", STATUS_UNKNOWN, text, "");
}

static void set_host(struct options *options, const char *text)
{
    char host[256];
    uint16_t port = 7480;
    if (!text_split_port(text, host, sizeof(host), &port))
        text_copy(host, sizeof(host), text);
    bool is_bare_v6 = strchr(host, ':') != NULL && host[0] != '[';
    text_format(options->at, sizeof(options->at), is_bare_v6 ? "http://[%s]:%u" : "http://%s:%u",
                host, port);
}

/* STATUS_OK to go on; else what to exit with, and everything is said. */
static enum status parse_options(int argc, char **argv, struct options *options)
{
    static const struct option names[] = {
        {"hostname", required_argument, NULL, 'H'},
        {"socket", required_argument, NULL, 'S'},
        {"service", required_argument, NULL, 's'},
        {"timeout", required_argument, NULL, 't'},
        {"help", no_argument, NULL, 'h'},
        {"version", no_argument, NULL, 'V'},
        {NULL, 0, NULL, 0},
    };
    int letter;
    opterr = 0; /* everything is said on standard output, in one line */
    while ((letter = getopt_long(argc, argv, "H:S:s:t:hV", names, NULL)) != -1) {
        switch (letter) {
        case 'H':
            set_host(options, optarg);
            break;
        case 'S':
            text_copy(options->at, sizeof(options->at), optarg);
            break;
        case 's':
            options->service = optarg;
            break;
        case 't':
            if (!text_parse_int(optarg, 1, 3600, &options->timeout_s))
                return refuse("not a number of seconds:", optarg);
            break;
        case 'h':
            fputs(usage_text, stdout);
            return STATUS_UNKNOWN;
        case 'V':
            puts("check_ephor (ephor)");
            return STATUS_UNKNOWN;
        default:
            return refuse("cannot use the option", argv[optind - 1]);
        }
    }
    return optind < argc ? refuse("cannot use the argument", argv[optind]) : STATUS_OK;
}

/* ---------------------------------------------------------------- what the controller says */

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

static enum status status_of(const json_t *object)
{
    static const char *const states[] = {"ok", "warning", "critical"};
    int i = 0;
    while (i < 3 && strcmp(states[i], text_of(object, "state")) != 0)
        i++;
    return (enum status)i;
}

static const json_t *find_service(const json_t *answer, const char *name)
{
    const json_t *service;
    size_t i;
    json_array_foreach(json_object_get(answer, "services"), i, service)
    {
        if (strcmp(text_of(service, "name"), name) == 0)
            return service;
    }
    return NULL;
}

static enum status report_service(const json_t *answer, const char *name)
{
    const json_t *member, *service = find_service(answer, name);
    size_t i, ok = 0;
    char text[600], perfdata[64];
    if (service == NULL)
        return tell(name, STATUS_UNKNOWN, "there is no service of that name", "");
    const json_t *members = json_object_get(service, "members");
    json_array_foreach(members, i, member)
    {
        ok += status_of(member) <= STATUS_WARNING;
    }
    const char *active = text_of(service, "active");
    text_format(text, sizeof(text), "%s%s%s%s", active[0] == '\0' ? "" : "active on ", active,
                active[0] == '\0' ? "" : ": ", text_of(service, "reason"));
    text_format(perfdata, sizeof(perfdata), "members_ok=%zu;;;0;%zu", ok, json_array_size(members));
    return tell(name, status_of(service), text, perfdata);
}

static enum status report_cluster(const json_t *answer)
{
    const json_t *cluster = json_object_get(answer, "cluster");
    const json_t *controllers = json_object_get(answer, "controllers"), *each;
    size_t i, there = 0, all = json_array_size(controllers), services[STATUS_COUNT] = {0};
    char trouble[400] = "", text[600], perfdata[200];
    json_array_foreach(controllers, i, each)
    {
        size_t used = strlen(trouble);
        there += json_is_true(json_object_get(each, "there"));
        if (text_of(each, "trouble")[0] != '\0')
            text_format(trouble + used, sizeof(trouble) - used, "; %s %s", text_of(each, "name"),
                        text_of(each, "trouble"));
    }
    json_array_foreach(json_object_get(answer, "services"), i, each)
    {
        services[status_of(each)]++;
    }
    bool has_leader = text_of(cluster, "leader")[0] != '\0';
    text_format(text, sizeof(text), "%s: %s leads, %zu of %zu controllers there%s%s",
                text_of(cluster, "name"), has_leader ? text_of(cluster, "leader") : "nobody", there,
                all, trouble, json_is_object(json_object_get(cluster, "paused")) ? "; paused" : "");
    text_format(perfdata, sizeof(perfdata),
                "controllers=%zu;;;0;%zu services_ok=%zu services_warning=%zu "
                "services_critical=%zu services_unknown=%zu",
                there, all, services[STATUS_OK], services[STATUS_WARNING],
                services[STATUS_CRITICAL], services[STATUS_UNKNOWN]);
    return tell("",
                !has_leader          ? STATUS_CRITICAL
                : trouble[0] != '\0' ? STATUS_WARNING
                                     : STATUS_OK,
                text, perfdata);
}

/* Without an answer the cluster is at fault, and of a service nothing is known. */
static enum status report_failure(const struct options *options, bool is_denied, const char *text)
{
    bool is_known = options->service == NULL && !is_denied;
    return tell(options->service == NULL ? "" : options->service,
                is_known ? STATUS_CRITICAL : STATUS_UNKNOWN, text, "");
}

int main(int argc, char **argv)
{
    struct options options = {.at = EPHOR_RUNDIR "/ctl.sock", .timeout_s = 10};
    struct api_answer answer;
    struct errbuf e;
    enum status status = parse_options(argc, argv, &options);
    if (status != STATUS_OK)
        return (int)status;
    int err = api_call(options.at, "/api/v1/status?consistent=1", NULL, options.timeout_s * 1000,
                       &answer, &e);
    if (err != ERR_OK)
        return (int)report_failure(
            &options, err == ERR_DENIED || err == ERR_NOMEM || err == ERR_UNSUPPORTED, e.text);
    json_t *json = json_loadb(buf_string(&answer.body), answer.body.size, 0, NULL);
    const char *refusal = text_of(json_object_get(json, "error"), "message");
    if (answer.status != 200 || json == NULL)
        status = report_failure(&options, answer.status != 503,
                                refusal[0] != '\0' ? refusal : "that is no answer of Ephor");
    else if (options.service != NULL)
        status = report_service(json, options.service);
    else
        status = report_cluster(json);
    json_decref(json);
    api_answer_close(&answer);
    return (int)status;
}
