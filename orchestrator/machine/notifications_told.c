/* Which receiver was notified of which problem. */
#include "orchestrator/machine/notifications.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/core/journal.h"

#include <stdlib.h>
#include <string.h>

/* A controller that went on without the memory would differ from the others. */
static void *resize(void *array, size_t count, size_t size)
{
    void *resized = reallocarray(array, count + 1, size);
    PRE(resized != NULL);
    return resized;
}

/* ---------------------------------------------------------------- the index */

enum { TOLD_BUCKETS = 8192 };

/* The index leads from the name of a receiver, and from the key of each of its problems, to that
 * receiver. A bucket is in the order of the receivers, however it was filled. */
struct told_bucket {
    struct told_entry {
        uint32_t hash, receiver;
    } *entries;
    uint32_t count;
};

static void index_add(struct notifications *notifications, const struct notified_receiver *receiver,
                      const char *key)
{
    struct told_entry entry = {notifications_hash(key),
                               (uint32_t)(receiver - notifications->receivers)};
    if (notifications->told_index == NULL)
        notifications->told_index = calloc(TOLD_BUCKETS, sizeof(struct told_bucket));
    PRE(notifications->told_index != NULL);
    struct told_bucket *bucket = &notifications->told_index[entry.hash % TOLD_BUCKETS];
    uint32_t i = bucket->count++;
    bucket->entries = resize(bucket->entries, bucket->count, sizeof(entry));
    for (; i > 0 && bucket->entries[i - 1].receiver > entry.receiver; i--)
        bucket->entries[i] = bucket->entries[i - 1];
    bucket->entries[i] = entry;
}

/* Returns the next receiver that may have the key, or NULL. */
static struct notified_receiver *index_next(const struct notifications *notifications,
                                            uint32_t hash, uint32_t *cursor)
{
    if (notifications->told_index == NULL)
        return NULL;
    const struct told_bucket *bucket = &notifications->told_index[hash % TOLD_BUCKETS];
    while (*cursor < bucket->count)
        if (bucket->entries[(*cursor)++].hash == hash)
            return &notifications->receivers[bucket->entries[*cursor - 1].receiver];
    return NULL;
}

static void index_remove(struct notifications *notifications,
                         const struct notified_receiver *receiver, const char *key)
{
    uint32_t hash = notifications_hash(key), next = 0;
    struct told_bucket *bucket = &notifications->told_index[hash % TOLD_BUCKETS];
    while (index_next(notifications, hash, &next) != receiver)
        PRE(next < bucket->count);
    memmove(&bucket->entries[next - 1], &bucket->entries[next],
            (bucket->count-- - next) * sizeof(bucket->entries[0]));
}

static void index_close(struct notifications *notifications)
{
    for (uint32_t i = 0; notifications->told_index != NULL && i < TOLD_BUCKETS; i++)
        free(notifications->told_index[i].entries);
    free(notifications->told_index);
    notifications->told_index = NULL;
    notifications->told_count = 0;
}

void notifications_index_told(struct notifications *notifications)
{
    index_close(notifications);
    for (uint32_t r = 0; r < notifications->receiver_count; r++) {
        const struct notified_receiver *receiver = &notifications->receivers[r];
        index_add(notifications, receiver, receiver->name);
        for (uint32_t i = 0; i < receiver->count; i++)
            index_add(notifications, receiver, receiver->problems[i].object);
        notifications->told_count += receiver->count;
    }
}

static void close_receiver(struct notified_receiver *receiver)
{
    free(receiver->problems);
    free(receiver->formers);
}

void notifications_close_told(struct notifications *notifications)
{
    index_close(notifications);
    for (uint32_t i = 0; i < notifications->receiver_count; i++)
        close_receiver(&notifications->receivers[i]);
    free(notifications->receivers);
}

/* ---------------------------------------------------------------- questions */

