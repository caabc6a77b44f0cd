/* Which controller the node obeys: one cluster, there the highest epoch, and within an epoch the
 * latest session of the controller that came first. lease.sh reads and writes the same files. */
#include "actions/node/holder_leader.h"

#include "actions/node/holder_answers.h"
#include "orchestrator/base/text.h"

#include <inttypes.h>
#include <string.h>

struct leader {
    int64_t epoch, session;
    char controller[NAME_SIZE]; /* "": none is known in that epoch */
};

/* Returns the text behind the word. */
static const char *copy_word(const char *text, char word[NAME_SIZE])
{
    size_t size = strcspn(text, " ");
    text_format(word, NAME_SIZE, "%.*s", (int)size, text);
    return text + size + strspn(text + size, " ");
}

/* Releases that knew only epochs write only the file "epoch". */
static struct leader recall_leader(const struct holder *holder)
{
    struct leader leader = {.epoch = 0};
    char epoch[NAME_SIZE], session[NAME_SIZE];
    int64_t seen = 0;
    if (holder->is_heir)
        return leader;
    copy_word(copy_word(copy_word(holder->memory.word, epoch), leader.controller), session);
    if (!text_parse_int(epoch, 0, INT64_MAX, &leader.epoch) ||
        (session[0] != '\0' && !text_parse_int(session, 0, INT64_MAX, &leader.session)))
        leader = (struct leader){.epoch = 0};
    if (text_parse_int(holder->memory.epoch, 0, INT64_MAX, &seen) && seen > leader.epoch)
        leader = (struct leader){.epoch = seen};
    return leader;
}

static void read_owner(struct holder *holder)
{
    char owner[NAME_SIZE], claimed[LINE_SIZE] = "";
    const char *name = copy_word(holder->memory.cluster, owner);
    bool is_other =
        holder->cluster[0] != '\0' && owner[0] != '\0' && strcmp(owner, holder->cluster) != 0;
    holder->is_heir = is_other && strcmp(holder->memory.handover, holder->cluster) == 0;
    if (is_other && !holder->is_heir)
        text_format(claimed, sizeof(claimed),
                    "it belongs to cluster %s; hand it over there: echo %s >/run/ephor/handover",
                    name[0] != '\0' ? name : owner, holder->cluster);
    if (strcmp(claimed, holder->claimed) != 0)
        holder_say(holder, "claimed %s", claimed);
    text_copy(holder->claimed, sizeof(holder->claimed), claimed);
}

void holder_read_memory(struct holder *holder)
{
    const char *freeze = holder->memory.freeze;
    if (strcmp(freeze, holder->frozen) != 0)
        holder_say(holder, "%s%s", freeze[0] == '\0' ? "thawed" : "frozen ", freeze);
    text_copy(holder->frozen, sizeof(holder->frozen), freeze);
    if (holder->memory.is_leaving != holder->is_leaving)
        holder_say(holder, "%s", holder->memory.is_leaving ? "leaving" : "staying");
    holder->is_leaving = holder->memory.is_leaving;
    read_owner(holder);
    holder->epoch = recall_leader(holder).epoch;
}

enum standing holder_standing(const struct holder *holder, char why[LINE_SIZE])
{
    struct leader leader = recall_leader(holder);
    int64_t epoch = holder->line.epoch;
    if (holder->claimed[0] != '\0')
        text_copy(why, LINE_SIZE, holder->claimed);
    else if (epoch < leader.epoch)
        text_format(why, LINE_SIZE,
                    "epoch %" PRId64 " is old, %" PRId64 " was seen (after a new installation, run "
                    "there: cd /run/ephor && rm -f epoch word order.*)",
                    epoch, leader.epoch);
    else if (epoch > leader.epoch || leader.controller[0] == '\0')
        return STANDING_TAKES_OVER;
    else if (strcmp(leader.controller, holder->controller) != 0)
        text_format(why, LINE_SIZE, "%s leads in epoch %" PRId64, leader.controller, epoch);
    else if (holder->session < leader.session)
        text_format(why, LINE_SIZE, "a later session of %s was opened", leader.controller);
    else
        return holder->session == leader.session && holder->is_leader ? STANDING_LEADS
                                                                      : STANDING_TAKES_OVER;
    return STANDING_OUTRANKED;
}

bool holder_still_leads(struct holder *holder)
{
    char why[LINE_SIZE];
    if (holder_has_failed(holder))
        return false;
    holder_read_memory(holder);
    holder->is_leader = holder_standing(holder, why) == STANDING_LEADS;
    return holder->is_leader;
}
