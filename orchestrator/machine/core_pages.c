#include "orchestrator/machine/core_pages.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/core/block.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PAGE = 4096, SEALS = F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE };

static size_t round_up(size_t size)
{
    return (size + PAGE - 1) / PAGE * PAGE;
}

void *core_pages_new(const struct core_shape *shape)
{
    void *pages = mmap(NULL, round_up(core_size(shape)), PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return pages == MAP_FAILED ? NULL : pages;
}

void core_pages_free(struct core *core)
{
    if (core != NULL)
        munmap(core, round_up(core_size(&core->shape)));
}

struct writing {
    const char *from;
    int fd;
    size_t end; /* of what was written */
    bool has_failed;
};

/* Whole pages; the rest of the file is holes, which take no memory. */
static void write_part(void *data, size_t at, size_t size)
{
    struct writing *w = data;
    size_t start = at / PAGE * PAGE, end = round_up(at + size);
    if (start < w->end)
        start = w->end;
    if (size == 0 || start >= end || w->has_failed)
        return;
    w->has_failed =
        pwrite(w->fd, w->from + start, end - start, (off_t)start) != (ssize_t)(end - start);
    w->end = end;
}

/* In place: whoever points into the state finds it there. */
static void map_over(struct core *core, size_t size, int fd)
{
    void *pages = mmap(core, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, fd, 0);
    PRE(pages == core); /* otherwise the state is gone */
}

int core_pages_share(struct core *core)
{
    size_t size = round_up(core_size(&core->shape));
    struct writing w = {.from = (const char *)core};
    int fd = memfd_create("ephor-state", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return -1;
    w.fd = fd;
    w.has_failed = ftruncate(fd, (off_t)size) != 0;
    core_in_use(core, write_part, &w);
    if (w.has_failed || fcntl(fd, F_ADD_SEALS, SEALS) != 0) {
        close(fd);
        return -1;
    }
    map_over(core, size, fd);
    return fd;
}

bool core_pages_join(struct core *core, int fd)
{
    size_t size = round_up(core_size(&core->shape));
    struct stat st;
    if (fstat(fd, &st) != 0 || (size_t)st.st_size != size)
        return false;
    map_over(core, size, fd);
    return true;
}
