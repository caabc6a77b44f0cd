/* ephorctl cluster status: the controllers, who leads, and how far each one's log is. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/output/table.h"
#include "orchestrator/sys/pki/pki.h"

#include <stdio.h>
#include <string.h>

static void cell_kind(struct cell *cell)
{
    const char *kind = json_text(cell->row, "kind"), *wanted = json_text(cell->row, "wanted");
    text_format(cell->text, CELL_SIZE, strcmp(kind, wanted) == 0 ? "%s" : "%s, will be %s", kind,
                wanted);
}

static void cell_role(struct cell *cell)
{
    const json_t *member = cell->row;
    bool leads = json_flag(member, "leads");
    cell->colour = leads ? COLOUR_GREEN : NULL;
    cell->value = leads                            ? "leader"
                  : json_flag(member, "is_this")   ? json_text(member, "role")
                  : !json_flag(member, "met")      ? "not connected yet"
                  : json_flag(member, "connected") ? "follower"
                                                   : "unreachable";
}

static void cell_link(struct cell *cell)
{
    cell->value = json_flag(cell->row, "is_this") ? "this one" : json_text(cell->row, "link");
    cell->colour = json_is_false(json_object_get(cell->row, "connected")) ? COLOUR_RED : NULL;
}

static void cell_log(struct cell *cell)
{
    const json_t *member = cell->row;
    if (json_object_get(member, "behind") == NULL)
        cell->value = json_flag(member, "is_this") ? "here" : "";
    else if (json_flag(member, "receiving_snapshot"))
        cell->value = "receives a snapshot";
    else if (json_number(member, "match_index") == 0)
        cell->value = "unknown";
    else if (json_number(member, "behind") == 0)
        cell->value = "up to date";
    else
        text_format(cell->text, CELL_SIZE, "%lld entries behind", json_number(member, "behind"));
}

static void cell_certificate(struct cell *cell)
{
    const json_t *certificate = json_object_get(cell->row, "certificate");
    long long days = json_number(certificate, "days_left");
    if (json_object_get(certificate, "days_left") == NULL)
        return;
    if (days < 0)
        cell->value = "ended";
    else
        text_format(cell->text, CELL_SIZE, "%lld days left", days);
    cell->colour = days < PKI_ALARM_DAYS ? COLOUR_RED : days < PKI_WARN_DAYS ? COLOUR_YELLOW : NULL;
}

static const struct column member_columns[] = {TERMINAL_COLUMNS(CONTROLLER_COLUMNS)};

static void print_members(const struct ctl *ctl, const json_t *cluster)
{
    struct table table;
    table_begin(&table, ctl, member_columns);
    FOR_EACH_JSON (member, json_object_get(cluster, "members")) {
        if (json_flag(member, "is_this")) /* which knows what it is */
            json_object_set(member, "role", json_object_get(cluster, "role"));
        table_add(&table, member);
    }
    table_print(&table);
}

/* "": Raft, which is all that earlier versions have. */
static const char *external_engine(const json_t *cluster)
{
    const char *engine = json_text(json_object_get(cluster, "log"), "engine");
    return strcmp(engine, "raft") == 0 ? "" : engine;
}

static bool has_tie_breaker(const json_t *cluster)
{
    const json_t *tie_breaker = cluster_find_tie_breaker(cluster);
    return json_text(tie_breaker, "gateway")[0] != '\0' || json_flag(tie_breaker, "fence");
}

/* How many voters may fail before the rest can agree on nothing. */
static void print_tolerance(const json_t *cluster)
{
    size_t voters = 0, reached = 0;
    FOR_EACH_JSON (member, json_object_get(cluster, "members")) {
        if (strcmp(json_text(member, "kind"), "learner") == 0)
            continue;
        voters++;
        reached += json_flag(member, "is_this") || json_flag(member, "connected");
    }
    if (external_engine(cluster)[0] != '\0') {
        printf("The log is in %s: one voter that reaches it is enough; %zu of %zu reached from "
               "here.\n",
               external_engine(cluster), reached, voters);
        return;
    }
    const json_t *pair = json_object_get(cluster, "pair");
    size_t needed = voters / 2 + 1;
    printf("%zu voter%s, %zu needed, %zu reached from here: ", voters, voters == 1 ? "" : "s",
           needed, reached);
    if (reached < needed)
        puts("no quorum.");
    else if (voters == 2 && pair != NULL && has_tie_breaker(cluster) &&
             json_text(pair, "tie_breaker_problem")[0] == '\0')
        puts("if one machine fails, the other one goes on.");
    else if (reached == needed && voters > 1)
        puts("one more failure stops the cluster.");
    else
        printf("%zu more may fail.\n", reached - needed);
}

