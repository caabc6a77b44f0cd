/* ephorctl --help: the commands in groups, and the usage of each. */
#include "orchestrator/base/text.h"
#include "orchestrator/ctl/complete.h"

#include <string.h>

enum { HELP_COLUMNS = 80 };

static const char *const group_titles[HELP_GROUPS] = {
    [HELP_STATE] = "See the current state", [HELP_PAST] = "See what happened",
    [HELP_PROBLEMS] = "Handle problems",    [HELP_ACTIONS] = "Act on services and nodes",
    [HELP_TRIALS] = "Test in advance",      [HELP_SETUP] = "Set up and administer",
    [HELP_TOOLS] = "Work with other tools",
};

static const struct {
    int option;
    const char *name, *risk;
} risks[] = {
    {OPTION_STOPPED, "  --stopped       ",
     "you confirm that it no longer runs on its old node; if it does, it will run twice"},
    {OPTION_ACCEPT_LOSS, "  --accept-loss   ", "go on although writes of clients may be lost"},
    {OPTION_OUTAGE, "  --allow-outage  ", "go on although a service cannot work without the node"},
};

/* An option in brackets stays on one line with its argument. */
static int measure_word(const char *text)
{
    int size = 0;
    for (int depth = 0; text[size] != '\0' && text[size] != '\n'; size++) {
        if (text[size] == ' ' && depth == 0)
            break;
        depth += (text[size] == '[') - (text[size] == ']');
    }
    return size;
}

void help_print_wrapped(FILE *to, const char *prefix, const char *text, int indent)
{
    int column = fprintf(to, "%s", prefix);
    for (const char *at = text; *at != '\0'; at += strspn(at, " \n")) {
        int size = measure_word(at), blanks = at == text ? 0 : 1;
        if (column + blanks + size > HELP_COLUMNS) {
            fputc('\n', to);
            column = 0;
            blanks = indent;
        }
        column += fprintf(to, "%*s%.*s", blanks, "", size, at);
        at += size;
        if (text_starts_with(at, "\n  ephorctl ")) { /* Another form of the command follows. */
            fputs("\n ", to);
            column = 1;
        }
    }
    fputc('\n', to);
}

static void print_general_options(void)
{
    puts("\nOptions:\n"
         "  -s, --socket PATH      the daemon's socket; by default $EPHOR_SOCKET, or\n"
         "                         " EPHOR_RUNDIR "/ctl.sock\n"
         "  -S, --server URL       another controller: https://HOST:7480 ($EPHOR_SERVER)\n"
         "      --token-file FILE  your token for it ($EPHOR_TOKEN_FILE)\n"
         "      --ca FILE          the CA that signed its certificate ($EPHOR_CA_FILE)\n"
         "      --insecure-http    allow http://, which others can read and change\n"
         "  -o, --output HOW       " OUTPUT_FORMATS "; csv and tsv for lists\n"
         "      --json             the same as -o json\n"
         "      --consistent       fail instead of printing data that may be outdated\n"
         "      --ensure           change only what differs; print changed or unchanged\n"
         "  -w, --watch[=S]        repeat every 2 seconds, or every S seconds\n"
         "      --no-color         no colours (also NO_COLOR, and without a terminal)\n"
         "  -h, --help             print this help, or the help of a command, and exit\n"
         "  -V, --version          print the version and exit");
}

static void print_overview(void)
{
    puts("Usage: ephorctl [OPTION]... COMMAND [ARGUMENT]...\n"
         "Controls ephord, by default the one on this machine.");
    for (enum help_group group = 0; group < HELP_GROUPS; group++) {
        printf("\n%s:\n", group_titles[group]);
        for (size_t i = 0; subcommand_at(i) != NULL; i++)
            if (subcommand_at(i)->group == group)
                printf("  %-14s %s\n", subcommand_at(i)->name, subcommand_at(i)->summary);
    }
    print_general_options();
    puts("\nExit status: 0 success, 1 failed, 2 usage, 3 no daemon, no leader, or data that\n"
         "may be outdated, 4 refused by policy.\n"
         "status --exit-code, check run: 0 ok, 1 warning, 2 critical, 3 unknown.\n"
         "config diff, replay: 0 no differences, 1 differences, 2 failed.\n\n"
         "To begin: ephorctl setup\n"
         "When there is a problem: ephorctl status, then ephorctl why OBJECT\n"
         "'ephorctl COMMAND --help' shows the arguments of a command; see ephorctl(8).");
}

static void print_risks(const struct subcommand *subcommand)
{
    const char *title = "\nUse with care:\n";
    for (size_t i = 0; i < sizeof(risks) / sizeof(risks[0]); i++) {
        if (!subcommand->takes[risks[i].option])
            continue;
        fputs(title, stdout);
        title = "";
        help_print_wrapped(stdout, risks[i].name, risks[i].risk, (int)strlen(risks[i].name));
    }
}

void help_print(const struct subcommand *subcommand)
{
    char prefix[HELP_COLUMNS];
    const char *verb;
    if (subcommand == NULL) {
        print_overview();
        return;
    }
    help_print_wrapped(stdout, "Usage: ephorctl ", subcommand->synopsis, 9);
    putchar('\n');
    help_print_wrapped(stdout, "", subcommand->help, 0);
    text_format(prefix, sizeof(prefix), "  ephorctl %s ", subcommand->name);
    for (size_t i = 0; (verb = verb_at(subcommand->name, i)) != NULL; i++)
        help_print_wrapped(stdout, prefix, verb, 6);
    if (subcommand->run == run_setup)
        print_setup_options();
    print_risks(subcommand);
    if (subcommand->takes[OPTION_ENSURE])
        puts("\nFor scripts: with --ensure it can be repeated, and prints changed or unchanged.");
    puts("\n'ephorctl --help' lists the general options; see also ephorctl(8).");
}
