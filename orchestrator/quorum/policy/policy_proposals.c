#include "orchestrator/quorum/policy/policy_proposals.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_diff.h"
#include "orchestrator/machine/policy/policy_fields.h"
#include "orchestrator/machine/policy/policy_forms.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/policy/policy_source.h"
#include "orchestrator/machine/policy/policy_walk.h"
#include "orchestrator/machine/retired_nodes.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/proto/message_copy.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/policy/new_features.h"
#include "orchestrator/quorum/policy/undone_changes.h"
#include "orchestrator/quorum/quorum.h"

#include <string.h>

#define ROLLBACK_PREFIX "back to " /* of its changes in the history */

/* ---------------------------------------------------------------- answers */

static void reply(struct quorum *q, bool is_rollback, uint64_t sequence, bool is_accepted,
                  const char *text)
{
    Ephor__PolicyReply answer = EPHOR__POLICY_REPLY__INIT;
    answer.accepted = is_accepted;
    answer.text = (char *)(uintptr_t)text;
    answer.index = machine_policy_number(&q->machine);
    answer.sequence = sequence;
    Ephor__Message *m = MESSAGE_OF(POLICY_REPLY, policy_reply, &answer);
    if (is_rollback)
        link_send(q->status.link, m, -1);
    else /* with the policy in force: if that is the file's, one copy does for all */
        process_send(q->process, m, machine_policy_fd(&q->machine));
}

static void forget_proposed(struct policy_proposals *offers)
{
    shared_bytes_drop(offers->proposed);
    offers->proposed = NULL;
}

static void drop(struct policy_proposals *offers)
{
    ephor__policy_offer__free_unpacked(offers->waiting, NULL);
    shared_bytes_drop(offers->policy);
    offers->waiting = NULL;
    offers->policy = NULL;
    offers->is_kept = false;
}

static void on_applied(struct quorum *q, int err, uint64_t index)
{
    struct policy_proposals *offers = &q->offers;
    (void)index;
    offers->is_under_way = false;
    forget_proposed(offers);
    if (err == ERR_OK && offers->is_kept)
        drop(offers);
    if (err == ERR_OK) /* effects are still those of this entry: proposals end right behind it */
        reply(q, offers->is_rollback, offers->sequence, q->effects->is_accepted, q->effects->reply);
    else
        reply(q, offers->is_rollback, offers->sequence, false,
              err == ERR_REFUSED && offers->refusal[0] != '\0' ? offers->refusal : err_text(err));
    policy_proposals_propose(q);
}

/* ---------------------------------------------------------------- proposing */

enum testers { TESTERS_NONE, TESTERS_OTHERS, TESTERS_ALL }; /* of changed logins */

static void on_logins_tested(struct quorum *q, const char *refusal);

static void add_proposal(struct quorum *q, const Ephor__PolicyAdopted *adopted,
                         Ephor__PolicyPatch *patch, proposal_then *then)
{
    char author[TEXT_SIZE];
    Ephor__PolicyAdopted proposed = *adopted;
    text_format(author, sizeof(author), "%s on %s", adopted->author, q->controller_name);
    proposed.author = author;
    proposed.patch = patch;
    if (q->machine.core == NULL && core_rules_max >= RULES_NAMED)
        proposed.rules = core_rules_max;
    if (patch != NULL)
        proposed.policy = (ProtobufCBinaryData){.data = NULL};
    q->offers.is_under_way = true;
    q->offers.refusal[0] = '\0';
    proposals_add(q, PROPOSAL_FORWARDED, FACT_OF(POLICY, policy, &proposed), NULL, 0, then);
}

static bool judge(const struct quorum *q, const Ephor__PolicyAdopted *adopted, bool is_trial,
                  Ephor__PolicyPatch **patch, char refusal[LINE_SIZE])
{
    const struct core *core = q->machine.core;
    bool is_large = adopted->policy.len > POLICY_PLAIN_MAX;
    if (core == NULL && !is_trial && !is_large)
        return true; /* The supervisor has validated it, and there is no state that it could harm.
                      */
    const char *feature = core != NULL ? new_features_find(&adopted->policy, core->rules) : NULL;
    if (feature != NULL) {
        text_format(refusal, LINE_SIZE, "%s can be applied once all controllers have this version",
                    feature);
        return false;
    }
    return machine_may_adopt(&q->machine, adopted, is_trial ? NULL : patch, refusal);
}

