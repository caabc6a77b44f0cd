#include "orchestrator/quorum/policy/file_base.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/quorum/quorum.h"

static uint64_t number_at(const struct history *history, int32_t position)
{
    return policy_digest_number(history->policies[position].digest);
}

/* After a rollback, two policies have the same digest. The newer one counts. */
static int32_t find_number(const struct history *history, uint64_t number)
{
    for (int32_t i = (int32_t)history->count - 1; i >= 0 && number != 0; i--)
        if (number_at(history, i) == number || number_at(history, i) == ~number)
            return i;
    return NONE;
}

static uint64_t number_of_file(const struct quorum *q)
{
    return policy_digest_number(history_digest_of_file(&q->machine.history, q->file_digest));
}

static void note_active(struct quorum *q)
{
    if (digest_matches(q->file_digest, q->machine.policy_digest))
        q->file_base.seen = policy_digest_number(q->machine.policy_digest);
}

void file_base_set_digest(struct quorum *q, const char *digest)
{
    uint64_t before = number_of_file(q);
    text_copy(q->file_digest, sizeof(q->file_digest), digest);
    if (number_of_file(q) != before && find_number(&q->machine.history, before) != NONE)
        q->file_base.seen = before;
    note_active(q);
}

int32_t file_base_find(const struct quorum *q)
{
    const struct file_base *base = &q->file_base;
    return find_number(&q->machine.history, base->seen != 0 ? base->seen : base->recalled);
}

uint64_t file_base_follow(struct quorum *q)
{
    const struct history *history = &q->machine.history;
    const struct controller_state *c = &q->machine.core->controllers[q->seat - 1];
    uint64_t file = number_of_file(q);
    if (c->run != q->proposals.run) /* This process may report before it has read the whole log. */
        q->file_base.recalled = c->file;
    if (file == 0)
        return q->file_base.recalled;
    note_active(q);
    if (find_number(history, file) != NONE)
        return file;
    int32_t base = file_base_find(q);
    return base == NONE ? file : ~number_at(history, base);
}
