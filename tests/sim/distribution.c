/* Many checks on three controllers and seventeen observers: are they spread evenly, what moves when
 * a machine leaves or joins, and how much is written to the log? The state machine, the observers'
 * choice of their share and the census are the product's; links and checkers are played, with
 * facts as large as the product's. Fails if a limit is exceeded.
 *
 *   distribution_sim [CHECKS] */
#include "orchestrator/base/text.h"
#include "orchestrator/checker/reporter.h"
#include "orchestrator/machine/fact_message.h"
#include "orchestrator/machine/machine.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/quorum/members/observer_census.h"
#include "orchestrator/quorum/observer/observer_checks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CONTROLLERS = 3, MACHINES = 20, PER_NODE = 100, FAILOVER_EVERY = 10, FAILING_EVERY = 100 };

static struct {
    struct machine machine;
    struct effects effects;
    Ephor__Policy policy;
    struct observer_checks share; /* of one observer after the other */
    struct census_table table;
    struct voice voices[MACHINES];
    uint32_t checks;
    uint32_t up;       /* bit m: machine m is there; the controllers come first */
    uint32_t *runners; /* of each check, as such bits */
    bool is_outage;    /* every hundredth check fails */
    uint64_t index;
    uint64_t entries, bytes, changes, alerts; /* of the current phase */
    bool has_failed;
} w;

static void *allocate(size_t count, size_t size)
{
    void *memory = calloc(count, size);
    if (memory == NULL)
        abort();
    return memory;
}

static char *text_of(const char *text)
{
    return memcpy(allocate(strlen(text) + 1, 1), text, strlen(text));
}

static void expect(bool is_true, const char *what)
{
    if (!is_true)
        printf("FAILED: %s\n", what);
    w.has_failed |= !is_true;
}

static uint32_t id_of(uint32_t machine)
{
    return machine < CONTROLLERS ? machine + 1 : OBSERVER_ID_FIRST + machine - CONTROLLERS;
}

static uint32_t count_bits(uint32_t bits)
{
    return (uint32_t)__builtin_popcount(bits);
}

static enum state truth(uint32_t check)
{
    return w.is_outage && check % FAILING_EVERY == 1 ? STATE_CRITICAL : STATE_OK;
}

/* ---------------------------------------------------------------- the log */

static void commit(Ephor__Fact *fact)
{
    fact->at_ms = fact->wall_ms = (int64_t)++w.index;
    w.machine.plans_itself = true;
    machine_take(&w.machine, w.index, 1, fact, &w.effects, NULL);
    w.entries++;
    w.bytes += ephor__fact__get_packed_size(fact);
    for (uint32_t i = 0; i < w.effects.count; i++)
        w.alerts += effects_line(&w.effects, i)->event == EVENT_CHECK &&
                    effects_line(&w.effects, i)->severity != SEVERITY_INFO;
}

static void add_check(uint32_t i)
{
    static char name[] = "c", host[] = "192.0.2.1";
    Ephor__Check *check = w.policy.checks[i] = allocate(1, sizeof(*check));
    char id[ID_SIZE];
    text_format(id, sizeof(id), "node/n%u/c%u", i / PER_NODE, i % PER_NODE);
    ephor__check__init(check);
    check->id = text_of(id);
    check->name = name;
    check->kind = EPHOR__CHECK_KIND__TCP;
    check->host = host;
    check->port = 80;
    check->scope = EPHOR__SCOPE__NODE;
    check->target = i / PER_NODE;
    check->interval_ms = check->timeout_ms = check->retry_ms = 60000;
    check->fall = check->rise = 2;
    check->confirm = check->auto_observers = true;
    check->failover = i % FAILOVER_EVERY == 0;
    check->placement =
        check->failover ? EPHOR__PLACEMENT__PLACEMENT_SEVERAL : EPHOR__PLACEMENT__PLACEMENT_ONCE;
}

