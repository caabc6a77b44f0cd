# Floor 4: the status process.
noinst_LIBRARIES += libstatus.a
libstatus_a_SOURCES = \
	orchestrator/discovery/source_query.c orchestrator/discovery/source_query.h \
	orchestrator/status/discovery/discoverer.c orchestrator/status/discovery/discoverer.h \
	orchestrator/status/accept.c orchestrator/status/accept.h \
	orchestrator/status/access.c orchestrator/status/access.h \
	orchestrator/status/credentials.c orchestrator/status/credentials.h \
	orchestrator/status/login/claims.c orchestrator/status/login/claims.h \
	orchestrator/status/login/link_routes.c \
	orchestrator/status/login/login_routes.c \
	orchestrator/status/login/oidc.c orchestrator/status/login/oidc.h \
	orchestrator/status/login/people.c orchestrator/status/login/people.h \
	orchestrator/status/pages/page_login.c orchestrator/status/pages/page_login.h \
	orchestrator/status/actions.c orchestrator/status/actions.h \
	orchestrator/status/agent.c orchestrator/status/agent.h \
	orchestrator/status/api/reply.c orchestrator/status/api/reply.h \
	orchestrator/status/api/about.c orchestrator/status/api/about.h \
	orchestrator/status/api/api.c \
	orchestrator/status/api/api_values.c orchestrator/status/api/api.h \
	orchestrator/status/api/api_cluster.c \
	orchestrator/status/api/api_config.c \
	orchestrator/status/api/api_incidents.c \
	orchestrator/status/api/api_journal.c \
	orchestrator/status/api/api_vantage.c \
	orchestrator/status/api/api_roll.c orchestrator/status/api/api_roll.h orchestrator/status/api/post_roll.c \
	orchestrator/status/api/roll_body.c orchestrator/status/api/roll_body.h \
	orchestrator/status/view/policy_blame.c orchestrator/status/view/policy_blame.h \
	orchestrator/status/view/resolver_problem.c \
	orchestrator/status/view/setup_warnings.c orchestrator/status/view/setup_warnings.h \
	orchestrator/status/view/roll_progress.c orchestrator/status/view/roll_progress.h \
	orchestrator/status/pages/page_roll.c \
	orchestrator/status/api/api_profile.c \
	orchestrator/status/api/api_summary.c \
	orchestrator/status/api/api_was.c \
	orchestrator/status/view/consistent.c orchestrator/status/view/consistent.h \
	orchestrator/status/context.c orchestrator/status/context.h \
	orchestrator/status/view/counts.c orchestrator/status/view/counts.h \
	orchestrator/status/view/feed.c orchestrator/status/view/feed.h \
	orchestrator/status/view/feed_queries.c \
	orchestrator/status/view/failed_actions.c orchestrator/status/view/failed_actions.h \
	orchestrator/status/view/findings.c orchestrator/status/view/findings.h \
	orchestrator/status/view/headline.c \
	orchestrator/status/view/login_problems.c \
	orchestrator/status/view/provider_problems.c \
	orchestrator/status/view/own_problems.c \
	orchestrator/status/problems/course.c orchestrator/status/problems/course.h \
	orchestrator/status/problems/ending.c orchestrator/status/problems/ending.h \
	orchestrator/status/problems/handling.c \
	orchestrator/status/passive/waits.c orchestrator/status/passive/waits.h \
	orchestrator/status/view/problem_causes.c \
	orchestrator/status/view/problem_links.c orchestrator/status/view/problem_links.h \
	orchestrator/status/view/problem_certificates.c orchestrator/status/view/problem_outages.c \
	orchestrator/status/view/problem_partial.c orchestrator/status/view/problem_partial.h \
	orchestrator/status/pages/problem_filter.c orchestrator/status/pages/problem_filter.h \
	orchestrator/status/view/problem_text.c \
	orchestrator/status/pages/page_problems.c \
	orchestrator/status/api/acknowledge.c orchestrator/status/api/acknowledge.h \
	orchestrator/status/view/simulator.c orchestrator/status/view/simulator.h \
	orchestrator/status/view/situation.c \
	orchestrator/status/view/stops.c orchestrator/status/view/stops.h \
	orchestrator/status/view/slices.c orchestrator/status/view/slices.h \
	orchestrator/status/view/forecasts.c orchestrator/status/view/forecasts.h \
	orchestrator/status/view/ssh_errors.c orchestrator/status/view/ssh_errors.h \
	orchestrator/status/notify/notify_moves.c orchestrator/status/notify/notify_moves.h \
	orchestrator/status/api/form.c orchestrator/status/api/form.h \
	orchestrator/status/api/get_api.c \
	orchestrator/status/api/get_badge.c \
	orchestrator/status/fleet/get_members.c \
	orchestrator/status/fleet/get_sources.c orchestrator/status/fleet/source_problems.c \
	orchestrator/status/fleet/discovered.c orchestrator/status/fleet/discovered.h \
	orchestrator/status/fleet/coverage.c orchestrator/status/fleet/coverage.h \
	orchestrator/status/fleet/coverage_problems.c \
	orchestrator/status/metrics/metrics_sources.c orchestrator/status/pages/page_sources.c \
	orchestrator/status/fleet/pool_problems.c orchestrator/status/fleet/pool_problems.h \
	orchestrator/status/fleet/tolerance.c orchestrator/status/fleet/tolerance.h \
	orchestrator/status/api/get_balancers.c \
	orchestrator/status/api/get_machines.c \
	orchestrator/status/api/get_openapi.c \
	orchestrator/status/api/get_tokens.c \
	orchestrator/status/api/get_state.c \
	orchestrator/status/hosts.c orchestrator/status/hosts.h \
	orchestrator/status/view/ids.c orchestrator/status/view/ids.h \
	orchestrator/status/view/incidents.c orchestrator/status/view/incidents.h \
	orchestrator/status/view/internals.c orchestrator/status/view/internals.h \
	orchestrator/status/notify/link_problems.c orchestrator/status/notify/link_problems.h \
	orchestrator/status/notify/mail_domain.c orchestrator/status/notify/mail_domain.h \
	orchestrator/status/view/lease_wait.c orchestrator/status/view/lease_wait.h \
	orchestrator/status/view/lines.c orchestrator/status/view/lines.h \
	orchestrator/status/view/locale.c orchestrator/status/view/locale.h \
	orchestrator/status/view/search.c orchestrator/status/view/search.h \
	orchestrator/status/api/long_poll.c orchestrator/status/api/long_poll.h \
	orchestrator/status/view/archived_lines.c orchestrator/status/view/archived_lines.h \
	orchestrator/status/view/placement.c orchestrator/status/view/placement.h \
	orchestrator/status/view/observed.c orchestrator/status/view/observed.h \
	orchestrator/status/list_columns.h \
	orchestrator/status/list_fields.h \
	orchestrator/status/observer_links.c orchestrator/status/observer_links.h \
	orchestrator/status/nagios/external_command.c orchestrator/status/nagios/external_command.h \
	orchestrator/status/nagios/external_objects.c orchestrator/status/nagios/external_objects.h \
	orchestrator/status/nagios/post_command.c \
	orchestrator/status/passive/passive.c orchestrator/status/passive/passive.h \
	orchestrator/status/passive/passive_json.c orchestrator/status/passive/passive_json.h \
	orchestrator/status/passive/passive_lines.c orchestrator/status/passive/passive_lines.h \
	orchestrator/status/passive/passive_match.c orchestrator/status/passive/passive_match.h \
	orchestrator/status/view/leaderless.c orchestrator/status/view/leaderless.h \
	orchestrator/status/notify/cut_off_notice.c orchestrator/status/notify/cut_off_notice.h \
	orchestrator/status/view/quorum_loss.c orchestrator/status/view/quorum_loss.h orchestrator/status/view/engine_trouble.h \
	orchestrator/status/api/requests.c orchestrator/status/api/requests.h \
	orchestrator/status/api/page_routes.h \
	orchestrator/status/api/request_list.h orchestrator/status/api/route_list.h \
	orchestrator/status/api/routes.c orchestrator/status/api/routes.h \
	orchestrator/status/api/balancer_state.c orchestrator/status/api/balancer_state.h \
	orchestrator/status/simulate.c orchestrator/status/simulate.h \
	orchestrator/status/api/sse.c orchestrator/status/api/sse.h \
	orchestrator/status/status.c orchestrator/status/status.h \
	orchestrator/status/view/view.c orchestrator/status/view/view_ask.c \
	orchestrator/status/view/view_states.c orchestrator/status/view/view_diagnose.c orchestrator/status/view/view_severity.c orchestrator/status/view/view.h \
	orchestrator/status/archive/archive.c \
	orchestrator/status/archive/archive_memory.c orchestrator/status/archive/archive.h \
	orchestrator/status/archive/archive_ask.c \
	orchestrator/status/archive/archive_query.c \
	orchestrator/status/archive/archive_batch.c orchestrator/status/archive/archive_batch.h \
	orchestrator/status/archive/archive_blocks.c orchestrator/status/archive/archive_blocks.h \
	orchestrator/status/archive/archive_file.c \
	orchestrator/status/archive/archive_sql.c orchestrator/status/archive/archive_file.h \
	orchestrator/status/archive/archive_keeper.c \
	orchestrator/status/archive/archive_lines.c \
	orchestrator/status/archive/archive_load.c \
	orchestrator/status/archive/archive_memory.h \
	orchestrator/status/archive/archive_query.h \
	orchestrator/status/archive/archive_results.c \
	orchestrator/status/archive/archive_salvage.c \
	orchestrator/status/archive/archive_save.c \
	orchestrator/status/archive/archive_shares.c \
	orchestrator/status/archive/archive_timeline.c \
	orchestrator/status/archive/archive_write.c \
	orchestrator/status/archive/get_history.c \
	orchestrator/status/archive/past.c orchestrator/status/archive/past.h \
	orchestrator/status/series/collector.c orchestrator/status/series/collector.h \
	orchestrator/status/series/trend.c orchestrator/status/series/trend.h \
	orchestrator/status/series/trend_alerts.c orchestrator/status/series/trend_alerts.h \
	orchestrator/status/series/get_series.c orchestrator/status/series/get_series.h \
	orchestrator/status/series/series.c orchestrator/status/series/series.h \
	orchestrator/status/series/series_file.c orchestrator/status/series/series_file.h \
	orchestrator/status/series/series_read.c \
	orchestrator/status/series/series_store.c orchestrator/status/series/series_store.h \
	orchestrator/status/series/series_write.c \
	orchestrator/status/metrics/get_discovery.c \
	orchestrator/status/metrics/get_metrics.c \
	orchestrator/status/metrics/metrics.c \
	orchestrator/status/metrics/metrics_samples.c orchestrator/status/metrics/metrics.h \
	orchestrator/status/metrics/metrics_checks.c \
	orchestrator/status/metrics/metrics_core.c \
	orchestrator/status/metrics/metrics_families.h \
	orchestrator/status/metrics/metrics_perfdata.c \
	orchestrator/status/metrics/metrics_samples.h \
	orchestrator/status/metrics/metrics_self.c \
	orchestrator/status/metrics/push.c orchestrator/status/metrics/push.h \
	orchestrator/status/metrics/push_target.h \
	orchestrator/status/metrics/push_target.c \
	orchestrator/status/metrics/remote_write.c orchestrator/status/metrics/remote_write.h \
	orchestrator/status/notify/silence_note.c orchestrator/status/notify/silence_note.h \
	orchestrator/status/notify/delivery.c \
	orchestrator/status/notify/parcel.c orchestrator/status/notify/delivery.h \
	orchestrator/status/notify/delivery_command.c \
	orchestrator/status/notify/delivery_mail.c \
	orchestrator/status/notify/parcel.h \
	orchestrator/status/notify/delivery_webhook.c \
	orchestrator/status/notify/heartbeat.c orchestrator/status/notify/heartbeat.h \
	orchestrator/status/notify/mail_message.c orchestrator/status/notify/mail_message.h \
	orchestrator/status/notify/nagios_macros.c orchestrator/status/notify/nagios_macros.h \
	orchestrator/status/notify/notice_output.c orchestrator/status/notify/notice_output.h \
	orchestrator/status/notify/notice_identity.c orchestrator/status/notify/notice_identity.h \
	orchestrator/status/notify/notice_template.c orchestrator/status/notify/notice_template.h \
	orchestrator/status/notify/notice_text.c orchestrator/status/notify/notice_text.h \
	orchestrator/status/notify/notifier.c orchestrator/status/notify/notifier.h \
	orchestrator/status/notify/notifier_records.c orchestrator/status/notify/notifier_records.h \
	orchestrator/status/notify/notifier_cut_off.c orchestrator/status/notify/notifier_cut_off.h \
	orchestrator/status/notify/notifier_state.h orchestrator/status/notify/notifier_attempts.c \
	orchestrator/status/notify/couriers.c orchestrator/status/notify/couriers.h \
	orchestrator/status/notify/notify_selection.c orchestrator/status/notify/notify_selection.h \
	orchestrator/status/notify/notify_problems.c orchestrator/status/notify/notify_problems.h \
	orchestrator/status/notify/notify_history.c orchestrator/status/notify/notify_history.h \
	orchestrator/status/notify/notify_message.c orchestrator/status/notify/notify_message.h \
	orchestrator/status/notify/notify_recheck.c orchestrator/status/notify/notify_recheck.h \
	orchestrator/status/notify/notify_audience.c orchestrator/status/notify/notify_audience.h \
	orchestrator/status/notify/notify_rules.c orchestrator/status/notify/notify_rules.h \
	orchestrator/status/notify/notify_next.c orchestrator/status/notify/notify_look.h \
	orchestrator/status/notify/notify_incidents.c \
	orchestrator/status/notify/notify_changes.c orchestrator/status/notify/notify_changes.h \
	orchestrator/status/notify/source_audience.c orchestrator/status/notify/source_audience.h \
	orchestrator/status/pages/chart_scale.c orchestrator/status/pages/chart_scale.h \
	orchestrator/status/pages/chart_svg.c orchestrator/status/pages/chart_svg.h \
	orchestrator/status/archive/tallies.c orchestrator/status/archive/tallies.h \
	orchestrator/status/map/map.h orchestrator/status/map/map_boxes.c \
	orchestrator/status/map/map_graph.c orchestrator/status/map/map_layout.c \
	orchestrator/status/map/map_svg.c orchestrator/status/map/page_map.c \
	orchestrator/status/public/announce.c \
	orchestrator/status/public/announce_request.c orchestrator/status/public/announce_request.h \
	orchestrator/status/public/public_feeds.c orchestrator/status/public/public_html.c \
	orchestrator/status/public/public_site.c orchestrator/status/public/public_site.h \
	orchestrator/status/public/public_status.c orchestrator/status/public/public_status.h \
	orchestrator/status/pages/get_availability_page.c \
	orchestrator/status/pages/get_pages.c \
	orchestrator/status/pages/html.c orchestrator/status/pages/html.h \
	orchestrator/status/pages/page.c orchestrator/status/pages/page.h \
	orchestrator/status/pages/page_notifications.c \
	orchestrator/status/pages/page_actions.c orchestrator/status/pages/page_actions.h \
	orchestrator/status/pages/page_about.c orchestrator/status/pages/page_announcements.c \
	orchestrator/status/public/announce.h \
	orchestrator/status/pages/page_forms.c orchestrator/status/pages/page_banner.c \
	orchestrator/status/pages/page_charts.c orchestrator/status/pages/page_charts.h \
	orchestrator/status/pages/page_availability.c \
	orchestrator/status/pages/page_checks.c \
	orchestrator/status/pages/page_cluster.c \
	orchestrator/status/pages/page_config.c \
	orchestrator/status/pages/page_events.c \
	orchestrator/status/pages/page_journal.c \
	orchestrator/status/pages/page_forecast.c \
	orchestrator/status/pages/page_graph.c orchestrator/status/pages/page_graph.h \
	orchestrator/status/pages/page_links.c \
	orchestrator/status/pages/page_list.c orchestrator/status/pages/page_list.h \
	orchestrator/status/pages/page_overview.c \
	orchestrator/status/pages/page_reports.c \
	orchestrator/status/pages/page_pieces.h \
	orchestrator/status/pages/page_request.c orchestrator/status/pages/page_request.h \
	orchestrator/status/pages/page_search.c \
	orchestrator/status/pages/page_service.c \
	orchestrator/status/pages/page_monitored.c \
	orchestrator/status/pages/page_tables.c \
	orchestrator/status/pages/page_settings.c \
	orchestrator/status/pages/page_vip.c \
	orchestrator/status/pages/page_wall.c \
	orchestrator/status/pages/page_writer.c orchestrator/status/pages/page_writer.h \
	orchestrator/status/pages/pages.h
