/* ephorctl config check: every error of a configuration file, without a daemon. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/config/credentials.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/listen_addresses.h"
#include "orchestrator/core/addresses/lease_times.h"
#include "orchestrator/ctl/failures/failures.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/machine/weak_points.h"
#include "orchestrator/status/notify/delivery.h"
#include "orchestrator/sys/net/ping.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *requirements_of(const struct conf *conf)
{
    return conf != NULL && conf_policy(conf)->fast ? conf_profile_requirements : "";
}

/* failures may be NULL. */
static void print_json(const char *path, const struct conf *conf, const struct conf_report *report,
                       json_t *failures)
{
    json_t *errors = json_of_lines(&report->errors), *warnings = json_of_lines(&report->warnings);
    json_t *json = json_pack("{s:s,s:b,s:o,s:o}", "path", path, "ok", conf != NULL, "errors",
                             errors, "warnings", warnings);
    if (failures != NULL)
        json_object_set(json, "failures", failures);
    if (requirements_of(conf)[0] != '\0')
        json_object_set_new(json, "requirements", json_string(requirements_of(conf)));
    struct weak_point point;
    if (conf != NULL && weak_points_find_in_policy(conf_policy(conf), &point))
        json_object_set_new(
            json, "weak_points",
            json_pack("[{s:i, s:s}]", "services", (int)point.services, "text", point.text));
    out_json(json);
    json_decref(json);
}

void report_config(const struct ctl *ctl, const char *path, const struct conf *conf,
                   const struct conf_report *report)
{
    bool is_ok = conf != NULL;
    if (ctl->is_json) {
        print_json(path, conf, report, NULL);
    } else {
        fputs(buf_string(&report->errors), stderr);
        fputs(buf_string(&report->warnings), stderr);
    }
    if (!is_ok)
        out_error("%u error%s in %s", report->error_count, report->error_count == 1 ? "" : "s",
                  path);
}

/* Can messages be made for all receivers? What only the status process would find out, at night. A
 * template that cannot be read is only a warning: the file may be meant for another machine, with
 * templates of its own. */
static void check_receivers(const struct conf *conf, struct conf_report *report)
{
    const Ephor__Policy *policy = conf_policy(conf);
    for (size_t i = 0; i < policy->n_receivers; i++) {
        const Ephor__Receiver *r = policy->receivers[i];
        struct errbuf e = {.text = ""};
        const char *setting = r->kind == EPHOR__RECEIVER_KIND__WEBHOOK ? "template" : "command";
        int err = r->kind == EPHOR__RECEIVER_KIND__WEBHOOK
                      ? delivery_template_check(r->template_, &e)
                  : r->kind == EPHOR__RECEIVER_KIND__COMMAND
                      ? delivery_command_check(r->command, r->n_command, &e)
                      : ERR_OK;
        if (err == ERR_OK)
            continue;
        if (err == ERR_INVALID && r->kind == EPHOR__RECEIVER_KIND__WEBHOOK) {
            buf_format(&report->errors, "receivers.%s.%s: %s\n", r->name, setting, e.text);
            report->error_count++;
        } else {
            buf_format(&report->warnings, "warning: receivers.%s.%s: %s\n", r->name, setting,
                       e.text);
            report->warning_count++;
        }
    }
}

/* The daemon starts in spite of these flaws. */
static void warn_of_credential(void *data, bool is_fatal, const char *text)
{
    struct conf_report *report = data;
    (void)is_fatal;
    buf_format(&report->warnings, "warning: %s\n", text);
    report->warning_count++;
}

/* Only the daemon can ping, and its status warns of canaries that do not answer. */
static void check_canaries(const struct conf *conf, struct conf_report *report)
{
    const struct conf_local *local = conf_local(conf);
    char gateway[64];
    if (strcmp(local->engine.place.name, "disk") != 0)
        return;
    for (uint32_t i = 0; i < local->canary_count; i++)
        if (strcmp(local->canaries[i], "gateway") != 0 || ping_gateway(gateway, sizeof(gateway)))
            return;
    buf_format(&report->warnings,
               "warning: local.canaries: %s; with shared disks, a controller that runs on a node "
               "needs a canary to notice that it has lost the network\n",
               local->canary_count == 0 ? "is empty" : "this machine has no gateway");
    report->warning_count++;
}

/* This is no error, because the file may be meant for another machine. */
static void check_listen_addresses(const struct conf *conf, struct conf_report *report)
{
    struct errbuf e;
    if (!conf_lacks_address(conf_local(conf), &e))
        return;
    buf_format(&report->warnings, "warning: %s; ephord would wait for it\n", e.text);
    report->warning_count++;
}

/* The addresses that each node holds if it is the last member of its services; NULL: no memory. */
static size_t *count_addresses(const Ephor__Policy *policy)
{
    size_t *by_node = calloc(policy->n_nodes + policy->n_services + 1, sizeof(by_node[0]));
    if (by_node == NULL)
        return NULL;
    size_t *by_service = by_node + policy->n_nodes;
    for (size_t i = 0; i < policy->n_vips; i++)
        if (policy->vips[i]->service < policy->n_services)
            by_service[policy->vips[i]->service]++;
    for (size_t i = 0; i < policy->n_members; i++)
        by_node[policy->members[i]->node] += by_service[policy->members[i]->service];
    return by_node;
}

