/* ephorctl drill: a service is moved to another node and back, while a client of it is tried all
 * the time. Whatever happens meanwhile, the service is where it is by what the daemon decided: the
 * drill only asks for moves, like an operator, and waits until each has ended.
 *
 * A way that does not end well is followed by the way back at once. Of a request without an answer
 * the state tells what became of it. After Ctrl-C nothing more is asked for. */
#include "orchestrator/ctl/drill/drill.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/now.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum {
    LOOK_MS = 50,
    WELL_MS = 2000,           /* for so long it has to be well where it came to */
    PATIENCE_MS = 30000,      /* to become well once it is steady; for the daemon to answer */
    SLOW_CLIENTS_MS = 120000, /* Balancers, clouds and DNS caches may take so long to follow. */
    WAIT_MAX_MS = 180000,     /* for a whole way */
    ASK_AGAIN_MS = 1000,      /* while ephord does not answer */
    ANSWER_MAX_MS = 3000,     /* for the client's first answer */
    HOME_AGAIN_MS = 5000,     /* after a way back that failed */
    HOME_TRIES = 6,
    QUERY_SIZE = 1024,
};

/* ---------------------------------------------------------------- what is wanted */

static bool shares_site(const json_t *service, const json_t *member)
{
    return strcmp(json_text(service, "site"), json_text(member, "site")) == 0;
}

/* The best fit member that is not the active one, as the daemon would choose it; if none is fit,
 * the best: then it is said what is in its way. */
static const char *best_target(const json_t *service)
{
    const char *best = NULL;
    json_int_t best_rank = -1;
    FOR_EACH_JSON (member, json_object_get(service, "members")) {
        json_int_t rank =
            json_integer_value(json_object_get(member, "priority")) +
            (json_int_t)UINT32_MAX * (2 * json_flag(member, "fit") + shares_site(service, member));
        if (json_flag(member, "active") || rank <= best_rank)
            continue;
        best_rank = rank;
        best = json_text(member, "node");
    }
    return best;
}

static int choose_nodes(struct drill *d, const json_t *service)
{
    const char *to = d->ctl->to != NULL ? d->ctl->to : best_target(service);
    text_copy(d->home, sizeof(d->home), json_text(service, "active"));
    text_copy(d->active, sizeof(d->active), d->home);
    const json_t *target =
        to == NULL ? NULL : json_find(json_object_get(service, "members"), "node", to);
    text_copy(d->site, sizeof(d->site),
              shares_site(service, target) ? json_text(service, "site") : "");
    if (service == NULL)
        out_error("there is no service '%s'", d->service);
    else if (d->home[0] == '\0')
        out_error("%s has no active member; 'ephorctl why %s' shows the reasons", d->service,
                  d->service);
    else if (to == NULL && json_array_size(json_object_get(service, "members")) > 1)
        out_error("%s is active on all its members, so it cannot move: to try the loss of one, "
                  "run 'ephorctl drain NODE'",
                  d->service);
    else if (to == NULL)
        out_error("%s has only one member: it cannot move", d->service);
    else if (target == NULL)
        out_error("%s has no member on a node '%s'", d->service, to);
    else if (strcmp(to, d->home) == 0)
        out_error("%s is already active on %s", d->service, to);
    else
        return text_copy(d->to, sizeof(d->to), to) ? CTL_OK : CTL_FAILED;
    return service == NULL ? CTL_FAILED : CTL_REFUSED;
}

/* From where to where, and whether anything speaks against it. */
static int judge(struct drill *d)
{
    json_t *status;
    int code = ctl_get(&d->plain, "/api/v1/status", &status);
    const json_t *service = json_find(json_object_get(status, "services"), "name", d->service);
    if (code == CTL_OK)
        code = choose_nodes(d, service);
    if (code == CTL_OK && drill_obstacles(status, service, d->to) > 0)
        code = CTL_REFUSED;
    json_decref(status);
    return code;
}

/* The confirmation and the logins may have taken a while. */
static int judge_again(struct drill *d)
{
    char home[NAME_SIZE], to[NAME_SIZE];
    text_copy(home, sizeof(home), d->home);
    text_copy(to, sizeof(to), d->to);
    int code = judge(d);
    if (code != CTL_OK || (strcmp(home, d->home) == 0 && strcmp(to, d->to) == 0))
        return code;
    out_error("meanwhile %s would move from %s to %s; try again", d->service, d->home, d->to);
    return CTL_REFUSED;
}

/* A moment, or until Ctrl-C. */
static void rest(struct drill *d, int64_t ms)
{
    struct timespec moment = {ms / 1000, (long)(ms % 1000 * 1000000)};
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    if (sigtimedwait(&signals, NULL, &moment) > 0)
        d->interrupts++;
}

