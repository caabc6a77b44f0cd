/* problems [--first SEED] [--seeds N] [--trace]: the properties of site_rules.c in random
 * installations. Built with a planted mistake, it succeeds if the property PLANTED_EXPECTS is
 * found broken. */
#include "orchestrator/base/contract.h"
#include "orchestrator/sys/results.h"
#include "tests/problems/site.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifndef PLANTED_EXPECTS
#define PLANTED_EXPECTS ""
#endif

#ifdef __SANITIZE_ADDRESS__
enum { SEEDS = 300 };
#else
enum { SEEDS = 3000 };
#endif
enum { SHOWN_MAX = 20 };

/* Each of these has found a bug that one seed in thousands shows. */
static const uint64_t rare_seeds[] = {
    12324,   12600,   18335,   102407,  155128,  164636,  925,     2297,    4210,    2768,
    15087,   15560,   16338,   37910,   41747,   43157,   1018012, 1131374, 1168911, 1207688,
    5230,    9362,    10717,   7009289, 7029903, 7030076, 7001625, 7004735, 7030375, 7044941,
    8036612, 8044458, 9202554, 8042356, 9504161, 9704622, 9710449, 9806413, 9820703};

void site_trace(const struct site *site, const char *fmt, ...)
{
    va_list ap;
    if (!site->is_traced)
        return;
    printf("%4lld ", (long long)site->now_s);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
}

void site_break(struct site *site, const char *property, const char *fmt, ...)
{
    va_list ap;
    if (site->is_broken)
        return;
    site->is_broken = true;
    site->broken = property;
    printf("seed %llu with %u faults breaks %s after %lld s: ", (unsigned long long)site->seed,
           site->fault_count, property, (long long)site->now_s);
    va_start(ap, fmt);
    vprintf(fmt, ap);
    va_end(ap);
    putchar('\n');
}

/* That of a controller that leads, and has no trouble of its own. */
static void open_feed(struct feed *feed)
{
    Ephor__FeedState state = EPHOR__FEED_STATE__INIT;
    Ephor__Message m = EPHOR__MESSAGE__INIT;
    int err = feed_init(feed), fd = results_create();
    PRE(err == ERR_OK && fd >= 0);
    feed_begin(feed);
    state.leading = state.storage_ok = state.calm = true;
    state.term = 1;
    m.body_case = EPHOR__MESSAGE__BODY_FEED_STATE;
    m.feed_state = &state;
    feed_take(feed, &m, -1);
    feed->is_fed = true;
    feed->results = results_open(fd, true);
    close(fd);
}

static uint64_t number_after(int argc, char **argv, const char *option, uint64_t otherwise)
{
    for (int i = 1; i + 1 < argc; i++)
        if (strcmp(argv[i], option) == 0)
            return strtoull(argv[i + 1], NULL, 10);
    return otherwise;
}

static bool play(struct site *site, struct feed *feed, uint64_t seed, bool is_traced)
{
    *site = (struct site){.seed = seed, .is_traced = is_traced, .feed = feed};
    site->random.state = sim_mix(seed);
    site_plan(site);
    site_play(site);
    return !site->is_broken;
}

int main(int argc, char **argv)
{
    static struct feed feed;
    static struct site site;
    bool is_traced = strcmp(argv[argc - 1], "--trace") == 0, is_planted = PLANTED_EXPECTS[0] != 0;
    uint64_t first = number_after(argc, argv, "--first", 1), failed = 0, played = 0;
    uint64_t seeds = number_after(argc, argv, "--seeds", is_traced ? 1 : SEEDS);
    bool is_found = false;
    open_feed(&feed);
    for (size_t i = 0; argc == 1 && !is_planted && i < sizeof(rare_seeds) / sizeof(uint64_t); i++)
        failed += !play(&site, &feed, rare_seeds[i], false);
    for (; played < seeds && !is_found && (is_planted || failed < SHOWN_MAX); played++) {
        failed += !play(&site, &feed, first + played, is_traced);
        is_found = site.is_broken && strcmp(site.broken, PLANTED_EXPECTS) == 0;
    }
    feed_close(&feed);
    printf("%llu seeds from %llu, %llu failed%s\n", (unsigned long long)played,
           (unsigned long long)first, (unsigned long long)failed,
           failed > 0 ? "; to see one: problems --first SEED --trace" : "");
    return is_planted ? !is_found : failed != 0;
}
