#include "orchestrator/ctl/config/named_files.h"

#include "orchestrator/config/builder/build.h"

#include <string.h>
#include <sys/stat.h>

/* Plugins are named among arguments, so any text with a slash may be a path. */
static bool may_be_path(const struct conf_value *value, const char *setting)
{
    return value->kind == CONF_STRING && value->file != NULL &&
           (strchr(value->text, '/') != NULL || strstr(setting, "secret") != NULL ||
            strstr(setting, "key") != NULL || strstr(setting, "file") != NULL ||
            strstr(setting, "tls_") != NULL || strcmp(setting, "known_hosts") == 0 ||
            strcmp(setting, "command") == 0);
}

static void collect(struct arena *arena, const struct conf_value *value, const char *setting,
                    json_t *found)
{
    struct stat status;
    setting = value->name != NULL ? value->name : setting;
    const char *path = may_be_path(value, setting) ? conf_value_absolute(arena, value) : NULL;
    if (path != NULL && stat(path, &status) == 0 && S_ISREG(status.st_mode))
        json_object_set_new(found, path, json_string(setting));
    for (const struct conf_value *child = value->first; child != NULL; child = child->next)
        collect(arena, child, setting, found);
}

json_t *named_files_list(const struct conf *conf)
{
    struct arena arena = {.blocks = NULL};
    json_t *found = json_object();
    for (const struct conf_value *top = conf->doc.root->first; top != NULL; top = top->next)
        if (strcmp(top->name, "http") != 0)
            collect(&arena, top, "", found);
    arena_close(&arena);
    return found;
}
