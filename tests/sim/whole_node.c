/* A node: its kernel's addresses with their lifetimes, its services, and what the lease program of
 * actions/scripts/ does on it, rule by rule. The mistakes that WHOLE_NODE_* plant are of these
 * rules.
 */
#include "orchestrator/base/text.h"
#include "tests/sim/whole.h"
#include "tests/sim/whole_check.h"
#include "tests/sim/whole_database.h"
#include "tests/sim/whole_switching.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#ifndef WHOLE_NODE_IGNORES_EPOCH
#define WHOLE_NODE_IGNORES_EPOCH 0
#endif
#ifndef WHOLE_NODE_EXTEND_CREATES
#define WHOLE_NODE_EXTEND_CREATES 0
#endif
#ifndef WHOLE_NODE_IGNORES_UNTIL
#define WHOLE_NODE_IGNORES_UNTIL 0
#endif
#ifndef WHOLE_NODE_HIDES_FOREIGN
#define WHOLE_NODE_HIDES_FOREIGN 0
#endif
#ifndef WHOLE_NODE_OBEYS_ALL
#define WHOLE_NODE_OBEYS_ALL 0
#endif
#ifndef WHOLE_NODE_ANSWERS_ITSELF
#define WHOLE_NODE_ANSWERS_ITSELF 0
#endif
#ifndef WHOLE_NODE_OPENS_OVER_ADDRESS
#define WHOLE_NODE_OPENS_OVER_ADDRESS 0
#endif

enum { WORDS_MAX = 2 * WHOLE_VIPS_MAX };
enum { SCRIPT_MAX_US = 300000, KERNEL_LATE_US = 1050000, LATE_DIVISOR = 8 };
/* What an nft guard holds ends later by the time that it took to tell the kernel: a program that
 * needed more than LATE_CS for it begins again. */
enum { GUARD_LATE_US = 76000 };
/* The address itself stays for as long behind a guard. */
enum { GUARDED_LIFE_US = 3000000 };
/* How long it asks its link whether somebody else has an address. */
enum { ASK_US = 1200000, TAKEN_PERCENT = 5 };
enum { FOREIGN_MAX_US = 20000000 };

/* ---- its clock */

int64_t whole_node_uptime_us(const struct whole_node *node)
{
    int64_t now_us =
        node->is_paused && !node->is_hung ? node->paused_us : node->whole->world->now_us;
    return (now_us - node->boot_us) * (1000000 + node->ppm) / 1000000;
}

int64_t whole_node_uptime_cs(const struct whole_node *node)
{
    return whole_node_uptime_us(node) / 10000;
}

/* World time from now until its clock shows uptime_us. */
static int64_t until_us(const struct whole_node *node, int64_t uptime_us)
{
    int64_t left_us = uptime_us - whole_node_uptime_us(node);
    return left_us <= 0 ? 0 : left_us * 1000000 / (1000000 + node->ppm) + 1;
}

void whole_node_boot_id(const struct whole_node *node, char text[16])
{
    snprintf(text, 16, "b%d-%u", node->index, node->life);
}

/* ---- its life */

/* Without a word of Ephor. */
enum whole_service_state whole_node_own(const struct whole_node *node, int32_t service)
{
    const struct whole_profile *profile = &node->whole->profile;
    bool is_elsewhere =
        profile->is_active_only[service] && !(profile->is_observed[service] && node->index == 0);
    return is_elsewhere ? WHOLE_DEAD : WHOLE_RUNS;
}

void whole_node_boot(struct whole_node *node)
{
    if (node->is_destroyed)
        return;
    node->life++;
    node->is_down = node->is_paused = node->is_hung = false;
    node->has_guard = sim_percent(&node->whole->world->random, node->whole->profile.guard);
    whole_holder_boot(node);
    node->boot_us = node->whole->world->now_us;
    node->pause_uptime_cs = -1;
    node->epoch = node->seen = 0;
    node->who = 0;
    node->which = 0;
    node->cluster = node->heir = WHOLE_NOBODY;
    node->wait.first = NULL;
    node->lock_us = 0;
    memset(node->busy_us, 0, sizeof(node->busy_us));
    memset(node->shells, 0, sizeof(node->shells));
    memset(node->addresses, 0, sizeof(node->addresses));
    memset(node->done, 0, sizeof(node->done));
    for (int32_t i = 0; i < node->whole->profile.services; i++)
        node->services[i] = node->is_broken[i] ? WHOLE_DEAD : whole_node_own(node, i);
    node->upgrade = (struct whole_upgrade){.id = 0};
    whole_switching_boot(node);
    whole_database_boot(node);
    whole_machine_changed(node);
}

