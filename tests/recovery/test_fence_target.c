/* What a fence agent receives about the node n2, and when its device is refused. */
#include "orchestrator/base/fence_target.h"
#include "tests/harness/harness.h"

#include <string.h>

#define NAME "nodename=n2\n"

static const struct {
    const char *agent, *options;
    bool is_shared;
    const char *lines, *refusal;
} cases[] = {
    {"/usr/sbin/fence_sbd", "devices=/dev/sdx\n", true, NAME "plug=n2\n", NULL},
    {"fence_apc", "pcmk_host_map=n1:1;n22:5;n2:3,4\n", true, NAME "plug=3,4\n", NULL},
    {"fence_apc", " pcmk_host_map=\"n1=1; N2=my\\ vm\"\r\n", true, NAME "plug=my vm\n", NULL},
    {"fence_apc", "pcmk_host_map=n1:1;n22:2;:;n2\\", true, NULL, "lacks this node"},
    {"fence_apc", "pcmk_host_map=n1:1;n2:1\n", true, NULL, "same plug"},
    {"fence_apc", "plug=3\n", false, "", NULL},
    {"fence_apc", "plug=3\n", true, NULL, "fixed \"plug=\""},
    {"fence_apc", "password=x\r\nport=n1\r\n", true, NULL, "fixed \"port=\""},
    {"fence_apc", "plug=n2\r\n", true, "", NULL},
    {"fence_apc", "plug=n2\nplug=n1\n", true, NULL, "fixed"},
    {"fence_apc", "ipport=22\n#plug=1\nplug_separator=+\n", true, NAME "plug=n2\n", NULL},
    {"fence_xvm", "pcmk_host_argument=port\n", true, NAME "port=n2\n", NULL},
    {"own", "pcmk_host_argument=none\nport=443\n", true, NAME, NULL},
    {"/usr/sbin/fence_ipmilan", "ip=bmc\n", false, NAME, NULL},
    {"/usr/sbin/fence_ipmilan", "ip=bmc\n", true, NULL, "one machine"},
    {"fence_ipmilan", "ip=bmc\nplug=n2\n", true, NULL, "one machine"},
    {"fence_ipmilan", "ip=bmc\npcmk_host_map=n1:1;n2:2\n", true, NULL, "one machine"},
    {"fence_ipmilan", "ip=bmc\nport_as_ip=1\n", false, NAME, NULL},
    {"fence_ipmilan", "port_as_ip=1\npcmk_host_map=n2:fd00::2\n", true, NAME "plug=fd00::2\n",
     NULL},
    {"fence_ilo_moonshot", "", true, NAME "plug=n2\n", NULL},
    {"fence_pve", "nodename=host\n", true, "plug=n2\n", NULL},
    {"fence_kdump", "pcmk_host_map=n2:10.0.0.2\n", true, "nodename=10.0.0.2\n", NULL},
    {"fence_kdump", "nodename=n1\n", true, NULL, "fixed \"nodename=\""},
    {"fence_mpath", "key=1\n", true, NULL, "fixed \"key=\""},
    {"fence_virsh", "missing_as_off=true\n", false, NULL, "missing_as_off"},
    {"fence_virsh", "missing_as_off=off\n", false, NAME "plug=n2\n", NULL},
    {"fence_virsh", "missing_as_off=1\npcmk_host_map=n2:vm\n", true, NAME "plug=vm\n", NULL},
};

TEST(an_agent_acts_only_on_the_node_that_is_meant, .rows = COUNT_OF(cases))
{
    const struct fence_target target = {cases[_i].agent, cases[_i].options, "n2",
                                        cases[_i].is_shared};
    struct buf input;
    struct errbuf e;
    buf_init(&input, 1024);
    ck_assert_int_eq(fence_target_write(&target, &input, &e),
                     cases[_i].lines != NULL ? ERR_OK : ERR_INVALID);
    if (cases[_i].lines != NULL)
        ck_assert_str_eq(buf_string(&input), cases[_i].lines);
    else
        ck_assert_msg(strstr(e.text, cases[_i].refusal) != NULL, "%s", e.text);
    buf_close(&input);
}
