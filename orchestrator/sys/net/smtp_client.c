/* libcurl holds the dialogue, on a thread of its own since it waits. People need to know at which
 * step a server refused a message, and which recipients: that is read from the dialogue itself. */
#include "orchestrator/sys/net/smtp_client.h"

#include "orchestrator/base/arena.h"
#include "orchestrator/base/buf.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/mask.h"
#include "orchestrator/base/text.h"
#include "orchestrator/sys/http/http_names.h"
#include "orchestrator/sys/net/known_names.h"

#include <curl/curl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

enum {
    MESSAGE_MAX = 16 << 20,
    SAID_SIZE = 300,
};

enum step { GREETING, HELLO, START_TLS, LOGIN, SENDER, RECIPIENT, CONTENT, STEPS };

static const struct {
    const char *command, *refused, *awaited;
} steps[STEPS] = {
    [GREETING] = {"", "the server does not accept this client", "its greeting"},
    [HELLO] = {"EHLO", "the server rejects EHLO", "an answer to EHLO"},
    [START_TLS] = {"STARTTLS", "STARTTLS fails", "TLS"},
    [LOGIN] = {"AUTH", "the login is refused", "the login"},
    [SENDER] = {"MAIL", "the sender is refused", "an answer to MAIL FROM"},
    [RECIPIENT] = {"RCPT", "no recipient is accepted", "an answer to RCPT TO"},
    [CONTENT] = {"DATA", "the message is refused", "the confirmation of the message"},
};

struct smtp_call {
    struct loop *loop;
    struct arena arena; /* copies of what the caller has lent, who may drop the call meanwhile */
    struct smtp_mail mail;
    struct buf text;
    smtp_done_cb *done;
    void *data;
    bool *refused_to; /* the caller's */
    atomic_bool is_dropped;
    /* Of the thread, until it has ended: */
    CURL *easy;
    struct curl_slist *recipients, *pins;
    size_t sent; /* bytes of the text */
    enum step step;
    int code; /* of the last reply to this step; 0: there is none yet */
    bool is_stranger;
    size_t recipient, accepted;
    int refused_code; /* of the first recipient that was not accepted; 0: all were */
    char refused[SAID_SIZE], said[SAID_SIZE], offered[SAID_SIZE];
    char error[CURL_ERROR_SIZE];
    int err;
    bool may_help;
    char result[ERR_TEXT_SIZE];
};

static bool is_given(const char *text)
{
    return text != NULL && text[0] != '\0';
}

/* ---------------------------------------------------------------- the dialogue */

static void on_command(struct smtp_call *call, const char *line)
{
    enum step step = strncasecmp(line, "HELO", 4) == 0 ? HELLO : call->step;
    for (int i = HELLO; i < STEPS; i++)
        if (strncasecmp(line, steps[i].command, strlen(steps[i].command)) == 0)
            step = (enum step)i;
    call->step = step;
    call->code = 0;
}

static void on_recipient(struct smtp_call *call)
{
    size_t i = call->recipient++;
    if (i >= call->mail.to_count)
        return;
    call->mail.is_refused[i] = call->code / 100 != 2;
    call->accepted += !call->mail.is_refused[i];
    if (!call->mail.is_refused[i] || call->refused_code != 0)
        return;
    call->refused_code = call->code;
    text_format(call->refused, sizeof(call->refused), "%.100s is refused: %s", call->mail.to[i],
                call->said);
}

static void on_reply(struct smtp_call *call, const char *line, size_t size)
{
    while (size > 0 && (line[size - 1] == '\n' || line[size - 1] == '\r'))
        size--;
    bool is_code = size >= 3 && strspn(line, "0123456789") == 3;
    text_sanitize(call->said, sizeof(call->said), line, size);
    if (!is_code || (size > 3 && line[3] != ' ' && line[3] != '-')) {
        call->is_stranger = true;
        return;
    }
    if (call->step == HELLO && strncasecmp(call->said + 4, "AUTH", 4) == 0)
        text_copy(call->offered, sizeof(call->offered), call->said + 4);
    if (size > 3 && line[3] == '-')
        return;
    call->code = (line[0] - '0') * 100 + (line[1] - '0') * 10 + line[2] - '0';
    if (call->step == RECIPIENT)
        on_recipient(call);
}