void whole_node_crash(struct whole_node *node)
{
    whole_trace(node->whole, "%s is off", node->name);
    node->is_down = true;
    node->warden = (struct whole_warden){.is_armed = false};
    node->is_paused = node->is_hung = false;
    node->life++;
    memset(node->addresses, 0, sizeof(node->addresses));
    memset(node->leads, 0, sizeof(node->leads));
    for (int32_t i = 0; i < WHOLE_SERVICES; i++)
        node->services[i] = WHOLE_DEAD;
    node->upgrade = (struct whole_upgrade){.id = 0};
    whole_machine_changed(node);
}

/* A virtual machine: its clock stands still, too. */
void whole_node_pause(struct whole_node *node)
{
    if (node->is_down || node->is_paused)
        return;
    whole_trace(node->whole, "%s is paused", node->name);
    node->paused_us = node->whole->world->now_us;
    node->is_paused = true;
    node->pause_uptime_cs = whole_node_uptime_cs(node);
    whole_machine_changed(node);
}

void whole_node_hang(struct whole_node *node)
{
    if (node->is_down || node->is_paused)
        return;
    whole_trace(node->whole, "%s hangs", node->name);
    node->is_paused = node->is_hung = true;
    whole_machine_changed(node);
}

void whole_node_continue(struct whole_node *node)
{
    if (!node->is_paused)
        return;
    whole_trace(node->whole, "%s continues", node->name);
    for (int32_t v = 0; v < WHOLE_VIPS_MAX && node->is_hung; v++)
        node->addresses[v].is_there &= whole_node_holds(node, v);
    if (!node->is_hung)
        node->boot_us += node->whole->world->now_us - node->paused_us;
    node->is_paused = node->is_hung = false;
    whole_wake(node->whole, &node->wait);
    whole_machine_changed(node);
}

/* ---- addresses */

bool whole_node_holds(const struct whole_node *node, int32_t vip)
{
    const struct whole_address *address = &node->addresses[vip];
    if (node->is_hung)
        return address->is_there && whole_node_uptime_us(node) < address->ends_us;
    if (node->is_down || node->is_paused)
        return false;
    int64_t now_us = whole_node_uptime_us(node);
    return address->is_there || now_us < address->inside_us ||
           (now_us < address->behind_us && now_us < address->opened_us);
}

static void stop_answering(struct whole_node *node, int32_t vip, const char *why)
{
    node->addresses[vip].is_there = false;
    node->addresses[vip].inside_us = node->addresses[vip].behind_us = 0;
    whole_trace(node->whole, "%s drops v%d: %s", node->name, vip + 1, why);
}

void whole_node_drop(struct whole_node *node, int32_t vip, const char *why)
{
    if (kernel_answers(whole_kernel_of(node), vip + 1)) {
        node->addresses[vip].deleted_ms = kernel_answers_until_ms(&node->kernel, vip + 1);
        node->kernel.addresses[vip + 1].life_ms = 0;
        whole_holder_notice_deletion(node);
    }
    stop_answering(node, vip, why);
}

/* By the seed alone, so that all others have the history that they had before: in some the network
 * device goes with the address, until it is calm; in some it is configured by hand instead. */
static bool may_refuse(const struct whole *whole)
{
    return whole->world->seed % 8 == 6;
}

static bool may_be_foreign(const struct whole *whole)
{
    return whole->world->seed % 8 == 2;
}

bool whole_node_is_meddled_with(const struct whole *whole)
{
    return may_refuse(whole) || may_be_foreign(whole);
}

static void on_tidied(struct whole_call *call)
{
    struct whole_address *address = &call->node->addresses[(intptr_t)call->data];
    if (address->is_foreign)
        whole_trace(call->whole, "%s: somebody removes v%d", call->node->name,
                    (int)(intptr_t)call->data + 1);
    address->is_foreign = false;
}

