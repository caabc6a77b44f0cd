/* Lists of names with parameters, of which only q matters. */
#include "orchestrator/status/accept.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

/* q of the parameters in text; 1 if there is none. */
static double find_q(const char *text, size_t size)
{
    for (size_t i = 0; i + 2 < size; i++)
        if ((text[i] == ';' || text[i] == ' ') && text[i + 1] == 'q' && text[i + 2] == '=')
            return strtod(text + i + 3, NULL);
    return 1;
}

static double find_best(const char *header, const char *name, bool is_language)
{
    double best = -1;
    for (const char *at = header == NULL ? "" : header; *at != '\0'; at += *at == ',') {
        at += strspn(at, " \t");
        size_t size = strcspn(at, ",");
        size_t name_size = strcspn(at, is_language ? ",; \t-" : ",; \t");
        if (name_size == strlen(name) && strncasecmp(at, name, name_size) == 0) {
            double q = find_q(at + name_size, size - name_size);
            if (is_language && q > 0)
                q += 1e-4 / (double)(at - header + 1); /* less than the three digits of q */
            best = q > best ? q : best;
        }
        at += size;
    }
    return best;
}

double accept_quality(const char *header, const char *name)
{
    return find_best(header, name, false);
}

double accept_language(const char *header, const char *tag)
{
    return find_best(header, tag, true);
}
