/* The lines that a controller sends, and whether the node may carry them out. */

#include "actions/node/holder_answers.h"
#include "actions/node/holder_cutover.h"
#include "actions/node/holder_hold.h"
#include "actions/node/holder_leader.h"
#include "actions/node/holder_leases.h"
#include "actions/node/holder_lifetimes.h"
#include "actions/node/holder_packets.h"
#include "actions/node/holder_peers.h"
#include "actions/node/holder_ports.h"
#include "actions/node/holder_promises.h"
#include "actions/node/holder_repair.h"
#include "orchestrator/base/text.h"

#include <inttypes.h>
#include <string.h>
#include <sys/param.h>

/* While a line is repeated, a listing only has to find foreign addresses and changes of the gate.
 */
enum { LIST_EVERY_MS = 1500, LIST_EACH_MS = 5 };
enum { REPAIR_AGAIN_MS = 100 };

static const int64_t date_max_cs = INT64_MAX / 64; /* Sums of dates do not overflow. */
static const char name_letters[] =
    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._-";

static char *next_word(char **rest)
{
    return holder_next_word(rest, " ");
}

static bool parse_number(const char *text, int64_t *number)
{
    return text_parse_int(text, 0, INT64_MAX, number);
}

static bool parse_date(const char *text, int64_t *ms)
{
    int64_t cs;
    bool is_date = text_parse_int(text, 0, date_max_cs, &cs);
    *ms = is_date ? cs * 10 : 0;
    return is_date;
}

static bool copy_name(char name[NAME_SIZE], const char *text, const char *letters)
{
    return text[0] != '\0' && text[strspn(text, letters)] == '\0' &&
           text_copy(name, NAME_SIZE, text);
}

/* ---------------------------------------------------------------- cluster, serve, clock */

static enum holder_need read_cluster(struct holder *holder, char *rest)
{
    if (copy_name(holder->cluster, next_word(&rest), "0123456789abcdef"))
        text_copy(holder->cluster_name, sizeof(holder->cluster_name), rest);
    else
        holder_say(holder, "error malformed line");
    return NEED_NOTHING;
}

static enum holder_need say_ready(struct holder *holder)
{
    holder->can_guard = !holder_has_failed(holder);
    holder_say(holder, "ready %" PRId64 " %s %" PRId64 " %s ephor-node%s%s", holder->now_ms / 10,
               holder->boot, holder->epoch, holder->can_guard ? "nft" : "-",
               holder->can_guard ? "" : " ", holder->error);
    return NEED_NOTHING;
}

static enum holder_need probe_guard(struct holder *holder)
{
    return holder_await(holder, NEED_GUARD_PROBE, say_ready);
}

static enum holder_need begin_session(struct holder *holder)
{
    if (holder_has_failed(holder))
        return holder_refuse(holder, holder->error);
    if (holder->memory.freeze[0] == '\0') /* The controller may remember a freeze. */
        holder_say(holder, "thawed");
    holder_read_memory(holder);
    return holder_await(holder, NEED_SESSION, probe_guard);
}

static enum holder_need read_serve(struct holder *holder, char *rest)
{
    holder->is_leader = false;
    if (copy_name(holder->controller, next_word(&rest), name_letters) &&
        parse_number(rest, &holder->session))
        return holder_await(holder, NEED_LOCKED_MEMORY, begin_session);
    holder_say(holder, "error malformed line");
    holder->is_ended = true;
    return NEED_NOTHING;
}

static enum holder_need say_clock(struct holder *holder)
{
    if (holder_has_failed(holder))
        return holder_refuse(holder, holder->error);
    holder_read_memory(holder);
    holder_say(holder, "clock %" PRId64 " %s %" PRId64, holder->now_ms / 10, holder->boot,
               holder->epoch);
    return NEED_NOTHING;
}

static enum holder_need end_step(struct holder *holder)
{
    (void)holder;
    return NEED_NOTHING;
}

static enum holder_need read_leave(struct holder *holder, const char *answer)
{
    holder->may_leave = strcmp(answer, "go") == 0;
    return holder->is_leaving ? holder_await(holder, NEED_LEAVE, end_step) : NEED_NOTHING;
}

static enum holder_need read_announce(struct holder *holder, char *rest)
{
    struct node_address address;
    for (const char *word = next_word(&rest); word[0] != '\0'; word = next_word(&rest)) {
        struct lease *lease = NULL;
        if (holder_parse_address(word, &address))
            lease = holder_find(holder, &address);
        else
            holder_say(holder, "error malformed address %s", word);
        if (lease != NULL)
            holder_request_announcement(holder, lease);
    }
    return NEED_NOTHING;
}

