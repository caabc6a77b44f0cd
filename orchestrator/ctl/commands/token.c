/* ephorctl token: a new token, told once, and the line by which ephord knows it again. */
#include "orchestrator/sys/token.h"

#include "orchestrator/base/text.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { DAY_S = 86400 };

/* Behind what is there, in one write. */
static int append(const char *path, const char *line)
{
    char text[TOKEN_LINE_SIZE + 2];
    char last = '\n';
    int fd = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
    if (size > 0 && pread(fd, &last, 1, size - 1) != 1)
        size = -1;
    text_format(text, sizeof(text), "%s%s\n", last == '\n' ? "" : "\n", line);
    bool is_written =
        size >= 0 && write(fd, text, strlen(text)) == (ssize_t)strlen(text) && fsync(fd) == 0;
    if (!is_written)
        out_error("cannot write '%s': %s", path, strerror(errno));
    if (fd >= 0)
        close(fd);
    return is_written ? CTL_OK : CTL_FAILED;
}

static void print_token(const struct ctl *ctl, const char *text, const char *line)
{
    if (ctl->is_json) {
        json_t *json = json_pack("{s:s, s:s}", "token", text, "line", line);
        out_json(json);
        json_decref(json);
        return;
    }
    printf("%s\n", text);
    fputs("This is the token. It is shown once: give it to the program that needs it.\n", stderr);
    if (ctl->out != NULL)
        fprintf(stderr, "Its line was added to %s; run 'systemctl reload ephor' to use it.\n",
                ctl->out);
    else
        fprintf(stderr, "Add this line to http.tokens_file, and reload ephord:\n%s\n", line);
}

int run_token(const struct ctl *ctl)
{
    const char *name = ctl->operands[1];
    char text[TOKEN_TEXT_SIZE], line[TOKEN_LINE_SIZE];
    struct token token = {.role = TOKEN_READ};
    struct errbuf e = {.text = ""};
    if (strcmp(ctl->operands[0], "new") != 0) {
        out_error("there is no 'token %s': it is 'token new NAME'", ctl->operands[0]);
        return CTL_USAGE;
    }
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
    int code = ctl->out == NULL ? CTL_OK : append(ctl->out, line);
    if (code == CTL_OK)
        print_token(ctl, text, line);
    explicit_bzero(text, sizeof(text));
    return code;
}
