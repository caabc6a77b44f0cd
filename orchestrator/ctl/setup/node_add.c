/* ephorctl node add: confirm a node's host key and test the login, write both to the configuration,
 * and apply it. The key is part of the policy, so all controllers get it, also later ones. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/ctl/ensure.h"
#include "orchestrator/ctl/setup/node_edit.h"
#include "orchestrator/ctl/setup/node_inspect.h"
#include "orchestrator/ctl/setup/node_program.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/now.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { ASK_MS = 2000, LOGINS_MS = 15000 /* a refused login is repeated after about 10 s */ };

struct addition {
    const struct ctl *ctl;
    const char *config;
    bool is_daemons; /* the running ephord reads this file */
    struct conf *conf;
    const char *file; /* that has the node, or gets it */
    struct usual_login usual;
    struct login login;
    bool has_changed; /* the file or the active policy */
};

static struct conf *load(const struct ctl *ctl, const char *path)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    conf_load_flags(path, CONF_ELSEWHERE, &conf, &report);
    if (conf == NULL)
        report_config(ctl, path, NULL, &report);
    conf_report_close(&report);
    return conf;
}

/* ---------------------------------------------------------------- the node */

static bool describe_existing(const struct ctl *ctl, struct addition *add,
                              const struct conf_value *entry)
{
    struct conf_scope node = conf_scope_of(&add->conf->doc, "nodes.*", entry);
    const char *address = conf_setting_text(&node, "address");
    struct login *login = &add->login;
    if (conf_node_transport(&add->conf->doc, entry) != EPHOR__TRANSPORT__SSH) {
        out_error("%s is not reached over SSH: see its transport in %s", entry->name,
                  entry->file->name);
        return false;
    }
    if (ctl->operand_count > 2 && (strcmp(address, login->host) != 0 ||
                                   (login->port != 0 && login->port != add->usual.port))) {
        out_error("%s:%u: %s already exists with the address %s, port %u; edit it there",
                  entry->file->name, entry->line, entry->name, address, add->usual.port);
        return false;
    }
    if (login->user[0] != '\0' && strcmp(login->user, add->usual.user) != 0) {
        out_error("%s:%u: %s already exists with the user %s; edit ssh.user there",
                  entry->file->name, entry->line, entry->name, add->usual.user);
        return false;
    }
    add->file = entry->file->name;
    text_copy(login->host_key, sizeof(login->host_key), conf_setting_text(&node, "host_key"));
    return login_parse(login, entry->name, address);
}

static bool describe(const struct ctl *ctl, struct addition *add, const char *name)
{
    const struct conf_doc *doc = &add->conf->doc;
    const struct conf_value *entry = conf_value_child(conf_doc_map(doc, "nodes"), name);
    struct conf_scope ssh = entry == NULL ? conf_scope_top(doc, "ssh") : conf_scope_ssh(doc, entry);
    struct login *login = &add->login;
    add->file = add->config;
    add->usual = (struct usual_login){.user = conf_setting_text(&ssh, "user"),
                                      .port = (uint16_t)conf_setting_u32(&ssh, "port"),
                                      .uses_sudo = conf_setting_bool(&ssh, "sudo")};
    *login = (struct login){.may_hold = !ctl->wants_all};
    login->key_path = conf_setting_path(&ssh, "key");
    login->jump = conf_setting_text(&ssh, "jump");
    login->known_hosts_path = conf_setting_path(&ssh, "known_hosts");
    if (entry == NULL && ctl->operand_count < 3) {
        out_error("%s has no node '%s'; add its address to the command", add->config, name);
        return false;
    }
    if (!login_set_user(login, ctl->setup.user) ||
        (ctl->operand_count > 2 && !login_parse(login, name, ctl->operands[2])) ||
        (entry != NULL && !describe_existing(ctl, add, entry)))
        return false;
    if (login->port == 0)
        login->port = add->usual.port;
    if (login->user[0] == '\0')
        text_copy(login->user, sizeof(login->user), add->usual.user);
    login->is_sudo_optional = strcmp(login->user, add->usual.user) != 0;
    login->uses_sudo =
        login->is_sudo_optional ? strcmp(login->user, "root") != 0 : add->usual.uses_sudo;
    return true;
}

/* ---------------------------------------------------------------- the file */

static void print_entry(const struct addition *add)
{
    struct buf entry;
    buf_init(&entry, 2 * LOGIN_HOST_KEY_SIZE);
    node_edit_write(&entry, &add->login, &add->usual, "\n");
    printf("The group 'nodes' of %s needs these settings:\n%s", add->file, buf_string(&entry));
    buf_close(&entry);
}

