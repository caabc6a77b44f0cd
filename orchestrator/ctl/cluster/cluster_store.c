/* ephorctl cluster log, backup, restore, recover: the storage of this controller, without the
 * daemon or beside it. */
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/roster.h"
#include "orchestrator/consensus/store/store_tools.h"
#include "orchestrator/ctl/cluster/backup_files.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/raft/raft.h"
#include "orchestrator/sys/now.h"

#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static int fail(const struct errbuf *e)
{
    out_error("%s", e->text);
    return CTL_FAILED;
}

/* ---------------------------------------------------------------- log */

static void describe_fact(const struct store_entry *entry, char text[128])
{
    static const char *const names[] = {
        [EPHOR__FACT__BODY_POLICY] = "policy",
        [EPHOR__FACT__BODY_OPINIONS] = "opinions",
        [EPHOR__FACT__BODY_TICK] = "tick",
        [EPHOR__FACT__BODY_OUTCOME] = "outcome",
        [EPHOR__FACT__BODY_LEADER] = "leader",
        [EPHOR__FACT__BODY_REQUEST] = "request",
        [EPHOR__FACT__BODY_CONNECTIVITY] = "sight",
        [EPHOR__FACT__BODY_REACH] = "reach",
        [EPHOR__FACT__BODY_CALM] = "calm",
        [EPHOR__FACT__BODY_CONTROLLER_LIST] = "board",
        [EPHOR__FACT__BODY_PRESENCE] = "presence",
        [EPHOR__FACT__BODY_OBSERVER] = "observer",
        [EPHOR__FACT__BODY_CENSUS] = "census",
        [EPHOR__FACT__BODY_FREEZE] = "freeze",
        [EPHOR__FACT__BODY_READY] = "ready",
        [EPHOR__FACT__BODY_FRESH_LOGIN] = "fresh login",
        [EPHOR__FACT__BODY_POSITIONS] = "positions",
        [EPHOR__FACT__BODY_SILENCE_REQUEST] = "attention",
        [EPHOR__FACT__BODY_NOTIFICATION] = "told",
        [EPHOR__FACT__BODY_ANNOUNCE] = "announce",
        [EPHOR__FACT__BODY_LOGOUT] = "logout",
        [EPHOR__FACT__BODY_REVOCATION] = "revocation",
        [EPHOR__FACT__BODY_TOKEN_LIST] = "tokens",
        [EPHOR__FACT__BODY_STORED_FILES] = "files",
        [EPHOR__FACT__BODY_OVERLOAD] = "overload",
        [EPHOR__FACT__BODY_ROLL_REQUEST] = "roll request",
        [EPHOR__FACT__BODY_ROLL_REPORT] = "roll report",
        [EPHOR__FACT__BODY_SOURCE_CHANGE] = "source change",
        [EPHOR__FACT__BODY_ACCEPT_ABSENCE] = "accept absence",
        [EPHOR__FACT__BODY_ROLL_CLUSTER] = "roll cluster",
        [EPHOR__FACT__BODY_ROLL_STEP] = "roll step",
    };
    Ephor__Fact *fact = ephor__fact__unpack(NULL, entry->size, entry->bytes);
    const char *name = NULL;
    if (fact != NULL && (size_t)fact->body_case < sizeof(names) / sizeof(names[0]))
        name = names[fact->body_case];
    if (name == NULL)
        text_copy(text, 128, "not known to this version");
    else if (fact->author == 0)
        text_copy(text, 128, name);
    else
        text_format(text, 128, "%s, from controller %u (%llu)", name, fact->author,
                    (unsigned long long)fact->sequence);
    ephor__fact__free_unpacked(fact, NULL);
}

static void describe_members(const struct store_entry *entry, char text[128])
{
    Ephor__Membership *m = ephor__membership__unpack(NULL, entry->size, entry->bytes);
    text_copy(text, 128, "members:");
    size_t used = strlen(text);
    for (size_t i = 0; m != NULL && i < m->n_members; i++) {
        static const char *const kinds[] = {"", "", " (learner)", " (witness)"};
        const Ephor__ClusterMember *member = m->members[i];
        text_format(text + used, 128 - used, " %s%s", member->name,
                    member->kind <= EPHOR__MEMBER_KIND__WITNESS ? kinds[member->kind] : "");
        used = strlen(text);
    }
    ephor__membership__free_unpacked(m, NULL);
}

static void print_entry(void *data, const struct store_entry *entry)
{
    const struct ctl *ctl = data;
    char text[128] = "a term begins";
    if (entry->kind == RAFT_ENTRY_DATA)
        describe_fact(entry, text);
    else if (entry->kind == RAFT_ENTRY_CONFIG)
        describe_members(entry, text);
    if (ctl->is_json) {
        json_t *line =
            json_pack("{s:I, s:I, s:I, s:s}", "index", (json_int_t)entry->index, "term",
                      (json_int_t)entry->term, "size", (json_int_t)entry->size, "text", text);
        out_json(line);
        json_decref(line);
    } else {
        out_line("%8llu  term %-6llu %7zu bytes  %s", (unsigned long long)entry->index,
                 (unsigned long long)entry->term, entry->size, text);
    }
}