static void adopt_policy(void)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    ephor__policy__init(&w.policy);
    w.policy.version = 1;
    w.policy.name = adopted.digest = text_of("1");
    w.policy.n_nodes = (w.checks + PER_NODE - 1) / PER_NODE;
    w.policy.nodes = allocate(w.policy.n_nodes, sizeof(Ephor__Node *));
    for (size_t i = 0; i < w.policy.n_nodes; i++) {
        Ephor__Node *node = w.policy.nodes[i] = allocate(1, sizeof(*node));
        char name[NAME_SIZE];
        text_format(name, sizeof(name), "n%zu", i);
        ephor__node__init(node);
        node->name = node->address = text_of(name);
    }
    w.policy.n_checks = w.checks;
    w.policy.checks = allocate(w.checks, sizeof(Ephor__Check *));
    for (uint32_t i = 0; i < w.checks; i++)
        add_check(i);
    adopted.policy = policy_pack(&w.policy);
    fact.body_case = EPHOR__FACT__BODY_POLICY;
    fact.policy = &adopted;
    commit(&fact);
    free(adopted.policy.data);
    if (w.machine.core == NULL) {
        printf("FAILED: the policy was refused: %s\n", w.effects.reply);
        exit(1);
    }
}

static void commit_board(void)
{
    static char names[CONTROLLERS][3] = {"c1", "c2", "c3"};
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__ControllerList board = EPHOR__CONTROLLER_LIST__INIT;
    Ephor__Seat seats[CONTROLLERS], *pointers[CONTROLLERS];
    for (uint32_t m = 0; m < CONTROLLERS; m++) {
        ephor__seat__init(pointers[m] = &seats[m]);
        seats[m].seat = id_of(m);
        seats[m].name = names[m];
        seats[m].looks = seats[m].votes = true;
    }
    board.seats = pointers;
    board.n_seats = CONTROLLERS;
    fact.body_case = EPHOR__FACT__BODY_CONTROLLER_LIST;
    fact.controller_list = &board;
    commit(&fact);
}

static void set_machine(uint32_t machine, bool is_up)
{
    Ephor__Fact fact = EPHOR__FACT__INIT;
    Ephor__Presence presence = EPHOR__PRESENCE__INIT;
    w.up = (w.up & ~(1U << machine)) | (uint32_t)is_up << machine;
    if (machine >= CONTROLLERS) {
        census_hush(&w.table, &w.voices[machine]);
        return;
    }
    presence.controller = id_of(machine);
    presence.there = is_up;
    presence.run = w.index;
    presence.rules = core_rules_max;
    fact.body_case = EPHOR__FACT__BODY_PRESENCE;
    fact.presence = &presence;
    commit(&fact);
}

/* ---------------------------------------------------------------- observers */

static bool is_logged(const struct census_change *c)
{
    const struct core *core = w.machine.core;
    const struct census *told = &core_check_more(core, core_check(core, (int32_t)c->check))->census;
    return told->watchers == c->watchers && told->silent == c->silent &&
           told->votes[STATE_OK] == c->votes[STATE_OK];
}

static void commit_census(void)
{
    struct census_change changes[OPINIONS_MAX];
    Ephor__CensusCheck checks[OPINIONS_MAX], *pointers[OPINIONS_MAX];
    Ephor__Census census = EPHOR__CENSUS__INIT;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    census.policy_index = w.machine.policy_index;
    census.checks = pointers;
    fact.body_case = EPHOR__FACT__BODY_CENSUS;
    fact.census = &census;
    while (w.table.dirty_count > 0) {
        size_t n = 0;
        while (n < OPINIONS_MAX && census_take(&w.table, &changes[n])) {
            if (is_logged(&changes[n]))
                continue;
            ephor__census_check__init(pointers[n] = &checks[n]);
            checks[n].check = changes[n].check;
            checks[n].watchers = changes[n].watchers;
            checks[n].silent = changes[n].silent;
            checks[n].votes = changes[n].votes;
            checks[n].newest = changes[n].newest;
            checks[n].answers = changes[n].answers;
            checks[n].n_votes = checks[n].n_newest = checks[n].n_answers = 3;
            n++;
        }
        w.changes += census.n_checks = n;
        if (n > 0)
            commit(&fact);
    }
}

