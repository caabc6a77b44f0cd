#include "orchestrator/ctl/config/applied_files.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/syntax/load.h"
#include "orchestrator/ctl/config/policy_text.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/proto/compressed.h"
#include "orchestrator/sys/now.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { STORED_MS = 2000 }; /* The files follow their policy in an entry of their own. */

/* ---------------------------------------------------------------- from the cluster */

static int fetch_stored(const struct ctl *ctl, struct applied_files *files)
{
    struct buf bytes;
    int code = ctl_fetch(ctl, route_path(HANDLER_CONFIG_FILES), &bytes);
    if (code != CTL_OK)
        return code;
    Ephor__StoredFiles *stored =
        ephor__stored_files__unpack(NULL, bytes.size, (uint8_t *)bytes.data);
    bool is_good = stored != NULL;
    if (is_good)
        text_copy(files->digest, sizeof(files->digest), stored->digest);
    if (is_good && stored->compressed.len > 0) {
        files->set = file_set_read(&files->arena, &stored->compressed);
        is_good = files->set != NULL;
    }
    if (!is_good)
        out_error("cannot read the files that ephord sent");
    ephor__stored_files__free_unpacked(stored, NULL);
    buf_close(&bytes);
    return is_good ? CTL_OK : CTL_FAILED;
}

static int generate(const struct ctl *ctl, struct applied_files *files)
{
    struct buf text;
    int code;
    Ephor__Policy *policy = fetch_policy(ctl, 0, files->digest, &code);
    if (policy == NULL)
        return code;
    Ephor__FileSet *set = conf_arena_take(&files->arena, sizeof(*set));
    ephor__file_set__init(set);
    buf_init(&text, POLICY_TEXT_MAX);
    buf_text(&text, "include = [ \"" CONF_PARTS_DIR "/*.conf\" ];\n");
    policy_text_write(policy, &text);
    file_set_add(&files->arena, set, "ephor.conf", &text);
    buf_close(&text);
    ephor__policy__free_unpacked(policy, NULL);
    files->set = set;
    files->is_generated = true;
    return CTL_OK;
}

int applied_files_fetch(const struct ctl *ctl, struct applied_files *files)
{
    *files = (struct applied_files){.set = NULL};
    for (int64_t end_ms = now_mono_ms() + STORED_MS;; usleep(POLL_MS * 1000)) {
        int code = fetch_stored(ctl, files);
        if (code != CTL_OK || files->set != NULL)
            return code;
        if (now_mono_ms() > end_ms)
            return generate(ctl, files);
    }
}

void applied_files_close(struct applied_files *files)
{
    arena_close(&files->arena);
}

static bool is_equal(const ProtobufCBinaryData *one, const ProtobufCBinaryData *other)
{
    return one->len == other->len &&
           (one->len == 0 || memcmp(one->data, other->data, one->len) == 0);
}

bool applied_files_are_same(const struct applied_files *one, const struct applied_files *other)
{
    if (strcmp(one->digest, other->digest) != 0 || one->set->n_files != other->set->n_files)
        return false;
    for (size_t i = 0; i < one->set->n_files; i++)
        if (!is_equal(&one->set->files[i]->name, &other->set->files[i]->name) ||
            !is_equal(&one->set->files[i]->content, &other->set->files[i]->content))
            return false;
    return true;
}

/* ---------------------------------------------------------------- one file */

static const struct conf_file *find_file(const struct conf_doc *doc, const char *name)
{
    for (const struct conf_file *file = doc->files; file != NULL; file = file->next) {
        const char *its = conf_file_shared_name(doc, file);
        if (its != NULL && strcmp(its, name) == 0)
            return file;
    }
    return NULL;
}

static void split(const char *text, size_t size, struct buf *common, struct buf *local)
{
    buf_init(common, UNCOMPRESSED_MAX);
    buf_init(local, UNCOMPRESSED_MAX);
    conf_split_text(text, size, conf_local_groups, common, local);
}

static bool has_local_groups(const struct conf_file *file)
{
    struct buf common, local;
    split(file->text, file->size, &common, &local);
    bool has_some = local.size > 0;
    buf_close(&common);
    buf_close(&local);
    return has_some;
}