/* Begin to try, and wait for the first answer. */
static int open_client(struct drill *d)
{
    struct errbuf e = {.text = ""};
    struct tally tallies[WAYS_MAX];
    char trouble[TEXT_SIZE] = "";
    int64_t start_ms = now_mono_ms();
    if (client_init(&d->client, &d->probe, &e) != ERR_OK) {
        out_error("%s", e.text);
        return CTL_FAILED;
    }
    while (!client_is_answered(&d->client) && now_mono_ms() - start_ms < ANSWER_MAX_MS)
        rest(d, LOOK_MS);
    if (client_is_answered(&d->client))
        return CTL_OK;
    client_close(&d->client, tallies, trouble);
    out_error("%s does not answer this machine: %s; name another address with --probe, or measure "
              "only the moves with --probe none",
              d->probe.name, trouble);
    return CTL_FAILED;
}

static int ask(const struct drill *d)
{
    char word[2 * NAME_SIZE], there[6 * NAME_SIZE], back[6 * NAME_SIZE], query[QUERY_SIZE];
    const struct ctl *ctl = d->ctl;
    text_format(word, sizeof(word), "%s@%s", d->service, d->to);
    ctl_encode(there, sizeof(there), word);
    text_format(word, sizeof(word), "%s@%s", d->service, d->home);
    ctl_encode(back, sizeof(back), word);
    text_format(query, sizeof(query), "stopped=0&failover=%s%s%s", there,
                ctl->stays ? "" : "&then=", ctl->stays ? "" : back);
    if (!ctl->is_json) {
        printf("%s is ", d->service);
        out_state(ctl, "ok");
        printf(" and active on %s. What will happen:\n", d->home);
        int code = print_forecast(ctl, query);
        if (code != CTL_OK)
            return code;
        if (d->probe.name[0] != '\0')
            printf("During the drill this machine connects to %s every %d ms%s.\n", d->probe.name,
                   TRY_EVERY_MS, d->probe.is_exempt ? "" : ", as clients would");
        if (d->probe.is_exempt)
            puts("It is exempt from the guarded ports, so clients may have a longer outage.\n"
                 "To measure theirs, run the drill on a client, with --server.");
    }
    return ask_yes(ctl, "Drill it?") ? CTL_OK : CTL_FAILED;
}

/* ---------------------------------------------------------------- one way */

static int64_t last_entry(const struct drill *d)
{
    json_t *journal;
    int64_t index = 0;
    if (ctl_get(&d->plain, "/api/v1/journal?count=1", &journal) == CTL_OK)
        index = json_integer_value(
            json_object_get(json_array_get(json_object_get(journal, "lines"), 0), "index"));
    json_decref(journal);
    return index;
}

static void ask_for_move(const struct drill *d, const struct way *way)
{
    char reason[TEXT_SIZE];
    const char *more = d->ctl->reason;
    text_format(reason, sizeof(reason), "drill%s%s", more == NULL ? "" : ": ",
                more == NULL ? "" : more);
    json_t *status, *answer = NULL, *body = NULL;
    if (ctl_get_about(&d->plain, d->service, &status) == CTL_OK)
        body = make_planned_move(status, d->service, way->to, reason);
    if (body != NULL) /* The state shows what comes of it. */
        ctl_send(&d->plain, route_path(HANDLER_FAILOVER), body, &answer);
    json_decref(answer);
    json_decref(status);
}

struct service_view { /* of the service, since when */
    int64_t reported_ms, restless_ms,
        ill_ms; /* the last time that it was so; told: by the daemon */
    bool is_steady, is_healthy;
};

/* The old node may go on answering this machine, so answers do not show that a name has moved. */
static bool is_name_stale(const struct way *way)
{
    return way->old_addresses != 0 && way->resolved_ms < 0;
}

static void resolve_name(const struct drill *d, struct way *way, int64_t start_ms)
{
    uint64_t addresses = is_name_stale(way) ? probe_resolve(&d->probe) : 0;
    if (addresses != 0 && addresses != way->old_addresses)
        way->resolved_ms = now_mono_ms() - start_ms;
}

static void read_status(struct drill *d, const struct way *way, struct service_view *s)
{
    json_t *status;
    int code = ctl_get_about(&d->plain, d->service, &status);
    const json_t *service = json_find(json_object_get(status, "services"), "name", d->service);
    int64_t now_ms = now_mono_ms();
    s->is_steady = strcmp(json_text(service, "phase"), "steady") == 0;
    if (code == CTL_OK) {
        s->reported_ms = now_ms;
        text_copy(d->active, sizeof(d->active), json_text(service, "active"));
    }
    if (!s->is_steady)
        s->restless_ms = now_ms;
    s->is_healthy = strcmp(json_text(service, "state"), "ok") == 0;
    if (!s->is_steady || !s->is_healthy || is_name_stale(way) || strcmp(d->active, way->to) != 0 ||
        !client_is_answered(&d->client))
        s->ill_ms = now_ms;
    json_decref(status);
    if (code != CTL_OK)
        rest(d, ASK_AGAIN_MS); /* it was said why */
}