/* Each observer announces the checks that it gains and loses. */
static void choose_shares(void)
{
    uint32_t seats[CONTROLLERS_MAX], present[MACHINES];
    size_t count = 0;
    observer_checks_set_seats(&w.share, seats, distribution_seats(w.machine.core, seats));
    for (uint32_t m = CONTROLLERS; m < MACHINES; m++)
        if ((w.up >> m & 1) != 0)
            present[count++] = id_of(m);
    for (uint32_t m = CONTROLLERS; m < MACHINES; m++) {
        if ((w.up >> m & 1) == 0)
            continue;
        observer_checks_choose(&w.share, id_of(m), present, count);
        for (uint32_t i = 0; i < w.checks; i++) {
            bool looks = w.share.list[i].assignment.count > 0;
            if (looks != (w.voices[m].said != NULL && w.voices[m].said[i].looks))
                census_describe(&w.table, &w.voices[m], i, (struct said){.looks = looks});
        }
    }
}

static void run_observer(uint32_t m)
{
    for (uint32_t i = 0; w.voices[m].said != NULL && i < w.checks; i++) {
        if (!w.voices[m].said[i].looks)
            continue;
        w.runners[i] |= 1U << m;
        census_describe(&w.table, &w.voices[m], i,
                        (struct said){.looks = true, .is_known = true, .state = (uint8_t)truth(i)});
    }
}

/* ---------------------------------------------------------------- controllers */

static bool runs(uint32_t check, uint32_t machine)
{
    struct assignment assignment;
    return (w.up >> machine & 1) != 0 &&
           core_runs_check(w.machine.core, (int32_t)check, id_of(machine), &assignment);
}

static void run_controller(uint32_t m)
{
    const struct core *core = w.machine.core;
    Ephor__OpinionChange changes[REPORT_CHANGES_MAX], *pointers[REPORT_CHANGES_MAX];
    Ephor__Opinions opinions = EPHOR__OPINIONS__INIT;
    Ephor__Fact fact = EPHOR__FACT__INIT;
    opinions.controller = id_of(m);
    opinions.policy_index = w.machine.policy_index;
    opinions.changes = pointers;
    fact.body_case = EPHOR__FACT__BODY_OPINIONS;
    fact.opinions = &opinions;
    for (uint32_t i = 0; i < w.checks;) {
        size_t n = 0;
        for (; i < w.checks && n < REPORT_CHANGES_MAX; i++) {
            const struct opinion *o = core_opinion(core, core_check(core, (int32_t)i), id_of(m));
            if ((o->is_known && o->state == truth(i)) || !runs(i, m))
                continue;
            ephor__opinion_change__init(pointers[n] = &changes[n]);
            changes[n].check = i;
            changes[n++].state = (Ephor__State)truth(i);
        }
        w.changes += opinions.n_changes = n;
        if (n > 0)
            commit(&fact);
    }
}

/* ---------------------------------------------------------------- phases */

/* The worst order: controllers fill in before the observers have chosen again, and these announce
 * their share before they have results. */
static void settle(bool has_moved)
{
    for (int round = has_moved ? 0 : 2; round < 4; round++) {
        if (round == 1)
            choose_shares();
        memset(w.runners, 0, w.checks * sizeof(w.runners[0]));
        for (uint32_t m = CONTROLLERS; m < MACHINES && round >= 2; m++)
            run_observer(m);
        commit_census();
        for (uint32_t m = 0; m < CONTROLLERS; m++)
            run_controller(m);
    }
    for (uint32_t i = 0; i < w.checks; i++)
        for (uint32_t m = 0; m < CONTROLLERS; m++)
            w.runners[i] |= (uint32_t)runs(i, m) << m;
}

