/* ephorctl token: the lines of http.tokens_file, by which ephord recognizes tokens. */
#include "orchestrator/sys/token.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/ctl/output/table.h"
#include "orchestrator/ctl/setup/https_setup.h"
#include "orchestrator/ctl/setup/start.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/ctl/tokens/token_file.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { DAY_S = 86400 };

/* ---------------------------------------------------------------- the file */

/* Behind what is there, in one write. */
static int append(const char *path, const char *line)
{
    char text[TOKEN_LINE_SIZE + 2];
    char last = '\n';
    int fd = token_file_lock(path, O_RDWR | O_APPEND);
    if (fd < 0)
        return CTL_FAILED;
    off_t size = lseek(fd, 0, SEEK_END);
    if (size > 0 && pread(fd, &last, 1, size - 1) != 1)
        size = -1;
    text_format(text, sizeof(text), "%s%s\n", last == '\n' ? "" : "\n", line);
    bool is_written =
        size >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text) && fsync(fd) == 0;
    if (!is_written)
        out_error("cannot write '%s': %s", path, strerror(errno));
    close(fd);
    return is_written ? CTL_OK : CTL_FAILED;
}

/* ---------------------------------------------------------------- new tokens */

static void print_token(const struct ctl *ctl, const char *text, const char *line, bool is_active)
{
    if (ctl->is_json) {
        json_t *json =
            json_pack("{s:s, s:s, s:b}", "token", text, "line", line, "active", is_active);
        out_json(json);
        json_decref(json);
        return;
    }
    printf("%s\n", text);
    fputs("This is the token. It is shown once: give it to the program that needs it.\n", stderr);
    if (ctl->out == NULL)
        fprintf(stderr, "It works once you add this line to http.tokens_file:\n%s\n", line);
}

static int make_token(const struct ctl *ctl, char text[TOKEN_TEXT_SIZE], char line[TOKEN_LINE_SIZE])
{
    const char *name = ctl->operands[1];
    struct token token = {.role = TOKEN_READ};
    struct errbuf e = {.text = ""};
    if (!text_is_name(name) || !text_copy(token.name, sizeof(token.name), name)) {
        out_error("'%s' is not a name: letters, digits, '-' and '_', beginning with a letter",
                  name);
        return CTL_USAGE;
    }
    if (ctl->role != NULL && !token_role_parse(ctl->role, &token.role)) {
        out_error("'%s' is not a role: read, operate or admin", ctl->role);
        return CTL_USAGE;
    }
    if (ctl->days > 0) /* whole days, and today is one */
        token.until_wall_s = (now_wall_ms() / 1000 / DAY_S + ctl->days + 1) * DAY_S;
    if (token_make(text, &token, &e) != ERR_OK) {
        out_error("%s", e.text);
        return CTL_FAILED;
    }
    token_write_line(&token, line);
    return CTL_OK;
}

/* Lines of revoked tokens do not count. */
static size_t count_tokens(const json_t *tokens, const json_t *of_daemon)
{
    size_t count = 0;
    FOR_EACH_JSON (row, tokens) {
        const json_t *judged = json_find(of_daemon, "key", json_text(row, "key"));
        count += !text_starts_with(json_text(judged != NULL ? judged : row, "state"), "revoked");
    }
    return count;
}

static int check_room(const char *path)
{
    json_auto_t *all = token_file_select(path, NULL, NULL);
    if (count_tokens(all, NULL) < TOKENS_MAX)
        return all == NULL ? CTL_FAILED : CTL_OK;
    out_error("%s has reached the limit of %d tokens: remove one with 'ephorctl token revoke'",
              path, TOKENS_MAX);
    return CTL_REFUSED;
}

/* Scripts replace a token by adding a second one first, so that is refused only on request. */
static int check_name(const struct token_file *file, bool must_be_new)
{
    const char *path = file->path, *name = file->name;
    json_t *found = token_file_select(path, name, NULL);
    size_t count = count_tokens(found, json_object_get(file->daemon, "tokens"));
    if (found == NULL)
        return CTL_FAILED;
    json_decref(found);
    if (count > 0 && must_be_new) {
        out_error(
            "%s already has a token in %s: to replace it, run 'ephorctl token revoke %s' first",
            name, path, name);
        return CTL_REFUSED;
    }
    if (count > 0)
        fprintf(stderr, "%s already has a token, which stays valid: see 'ephorctl token list'.\n",
                name);
    return check_room(path);
}

