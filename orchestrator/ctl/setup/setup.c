/* ephorctl setup: from an installed package to a guarded service. Each step is skipped if its
 * result exists, so the command can be repeated, and no file is ever replaced. */
#include "orchestrator/base/text.h"
#include "orchestrator/config/listen_addresses.h"
#include "orchestrator/ctl/ensure.h"
#include "orchestrator/ctl/setup/bundle_delivery.h"
#include "orchestrator/ctl/setup/existing.h"
#include "orchestrator/ctl/setup/postgres.h"
#include "orchestrator/ctl/setup/start.h"
#include "orchestrator/ctl/setup/system.h"
#include "orchestrator/ctl/setup/tie_breaker.h"
#include "orchestrator/sys/pki/cluster_files.h"
#include "orchestrator/sys/pki/pki_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CONFIG_SIZE_MAX = 8 << 20, ASK_MS = 2000 };

static bool exists(const char *path)
{
    struct stat file;
    return lstat(path, &file) == 0;
}

/* ---------------------------------------------------------------- key and configuration */

static bool make_directory(const char *config)
{
    char dir[PATH_MAX];
    system_sibling(dir, config, ".");
    dir[strlen(dir) - 1] = '\0';
    if ((mkdir(dir, 0755) == 0 || errno == EEXIST) && access(dir, W_OK) == 0)
        return true;
    out_error("cannot write to %s: %s%s", dir, strerror(errno),
              geteuid() != 0 ? "; run this as root" : "");
    return false;
}

static bool make_key(const struct ctl *ctl, const char *path)
{
    const char *argv[] = {"ssh-keygen", "-q",    "-t", "ed25519", "-N", "",
                          "-C",         "ephor", "-f", path,      NULL};
    if (exists(path))
        return true;
    if (!ctl->is_dry_run && system_run(argv, SYSTEM_LOUD) != 0)
        return false;
    printf("%s the SSH key %s\n", ctl->is_dry_run ? "Would create" : "Created", path);
    return true;
}

static bool find_interface(const struct ctl *ctl, struct plan *plan)
{
    if (!plan_find_interface(plan))
        return false;
    if (plan->vip[0] == '\0' || plan->interface[0] != '\0')
        return true;
    if (ctl->is_dry_run) /* there was no login */
        return text_copy(plan->interface, sizeof(plan->interface), "as-on-the-nodes");
    out_error("'ip route get %s' finds no interface on the nodes; name it with --interface",
              plan->vip);
    return false;
}

static bool verify_nodes(const struct ctl *ctl, struct plan *plan)
{
    char key[PATH_MAX], known_hosts[PATH_MAX], command[ANSWER_SIZE];
    bool are_good = true;
    if (!make_key(ctl, system_sibling(key, ctl->config, "ssh_key")))
        return false;
    for (int i = 0; i < plan->node_count; i++) {
        struct login *node = &plan->nodes[i];
        node->is_sudo_optional = plan->vip[0] == '\0';
        node->may_hold = plan->vip[0] != '\0' && !plan->postgres.is_wanted;
        node->was_asked = plan_needs_questions(ctl);
        node->key_path = key;
        node->known_hosts_path = system_sibling(known_hosts, ctl->config, "known_hosts");
        node->command = plan_interface_command(plan, command);
        are_good &= login_verify(ctl, node);
    }
    if (are_good && find_interface(ctl, plan) && postgres_recognize(ctl, plan) &&
        (!plan->postgres.is_wanted || postgres_prepare(ctl, plan)))
        return true;
    out_error("no configuration was written; fix this, and repeat the command");
    return false;
}

static bool write_text(const struct ctl *ctl, const struct buf *text)
{
    struct errbuf e;
    int err = ERR_OK;
    if (ctl->is_dry_run)
        printf("Would write %s:\n\n%s\n", ctl->config, buf_string(text));
    else if ((err = pki_file_write(ctl->config, PKI_FILE_PUBLIC, buf_string(text), &e)) == ERR_OK)
        printf("Wrote %s\n", ctl->config);
    else
        out_error("%s", e.text);
    return err == ERR_OK;
}

static bool write_config(const struct ctl *ctl, const struct plan *plan)
{
    struct buf text;
    buf_init(&text, CONFIG_SIZE_MAX);
    plan_write(ctl, plan, &text);
    bool is_written = write_text(ctl, &text);
    if (is_written)
        reach_print_steps(plan);
    buf_close(&text);
    return is_written;
}

/* The address of a controller cannot be corrected once its cluster is founded. */
static bool has_own_address(const struct ctl *ctl, const struct plan *plan)
{
    char address[CLUSTER_ADDRESS_SIZE];
    struct conf_listen at;
    if (plan->controller_count == 0 || !cluster_address(address, plan->controllers[0].address))
        return true;
    conf_split_cluster_address(address, &at);
    if (!conf_address_is_missing(at.address))
        return true;
    out_error("this machine lacks the address %s of the controller %s; the first --controller has "
              "to be this machine",
              at.address, plan->controllers[0].name);
    return ctl->is_dry_run;
}

