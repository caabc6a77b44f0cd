/* E-mail: to a mail server that takes it from there. */
#include "orchestrator/base/text.h"
#include "orchestrator/status/notify/mail_message.h"
#include "orchestrator/status/notify/parcel.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { PORT_PLAIN = 25, PORT_TLS = 465 };

static const char default_server[] = "smtp://127.0.0.1:25";

/* "smtp://HOST", "smtps://[::1]:465/". False: it is none. */
static bool parse_server(const char *url, char *host, size_t host_size, uint16_t *port,
                         bool *is_tls)
{
    char rest[300];
    *is_tls = text_starts_with(url, "smtps://");
    if (!*is_tls && !text_starts_with(url, "smtp://"))
        return false;
    if (!text_copy(rest, sizeof(rest), strstr(url, "://") + 3))
        return false;
    size_t size = strlen(rest);
    if (size > 0 && rest[size - 1] == '/')
        rest[size - 1] = '\0';
    if (rest[0] == '\0' || strpbrk(rest, "/@ ") != NULL)
        return false;
    const char *bracket = strrchr(rest, ']'), *colon = strrchr(rest, ':');
    if (colon != NULL && (bracket == NULL || colon > bracket))
        return text_split_port(rest, host, host_size, port);
    *port = *is_tls ? PORT_TLS : PORT_PLAIN;
    if (bracket != NULL && rest[0] == '[')
        return text_format(host, host_size, "%.*s", (int)(bracket - rest - 1), rest + 1);
    return text_copy(host, host_size, rest);
}

/* Nobody listens between this machine and itself; and its certificate is one for nothing. */
static bool is_here(const char *host)
{
    return text_starts_with(host, "127.") || strcmp(host, "::1") == 0 ||
           strcmp(host, "localhost") == 0;
}

static char *sender_of(const struct parcel *parcel)
{
    char host[256] = "", sender[300];
    if (parcel->receiver->from[0] != '\0')
        return strdup(parcel->receiver->from);
    text_copy(host, sizeof(host), parcel_domain(parcel));
    if (host[0] == '\0')
        gethostname(host, sizeof(host) - 1);
    text_format(sender, sizeof(sender), "ephor@%s", host[0] != '\0' ? host : "localhost");
    return strdup(sender);
}

static bool is_unqualified(const struct parcel *parcel, int err)
{
    return parcel->receiver->from[0] == '\0' && parcel_domain(parcel)[0] == '\0' &&
           err == SMTP_ERR_SENDER;
}

static void on_done(void *data, int err, bool may_help, const char *text)
{
    struct parcel *parcel = data;
    char host[sizeof(parcel->host)];
    text_copy(host, sizeof(host), parcel->host);
    parcel->smtp = NULL;
    if (err == ERR_OK && may_help)
        parcel_keep_refused(parcel, text);
    if (err == ERR_OK)
        parcel_end(parcel, err, may_help, "%s", text);
    else
        parcel_end(
            parcel, err, may_help, "mail server %s: %s%s", host, text,
            is_unqualified(parcel, err)
                ? "; this machine has no domain: set 'from' of the receiver to a complete address"
                : "");
}

/* "" or the address that is none. */
static const char *bad_address(const struct parcel *parcel)
{
    const Ephor__Receiver *r = parcel->receiver;
    for (size_t i = 0; i < r->n_to; i++)
        if (!mail_is_address(r->to[i]))
            return r->to[i];
    return mail_is_address(parcel->sender) ? "" : parcel->sender;
}

void delivery_mail(struct parcel *parcel)
{
    const Ephor__Receiver *r = parcel->receiver;
    const char *server = r->url[0] != '\0' ? r->url : default_server;
    struct smtp_mail mail = {.timeout_ms = r->timeout_ms};
    bool is_tls;
    parcel->sender = sender_of(parcel);
    if (parcel->sender == NULL || r->n_to == 0 || bad_address(parcel)[0] != '\0') {
        parcel_end(parcel, ERR_INVALID, false, "'%.100s' is not an e-mail address",
                   parcel->sender == NULL || r->n_to == 0 ? "" : bad_address(parcel));
        return;
    }
    if (!parse_server(server, parcel->host, sizeof(parcel->host), &mail.port, &is_tls)) {
        parcel_end(parcel, ERR_INVALID, false,
                   "'%.200s' is not a mail server: write smtp://HOST:PORT or smtps://HOST:PORT",
                   server);
        return;
    }
    parcel->user = parcel_secret_value(parcel, "user");
    parcel->password = parcel_secret_value(parcel, "password");
    parcel->ca = parcel_secret_value(parcel, "ca");
    mail_write(&parcel->notice, parcel->sender, r->from[0] != '\0' ? r->from : r->to[0], r->to,
               r->n_to, &parcel->text);
    mail.host = parcel->host;
    mail.tls = is_tls ? SMTP_TLS_FIRST
               : parcel->ca != NULL || (parcel->password != NULL && !is_here(parcel->host))
                   ? SMTP_TLS_REQUIRED
                   : SMTP_TLS_IF_OFFERED;
    mail.ca_path = parcel->ca;
    mail.user = parcel->password != NULL ? parcel->user : NULL;
    mail.password = parcel->password;
    mail.from = parcel->sender;
    mail.domain = parcel_domain(parcel);
    mail.to = r->to;
    mail.to_count = r->n_to;
    mail.is_refused = parcel->is_refused = calloc(r->n_to, sizeof(bool));
    mail.text = buf_string(&parcel->text);
    mail.size = parcel->text.size;
    parcel->smtp = smtp_start(parcel_loop(parcel), &mail, on_done, parcel);
    if (parcel->smtp == NULL)
        parcel_end(parcel, ERR_NOMEM, true, "%s", err_text(ERR_NOMEM));
}
