/* Holder: who answers for a VIP? Asks the link, as clients do, and gathers all who answer for a
 * moment after the first. Ephor grants an address to one node; here it is seen whether that, and
 * nobody else, has it. Names are put to MACs by asking for the nodes' own addresses.
 *
 * Where the address is not on a link of this machine nothing can be told, and nothing is wrong:
 * UNKNOWN with the reason "elsewhere", which is no opinion at all (core_is_elsewhere). */
#include "checks/check_ops.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/net/bystanders.h"
#include "orchestrator/sys/net/macs.h"
#include "orchestrator/sys/now.h"

#include <stdlib.h>
#include <string.h>

enum {
    WINDOW_MS = 300, /* for answers behind the first, and until it is asked again */
    PROOF_MS = 2000, /* So long a proof of life serves for all addresses of a machine. */
    ANSWERS_MAX = 8, /* more are not told apart */
    NAMES_SIZE = 512,
};

struct answer {
    uint8_t mac[MAC_SIZE];
    size_t node; /* whose it is, as an index into those of the check; n_nodes: nobody's */
};

struct holder_run {
    struct check_run *run;
    Ephor__Check *check; /* own copy */
    struct segment segment;
    struct question question;
    struct timer *timer;
    int64_t deadline_ms;
    struct answer answers[ANSWERS_MAX]; /* by MAC, then by node: the words are the same each time */
    size_t count;
    bool has_met; /* the nodes were asked who they are */
};

static void holder_close(struct holder_run *holder)
{
    neighbours_end(holder->run->context->neighbours, &holder->question);
    timer_free(holder->timer);
    ephor__check__free_unpacked(holder->check, NULL);
    free(holder);
}

/* ---------------------------------------------------------------- who it is */

static enum mac_owner owner(const struct holder_run *holder, size_t node, const uint8_t *mac)
{
    return macs_owner(holder->run->context->macs, &holder->segment,
                      holder->check->node_addresses[node], mac);
}

/* Put names to all answers. False: somebody is none of the nodes, as far as they are known. */
static bool recognise(struct holder_run *holder)
{
    bool are_known = true;
    for (size_t i = 0; i < holder->count; i++) {
        struct answer *answer = &holder->answers[i];
        answer->node = 0;
        while (answer->node < holder->check->n_nodes &&
               owner(holder, answer->node, answer->mac) != MAC_ITS_OWN)
            answer->node++;
        are_known = are_known && answer->node < holder->check->n_nodes;
    }
    return are_known;
}

/* A node answers once for each interface that it has on the link. */
static bool is_counted(const struct holder_run *holder, size_t i)
{
    for (size_t before = 0; before < i; before++)
        if (holder->answers[before].node == holder->answers[i].node &&
            holder->answers[i].node < holder->check->n_nodes)
            return true;
    return false;
}

static size_t count_holders(const struct holder_run *holder)
{
    size_t count = 0;
    for (size_t i = 0; i < holder->count; i++)
        count += !is_counted(holder, i);
    return count;
}

/* ---------------------------------------------------------------- words */

/* "a, b and c", one by one: `left` more come. */
static void add_word(char text[NAMES_SIZE], const char *word, size_t left, const char *last)
{
    size_t used = strlen(text);
    text_format(text + used, NAMES_SIZE - used, "%s%s", word,
                left > 1    ? ", "
                : left == 1 ? last
                            : "");
}

/* The nodes of which this is said about the MAC: "n1 or n2". Returns how many. */
static size_t write_nodes(const struct holder_run *holder, const uint8_t *mac, enum mac_owner said,
                          char names[NAMES_SIZE])
{
    size_t count = 0, left;
    names[0] = '\0';
    for (size_t i = 0; i < holder->check->n_nodes; i++)
        count += owner(holder, i, mac) == said;
    left = count;
    for (size_t i = 0; i < holder->check->n_nodes; i++)
        if (owner(holder, i, mac) == said)
            add_word(names, holder->check->nodes[i], --left, " or ");
    return count;
}

static void write_holders(const struct holder_run *holder, char names[NAMES_SIZE])
{
    size_t left = count_holders(holder);
    char name[NAMES_SIZE];
    names[0] = '\0';
    for (size_t i = 0; i < holder->count; i++) {
        if (is_counted(holder, i))
            continue;
        bool is_node = write_nodes(holder, holder->answers[i].mac, MAC_ITS_OWN, name) > 0;
        add_word(names, is_node ? name : "an unknown machine", --left, " and ");
    }
}

static void write_macs(const struct holder_run *holder, char macs[NAMES_SIZE])
{
    char mac[MAC_TEXT_SIZE];
    macs[0] = '\0';
    for (size_t i = 0; i < holder->count; i++)
        add_word(macs, neighbour_format_mac(mac, holder->answers[i].mac), holder->count - i - 1,
                 ", ");
}

