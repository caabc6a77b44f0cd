/* The policy's way to the quorum process, and the word that comes back: to the log, to systemd, and
 * to the operator who asked for it. */
#include "orchestrator/supervisor/supervisor.h"

#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/supervisor/file_access.h"
#include "orchestrator/supervisor/file_stamp.h"
#include "orchestrator/sys/now.h"

#include <string.h>

enum { COMPARE_MS = 60000, COMPARE_SHARE = 100 }; /* a large file takes 1 % of the time at most */
/* A file often changes on all controllers just before or after it is applied on one. */
enum { COMPARE_SOON_MS = 5000 };

void offer_digest(const struct conf *conf, char digest[DIGEST_SIZE])
{
    policy_digest(conf_packed(conf), digest);
}

void offer_send(struct supervisor *s, const struct conf *conf, bool asked,
                const Ephor__PolicyApply *apply)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    char digest[DIGEST_SIZE];
    offer_digest(conf, digest);
    if (conf_shared(conf)->fd < 0)
        offer.policy = *conf_packed(conf);
    offer.digest = digest;
    offer.files = *conf_files(conf); /* The file of a trial is not settled, and has none. */
    offer.asked = asked || s->is_reload_open; /* who was asked first may have ended since */
    offer.is_tested = s->are_logins_tested;
    offer.author = (char *)(uintptr_t)"configuration file";
    if (apply != NULL) {
        offer.author = apply->author;
        offer.replaces = apply->replaces;
        offer.sequence = apply->sequence;
        offer.trial = apply->trial;
        offer.force = apply->force;
        offer.overwrite = apply->overwrite;
    }
    children_report(s, EPHOR__ROLE__QUORUM, MESSAGE_OF(POLICY_OFFER, policy_offer, &offer),
                    conf_shared(conf)->fd);
}

static void report_digest(struct supervisor *s, const struct conf *conf)
{
    Ephor__PolicyOffer offer = EPHOR__POLICY_OFFER__INIT;
    char digest[DIGEST_SIZE];
    offer_digest(conf, digest);
    offer.digest = digest;
    offer.compares = true;
    children_report(s, EPHOR__ROLE__QUORUM, MESSAGE_OF(POLICY_OFFER, policy_offer, &offer), -1);
}

bool offer_check_access(struct supervisor *s, const struct conf *conf)
{
    struct buf lines;
    char first[ERR_TEXT_SIZE];
    buf_init(&lines, 1 << 20);
    file_access_check(conf, FILE_ACCESS_RUNNING, &lines);
    const char *line = buf_string(&lines);
    text_format(first, sizeof(first), "%.*s", (int)strcspn(line, "\n"), line);
    bool has_changed = strcmp(first, s->access_trouble) != 0;
    for (size_t size; has_changed && *line != '\0'; line += size + (line[size] == '\n')) {
        size = strcspn(line, "\n");
        log_error("files", "%.*s", (int)size, line);
    }
    text_copy(s->access_trouble, sizeof(s->access_trouble), first);
    buf_close(&lines);
    return has_changed;
}

void offer_compare(struct supervisor *s)
{
    struct conf_report report;
    struct conf *conf = NULL;
    char trouble[ERR_TEXT_SIZE] = "";
    int64_t begin_ms = now_mono_ms();
    if (s->compare_ms == 0) /* it was read just now */
        s->compare_ms = begin_ms + COMPARE_MS;
    uint64_t stamp = file_stamp_add(0, s->conf_path);
    if (s->file_stamp != 0 && stamp != s->file_stamp && s->compare_ms > begin_ms + COMPARE_SOON_MS)
        s->compare_ms = begin_ms + COMPARE_SOON_MS;
    s->file_stamp = stamp;
    if (begin_ms < s->compare_ms || supervisor_observes(s))
        return;
    conf_report_init(&report);
    conf_load(s->conf_path, &conf, &report);
    if (conf != NULL)
        report_digest(s, conf);
    else
        text_format_words(trouble, sizeof(trouble), "%.*s",
                          (int)strcspn(buf_string(&report.errors), "\n"),
                          buf_string(&report.errors));
    bool has_access_changed = conf != NULL && offer_check_access(s, conf);
    conf_free(conf);
    conf_report_close(&report);
    if (has_access_changed || strcmp(trouble, s->file_trouble) != 0) {
        text_copy(s->file_trouble, sizeof(s->file_trouble), trouble);
        supervisor_on_change(s);
    }
    int64_t took_ms = now_mono_ms() - begin_ms;
    int64_t wait_ms = begin_ms < s->soon_until_ms ? COMPARE_SOON_MS : COMPARE_MS;
    s->compare_ms =
        begin_ms + (took_ms * COMPARE_SHARE > wait_ms ? took_ms * COMPARE_SHARE : wait_ms);
}

void offer_on_new_policy(struct supervisor *s)
{
    s->compare_ms = now_mono_ms();
    s->soon_until_ms = s->compare_ms + COMPARE_MS;
}

void offer_share(struct supervisor *s, int fd)
{
    const ProtobufCBinaryData none = {.data = NULL};
    struct shared_bytes *policy = fd < 0 ? NULL : shared_bytes_take(&none, fd);
    if (policy != NULL)
        conf_share(s->conf, policy);
    shared_bytes_drop(policy);
}

static void answer(struct supervisor *s, const Ephor__PolicyReply *reply)
{
    if (reply->sequence != 0)
        children_report(
            s, EPHOR__ROLE__STATUS,
            MESSAGE_OF(POLICY_REPLY, policy_reply, (Ephor__PolicyReply *)(uintptr_t)reply), -1);
}

void offer_refuse(struct supervisor *s, const Ephor__PolicyApply *apply, const char *text)
{
    Ephor__PolicyReply reply = EPHOR__POLICY_REPLY__INIT;
    char cut[ERR_TEXT_SIZE * 4];
    if (apply == NULL)
        return;
    text_copy(cut, sizeof(cut), text);
    reply.text = cut;
    reply.sequence = apply->sequence;
    answer(s, &reply);
}

void offer_require_restart(struct supervisor *s, const Ephor__PolicyApply *apply,
                           const char *setting)
{
    Ephor__PolicyReply reply = EPHOR__POLICY_REPLY__INIT;
    char text[ERR_TEXT_SIZE];
    text_format(text, sizeof(text), "%s" CONF_NEEDS_RESTART, setting);
    reply.text = text;
    reply.restart = (char *)(uintptr_t)setting;
    reply.sequence = apply->sequence;
    answer(s, &reply);
}

void offer_on_reply(struct supervisor *s, const Ephor__PolicyReply *reply)
{
    answer(s, reply);
    if (reply->sequence != 0 && reply->sequence == s->trial_sequence)
        return; /* nothing was tried but the words */
    if (reply->accepted) {
        s->is_policy_accepted = true;
        if (reply->index == 0) /* it has none yet, or needs none */
            log_info("policy", "%s", reply->text);
        else
            log_info("policy", "active since entry %llu (%s)", (unsigned long long)reply->index,
                     reply->text);
    } else {
        log_error("policy", "not adopted: %s", reply->text);
    }
    if (s->is_reload_open) {
        s->is_reload_open = false;
        s->last_reload_ok = reply->accepted;
        text_copy(s->last_reload_text, sizeof(s->last_reload_text), reply->text);
    }
    supervisor_on_change(s);
}
