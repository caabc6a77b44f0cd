/* ephorctl cluster: its verbs. Founding, joining and the storage's tools work without the daemon;
 * the others ask it. */
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/complete.h"
#include "orchestrator/ctl/setup/bundle_files.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/pki/cluster_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ADD_SYNOPSIS                                                                      \
    "add NAME ADDRESS [--learner|--witness] [--out FILE] [--ca-key FILE|-] [--dir DIR]\n" \
    "  ephorctl cluster add NAME --observer [--out FILE] [--ca-key FILE|-] [--dir DIR]"

static int fail(const struct errbuf *e)
{
    out_error("%s", e->text);
    return CTL_FAILED;
}

/* ---------------------------------------------------------------- without the daemon */

static int cluster_init(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    const char *dir = cluster_dir(ctl);
    if (cluster_files_found(dir, ctl->operands[1], ctl->operands[2], &e) != ERR_OK)
        return fail(&e);
    if (ctl->is_json && ctl->is_quiet)
        return CTL_OK;
    printf("%s contains the keys of a new cluster, whose first controller is %s.\nKeep ca.key "
           "secret, and keep a copy: it can create controllers.\n",
           dir, ctl->operands[1]);
    if (!ctl->is_quiet)
        puts("\nNext: restart ephord here; it keeps its state. Then, for each other controller:\n  "
             "ephorctl cluster add NAME ADDRESS >NAME.bundle");
    return CTL_OK;
}

/* A controller never comes back as its old self, nor does it bring a log from elsewhere. */
static bool has_log(const struct ctl *ctl)
{
    const char *dir = ctl_state_dir(ctl);
    char path[512];
    if (!text_format(path, sizeof(path), "%s/log.db", dir) || access(path, F_OK) != 0)
        return false;
    out_error("%s exists: a controller that joins needs an empty state directory. Stop ephord and "
              "move the directory away first",
              path);
    return true;
}

static void report_joined(const char *dir)
{
    struct cluster_files files;
    struct errbuf e;
    if (cluster_files_open(dir, &files, &e) == ERR_OK && files.is_observer)
        printf(
            "%s is in place. Start ephord: it connects to the controllers and runs "
            "checks.\n'ephorctl cluster status' on any controller shows whether it is connected.\n",
            dir);
    else
        printf("%s is in place. Start ephord: it joins the cluster, receives the log, and then "
               "gets its vote.\n'ephorctl cluster status' on any controller shows the progress.\n",
               dir);
}

static int cluster_join(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    const char *dir = cluster_dir(ctl);
    char config[PATH_MAX];
    if (has_log(ctl))
        return CTL_REFUSED;
    static const struct file_kind kind = {.size_max = BUNDLE_SIZE_MAX, .flags = FILE_MAY_BE_PIPE};
    char *text = file_read_string(ctl->operands[1], &kind, &e);
    if (text == NULL)
        return fail(&e);
    char *set = bundle_files_detach(text);
    int err = cluster_bundle_unpack(dir, text, &e);
    bool is_complete =
        err == ERR_OK &&
        bundle_files_unpack(text, set,
                            ctl->config != NULL ? ctl->config
                                                : system_sibling(config, dir, "ephor.conf"));
    if (set != NULL)
        explicit_bzero(set, strlen(set));
    pki_text_free(text);
    if (err != ERR_OK) {
        err_wrap(&e, "%s", ctl->operands[1]);
        return fail(&e);
    }
    if (is_complete && !ctl->is_quiet)
        report_joined(dir);
    return is_complete ? CTL_OK : CTL_FAILED;
}

/* ---------------------------------------------------------------- add */