/* The largest deviation of a machine's load from the mean, in percent. */
static double measure_imbalance(void)
{
    uint64_t loads[MACHINES] = {0}, total = 0;
    double worst = 0;
    for (uint32_t i = 0; i < w.checks; i++)
        for (uint32_t m = 0; m < MACHINES; m++)
            loads[m] += w.runners[i] >> m & 1;
    for (uint32_t m = 0; m < MACHINES; m++)
        total += loads[m];
    for (uint32_t m = 0; m < MACHINES; m++) {
        double deviation = 100.0 * (double)loads[m] * count_bits(w.up) / (double)total - 100;
        deviation = deviation < 0 ? -deviation : deviation;
        if ((w.up >> m & 1) != 0 && deviation > worst)
            worst = deviation;
    }
    return worst;
}

static void end_phase(const char *name, uint64_t moved, uint64_t changes_max, uint64_t alerts)
{
    uint32_t wrong = 0, misplaced = 0;
    for (uint32_t i = 0; i < w.checks; i++) {
        const struct check *check = core_check(w.machine.core, (int32_t)i);
        wrong += !check->is_known || check->verdict != truth(i);
        misplaced += truth(i) == STATE_OK ? count_bits(w.runners[i]) != (check->failover ? 3U : 1U)
                                          : (~w.runners[i] & ((1U << CONTROLLERS) - 1)) != 0;
    }
    double imbalance = measure_imbalance();
    printf("%-22s %8.2f %% %9llu %9llu %9.2f\n", name, imbalance, (unsigned long long)moved,
           (unsigned long long)w.entries, (double)w.bytes / 1e6);
    expect(wrong == 0, "each check has the true verdict");
    expect(misplaced == 0, "each check runs on as many machines as it should");
    expect(imbalance <= 5 || w.is_outage, "the load of each machine is within 5 % of the mean");
    expect(w.changes <= changes_max, "log writes are bounded");
    expect(w.alerts == alerts, "each failure is reported once, and nothing else");
    w.entries = w.bytes = w.changes = w.alerts = 0;
}

static void change_machine(const char *name, uint32_t machine, bool is_up)
{
    uint32_t *before = allocate(w.checks, sizeof(*before)), bit = 1U << machine;
    uint64_t moved = 0, others = 0;
    memcpy(before, w.runners, w.checks * sizeof(*before));
    set_machine(machine, is_up);
    settle(true);
    for (uint32_t i = 0; i < w.checks; i++) {
        uint32_t changed = before[i] ^ w.runners[i];
        moved += changed != 0;
        others += changed != 0 && ((changed & bit) == 0 || count_bits(changed) != 2);
    }
    end_phase(name, moved, 4 * moved, 0);
    expect(others == 0, "only the share of that machine moves");
    free(before);
}

int main(int argc, char **argv)
{
    w.checks = argc > 1 ? (uint32_t)strtoul(argv[1], NULL, 10) : 50000;
    uint32_t failing = (w.checks + FAILING_EVERY - 2) / FAILING_EVERY;
    machine_init(&w.machine);
    adopt_policy();
    commit_board();
    w.runners = allocate(w.checks, sizeof(w.runners[0]));
    w.share.policy = &w.policy;
    w.share.list = allocate(w.checks, sizeof(w.share.list[0]));
    census_begin(&w.table, w.machine.policy_index, w.checks);
    for (uint32_t m = 0; m < MACHINES; m++)
        set_machine(m, true);
    printf("%u checks on %d machines\n%-22s %10s %9s %9s %9s\n", w.checks, MACHINES, "",
           "imbalance", "moved", "entries", "MB");
    settle(true);
    end_phase("start", 0, 4 * (uint64_t)w.checks, 0);
    settle(true);
    end_phase("nothing changes", 0, 0, 0);
    change_machine("an observer leaves", MACHINES - 1, false);
    change_machine("it joins", MACHINES - 1, true);
    change_machine("a controller leaves", 1, false);
    change_machine("it joins", 1, true);
    w.is_outage = true;
    settle(false);
    end_phase("1 % fail", 0, (CONTROLLERS + 1) * (uint64_t)failing, failing);
    w.is_outage = false;
    settle(false);
    end_phase("they recover", 0, (CONTROLLERS + 1) * (uint64_t)failing, 0);
    return w.has_failed;
}