/* A node whose own address was never seen on the link may be the one. */
static void say_one(struct holder_run *holder, const char *macs)
{
    const char *address = holder->check->host;
    const uint8_t *mac = holder->answers[0].mac;
    char names[NAMES_SIZE];
    size_t owners = write_nodes(holder, mac, MAC_ITS_OWN, names);
    if (owners == 1)
        text_copy(holder->run->observation.holder, NAME_SIZE, names);
    if (owners > 0)
        check_set_result(holder->run, EPHOR__STATE__STATE_OK, NULL, "%s answers for %s (%s)", names,
                         address, macs);
    else if (write_nodes(holder, mac, MAC_NOT_KNOWN, names) > 0)
        check_set_result(holder->run, EPHOR__STATE__STATE_OK, NULL,
                         "most likely %s answers for %s (%s): its own address was not seen on %s",
                         names, address, macs, holder->segment.interface);
    else
        check_set_result(holder->run, EPHOR__STATE__STATE_CRITICAL, "stranger",
                         "an unknown machine answers for %s (%s)", address, macs);
}

/* Rule 42 blames the holder only for the first of these. */
static void say_nobody(struct holder_run *holder)
{
    enum link_hearing hearing = bystanders_judge(holder->run->context->bystanders, &holder->segment,
                                                 &holder->question.address);
    if (hearing == LINK_IS_FILTERED)
        check_set_result(holder->run, EPHOR__STATE__STATE_UNKNOWN, "local",
                         "cannot ask on %s: the firewall of this machine drops ICMPv6",
                         holder->segment.interface);
    else if (hearing == LINK_IS_HEARD)
        check_set_result(holder->run, EPHOR__STATE__STATE_CRITICAL, "nobody",
                         "no machine answers for %s", holder->check->host);
    else
        check_set_result(
            holder->run, EPHOR__STATE__STATE_CRITICAL, "unreachable",
            "no machine answers for %s; %s is silent: check the switch ports of all nodes",
            holder->check->host, holder->segment.interface);
}

/* In the order of the policy, once no more answers come in. */
static void sort_by_node(struct holder_run *holder)
{
    struct answer *answers = holder->answers;
    for (size_t i = 1; i < holder->count; i++)
        for (size_t j = i; j > 0 && answers[j].node < answers[j - 1].node; j--) {
            struct answer other = answers[j - 1];
            answers[j - 1] = answers[j];
            answers[j] = other;
        }
}

static void say_holders(struct holder_run *holder)
{
    struct observation *o = &holder->run->observation;
    size_t holders = count_holders(holder);
    char names[NAMES_SIZE], macs[NAMES_SIZE];
    sort_by_node(holder);
    write_macs(holder, macs);
    write_holders(holder, names);
    if (holders == 0)
        say_nobody(holder);
    else if (holders == 1)
        say_one(holder, macs);
    else
        check_set_result(holder->run, EPHOR__STATE__STATE_CRITICAL, "several",
                         "%s %s answer for %s (%s)", names, holders == 2 ? "both" : "all",
                         holder->check->host, macs);
    text_format(o->perfdata, sizeof(o->perfdata), "holders=%zu", holders);
}

/* ---------------------------------------------------------------- the question */

/* The next moment to look, or the last. */
static void wait_on(struct holder_run *holder)
{
    int64_t left_ms = holder->deadline_ms - now_mono_ms();
    timer_start(holder->timer, left_ms < 0 ? 0 : left_ms < WINDOW_MS ? left_ms : WINDOW_MS, 0);
}

static void on_answer(void *data, const uint8_t mac[MAC_SIZE])
{
    struct holder_run *holder = data;
    char text[MAC_TEXT_SIZE];
    size_t at = 0;
    if (holder->question.to_mac != NULL) { /* A bond may answer with another of its MACs. */
        macs_note_proof(holder->run->context->macs, holder->question.to_mac);
        timer_start(holder->timer, 0, 0);
        return;
    }
    while (at < holder->count && memcmp(holder->answers[at].mac, mac, MAC_SIZE) < 0)
        at++;
    if (holder->count == ANSWERS_MAX ||
        (at < holder->count && memcmp(holder->answers[at].mac, mac, MAC_SIZE) == 0))
        return;
    memmove(&holder->answers[at + 1], &holder->answers[at],
            (holder->count - at) * sizeof(holder->answers[0]));
    memcpy(holder->answers[at].mac, mac, MAC_SIZE);
    check_trace(holder->run, "%s answers for %s", neighbour_format_mac(text, mac),
                holder->check->host);
    if (holder->count++ == 0)
        wait_on(holder);
}

static void finish(struct holder_run *holder)
{
    struct check_run *run = holder->run;
    holder_close(holder);
    check_finish(run);
}

/* In the words of segment_find and neighbours_ask. */
static void say_failed(struct holder_run *holder, int err)
{
    const char *address = holder->check->host, *interface = holder->segment.interface;
    if (err == ERR_NOT_FOUND)
        check_set_result(holder->run, EPHOR__STATE__STATE_UNKNOWN, "elsewhere",
                         "%s is not in a network of this controller", address);
    else if (err == ERR_DENIED)
        check_set_result(holder->run, EPHOR__STATE__STATE_UNKNOWN, "elsewhere",
                         "this controller may not check which machine has %s: it needs CAP_NET_RAW",
                         address);
    else if (err == ERR_CLOSED) /* The node reports that, and the controller is not to blame. */
        check_set_result(holder->run, EPHOR__STATE__STATE_UNKNOWN, "elsewhere",
                         "cannot ask on %s: it has no link", interface);
    else
        check_set_result(holder->run, EPHOR__STATE__STATE_UNKNOWN, "local", "cannot ask on %s: %s",
                         interface, err_text(err));
}

