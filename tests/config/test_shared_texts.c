/* What controllers share besides the policy: the text of their files, and their tokens. */
#include "orchestrator/config/syntax/file_set.h"
#include "orchestrator/machine/access/token_lists.h"
#include "orchestrator/machine/stored_files.h"
#include "orchestrator/sys/token.h"
#include "tests/harness/harness.h"

#include <stdlib.h>

static const struct {
    const char *text, *rest, *taken;
} splits[] = {
    {"name = \"a\";", "name = \"a\";\n", ""},
    {"a = 1;\nhttp : { x = 1; };\nb = 2;\n", "a = 1;\nb = 2;\n", "\nhttp : { x = 1; };\n"},
    {"a = 1;\n\n# Ours.\nlocal = {\n u : { }\n} # end\n", "a = 1;\n",
     "\n# Ours.\nlocal = {\n u : { }\n} # end\n"},
    {"# Head.\nhttp : { };\n", "# Head.\n", "\nhttp : { };\n"},
    {"a = 1; # Of a.\nhttp : { };\n", "a = 1; # Of a.\n", "\nhttp : { };\n"},
    {"a = 1; http : { }; b = 2;\n", "a = 1; b = 2;\n", "\n http : { };\n"},
    {"a = 1; http : { };\nb = 2;\n", "a = 1;\nb = 2;\n", "\n http : { };\n"},
    {"/* x\n# y */\nhttp : { };\n", "/* x\n# y */\n", "\nhttp : { };\n"},
    {"http : { url = \"}\"; /* } */ };\n", "", "\nhttp : { url = \"}\"; /* } */ };\n"},
    {"checks : { http : { }; };\n", "checks : { http : { }; };\n", ""},
    {"# http : { };\nname = \"http\";\n", "# http : { };\nname = \"http\";\n", ""},
    {"http : { x = 1;\n", "http : { x = 1;\n", ""},
};

static void split(const char *text, struct buf *rest, struct buf *taken)
{
    buf_init(rest, 1000);
    buf_init(taken, 1000);
    conf_split_text(text, strlen(text), conf_local_groups, rest, taken);
}

TEST(local_groups_leave_a_text_with_their_comments, .rows = COUNT_OF(splits))
{
    struct buf rest, taken, rest_again, taken_again;
    split(splits[_i].text, &rest, &taken);
    ck_assert_str_eq(buf_string(&rest), splits[_i].rest);
    ck_assert_str_eq(buf_string(&taken), splits[_i].taken);
    buf_text(&rest, buf_string(&taken));
    split(buf_string(&rest), &rest_again, &taken_again);
    ck_assert_str_eq(buf_string(&rest_again), splits[_i].rest);
    ck_assert_str_eq(buf_string(&taken_again), splits[_i].taken);
    buf_close(&rest);
    buf_close(&taken);
    buf_close(&rest_again);
    buf_close(&taken_again);
}

static const struct {
    const char *name;
    bool is_read;
} names[] = {
    {"conf.d/a.conf", true},   {"/etc/passwd", false}, {"../x.conf", false}, {"a/../../x", false},
    {"cluster/ca.key", false}, {".replaced/x", false}, {"", false}};

TEST(a_set_names_only_files_of_the_configuration, .rows = COUNT_OF(names))
{
    struct arena arena = {.blocks = NULL};
    Ephor__FileSet set = EPHOR__FILE_SET__INIT;
    const struct buf empty = {.data = NULL};
    for (int i = 0; i < 9; i++)
        file_set_add(&arena, &set, i == 8 ? names[_i].name : "ephor.conf", &empty);
    ProtobufCBinaryData packed = file_set_compress(&set);
    const Ephor__FileSet *read = file_set_read(&arena, &packed);
    ck_assert_int_eq(read != NULL && read->n_files == 9, names[_i].is_read);
    packed.len--;
    ck_assert_ptr_null(file_set_read(&arena, &packed));
    free(packed.data);
    arena_close(&arena);
}

static void store_files(struct stored_files *stored, const struct history *history, char *digest,
                        size_t size)
{
    Ephor__StoredFiles files = EPHOR__STORED_FILES__INIT;
    files.digest = digest;
    files.compressed = (ProtobufCBinaryData){.len = size, .data = calloc(1, size)};
    stored_files_add(stored, history, &files);
    free(files.compressed.data);
}

TEST(the_files_of_older_policies_make_room)
{
    static struct history history = {{{.digest = "a"}, {.digest = "b"}, {.digest = "c"}}, 3};
    static char a[] = "a", b[] = "b", c[] = "c", unknown[] = "d";
    struct stored_files stored = {.count = 0};
    store_files(&stored, &history, unknown, 1);
    store_files(&stored, &history, a, 1);
    store_files(&stored, &history, a, 2);
    store_files(&stored, &history, b, STORED_FILES_MAX / 2);
    ck_assert(stored.count == 2 && stored_files_find(&stored, a)->compressed.len == 2);
    store_files(&stored, &history, c, STORED_FILES_MAX / 2);
    ck_assert(stored.count == 2 && stored_files_find(&stored, a) == NULL);
    stored_files_close(&stored);
}

/* Each letter is a token. */
static void store_tokens(struct token_lists *all, uint32_t controller, const char *letters)
{
    Ephor__TokenList list = EPHOR__TOKEN_LIST__INIT;
    Ephor__Token rows[4], *pointers[4];
    uint8_t hashes[4][TOKEN_HASH_SIZE] = {{0}};
    list.controller = controller;
    list.tokens = pointers;
    for (size_t i = 0; letters[i] != '\0'; i++) {
        ephor__token__init(pointers[list.n_tokens++] = &rows[i]);
        hashes[i][0] = (uint8_t)letters[i];
        rows[i].hash = (ProtobufCBinaryData){.len = TOKEN_HASH_SIZE, .data = hashes[i]};
    }
    token_lists_store(all, &list);
}

static void expect_shared(const struct token_lists *all, uint32_t controller, const char *letters)
{
    char found[16] = "";
    for (size_t i = 0; i < all->count; i++)
        for (size_t t = 0; t < all->lists[i]->n_tokens; t++)
            if (token_lists_share(all, i, all->lists[i]->tokens[t], controller))
                found[strlen(found)] = (char)all->lists[i]->tokens[t]->hash.data[0];
    ck_assert_str_eq(found, letters);
}

TEST(a_controller_that_is_away_keeps_no_removed_token_alive)
{
    struct token_lists all = {.count = 0};
    store_tokens(&all, 1, "ab");
    store_tokens(&all, 2, "bc");
    expect_shared(&all, 1, "c");
    expect_shared(&all, 3, "abc");
    store_tokens(&all, 1, "a");
    expect_shared(&all, 1, "c");
    store_tokens(&all, 2, "bcd");
    expect_shared(&all, 3, "acd");
    store_tokens(&all, 1, "ab");
    expect_shared(&all, 3, "cdab");
    store_tokens(&all, 2, "dc"); /* It is not sorted. */
    store_tokens(&all, 1, "");
    expect_shared(&all, 3, "cd");
    token_lists_close(&all);
}