static bool verify_gateway(const struct ctl *ctl, const struct plan *plan)
{
    return tie_breaker_verify(ctl, plan->gateway,
                              "name the gateway that 'ip route' shows on both machines, or use "
                              "--tie-breaker none");
}

static int configure(const struct ctl *ctl, struct plan *plan)
{
    if (exists(ctl->config)) {
        printf("%s exists and stays as it is\n", ctl->config);
        if (!existing_follows_options(ctl) && ctl->ensures)
            return CTL_REFUSED;
        if (ctl->setup.copies_program)
            puts("To copy ephor-node to its nodes: ephorctl node add NODE --copy-ephor-node");
        return plan_read_controllers(ctl, false, plan) ? CTL_OK : CTL_USAGE;
    }
    if (!ctl->is_dry_run && !make_directory(ctl->config))
        return CTL_FAILED;
    if (!plan_read(ctl, plan_needs_questions(ctl), plan) ||
        !plan_read_controllers(ctl, plan_needs_questions(ctl), plan))
        return CTL_USAGE;
    if (!has_own_address(ctl, plan) || !verify_gateway(ctl, plan))
        return CTL_FAILED;
    return verify_nodes(ctl, plan) && write_config(ctl, plan) ? CTL_OK : CTL_FAILED;
}

static struct conf *load(const struct ctl *ctl)
{
    struct conf_report report;
    struct conf *conf = NULL;
    conf_report_init(&report);
    conf_load(ctl->config, &conf, &report);
    report_config(ctl, ctl->config, conf, &report);
    conf_report_close(&report);
    return conf;
}

/* ---------------------------------------------------------------- the cluster */

static int run_cluster(const struct ctl *ctl, const char *verb, const char *first,
                       const char *second)
{
    const char *operands[] = {verb, first, second};
    struct ctl command = *ctl;
    command.operands = (char **)(uintptr_t)operands;
    command.operand_count = second == NULL ? 2 : 3;
    command.patience_ms = ELECTION_MS;
    command.is_quiet = true;
    command.subcommand = "cluster";
    return run_verb(&command);
}

static bool is_in_cluster(const char *dir, bool *has_joined)
{
    struct cluster_files files;
    struct errbuf e;
    bool is_in = cluster_files_open(dir, &files, &e) != ERR_NOT_FOUND;
    *has_joined = files.joins;
    cluster_files_close(&files);
    return is_in;
}

/* Observers and witnesses have no policy in their file. */
static int write_minimal_config(const struct ctl *ctl, const char *dir)
{
    struct cluster_files files;
    struct errbuf e;
    if (cluster_files_open(dir, &files, &e) != ERR_OK ||
        (!files.is_observer && !files.is_witness)) {
        out_error(
            "the bundle has no configuration: copy the current %s and the files that it "
            "includes, such as those in conf.d, from another controller, and repeat this command",
            ctl->config);
        return CTL_FAILED;
    }
    struct buf text;
    buf_init(&text, CONFIG_SIZE_MAX);
    plan_write_head(ctl, files.self.name, &text);
    bool is_written = write_text(ctl, &text);
    buf_close(&text);
    return is_written ? CTL_OK : CTL_FAILED;
}

static int join(const struct ctl *ctl)
{
    char dir[PATH_MAX];
    struct ctl joining = *ctl;
    bool has_joined;
    joining.dir = system_sibling(dir, ctl->config, "cluster");
    if (is_in_cluster(dir, &has_joined) && has_joined) {
        printf("%s exists and stays as it is\n", dir);
        return CTL_OK;
    }
    if (ctl->is_dry_run) {
        printf("Would unpack %s next to %s, and start ephord\n", ctl->operands[0], ctl->config);
        return CTL_OK;
    }
    int code = make_directory(ctl->config) ? run_cluster(&joining, "join", ctl->operands[0], NULL)
                                           : CTL_FAILED;
    return code == CTL_OK && !exists(ctl->config) ? write_minimal_config(ctl, dir) : code;
}

static json_t *find_member(const json_t *cluster, const char *name)
{
    return json_find(json_object_get(cluster, "members"), "name", name);
}

/* It was started before it had certificates. */
static bool needs_restart(const struct ctl *ctl, const struct plan *plan)
{
    struct errbuf e;
    json_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ASK_MS, &e);
    bool is_alone = json_object_get(cluster, "members") != NULL &&
                    json_object_get(cluster, "certificate") == NULL;
    json_decref(cluster);
    return plan->controller_count > 0 && is_alone;
}