static int on_debug(CURL *easy, curl_infotype type, char *bytes, size_t size, void *data)
{
    char line[SAID_SIZE + 8];
    (void)easy;
    text_format(line, sizeof(line), "%.*s", (int)size, bytes);
    if (type == CURLINFO_HEADER_OUT)
        on_command(data, line);
    else if (type == CURLINFO_HEADER_IN)
        on_reply(data, line, strlen(line));
    return 0;
}

static size_t on_read(char *to, size_t one, size_t room, void *data)
{
    struct smtp_call *call = data;
    size_t left = call->text.size - call->sent, size = one * room < left ? one * room : left;
    memcpy(to, call->text.data + call->sent, size);
    call->sent += size;
    return size;
}

/* Not 0: hang up. */
static int on_progress(void *data, curl_off_t a, curl_off_t b, curl_off_t c, curl_off_t d)
{
    const struct smtp_call *call = data;
    (void)a, (void)b, (void)c, (void)d;
    return atomic_load(&call->is_dropped) || call->is_stranger;
}

/* ---------------------------------------------------------------- how it ended */

static void end(struct smtp_call *call, int err, bool may_help, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

static void end(struct smtp_call *call, int err, bool may_help, const char *fmt, ...)
{
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(call->result, sizeof(call->result), fmt, ap);
    va_end(ap);
    call->err = err;
    call->may_help = may_help;
}

static void end_late(struct smtp_call *call)
{
    char limit[32];
    curl_off_t connected_us = 0;
    curl_easy_getinfo(call->easy, CURLINFO_CONNECT_TIME_T, &connected_us);
    text_from_duration(limit, sizeof(limit), call->mail.timeout_ms);
    if (connected_us == 0)
        end(call, ERR_TIMEOUT, true, "no connection to %.200s within %s", call->mail.host, limit);
    else
        end(call, ERR_TIMEOUT, true, "the server hangs: %s was not received within %s",
            steps[call->step].awaited, limit);
}

static void end_unconnected(struct smtp_call *call, CURLcode code)
{
    long errno_value = 0;
    curl_easy_getinfo(call->easy, CURLINFO_OS_ERRNO, &errno_value);
    if (code == CURLE_COULDNT_CONNECT && errno_value != 0)
        end(call, err_from_errno((int)errno_value), true, "%s",
            err_text(err_from_errno((int)errno_value)));
    else /* a certificate may be renewed, too */
        end(call, ERR_DENIED, code != CURLE_SSL_CACERT_BADFILE, "%s",
            call->error[0] != '\0' ? call->error : curl_easy_strerror(code));
}

static void note_result(struct smtp_call *call, CURLcode code)
{
    bool is_refusal = call->code / 100 > 3;
    if (call->is_stranger)
        end(call, ERR_PROTOCOL, true, "this is not a mail server: it sent '%.100s'", call->said);
    else if (code == CURLE_OK)
        end(call, ERR_OK, call->refused_code != 0, "%s",
            call->refused_code != 0 ? call->refused : call->said);
    else if (code == CURLE_OPERATION_TIMEDOUT)
        end_late(call);
    else if (code == CURLE_USE_SSL_FAILED && call->step == HELLO)
        end(call, ERR_DENIED, false,
            "the server does not support STARTTLS, and the password is not sent unencrypted; use "
            "smtps:// if it supports that");
    else if (code == CURLE_LOGIN_DENIED && call->step != LOGIN)
        end(call, ERR_UNSUPPORTED, false, "the server does not support a login with a password%s%s",
            call->offered[0] != '\0' ? ", but " : "", call->offered);
    else if (call->step == RECIPIENT && call->accepted == 0 && call->refused_code != 0)
        end(call, ERR_DENIED, call->refused_code / 100 == 4, "%s: %s", steps[RECIPIENT].refused,
            call->refused);
    else if (is_refusal)
        end(call, call->step == SENDER ? SMTP_ERR_SENDER : ERR_DENIED, call->code / 100 == 4,
            "%s: %s", steps[call->step].refused, call->said);
    else
        end_unconnected(call, code);
}

/* ---------------------------------------------------------------- the thread */

static void set_tls(const struct smtp_call *call, bool is_plain)
{
    const struct smtp_mail *mail = &call->mail;
    bool verifies = mail->tls != SMTP_TLS_IF_OFFERED;
    curl_easy_setopt(call->easy, CURLOPT_USE_SSL,
                     (long)(verifies   ? CURLUSESSL_ALL
                            : is_plain ? CURLUSESSL_NONE
                                       : CURLUSESSL_TRY));
    curl_easy_setopt(call->easy, CURLOPT_SSL_VERIFYPEER, verifies ? 1L : 0L);
    curl_easy_setopt(call->easy, CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
    if (is_given(mail->ca_path))
        curl_easy_setopt(call->easy, CURLOPT_CAINFO, file_path_for_library(mail->ca_path));
}

/* Left alone, libcurl would choose GSSAPI, fail without a ticket, and try nothing else. */
#define PLAIN_MECHANISMS "AUTH=PLAIN;AUTH=LOGIN"
#define OLDER_MECHANISMS PLAIN_MECHANISMS ";AUTH=CRAM-MD5;AUTH=DIGEST-MD5;AUTH=NTLM"
#if LIBCURL_VERSION_NUM >= 0x074c00
#define PASSWORD_MECHANISMS OLDER_MECHANISMS ";AUTH=SCRAM-SHA-1;AUTH=SCRAM-SHA-256"
#else
#define PASSWORD_MECHANISMS OLDER_MECHANISMS
#endif

static void set_options(struct smtp_call *call)
{
    const struct smtp_mail *mail = &call->mail;
    CURL *easy = call->easy;
    char url[700], from[400];
    bool is_v6 = strchr(mail->host, ':') != NULL;
    text_format(url, sizeof(url), "smtp%s://%s%s%s:%u/%s", mail->tls == SMTP_TLS_FIRST ? "s" : "",
                is_v6 ? "[" : "", mail->host, is_v6 ? "]" : "", mail->port,
                is_given(mail->domain) ? mail->domain : "");
    text_format(from, sizeof(from), "<%s>", mail->from);
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_RESOLVE, call->pins);
    curl_easy_setopt(easy, CURLOPT_MAIL_FROM, from);
    curl_easy_setopt(easy, CURLOPT_MAIL_RCPT, call->recipients);
#if LIBCURL_VERSION_NUM >= 0x080200
    curl_easy_setopt(easy, CURLOPT_MAIL_RCPT_ALLOWFAILS, 1L);
#else
    curl_easy_setopt(easy, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L);
#endif
    if (is_given(mail->user)) {
        curl_easy_setopt(easy, CURLOPT_LOGIN_OPTIONS, PASSWORD_MECHANISMS);
        curl_easy_setopt(easy, CURLOPT_USERNAME, mail->user);
        curl_easy_setopt(easy, CURLOPT_PASSWORD, is_given(mail->password) ? mail->password : "");
    }
    curl_easy_setopt(easy, CURLOPT_PROXY, ""); /* whatever the environment says */
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)mail->timeout_ms);
    curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
    curl_easy_setopt(easy, CURLOPT_READFUNCTION, on_read);
    curl_easy_setopt(easy, CURLOPT_READDATA, call);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, call->error);
    curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L);
    curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress);
    curl_easy_setopt(easy, CURLOPT_XFERINFODATA, call);
    curl_easy_setopt(easy, CURLOPT_VERBOSE, 1L);
    curl_easy_setopt(easy, CURLOPT_DEBUGFUNCTION, on_debug);
    curl_easy_setopt(easy, CURLOPT_DEBUGDATA, call);
}

