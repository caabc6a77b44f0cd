/* Runs one of the programs that prepare a node; actions/scripts/dialogue.sh describes the lines. */
#ifndef CTL_SETUP_DIALOGUE_H
#define CTL_SETUP_DIALOGUE_H

#include "orchestrator/ctl/setup/login.h"

struct dialogue {
    const struct login_session *session;
    void (*on_item)(void *data, const char *text); /* This may be NULL. */
    void *data;
    bool hides_notes;
    struct channel *channel;
    char answer[ERR_TEXT_SIZE];
};

/* Starts the program, sends the request unless that is NULL, and waits for an answer. Notes are
 * printed. The caller sets the first four fields, and zeroes the others. */
void dialogue_begin(struct dialogue *dialogue, const char *program, const char *request);

/* Returns the word with which the node asks for a file, or NULL if it waits for none. */
const char *dialogue_wanted(const struct dialogue *dialogue);

/* Both wait for the next answer. */
void dialogue_send(struct dialogue *dialogue, const char *bytes, size_t size);
void dialogue_send_file(struct dialogue *dialogue, const char *path);

/* Returns true if the program has succeeded. Otherwise it prints the reason after `failure`, unless
 * that is NULL. */
bool dialogue_end(struct dialogue *dialogue, const char *failure);

#endif