nodist_libstatus_a_SOURCES = orchestrator/status/assets.h orchestrator/status/openapi.h \
	orchestrator/status/catalogues.h orchestrator/status/templates.h
libstatus_a_CPPFLAGS = $(AM_CPPFLAGS)
libstatus_a_CFLAGS = $(AM_CFLAGS) $(PROTOBUF_C_CFLAGS) $(JANSSON_CFLAGS) $(XXHASH_CFLAGS) \
	$(SQLITE_CFLAGS)

# Style and script, as strings in the program.
STATUS_ASSETS = orchestrator/status/pages/page.css orchestrator/status/pages/page.js
STATUS_ASSETS += orchestrator/status/pages/charts.css orchestrator/status/pages/charts.js
STATUS_ASSETS += orchestrator/status/map/map.css orchestrator/status/pages/availability.css \
	orchestrator/status/pages/wall.css orchestrator/status/pages/wall.js
BUILT_SOURCES += orchestrator/status/assets.h
CLEANFILES += orchestrator/status/assets.h
EXTRA_DIST += $(STATUS_ASSETS)
orchestrator/status/assets.h: $(STATUS_ASSETS)
	$(AM_V_GEN)$(MKDIR_P) orchestrator/status && { \
	  echo '/* Made from the style sheets and scripts of the pages. */'; \
	  for kind in css js; do \
	    echo "static const char asset_$$kind[] ="; \
	    sed 's/\\/\\\\/g; s/"/\\"/g; s/.*/    "&\\n"/' \
	      $$(printf '$(top_srcdir)/%s\n' $(STATUS_ASSETS) | grep "[.]$$kind$$"); \
	    echo '    ;'; \
	  done; } > $@.tmp && mv $@.tmp $@