const struct notified_receiver *notifications_receiver(const struct notifications *notifications,
                                                       const char *name)
{
    const struct notified_receiver *receiver;
    uint32_t hash = notifications_hash(name), cursor = 0;
    do
        receiver = index_next(notifications, hash, &cursor);
    while (receiver != NULL && strcmp(receiver->name, name) != 0);
    return receiver;
}

static int by_key(const void *key, const void *problem)
{
    return strcmp(key, ((const struct notified_problem *)problem)->object);
}

static struct notified_problem *find_problem(const struct notified_receiver *receiver,
                                             const char *key)
{
    if (receiver == NULL || receiver->count == 0)
        return NULL;
    return bsearch(key, receiver->problems, receiver->count, sizeof(receiver->problems[0]), by_key);
}

const struct notified_problem *notifications_notified(const struct notified_receiver *receiver,
                                                      const char *object)
{
    return find_problem(receiver, object);
}

const struct notified_problem *
notifications_next_notified(const struct notifications *notifications, const char *object,
                            uint32_t *cursor)
{
    const struct notified_problem *found = NULL;
    const struct notified_receiver *receiver;
    uint32_t hash = notifications_hash(object);
    while (found == NULL && (receiver = index_next(notifications, hash, cursor)) != NULL)
        found = find_problem(receiver, object);
    return found;
}

const struct notified_problem *
notifications_find_notified(const struct notifications *notifications, const char *object)
{
    return notifications_next_notified(notifications, object, &(uint32_t){0});
}

static bool is_full(const struct notifications *notifications, uint32_t rules, uint32_t count)
{
    return rules < RULES_MANY_RECEIVERS
               ? count >= TOLD_FIRST_MAX
               : count >= TOLD_EACH_MIN && notifications->told_count >= TOLD_MAX;
}

bool notifications_is_full(const struct notifications *notifications, uint32_t rules,
                           const struct notified_receiver *receiver)
{
    return receiver != NULL && is_full(notifications, rules, receiver->count);
}

/* ---------------------------------------------------------------- changes */

/* Returns NULL if there are too many. */
static struct notified_receiver *receiver_of(struct notifications *notifications, const char *name)
{
    struct notified_receiver *receiver =
        (struct notified_receiver *)(uintptr_t)notifications_receiver(notifications, name);
    if (receiver != NULL || notifications->receiver_count == TOLD_RECEIVERS_MAX ||
        strlen(name) >= NAME_SIZE || name[0] == '\0')
        return receiver;
    receiver =
        resize(notifications->receivers, notifications->receiver_count + 1, sizeof(*receiver));
    notifications->receivers = receiver;
    receiver += notifications->receiver_count++;
    *receiver = (struct notified_receiver){.number = 0};
    text_copy(receiver->name, sizeof(receiver->name), name);
    index_add(notifications, receiver, name);
    return receiver;
}

/* One message may have thousands of problems, so the sorted array moves only before and after it.
 * Meanwhile, a place whose state is OK is vacant. */
struct batch {
    struct notifications *notifications;
    struct notified_receiver *receiver;
    uint32_t rules;
    uint32_t used; /* places that are not vacant */
};

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Gives each key a place, and frees the array of keys. */
static void batch_begin(struct batch *batch, const char **keys, size_t count)
{
    struct notified_receiver *receiver = batch->receiver;
    uint32_t added = 0, old = batch->used = receiver->count;
    qsort((void *)keys, count, sizeof(*keys), by_text);
    for (size_t i = 0; i < count; i++)
        if (strlen(keys[i]) < ID_SIZE && find_problem(receiver, keys[i]) == NULL &&
            (added == 0 || strcmp(keys[added - 1], keys[i]) != 0))
            keys[added++] = keys[i];
    receiver->count += added;
    receiver->problems = resize(receiver->problems, receiver->count, sizeof(*receiver->problems));
    while (added > 0) {
        struct notified_problem *place = &receiver->problems[old + added - 1];
        if (old > 0 && by_key(keys[added - 1], &receiver->problems[old - 1]) < 0) {
            *place = receiver->problems[--old];
        } else {
            place->state = STATE_OK;
            text_copy(place->object, sizeof(place->object), keys[--added]);
        }
    }
    free((void *)keys);
}

