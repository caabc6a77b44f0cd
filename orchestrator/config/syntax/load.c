/* Reading and merging files. The settings of a file come before those of the files that it
 * includes; maps and groups are merged, anything else may stand in one file only. libconfig's own
 * @include is not used: it knows no patterns and starts from the working directory. */
#include "orchestrator/config/syntax/load.h"

#include "orchestrator/base/charset.h"
#include "orchestrator/base/contract.h"
#include "orchestrator/base/file.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/doc.h"
#include "orchestrator/config/schema/validate.h"
#include "orchestrator/config/syntax/file_set.h"
#include "orchestrator/config/syntax/parse.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <limits.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { FALLBACKS_SIZE_MAX = 64 << 10 };

enum {
    FILE_SIZE_MAX = 64 << 20,
    INCLUDE_DEPTH_MAX = 10,
    PATH_SIZE = PATH_MAX,
    FOLDER_DEPTH_MAX = 4, /* below conf.d, in the search for unread files */
};

struct opened {
    struct conf_file file;
    const char *path;
    dev_t device;
    ino_t inode;
    const struct opened *includer; /* NULL for the first */
    int depth;
};

struct load {
    struct conf_issues *issues;
    struct conf_doc *doc;
    const struct opened *first;
    struct conf_file **last_link; /* of doc->files */
    bool reads_local_file;        /* without an include */
    void *opened;                 /* a tree of tsearch(3) */
    bool includes_parts;          /* A file of conf.d was read. */
    bool is_full;
    struct conf_part part; /* Its place is resolved, or NULL. */
    bool has_read_part;
};

/* ---------------------------------------------------------------- one file */

static int read_content(const char *path, struct buf *content, struct stat *status,
                        struct errbuf *e)
{
    static const struct file_kind kind = {.size_max = FILE_SIZE_MAX, .flags = FILE_MAY_BE_EMPTY};
    int err = file_read(path, &kind, content, e);
    if (err != ERR_OK)
        return err;
    charset_end_lines(content->data);
    return stat(path, status) == 0 ? ERR_OK : err_set(e, ERR_IO, "%s: %s", path, strerror(errno));
}

/* The directory part of path, made absolute. */
static const char *directory_of(struct arena *arena, const char *path)
{
    char here[PATH_SIZE];
    const char *slash = strrchr(path, '/');
    int size = slash == NULL ? 0 : (int)(slash - path);
    if (path[0] == '/')
        return size == 0 ? "/" : conf_arena_format(arena, "%.*s", size, path);
    if (getcwd(here, sizeof(here)) == NULL)
        text_copy(here, sizeof(here), ".");
    return conf_arena_format(arena, "%s%s%.*s", here, size == 0 ? "" : "/", size, path);
}

/* Returns one spelling for all paths of a file, which need not exist. */
static const char *resolve(struct arena *arena, const char *path)
{
    char real[PATH_SIZE];
    const char *directory = directory_of(arena, path);
    return conf_arena_format(arena, "%s/%s", realpath(directory, real) != NULL ? real : directory,
                             basename(path));
}

/* Returns the file that has the content for this path. */
static const char *choose_source(struct load *load, const char *path)
{
    if (load->part.place == NULL || strcmp(basename(path), basename(load->part.place)) != 0 ||
        strcmp(resolve(load->doc->arena, path), load->part.place) != 0)
        return path;
    load->has_read_part = true;
    return load->part.path;
}

/* ---------------------------------------------------------------- merging */

static void merge(struct load *load, const char *prefix, struct conf_value *to,
                  struct conf_value *from)
{
    uint32_t before = to->count; /* names in one file are different */
    for (struct conf_value *child = from->first, *next; child != NULL; child = next) {
        next = child->next;
        const struct conf_row *row = conf_row_find(&load->doc->index, prefix, child->name);
        struct conf_value *same = before == 0 ? NULL : conf_value_child(to, child->name);
        bool is_group = row != NULL &&
                        (row->type == CONF_TYPE_GROUP || row->type == CONF_TYPE_MAP) &&
                        child->kind == CONF_GROUP;
        if (same == NULL) {
            conf_value_append(load->doc->arena, to, child);
            if (child->is_bad)
                conf_value_mark_bad(to);
        } else if (is_group && same->kind == CONF_GROUP) {
            merge(load, row->like == NULL ? row->path : row->like, same, child);
        } else {
            conf_issue(load->issues, child, NULL, "is already in %s:%u", same->file->name,
                       same->line);
            conf_value_mark_bad(to);
        }
    }
}

