#include "orchestrator/ctl/setup/bundle_files.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/builder/build.h"
#include "orchestrator/ctl/config/applied_files.h"
#include "orchestrator/ctl/config/named_files.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/machine/policy/policy_message.h"
#include "orchestrator/proto/compressed.h"
#include "orchestrator/sys/pki/pki_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PUBLIC "644 "
#define SECRET "600 "

#define SET_LINE "\n# files "

enum { ASK_MS = 2000, LINE_OVERHEAD = 32, NAMED_FILE_MAX = 4 << 20 };

static void append_hex(struct buf *bundle, const ProtobufCBinaryData *bytes)
{
    for (size_t i = 0; i < bytes->len; i++)
        buf_format(bundle, "%02x", bytes->data[i]);
    buf_text(bundle, "\n");
}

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
        const ProtobufCBinaryData bytes = bytes_of_buf(&text);
        append_hex(bundle, &bytes);
    }
    file_close(&text);
    return fits;
}

static bool is_below(const char *config, const char *path)
{
    size_t prefix = (size_t)(basename(config) - config);
    return strncmp(path, config, prefix) == 0 && conf_is_shared_name(path + prefix);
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

static void add_named(struct arena *arena, Ephor__FileSet *set, const char *config,
                      const char *path)
{
    static const struct file_kind kind = {.size_max = NAMED_FILE_MAX,
                                          .flags = FILE_BINARY | FILE_MAY_BE_EMPTY};
    struct buf bytes;
    struct stat status;
    if (file_read(path, &kind, &bytes, NULL) == ERR_OK && stat(path, &status) == 0) {
        Ephor__NamedFile *file =
            file_set_add(arena, set, path + (basename(config) - config), &bytes);
        file->mode = status.st_mode & ((status.st_mode & S_IROTH) != 0 ? 0755 : 0700);
        file->is_settings = false;
    } else {
        fprintf(stderr, "The new controller also needs a copy of %s\n", path);
    }
    file_close(&bytes);
}

static bool is_packed_alone(const char *name)
{
    return strcmp(name, "ssh_key") == 0 || strcmp(name, "known_hosts") == 0 ||
           strcmp(name, "login_key") == 0;
}

/* Files elsewhere come from packages, or are named so that the operator can provide them. */
static void add_all_named(struct arena *arena, Ephor__FileSet *set, const char *config,
                          const struct conf *conf)
{
    json_auto_t *named = named_files_list(conf);
    char public_key[PATH_MAX];
    const char *path;
    const json_t *setting;
    if (access(system_sibling(public_key, config, "ssh_key.pub"), R_OK) == 0)
        json_object_set_new(named, public_key, json_string(""));
    json_object_foreach(named, path, setting)
    {
        if (is_below(config, path) && !is_packed_alone(path + (basename(config) - config)))
            add_named(arena, set, config, path);
        else if (!is_below(config, path) && strstr(json_string_value(setting), "secret") != NULL)
            fprintf(stderr, "The new controller also needs a copy of %s\n", path);
    }
}

static void add_settings(struct arena *arena, Ephor__FileSet *set, const struct conf_doc *disk,
                         const Ephor__FileSet *common)
{
    for (size_t i = 0; i < common->n_files; i++) {
        struct buf text;
        const char *name = (const char *)common->files[i]->name.data;
        applied_files_merge(disk, name, &common->files[i]->content, &text);
        file_set_add(arena, set, name, &text)->mode = 0644;
        buf_close(&text);
    }
    for (const struct conf_file *file = disk->files->next; file != NULL; file = file->next) {
        const struct buf text = {.data = conf_borrow(file->text), .size = file->size};
        if (strcmp(basename(file->path), CONF_LOCAL_FILE) == 0)
            file_set_add(arena, set, CONF_LOCAL_FILE, &text)->mode = 0644;
        else if (conf_file_shared_name(disk, file) == NULL)
            fprintf(stderr, "The new controller also needs a copy of %s\n", file->name);
    }
}

/* The files here are used if they contain the active policy, and otherwise those of the cluster. */
static bool pack_set(const struct ctl *ctl, struct buf *bundle, const json_t *daemon,
                     const struct conf *conf)
{
    struct applied_files files = {.set = NULL};
    char digest[DIGEST_SIZE];
    policy_digest(conf_packed(conf), digest);
    bool is_current = digest_matches(digest, json_text(daemon, "digest"));
    bool has_files = is_current || applied_files_fetch(ctl, &files) == CTL_OK;
    if (has_files) {
        Ephor__FileSet own = file_set_of(&files.arena, &conf->doc), set = EPHOR__FILE_SET__INIT;
        add_settings(&files.arena, &set, &conf->doc, is_current ? &own : files.set);
        add_all_named(&files.arena, &set, json_text(daemon, "path"), conf);
        ProtobufCBinaryData packed = file_set_compress(&set);
        has_files = bundle->size + 2 * packed.len + LINE_OVERHEAD < BUNDLE_SIZE_MAX;
        if (has_files) {
            buf_text(bundle, &SET_LINE[1]);
            append_hex(bundle, &packed);
        }
        free(packed.data);
    }
    applied_files_close(&files);
    return has_files;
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
    if (conf != NULL && conf->doc.file_count == 1 && !json_flag(daemon, "file_differs"))
        pack(bundle, "ephor.conf", config); /* for an earlier ephorctl */
    if (conf == NULL || !pack_set(ctl, bundle, daemon, conf))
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

static const char *path_of(const Ephor__FileSet *set, size_t i, const char *config,
                           char path[PATH_MAX])
{
    return i == 0 ? config : system_sibling(path, config, (char *)set->files[i]->name.data);
}

/* The certificate of the page names the other controller, and its key has stayed there. */
static bool leave_out_page(const Ephor__FileSet *set, const char *config)
{
    static const char *const groups[] = {"http", "login", NULL};
    struct errbuf e;
    int err = ERR_OK;
    for (size_t i = 0; i < set->n_files && err == ERR_OK; i++) {
        const Ephor__NamedFile *file = set->files[i];
        char path[PATH_MAX];
        struct buf rest, taken;
        if (!file->is_settings)
            continue;
        buf_init(&rest, BUNDLE_SIZE_MAX);
        buf_init(&taken, BUNDLE_SIZE_MAX);
        conf_split_text((char *)file->content.data, file->content.len, groups, &rest, &taken);
        if (taken.size > 0 && !rest.failed) {
            err = system_replace(path_of(set, i, config, path), &rest, &e);
            printf("The groups http and login were left out of %s: 'ephorctl token invite' sets "
                   "up https here\n",
                   path_of(set, i, config, path));
        }
        buf_close(&rest);
        buf_close(&taken);
    }
    if (err != ERR_OK)
        out_error("%s", e.text);
    return err == ERR_OK;
}

static bool names_own_files(const char *config)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    conf_load_flags(config, CONF_ELSEWHERE, &conf, &report);
    const struct conf_local *local = conf == NULL ? NULL : conf_local(conf);
    bool lacks_some =
        local != NULL &&
        ((local->tls_cert_path[0] != '\0' && access(local->tls_cert_path, F_OK) != 0) ||
         (local->tokens_path[0] != '\0' && access(local->tokens_path, F_OK) != 0));
    conf_free(conf);
    conf_report_close(&report);
    return lacks_some;
}

/* A configuration that is there already stays whole: other parts would not fit it. */
static bool write_set(Ephor__FileSet *set, const char *config)
{
    bool has_own = access(config, F_OK) == 0;
    for (size_t i = 0; i < set->n_files; i++) {
        Ephor__NamedFile *file = set->files[i];
        const struct buf bytes = {.data = (char *)file->content.data, .size = file->content.len};
        char room[PATH_MAX];
        const char *path = path_of(set, i, config, room);
        struct errbuf e;
        if (access(path, F_OK) == 0) {
            printf("%s exists and stays as it is\n", path);
            file->is_settings = false; /* It is the operator's, so nothing is left out of it. */
        } else if (has_own && file->is_settings) {
            continue;
        } else if (system_create(path, file->mode & 0755, &bytes, &e) == ERR_OK) {
            printf("Wrote %s\n", path);
        } else {
            out_error("%s", e.text);
            return false;
        }
    }
    return has_own || !names_own_files(config) || leave_out_page(set, config);
}

static bool unpack_set(const char *line, const char *config)
{
    struct arena arena = {.blocks = NULL};
    char *hex = conf_arena_format(&arena, "%.*s", (int)strcspn(line, " \r\n"), line);
    ProtobufCBinaryData packed = {.len = strlen(hex) / 2};
    packed.data = conf_arena_take(&arena, packed.len + 1);
    Ephor__FileSet *set =
        text_parse_hex(hex, packed.data, packed.len) ? file_set_read(&arena, &packed) : NULL;
    if (set == NULL)
        out_error("the configuration in the bundle is damaged: copy the bundle again");
    bool is_done = set != NULL && write_set(set, config);
    arena_close(&arena);
    return is_done;
}

char *bundle_files_detach(char *bundle)
{
    char *line = strstr(bundle, SET_LINE);
    if (line == NULL)
        return NULL;
    line[1] = '\0';
    return line + strlen(SET_LINE);
}

bool bundle_files_unpack(const char *bundle, const char *set, const char *config)
{
    char path[PATH_MAX];
    return unpack(bundle, "ssh_key", system_sibling(path, config, "ssh_key")) &&
           unpack(bundle, "known_hosts", system_sibling(path, config, "known_hosts")) &&
           unpack(bundle, "login_key", system_sibling(path, config, "login_key")) &&
           (set != NULL ? unpack_set(set, config) : unpack(bundle, "ephor.conf", config));
}
