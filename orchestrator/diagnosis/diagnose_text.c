/* For people who were woken up: what is seen, and where to look first. */
#include "orchestrator/diagnosis/diagnose_text.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/translate.h"
#include "orchestrator/core/rules/data_hold.h"
#include "orchestrator/core/verdicts/controllers.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void diagnose_add(char line[DIAGNOSIS_SIZE], const char *fmt, ...)
{
    size_t used = strlen(line);
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(line + used, DIAGNOSIS_SIZE - used, _(fmt), ap);
    va_end(ap);
}

void diagnose_add_seats(const struct core *core, uint32_t seats, char line[DIAGNOSIS_SIZE])
{
    char name[NAME_SIZE];
    uint32_t left = survey_count(seats);
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        if ((seats & SEAT_BIT(seat)) == 0)
            continue;
        left--;
        diagnose_add(line, "%s%s", controllers_name(core, seat, name),
                     left > 1    ? ", "
                     : left == 1 ? _(" and ")
                                 : "");
    }
}

void diagnose_add_clause(char line[DIAGNOSIS_SIZE], const char *fmt, ...)
{
    if (line[0] != '\0')
        diagnose_add(line, "; ");
    size_t used = strlen(line);
    va_list ap;
    va_start(ap, fmt);
    text_vformat_words(line + used, DIAGNOSIS_SIZE - used, _(fmt), ap);
    va_end(ap);
}

/* The controllers are never the subject of a clause, so that it fits one as well as several. */
static void add_cause(char line[DIAGNOSIS_SIZE], enum cause cause, const char *who)
{
    switch (cause) {
    case CAUSE_WRONG:
        diagnose_add_clause(line, "checks from %s get an unexpected result", who);
        break;
    case CAUSE_REFUSED:
        diagnose_add_clause(line, "connections from %s are refused", who);
        break;
    case CAUSE_HUNG:
        diagnose_add_clause(line, "connections from %s are accepted but not answered", who);
        break;
    case CAUSE_SILENT:
        diagnose_add_clause(line, "checks from %s get no answer", who);
        break;
    case CAUSE_UNREACHABLE:
        diagnose_add_clause(line, "there is no route from %s", who);
        break;
    case CAUSE_BROKEN:
        diagnose_add_clause(line, "connections from %s are interrupted", who);
        break;
    case CAUSE_SLOW:
        diagnose_add_clause(line, "checks from %s get slow answers", who);
        break;
    case CAUSE_NAME:
        diagnose_add_clause(line, "the name does not resolve on %s", who);
        break;
    case CAUSE_CERTIFICATE:
        diagnose_add_clause(line, "checks from %s find a problem with the certificate", who);
        break;
    case CAUSE_LOCAL:
        diagnose_add_clause(line, "the check cannot be run on %s", who);
        break;
    case CAUSE_LOSS:
        diagnose_add_clause(line, "some packets from %s are lost", who);
        break;
    case CAUSE_REPORTED:
    case CAUSE_NONE:
    case CAUSE_COUNT:
        diagnose_add_clause(line, "checks from %s do not succeed", who);
        break;
    }
}

static const char *write_seats(const struct core *core, uint32_t seats, char who[DIAGNOSIS_SIZE])
{
    who[0] = '\0';
    diagnose_add_seats(core, seats, who);
    return who;
}

void diagnose_write_views(const struct core *core, const struct check_views *sight,
                          const struct census *census, char line[DIAGNOSIS_SIZE])
{
    char who[DIAGNOSIS_SIZE], observers[LINE_SIZE];
    core_census_text(census, observers);
    line[0] = '\0';
    if (survey_count(sight->bad) == 1 && (sight->good | sight->waiting | sight->unable) == 0 &&
        observers[0] == '\0')
        return;
    for (enum cause cause = CAUSE_NONE; cause < CAUSE_COUNT; cause++)
        if (sight->by_cause[cause] != 0)
            add_cause(line, cause, write_seats(core, sight->by_cause[cause], who));
    if (sight->good != 0)
        diagnose_add_clause(line, "checks from %s succeed", write_seats(core, sight->good, who));
    if (sight->waiting != 0)
        diagnose_add_clause(line, "there is no result from %s yet",
                            write_seats(core, sight->waiting, who));
    if (sight->unable != 0)
        diagnose_add_clause(line, "no checks are possible from %s",
                            write_seats(core, sight->unable, who));
    if (observers[0] != '\0')
        diagnose_add_clause(line, "among the observers, %s", observers);
}

