/* What a message says, word by word: templates, commands and e-mails take it from here. */
#ifndef STATUS_NOTICE_TEXT_H
#define STATUS_NOTICE_TEXT_H

#include "orchestrator/base/buf.h"
#include "orchestrator/status/notify/delivery.h"

enum { TITLE_SIZE = 256, DETAILS_MAX = 96 << 10 };

/* Names of all words, NULL at the end. */
const char *const *notice_word_names(void);

/* Append the word `name`; item NULL: that of the worst problem, where it is one of a problem.
 * ERR_NOT_FOUND: there is none of this name; else what buf_append says. */
int notice_word(const struct notice *notice, const struct notice_item *item, const char *name,
                struct buf *out);

/* Is a condition true: a kind of notice ("problem") or a state ("critical", of the item)?
 * -1: there is none of this name. */
int notice_is(const struct notice *notice, const struct notice_item *item, const char *name);
const char *const *notice_condition_names(void);

/* "[CRITICAL] web: is active nowhere, and 11 more (prod)", in one line. */
void notice_title(const struct notice *notice, char title[TITLE_SIZE]);

const char *notice_kind_name(enum notice_kind kind);

/* The service and the node that an item is about; "" where there is none. */
void notice_place(const struct notice_item *item, char service[NAME_SIZE], char node[NAME_SIZE]);

/* Where notice->url is that of the status page: lead on to the page of the worst item. */
void notice_link(struct notice *notice);

/* All of it as a JSON object, with at most item_max items. */
void notice_json(const struct notice *notice, uint32_t item_max, struct buf *out);

#endif
