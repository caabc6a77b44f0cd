#include "orchestrator/ctl/setup/start.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/listen_addresses.h"
#include "orchestrator/ctl/config/check_trials.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/sys/now.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { ASK_MS = 2000, START_MS = 30000, BY_HAND_MS = 600000 };
enum { USUAL_MS = 2000 /* problems of a normal start last so long */, PROBLEMS_MAX = 10 };

typedef bool condition_fn(const json_t *answer);

static bool holds(const struct ctl *ctl, const char *path, condition_fn *condition)
{
    struct errbuf e;
    json_t *answer = ctl_ask(ctl, path, ASK_MS, &e);
    bool is_so = answer != NULL && (condition == NULL || condition(answer));
    json_decref(answer);
    return is_so;
}

/* Prints each problem of a status once; `seen` is a JSON object that is used as a set. */
static void print_new_problems(const json_t *status, json_t *seen)
{
    FOR_EACH_JSON (problem, json_object_get(status, "problems")) {
        char line[ERR_TEXT_SIZE];
        text_format(line, sizeof(line), "  %s: %s", json_text(problem, "object"),
                    json_text(problem, "text"));
        if (json_object_get(seen, line) != NULL || json_object_size(seen) >= PROBLEMS_MAX)
            continue;
        json_object_set_new_nocheck(seen, line, json_true());
        out_line("%s", line);
    }
}

/* `what` is printed if there is a wait; NULL: nothing is. */
static bool await(const struct ctl *ctl, const char *path, condition_fn *condition, int64_t wait_ms,
                  const char *what)
{
    int64_t begin_ms = now_mono_ms();
    bool is_so = holds(ctl, path, condition);
    json_t *seen = json_object();
    if (!is_so && what != NULL)
        printf("Waiting up to %d s for %s ...\n", (int)(wait_ms / 1000), what);
    while (!is_so && now_mono_ms() - begin_ms < wait_ms) {
        struct errbuf e;
        fflush(stdout);
        usleep(POLL_MS * 1000);
        json_t *answer = ctl_ask(ctl, path, ASK_MS, &e);
        is_so = answer != NULL && (condition == NULL || condition(answer));
        if (!is_so && what != NULL && now_mono_ms() - begin_ms >= USUAL_MS)
            print_new_problems(answer, seen);
        json_decref(answer);
    }
    json_decref(seen);
    return is_so;
}

/* A wrong check would make Ephor restart a healthy service on every node. */
static bool try_checks(const struct ctl *ctl, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    struct check_trials trials = {.count = 0};
    for (size_t i = 0; i < policy->n_checks && trials.count < TRIALS_MAX; i++) {
        const Ephor__Check *check = policy->checks[i];
        if (check->failover && check->scope == EPHOR__SCOPE__MEMBER &&
            !policy_is_remote_check(check))
            trials.checks[trials.count++] = check;
    }
    json_decref(check_trials_run(ctl, conf, &trials, START_MS));
    if (trials.count > 0 && trials.passed == 0)
        out_error("the service works on no node, so ephord was not started: start the service or "
                  "correct the check in %s, and repeat this command. Each node is checked at its "
                  "own address: a service that listens only on the shared one, as is usual with "
                  "Keepalived, has to listen on that, too",
                  ctl->config);
    return trials.count == 0 || trials.passed > 0;
}

/* sd_booted(3); the unit reads the usual file only. */
static bool has_unit(const struct ctl *ctl)
{
    return access("/run/systemd/system", F_OK) == 0 && strcmp(ctl->config, CONFIG_PATH) == 0;
}

static int start_unit(void)
{
    const char *enable[] = {"systemctl", "enable", "--quiet", "ephor", NULL};
    const char *restart[] = {"systemctl", "restart", "ephor", NULL};
    puts("Starting ephord: systemctl enable --now ephor");
    if (system_run(enable, SYSTEM_LOUD) == 0 && system_run(restart, SYSTEM_LOUD) == 0)
        return CTL_OK;
    out_error("ephord did not start; 'journalctl -u ephor' shows why");
    return CTL_FAILED;
}

static int start_by_hand(const struct ctl *ctl, bool is_running)
{
    printf("%s ephord yourself, because systemd does not manage it here:\n  ephord --config %s\n",
           is_running ? "Restart" : "Start", ctl->config);
    if (has_terminal() && !is_running) {
        puts("Waiting for it (Ctrl-C to stop) ...");
        if (await(ctl, "/api/v1/cluster", NULL, BY_HAND_MS, NULL))
            return CTL_OK;
    }
    puts("Then repeat this command to finish.");
    return CTL_NO_LEADER;
}

static bool has_active_policy(const struct ctl *ctl, const struct conf *conf)
{
    char digest[DIGEST_SIZE];
    int code;
    Ephor__Policy *active = fetch_policy(ctl, 0, digest, &code);
    json_t *changes = json_array();
    bool is_same = active != NULL && report_changes(ctl, active, conf_policy(conf), changes) == 0;
    ephor__policy__free_unpacked(active, NULL);
    json_decref(changes);
    return is_same;
}

