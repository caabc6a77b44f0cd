# Floor 0: words every file uses.
noinst_LIBRARIES += libbase.a
libbase_a_SOURCES = \
	orchestrator/base/arena.c orchestrator/base/arena.h \
	orchestrator/base/availability.c orchestrator/base/availability.h \
	orchestrator/base/buf.c orchestrator/base/buf.h \
	orchestrator/base/charset.c orchestrator/base/charset.h \
	orchestrator/base/contract.c orchestrator/base/contract.h \
	orchestrator/base/dns_name.c orchestrator/base/dns_name.h \
	orchestrator/base/err.c orchestrator/base/err.h \
	orchestrator/base/escapes.c orchestrator/base/escapes.h \
	orchestrator/base/durable_file.c orchestrator/base/durable_file.h \
	orchestrator/base/file.c orchestrator/base/file.h \
	orchestrator/base/followers.c orchestrator/base/followers.h \
	orchestrator/base/foreign_json.c orchestrator/base/foreign_json.h \
	orchestrator/base/ssh_hop.h \
	orchestrator/base/grid.c orchestrator/base/grid.h \
	orchestrator/base/jsonw.c orchestrator/base/jsonw.h \
	orchestrator/base/ip_network.c orchestrator/base/ip_network.h \
	orchestrator/base/fence_target.c orchestrator/base/fence_target.h \
	orchestrator/base/lease_name.c orchestrator/base/lease_name.h \
	orchestrator/base/log.c orchestrator/base/log.h \
	orchestrator/base/mask.c orchestrator/base/mask.h orchestrator/base/mask_files.c \
	orchestrator/base/network_plugins.c orchestrator/base/network_plugins.h \
	orchestrator/base/ocf.c orchestrator/base/ocf.h \
	orchestrator/base/secret_file.c orchestrator/base/secret_file.h \
	orchestrator/base/selector.c orchestrator/base/selector.h \
	orchestrator/base/shorten.c orchestrator/base/shorten.h \
	orchestrator/base/sorted.h \
	orchestrator/base/snappy.c orchestrator/base/snappy.h \
	orchestrator/base/name.c orchestrator/base/name.h \
	orchestrator/base/zone.c orchestrator/base/zone.h \
	orchestrator/base/moment.c orchestrator/base/moment.h \
	orchestrator/base/url.c orchestrator/base/url.h \
	orchestrator/base/text.c orchestrator/base/text.h \
	orchestrator/base/text_map.c orchestrator/base/text_map.h \
	orchestrator/base/translate.c orchestrator/base/translate.h
