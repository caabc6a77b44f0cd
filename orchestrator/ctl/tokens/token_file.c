#include "orchestrator/ctl/tokens/token_file.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/setup/https_setup.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/supervisor/file_stamp.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/token.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { ASK_MS = 10000 };

void token_file_ask(struct token_file *file)
{
    char path[512], name[256];
    struct api_answer answer;
    json_decref(file->daemon);
    file->daemon = NULL;
    text_format(path, sizeof(path), "/api/v1/tokens%s%s", file->name == NULL ? "" : "?name=",
                file->name == NULL ? "" : ctl_encode(name, sizeof(name), file->name));
    int err = api_is_remote(file->ctl.server.address)
                  ? ERR_NOT_FOUND
                  : api_call_server(&file->ctl.server, path, NULL, ASK_MS, &answer, &file->e);
    file->is_stopped = err == ERR_NOT_FOUND || err == ERR_REFUSED;
    if (err != ERR_OK)
        return;
    json_auto_t *json = ctl_read(buf_string(&answer.body), answer.body.size, NULL);
    if (answer.status == 200)
        file->daemon = json_incref(json);
    else if (answer.status == 404)
        err_set(&file->e, ERR_UNSUPPORTED,
                "ephord is of an earlier version, which reads tokens only at a reload");
    else
        err_set(&file->e, ERR_REFUSED, "%s", json_text(json_object_get(json, "error"), "message"));
    api_answer_close(&answer);
}

bool token_file_is_used(const struct token_file *file)
{
    const char *used = json_text(file->daemon, "file");
    char one[PATH_MAX], other[PATH_MAX];
    return file->daemon != NULL &&
           (strcmp(used, file->path) == 0 ||
            (realpath(used, one) != NULL && realpath(file->path, other) != NULL &&
             strcmp(one, other) == 0));
}

bool token_file_is_shared(const struct token_file *file)
{
    return json_object_get(file->daemon, "shared") != NULL;
}

bool token_file_is_read(const struct token_file *file)
{
    return file->daemon != NULL &&
           (file->path[0] == '\0' ||
            strtoull(json_text(file->daemon, "stamp"), NULL, 16) == file_stamp_add(0, file->path));
}

int token_file_await_reading(struct token_file *file)
{
    int64_t end_ms = now_mono_ms() + TOKEN_WAIT_MS;
    if (access(file->path, F_OK) != 0 && errno == EACCES)
        return CTL_OK; /* An operator may list the tokens without seeing their file. */
    while (!token_file_is_read(file)) {
        if (now_mono_ms() > end_ms) {
            out_error("ephord has not read %s: see its log", file->path);
            return CTL_FAILED;
        }
        usleep(POLL_MS * 1000 / 5);
        token_file_ask(file);
    }
    return CTL_OK;
}

int token_file_load_config(struct token_file *file)
{
    struct ctl *ctl = &file->ctl;
    struct errbuf e;
    json_auto_t *daemon = ctl->config != NULL ? NULL : ctl_ask(ctl, "/api/v1/config", ASK_MS, &e);
    const char *usual =
        json_text(daemon, "path")[0] == '/' ? json_text(daemon, "path") : CONFIG_PATH;
    text_copy(file->config, sizeof(file->config), ctl->config != NULL ? ctl->config : usual);
    ctl->config = file->config;
    file->conf = https_load_config(ctl);
    if (file->conf == NULL)
        return CTL_FAILED;
    text_copy(file->path, sizeof(file->path), conf_local(file->conf)->tokens_path);
    if (strcmp(ctl->server.address, SOCKET_PATH) == 0) {
        text_copy(ctl->address, sizeof(ctl->address), conf_local(file->conf)->ctl_socket);
        ctl->server.address = ctl->address;
        token_file_ask(file);
    }
    return CTL_OK;
}