/* Proposes the policy, or replies why not. It replaces the active one unless it names another. */
static void propose(struct quorum *q, Ephor__PolicyAdopted *adopted, bool is_trial,
                    enum testers testers)
{
    struct policy_proposals *offers = &q->offers;
    char refusal[LINE_SIZE] = "";
    Ephor__PolicyPatch *patch = NULL;
    if (adopted->replaces[0] == '\0')
        adopted->replaces = q->machine.policy_digest;
    bool may_adopt = judge(q, adopted, is_trial, &patch, refusal);
    if (may_adopt && testers != TESTERS_NONE &&
        login_tests_start(q, &adopted->policy, testers == TESTERS_ALL, on_logins_tested)) {
        offers->tested = message_copy(adopted);
        offers->is_trial = is_trial;
        offers->is_under_way = true;
    } else if (!may_adopt || is_trial) {
        reply(q, offers->is_rollback, offers->sequence, may_adopt,
              may_adopt ? "it would be adopted" : refusal);
    } else {
        add_proposal(q, adopted, patch, on_applied);
    }
    ephor__policy_patch__free_unpacked(patch, NULL);
}

static void on_logins_tested(struct quorum *q, const char *refusal)
{
    struct policy_proposals *offers = &q->offers;
    Ephor__PolicyAdopted *adopted = offers->tested;
    offers->tested = NULL;
    offers->is_under_way = false;
    if (refusal[0] != '\0')
        reply(q, offers->is_rollback, offers->sequence, false, refusal);
    else
        propose(q, adopted, offers->is_trial, TESTERS_NONE);
    ephor__policy_adopted__free_unpacked(adopted, NULL);
    if (!offers->is_under_way)
        forget_proposed(offers);
    policy_proposals_propose(q);
}

static void report_changes(const struct quorum *q, const ProtobufCBinaryData *bytes,
                           char line[LINE_SIZE])
{
    const ProtobufCBinaryData active = machine_policy_bytes(&q->machine);
    policy_diff_line(&active, bytes, line);
}

/* Controllers with earlier rules would take a policy with a source for another one than their file.
 */
static bool takes_sources(const struct quorum *q)
{
    return q->machine.core == NULL || q->machine.core->rules >= RULES_SOURCE ||
           q->machine.source.len > 0;
}

static void propose_file(struct quorum *q, Ephor__PolicyOffer *offer)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    char changes[LINE_SIZE];
    adopted.policy = q->offers.policy->bytes;
    adopted.digest = offer->digest;
    if (!takes_sources(q)) {
        adopted.policy = policy_sections(&adopted.policy).expansion;
        adopted.digest = (char *)(uintptr_t)digest_of_expansion(offer->digest);
    }
    report_changes(q, &adopted.policy, changes);
    adopted.author = offer->author;
    adopted.replaces = offer->replaces;
    adopted.changes = changes;
    q->offers.is_rollback = false;
    q->offers.sequence = offer->sequence;
    forget_proposed(&q->offers);
    q->offers.proposed = shared_bytes_keep(q->offers.policy);
    propose(q, &adopted, offer->trial,
            !offer->asked || offer->force ? TESTERS_NONE
            : offer->is_tested            ? TESTERS_OTHERS
                                          : TESTERS_ALL);
    if (!q->offers.is_under_way)
        forget_proposed(&q->offers);
}

struct shared_bytes *policy_proposals_share(const struct quorum *q,
                                            const ProtobufCBinaryData *policy)
{
    struct shared_bytes *own = q->offers.proposed;
    bool is_own = own != NULL && own->bytes.len == policy->len &&
                  memcmp(own->bytes.data, policy->data, policy->len) == 0;
    struct shared_bytes *shared = is_own ? shared_bytes_keep(own) : shared_bytes_new(policy);
    PRE(shared != NULL);
    return shared;
}

/* ---------------------------------------------------------------- what the file says */

/* Among several, starting a controller changes nothing for all: only an empty cluster takes the
 * file of whoever leads first, and otherwise somebody has to ask for it. */
