/* Translation of texts for the status page, with gettext's markers and catalogues (po/).
 *
 *   _("text")                  the text in the reader's language; also for printf formats
 *   P_("%u node", "%u nodes", n)   the singular or the plural
 *   C_("context", "text")      for an English word that has several translations
 *   N_("text")                 only marks a text in a table; _() translates it where it is used
 *
 * A catalogue is selected only while a page is rendered (status/view/locale.h). At all other times
 * the markers return English, so the API, notifications, the journal and the log never change.
 *
 * Mark whole sentences, not fragments such as "s" or " on ". Never pass names, comments or the
 * output of checks to _(): they are arguments of a translated format. */
#ifndef BASE_TRANSLATE_H
#define BASE_TRANSLATE_H

#include <stdint.h>

#define _(text) text_translate(text)
#define N_(text) text
#define P_(one, many, count) text_translate_plural(one, many, (int64_t)(count))
#define C_(context, text) text_translate_within(context "\004" text, text)

/* The output of msgfmt, little-endian. It is part of the program, and therefore trusted. */
struct catalogue;

/* Selects the catalogue of this thread (NULL: English); returns the previous one. */
const struct catalogue *text_select_catalogue(const struct catalogue *catalogue);

const char *text_translate(const char *text) __attribute__((format_arg(1)));
const char *text_translate_within(const char *key, const char *text) __attribute__((format_arg(2)));

/* For languages with two forms, of which the first is for exactly one. */
const char *text_translate_plural(const char *one, const char *many, int64_t count)
    __attribute__((format_arg(1), format_arg(2)));

#endif
