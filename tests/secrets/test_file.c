/* The reader of whole files, and its guards. */
#include "orchestrator/base/file.h"
#include "orchestrator/base/secret_file.h"
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

#include <malloc.h>

#define BYTES(text) text, sizeof(text) - 1
#define SECRET "open-sesame"

enum { LIMIT = 16 << 10 };

static struct conf_test t;
static struct buf content;
static struct errbuf e;
static int frees, unwiped;

void __real_free(void *memory);
void __wrap_free(void *memory);
void __wrap_free(void *memory)
{
    frees += memory != NULL;
    unwiped += memory != NULL && memmem(memory, malloc_usable_size(memory), BYTES(SECRET)) != NULL;
    __real_free(memory);
}

static void set_up(void)
{
    mallopt(M_PERTURB, 0x55); /* Fresh memory must not end a text by chance. */
    conf_test_init(&t);
    ck_assert_int_eq(chdir(t.directory), 0);
}

static void tear_down(void)
{
    file_close(&content);
    conf_test_close(&t);
}

SUITE(.setup = set_up, .teardown = tear_down);

static int read_with(const char *path, unsigned flags)
{
    return file_read(path, &(struct file_kind){.size_max = LIMIT, .flags = flags}, &content, &e);
}

static const struct {
    const char *bytes;
    size_t size;
    unsigned flags;
    int err;
    const char *text, *message;
} texts[] = {
    {BYTES("a\nb\n"), 0, ERR_OK, "a\nb\n", ""},
    {BYTES(""), 0, ERR_INVALID, "", "f: is empty; "},
    {BYTES(""), FILE_MAY_BE_EMPTY, ERR_OK, "", ""},
    {BYTES(" \t\r\n"), 0, ERR_INVALID, " \t\r\n", "f: is empty; "},
    {BYTES("\xef\xbb\xbf"), 0, ERR_INVALID, "", "f: is empty; "},
    {BYTES("\xef\xbb\xbfx"), 0, ERR_OK, "x", ""},
    {BYTES("\xef\xbb\xbfx"), FILE_BINARY, ERR_OK, "\xef\xbb\xbfx", ""},
    {BYTES("\xff\xfe\xac\x20\xac\x20\xac\x20\xac\x20"), FILE_PLAIN, ERR_OK, "€€€€", ""},
    {BYTES("x\0y\0"), FILE_PLAIN, ERR_INVALID, "x", "save it as UTF-8"},
    {BYTES("x\ry\r"), FILE_PLAIN, ERR_INVALID, "x\ry\r", "end with CR"},
    {BYTES("x\r\ny\r\n"), FILE_PLAIN, ERR_OK, "x\r\ny\r\n", ""},
    {BYTES("\n"), FILE_FIRST_LINE, ERR_INVALID, "", "f: is empty; "},
    {BYTES("\nx\n"), FILE_FIRST_LINE, ERR_INVALID, "", "f: line 1 is empty; "},
    {BYTES(" x \r\ny"), FILE_FIRST_LINE, ERR_OK, " x ", ""},
    {BYTES("ä \t\ny"), FILE_FIRST_LINE | FILE_TRIMMED, ERR_OK, "ä", ""},
};

TEST(text_is_decoded_and_ended, .rows = COUNT_OF(texts))
{
    conf_test_write(&t, "f", texts[_i].bytes, texts[_i].size, 0600);
    ck_assert_int_eq(read_with("f", texts[_i].flags), texts[_i].err);
    ck_assert_str_eq(content.data, texts[_i].text);
    ck_assert_int_eq(content.data[content.size], '\0');
    ck_assert_msg(strstr(e.text, texts[_i].message) != NULL, "%s", e.text);
}

static const struct {
    const char *path;
    unsigned flags;
    int err;
    const char *message;
} paths[] = {
    {"none", 0, ERR_NOT_FOUND, "none: No such file or directory; "},
    {"none", FILE_OPTIONAL, ERR_OK, ""},
    {"f/none", FILE_OPTIONAL, ERR_IO, "Not a directory"},
    {"/dev/null", FILE_OPTIONAL, ERR_OK, ""},
    {"/dev/zero", 0, ERR_UNSUPPORTED, "is not a file"},
    {"/dev/zero", FILE_MAY_BE_PIPE, ERR_LIMIT, "is larger than 16 KiB; "},
    {"fifo", FILE_OPTIONAL, ERR_UNSUPPORTED, "fifo: is not a file but a pipe"},
    {".", FILE_MAY_BE_PIPE, ERR_UNSUPPORTED, "is not a file but a directory"},
    {"-", 0, ERR_NOT_FOUND, ""},
    {"link", 0, ERR_OK, ""},
    {"link", FILE_NO_LINK, ERR_IO, ""},
    {"link", FILE_PRIVATE, ERR_REFUSED, "(mode 0640); run: chmod 600 link"},
    {"/proc/self/status", 0, ERR_OK, ""},
};

