/* The file and each earlier policy are compared with the active one. A difference that the file
 * shares with an earlier policy, but not with the next one, undoes a change of the latter. */
#include "orchestrator/quorum/policy/undone_changes.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_diff.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_source.h"

#include <stdlib.h>
#include <string.h>

enum { LIST_MAX = 8192 }; /* Lists are compared in quadratic time; longer ones count as a whole. */
enum { ELEMENT_SIZE = 1024 };

/* A change has one difference for each key; see list_keys. */
struct difference {
    uint64_t key;
    bool is_removal;    /* of an object */
    bool is_in_earlier; /* The earlier policy that is being compared has it, too. */
    bool is_in_next;    /* So has the policy after that one. */
    bool is_undone;
};

struct differences {
    struct difference *all; /* sorted by their keys, once they are complete */
    size_t count, room, changes;
};

typedef void key_fn(void *data, uint64_t key);

/* ---------------------------------------------------------------- keys */

static uint64_t extend_key(uint64_t key, const char *text)
{
    return key * 31 + policy_digest_number(text == NULL ? "" : text);
}

static uint64_t key_of(const struct policy_change *change, const char *how, const char *value)
{
    uint64_t key = extend_key(extend_key(change->kind, change->object), change->setting);
    return extend_key(extend_key(key, how), value);
}

/* Returns the first element, or "" for the default. Returns NULL if the value is no list. */
static const char *open_list(const char *value)
{
    if (value == NULL)
        return "";
    bool is_list = (value[0] == '[' || value[0] == '(') && strlen(value) <= LIST_MAX;
    return is_list ? value + 1 : NULL;
}

/* Returns false at the end. */
static bool next_element(const char **list, char element[ELEMENT_SIZE])
{
    const char *begin = *list + strspn(*list, ", "), *end = begin;
    int depth = 0;
    for (bool is_quoted = false; *end != '\0'; end++) {
        if (is_quoted && *end == '\\' && end[1] != '\0')
            end++;
        else if (*end == '"')
            is_quoted = !is_quoted;
        else if (!is_quoted && depth == 0 && strchr(",])", *end) != NULL)
            break;
        else if (!is_quoted)
            depth += (strchr("[({", *end) != NULL) - (strchr("])}", *end) != NULL);
    }
    *list = end;
    while (end > begin && end[-1] == ' ')
        end--;
    text_format(element, ELEMENT_SIZE, "%.*s", (int)(end - begin), begin);
    return end > begin;
}

static bool has_element(const char *list, const char *wanted)
{
    char element[ELEMENT_SIZE];
    while (next_element(&list, element))
        if (strcmp(element, wanted) == 0)
            return true;
    return false;
}

/* An object that is missing on one side meets every change of it on the other. */
static void list_object_keys(const struct policy_change *change, bool is_of_file, key_fn *on_key,
                             void *data)
{
    const struct policy_change object = {.object = change->object};
    if (change->kind != POLICY_ADDED)
        on_key(data,
               key_of(&object, (change->kind == POLICY_REMOVED) == is_of_file ? "<" : ">", ""));
}

/* Lists meet only in their elements, so that a copy can be extended at once. A new order says
 * nothing about which order it is. */
static void list_keys(const struct policy_change *change, bool is_of_file, key_fn *on_key,
                      void *data)
{
    char element[ELEMENT_SIZE];
    if (change->object[0] == '\0' && change->setting != NULL &&
        strcmp(change->setting, "order") == 0)
        return;
    const char *old = open_list(change->old_value), *fresh = open_list(change->new_value);
    bool are_lists = old != NULL && fresh != NULL;
    list_object_keys(change, is_of_file, on_key, data);
    on_key(data, key_of(change, "=", are_lists ? change->new_value : ""));
    if (!are_lists)
        return;
    for (const char *list = old; next_element(&list, element);)
        if (!has_element(fresh, element))
            on_key(data, key_of(change, "-", element));
    for (const char *list = fresh; next_element(&list, element);)
        if (!has_element(old, element))
            on_key(data, key_of(change, "+", element));
}

/* ---------------------------------------------------------------- comparisons */

static int by_key(const void *a, const void *b)
{
    uint64_t left = ((const struct difference *)a)->key,
             right = ((const struct difference *)b)->key;
    return (left > right) - (left < right);
}

static struct difference *find_key(const struct differences *d, uint64_t key)
{
    return bsearch(&(struct difference){.key = key}, d->all, d->count, sizeof(*d->all), by_key);
}

static void add_key(void *data, uint64_t key)
{
    struct differences *d = data;
    if (d->count == d->room) {
        d->room = 2 * d->room + 16;
        struct difference *all = realloc(d->all, d->room * sizeof(*all));
        PRE(all != NULL);
        d->all = all;
    }
    d->all[d->count++] = (struct difference){.key = key};
}

static void on_change_of_file(void *data, const struct policy_change *change)
{
    struct differences *d = data;
    list_keys(change, true, add_key, d);
    if (change->kind == POLICY_REMOVED)
        d->all[d->count - 1].is_removal = true;
    d->changes++;
}

static void mark_key(void *data, uint64_t key)
{
    struct difference *shared = find_key(data, key);
    if (shared != NULL)
        shared->is_in_earlier = true;
}

static void on_change_of_earlier(void *data, const struct policy_change *change)
{
    list_keys(change, false, mark_key, data);
}