/* Before anything is asked for: a member whose bundle cannot be written would be of no use. */
static int open_out(const struct ctl *ctl)
{
    if (ctl->out == NULL)
        return STDOUT_FILENO;
    int fd = open(ctl->out, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        out_error("write %s: %s", ctl->out, strerror(errno));
    return fd;
}

static int write_bundle(const struct ctl *ctl, int fd, const char *text)
{
    size_t size = strlen(text);
    if (write(fd, text, size) == (ssize_t)size && (ctl->out == NULL || fsync(fd) == 0))
        return CTL_OK;
    out_error("write %s: %s", ctl->out == NULL ? "the bundle" : ctl->out, strerror(errno));
    return CTL_FAILED;
}

static bool take_member(const json_t *json, struct cluster_contact *to)
{
    to->id = (uint32_t)json_integer_value(json_object_get(json, "id"));
    text_copy(to->name, sizeof(to->name), json_text(json, "name"));
    return to->id > 0 && cluster_address(to->address, json_text(json, "address")) &&
           pki_fingerprint_parse(json_text(json, "fingerprint"), to->fingerprint);
}

static bool is_kind(const struct ctl *ctl, const char *kind)
{
    return ctl->kind != NULL && strcmp(ctl->kind, kind) == 0;
}

/* No member: the answer tells its id only. */
static void take_observer(const struct ctl *ctl, const struct pki_info *info, const json_t *answer,
                          struct cluster_contact *self)
{
    self->id = (uint32_t)json_integer_value(json_object_get(answer, "id"));
    text_copy(self->name, sizeof(self->name), ctl->operands[1]);
    memcpy(self->fingerprint, info->fingerprint, sizeof(self->fingerprint));
}

/* The new controller begins with the members that the leader told of, itself among them; and
 * with the cluster's number in the log, which may have begun before the files here, or after. */
static int make_bundle(const struct ctl *ctl, const struct cluster_files *own,
                       const struct pki_pair *pair, const struct pki_info *info,
                       const json_t *answer, int fd)
{
    struct cluster_files files = {.joins = true,
                                  .is_witness = is_kind(ctl, "witness"),
                                  .is_observer = is_kind(ctl, "observer"),
                                  .ca_pem = own->ca_pem,
                                  .cert_pem = pair->cert_pem,
                                  .key_pem = pair->key_pem};
    if (!cluster_number(&files.cluster, json_text(answer, "cluster")))
        files.cluster = own->cluster; /* an older ephord does not tell it */
    FOR_EACH_JSON (member, json_object_get(answer, "members")) {
        struct cluster_contact contact = {0};
        bool is_new = strcmp(json_text(member, "name"), ctl->operands[1]) == 0;
        if (!take_member(member, &contact))
            continue;
        if (is_new)
            files.self = contact;
        else if (files.contact_count < CLUSTER_CONTACTS_MAX)
            files.contacts[files.contact_count++] = contact;
    }
    if (files.is_observer)
        take_observer(ctl, info, answer, &files.self);
    char *text = files.self.id == 0 ? NULL : cluster_bundle_text(&files);
    if (text == NULL) {
        out_error("the answer of ephord does not contain the id of %s", ctl->operands[1]);
        return CTL_FAILED;
    }
    struct buf bundle;
    buf_init(&bundle, BUNDLE_SIZE_MAX);
    buf_text(&bundle, text);
    pki_text_free(text);
    if (!files.is_observer && !files.is_witness) /* these never log in to nodes */
        bundle_files_pack(ctl, &bundle);
    int code = bundle.failed ? CTL_FAILED : write_bundle(ctl, fd, buf_string(&bundle));
    file_close(&bundle);
    return code;
}

static int ask_to_add(const struct ctl *ctl, const struct cluster_files *own,
                      const struct pki_pair *pair, const char *address, int fd)
{
    char fingerprint[PKI_FINGERPRINT_TEXT_SIZE];
    struct pki_info info;
    struct errbuf e = {.text = ""};
    json_t *answer = NULL;
    if (pki_read(pair->cert_pem, &info, &e) != ERR_OK)
        return fail(&e);
    json_t *body =
        json_pack("{s:s, s:s, s:s}", "name", ctl->operands[1], "fingerprint",
                  pki_fingerprint_text(fingerprint, info.fingerprint), "kind", ctl->kind);
    if (address[0] != '\0')
        json_object_set_new(body, "address", json_string(address));
    int code = ctl_send(ctl, route_path(HANDLER_CLUSTER_ADD), body, &answer);
    if (code == CTL_OK)
        code = make_bundle(ctl, own, pair, &info, answer, fd);
    if (code == CTL_OK && ctl->out != NULL && !ctl->is_quiet)
        printf("%s; its bundle is %s. Copy it there, and run: ephorctl setup %s\n",
               json_text(answer, "message"), ctl->out, ctl->out);
    json_decref(answer);
    return code;
}

/* An observer has none. False: it was said what is wrong. */
static bool take_address(const struct ctl *ctl, char address[CLUSTER_ADDRESS_SIZE])
{
    bool is_given = ctl->operand_count == 3;
    address[0] = '\0';
    if (is_kind(ctl, "observer")) {
        if (is_given)
            out_error("an observer has no address: it connects to the controllers");
        return !is_given;
    }
    if (!is_given)
        out_error("usage: ephorctl cluster %s", ADD_SYNOPSIS);
    else if (!cluster_address(address, ctl->operands[2]))
        out_error("'%s' is not HOST or HOST:PORT", ctl->operands[2]);
    return address[0] != '\0';
}

static bool issue(const struct ctl *ctl, struct pki_pair *pair)
{
    struct errbuf e = {.text = ""};
    char *key = ctl->ca_key == NULL ? NULL : ctl_read_file(ctl->ca_key, &e);
    *pair = (struct pki_pair){0};
    int err = ctl->ca_key != NULL && key == NULL
                  ? ERR_IO
                  : cluster_files_issue(cluster_dir(ctl), key, ctl->operands[1], pair, &e);
    pki_text_free(key);
    if (err == ERR_NOT_FOUND && ctl->ca_key == NULL)
        report_no_ca_key(&e);
    else if (err != ERR_OK)
        fail(&e);
    return err == ERR_OK;
}

static int cluster_add(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    struct cluster_files own;
    struct pki_pair pair;
    char address[CLUSTER_ADDRESS_SIZE];
    if (!take_address(ctl, address))
        return CTL_USAGE;
    if (ctl->out == NULL && isatty(STDOUT_FILENO)) {
        out_error("the bundle contains a private key and is not printed on a terminal: redirect "
                  "the output or name a file with --out");
        return CTL_USAGE;
    }
    int err = cluster_files_read(cluster_dir(ctl), &own, &e);
    if (err != ERR_OK) {
        out_error("%s%s", e.text, err == ERR_NOT_FOUND ? ": run ephorctl cluster init first" : "");
        return CTL_FAILED;
    }
    int code = CTL_FAILED;
    int fd = open_out(ctl);
    if (issue(ctl, &pair) && fd >= 0)
        code = ask_to_add(ctl, &own, &pair, address, fd);
    if (code != CTL_OK && fd >= 0 && ctl->out != NULL)
        unlink(ctl->out);
    pki_pair_close(&pair);
    cluster_files_close(&own);
    return code;
}

/* ---------------------------------------------------------------- the verbs */

const struct ctl_verb cluster_verbs[] = {
    {"status", "status [--consistent]", 0, 0, show_cluster},
    {"init", "init NAME ADDRESS [--dir DIR]", 2, 2, cluster_init},
    {"add", ADD_SYNOPSIS, 1, 2, cluster_add},
    {"join", "join FILE|- [--dir DIR] [--state-dir DIR]", 1, 1, cluster_join},
    {"promote", "promote NAME", 1, 1, ask_cluster_promote},
    {"remove", "remove NAME [--yes]", 1, 1, ask_cluster_remove},
    {"transfer", "transfer [NAME]", 0, 1, ask_cluster_transfer},
    {"takeover", "takeover [--accept-loss] [--force] [--yes]", 0, 0, ask_cluster_takeover},
    {"clear-dropped", "clear-dropped", 0, 0, ask_cluster_clear_dropped},
    {"tie-breaker", "tie-breaker GATEWAY|fence|none [--strict]", 1, 1, ask_cluster_tie_breaker},
    {"engine", "engine NAME [--yes]", 1, 1, ask_cluster_engine},
    {"renew", "renew [--ca-key FILE|-] [--days N] [--new-ca] [--dir DIR]", 0, 0, cluster_renew},
    {"trust", "trust FILE|- | --drop-old [--yes] [--dir DIR]", 0, 1, cluster_trust},
    {"log", "log [-n ENTRIES] [--state-dir DIR]", 0, 0, show_cluster_log},
    {"backup", "backup FILE [--config FILE] [--state-dir DIR]", 1, 1, cluster_backup},
    {"restore", "restore FILE [--config FILE] [--state-dir DIR]", 1, 1, cluster_restore},
    {"recover", "recover [--state-dir DIR] [--yes]", 0, 0, cluster_recover},
    {0},
};