static int replace(const struct ctl *ctl, struct addition *add, const struct buf *old,
                   const struct buf *fresh)
{
    struct errbuf e;
    if (system_replace(add->file, fresh, &e) != ERR_OK) {
        out_error("%s", e.text);
        return CTL_FAILED;
    }
    struct conf *conf = load(ctl, add->config);
    if (conf != NULL) {
        conf_free(conf);
        add->has_changed = true;
        printf("%s is in %s, with its host key\n", add->login.node, add->file);
        return CTL_OK;
    }
    if (system_replace(add->file, old, &e) == ERR_OK)
        out_error("the change was undone");
    else
        out_error("the change could not be undone: %s", e.text);
    return CTL_FAILED;
}

static int write_node(const struct ctl *ctl, struct addition *add)
{
    struct buf old, fresh;
    struct errbuf e;
    int code = CTL_FAILED;
    int err = file_read(add->file, &system_bytes, &old, &e);
    buf_init(&fresh, old.size + 2 * LOGIN_HOST_KEY_SIZE);
    if (err != ERR_OK)
        out_error("%s", e.text);
    else if (!node_edit(&old, &add->login, &add->usual, &fresh))
        out_error("%s is not UTF-8: edit it yourself, and run 'ephorctl config apply'", add->file);
    else
        code = strcmp(buf_string(&old), buf_string(&fresh)) == 0 ? CTL_OK
                                                                 : replace(ctl, add, &old, &fresh);
    if (code != CTL_OK)
        print_entry(add);
    file_close(&old);
    buf_close(&fresh);
    return code;
}

/* ---------------------------------------------------------------- the other controllers */

/* Returns whether all that run can log in. */
static bool judge_logins(const json_t *status, const char *node, bool prints)
{
    const json_t *logins =
        json_object_get(json_find(json_object_get(status, "nodes"), "name", node), "logins");
    bool can_all = true;
    FOR_EACH_JSON (controller, json_object_get(status, "controllers")) {
        const json_t *login = json_find(logins, "controller", json_text(controller, "name"));
        const char *error = login == NULL ? "it has not reported yet" : json_text(login, "error");
        bool is_there = json_flag(controller, "there");
        if (!json_flag(controller, "looks"))
            continue;
        can_all &= !is_there || error[0] == '\0';
        if (!prints)
            continue;
        out_line("  from %s: %s", json_text(controller, "name"),
                 !is_there          ? "not tested: it is absent"
                 : error[0] == '\0' ? "ok"
                                    : error);
    }
    return can_all;
}

static int await_logins(const struct ctl *ctl, const char *node, int64_t until_ms)
{
    printf("Logins to %s:\n", node);
    fflush(stdout);
    for (;; usleep(POLL_MS * 1000)) {
        json_t *status;
        int code = ctl_get_about(ctl, node, &status);
        if (code != CTL_OK)
            return code;
        bool is_over = judge_logins(status, node, false) || now_mono_ms() >= until_ms;
        code = is_over && judge_logins(status, node, true) ? CTL_OK : CTL_FAILED;
        json_decref(status);
        if (is_over)
            return code;
    }
}

static int activate(const struct ctl *ctl, const struct addition *add, const json_t *names)
{
    struct ctl applying = *ctl;
    if (!add->is_daemons) {
        puts("No running ephord reads this file: it applies at the next start or reload.");
        return CTL_OK;
    }
    applying.operand_count = 1;
    applying.forces = false;  /* That option only concerns edited scripts. */
    applying.is_quiet = true; /* The file would warn that nothing uses the new node yet. */
    int code = apply_config(&applying);
    if (code == CTL_FAILED && !ctl->wants_all)
        puts("If other nodes lack their host keys, too, run: ephorctl node add --all");
    if (code != CTL_OK)
        return code;
    int64_t until_ms = now_mono_ms() + LOGINS_MS;
    FOR_EACH_JSON (name, names) {
        int result = await_logins(ctl, json_string_value(name), until_ms);
        code = code == CTL_OK ? result : code;
    }
    return code;
}

/* ---------------------------------------------------------------- the command */

/* Would applying the file undo what was applied on another controller? */
static bool is_outdated(const struct ctl *ctl, struct addition *add, const json_t *daemon)
{
    char digest[DIGEST_SIZE];
    int code;
    Ephor__Policy *active = fetch_policy(ctl, 0, digest, &code);
    json_t *changes = json_array();
    if (active != NULL) {
        report_changes(ctl, active, conf_policy(add->conf), changes);
        ephor__policy__free_unpacked(active, NULL);
    }
    bool removes = json_find(changes, "change", "removed") != NULL;
    bool was_replaced = json_array_size(changes) > 0 && json_flag(daemon, "file_is_outdated");
    add->has_changed |= json_array_size(changes) > 0;
    json_decref(changes);
    return removes || was_replaced;
}

