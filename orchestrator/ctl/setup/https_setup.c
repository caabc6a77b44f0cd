#include "orchestrator/ctl/setup/https_setup.h"

#include "orchestrator/base/text.h"
#include "orchestrator/base/url.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/config/syntax/file_set.h"
#include "orchestrator/ctl/setup/node_edit.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/pki/pki_file.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { EDITS_MAX = 6, USUAL_PORT = 7480 };

struct https_plan {
    const char *file; /* that has the group "http", or gets it */
    char host[256];
    char endpoint[272]; /* HOST:PORT */
    bool needs_certificate, needs_listener;
    struct {
        const char *name;
        char value[SERVER_SIZE];
    } edits[EDITS_MAX];
    int count;
};

struct conf *https_load_config(const struct ctl *ctl)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    conf_load(ctl->config, &conf, &report);
    if (conf == NULL)
        report_config(ctl, ctl->config, NULL, &report);
    conf_report_close(&report);
    return conf;
}

/* ---------------------------------------------------------------- what is missing */

static void add_edit(struct https_plan *plan, const char *name, const char *text)
{
    bool is_array = strcmp(name, "listen") == 0;
    plan->edits[plan->count].name = name;
    text_format(plan->edits[plan->count++].value, SERVER_SIZE, is_array ? "[ \"%s\" ]" : "\"%s\"",
                text);
}

static bool is_loopback(const char *address)
{
    return text_starts_with(address, "127.") || strcmp(address, "::1") == 0;
}

static bool choose_host(struct https_plan *plan, const char *host, const struct conf_listen *open)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";
    struct in6_addr address;
    if (host == NULL && open != NULL && strcmp(open->address, "0.0.0.0") != 0 &&
        strcmp(open->address, "::") != 0)
        host = open->address;
    if (host == NULL)
        gethostname(plan->host, sizeof(plan->host) - 1);
    else
        text_copy(plan->host, sizeof(plan->host), host);
    if (inet_pton(AF_INET6, plan->host, &address) == 1 ||
        (plan->host[0] != '\0' && plan->host[strspn(plan->host, allowed)] == '\0'))
        return true;
    out_error("'%s' is not a host name or an IP address: omit the scheme and the port", plan->host);
    return false;
}

/* The host may be a translated or virtual address, which ephord could not bind at its start. */
static void plan_listener(struct https_plan *plan, unsigned port)
{
    char any[32];
    text_format(any, sizeof(any), "%s:%u", strchr(plan->host, ':') != NULL ? "[::]" : "0.0.0.0",
                port);
    add_edit(plan, "listen", is_loopback(plan->host) ? plan->endpoint : any);
    add_edit(plan, "read", "token");
}

static bool make_plan(struct https_plan *plan, const char *host, const struct conf_local *local)
{
    const struct conf_listen *open = NULL;
    char url[SERVER_SIZE];
    for (uint32_t i = 0; i < local->http_count && open == NULL; i++)
        if (!is_loopback(local->http[i].address) ||
            (host != NULL && strcmp(host, local->http[i].address) == 0))
            open = &local->http[i];
    if (local->tokens_path[0] == '\0')
        add_edit(plan, "tokens_file", "tokens");
    if (url_is_https(local->page_url)) /* It is set up, possibly with a proxy. */
        return true;
    if (!choose_host(plan, host, open))
        return false;
    unsigned port = open != NULL            ? open->port
                    : local->http_count > 0 ? local->http[0].port
                                            : USUAL_PORT;
    text_format(plan->endpoint, sizeof(plan->endpoint),
                strchr(plan->host, ':') != NULL ? "[%s]:%u" : "%s:%u", plan->host, port);
    text_format(url, sizeof(url), "https://%s/", plan->endpoint);
    add_edit(plan, "url", url);
    plan->needs_listener = open == NULL;
    plan->needs_certificate = local->tls_cert_path[0] == '\0';
    if (plan->needs_listener)
        plan_listener(plan, port);
    if (plan->needs_certificate) {
        add_edit(plan, "tls_cert", "https.crt");
        add_edit(plan, "tls_key", "https.key");
    }
    return true;
}

static bool confirm(const struct ctl *ctl, const struct https_plan *plan)
{
    fprintf(stderr, "%s gets these settings:\n", plan->file);
    for (int i = 0; i < plan->count; i++)
        fprintf(stderr, "  http.%s = %s\n", plan->edits[i].name, plan->edits[i].value);
    if (plan->needs_certificate || plan->needs_listener)
        fprintf(stderr,
                "This needs a restart of ephord. Prometheus and other clients of the port then "
                "need https%s.\n",
                plan->needs_listener ? " and a token" : "");
    return ctl->says_yes || ask_yes(ctl, "Continue?");
}