static bool is_only_a_start(const struct quorum *q, const Ephor__PolicyOffer *offer)
{
    return !offer->asked && q->machine.core != NULL && !cluster_is_alone(q);
}

/* A witness has no policy, and who joins has none yet: neither waits for one. */
static const char *stands_without(const struct quorum *q)
{
    if (engine_members(q->engine)->n_members == 0)
        return "waiting to join the cluster; it will receive the policy with the log";
    return cluster_is_witness(q) ? "a witness votes, and runs no policy" : NULL;
}

/* A file that was forgotten here must not take all controllers back; only who was shown the
 * difference (PolicyApply) may want that. */
static bool is_of_old(const struct quorum *q, const Ephor__PolicyOffer *offer,
                      char text[ERR_TEXT_SIZE])
{
    const struct history *history = &q->machine.history;
    const struct past_policy *past = history_replaced(history, offer->digest);
    char changes[UNDONE_TEXT_SIZE];
    if (past == NULL || offer->sequence != 0)
        return false;
    const struct undone_search search = {.file = &q->offers.policy->bytes,
                                         .base = (int32_t)(past - history->policies)};
    bool has_names = undone_changes_find(&q->machine, &search, changes) != NULL;
    text_format(
        text, ERR_TEXT_SIZE,
        "the file contains policy %llu, which was replaced%s%s: update the file with 'ephorctl "
        "config pull', or return to it with 'ephorctl config "
        "rollback %llu'",
        (unsigned long long)past->index, has_names ? ", and would " : "", changes,
        (unsigned long long)past->index);
    return true;
}

/* The author ends as add_proposal writes it. */
static const char *controller_of(const struct past_policy *policy)
{
    const char *space = strrchr(policy->author, ' ');
    return space == NULL ? "" : space + 1;
}

struct offered_file {
    const struct quorum *quorum;
    const char *digest;
};

/* A change may be undone by the file of the controller on which it was applied, and by a copy of
 * that file. A controller without a base may be a new one that has the name of its predecessor.
 * A rollback comes from no file, so that of its controller may still lack what it has restored.
 * Once the file has had the restored policy, it may return to the one that was taken back. */
static enum undoable may_undo(const void *data, const struct past_policy *policy)
{
    const struct offered_file *file = data;
    const struct quorum *q = file->quorum;
    bool is_own = strcmp(controller_of(policy), q->controller_name) == 0;
    bool is_rollback = text_starts_with(policy->changes, ROLLBACK_PREFIX);
    if ((is_own && cluster_is_alone(q)) ||
        (is_rollback && policy - q->machine.history.policies <= file_base_find(q)) ||
        file_survey_agrees(q, controller_of(policy), file->digest))
        return UNDO_ALL;
    if (!is_own || file_base_find(q) == NONE)
        return UNDO_NOTHING;
    return is_rollback ? UNDO_ALL_BUT_ADDITIONS : UNDO_ALL;
}

static bool undoes_changes(const struct quorum *q, const Ephor__PolicyOffer *offer,
                           char text[ERR_TEXT_SIZE])
{
    const struct offered_file file = {q, offer->digest};
    const struct undone_search search = {&q->offers.policy->bytes, file_base_find(q), may_undo,
                                         &file};
    char changes[UNDONE_TEXT_SIZE];
    /* An offer that was compared with another policy is refused for that reason. */
    bool is_stale =
        offer->replaces[0] != '\0' && strcmp(offer->replaces, q->machine.policy_digest) != 0;
    const struct past_policy *undone =
        offer->overwrite || is_stale ? NULL : undone_changes_find(&q->machine, &search, changes);
    if (undone == NULL)
        return false;
    if (undone - q->machine.history.policies <= search.base)
        text_format(text, ERR_TEXT_SIZE,
                    "the file would %s: it looks like a backup from before policy %llu (by %s); if "
                    "it is one, run 'ephorctl config pull'; if you mean "
                    "this edit, run 'ephorctl config apply --overwrite'",
                    changes, (unsigned long long)undone->index, undone->author);
    else
        text_format(
            text, ERR_TEXT_SIZE,
            "the file would %s: it is older than policy %llu (by %s); run 'ephorctl config pull', "
            "and repeat your edit; to undo these changes "
            "on purpose, run 'ephorctl config apply --overwrite'",
            changes, (unsigned long long)undone->index, undone->author);
    return true;
}