/* ---------------------------------------------------------------- includes */

static void read_file(struct load *load, const char *path, const struct opened *includer,
                      struct conf_value *from);

/* The pattern behind its directory, whose own special characters mean themselves. */
static void make_pattern(char out[PATH_SIZE], const char *name, const char *pattern)
{
    size_t used = 0;
    const char *slash = strrchr(name, '/');
    const char *end = slash == NULL || *pattern == '/' ? name : slash + 1;
    for (const char *c = name; c < end && used + 2 < PATH_SIZE; c++) {
        if (strchr("*?[\\", *c) != NULL)
            out[used++] = '\\';
        out[used++] = *c;
    }
    text_copy(out + used, PATH_SIZE - used, pattern);
}

/* A directory that is not there yet holds no files; one that is closed to us may hold some. */
static int on_glob_error(const char *path, int error)
{
    (void)path;
    return error != ENOENT && error != ENOTDIR;
}

static void include(struct load *load, const struct opened *includer, struct conf_value *pattern)
{
    glob_t found;
    char path[PATH_SIZE], quote[CONF_QUOTE_SIZE];
    make_pattern(path, includer->path, pattern->text);
    int err = glob(path, 0, on_glob_error, &found);
    conf_text_quote(pattern->text, quote);
    bool adds_part =
        load->part.place != NULL && access(load->part.place, F_OK) != 0 &&
        fnmatch(resolve(load->doc->arena, path), load->part.place, FNM_PATHNAME | FNM_PERIOD) == 0;
    if (err == 0) {
        for (size_t i = 0; i < found.gl_pathc && !load->is_full; i++) {
            /* The order counts for the policy, and has to be as when the part is in its place. */
            if (adds_part &&
                strcoll(load->part.place, resolve(load->doc->arena, found.gl_pathv[i])) < 0) {
                read_file(load, load->part.place, includer, pattern);
                adds_part = false;
            }
            read_file(load, found.gl_pathv[i], includer, pattern);
        }
        globfree(&found);
    } else if (err != GLOB_NOMATCH) {
        conf_issue(load->issues, pattern, NULL, "'%s': the directory cannot be read", quote);
        load->doc->is_partial = true;
    } else if (!adds_part && strpbrk(pattern->text, "*?[") == NULL) {
        conf_issue(load->issues, pattern, NULL, "'%s': there is no such file", quote);
        load->doc->is_partial = true;
    }
    if (adds_part)
        read_file(load, load->part.place, includer, pattern);
}

static int compare_files(const void *one, const void *other)
{
    const struct opened *a = one, *b = other;
    return a->inode != b->inode ? (a->inode > b->inode) - (a->inode < b->inode)
                                : (a->device > b->device) - (a->device < b->device);
}

static const struct opened *find_opened(const struct load *load, const struct stat *status)
{
    const struct opened key = {.device = status->st_dev, .inode = status->st_ino};
    void *const *node = tfind(&key, &load->opened, compare_files);
    return node == NULL ? NULL : *node;
}

/* Has the file been read already? Then tell so. */
static bool is_known(struct load *load, const struct stat *status, const struct opened *includer,
                     struct conf_value *from)
{
    const struct opened *other = find_opened(load, status);
    if (other == NULL)
        return false;
    while (includer != other && includer != NULL)
        includer = includer->includer;
    if (includer == other)
        conf_issue(load->issues, from, NULL, "the files include each other in a circle: %s",
                   other->file.name);
    else
        conf_issue(load->issues, from, NULL, "%s is already included", other->file.name);
    return true;
}

/* A path as messages show it: on one line. */
static const char *shown(struct load *load, const char *path)
{
    char text[PATH_SIZE];
    text_sanitize(text, sizeof(text), path, strlen(path));
    for (char *c = text; *c != '\0'; c++)
        if (*c == '\n')
            *c = ' ';
    return conf_arena_text(load->doc->arena, text);
}

/* What cannot be read is told at the `include`, or, of the first file, by its name. */
static void report_unread(struct load *load, struct conf_value *from, const struct errbuf *e)
{
    load->doc->is_partial = true;
    if (from != NULL)
        conf_issue(load->issues, from, NULL, "%s", shown(load, e->text));
    else
        conf_issue_at(load->issues, NULL, 0, "%s", shown(load, e->text));
}

static const char *keep_text(struct arena *arena, const struct buf *content)
{
    return memcpy(conf_arena_take(arena, content->size + 1), buf_string(content),
                  content->size + 1);
}

