/* The processes get the tokens again when their file, the shared or the revoked ones change. A
 * reload would also apply the configuration file, which may be unfinished or outdated. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/text.h"
#include "orchestrator/machine/access/revocations.h"
#include "orchestrator/machine/access/token_lists.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/supervisor/file_stamp.h"

#include <limits.h>

void token_watch_reset(struct supervisor *s)
{
    const struct conf_local *local = conf_local(s->conf);
    char revoked[PATH_MAX], shared[PATH_MAX];
    text_format(revoked, sizeof(revoked), "%s/" REVOCATIONS_FILE, local->state_dir);
    text_format(shared, sizeof(shared), "%s/" SHARED_TOKENS_FILE, local->state_dir);
    s->token_stamp =
        file_stamp_add(file_stamp_add(file_stamp_add(0, local->tokens_path), revoked), shared);
}

void token_watch_compare(struct supervisor *s)
{
    uint64_t before = s->token_stamp;
    size_t total = 0;
    token_watch_reset(s);
    if (s->token_stamp == before || s->is_stopping)
        return;
    Ephor__HttpAccess *http = secrets_read_tokens(conf_local(s->conf), &total);
    callers_take_tokens(&s->callers, http);
    for (uint32_t i = 0; i < s->child_count; i++)
        if (s->children[i].role == EPHOR__ROLE__STATUS ||
            s->children[i].role == EPHOR__ROLE__QUORUM)
            link_send(s->children[i].control, MESSAGE_OF(TOKENS, tokens, http), -1);
    secrets_free_http(http);
}
