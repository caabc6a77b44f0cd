/* $ADDRESS$ and its kin in the words of checks. */
#ifndef CONFIG_EXPAND_MACRO_H
#define CONFIG_EXPAND_MACRO_H

#include "orchestrator/config/syntax/issues.h"
#include "orchestrator/proto/ephor.pb-c.h"

enum { CONF_EXPANDED_MAX = 256 << 10 };

struct conf_macros { /* NULL: has no meaning for this target */
    const char *address, *node, *service, *vip;
    const struct conf_value *args;             /* of the check; NULL: it has none */
    const struct conf_value *nodes, *services; /* maps in which their labels are */
    struct conf_macro_flaw *flaw;              /* what went wrong first */
};

struct conf_macro_flaw {
    char label[CONF_QUOTE_SIZE], target[CONF_QUOTE_SIZE]; /* it has no such label; "": none */
    bool is_too_long; /* a text was longer than CONF_EXPANDED_MAX, and cut */
};

/* Tell what is wrong with the macros of value's text for checks of that scope. args: see above. */
void conf_macro_check(struct conf_issues *issues, struct conf_value *value, Ephor__Scope scope,
                      const struct conf_value *args);

/* Can this value and all its parts be expanded without a target, with these args alone? */
bool conf_macro_are_args(const struct conf_value *value, const struct conf_value *args);

/* The text of a value that was checked, with the macros replaced. */
char *conf_macro_expand(struct arena *arena, const char *text, const struct conf_macros *macros);

#endif
