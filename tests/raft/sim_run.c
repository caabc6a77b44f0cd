/* What the simulator's command does (sim.c), whatever is planted in it. */
#include "tests/raft/sim_suite.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

enum { VIOLATIONS_MAX = 3, JOBS_MAX = 64, ENOUGH_TO_JUDGE = 300 };

struct options {
    const struct sim_suite *suite;
    const struct sim_planted *planted;
    uint64_t first, seeds;
    uint32_t servers, jobs;
    int64_t seconds;
    bool is_single, has_trace, keeps_going;
};

struct job { /* shared with its child */
    uint64_t seed, end, step;
    uint32_t violations, violations_max;
    bool is_expected; /* one was of the kind that was planted */
    struct sim_totals totals;
    _Alignas(16) uint8_t own[SIM_SUITE_TOTALS];
};

static bool is_planted(const struct options *options)
{
    return options->planted->expects[0] != 0;
}

static void report(const struct options *options, struct job *job, const char *what,
                   const char *detail)
{
    job->violations++;
    if (is_planted(options)) { /* what else may be broken is the business of the plain simulator */
        if (strstr(options->planted->expects, what) == NULL)
            return;
        job->is_expected = true;
        printf("the planted mistake is found: seed %lu breaks %s: %s\n", job->seed, what, detail);
        return;
    }
    printf("seed %lu breaks %s: %s\n  replay: %s", job->seed, what, detail, options->suite->name);
    if (options->suite->scenario != NULL)
        printf(" --scenario %s", options->suite->scenario);
    printf(" --servers %u --seconds %ld --seed %lu --trace\n", options->servers, options->seconds,
           job->seed);
    fflush(stdout);
}

static bool is_done(const struct job *job)
{
    return job->seed >= job->end || job->is_expected || job->violations >= job->violations_max;
}

static void run_seeds(const struct options *options, struct job *job)
{
    struct sim_world *world = sim_world_new(&job->totals);
    world->has_trace = options->has_trace;
    world->looks_at_consequences = options->planted->looks_at_consequences;
    for (; !is_done(job); job->seed += job->step)
        if (!options->suite->run(world, job->seed, options->servers, options->seconds, job->own))
            report(options, job, world->violated, world->detail);
    if (options->suite->close != NULL)
        options->suite->close(world);
    sim_world_free(world);
}

/* Run one job to its end, with a new child after each that died. */
static void run_job(const struct options *options, struct job *job)
{
    while (!is_done(job)) {
        fflush(stdout);
        pid_t child = fork();
        if (child < 0) {
            perror("sim: fork");
            exit(2);
        }
        if (child == 0) {
            run_seeds(options, job);
            fflush(stdout);
            _exit(0);
        }
        int status = 0;
        if (waitpid(child, &status, 0) < 0 || (WIFEXITED(status) && WEXITSTATUS(status) == 0))
            return;
        report(options, job, "ABORT", "the core aborted, see above");
        job->seed += job->step;
    }
}

static void run_jobs(const struct options *options, struct job *jobs)
{
    for (uint32_t i = 0; i < options->jobs; i++) {
        jobs[i].seed = options->first + i;
        jobs[i].end = options->first + options->seeds;
        jobs[i].step = options->jobs;
        bool stops = !is_planted(options) && !options->keeps_going;
        jobs[i].violations_max = stops ? VIOLATIONS_MAX : UINT32_MAX;
    }
    if (options->jobs == 1) {
        run_job(options, &jobs[0]);
        return;
    }
    for (uint32_t i = 0; i < options->jobs; i++) {
        fflush(stdout);
        if (fork() == 0) {
            run_job(options, &jobs[i]);
            fflush(stdout);
            _exit(0);
        }
    }
    while (wait(NULL) > 0)
        ;
}

static bool is_found_by_hint(struct options options, struct job *jobs)
{
    options.first = options.planted->hint;
    options.seeds = 1;
    if (options.first != 0)
        run_jobs(&options, jobs);
    return jobs[0].is_expected;
}

/* ---- what has happened */

#define TOTAL(field, certain) {#field, offsetof(struct sim_totals, field), certain}

/* at: where in a job they are. Returns how many that are certain never happened. */
static int print_list(const struct options *options, const struct job *jobs, size_t at,
                      const struct sim_total *list, size_t count)
{
    int missing = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t sum = 0;
        for (uint32_t j = 0; j < options->jobs; j++) {
            uint64_t one;
            memcpy(&one, (const char *)&jobs[j] + at + list[i].offset, sizeof(one));
            sum += one;
        }
        printf("%s %lu %s", i == 0 ? "" : ",", sum, list[i].name);
        if (sum == 0 && list[i].is_certain && options->seeds >= ENOUGH_TO_JUDGE)
            missing++;
    }
    return missing;
}

static void print_more(const struct options *options, const struct job *jobs)
{
    const void *totals[JOBS_MAX];
    for (uint32_t i = 0; i < options->jobs; i++)
        totals[i] = jobs[i].own;
    if (options->suite->print_more != NULL)
        options->suite->print_more(totals, options->jobs);
}