/* Returns false if there is no room. Otherwise the caller fills the vacant place of the key. */
static bool batch_add(struct batch *batch, const char *key)
{
    if (is_full(batch->notifications, batch->rules, batch->used))
        return false;
    index_add(batch->notifications, batch->receiver, key);
    batch->notifications->told_count++;
    batch->used++;
    return true;
}

static void batch_remove(struct batch *batch, struct notified_problem *told)
{
    index_remove(batch->notifications, batch->receiver, told->object);
    batch->notifications->told_count--;
    batch->used--;
    told->state = STATE_OK;
}

static void batch_end(struct batch *batch)
{
    struct notified_receiver *receiver = batch->receiver;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < receiver->count; i++)
        if (receiver->problems[i].state != STATE_OK && kept++ != i)
            receiver->problems[kept - 1] = receiver->problems[i];
    receiver->count = kept;
    receiver->problems = resize(receiver->problems, kept, sizeof(*receiver->problems));
}

static bool is_worse(enum state a, enum state b)
{
    static const int rank[] = {0, 1, 3, 2};
    return rank[a & 3] > rank[b & 3];
}

static void note_tally(struct notified_problem *told, const Ephor__NotifiedDetails *details)
{
    if (details->failing_items > 0 && details->failing_items != told->items.failing)
        text_copy(told->text, sizeof(told->text), details->text);
    told->items = (struct item_tally){details->failing_items, details->critical_items};
}

static void note_details(struct notified_problem *told, const Ephor__NotifiedItem *item)
{
    const Ephor__NotifiedDetails *details = item->details;
    if (details == NULL)
        return;
    note_tally(told, details);
    bool is_news = details->news_ms > told->news_ms;
    if (is_news)
        told->news_ms = details->news_ms;
    if (details->impact == TARGET_SERVES || details->impact == TARGET_FAILS)
        told->target = (enum notified_target)details->impact;
    told->is_view_only = details->view_only;
    if (!is_news && !is_worse((enum state)item->state, told->state))
        return;
    if (told->times == 0) {
        text_copy(told->name, sizeof(told->name), details->name);
        told->since_wall_ms = details->since_wall_ms;
    }
    text_copy(told->text, sizeof(told->text), details->text);
    told->is_consequence = details->consequence;
}

static void note_eased(const struct batch *batch, struct notified_problem *told, enum state state)
{
    if (batch->rules >= RULES_PROBLEMS)
        told->eased = is_worse(told->state, state) ? state : STATE_OK;
}

static void note_lasting(struct batch *batch, struct notified_problem *told,
                         const Ephor__NotifiedItem *item, const Ephor__Notification *m,
                         int64_t wall_ms)
{
    if (told->state == STATE_OK && !batch_add(batch, item->object))
        return;
    if (told->state == STATE_OK || told->is_missed) {
        *told = (struct notified_problem){.incident = m->incident != 0 ? m->incident : m->number,
                                          .first_wall_ms = wall_ms,
                                          .is_missed = m->missed};
        text_copy(told->object, sizeof(told->object), item->object);
    }
    note_details(told, item);
    if (batch->rules >= RULES_PROBLEMS && item->details != NULL)
        told->edition = item->details->edition;
    if (told->target != TARGET_UNRECORDED && told->critical_wall_ms == 0)
        told->critical_wall_ms = told->state == STATE_CRITICAL ? told->last_wall_ms : wall_ms;
    told->times++;
    told->last_wall_ms = wall_ms;
    told->is_acknowledged = false;
    if (is_worse((enum state)item->state, told->state))
        told->state = (enum state)item->state;
    note_eased(batch, told, (enum state)item->state);
}

