/* The installation as a user would write it, and what the product's parser makes of that. Services
 * are s1 to s8, nodes n1 to n5, and the addresses of s2 are s2a and s2b. */
#include "tests/generated/plan/plan.h"

#include "orchestrator/base/contract.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/config.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { TEXT_MAX = 1 << 16 };

static const char *const site_names[] = {"east", "west", "third"};

/* ---------------------------------------------------------------- machines */

static void write_node_settings(const struct gen_installation *in, int32_t n, struct buf *text)
{
    if (gen_has_fence(in, n))
        buf_text(text, " fence = [ \"power\" ];");
    if (gen_uses(in, FEATURE_SITES))
        buf_format(text, " site = \"%s\";", site_names[gen_site_of(n)]);
    if (gen_uses(in, FEATURE_PING))
        buf_text(text, " checks = [ \"ping\" ];");
}

static void write_nodes(const struct gen_installation *in, struct buf *text)
{
    buf_text(text, "nodes : {\n");
    for (int32_t n = 0; n < in->nodes && !gen_is_discovered(in, n); n++) {
        buf_format(text, "    n%d : { address = \"10.1.0.%d\";", n + 1, n + 1);
        write_node_settings(in, n, text);
        buf_text(text, " };\n");
    }
    buf_text(text, "};\n");
    if (gen_uses(in, FEATURE_FENCES))
        buf_format(text, "fences : { power : { agent = \"fence_test\";%s }; };\n",
                   gen_uses(in, FEATURE_REBOOTS) ? " action = \"reboot\";" : "");
    if (!gen_uses(in, FEATURE_DISCOVERY))
        return;
    buf_text(text, "discover : { fleet : { type = \"file\"; path = \"/etc/fleet.json\"; "
                   "networks = [ \"10.1.0.0/24\" ];\n    node : { transport = \"ssh\";");
    write_node_settings(in, in->nodes - 1, text);
    buf_text(text, " }; }; };\n");
}

static void write_sites(const struct gen_installation *in, struct buf *text)
{
    buf_text(text, "sites : {");
    for (int32_t site = 0; site < 3; site++) {
        int count = 0;
        for (int32_t c = 0; c < in->controllers; c++) {
            if (gen_site_of(gen_machine_of(in, c)) != site)
                continue;
            if (count++ == 0)
                buf_format(text, " %s : { controllers = [ \"c%d\"", site_names[site], c + 1);
            else
                buf_format(text, ", \"c%d\"", c + 1);
        }
        if (count > 0)
            buf_text(text, " ]; };");
        else if (site < 2)
            buf_format(text, " %s : { };", site_names[site]);
    }
    buf_text(text, " };\n");
}

/* ---------------------------------------------------------------- checks and addresses */

static void write_checks(const struct gen_installation *in, struct buf *text)
{
    buf_text(text, "checks : {\n");
    if (gen_uses(in, FEATURE_PING))
        buf_text(text, "    ping : { type = \"icmp\"; scope = \"node\"; };\n");
    FOR_EACH_BIT (s, gen_services(in)) {
        const struct gen_service *service = &in->services[s];
        int32_t http_ms =
            service->interval_ms > 10000 ? service->interval_ms / 4 : service->interval_ms;
        if (!gen_is(service, TRAIT_MONITOR_ONLY))
            buf_format(text,
                       "    s%dhttp : { type = \"http\"; url = \"http://$ADDRESS$:800%d/\"; "
                       "interval = \"%dms\"; };\n",
                       s + 1, s + 1, http_ms);
        if (gen_is(service, TRAIT_AGENT))
            buf_format(text, "    s%dagent : { type = \"agent\"; interval = \"%dms\"; };\n", s + 1,
                       service->interval_ms);
    }
    buf_text(text, "};\n");
}