/* The cluster's text is split again, so that no other controller can set local settings here. */
void applied_files_merge(const struct conf_doc *disk, const char *name,
                         const ProtobufCBinaryData *common, struct buf *text)
{
    const struct conf_file *file = find_file(disk, name);
    struct buf old, local, foreign;
    split(common == NULL ? "" : (char *)common->data, common == NULL ? 0 : common->len, text,
          &foreign);
    split(file == NULL ? "" : file->text, file == NULL ? 0 : file->size, &old, &local);
    if (file != NULL && strcmp(buf_string(&old), buf_string(text)) == 0) {
        buf_clear(text);
        buf_append(text, file->text, file->size);
    } else {
        buf_append(text, buf_string(&local), local.size);
    }
    buf_close(&old);
    buf_close(&local);
    buf_close(&foreign);
}

/* ---------------------------------------------------------------- the disk */

struct change {
    const char *name, *path;
    struct buf old;
    mode_t mode; /* 0: The file is new. */
    bool is_removal;
    struct change *next;
};

struct update {
    const char *main;
    struct arena arena;
    struct conf_doc before;
    struct change *changes; /* newest first */
    struct errbuf e;
};

/* An earlier copy may be all that is left of an edit, so it gets a number, as with cp(1). */
static int keep_copy(struct update *u, const struct change *change)
{
    char path[PATH_MAX], numbered[PATH_MAX];
    system_sibling(path, u->main, conf_arena_format(&u->arena, REPLACED_DIR "/%s", change->name));
    for (unsigned number = 1; access(path, F_OK) == 0; number++) {
        text_format(numbered, sizeof(numbered), "%s.~%u~", path, number);
        if (access(numbered, F_OK) != 0 && rename(path, numbered) != 0)
            return err_set(&u->e, ERR_IO, "cannot rename %s: %s", path, strerror(errno));
    }
    return system_create(path, 0600, &change->old, &u->e);
}

/* New files are as private as the main file. */
static mode_t mode_of(const char *path, mode_t fallback)
{
    struct stat status;
    return stat(path, &status) == 0 ? status.st_mode & 0666 : fallback;
}

static int change_file(struct update *u, const char *name, const char *path, const struct buf *text)
{
    struct change *change = conf_arena_take(&u->arena, sizeof(*change));
    *change = (struct change){.name = name,
                              .path = conf_arena_text(&u->arena, path),
                              .mode = mode_of(path, 0),
                              .is_removal = text == NULL,
                              .next = u->changes};
    int err = change->mode == 0 ? ERR_OK : file_read(path, &system_bytes, &change->old, &u->e);
    if (err == ERR_OK && change->mode != 0)
        err = keep_copy(u, change);
    if (err == ERR_OK && text == NULL && unlink(path) != 0)
        err = err_set(&u->e, ERR_IO, "cannot remove %s: %s", path, strerror(errno));
    else if (err == ERR_OK && text != NULL)
        err = change->mode != 0 ? system_replace(path, text, &u->e)
                                : system_create(path, mode_of(u->main, 0644), text, &u->e);
    if (err == ERR_OK)
        u->changes = change;
    else
        file_close(&change->old);
    return err;
}

static void undo(struct update *u)
{
    for (const struct change *c = u->changes; c != NULL; c = c->next) {
        struct errbuf e;
        if (c->mode == 0)
            unlink(c->path);
        else if ((c->is_removal ? system_create(c->path, c->mode, &c->old, &e)
                                : system_replace(c->path, &c->old, &e)) != ERR_OK)
            out_error("%s; its content is in " REPLACED_DIR "/%s", e.text, c->name);
    }
}

/* The names come from other controllers, and must not reach keys or tokens. */
static int write_stored(struct update *u, const Ephor__NamedFile *stored, bool is_main)
{
    char path[PATH_MAX];
    struct buf text;
    const char *name = is_main ? "ephor.conf" : (const char *)stored->name.data;
    const struct conf_file *file = find_file(&u->before, name);
    const char *suffix = strrchr(name, '.');
    text_copy(path, sizeof(path), u->main);
    if (!is_main)
        system_sibling(path, u->main, name);
    bool is_settings = is_main || file != NULL || (suffix != NULL && strcmp(suffix, ".conf") == 0);
    if (strcmp(name, CONF_LOCAL_FILE) == 0 || (!is_settings && access(path, F_OK) == 0))
        return err_set(&u->e, ERR_EXISTS, "%s is in the way: move it elsewhere", path);
    applied_files_merge(&u->before, name, &stored->content, &text);
    bool is_current = file != NULL && strcmp(file->text, buf_string(&text)) == 0;
    int err = is_current ? ERR_OK : change_file(u, name, path, &text);
    buf_close(&text);
    return err;
}