static void note(struct batch *batch, const Ephor__NotifiedItem *item, const Ephor__Notification *m,
                 int64_t wall_ms)
{
    struct notified_problem *told = find_problem(batch->receiver, item->object);
    if (told == NULL || (m->missed && told->state != STATE_OK))
        return;
    if (item->state == EPHOR__STATE__STATE_OK || (unsigned)item->state > STATE_UNKNOWN) {
        if (told->state != STATE_OK)
            batch_remove(batch, told);
    } else if (m->acknowledges) {
        told->is_acknowledged = true;
    } else if (item->details != NULL && item->details->only_items) {
        note_tally(told, item->details);
        note_eased(batch, told, (enum state)item->state);
    } else {
        note_lasting(batch, told, item, m, wall_ms);
    }
}

static void note_items(struct batch *batch, const Ephor__Notification *m, int64_t wall_ms)
{
    const char **keys = (const char **)resize(NULL, m->n_items, sizeof(*keys));
    for (size_t i = 0; i < m->n_items; i++)
        keys[i] = m->items[i]->object;
    batch_begin(batch, keys, m->n_items);
    for (size_t i = 0; i < m->n_items; i++)
        note(batch, m->items[i], m, wall_ms);
    batch_end(batch);
}

/* "was told: web critical, db ok, and 48 more" */
static void journal_told(const Ephor__Notification *m, struct effects *effects)
{
    char text[LINE_SIZE] = "was notified: ";
    size_t i = 0, used = strlen(text), room = sizeof(text) - 24;
    for (; i < m->n_items; i++) {
        const char *state = state_name((enum state)(m->items[i]->state & 3));
        if (used + strlen(m->items[i]->object) + strlen(state) + 3 >= room)
            break;
        text_format(text + used, sizeof(text) - used, "%s%s %s", i == 0 ? "" : ", ",
                    m->items[i]->object, state);
        used = strlen(text);
    }
    if (i < m->n_items)
        text_format(text + used, sizeof(text) - used, ", and %zu more", m->n_items - i);
    journal_add(effects, SEVERITY_INFO, EVENT_NOTICE, m->receiver, "%s", text);
}

/* Only who began can end it: another one may have begun meanwhile. */
static void note_sender(struct notified_receiver *receiver, const Ephor__Notification *m)
{
    if (!m->ended)
        text_copy(receiver->sender, sizeof(receiver->sender), m->sender);
    else if (strcmp(receiver->sender, m->sender) == 0)
        receiver->sender[0] = '\0';
}

/* notifications_settle then ends the acknowledgement, unless the object has another problem. */
static void note_solved(struct notifications *notifications, const char *name)
{
    const Ephor__SilenceRequest asked = {.kind = EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT,
                                         .object = (char *)(uintptr_t)name};
    for (struct silence *s = NULL;
         (s = notifications_find_asked(notifications, &asked, s)) != NULL;)
        s->is_view_only = false;
}

void notifications_report(struct notifications *notifications, uint32_t rules,
                          const Ephor__Notification *m, int64_t wall_ms, struct effects *effects)
{
    for (size_t i = 0; i < m->n_solved; i++)
        note_solved(notifications, m->solved[i]);
    struct notified_receiver *receiver = receiver_of(notifications, m->receiver);
    if (receiver == NULL)
        return;
    if (m->sender[0] != '\0') {
        note_sender(receiver, m);
        return;
    }
    if (m->trouble[0] != '\0') {
        if (receiver->trouble[0] == '\0')
            journal_add(effects, SEVERITY_WARNING, EVENT_NOTICE, receiver->name,
                        "cannot be notified of problems: %s", m->trouble);
        text_copy(receiver->trouble, sizeof(receiver->trouble), m->trouble);
        return;
    }
    bool is_newer = m->missed || m->reassigns || m->is_of_former || m->acknowledges;
    if (m->number <= receiver->number || (is_newer && rules < RULES_PROBLEMS))
        return;
    for (size_t i = 0; m->reassigns && i < m->n_items; i++)
        notified_reassign(receiver, find_problem(receiver, m->items[i]->object), m, effects);
    note_items(&(struct batch){notifications, receiver, rules, 0}, m, wall_ms);
    if (m->missed)
        return;
    receiver->number = m->number;
    receiver->trouble[0] = receiver->sender[0] = '\0';
    notified_update_former(receiver, m);
    if (!m->is_of_former) /* The message that people read follows at once. */
        receiver->last_wall_ms = wall_ms;
    if (m->moves_index != 0) {
        receiver->moves_index = m->moves_index;
        journal_add(effects, SEVERITY_INFO, EVENT_NOTICE, receiver->name, "was notified of moves");
    }
    if (!m->reminder)
        journal_told(m, effects);
}

