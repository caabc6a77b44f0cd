# Floor 5: the command line. It talks to the API and to nothing else.

# Nagios' configuration as Ephor's: text in, text out, for ephorctl and for tests.
IMPORT_NAGIOS = \
	orchestrator/ctl/nagios/import.h \
	orchestrator/ctl/nagios/assign.c \
	orchestrator/ctl/nagios/check.c \
	orchestrator/ctl/nagios/command.c \
	orchestrator/ctl/nagios/contacts.c \
	orchestrator/ctl/nagios/dependencies.c \
	orchestrator/ctl/nagios/inherit.c \
	orchestrator/ctl/nagios/match.c \
	orchestrator/ctl/nagios/notes.c \
	orchestrator/ctl/nagios/parents.c \
	orchestrator/ctl/nagios/period.c \
	orchestrator/ctl/nagios/read.c \
	orchestrator/ctl/nagios/recipients.c \
	orchestrator/ctl/nagios/select.c \
	orchestrator/ctl/nagios/write.c
IMPORT_ICINGA = \
	orchestrator/ctl/nagios/icinga.h \
	orchestrator/ctl/nagios/icinga_command.c \
	orchestrator/ctl/nagios/icinga_objects.c \
	orchestrator/ctl/nagios/icinga_read.c

# The search of the failure analysis: a state in, findings out, for ephorctl and for tests.
noinst_LIBRARIES += libfailures.a
libfailures_a_SOURCES = \
	orchestrator/ctl/failures/analysis.c orchestrator/ctl/failures/analysis.h \
	orchestrator/ctl/failures/coupling.c orchestrator/ctl/failures/coupling.h \
	orchestrator/ctl/failures/findings.c orchestrator/ctl/failures/findings.h \
	orchestrator/ctl/failures/slice.c orchestrator/ctl/failures/slice.h \
	orchestrator/ctl/failures/slice_key.c \
	orchestrator/ctl/failures/start_state.c orchestrator/ctl/failures/start_state.h
libfailures_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(XXHASH_CFLAGS)

