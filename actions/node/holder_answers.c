/* The lines that the node sends. */
#include "actions/node/holder_answers.h"

#include "orchestrator/base/text.h"

#include <inttypes.h>

enum { ANSWER_SIZE = 2 * LINE_SIZE };

void holder_say(struct holder *holder, const char *fmt, ...)
{
    char text[ANSWER_SIZE];
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(text, sizeof(text), fmt, ap);
    va_end(ap);
    holder->emit(holder->data, text);
    holder->emit(holder->data, "\n");
}

void holder_say_about(struct holder *holder, const char *verb, const struct lease *lease,
                      const char *why)
{
    holder_say(holder, "%s %" PRId64 " %s%s%s", verb, holder->line.seq, lease->word,
               why[0] == '\0' ? "" : " ", why);
}

enum holder_need holder_refuse(struct holder *holder, const char *why)
{
    holder_say(holder, "refused %" PRId64 " %s", holder->line.seq, why);
    return NEED_NOTHING;
}

void holder_say_held(struct holder *holder)
{
    char start[LINE_SIZE];
    bool is_same = holder->line.is_repeated && !holder->has_changed;
    FOR_EACH_LEASE (holder, lease) {
        is_same = is_same && lease->was_reported == lease->is_here;
        lease->was_reported = lease->is_here;
        if (!lease->is_here) /* The leader may now grant it elsewhere, so it is not restored. */
            lease->held_kind = LEASE_UNNAMED;
    }
    holder->has_changed = false;
    text_format(start, sizeof(start), "%s %" PRId64 " %" PRId64 " %s %" PRId64,
                is_same ? "same" : "held", holder->line.seq, holder->now_ms / 10, holder->boot,
                holder->epoch);
    holder->emit(holder->data, start);
    for (int32_t i = 0; i < holder->count && !is_same; i++) {
        if (!holder->leases[i].is_here)
            continue;
        holder->emit(holder->data, " ");
        holder->emit(holder->data, holder->leases[i].word);
    }
    holder->emit(holder->data, "\n");
}

void holder_say_forbidden(struct holder *holder, const struct lease *lease)
{
    char why[LINE_SIZE];
    int size = (int)strcspn(lease->word, "@");
    if (holder->gate_problem[0] != '\0')
        text_format(why, sizeof(why), "this node's /etc/ephor-gate.conf %s", holder->gate_problem);
    else
        text_format(why, sizeof(why),
                    "this node's /etc/ephor-gate.conf has no line: address %.*s %s", size,
                    lease->word, lease->address.device);
    holder_say_about(holder, "forbidden", lease, why);
}
