/* The actor gets SSH keys and known_hosts again when they change on disk, so that a corrected file
 * works without a reload. Files that would lock it out of a node are held back. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/file_kinds.h"
#include "orchestrator/supervisor/file_stamp.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { RETRY_MS = 10000 }; /* as after any refused login: see actor/node.c */

static uint64_t stamp_of(const struct conf_local *local)
{
    uint64_t stamp = 0;
    for (uint32_t i = 0; i < local->ssh_count; i++) {
        const struct conf_ssh *ssh = &local->ssh[i];
        /* Hundreds of nodes may have the same files, from a template. */
        if (i == 0 || strcmp(ssh->key_path, ssh[-1].key_path) != 0) {
            char certificate[PATH_MAX];
            text_format(certificate, sizeof(certificate), "%s" SSH_CERTIFICATE_SUFFIX,
                        ssh->key_path);
            stamp = file_stamp_add(file_stamp_add(stamp, ssh->key_path), certificate);
        }
        if (i == 0 || strcmp(ssh->known_hosts_path, ssh[-1].known_hosts_path) != 0)
            stamp = file_stamp_add(stamp, ssh->known_hosts_path);
    }
    return stamp;
}

void key_watch_reset(struct supervisor *s)
{
    logins_cancel(s, LOGIN_FOR_KEYS);
    s->key_stamp = stamp_of(conf_local(s->conf));
    s->key_retry_ms = 0;
}

static void on_tested(struct supervisor *s, struct conf *none, const Ephor__PolicyApply *apply,
                      const char *refusal)
{
    (void)none;
    (void)apply;
    if (refusal[0] != '\0') {
        if (s->key_retry_ms == 0)
            log_error("secrets", "an SSH key or known_hosts has changed, but %s", refusal);
        if (s->last_reload_ok && !s->is_reload_open) { /* it must not hide a real reload */
            reload_note(s, false, refusal);
            s->has_key_noted = true;
        }
        s->key_retry_ms = now_mono_ms() + RETRY_MS;
        return;
    }
    if (s->has_key_noted)
        reload_note(s, true, "the changed SSH files work");
    s->key_retry_ms = 0;
    log_info("secrets", "an SSH key or known_hosts has changed and is read again");
    children_setup_role(s, EPHOR__ROLE__ACTOR);
}

void key_watch_compare(struct supervisor *s)
{
    uint64_t stamp = stamp_of(conf_local(s->conf));
    bool is_due = s->key_retry_ms != 0 && now_mono_ms() >= s->key_retry_ms &&
                  s->logins[LOGIN_FOR_KEYS].then == NULL;
    if (stamp == s->key_stamp && !is_due)
        return;
    s->key_stamp = stamp;
    logins_test(s, NULL, NULL, on_tested);
}