/* The first reload after an upgrade adds the source to the active policy. A start does not. */
static bool is_in_force(const struct quorum *q, const Ephor__PolicyOffer *offer)
{
    const char *active = q->machine.policy_digest;
    return q->machine.core != NULL &&
           (offer->asked && takes_sources(q) ? strcmp(offer->digest, active) == 0
                                             : digest_matches(offer->digest, active));
}

/* An earlier release has applied this very file. */
static bool is_in_force_as_released(const struct quorum *q, const Ephor__PolicyOffer *offer)
{
    char digest[DIGEST_SIZE];
    if (offer->asked || q->machine.core == NULL)
        return false;
    policy_digest_in_form(&q->offers.policy->bytes, POLICY_FORM_0_4, digest);
    return digest_matches(digest, q->machine.policy_digest);
}

static void forget_unmarked(struct policy_proposals *offers)
{
    shared_bytes_drop(offers->unmarked.policy);
    offers->unmarked.policy = NULL;
}

static void keep_unmarked(struct quorum *q, const Ephor__PolicyOffer *offer)
{
    struct unmarked_file *file = &q->offers.unmarked;
    file->policy = shared_bytes_keep(q->offers.policy);
    text_copy(file->digest, sizeof(file->digest), offer->digest);
    text_copy(file->applied_digest, sizeof(file->applied_digest), q->machine.policy_digest);
    file_base_set_digest(q, q->machine.policy_digest);
}

/* A start succeeds with the active policy. */
static void refuse_older_file(struct quorum *q, const Ephor__PolicyOffer *offer, const char *text)
{
    if (!offer->asked)
        log_warning("config", "the active policy stays: %s", text);
    reply(q, false, offer->sequence, !offer->asked, text);
}

/* True: it was proposed or answered. False: it has to wait. Where there is no policy yet, the
 * newest file waits for a leader: it has taken the place of the one with which this controller
 * began. A follower waits until it has received a policy, or its file would replace an unseen one.
 */
static bool settle(struct quorum *q, Ephor__PolicyOffer *offer)
{
    char text[ERR_TEXT_SIZE];
    bool is_asked = offer->asked;
    if (file_survey_is_pending(q))
        return false;
    if (!is_asked && q->machine.core != NULL && q->catch_up.leader_until_ms != 0)
        return false; /* The active policy may be yet to come. */
    if (stands_without(q) != NULL) {
        reply(q, false, offer->sequence, true, stands_without(q));
    } else if (is_in_force(q, offer)) {
        reply(q, false, offer->sequence, true, "unchanged");
    } else if (is_in_force_as_released(q, offer)) {
        keep_unmarked(q, offer);
        reply(q, false, offer->sequence, true, "unchanged");
    } else if (is_of_old(q, offer, text)) {
        refuse_older_file(q, offer, text);
    } else if (undoes_changes(q, offer, text)) {
        if (is_asked && file_survey_begin(q))
            return false;
        refuse_older_file(q, offer, text);
    } else if (is_only_a_start(q, offer)) {
        log_warning("config", "this controller's file differs from the active policy, which the "
                              "cluster keeps; 'ephorctl config diff' shows the differences");
        reply(q, false, 0, true, "the policy of the cluster stays active; this file differs");
    } else if (q->is_leading || (is_asked && q->leader != 0 && q->machine.core != NULL)) {
        /* Nobody would ask again for the first one, if the leader's disk fails now. */
        q->offers.is_kept = q->machine.core == NULL && offer->sequence == 0;
        propose_file(q, offer);
        return !q->offers.is_kept;
    } else if (offer->sequence != 0 && (q->machine.core != NULL || offer->trial)) {
        reply(q, false, offer->sequence, false,
              "there is no leader at the moment; try again in a moment");
    } else {
        return false;
    }
    return true;
}

void policy_proposals_propose(struct quorum *q)
{
    struct policy_proposals *offers = &q->offers;
    Ephor__PolicyOffer *offer = offers->waiting;
    if (offer == NULL || offers->is_under_way)
        return;
    offers->waiting = NULL; /* what fails at once comes back here */
    bool is_settled = settle(q, offer);
    offers->waiting = offer;
    if (is_settled)
        drop(offers);
}

