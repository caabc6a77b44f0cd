/* ephorctl token revoke. It marks the lines, from which ephord makes a fact of the log, and deletes
 * them once the cluster refuses the tokens. After a failure the marks stay, so that ephord finishes
 * the work when it can, and the command can be repeated. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/setup/https_setup.h"
#include "orchestrator/ctl/setup/start.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/ctl/tokens/token_file.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/cluster_files.h"
#include "orchestrator/sys/token.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { OBSTACLE_MS = 4000 /* outlasts most elections */, NAMES_MAX = 20 };

static bool has_text(const json_t *row, const char *key, const char *value)
{
    return strcmp(json_text(row, key), value) == 0;
}

static bool contains(const json_t *tokens, const json_t *token)
{
    return json_find(tokens, "key", json_text(token, "key")) != NULL;
}

static const json_t *list_controllers(const struct token_file *file)
{
    return token_file_is_used(file) ? json_object_get(file->daemon, "controllers") : NULL;
}

/* Replaces the lines of the name with marked lines for these tokens. */
static int rewrite(const struct token_file *file, const json_t *marked)
{
    struct errbuf e = {.text = "the file of tokens is too large"};
    struct buf text;
    int lock = token_file_lock(file->path, O_RDONLY);
    if (lock < 0)
        return CTL_FAILED;
    buf_init(&text, system_text.size_max);
    FOR_EACH_JSON (row, marked) {
        struct token token = {.is_revoked = true};
        char line[TOKEN_LINE_SIZE];
        const char *name = json_text(row, "name");
        text_copy(token.name, sizeof(token.name), text_is_name(name) ? name : "unknown");
        token_role_parse(json_text(row, "role"), &token.role);
        token_set_key(&token, strtoull(json_text(row, "key"), NULL, 16));
        token_write_line(&token, line);
        buf_format(&text, "%s\n", line);
    }
    json_auto_t *found = token_file_select(file->path, file->name, &text);
    bool is_done = found != NULL && !text.failed && system_replace(file->path, &text, &e) == ERR_OK;
    if (found != NULL && !is_done)
        out_error("%s", e.text);
    buf_close(&text);
    close(lock);
    return is_done ? CTL_OK : CTL_FAILED;
}

/* ---------------------------------------------------------------- other controllers */

static bool lacks_reports(const struct token_file *file)
{
    FOR_EACH_JSON (controller, list_controllers(file))
        if (json_flag(controller, "connected") && !json_flag(controller, "reported"))
            return true;
    return false;
}

/* A daemon that has just started does not know the tokens of the others yet. */
static void await_reports(struct token_file *file)
{
    int64_t end_ms = now_mono_ms() + ELECTION_MS;
    while (lacks_reports(file) && has_text(file->daemon, "obstacle", "") &&
           now_mono_ms() < end_ms) {
        usleep(POLL_MS * 1000);
        token_file_ask(file);
    }
}

/* A script that replaces a token on one controller after the other must not lose the new ones. So
 * a name means the tokens of other controllers only with --all. Returns those that are spared. */
static json_t *add_foreign(const struct token_file *file, json_t *revoked)
{
    json_t *spared = json_array();
    json_auto_t *controllers = json_array();
    json_array_extend(controllers, (json_t *)(uintptr_t)list_controllers(file));
    if (token_file_is_used(file)) /* The log also knows the tokens of those that are away. */
        json_array_extend(controllers, json_object_get(file->daemon, "shared"));
    FOR_EACH_JSON (controller, controllers) {
        FOR_EACH_JSON (row, json_object_get(controller, "tokens")) {
            bool has_id = has_text(row, "id", file->name);
            if ((!has_id && !has_text(row, "name", file->name)) || contains(revoked, row) ||
                contains(spared, row) || !has_text(row, "state", "valid"))
                continue;
            json_object_set(row, "controller", json_object_get(controller, "name"));
            json_array_append(has_id || file->ctl.wants_all ? revoked : spared, row);
        }
    }
    return spared;
}

