/* Every controller reads positions, so that a new leader knows how far a primary had come that
 * failed together with the old leader. They stay in memory. The leader writes them to the log when
 * a decision could change, regularly, and after each round that a move has asked for. */
#include "orchestrator/actor/positions.h"

#include "orchestrator/actor/actor.h"
#include "orchestrator/actor/member_warnings.h"
#include "orchestrator/actor/outbox.h"
#include "orchestrator/actor/pending_order.h"
#include "orchestrator/actor/readiness.h"
#include "orchestrator/actor/remote_check.h"
#include "orchestrator/actor/upkeep.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/followers.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/core.h"
#include "orchestrator/core/replication/position.h"
#include "orchestrator/core/replication/server_state.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

enum {
    REFRESH_MS = 60000, /* of the log, if nothing of importance changes */
    /* Without synchronous standbys, a failover needs a recent reading. The log has to have one for
     * a controller that has just restarted. */
    ASYNCHRONOUS_REFRESH_MS = 10000,
    LAG_MS = 5000,  /* between two reports that only differ in how the standbys lag */
    AGAIN_MS = 200, /* between the rounds for a move */
    /* The log has the leader's readings, so the others can spare the servers. They do so even more
     * if it has each of them. */
    FOLLOWER_FACTOR = 3,
    LOGGED_FOLLOWER_FACTOR = 6,
};

struct sample {
    char text[POSITION_TEXT_SIZE]; /* "": there is none */
    int64_t asked_ms;
};

struct source { /* one member */
    struct position_reader *reader;
    char node[NAME_SIZE];
    size_t member;      /* its number in the policy */
    bool was_reachable; /* ever since it was last asked */
    struct sample answer;
    char problem[TEXT_SIZE];           /* why there is no answer */
    struct position position, earlier; /* now, and a round ago */
    struct sample written[2];          /* its last answer not as a standby: now, and a round ago */
    struct followers followers;
    bool has_outsider; /* The last round has found one among its followers. */
    bool is_excluded;
    bool ends_output; /* It has done so once, so its command leaves no process that holds it. */
    enum server_state server;
    char remark[TEXT_SIZE];
    struct upkeep upkeep;
};

struct position_reader { /* of one service */
    struct actor *actor;
    const Ephor__Replication *settings;
    char service[NAME_SIZE];
    Ephor__Check check; /* the command, as remote checks take it */
    struct source *sources;
    size_t count;
    size_t open;    /* answers that the round still waits for */
    uint64_t order; /* for which the round began; 0: a regular one */
    int64_t begun_ms, ended_ms;
    uint64_t roles, lags, term; /* digests and term of the last regular report; 0: none counts */
    int64_t reported_ms;
    bool repeats;     /* the next round is reported, too: the core compares consecutive reports */
    uint32_t active;  /* as in ReplicationDuty */
    bool hurries;     /* likewise */
    bool is_alarmed;  /* That has begun since the present round did. */
    bool is_promoted; /* A promotion has succeeded since the present round began. */
    bool follows_promotion; /* The present round is the first one after it. */
};

/* ---------------------------------------------------------------- outsiders */

static const char *find_outsider(const struct source *source)
{
    bool is_relied_on = source->reader->settings->synchronous > 0;
    return is_relied_on ? followers_find_outsider(&source->followers) : NULL;
}

/* A commit that an outsider has confirmed may be on no member, just as if the primary had waited
 * for no standby. The rules of all versions know what follows from that. */
static void discount_synchronous(struct source *source)
{
    static const char key[] = "synchronous=";
    if (find_outsider(source) == NULL)
        return;
    char *number = strstr(source->answer.text, key);
    if (number == NULL)
        return;
    number += strlen(key);
    memset(number, '0', strspn(number, "0123456789"));
    source->position.synchronous = 0;
    source->written[0] = source->answer;
}

static void judge_exclusion(struct source *source, struct followers *const members[], size_t count)
{
    const struct followers *primary = NULL;
    size_t primaries = 0;
    for (size_t i = 0; i < count; i++) {
        primary = members[i]->is_primary ? members[i] : primary;
        primaries += members[i]->is_primary;
    }
    source->is_excluded =
        primaries == 1 && followers_exclude(primary, &source->followers, members, count);
    if (primaries == 1 && source->followers.session[0] != '\0' && source->position.is_known &&
        !server_needs_command(source->server) && followers_suspend(primary, &source->followers)) {
        source->server = SERVER_BROKEN;
        text_copy(source->remark, TEXT_SIZE, "it confirms no commits since its absence");
    }
}

