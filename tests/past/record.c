/* Plays seeds of the simulators under released rules, and prints the committed entries of each
 * history (log_format.h). The judges may end a history early, but their verdicts are ignored.
 *
 *   past_record                        lists the scenarios
 *   past_record SCENARIO FIRST SEEDS
 *
 * A seed also chooses the rules and the number of controllers. The linker passes each call of
 * machine_take through this file, so the simulators need not know about it. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/machine.h"
#include "tests/generated/cluster/cluster.h"
#include "tests/generated/play.h"
#include "tests/past/log_format.h"
#include "tests/past/rules.h"
#include "tests/raft/sim_suite.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xxhash.h>

enum { ENTRIES_MAX = 1 << 16, BYTES_MAX = 64 << 20, UPGRADE_WITHIN = 200, SIMULATED_S = 30 };
enum { HANG_S = 300 };

static const char generated[] = "generated";

/* The controllers of a pair can go on with different logs, so the entries form a tree. */
struct entry {
    uint64_t index, term;
    int32_t parent; /* NONE: It is the first one. */
    size_t offset, size;
};

/* It is shared with the child that plays, so a history that ends with an abort is printed, too. */
static struct recording {
    uint64_t seed;
    char name[PAST_LINE_SIZE];
    uint64_t upgrade_index; /* The controllers support all released rules from there on. */
    int32_t count;
    size_t used;
    struct entry entries[ENTRIES_MAX];
    uint8_t bytes[BYTES_MAX];
} *recording;

static FILE *output;

/* ---------------------------------------------------------------- entries */

/* A snapshot can end with an entry of the consensus, which no machine has seen. */
static int32_t find_last_applied(const struct machine *machine)
{
    int32_t found = NONE;
    for (int32_t i = recording->count - 1; i >= 0; i--) {
        const struct entry *e = &recording->entries[i];
        if (e->index == machine->index && e->term == machine->term)
            return i;
        if (e->index < machine->index && e->term <= machine->term &&
            (found == NONE || e->index > recording->entries[found].index))
            found = i;
    }
    return found;
}

static bool is_recorded(const struct entry *fresh)
{
    for (int32_t i = fresh->parent + 1; i < recording->count; i++) {
        const struct entry *e = &recording->entries[i];
        if (e->index == fresh->index && e->term == fresh->term && e->size == fresh->size &&
            memcmp(recording->bytes + e->offset, recording->bytes + fresh->offset, e->size) == 0)
            return true;
    }
    return false;
}

static void record_entry(const struct machine *machine, uint64_t index, uint64_t term,
                         const Ephor__Fact *message)
{
    Ephor__Fact fact = *message;
    Ephor__PolicyAdopted adopted;
    if (fact.body_case == EPHOR__FACT__BODY_POLICY && machine->at_hand != NULL) {
        adopted = *fact.policy; /* The quorum process has taken the policy out of the entry. */
        adopted.policy = machine->at_hand->bytes;
        fact.policy = &adopted;
    }
    const struct entry entry = {.index = index,
                                .term = term,
                                .parent = find_last_applied(machine),
                                .offset = recording->used,
                                .size = ephor__fact__get_packed_size(&fact)};
    if (recording->count == ENTRIES_MAX || entry.size > BYTES_MAX - recording->used)
        return;
    ephor__fact__pack(&fact, recording->bytes + entry.offset);
    if (is_recorded(&entry))
        return;
    recording->entries[recording->count++] = entry;
    recording->used += entry.size;
}

__typeof__(machine_take) __real_machine_take, __wrap_machine_take;

void __wrap_machine_take(struct machine *machine, uint64_t index, uint64_t term,
                         const Ephor__Fact *message, struct effects *effects, bool *adopted)
{
    if (message != NULL)
        record_entry(machine, index, term, message);
    if (index >= recording->upgrade_index)
        past_rules_limit(PAST_RULES_LAST);
    __real_machine_take(machine, index, term, message, effects, adopted);
}

/* Of several branches, it prints the one that grew last. */
static void print_history(void)
{
    static int32_t path[ENTRIES_MAX];
    int32_t length = 0;
    for (int32_t i = recording->count - 1; i != NONE; i = recording->entries[i].parent)
        path[length++] = i;
    if (length > 0)
        fprintf(output, PAST_HISTORY_WORD "%s\n", recording->name);
    while (length > 0) {
        const struct entry *e = &recording->entries[path[--length]];
        fprintf(output, "%" PRIu64 " %" PRIu64 " %zu\n", e->index, e->term, e->size);
        fwrite(recording->bytes + e->offset, 1, e->size, output);
    }
    recording->count = 0;
    recording->used = 0;
    if (fflush(output) != 0)
        _exit(1);
}

/* ---------------------------------------------------------------- seeds */

