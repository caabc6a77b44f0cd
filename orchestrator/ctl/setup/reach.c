#include "orchestrator/ctl/setup/reach.h"

#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/format.h"
#include "orchestrator/ctl/setup/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define PROBE_PORT "61000"
#define UNUSED_ADDRESS "Unused address for its clients, which moves between the nodes"

static const struct {
    const char *word, *meaning, *question;
    const char *interface; /* With "", the nodes are asked. */
    const char *step;
} ways[REACHES] = {
    [REACH_LAN] = {"lan", "an address in the network of the nodes; most clouds do not allow this",
                   UNUSED_ADDRESS, "", NULL},
    [REACH_BGP] = {"bgp", "an address that BIRD or FRR on the nodes announces to routers",
                   UNUSED_ADDRESS, "lo",
                   "run BIRD or FRR on each node, with bird.conf or frr.conf of Ephor's examples"},
    [REACH_BALANCER] =
        {"balancer", "a load balancer that probes the nodes, as in Azure, Google Cloud or AWS",
         "Address of the load balancer", "none",
         "add all nodes to the load balancer, and let it probe TCP port " PROBE_PORT},
    [REACH_PROVIDER] = {"provider", "an address that the API of a cloud moves", UNUSED_ADDRESS, "",
                        "add a provider with its credentials to the VIP (man ephor-providers)"},
    [REACH_DNS] = {"dns", "a DNS name that points at the active node", "DNS name for its clients",
                   "none",
                   "add the provider rfc2136 with its key to the VIP (man ephor-providers)"},
};

const char *reach_explain(void)
{
    puts("How do clients reach the service?");
    for (int i = 0; i < REACHES; i++)
        printf("  %-9s %s\n", ways[i].word, ways[i].meaning);
    return "Clients use";
}

bool reach_set(struct plan *plan, const char *text)
{
    for (int i = 0; i < REACHES; i++) {
        if (strcasecmp(text, ways[i].word) != 0)
            continue;
        plan->reach = (enum reach)i;
        return text_copy(plan->interface, sizeof(plan->interface), ways[i].interface);
    }
    out_error("'%s' is not lan, bgp, balancer, provider or dns", text);
    return false;
}

const char *reach_address_question(const struct plan *plan)
{
    return ways[plan->reach].question;
}

bool reach_read_address(const struct plan *plan, const char *text, char address[ADDRESS_SIZE])
{
    bool is_ip = conf_format_address(text, address);
    if (is_ip ? plan->reach != REACH_DNS
              : reach_guards_ports(plan) && conf_format_vip(text, address))
        return true;
    if (strcmp(text, "none") == 0)
        out_error("'%s' needs the address that clients use (--vip)", ways[plan->reach].word);
    else if (plan->reach == REACH_DNS)
        out_error("'%s' is not a DNS name of at most %d bytes", text, ADDRESS_SIZE - 1);
    else
        out_error("'%s' is not an IP address", text);
    return false;
}

bool reach_guards_ports(const struct plan *plan)
{
    return plan->reach == REACH_BALANCER || plan->reach == REACH_DNS;
}

static long checked_port(const char *check)
{
    const char *host_end = strstr(check, "://$ADDRESS$");
    if (host_end == NULL)
        return strtol(check, NULL, 10);
    host_end += strlen("://$ADDRESS$");
    if (*host_end == ':')
        return strtol(host_end + 1, NULL, 10);
    return text_starts_with(check, "https") ? 443 : 80;
}

/* Adds the words of the text that are IP addresses, each only once. */
static void add_addresses(struct buf *list, const char *text)
{
    char words[ANSWER_SIZE], quoted[ANSWER_SIZE], *save = NULL;
    text_copy(words, sizeof(words), text);
    for (const char *word = strtok_r(words, " \n", &save); word != NULL;
         word = strtok_r(NULL, " \n", &save)) {
        text_format(quoted, sizeof(quoted), "\"%s\"", word);
        if (conf_format_is_ip(word) && strstr(buf_string(list), quoted) == NULL)
            buf_format(list, "%s%s", list->size == 0 ? "" : ", ", quoted);
    }
}

void reach_write_settings(const struct plan *plan, struct buf *out)
{
    struct buf exempt;
    char host[ANSWER_SIZE];
    uint16_t port;
    if (!reach_guards_ports(plan))
        return;
    buf_init(&exempt, 4 * ANSWER_SIZE);
    for (int i = 0; i < plan->node_count; i++) {
        add_addresses(&exempt, plan->nodes[i].output);
        add_addresses(&exempt, plan->nodes[i].host);
    }
    for (int i = 0; i < plan->controller_count; i++)
        if (text_split_port(plan->controllers[i].address, host, sizeof(host), &port))
            add_addresses(&exempt, host);
    buf_format(out,
               "\n    # Only the active node accepts clients. All controllers and members have to "
               "be exempt.\n"
               "    ports : {%s guarded = [ %ld ]; exempt = [ %s ]; };\n ",
               plan->reach == REACH_BALANCER ? " probe = " PROBE_PORT ";" : "",
               plan->postgres.is_wanted ? plan->postgres.port : checked_port(plan->check),
               buf_string(&exempt));
    buf_close(&exempt);
}

void reach_print_steps(const struct plan *plan)
{
    if (ways[plan->reach].step != NULL)
        printf("\nClients cannot reach %s until you\n  %s.\n\n", plan->vip, ways[plan->reach].step);
}