void diagnose_write_answers(const struct core *core, uint32_t none, uint32_t some, uint32_t all,
                            char line[DIAGNOSIS_SIZE])
{
    char who[DIAGNOSIS_SIZE];
    line[0] = '\0';
    if (none != 0)
        add_cause(line, CAUSE_SILENT, write_seats(core, none, who));
    if (some != 0)
        diagnose_add_clause(line, "only some checks from %s get an answer",
                            write_seats(core, some, who));
    if (all != 0)
        diagnose_add_clause(line, "checks from %s get answers", write_seats(core, all, who));
}

void diagnose_add_ssh(const struct core *core, uint32_t up, uint32_t down,
                      char line[DIAGNOSIS_SIZE])
{
    char who[DIAGNOSIS_SIZE];
    if (up != 0)
        diagnose_add_clause(line, "SSH works from %s", write_seats(core, up, who));
    else if (down != 0)
        diagnose_add_clause(line, "SSH does not work");
}

/* ---------------------------------------------------------------- the next step */

/* Plugins and earlier releases state only in words what they have measured. */
static enum resource resource_in_words(const char *output)
{
    static const struct {
        const char *words, *first_word;
        enum resource resource;
    } kinds[] = {
        {"% full", "DISK ", RESOURCE_DISK},
        {"% of memory in use", "SWAP ", RESOURCE_MEMORY},
        {" processors (", "LOAD ", RESOURCE_LOAD},
        {"es are called ", "PROCS ", RESOURCE_PROCESSES},
        {" was changed ", "FILE_AGE ", RESOURCE_FILE},
        {" full in ", NULL, RESOURCE_TREND},
        {" critical in ", NULL, RESOURCE_TREND},
    };
    for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
        if (strstr(output, kinds[i].words) != NULL ||
            (kinds[i].first_word != NULL && text_starts_with(output, kinds[i].first_word)))
            return kinds[i].resource;
    return RESOURCE_NONE;
}

static enum resource resource_of(const struct check_more *more)
{
    return more->resource == RESOURCE_UNSTATED ? resource_in_words(more->text)
                                               : (enum resource)more->resource;
}

bool diagnose_is_measured(const struct core *core, int32_t check)
{
    return resource_of(core_check_more(core, core_check(core, check))) != RESOURCE_NONE;
}

static void next_for_limit(const struct check_more *more, const char *where,
                           char next[DIAGNOSIS_SIZE])
{
    static const char *const steps[RESOURCE_COUNT] = {
        [RESOURCE_DISK] =
            N_("free some space: 'df -h' and 'df -i' show which file system needs it"),
        [RESOURCE_MEMORY] = N_("find what uses the memory: 'ps -eo rss,args --sort=-rss | head'"),
        [RESOURCE_LOAD] = N_("find what causes the load: 'top', 'vmstat 1'"),
        [RESOURCE_PROCESSES] = N_(
            "check why the process is missing or runs too often: 'ps -ef', 'systemctl --failed'"),
        [RESOURCE_FILE] = N_("check the job that writes this file"),
        [RESOURCE_TREND] = N_("find what makes this value grow; its graph shows since when"),
        [RESOURCE_MOUNT] =
            N_("check the disk or the server of this mount: 'findmnt', 'dmesg -T | tail'"),
        [RESOURCE_UNIT] =
            N_("find why the unit has failed: 'systemctl --failed', 'journalctl -u UNIT'"),
        [RESOURCE_CLOCK] =
            N_("check that a time service runs and reaches its servers: 'timedatectl'"),
        [RESOURCE_RAID] = N_("find the missing device, or watch the rebuild: 'cat /proc/mdstat'"),
        [RESOURCE_OOM] = N_("find which process was killed: 'dmesg -T | grep -i killed'"),
    };
    enum resource resource = resource_of(more);
    char path[TEXT_SIZE];
    text_format(path, sizeof(path), "%.*s", (int)more->offender_size, more->text);
    char *aspect = strrchr(path, ' ');
    if (aspect != NULL && strcmp(aspect, " inodes") == 0)
        *aspect = '\0';
    /* People paste the command, and whoever mounts a file system chooses its path. */
    static const char harmless[] =
        "/-_.+,:@0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    if (resource == RESOURCE_DISK && path[0] == '/' && path[strspn(path, harmless)] == '\0' &&
        !text_starts_with(path, "/dev/"))
        diagnose_add(next,
                     "on %s, free some space: 'df -h', 'df -i' and 'du -xh %s | sort -h' show what "
                     "uses it",
                     where, path);
    else if (steps[resource] != NULL)
        diagnose_add(next, "on %s, %s", where, _(steps[resource]));
}