/* What ends the wait for a way that has not succeeded; NULL: nothing yet. */
static const char *flaw_of(const struct drill *d, const struct way *way,
                           const struct service_view *s, int64_t start_ms)
{
    int64_t now_ms = now_mono_ms();
    if (now_ms - s->reported_ms > PATIENCE_MS)
        return "ephord does not report the result";
    if (d->interrupts > 1 || (d->interrupts > 0 && s->is_steady))
        return "interrupted";
    if (now_ms - start_ms > WAIT_MAX_MS)
        return "it took too long";
    if (s->is_steady && strcmp(d->active, way->to) != 0)
        return "it was not moved there";
    bool is_slow = s->is_healthy && d->probe.mechanism >= BY_BALANCER;
    if (!s->is_steady || now_ms - s->restless_ms <= (is_slow ? SLOW_CLIENTS_MS : PATIENCE_MS))
        return NULL;
    if (s->is_healthy && is_name_stale(way))
        return "its name still leads to the old node";
    return client_is_answered(&d->client) ? "it is not healthy there"
                                          : "clients get no answer there";
}

/* NULL: it came there, steady and well; else why not. */
static const char *move(struct drill *d, struct way *way)
{
    int64_t start_ms = now_mono_ms();
    struct service_view service_view = {
        .reported_ms = start_ms, .restless_ms = start_ms, .ill_ms = start_ms};
    ask_for_move(d, way);
    for (;; rest(d, LOOK_MS)) {
        resolve_name(d, way, start_ms);
        read_status(d, way, &service_view);
        if (service_view.is_steady && now_mono_ms() - service_view.ill_ms > WELL_MS)
            return NULL;
        const char *flaw = flaw_of(d, way, &service_view, start_ms);
        if (flaw != NULL)
            return flaw;
    }
}

static void go(struct drill *d, const char *to)
{
    struct way *way = &d->ways[d->way_count];
    text_copy(way->from, sizeof(way->from), d->active);
    text_copy(way->to, sizeof(way->to), to);
    way->after = last_entry(d);
    way->resolved_ms = -1;
    if (d->way_count == 0 || d->ways[0].resolved_ms >= 0) /* Otherwise it still leads home. */
        way->old_addresses = probe_resolve(&d->probe);
    client_go(&d->client, d->way_count++);
    if (!d->ctl->is_json)
        printf("%s goes to %s ...\n", d->service, to);
    fflush(stdout);
    const char *flaw = move(d, way);
    way->is_done = flaw == NULL;
    text_copy(way->flaw, sizeof(way->flaw), flaw == NULL ? "" : flaw);
}

/* ---------------------------------------------------------------- all of it */

/* From here on Ctrl-C is a wish, and the client does not hear it. */
static void hold_signals(void)
{
    sigset_t signals;
    sigemptyset(&signals);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGTERM);
    sigprocmask(SIG_BLOCK, &signals, NULL);
}

static bool is_away(const struct drill *d)
{
    return d->interrupts == 0 && strcmp(d->active, d->home) != 0;
}

/* Failed or not, a drill leaves the service where it was, if that can be. */
static void go_home(struct drill *d)
{
    go(d, d->home);
    for (int tries = 0; is_away(d) && tries < HOME_TRIES; tries++) {
        rest(d, HOME_AGAIN_MS);
        move(d, &d->ways[d->way_count - 1]);
    }
}

static int run(struct drill *d)
{
    struct tally tallies[WAYS_MAX] = {{0}};
    hold_signals();
    int code = open_client(d);
    if (code != CTL_OK)
        return code;
    if (d->interrupts == 0)
        go(d, d->to);
    bool stays = d->ctl->stays && d->ways[0].is_done;
    if (!stays && is_away(d))
        go_home(d);
    client_close(&d->client, tallies, NULL);
    d->is_done = d->way_count == (d->ctl->stays ? 1 : 2);
    for (uint32_t i = 0; i < d->way_count; i++) {
        d->ways[i].tally = tallies[i];
        d->is_done = d->is_done && d->ways[i].is_done;
    }
    drill_report(d);
    return d->is_done ? CTL_OK : CTL_FAILED;
}

static int prepare(struct drill *d, const Ephor__Policy *policy)
{
    struct errbuf e = {.text = ""};
    struct tally nobody[WAYS_MAX];
    int code = judge(d);
    if (code != CTL_OK)
        return code;
    if (probe_choose(&d->probe, d->ctl->probe, policy, d->service, d->site, &e) != ERR_OK) {
        out_error("%s", e.text);
        return CTL_USAGE;
    }
    code = open_client(d);
    if (code != CTL_OK)
        return code;
    client_close(&d->client, nobody, NULL); /* nobody is tried while you think */
    code = ask(d);
    if (code == CTL_OK)
        code = drill_test_logins(d, last_entry(d));
    return code == CTL_OK ? judge_again(d) : code;
}

int ask_drill(const struct ctl *ctl)
{
    struct drill d = {.ctl = ctl, .plain = *ctl, .service = ctl->operands[0]};
    char digest[DIGEST_SIZE];
    int code;
    d.plain.is_json = false;
    Ephor__Policy *policy = fetch_policy(&d.plain, 0, digest, &code);
    if (policy == NULL)
        return code;
    code = prepare(&d, policy);
    if (code == CTL_OK)
        code = run(&d);
    ephor__policy__free_unpacked(policy, NULL);
    return code;
}