static const char *bundle_of(const struct ctl *ctl, const char *controller, char path[PATH_MAX])
{
    char name[ANSWER_SIZE + 8];
    text_format(name, sizeof(name), "%s.bundle", controller);
    return system_sibling(path, ctl->config, name);
}

static int add_controllers(const struct ctl *ctl, const struct plan *plan)
{
    json_t *cluster;
    int code = ctl_get(ctl, "/api/v1/cluster", &cluster);
    for (int i = 1; i < plan->controller_count && code == CTL_OK; i++) {
        const struct plan_controller *controller = &plan->controllers[i];
        char path[PATH_MAX];
        struct ctl adding = *ctl;
        adding.out = bundle_of(ctl, controller->name, path);
        if (find_member(cluster, controller->name) == NULL)
            code = run_cluster(&adding, "add", controller->name, controller->address);
    }
    json_decref(cluster);
    return code;
}

static int send_bundles(const struct ctl *ctl, const struct plan *plan, const struct conf *conf,
                        bool *changes)
{
    for (int i = 1; i < plan->controller_count; i++) {
        char path[PATH_MAX];
        if (!exists(bundle_of(ctl, plan->controllers[i].name, path)))
            continue;
        if (!bundle_deliver(ctl, conf, &plan->controllers[i], path)) {
            out_error("not all controllers are set up; fix this, and repeat the command");
            return CTL_FAILED;
        }
        *changes |= !exists(path);
    }
    return CTL_OK;
}

/* ---------------------------------------------------------------- the command */

static void print_page_url(const struct conf_local *local)
{
    char host[256] = "localhost";
    if (local->http_count == 0)
        return;
    const char *address = local->http[0].address;
    if (strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0)
        gethostname(host, sizeof(host) - 1);
    else
        text_format(host, sizeof(host), strchr(address, ':') != NULL ? "[%s]" : "%s", address);
    if (local->page_url[0] != '\0')
        printf("  status page:       %s\n", local->page_url);
    else
        printf("  status page:       %s://%s:%u/\n",
               local->tls_cert_path[0] != '\0' ? "https" : "http", host, local->http[0].port);
}

static void print_next_steps(const struct ctl *ctl, const struct conf *conf)
{
    const Ephor__Policy *policy = conf_policy(conf);
    const struct conf_local *local = conf_local(conf);
    struct errbuf e;
    char path[PATH_MAX];
    json_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ASK_MS, &e);
    puts("\nEphor is set up. Next:");
    FOR_EACH_JSON (member, json_object_get(cluster, "members")) {
        const char *name = json_text(member, "name");
        if (!json_flag(member, "met") && exists(bundle_of(ctl, name, path)))
            printf("  copy %s (it contains private keys) to %s, run there\n    ephorctl setup "
                   "%s.bundle\n    and delete both copies\n",
                   path, name, name);
    }
    json_decref(cluster);
    if (plan_has_bundle(ctl))
        printf("  delete %s: it contains private keys\n", ctl->operands[0]);
    print_page_url(local);
    if (policy->n_vips > 0)
        printf(policy->services[policy->vips[0]->service]->observed
                   ? "  take it over:      ephorctl adopt %s\n"
               : policy->n_replications > 0 ? "  try a move:        ephorctl switchover %s\n"
                                            : "  test a failover:   ephorctl drill %s\n",
               policy->services[policy->vips[0]->service]->name);
    if (ctl->setup.only_monitors && policy->n_nodes > 0 &&
        policy->nodes[0]->transport == EPHOR__TRANSPORT__SSH)
        printf("  find more checks:  ephorctl node inspect %s\n", policy->nodes[0]->name);
    if (policy->n_receivers > 0)
        printf("  test a receiver:   ephorctl notify test %s\n", policy->receivers[0]->name);
    else if (policy->n_checks > 0 || policy->n_services > 0)
        printf("  get notifications: add receivers to %s (man ephor.conf)\n", ctl->config);
    puts("  more recipes:      recipes.md in Ephor's documentation");
}

/* Returns true if ephord runs, with the controllers and the tie-breaker of the plan. */
static bool is_started(const struct ctl *ctl, const struct plan *plan)
{
    struct errbuf e;
    json_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ASK_MS, &e);
    bool is_so = cluster != NULL && !needs_restart(ctl, plan) &&
                 (plan->gateway[0] == '\0' || ensure_has_tie_breaker(ctl, cluster, plan->gateway));
    for (int i = 1; i < plan->controller_count; i++)
        is_so &= find_member(cluster, plan->controllers[i].name) != NULL;
    json_decref(cluster);
    return is_so;
}

static int found_cluster(const struct ctl *ctl, const struct plan *plan)
{
    if (!has_own_address(ctl, plan))
        return CTL_FAILED;
    return run_cluster(ctl, "init", plan->controllers[0].name, plan->controllers[0].address);
}