void policy_proposals_read(struct quorum *q, const Ephor__PolicyOffer *offer, int fd)
{
    struct policy_proposals *offers = &q->offers;
    if (offer->compares) {
        file_base_set_digest(q, offer->digest);
        file_survey_answer(q);
        return;
    }
    struct shared_bytes *policy = shared_bytes_take(&offer->policy, fd);
    Ephor__PolicyOffer without = *offer;
    const char *obstacle = policy == NULL ? "the policy was not received completely" : NULL;
    if (offer->trial && (offers->is_under_way || offers->waiting != NULL))
        obstacle = "another policy is being activated; try again";
    if (obstacle != NULL) {
        shared_bytes_drop(policy);
        reply(q, false, offer->sequence, false, obstacle);
        return;
    }
    /* Without a sequence, the supervisor would take this reply for that to the new offer. */
    if (offers->waiting != NULL && offers->waiting->sequence != 0)
        reply(q, false, offers->waiting->sequence, false,
              "the file was read again in the meantime");
    drop(offers);
    file_survey_forget(&q->file_survey);
    without.policy = (ProtobufCBinaryData){.data = NULL};
    offers->waiting = message_copy(&without);
    offers->policy = policy;
    policy->is_valid = true; /* who read the file has made sure of that */
    if (!offer->trial) {
        forget_unmarked(offers);
        file_base_set_digest(q, offer->digest);
    }
    policy_proposals_propose(q);
}

/* ---------------------------------------------------------------- back to an earlier one */

/* A file is checked against its own engine and timing, which may have changed since. Short leases
 * of the fast profile fit if it may shorten elections too. */
static bool has_short_lease(const struct quorum *q, const struct past_policy *past,
                            char text[LINE_SIZE])
{
    struct policy_counts counts;
    Ephor__Policy *policy = policy_unpack_few(&past->shared->bytes, &counts);
    uint32_t needed_ms = q->offers.shortest_lease_ms;
    char lease[32], needed[32];
    text[0] = '\0';
    for (size_t i = 0; policy != NULL && i < policy->n_vips && text[0] == '\0'; i++) {
        const Ephor__Vip *vip = policy->vips[i];
        uint32_t lease_ms = vip->guarded_lease_ms > 0 ? vip->guarded_lease_ms : vip->lease_ms;
        if (vip->short_lease_ms > 0 && !q->fast.may_hasten)
            lease_ms = vip->short_lease_ms;
        if (!vip->keep && lease_ms < needed_ms)
            text_format(text, LINE_SIZE,
                        "policy %llu gives %s a lease of %s, which expires before another "
                        "controller can become the leader: apply a file with that policy and a "
                        "lease of at least %s",
                        (unsigned long long)past->index, vip->name,
                        text_from_duration(lease, sizeof(lease), lease_ms),
                        text_from_duration(needed, sizeof(needed), (needed_ms + 99) / 100 * 100LL));
    }
    ephor__policy__free_unpacked(policy, NULL);
    return text[0] != '\0';
}

/* NULL: it cannot be, and text says why. */
static const struct past_policy *find_past(const struct quorum *q, uint64_t number,
                                           char text[LINE_SIZE])
{
    const struct history *history = &q->machine.history;
    const struct past_policy *past = NULL;
    if (number != 0)
        past = history_find(history, number);
    else if (history->count > 1)
        past = &history->policies[history->count - 2];
    if (past == NULL && number == 0)
        text_copy(text, LINE_SIZE, "there is no policy before the active one");
    else if (past == NULL)
        text_format(text, LINE_SIZE, "policy %llu no longer exists; see 'ephorctl config history'",
                    (unsigned long long)number);
    else if (strcmp(past->digest, q->machine.policy_digest) == 0)
        text_format(text, LINE_SIZE, "policy %llu is already active",
                    (unsigned long long)past->index);
    else if (past->bytes == NULL)
        text_format(
            text, LINE_SIZE,
            "policy %llu is too old: its text is no longer stored; apply a file that contains it",
            (unsigned long long)past->index);
    else if (!has_short_lease(q, past, text))
        return past;
    return NULL;
}