static void judge_followers(struct position_reader *reader)
{
    struct followers *members[REPLICAS_MAX];
    for (size_t i = 0; i < reader->count; i++)
        members[i] = &reader->sources[i].followers;
    followers_judge(members, reader->count);
    for (struct source *s = reader->sources; s < reader->sources + reader->count; s++) {
        struct actor_node *node = actor_find_node(reader->actor, s->node);
        bool has_outsider = find_outsider(s) != NULL;
        discount_synchronous(s);
        judge_exclusion(s, members, reader->count);
        if (has_outsider != s->has_outsider && node != NULL)
            member_warning_hurry(node);
        s->has_outsider = has_outsider;
    }
}

const char *positions_warning(const struct actor *actor, size_t member, char line[LINE_SIZE])
{
    line[0] = '\0';
    for (size_t n = 0; n < actor->reader_count; n++) {
        const struct position_reader *reader = &actor->readers[n];
        for (const struct source *s = reader->sources; s < reader->sources + reader->count; s++)
            if (s->member == member && find_outsider(s) != NULL)
                text_format(line, LINE_SIZE,
                            "%s can confirm commits but is no member, so no commit counts as "
                            "synchronous: let only members confirm them",
                            find_outsider(s));
    }
    return line;
}

/* ---------------------------------------------------------------- reports */

/* A standby is compared with where the primary was one round earlier: answers of one round are
 * milliseconds apart, which under load would look like lag. A new primary has no earlier round. */
static const struct sample *written_of(const struct source *source)
{
    return &source->written[source->reader->order == 0 && !source->reader->follows_promotion];
}

static uint64_t digest_roles(const struct position_reader *reader)
{
    uint64_t digest = 1;
    for (const struct source *s = reader->sources; s < reader->sources + reader->count; s++) {
        const struct position *p = &s->position;
        uint64_t branches = 0;
        for (int i = 0; i < p->count; i++)
            branches += p->parts[i].stream ^ p->parts[i].branch;
        const uint64_t words[] = {p->is_known,
                                  p->role,
                                  p->synchronous,
                                  written_of(s)->text[0] != '\0',
                                  branches,
                                  p->refuses_writes,
                                  s->server,
                                  s->is_excluded,
                                  position_boots_as_standby(s->answer.text),
                                  p->has_confirming ? p->confirming : UINT64_MAX,
                                  s->earlier.is_known && position_missing(p, &s->earlier) > 0};
        digest = XXH3_64bits_withSeed(words, sizeof(words), digest);
    }
    return digest;
}

static uint64_t digest_lag(const struct position_reader *reader, const struct position *of,
                           uint64_t digest)
{
    for (size_t i = 0; i < reader->count; i++) {
        const struct position *p = &reader->sources[i].position;
        const bool words[] = {position_missing(p, of) > reader->settings->max_lag,
                              position_has_diverged(p, of)};
        digest = XXH3_64bits_withSeed(words, sizeof(words), digest);
    }
    return digest;
}

/* The target of a planned move is chosen before the primary is stopped, so the log must show which
 * standby is the closest, has stalled, applies late, or has writes of its own. */
static uint64_t digest_standbys(const struct position_reader *reader, const struct source *primary,
                                const struct position *written, uint64_t digest)
{
    uint64_t lags[REPLICAS_MAX];
    for (size_t i = 0; i < reader->count; i++)
        lags[i] = position_missing(&reader->sources[i].position, written);
    for (size_t i = 0; i < reader->count; i++) {
        const struct source *s = &reader->sources[i];
        uint64_t rank = 0;
        for (size_t other = 0; other < reader->count; other++)
            rank += lags[other] < lags[i];
        const uint64_t words[] = {rank,
                                  lags[i] > 0 && position_missing(&s->earlier, &s->position) == 0,
                                  s->position.unapplied > reader->settings->max_lag,
                                  position_missing(&primary->position, &s->earlier) > 0};
        digest = XXH3_64bits_withSeed(words, sizeof(words), digest);
    }
    return digest;
}