static void configure_by_hand(struct whole_node *node, int32_t vip)
{
    struct whole *whole = node->whole;
    if (node->is_down || node->is_paused || !sim_percent(&whole->world->random, 70))
        return;
    whole_trace(whole, "%s: somebody configures v%d", node->name, vip + 1);
    node->addresses[vip].is_foreign = true;
    whole_call_in(whole, sim_between(&whole->world->random, 1000000, FOREIGN_MAX_US), NULL, node,
                  on_tidied, (void *)(intptr_t)vip);
}

/* And what people do besides: install nft, or remove it, which ephor-node does not use. No program
 * can notice what happens between its listing of addresses and its change. */
void whole_node_remove(struct whole_node *node, int32_t vip)
{
    if (node->locker != NULL)
        return;
    node->refuses = may_refuse(node->whole);
    if (!node->has_program && sim_percent(&node->whole->world->random, 50))
        node->has_guard = sim_percent(&node->whole->world->random, node->whole->profile.guard);
    if (node->addresses[vip].is_there)
        whole_node_drop(node, vip, "by hand");
    if (may_be_foreign(node->whole))
        configure_by_hand(node, vip);
}

static void on_expiry(struct whole_call *call)
{
    struct whole_node *node = call->node;
    int32_t vip = (int32_t)(intptr_t)call->data;
    struct whole_address *address = &node->addresses[vip];
    if (!address->is_there)
        return;
    int64_t left_us = until_us(node, address->ends_us);
    if (left_us > 0) /* it was extended, or the machine was paused */
        return;
    int64_t inside_us = address->inside_us, behind_us = address->behind_us;
    stop_answering(node, vip, "its lifetime is over");
    address->inside_us = inside_us;
    address->behind_us = behind_us;
}

/* Sooner or later, also after a pause: looks again until it is true. */
static void on_look(struct whole_call *call)
{
    struct whole_node *node = call->node;
    int32_t vip = (int32_t)(intptr_t)call->data;
    struct whole_address *address = &node->addresses[vip];
    int64_t left_us = until_us(node, address->ends_us);
    if (address->is_there && left_us > 0)
        address->look = whole_call_in(node->whole, left_us, NULL, node, on_look, call->data);
    else
        on_expiry(call);
}

void whole_node_answer_until(struct whole_node *node, int32_t vip, int64_t ends_us)
{
    struct whole_address *address = &node->addresses[vip];
    if (!address->is_there) {
        address->since_us = node->whole->world->now_us;
        whole_trace(node->whole, "%s has v%d", node->name, vip + 1);
    }
    if (address->look != NULL)
        address->look->run = NULL;
    address->is_there = true;
    address->ends_us = ends_us;
    address->look = whole_call_in(node->whole, until_us(node, ends_us), NULL, node, on_look,
                                  (void *)(intptr_t)vip);
}

/* `ip addr replace`: left seconds from now, and the kernel is late. */
static void set_life(struct whole_node *node, int32_t vip, int64_t left_s)
{
    struct sim_random *random = &node->whole->world->random;
    int64_t late_us = sim_between(random, 0, KERNEL_LATE_US + left_s * 1000000 / LATE_DIVISOR);
    whole_node_answer_until(node, vip, whole_node_uptime_us(node) + left_s * 1000000 + late_us);
}

/* ---- the lease program */

struct hold { /* a line, while it is carried out */
    uint64_t seq, epoch;
    char boot[BOOT_SIZE];
    int64_t until_cs, cap_cs;
    uint32_t count;
    char words[WORDS_MAX][WHOLE_WORD + 1];
    bool leaves[WHOLE_VIPS_MAX];      /* named as what is to be gone */
    int64_t opens_cs[WHOLE_VIPS_MAX]; /* until when to open the guard for the next holder; 0: not */
};

static int64_t date_of(const char *word)
{
    const char *date = strrchr(word, '/');
    int64_t date_cs = 0;
    return date != NULL && text_parse_int(date + 1, 0, INT64_MAX, &date_cs) ? date_cs : 0;
}

