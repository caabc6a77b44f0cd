#include "orchestrator/quorum/policy/file_sharing.h"

#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"

#include <string.h>

static bool is_same_text(const Ephor__StoredFiles *one, const Ephor__StoredFiles *other)
{
    return one->compressed.len == other->compressed.len &&
           memcmp(one->compressed.data, other->compressed.data, one->compressed.len) == 0;
}

void file_sharing_on_offer(struct quorum *q, const Ephor__PolicyOffer *offer)
{
    struct file_sharing *sharing = &q->file_sharing;
    Ephor__StoredFiles files = EPHOR__STORED_FILES__INIT;
    if (offer->files.len == 0 || offer->files.len > STORED_FILES_MAX)
        return;
    files.digest = offer->digest;
    files.compressed = offer->files;
    sharing->is_edited |= offer->overwrite || cluster_is_alone(q) ||
                          (sharing->own != NULL && !is_same_text(sharing->own, &files));
    file_sharing_close(sharing);
    sharing->own = message_copy(&files);
    file_sharing_work(q);
}

void file_sharing_work(struct quorum *q)
{
    struct file_sharing *sharing = &q->file_sharing;
    const struct machine *machine = &q->machine;
    if (sharing->own == NULL || sharing->is_proposed || q->leader == 0 || machine->core == NULL ||
        machine->core->rules < RULES_FILES || q->catch_up.leader_until_ms != 0 ||
        !digest_matches(sharing->own->digest, machine->policy_digest))
        return;
    const Ephor__StoredFiles *stored = stored_files_find(&machine->files, machine->policy_digest);
    bool is_due = stored == NULL || (sharing->is_edited && !is_same_text(stored, sharing->own));
    Ephor__StoredFiles files = *sharing->own;
    files.digest = q->machine.policy_digest;
    sharing->is_edited = false;
    if (is_due)
        proposals_add_state(q, PROPOSAL_FORWARDED, FACT_OF(STORED_FILES, stored_files, &files),
                            &sharing->is_proposed);
}

void file_sharing_close(struct file_sharing *sharing)
{
    ephor__stored_files__free_unpacked(sharing->own, NULL);
    sharing->own = NULL;
}
