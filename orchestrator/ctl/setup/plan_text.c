/* The configuration that ephorctl setup writes. It is the same on all controllers. */
#include "orchestrator/ctl/setup/plan.h"

#include "orchestrator/config/config.h"
#include "orchestrator/ctl/setup/node_edit.h"
#include "orchestrator/ctl/setup/postgres.h"

#include <string.h>

#define SCRIPT(verb) "[ \"" POSTGRES_SCRIPT "\", \"" verb "\" ]"

enum { PRIORITY_FIRST = 100, PRIORITY_STEP = 5 };

static void put_setting(struct buf *out, const char *name, const char *text)
{
    buf_format(out, " %s = ", name);
    buf_quote(out, text);
    buf_text(out, ";");
}

/* Commands run without a shell, unless they need one. */
static void put_command(struct buf *out, const char *command)
{
    if (strpbrk(command, "\"'\\|&;<>()$`*?[~#") != NULL || command[strcspn(command, "= ")] == '=') {
        buf_text(out, "[ \"sh\", \"-c\", ");
        buf_quote(out, command);
    } else {
        for (const char *before = "[ "; *(command += strspn(command, " \t")) != '\0';
             before = ", ") {
            buf_text(out, before);
            buf_quote_part(out, command, strcspn(command, " \t"));
            command += strcspn(command, " \t");
        }
    }
    buf_text(out, " ]");
}

/* Paths are only needed for a file in another place than the usual one. */
static void put_groups(const struct ctl *ctl, const struct usual_login *usual, struct buf *out)
{
    bool is_elsewhere = ctl->config != NULL && strcmp(ctl->config, CONFIG_PATH) != 0;
    bool has_socket = strcmp(ctl->server.address, SOCKET_PATH) != 0;
    bool has_user = strcmp(usual->user, "root") != 0;
    if (is_elsewhere || has_user) {
        buf_text(out, "ssh : {");
        if (has_user)
            put_setting(out, "user", usual->user);
        if (usual->uses_sudo)
            buf_text(out, " sudo = true;");
        if (is_elsewhere)
            buf_text(out, " key = \"ssh_key\"; known_hosts = \"known_hosts\";");
        buf_text(out, " };\n");
    }
    if (!is_elsewhere && !has_socket && ctl->state_dir == NULL)
        return;
    buf_text(out, "local : {");
    if (is_elsewhere)
        put_setting(out, "cluster_dir", "cluster");
    if (ctl->state_dir != NULL)
        put_setting(out, "state_dir", ctl->state_dir);
    if (has_socket)
        put_setting(out, "socket", ctl->server.address);
    buf_text(out, " };\n");
}

static void put_vip_and_mode(const struct plan *plan, struct buf *out)
{
    if (plan->vip[0] != '\0')
        buf_format(out, "    vips = [ \"%s\" ];\n", plan->service);
    if (plan->observes)
        buf_format(out, "    mode = \"observe\"; # Remove this when 'ephorctl adopt %s' says so.\n",
                   plan->service);
}