/* ---------------------------------------------------------------- hold: may it be carried out? */

/* NO-RESURRECTION. A line that only releases is never too late. */
static const char *judge_dates(const struct holder *holder)
{
    int64_t latest_ms = holder->line.until_ms;
    bool names_any = false, names_bare = false;
    FOR_EACH_LEASE (holder, lease) {
        if (lease->kind == LEASE_UNNAMED || lease->kind == LEASE_LEAVING)
            continue;
        names_any = true;
        names_bare |= lease->kind == LEASE_BARE;
        latest_ms = lease->until_ms > latest_ms ? lease->until_ms : latest_ms;
    }
    if ((names_bare && holder->line.until_ms - holder->now_ms < 1000) ||
        (names_any && latest_ms <= holder->now_ms))
        return "too late";
    return latest_ms - holder->now_ms > holder->line.cap_ms ? "dated too far ahead" : NULL;
}

static enum holder_need hold_listed(struct holder *holder)
{
    holder->listed_ms = holder_has_failed(holder) ? 0 : holder->now_ms;
    if (holder_has_failed(holder))
        return holder_refuse(holder, "the addresses cannot be listed");
    return holder_hold(holder);
}

static enum holder_need hold_in_time(struct holder *holder)
{
    const char *refusal = judge_dates(holder);
    if (refusal != NULL)
        return holder_refuse(holder, refusal);
    holder->line.begun_ms = holder->now_ms;
    bool is_listed = holder->listed_ms > 0 && holder->now_ms - holder->listed_ms <
                                                  LIST_EVERY_MS + holder->count * LIST_EACH_MS;
    FOR_EACH_LEASE (holder, lease)
        is_listed = is_listed && lease->kind != LEASE_BARE; /* To renew one would create it. */
    return is_listed ? holder_hold(holder) : holder_list_addresses(holder, hold_listed);
}

/* Other sessions, also of earlier versions, may have changed everything since this one led. */
static enum holder_need hold_as_new_leader(struct holder *holder)
{
    if (holder_has_failed(holder))
        return holder_refuse(holder, holder->error);
    holder->epoch = holder->line.epoch;
    holder->is_leader = true;
    holder->has_rules = false;
    if (holder->ports != NULL)
        holder->ports->has_rules = holder->ports->has_failed = false;
    holder->share.state = SHARING_UNKNOWN;
    holder->repair = (struct holder_repair){.is_paused = holder->repair.is_paused};
    holder->listed_ms = 0;
    FOR_EACH_LEASE (holder, lease) {
        lease->valid_until_ms = lease->owned_until_ms = lease->life_set_ms = lease->extra_ms =
            lease->kept_until_ms = lease->owned_ms = 0;
        lease->held_kind = LEASE_UNNAMED;
    }
    return hold_in_time(holder);
}

static enum holder_need hold_if_leading(struct holder *holder)
{
    char why[LINE_SIZE];
    if (holder_has_failed(holder))
        return holder_refuse(holder, holder->error);
    holder_read_memory(holder);
    enum standing standing = holder_standing(holder, why);
    holder->is_leader = standing == STANDING_LEADS;
    if (standing == STANDING_LEADS)
        return hold_in_time(holder);
    if (standing == STANDING_TAKES_OVER)
        return holder_await(holder, NEED_LEADER, hold_as_new_leader);
    holder_say(holder, "outranked %" PRId64 " %" PRId64 " %s", holder->line.seq, holder->epoch,
               why);
    return NEED_NOTHING;
}

/* ---------------------------------------------------------------- hold: its words */

static enum lease_kind kind_of(char sign, const char *end, int64_t *until_ms)
{
    if (sign == '^' || sign == '~')
        return end != NULL && parse_date(end, until_ms) ? LEASE_GUARDED : LEASE_UNNAMED;
    if (sign == '+' || sign == '=')
        return end == NULL ? LEASE_BARE : strcmp(end, "keep") == 0 ? LEASE_KEPT : LEASE_UNNAMED;
    return sign == '-' && end == NULL ? LEASE_LEAVING : LEASE_UNNAMED;
}