void notifications_merge(struct notifications *notifications, const struct notified_receiver *other)
{
    struct notified_receiver *own = receiver_of(notifications, other->name);
    if (own == NULL)
        return;
    own->number = other->number > own->number ? other->number : own->number;
    struct batch batch = {notifications, own, RULES_MANY_RECEIVERS, 0};
    const char **keys = (const char **)resize(NULL, other->count, sizeof(*keys));
    for (uint32_t i = 0; i < other->count; i++)
        keys[i] = other->problems[i].object;
    batch_begin(&batch, keys, other->count);
    for (uint32_t i = 0; i < other->count; i++) {
        struct notified_problem *told = find_problem(own, other->problems[i].object);
        if (told == NULL || told->state != STATE_OK || !batch_add(&batch, told->object))
            continue;
        *told = other->problems[i];
        told->news_ms = 0; /* It is in the core time of the other history. */
    }
    batch_end(&batch);
}

static const Ephor__Receiver *find_receiver(const Ephor__Policy *policy, const char *name)
{
    for (size_t i = 0; i < policy->n_receivers; i++)
        if (strcmp(policy->receivers[i]->name, name) == 0)
            return policy->receivers[i];
    return NULL;
}

void notifications_rename_receiver(struct notifications *notifications, const char *name,
                                   const char *new_name)
{
    if (notifications_receiver(notifications, name) == NULL ||
        notifications_receiver(notifications, new_name) != NULL)
        return;
    struct notified_receiver *receiver = receiver_of(notifications, name);
    if (receiver->key_name[0] == '\0')
        text_copy(receiver->key_name, sizeof(receiver->key_name), name);
    text_copy(receiver->name, sizeof(receiver->name), new_name);
    notifications_index_told(notifications);
}

void notifications_add_receiver(struct notifications *notifications, const char *name,
                                uint64_t policy_index)
{
    uint32_t i = 0;
    while (i < notifications->receiver_count &&
           strcmp(notifications->receivers[i].key_name, name) != 0)
        i++;
    struct notified_receiver *receiver =
        i < notifications->receiver_count ? receiver_of(notifications, name) : NULL;
    if (receiver != NULL && receiver->key_name[0] == '\0')
        text_format(receiver->key_name, sizeof(receiver->key_name), "%llu %u",
                    (unsigned long long)policy_index, i);
}

void notifications_keep_moves(struct notifications *notifications, const Ephor__Policy *policy,
                              uint64_t policy_index)
{
    for (size_t i = 0; i < policy->n_receivers; i++) {
        struct notified_receiver *receiver =
            policy->receivers[i]->moves ? receiver_of(notifications, policy->receivers[i]->name)
                                        : NULL;
        if (receiver != NULL && receiver->moves_index == 0)
            receiver->moves_index = policy_index;
    }
}

void notifications_adopt(struct notifications *notifications, const Ephor__Policy *policy)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < notifications->receiver_count; i++) {
        const Ephor__Receiver *receiver = find_receiver(policy, notifications->receivers[i].name);
        if (receiver != NULL && !receiver->moves)
            notifications->receivers[i].moves_index = 0;
        if (receiver != NULL)
            notifications->receivers[kept++] = notifications->receivers[i];
        else
            close_receiver(&notifications->receivers[i]);
    }
    if (kept == notifications->receiver_count)
        return;
    notifications->receiver_count = kept;
    notifications_index_told(notifications);
}
