#include "checks/talk_kind.h"

#include "checks/kinds.h"
#include "checks/kinds/list.h"
#include "checks/params.h"

#include <string.h>

/* Who logs in needs a client library, which ephord does not link: the shared object of that name
 * does it. */
static const struct ephor_kind *find_client(struct check_run *run, const char *type)
{
    struct errbuf e = {.text = "no directory of modules"};
    const struct ephor_kind *kind =
        run->context->kinds == NULL ? NULL : kinds_load(run->context->kinds, type, &e);
    if (kind == NULL)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
                         "to log in, install the package ephor-database-checks (or build Ephor "
                         "with %s): %s",
                         strcmp(type, "mysql") == 0 ? "libmariadb-dev" : "libpq-dev", e.text);
    return kind;
}

static bool logs_in(const Ephor__Check *check)
{
    if (strcmp(check->type, "mysql") != 0 && strcmp(check->type, "postgres") != 0)
        return false;
    return check_param(check, "user")[0] != '\0';
}

static bool only_connects(const Ephor__Check *check)
{
    return check->kind == EPHOR__CHECK_KIND__TCP && check_param(check, "send")[0] == '\0' &&
           check_param(check, "expect")[0] == '\0' && check_param(check, "tls")[0] == '\0';
}

const struct ephor_kind *talk_find_kind(struct check_run *run, const Ephor__Check *check)
{
    struct errbuf e = {.text = ""};
    const struct ephor_kind *kind;
    if (logs_in(check))
        return find_client(run, check->type);
    if (only_connects(check))
        return &kind_port;
    if (check->module[0] != '\0' && run->context->kinds != NULL)
        kind = kinds_load(run->context->kinds, check->module, &e);
    else
        kind = kinds_find(check->kind == EPHOR__CHECK_KIND__TCP ? "tcp" : check->type);
    if (kind == NULL)
        check_set_result(run, EPHOR__STATE__STATE_UNKNOWN, "unsupported",
                         "this version does not support checks of type '%s'%s%s", check->type,
                         e.text[0] == '\0' ? "" : ": ", e.text);
    return kind;
}