/* Without a primary, what matters is which member is the newest. */
static uint64_t digest_lags(const struct position_reader *reader)
{
    uint64_t digest = 1;
    bool has_primary = false;
    for (const struct source *s = reader->sources; s < reader->sources + reader->count; s++) {
        struct position written;
        position_parse(written_of(s)->text, &written);
        digest = digest_lag(reader, &written, digest);
        if (!s->position.is_known || s->position.role == POSITION_STANDBY)
            continue;
        digest = digest_standbys(reader, s, &written, digest);
        has_primary = true;
    }
    for (size_t i = 0; i < reader->count && !has_primary; i++)
        digest = digest_lag(reader, &reader->sources[i].position, digest);
    return digest;
}

static void send_report(struct position_reader *reader)
{
    Ephor__Positions report = EPHOR__POSITIONS__INIT;
    Ephor__MemberPosition members[REPLICAS_MAX], *pointers[REPLICAS_MAX];
    int64_t now_ms = now_mono_ms();
    for (size_t i = 0; i < reader->count; i++) {
        struct source *source = &reader->sources[i];
        const struct sample *written = written_of(source);
        pointers[i] = &members[i];
        ephor__member_position__init(&members[i]);
        members[i].node = source->node;
        members[i].position = source->answer.text;
        members[i].problem = source->problem;
        members[i].server = source->server;
        members[i].remark = source->remark;
        members[i].excluded = source->is_excluded;
        members[i].written = (char *)(uintptr_t)written->text;
        members[i].written_age_ms = written->text[0] == '\0' ? 0 : now_ms - written->asked_ms;
    }
    report.service = reader->service;
    report.order = reader->order;
    report.age_ms = now_ms - reader->begun_ms;
    report.term = reader->actor->term;
    report.members = pointers;
    report.n_members = reader->count;
    outbox_positions(reader->actor, &report);
}

static void end_round(struct position_reader *reader)
{
    const struct actor *actor = reader->actor;
    judge_followers(reader);
    uint64_t roles = digest_roles(reader), lags = digest_lags(reader);
    reader->ended_ms = now_mono_ms();
    int64_t quiet_ms = reader->ended_ms - reader->reported_ms;
    bool has_changed = reader->order != 0 || reader->follows_promotion ||
                       reader->term != actor->term || roles != reader->roles ||
                       (lags != reader->lags && quiet_ms >= LAG_MS);
    /* Only an entry advances the time of the rules, and so ends a hurry that has a deadline. */
    bool is_quiet = reader->settings->synchronous > 0 && !reader->hurries;
    int64_t refresh_ms = is_quiet ? REFRESH_MS : ASYNCHRONOUS_REFRESH_MS;
    bool is_due = quiet_ms + reader->settings->interval_ms / 2 >= refresh_ms; /* Rounds vary. */
    if (!(has_changed || reader->repeats || is_due) || !actor_may_act(actor))
        return;
    send_report(reader);
    reader->repeats = has_changed;
    reader->roles = roles;
    if (has_changed) /* otherwise a change stays pending, so that it is reported twice */
        reader->lags = lags;
    reader->term = reader->order == 0 ? actor->term : 0;
    reader->reported_ms = reader->ended_ms;
}

/* ---------------------------------------------------------------- a round */

static const char *text_of(const ProtobufCBinaryData *output)
{
    return output->len == 0 ? "" : (const char *)output->data;
}

/* False: the line does not fit. */
static bool copy_line(char *to, size_t size, const char *text)
{
    size_t length = strcspn(text, "\n");
    text_sanitize(to, size, text, length);
    return length < size;
}