/* Waits until the daemon accepts the token of this line. */
static int await_token(struct token_file *file, const char *line)
{
    struct token token;
    if (token_read_line(line, &token, &file->e) != ERR_OK ||
        token_file_await_reading(file) != CTL_OK)
        return CTL_FAILED;
    struct token_texts texts = token_describe(&token);
    if (json_find(json_object_get(file->daemon, "tokens"), "key", texts.key) != NULL)
        return CTL_OK;
    out_error("ephord does not accept the new line of %s: see 'ephorctl config check'", file->path);
    return CTL_FAILED;
}

/* The file may be meant for a later configuration, or for another machine. */
static int add_to_file(const struct ctl *ctl, const char *line, bool *is_active)
{
    struct token_file file;
    int code = token_file_open(&file, ctl, ctl->operands[1]);
    if (code == CTL_OK)
        code = check_name(&file, ctl->wants_unique);
    if (code == CTL_OK)
        code = append(file.path, line);
    *is_active = token_file_is_used(&file);
    if (code == CTL_OK && *is_active)
        code = await_token(&file, line);
    if (code == CTL_OK && !*is_active)
        fprintf(stderr,
                "This is not active yet: start or reload ephord with %s as http.tokens_file.\n",
                file.path);
    else if (code == CTL_OK && json_array_size(json_object_get(file.daemon, "controllers")) > 0 &&
             !token_file_is_shared(&file))
        fprintf(stderr, "Only this controller accepts it. Add this line on the others:\n%s\n",
                line);
    token_file_close(&file);
    return code;
}

static int new_token(const struct ctl *ctl)
{
    char text[TOKEN_TEXT_SIZE], line[TOKEN_LINE_SIZE];
    if (ctl->out == NULL && (ctl->wants_unique || ctl->config != NULL)) {
        out_error("name the file of tokens with --out");
        return CTL_USAGE;
    }
    int code = make_token(ctl, text, line);
    bool is_active = false;
    if (code == CTL_OK && ctl->out != NULL)
        code = add_to_file(ctl, line, &is_active);
    if (code == CTL_OK)
        print_token(ctl, text, line, is_active);
    explicit_bzero(text, sizeof(text));
    return code;
}

static void print_invitation(const struct ctl *ctl, const struct https_site *site,
                             const char *token)
{
    if (ctl->is_json) {
        json_auto_t *json = json_pack("{s:s, s:s, s:s}", "url", site->url, "token", token,
                                      "fingerprint", site->fingerprint);
        out_json(json);
        return;
    }
    printf("Send this to %s over a private channel. The token is shown only once.\n\n"
           "  page:         %s\n  user:         %s\n  password:     %s\n",
           ctl->operands[1], site->url, ctl->operands[1], token);
    if (site->fingerprint[0] != '\0')
        printf("  certificate:  SHA-256 %s\n\nIf the browser warns of the certificate, compare "
               "this fingerprint.\n",
               site->fingerprint);
    fflush(stdout);
}

/* An invitation that sets up https also changes http.url. */
static bool has_settings(const struct token_file *file)
{
    return token_file_is_used(file) &&
           strcmp(json_text(file->daemon, "url"), conf_local(file->conf)->page_url) == 0;
}

/* A daemon that is stopped accepts the invitation from its start. */
static int activate(struct token_file *file, bool needs_restart, const char *line)
{
    text_copy(file->path, sizeof(file->path), conf_local(file->conf)->tokens_path);
    if (!has_settings(file)) {
        int code = start_refresh(&file->ctl, file->conf, needs_restart);
        if (code != CTL_OK || file->daemon == NULL)
            return code;
        token_file_ask(file);
    }
    if (has_settings(file))
        return await_token(file, line);
    out_error("the invitation is saved, but works only once ephord uses the new settings of %s",
              file->config);
    return CTL_FAILED;
}