static json_t *list_names(const struct ctl *ctl, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    json_t *names = json_array();
    if (!ctl->wants_all)
        json_array_append_new(names, json_string_nocheck(ctl->operands[1]));
    for (size_t i = 0; ctl->wants_all && i < policy->n_nodes; i++)
        if (policy->nodes[i]->transport == EPHOR__TRANSPORT__SSH)
            json_array_append_new(names, json_string(policy->nodes[i]->name));
    return names;
}

static bool update_scripts(const struct login_session *session, void *data)
{
    const struct addition *add = data;
    return node_program_update_scripts(add->ctl, session, conf_policy(add->conf));
}

static int add_node(const struct ctl *ctl, struct addition *add, const char *name)
{
    if (!describe(ctl, add, name) || !login_verify(ctl, &add->login))
        return CTL_FAILED;
    if (ctl->setup.updates_scripts && ctl->is_dry_run)
        printf("Would update the scripts for databases on %s\n", name);
    else if (ctl->setup.updates_scripts && !login_visit(&add->login, update_scripts, add))
        return CTL_FAILED;
    if (!ctl->is_dry_run)
        return write_node(ctl, add);
    print_entry(add);
    return CTL_OK;
}

/* One run names all nodes that fail, and keeps the keys of the others. */
static int add_nodes(const struct ctl *ctl, struct addition *add, const json_t *daemon)
{
    if (!ctl->is_dry_run && add->is_daemons && is_outdated(ctl, add, daemon)) {
        out_error("%s is outdated or lacks parts of the active policy, so applying it would undo "
                  "changes: see 'ephorctl config diff', then keep its edits with 'ephorctl config "
                  "apply' or drop them with 'ephorctl config pull'. If the file "
                  "needs a node's host_key for that, --dry-run prints it",
                  add->config);
        return CTL_REFUSED;
    }
    json_t *names = list_names(ctl, add->conf);
    size_t failed = 0;
    FOR_EACH_JSON (name, names)
        failed += add_node(ctl, add, json_string_value(name)) != CTL_OK;
    if (failed > 0 && ctl->wants_all)
        out_error("%zu of %zu nodes failed, so nothing was applied", failed,
                  json_array_size(names));
    int code = failed > 0 ? CTL_FAILED : ctl->is_dry_run ? CTL_OK : activate(ctl, add, names);
    json_decref(names);
    return code;
}

static int inspect(const struct ctl *ctl, struct addition *add)
{
    const char *name = ctl->operands[1];
    if (conf_value_child(conf_doc_map(&add->conf->doc, "nodes"), name) == NULL) {
        out_error("%s has no node '%s'; add it with 'ephorctl node add'", add->config, name);
        return CTL_FAILED;
    }
    return describe(ctl, add, name) ? node_inspect(add->conf, &add->login) : CTL_FAILED;
}

int run_node(const struct ctl *ctl)
{
    struct addition add = {.ctl = ctl};
    struct errbuf e;
    bool inspects = strcmp(ctl->operands[0], "inspect") == 0;
    if (!inspects && strcmp(ctl->operands[0], "add") != 0) {
        out_error("there is no 'node %s': it is 'node add NAME [ADDRESS]' or 'node inspect NAME'; "
                  "'ephorctl nodes' shows nodes",
                  ctl->operands[0]);
        return CTL_USAGE;
    }
    if (inspects && (ctl->operand_count != 2 || ctl->wants_all || ctl->ensures)) {
        out_error("usage: ephorctl node inspect NODE [--config FILE]");
        return CTL_USAGE;
    }
    if (ctl->wants_all != (ctl->operand_count == 1)) {
        out_error("usage: ephorctl node add NODE [ADDRESS], or ephorctl node add --all");
        return CTL_USAGE;
    }
    if (!is_for_this_machine(ctl))
        return CTL_USAGE;
    json_t *daemon = ctl_ask(ctl, "/api/v1/config", ASK_MS, &e);
    const char *daemons = json_text(daemon, "path");
    add.config = ctl->config != NULL ? ctl->config : daemons[0] == '/' ? daemons : CONFIG_PATH;
    add.is_daemons = strcmp(add.config, daemons) == 0;
    if (add.is_daemons && !inspects && !ctl->is_dry_run)
        pull_config_if_unedited(ctl);
    add.conf = load(ctl, add.config);
    int code = add.conf == NULL ? CTL_FAILED
               : inspects       ? inspect(ctl, &add)
                                : add_nodes(ctl, &add, daemon);
    if (code == CTL_OK && !ctl->is_dry_run)
        ensure_report(ctl, add.has_changed);
    conf_free(add.conf);
    json_decref(daemon);
    return code;
}