/* The daemon's own configuration is not read, because it may have errors or name another file. */
static bool means_daemon(const struct token_file *file)
{
    char one[PATH_MAX], other[PATH_MAX];
    struct errbuf e;
    if (file->daemon == NULL || file->ctl.config == NULL)
        return file->daemon != NULL;
    json_auto_t *config = ctl_ask(&file->ctl, "/api/v1/config", ASK_MS, &e);
    return json_text(file->daemon, "file")[0] != '\0' &&
           realpath(json_text(config, "path"), one) != NULL &&
           realpath(file->ctl.config, other) != NULL && strcmp(one, other) == 0;
}

int token_file_open(struct token_file *file, const struct ctl *ctl, const char *name)
{
    *file = (struct token_file){.ctl = *ctl, .name = name};
    if (ctl->out == NULL && api_is_remote(ctl->server.address)) {
        out_error("each controller has its own file of tokens: run this there, without --server");
        return CTL_USAGE;
    }
    token_file_ask(file);
    if (ctl->out == NULL && !means_daemon(file))
        return token_file_load_config(file);
    text_copy(file->path, sizeof(file->path),
              ctl->out != NULL ? ctl->out : json_text(file->daemon, "file"));
    return CTL_OK;
}

void token_file_close(struct token_file *file)
{
    conf_free(file->conf);
    json_decref(file->daemon);
}

/* The previous holder may have replaced the file. A file system without locks is no obstacle. */
static bool try_lock(int fd, const char *path)
{
    struct stat held, named;
    return (flock(fd, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK) && fstat(fd, &held) == 0 &&
           stat(path, &named) == 0 && held.st_ino == named.st_ino;
}

int token_file_lock(const char *path, int flags)
{
    for (int64_t end_ms = now_mono_ms() + TOKEN_WAIT_MS; now_mono_ms() < end_ms;) {
        int fd = open(path, flags | O_CREAT | O_CLOEXEC, 0600);
        if (fd < 0)
            out_error("cannot write '%s': %s", path, strerror(errno));
        if (fd < 0 || try_lock(fd, path))
            return fd;
        close(fd);
        usleep(POLL_MS * 1000 / 5);
    }
    out_error("another program has locked %s: find it with 'lslocks', and try again", path);
    return -1;
}

static json_t *describe(const struct token *token)
{
    struct token_texts texts = token_describe(token);
    return json_pack("{s:s, s:s, s:s, s:s, s:s?, s:s}", "name", token->name, "id", texts.id, "key",
                     texts.key, "role", token_role_name(token->role), "last_day",
                     texts.last_day[0] == '\0' ? NULL : texts.last_day, "state",
                     token_state(token, now_wall_ms()));
}

json_t *token_file_select(const char *path, const char *name, struct buf *others)
{
    struct buf text;
    struct errbuf e;
    if (access(path, F_OK) != 0 && errno == ENOENT)
        return json_array();
    json_t *found = file_read(path, &system_text, &text, &e) == ERR_OK ? json_array() : NULL;
    if (found == NULL)
        out_error("%s", e.text);
    const char *line = buf_string(&text);
    for (int number = 1, count = 0; found != NULL && *line != '\0'; number++) {
        struct token token;
        size_t size = strcspn(line, "\n");
        size += line[size] == '\n';
        int err = token_read_line(line, &token, &e);
        json_t *row = err == ERR_OK ? describe(&token) : NULL;
        if (row != NULL && !token.is_revoked && ++count > TOKENS_MAX)
            json_object_set_new(row, "state", json_string("beyond the limit"));
        if (err == ERR_INVALID && name == NULL)
            fprintf(stderr, "%s:%d: warning: %s\n", path, number, e.text);
        if (row != NULL && (name == NULL || token_is_named(&token, name)))
            json_array_append(found, row);
        else if (others != NULL)
            buf_append(others, line, size);
        json_decref(row);
        line += size;
    }
    file_close(&text);
    return found;
}
