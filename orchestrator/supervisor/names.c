/* Each kind of process stores the addresses of its host names in a directory of its own, so that a
 * compromised one cannot redirect the others. The supervisor opens these directories, and sums up
 * what the processes report about the resolver. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/sys/process/own_dir.h"
#include "orchestrator/sys/process/privileges.h"
#include "orchestrator/sys/process/process.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

int names_open_dir(const struct child *child)
{
    const struct supervisor *s = child->supervisor;
    const char *user = s->users[child->role];
    char path[PATH_MAX];
    struct errbuf e;
    uid_t uid;
    gid_t gid;
    text_format(path, sizeof(path), "%s/names-%s", conf_local(s->conf)->state_dir,
                process_role_name(child->role));
    int fd = own_dir_open(path, 0700, &e);
    if (fd < 0) {
        log_warning("names", "%s", e.text);
        return -1;
    }
    if (geteuid() == 0 && user[0] != '\0' && privileges_find_user(user, &uid, &gid, &e) == ERR_OK)
        own_dir_give(fd, uid, gid); /* The process reports it if it cannot write there. */
    return fd;
}

/* A restart must not end the problem, so the resolver is only well once all processes say so. */
void names_report(struct supervisor *s)
{
    Ephor__ResolverState worst = EPHOR__RESOLVER_STATE__INIT;
    bool have_all_reported = true;
    for (struct child *child = s->children; child < s->children + s->child_count; child++) {
        have_all_reported &= child->knows_resolver;
        if (child->resolver > worst.state) {
            worst.state = child->resolver;
            worst.name = child->unresolved;
        }
    }
    if (have_all_reported || worst.state == EPHOR__STATE__STATE_CRITICAL)
        children_report(s, EPHOR__ROLE__QUORUM, MESSAGE_OF(RESOLVER_STATE, resolver_state, &worst),
                        -1);
}

void names_on_state(struct child *child, const Ephor__ResolverState *state)
{
    char name[sizeof(child->unresolved)];
    if (state == NULL || (unsigned)state->state > EPHOR__STATE__STATE_CRITICAL)
        return;
    text_sanitize(name, sizeof(name), state->name, strlen(state->name));
    if (child->knows_resolver && child->resolver == state->state &&
        strcmp(child->unresolved, name) == 0)
        return;
    if (state->state > child->resolver)
        log_warning("names", "the %s process cannot resolve '%s'; known addresses stay in use",
                    process_role_name(child->role), name);
    child->knows_resolver = true;
    child->resolver = state->state;
    text_copy(child->unresolved, sizeof(child->unresolved), name);
    names_report(child->supervisor);
}