static void put_postgres(const struct plan *plan, struct buf *out)
{
    buf_format(out,
               "\n# If the primary fails, the standby with the newest data is promoted; see "
               "databases.md.\nservices : {\n  %s : {\n    members = (",
               plan->service);
    for (int i = 0; i < plan->node_count; i++)
        buf_format(out, "%s { node = \"%s\"; }", i == 0 ? "" : ",", plan->nodes[i].node);
    buf_text(out, " );\n    checks = [ \"postgres\" ];\n");
    put_vip_and_mode(plan, out);
    buf_format(out,
               "    promote : { command = %s; timeout = \"5m\"; };\n"
               "    demote = %s;\n"
               "    replication : {\n"
               "      position = %s;\n"
               "      rejoin = %s;\n"
               "      verify = %s;\n"
               "      maintain = %s;\n"
               "      interval = \"10s\";\n",
               SCRIPT("promote"), SCRIPT("demote"), SCRIPT("position"), SCRIPT("rejoin"),
               SCRIPT("verify"), SCRIPT("maintain"));
    if (plan->postgres.synchronous > 0)
        buf_format(out,
                   "      synchronous = %d; # as in synchronous_standby_names\n"
                   "      # A primary that was paused beyond its lease finds no standby to confirm "
                   "a commit.\n"
                   "      detach = %s;\n",
                   plan->postgres.synchronous, SCRIPT("detach"));
    else
        buf_text(out, "      max_lag = 1048576; # If more bytes would be lost, you decide.\n");
    buf_format(out,
               "    };\n"
               "    # A primary that is cut off closes its port and stops before another one "
               "is promoted.\n"
               "    fencing = \"lease\";\n"
               "    role_lease : { ports = [ %d ]; stop = %s;%s };\n",
               plan->postgres.port, SCRIPT("halt"),
               /* The grace only protects commits that do not wait for the detached standbys. */
               plan->postgres.synchronous > 0 ? " grace = \"300ms\";" : "");
    buf_text(out, "  };\n};\n");
}

static void put_service(const struct plan *plan, struct buf *out)
{
    buf_format(out,
               "\n# The member with the highest priority is preferred.%s\nservices : {\n  %s : {\n "
               "   members = (",
               plan->restart[0] != '\0' ? " One that fails is restarted; if that\n# does not help, "
                                          "the service moves to the next one."
                                        : "",
               plan->service);
    for (int i = 0; i < plan->node_count; i++)
        buf_format(out, "%s { node = \"%s\"; priority = %d; }", i == 0 ? "" : ",\n               ",
                   plan->nodes[i].node, PRIORITY_FIRST - PRIORITY_STEP * i);
    buf_format(out, " );\n    checks = [ \"%s\" ];\n", plan->check[0] == 'h' ? "http" : "tcp");
    put_vip_and_mode(plan, out);
    if (plan->restart[strspn(plan->restart, " \t")] != '\0') {
        buf_text(out, "    restart = ");
        put_command(out, plan->restart);
        buf_text(out, ";\n");
    }
    buf_text(out, "  };\n};\n");
}

static void put_head(const struct ctl *ctl, const char *name, const struct usual_login *usual,
                     struct buf *out)
{
    buf_format(out,
               "# Written by ephorctl setup. To change it, run: ephorctl config edit\n"
               "# All settings: man ephor.conf\nname = \"%s\";\n"
               "include = [ \"" CONF_PARTS_DIR "/*.conf\" ];\n",
               name);
    put_groups(ctl, usual, out);
}

void plan_write_head(const struct ctl *ctl, const char *name, struct buf *out)
{
    put_head(ctl, name, &(struct usual_login){.user = "root"}, out);
}

static void put_guarding(const struct plan *plan, struct buf *out)
{
    buf_text(out,
             "\n# Runs against each member; $ADDRESS$ is the address of its node.\nchecks : {\n");
    if (plan->postgres.is_wanted) {
        buf_format(out, "  postgres : { type = \"postgres\"; port = %d;", plan->postgres.port);
        if (plan->postgres.has_check_rule)
            put_setting(out, "database", "ephor_check");
    } else if (plan->check[0] == 'h') {
        buf_text(out, "  http : { type = \"http\";");
        put_setting(out, "url", plan->check);
        put_setting(out, "slow", "1s");
    } else {
        buf_format(out, "  tcp : { type = \"tcp\"; port = %s;", plan->check);
    }
    /* Each check of PostgreSQL starts a process there, and a failover waits for longer anyway. */
    put_setting(out, "interval", plan->postgres.is_wanted ? "3s" : "1s");
    put_setting(out, "timeout", plan->postgres.is_wanted ? "3s" : "2s");
    /* Two controllers confirm a failure at once. The one that is left has to repeat its check. */
    if (plan->controller_count == 2)
        put_setting(out, "retry", "150ms");
    buf_text(out, " };\n};\n");
    if (plan->vip[0] != '\0') {
        buf_format(
            out,
            "\n# The address for clients, on one node at a time. If all nodes run ephor-node, "
            "it stays\n"
            "# when Ephor fails; 'ephorctl status' names the failures that would interrupt "
            "it.\n"
            "vips : {\n  %s : { address = \"%s\"; interface = \"%s\";",
            plan->service, plan->vip, plan->interface);
        reach_write_settings(plan, out);
        buf_text(out, " };\n};\n");
    }
    if (plan->postgres.is_wanted)
        put_postgres(plan, out);
    else
        put_service(plan, out);
}