/* ---------------------------------------------------------------- the files */

static int write_certificate(const struct https_plan *plan, struct errbuf *e)
{
    char cert[PATH_MAX], key[PATH_MAX];
    struct pki_pair pair;
    system_sibling(cert, plan->file, "https.crt");
    system_sibling(key, plan->file, "https.key");
    if (access(cert, F_OK) == 0 && access(key, F_OK) == 0)
        return ERR_OK;
    int err = pki_create_server(plan->host, &pair, e);
    if (err == ERR_OK)
        err = pki_file_write(key, PKI_FILE_SECRET, pair.key_pem, e);
    if (err == ERR_OK)
        err = pki_file_write(cert, PKI_FILE_PUBLIC, pair.cert_pem, e);
    pki_pair_close(&pair);
    return err;
}

static int write_settings(const struct https_plan *plan, const struct buf *old, struct errbuf *e)
{
    struct buf text = {.data = NULL}, next;
    int err = ERR_OK;
    for (int i = 0; i < plan->count && err == ERR_OK; i++) {
        buf_init(&next, old->size + 2 * sizeof(plan->edits));
        if (!group_edit(i == 0 ? old : &text, "http", plan->edits[i].name, plan->edits[i].value,
                        &next))
            err = err_set(e, ERR_INVALID, "%s is not UTF-8: add the settings yourself", plan->file);
        buf_close(&text);
        text = next;
    }
    if (err == ERR_OK)
        err = system_replace(plan->file, &text, e);
    buf_close(&text);
    return err;
}

/* Returns the new configuration, or NULL after it has printed the error. */
static struct conf *carry_out(const struct ctl *ctl, const struct https_plan *plan)
{
    static const char head[] = "# These settings belong to this controller alone.\n";
    struct errbuf e;
    struct buf old;
    buf_init(&old, sizeof(head));
    buf_text(&old, head);
    int err = access(plan->file, F_OK) == 0 ? ERR_OK : system_create(plan->file, 0644, &old, &e);
    buf_close(&old);
    if (err == ERR_OK)
        err = file_read(plan->file, &system_bytes, &old, &e);
    if (err == ERR_OK && plan->needs_certificate)
        err = write_certificate(plan, &e);
    if (err == ERR_OK)
        err = write_settings(plan, &old, &e);
    struct conf *conf = err == ERR_OK ? https_load_config(ctl) : NULL;
    if (err == ERR_OK && conf == NULL && system_replace(plan->file, &old, &e) == ERR_OK)
        err_set(&e, ERR_INVALID, "the change was undone: add the settings yourself");
    if (conf == NULL)
        out_error("%s", e.text);
    file_close(&old);
    return conf;
}

static void describe_site(const struct conf_local *local, struct https_site *site)
{
    uint8_t digest[PKI_FINGERPRINT_SIZE];
    struct errbuf e;
    char *pem = pki_file_read(local->tls_cert_path, &e);
    if (pem != NULL && pki_digest(pem, digest, &e) == ERR_OK)
        pki_fingerprint_text(site->fingerprint, digest);
    pki_text_free(pem);
    text_copy(site->url, sizeof(site->url), local->page_url);
}

static const char *choose_file(const struct ctl *ctl, const struct conf *conf, char own[PATH_MAX])
{
    const struct conf_value *http = conf_doc_map(&conf->doc, "http");
    return http == NULL ? system_sibling(own, ctl->config, CONF_LOCAL_FILE) : http->file->name;
}

struct conf *https_add_tokens_file(const struct ctl *ctl, const struct conf *conf)
{
    char own[PATH_MAX];
    struct https_plan plan = {.file = choose_file(ctl, conf, own)};
    add_edit(&plan, "tokens_file", "tokens");
    fprintf(stderr, "%s gets http.tokens_file\n", plan.file);
    return carry_out(ctl, &plan);
}

int https_set_up(const struct ctl *ctl, const char *host, struct conf **conf,
                 struct https_site *site)
{
    char own[PATH_MAX];
    struct https_plan plan = {.file = choose_file(ctl, *conf, own)};
    if (!make_plan(&plan, host, conf_local(*conf)))
        return CTL_USAGE;
    if (plan.count > 0) {
        if (!confirm(ctl, &plan))
            return CTL_REFUSED;
        struct conf *fresh = carry_out(ctl, &plan);
        if (fresh == NULL)
            return CTL_FAILED;
        conf_free(*conf);
        *conf = fresh;
    }
    *site = (struct https_site){.needs_restart = plan.needs_certificate || plan.needs_listener};
    describe_site(conf_local(*conf), site);
    return CTL_OK;
}