/* Only the known words of the second line go into the log: the rest could be anything. */
static void add_second_line(char text[POSITION_TEXT_SIZE], const char *output)
{
    struct position p;
    char confirming[20] = "", origin[TEXT_SIZE], line[TEXT_SIZE + 96];
    bool continues = position_find_origin(output, origin, &p);
    const char *boots = position_boots_as_standby(output) ? "boots=standby " : "";
    size_t used = strlen(text);
    if (position_parse(output, &p) != NULL || (!p.has_confirming && !p.refuses_writes &&
                                               p.unapplied == 0 && boots[0] == '\0' && !continues))
        return;
    if (p.has_confirming)
        text_format(confirming, sizeof(confirming), "confirming=%u ", p.confirming);
    text_format(line, sizeof(line), "\n%s%s%sunapplied=%llu%s%s", confirming, boots,
                p.refuses_writes ? "writable=0 " : "", (unsigned long long)p.unapplied,
                continues ? " continues=" : "", continues ? origin : "");
    if (used + strlen(line) < POSITION_TEXT_SIZE)
        text_copy(text + used, POSITION_TEXT_SIZE - used, line);
}

/* A command that runs out of time may have written this line before. */
static void read_state(struct source *source, const char *line)
{
    static const char *const words[SERVER_STATE_COUNT] = {NULL, "state=busy ", "state=stopped ",
                                                          "state=broken ", "state=warning "};
    source->server = SERVER_UNTOLD;
    source->remark[0] = '\0';
    for (enum server_state state = SERVER_BUSY; state < SERVER_STATE_COUNT; state++) {
        if (!text_starts_with(line, words[state]))
            continue;
        const char *remark = line + strlen(words[state]);
        source->server = state;
        mask_sanitize(source->remark, TEXT_SIZE, remark, strcspn(remark, "\n"));
    }
}

static void read_answer(struct source *source, const Ephor__RemoteCheckDone *done)
{
    char said[TEXT_SIZE];
    const char *message = text_of(done->err.len > 1 ? &done->err : &done->out);
    mask_sanitize(said, sizeof(said), message, strcspn(message, "\n"));
    source->problem[0] = '\0';
    read_state(source, text_of(&done->err));
    if (source->server == SERVER_UNTOLD && source->upkeep.failure[0] != '\0' &&
        done->unasked[0] == '\0' && !done->timed_out && done->status == 0) {
        source->server = SERVER_WARNING;
        text_copy(source->remark, TEXT_SIZE, source->upkeep.failure);
    }
    if (done->unasked[0] != '\0')
        text_copy(source->problem, TEXT_SIZE, done->unasked);
    else if (done->timed_out)
        text_copy(source->problem, TEXT_SIZE, "no answer in time");
    else if (done->held && source->ends_output) /* A cut has taken all but its first line. */
        text_copy(source->problem, TEXT_SIZE, "its output has not ended in time");
    else if (done->status != 0)
        text_format(source->problem, TEXT_SIZE, "exit %u%s%s", done->status,
                    said[0] == '\0' ? "" : ": ", said);
    else if (!copy_line(source->answer.text, POSITION_TEXT_SIZE, text_of(&done->out)))
        text_copy(source->problem, TEXT_SIZE, "its output is too long");
    else
        add_second_line(source->answer.text, text_of(&done->out));
    if (source->problem[0] != '\0')
        source->answer.text[0] = '\0';
    source->ends_output |= source->problem[0] == '\0' && !done->held;
}

static void on_answer(void *data, const Ephor__RemoteCheckDone *done)
{
    struct source *source = data;
    read_answer(source, done);
    source->answer.asked_ms = source->reader->begun_ms;
    source->earlier = source->position;
    position_parse(source->answer.text, &source->position);
    if (!source->position.is_known) /* it is only shown */
        mask_text(source->answer.text);
    source->written[1] = source->written[0];
    if (source->position.is_known && source->position.role != POSITION_STANDBY)
        source->written[0] = source->answer;
    followers_read(&source->followers, source->position.is_known ? text_of(&done->out) : NULL,
                   source->position.role != POSITION_STANDBY);
    discount_synchronous(source); /* The round may be dropped before it is judged. */
    if (--source->reader->open == 0)
        end_round(source->reader);
}

