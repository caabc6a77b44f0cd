/* A terminal as one picture that is drawn anew as a whole, and its keys. What was there before
 * comes back at the end. Nothing here goes through stdio. */
#ifndef CTL_OUTPUT_SCREEN_H
#define CTL_OUTPUT_SCREEN_H

#include "orchestrator/base/buf.h"

#include <stdbool.h>
#include <stddef.h>
#include <termios.h>

enum { KEYS_MAX = 64 };

/* Keys that are no character. */
enum screen_key {
    KEY_UP = 256,
    KEY_DOWN,
    KEY_PAGE_UP,
    KEY_PAGE_DOWN,
    KEY_HOME,
    KEY_END,
    KEY_ENTER,
    KEY_ESCAPE,
    KEY_ERASE,
};

struct screen {
    struct termios before;
    struct buf out;
    size_t rows, columns;
    size_t row; /* that comes next */
};

/* False: this is no terminal. */
bool screen_open(struct screen *s);
void screen_close(struct screen *s);

/* Begin a picture; its size is known from here on. */
void screen_begin(struct screen *s);

/* How many lines still fit. */
size_t screen_left(const struct screen *s);

/* One line, ended by "…" after the last word that fits; control characters but colours are left
 * out. */
void screen_line(struct screen *s, const char *text, bool is_chosen);

/* Several such lines. */
void screen_lines(struct screen *s, const char *text);

/* Several lines, those that are too long over as many as they need; without the first `skip` of
 * these, until only `left_below` are left on the screen. Returns how many there are in all. */
size_t screen_wrap(struct screen *s, const char *text, size_t skip, size_t left_below);

/* Leave lines empty until only so many are left. */
void screen_skip_to(struct screen *s, size_t left);

/* Show it. False: the terminal is gone. */
bool screen_end(struct screen *s);

/* Wait for keys; 0: there will be none any more. */
size_t screen_keys(int keys[KEYS_MAX]);

#endif