/* The scenarios choose by the remainders of a seed, so these choices must not. */
static uint32_t draw(const char *subject, uint32_t below)
{
    return (uint32_t)(XXH3_64bits_withSeed(subject, strlen(subject), recording->seed) % below);
}

/* Two of six histories have the last rules, which have the most features, and one is upgraded. */
static void begin_history(const char *scenario)
{
    enum { VERSIONS = PAST_RULES_LAST - PAST_RULES_FIRST + 1 };
    uint32_t choice = draw("rules", VERSIONS + 2);
    bool is_upgraded = choice == VERSIONS + 1;
    uint32_t rules = is_upgraded          ? PAST_RULES_FIRST + draw("before", VERSIONS - 1)
                     : choice == VERSIONS ? PAST_RULES_LAST
                                          : PAST_RULES_FIRST + choice;
    past_rules_limit(rules);
    recording->upgrade_index = is_upgraded ? 1 + draw("upgrade", UPGRADE_WITHIN) : UINT64_MAX;
    text_format(recording->name, sizeof(recording->name), "%s/%" PRIu64 "/%u%s", scenario,
                recording->seed, rules, is_upgraded ? "+" : "");
}

static uint32_t draw_controllers(const char *scenario)
{
    static const uint32_t counts[] = {1, 2, 3, 3, 5};
    if (strstr("pair fenced_pair sole_disk forks", scenario) != NULL)
        return 2;
    if (strcmp(scenario, "votes") == 0)
        return 2 + draw("controllers", 2);
    if (strcmp(scenario, "late_restart") == 0)
        return 5;
    if (strcmp(scenario, "cuts") == 0)
        return 3 + 2 * draw("controllers", 2);
    return counts[draw("controllers", sizeof(counts) / sizeof(counts[0]))];
}

static void play_generated(uint64_t seed)
{
    static struct gen_plan installation, plan;
    static uint64_t drawn_for = UINT64_MAX;
    uint64_t number = seed / gen_cluster_type.histories;
    if (drawn_for != number)
        gen_plan_draw_installation(&installation, number, gen_cluster_type.has_one_controller);
    drawn_for = number;
    plan = installation;
    gen_plan_draw_events(&plan, seed);
    gen_play(&plan, TELLS_NOTHING, &(struct exception_counts){{0}});
}

/* Without a suite, it plays generated installations. */
static void play_seeds(const struct sim_suite *suite, uint64_t end)
{
    static struct sim_totals totals;
    static _Alignas(16) uint8_t own_totals[SIM_SUITE_TOTALS];
    struct sim_world *world = sim_world_new(&totals);
    for (; recording->seed < end; recording->seed++) {
        alarm(HANG_S);
        begin_history(suite == NULL ? generated : suite->scenario);
        if (suite == NULL)
            play_generated(recording->seed);
        else
            suite->run(world, recording->seed, draw_controllers(suite->scenario), SIMULATED_S,
                       own_totals);
        alarm(0); /* The reader of the output may be slow. */
        print_history();
    }
}

static int record_seeds(const struct sim_suite *suite, uint64_t first, uint64_t end)
{
    for (recording->seed = first; recording->seed < end; recording->seed++) {
        int status;
        pid_t child = fork();
        PRE(child >= 0);
        if (child == 0) {
            play_seeds(suite, end);
            _exit(0);
        }
        if (waitpid(child, &status, 0) < 0 || WIFEXITED(status))
            return status != 0;
        fprintf(stderr, "past_record: %s has ended with signal %d\n", recording->name,
                WTERMSIG(status));
        if (WTERMSIG(status) == SIGPIPE)
            return 1;
        print_history();
    }
    return 0;
}

int main(int argc, char **argv)
{
    const struct sim_suite *suite = &sim_suite;
    int64_t first, seeds;
    if (argc == 1) {
        for (puts(generated); suite != NULL; suite = suite->next)
            puts(suite->scenario);
        return 0;
    }
    while (suite != NULL && strcmp(suite->scenario, argv[1]) != 0)
        suite = suite->next;
    if (argc != 4 || (suite == NULL && strcmp(argv[1], generated) != 0) ||
        !text_parse_int(argv[2], 1, INT64_MAX / 4, &first) ||
        !text_parse_int(argv[3], 1, INT64_MAX / 4, &seeds)) {
        fputs("usage: past_record [SCENARIO FIRST SEEDS]\n", stderr);
        return 2;
    }
    recording =
        mmap(NULL, sizeof(*recording), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    /* What the simulators print must not get between the entries. */
    output = fdopen(dup(STDOUT_FILENO), "w");
    PRE(recording != MAP_FAILED && output != NULL);
    if (freopen("/dev/null", "w", stdout) == NULL)
        return 1;
    return record_seeds(suite, (uint64_t)first, (uint64_t)(first + seeds));
}