static const char monitoring[] =
    "\n# These run for every node, and only report. A node with transport = \"none\" is only "
    "pinged.\n"
    "templates : { checks : {\n"
    "  everywhere : { scope = \"node\"; apply = [ \"*\" ]; failover = false; interval = \"15s\"; "
    "};\n"
    "}; };\n"
    "checks : {\n"
    "  ping : { use = [ \"everywhere\" ]; type = \"icmp\"; interval = \"5s\"; };\n"
    "  # All file systems, systemd units, the clock, software RAID, memory and load.\n"
    "  host : { use = [ \"everywhere\" ]; type = \"host\"; timeout = \"10s\";\n"
    "    # exclude = [ \"/mnt/*\", \"fwupd-refresh.service\" ];\n"
    "    # items = ( { match = \"/srv\"; warning = \"90\"; critical = \"98\"; } );\n"
    "    # overrides = ( { select = [ \"db1\" ]; items = ( { match = \"memory\"; warning = \"96\"; "
    "} ); } );\n"
    "  };\n";

const char *plan_url_setting(const struct plan_url *url, char text[2 * ANSWER_SIZE])
{
    char *end = text;
    for (const char *c = url->url; *c != '\0'; c++)
        end = *c == '$' ? stpcpy(end, "$$") : mempcpy(end, c, 1);
    *end = '\0';
    return text;
}

static void put_monitoring(const struct plan *plan, struct buf *out)
{
    buf_text(out, plan->node_count > 0 ? monitoring : "\nchecks : {\n");
    if (plan->url_count > 0)
        buf_text(
            out,
            "  # Each of these runs by itself, follows redirects, and watches its certificate.\n");
    for (const struct plan_url *url = plan->urls; url < plan->urls + plan->url_count; url++) {
        char text[2 * ANSWER_SIZE];
        buf_format(out, "  %s : {", url->name);
        put_setting(out, "url", plan_url_setting(url, text));
        buf_text(out, " };\n");
    }
    buf_text(out, "};\n");
}

static void put_receiver(const struct plan *plan, struct buf *out)
{
    buf_text(out, "\n# Test it with: ephorctl notify test ops\n"
                  "receivers : {\n  ops : { type = \"email\"; to = [ ");
    buf_quote(out, plan->mail);
    buf_text(out, " ];");
    put_setting(out, "server", plan->mail_server);
    buf_text(out, " };\n};\n");
}

void plan_write(const struct ctl *ctl, const struct plan *plan, struct buf *out)
{
    const struct usual_login usual = {plan->node_count > 0 ? plan->nodes[0].user : "root", 22,
                                      plan->nodes[0].uses_sudo};
    put_head(ctl, plan->only_monitors ? "monitoring" : plan->service, &usual, out);
    buf_text(out, "defaults : { check : { raw_sockets = \"auto\"; }; }; "
                  "# Only plugins that ping can read traffic.\n");
    if (plan->node_count > 0) {
        buf_text(out,
                 "\n# Reached over SSH. Add one with: ephorctl node add NAME ADDRESS\nnodes : {\n");
        for (int i = 0; i < plan->node_count; i++)
            node_edit_write(out, &plan->nodes[i], &usual, "\n");
        buf_text(out, "};\n");
    }
    if (plan->only_monitors)
        put_monitoring(plan, out);
    else
        put_guarding(plan, out);
    if (plan->mail[0] != '\0')
        put_receiver(plan, out);
}