# Those of the public page, which shares none with the others.
PUBLIC_ASSETS = orchestrator/status/public/public.css orchestrator/status/public/public.js
BUILT_SOURCES += orchestrator/status/public_assets.h
CLEANFILES += orchestrator/status/public_assets.h
EXTRA_DIST += $(PUBLIC_ASSETS)
orchestrator/status/public_assets.h: $(PUBLIC_ASSETS)
	$(AM_V_GEN)$(MKDIR_P) orchestrator/status && { \
	  echo '/* Made from public.css and public.js. */'; \
	  for kind in css js; do \
	    echo "static const char public_$$kind[] ="; \
	    sed 's/\\/\\\\/g; s/"/\\"/g; s/.*/    "&\\n"/' \
	      $(top_srcdir)/orchestrator/status/public/public.$$kind; \
	    echo '    ;'; \
	  done; } > $@.tmp && mv $@.tmp $@

# Templates of messages, likewise; they are installed for people to copy.
TEMPLATES = etc/templates/discord.json \
	etc/templates/mattermost.json etc/templates/ntfy.json etc/templates/pagerduty.json \
	etc/templates/slack.json etc/templates/teams.json etc/templates/telegram.json
BUILT_SOURCES += orchestrator/status/templates.h
CLEANFILES += orchestrator/status/templates.h
templatesdir = $(pkgdatadir)/templates
dist_templates_DATA = $(TEMPLATES)
orchestrator/status/templates.h: $(TEMPLATES)
	$(AM_V_GEN)$(MKDIR_P) orchestrator/status && { \
	  echo '/* Made from etc/templates. */'; \
	  names=; \
	  for name in $(TEMPLATES:etc/templates/%.json=%); do \
	    names="$${names:+$$names, }$$name"; \
	    echo "{\"$$name\","; \
	    sed 's/\\/\\\\/g; s/"/\\"/g; s/.*/    "&\\n"/' $(top_srcdir)/etc/templates/$$name.json; \
	    echo '},'; \
	  done; \
	  echo "#define TEMPLATE_NAMES \"$$names\""; } > $@.tmp && mv $@.tmp $@