/* The number of an address does not change when a service is added or removed. */
static void write_addresses(const struct gen_installation *in, struct buf *text)
{
    int32_t number = 0;
    buf_text(text, "vips : {\n");
    for (int32_t s = 0; s < GEN_SERVICES; s++) {
        const struct gen_service *service = &in->services[s];
        for (int32_t i = 0; i < gen_address_count(service) && service->is_there; i++) {
            buf_format(
                text, "    s%d%c : { address = \"10.0.0.%d\"; interface = \"eth0\"; watch = false;",
                s + 1, 'a' + i, number + i + 1);
            if (gen_is(service, TRAIT_KEEP))
                buf_text(text, " lease = \"keep\";");
            if (gen_is(service, TRAIT_SITE_ADDRESSES))
                buf_format(text, " site = \"%s\";", site_names[i % 2]);
            buf_text(text, " };\n");
        }
        number += gen_address_count(service);
    }
    buf_text(text, "};\n");
}

/* ---------------------------------------------------------------- services */

static void write_members(const struct gen_installation *in, int32_t s, struct buf *text)
{
    const char *comma = "";
    buf_text(text, "        members = (");
    FOR_EACH_BIT (n, in->services[s].members) {
        if (gen_is_discovered(in, n))
            buf_format(text, "%s { select = [ \"source=fleet\" ];", comma);
        else
            buf_format(text, "%s { node = \"n%d\";", comma, n + 1);
        if (in->services[s].preferred != GEN_NONE)
            buf_format(text, " priority = %d;", gen_priority(in, s, n));
        buf_text(text, " }");
        comma = ",";
    }
    buf_text(text, " );\n");
}

static void write_command(const struct gen_service *service, const char *verb, struct buf *text)
{
    buf_format(
        text,
        "        %s = { command = [ \"/bin/app\", \"%s\", \"dir=%d\" ]; timeout = \"%ds\"; };\n",
        verb, verb, service->definition, GEN_TIMEOUT_MS / 1000);
}

static void write_commands(const struct gen_service *service, struct buf *text)
{
    if (gen_is(service, TRAIT_AGENT)) {
        buf_format(
            text,
            "        agent = { command = [ \"ocf:test:app\", \"dir=%d\" ]; timeout = \"%ds\"; };\n",
            service->definition, GEN_TIMEOUT_MS / 1000);
        if (!gen_is(service, TRAIT_ACTIVE_ONLY))
            buf_text(text, gen_is(service, TRAIT_ROLES) ? "        promotable = true;\n"
                                                        : "        run = \"everywhere\";\n");
        return;
    }
    if (gen_is(service, TRAIT_ACTIVE_ONLY))
        buf_text(text, "        run = \"active\";\n");
    if (gen_is_exclusive(service)) {
        write_command(service, gen_is(service, TRAIT_ROLES) ? "promote" : "start", text);
        write_command(service, gen_is(service, TRAIT_ROLES) ? "demote" : "stop", text);
    }
    if (gen_is(service, TRAIT_RESTART))
        write_command(service, "restart", text);
}

static void write_replication(const struct gen_service *service, int32_t s, struct buf *text)
{
    buf_format(text,
               "        replication : { position = [ \"/bin/app\", \"position\", \"s%d\" ]; "
               "rejoin = [ \"/bin/app\", \"rejoin\" ];",
               s + 1);
    if (gen_is(service, TRAIT_SYNCHRONOUS))
        buf_text(text, " synchronous = 1;");
    if (gen_is(service, TRAIT_LAG))
        buf_format(text, " max_lag = %d;", GEN_MAX_LAG);
    if (gen_is(service, TRAIT_DETACH))
        buf_text(text, " detach = [ \"/bin/app\", \"detach\" ];");
    buf_text(text, " };\n");
}

static void write_names(const char *setting, uint32_t services, struct buf *text)
{
    const char *comma = "";
    if (services == 0)
        return;
    buf_format(text, " %s = [", setting);
    FOR_EACH_BIT (s, services) {
        buf_format(text, "%s \"s%d\"", comma, s + 1);
        comma = ",";
    }
    buf_text(text, " ];");
}

