#include "orchestrator/config/syntax/file_set.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/syntax/token.h"
#include "orchestrator/proto/compressed.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

const char *const conf_local_groups[] = {"local",   "http",   "login",  "metrics", "push",
                                         "history", "notify", "quorum", NULL};

/* ---------------------------------------------------------------- one text */

static bool is_mark(const struct conf_token *token, const char *marks)
{
    return token->kind == CONF_TOKEN_MARK && token->text[0] != '\0' &&
           strchr(marks, token->text[0]) != NULL;
}

static bool is_among(const struct conf_token *token, const char *const *names)
{
    for (; token->kind == CONF_TOKEN_WORD && *names != NULL; names++)
        if (strlen(*names) == token->size && memcmp(*names, token->text, token->size) == 0)
            return true;
    return false;
}

/* Skips the group behind a name, and returns its end. That is NULL if it is no complete group. */
static const char *skip_group(struct conf_tokens *tokens)
{
    struct conf_tokens ahead = *tokens;
    struct conf_token sign = conf_tokens_next(&ahead), token = conf_tokens_next(&ahead);
    if (!is_mark(&sign, ":=") || !is_mark(&token, "{"))
        return NULL;
    for (int depth = 1; depth > 0; depth += is_mark(&token, "{") - is_mark(&token, "}")) {
        token = conf_tokens_next(&ahead);
        if (token.kind == CONF_TOKEN_END)
            return NULL;
    }
    *tokens = ahead;
    sign = conf_tokens_next(&ahead);
    if (!is_mark(&sign, ";,"))
        return token.text + 1;
    *tokens = ahead;
    return sign.text + 1;
}

static const char *skip_blanks(const char *at, const char *end)
{
    while (at < end && (*at == ' ' || *at == '\t' || *at == '\r'))
        at++;
    return at;
}

static bool begins_comment(const char *at, const char *end)
{
    return at < end && (*at == '#' || (end - at > 1 && at[0] == '/' && at[1] == '/'));
}

/* Includes the rest of the line, unless another setting follows there. */
static const char *widen_end(const char *at, const char *end)
{
    const char *next = skip_blanks(at, end);
    if (next < end && *next != '\n' && !begins_comment(next, end))
        return at;
    while (next < end && *next != '\n')
        next++;
    return next < end ? next + 1 : end;
}

/* Includes the comment lines above a name and one empty line, as far as they are behind `floor`.
 * The first line of a file stays, and so does one that ends a block comment. */
static const char *widen_start(const char *floor, bool is_line_start, const char *name)
{
    const char *line = memrchr(floor, '\n', (size_t)(name - floor));
    const char *start = line == NULL ? floor : line + 1;
    if (skip_blanks(start, name) != name)
        return name;
    while (start > floor) {
        line = memrchr(floor, '\n', (size_t)(start - 1 - floor));
        const char *above = line == NULL ? floor : line + 1, *first = skip_blanks(above, start);
        if (line == NULL && !is_line_start)
            break;
        if (*first == '\n')
            return above;
        if (line == NULL || !begins_comment(first, start) ||
            memmem(first, (size_t)(start - first), "*/", 2) != NULL)
            break;
        start = above;
    }
    return start;
}

static void end_line(struct buf *text)
{
    if (text->size > 0 && text->data[text->size - 1] != '\n')
        buf_text(text, "\n");
}

void conf_split_text(const char *text, size_t size, const char *const *groups, struct buf *rest,
                     struct buf *taken)
{
    struct conf_tokens tokens;
    const char *copied = text, *floor = text, *end = text + size;
    int depth = 0;
    conf_tokens_init(&tokens, text, size);
    for (struct conf_token token; (token = conf_tokens_next(&tokens)).kind != CONF_TOKEN_END;) {
        const char *behind = depth == 0 && is_among(&token, groups) ? skip_group(&tokens) : NULL;
        depth += is_mark(&token, "{([") - is_mark(&token, "})]");
        if (behind == NULL) {
            floor = token.text + token.size;
            continue;
        }
        const char *start = widen_start(floor, floor == text || floor[-1] == '\n', token.text);
        buf_append(rest, copied, (size_t)(start - copied));
        copied = floor = widen_end(behind, end);
        if (copied[-1] == '\n')
            end_line(rest);
        if (*skip_blanks(start, end) != '\n')
            buf_text(taken, "\n");
        buf_append(taken, start, (size_t)(copied - start));
        end_line(taken);
    }
    buf_append(rest, copied, (size_t)(end - copied));
    end_line(rest);
}

/* ---------------------------------------------------------------- names */