/* Returns true if the file undoes a change of the policy at this position. One whose predecessor is
 * no longer stored may have changed anything, and the very first one has added all objects. */
static bool compare_step(const struct machine *machine, int32_t position, enum undoable undoable,
                         struct differences *d)
{
    bool is_first = position == 0 && machine->history.count < HISTORY_MAX;
    const struct shared_bytes *earlier =
        position == 0 ? NULL : machine->history.policies[position - 1].shared;
    bool undoes = false;
    for (size_t i = 0; i < d->count; i++) {
        d->all[i].is_in_next = d->all[i].is_in_earlier;
        d->all[i].is_in_earlier = earlier == NULL && (d->all[i].is_removal || !is_first);
    }
    if (earlier != NULL) {
        const ProtobufCBinaryData active = machine_written_policy(machine),
                                  bytes = policy_sections(&earlier->bytes).proposed;
        policy_diff_bytes(&active, &bytes, on_change_of_earlier, d);
    }
    for (size_t i = 0; i < d->count && undoable != UNDO_ALL; i++)
        if (d->all[i].is_in_earlier && (!d->all[i].is_in_next || earlier == NULL) &&
            (undoable == UNDO_NOTHING || d->all[i].is_removal))
            undoes = d->all[i].is_undone = true;
    return undoes;
}

static void count_change(void *data, const struct policy_change *change)
{
    (void)change;
    ++*(size_t *)data;
}

/* Of several, this returns the newest. HISTORY_BYTES_MAX limits the work. */
static int32_t find_most_alike(const struct history *history, const ProtobufCBinaryData *file,
                               size_t changes)
{
    int32_t best = (int32_t)history->count - 1;
    for (int32_t i = best - 1; i >= 0 && history->policies[i].shared != NULL; i--) {
        const ProtobufCBinaryData bytes =
            policy_sections(&history->policies[i].shared->bytes).proposed;
        size_t count = 0;
        policy_diff_bytes(&bytes, file, count_change, &count);
        if (count < changes) {
            best = i;
            changes = count;
        }
    }
    return best;
}

/* ---------------------------------------------------------------- words */

struct words {
    const struct differences *differences;
    enum policy_change_kind kind; /* of the changes that are being listed */
    bool is_undone;               /* the current one */
    uint32_t listed, more;
    char *text;
};

static void test_key(void *data, uint64_t key)
{
    struct words *words = data;
    const struct difference *difference = find_key(words->differences, key);
    words->is_undone |= difference != NULL && difference->is_undone;
}

static void name_change(void *data, const struct policy_change *change)
{
    static const char *const verbs[] = {
        [POLICY_ADDED] = "bring back ", [POLICY_REMOVED] = "remove ", [POLICY_CHANGED] = "revert "};
    enum { ROOM = sizeof(", and 4294967295 more") };
    struct words *words = data;
    char name[UNDONE_TEXT_SIZE];
    size_t used = strlen(words->text);
    words->is_undone = false;
    if (change->kind == words->kind)
        list_keys(change, true, test_key, words);
    if (!words->is_undone)
        return;
    const char *separator = words->listed > 0 ? ", " : " and ";
    text_format(name, UNDONE_TEXT_SIZE - ROOM, "%s%s%s%s%s", used == 0 ? "" : separator,
                words->listed > 0 ? "" : verbs[change->kind], change->object,
                change->setting == NULL || change->object[0] == '\0' ? "" : ".",
                change->setting == NULL ? "" : change->setting);
    if (words->more > 0 || used + strlen(name) + ROOM > UNDONE_TEXT_SIZE) {
        words->more++;
        return;
    }
    text_copy(words->text + used, UNDONE_TEXT_SIZE - used, name);
    words->listed++;
}

static void describe(const ProtobufCBinaryData *active, const ProtobufCBinaryData *file,
                     const struct differences *d, char text[UNDONE_TEXT_SIZE])
{
    static const enum policy_change_kind kinds[] = {POLICY_REMOVED, POLICY_CHANGED, POLICY_ADDED};
    struct words words = {.differences = d, .text = text};
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
        words.kind = kinds[i];
        words.listed = 0;
        policy_diff_bytes(active, file, name_change, &words);
    }
    if (words.more > 0)
        text_format(text + strlen(text), UNDONE_TEXT_SIZE - strlen(text), ", and %u more",
                    words.more);
}

const struct past_policy *undone_changes_find(const struct machine *machine,
                                              const struct undone_search *search,
                                              char text[UNDONE_TEXT_SIZE])
{
    const struct history *history = &machine->history;
    const struct past_policy *newest = NULL;
    struct differences d = {.all = NULL};
    text[0] = '\0';
    if (history->count == 0)
        return NULL;
    const ProtobufCBinaryData active = machine_written_policy(machine);
    policy_diff_bytes(&active, search->file, on_change_of_file, &d);
    if (d.all == NULL)
        return NULL;
    qsort(d.all, d.count, sizeof(*d.all), by_key);
    int32_t alike = find_most_alike(history, search->file, d.changes);
    for (int32_t i = (int32_t)history->count - 1; i > search->base || i > alike; i--) {
        const struct past_policy *policy = &history->policies[i];
        enum undoable undoable =
            search->may_undo == NULL ? UNDO_NOTHING : search->may_undo(search->data, policy);
        if (compare_step(machine, i, undoable, &d) && newest == NULL)
            newest = policy;
    }
    if (newest != NULL)
        describe(&active, search->file, &d, text);
    free(d.all);
    return newest;
}