/* Only the daemon knows which nodes have ephor-node, so it does not log this warning. */
static void check_address_counts(const struct conf *conf, struct conf_report *report)
{
    const Ephor__Policy *policy = conf_policy(conf);
    size_t *counts = count_addresses(policy), fullest = 0, beyond = 0;
    for (size_t i = 0; counts != NULL && i < policy->n_nodes; i++) {
        beyond += counts[i] > SHELL_ADDRESSES_MAX;
        fullest = counts[i] > counts[fullest] ? i : fullest;
    }
    if (beyond > 0) {
        buf_format(&report->warnings,
                   "warning: nodes.%s: may hold %zu addresses, but the shell script suits up to %d "
                   "(nodes beyond that: %zu); install ephor-node there, unless 'ephorctl nodes' "
                   "shows it already\n",
                   policy->nodes[fullest]->name, counts[fullest], SHELL_ADDRESSES_MAX, beyond);
        report->warning_count++;
    }
    free(counts);
}

static int check_failures(const struct ctl *ctl, const char *path, const struct conf *conf,
                          const struct conf_report *report)
{
    json_t *failures = failures_analyse(ctl, conf, FAILURES_CHECK_MS);
    if (ctl->is_json)
        print_json(path, conf, report, failures);
    else
        failures_print(ctl, failures);
    bool is_bad = ctl->wants_exit_code ? !failures_are_harmless(failures)
                                       : json_text(failures, "error")[0] != '\0';
    json_decref(failures);
    return is_bad ? CTL_FAILED : CTL_OK;
}

/* `place` may be relative to the directory of the main file. */
static struct conf *load_part(const char *main_path, const char *place, const char *path,
                              struct conf_report *report)
{
    char whole[PATH_MAX];
    struct conf *conf;
    const struct conf_part part = {
        .place = place[0] == '/' ? place : system_sibling(whole, main_path, place), .path = path};
    conf_load_part(main_path, &part, &conf, report);
    return conf;
}

/* Divides an absolute path at its last folder conf.d. Returns false if it has none. */
static bool split_at_parts(const char *path, char main_path[PATH_MAX], char place[PATH_MAX])
{
    const char *last = NULL;
    for (const char *at = path; (at = strstr(at, "/" CONF_PARTS_DIR "/")) != NULL; at++)
        last = at;
    if (last == NULL || strstr(last, "/../") != NULL)
        return false;
    text_copy(place, PATH_MAX, last + 1);
    text_format(main_path, PATH_MAX, "%.*s/ephor.conf", (int)(last - path), path);
    if (access(main_path, F_OK) != 0)
        text_copy(main_path, PATH_MAX, CONFIG_PATH);
    return true;
}

/* Returns true for a file below a folder conf.d, with its main file and its place relative to that.
 * The path as written comes first, because conf.d may be a link to a folder with another name. */
static bool find_main_file(const char *path, char main_path[PATH_MAX], char place[PATH_MAX])
{
    char whole[PATH_MAX], directory[PATH_MAX];
    char *here = path[0] == '/' ? NULL : get_current_dir_name();
    text_format(whole, sizeof(whole), "%s%s%s", here == NULL ? "" : here, here == NULL ? "" : "/",
                path);
    free(here);
    return split_at_parts(whole, main_path, place) ||
           (realpath(system_sibling(whole, path, "."), directory) != NULL &&
            text_format(whole, sizeof(whole), "%s/%s", directory, basename(path)) &&
            split_at_parts(whole, main_path, place));
}

static struct conf *load(const struct ctl *ctl, const char *path, struct conf_report *report)
{
    char main_path[PATH_MAX] = CONFIG_PATH, place[PATH_MAX];
    struct conf *conf = NULL;
    if (ctl->place == NULL &&
        (conf_load(path, &conf, report) == ERR_OK || !find_main_file(path, main_path, place)))
        return conf;
    conf_report_close(report);
    conf_report_init(report);
    return load_part(ctl->config != NULL ? ctl->config : main_path,
                     ctl->place != NULL ? ctl->place : place, path, report);
}

int check_config(const struct ctl *ctl)
{
    const char *path = ctl->operand_count > 1 ? ctl->operands[1]
                       : ctl->config != NULL  ? ctl->config
                                              : CONFIG_PATH;
    struct conf_report report;
    if (ctl->place != NULL && ctl->operand_count < 2) {
        out_error("--as needs the file to check: ephorctl config check FILE --as %s", ctl->place);
        return CTL_USAGE;
    }
    conf_report_init(&report);
    struct conf *conf = load(ctl, path, &report);
    if (conf != NULL) {
        check_receivers(conf, &report);
        conf_check_credentials(conf_local(conf), warn_of_credential, &report);
        check_canaries(conf, &report);
        check_listen_addresses(conf, &report);
        check_address_counts(conf, &report);
    }
    if (report.error_count > 0) {
        conf_free(conf);
        conf = NULL;
    }
    bool analyses = conf != NULL && ctl->wants_failures;
    if (!analyses || !ctl->is_json)
        report_config(ctl, path, conf, &report);
    struct weak_point point;
    if (conf != NULL && !ctl->is_json && !analyses &&
        weak_points_find_in_policy(conf_policy(conf), &point))
        fprintf(stderr, "Weak point: %s.\n", point.text);
    if (conf != NULL && !ctl->is_json)
        printf("%s%s: ok\n", requirements_of(conf), path);
    int code = conf == NULL ? CTL_FAILED
               : analyses   ? check_failures(ctl, path, conf, &report)
                            : CTL_OK;
    conf_report_close(&report);
    conf_free(conf);
    return code;
}