bin_PROGRAMS += ephorctl
ephorctl_SOURCES = \
	$(IMPORT_NAGIOS) $(IMPORT_ICINGA) \
	orchestrator/ctl/call.c \
	orchestrator/ctl/complete.c orchestrator/ctl/complete.h \
	orchestrator/ctl/ctl.h \
	orchestrator/ctl/directories.c \
	orchestrator/ctl/ensure.c orchestrator/ctl/ensure.h \
	orchestrator/ctl/ephorctl.c \
	orchestrator/ctl/subcommands.c \
	orchestrator/ctl/log_file.c orchestrator/ctl/log_file.h \
	orchestrator/ctl/options.c orchestrator/ctl/options.h \
	orchestrator/ctl/server.c \
	orchestrator/ctl/suggest.c \
	orchestrator/ctl/usage.c \
	orchestrator/ctl/verbs.c \
	orchestrator/ctl/times.c \
	orchestrator/ctl/cluster/ask_cluster.c \
	orchestrator/ctl/cluster/cluster.c \
	orchestrator/ctl/cluster/cluster_renew.c \
	orchestrator/ctl/cluster/cluster_store.c \
	orchestrator/ctl/cluster/backup_files.c orchestrator/ctl/cluster/backup_files.h \
	orchestrator/ctl/cluster/show_cluster.c \
	orchestrator/ctl/cluster/show_observers.c \
	orchestrator/ctl/commands/ask_silence.c \
	orchestrator/ctl/commands/ask_cutover.c \
	orchestrator/ctl/commands/command_file.c \
	orchestrator/ctl/commands/ask_fence.c \
	orchestrator/ctl/commands/drain_site.c \
	orchestrator/ctl/commands/ask_maintenance.c \
	orchestrator/ctl/commands/ask_move.c \
	orchestrator/ctl/commands/ask_passive.c \
	orchestrator/ctl/commands/ask_pause.c \
	orchestrator/ctl/commands/ask_restart.c \
	orchestrator/ctl/commands/ask_roll.c \
	orchestrator/ctl/commands/ask_stop.c \
	orchestrator/ctl/commands/show_sources.c \
	orchestrator/ctl/commands/prometheus_sd.c \
	orchestrator/ctl/commands/public.c \
	orchestrator/ctl/commands/replay.c \
	orchestrator/ctl/commands/report.c \
	orchestrator/ctl/commands/roll.h \
	orchestrator/ctl/commands/show_silences.c \
	orchestrator/ctl/commands/show_availability.c \
	orchestrator/ctl/commands/show_history.c \
	orchestrator/ctl/commands/show_internals.c \
	orchestrator/ctl/commands/show_journal.c \
	orchestrator/ctl/commands/show_list.c \
	orchestrator/ctl/commands/show_problems.c \
	orchestrator/ctl/commands/show_roll.c \
	orchestrator/ctl/commands/show_status.c \
	orchestrator/ctl/commands/show_why.c \
	orchestrator/ctl/commands/show_why_at.c \
	orchestrator/ctl/commands/simulate.c \
	orchestrator/ctl/setup/https_setup.c orchestrator/ctl/setup/https_setup.h \
	orchestrator/ctl/tokens/token_file.c orchestrator/ctl/tokens/token_file.h orchestrator/ctl/tokens/token_revoke.c \
	orchestrator/ctl/commands/token.c \
	orchestrator/ctl/commands/top.c \
	orchestrator/ctl/commands/top_feed.c orchestrator/ctl/commands/top_feed.h \
	orchestrator/ctl/config/change_consequences.c orchestrator/ctl/config/change_consequences.h \
	orchestrator/ctl/config/cluster_state.c orchestrator/ctl/config/cluster_state.h \
	orchestrator/ctl/config/change_details.c orchestrator/ctl/config/change_details.h \
	orchestrator/ctl/config/check_config.c \
	orchestrator/ctl/config/try_sources.c \
	orchestrator/ctl/config/check_on_node.c orchestrator/ctl/config/check_on_node.h \
	orchestrator/ctl/config/check_run.c \
	orchestrator/ctl/config/check_trials.c orchestrator/ctl/config/check_trials.h \
	orchestrator/ctl/config/config.c \
	orchestrator/ctl/config/active_policy.c \
	orchestrator/ctl/config/config_diff.c \
	orchestrator/ctl/config/config_edit.c \
	orchestrator/ctl/config/applied_files.c orchestrator/ctl/config/applied_files.h \
	orchestrator/ctl/config/named_files.c orchestrator/ctl/config/named_files.h \
	orchestrator/ctl/config/config_gate.c \
	orchestrator/ctl/config/config_show.c \
	orchestrator/ctl/config/policy_text.c orchestrator/ctl/config/policy_text.h \
	orchestrator/ctl/drill/drill.c orchestrator/ctl/drill/drill.h \
	orchestrator/ctl/drill/drill_client.c \
	orchestrator/ctl/drill/drill_logins.c \
	orchestrator/ctl/drill/drill_obstacles.c \
	orchestrator/ctl/drill/drill_probe.c \
	orchestrator/ctl/drill/drill_result.c \
	orchestrator/ctl/failures/failures.c orchestrator/ctl/failures/failures.h \
	orchestrator/ctl/failures/print.c \
	orchestrator/ctl/failures/site_votes.c orchestrator/ctl/failures/site_votes.h \
	orchestrator/ctl/failures/report.c orchestrator/ctl/failures/report.h \
	orchestrator/ctl/nagios/icinga_api.c \
	orchestrator/ctl/nagios/import.c \
	orchestrator/ctl/output/columns.c orchestrator/ctl/output/columns.h \
	orchestrator/ctl/output/json_errors.c orchestrator/ctl/output/json_errors.h \
	orchestrator/ctl/output/lines.c \
	orchestrator/ctl/output/output.c \
	orchestrator/ctl/output/problems.h \
	orchestrator/ctl/output/screen.c orchestrator/ctl/output/screen.h \
	orchestrator/ctl/output/table.c orchestrator/ctl/output/table.h \
	orchestrator/ctl/output/terminal.c orchestrator/ctl/output/terminal.h \
	orchestrator/ctl/setup/bundle_files.c orchestrator/ctl/setup/bundle_files.h \
	orchestrator/ctl/setup/bundle_delivery.c orchestrator/ctl/setup/bundle_delivery.h \
	orchestrator/ctl/setup/dialogue.c orchestrator/ctl/setup/dialogue.h \
	orchestrator/ctl/setup/existing.c orchestrator/ctl/setup/existing.h \
	orchestrator/ctl/setup/help.c \
	orchestrator/ctl/setup/login.c orchestrator/ctl/setup/login.h \
	orchestrator/ctl/setup/node_add.c \
	orchestrator/ctl/setup/node_edit.c orchestrator/ctl/setup/node_edit.h \
	orchestrator/ctl/setup/node_inspect.c orchestrator/ctl/setup/node_inspect.h \
	orchestrator/ctl/setup/node_question.c orchestrator/ctl/setup/node_question.h \
	orchestrator/ctl/setup/listener.c orchestrator/ctl/setup/listener.h \
	orchestrator/ctl/setup/node_program.c orchestrator/ctl/setup/node_program.h \
	orchestrator/ctl/setup/host_list.c orchestrator/ctl/setup/host_list.h \
	orchestrator/ctl/setup/plan.c orchestrator/ctl/setup/plan.h \
	orchestrator/ctl/setup/plan_text.c \
	orchestrator/ctl/setup/postgres.h \
	orchestrator/ctl/setup/postgres_prepare.c orchestrator/ctl/setup/postgres_survey.c \
	orchestrator/ctl/setup/reach.c orchestrator/ctl/setup/reach.h \
	orchestrator/ctl/setup/setup.c \
	orchestrator/ctl/setup/start.c orchestrator/ctl/setup/start.h \
	orchestrator/ctl/setup/tie_breaker.c orchestrator/ctl/setup/tie_breaker.h \
	orchestrator/ctl/setup/system.c orchestrator/ctl/setup/system.h
