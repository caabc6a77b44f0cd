# Does the simulator with everything in the loop find mistakes? Each of these has one planted, in a
# copy of a file of the product or in the rules of the nodes, and succeeds if one of the invariants
# that SIM_EXPECTS names is found broken within SIM_WITHIN seeds.
WHOLE_PLANTED = \
	whole_planted_wait whole_planted_margin whole_planted_new_leader whole_planted_remembers whole_planted_fresh \
	whole_planted_granted whole_planted_dated whole_planted_absent whole_planted_one_voice \
	whole_planted_budget whole_planted_forgotten \
	whole_planted_restored whole_planted_journal whole_planted_epoch whole_planted_creates \
	whole_planted_until whole_planted_twice whole_planted_foreign \
	whole_planted_moved_away whole_planted_two_programs \
	whole_planted_two_leaders whole_planted_observed whole_planted_untold \
	whole_planted_timing whole_planted_paused whole_planted_slowed whole_planted_booted \
	whole_planted_rival whole_planted_inside whole_planted_leftover whole_planted_copied \
	whole_planted_claimed whole_planted_clock whole_planted_fallback
whole_plant = $(MKDIR_P) tests/sim && sh $(srcdir)/tests/explorer/plant.sh

# A lease ends when its last line is dated, and nobody waits it out.
whole_planted_wait_SOURCES = tests/raft/sim.c
nodist_whole_planted_wait_SOURCES = tests/sim/whole_planted_wait.c
whole_planted_wait_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_WITHIN=1000
whole_planted_wait_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_wait_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_wait.c: orchestrator/core/lease_times.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ lease_times.c \
	  's/return lease_ms + .*/return 0 * lease_ms +/' \
	  's/           lease_margin_ms(lease_ms, is_guarded);/           0 * (rate_divisor + lease_margin_ms(lease_ms, is_guarded));/'

# What nft guards ends at its date exactly, as if telling the kernel took no time. One seed in thousands shows
# it, and those before it are known not to.
whole_planted_margin_SOURCES = tests/raft/sim.c
nodist_whole_planted_margin_SOURCES = tests/sim/whole_planted_margin.c
whole_planted_margin_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_FIRST=2200 -DSIM_WITHIN=4000
whole_planted_margin_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_margin_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_margin.c: orchestrator/core/lease_times.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ lease_times.c \
	  's/return margin_guarded_ms;/return 0 * margin_guarded_ms - lease_ms \/ 100;/'

# A new leader waits for nothing that it did not send itself.
whole_planted_new_leader_SOURCES = tests/raft/sim.c
nodist_whole_planted_new_leader_SOURCES = tests/sim/whole_planted_new_leader.c
whole_planted_new_leader_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_WITHIN=1000
whole_planted_new_leader_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_new_leader_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_new_leader.c: orchestrator/actor/lease_expiry.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ lease_expiry.c \
	  's/actor->blind_until_ms + fresh_ms + pending->wait_ms/actor->blind_until_ms + 0 * (fresh_ms + pending->wait_ms)/'

# A new leader waits by its own quorum.election, and another controller has a longer one.
whole_planted_timing_SOURCES = tests/raft/sim.c
nodist_whole_planted_timing_SOURCES = tests/sim/whole_planted_timing.c
whole_planted_timing_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_WITHIN=6000
whole_planted_timing_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_timing_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_timing.c: orchestrator/actor/lease_expiry.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ lease_expiry.c \
	  's/actor->longest_fresh_ms > actor->fresh_ms/actor->longest_fresh_ms < 0/'

# The fast profile waits for a short lease, also after a line that fell back to the granted one.
whole_planted_fallback_SOURCES = tests/raft/sim.c
nodist_whole_planted_fallback_SOURCES = tests/sim/whole_planted_fallback.c
whole_planted_fallback_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_WITHIN=3000
whole_planted_fallback_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_fallback_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_fallback.c: orchestrator/actor/lease_sender.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ lease_sender.c \
	  's/pending->guarded ? lease_ms : bare_ms/pending->guarded ? short_lease_of(pending, true) : bare_ms/'

# A machine that was paused goes on as if nothing had been.
whole_planted_paused_SOURCES = tests/raft/sim.c
nodist_whole_planted_paused_SOURCES = tests/sim/whole_planted_paused.c
whole_planted_paused_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_FIRST=8779 -DSIM_WITHIN=3000
whole_planted_paused_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_paused_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_paused.c: orchestrator/actor/node_clocks.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ node_clocks.c \
	  's/return node->doubted_ms < .*/return node->name[0] != 0;/'

