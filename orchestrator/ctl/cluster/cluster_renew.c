/* ephorctl cluster renew and trust: certificates and CAs that end. All of it works without the
 * daemon, and on any controller; only before an old CA is dropped the daemon is asked whether
 * anybody still needs it. */
#include "orchestrator/base/file.h"
#include "orchestrator/ctl/ctl.h"
#include "orchestrator/sys/now.h"
#include "orchestrator/sys/pki/cluster_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { DAY_S = 86400 };

static int fail(const struct errbuf *e)
{
    out_error("%s", e->text);
    return CTL_FAILED;
}

char *ctl_read_file(const char *path, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = PKI_PEM_MAX, .flags = FILE_MAY_BE_PIPE};
    return file_read_string(path, &kind, e);
}

void report_no_ca_key(const struct errbuf *e)
{
    out_error("%s", e->text);
    fputs(
        "Name a copy with --ca-key FILE, or send it: ssh THERE cat /etc/ephor/cluster/ca.key | "
        "ephorctl ... --ca-key -\n"
        "If the key is lost, create a new CA while the cluster works, and repeat this command:\n"
        "  here:                     ephorctl cluster renew --new-ca\n"
        "  on each other controller: ephorctl cluster trust FILE   (a copy of this one's ca.crt)\n"
        "  on all of them:           systemctl reload ephor\n",
        stderr);
}

/* ---------------------------------------------------------------- renew */

static int make_ca(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    const char *dir = cluster_dir(ctl);
    if (ctl->ca_key != NULL || ctl->days != 0) {
        out_error("--new-ca creates only a CA, not a certificate: remove --ca-key and --days");
        return CTL_USAGE;
    }
    if (cluster_files_new_ca(dir, &e) != ERR_OK)
        return fail(&e);
    printf("%s/ca.key is the key of a new CA; ca.crt contains the new and the old "
           "certificate.\nNothing uses the new CA yet. Do the following steps in order; finish "
           "each one on all\ncontrollers before the next. Reload ephord (systemctl reload ephor) "
           "after each command:\n  1. on each other controller:  ephorctl cluster trust FILE   "
           "(this ca.crt)\n  2. on each controller:        ephorctl cluster renew        (--ca-key "
           "elsewhere)\n  3. on each controller:        ephorctl cluster trust --drop-old\n",
           dir);
    return CTL_OK;
}

static void report_renewed(const struct ctl *ctl, const struct pki_info *info)
{
    char date[32] = "?";
    struct tm tm;
    time_t at = (time_t)info->expires_wall_s;
    /* to the nearest one: a second has passed since it was made */
    int64_t days = (info->expires_wall_s - now_wall_ms() / 1000 + DAY_S / 2) / DAY_S;
    if (gmtime_r(&at, &tm) != NULL)
        strftime(date, sizeof(date), "%Y-%m-%d", &tm);
    printf("The certificate of %s was renewed for the same key: it expires on %s, in %lld "
           "days.\nReload ephord to use it: systemctl reload ephor, or SIGHUP.\n",
           info->name, date, (long long)days);
    if (ctl->days == 0 && days < PKI_WARN_DAYS)
        puts(
            "The CA itself expires on that day. Create a new one: ephorctl cluster renew --new-ca");
}

int cluster_renew(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    struct cluster_renewal how = {.days = ctl->days};
    struct pki_info info;
    char *key = NULL;
    if (ctl->wants_new_ca)
        return make_ca(ctl);
    if (ctl->ca_key != NULL && (key = ctl_read_file(ctl->ca_key, &e)) == NULL)
        return fail(&e);
    how.ca_key_pem = key;
    int err = cluster_files_renew(cluster_dir(ctl), &how, &info, &e);
    pki_text_free(key);
    if (err == ERR_NOT_FOUND && ctl->ca_key == NULL)
        report_no_ca_key(&e);
    else if (err != ERR_OK)
        fail(&e);
    else
        report_renewed(ctl, &info);
    return err == ERR_OK ? CTL_OK : CTL_FAILED;
}

/* ---------------------------------------------------------------- trust */

/* Everybody's certificate, as this controller saw it last, is of the CA that will be left. */
static int ask_who_needs_old(const struct ctl *ctl, const struct pki_info *newest)
{
    char ca[PKI_FINGERPRINT_TEXT_SIZE];
    json_t *cluster;
    int code = ctl_get(ctl, "/api/v1/cluster", &cluster);
    if (code != CTL_OK) {
        out_error("so it is unknown whether all controllers have certificates of the newest CA; "
                  "--yes removes the old ones anyway");
        return code;
    }
    pki_fingerprint_text(ca, newest->fingerprint);
    if (json_array_size(json_object_get(cluster, "members")) == 0) {
        out_error("ephord does not know the members of the cluster at the moment; --yes removes "
                  "the old CAs anyway");
        code = CTL_REFUSED;
    }
    FOR_EACH_JSON (member, json_object_get(cluster, "members")) {
        const char *theirs = json_text(json_object_get(member, "certificate"), "ca");
        if (strcmp(theirs, ca) == 0)
            continue;
        out_error("%s %s: renew it and reload its ephord; --yes removes the old CAs anyway",
                  json_text(member, "name"),
                  theirs[0] == '\0' ? "has not shown its certificate to this controller"
                                    : "still has a certificate of another CA");
        code = CTL_REFUSED;
    }
    json_decref(cluster);
    return code;
}

static int drop_old(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    struct pki_info newest;
    const char *dir = cluster_dir(ctl);
    int err = cluster_files_newest_ca(dir, &newest, &e);
    if (err == ERR_REFUSED) {
        out_error("%s: renew this controller's first (ephorctl cluster renew)", e.text);
        return CTL_REFUSED;
    }
    if (err != ERR_OK)
        return fail(&e);
    int code = ctl->says_yes ? CTL_OK : ask_who_needs_old(ctl, &newest);
    if (code != CTL_OK)
        return code;
    if (cluster_files_drop_old(dir, &e) != ERR_OK)
        return fail(&e);
    printf("%s/ca.crt contains only the newest CA; reload ephord to use it.\n", dir);
    return CTL_OK;
}

int cluster_trust(const struct ctl *ctl)
{
    struct errbuf e = {.text = ""};
    bool has_file = ctl->operand_count > 1;
    if (has_file == ctl->drops_old) {
        out_error("usage: ephorctl cluster trust FILE|- or --drop-old");
        return CTL_USAGE;
    }
    if (ctl->drops_old)
        return drop_old(ctl);
    char *text = ctl_read_file(ctl->operands[1], &e);
    if (text == NULL)
        return fail(&e);
    int err = cluster_files_trust(cluster_dir(ctl), text, &e);
    pki_text_free(text);
    if (err != ERR_OK) {
        err_wrap(&e, "%s", ctl->operands[1]);
        return fail(&e);
    }
    printf("%s/ca.crt now also contains the CAs of %s; reload ephord to use it.\n",
           cluster_dir(ctl), ctl->operands[1]);
    return CTL_OK;
}
