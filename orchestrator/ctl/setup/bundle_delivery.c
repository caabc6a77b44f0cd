/* actions/scripts/bundle.sh is the other end. */
#include "orchestrator/ctl/setup/bundle_delivery.h"

#include "actions/channel.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/rules/rules.h"
#include "orchestrator/ctl/setup/dialogue.h"

#include <stdio.h>
#include <unistd.h>

enum { ASK_MS = 2000 };

/* The bundle has private keys, so an equal name is not enough to send it to a node. */
static bool find_login(const struct conf_doc *doc, const char *address, struct login *login)
{
    const struct conf_value *nodes = conf_doc_map(doc, "nodes");
    int count = 0;
    if (nodes == NULL || !text_split_port(address, login->host, sizeof(login->host), &login->port))
        return false;
    for (const struct conf_value *entry = nodes->first; entry != NULL; entry = entry->next) {
        struct conf_scope node = conf_scope_of(doc, "nodes.*", entry);
        struct conf_scope ssh = conf_scope_ssh(doc, entry);
        if (strcmp(conf_setting_text(&node, "address"), login->host) != 0)
            continue;
        text_copy(login->node, sizeof(login->node), entry->name);
        text_copy(login->host_key, sizeof(login->host_key), conf_setting_text(&node, "host_key"));
        text_copy(login->user, sizeof(login->user), conf_setting_text(&ssh, "user"));
        login->port = (uint16_t)conf_setting_u32(&ssh, "port");
        login->uses_sudo = conf_setting_bool(&ssh, "sudo");
        login->key_path = conf_setting_path(&ssh, "key");
        login->jump = conf_setting_text(&ssh, "jump");
        login->known_hosts_path = conf_setting_path(&ssh, "known_hosts");
        count++;
    }
    return count == 1;
}

static bool send_bundle(const struct login_session *session, void *path)
{
    struct dialogue dialogue = {.session = session};
    dialogue_begin(&dialogue, channel_bundle_program, NULL);
    if (dialogue_wanted(&dialogue) != NULL)
        dialogue_send_file(&dialogue, path);
    return dialogue_end(&dialogue, "its setup has failed");
}

static bool has_joined(const struct ctl *ctl, const char *name)
{
    struct errbuf e;
    json_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ASK_MS, &e);
    bool is_so = json_flag(json_find(json_object_get(cluster, "members"), "name", name), "met");
    json_decref(cluster);
    return is_so;
}

bool bundle_deliver(const struct ctl *ctl, const struct conf *conf,
                    const struct plan_controller *controller, char *path)
{
    struct login login = {.port = 0};
    if (!find_login(&conf->doc, controller->address, &login))
        return true; /* The last lines of setup name the bundles that are left. */
    printf("Setting up the controller %s ...\n", controller->name);
    if (!login_visit(&login, send_bundle, path))
        return false;
    if (!has_joined(ctl, controller->name)) {
        out_error("%s belongs to another cluster: see 'ephorctl cluster status' there", login.node);
        return false;
    }
    unlink(path);
    return true;
}