/* A verdict is also UNKNOWN while too few controllers have confirmed a failure. */
static bool is_unmeasurable(const struct core *core, const struct check *check)
{
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX; seat++) {
        const struct opinion *o = core_opinion(core, check, seat);
        if (o->is_known && o->state == STATE_UNKNOWN)
            return check->verdict == STATE_UNKNOWN;
    }
    return false;
}

static void next_for_wrong(const struct core *core, const struct concern *concern,
                           const char *where, char next[DIAGNOSIS_SIZE])
{
    const struct check *check = concern->check == NONE ? NULL : core_check(core, concern->check);
    if (concern->cause == CAUSE_REFUSED)
        diagnose_add(
            next, "on %s, check whether the service runs and listens ('ss -ltn'), and read its log",
            where);
    else if (concern->cause == CAUSE_BROKEN)
        diagnose_add(next, "on %s, read the log of the service to see why it closes connections",
                     where);
    else if (check != NULL &&
             (check->scope == SCOPE_NODE || !check->failover || concern->cause == CAUSE_REPORTED))
        diagnose_add(next, "on %s, fix what the check reports; 'ephorctl why %s' shows its output",
                     where, core_check_id(core, check));
    else if (check != NULL && is_unmeasurable(core, check))
        diagnose_add(
            next, "test whether %s serves its clients; if so, correct the login and settings of %s",
            where, core_check_id(core, check));
    else
        diagnose_add(next, "on %s, read the log of the service; it answers, so the network works",
                     where);
}

static void next_for_ill(const struct core *core, const struct concern *concern, const char *who,
                         char next[DIAGNOSIS_SIZE])
{
    const struct controller_state *c =
        concern->seat == 0 ? NULL : &core->controllers[concern->seat - 1];
    if (concern->cause == CAUSE_NAME)
        diagnose_add(next, "on %s, check /etc/resolv.conf and its name servers; try 'getent hosts'",
                     who);
    else if (concern->cause == CAUSE_LOCAL)
        diagnose_add(next,
                     "on %s, read 'journalctl -u ephor': a program is missing, or it is out of "
                     "memory or file descriptors",
                     who);
    else if (c != NULL && c->is_lagging)
        diagnose_add(next, "on %s, check load, stolen time and disk: 'vmstat 1'", who);
    else
        diagnose_add(next, "on %s, read 'journalctl -u ephor' and 'dmesg'", who);
}

static void next_for_parent(const struct core *core, const struct concern *concern,
                            char next[DIAGNOSIS_SIZE])
{
    diagnose_add(next, "%s", C_("a parent node first", "check"));
    for (int i = 0; i < PARENTS_MAX && core_node(core, concern->node)->parents[i] != NONE; i++)
        diagnose_add(next, "%s %s", i > 0 ? _(" and") : "",
                     core_node(core, core_node(core, concern->node)->parents[i])->name);
    diagnose_add(next, " first; %s is reached through it", core_node(core, concern->node)->name);
}

static void next_for_taken(const struct core *core, const struct concern *concern,
                           char next[DIAGNOSIS_SIZE])
{
    diagnose_add(next,
                 "find the machines that have it ('ip addr show to %s'), and remove it where Ephor "
                 "did not add it",
                 core_vip(core, core_check(core, concern->check)->target)->address);
}

/* An address that its node could not add does not answer, but the network is not the cause. */
static bool is_not_acquired(const struct core *core, const struct concern *concern)
{
    const struct check *check = concern->check == NONE ? NULL : core_check(core, concern->check);
    return check != NULL && check->scope == SCOPE_VIP && concern->node != NONE &&
           core_vip(core, check->target)->phase != VIP_HELD;
}

/* Commands for the node are of no use unless a login is known to work. */
static void next_for_network(const struct core *core, int32_t i, const char *where,
                             const char *address, char next[DIAGNOSIS_SIZE])
{
    bool can_log_in = false;
    for (uint32_t seat = 1; seat <= CONTROLLERS_MAX && i != NONE; seat++)
        can_log_in |=
            survey_counts(core, seat) && core_node(core, i)->reach_by[seat - 1] == REACH_UP;
    if (can_log_in)
        diagnose_add(
            next, "on %s, check 'ip -s link' and 'nft list ruleset', then the firewalls in between",
            where);
    else
        diagnose_add(next,
                     "check the switches and firewalls on the way to %s; on a controller, 'mtr %s' "
                     "shows where packets are lost",
                     where, address);
}

