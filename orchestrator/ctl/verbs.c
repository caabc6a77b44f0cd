/* Subcommands with verbs, such as "cluster add". */
#include "orchestrator/ctl/complete.h"
#include "orchestrator/ctl/output/table.h"

#include <stdio.h>
#include <string.h>

static const struct ctl_verb *find_verbs(const char *subcommand)
{
    static const struct ctl_verb none[] = {{0}};
    return strcmp(subcommand, "cluster") == 0  ? cluster_verbs
           : strcmp(subcommand, "public") == 0 ? public_verbs
           : strcmp(subcommand, "disk") == 0   ? disk_verbs
           : strcmp(subcommand, "token") == 0  ? token_verbs
                                               : none;
}

int run_verb(const struct ctl *ctl)
{
    const struct ctl_verb *verbs = find_verbs(ctl->subcommand), *verb = verbs;
    int count = ctl->operand_count - 1;
    while (verb->name != NULL && strcmp(verb->name, ctl->operands[0]) != 0)
        verb++;
    if (verb->name == NULL) {
        out_error("there is no '%s %s'; there are:", ctl->subcommand, ctl->operands[0]);
        for (verb = verbs; verb->name != NULL; verb++)
            fprintf(stderr, "  ephorctl %s %s\n", ctl->subcommand, verb->synopsis);
        return CTL_USAGE;
    }
    /* Of the verbs of "cluster", only "status" takes the options of lists. */
    bool fits_options = verbs != cluster_verbs || verb->run == show_cluster ||
                        (!ctl->is_consistent && ctl->watch_s == 0 && !wants_rows(ctl));
    if (fits_options && count >= verb->operands_min && count <= verb->operands_max)
        return verb->run(ctl);
    out_error("usage: ephorctl %s %s", ctl->subcommand, verb->synopsis);
    return CTL_USAGE;
}

const char *verb_at(const char *subcommand, size_t i)
{
    return strcmp(subcommand, "config") == 0 ? config_verb_at(i)
                                             : find_verbs(subcommand)[i].synopsis;
}
