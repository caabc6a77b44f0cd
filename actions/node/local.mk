# ephor-node. The simulator and the fuzz target use its logic without the rest.
noinst_LIBRARIES += libholder.a
libholder_a_SOURCES = \
	actions/node/holder.c actions/node/holder.h \
	actions/node/holder_answers.c actions/node/holder_answers.h \
	actions/node/holder_cutover.c actions/node/holder_cutover.h \
	actions/node/holder_hold.c actions/node/holder_hold.h \
	actions/node/holder_leader.c actions/node/holder_leader.h \
	actions/node/holder_leases.c actions/node/holder_leases.h \
	actions/node/holder_lifetimes.c actions/node/holder_lifetimes.h \
	actions/node/holder_packets.c actions/node/holder_packets.h \
	actions/node/holder_peers.c actions/node/holder_peers.h \
	actions/node/holder_ports.c actions/node/holder_ports.h \
	actions/node/holder_promises.c actions/node/holder_promises.h \
	actions/node/holder_repair.c actions/node/holder_repair.h \
	actions/node/holder_share.c actions/node/holder_share.h \
	actions/node/holder_await.h
libholder_a_CFLAGS = $(AM_CFLAGS) $(NETTLE_CFLAGS)

pkglibexec_PROGRAMS += ephor-node
ephor_node_SOURCES = actions/node/addresses.c actions/node/gate.c actions/node/guard.c \
	actions/node/guard_rules.c actions/node/main.c actions/node/memory.c actions/node/neighbours.c \
	actions/node/netlink.c actions/node/netlink.h actions/node/port.c actions/node/privileges.c \
	actions/node/nftables.c actions/node/nftables.h actions/node/port_guard.c \
	actions/node/guard.h actions/node/guard_nat.c actions/node/guard_renewal.c \
	actions/node/guard_sets.c actions/node/nft_sets.c actions/node/nft_sets.h actions/node/watch.c \
	actions/node/role_files.c actions/node/role_leases.c actions/node/role_ports.c actions/node/role_stop.c \
	actions/node/role_watchdog.c actions/node/roles.h actions/node/warden.c \
	actions/node/links.c actions/node/routes.c actions/node/cutover.c actions/node/stale_flows.c actions/node/system.h orchestrator/sys/now.c
ephor_node_CFLAGS = $(AM_CFLAGS) $(NFTNL_CFLAGS)
ephor_node_LDADD = libholder.a libbase.a $(NFTNL_LIBS) $(NETTLE_LIBS)

TESTS += tests/actor/test_kernel_guard.py tests/actor/test_node.py tests/actor/test_ports.py \
	tests/actor/test_neighbours.py