# Clients wait for a hold-down or a budget while the node is gone.
whole_planted_slowed_SOURCES = tests/raft/sim.c
nodist_whole_planted_slowed_SOURCES = tests/sim/whole_planted_slowed.c
whole_planted_slowed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=3000
whole_planted_slowed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_slowed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_slowed.c: orchestrator/core/decide.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ decide.c \
	  's/(!is_gone \&\& move_limits_slow_down/(move_limits_slow_down/'

# A node that restarts while it is being switched off counts as off.
whole_planted_booted_SOURCES = tests/raft/sim.c
nodist_whole_planted_booted_SOURCES = tests/sim/whole_planted_booted.c
whole_planted_booted_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=3000
whole_planted_booted_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_booted_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_booted.c: orchestrator/core/fence.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ fence.c \
	  's/node->fence == FENCE_RUNNING \&\& node->boot != 0/node->boot == 1/'

# A new leader believes what it remembers of leases from an earlier term.
whole_planted_remembers_SOURCES = tests/raft/sim.c
nodist_whole_planted_remembers_SOURCES = tests/sim/whole_planted_remembers.c
whole_planted_remembers_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' -DSIM_WITHIN=6000
whole_planted_remembers_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_remembers_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_remembers.c: orchestrator/actor/actor.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ actor.c \
	  's/^    leases_close(actor);$$/    if (actor->grants == NULL) leases_close(actor);/'

# Lines are sent and commands begun without leadership that is sure.
whole_planted_fresh_SOURCES = tests/raft/sim.c
nodist_whole_planted_fresh_SOURCES = tests/sim/whole_planted_fresh.c
whole_planted_fresh_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LEADER-FRESH"' -DSIM_WITHIN=1000
whole_planted_fresh_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_fresh_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_fresh.c: orchestrator/actor/state.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ state.c \
	  's/now_mono_ms() < until_ms;/(until_ms > 0 || now_mono_ms() > 0);/'

# An order to hold an address goes out before its grant.
whole_planted_granted_SOURCES = tests/raft/sim.c
nodist_whole_planted_granted_SOURCES = tests/sim/whole_planted_granted.c
whole_planted_granted_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"GRANT-FIRST NO-RESURRECTION WAIT-OUT"' -DSIM_WITHIN=1000
whole_planted_granted_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_granted_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_granted.c: orchestrator/core/orders.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ orders.c \
	  's/^        case VIP_FREE:$$/        case VIP_FREE: if (vip->service == NONE || core_service(core, vip->service)->target == NONE || core_service(core, vip->service)->phase == PHASE_STEADY) continue; order.kind = ORDER_HOLD; order.acquire = true; order.node = core_member(core, core_service(core, vip->service)->target)->node; break;/'

# A line is dated from when it is sent, and not from when the node was heard.
whole_planted_dated_SOURCES = tests/raft/sim.c
nodist_whole_planted_dated_SOURCES = tests/sim/whole_planted_dated.c
whole_planted_dated_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' -DSIM_WITHIN=6000
whole_planted_dated_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_dated_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_dated.c: orchestrator/actor/lease_sender.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ lease_sender.c \
	  's/lease_until_cs(node->uptime_cs,/lease_until_cs(node->uptime_cs + (now_mono_ms() - node->received_ms) \/ 10,/'

# Opinions of controllers that nobody hears count.
whole_planted_absent_SOURCES = tests/raft/sim.c
nodist_whole_planted_absent_SOURCES = tests/sim/whole_planted_absent.c
whole_planted_absent_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"QUORUM-ACTS"' -DSIM_WITHIN=1000
whole_planted_absent_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_absent_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_absent.c: orchestrator/core/controllers.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ controllers.c \
	  's/ \&\& c->presence == PRESENCE_THERE;/;/'

# One controller that says so is enough.
whole_planted_one_voice_SOURCES = tests/raft/sim.c
nodist_whole_planted_one_voice_SOURCES = tests/sim/whole_planted_one_voice.c
whole_planted_one_voice_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"QUORUM-ACTS"' -DSIM_WITHIN=1000
whole_planted_one_voice_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_one_voice_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_one_voice.c: orchestrator/core/verdict.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ verdict.c \
	  's/return needed < 2 \&\& count->seers >= 2 ? 2 : needed;/return needed > 0 ? 1 : needed;/'

