# Samples, the unit, the demo lab.
noinst_PROGRAMS += etc/lab/listen_exec
etc_lab_listen_exec_SOURCES = etc/lab/listen_exec.c
etc_lab_listen_exec_LDADD =
EXTRA_DIST += quickstart etc/lab/ephor.conf.in etc/lab/lab.sh etc/lab/local.sh \
	etc/lab/nginx-ctl etc/lab/node-init etc/lab/reaper

systemdsystemunitdir = @systemdsystemunitdir@
nodist_systemdsystemunit_DATA = etc/systemd/ephor.service
sysusersdir = $(prefix)/lib/sysusers.d
sysusers_DATA = etc/systemd/ephor.conf
CLEANFILES += etc/systemd/ephor.service etc/systemd/ephor.conf
EXTRA_DIST += etc/systemd/ephor.service.in etc/systemd/ephor.sysusers.in
etc/systemd/ephor.service etc/systemd/ephor.conf: Makefile
etc/systemd/ephor.service: $(top_srcdir)/etc/systemd/ephor.service.in
	$(AM_V_GEN)$(MKDIR_P) etc/systemd && $(EPHOR_SUBSTITUTE) \
	  $(top_srcdir)/etc/systemd/ephor.service.in >$@.tmp && mv $@.tmp $@
etc/systemd/ephor.conf: $(top_srcdir)/etc/systemd/ephor.sysusers.in
	$(AM_V_GEN)$(MKDIR_P) etc/systemd && $(EPHOR_SUBSTITUTE) \
	  $(top_srcdir)/etc/systemd/ephor.sysusers.in >$@.tmp && mv $@.tmp $@
EPHOR_SUBSTITUTE = sed -e 's|[@]sbindir[@]|$(sbindir)|g' -e 's|[@]sysconfdir[@]|$(sysconfdir)|g' \
	-e 's|[@]localstatedir[@]|$(localstatedir)|g' -e 's|[@]datadir[@]|$(datadir)|g'

dist_systemdsystemunit_DATA = etc/systemd/ephor-commands.socket
nodist_systemdsystemunit_DATA += etc/systemd/ephor-commands.service
CLEANFILES += etc/systemd/ephor-commands.service
EXTRA_DIST += etc/systemd/ephor-commands.service.in
etc/systemd/ephor-commands.service: $(top_srcdir)/etc/systemd/ephor-commands.service.in Makefile
	$(AM_V_GEN)$(MKDIR_P) etc/systemd && sed 's|[@]bindir[@]|$(bindir)|' \
	  $(top_srcdir)/etc/systemd/ephor-commands.service.in >$@.tmp && mv $@.tmp $@

# The packages ephor and ephor-node can be installed alone or together, so each has a copy under a name of its own.
HANDOVERS = etc/systemd/ephor-handover etc/systemd/ephor-node-handover
HANDOVER_UNITS = etc/systemd/ephor-handover.service etc/systemd/ephor-node-handover.service
nodist_pkglibexec_SCRIPTS = $(HANDOVERS)
nodist_systemdsystemunit_DATA += $(HANDOVER_UNITS)
sessionscopedir = $(systemdsystemunitdir)/session-.scope.d
nodist_sessionscope_DATA = etc/systemd/ephor-handover.conf etc/systemd/ephor-node-handover.conf
CLEANFILES += $(HANDOVERS) $(HANDOVER_UNITS) $(nodist_sessionscope_DATA)
EXTRA_DIST += etc/systemd/handover.sh etc/systemd/handover.service.in etc/systemd/handover-session.conf.in
HANDOVER_SUBSTITUTE = $(MKDIR_P) etc/systemd && name=$(@F) && \
	sed -e "s|[@]name[@]|$${name%.*}|" -e 's|[@]pkglibexecdir[@]|$(pkglibexecdir)|'
$(HANDOVERS): $(top_srcdir)/etc/systemd/handover.sh
	$(AM_V_GEN)$(MKDIR_P) etc/systemd && cp -f $(top_srcdir)/etc/systemd/handover.sh $@
$(HANDOVER_UNITS): $(top_srcdir)/etc/systemd/handover.service.in Makefile
	$(AM_V_GEN)$(HANDOVER_SUBSTITUTE) $(top_srcdir)/etc/systemd/handover.service.in >$@.tmp && mv $@.tmp $@