void policy_proposals_roll_back(struct quorum *q, const Ephor__PolicyRollback *wanted)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    char text[LINE_SIZE], changes[LINE_SIZE], line[LINE_SIZE];
    const struct past_policy *past = find_past(q, wanted->number, text);
    if (q->offers.is_under_way || q->offers.waiting != NULL)
        text_copy(text, sizeof(text), "another policy is being activated; try again in a moment");
    else if (!q->is_leading && q->leader == 0)
        text_copy(text, sizeof(text), "there is no leader at the moment; try again in a moment");
    else if (past != NULL)
        text[0] = '\0';
    if (past == NULL || text[0] != '\0') {
        reply(q, true, wanted->sequence, false, text);
        return;
    }
    adopted.policy = policy_sections(&past->shared->bytes).proposed;
    report_changes(q, &adopted.policy, changes);
    text_format(line, sizeof(line), ROLLBACK_PREFIX "%llu: %s", (unsigned long long)past->index,
                changes);
    adopted.author = wanted->author;
    adopted.digest = (char *)(uintptr_t)past->digest;
    adopted.replaces = wanted->replaces;
    adopted.changes = line;
    q->offers.is_rollback = true;
    q->offers.sequence = wanted->sequence;
    propose(q, &adopted, wanted->trial, wanted->force ? TESTERS_NONE : TESTERS_ALL);
}

/* ---------------------------------------------------------------- the leader's own changes */

static void on_own_change(struct quorum *q, int err, uint64_t index)
{
    (void)err; /* The next entry causes another attempt. */
    (void)index;
    q->offers.is_under_way = false;
    policy_proposals_propose(q);
}

static void propose_own_change(struct quorum *q, ProtobufCBinaryData policy, char *digest,
                               char *changes)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__PolicyPatch *patch = NULL;
    char refusal[LINE_SIZE], author[] = "ephord";
    bool is_same = strcmp(digest, q->machine.policy_digest) == 0;
    adopted.policy = policy;
    adopted.digest = digest;
    adopted.replaces = q->machine.policy_digest;
    adopted.author = author;
    adopted.changes = changes;
    if (machine_may_adopt(&q->machine, &adopted, &patch, refusal) && (patch != NULL || !is_same))
        add_proposal(q, &adopted, patch, on_own_change);
    ephor__policy_patch__free_unpacked(patch, NULL);
}

void policy_proposals_work(struct quorum *q)
{
    struct unmarked_file *file = &q->offers.unmarked;
    char changes[LINE_SIZE] = "the budgets that the file sets stay hard limits";
    if (file->policy != NULL && strcmp(file->applied_digest, q->machine.policy_digest) != 0) {
        file_base_set_digest(q, file->digest);
        forget_unmarked(&q->offers);
    }
    if (!q->is_leading || q->offers.is_under_way)
        return;
    const char *node = retired_nodes_find_idle(&q->machine);
    if (node != NULL) {
        text_format(changes, LINE_SIZE, "the removed node %s holds no address any more", node);
        propose_own_change(q, machine_written_policy(&q->machine), q->machine.policy_digest,
                           changes);
    } else if (file->policy != NULL && q->machine.core->rules >= RULES_EVIDENCE) {
        propose_own_change(q, file->policy->bytes, file->digest, changes);
    }
}

/* ---------------------------------------------------------------- between controllers */

void policy_proposals_on_refused(struct quorum *q, uint32_t from,
                                 const Ephor__ForwardRefused *refused)
{
    if (from != q->leader || refused->run != q->proposals.run)
        return; /* it is not the one to say so, or says it to one who is gone */
    text_copy(q->offers.refusal, sizeof(q->offers.refusal), refused->text);
    proposals_refused(q, refused->sequence);
}

void policy_proposals_on_file_digest(struct quorum *q, uint32_t from, const Ephor__FileDigest *talk)
{
    file_survey_on_talk(q, from, talk);
    policy_proposals_propose(q);
}

void policy_proposals_close(struct quorum *q)
{
    ephor__policy_adopted__free_unpacked(q->offers.tested, NULL);
    q->offers.tested = NULL;
    forget_unmarked(&q->offers);
    drop(&q->offers);
    forget_proposed(&q->offers);
}
