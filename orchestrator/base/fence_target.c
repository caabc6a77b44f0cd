#include "orchestrator/base/fence_target.h"

#include "orchestrator/base/text.h"

#include <string.h>
#include <strings.h>

enum { VALUE_SIZE = 256 };

/* These agents control the one machine at their address, and ignore a plug. */
static const char single_machine_agents[] =
    "fence_alom fence_amt fence_amt_ws fence_drac fence_idrac fence_ilo fence_ilo2 fence_ilo3 "
    "fence_ilo3_ssh fence_ilo4 fence_ilo4_ssh fence_ilo5 fence_ilo5_ssh fence_ilo_mp fence_ilo_ssh "
    "fence_imm fence_ipmilan fence_ipmilanplus fence_rcd_serial fence_redfish fence_rsa fence_rsb";

static bool is_agent(const struct fence_target *target, const char *names)
{
    const char *slash = strrchr(target->agent, '/');
    const char *name = slash == NULL ? target->agent : slash + 1;
    return text_starts_with(name, "fence_") && text_has_word(names, name);
}

/* Returns the value, which ends with its line, or NULL. As in the agents, the last one counts. */
static const char *find_option(const struct fence_target *target, const char *name)
{
    const char *value = NULL;
    for (const char *at = target->options; *at != '\0'; at += strcspn(at, "\n")) {
        at += strspn(at, " \t\r\n");
        if (text_starts_with(at, name) && at[strlen(name)] == '=')
            value = at + strlen(name) + 1;
    }
    return value;
}

static bool is_on(const struct fence_target *target, const char *name)
{
    const char *value = find_option(target, name);
    return value != NULL && (strspn(value, "1yYtT") > 0 || strncasecmp(value, "on", 2) == 0);
}

/* Returns the end of the word. A backslash protects the next character. */
static const char *read_word(const char *at, const char *ends, char word[VALUE_SIZE])
{
    size_t size = 0;
    for (; strchr("\r\n", *at) == NULL && strchr(ends, *at) == NULL; at++) {
        at += *at == '\\' && strchr("\r\n", at[1]) == NULL;
        if (size < VALUE_SIZE - 1)
            word[size++] = *at;
    }
    word[size] = '\0';
    return at;
}

/* Reads the next entry of a map such as "n1:3;n2:4,5". Returns false at its end. */
static bool read_entry(const char **at, char node[VALUE_SIZE], char plug[VALUE_SIZE])
{
    const char *first = *at + strspn(*at, "; \t\"");
    *at = read_word(first, ":=; \t\"", node);
    *at = read_word(*at + (**at == ':' || **at == '='), "; \t\"", plug);
    return *at != first;
}

static int find_plug(const char *map, const char *node, char plug[VALUE_SIZE], struct errbuf *e)
{
    char name[VALUE_SIZE], value[VALUE_SIZE];
    plug[0] = '\0';
    for (const char *at = map; read_entry(&at, name, value);)
        if (strcasecmp(name, node) == 0)
            text_copy(plug, VALUE_SIZE, value);
    if (plug[0] == '\0')
        return err_set(e, ERR_INVALID, "its pcmk_host_map lacks this node: add \";%s:PLUG\"", node);
    for (const char *at = map; read_entry(&at, name, value);)
        if (strcasecmp(name, node) != 0 && strcmp(value, plug) == 0)
            return err_set(e, ERR_INVALID,
                           "its pcmk_host_map has the same plug for another node: correct that");
    return ERR_OK;
}

/* Returns the name of an option that already selects a machine, or NULL. For fence_pve, `nodename`
 * is the hypervisor. */
static const char *find_fixed(const struct fence_target *target, const char *argument)
{
    const char *const names[] = {argument,
                                 "plug",
                                 strcmp(argument, "plug") == 0 ? "port" : NULL,
                                 is_agent(target, "fence_pve") ? NULL : "nodename",
                                 is_agent(target, "fence_openstack") ? "uuid" : NULL,
                                 is_agent(target, "fence_scsi fence_mpath") ? "key" : NULL,
                                 is_agent(target, "fence_virt fence_xvm") ? "domain" : NULL};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (names[i] != NULL && find_option(target, names[i]) != NULL)
            return names[i];
    return NULL;
}

static int check_fixed(const struct fence_target *target, const char *option, struct errbuf *e)
{
    char value[VALUE_SIZE];
    read_word(find_option(target, option), "", value);
    if (!target->is_shared || strcmp(value, target->node) == 0)
        return ERR_OK;
    return err_set(e, ERR_INVALID,
                   "several nodes share its fixed \"%s=\": use \"pcmk_host_map=%s:PLUG;...\"",
                   option, target->node);
}

/* The plug may be the address of the device. fence_drac5 has plugs only in a chassis. */
static bool is_single_machine(const struct fence_target *target, const char *argument)
{
    if (is_agent(target, "fence_drac5"))
        return find_option(target, "pcmk_host_map") == NULL;
    bool is_addressed = text_has_word("ip ipaddr ipport target systems_uri", argument) ||
                        (is_on(target, "port_as_ip") && find_option(target, "ip") == NULL &&
                         find_option(target, "ipaddr") == NULL);
    return is_agent(target, single_machine_agents) && !is_addressed;
}

/* For fence_kdump and fence_scsi, `nodename` takes the place of the plug. */
static void write_lines(const struct fence_target *target, const char *argument, const char *plug,
                        struct buf *input)
{
    if (is_agent(target, "fence_kdump fence_scsi"))
        argument = "nodename";
    if (strcmp(argument, "nodename") != 0 && !is_agent(target, "fence_pve"))
        buf_format(input, "nodename=%s\n", target->node);
    if (strcmp(argument, "none") != 0)
        buf_format(input, "%s=%s\n", argument, plug);
}

int fence_target_write(const struct fence_target *target, struct buf *input, struct errbuf *e)
{
    char argument[VALUE_SIZE] = "plug", plug[VALUE_SIZE];
    const char *map = find_option(target, "pcmk_host_map");
    const char *chosen = find_option(target, "pcmk_host_argument");
    if (chosen != NULL && strcspn(chosen, " \t\r\n") > 0)
        read_word(chosen, " \t", argument);
    bool is_single = is_single_machine(target, argument);
    if (is_single && target->is_shared)
        return err_set(e, ERR_INVALID,
                       "several nodes share it, but it controls one machine: give each its own");
    const char *fixed = find_fixed(target, argument);
    if (fixed != NULL)
        return check_fixed(target, fixed, e);
    text_copy(plug, sizeof(plug), target->node);
    if (!is_single && map != NULL && find_plug(map, target->node, plug, e) != ERR_OK)
        return ERR_INVALID;
    if (!is_single && map == NULL &&
        (is_on(target, "missing_as_off") || is_on(target, "missing-as-off")))
        return err_set(e, ERR_INVALID,
                       "missing_as_off would hide a wrong plug: add \"pcmk_host_map=%s:PLUG\"",
                       target->node);
    if (input != NULL)
        write_lines(target, is_single ? "none" : argument, plug, input);
    return ERR_OK;
}
