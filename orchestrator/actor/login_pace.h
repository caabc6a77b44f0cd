/* When a node's login is tested, and how much a failure proves. These functions are pure.
 *
 * A ban by fail2ban also cuts the working session. By default it follows five failures, and a
 * denied login can count as two. Failures are only forgotten completely after ten minutes without
 * one. So there are at most two denials between such pauses, and the second is left to the
 * operator. sshd's PerSourcePenalties tolerate two denials, and one other failure each second. */
#ifndef ACTOR_LOGIN_PACE_H
#define ACTOR_LOGIN_PACE_H

#include <stdbool.h>
#include <stdint.h>

enum {
    LOGIN_PERIOD_MS = 5 * 60000,
    LOGIN_MONITORED_PERIOD_MS = 6 * 3600000,
    LOGIN_RETRY_MS = 30000,
    LOGIN_PAUSE_MS = 11 * 60000, /* after a denial, and after any failure on a monitored host */
    LOGIN_ASKED_MS = 2000,       /* between a failure and a requested test */
};

struct login_pace {
    int64_t tested_ms, denied_ms;
    uint8_t failures; /* in a row, as far as they matter */
    uint8_t denials;  /* since the last pause */
    uint8_t weight;   /* See LOGIN_WEIGHT_SURE. */
};

/* `spread` is any number that differs between nodes and between controllers. */
int64_t login_pace_due_ms(const struct login_pace *pace, bool has_duty, uint64_t spread);

/* Could even a requested test get this controller banned? */
bool login_pace_risks_ban(const struct login_pace *pace, int64_t now_ms);

void login_pace_note_success(struct login_pace *pace, int64_t now_ms);
void login_pace_note_failure(struct login_pace *pace, bool is_denied, int64_t now_ms);

#endif
