/* Whose each process is: what the configuration says, else a user of its own if this machine has
 * one, such as ephor-status beside ephor. */
#include "orchestrator/config/config.h"

#include "orchestrator/base/text.h"

#include <pwd.h>
#include <string.h>

/* Of the user of all. The quorum process is that user, to whom the log belongs. */
static const char *const own_names[] = {
    [EPHOR__ROLE__CHECKER] = "checker",
    [EPHOR__ROLE__ACTOR] = "actor",
    [EPHOR__ROLE__STATUS] = "status",
    [EPHOR__ROLE__LAUNCHER] = "plugins",
};

bool conf_choose_user(const struct conf_local *local, Ephor__Role role, char user[CONF_USER_SIZE])
{
    const char *name = (unsigned)role < CONF_ROLES ? own_names[role] : NULL;
    int64_t number;
    if (role == EPHOR__ROLE__LAUNCHER && !local->has_user[role] &&
        local->has_user[EPHOR__ROLE__CHECKER]) {
        memcpy(user, local->users[EPHOR__ROLE__CHECKER], CONF_USER_SIZE);
        return true;
    }
    memcpy(user, local->users[role], CONF_USER_SIZE);
    if (name == NULL || local->has_user[role] || user[0] == '\0' ||
        text_parse_int(user, 0, INT64_MAX, &number))
        return true;
    char own[CONF_USER_SIZE];
    if (!text_format(own, sizeof(own), "%s-%s", user, name) || getpwnam(own) == NULL)
        return false;
    memcpy(user, own, sizeof(own));
    return true;
}

const char *conf_group_user(const struct conf_local *local, Ephor__Role role, const char *user)
{
    bool is_derived = role != EPHOR__ROLE__LAUNCHER && strcmp(user, local->users[role]) != 0;
    return is_derived ? local->users[role] : "";
}

bool conf_has_local_node(const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    for (size_t i = 0; i < policy->n_nodes; i++)
        if (policy->nodes[i]->transport == EPHOR__TRANSPORT__LOCAL)
            return true;
    return false;
}
