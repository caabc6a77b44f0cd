#include "orchestrator/quorum/peers/message_permissions.h"

#include "orchestrator/machine/roll.h"
#include "orchestrator/sys/process/process.h"

/* What a request of the status process needs, if it is not the role of a token. */
enum { NO_PROOF = -1, FORBIDDEN = -2 };

static int role_for_fact(const Ephor__Fact *fact)
{
    if (fact == NULL)
        return FORBIDDEN;
    if (fact->body_case ==
        EPHOR__FACT__BODY_NOTIFICATION) /* what it told to whom is its own business */
        return NO_PROOF;
    if (fact->body_case == EPHOR__FACT__BODY_LOGOUT)
        return TOKEN_READ;
    if (fact->body_case == EPHOR__FACT__BODY_SOURCE_CHANGE) /* It can do no more than a source. */
        return NO_PROOF;
    if (fact->body_case == EPHOR__FACT__BODY_ROLL_REQUEST)
        return roll_verb_needs_admin(fact->roll_request->verb) ? TOKEN_ADMIN : TOKEN_OPERATE;
    bool is_asked = fact->body_case == EPHOR__FACT__BODY_REQUEST ||
                    fact->body_case == EPHOR__FACT__BODY_ANNOUNCE ||
                    fact->body_case == EPHOR__FACT__BODY_ACCEPT_ABSENCE ||
                    fact->body_case == EPHOR__FACT__BODY_SILENCE_REQUEST;
    return is_asked ? TOKEN_OPERATE : FORBIDDEN;
}

static int role_for(const Ephor__Message *m)
{
    switch ((int)m->body_case) {
    case EPHOR__MESSAGE__BODY_PROPOSE:
        return role_for_fact(m->propose->fact);
    case EPHOR__MESSAGE__BODY_CLUSTER_REQUEST:
    case EPHOR__MESSAGE__BODY_POLICY_ROLLBACK:
        return TOKEN_ADMIN;
    case EPHOR__MESSAGE__BODY_PASSIVE_RESULTS:
        return TOKEN_OPERATE;
    case EPHOR__MESSAGE__BODY_READ:
    case EPHOR__MESSAGE__BODY_FORECASTS: /* at most a WARNING of checks with `trend` */
        return NO_PROOF;
    default:
        return FORBIDDEN;
    }
}

static bool is_acknowledgement_by_link(const Ephor__Message *m)
{
    const Ephor__Fact *fact =
        m->body_case == EPHOR__MESSAGE__BODY_PROPOSE ? m->propose->fact : NULL;
    if (fact == NULL || fact->body_case != EPHOR__FACT__BODY_SILENCE_REQUEST)
        return false;
    const Ephor__SilenceRequest *asked = fact->silence_request;
    return asked->ticket != 0 && asked->kind == EPHOR__SILENCE_KIND__ACKNOWLEDGEMENT && !asked->off;
}

static int judge_status(const struct callers *callers, const Ephor__Message *m, int fd,
                        struct errbuf *e)
{
    int role = role_for(m);
    bool is_passive = m->body_case == EPHOR__MESSAGE__BODY_PASSIVE_RESULTS; /* answered at once */
    if (role == NO_PROOF || (callers->has_links && is_acknowledgement_by_link(m)) ||
        (is_passive && m->caller != NULL && callers_know_passive_secret(callers, m->caller->token)))
        return ERR_OK;
    if (role == FORBIDDEN)
        return err_set(e, ERR_DENIED, "it may not send this message");
    return callers_judge(callers, m->caller, fd, (enum token_role)role, !is_passive, e);
}

int message_check_permission(const struct callers *callers, Ephor__Role role,
                             const Ephor__Message *m, int fd, struct errbuf *e)
{
    const Ephor__Fact *fact =
        m->body_case == EPHOR__MESSAGE__BODY_PROPOSE ? m->propose->fact : NULL;
    int kind = fact == NULL ? EPHOR__FACT__BODY__NOT_SET : (int)fact->body_case;
    bool may = false;
    if (role == EPHOR__ROLE__STATUS)
        return judge_status(callers, m, fd, e);
    if (role == EPHOR__ROLE__CHECKER)
        may = kind == EPHOR__FACT__BODY_OPINIONS ||
              m->body_case == EPHOR__MESSAGE__BODY_FAILED_CHECKS ||
              m->body_case == EPHOR__MESSAGE__BODY_CHECKER_STATE ||
              m->body_case == EPHOR__MESSAGE__BODY_LINK_PROBED ||
              m->body_case == EPHOR__MESSAGE__BODY_HOSTS_RETURNED ||
              m->body_case == EPHOR__MESSAGE__BODY_RELAYED_RESULTS;
    else if (role == EPHOR__ROLE__ACTOR)
        may = kind == EPHOR__FACT__BODY_OUTCOME || kind == EPHOR__FACT__BODY_REACH ||
              kind == EPHOR__FACT__BODY_READY || kind == EPHOR__FACT__BODY_POSITIONS ||
              (kind == EPHOR__FACT__BODY_REPAIR && fact->repair->restored[0] != '\0') ||
              kind == EPHOR__FACT__BODY_ROLL_REPORT || kind == EPHOR__FACT__BODY_FRESH_LOGIN ||
              m->body_case == EPHOR__MESSAGE__BODY_LEAD_HEARD ||
              m->body_case == EPHOR__MESSAGE__BODY_LOGIN_RESULT;
    return may ? ERR_OK : err_set(e, ERR_DENIED, "it may not send this message");
}
