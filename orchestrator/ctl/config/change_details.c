#include "orchestrator/ctl/config/change_details.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/machine/policy/guessed_settings.h"
#include "orchestrator/machine/policy/policy_source.h"

#include <string.h>

struct details {
    json_t *changes;
    json_t *objects; /* It has the same changes by object and setting. */
};

json_t *change_to_json(const struct policy_change *change)
{
    static const char *const kinds[] = {"added", "removed", "changed"};
    json_t *json = json_pack("{s:s, s:s}", "change", kinds[change->kind], "object", change->object);
    if (change->setting != NULL) {
        json_object_set_new(json, "setting", json_string(change->setting));
        json_object_set_new(json, "old", json_string(change->old_value));
        json_object_set_new(json, "new", json_string(change->new_value));
    }
    return json;
}

static json_t *index_settings(const json_t *changes)
{
    json_t *objects = json_object();
    for (size_t i = 0; i < json_array_size(changes); i++) {
        json_t *change = json_array_get(changes, i);
        const char *object = json_text(change, "object"), *setting = json_text(change, "setting");
        if (setting[0] == '\0')
            continue;
        if (json_object_get(objects, object) == NULL)
            json_object_set_new(objects, object, json_object());
        json_object_set(json_object_get(objects, object), setting, change);
    }
    return objects;
}

static void on_expanded_change(void *data, const struct policy_change *change)
{
    const struct details *details = data;
    const json_t *settings = json_object_get(details->objects, change->object);
    char selected[SOURCE_PATH_SIZE];
    if (settings == NULL || change->setting == NULL)
        return;
    json_t *written = json_object_get(settings, change->setting),
           *expanded = change_to_json(change);
    text_format(selected, sizeof(selected), "selected_%s", change->setting);
    if (written != NULL)
        json_object_update_missing(written, expanded);
    else if (json_object_get(settings, selected) != NULL)
        json_array_append(details->changes, expanded);
    json_decref(expanded);
}

static void count_target(json_t *change, const char *id)
{
    json_int_t count = json_integer_value(json_object_get(change, "count"));
    if (count == 0 || strcmp(id, json_text(change, "example")) < 0)
        json_object_set_new(change, "example", json_string(id));
    json_object_set_new(change, "count", json_integer(count + 1));
}

/* Only settings that may contain macros can differ between the targets of a check. */
static void compare_target(json_t *settings, const Ephor__Check *old, const Ephor__Check *fresh)
{
    struct buf before = {.size_max = SOURCE_MAX}, after = before;
    guess_words(&before, old);
    guess_words(&after, fresh);
    bool differs = strcmp(buf_string(&before), buf_string(&after)) != 0;
    for (void *at = json_object_iter(settings); differs && at != NULL;
         at = json_object_iter_next(settings, at)) {
        char name[SOURCE_PATH_SIZE + 2];
        text_format(name, sizeof(name), "\t%s=", json_object_iter_key(at));
        if (strstr(buf_string(&before), name) != NULL || strstr(buf_string(&after), name) != NULL)
            count_target(json_object_iter_value(at), fresh->id);
    }
    buf_close(&before);
    buf_close(&after);
}

static json_t *find_changed_settings(const json_t *objects, const Ephor__Check *check)
{
    char object[SOURCE_PATH_SIZE];
    text_format(object, sizeof(object), "checks.%s", check->name);
    return check->implied ? NULL : json_object_get(objects, object);
}

static void add_examples(const json_t *objects, const Ephor__Policy *old,
                         const Ephor__Policy *fresh)
{
    json_t *numbers = json_object();
    for (size_t i = 0; i < old->n_checks; i++)
        if (find_changed_settings(objects, old->checks[i]) != NULL)
            json_object_set_new(numbers, old->checks[i]->id, json_integer((json_int_t)i));
    for (size_t i = 0; i < fresh->n_checks; i++) {
        const json_t *number = json_object_get(numbers, fresh->checks[i]->id);
        if (number != NULL)
            compare_target(find_changed_settings(objects, fresh->checks[i]),
                           old->checks[json_integer_value(number)], fresh->checks[i]);
    }
    json_decref(numbers);
}

void changes_add_details(json_t *changes, const Ephor__Policy *old, const Ephor__Policy *fresh)
{
    struct details details = {changes, index_settings(changes)};
    Ephor__Policy expansion = *old;
    expansion.source.len = 0;
    if (json_object_size(details.objects) > 0) {
        policy_diff(&expansion, fresh, on_expanded_change, &details);
        add_examples(details.objects, old, fresh);
    }
    json_decref(details.objects);
}