ephorctl_LDADD = libfailures.a libstatus.a libactions.a libconf.a libchecks.a libconsensus.a libraft.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) $(JANSSON_LIBS) \
	$(PROTOBUF_C_LIBS) $(LIBCONFIG_LIBS) $(XXHASH_LIBS) $(SQLITE_LIBS) $(ZLIB_LIBS) \
	$(SSL_LIBS) $(UV_LIBS) $(CURL_LIBS) $(MHD_LIBS) $(NETTLE_LIBS) $(SSH2_LIBS) $(CAPNG_LIBS) -lm

.PHONY: check-failures
check-failures: test_failure_search
	FAILURE_SEEDS=$${SEEDS:-1000} ./test_failure_search

CTL_TESTS = \
	tests/ctl/test_api.py \
	tests/ctl/test_public.py \
	tests/ctl/test_compare.sh \
	tests/ctl/test_graphs.py \
	tests/ctl/test_failures.py \
	tests/ctl/test_fleet.py \
	tests/ctl/test_history.sh \
	tests/ctl/test_icinga.py \
	tests/ctl/test_import.sh \
	tests/ctl/test_input.py \
	tests/ctl/test_problems.py \
	tests/ctl/test_screen.py \
	tests/ctl/test_automation.py \
	tests/ctl/test_secrets.py \
	tests/ctl/test_outgoing_proxy.py \
	tests/ctl/test_web_checks.py \
	tests/ctl/test_narrow.py \
	tests/ctl/test_walk.py
TESTS += $(CTL_TESTS)
# bash-completion loads COMMAND.bash for COMMAND.
completionsdir = $(datadir)/bash-completion/completions
dist_completions_DATA = etc/ephorctl.bash
fishcompletionsdir = $(datadir)/fish/vendor_completions.d
dist_fishcompletions_DATA = etc/ephorctl.fish
# zsh wants a file of the name _COMMAND, and that of Debian looks elsewhere below /usr.
EXTRA_DIST += etc/ephorctl.zsh
ZSH_COMPLETIONS = case '$(prefix)' in /usr) d=vendor-completions ;; *) d=site-functions ;; esac; \
	d='$(DESTDIR)$(datadir)/zsh'/$$d
install-data-local: install-zsh-completion
install-zsh-completion:
	$(ZSH_COMPLETIONS); $(MKDIR_P) "$$d" && $(INSTALL_DATA) '$(srcdir)/etc/ephorctl.zsh' "$$d/_ephorctl"
uninstall-local: uninstall-zsh-completion
uninstall-zsh-completion:
	$(ZSH_COMPLETIONS); rm -f "$$d/_ephorctl"
.PHONY: install-zsh-completion uninstall-zsh-completion

check_PROGRAMS += perfitems
perfitems_SOURCES = tests/tools/perfitems.c checks/perfdata.c checks/perfdata.h
perfitems_LDADD = libbase.a
TESTS += tests/ctl/test_terminal.py
if !SANITIZE # they are about the programs of others, about memory, and start ephorctl hundreds of times
SHIPPED_TESTS += tests/ctl/test_crowd.py tests/ctl/test_ctl.sh tests/ctl/test_plugins.py
endif
TESTS += tests/ctl/test_changed_checks.py