/* The other controllers could not make the same policy from their files. */
static void refuse_common_settings(struct load *load, const struct conf_value *root)
{
    for (struct conf_value *child = root->first; child != NULL; child = child->next) {
        bool is_local = child->is_bad || strcmp(child->name, "ssh") == 0;
        for (const char *const *group = conf_local_groups; *group != NULL; group++)
            is_local |= strcmp(child->name, *group) == 0;
        if (!is_local)
            conf_issue(load->issues, child, NULL, "is the same on all controllers: move it to %s",
                       load->first->file.name);
    }
}

static void take_content(struct load *load, const struct opened *opened, const struct buf *content)
{
    struct conf_value *root = conf_parse(load->issues, &opened->file, content->data, content->size);
    if (root == NULL) {
        load->doc->is_partial = true;
        return;
    }
    conf_validate_file(load->issues, load->doc, root);
    if (load->reads_local_file)
        refuse_common_settings(load, root);
    const struct conf_value *patterns = conf_value_child(root, "include");
    if (load->doc->root->file == NULL)
        load->doc->root->file = &opened->file;
    struct conf_value *kept = conf_value_new(load->doc->arena, CONF_GROUP, NULL, root->file, 1);
    for (struct conf_value *child = root->first, *next; child != NULL; child = next) {
        next = child->next;
        if (child != patterns)
            conf_value_append(load->doc->arena, kept, child);
    }
    kept->is_bad = root->is_bad;
    merge(load, "", load->doc->root, kept);
    if (patterns == NULL || !conf_value_is_sequence(patterns) || load->reads_local_file)
        return;
    CONF_EACH_TEXT(pattern, patterns)
    include(load, opened, pattern);
}

static void read_file(struct load *load, const char *path, const struct opened *includer,
                      struct conf_value *from)
{
    struct buf content = {.data = NULL};
    struct stat status;
    struct errbuf e;
    const char *source = choose_source(load, path);
    int depth = includer == NULL ? 0 : includer->depth + 1;
    if (depth > INCLUDE_DEPTH_MAX) {
        err_set(&e, ERR_LIMIT,
                "'%.400s' is included too deep; at most 10 files can include each other", path);
        report_unread(load, from, &e);
    } else if (load->doc->file_count == CONF_FILES_MAX) {
        err_set(&e, ERR_LIMIT, "'%.400s' is one file too many; a configuration can have %d files",
                path, CONF_FILES_MAX);
        load->is_full = true;
        report_unread(load, from, &e);
    } else if (read_content(source, &content, &status, &e) != ERR_OK) {
        report_unread(load, from, &e);
    } else if (!is_known(load, &status, includer, from)) {
        struct opened *self = conf_arena_take(load->doc->arena, sizeof(*self));
        *self = (struct opened){
            .path = conf_arena_text(load->doc->arena, path),
            .file = {.name = shown(load, path),
                     .directory = directory_of(load->doc->arena, path),
                     .order = load->doc->file_count++,
                     .text = keep_text(load->doc->arena, &content),
                     .size = content.size},
            .device = status.st_dev,
            .inode = status.st_ino,
            .includer = includer,
            .depth = depth,
        };
        self->file.path = self->path;
        *load->last_link = &self->file;
        load->last_link = &self->file.next;
        PRE(tsearch(self, &load->opened, compare_files) != NULL);
        if (includer == NULL)
            load->first = self;
        else
            load->includes_parts |= strstr(path, CONF_PARTS_DIR "/") != NULL;
        take_content(load, self, &content);
    }
    file_close(&content);
}

/* ---------------------------------------------------------------- files that are not read */

#define NOT_READ "%s is not read: no pattern of 'include' matches it; "
#define USUAL_INCLUDE "the usual one is include = [ \"" CONF_PARTS_DIR "/*.conf\" ];"

static bool is_in_same_folder(const char *a, const char *b)
{
    size_t size = (size_t)(basename(a) - a);
    return basename(b) - b == basename(a) - a && strncmp(a, b, size) == 0;
}

/* Returns a matching file from a folder of which none was read, or NULL. A configuration that
 * includes some files of a folder has left out the others on purpose. */
static const char *find_unread(struct load *load, const char *pattern)
{
    char path[PATH_SIZE];
    const char *unread = NULL;
    glob_t found;
    make_pattern(path, load->first->path, pattern);
    if (glob(path, 0, NULL, &found) != 0)
        return NULL;
    for (size_t i = 0; i < found.gl_pathc && unread == NULL;) {
        const char *first = found.gl_pathv[i];
        bool is_read = false;
        struct stat status;
        for (; i < found.gl_pathc && is_in_same_folder(first, found.gl_pathv[i]); i++)
            is_read = is_read || (stat(choose_source(load, found.gl_pathv[i]), &status) == 0 &&
                                  find_opened(load, &status) != NULL);
        unread = is_read ? NULL : shown(load, first);
    }
    globfree(&found);
    return unread;
}

