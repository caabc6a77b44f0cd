/* Queries the objects of a running Icinga 2. It only reads, and always verifies the server. */
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/nagios/icinga.h"

#include <string.h>

enum { TIMEOUT_MS = 10 * 60 * 1000 };

/* Errors do not repeat the URL, because it may contain a password. */
static int parse_url(const char *url, char address[SERVER_SIZE], struct errbuf *e)
{
    if (strchr(url, '@') != NULL)
        return err_set(e, ERR_INVALID,
                       "other users can see a login in the URL; use --user and --password-file");
    if (!text_starts_with(url, "https://"))
        return err_set(e, ERR_INVALID, "Icinga's API uses TLS; write https://HOST:5665");
    const char *host = url + strlen("https://"), *path = host + strcspn(host, "/?#");
    const char *bracket = strchr(host, ']');
    bool has_port = strchr(bracket != NULL ? bracket : host, ':') != NULL;
    if (path == host || !text_starts_with("/v1/objects/", path) ||
        !text_format(address, SERVER_SIZE, "%.*s%s", (int)(path - url), url,
                     has_port ? "" : ":5665"))
        return err_set(e, ERR_INVALID,
                       "write the URL of the API without a path: https://HOST:5665");
    return ERR_OK;
}

static int fetch_type(struct icinga *icinga, const struct api_server *server,
                      const struct icinga_type_row *type, struct errbuf *e)
{
    struct api_answer answer;
    char path[64];
    text_format(path, sizeof(path), "/v1/objects/%s", type->plural);
    int err = api_call_server(server, path, NULL, TIMEOUT_MS, &answer, e);
    if (err != ERR_OK)
        return err;
    if (answer.status == 200) {
        err = icinga_read(icinga, buf_string(&answer.body), answer.body.size, e);
    } else if (answer.status == 401) {
        err = err_set(e, ERR_DENIED,
                      "Icinga rejected the login of '%.100s'; check --user and "
                      "--password-file against its ApiUser",
                      server->user);
    } else if (answer.status == 403 || answer.status == 404) {
        /* Icinga answers 404 for a missing permission, and 200 for a type without objects. */
        nagios_note(icinga->nagios, NULL,
                    NAGIOS_MISSING "all %s (HTTP status %u); give the ApiUser '%.100s' the "
                                   "permission \"objects/query/%s\"",
                    type->plural, answer.status, server->user, type->name);
        icinga->answer_count++;
    } else {
        err = err_set(e, ERR_PROTOCOL,
                      "HTTP status %u; check that this is Icinga's API, and that "
                      "Icinga is not reloading",
                      answer.status);
    }
    if (err != ERR_OK)
        err_wrap(e, "%s%s", server->address, path);
    api_answer_close(&answer);
    return err;
}

int icinga_fetch(struct icinga *icinga, const struct ctl *ctl, const char *url, struct errbuf *e)
{
    static const struct file_kind kind = {
        .size_max = FILE_SECRET_MAX, .flags = FILE_MAY_BE_PIPE | FILE_NOT_PUBLIC | FILE_FIRST_LINE};
    char address[SERVER_SIZE];
    struct buf password;
    int err = parse_url(url, address, e);
    if (err != ERR_OK)
        return err;
    if (ctl->setup.user == NULL || ctl->password_file == NULL)
        return err_set(e, ERR_INVALID,
                       "Icinga's API needs an ApiUser; add --user NAME --password-file FILE");
    err = file_read(ctl->password_file, &kind, &password, e);
    struct api_server server = {.address = address,
                                .ca_file = ctl->server.ca_file,
                                .product = "Icinga",
                                .user = ctl->setup.user,
                                .password = buf_string(&password),
                                .body_max = ICINGA_ANSWER_MAX};
    for (int type = 0; type < ICINGA_TYPES && err == ERR_OK; type++)
        err = fetch_type(icinga, &server, &icinga_types[type], e);
    file_close(&password);
    return err;
}
