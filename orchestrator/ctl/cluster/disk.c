/* ephorctl disk format, show, free, replace: the shared disks of quorum.engine = "disk". */
#include "orchestrator/base/text.h"
#include "orchestrator/consensus/external/disk/disk_tools.h"
#include "orchestrator/ctl/ctl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum { WATCH_MS = 3000, BLOCK_KIB = PAXOS_BLOCK_SIZE / 1024, SMALL_KIB = 16 << 10 };

static int fail(const struct errbuf *e)
{
    out_error("%s", e->text);
    return CTL_FAILED;
}

static int format(const struct ctl *ctl, const char *const *paths, uint32_t count)
{
    struct paxos_label label;
    struct errbuf e;
    (void)ctl;
    int err = disk_format(paths, count, &label, &e);
    if (err != ERR_OK)
        fail(&e);
    if (err == ERR_EXISTS)
        fputs("Nothing was written. To erase a device that is no longer needed: blkdiscard -z "
              "DEVICE\n",
              stderr);
    if (err != ERR_OK)
        return CTL_FAILED;
    printf("Formatted, with room for a log of %u KiB. Do not format again on the other "
           "controllers:\n'ephorctl disk show' has to show set %016" PRIx64 " there.\n",
           label.area_blocks * BLOCK_KIB, label.set);
    if (label.area_blocks * BLOCK_KIB < SMALL_KIB)
        puts("That is little; disks of 1 GiB are recommended.");
    return CTL_OK;
}

/* Returns whether it is intact. */
static bool print_slot(uint32_t slot, const struct paxos_control copies[2])
{
    static const char *const roles[] = {"follower", "candidate", "leader"};
    const struct paxos_control *c = paxos_newer(copies);
    char owner[16] = "free";
    if (c->controller != 0)
        text_format(owner, sizeof(owner), "%u", c->controller);
    if (!c->is_valid)
        printf("  %-4u  damaged\n", slot + 1);
    else if (c->controller != 0 || c->ballot != 0)
        printf("  %-4u  %-10s  %-9s  %-10" PRIu64 "  %-7" PRIu64 "  %-11" PRIu64 "  %u KiB\n",
               slot + 1, owner, roles[c->role], c->sequence, c->ballot, c->image.last_index,
               c->image.blocks * BLOCK_KIB);
    if (c->is_valid && copies[0].is_valid != copies[1].is_valid)
        printf("  %-4u  one of its two copies is damaged\n", slot + 1);
    return c->is_valid;
}

static int show(const struct ctl *ctl, const char *const *paths, uint32_t count)
{
    int status = CTL_OK;
    (void)ctl;
    for (uint32_t i = 0; i < count; i++) {
        struct disk_summary summary;
        struct errbuf e;
        if (disk_inspect(paths[i], &summary, &e) != ERR_OK) {
            status = fail(&e);
            continue;
        }
        printf("%s: disk %u of %u of set %016" PRIx64 ", room for a log of %u KiB\n"
               "  SLOT  CONTROLLER  LAST ROLE  HEARTBEAT   BALLOT   LAST RECORD  LOG\n",
               paths[i], summary.label.index + 1, summary.label.disks, summary.label.set,
               summary.label.area_blocks * BLOCK_KIB);
        for (uint32_t slot = 0; slot < PAXOS_SLOTS; slot++)
            if (!print_slot(slot, summary.controls.copies[slot]))
                status = CTL_FAILED;
    }
    return status;
}

static int free_slot(const struct ctl *ctl, const char *const *operands, uint32_t count)
{
    struct errbuf e;
    int64_t slot;
    if (!text_parse_int(operands[0], 1, PAXOS_SLOTS, &slot)) {
        out_error("slot '%s' is not a number from 1 to %d", operands[0], PAXOS_SLOTS);
        return CTL_USAGE;
    }
    puts("The controller that has used this slot must never run again with its old state\n"
         "directory. A machine that is only paused or cut off does not qualify.");
    if (!ask_yes(ctl, "Free the slot?"))
        return CTL_FAILED;
    if (disk_free_slot(operands + 1, count - 1, (uint32_t)slot - 1, WATCH_MS, &e) != ERR_OK)
        return fail(&e);
    printf("Slot %s is free.\n", operands[0]);
    return CTL_OK;
}

static int replace(const struct ctl *ctl, const char *const *paths, uint32_t count)
{
    struct errbuf e;
    (void)count;
    puts("ephord has to be stopped on all controllers; a machine that is only paused or cut off\n"
         "does not qualify. The disk that is replaced must never be used again.");
    if (!ask_yes(ctl, "Replace it?"))
        return CTL_FAILED;
    if (disk_replace(paths, WATCH_MS, &e) != ERR_OK)
        return fail(&e);
    printf("Done. Name %s in quorum.endpoints on all controllers, and start them.\n", paths[0]);
    return CTL_OK;
}

static const struct verb {
    const char *name, *synopsis;
    int operands_min, operands_max;
    int (*run)(const struct ctl *ctl, const char *const *operands, uint32_t count);
} verbs[] = {
    {"format", "format DISK [DISK DISK]", 1, 3, format},
    {"show", "show DISK...", 1, 3, show},
    {"free", "free SLOT DISK... [--yes]", 2, 4, free_slot},
    {"replace", "replace NEW DISK DISK [--yes]", 3, 3, replace},
};

const char *disk_verb_at(size_t i)
{
    return i < sizeof(verbs) / sizeof(verbs[0]) ? verbs[i].synopsis : NULL;
}

int run_disk(const struct ctl *ctl)
{
    int count = ctl->operand_count - 1;
    for (size_t i = 0; disk_verb_at(i) != NULL; i++)
        if (strcmp(verbs[i].name, ctl->operands[0]) == 0 && count >= verbs[i].operands_min &&
            count <= verbs[i].operands_max)
            return verbs[i].run(ctl, (const char *const *)ctl->operands + 1, (uint32_t)count);
    out_error("usage:");
    for (size_t i = 0; disk_verb_at(i) != NULL; i++)
        fprintf(stderr, "  ephorctl disk %s\n", verbs[i].synopsis);
    return CTL_USAGE;
}
