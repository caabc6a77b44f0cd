/* ephorctl import: the files of a Nagios or an Icinga 2, and where the result goes. */
#include "orchestrator/ctl/nagios/import.h"
#include "orchestrator/base/charset.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"
#include "orchestrator/ctl/nagios/icinga.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <linux/capability.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

enum { FILE_MAX_BYTES = 256 << 20, FILES_MAX = 20000 };

struct import {
    struct nagios nagios;
    struct nagios_map seen; /* files, by their real paths */
    struct icinga icinga;
};

/* ---------------------------------------------------------------- programs */

static bool is_program(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & 0111) != 0;
}

static bool is_directory(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

/* Where distributions have plugins, and a Nagios from source. */
static const char *const plugin_folders[] = {
    "/usr/lib/nagios/plugins",     "/usr/lib64/nagios/plugins", "/usr/libexec/nagios",
    "/usr/lib/monitoring-plugins", "/usr/local/nagios/libexec", NULL};

static const char *find_plugin(struct nagios *nagios, const char *name)
{
    for (size_t i = 0; plugin_folders[i] != NULL; i++) {
        const char *path = conf_arena_format(&nagios->arena, "%s/%s", plugin_folders[i], name);
        if (is_program(path))
            return path;
    }
    return NULL;
}

static bool is_plugin_folder(const char *path)
{
    static const char *const names[] = {"/libexec", "/plugins", "/libexec/", "/plugins/",
                                        "/nagios",  "/nagios/", NULL};
    size_t size = strlen(path), i = 0;
    while (names[i] != NULL &&
           (size < strlen(names[i]) || strcmp(path + size - strlen(names[i]), names[i]) != 0))
        i++;
    return path[0] == '/' && names[i] != NULL;
}

/* $USERn$ is a folder of plugins on the machine of the Nagios: here it may be another one. */
static void find_plugin_folders(struct nagios *nagios)
{
    size_t here = 0;
    while (plugin_folders[here] != NULL && !is_directory(plugin_folders[here]))
        here++;
    for (int n = 1; n <= NAGIOS_USERS_MAX && plugin_folders[here] != NULL; n++) {
        const char *folder = nagios->users[n];
        if (folder == NULL || !is_plugin_folder(folder) || is_directory(folder))
            continue;
        nagios_note(nagios, NULL, "$USER%d$: %.200s does not exist here; using %s", n, folder,
                    plugin_folders[here]);
        nagios->users[n] = plugin_folders[here];
    }
}

/* Raw sockets are all that a plugin has. */
static bool needs_privileges(const char *program)
{
    struct stat status;
    struct vfs_cap_data caps = {0};
    if (stat(program, &status) == 0 && (status.st_mode & (S_ISUID | S_ISGID)) != 0)
        return strstr(program, "sudo") == NULL; /* which has a note of its own */
    return getxattr(program, "security.capability", &caps, sizeof(caps)) > 0 &&
           (le32toh(caps.data[0].permitted) & ~(1U << CAP_NET_RAW)) != 0;
}

static const char *find_program(struct nagios *nagios, const char *program)
{
    static const char *const folders[] = {"/usr/local/sbin", "/usr/local/bin", "/usr/sbin",
                                          "/usr/bin",        "/sbin",          "/bin"};
    if (program[0] == '/')
        return is_program(program) ? program : find_plugin(nagios, strrchr(program, '/') + 1);
    if (strchr(program, '/') != NULL)
        return NULL;
    for (size_t i = 0; i < sizeof(folders) / sizeof(folders[0]); i++) {
        const char *path = conf_arena_format(&nagios->arena, "%s/%s", folders[i], program);
        if (is_program(path))
            return path;
    }
    return NULL;
}

/* ---------------------------------------------------------------- files */

static int fail(const char *path, int error, struct errbuf *e)
{
    return err_set(e, ERR_IO, "%.300s: %s", path, strerror(error));
}

static int read_answers(struct import *import, const char *path, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = ICINGA_ANSWER_MAX,
                                          .flags = FILE_MAY_BE_EMPTY | FILE_MAY_BE_PIPE};
    struct buf text;
    nagios_add(&import->nagios, &import->seen, path);
    int err = file_read(path, &kind, &text, e);
    if (err == ERR_OK) {
        err = icinga_read(&import->icinga, buf_string(&text), text.size, e);
        if (err != ERR_OK)
            err_wrap(e, "%.300s", path);
    }
    file_close(&text);
    return err;
}

