/* The size of each block stands in front of it. */
#include "orchestrator/sys/ssh/ssh_memory.h"

#include "orchestrator/base/text.h"
#include "orchestrator/sys/ssh/ssh_hello.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

union block {
    size_t size; /* with this */
    max_align_t align;
};

static void *resize(void *bytes, size_t size, void **abstract)
{
    struct ssh_memory *memory = *abstract;
    union block *old = bytes == NULL ? NULL : (union block *)bytes - 1;
    size_t others = memory->size - (old == NULL ? 0 : old->size);
    if (size > SSH_MEMORY_MAX || others + sizeof(*old) + size > SSH_MEMORY_MAX) {
        memory->is_full = true;
        return NULL;
    }
    union block *block = realloc(old, sizeof(*block) + size);
    if (block == NULL)
        return NULL;
    block->size = sizeof(*block) + size;
    memory->size = others + block->size;
    return block + 1;
}

static void *allocate(size_t size, void **abstract)
{
    return resize(NULL, size, abstract);
}

/* PAM says in a banner why it refuses an account (RFC 4252, 5.4). During a login by key, libssh2
 * offers no way to read that message, but leaves it in its queue until the session is freed. */
static void note_banner(struct ssh_memory *memory, const unsigned char *bytes, size_t size)
{
    enum { USERAUTH_BANNER = 53, HEAD_SIZE = 5, LANGUAGE_SIZE = 4 };
    if (size < HEAD_SIZE + LANGUAGE_SIZE || bytes[0] != USERAUTH_BANNER || bytes[1] != 0 ||
        bytes[2] != 0)
        return;
    size_t length = (size_t)bytes[3] << 8 | bytes[4];
    const char *text = (const char *)bytes + HEAD_SIZE;
    if (length <= size - HEAD_SIZE - LANGUAGE_SIZE && memchr(text, '\0', length) == NULL)
        text_sanitize(memory->banner, SSH_BANNER_SIZE, text, length);
}

static void give_back(void *bytes, void **abstract)
{
    struct ssh_memory *memory = *abstract;
    if (bytes == NULL)
        return;
    union block *block = (union block *)bytes - 1;
    if (memory->banner != NULL)
        note_banner(memory, bytes, block->size - sizeof(*block));
    memory->size -= block->size;
    free(block);
}

/* Keeps the beginning. libssh2 would read an empty socket again for each stream of each channel. */
static ssize_t receive(libssh2_socket_t fd, void *bytes, size_t size, int flags, void **abstract)
{
    struct ssh_memory *memory = *abstract;
    if (memory->is_drained)
        return -EAGAIN;
    ssize_t n = recv(fd, bytes, size, flags);
    memory->is_drained = n < 0 && errno == EAGAIN;
    size_t room = memory->hello.size_max - memory->hello.size;
    if (n > 0 && room > 0)
        buf_append(&memory->hello, bytes, (size_t)n < room ? (size_t)n : room);
    return n < 0 ? -errno : n;
}

static void set_receive(LIBSSH2_SESSION *session)
{
#if LIBSSH2_VERSION_NUM >= 0x010b01
    libssh2_session_callback_set2(session, LIBSSH2_CALLBACK_RECV, (libssh2_cb_generic *)receive);
#else
    libssh2_session_callback_set(session, LIBSSH2_CALLBACK_RECV, (void *)(uintptr_t)receive);
#endif
}

LIBSSH2_SESSION *ssh_memory_session(struct ssh_memory *memory)
{
    LIBSSH2_SESSION *session = libssh2_session_init_ex(allocate, give_back, resize, memory);
    buf_init(&memory->hello, SSH_HELLO_MAX);
    if (session != NULL) {
        libssh2_session_set_blocking(session, 0);
        set_receive(session);
    }
    return session;
}
