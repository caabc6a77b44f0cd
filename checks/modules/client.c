#include "checks/modules/client.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

void client_lost(struct ephor_talk *talk, const char *text)
{
    static const struct {
        const char *words, *reason;
    } meanings[] = {
        {"refused", "refused"},
        {"No route", "unreachable"},
        {"unreachable", "unreachable"},
        {"certificate", "certificate"},
        {"Hostname verification", "certificate"},
        {"timed out", "timeout"},
        {"closed", "closed"},
        {"reset by peer", "closed"},
        {"Broken pipe", "closed"},
        {"Lost connection", "closed"},
        {"gone away", "closed"},
    };
    const char *reason = "protocol";
    for (size_t i = 0; i < sizeof(meanings) / sizeof(meanings[0]); i++) {
        if (strcasestr(text, meanings[i].words) != NULL) {
            reason = meanings[i].reason;
            break;
        }
    }
    if (text[0] == '\0')
        text = "it does not answer as it should";
    ephor_end(talk, EPHOR_CRITICAL, reason, "%.*s", (int)strcspn(text, "\n"), text);
}

void client_judge_value(struct ephor_talk *talk, const char *value)
{
    const char *expect = ephor_setting(talk, "expect");
    const char *warning = ephor_setting(talk, "warning");
    const char *critical = ephor_setting(talk, "critical");
    const char *shown = value == NULL ? "nothing" : value;
    char *end = NULL;
    double number = value == NULL ? 0 : strtod(value, &end);
    bool is_number = value != NULL && end != value && *end == '\0';
    if (is_number)
        ephor_measure(talk, "value", number, "", warning, critical);
    if (expect[0] != '\0' && (value == NULL || strcmp(value, expect) != 0))
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it answers %.200s, wanted %.200s", shown, expect);
    else if (!is_number && (warning[0] != '\0' || critical[0] != '\0'))
        ephor_end(talk, EPHOR_UNKNOWN, "unsupported", "it answers %.200s, which is no number",
                  shown);
    else
        ephor_end(talk, EPHOR_OK, "", "it answers %.200s", shown);
}

void client_judge_role(struct ephor_talk *talk, const struct client_role *role)
{
    const char *wanted = ephor_setting(talk, "role");
    bool wants_replica = strcmp(wanted, "replica") == 0;
    bool wants_any = strcmp(wanted, "any") == 0;
    if (role->is_replica && role->lag_s >= 0)
        ephor_measure(talk, "lag", role->lag_s, "s", ephor_setting(talk, "warning"),
                      ephor_setting(talk, "critical"));
    if (!wants_any && wants_replica != role->is_replica)
        ephor_end(talk, EPHOR_CRITICAL, role->is_replica && role->is_linked ? "secondary" : "wrong",
                  "it is a %s, wanted a %s%s", role->is_replica ? "replica" : "primary", wanted,
                  role->is_replica && !role->is_linked ? "; it has no connection to one" : "");
    else if (role->is_replica && !role->is_linked)
        ephor_end(talk, EPHOR_CRITICAL, "wrong",
                  "it is a replica without a connection to its primary");
    else if (!role->is_replica && role->is_read_only)
        ephor_end(talk, EPHOR_CRITICAL, "wrong", "it is a primary, but read-only");
    else if (!role->is_replica && role->lacks_standby) /* A failover would need one, too. */
        ephor_end(talk, EPHOR_WARNING, "threshold",
                  "it is a primary, but its commits wait for a synchronous standby");
    else
        ephor_end(talk, EPHOR_OK, "", "it answers and is a %s",
                  role->is_replica ? "replica" : "primary");
}

/* Below 0: that fails. libpq wants a key that others cannot read. */
static int make_file(char path[CLIENT_PATH_SIZE], const char *text)
{
    size_t size = strlen(text);
    int fd = memfd_create("ephor-client", MFD_CLOEXEC);
    if (fd < 0)
        return fd;
    snprintf(path, CLIENT_PATH_SIZE, "/proc/self/fd/%d", fd);
    if (fchmod(fd, 0600) == 0 && write(fd, text, size) == (ssize_t)size)
        return fd;
    close(fd);
    return -1;
}

bool client_files_open(struct client_files *files, struct ephor_talk *talk)
{
    const char *cert = ephor_setting(talk, "tls_cert");
    *files = (struct client_files){.cert_fd = -1, .key_fd = -1};
    if (cert[0] == '\0')
        return true;
    files->cert_fd = make_file(files->cert, cert);
    files->key_fd = make_file(files->key, ephor_setting(talk, "tls_key"));
    if (files->cert_fd >= 0 && files->key_fd >= 0)
        return true;
    ephor_end(talk, EPHOR_UNKNOWN, "local", "there is no room for the client certificate");
    return false;
}

void client_files_close(struct client_files *files)
{
    if (files->cert_fd >= 0)
        close(files->cert_fd);
    if (files->key_fd >= 0)
        close(files->key_fd);
    files->cert_fd = files->key_fd = -1;
}