/* Returns why one of the tokens may still be accepted in the quorum, or NULL. */
static const char *find_doubt(const struct token_file *file, const json_t *revoked,
                              char text[ERR_TEXT_SIZE])
{
    if (file->daemon == NULL)
        return file->e.text;
    FOR_EACH_JSON (row, revoked) {
        const json_t *own =
            json_find(json_object_get(file->daemon, "tokens"), "key", json_text(row, "key"));
        if (!token_file_is_read(file) || !text_starts_with(json_text(own, "state"), "revoked"))
            return "ephord has not read the change; see its log";
        if (!has_text(own, "state", "revoked")) {
            text_format(text, ERR_TEXT_SIZE, "this controller refuses the token, but %s",
                        has_text(file->daemon, "obstacle", "")
                            ? "the log has not recorded that"
                            : json_text(file->daemon, "obstacle"));
            return text;
        }
        FOR_EACH_JSON (controller, list_controllers(file)) {
            if (!json_flag(controller, "connected") ||
                (json_flag(controller, "reported") &&
                 !contains(json_object_get(controller, "tokens"), row)))
                continue;
            text_format(text, ERR_TEXT_SIZE, "%s has not confirmed it",
                        json_text(controller, "name"));
            return text;
        }
    }
    return NULL;
}

static int report_unfinished(const char *why)
{
    out_error("the revocation is not complete: %s. It is marked in the file, and ephord passes it "
              "on when it can; until then, run this command on each controller",
              why);
    return CTL_NO_LEADER;
}

static int await_refusal(struct token_file *file, const json_t *revoked)
{
    char text[ERR_TEXT_SIZE];
    for (int64_t begin_ms = now_mono_ms(), hopeful_ms = begin_ms;; usleep(POLL_MS * 1000)) {
        token_file_ask(file);
        const char *doubt = find_doubt(file, revoked, text);
        if (doubt == NULL)
            return CTL_OK;
        if (!token_file_is_read(file) || has_text(file->daemon, "obstacle", ""))
            hopeful_ms = now_mono_ms();
        if (now_mono_ms() - begin_ms > TOKEN_WAIT_MS || now_mono_ms() - hopeful_ms > OBSTACLE_MS)
            return report_unfinished(doubt);
    }
}

/* ---------------------------------------------------------------- the change */

static bool has_cluster(const struct conf *conf)
{
    struct cluster_files files;
    struct errbuf e;
    int err = cluster_files_open(conf_local(conf)->cluster_dir, &files, &e);
    if (err == ERR_OK)
        cluster_files_close(&files);
    return err != ERR_NOT_FOUND;
}

/* Is it a file from which no running controller can have taken the token? */
static bool is_only_a_file(const struct token_file *file)
{
    if (token_file_is_used(file) || (file->daemon == NULL && !file->is_stopped))
        return false;
    return file->conf == NULL || !has_cluster(file->conf);
}

static int revoke_in(struct token_file *file, const json_t *revoked)
{
    if (is_only_a_file(file)) {
        fprintf(stderr, "No running ephord is known to use %s, so only this file changes.\n",
                file->path);
        return rewrite(file, NULL);
    }
    int code = rewrite(file, revoked);
    if (code != CTL_OK)
        return code;
    if (token_file_is_used(file)) {
        code = await_refusal(file, revoked);
        return code == CTL_OK ? rewrite(file, NULL) : code;
    }
    if (file->daemon == NULL && !file->is_stopped && file->conf != NULL)
        start_refresh(&file->ctl, file->conf, false); /* An earlier version needs a reload. */
    return report_unfinished(file->daemon == NULL ? file->e.text : "ephord uses another file");
}

/* ---------------------------------------------------------------- the result */

static void print_names(const struct token_file *file)
{
    json_auto_t *all = token_file_select(file->path, NULL, NULL);
    json_auto_t *seen = json_object();
    FOR_EACH_JSON (controller, list_controllers(file))
        json_array_extend(all, json_object_get(controller, "tokens"));
    fprintf(stderr, "warning: nothing was revoked; %s",
            json_array_size(all) == 0 ? "there are no tokens" : "these names have tokens:");
    FOR_EACH_JSON (row, all) {
        const char *name = json_text(row, "name");
        if (json_object_get(seen, name) == NULL && json_object_size(seen) < NAMES_MAX &&
            text_is_name(name))
            fprintf(stderr, " %s", name);
        json_object_set_new(seen, name, json_true());
    }
    fputs(json_object_size(seen) > NAMES_MAX ? " and more: see 'ephorctl token list'\n" : "\n",
          stderr);
}

/* Returns the names of the controllers whose tokens are not known for certain. */
static json_t *warn_of_unknown(const struct token_file *file)
{
    json_t *unknown = json_array();
    FOR_EACH_JSON (controller, list_controllers(file)) {
        if (json_flag(controller, "connected") && json_flag(controller, "complete"))
            continue;
        json_array_append(unknown, json_object_get(controller, "name"));
        fprintf(stderr, "warning: %s %s; it may have other tokens of this name\n",
                json_text(controller, "name"),
                json_flag(controller, "connected")
                    ? "has not reported all its tokens"
                    : "is away, and learns of revocations when it returns");
    }
    return unknown;
}