static bool parse_hold(const struct whole *whole, const char *line, struct hold *hold)
{
    char copy[CHANNEL_LINE_MAX + 1];
    char *save = NULL;
    const char *words[5];
    int64_t seq, epoch;
    text_copy(copy, sizeof(copy), line);
    for (int i = 0; i < 5; i++) {
        words[i] = strtok_r(i == 0 ? copy : NULL, " ", &save);
        if (words[i] == NULL)
            return false;
    }
    if (!text_parse_int(words[0], 0, INT64_MAX, &seq) ||
        !text_parse_int(words[1], 0, INT64_MAX, &epoch) ||
        !text_parse_int(words[3], 0, INT64_MAX, &hold->until_cs) ||
        !text_parse_int(words[4], 0, INT64_MAX, &hold->cap_cs))
        return false;
    hold->seq = (uint64_t)seq;
    hold->epoch = (uint64_t)epoch;
    text_copy(hold->boot, sizeof(hold->boot), words[2]);
    hold->count = 0;
    memset(hold->leaves, 0, sizeof(hold->leaves));
    memset(hold->opens_cs, 0, sizeof(hold->opens_cs));
    for (const char *word = strtok_r(NULL, " ", &save); word != NULL && hold->count < WORDS_MAX;
         word = strtok_r(NULL, " ", &save))
        if (word[0] == '-')
            hold->leaves[whole_vip_of(whole, word + 1)] = true;
        else if (word[0] == '!')
            hold->opens_cs[whole_vip_of(whole, word + 1)] = date_of(word);
        else
            text_copy(hold->words[hold->count++], WHOLE_WORD + 1, word);
    return true;
}

struct whole_shell {
    struct whole_node *node;
    struct channel *channel;
    uint32_t controller; /* 0: it has not said whose it is */
    enum whole_cluster cluster;
    bool is_claimed; /* it was told that the node is another cluster's */
    int64_t session;
    int64_t busy_us; /* until when it is at work */
};

/* Who does not say its cluster is obeyed by its epoch alone. */
static bool is_anothers(const struct whole_node *node, enum whole_cluster cluster)
{
    return !WHOLE_NODE_OBEYS_ALL && cluster != WHOLE_NOBODY && node->cluster != WHOLE_NOBODY &&
           node->cluster != cluster && node->heir != cluster;
}

bool whole_node_is_claimed(const struct whole_node *node)
{
    return is_anothers(node, WHOLE_OURS);
}

static void look_for_claim(struct whole_shell *shell)
{
    bool was_claimed = shell->is_claimed;
    shell->is_claimed = is_anothers(shell->node, shell->cluster);
    if (shell->is_claimed != was_claimed)
        whole_channel_tell(shell->channel, shell->is_claimed
                                               ? "claimed it belongs to another cluster"
                                               : "claimed ");
}

/* Nothing counts that it remembers of the cluster before. */
static void own_node(struct whole_node *node, enum whole_cluster cluster)
{
    if (node->heir == cluster) {
        node->epoch = 0;
        node->who = 0;
        memset(node->done, 0, sizeof(node->done));
    }
    node->cluster = cluster;
    node->heir = WHOLE_NOBODY;
}

void whole_node_follow(struct whole_node *node, uint64_t epoch, uint32_t who, int64_t session)
{
    own_node(node, WHOLE_OURS);
    node->epoch = epoch;
    node->who = who;
    node->which = session;
    node->seen = epoch > node->seen ? epoch : node->seen;
    whole_holder_notice_change(node);
}

/* Its leader says first that the node is to hold nothing. */
void whole_node_obeys_rival(struct whole_node *node)
{
    if (node->is_down || node->is_paused || node->locker != NULL || node->cluster == WHOLE_RIVAL ||
        is_anothers(node, WHOLE_RIVAL))
        return;
    own_node(node, WHOLE_RIVAL);
    node->epoch += 1000000; /* it is older */
    node->who = WHOLE_CONTROLLERS + 1;
    whole_trace(node->whole, "%s obeys another cluster", node->name);
    for (int32_t v = 0; v < node->whole->profile.vips; v++)
        if (node->addresses[v].is_there) {
            whole_check_dropped(node, v);
            whole_node_drop(node, v, "as the other cluster says");
        }
}

