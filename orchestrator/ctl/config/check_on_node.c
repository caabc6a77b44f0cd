#include "orchestrator/ctl/config/check_on_node.h"

#include "checks/remote_check.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/node_question.h"

#include <string.h>

const Ephor__Node *check_on_node_find(const Ephor__Policy *policy, const Ephor__Check *check)
{
    if (check->kind != EPHOR__CHECK_KIND__NODE_PLUGIN &&
        check->kind != EPHOR__CHECK_KIND__NODE_FIGURE)
        return NULL;
    for (size_t i = 0; i < check->n_argv; i++)
        if (strchr(check->argv[i], '\n') != NULL) /* The words travel as lines. */
            return NULL;
    const Ephor__Node *node =
        policy->nodes[check->scope == EPHOR__SCOPE__NODE ? check->target
                                                         : policy->members[check->target]->node];
    return node->transport == EPHOR__TRANSPORT__SSH ? node : NULL;
}

static void describe_login(const struct conf_local *local, const Ephor__Node *node,
                           struct login *login)
{
    *login = (struct login){.port = (uint16_t)node->port, .uses_sudo = node->sudo};
    text_copy(login->node, sizeof(login->node), node->name);
    text_copy(login->host, sizeof(login->host), node->address);
    text_copy(login->user, sizeof(login->user), node->user);
    text_copy(login->host_key, sizeof(login->host_key), node->host_key);
    for (const struct conf_ssh *ssh = local->ssh; ssh < local->ssh + local->ssh_count; ssh++) {
        if (ssh->node[0] == '\0' ? login->key_path == NULL : strcmp(ssh->node, node->name) == 0) {
            login->key_path = ssh->key_path;
            login->jump = ssh->jump;
            login->known_hosts_path = ssh->known_hosts_path;
        }
    }
}

static ProtobufCBinaryData bytes_of(const char *text)
{
    return (ProtobufCBinaryData){.data = (uint8_t *)(uintptr_t)text, .len = strlen(text) + 1};
}

static void judge(const Ephor__Check *check, struct node_answer *answer, struct observation *seen)
{
    Ephor__RemoteCheckDone done = EPHOR__REMOTE_CHECK_DONE__INIT;
    if (check->kind == EPHOR__CHECK_KIND__NODE_PLUGIN && answer->out.data != NULL)
        mask_plugin_output(answer->out.data);
    mask_text(answer->error);
    done.timed_out = answer->has_timed_out;
    done.status = answer->status;
    done.out = bytes_of(buf_string(&answer->out));
    done.err = bytes_of(answer->has_ended ? answer->error : "");
    done.truncated = answer->out.failed;
    done.took_us = answer->took_us;
    remote_check_judge(check, &done, seen);
}

bool check_on_node_run(const struct conf_local *local, const Ephor__Node *node,
                       const Ephor__Check *check, struct observation *seen)
{
    const struct node_question question = {(const char *const *)check->argv, check->n_argv,
                                           check->timeout_ms};
    struct node_answer answer;
    struct login login;
    describe_login(local, node, &login);
    if (login.key_path == NULL) {
        out_error("the file here names no SSH key for %s: run 'ephorctl config pull'", node->name);
        return false;
    }
    bool has_login = node_ask(&login, &question, &answer);
    bool has_result = answer.has_ended || answer.has_timed_out;
    if (has_result)
        judge(check, &answer, seen);
    else if (has_login)
        out_error("%s: %s", node->name, answer.error);
    buf_close(&answer.out);
    return has_result;
}
