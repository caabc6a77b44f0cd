/* Plays generated installations; see "Generated installations" in CONTRIBUTING.md. Seeds run in
 * child processes, so that an abort of the product costs one seed and not the rest. */
#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "tests/generated/cluster/cluster.h"
#include "tests/generated/known_faults.h"
#include "tests/generated/play.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

/* With a planted bug (tests/planted/bugs.txt), the program succeeds if a new fault breaks one of
 * these invariants within SIM_WITHIN seeds. It tries SIM_HINT first. */
#ifndef PLANTED_EXPECTS
#define PLANTED_EXPECTS ""
#endif
#ifndef SIM_WITHIN
#define SIM_WITHIN 5000
#endif
#ifndef SIM_HINT
#define SIM_HINT 1
#endif

enum { JOBS_MAX = 64, FILE_MAX = 1 << 16, TEXT_MAX = 1 << 16, SHOWN_MAX = 1000 };

static const char usage[] =
    "Usage: %s [--seeds N] [--first SEED] [--jobs N] [--known FILE] [--list]\n"
    "       %s --seed SEED [--unshrunk] [--journal] [--trace]\n"
    "The first form counts wrong histories, and fails if one is not among the known faults.\n"
    "Without --seeds and --first, it also fails if the example of a known fault no longer shows "
    "it,\nor if one of a fixed fault is wrong again.\n"
    "  --known     another list of known faults, such as /dev/null\n"
    "  --list      print every wrong history, also the known ones\n"
    "The second form shrinks the plan of one seed, and prints its configuration and its story.\n"
    "  --unshrunk  play it as it was drawn\n"
    "  --journal   with Ephor's journal\n"
    "  --trace     with every message of the whole simulator\n";

struct options {
    uint64_t first, seeds, jobs;
    const char *known_path;
    bool is_single, is_unshrunk, lists, plays_examples;
    enum gen_telling telling;
    struct gen_known_faults known;
};

struct tally { /* It is shared with the child of a job. */
    uint64_t seed;
    uint64_t played, wrong, unknown;
    uint64_t counts[GEN_KNOWN_MAX], first_seeds[GEN_KNOWN_MAX];
    struct exception_counts exceptions;
};

static void draw(struct gen_plan *plan, uint64_t seed)
{
    static struct gen_plan drawn;
    static uint64_t drawn_for = UINT64_MAX;
    uint64_t number = seed / gen_cluster_type.histories;
    if (drawn_for != number)
        gen_plan_draw_installation(&drawn, number, gen_cluster_type.has_one_controller);
    drawn_for = number;
    memcpy(plan, &drawn, sizeof(*plan));
    gen_plan_draw_events(plan, seed);
}

/* ---------------------------------------------------------------- one seed */

struct goal {
    const struct gen_known_faults *known;
    struct gen_finding finding;
};

/* A new fault must not shrink into a known one of the same kind. */
static bool still_fails(void *data, const struct gen_plan *plan)
{
    const struct goal *goal = data;
    struct exception_counts ignored = {{0}};
    struct gen_finding finding = gen_play(plan, TELLS_NOTHING, &ignored);
    return strcmp(finding.kind, goal->finding.kind) == 0 &&
           gen_known_faults_find(goal->known, &finding) ==
               gen_known_faults_find(goal->known, &goal->finding);
}

static void tell_plan(const struct gen_plan *plan)
{
    const struct gen_installation *in = &plan->installation;
    struct buf text;
    printf("# %d controller%s", in->controllers, in->controllers == 1 ? "" : "s");
    FOR_EACH_BIT (feature, in->features)
        printf(", %s", gen_features[feature].word);
    FOR_EACH_BIT (s, gen_services(in)) {
        printf("\n# s%d:", s + 1);
        FOR_EACH_BIT (trait, in->services[s].traits)
            printf(" %s", gen_traits[trait].word);
    }
    buf_init(&text, TEXT_MAX);
    gen_config_write(in, &text);
    printf("\n%s\n", buf_string(&text));
    buf_close(&text);
}