/* Has this session the word in that epoch, or does it take it now? NULL: yes. */
static const char *take_word(struct whole_node *node, struct whole_shell *shell, uint64_t epoch)
{
    if (WHOLE_NODE_IGNORES_EPOCH)
        return NULL;
    look_for_claim(shell);
    if (shell->is_claimed)
        return "it belongs to another cluster";
    if (node->heir == shell->cluster && shell->cluster != WHOLE_NOBODY)
        own_node(node, shell->cluster);
    if (epoch < node->epoch)
        return "the epoch is old";
    if (epoch == node->epoch && node->who != 0 && node->who != shell->controller)
        return "somebody else leads in it";
    if (epoch == node->epoch && node->who != 0 && shell->session < node->which)
        return "a later session was opened";
    node->epoch = epoch;
    node->who = shell->controller;
    node->which = shell->session;
    if (shell->cluster != WHOLE_NOBODY)
        node->cluster = shell->cluster;
    return NULL;
}

/* ^ADDRESS@DEV/UNTIL, ~ADDRESS@DEV/UNTIL */
static bool is_guarded(const char *word)
{
    return word[0] == '^' || word[0] == '~';
}

/* +ADDRESS@DEV/keep, =ADDRESS@DEV/keep */
static bool is_kept(const char *word)
{
    return strstr(word, "/keep") != NULL;
}

static const char *refusal_of(const struct hold *hold, int64_t uptime)
{
    if (WHOLE_NODE_IGNORES_UNTIL)
        return NULL;
    bool is_bare = false;
    int64_t latest_cs = hold->until_cs;
    for (uint32_t i = 0; i < hold->count; i++) {
        is_bare = is_bare || (!is_guarded(hold->words[i]) && !is_kept(hold->words[i]));
        if (is_guarded(hold->words[i]) && date_of(hold->words[i]) > latest_cs)
            latest_cs = date_of(hold->words[i]);
    }
    if ((is_bare && (hold->until_cs - uptime) / 100 < 1) ||
        (hold->count > 0 && latest_cs - uptime <= 0))
        return "too late";
    if (latest_cs - uptime > hold->cap_cs)
        return "dated too far ahead";
    return NULL;
}

static bool is_named(const struct whole *whole, const struct hold *hold, int32_t vip)
{
    for (uint32_t i = 0; i < hold->count; i++)
        if (whole_vip_of(whole, hold->words[i] + 1) == vip)
            return true;
    return false;
}

static void tell_held(struct whole_node *node, struct channel *channel, uint64_t seq)
{
    char line[512], boot[16];
    whole_node_boot_id(node, boot);
    size_t used = (size_t)snprintf(line, sizeof(line), "held %llu %lld %s %llu",
                                   (unsigned long long)seq, (long long)whole_node_uptime_cs(node),
                                   boot, (unsigned long long)node->epoch);
    for (int32_t v = 0; v < node->whole->profile.vips; v++)
        if (node->addresses[v].is_there)
            used +=
                (size_t)snprintf(line + used, sizeof(line) - used, " %s", node->whole->words[v]);
    whole_channel_tell(channel, line);
}

/* `nft`: until date_cs of its clock, and a little later. */
static void set_guard(struct whole_node *node, int32_t vip, int64_t date_cs)
{
    struct whole_address *address = &node->addresses[vip];
    int64_t late_us = sim_between(&node->whole->world->random, 0, GUARD_LATE_US);
    whole_node_answer_until(node, vip, date_cs * 10000 + late_us);
    address->behind_us = date_cs * 10000 + GUARDED_LIFE_US;
    address->opened_us = 0;
    if (WHOLE_NODE_ANSWERS_ITSELF)
        address->inside_us = whole_node_uptime_us(node) + GUARDED_LIFE_US;
}

/* What is there already stays by itself. */
static bool take_kept(struct whole_node *node, const struct hold *hold, const char *word)
{
    int32_t vip = whole_vip_of(node->whole, word + 1);
    struct whole_address *address = &node->addresses[vip];
    if (!is_kept(word))
        return false;
    if (word[0] == '+') {
        if (!address->is_there)
            whole_trace(node->whole, "%s has v%d, kept", node->name, vip + 1);
        whole_check_set(node, vip, hold->epoch, address->is_there, true, hold->boot);
        address->is_there = true;
        address->ends_us = WHOLE_NEVER_US;
        address->dated_cs = INT64_MAX;
    }
    return true;
}