/* Once, however many name it. */
static int read_one(struct import *import, const char *path, struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = FILE_MAX_BYTES,
                                          .flags = FILE_MAY_BE_EMPTY | FILE_MAY_BE_PIPE};
    char real[PATH_MAX];
    struct buf text;
    if (import->nagios.is_icinga)
        return read_answers(import, path, e);
    if (realpath(path, real) == NULL || access(path, R_OK) != 0)
        return fail(path, errno, e);
    if (nagios_add(&import->nagios, &import->seen, real)->count++ > 0)
        return ERR_OK;
    if (import->seen.count > FILES_MAX)
        return err_set(e, ERR_LIMIT, "more than %d files; import them in parts", FILES_MAX);
    int err = file_read(path, &kind, &text, e);
    if (err == ERR_OK && text_starts_with(buf_string(&text), "# Icinga objects cache file"))
        err = err_set(e, ERR_UNSUPPORTED,
                      "%.300s: Icinga 2 omits the arguments of plugins from this file; use "
                      "'ephorctl import icinga'",
                      path);
    if (err == ERR_OK) {
        charset_end_lines(text.data);
        nagios_read(&import->nagios, path, text.data, text.size);
    }
    file_close(&text);
    return err;
}

static int compare_names(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static void note_file(struct import *import, int err, const struct errbuf *e)
{
    if (err != 0)
        nagios_note(&import->nagios, NULL, "%scannot read %.500s",
                    import->nagios.is_icinga ? NAGIOS_MISSING : "left out: ", e->text);
}

/* A file; or all files *.cfg (Icinga: *.json) of a directory, and of those below it. */
static int read_path(struct import *import, const char *path, struct errbuf *e)
{
    char *paths[] = {(char *)(uintptr_t)path, NULL};
    const char *wanted = import->nagios.is_icinga ? ".json" : ".cfg";
    if (!is_directory(path))
        return read_one(import, path, e);
    FTS *tree = fts_open(paths, FTS_LOGICAL | FTS_NOCHDIR, compare_names);
    if (tree == NULL)
        return fail(path, errno, e);
    for (FTSENT *entry; (entry = fts_read(tree)) != NULL;) {
        const char *ending = strrchr(entry->fts_name, '.');
        if (entry->fts_level > FTS_ROOTLEVEL && entry->fts_name[0] == '.')
            fts_set(tree, entry, FTS_SKIP); /* Nagios skips hidden files and folders. */
        else if (entry->fts_info == FTS_F && ending != NULL && strcmp(ending, wanted) == 0)
            note_file(import, read_one(import, entry->fts_path, e), e);
        else if (entry->fts_info == FTS_DNR || entry->fts_info == FTS_ERR)
            note_file(import, fail(entry->fts_path, entry->fts_errno, e), e);
    }
    fts_close(tree);
    return 0;
}

/* What cfg_file, cfg_dir and so on name; more come while they are read. */
static void read_named(struct import *import)
{
    for (const struct nagios_entry *file = import->nagios.files.first; file != NULL;
         file = file->next) {
        const char *by = file->value, *slash = strrchr(by, '/');
        const char *path = file->key;
        if (path[0] != '/' && slash != NULL)
            path = conf_arena_format(&import->nagios.arena, "%.*s/%s", (int)(slash - by), by, path);
        struct errbuf e;
        note_file(import, read_path(import, path, &e), &e);
    }
}

/* ---------------------------------------------------------------- the result */

static int write_result(const struct ctl *ctl, const struct buf *text)
{
    int fd = STDOUT_FILENO;
    if (ctl->out != NULL) /* it may have passwords out of resource.cfg */
        fd = open(ctl->out, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int err = fd < 0 ? errno : 0;
    for (size_t at = 0; err == 0 && at < text->size;) {
        ssize_t size = write(fd, text->data + at, text->size - at);
        if (size < 0 && errno != EINTR)
            err = errno;
        at += size < 0 ? 0 : (size_t)size;
    }
    if (ctl->out != NULL && fd >= 0 && close(fd) != 0 && err == 0)
        err = errno;
    if (err == 0)
        return CTL_OK;
    out_error("write %s: %s", ctl->out != NULL ? ctl->out : "the configuration", strerror(err));
    return CTL_FAILED;
}

static void report_notes(const struct nagios *nagios)
{
    struct buf notes;
    buf_init(&notes, NAGIOS_OUTPUT_MAX);
    nagios_write_summary(nagios, &notes);
    fputs(buf_string(&notes), stderr);
    buf_close(&notes);
}

static void report_result(const struct ctl *ctl, const struct import *import)
{
    const struct nagios *nagios = &import->nagios;
    if (import->seen.count > 0)
        fprintf(stderr, "Files read: %u. ", import->seen.count);
    fprintf(stderr, "Written: nodes %u, checks %u, services %u.\n", nagios->written[0],
            nagios->written[1], nagios->written[2]);
    report_notes(nagios);
    if (nagios->written[0] == 0)
        fputs(
            "warning: the result monitors nothing; name nagios.cfg, or the files with hosts, too\n",
            stderr);
    if (ctl->out != NULL)
        fprintf(stderr, "Next: ephorctl config check %s\n", ctl->out);
}

/* A collection of commands, such as that of a package of plugins, is valid without hosts. */
static bool has_only_commands(const struct nagios *nagios)
{
    return nagios->first[NAGIOS_COMMAND] != NULL && nagios->first[NAGIOS_HOST] == NULL &&
           nagios->first[NAGIOS_SERVICE] == NULL && nagios->files.count == 0;
}

/* Returns why the result must not be used, or NULL. */
static const char *find_failure(const struct ctl *ctl, const struct nagios *nagios)
{
    if (nagios->written[0] == 0 && nagios->is_icinga)
        return "found no hosts; name Icinga's API, https://HOST:5665, or its saved answers "
               "(*.json), and use an ApiUser that may query all objects";
    if (nagios->written[0] == 0 && !has_only_commands(nagios))
        return "found no 'define host'; name nagios.cfg, or for Icinga 2 use "
               "'ephorctl import icinga'";
    if (nagios->is_incomplete && !ctl->forces)
        return "nothing was written, because checks or their settings would be missing; fix the "
               "causes above, or add --force to import the rest";
    return NULL;
}

/* The file stays, because an error in it is often quicker to correct than its source. */
static int verify_result(const struct ctl *ctl, const struct buf *text)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    int err = conf_load_text(text, &conf, &report);
    const char *error = buf_string(&report.errors);
    error += strcspn(error, ":");
    if (err != ERR_OK)
        out_error("Ephor cannot load the result, which has %u error%s; the first is in %s%.*s",
                  report.error_count, report.error_count == 1 ? "" : "s",
                  ctl->out != NULL ? ctl->out : "line", (int)strcspn(error, "\n"), error);
    conf_report_close(&report);
    conf_free(conf);
    return err == ERR_OK ? CTL_OK : CTL_FAILED;
}

static int convert(const struct ctl *ctl, struct import *import)
{
    struct buf text;
    int code = CTL_FAILED;
    if (import->nagios.is_icinga)
        icinga_define(&import->icinga);
    read_named(import);
    find_plugin_folders(&import->nagios);
    buf_init(&text, NAGIOS_OUTPUT_MAX);
    nagios_write(&import->nagios, &text);
    const char *failure = text.failed
                              ? "there is more than fits into one configuration: import it in parts"
                              : find_failure(ctl, &import->nagios);
    if (failure != NULL) {
        report_notes(&import->nagios);
        out_error("%s", failure);
    } else {
        code = write_result(ctl, &text);
    }
    if (code == CTL_OK)
        report_result(ctl, import);
    if (code == CTL_OK)
        code = verify_result(ctl, &text);
    buf_close(&text);
    return code;
}

static bool read_sources(const struct ctl *ctl, struct import *import)
{
    struct errbuf e;
    char line[sizeof(e.text)];
    for (int i = 1; i < ctl->operand_count; i++) {
        const char *source = ctl->operands[i];
        bool is_url = import->nagios.is_icinga && strstr(source, "://") != NULL;
        int err =
            is_url ? icinga_fetch(&import->icinga, ctl, source, &e) : read_path(import, source, &e);
        if (err != ERR_OK) {
            nagios_copy_line(line, sizeof(line), e.text);
            out_error("%s%s", is_url ? "" : "read ", line);
            return false;
        }
    }
    return true;
}

int import_nagios(const struct ctl *ctl)
{
    struct import import = {0};
    bool is_icinga = strcmp(ctl->operands[0], "icinga") == 0;
    if (!is_icinga && strcmp(ctl->operands[0], "nagios") != 0) {
        out_error("'%s' cannot be imported; nagios and icinga can", ctl->operands[0]);
        return CTL_USAGE;
    }
    nagios_init(&import.nagios);
    import.nagios.find_program = find_program;
    import.nagios.needs_privileges = needs_privileges;
    if (is_icinga)
        icinga_init(&import.icinga, &import.nagios);
    int code = read_sources(ctl, &import) ? convert(ctl, &import) : CTL_FAILED;
    icinga_close(&import.icinga);
    nagios_map_close(&import.seen);
    nagios_close(&import.nagios);
    return code;
}