/* libcurl sends a QUIT, and would wait for an answer for two minutes. */
static void hang_up(struct smtp_call *call)
{
    curl_socket_t fd = CURL_SOCKET_BAD;
    if (curl_easy_getinfo(call->easy, CURLINFO_ACTIVESOCKET, &fd) == CURLE_OK &&
        fd != CURL_SOCKET_BAD)
        shutdown(fd, SHUT_RD);
    curl_easy_cleanup(call->easy);
    call->easy = NULL;
}

/* A server that stores only hashes may offer a challenge that it cannot verify. Callers give a
 * password only with verified TLS, or for this machine. */
static bool deserves_plain_login(const struct smtp_call *call)
{
    const char *offered = call->offered;
    return (strcasestr(offered, "PLAIN") != NULL || strcasestr(offered, "LOGIN") != NULL) &&
           (strcasestr(offered, "MD5") != NULL || strcasestr(offered, "NTLM") != NULL ||
            strcasestr(offered, "SCRAM") != NULL);
}

/* RFC 3207, 4.2: encryption that is only offered and does not work is done without. */
static void deliver(void *data)
{
    struct smtp_call *call = data;
    set_options(call);
    set_tls(call, false);
    CURLcode code = curl_easy_perform(call->easy);
    if (code != CURLE_OK && call->step == START_TLS && call->mail.tls == SMTP_TLS_IF_OFFERED) {
        call->step = GREETING;
        call->code = 0;
        set_tls(call, true);
        code = curl_easy_perform(call->easy);
    }
    if (code == CURLE_LOGIN_DENIED && deserves_plain_login(call)) {
        call->step = GREETING;
        call->code = 0;
        curl_easy_setopt(call->easy, CURLOPT_LOGIN_OPTIONS, PLAIN_MECHANISMS);
        code = curl_easy_perform(call->easy);
    }
    note_result(call, code);
    hang_up(call);
}