TEST(only_suitable_files_are_read, .rows = COUNT_OF(paths))
{
    conf_test_write(&t, "f", BYTES("x"), 0640);
    ck_assert(mkfifo("fifo", 0600) == 0 && symlink("f", "link") == 0);
    ck_assert_int_eq(read_with(paths[_i].path, paths[_i].flags), paths[_i].err);
    ck_assert(paths[_i].err == ERR_OK || content.size == 0);
    ck_assert_msg(strstr(e.text, paths[_i].message) != NULL, "%s", e.text);
}

static const struct {
    mode_t mode;
    bool is_private, is_public;
} modes[] = {{0600, true, false},  {0400, true, false},  {0700, true, false},
             {0640, false, false}, {0620, false, false}, {0610, false, false},
             {0604, false, true},  {0602, false, false}, {0601, false, false}};

static int judge_mode(struct file_kind kind, mode_t mode)
{
    return file_judge("f", &kind, S_IFREG | mode, 0, NULL);
}

TEST(secrets_that_others_can_read_are_rejected, .rows = COUNT_OF(modes))
{
    ck_assert_int_eq(judge_mode((struct file_kind){.flags = 0}, modes[_i].mode), ERR_OK);
    ck_assert_int_eq(judge_mode((struct file_kind){.flags = FILE_PRIVATE}, modes[_i].mode),
                     modes[_i].is_private ? ERR_OK : ERR_REFUSED);
    ck_assert_int_eq(judge_mode((struct file_kind){.flags = FILE_NOT_PUBLIC}, modes[_i].mode),
                     modes[_i].is_public ? ERR_REFUSED : ERR_OK);
}

static const struct {
    size_t size;
    bool is_pipe;
} sizes[] = {{LIMIT, false}, {LIMIT + 1, false}, {LIMIT, true}, {LIMIT + 1, true}};

TEST(nothing_is_cut_or_left_in_memory, .rows = COUNT_OF(sizes))
{
    static const char bytes[LIMIT + 1] = SECRET;
    size_t size = sizes[_i].size;
    int ends[2];
    conf_test_write(&t, "f", bytes, size, 0600);
    ck_assert(pipe(ends) == 0 && write(ends[1], bytes, size) == (ssize_t)size);
    ck_assert(close(ends[1]) == 0 && dup2(ends[0], STDIN_FILENO) == STDIN_FILENO);
    frees = 0;
    int err = read_with(sizes[_i].is_pipe ? "-" : "f", FILE_MAY_BE_PIPE);
    ck_assert(!sizes[_i].is_pipe || frees > 1); /* The buffer has grown. */
    ck_assert_int_eq(err, size > LIMIT ? ERR_LIMIT : ERR_OK);
    ck_assert_uint_eq(content.size, size > LIMIT ? 0 : size);
    ck_assert(memcmp(buf_string(&content), bytes, content.size) == 0);
    file_close(&content);
    ck_assert_int_eq(unwiped, 0);
}

TEST(further_lines_are_wiped_at_once)
{
    conf_test_write(&t, "f", BYTES("x\n" SECRET), 0600);
    ck_assert_int_eq(read_with("f", FILE_FIRST_LINE), ERR_OK);
    ck_assert_ptr_null(memmem(content.data, content.capacity, BYTES(SECRET)));
}

TEST(reserved_memory_is_an_empty_text)
{
    buf_init(&content, LIMIT);
    buf_reserve(&content, LIMIT);
    ck_assert_int_eq(buf_string(&content)[0], '\0');
}

TEST(values_are_found_after_any_line_end)
{
    buf_init(&content, LIMIT);
    secret_file_values("a=1\ra=2\r\na=3\na=4", "a", &content);
    ck_assert_str_eq(content.data, "1\n2\n3\n4\n");
}