static bool may_take(struct whole_node *node, const char *word, bool was_there, int64_t left)
{
    bool acquires = word[0] == '+' || word[0] == '^';
    return left >= 1 && (was_there || acquires || WHOLE_NODE_EXTEND_CREATES) &&
           (!is_guarded(word) || node->has_guard);
}

/* started_cs: its clock when it read it, before it looked and set. */
static void take(struct whole_node *node, const struct hold *hold, const char *word,
                 int64_t started_cs)
{
    int32_t vip = whole_vip_of(node->whole, word + 1);
    struct whole_address *address = &node->addresses[vip];
    bool was_there = address->is_there, guarded = is_guarded(word);
    int64_t until_cs = guarded ? date_of(word) : hold->until_cs;
    int64_t lease_cs = hold->cap_cs - 10;
    if (WHOLE_NODE_IGNORES_UNTIL)
        until_cs = (guarded ? whole_node_uptime_cs(node) : started_cs) + lease_cs;
    int64_t left_cs = until_cs - (guarded ? whole_node_uptime_cs(node) : started_cs);
    if (!may_take(node, word, was_there, guarded ? left_cs : left_cs / 100)) {
        if ((guarded || word[0] == '+') && was_there) /* its time is over, or nothing guards it */
            whole_node_drop(node, vip, "it cannot be as it should");
        return;
    }
    if (guarded)
        set_guard(node, vip, until_cs);
    else
        set_life(node, vip, left_cs / 100);
    address->dated_cs = until_cs - lease_cs;
    whole_check_set(node, vip, hold->epoch, was_there, word[0] == '+' || word[0] == '^',
                    hold->boot);
}

/* It was booted anew without what guarded addresses before. */
static void tell_guardless(struct whole_node *node, struct channel *channel,
                           const struct hold *hold)
{
    for (uint32_t i = 0; i < hold->count; i++)
        if (hold->words[i][0] == '^' && !node->has_guard) {
            whole_channel_tell(channel, "guardless nft is gone");
            return;
        }
}

/* With one history, a probe must not hide a grant that came too early. */
static bool sees_holder(const struct whole_node *node, const struct whole_node *other, int32_t vip)
{
    return node->whole->world->may_fork && whole_node_holds(other, vip) && !node->is_unplugged &&
           !other->is_unplugged && !node->lacks_link && !other->lacks_link &&
           !node->whole->link.is_split;
}

bool whole_node_sees_foreign(const struct whole_node *node, int32_t vip)
{
    for (int32_t n = 0; n < node->whole->profile.nodes; n++)
        if (n != node->index && (node->whole->nodes[n].addresses[vip].is_foreign ||
                                 sees_holder(node, &node->whole->nodes[n], vip)))
            return true;
    return false;
}

/* "?+ADDRESS@DEV": does nobody else answer for it? A later line finds that out. */
static bool is_vacant(struct whole_node *node, struct channel *channel, const char *word)
{
    int32_t vip = whole_vip_of(node->whole, word + 1);
    struct whole_address *address = &node->addresses[vip];
    char line[64];
    if (address->is_there)
        return true;
    if (address->asked_us == 0)
        address->asked_us = whole_node_uptime_us(node);
    if (whole_node_uptime_us(node) - address->asked_us < ASK_US)
        return false;
    address->asked_us = 0;
    if (!whole_node_sees_foreign(node, vip) &&
        (node->whole->is_responsive || !sim_percent(&node->whole->world->random, TAKEN_PERCENT)))
        return true;
    snprintf(line, sizeof(line), "taken 10.0.0.%d@eth0 02:00:00:00:00:01", vip + 1);
    whole_channel_tell(channel, line);
    return false;
}

static void leave_out_unproven(struct whole_node *node, struct channel *channel, struct hold *hold)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < hold->count; i++) {
        const char *word = hold->words[i];
        if (word[0] != '?' || is_vacant(node, channel, ++word))
            memmove(hold->words[count++], word, strlen(word) + 1);
    }
    hold->count = count;
}

static void tell_about(struct channel *channel, const char *what, const struct hold *hold,
                       int32_t vip, const char *why)
{
    char line[96];
    snprintf(line, sizeof(line), "%s %llu 10.0.0.%d@eth0%s", what, (unsigned long long)hold->seq,
             vip + 1, why);
    whole_channel_tell(channel, line);
}

