/* ephord: main. It is the supervisor, which starts a program for each of the other processes. */
#include "orchestrator/base/log.h"
#include "orchestrator/base/text.h"
#include "orchestrator/build_id.h"
#include "orchestrator/config/credentials.h"
#include "orchestrator/config/expand/profile.h"
#include "orchestrator/config/listen_addresses.h"
#include "orchestrator/supervisor/file_access.h"
#include "orchestrator/supervisor/secrets.h"
#include "orchestrator/supervisor/supervisor.h"
#include "orchestrator/sys/process/memory.h"
#include "orchestrator/version.h"

#include <getopt.h>
#include <stdio.h>
#include <sys/stat.h>

enum exit_status { EXIT_USAGE = 64, EXIT_NO_INPUT = 66, EXIT_CONFIG = 78 };

static const char usage_text[] =
    "Usage: ephord [OPTION]...\n"
    "Monitors services, and restarts them or moves their addresses when they fail.\n"
    "\n"
    "  -c, --config FILE    the configuration (default " EPHOR_SYSCONFDIR "/ephor.conf)\n"
    "  -f, --foreground     stay in the foreground; always so, for clarity in scripts\n"
    "\n"
    "  -t, --check-config   check the configuration, report every error, and exit\n"
    "      --reload PID     make that ephord reload its file, and report the result\n"
    "      --dump-config    print the effective configuration with origins, and exit\n"
    "      --print-schema   print every setting with its type and default, and exit\n"
    "  -h, --help           print this help and exit\n"
    "  -V, --version        print the version and the commit, and exit\n"
    "\n"
    "SIGHUP reloads the configuration, SIGTERM stops ephord cleanly.\n"
    "Exit status: 0 success, 64 usage, 66 no such file, 75 already running,\n"
    "77 not permitted, 78 error in the configuration; see ephord(8).\n";

struct arguments {
    const char *config;
    int64_t pid;
    enum { DO_RUN, DO_CHECK, DO_DUMP, DO_SCHEMA, DO_RELOAD } what;
};

enum option_value { OPT_DUMP = 256, OPT_SCHEMA, OPT_RELOAD };

static const struct option options[] = {{"config", required_argument, NULL, 'c'},
                                        {"foreground", no_argument, NULL, 'f'},
                                        {"check-config", no_argument, NULL, 't'},
                                        {"reload", required_argument, NULL, OPT_RELOAD},
                                        {"dump-config", no_argument, NULL, OPT_DUMP},
                                        {"print-schema", no_argument, NULL, OPT_SCHEMA},
                                        {"help", no_argument, NULL, 'h'},
                                        {"version", no_argument, NULL, 'V'},
                                        {NULL, 0, NULL, 0}};

/* Returns -1 to go on, else the exit status. */
static int parse_arguments(int argc, char **argv, struct arguments *a)
{
    int option;
    while ((option = getopt_long(argc, argv, "c:fthV", options, NULL)) != -1) {
        switch (option) {
        case 'c':
            a->config = optarg;
            break;
        case 'f':
            break;
        case 't':
            a->what = DO_CHECK;
            break;
        case OPT_RELOAD:
            a->what = DO_RELOAD;
            if (text_parse_int(optarg, 1, INT32_MAX, &a->pid))
                break;
            fprintf(stderr, "ephord: --reload needs the id of a process, not '%s'\n", optarg);
            return EXIT_USAGE;
        case OPT_DUMP:
            a->what = DO_DUMP;
            break;
        case OPT_SCHEMA:
            a->what = DO_SCHEMA;
            break;
        case 'h':
            fputs(usage_text, stdout);
            return 0;
        case 'V':
            puts("ephord (ephor) " EPHOR_VERSION_TEXT "\nLicence: Apache-2.0");
            return 0;
        default:
            fputs("Try 'ephord --help'.\n", stderr);
            return EXIT_USAGE;
        }
    }
    if (optind < argc) {
        fprintf(stderr, "ephord: unexpected argument '%s'\nTry 'ephord --help'.\n", argv[optind]);
        return EXIT_USAGE;
    }
    return -1;
}

static void print_dump(const struct conf *conf)
{
    struct buf out;
    buf_init(&out, 64 << 20);
    conf_dump(conf, &out);
    fputs(buf_string(&out), stdout);
    buf_close(&out);
}

static int print_schema(void)
{
    struct buf out;
    buf_init(&out, 1 << 20);
    conf_print_schema(&out);
    fputs(buf_string(&out), stdout);
    buf_close(&out);
    return 0;
}

static void print_flaw(void *data, bool is_fatal, const char *text)
{
    bool *are_usable = data;
    *are_usable = *are_usable && !is_fatal;
    fprintf(stderr, "%s%s\n", is_fatal ? "" : "warning: ", text);
}

/* What only the processes would find out, after the start. */
static bool check_files(const struct conf *conf)
{
    struct buf lines;
    struct errbuf warning;
    if (file_access_exposes_log(conf_local(conf), &warning))
        fprintf(stderr, "warning: %s\n", warning.text);
    if (conf_lacks_address(conf_local(conf), &warning))
        fprintf(stderr, "warning: %s; ephord would wait for it\n", warning.text);
    buf_init(&lines, 1 << 20);
    file_access_check(conf, FILE_ACCESS_BEFORE_START, &lines);
    fputs(buf_string(&lines), stderr);
    bool are_usable = lines.size == 0;
    buf_close(&lines);
    conf_check_credentials(conf_local(conf), print_flaw, &are_usable);
    return are_usable;
}

static int run_config(const struct arguments *a)
{
    struct conf_report report;
    struct conf *conf = NULL;
    struct stat file;
    conf_report_init(&report);
    conf_load(a->config, &conf, &report);
    fputs(buf_string(&report.errors), stderr);
    fputs(buf_string(&report.warnings), stderr);
    int status = 0;
    if (conf == NULL) {
        fprintf(stderr, "ephord: %u error%s in %s\n", report.error_count,
                report.error_count == 1 ? "" : "s", a->config);
        status = stat(a->config, &file) != 0 ? EXIT_NO_INPUT : EXIT_CONFIG;
    } else if (a->what == DO_CHECK && !check_files(conf)) {
        status = EXIT_CONFIG;
    } else if (a->what == DO_CHECK) {
        printf("%s%s: ok\n", conf_policy(conf)->fast ? conf_profile_requirements : "", a->config);
    } else if (a->what == DO_DUMP) {
        print_dump(conf);
    } else {
        conf_report_close(&report);
        log_init("supervisor", (enum log_level)conf_local(conf)->log_level);
        return supervisor_run(conf, a->config, BUILD_ID);
    }
    conf_report_close(&report);
    if (conf != NULL)
        conf_free(conf);
    return status;
}

int main(int argc, char **argv)
{
    struct arguments a = {.config = EPHOR_SYSCONFDIR "/ephor.conf"};
    int status = parse_arguments(argc, argv, &a);
    memory_init();
    if (status >= 0)
        return status;
    if (a.what == DO_SCHEMA)
        return print_schema();
    if (a.what == DO_RELOAD)
        return reload_socket_request((pid_t)a.pid);
    return run_config(&a);
}