/* %NAME/PEER. Returns false if the table is full. */
static bool read_promise(struct holder *holder, char *word)
{
    struct node_address address;
    bool is_valid = holder_parse_address(holder_next_word(&word, "/"), &address);
    struct lease *lease = is_valid ? holder_add(holder, &address) : NULL;
    if (!is_valid || (lease != NULL && !holder_read_promised(holder, lease, word)))
        holder_say(holder, "error malformed promise");
    return !is_valid || lease != NULL;
}

/* Returns false if the table is full. */
static bool read_address(struct holder *holder, char *word)
{
    struct node_address address;
    int64_t until_ms = holder->line.until_ms;
    bool probes_first = word[0] == '?';
    char *sign = word + probes_first, *end = strchr(word, '/');
    char *partners = end == NULL ? NULL : strchr(end + 1, '/');
    if (end != NULL)
        *end++ = '\0';
    if (partners != NULL)
        *partners++ = '\0';
    enum lease_kind kind = kind_of(*sign, end, &until_ms);
    if (kind == LEASE_UNNAMED || !holder_parse_address(sign + 1, &address)) {
        holder_say(holder, "error malformed address %s", word);
        return true;
    }
    struct lease *lease = holder_add(holder, &address);
    if (lease == NULL)
        return false;
    /* The release of an old grant may be pending next to a new one. */
    if (kind == LEASE_LEAVING && lease->kind != LEASE_UNNAMED)
        return true;
    lease->kind = kind;
    lease->acquires = *sign == '^' || *sign == '+';
    lease->probes_first = probes_first;
    lease->until_ms = lease->dated_ms = until_ms;
    lease->partner_count = 0;
    if (partners != NULL && !holder_read_partners(holder, lease, partners))
        holder_say(holder, "error malformed partners of %s", lease->word);
    return true;
}

/* Other words with "!" open a guard in advance, which takes too little time here to be worth it. */
static void read_dismissal(struct holder *holder, char *word)
{
    struct node_address address;
    bool is_valid = holder_parse_address(holder_next_word(&word, "/"), &address);
    struct lease *lease = is_valid ? holder_find(holder, &address) : NULL;
    if (lease != NULL && strcmp(word, "dismiss") == 0)
        lease->is_dismissed = true;
}

/* Returns false if the table is full. */
static bool read_word(struct holder *holder, char *word)
{
    if (word[0] == '%')
        return read_promise(holder, word + 1);
    if (word[0] == '&')
        return holder_read_cutover(holder, word + 1);
    if (word[0] == '!')
        read_dismissal(holder, word + 1);
    else if (word[0] != '*')
        return read_address(holder, word);
    else if (!holder_read_peer(holder, word + 1)) /* It is not repeated, because it has a key. */
        holder_say(holder, "error malformed peer");
    return true;
}

static const char *read_words(struct holder *holder, char *rest)
{
    if (!parse_date(next_word(&rest), &holder->line.until_ms) ||
        !parse_date(next_word(&rest), &holder->line.cap_ms))
        return "malformed number";
    holder->listed_ms = 0;
    FOR_EACH_LEASE (holder, lease) {
        lease->kind = LEASE_UNNAMED;
        lease->cutover.task = TASK_NONE;
        lease->cutover.is_copy = lease->is_dismissed = false;
    }
    holder_forget_peers(holder);
    for (char *word = next_word(&rest); word[0] != '\0'; word = next_word(&rest))
        if (!read_word(holder, word))
            return "it names too many addresses";
    holder->line.base_seq = holder->line.seq;
    return NULL;
}

/* A repeated line only extends. */
static const char *repeat_words(struct holder *holder, char *rest)
{
    int64_t base_seq, until_ms;
    if (!parse_number(next_word(&rest), &base_seq) || !parse_date(rest, &until_ms))
        return "malformed number";
    if (base_seq == 0 || base_seq != holder->line.base_seq)
        return "it repeats an unknown line";
    FOR_EACH_LEASE (holder, lease) {
        if (lease->kind != LEASE_UNNAMED)
            lease->dated_ms += until_ms - holder->line.until_ms;
        lease->until_ms = lease->dated_ms;
        lease->acquires = false;
    }
    holder->line.until_ms = until_ms;
    return NULL;
}

