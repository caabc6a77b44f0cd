#include "orchestrator/ctl/config/check_trials.h"

#include "checks/params.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/changed_checks.h"
#include "orchestrator/machine/policy/policy_message.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { CHANGE_LIMIT_MS = 5000 };

/* ---------------------------------------------------------------- running */

static json_t *show_result(const struct ctl *ctl, const Ephor__Check *check,
                           const struct observation *o, struct check_trials *trials)
{
    char line[RESULTS_OUTPUT_SIZE];
    text_sanitize(line, sizeof(line), o->output, strnlen(o->output, sizeof(o->output)));
    line[strcspn(line, "\n")] = '\0';
    enum state state = (enum state)(o->state & 3U);
    bool passes = state != STATE_UNKNOWN && observation_vote(o) != EPHOR__STATE__STATE_CRITICAL;
    bool fails = !passes && !o->abstains;
    trials->passed += passes;
    trials->failed += fails;
    if (!ctl->is_json && state == STATE_OK)
        out_line("check %s: ok", check->id);
    else if (!ctl->is_json)
        out_line("check %s: %s: %s", check->id, fails ? "FAILS" : state_name(state), line);
    return json_pack("{s:s, s:s, s:b, s:s}", "check", check->id, "state", state_name(state),
                     "fails", fails, "output", line);
}

/* Each check needs a process, because it gives up the privileges of root. */
json_t *check_trials_run(const struct ctl *ctl, const struct conf *conf,
                         struct check_trials *trials, int64_t limit_ms)
{
    const size_t size = TRIALS_MAX * sizeof(struct observation), count = trials->count;
    struct observation *seen =
        mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    pid_t pids[TRIALS_MAX];
    char limit[32];
    PRE(seen != MAP_FAILED);
    fflush(NULL);
    for (size_t i = 0; i < count; i++) {
        seen[i].state = EPHOR__STATE__STATE_UNKNOWN;
        seen[i].abstains = true;
        text_format(seen[i].output, sizeof(seen[i].output), "no result within %s",
                    text_from_duration(limit, sizeof(limit), limit_ms));
        pids[i] = fork();
        if (pids[i] == 0)
            check_run_and_exit(conf, trials->checks[i], limit_ms, &seen[i]);
    }
    json_t *results = json_array();
    for (size_t i = 0; i < count; i++) {
        if (pids[i] > 0)
            waitpid(pids[i], NULL, 0);
        json_array_append_new(results, show_result(ctl, trials->checks[i], &seen[i], trials));
    }
    munmap(seen, size);
    return results;
}

/* ---------------------------------------------------------------- choosing */

/* The others need the daemon, or are meant for another place or time. */
static bool can_run_here(const Ephor__Check *check)
{
    for (size_t i = 0; i < CHECK_SECRET_FILES; i++) {
        const char *path = check_secret_path(check, i);
        if (path[0] != '\0' && geteuid() != 0 && access(path, R_OK) != 0)
            return false;
    }
    return !policy_is_remote_check(check) && check->kind != EPHOR__CHECK_KIND__COMPARE &&
           check->vantage != EPHOR__VANTAGE__VANTAGE_NAMES && check->n_hours == 0;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp((*(const Ephor__Check *const *)a)->id, (*(const Ephor__Check *const *)b)->id);
}

static size_t find_changed(const Ephor__Policy *old, const Ephor__Policy *fresh,
                           const Ephor__Check **changed)
{
    const Ephor__Check **sorted = calloc(old->n_checks + 1, sizeof(Ephor__Check *));
    size_t count = 0;
    PRE(sorted != NULL);
    for (size_t i = 0; i < old->n_checks; i++)
        sorted[i] = old->checks[i];
    qsort(sorted, old->n_checks, sizeof(Ephor__Check *), compare_ids);
    for (size_t i = 0; i < fresh->n_checks; i++) {
        const Ephor__Check *check = fresh->checks[i];
        if (check->implied || check->kind == EPHOR__CHECK_KIND__PASSIVE)
            continue;
        const Ephor__Check *const *before =
            bsearch(&check, sorted, old->n_checks, sizeof(Ephor__Check *), compare_ids);
        if (before == NULL || changed_checks_differ(*before, check))
            changed[count++] = check;
    }
    free(sorted);
    return count;
}

/* A mistake is usually in a definition, so each round takes one more check of each. */
static void choose(const Ephor__Check *const *checks, size_t count, struct check_trials *trials)
{
    for (size_t round = 0; round < TRIALS_MAX; round++) {
        for (size_t i = 0; i < count && trials->count < TRIALS_MAX; i++) {
            size_t alike = 0;
            bool is_chosen = false;
            for (size_t k = 0; k < trials->count; k++) {
                alike += strcmp(trials->checks[k]->name, checks[i]->name) == 0;
                is_chosen |= trials->checks[k] == checks[i];
            }
            if (!is_chosen && alike <= round)
                trials->checks[trials->count++] = checks[i];
        }
    }
    qsort(trials->checks, trials->count, sizeof(Ephor__Check *), compare_ids);
}

json_t *check_trials_of_change(const struct ctl *ctl, const struct conf *conf,
                               const Ephor__Policy *old, const Ephor__Policy *fresh)
{
    struct check_trials trials = {.count = 0};
    const Ephor__Check **checks = calloc(fresh->n_checks + 1, sizeof(Ephor__Check *));
    PRE(checks != NULL);
    size_t changed = find_changed(old, fresh, checks), runnable = 0;
    for (size_t i = 0; i < changed; i++)
        if (can_run_here(checks[i]))
            checks[runnable++] = checks[i];
    choose(checks, runnable, &trials);
    free(checks);
    json_t *results = check_trials_run(ctl, conf, &trials, CHANGE_LIMIT_MS);
    if (!ctl->is_json && trials.count < changed)
        printf("Tried %zu of %zu new or changed checks. %s; 'ephorctl checks' will show them.\n",
               trials.count, changed,
               trials.count < runnable ? "The others would take too long"
                                       : "Only ephord can run the others");
    if (!ctl->is_json && trials.failed > 0)
        puts("A check that FAILS is probably wrong, unless its service is stopped there.");
    return json_pack("{s:I, s:o}", "changed", (json_int_t)changed, "tried", results);
}
