/* Texts with gaps, for webhooks:
 *   {{word}}                     a word of notice_text.h; in JSON as the inside of a string
 *   {{word|150}} {{word|escape}} at most so many bytes; &, < and > as entities
 *   {{word|markdown}}            with a backslash before what Markdown would interpret
 *   {{secret.name}}              from the receiver's secret file
 *   {{#items}}..{{/items}}       for each problem; {{,}} in it: a comma, but not behind the last
 *   {{#x}}..{{/x}} {{^x}}..{{/x}} if x is so, or is not: a kind of notice, a state, a word that is
 *                                not empty
 * Nothing else: whoever needs more has a command. */
#ifndef STATUS_NOTICE_TEMPLATE_H
#define STATUS_NOTICE_TEMPLATE_H

#include "orchestrator/base/buf.h"
#include "orchestrator/base/err.h"
#include "orchestrator/status/notify/delivery.h"

enum { TEMPLATE_MAX = 64 << 10, FILLED_MAX = 512 << 10 };

struct template
{ /* borrowed */
    const char *text;
    bool is_json; /* the result must be JSON */
};

/* 0, or ERR_INVALID with the line. secret: text of the receiver's file, or "". */
int notice_template_fill(const struct template *template, const struct notice *notice,
                         const char *secret, struct buf *out, struct errbuf *e);

/* Fill it for each kind of notice, with values that need care. */
int notice_template_check(const struct template *template, struct errbuf *e);

/* One that ships with Ephor; NULL: there is none of this name. Then a path is meant. */
const char *notice_template_shipped(const char *name);

/* The names of those that ship, for people: "generic, mattermost, ..." */
const char *notice_template_names(void);

/* A user's template was written for the kinds that existed then, so it gets acknowledgements only
 * if it names them. */
bool notice_template_wants(const struct template *template, const struct notice *notice);

#endif