# The description of the API likewise, a line after the other.
BUILT_SOURCES += orchestrator/status/openapi.h
CLEANFILES += orchestrator/status/openapi.h
dist_doc_DATA = doc/api.md doc/openapi.yaml
orchestrator/status/openapi.h: doc/openapi.yaml
	$(AM_V_GEN)$(MKDIR_P) orchestrator/status && { \
	  echo '/* Made from doc/openapi.yaml. */'; \
	  echo 'static const char openapi[] ='; \
	  sed 's/\\/\\\\/g; s/"/\\"/g; s/.*/    "&\\n"/' $(top_srcdir)/doc/openapi.yaml; \
	  echo '    ;'; } > $@.tmp && mv $@.tmp $@

# The status process on a stage: see tests/ctl/stage.h.
STATUS_LIBS = libstatus.a libchecks.a libsys.a libmachine.a libproto.a libcore.a libbase.a $(IDN2_LIBS) $(NGHTTP2_LIBS) $(PCRE2_LIBS) $(ZLIB_LIBS) \
	$(UV_LIBS) $(CURL_LIBS) $(JOSE_LIBS) $(MHD_LIBS) $(SSL_LIBS) $(JANSSON_LIBS) $(PROTOBUF_C_LIBS) $(XXHASH_LIBS) $(SQLITE_LIBS)