static int tell_seed(const struct options *options)
{
    struct gen_plan plan;
    struct exception_counts exceptions = {{0}};
    struct goal goal = {.known = &options->known};
    draw(&plan, options->first);
    if (!options->is_unshrunk)
        goal.finding = gen_play(&plan, TELLS_NOTHING, &(struct exception_counts){{0}});
    if (goal.finding.kind[0] != '\0')
        gen_shrink(&plan, still_fails, &goal);
    tell_plan(&plan);
    struct gen_finding finding = gen_play(&plan, options->telling, &exceptions);
    int32_t row = gen_known_faults_find(&options->known, &finding);
    exceptions_print(&exceptions);
    if (finding.kind[0] == '\0')
        return puts("the history is right") == EOF;
    printf("%s: %s\ncircumstances:%s\nknown as: %s\n", finding.kind, finding.text,
           finding.circumstances, row == GEN_NONE ? "nothing" : options->known.rows[row].name);
    return 1;
}

/* ---------------------------------------------------------------- many seeds */

static void count(const struct options *options, struct tally *tally,
                  const struct gen_finding *finding)
{
    int32_t row = gen_known_faults_find(&options->known, finding);
    tally->played++;
    if (finding->kind[0] == '\0')
        return;
    tally->wrong++;
    tally->unknown += row == GEN_NONE;
    if (row != GEN_NONE && tally->counts[row]++ == 0)
        tally->first_seeds[row] = tally->seed;
    if (options->lists || (row == GEN_NONE && tally->unknown <= SHOWN_MAX))
        printf("%s --seed %llu: %s: %s: %s;%s\n", gen_cluster_type.name,
               (unsigned long long)tally->seed,
               row == GEN_NONE ? "NEW" : options->known.rows[row].name, finding->kind,
               finding->text, finding->circumstances);
    fflush(stdout);
}

/* The jobs take turns by installation. */
static void play_seeds(const struct options *options, struct tally *tally, uint64_t job)
{
    for (; tally->seed < options->first + options->seeds; tally->seed++) {
        struct gen_plan plan;
        if (tally->seed / gen_cluster_type.histories % options->jobs != job)
            continue;
        draw(&plan, tally->seed);
        struct gen_finding finding = gen_play(&plan, TELLS_NOTHING, &tally->exceptions);
        count(options, tally, &finding);
    }
}

static pid_t start_job(const struct options *options, struct tally *tally, uint64_t job)
{
    fflush(stdout);
    pid_t pid = fork();
    PRE(pid >= 0);
    if (pid != 0)
        return pid;
    play_seeds(options, tally, job);
    exit(0);
}

static void run_jobs(const struct options *options, struct tally *tallies)
{
    static const struct gen_finding crash = {.kind = "CONTRACT abort", .text = "see above"};
    pid_t pids[JOBS_MAX], pid;
    int status;
    for (uint64_t job = 0; job < options->jobs; job++) {
        tallies[job].seed = options->first;
        pids[job] = start_job(options, &tallies[job], job);
    }
    while ((pid = wait(&status)) > 0)
        for (uint64_t job = 0; job < options->jobs && status != 0; job++) {
            if (pids[job] != pid)
                continue;
            count(options, &tallies[job], &crash);
            if (++tallies[job].seed < options->first + options->seeds)
                pids[job] = start_job(options, &tallies[job], job);
        }
}

static void add_tally(struct tally *sum, const struct tally *more)
{
    sum->played += more->played;
    sum->wrong += more->wrong;
    sum->unknown += more->unknown;
    exceptions_add(&sum->exceptions, &more->exceptions);
    for (int32_t i = 0; i < GEN_KNOWN_MAX; i++) {
        if (more->counts[i] > 0 &&
            (sum->counts[i] == 0 || more->first_seeds[i] < sum->first_seeds[i]))
            sum->first_seeds[i] = more->first_seeds[i];
        sum->counts[i] += more->counts[i];
    }
}