static enum holder_need read_hold(struct holder *holder, char *rest, bool is_repeated)
{
    struct holder_line *line = &holder->line;
    line->is_repeated = is_repeated;
    line->base_seq = is_repeated ? line->base_seq : 0;
    if (!parse_number(next_word(&rest), &line->seq)) {
        holder_say(holder, "error malformed line");
        return NEED_NOTHING;
    }
    if (!parse_number(next_word(&rest), &line->epoch))
        return holder_refuse(holder, "malformed number");
    if (holder->controller[0] == '\0')
        return holder_refuse(holder, "the controller has not said its name");
    if (strcmp(next_word(&rest), holder->boot) != 0)
        return holder_refuse(holder, "the node was restarted");
    if (!is_repeated)
        holder_remove_unused(holder);
    const char *refusal = is_repeated ? repeat_words(holder, rest) : read_words(holder, rest);
    if (refusal != NULL)
        return holder_refuse(holder, refusal);
    return holder_await(holder, NEED_LOCKED_MEMORY, hold_if_leading);
}

/* ---------------------------------------------------------------- repairs between lines */

/* The dates of the newest line do not count here, because it may have been refused. */
static enum holder_need repair_listed(struct holder *holder)
{
    bool is_damaged = holder->repair.lacks_rules;
    holder->listed_ms = holder_has_failed(holder) ? 0 : holder->now_ms;
    if (holder_has_failed(holder))
        return NEED_NOTHING;
    holder->repair.due_ms = 0;
    FOR_EACH_LEASE (holder, lease) {
        lease->until_ms = lease->valid_until_ms == INT64_MAX ? 0 : lease->valid_until_ms;
        is_damaged |= holder_may_restore_address(holder, lease);
    }
    return is_damaged ? holder_extend(holder) : holder_adjust_cutovers(holder, end_step);
}

static enum holder_need repair_if_leading(struct holder *holder)
{
    holder->repair.due_ms = holder->now_ms + REPAIR_AGAIN_MS;
    return holder_still_leads(holder) ? holder_list_addresses(holder, repair_listed) : NEED_NOTHING;
}

/* ---------------------------------------------------------------- the steps */

enum holder_need holder_read_line(struct holder *holder, char *line, int64_t now_ms)
{
    const char *verb = next_word(&line);
    holder->now_ms = now_ms;
    if (strcmp(verb, "hold") == 0 || strcmp(verb, "repeat") == 0)
        return read_hold(holder, line, verb[0] == 'r');
    if (strcmp(verb, "clock") == 0)
        return holder_await(holder, NEED_MEMORY, say_clock);
    if (strcmp(verb, "announce") == 0)
        return read_announce(holder, line);
    if (strcmp(verb, "cluster") == 0)
        return read_cluster(holder, line);
    if (strcmp(verb, "serve") == 0)
        return read_serve(holder, line);
    if (strcmp(verb, "leave") == 0)
        return read_leave(holder, line);
    if (strcmp(verb, "key") == 0)
        holder_say(holder, "key %s", holder->promises.key);
    else if (strcmp(verb, "ports") == 0 && holder->ports != NULL)
        holder_read_ports(holder, line);
    else if (strcmp(verb, "resident") != 0)
        holder_say(holder, "error unknown line");
    else if (line[0] != '\0') /* Without a word it prepares lease.sh for short leases. */
        holder->repair.is_paused = strcmp(line, "paused") == 0;
    return NEED_NOTHING;
}

enum holder_need holder_step(struct holder *holder, int64_t now_ms)
{
    holder->now_ms = now_ms;
    return holder->then(holder);
}

int64_t holder_next_ms(const struct holder *holder, bool has_channel)
{
    int64_t cleanup_ms = holder_next_cleanup_ms(holder);
    int64_t packet_ms = has_channel ? holder_next_packet_ms(holder) : INT64_MAX;
    int64_t promise_ms = holder_next_promise_ms(holder, has_channel);
    int64_t repair_ms = holder_next_repair_ms(holder);
    return MIN(MIN(cleanup_ms, packet_ms), MIN(promise_ms, repair_ms));
}

enum holder_need holder_wake(struct holder *holder, int64_t now_ms)
{
    holder->now_ms = now_ms;
    if (holder_next_promise_ms(holder, true) <= now_ms)
        return holder_wake_promises(holder);
    if (holder_next_cleanup_ms(holder) <= now_ms)
        return holder_clean_up(holder);
    if (holder_next_repair_ms(holder) <= now_ms)
        return holder_await(holder, NEED_LOCKED_MEMORY, repair_if_leading);
    return holder_next_packet_ms(holder) <= now_ms ? holder_send_packets(holder) : NEED_NOTHING;
}
