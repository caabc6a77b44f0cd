/* The group "login": its rules, and its part of the local settings. */
#ifndef CONFIG_GROUPS_LOGIN_H
#define CONFIG_GROUPS_LOGIN_H

#include "orchestrator/config/config.h"
#include "orchestrator/config/schema/doc.h"

void conf_rules_login(struct conf_issues *issues, const struct conf_doc *doc, unsigned flags);

/* The caller frees the result, which is NULL without that group. */
Ephor__LoginSetup *conf_build_login(const struct conf_doc *doc);

#endif
