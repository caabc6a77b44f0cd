/* Gives PostgreSQL servers their logins to each other, the script and ephor-node. */
#include "actions/channel.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/dialogue.h"
#include "orchestrator/ctl/setup/node_program.h"
#include "orchestrator/ctl/setup/postgres.h"
#include "orchestrator/sys/token.h"

#include <stdio.h>

struct preparation {
    const struct ctl *ctl;
    struct plan *plan;
    char password[TOKEN_TEXT_SIZE];
};

/* The primary comes first, because the standbys depend on its role and its settings. */
static bool visit_all(struct preparation *p, login_visit_fn *visit)
{
    struct plan *plan = p->plan;
    for (int i = 0; i < plan->node_count; i++)
        if (!login_visit(&plan->nodes[(plan->postgres.primary + i) % plan->node_count], visit, p))
            return false;
    return true;
}

/* Only the script looks at synchronous_commit of all databases and roles. */
static void on_position(void *data, const char *text)
{
    struct plan *plan = data;
    if (plan->postgres.synchronous == 0 || !text_has_word(text, "primary") ||
        !text_has_word(text, "synchronous=0"))
        return;
    plan->postgres.synchronous = 0;
    puts("Some commits do not wait for a standby, so the service is asynchronous; "
         "'ephor-postgres verify 1' names them.");
}

/* The request ends with the hosts of all members except `omitted`. */
static bool request(const struct login_session *session, struct plan *plan, const char *verb,
                    const char *argument, const char *omitted, const char *failure)
{
    struct dialogue dialogue = {.session = session, .on_item = on_position, .data = plan};
    struct buf line;
    buf_init(&line, 2 * CHANNEL_LINE_MAX);
    buf_format(&line, "%s %d %s", verb, plan->postgres.port, argument);
    for (int i = 0; i < plan->node_count; i++)
        if (strcmp(plan->nodes[i].node, omitted) != 0)
            buf_format(&line, " %s", plan->nodes[i].host);
    dialogue_begin(&dialogue, channel_postgres_program, buf_string(&line));
    buf_close(&line);
    return dialogue_end(&dialogue, failure);
}

/* ---------------------------------------------------------------- logins */

static bool log_in(const struct login_session *session, void *data)
{
    const struct preparation *p = data;
    bool is_expected = p->ctl->setup.creates_login && p->password[0] == '\0';
    return request(session, p->plan, "log_in", "", session->node,
                   is_expected ? NULL : "it cannot log in to another member");
}

static bool admit(const struct login_session *session, void *data)
{
    const struct preparation *p = data;
    return request(session, p->plan, "admit", p->password, "", "the login was not created");
}

/* A new superuser is more than --yes agrees to. */
static bool may_create_login(const struct ctl *ctl)
{
    if (ctl->setup.creates_login)
        return true;
    puts("To rejoin after a failover, each member needs a superuser login to the others, for SQL\n"
         "and replication. Name yours as upstream in /etc/default/ephor-postgres. Or add\n"
         "--create-login for the role ephor_rejoin, with lines in pg_hba.conf and .pgpass.");
    return has_terminal() && !ctl->says_yes && !ctl->is_dry_run && ask_yes(ctl, "Create it now?");
}

static bool provide_logins(struct preparation *p)
{
    struct token token;
    struct errbuf e;
    if (visit_all(p, log_in))
        return true;
    if (!may_create_login(p->ctl))
        return false;
    if (p->ctl->is_dry_run) {
        puts("Would create the superuser ephor_rejoin");
        return true;
    }
    if (token_make(p->password, &token, &e) != ERR_OK) {
        out_error("%s", e.text);
        return false;
    }
    p->plan->postgres.has_check_rule = true;
    return visit_all(p, admit) && visit_all(p, log_in);
}

/* ---------------------------------------------------------------- programs */

static bool install(const struct login_session *session, void *data)
{
    const struct preparation *p = data;
    if (!node_program_copy_script(p->ctl, session, POSTGRES_SCRIPT) ||
        !request(session, p->plan, "position", "", "", "the script does not work"))
        return false;
    return p->ctl->setup.copies_program || node_program_copy(p->ctl, session, false);
}

/* An enrolled primary needs Ephor after its next boot, so this comes after all that may fail. */
static bool enroll(const struct login_session *session, void *data)
{
    const struct preparation *p = data;
    char synchronous[12];
    if (!p->plan->observes)
        request(session, p->plan, "enroll", "", "", "it may boot as a second primary");
    text_format(synchronous, sizeof(synchronous), "%d", p->plan->postgres.synchronous);
    return request(session, p->plan, "verify", synchronous, "", "verify was not run");
}

bool postgres_prepare(const struct ctl *ctl, struct plan *plan)
{
    struct preparation p = {.ctl = ctl, .plan = plan};
    if (!provide_logins(&p))
        return false;
    if (ctl->is_dry_run)
        puts("Would install " POSTGRES_SCRIPT " and ephor-node on the nodes, and run verify");
    else if (!visit_all(&p, install) || !visit_all(&p, enroll))
        return false;
    if (plan->postgres.synchronous == plan->node_count - 1)
        puts("Commits wait for every standby, so they hang while any member is down, also after a "
             "failover. Add a standby.");
    return true;
}
