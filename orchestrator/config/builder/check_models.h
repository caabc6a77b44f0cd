/* The checks of a configuration as models for those of the policy, of which there is one for each
 * target. */
#ifndef CONFIG_BUILDER_CHECK_MODELS_H
#define CONFIG_BUILDER_CHECK_MODELS_H

#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/expand/macro.h"

enum { CONF_PARAM_ROWS_MAX = 64 /* settings of all types of checks that go by name */ };

struct conf_model;

struct conf_models {
    struct conf *conf;
    struct arena *arena;
    struct conf_doc *doc;
    Ephor__Policy *policy; /* gets the names of controllers */
    const struct conf_value *nodes, *services;
    const char *without_port; /* This check has none, and a configured target. */
    struct conf_macro_flaw flaw;
    const struct conf_row *params[CONF_PARAM_ROWS_MAX];
    size_t n_params;
    struct conf_model **list; /* by order of the check; NULL: nobody has asked for it */
    uint32_t count;
    size_t expanded; /* bytes of words in the policy so far */
};

void conf_models_init(struct conf_models *models, struct conf *conf, Ephor__Policy *policy);

/* What the check says of all its targets. */
const Ephor__Check *conf_models_find(struct conf_models *models, const struct conf_value *check);

/* The check for one target, still without its identity, its target and, of kind HOLDER, what it
 * asks. */
Ephor__Check *conf_models_copy(struct conf_models *models, const struct conf_value *check,
                               const struct conf_macros *of_target);

/* At the end: the files of secrets that they name, for the local half. */
void conf_models_list_secrets(const struct conf_models *models);

const char *conf_param_text(struct arena *arena, const struct conf_row *row,
                            const struct conf_value *value);

#endif