/* Answers of a round that is still open are dropped: they may be from before the stop. */
static void begin_round(struct position_reader *reader, uint64_t order)
{
    uint64_t question = XXH3_64bits(reader->service, strlen(reader->service));
    reader->order = order;
    reader->begun_ms = now_mono_ms();
    reader->open = reader->count;
    reader->follows_promotion = reader->is_promoted;
    reader->is_promoted = reader->is_alarmed = false;
    for (struct source *s = reader->sources; s < reader->sources + reader->count; s++) {
        struct actor_node *node = actor_find_node(reader->actor, s->node);
        s->was_reachable = node != NULL && node->was_reachable;
        if (node == NULL) {
            Ephor__RemoteCheckDone done = EPHOR__REMOTE_CHECK_DONE__INIT;
            done.unasked = (char *)(uintptr_t)"commands cannot run on its node";
            on_answer(s, &done);
            continue;
        }
        remote_checks_abandon(node, s);
        remote_checks_ask(node, &reader->check, question, on_answer, s);
    }
}

static uint64_t pending_order_of(const struct position_reader *reader)
{
    for (const struct pending_order *p = reader->actor->pending; p != NULL; p = p->next)
        if (p->kind == EPHOR__ORDER_KIND__POSITIONS && strcmp(p->service, reader->service) == 0)
            return p->id;
    return 0;
}

/* A controller that was cut off may lead at any moment, and could not replace a primary that it has
 * never read. A leader keeps its pace, because its reports compare consecutive rounds. */
static bool notice_regained_node(struct position_reader *reader)
{
    bool has_regained = false;
    for (struct source *s = reader->sources; s < reader->sources + reader->count; s++) {
        const struct actor_node *node = actor_find_node(reader->actor, s->node);
        bool is_reachable = node != NULL && node->was_reachable;
        has_regained |= is_reachable && !s->was_reachable;
        s->was_reachable &= is_reachable;
    }
    return has_regained && !reader->actor->is_leading;
}

/* A snapshot of Redis names only the branch that the promotion has begun. After a power failure it
 * can be compared only if the log knows that branch. */
void positions_note_promotion(struct actor *actor, const char *service)
{
    for (size_t n = 0; n < actor->reader_count; n++)
        actor->readers[n].is_promoted |= strcmp(actor->readers[n].service, service) == 0;
}

void positions_take_duties(struct actor *actor, const Ephor__Lead *lead)
{
    actor->has_leader = lead->has_leader;
    for (size_t n = 0; n < actor->reader_count; n++) {
        struct position_reader *reader = &actor->readers[n];
        const Ephor__ReplicationDuty *duty =
            n < lead->n_replications ? lead->replications[n] : NULL;
        bool is_told = duty != NULL && strcmp(duty->service, reader->service) == 0;
        reader->is_alarmed |= is_told && duty->hurries && !reader->hurries;
        reader->hurries = is_told && duty->hurries;
        reader->active = is_told ? duty->active : 0;
        for (size_t i = 0; i < reader->count; i++)
            reader->sources[i].upkeep.is_allowed = is_told && (duty->maintained >> i & 1U) != 0;
    }
}

static bool knows_primary(const struct position_reader *reader)
{
    for (size_t i = 0; i < reader->count; i++)
        if ((reader->active >> i & 1U) != 0)
            return reader->sources[i].position.is_known &&
                   reader->sources[i].position.role != POSITION_STANDBY;
    return false;
}

static int64_t find_interval_ms(const struct position_reader *reader)
{
    int64_t interval_ms = reader->settings->interval_ms;
    bool follows = !reader->actor->is_leading && reader->actor->rules >= RULES_PATIENCE;
    int factor = interval_ms < ASYNCHRONOUS_REFRESH_MS ? FOLLOWER_FACTOR : LOGGED_FOLLOWER_FACTOR;
    if (follows && knows_primary(reader))
        return reader->actor->has_leader ? factor * interval_ms : interval_ms;
    bool hurries = follows || reader->hurries || reader->repeats;
    return hurries && interval_ms > POSITION_HURRY_MS ? POSITION_HURRY_MS : interval_ms;
}

static void run_upkeep(struct position_reader *reader)
{
    char *nodes[REPLICAS_MAX];
    for (size_t i = 0; i < reader->count; i++)
        nodes[i] = reader->sources[i].node;
    for (size_t i = 0; i < reader->count && actor_may_act(reader->actor); i++)
        upkeep_run(&reader->sources[i].upkeep, reader->actor, reader->settings->maintain, nodes,
                   reader->count, i);
}