static int play_many(const struct options *options)
{
    struct tally *tallies = mmap(NULL, JOBS_MAX * sizeof(*tallies), PROT_READ | PROT_WRITE,
                                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    struct tally sum = {.played = 0};
    PRE(tallies != MAP_FAILED);
    run_jobs(options, tallies);
    for (uint64_t job = 0; job < options->jobs; job++)
        add_tally(&sum, &tallies[job]);
    for (int32_t i = 0; i < options->known.count; i++) {
        const struct gen_known_fault *row = &options->known.rows[i];
        if (sum.counts[i] > 0)
            printf("%7llu  %s: %s %s (first seed %llu)\n", (unsigned long long)sum.counts[i],
                   row->name, row->kind, row->circumstances,
                   (unsigned long long)sum.first_seeds[i]);
    }
    exceptions_print(&sum.exceptions);
    printf("%llu of %llu histories are wrong (%.1f %%), %llu of them in a new way\n",
           (unsigned long long)sum.wrong, (unsigned long long)sum.played,
           100.0 * (double)sum.wrong / (double)sum.played, (unsigned long long)sum.unknown);
    return sum.unknown > 0;
}

/* A fault that is fixed must leave the list, or its row would hide the next one. */
static int play_examples(const struct options *options)
{
    int stale = 0, played = 0;
    for (int32_t i = 0; i < options->known.count; i++) {
        const struct gen_known_fault *row = &options->known.rows[i];
        struct gen_plan plan;
        if (strcmp(row->program, gen_cluster_type.name) != 0)
            continue;
        draw(&plan, row->seed);
        struct gen_finding finding =
            gen_play(&plan, TELLS_NOTHING, &(struct exception_counts){{0}});
        played++;
        if (gen_known_faults_find(&options->known, &finding) == i)
            continue;
        printf("%s:%d: seed %llu no longer shows this; remove the row, or find another seed\n",
               options->known_path, row->line, (unsigned long long)row->seed);
        stale++;
    }
    printf("%d of %d examples show their known faults\n", played - stale, played);
    return stale > 0;
}

static int find_planted(const struct options *options)
{
    for (uint64_t turn = 0; turn <= SIM_WITHIN; turn++) {
        struct gen_plan plan;
        char invariant[GEN_KIND_SIZE];
        draw(&plan, turn == 0 ? SIM_HINT : turn);
        struct gen_finding finding =
            gen_play(&plan, TELLS_NOTHING, &(struct exception_counts){{0}});
        text_format(invariant, sizeof(invariant), " %.*s ", (int)strcspn(finding.kind, " "),
                    finding.kind);
        if (strstr(" " PLANTED_EXPECTS " ", invariant) == NULL ||
            gen_known_faults_find(&options->known, &finding) != GEN_NONE)
            continue;
        printf("seed %llu finds the planted bug: %s: %s\n", (unsigned long long)plan.seed,
               finding.kind, finding.text);
        return 0;
    }
    printf("none of %d seeds breaks %s\n", SIM_WITHIN, PLANTED_EXPECTS);
    return 1;
}

/* ---------------------------------------------------------------- the command line */

static uint64_t read_number(const char *text, int64_t most)
{
    int64_t number;
    if (!text_parse_int(text, 1, most, &number)) {
        fprintf(stderr, "%s: '%s' is not a number from 1 to %lld\n", gen_cluster_type.name, text,
                (long long)most);
        exit(2);
    }
    return (uint64_t)number;
}

static void read_faults(struct gen_known_faults *faults, const char *path)
{
    static char text[FILE_MAX];
    FILE *file = fopen(path, "re");
    memset(text, 0, sizeof(text));
    if (file == NULL || fread(text, 1, sizeof(text), file) == sizeof(text) || fclose(file) != 0) {
        fprintf(stderr, "%s cannot be read, or has more than %d bytes\n", path, FILE_MAX - 1);
        exit(2);
    }
    int line = gen_known_faults_parse(faults, text);
    if (line != 0) {
        fprintf(
            stderr,
            "%s:%d: write a name, or below one 'INVARIANT breach CIRCUMSTANCE... | PROGRAM SEED'\n",
            path, line);
        exit(2);
    }
}

static bool read_option(struct options *options, int letter)
{
    const int64_t most = INT64_MAX / 4;
    if (letter == 's' || letter == 'f')
        options->first = read_number(optarg, most);
    else if (letter == 'n')
        options->seeds = read_number(optarg, most);
    else if (letter == 'j')
        options->jobs = read_number(optarg, JOBS_MAX);
    else if (letter == 'k')
        options->known_path = optarg;
    else if (letter == 'J' || letter == 't')
        options->telling = letter == 'J' ? TELLS_JOURNAL : TELLS_TRACE;
    options->is_single |= letter == 's';
    options->is_unshrunk |= letter == 'u';
    options->lists |= letter == 'l';
    options->plays_examples &= letter != 'n' && letter != 'f';
    return letter != '?' && letter != 'h';
}

static int play_fixed(void)
{
    static struct gen_known_faults fixed;
    int wrong = 0, played = 0;
    read_faults(&fixed, GEN_FIXED_FAULTS);
    for (const struct gen_known_fault *row = fixed.rows; row < fixed.rows + fixed.count; row++) {
        struct gen_plan plan;
        if (strcmp(row->program, gen_cluster_type.name) != 0)
            continue;
        draw(&plan, row->seed);
        struct gen_finding finding =
            gen_play(&plan, TELLS_NOTHING, &(struct exception_counts){{0}});
        played++;
        if (finding.kind[0] == '\0')
            continue;
        printf("%s:%d: seed %llu is wrong again: %s: %s\n", GEN_FIXED_FAULTS, row->line,
               (unsigned long long)row->seed, finding.kind, finding.text);
        wrong++;
    }
    printf("%d of %d histories of fixed faults are right\n", played - wrong, played);
    return wrong > 0;
}

int main(int argc, char **argv)
{
    static const struct option names[] = {{"seed", required_argument, NULL, 's'},
                                          {"first", required_argument, NULL, 'f'},
                                          {"seeds", required_argument, NULL, 'n'},
                                          {"jobs", required_argument, NULL, 'j'},
                                          {"known", required_argument, NULL, 'k'},
                                          {"journal", no_argument, NULL, 'J'},
                                          {"trace", no_argument, NULL, 't'},
                                          {"unshrunk", no_argument, NULL, 'u'},
                                          {"list", no_argument, NULL, 'l'},
                                          {"help", no_argument, NULL, 'h'},
                                          {0}};
    static struct options options = {.first = 1,
                                     .jobs = 1,
                                     .plays_examples = true,
                                     .known_path = GEN_KNOWN_FAULTS,
                                     .telling = TELLS_STORY};
    const char *divisor = getenv("SEEDS_DIVISOR");
    int letter;
    options.seeds = gen_cluster_type.seeds /
                    (divisor == NULL ? 1 : read_number(divisor, gen_cluster_type.seeds));
    while ((letter = getopt_long(argc, argv, "", names, NULL)) != -1 &&
           read_option(&options, letter))
        ;
    if (letter != -1 || optind < argc) {
        printf(usage, gen_cluster_type.name, gen_cluster_type.name);
        return letter == 'h' ? 0 : 2;
    }
    read_faults(&options.known, options.known_path);
    if (PLANTED_EXPECTS[0] != '\0')
        return find_planted(&options);
    if (options.is_single)
        return tell_seed(&options);
    int failed = play_many(&options);
    return options.plays_examples ? play_examples(&options) | play_fixed() | failed : failed;
}
