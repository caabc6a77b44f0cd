/* actions/scripts/copy.sh and script.sh are the other ends. */
#include "orchestrator/ctl/setup/node_program.h"

#include "actions/channel.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/dialogue.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/machine/policy/policy_replication.h"

#include <stdlib.h>
#include <sys/utsname.h>
#include <unistd.h>

#define PORTABLE "ephor-node-portable"

/* In a build folder the file is next to ephorctl. */
static const char *find_file(char path[PATH_MAX])
{
    char self[PATH_MAX];
    if (realpath("/proc/self/exe", self) != NULL &&
        access(system_sibling(path, self, PORTABLE), F_OK) == 0)
        return path;
    return EPHOR_LIBEXECDIR "/" PORTABLE;
}

bool node_program_copy(const struct ctl *ctl, const struct login_session *session, bool asks)
{
    static const char question[] =
        "Copy ephor-node there? It is optional, and faster and cheaper than the shell.";
    char path[PATH_MAX];
    struct dialogue dialogue = {.session = session};
    dialogue_begin(&dialogue, channel_copy_program, NULL);
    bool is_possible = dialogue_wanted(&dialogue) != NULL;
    bool is_wanted = !asks || (is_possible && ask_yes(ctl, question));
    if (is_possible && is_wanted)
        dialogue_send_file(&dialogue, find_file(path));
    return dialogue_end(&dialogue, is_wanted ? "ephor-node was not copied" : NULL) || !is_wanted;
}

void node_program_suggest(const struct login_session *session)
{
    struct dialogue dialogue = {.session = session, .hides_notes = true};
    dialogue_begin(&dialogue, channel_copy_program, NULL);
    const char *wanted = dialogue_wanted(&dialogue);
    struct utsname own;
    /* A node without a copy asks for one with the name of its architecture. */
    if (wanted != NULL && uname(&own) == 0 && strcmp(wanted, own.machine) == 0)
        printf("%s: addresses need far less processor time with ephor-node; to copy it there: "
               "ephorctl node add %s --copy-ephor-node\n",
               session->node, session->node);
    dialogue_end(&dialogue, NULL);
}

bool node_program_copy_script(const struct ctl *ctl, const struct login_session *session,
                              const char *path)
{
    char request[CHANNEL_LINE_MAX];
    struct dialogue dialogue = {.session = session};
    text_format(request, sizeof(request), "%s %s", ctl->forces ? "force" : "keep", path);
    dialogue_begin(&dialogue, channel_script_program, request);
    const char *wanted = dialogue_wanted(&dialogue);
    for (const struct channel_script *s = channel_scripts; wanted != NULL && s->name != NULL; s++) {
        if (strcmp(s->name, wanted) == 0) {
            dialogue_send(&dialogue, s->text, strlen(s->text));
            break;
        }
    }
    return dialogue_end(&dialogue, "the script was not copied");
}

bool node_program_update_scripts(const struct ctl *ctl, const struct login_session *session,
                                 const Ephor__Policy *policy)
{
    bool is_done = true;
    for (size_t i = 0; i < policy->n_members; i++) {
        const Ephor__Member *member = policy->members[i];
        const Ephor__Action *promote = policy->services[member->service]->promote;
        if (promote == NULL || policy_replication_of(policy, member->service) == NULL ||
            strcmp(policy->nodes[member->node]->name, session->node) != 0)
            continue;
        /* A wrapper such as sudo may precede the script. */
        for (size_t word = 0; word < promote->n_argv; word++)
            is_done &= node_program_copy_script(ctl, session, promote->argv[word]);
    }
    return is_done;
}