# A new leader forgets what was spent.
whole_planted_budget_SOURCES = tests/raft/sim.c
nodist_whole_planted_budget_SOURCES = tests/sim/whole_planted_budget.c
whole_planted_budget_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"BUDGET"' -DSIM_WITHIN=1000
whole_planted_budget_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_budget_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_budget.c: orchestrator/core/controller_facts.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ controller_facts.c \
	  's/^        core->controllers\[i\].presence = PRESENCE_UNCONFIRMED;/&\n    for (int32_t i = 0; i < core_service_count(core); i++) core_change_service(core, core_service(core, i))->moves.count = 0;\n    for (int32_t i = 0; i < core_member_count(core); i++) core_change_member(core, core_member(core, i))->restarts.count = 0;/'

# What the log has forgotten of a controller is told again once, and then never more.
whole_planted_forgotten_SOURCES = tests/raft/sim.c
nodist_whole_planted_forgotten_SOURCES = tests/sim/whole_planted_forgotten.c
whole_planted_forgotten_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=1000
whole_planted_forgotten_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_forgotten_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_forgotten.c: orchestrator/quorum/presence.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/quorum $@ presence.c \
	  's/if (forgotten_index <= q->presence.told_index)/if (forgotten_index <= q->presence.told_index || q->presence.told_index > 0)/'

# What was granted is lost with a snapshot.
whole_planted_restored_SOURCES = tests/raft/sim.c
nodist_whole_planted_restored_SOURCES = tests/sim/whole_planted_restored.c
whole_planted_restored_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SERVERS=5 \
	-DSIM_EXPECTS='"SAME"' -DSIM_WITHIN=6000
whole_planted_restored_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_restored_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_restored.c: orchestrator/core/snapshot.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ snapshot.c \
	  's/^    visit_u32(v, &vip->wait_ms);/& if (v->mode == VISIT_READ) vip->wait_ms = vip->granted_lease_ms;/'

# The journal leaves out addresses.
whole_planted_journal_SOURCES = tests/raft/sim.c
nodist_whole_planted_journal_SOURCES = tests/sim/whole_planted_journal.c
whole_planted_journal_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"JOURNALED"' -DSIM_WITHIN=1000
whole_planted_journal_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_journal_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_journal.c: orchestrator/quorum/quorum.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/quorum $@ quorum.c \
	  's/^        engine_journal(q->engine, \&row);/        if (line->event != EVENT_VIP) engine_journal(q->engine, \&row);/'

# The node does as anybody says.
whole_planted_epoch_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_epoch_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_IGNORES_EPOCH=1 \
	-DSIM_EXPECTS='"NO-RESURRECTION"' -DSIM_WITHIN=3000
whole_planted_epoch_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_epoch_LDADD = libwhole.a $(WHOLE_LIBS)

# A line that extends creates.
whole_planted_creates_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_creates_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_EXTEND_CREATES=1 \
	-DSIM_EXPECTS='"NO-RESURRECTION"' -DSIM_WITHIN=1000
whole_planted_creates_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_creates_LDADD = libwhole.a $(WHOLE_LIBS)

# The node does not look at the date of a line.
whole_planted_until_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_until_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SERVERS=1 -DWHOLE_NODE_IGNORES_UNTIL=1 \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' -DSIM_WITHIN=1000
whole_planted_until_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_until_LDADD = libwhole.a $(WHOLE_LIBS)

# The node has let go of an address, and does not look whether somebody else has put it there.
whole_planted_foreign_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_foreign_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_HIDES_FOREIGN=1 \
	-DSIM_EXPECTS='"WAIT-OUT"' -DSIM_WITHIN=1000
whole_planted_foreign_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_foreign_LDADD = libwhole.a $(WHOLE_LIBS)

# The node obeys every cluster that knows it.
whole_planted_rival_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_rival_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_OBEYS_ALL=1 \
	-DSIM_EXPECTS='"JOURNALED"' -DSIM_WITHIN=1000
whole_planted_rival_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_rival_LDADD = libwhole.a $(WHOLE_LIBS)

# Nobody learns that a node is another cluster's.
whole_planted_claimed_SOURCES = tests/raft/sim.c
nodist_whole_planted_claimed_SOURCES = tests/sim/whole_planted_claimed.c
whole_planted_claimed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_FIRST=5877 -DSIM_WITHIN=3000
whole_planted_claimed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_claimed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_claimed.c: orchestrator/actor/node_reach.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ node_reach.c \
	  's/node_report_reach(node, false, node->claimed)/node_report_reach(node, true, "")/'

# Durations are measured by the time of day, which can be set.
whole_planted_clock_SOURCES = tests/raft/sim.c tests/sim/whole_sys.c
whole_planted_clock_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_MONOTONIC_IS_SET=1 \
	-DSIM_EXPECTS='"LEADER-FRESH"' -DSIM_FIRST=192 -DSIM_WITHIN=1000