static int print_totals(const struct options *options, const struct job *jobs)
{
    bool is_own =
        options->suite->total_count == 0; /* what stands on the log does not do all of this */
    bool has_faults = !options->suite->is_scripted;
    const struct sim_total table[] = {
        TOTAL(seeds, true),
        TOTAL(events, true),
        TOTAL(elections, is_own),
        TOTAL(commits, true),
        TOTAL(acknowledged, true),
        TOTAL(reads, is_own),
        TOTAL(snapshots_taken, true),
        TOTAL(snapshots_installed, is_own),
        TOTAL(crashes, has_faults),
        TOTAL(stops, has_faults),
        TOTAL(storage_failures, has_faults),
        TOTAL(damages, is_own),
        TOTAL(reverts, is_own),
        TOTAL(changes, is_own),
        TOTAL(transfers, is_own),
        TOTAL(full, false),
        TOTAL(unlive, false),
    };
    printf("%u servers:", options->servers);
    int missing = print_list(options, jobs, offsetof(struct job, totals), table,
                             sizeof(table) / sizeof(table[0]));
    if (options->suite->total_count > 0)
        fputs(";", stdout);
    missing += print_list(options, jobs, offsetof(struct job, own), options->suite->totals,
                          options->suite->total_count);
    putchar('\n');
    print_more(options, jobs);
    if (missing != 0)
        puts("sim: something that has to happen never did");
    return missing;
}

static int verdict(const struct options *options, const struct job *jobs)
{
    uint32_t violations = 0;
    bool is_expected = false;
    for (uint32_t i = 0; i < options->jobs; i++) {
        violations += jobs[i].violations;
        is_expected = is_expected || jobs[i].is_expected;
    }
    if (is_planted(options)) {
        if (!is_expected)
            printf("the planted mistake is not found as %s in %lu seeds\n",
                   options->planted->expects, options->seeds);
        return is_expected ? 0 : 1;
    }
    int missing = print_totals(options, jobs);
    return violations == 0 && missing == 0 ? 0 : 1;
}

/* ---- the command line */

static uint64_t number(const char *text)
{
    char *end = NULL;
    uint64_t value = strtoull(text, &end, 10);
    if (*text == 0 || *end != 0) {
        fprintf(stderr, "sim: '%s' is not a number\n", text);
        exit(2);
    }
    return value;
}

static const struct sim_suite *find_scenario(const struct sim_suite *first, const char *name)
{
    for (const struct sim_suite *suite = first; suite != NULL; suite = suite->next)
        if (name == NULL || (suite->scenario != NULL && strcmp(suite->scenario, name) == 0))
            return suite;
    fprintf(stderr, "%s: there is no scenario '%s'\n", first->name, name);
    exit(2);
}

static void parse(int argc, char **argv, struct options *options)
{
    static const struct option names[] = {
        {"seeds", required_argument, NULL, 'n'},    {"first", required_argument, NULL, 'f'},
        {"seed", required_argument, NULL, 's'},     {"servers", required_argument, NULL, 'v'},
        {"seconds", required_argument, NULL, 'd'},  {"jobs", required_argument, NULL, 'j'},
        {"trace", no_argument, NULL, 't'},          {"keep-going", no_argument, NULL, 'k'},
        {"scenario", required_argument, NULL, 'c'}, {0},
    };
    const char *scenario = options->planted->scenario;
    int c;
    while ((c = getopt_long(argc, argv, "", names, NULL)) != -1) {
        switch (c) {
        case 'n':
            options->seeds = number(optarg);
            break;
        case 's':
            options->is_single = true;
            options->seeds = 1;
            options->first = number(optarg);
            break;
        case 'f':
            options->first = number(optarg);
            break;
        case 'v':
            options->servers = (uint32_t)number(optarg);
            break;
        case 'd':
            options->seconds = (int64_t)number(optarg);
            break;
        case 'j':
            options->jobs = (uint32_t)number(optarg);
            break;
        case 'k':
            options->keeps_going = true;
            break;
        case 't':
            options->has_trace = true;
            break;
        case 'c':
            scenario = optarg;
            break;
        default:
            exit(2);
        }
    }
    options->suite = find_scenario(options->suite, scenario);
}

int sim_run(const struct sim_suite *suite, const struct sim_planted *planted, int argc, char **argv)
{
    struct options options = {.suite = suite,
                              .planted = planted,
                              .first = 1,
                              .seeds = planted->within,
                              .servers = planted->servers,
                              .jobs = 1,
                              .seconds = 30};
    parse(argc, argv, &options);
    if (options.jobs == 0 || options.jobs > JOBS_MAX || options.servers == 0 ||
        options.servers > suite->servers_max) {
        fprintf(stderr, "%s: 1 to %u servers, 1 to 64 jobs\n", suite->name, suite->servers_max);
        return 2;
    }
    struct job *jobs = mmap(NULL, JOBS_MAX * sizeof(*jobs), PROT_READ | PROT_WRITE,
                            MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (jobs == MAP_FAILED) {
        perror("sim: mmap");
        return 2;
    }
    if (options.is_single) {
        jobs[0] = (struct job){
            .seed = options.first, .end = options.first + 1, .step = 1, .violations_max = 1};
        run_seeds(&options, &jobs[0]);
    } else if (argc > 1 || !is_found_by_hint(options, jobs)) {
        run_jobs(&options, jobs);
    }
    int result = verdict(&options, jobs);
    munmap(jobs, JOBS_MAX * sizeof(*jobs));
    return result;
}
