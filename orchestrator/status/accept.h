/* What a client says it can take: headers Accept, Accept-Encoding and Accept-Language. */
#ifndef STATUS_ACCEPT_H
#define STATUS_ACCEPT_H

/* The quality (0 to 1) that the header gives this name; -1: it does not list it. header may be
 * NULL. Wildcards count for nothing: who means the name says it. */
double accept_quality(const char *header, const char *name);

/* The same for a language, which "de-CH" also asks for. Of equal qualities, the one that is listed
 * first is slightly higher. */
double accept_language(const char *header, const char *tag);

#endif