whole_planted_clock_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_clock_LDADD = libwhole.a $(WHOLE_LIBS)

# The other controllers talk to a controller and to a copy of it.
whole_planted_copied_SOURCES = tests/raft/sim.c tests/raft/sim_copy.c
whole_planted_copied_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_ADMITS_COPIES=1 \
	-DSIM_EXPECTS='"VOTE ELECTION COMPLETE"' -DSIM_WITHIN=3000
whole_planted_copied_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_copied_LDADD = libwhole.a $(WHOLE_LIBS)

# The guard does not hold for clients on the node itself.
whole_planted_inside_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_inside_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_ANSWERS_ITSELF=1 \
	-DSIM_EXPECTS='"ONE-HOLDER WAIT-OUT"' -DSIM_WITHIN=1000
whole_planted_inside_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_inside_LDADD = libwhole.a $(WHOLE_LIBS)

# The node does what it is asked once more.
whole_planted_twice_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_twice_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_FORGETS_ORDERS=1 \
	-DSIM_EXPECTS='"RESUME"' -DSIM_WITHIN=3000
whole_planted_twice_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_twice_LDADD = libwhole.a $(WHOLE_LIBS)

CLEANFILES += tests/sim/whole_planted_*.c

# What somebody took out of the cloud stays out of it.
whole_planted_moved_away_SOURCES = tests/raft/sim.c
nodist_whole_planted_moved_away_SOURCES = tests/sim/whole_planted_moved_away.c
whole_planted_moved_away_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=1000
whole_planted_moved_away_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_moved_away_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_moved_away.c: orchestrator/actor/providers.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ providers.c \
	  's/^        rest_until(p, ACQUIRE, 0);/        rest_until(p, STATUS, WATCH_MS);/'

# The next program for an address does not wait for the end of the one before.
whole_planted_two_programs_SOURCES = tests/raft/sim.c
nodist_whole_planted_two_programs_SOURCES = tests/sim/whole_planted_two_programs.c
whole_planted_two_programs_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"ONE-PROVIDER"' -DSIM_WITHIN=1000
whole_planted_two_programs_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_two_programs_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_two_programs.c: orchestrator/actor/providers.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/actor $@ providers.c \
	  's/!is_busy(actor, pending->address)/(running < 0 || !is_busy(actor, ""))/'

# Who led is not demoted before another one is promoted.
whole_planted_two_leaders_SOURCES = tests/raft/sim.c
nodist_whole_planted_two_leaders_SOURCES = tests/sim/whole_planted_two_leaders.c
whole_planted_two_leaders_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"ONE-RUNNER"' -DSIM_WITHIN=1000
whole_planted_two_leaders_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_two_leaders_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_two_leaders.c: orchestrator/core/move.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ move.c \
	  's/!service_has_stop(s)/s->run != RUN_ACTIVE/'

# What an operator said does not run on a node that was away is not stopped there when that is back.
whole_planted_leftover_SOURCES = tests/raft/sim.c
nodist_whole_planted_leftover_SOURCES = tests/sim/whole_planted_leftover.c
whole_planted_leftover_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=3000
whole_planted_leftover_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_leftover_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_leftover.c: orchestrator/core/unconfirmed_stop.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ unconfirmed_stop.c \
	  's/if (!may_run(core, s, member) ||/if (core != NULL || !may_run(core, s, member) ||/'

# An address is granted although nothing is to be done.
whole_planted_observed_SOURCES = tests/raft/sim.c
nodist_whole_planted_observed_SOURCES = tests/sim/whole_planted_observed.c
whole_planted_observed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"OBSERVE"' -DSIM_WITHIN=1000
whole_planted_observed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_observed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_observed.c: orchestrator/core/recovery.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ recovery.c \
	  's/= !s->is_observed \&\& decide_is_automatic/= decide_is_automatic/'

# What would be done is done in the head only, and nobody is told.
whole_planted_untold_SOURCES = tests/raft/sim.c
nodist_whole_planted_untold_SOURCES = tests/sim/whole_planted_untold.c
whole_planted_untold_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"JOURNALED"' -DSIM_WITHIN=1000
whole_planted_untold_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_untold_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_untold.c: orchestrator/core/move.c tests/explorer/plant.sh
	$(AM_V_GEN)$(whole_plant) $(srcdir)/orchestrator/core $@ move.c \
	  's/s->is_observed ? "would " : ""/s->is_observed ? "" : ""/'