int show_cluster_log(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    int err = store_look(ctl_state_dir(ctl), (uint64_t)ctl->count, print_entry,
                         (void *)(uintptr_t)ctl, &e);
    return err == ERR_OK ? CTL_OK : fail(&e);
}

/* ---------------------------------------------------------------- copies */

/* Returns NULL if --state-dir names another installation than that of the configuration. A file in
 * a directory such as /etc must not bring all its neighbours into a backup. */
static const char *find_config_dir(const struct ctl *ctl, char dir[PATH_MAX])
{
    struct ctl usual = *ctl;
    usual.state_dir = NULL;
    if (ctl->config == NULL && strcmp(ctl_state_dir(&usual), ctl_state_dir(ctl)) != 0)
        return NULL;
    system_sibling(dir, ctl_config_path(ctl), "");
    if (dir[0] != '\0')
        dir[strlen(dir) - 1] = '\0';
    return strstr(basename(dir), "ephor") != NULL ? dir : NULL;
}

int cluster_backup(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    struct backup_counts counts = {0};
    char dir[PATH_MAX];
    const char *path = ctl->operands[1];
    const struct backup_places places = {ctl_state_dir(ctl), find_config_dir(ctl, dir)};
    if (store_backup(places.state_dir, path, &e) != ERR_OK)
        return fail(&e);
    if (backup_files_add(path, &places, &counts, &e) != ERR_OK ||
        backup_files_verify(path, &e) != ERR_OK) {
        unlink(path);
        return fail(&e);
    }
    printf("%s is a verified copy of the log%s.\n", path,
           counts.history > 0 ? ", the history and the graphs" : "");
    if (counts.config > 0)
        printf("It also has %s with its private keys: keep it where only administrators can read "
               "it.\n",
               dir);
    else
        puts("It has no keys: save the directory of the configuration yourself.");
    return CTL_OK;
}

/* The restored configuration may name another state directory than the usual one. */
static int restore_all(const struct ctl *ctl, struct backup_counts *counts, struct errbuf *e)
{
    char dir[PATH_MAX];
    const char *path = ctl->operands[1];
    int err = backup_files_verify(path, e);
    if (err == ERR_CORRUPT) /* The store's advice is to restore a backup. */
        return err_set(e, err, "%s is damaged or incomplete: copy it again, or use another backup",
                       path);
    if (err == ERR_OK && find_config_dir(ctl, dir) != NULL)
        err = backup_files_restore_config(path, dir, counts, e);
    else if (err == ERR_OK)
        fputs("The keys and the configuration are not restored. For those, add --config with the "
              "path of an ephor.conf in a directory such as /etc/ephor.\n",
              stderr);
    if (err != ERR_OK)
        return err;
    if (counts->config > 0)
        printf("Restored %zu %s in %s\n", counts->config, counts->config == 1 ? "file" : "files",
               dir);
    ctl->directories->is_known = false;
    mkdir(ctl_state_dir(ctl), 0750); /* A new machine has none; errors are reported below. */
    err = store_restore(ctl_state_dir(ctl), path, e);
    return err == ERR_OK ? backup_files_restore_history(path, ctl_state_dir(ctl), counts, e) : err;
}

int cluster_restore(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    struct backup_counts counts = {0};
    if (restore_all(ctl, &counts, &e) != ERR_OK)
        return fail(&e);
    printf("%s is in place in %s%s.\nA single controller can be started now. Other controllers of "
           "its cluster would reject it:\n'ephorctl cluster recover' lets it continue alone; then "
           "add the others again with\n'ephorctl cluster add'.\n",
           ctl->operands[1], ctl_state_dir(ctl),
           counts.history > 0 ? ", with the history and the graphs" : "");
    return CTL_OK;
}

/* ---------------------------------------------------------------- a majority that is lost */

int cluster_recover(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    Ephor__Membership *before;
    char author[64];
    const struct passwd *user = getpwuid(getuid());
    puts("This makes this controller the only member of its cluster. Do it only when a majority "
         "of\nthe controllers is permanently lost, on the one with the longest log ('ephorctl "
         "cluster\nlog'), and with ephord stopped here. Entries that only the lost controllers had "
         "are lost. If\none of them returns, it is rejected; add it again with an empty state "
         "directory.");
    if (!ask_yes(ctl, "Go on alone?"))
        return CTL_FAILED;
    text_format(author, sizeof(author), "%s via ephorctl", user == NULL ? "?" : user->pw_name);
    if (store_recover(ctl_state_dir(ctl), author, now_wall_ms(), &before, &e) != ERR_OK)
        return fail(&e);
    puts("Done. Start ephord. It is a new cluster now, so hand each node over to it:\n'ephorctl "
         "status' names the command. Then add the other controllers again.\nObservers are "
         "rejected, too: remove them and add them again.");
    if (before != NULL && before->n_members > 1)
        puts("Services with data are not started or moved until 'ephorctl cluster "
             "takeover\n--accept-loss', because the others may have known of newer data.");
    if (before != NULL && (before->fences || roster_gateway(before)[0] != '\0'))
        puts("The tie-breaker is kept; 'ephorctl cluster status' shows it.");
    ephor__membership__free_unpacked(before, NULL);
    return CTL_OK;
}