bool conf_is_shared_name(const char *name)
{
    return name[0] != '\0' && name[0] != '/' && name[0] != '.' && strstr(name, "/.") == NULL &&
           !text_starts_with(name, "cluster/") && strlen(name) < PATH_MAX / 2;
}

const char *conf_file_shared_name(const struct conf_doc *doc, const struct conf_file *file)
{
    const struct conf_file *main = doc->files;
    size_t prefix = (size_t)(basename(main->path) - main->path), size = strlen(main->directory);
    const char *name = file->path;
    if (file == main)
        return "ephor.conf";
    if (strncmp(name, main->directory, size) == 0 && name[size] == '/')
        name += size + 1;
    else if (strncmp(name, main->path, prefix) == 0)
        name += prefix;
    while (text_starts_with(name, "./"))
        name += 2;
    return conf_is_shared_name(name) && strcmp(name, CONF_LOCAL_FILE) != 0 ? name : NULL;
}

/* ---------------------------------------------------------------- sets */

static ProtobufCBinaryData copy_bytes(struct arena *arena, const void *bytes, size_t size)
{
    uint8_t *copy = conf_arena_take(arena, size + 1);
    if (size > 0)
        memcpy(copy, bytes, size);
    copy[size] = '\0';
    return (ProtobufCBinaryData){.len = size, .data = copy};
}

Ephor__NamedFile *file_set_add(struct arena *arena, Ephor__FileSet *set, const char *name,
                               const struct buf *content)
{
    size_t count = set->n_files;
    if ((count & (count - 1)) == 0) { /* The array is full at each power of two. */
        size_t size = sizeof(Ephor__NamedFile *);
        void *larger = conf_arena_take(arena, (2 * count + 1) * size);
        set->files =
            (Ephor__NamedFile **)(count == 0 ? larger
                                             : memcpy(larger, (void *)set->files, count * size));
    }
    Ephor__NamedFile *file = set->files[set->n_files++] = conf_arena_take(arena, sizeof(*file));
    ephor__named_file__init(file);
    file->name = copy_bytes(arena, name, strlen(name));
    file->content = copy_bytes(arena, content->data, content->size);
    file->is_settings = true;
    return file;
}

Ephor__FileSet file_set_of(struct arena *arena, const struct conf_doc *doc)
{
    Ephor__FileSet set = EPHOR__FILE_SET__INIT;
    struct buf common, local;
    buf_init(&common, UNCOMPRESSED_MAX);
    buf_init(&local, UNCOMPRESSED_MAX);
    for (const struct conf_file *file = doc->files; file != NULL; file = file->next) {
        const char *name = conf_file_shared_name(doc, file);
        if (name == NULL)
            continue;
        buf_clear(&common);
        conf_split_text(file->text, file->size, conf_local_groups, &common, &local);
        PRE(!common.failed);
        file_set_add(arena, &set, name, &common);
    }
    buf_close(&common);
    buf_close(&local);
    return set;
}

ProtobufCBinaryData file_set_compress(const Ephor__FileSet *set)
{
    ProtobufCBinaryData packed = {.len = ephor__file_set__get_packed_size(set)};
    struct buf out;
    packed.data = malloc(packed.len + 1);
    PRE(packed.data != NULL);
    ephor__file_set__pack(set, packed.data);
    buf_init(&out, UNCOMPRESSED_MAX);
    compressed_append(&out, &packed, NULL);
    free(packed.data);
    return bytes_of_buf(&out);
}

Ephor__FileSet *file_set_read(struct arena *arena, const ProtobufCBinaryData *compressed)
{
    ProtobufCBinaryData packed = compressed_read(compressed, NULL);
    Ephor__FileSet *read =
        packed.data == NULL ? NULL : ephor__file_set__unpack(NULL, packed.len, packed.data);
    Ephor__FileSet *set = conf_arena_take(arena, sizeof(*set));
    bool is_good = read != NULL && read->n_files > 0;
    ephor__file_set__init(set);
    for (size_t i = 0; is_good && i < read->n_files; i++) {
        const Ephor__NamedFile *from = read->files[i];
        const struct buf content = {.data = (char *)from->content.data, .size = from->content.len};
        const char *name = (char *)copy_bytes(arena, from->name.data, from->name.len).data;
        Ephor__NamedFile *to = file_set_add(arena, set, name, &content);
        to->mode = from->mode;
        to->is_settings = from->is_settings;
        is_good = conf_is_shared_name(name);
    }
    ephor__file_set__free_unpacked(read, NULL);
    free(packed.data);
    return is_good ? set : NULL;
}