int start_refresh(const struct ctl *ctl, const struct conf *conf, bool needs_restart)
{
    const char *argv[] = {"systemctl", needs_restart ? "restart" : "reload", "ephor", NULL};
    if (!has_unit(ctl) || !holds(ctl, "/api/v1/cluster", NULL))
        fprintf(stderr, "This is not active yet: %s ephord.\n", argv[1]);
    else if (!has_active_policy(ctl, conf))
        fprintf(stderr,
                "This is not active yet, because the file has other changes: see 'ephorctl config "
                "diff', then run 'systemctl %s ephor'.\n",
                argv[1]);
    else if (system_run(argv, SYSTEM_QUIET) != 0)
        return CTL_FAILED;
    return CTL_OK;
}

static bool has_leader(const json_t *cluster)
{
    return json_text(cluster, "leader")[0] != '\0';
}

int start_daemon(const struct ctl *ctl, const struct conf *conf, bool is_new, bool needs_restart)
{
    bool is_running = holds(ctl, "/api/v1/cluster", NULL);
    int code = CTL_OK;
    struct errbuf e;
    if ((!is_running || needs_restart) && conf_lacks_address(conf_local(conf), &e)) {
        out_error("%s; add the address or correct it, and repeat this command", e.text);
        return CTL_FAILED;
    }
    if (is_new && !is_running && !try_checks(ctl, conf))
        return CTL_FAILED;
    if (!is_running || needs_restart)
        code = has_unit(ctl) ? start_unit() : start_by_hand(ctl, is_running);
    if (code != CTL_OK ||
        await(ctl, "/api/v1/cluster", has_leader, START_MS, "ephord to find a leader"))
        return code;
    out_error("ephord does not answer or finds no leader; see 'ephorctl cluster status' and "
              "'journalctl -u ephor'. Controllers connect to each other on TCP port 7473");
    return CTL_NO_LEADER;
}

/* NULL: it is an observer. */
static const json_t *find_self(const json_t *cluster)
{
    return json_find(json_object_get(cluster, "members"), "name", json_text(cluster, "controller"));
}

static bool is_witness(const json_t *cluster)
{
    return strcmp(json_text(find_self(cluster), "kind"), "witness") == 0;
}

static bool has_its_vote(const json_t *cluster)
{
    const json_t *self = find_self(cluster);
    return self == NULL || strcmp(json_text(self, "kind"), json_text(self, "wanted")) == 0;
}

static bool is_all_ok(const json_t *status)
{
    return strcmp(json_text(status, "state"), "ok") == 0;
}

static bool is_serving(const json_t *status)
{
    FOR_EACH_JSON (service, json_object_get(status, "services")) {
        const char *state = json_text(service, "state");
        if (strcmp(state, "ok") != 0 && strcmp(state, "warning") != 0)
            return false;
        FOR_EACH_JSON (vip, json_object_get(service, "vips")) {
            if (strcmp(json_text(service, "mode"), "observe") != 0 &&
                strcmp(json_text(vip, "phase"), "held") != 0 &&
                strcmp(json_text(vip, "phase"), "unused") != 0)
                return false;
        }
    }
    /* A controller that joins has no services until it has the policy. */
    return json_array_size(json_object_get(status, "services")) > 0 || is_all_ok(status) ||
           strcmp(json_text(status, "state"), "warning") == 0;
}

static bool only_monitors(const json_t *status)
{
    return json_array_size(json_object_get(status, "services")) == 0 &&
           json_array_size(json_object_get(status, "nodes")) > 0;
}

static bool has_results(const json_t *status)
{
    FOR_EACH_JSON (check, json_object_get(status, "checks"))
        if (strcmp(json_text(check, "state"), "unknown") == 0 &&
            json_text(check, "output")[0] == '\0')
            return false;
    return true;
}

int start_await_services(const struct ctl *ctl)
{
    static const char status[] = "/api/v1/status?rows=20";
    bool has_vote =
        await(ctl, "/api/v1/cluster", has_its_vote, START_MS, "this controller to get its vote");
    if (holds(ctl, "/api/v1/cluster", is_witness)) /* it knows no services */
        return show_cluster(ctl);
    bool is_monitoring = holds(ctl, status, only_monitors);
    if (is_monitoring) /* A full disk on a host is a finding, and no failure of this command. */
        await(ctl, "/api/v1/status", has_results, START_MS, "the first results");
    bool is_up = is_monitoring ||
                 await(ctl, status, is_serving, START_MS, "the services and their addresses");
    if (is_up) /* warnings of the first seconds */
        await(ctl, status, is_all_ok, ASK_MS, NULL);
    putchar('\n');
    int code = show_status(ctl);
    if (!has_vote)
        out_error("this controller has no vote yet; see 'ephorctl cluster status'");
    else if (!is_up)
        out_error("ephord runs, but not all services are up");
    return has_vote && is_up ? code : CTL_FAILED;
}