static void write_settings(const struct gen_service *service, int32_t s, struct buf *text)
{
    static const char *const settings[TRAIT_NONE] = {
        [TRAIT_SPREAD] = " active = \"all\";",
        [TRAIT_VIPS_FIRST] = " vips_first = true;",
        [TRAIT_FENCING_REQUIRED] = " fencing = \"required\";",
        [TRAIT_OBSERVED] = " mode = \"observe\";",
        [TRAIT_HOOKS] = " before_move = [ \"/bin/hook\" ]; after_move = [ \"/bin/hook\" ];"};
    FOR_EACH_BIT (trait, service->traits)
        buf_text(text, settings[trait] != NULL ? settings[trait] : "");
    if (gen_is(service, TRAIT_FAILBACK))
        buf_format(text, " failback = \"auto\"; failback_after = \"%dms\";", GEN_FAILBACK_MS);
    if (gen_is(service, TRAIT_BUDGETS))
        buf_format(text, " restart_budget = %d; moves_max = %d;", GEN_RESTARTS_MAX, GEN_MOVES_MAX);
    if (gen_is(service, TRAIT_ROLE_LEASE))
        buf_format(text,
                   " fencing = \"lease\"; role_lease : { ports = [ 800%d ]; grace = \"%dms\"; };",
                   s + 1, GEN_GRACE_MS);
    if (service->together != GEN_NONE)
        buf_format(text, " together = \"s%d\";", service->together + 1);
    write_names("requires", service->required, text);
    write_names("after", service->after, text);
    write_names("apart", service->apart, text);
}

static void write_service(const struct gen_installation *in, int32_t s, struct buf *text)
{
    const struct gen_service *service = &in->services[s];
    buf_format(text, "    s%d : {\n", s + 1);
    write_members(in, s, text);
    write_commands(service, text);
    if (gen_is(service, TRAIT_REPLICATED))
        write_replication(service, s, text);
    buf_text(text, "        checks = [");
    if (!gen_is(service, TRAIT_MONITOR_ONLY))
        buf_format(text, " \"s%dhttp\"%s", s + 1, gen_is(service, TRAIT_AGENT) ? "," : "");
    if (gen_is(service, TRAIT_AGENT))
        buf_format(text, " \"s%dagent\"", s + 1);
    buf_text(text, " ];");
    if (gen_is(service, TRAIT_TWO_ADDRESSES))
        buf_format(text, " vips = [ \"s%da\", \"s%db\" ];", s + 1, s + 1);
    else if (gen_is(service, TRAIT_ADDRESS))
        buf_format(text, " vips = [ \"s%da\" ];", s + 1);
    write_settings(service, s, text);
    buf_text(text, "\n    };\n");
}

void gen_config_write(const struct gen_installation *in, struct buf *text)
{
    buf_text(text, "name = \"generated\";\n");
    write_nodes(in, text);
    if (gen_uses(in, FEATURE_SITES))
        write_sites(in, text);
    write_checks(in, text);
    write_addresses(in, text);
    buf_text(text, "services : {\n");
    FOR_EACH_BIT (s, gen_services(in))
        write_service(in, s, text);
    buf_text(text, "};\n");
}

/* ---------------------------------------------------------------- the parser */

struct conf *gen_config_parse(const struct gen_installation *in, char errors[GEN_ERRORS_SIZE])
{
    static FILE *file; /* Making one for each text would take longer than parsing it. */
    struct conf *conf = NULL;
    struct conf_report report;
    struct buf text;
    char path[32];
    file = file != NULL ? file : tmpfile();
    buf_init(&text, TEXT_MAX);
    gen_config_write(in, &text);
    size_t size = strlen(buf_string(&text));
    bool is_written = file != NULL &&
                      pwrite(fileno(file), buf_string(&text), size, 0) == (ssize_t)size &&
                      ftruncate(fileno(file), (off_t)size) == 0;
    POST(is_written && !text.failed);
    text_format(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
    conf_report_init(&report);
    conf_load_flags(path, CONF_ELSEWHERE, &conf, &report);
    text_copy(errors, GEN_ERRORS_SIZE, buf_string(&report.errors));
    conf_report_close(&report);
    buf_close(&text);
    return conf;
}
