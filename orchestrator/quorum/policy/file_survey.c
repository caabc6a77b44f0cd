#include "orchestrator/quorum/policy/file_survey.h"

#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/envelope.h"
#include "orchestrator/quorum/members/cluster.h"
#include "orchestrator/quorum/quorum.h"

#include <string.h>

static void ask_member(struct quorum *q, uint32_t id)
{
    Ephor__FileDigest question = EPHOR__FILE_DIGEST__INIT;
    uint32_t seat = cluster_seat_of(q, id);
    if (seat == 0 || seat > CONTROLLERS_MAX || q->file_survey.count == CONTROLLERS_MAX)
        return;
    q->file_survey.files[q->file_survey.count++] = (struct surveyed_file){
        .controller = id,
        .number = q->machine.core->controllers[seat - 1].file,
        .is_awaited = cluster_talk(q, id, TALK_OF(FILE_DIGEST, file_digest, &question)) == ERR_OK};
}

bool file_survey_begin(struct quorum *q)
{
    const Ephor__Membership *m = engine_members(q->engine);
    if (q->file_survey.until_ms != 0)
        return false;
    q->file_survey.until_ms = now_mono_ms() + FILE_SURVEY_MS;
    for (size_t i = 0; i < m->n_members; i++)
        if (m->members[i]->id != q->controller &&
            m->members[i]->wanted != EPHOR__MEMBER_KIND__WITNESS)
            ask_member(q, m->members[i]->id);
    return true;
}

bool file_survey_is_pending(const struct quorum *q)
{
    const struct file_survey *survey = &q->file_survey;
    for (uint32_t i = 0; i < survey->count; i++)
        if (survey->files[i].is_awaited)
            return now_mono_ms() < survey->until_ms;
    return false;
}

void file_survey_forget(struct file_survey *survey)
{
    survey->until_ms = 0;
    survey->count = 0;
}

bool file_survey_agrees(const struct quorum *q, const char *name, const char *digest)
{
    const struct file_survey *survey = &q->file_survey;
    bool do_all_agree = survey->count > 0;
    for (uint32_t i = 0; i < survey->count; i++) {
        bool agrees = survey->files[i].number == policy_digest_number(digest);
        if (agrees && strcmp(cluster_name_of(q, survey->files[i].controller), name) == 0)
            return true;
        do_all_agree &= agrees;
    }
    return do_all_agree;
}

static void note_question(struct quorum *q, uint32_t from)
{
    struct file_survey *survey = &q->file_survey;
    Ephor__Tick now = EPHOR__TICK__INIT;
    uint32_t i = 0;
    while (i < survey->asker_count && survey->askers[i] != from)
        i++;
    if (i == survey->asker_count && i < CONTROLLERS_MAX)
        survey->askers[survey->asker_count++] = from;
    process_send(q->process, MESSAGE_OF(POLICY_CHANGED, policy_changed, &now), -1);
}

void file_survey_on_talk(struct quorum *q, uint32_t from, const Ephor__FileDigest *talk)
{
    struct file_survey *survey = &q->file_survey;
    if (talk->digest[0] == '\0') {
        note_question(q, from);
        return;
    }
    for (uint32_t i = 0; i < survey->count; i++)
        if (survey->files[i].controller == from)
            survey->files[i] =
                (struct surveyed_file){from, policy_digest_number(talk->digest), false};
}

void file_survey_answer(struct quorum *q)
{
    struct file_survey *survey = &q->file_survey;
    Ephor__FileDigest answer = EPHOR__FILE_DIGEST__INIT;
    answer.digest = q->file_digest;
    while (survey->asker_count > 0)
        cluster_talk(q, survey->askers[--survey->asker_count],
                     TALK_OF(FILE_DIGEST, file_digest, &answer));
}
