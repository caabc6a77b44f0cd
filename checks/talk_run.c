/* The settings of one run of a kind, and the observation with which it ends. */
#include "checks/talk_run.h"
#include "checks/check_ops.h"
#include "checks/client_cert.h"
#include "checks/failure.h"
#include "checks/own_socket.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/http_client.h"
#include "orchestrator/sys/net/stream.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

const char *talk_param(const struct talk_run *t, const char *name)
{
    size_t size = strlen(name);
    const char *at = t->params;
    for (size_t i = 0; i < t->n_params; i++, at += strlen(at) + 1)
        if (strncmp(at, name, size) == 0 && at[size] == '=')
            return at + size + 1;
    return "";
}

const char *talk_setting(const struct ephor_talk *talk, const char *name)
{
    const struct talk_run *t = (const struct talk_run *)(const void *)talk;
    if (strcmp(name, "host") == 0)
        return t->host;
    if (strcmp(name, "port") == 0)
        return t->port;
    if (strcmp(name, "password") == 0)
        return check_secret_of(t->run->context, t->secret_file);
    if (strcmp(name, "privacy_password") == 0 && talk_param(t, name)[0] == '\0')
        return check_secret_of(t->run->context, talk_param(t, "privacy_secret_file"));
    if (strcmp(name, "secret_file") == 0 && t->secret_file[0] != '\0')
        return t->secret_file;
    if (strcmp(name, "tls_cert") == 0 || strcmp(name, "tls_key") == 0)
        return check_secret_of(t->run->context, talk_param(t, name));
    if (strcmp(name, "address") == 0)
        return t->socket == NULL ? "" : own_socket_address(t->socket);
    if (strcmp(name, "tls_name") == 0)
        return t->tls_name;
    if (strcmp(name, "tls_ca") == 0)
        return t->ca_path[0] == '\0' ? "" : file_path_for_library(t->ca_path);
    if (strcmp(name, "tls_verify") == 0)
        return t->tls_verify ? "true" : "false";
    return talk_param(t, name);
}

void talk_free(struct talk_run *t)
{
    t->has_ended = true; /* whatever drop says */
    if (t->has_begun && t->kind->drop != NULL)
        t->kind->drop(&t->talk);
    own_socket_free(t->socket);
    timer_free(t->timer);
    timer_free(t->again);
    free(t->datagram);
    stream_free(t->stream);
    if (t->call != NULL)
        http_drop(t->call);
    free(t);
}

/* Steps that did not happen are left out: most answers fit into their slot of the results table. */
static void add_time(struct observation *o, const char *step, int64_t us)
{
    size_t used = strlen(o->perfdata);
    if (us > 0)
        text_format(o->perfdata + used, sizeof(o->perfdata) - used, " time_%s=%.6fs", step,
                    (double)us / 1e6);
}

static void fill_perfdata(struct talk_run *t)
{
    struct observation *o = &t->run->observation;
    size_t size = sizeof(o->perfdata);
    text_format(o->perfdata, size, "time=%.6fs;;;0;%.3f",
                (double)(now_mono_us() - t->run->started_us) / 1e6, (double)t->timeout_ms / 1e3);
    add_time(o, "resolve", t->times.resolve_us);
    add_time(o, "connect", t->times.connect_us);
    add_time(o, "tls", t->times.tls_us);
    add_time(o, "firstbyte", t->times.first_byte_us);
    failure_measure_certificate(t->run, &t->certificate, t->warning_days, t->critical_days);
    size_t used = strlen(o->perfdata);
    text_format(o->perfdata + used, size - used, "%s", t->figures);
}

/* The observation is made; tell it and free everything. Never inside of the kind or of start. */
void talk_finish(struct talk_run *t)
{
    struct check_run *run = t->run;
    if (t->stream != NULL) {
        t->certificate = *stream_certificate(t->stream);
        t->times = *stream_times(t->stream);
    }
    fill_perfdata(t);
    if (!t->kind->is_witness)
        failure_judge_certificate(run, &t->certificate, t->warning_days, t->critical_days);
    mask_text_with(run->observation.output, talk_setting(&t->talk, "password"));
    talk_free(t);
    check_finish(run);
}

/* The worst figure comes first, because subjects of messages are cut. */
static void report_violations(struct talk_run *t, const char *text)
{
    char more[32] = "";
    unsigned omitted = t->critical.omitted + t->warning.omitted;
    if (omitted > 0)
        text_format(more, sizeof(more), "and %u more; ", omitted);
    check_set_result(
        t->run, t->critical.count > 0 ? EPHOR__STATE__STATE_CRITICAL : EPHOR__STATE__STATE_WARNING,
        "threshold", "%s%s%s%s", t->critical.text, t->warning.text, more, text);
}

void talk_end(struct ephor_talk *talk, enum ephor_state state, const char *reason, const char *text)
{
    struct talk_run *t = talk_run_of(talk);
    Ephor__State own = (Ephor__State)((unsigned)state % 4);
    if (t->has_ended)
        return;
    t->has_ended = true;
    if (own == EPHOR__STATE__STATE_CRITICAL && t->socket != NULL &&
        client_cert_is_refused(t->run, text)) /* in the words of its library */
        return;
    if (own == EPHOR__STATE__STATE_OK && t->critical.count + t->warning.count > 0)
        report_violations(t, text);
    else if (t->critical.count + t->warning.count > 0 && reason != NULL &&
             strcmp(reason, "secondary") == 0)
        check_set_result(t->run, own, "threshold", "%s%s%s", t->critical.text, t->warning.text,
                         text);
    else
        check_set_result(t->run, own, reason, "%s", text);
    struct observation *o = &t->run->observation;
    o->serves = t->serves && o->state == EPHOR__STATE__STATE_CRITICAL;
    o->has_unrelated_items = t->kind->api >= 4 && t->kind->has_unrelated_items;
    o->abstains = t->abstains && o->state == EPHOR__STATE__STATE_UNKNOWN;
    if (o->state == EPHOR__STATE__STATE_OK)
        o->item_count = o->omitted_items = 0;
}

/* Who was to tell of the target could not be asked. */
static void excuse(struct talk_run *t)
{
    char said[RESULTS_OUTPUT_SIZE];
    text_copy(said, sizeof(said), t->run->observation.output);
    check_set_result(t->run, EPHOR__STATE__STATE_UNKNOWN, "refusal",
                     "%s at %s cannot be checked: %s", t->kind->name, t->host, said);
}

void talk_fail(struct talk_run *t, int err, const char *text, enum request_phase phase)
{
    char with_port[ERR_TEXT_SIZE];
    size_t size = 0;
    const char *said = t->stream == NULL ? "" : stream_unused(t->stream, &size);
    text_format(with_port, sizeof(with_port), "%s, port %s", text, t->port);
    bool is_about_port = err == ERR_REFUSED || err == ERR_UNREACHABLE;
    if (!t->has_ended) {
        t->run->observation.item_count = t->run->observation.omitted_items = 0;
        failure_describe(t->run, err, is_about_port ? with_port : text, phase, t->timeout_ms);
        if (err == ERR_TIMEOUT || err == ERR_CLOSED)
            failure_add_said(t->run, said, size, talk_param(t, "expect"));
        if (t->kind->is_witness && t->run->observation.state == EPHOR__STATE__STATE_CRITICAL)
            excuse(t);
    }
    talk_finish(t);
}