/* A bundle does not name the tie-breaker, so a controller learns it only by joining. */
static bool verify_joined_tie_breaker(const struct ctl *ctl)
{
    struct errbuf e;
    json_t *cluster = ctl_ask(ctl, "/api/v1/cluster", ASK_MS, &e);
    const json_t *self = find_member(cluster, json_text(cluster, "controller"));
    const char *engine = json_text(json_object_get(cluster, "log"), "engine");
    bool is_good =
        strcmp(json_text(self, "kind"), "voter") != 0 ||
        (engine[0] != '\0' && strcmp(engine, "raft") != 0) ||
        tie_breaker_verify(ctl, json_text(cluster_find_tie_breaker(cluster), "gateway"),
                           "this controller has joined, but cannot go on alone: fix its "
                           "network, or run 'ephorctl cluster tie-breaker GATEWAY|none'");
    json_decref(cluster);
    return is_good;
}

static int start(const struct ctl *given, const struct plan *plan, const struct conf *conf,
                 bool is_new)
{
    struct ctl ctl = *given;
    bool has_joined;
    ctl.server.address = conf_local(conf)->ctl_socket;
    ctl.dir = conf_local(conf)->cluster_dir;
    bool changes = is_new || !is_started(&ctl, plan);
    int code = CTL_OK;
    if (!is_new && changes && !verify_gateway(&ctl, plan))
        return CTL_FAILED;
    if (!is_in_cluster(ctl.dir, &has_joined) && plan->controller_count > 0)
        code = found_cluster(&ctl, plan);
    if (code == CTL_OK)
        code = start_daemon(&ctl, conf, !has_joined, needs_restart(&ctl, plan));
    if (code == CTL_OK)
        code = add_controllers(&ctl, plan);
    if (code == CTL_OK && changes && plan->gateway[0] != '\0')
        code = run_cluster(&ctl, "tie-breaker", plan->gateway, NULL);
    if (code == CTL_OK && ctl.setup.sends_bundles)
        code = send_bundles(&ctl, plan, conf, &changes);
    if (code == CTL_OK)
        code = start_await_services(&ctl);
    if (code == CTL_OK && plan_has_bundle(&ctl) && !verify_joined_tie_breaker(&ctl))
        code = CTL_FAILED;
    if (code != CTL_OK)
        return code;
    print_next_steps(&ctl, conf);
    ensure_report(&ctl, changes);
    return CTL_OK;
}

static int set_up(const struct ctl *ctl, struct plan *plan)
{
    bool is_new = !exists(ctl->config);
    int code = plan_has_bundle(ctl) ? join(ctl) : configure(ctl, plan);
    if (code != CTL_OK)
        return code;
    if (ctl->is_dry_run) {
        for (int i = 0; i < plan->controller_count; i++)
            printf(i == 0 ? "Would create a cluster with this machine as %s\n"
                          : "Would add %s and write its bundle\n",
                   plan->controllers[i].name);
        puts("Would check the configuration and start ephord. Nothing was changed.");
        return CTL_OK;
    }
    struct conf *conf = load(ctl);
    code = conf == NULL ? CTL_FAILED : start(ctl, plan, conf, is_new);
    conf_free(conf);
    return code;
}

int run_setup(const struct ctl *given)
{
    char config[PATH_MAX] = CONFIG_PATH, here[PATH_MAX];
    struct ctl ctl = *given;
    if (!is_for_this_machine(given))
        return CTL_USAGE;
    if (plan_has_bundle(&ctl) && (!plan_needs_questions(&ctl) || ctl.setup.controllers.count > 0)) {
        out_error("a bundle already describes the cluster: remove --node and --controller");
        return CTL_USAGE;
    }
    if (plan_has_bundle(&ctl) && ctl.operand_count > 1) {
        out_error("name one bundle; to monitor URLs or hosts, add --monitor");
        return CTL_USAGE;
    }
    if (ctl.setup.sends_bundles && ctl.setup.controllers.count == 0 &&
        !plan_needs_questions(&ctl)) {
        out_error("--send-bundles needs a --controller NAME=ADDRESS for each controller");
        return CTL_USAGE;
    }
    /* ephord has to know its file by an absolute path. */
    if (ctl.config != NULL && ctl.config[0] != '/' && getcwd(here, sizeof(here)) != NULL)
        text_format(config, sizeof(config), "%s/%s", here, ctl.config);
    else if (ctl.config != NULL)
        text_copy(config, sizeof(config), ctl.config);
    ctl.config = config;
    setvbuf(stdout, NULL, _IOLBF, 0); /* in order with errors, also in a log */
    struct plan *plan = calloc(1, sizeof(*plan));
    int code = plan == NULL ? CTL_FAILED : set_up(&ctl, plan);
    free(plan);
    return code;
}
