/* Bytes for several processes: the same for all, and a file that could still change is refused. */
#include "orchestrator/proto/shared_bytes.h"
#include "tests/harness/harness.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static uint8_t text[] = "what is in force";

TEST(test_who_gets_the_file_reads_the_same)
{
    const ProtobufCBinaryData bytes = {.data = text, .len = sizeof(text)}, none = {.data = NULL};
    struct shared_bytes *own = shared_bytes_new(&bytes);
    ck_assert_ptr_nonnull(own);
    ck_assert_int_ge(own->fd, 0);
    struct shared_bytes *theirs = shared_bytes_take(&none, dup(own->fd));
    ck_assert_ptr_nonnull(theirs);
    shared_bytes_drop(own);
    ck_assert_uint_eq(theirs->bytes.len, sizeof(text));
    ck_assert_mem_eq(theirs->bytes.data, text, sizeof(text));
    ck_assert_ptr_eq(shared_bytes_keep(theirs), theirs);
    shared_bytes_drop(theirs);
    ck_assert_mem_eq(theirs->bytes.data, text, sizeof(text)); /* one user is left */
    shared_bytes_drop(theirs);
}

TEST(test_the_same_are_known_wherever_they_are)
{
    const ProtobufCBinaryData bytes = {.data = text, .len = sizeof(text)}, none = {.data = NULL};
    const ProtobufCBinaryData shorter = {.data = text, .len = sizeof(text) - 1};
    struct shared_bytes *all[] = {shared_bytes_new(&bytes), shared_bytes_new(&bytes),
                                  shared_bytes_new(&shorter)};
    struct shared_bytes *same_file = shared_bytes_take(&none, dup(all[0]->fd));
    ck_assert(shared_bytes_equal(all[0], all[0]));
    ck_assert(shared_bytes_equal(all[0], same_file));
    ck_assert(shared_bytes_equal(all[0], all[1]));
    ck_assert(!shared_bytes_equal(all[0], all[2]));
    shared_bytes_drop(same_file);
    for (int i = 0; i < 3; i++)
        shared_bytes_drop(all[i]);
}

TEST(test_none_may_be_shared)
{
    const ProtobufCBinaryData none = {.data = NULL};
    struct shared_bytes *own = shared_bytes_new(&none);
    ck_assert_ptr_nonnull(own);
    ck_assert_uint_eq(own->bytes.len, 0);
    shared_bytes_drop(own);
    shared_bytes_drop(NULL);
}

TEST(test_a_file_that_can_change_is_refused)
{
    const ProtobufCBinaryData none = {.data = NULL};
    int fd = memfd_create("open", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    ck_assert_int_eq(write(fd, text, sizeof(text)), sizeof(text));
    ck_assert_ptr_null(shared_bytes_take(&none, dup(fd)));
    ck_assert_int_eq(fcntl(fd, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW), 0);
    ck_assert_ptr_null(shared_bytes_take(&none, fd));
    fd = open("/proc/self/exe", O_RDONLY | O_CLOEXEC); /* a file that cannot be sealed at all */
    ck_assert_int_ge(fd, 0);
    ck_assert_ptr_null(shared_bytes_take(&none, fd));
}