/* Asks the nodes for their own addresses, to know them by their MACs. */
static void meet_nodes(struct holder_run *holder)
{
    for (size_t i = 0; i < holder->check->n_nodes; i++)
        macs_learn(holder->run->context->macs, &holder->segment, holder->check->node_addresses[i]);
    check_trace(holder->run, "asking the nodes for their own addresses to identify them");
    holder->has_met = true;
}

/* Asks a lone holder by unicast, and returns whether to wait for that. Its silence counts only if
 * it has answered one before, because a network might drop them all. */
static bool awaits_proof(struct holder_run *holder, bool is_over)
{
    struct check_context *context = holder->run->context;
    struct question *question = &holder->question;
    if (holder->count != 1 || holder->segment.has_address || question->address.is_v6)
        return false;
    int64_t proof_ms = macs_proof_ms(context->macs, holder->answers[0].mac);
    if (proof_ms != 0 && now_mono_ms() - proof_ms < PROOF_MS)
        return false;
    if (question->to_mac != NULL && proof_ms == 0)
        return false;
    if (question->to_mac != NULL)
        bystanders_ask(context->bystanders, &holder->segment, &question->address);
    if (is_over) {
        holder->count = question->to_mac == NULL;
        return false;
    }
    question->to_mac = holder->answers[0].mac;
    neighbours_ask(context->neighbours, question, &holder->segment);
    return true;
}

static void on_timer(void *data)
{
    struct holder_run *holder = data;
    bool is_over = now_mono_ms() >= holder->deadline_ms, waits = false;
    struct segment segment;
    if (holder->count == 0 && segment_find(&holder->question.address, &segment) == ERR_OK &&
        segment.has_address) { /* This machine has acquired it meanwhile. */
        holder->segment.has_address = true;
        on_answer(holder, segment.mac);
        return;
    }
    if (holder->count == 0 && !is_over) { /* lost, or whoever has it ignores questions of nobody */
        holder->question.names_us = waits = true;
        check_trace(holder->run, "no answer yet; asking again");
        bystanders_ask(holder->run->context->bystanders, &holder->segment,
                       &holder->question.address);
        neighbours_ask(holder->run->context->neighbours, &holder->question, &holder->segment);
        if (!holder->has_met) /* who answers late is known at once */
            meet_nodes(holder);
    } else if (!recognise(holder) && !holder->has_met) {
        meet_nodes(holder);
        waits = !is_over; /* else it is known the next time */
    } else {
        waits = awaits_proof(holder, is_over);
    }
    if (waits) {
        wait_on(holder);
        return;
    }
    say_holders(holder);
    finish(holder);
}

static int begin(struct holder_run *holder)
{
    struct question *question = &holder->question;
    int err = neighbour_parse_address(holder->check->host, &question->address)
                  ? segment_find(&question->address, &holder->segment)
                  : ERR_INVALID;
    if (err == ERR_OK)
        err = neighbours_ask(holder->run->context->neighbours, question, &holder->segment);
    if (err != ERR_OK) {
        struct check_run *run = holder->run;
        say_failed(holder, err);
        holder_close(holder);
        return check_finish_later(run);
    }
    check_trace(holder->run, "asking on %s who has %s", holder->segment.interface,
                holder->check->host);
    if (holder->segment.has_address)
        on_answer(holder, holder->segment.mac);
    else
        wait_on(holder);
    return ERR_OK;
}

static Ephor__Check *copy(const Ephor__Check *check)
{
    size_t size = ephor__check__get_packed_size(check);
    uint8_t *bytes = malloc(size + 1);
    if (bytes == NULL)
        return NULL;
    ephor__check__pack(check, bytes);
    Ephor__Check *own = ephor__check__unpack(NULL, size, bytes);
    free(bytes);
    return own;
}

static int holder_start(struct check_run *run, const Ephor__Check *check)
{
    struct holder_run *holder = calloc(1, sizeof(*holder));
    if (holder == NULL)
        return ERR_NOMEM;
    holder->run = run;
    holder->question = (struct question){.cb = on_answer, .data = holder};
    holder->deadline_ms = now_mono_ms() + check->timeout_ms;
    holder->timer = timer_new(run->context->loop, on_timer, holder);
    holder->check = copy(check);
    run->impl = holder;
    if (holder->timer != NULL && holder->check != NULL)
        return begin(holder);
    holder_close(holder);
    return ERR_NOMEM;
}

static void holder_cancel(struct check_run *run)
{
    check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "canceled", "canceled");
    holder_close(run->impl);
    if (check_finish_later(run) != ERR_OK)
        check_finish(run);
}

const struct check_ops check_holder_ops = {holder_start, holder_cancel};