STAGE_SOURCES = tests/ctl/stage.c tests/ctl/stage.h tests/ctl/stage_cluster.c \
	tests/ctl/stage_commands.c tests/ctl/stage_state.h tests/ctl/stage_policy.c \
	tests/ctl/stage_shop.c
check_PROGRAMS += stage
stage_SOURCES = tests/ctl/stage_program.c tests/ctl/stage_turns.c $(STAGE_SOURCES)
stage_LDFLAGS = $(AM_LDFLAGS) -Wl,--wrap=loop_new,--wrap=loop_free,--wrap=timer_new,--wrap=timer_start
stage_LDADD = $(STATUS_LIBS) -lm

# The same with code that counts its basic blocks. It has flags of its own, so that CFLAGS do not change the count.
if !SANITIZE
check_PROGRAMS += stage_counted
EXTRA_LIBRARIES = libcounted.a
CLEANFILES += libcounted.a
# Other targets distribute these files. "make dist" fails if its list has more than 128 KiB.
nodist_libcounted_a_SOURCES = $(libstatus_a_SOURCES) $(libmachine_a_SOURCES) $(libcore_a_SOURCES) $(libbase_a_SOURCES)
libcounted_a_CPPFLAGS = $(libstatus_a_CPPFLAGS)
libcounted_a_CFLAGS = $(libstatus_a_CFLAGS) -fsanitize-coverage=trace-pc
$(libcounted_a_OBJECTS): override CFLAGS = -O0 -w
stage_counted_SOURCES = $(stage_SOURCES)
stage_counted_CPPFLAGS = $(AM_CPPFLAGS) -DCOUNT_WORK
stage_counted_LDFLAGS = $(stage_LDFLAGS) -Wl,--wrap=now_mono_ms,--wrap=vsnprintf
stage_counted_LDADD = libcounted.a $(stage_LDADD)
SHIPPED_TESTS += tests/ctl/test_loop_time.py
endif

TESTS += tests/ctl/test_reader.py

TESTS += tests/ctl/test_prometheus.py

CLEANFILES += test_status.*.sock

# Messages on their way, to real servers: the program sends one, the test is the other side.
check_PROGRAMS += deliver
deliver_SOURCES = tests/delivery/deliver.c
deliver_CPPFLAGS = $(AM_CPPFLAGS) $(PROTOBUF_C_CFLAGS)
deliver_LDADD = $(STATUS_LIBS) -lm
TESTS += tests/delivery/test_delivery.py