static bool is_stored(const Ephor__FileSet *set, const char *name)
{
    for (size_t i = 1; i < set->n_files; i++)
        if (strcmp((const char *)set->files[i]->name.data, name) == 0)
            return true;
    return false;
}

/* The new main file decides what is read. Of other files, only the local groups may remain. */
static int reduce_others(struct update *u, const Ephor__FileSet *set, const struct conf_doc *after)
{
    int err = ERR_OK;
    for (const struct conf_file *file = after->files; file != NULL && err == ERR_OK;
         file = file->next) {
        const char *name = conf_file_shared_name(after, file);
        struct buf text;
        if (file == after->files || name == NULL || is_stored(set, name))
            continue;
        applied_files_merge(after, name, NULL, &text);
        if (text.size == 0 || strcmp(file->text, buf_string(&text)) != 0)
            err = change_file(u, name, file->path, text.size == 0 ? NULL : &text);
        buf_close(&text);
    }
    return err;
}

static int find_lost_settings(struct update *u, const struct conf_doc *after)
{
    for (const struct conf_file *old = u->before.files; old != NULL; old = old->next) {
        const struct conf_file *same = has_local_groups(old) ? after->files : old;
        while (same != NULL && strcmp(same->path, old->path) != 0)
            same = same->next;
        if (same == NULL)
            return err_set(&u->e, ERR_INVALID,
                           "the cluster's files do not include %s, which has local settings: move "
                           "these to " CONF_LOCAL_FILE " next to %s",
                           old->name, u->main);
    }
    return ERR_OK;
}

static int validate(const struct ctl *ctl, struct update *u)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    int err = conf_load(u->main, &conf, &report);
    if (err != ERR_OK) {
        report_config(ctl, u->main, NULL, &report);
        err_set(&u->e, err,
                "the cluster's files do not work here. Plugins, keys and secret files that they "
                "name have to be on every controller");
    }
    conf_free(conf);
    conf_report_close(&report);
    return err;
}

static int update_all(const struct ctl *ctl, struct update *u, const Ephor__FileSet *set)
{
    struct conf_doc *after = conf_arena_take(&u->arena, sizeof(*after));
    int err = ERR_OK;
    conf_read_texts(&u->arena, u->main, &u->before);
    for (size_t i = 0; i < set->n_files && err == ERR_OK; i++)
        err = write_stored(u, set->files[i], i == 0);
    if (err != ERR_OK)
        return err;
    conf_read_texts(&u->arena, u->main, after);
    err = find_lost_settings(u, after);
    if (err == ERR_OK)
        err = reduce_others(u, set, after);
    return err == ERR_OK ? validate(ctl, u) : err;
}

int applied_files_write(const struct ctl *ctl, const struct applied_files *files, const char *main,
                        size_t *count)
{
    struct update u = {.main = main};
    char path[PATH_MAX];
    bool has_copies = false;
    int err = update_all(ctl, &u, files->set);
    if (err != ERR_OK) {
        undo(&u);
        out_error("nothing was changed: %s", u.e.text);
    }
    *count = 0;
    for (struct change *c = u.changes; c != NULL; c = c->next) {
        if (err == ERR_OK && !ctl->is_json)
            out_line("%s %s", c->is_removal ? "Removed" : "Wrote", c->path);
        has_copies |= c->mode != 0;
        *count += err == ERR_OK;
        file_close(&c->old);
    }
    if (err == ERR_OK && has_copies && !ctl->is_json)
        out_line("The earlier files are in %s", system_sibling(path, main, REPLACED_DIR));
    arena_close(&u.arena);
    return err == ERR_OK ? CTL_OK : CTL_FAILED;
}