static int report_result(const struct token_file *file, json_t *revoked, json_t *spared)
{
    size_t count = json_array_size(revoked);
    bool is_used = token_file_is_used(file);
    json_auto_t *unknown = warn_of_unknown(file);
    FOR_EACH_JSON (row, spared)
        fprintf(stderr,
                "warning: %s still accepts its own token of %s: to revoke that, too, add --all\n",
                json_text(row, "controller"), file->name);
    if (count == 0 && json_array_size(spared) > 0) {
        out_error("only other controllers have a token of %s: add --all", file->name);
        return CTL_REFUSED;
    }
    if (file->ctl.wants_all && (!is_used || json_array_size(unknown) > 0)) {
        out_error("revoked %zu, but the tokens of some controllers are not known: run this there",
                  count);
        return CTL_NO_LEADER;
    }
    json_auto_t *json =
        json_pack("{s:b, s:O, s:O*, s:O*}", "changed", count > 0, "revoked", revoked, "remaining",
                  is_used ? spared : NULL, "unknown_controllers", is_used ? unknown : NULL);
    if (file->ctl.is_json)
        out_json(json);
    else if (count == 0)
        out_line("unchanged: no token has the name or id '%s'", file->name);
    else
        out_line("changed: removed %zu %s from %s%s", count, count == 1 ? "token" : "tokens",
                 file->path, is_used ? "; revoked on every controller in the quorum" : "");
    fflush(stdout);
    if (count == 0)
        print_names(file);
    return CTL_OK;
}

/* Applying the active policy makes ephord read its local settings, also without systemd. */
static void reload(const struct token_file *file)
{
    char digest[DIGEST_SIZE];
    struct errbuf e;
    struct ctl applying = file->ctl;
    json_auto_t *daemon = ctl_ask(&file->ctl, "/api/v1/config", ELECTION_MS, &e);
    policy_digest(conf_packed(file->conf), digest);
    applying.operand_count = 1;
    applying.is_quiet = true;
    applying.is_json = false;
    if (digest_matches(digest, json_text(daemon, "digest")))
        apply_config_on(&applying, json_text(daemon, "digest"), NULL);
    else
        start_refresh(&file->ctl, file->conf, false);
}

/* A revocation reaches ephord through its file of tokens, which a new controller lacks. */
static bool provide_file(struct token_file *file)
{
    if (file->conf == NULL)
        pull_config_if_unedited(&file->ctl);
    if (file->conf == NULL && token_file_load_config(file) != CTL_OK)
        return false;
    struct conf *conf = https_add_tokens_file(&file->ctl, file->conf);
    if (conf == NULL)
        return false;
    conf_free(file->conf);
    file->conf = conf;
    text_copy(file->path, sizeof(file->path), conf_local(conf)->tokens_path);
    int fd = token_file_lock(file->path, O_RDONLY);
    if (fd < 0)
        return false;
    close(fd);
    reload(file);
    for (int64_t end_ms = now_mono_ms() + TOKEN_WAIT_MS;
         !token_file_is_used(file) && now_mono_ms() < end_ms; token_file_ask(file))
        usleep(POLL_MS * 1000);
    return true;
}

static int revoke_named(struct token_file *file)
{
    if (token_file_is_used(file) && token_file_await_reading(file) != CTL_OK)
        return CTL_FAILED;
    await_reports(file);
    json_auto_t *revoked = token_file_select(file->path, file->name, NULL);
    if (revoked == NULL)
        return CTL_FAILED;
    json_auto_t *spared = add_foreign(file, revoked);
    if (json_array_size(revoked) > 0 && file->path[0] == '\0' && !provide_file(file))
        return CTL_FAILED;
    int code = json_array_size(revoked) == 0 ? CTL_OK : revoke_in(file, revoked);
    return code == CTL_OK ? report_result(file, revoked, spared) : code;
}

int revoke_tokens(const struct ctl *ctl)
{
    struct token_file file;
    struct token token = {.role = TOKEN_READ};
    const char *word = ctl->operands[1];
    /* Whoever finds a leaked token has only its text, which is longer than any name. */
    token_hash(word, token.hash);
    struct token_texts texts = token_describe(&token);
    int code = token_file_open(&file, ctl, strlen(word) < TOKEN_NAME_SIZE ? word : texts.id);
    if (code == CTL_OK)
        code = revoke_named(&file);
    token_file_close(&file);
    return code;
}
