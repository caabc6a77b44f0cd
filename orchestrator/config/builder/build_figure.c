/* What nodes are asked about themselves: "disk", "/", "/var". The program there knows these words
 * (actions/scripts/check.sh), and so does the file of a gate. */
#include "orchestrator/config/builder/build.h"

#include "checks/params.h"

#include <string.h>

void conf_build_figure(struct arena *arena, const struct conf_scope *scope, Ephor__Check *check)
{
    const char *type = conf_setting_text(scope, "type");
    const struct conf_value *words = strcmp(type, "disk") == 0   ? conf_setting(scope, "disks")
                                     : strcmp(type, "host") == 0 ? conf_setting(scope, "exclude")
                                                                 : NULL;
    bool is_process = strcmp(type, "process") == 0;
    check->timeout_state = EPHOR__STATE__STATE_CRITICAL; /* a disk that hangs is no disk */
    check->argv = conf_arena_take(arena, (3 + (words == NULL ? 0 : words->count)) * sizeof(char *));
    check->argv[check->n_argv++] = conf_borrow(type);
    CONF_EACH_TEXT(word, words)
    check->argv[check->n_argv++] = conf_borrow(word->text);
    if (is_process || strcmp(type, "file") == 0)
        check->argv[check->n_argv++] = conf_borrow(conf_setting_text(scope, type));
    bool has_arguments = check_param(check, "arguments")[0] != '\0';
    if (has_arguments)
        check->argv[check->n_argv++] = conf_borrow("arguments");
    if (is_process && check->n_params == has_arguments)
        check->params[check->n_params++] = conf_borrow("critical=1:");
}