static bool is_denied(struct whole_node *node, struct channel *channel, const struct hold *hold,
                      const char *word)
{
    int32_t vip = whole_vip_of(node->whole, word + 1);
    bool acquires = word[0] == '+' || word[0] == '^';
    if (node->addresses[vip].is_foreign) {
        tell_about(channel, "foreign", hold, vip, "");
        return true;
    }
    if (!acquires || !node->refuses || node->addresses[vip].is_there)
        return false;
    tell_about(channel, "unable", hold, vip, " Cannot find device");
    return true;
}

/* It is not taken where somebody else has configured it, or where it cannot be. */
static void leave_out_denied(struct whole_node *node, struct channel *channel, struct hold *hold)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < hold->count; i++)
        if (!is_denied(node, channel, hold, hold->words[i]))
            memmove(hold->words[count++], hold->words[i], strlen(hold->words[i]) + 1);
    hold->count = count;
}

/* Nor is it gone there. */
static void look_for_leaving(struct whole_node *node, struct channel *channel,
                             const struct hold *hold)
{
    for (int32_t v = 0; v < node->whole->profile.vips; v++) {
        if (!hold->leaves[v])
            continue;
        if (node->addresses[v].is_foreign && !WHOLE_NODE_HIDES_FOREIGN)
            tell_about(channel, "foreign", hold, v, "");
        if (!node->addresses[v].is_foreign)
            node->gone_us[v] = node->whole->world->now_us;
    }
}

/* The next holder opens its guard ahead of the grant. That is safe only without the address, which
 * may still be configured from an earlier lease. */
static void prepare(struct whole_node *node, const struct hold *hold)
{
    for (int32_t v = 0; v < node->whole->profile.vips; v++) {
        struct whole_address *address = &node->addresses[v];
        int64_t left_cs = hold->opens_cs[v] - whole_node_uptime_cs(node);
        if (!address->is_there && !WHOLE_NODE_OPENS_OVER_ADDRESS)
            address->behind_us = 0;
        if (!node->has_guard || address->is_there || left_cs <= 0 || left_cs > hold->cap_cs)
            continue;
        address->opened_us = hold->opens_cs[v] * 10000;
        node->whole->totals->prepared++;
        whole_trace(node->whole, "%s is prepared for v%d", node->name, v + 1);
    }
}

struct lease_line { /* under way in a shell */
    struct whole_shell *shell;
    int64_t takes_us;
    char text[];
};

/* NULL: it may go on. */
static const char *answer_to(struct whole_shell *shell, const struct hold *hold, int64_t started_cs,
                             char text[160])
{
    struct whole_node *node = shell->node;
    char boot[16];
    whole_node_boot_id(node, boot);
    const char *why = strcmp(hold->boot, boot) != 0 ? "the node was restarted" : NULL;
    if (why == NULL) {
        const char *outranked = take_word(node, shell, hold->epoch);
        if (outranked != NULL) {
            snprintf(text, 160, "outranked %llu %llu %s", (unsigned long long)hold->seq,
                     (unsigned long long)node->epoch, outranked);
            return text;
        }
        if (hold->epoch > node->seen)
            node->seen = hold->epoch;
        why = refusal_of(hold, started_cs);
    }
    if (why == NULL)
        return NULL;
    snprintf(text, 160, "refused %llu %s", (unsigned long long)hold->seq, why);
    return text;
}

static void do_hold(struct whole_shell *shell, const struct lease_line *line)
{
    struct whole_node *node = shell->node;
    struct whole *whole = node->whole;
    struct hold hold;
    char text[160];
    if (!parse_hold(whole, line->text + 5, &hold))
        return;
    whole->totals->lines++;
    leave_out_unproven(node, shell->channel, &hold);
    int64_t started_cs = (whole_node_uptime_us(node) - line->takes_us) / 10000;
    const char *answer = answer_to(shell, &hold, started_cs, text);
    if (answer != NULL) {
        whole->totals->refused++;
        whole_channel_tell(shell->channel, answer);
        return;
    }
    for (int32_t v = 0; v < whole->profile.vips; v++)
        if (node->addresses[v].is_there && !is_named(whole, &hold, v)) {
            whole_check_dropped(node, v);
            whole_node_drop(node, v, "as it is told");
        }
    leave_out_denied(node, shell->channel, &hold);
    look_for_leaving(node, shell->channel, &hold);
    for (uint32_t i = 0; i < hold.count; i++)
        if (!take_kept(node, &hold, hold.words[i]))
            take(node, &hold, hold.words[i], started_cs);
    prepare(node, &hold);
    tell_guardless(node, shell->channel, &hold);
    tell_held(node, shell->channel, hold.seq);
}

