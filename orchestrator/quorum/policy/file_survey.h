/* Asks the other controllers which policy their files contain now. Their presence facts can be a
 * minute old, while a tool replaces all files and reloads the first controller at once. */
#ifndef QUORUM_POLICY_FILE_SURVEY_H
#define QUORUM_POLICY_FILE_SURVEY_H

#include "orchestrator/core/limits.h"
#include "orchestrator/proto/ephor.pb-c.h"

#include <stdbool.h>
#include <stdint.h>

enum { FILE_SURVEY_MS = 5000 }; /* Versions up to 0.4.0 do not answer, nor does an invalid file. */

struct quorum;

struct surveyed_file {
    uint32_t controller;
    uint64_t number; /* of its digest; until it answers, from its presence fact */
    bool is_awaited;
};

struct file_survey {
    int64_t until_ms; /* 0: none has begun for the offer that waits */
    uint32_t count;
    struct surveyed_file files[CONTROLLERS_MAX];
    uint32_t asker_count;
    uint32_t askers[CONTROLLERS_MAX]; /* They wait until the supervisor has read our file. */
};

/* Returns false if it has already begun for the offer that waits. */
bool file_survey_begin(struct quorum *quorum);
bool file_survey_is_pending(const struct quorum *quorum);
void file_survey_forget(struct file_survey *survey);

/* Returns true if the controller of this name has a file with this digest, or all others have. */
bool file_survey_agrees(const struct quorum *quorum, const char *name, const char *digest);

void file_survey_on_talk(struct quorum *quorum, uint32_t from, const Ephor__FileDigest *talk);

/* The supervisor has read the file. */
void file_survey_answer(struct quorum *quorum);

#endif