static bool has_match(const struct load *load, const char *pattern)
{
    char path[PATH_SIZE];
    glob_t found;
    make_pattern(path, load->first->path, pattern);
    if (glob(path, GLOB_NOSORT, NULL, &found) != 0)
        return false;
    globfree(&found);
    return true;
}

/* Reading these files without an `include` would change what existing configurations mean. */
static void warn_of_unread_parts(struct load *load)
{
    const char *folders = CONF_PARTS_DIR "/*/";
    const char *unread = load->includes_parts ? NULL : find_unread(load, CONF_PARTS_DIR "/*.conf");
    if (unread != NULL)
        conf_warn_at(load->issues, &load->first->file, 0, NOT_READ USUAL_INCLUDE, unread);
    for (int depth = 0; depth < FOLDER_DEPTH_MAX && has_match(load, folders); depth++) {
        const char *pattern = conf_arena_format(load->doc->arena, "%s*.conf", folders);
        unread = find_unread(load, pattern);
        if (unread != NULL)
            conf_warn_at(load->issues, &load->first->file, 0,
                         NOT_READ "add \"%s\", or move its folder out of " CONF_PARTS_DIR, unread,
                         pattern);
        folders = conf_arena_format(load->doc->arena, "%s*/", folders);
    }
}

static void read_local_file(struct load *load)
{
    struct stat status;
    const char *main = load->first->path;
    const char *path = conf_arena_format(load->doc->arena, "%.*s" CONF_LOCAL_FILE,
                                         (int)(basename(main) - main), main);
    if (stat(choose_source(load, path), &status) != 0 || find_opened(load, &status) != NULL)
        return;
    load->reads_local_file = true;
    read_file(load, path, load->first, NULL);
}

static void leave_in_arena(void *opened)
{
    (void)opened;
}

void conf_load_files(struct conf_issues *issues, struct conf_doc *doc, const char *path,
                     const struct conf_part *part)
{
    struct load load = {.issues = issues, .doc = doc, .last_link = &doc->files};
    if (part != NULL)
        load.part =
            (struct conf_part){.path = part->path, .place = resolve(doc->arena, part->place)};
    read_file(&load, path, NULL, NULL);
    if (load.first != NULL)
        read_local_file(&load);
    if (!doc->is_partial && part != NULL && !load.has_read_part)
        conf_issue_at(issues, &load.first->file, 0, NOT_READ USUAL_INCLUDE,
                      shown(&load, part->place));
    else if (!doc->is_partial)
        warn_of_unread_parts(&load);
    tdestroy(load.opened, leave_in_arena);
}

void conf_read_texts(struct arena *arena, const char *path, struct conf_doc *doc)
{
    struct conf_issues ignored = {.arena = arena};
    conf_doc_init(doc, arena);
    conf_load_files(&ignored, doc, path, NULL);
}

/* The defaults are parsed like a file: "r<place> = <default>;". */
void conf_doc_init(struct conf_doc *doc, struct arena *arena)
{
    struct conf_issues issues = {.arena = arena};
    const struct conf_row *const *rows = doc->index.places;
    struct buf text;
    *doc = (struct conf_doc){.arena = arena};
    conf_index_init(&doc->index);
    doc->fallbacks = conf_arena_take(arena, CONF_INDEX_SIZE * sizeof(*doc->fallbacks));
    doc->root = conf_value_new(arena, CONF_GROUP, NULL, NULL, 1);
    buf_init(&text, FALLBACKS_SIZE_MAX);
    for (size_t i = 0; i < CONF_INDEX_SIZE; i++)
        if (rows[i] != NULL && rows[i]->fallback != NULL)
            buf_format(&text, "r%zu = %s;\n", i, rows[i]->fallback);
    struct conf_value *root = conf_parse(&issues, NULL, buf_string(&text), text.size);
    PRE(root != NULL && !text.failed);
    for (size_t i = 0; i < CONF_INDEX_SIZE; i++) {
        char name[32];
        text_format(name, sizeof(name), "r%zu", i);
        struct conf_value *value = conf_value_child(root, name);
        if (value != NULL)
            conf_validate_value(&issues, doc, rows[i], value);
        doc->fallbacks[i] = value;
    }
    buf_close(&text);
    PRE(issues.errors == 0);
}