static void tell_clock(struct whole_node *node, struct channel *channel, const char *word)
{
    char line[96], boot[16];
    const char *guard = strcmp(word, "ready") != 0 ? "" : node->has_guard ? " nft" : " - no nft";
    /* What is remembered of the cluster before counts no more. */
    uint64_t epoch = node->heir == WHOLE_OURS ? 0 : node->epoch;
    whole_node_boot_id(node, boot);
    snprintf(line, sizeof(line), "%s %lld %s %llu%s", word, (long long)whole_node_uptime_cs(node),
             boot, (unsigned long long)epoch, guard);
    whole_channel_tell(channel, line);
}

/* serve cN SESSION: one shell for each controller; the last one to start stays. */
static void do_serve(struct whole_shell *shell, const char *line)
{
    struct whole_node *node = shell->node;
    char copy[64];
    char *save = NULL;
    text_copy(copy, sizeof(copy), line);
    strtok_r(copy, " ", &save);
    const char *name = strtok_r(NULL, " ", &save), *session = strtok_r(NULL, " ", &save);
    if (session == NULL || name[0] != 'c' ||
        !text_parse_int(session, 0, INT64_MAX, &shell->session))
        return;
    shell->controller = (uint32_t)(name[1] - '0');
    struct whole_shell *before = node->shells[shell->controller];
    if (before != NULL && before != shell)
        whole_channel_end(before->channel);
    node->shells[shell->controller] = shell;
    look_for_claim(shell);
    tell_clock(node, shell->channel, "ready");
}

static void on_shell(struct whole_call *call)
{
    const struct lease_line *line = call->data;
    struct whole_shell *shell = line->shell;
    struct whole_node *node = shell->node;
    bool is_ended = shell->controller != 0 && node->shells[shell->controller] != shell;
    if (is_ended && !sim_percent(&call->whole->world->random, 30))
        return; /* a newer one has ended it, mostly before it got that far */
    if (strncmp(line->text, "hold ", 5) == 0)
        do_hold(shell, line);
    else if (strncmp(line->text, "serve ", 6) == 0)
        do_serve(shell, line->text);
    else if (strcmp(line->text, "clock") == 0) {
        look_for_claim(shell);
        tell_clock(node, shell->channel, "clock");
    }
}

/* One line after the other, and of all shells only one in those that change something. */
void whole_lease_line(struct whole_shell *shell, const char *line)
{
    struct whole_node *node = shell->node;
    struct whole *whole = node->whole;
    struct sim_random *random = &whole->world->random;
    int64_t now_us = whole->world->now_us;
    size_t size = strlen(line) + 1;
    if (strncmp(line, "cluster ", 8) == 0) {
        shell->cluster = WHOLE_OURS;
        return;
    }
    bool has_lock = strcmp(line, "clock") != 0;
    struct lease_line *kept = whole_alloc(whole, sizeof(*kept) + size);
    memcpy(kept->text, line, size);
    kept->shell = shell;
    kept->takes_us = sim_between(random, 300, 4000);
    if (sim_percent(random, 2) && !whole->is_responsive)
        kept->takes_us = sim_between(random, 4000, SCRIPT_MAX_US);
    if (shell->busy_us < now_us)
        shell->busy_us = now_us;
    if (has_lock && shell->busy_us < node->lock_us)
        shell->busy_us = node->lock_us;
    shell->busy_us += kept->takes_us;
    if (has_lock)
        node->lock_us = shell->busy_us;
    whole_call_in(whole, shell->busy_us - now_us, NULL, node, on_shell, kept);
}

struct whole_shell *whole_lease_begin(struct whole_node *node, struct channel *channel)
{
    struct whole_shell *shell = whole_alloc(node->whole, sizeof(*shell));
    shell->node = node;
    shell->channel = channel;
    return shell;
}
