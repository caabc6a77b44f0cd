#include "orchestrator/machine/policy_values.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"

#include <string.h>

void policy_settings_init(struct policy_settings *settings)
{
    settings->count = 0;
    buf_init(&settings->text, POLICY_SETTINGS_SIZE_MAX);
}

void policy_settings_close(struct policy_settings *settings)
{
    buf_close(&settings->text);
}

const char *policy_settings_find(const struct policy_settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->count; i++)
        if (strcmp(settings->rows[i].name, name) == 0)
            return buf_string(&settings->text) + settings->rows[i].at;
    return NULL;
}

struct buf *setting_begin(struct policy_settings *s, const char *name)
{
    PRE(s->count < POLICY_SETTINGS_MAX);
    if (s->count > 0)
        buf_append(&s->text, "", 1);
    text_copy(s->rows[s->count].name, POLICY_SETTING_NAME_SIZE, name);
    s->rows[s->count++].at = s->text.size;
    return &s->text;
}

void setting_text(struct policy_settings *s, const char *name, const char *text)
{
    buf_quote(setting_begin(s, name), text);
}

void setting_duration(struct policy_settings *s, const char *name, int64_t ms)
{
    char text[32];
    setting_text(s, name, text_from_duration(text, sizeof(text), ms));
}

void setting_number(struct policy_settings *s, const char *name, uint32_t number)
{
    buf_format(setting_begin(s, name), "%u", number);
}

void setting_bool(struct policy_settings *s, const char *name, bool is_so)
{
    buf_text(setting_begin(s, name), is_so ? "true" : "false");
}

void setting_array(struct policy_settings *s, const char *name, char *const *words, size_t count)
{
    struct buf *out = setting_begin(s, name);
    for (size_t i = 0; i < count; i++) {
        buf_text(out, i == 0 ? "[ " : ", ");
        buf_quote(out, words[i]);
    }
    buf_text(out, count == 0 ? "[]" : " ]");
}

void setting_element(struct buf *out, size_t row_at, const char *name)
{
    buf_text(out, out->size == row_at ? "[ " : ", ");
    buf_quote(out, name);
}

void setting_end_list(struct buf *out, size_t row_at)
{
    buf_text(out, out->size == row_at ? "[]" : " ]");
}