static void call_free(struct smtp_call *call)
{
    if (call->mail.password != NULL)
        explicit_bzero((char *)(uintptr_t)call->mail.password, strlen(call->mail.password));
    curl_easy_cleanup(call->easy);
    curl_slist_free_all(call->recipients);
    curl_slist_free_all(call->pins);
    buf_close(&call->text);
    arena_close(&call->arena);
    free(call);
}

/* Replies are masked here, because the thread must not read the list of secrets. */
static void on_delivered(void *data)
{
    struct smtp_call *call = data;
    char result[ERR_TEXT_SIZE];
    if (!atomic_load(&call->is_dropped)) {
        mask_sanitize(result, sizeof(result), call->result, strlen(call->result));
        if (call->refused_to != NULL)
            memcpy(call->refused_to, call->mail.is_refused, call->mail.to_count * sizeof(bool));
        call->done(call->data, call->err, call->may_help, result);
    }
    call_free(call);
}

/* ---------------------------------------------------------------- the interface */

/* Lines end in \r\n; what else the protocol wants libcurl does. */
static void copy_text(struct buf *out, const char *text, size_t size)
{
    const char *end = text + size;
    buf_init(out, MESSAGE_MAX);
    while (text < end) {
        const char *stop = memchr(text, '\n', (size_t)(end - text));
        size_t length = (size_t)((stop == NULL ? end : stop) - text);
        buf_append(out, text, length > 0 && text[length - 1] == '\r' ? length - 1 : length);
        buf_text(out, "\r\n");
        text += length + 1;
    }
}

static const char *copy(struct smtp_call *call, const char *text)
{
    size_t size = text == NULL ? 0 : strlen(text) + 1;
    char *own = text == NULL ? NULL : arena_take(&call->arena, size);
    return own == NULL ? NULL : memcpy(own, text, size);
}

static bool copy_mail(struct smtp_call *call, const struct smtp_mail *mail)
{
    struct smtp_mail *own = &call->mail;
    *own = *mail;
    own->host = copy(call, mail->host);
    own->ca_path = copy(call, mail->ca_path);
    own->user = copy(call, mail->user);
    own->password = copy(call, mail->password);
    own->from = copy(call, mail->from);
    own->domain = copy(call, mail->domain);
    own->is_refused = arena_take(&call->arena, (mail->to_count + 1) * sizeof(bool));
    char **to = arena_take(&call->arena, (mail->to_count + 1) * sizeof(*to));
    own->to = to;
    call->refused_to = mail->is_refused;
    copy_text(&call->text, mail->text, mail->size);
    for (size_t i = 0; to != NULL && i < mail->to_count; i++) {
        char address[400];
        text_format(address, sizeof(address), "<%s>", mail->to[i]);
        to[i] = (char *)(uintptr_t)copy(call, mail->to[i]);
        struct curl_slist *list = curl_slist_append(call->recipients, address);
        if (to[i] == NULL || list == NULL)
            return false;
        call->recipients = list;
    }
    return own->host != NULL && own->from != NULL && own->is_refused != NULL && to != NULL &&
           !call->text.failed;
}

struct smtp_call *smtp_start(struct loop *loop, const struct smtp_mail *mail, smtp_done_cb *done,
                             void *data)
{
    struct smtp_call *call = calloc(1, sizeof(*call));
    if (call == NULL)
        return NULL;
    call->loop = loop;
    call->done = done;
    call->data = data;
    call->easy = curl_easy_init();
    const char *known = known_names_use(loop_names(loop), mail->host, NAME_FRESH_MS);
    if (known != NULL)
        call->pins = http_names_pin(NULL, mail->host, mail->port, known);
    if (call->easy == NULL || !copy_mail(call, mail) ||
        loop_thread(loop, deliver, on_delivered, call) != ERR_OK) {
        call_free(call);
        return NULL;
    }
    return call;
}

void smtp_drop(struct smtp_call *call)
{
    atomic_store(&call->is_dropped, true);
}
