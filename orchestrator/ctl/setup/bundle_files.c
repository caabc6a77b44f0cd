#include "orchestrator/ctl/setup/bundle_files.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/sys/pki/pki_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PUBLIC "644 "
#define SECRET "600 "

enum { ASK_MS = 2000, LINE_OVERHEAD = 32 };

/* False: it cannot be read, or does not fit. */
static bool pack(struct buf *bundle, const char *name, const char *path)
{
    struct buf text;
    struct stat file;
    struct errbuf e;
    bool fits = file_read(path, &system_text, &text, &e) == ERR_OK &&
                bundle->size + 2 * text.size + LINE_OVERHEAD < PKI_PEM_MAX;
    if (fits) {
        bool is_public = stat(path, &file) == 0 && (file.st_mode & S_IROTH) != 0;
        buf_format(bundle, "# file %s %s", name, is_public ? PUBLIC : SECRET);
        for (size_t i = 0; i < text.size; i++)
            buf_format(bundle, "%02x", (unsigned char)text.data[i]);
        buf_text(bundle, "\n");
    }
    file_close(&text);
    return fits;
}

static void pack_sibling(struct buf *bundle, const char *config, const char *name, const char *path)
{
    char usual[PATH_MAX], real[2][PATH_MAX];
    if (realpath(path, real[0]) == NULL)
        return;
    bool is_usual = realpath(system_sibling(usual, config, name), real[1]) != NULL &&
                    strcmp(real[0], real[1]) == 0;
    if (!is_usual || !pack(bundle, name, path))
        fprintf(stderr, "The new controller also needs a copy of %s\n", path);
}

static void pack_ssh(struct buf *bundle, const char *config, const struct conf_local *local)
{
    for (uint32_t i = 0; i < local->ssh_count; i++) {
        bool is_new_key = true, are_new_hosts = true;
        for (uint32_t k = 0; k < i; k++) {
            is_new_key &= strcmp(local->ssh[k].key_path, local->ssh[i].key_path) != 0;
            are_new_hosts &=
                strcmp(local->ssh[k].known_hosts_path, local->ssh[i].known_hosts_path) != 0;
        }
        if (is_new_key)
            pack_sibling(bundle, config, "ssh_key", local->ssh[i].key_path);
        if (are_new_hosts)
            pack_sibling(bundle, config, "known_hosts", local->ssh[i].known_hosts_path);
    }
}

void bundle_files_pack(const struct ctl *ctl, struct buf *bundle)
{
    struct conf_report report;
    struct conf *conf = NULL;
    struct errbuf e;
    json_t *daemon =
        api_is_remote(ctl->server.address) ? NULL : ctl_ask(ctl, "/api/v1/config", ASK_MS, &e);
    const char *config = json_text(daemon, "path");
    conf_report_init(&report);
    if (config[0] == '/')
        conf_load_flags(config, CONF_ELSEWHERE, &conf, &report);
    if (conf == NULL)
        fputs("The new controller also needs the SSH key and known_hosts\n", stderr);
    else
        pack_ssh(bundle, config, conf_local(conf));
    if (conf != NULL && conf_local(conf)->login != NULL)
        pack_sibling(bundle, config, "login_key", conf_local(conf)->login->key_file);
    if (conf == NULL || conf->doc.file_count > 1 || json_flag(daemon, "file_differs") ||
        !pack(bundle, "ephor.conf", config))
        fputs("The new controller also needs the current ephor.conf, with the files that it "
              "includes\n",
              stderr);
    conf_report_close(&report);
    conf_free(conf);
    json_decref(daemon);
}

static bool unpack(const char *bundle, const char *name, const char *path)
{
    char start[LINE_OVERHEAD];
    struct errbuf e;
    text_format(start, sizeof(start), "\n# file %s ", name);
    const char *line = strstr(bundle, start);
    if (line == NULL)
        return true;
    if (access(path, F_OK) == 0) {
        printf("%s exists and stays as it is\n", path);
        return true;
    }
    line += strlen(start);
    enum pki_file kind = text_starts_with(line, PUBLIC) ? PKI_FILE_PUBLIC : PKI_FILE_SECRET;
    line += strnlen(line, strlen(SECRET));
    char *hex = strndup(line, strcspn(line, " \r\n"));
    char *text = hex == NULL ? NULL : calloc(1, strlen(hex) / 2 + 1);
    bool is_whole = text != NULL && line[strlen(hex)] != '\0' &&
                    text_parse_hex(hex, (unsigned char *)text, strlen(hex) / 2);
    int err =
        is_whole
            ? pki_file_write(path, kind, text, &e)
            : err_set(&e, ERR_INVALID,
                      "the %s in the bundle is damaged: copy that file from another controller",
                      name);
    if (err == ERR_OK)
        printf("Wrote %s\n", path);
    else
        out_error("%s", e.text);
    pki_text_free(hex);
    pki_text_free(text);
    return err == ERR_OK;
}

bool bundle_files_unpack(const char *bundle, const char *config)
{
    char path[PATH_MAX];
    return unpack(bundle, "ssh_key", system_sibling(path, config, "ssh_key")) &&
           unpack(bundle, "known_hosts", system_sibling(path, config, "known_hosts")) &&
           unpack(bundle, "login_key", system_sibling(path, config, "login_key")) &&
           unpack(bundle, "ephor.conf", config);
}