/* What needs the policy to be told. False: it is not one of these. */
static bool next_of_policy(const struct core *core, enum diagnosis_kind kind,
                           const struct concern *concern, char next[DIAGNOSIS_SIZE])
{
    struct decision hold;
    if (kind == DIAGNOSIS_PARENT)
        next_for_parent(core, concern, next);
    else if (kind == DIAGNOSIS_TAKEN)
        next_for_taken(core, concern, next);
    else if (kind == DIAGNOSIS_NETWORK && is_not_acquired(core, concern) &&
             data_hold_decides(core,
                               core_vip(core, core_check(core, concern->check)->target)->service,
                               NULL, &hold))
        diagnose_add(next, "%s", hold.text);
    else if (kind == DIAGNOSIS_NETWORK && is_not_acquired(core, concern))
        diagnose_add(next,
                     "%s has not acquired the address, and 'ephorctl journal' shows why; a user "
                     "other than root needs ssh.sudo, or sudo and the gate",
                     core_node(core, concern->node)->name);
    else
        return false;
    return true;
}

/* What to look at on the node. False: it is not one of these. */
static bool next_on_node(enum diagnosis_kind kind, const char *where, char next[DIAGNOSIS_SIZE])
{
    if (kind == DIAGNOSIS_HUNG)
        diagnose_add(next,
                     "on %s, find out what it waits for: its log, its database, 'ps -eo stat,args'",
                     where);
    else if (kind == DIAGNOSIS_SLOW)
        diagnose_add(
            next,
            "on %s, check load and disk ('vmstat 1') and the servers that the service depends on",
            where);
    else if (kind == DIAGNOSIS_DEAD)
        diagnose_add(next,
                     "check the console and power of %s; if it runs, check its network interface",
                     where);
    else
        return false;
    return true;
}

void diagnose_write_next(const struct core *core, enum diagnosis_kind kind,
                         const struct concern *concern, char next[DIAGNOSIS_SIZE])
{
    char name[NAME_SIZE];
    const char *where =
        concern->node == NONE ? _("its node") : core_node(core, concern->node)->name;
    const char *address =
        concern->node == NONE ? _("ADDRESS") : core_node(core, concern->node)->address;
    const char *who =
        concern->seat == 0 ? _("the controllers") : controllers_name(core, concern->seat, name);
    next[0] = '\0';
    if (next_of_policy(core, kind, concern, next) || next_on_node(kind, where, next))
        return;
    switch (kind) {
    case DIAGNOSIS_NONE:
    case DIAGNOSIS_PARENT:
    case DIAGNOSIS_TAKEN:
    case DIAGNOSIS_QUORUM: /* without one, the core decides nothing: the views tell it */
    case DIAGNOSIS_HUNG:
    case DIAGNOSIS_SLOW:
    case DIAGNOSIS_DEAD:
    case DIAGNOSIS_COUNT:
        break;
    case DIAGNOSIS_NETWORK:
        next_for_network(core, concern->node, where, address, next);
        break;
    case DIAGNOSIS_UNKNOWN:
        diagnose_add(
            next,
            "check again in a moment; 'ephorctl cluster status' shows which controllers can check");
        break;
    case DIAGNOSIS_WRONG:
    case DIAGNOSIS_REPORTED:
        next_for_wrong(core, concern, where, next);
        break;
    case DIAGNOSIS_LIMIT:
        next_for_limit(core_check_more(core, core_check(core, concern->check)), where, next);
        break;
    case DIAGNOSIS_PATH:
        diagnose_add(next, "%s is healthy; on %s, try 'ip route get %s' and 'mtr %s'", where, who,
                     address, address);
        break;
    case DIAGNOSIS_SSH:
        diagnose_add(next,
                     "on %s, run 'ephorctl node add %s': it verifies the host key, tests the login "
                     "and names what is missing",
                     concern->seat == 0 ? _("one of these controllers") : who, where);
        break;
    case DIAGNOSIS_CUT_OFF:
        diagnose_add(next,
                     "check the power and network of %s, and 'systemctl status ephor' if you can "
                     "log in; the other controllers continue without it",
                     who);
        break;
    case DIAGNOSIS_ILL:
        next_for_ill(core, concern, who, next);
        break;
    case DIAGNOSIS_NAME:
        diagnose_add(next, "try 'getent hosts NAME' on a controller; check the name servers and "
                           "the name in the configuration");
        break;
    case DIAGNOSIS_CERTIFICATE:
        diagnose_add(next, "renew the certificate on %s, and reload the service that uses it",
                     where);
        break;
    case DIAGNOSIS_MANY:
        diagnose_add(next,
                     "first check what they have in common: power, switch, storage, a deployment");
        break;
    }
}
