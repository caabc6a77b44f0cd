/* Adding a setting to policy_settings, with its value as the file would have it. */
#ifndef MACHINE_POLICY_VALUES_H
#define MACHINE_POLICY_VALUES_H

#include "orchestrator/machine/policy_settings.h"

struct buf *setting_begin(struct policy_settings *s, const char *name);
void setting_text(struct policy_settings *s, const char *name, const char *text);
void setting_duration(struct policy_settings *s, const char *name, int64_t ms);
void setting_number(struct policy_settings *s, const char *name, uint32_t number);
void setting_bool(struct policy_settings *s, const char *name, bool is_so);
void setting_array(struct policy_settings *s, const char *name, char *const *words, size_t count);
/* One more element of a list in brackets that begins at row_at. */
void setting_element(struct buf *out, size_t row_at, const char *name);
void setting_end_list(struct buf *out, size_t row_at);

#endif