void positions_run(struct actor *actor)
{
    int64_t now_ms = now_mono_ms();
    for (size_t i = 0; i < actor->reader_count; i++) {
        struct position_reader *reader = &actor->readers[i];
        uint64_t order = actor_may_act(actor) ? pending_order_of(reader) : 0;
        int64_t due_ms =
            order != 0 ? reader->ended_ms + AGAIN_MS : reader->begun_ms + find_interval_ms(reader);
        bool is_due = notice_regained_node(reader) || reader->is_promoted || reader->is_alarmed ||
                      now_ms >= due_ms;
        if (reader->settings->maintain != NULL)
            run_upkeep(reader);
        if ((order != 0 && order != reader->order) || (reader->open == 0 && is_due))
            begin_round(reader, order);
    }
}

/* ---------------------------------------------------------------- the policy */

struct former_readers positions_stop(struct actor *actor)
{
    struct former_readers former = {actor->readers, actor->reader_count};
    for (size_t n = 0; n < former.count; n++)
        for (struct actor_node *node = actor->nodes; node != NULL; node = node->next)
            for (size_t i = 0; i < former.readers[n].count; i++) {
                remote_checks_abandon(node, &former.readers[n].sources[i]);
                remote_checks_abandon(node, &former.readers[n].sources[i].upkeep);
            }
    actor->readers = NULL;
    actor->reader_count = 0;
    return former;
}

static void free_readers(struct former_readers former)
{
    for (size_t n = 0; n < former.count; n++) {
        for (size_t i = 0; i < former.readers[n].count; i++)
            upkeep_close(&former.readers[n].sources[i].upkeep);
        free(former.readers[n].sources);
    }
    free(former.readers);
}

void positions_close(struct actor *actor)
{
    free_readers(positions_stop(actor));
}

/* A member that is down cannot describe itself again, and could then be any follower. */
static void inherit_followers(struct source *source, struct former_readers former)
{
    for (size_t n = 0; n < former.count; n++) {
        const struct position_reader *r = &former.readers[n];
        if (strcmp(r->service, source->reader->service) != 0)
            continue;
        for (const struct source *s = r->sources; s < r->sources + r->count; s++)
            if (strcmp(s->node, source->node) == 0)
                source->followers = s->followers;
        followers_forget_proofs(&source->followers);
    }
}

/* Members are ordered by service, like the replications; *member is where the search goes on. */
static void open_reader(struct position_reader *reader, size_t *member,
                        struct former_readers former)
{
    const struct actor *actor = reader->actor;
    const Ephor__Replication *settings = reader->settings;
    while (actor->findings[*member].service != settings->service)
        ++*member;
    Ephor__Service *service = actor_service_of(actor, *member);
    text_copy(reader->service, sizeof(reader->service), service->name);
    ephor__service__free_unpacked(service, NULL);
    ephor__check__init(&reader->check);
    reader->check.kind = EPHOR__CHECK_KIND__NODE_PLUGIN;
    reader->check.argv = settings->position->argv;
    reader->check.n_argv = settings->position->n_argv;
    reader->check.timeout_ms = settings->position->timeout_ms;
    reader->count = settings->members;
    if (reader->sources == NULL)
        reader->sources = calloc(reader->count, sizeof(reader->sources[0]));
    PRE(reader->sources != NULL);
    for (size_t i = 0; i < reader->count; i++) {
        struct source *source = &reader->sources[i];
        source->reader = reader;
        source->member = *member + i;
        text_copy(source->node, sizeof(source->node),
                  actor->policy->nodes[actor->findings[source->member].node]->name);
        inherit_followers(source, former);
    }
}

void positions_adopt(struct actor *actor, struct former_readers former)
{
    size_t member = 0;
    actor->reader_count = actor->policy->n_replications;
    if (actor->readers == NULL)
        actor->readers = calloc(actor->reader_count + 1, sizeof(actor->readers[0]));
    PRE(actor->readers != NULL);
    for (size_t i = 0; i < actor->reader_count; i++) {
        actor->readers[i].actor = actor;
        actor->readers[i].settings = actor->policy->replications[i];
        open_reader(&actor->readers[i], &member, former);
    }
    free_readers(former);
}