$(nodist_sessionscope_DATA): $(top_srcdir)/etc/systemd/handover-session.conf.in
	$(AM_V_GEN)$(HANDOVER_SUBSTITUTE) $(top_srcdir)/etc/systemd/handover-session.conf.in >$@.tmp && mv $@.tmp $@

install-exec-hook:
	$(MKDIR_P) '$(DESTDIR)$(sysconfdir)/ephor/conf.d'

# Programs that update a cloud or a router when an address moves; see doc/providers.md.
providersdir = $(prefix)/lib/ephor/providers
dist_providers_SCRIPTS = etc/providers/aws etc/providers/hetzner etc/providers/openstack \
	etc/providers/rfc2136 etc/providers/route
dist_providers_DATA = etc/providers/ephor_provider.py
TESTS += tests/actor/test_route.py

# The commands of replicated services, for the nodes; doc/databases.md.
databasesdir = $(prefix)/lib/ephor/databases
dist_databases_SCRIPTS = etc/databases/mysql etc/databases/postgres etc/databases/redis

# What Prometheus, Alertmanager and Grafana take over; doc/grafana.md.
prometheusdir = $(datadir)/ephor/prometheus
dist_prometheus_DATA = etc/prometheus/alertmanager.yml etc/prometheus/ephor.recording.yml \
	etc/prometheus/ephor.rules.yml
nodist_prometheus_DATA = etc/prometheus/prometheus.yml
grafanadir = $(datadir)/ephor/grafana
dist_grafana_DATA = etc/grafana/dashboards/ephor-checks.json etc/grafana/dashboards/ephor-controllers.json \
	etc/grafana/dashboards/ephor-node.json etc/grafana/dashboards/ephor-overview.json \
	etc/grafana/dashboards/ephor-service.json
provisioningdir = $(datadir)/ephor/provisioning
dist_provisioning_DATA = etc/grafana/provisioning/ephor-prometheus.yaml
nodist_provisioning_DATA = etc/grafana/provisioning/ephor-dashboards.yaml
CLEANFILES += $(nodist_prometheus_DATA) $(nodist_provisioning_DATA)
EXTRA_DIST += etc/prometheus/prometheus.yml.in etc/grafana/provisioning/ephor-dashboards.yaml.in \
	etc/grafana/make_dashboards.py etc/grafana/panels.py
$(nodist_prometheus_DATA) $(nodist_provisioning_DATA): Makefile
etc/prometheus/prometheus.yml: $(top_srcdir)/etc/prometheus/prometheus.yml.in
	$(AM_V_GEN)$(MKDIR_P) etc/prometheus && $(EPHOR_SUBSTITUTE) \
	  $(top_srcdir)/etc/prometheus/prometheus.yml.in >$@.tmp && mv $@.tmp $@
etc/grafana/provisioning/ephor-dashboards.yaml: $(top_srcdir)/etc/grafana/provisioning/ephor-dashboards.yaml.in
	$(AM_V_GEN)$(MKDIR_P) etc/grafana/provisioning && $(EPHOR_SUBSTITUTE) \
	  $(top_srcdir)/etc/grafana/provisioning/ephor-dashboards.yaml.in >$@.tmp && mv $@.tmp $@

# A role in the place where Ansible looks for it; its README.md describes it.
roledir = $(datadir)/ansible/roles/ephor
dist_role_DATA = etc/ansible/ephor/README.md
roledefaultsdir = $(roledir)/defaults
dist_roledefaults_DATA = etc/ansible/ephor/defaults/main.yml
roletasksdir = $(roledir)/tasks
dist_roletasks_DATA = etc/ansible/ephor/tasks/activate.yml etc/ansible/ephor/tasks/await.yml \
	etc/ansible/ephor/tasks/configure.yml etc/ansible/ephor/tasks/install.yml \
	etc/ansible/ephor/tasks/join.yml etc/ansible/ephor/tasks/main.yml

# Checks that need no code; doc/check-templates.md.
checktemplatesdir = $(datadir)/ephor
dist_checktemplates_DATA = etc/check-templates.conf
TESTS += tests/docs/test_check_templates.py
.PHONY: check-templates
check-templates: ephorctl
	$(srcdir)/tests/docs/test_check_templates.py $${SERVERS:-nats rabbitmq opensearch}

samplesdir = $(datadir)/ephor/examples
dist_samples_DATA = etc/samples/ephor.conf etc/samples/three-controllers.conf \
	etc/samples/fifty-nodes.conf etc/samples/examples.conf \
	etc/bgp/bird.conf etc/bgp/frr.conf