/* Returns false for a controller of an earlier version, which names no role. */
static bool print_role(const json_t *cluster, const json_t *pair)
{
    const char *role = json_text(pair, "role");
    bool is_automatic =
        has_tie_breaker(cluster) && json_text(pair, "tie_breaker_problem")[0] == '\0';
    if (strcmp(role, "partner") == 0)
        printf("This controller is a partner: the two decide together. If the other machine "
               "fails,\nthis one %s.\n",
               is_automatic ? "takes over"
                            : "needs 'ephorctl cluster takeover' in order to move anything");
    else if (strcmp(role, "sole voter") == 0)
        puts("This controller is the sole voter: it has taken over, and decides alone.\nThe other "
             "one gets its vote back when it has caught up.");
    else if (strcmp(role, "keeper") == 0)
        printf("This controller is a keeper: it may restart services, but cannot move anything "
               "until\nthe other one is back. If that machine is off, run 'ephorctl cluster "
               "takeover'.\n%s\n",
               json_flag(pair, "keeping") ? "This controller keeps the addresses where they are."
                                          : "Not all holders confirm their addresses to it.");
    else if (strcmp(role, "watcher") == 0)
        out_line("This controller is a watcher: it only checks and notifies, because %s. It acts "
                 "again when the cause ends.",
                 json_text(pair, "role_reason"));
    return role[0] != '\0';
}

static void print_pair(const json_t *cluster)
{
    const json_t *pair = json_object_get(cluster, "pair");
    if (pair == NULL || print_role(cluster, pair))
        return;
    if (json_flag(pair, "taken_over"))
        puts("One controller has taken over; the other one gets its vote back when it has caught "
             "up.");
    else if (json_flag(pair, "keeping"))
        puts("This controller keeps the addresses where they are, but cannot move "
             "anything.\nIf the other machine is off, run 'ephorctl cluster takeover'.");
    else if (!has_tie_breaker(cluster))
        puts("Each controller keeps the addresses without the other. There is no tie-breaker: if "
             "the\nactive machine fails, run 'ephorctl cluster takeover' on the other one.");
}

static void print_tie_breaker(const json_t *cluster)
{
    const json_t *pair = json_object_get(cluster, "pair");
    const json_t *tie_breaker = cluster_find_tie_breaker(cluster);
    if (!has_tie_breaker(cluster) && json_text(pair, "role")[0] != '\0')
        puts("There is no tie-breaker.");
    if (!has_tie_breaker(cluster) || external_engine(cluster)[0] != '\0')
        return;
    if (json_flag(tie_breaker, "fence"))
        fputs("The tie-breaker is a power-off by the fence devices", stdout);
    else
        printf("The tie-breaker is the gateway %s%s", json_text(tie_breaker, "gateway"),
               json_flag(tie_breaker, "strict") ? " (strict)" : "");
    if (json_text(pair, "tie_breaker_problem")[0] != '\0') {
        fputs(", but it does not work: ", stdout);
        out_text(json_text(pair, "tie_breaker_problem"));
    }
    puts(json_flag(tie_breaker, "set_aside")
             ? ".\nIt is set aside until it answers both controllers again."
             : ".");
}

static void print_dropped(const json_t *cluster)
{
    const json_t *all = json_object_get(cluster, "dropped");
    FOR_EACH_JSON (dropped, all) {
        out_line("%s has dropped what it had decided alone; its old log is %s:",
                 json_text(dropped, "controller"), json_text(dropped, "file"));
        if (json_flag(dropped, "served_data"))
            puts("  clients may have written to its services with data");
        if (json_number(dropped, "omitted") > 0)
            printf("  %lld earlier decisions, which are in its journal\n",
                   json_number(dropped, "omitted"));
        FOR_EACH_JSON (decision, json_object_get(dropped, "decisions"))
            out_line("  %s", json_is_string(decision) ? json_string_value(decision) : "");
    }
    if (json_array_size(all) > 0)
        puts("Repeat what you still need, then run 'ephorctl cluster clear-dropped'.");
}

static void print_cluster(const struct ctl *ctl, const json_t *cluster)
{
    const json_t *log = json_object_get(cluster, "log");
    const char *leader = json_text(cluster, "leader");
    printf("%s leads in term %lld; this controller is %s (%s), at entry %lld of %lld.\n",
           leader[0] != '\0' ? leader : "no controller", json_number(log, "term"),
           json_text(cluster, "controller"), json_text(cluster, "role"),
           json_number(log, "applied_index"), json_number(log, "last_index"));
    if (!json_flag(log, "storage_ok")) {
        fputs(external_engine(cluster)[0] != '\0' ? "Its " : "Its disk has a problem: ", stdout);
        out_line("%s", json_text(log, "storage_text"));
    }
    if (json_object_get(log, "repaired_up_to") != NULL)
        printf("Its log is damaged and is being repaired from the other controllers, up to entry "
               "%lld; until then it cannot become the leader.\n",
               json_number(log, "repaired_up_to"));
    const char *problem = json_text(json_object_get(cluster, "certificate"), "problem");
    if (problem[0] != '\0')
        out_line("Its newest certificate is not used: %s", problem);
    if (json_flag(cluster, "file_is_outdated"))
        puts("Its configuration file is outdated: 'ephorctl config pull' updates it.");
    else if (json_flag(cluster, "file_differs"))
        puts("Its configuration file differs from the active policy; 'ephorctl config diff' shows "
             "the differences.");
    putchar('\n');
    print_members(ctl, cluster);
    putchar('\n');
    if (json_flag(cluster, "removed"))
        puts("This controller was removed from the cluster: run 'systemctl disable --now ephor' "
             "here.");
    else
        print_tolerance(cluster);
    print_pair(cluster);
    print_tie_breaker(cluster);
    print_dropped(cluster);
    print_observers(ctl, cluster);
}

int show_cluster(const struct ctl *ctl)
{
    return ctl_show(ctl, "/api/v1/cluster", wants_rows(ctl) ? print_members : print_cluster);
}