static int invite(const struct ctl *ctl)
{
    char text[TOKEN_TEXT_SIZE], line[TOKEN_LINE_SIZE];
    struct token_file file = {.conf = NULL};
    struct https_site site = {.needs_restart = false};
    if (ctl->out != NULL) {
        out_error("an invitation is added to http.tokens_file: omit --out");
        return CTL_USAGE;
    }
    int code = make_token(ctl, text, line);
    if (code == CTL_OK && ctl->config == NULL) /* The new settings need a reload. */
        pull_config_if_unedited(ctl);
    if (code == CTL_OK)
        code = token_file_open(&file, ctl, ctl->operands[1]);
    if (code == CTL_OK && file.conf == NULL)
        code = token_file_load_config(&file);
    if (code == CTL_OK)
        code = check_name(&file, true);
    if (code == CTL_OK)
        code = https_set_up(&file.ctl, ctl->operand_count > 2 ? ctl->operands[2] : NULL, &file.conf,
                            &site);
    if (code == CTL_OK)
        code = append(conf_local(file.conf)->tokens_path, line);
    if (code == CTL_OK) {
        print_invitation(ctl, &site, text);
        code = activate(&file, site.needs_restart, line);
    }
    explicit_bzero(text, sizeof(text));
    token_file_close(&file);
    return code;
}

/* ---------------------------------------------------------------- existing tokens */

static void note_foreign(const json_t *daemon)
{
    FOR_EACH_JSON (controller, json_object_get(daemon, "controllers")) {
        size_t count = 0;
        FOR_EACH_JSON (row, json_object_get(controller, "tokens"))
            count +=
                json_find(json_object_get(daemon, "tokens"), "key", json_text(row, "key")) == NULL;
        if (count > 0)
            fprintf(stderr, "%s has tokens that this controller lacks: run this there, too.\n",
                    json_text(controller, "name"));
    }
}

/* Returns NULL after it has printed an error. */
static json_t *gather_tokens(struct token_file *file)
{
    if (!token_file_is_used(file)) {
        if (file->ctl.out == NULL)
            fprintf(stderr, "This list shows only the file: %s\n",
                    file->daemon == NULL ? file->e.text : "ephord uses another one");
        return json_pack("{s:o, s:b}", "tokens", token_file_select(file->path, NULL, NULL),
                         "active", false);
    }
    if (token_file_await_reading(file) != CTL_OK)
        return NULL;
    json_t *tokens = json_object_get(file->daemon, "tokens");
    json_auto_t *lines =
        access(file->path, R_OK) == 0 ? token_file_select(file->path, NULL, NULL) : NULL;
    FOR_EACH_JSON (row, lines)
        if (strcmp(json_text(row, "state"), "beyond the limit") == 0)
            json_array_append(tokens, row);
    if (!token_file_is_shared(file))
        note_foreign(file->daemon);
    FOR_EACH_JSON (controller, json_object_get(file->daemon, "shared")) {
        FOR_EACH_JSON (row, json_object_get(controller, "tokens")) {
            json_object_set(row, "controller", json_object_get(controller, "name"));
            json_array_append(tokens, row);
        }
    }
    return json_pack("{s:O, s:b}", "tokens", tokens, "active", true);
}

static int list_tokens(const struct ctl *ctl)
{
    static const struct column columns[] = {
        {"name", "name", cell_text, 0},   {"id", "id", cell_text, 0},
        {"role", "role", cell_text, 0},   {"until", "last_day", cell_text, 0},
        {"state", "state", cell_text, 0}, {0}};
    struct token_file file;
    int code = token_file_open(&file, ctl, NULL);
    json_auto_t *json = code == CTL_OK ? gather_tokens(&file) : NULL;
    json_t *tokens = json_object_get(json, "tokens");
    token_file_close(&file);
    if (json == NULL)
        return code == CTL_OK ? CTL_FAILED : code;
    if (ctl->is_json)
        out_json(json);
    else if (json_array_size(tokens) == 0 && !wants_rows(ctl))
        puts("There are no tokens.");
    else
        table_print_all(ctl, columns, tokens);
    return CTL_OK;
}

const struct ctl_verb token_verbs[] = {
    {"new", "new NAME [--role read|operate|admin] [--days N] [--out FILE] [--unique]", 1, 1,
     new_token},
    {"invite", "invite NAME [HOST] [--role read|operate|admin] [--days N] [--config FILE] [--yes]",
     1, 2, invite},
    {"list", "list [--config FILE] [--out FILE]", 0, 0, list_tokens},
    {"revoke", "revoke NAME [--all] [--config FILE] [--out FILE]", 1, 1, revoke_tokens},
    {0},
};
