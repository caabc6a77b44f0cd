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
	whole_planted_claimed whole_planted_clock whole_planted_fallback \
	whole_planted_unprepared whole_planted_switchover whole_planted_roll_declares whole_planted_spared \
	whole_planted_max_lag whole_planted_floor whole_planted_errant whole_planted_went_back \
	whole_planted_standbys whole_planted_rejoining whole_planted_drained whole_planted_unplugged \
	whole_planted_hosts whole_planted_commits \
	whole_planted_pair_term whole_planted_pair_ahead whole_planted_pair_yield \
	whole_planted_holder_late whole_planted_holder_epoch
# What takes a coincidence is looked for where that is staged, so that no seed has to be lucky.
IN_TRAPS = -DSIM_SCENARIO='"traps"' -DSIM_WITHIN=1000
IN_PAIR = -DSIM_SCENARIO='"pair"' -DSIM_SERVERS=2 -DSIM_WITHIN=1000

# A lease ends when its last line is dated, and nobody waits it out.
whole_planted_wait_SOURCES = tests/raft/sim.c
nodist_whole_planted_wait_SOURCES = tests/sim/whole_planted_wait.c
whole_planted_wait_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_wait_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_wait_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_wait.c: orchestrator/core/addresses/lease_times.c tests/explorer/plant.sh
	$(plant) 's/return lease_ms + .*/return 0 * lease_ms +/' \
	  's/           lease_margin_ms(lease_ms, is_guarded);/           0 * (rate_divisor + lease_margin_ms(lease_ms, is_guarded));/'

# What nft guards ends at its date exactly, as if telling the kernel took no time.
whole_planted_margin_SOURCES = tests/raft/sim.c
nodist_whole_planted_margin_SOURCES = tests/sim/whole_planted_margin.c
whole_planted_margin_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_margin_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_margin_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_margin.c: orchestrator/core/addresses/lease_times.c tests/explorer/plant.sh
	$(plant) 's/return margin_guarded_ms;/return 0 * margin_guarded_ms - lease_ms \/ 100;/'

# A new leader waits for nothing that it did not send itself.
whole_planted_new_leader_SOURCES = tests/raft/sim.c
nodist_whole_planted_new_leader_SOURCES = tests/sim/whole_planted_new_leader.c
whole_planted_new_leader_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_new_leader_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_new_leader_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_new_leader.c: orchestrator/actor/lease_expiry.c tests/explorer/plant.sh
	$(plant) \
	  's/actor->blind_until_ms + fresh_ms + pending->wait_ms/actor->blind_until_ms + 0 * (fresh_ms + pending->wait_ms)/'

# A new leader waits by its own quorum.election, and another controller has a longer one.
whole_planted_timing_SOURCES = tests/raft/sim.c
nodist_whole_planted_timing_SOURCES = tests/sim/whole_planted_timing.c
whole_planted_timing_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_timing_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_timing_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_timing.c: orchestrator/actor/lease_expiry.c tests/explorer/plant.sh
	$(plant) 's/actor->longest_fresh_ms > actor->fresh_ms/actor->longest_fresh_ms < 0/'

# The fast profile waits for a short lease, also after a line that fell back to the granted one.
whole_planted_fallback_SOURCES = tests/raft/sim.c
nodist_whole_planted_fallback_SOURCES = tests/sim/whole_planted_fallback.c
whole_planted_fallback_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_fallback_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_fallback_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_fallback.c: orchestrator/actor/lease_sender.c tests/explorer/plant.sh
	$(plant) \
	  's/pending->guarded ? lease_ms : bare_ms/pending->guarded ? short_lease_of(pending, true) : bare_ms/'

# A machine that was paused goes on as if nothing had been.
whole_planted_paused_SOURCES = tests/raft/sim.c
nodist_whole_planted_paused_SOURCES = tests/sim/whole_planted_paused.c
whole_planted_paused_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_paused_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_paused_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_paused.c: orchestrator/actor/node_clocks.c tests/explorer/plant.sh
	$(plant) 's/return node->doubted_ms < .*/return node->name[0] != 0;/'

# Clients wait for a hold-down or a budget while the node is gone.
whole_planted_slowed_SOURCES = tests/raft/sim.c
nodist_whole_planted_slowed_SOURCES = tests/sim/whole_planted_slowed.c
whole_planted_slowed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' $(IN_TRAPS)
whole_planted_slowed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_slowed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_slowed.c: orchestrator/core/rules/decide.c tests/explorer/plant.sh
	$(plant) 's/(!is_gone \&\& move_limits_slow_down/(move_limits_slow_down/'

# A node that restarts while it is being switched off counts as off.
whole_planted_booted_SOURCES = tests/raft/sim.c
nodist_whole_planted_booted_SOURCES = tests/sim/whole_planted_booted.c
whole_planted_booted_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' $(IN_TRAPS)
whole_planted_booted_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_booted_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_booted.c: orchestrator/core/recovery/fence.c tests/explorer/plant.sh
	$(plant) 's/node->fence == FENCE_RUNNING \&\& node->boot != 0/node->boot == 1/'

# A new leader believes what it remembers of leases from an earlier term.
whole_planted_remembers_SOURCES = tests/raft/sim.c
nodist_whole_planted_remembers_SOURCES = tests/sim/whole_planted_remembers.c
whole_planted_remembers_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_remembers_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_remembers_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_remembers.c: orchestrator/actor/actor.c tests/explorer/plant.sh
	$(plant) '0,/^    leases_close(actor);$$/s///'

# Lines are sent and commands begun without leadership that is sure.
whole_planted_fresh_SOURCES = tests/raft/sim.c
nodist_whole_planted_fresh_SOURCES = tests/sim/whole_planted_fresh.c
whole_planted_fresh_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LEADER-FRESH"' -DSIM_WITHIN=1000
whole_planted_fresh_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_fresh_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_fresh.c: orchestrator/actor/state.c tests/explorer/plant.sh
	$(plant) 's/now_mono_ms() < until_ms;/(until_ms > 0 || now_mono_ms() > 0);/'

# An order to hold an address goes out before its grant.
whole_planted_granted_SOURCES = tests/raft/sim.c
nodist_whole_planted_granted_SOURCES = tests/sim/whole_planted_granted.c
whole_planted_granted_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"GRANT-FIRST NO-RESURRECTION WAIT-OUT"' -DSIM_WITHIN=1000
whole_planted_granted_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_granted_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_granted.c: orchestrator/core/recovery/orders.c tests/explorer/plant.sh
	$(plant) \
	  's/^        case VIP_FREE:$$/        case VIP_FREE: if (vip->service == NONE || core_service(core, vip->service)->target == NONE || core_service(core, vip->service)->phase == PHASE_STEADY) continue; order.kind = ORDER_HOLD; order.acquire = true; order.node = core_member(core, core_service(core, vip->service)->target)->node; break;/'

# A line is dated from when it is sent, and not from when the node was heard.
whole_planted_dated_SOURCES = tests/raft/sim.c
nodist_whole_planted_dated_SOURCES = tests/sim/whole_planted_dated.c
whole_planted_dated_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_TRAPS)
whole_planted_dated_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_dated_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_dated.c: orchestrator/actor/lease_sender.c tests/explorer/plant.sh
	$(plant) \
	  's/compose_hold(node, node->uptime_cs,/compose_hold(node, node->uptime_cs + (now_mono_ms() - node->received_ms) \/ 10,/'

# Opinions of controllers that nobody hears count.
whole_planted_absent_SOURCES = tests/raft/sim.c
nodist_whole_planted_absent_SOURCES = tests/sim/whole_planted_absent.c
whole_planted_absent_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"QUORUM-ACTS"' -DSIM_WITHIN=1000
whole_planted_absent_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_absent_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_absent.c: orchestrator/core/verdicts/controllers.c tests/explorer/plant.sh
	$(plant) 's/ \&\& c->presence == PRESENCE_THERE;/;/'

# One controller that says so is enough.
whole_planted_one_voice_SOURCES = tests/raft/sim.c
nodist_whole_planted_one_voice_SOURCES = tests/sim/whole_planted_one_voice.c
whole_planted_one_voice_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"QUORUM-ACTS"' -DSIM_WITHIN=1000
whole_planted_one_voice_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_one_voice_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_one_voice.c: orchestrator/core/verdicts/verdict.c tests/explorer/plant.sh
	$(plant) 's/return needed < 2 \&\& count->seers >= 2 ? 2 : needed;/return needed > 0 ? 1 : needed;/'

# A new leader forgets what was spent.
whole_planted_budget_SOURCES = tests/raft/sim.c
nodist_whole_planted_budget_SOURCES = tests/sim/whole_planted_budget.c
whole_planted_budget_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"BUDGET"' -DSIM_WITHIN=1000
whole_planted_budget_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_budget_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_budget.c: orchestrator/core/verdicts/controller_facts.c tests/explorer/plant.sh
	$(plant) \
	  's/^        core->controllers\[i\].presence = PRESENCE_UNCONFIRMED;/&\n    for (int32_t i = 0; i < core_service_count(core); i++) core_change_service(core, core_service(core, i))->moves.count = 0;\n    for (int32_t i = 0; i < core_member_count(core); i++) core_change_member(core, core_member(core, i))->restarts.count = 0;/'

# What the log has forgotten of a controller is told again once, and then never more.
whole_planted_forgotten_SOURCES = tests/raft/sim.c
nodist_whole_planted_forgotten_SOURCES = tests/sim/whole_planted_forgotten.c
whole_planted_forgotten_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=1000
whole_planted_forgotten_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_forgotten_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_forgotten.c: orchestrator/quorum/members/presence.c tests/explorer/plant.sh
	$(plant) \
	  's/if (forgotten_index <= q->presence.told_index)/if (forgotten_index <= q->presence.told_index || q->presence.told_index > 0)/'

# What was granted is lost with a snapshot.
whole_planted_restored_SOURCES = tests/raft/sim.c
nodist_whole_planted_restored_SOURCES = tests/sim/whole_planted_restored.c
whole_planted_restored_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SERVERS=5 \
	-DSIM_EXPECTS='"SAME"' -DSIM_WITHIN=6000
whole_planted_restored_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_restored_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_restored.c: orchestrator/core/state/snapshot.c tests/explorer/plant.sh
	$(plant) \
	  's/^    visit_u32(v, &vip->wait_ms);/& if (v->mode == VISIT_READ) vip->wait_ms = vip->granted_lease_ms;/'

# The journal leaves out addresses.
whole_planted_journal_SOURCES = tests/raft/sim.c
nodist_whole_planted_journal_SOURCES = tests/sim/whole_planted_journal.c
whole_planted_journal_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"JOURNALED"' -DSIM_WITHIN=1000
whole_planted_journal_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_journal_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_journal.c: orchestrator/quorum/quorum.c tests/explorer/plant.sh
	$(plant) \
	  's/^        engine_journal(q->engine, \&row);/        if (line->event != EVENT_VIP) engine_journal(q->engine, \&row);/'

# The node does as anybody says.
whole_planted_epoch_SOURCES = tests/raft/sim.c tests/sim/whole_command.c tests/sim/whole_node.c
whole_planted_epoch_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_IGNORES_EPOCH=1 \
	-DSIM_EXPECTS='"NO-RESURRECTION"' $(IN_TRAPS)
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
	-DSIM_EXPECTS='"WAIT-OUT"' $(IN_TRAPS)
whole_planted_foreign_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_foreign_LDADD = libwhole.a $(WHOLE_LIBS)

# The node obeys every cluster that knows it.
whole_planted_rival_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_rival_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_OBEYS_ALL=1 \
	-DSIM_EXPECTS='"JOURNALED"' $(IN_TRAPS)
whole_planted_rival_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_rival_LDADD = libwhole.a $(WHOLE_LIBS)

# Nobody learns that a node is another cluster's.
whole_planted_claimed_SOURCES = tests/raft/sim.c
nodist_whole_planted_claimed_SOURCES = tests/sim/whole_planted_claimed.c
whole_planted_claimed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' $(IN_TRAPS)
whole_planted_claimed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_claimed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_claimed.c: orchestrator/actor/node_reach.c tests/explorer/plant.sh
	$(plant) 's/node_report_reach(node, false, node->claimed)/node_report_reach(node, true, "")/'

# Durations are measured by the time of day, which can be set.
whole_planted_clock_SOURCES = tests/raft/sim.c tests/sim/whole_sys.c
whole_planted_clock_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_MONOTONIC_IS_SET=1 \
	-DSIM_EXPECTS='"LEADER-FRESH"' $(IN_TRAPS)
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
whole_planted_twice_SOURCES = tests/raft/sim.c tests/sim/whole_command.c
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
	$(plant) 's/^        rest_until(p, ACQUIRE, 0);/        rest_until(p, STATUS, WATCH_MS);/'

# The next program for an address does not wait for the end of the one before.
whole_planted_two_programs_SOURCES = tests/raft/sim.c
nodist_whole_planted_two_programs_SOURCES = tests/sim/whole_planted_two_programs.c
whole_planted_two_programs_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"ONE-PROVIDER"' -DSIM_WITHIN=1000
whole_planted_two_programs_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_two_programs_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_two_programs.c: orchestrator/actor/providers.c tests/explorer/plant.sh
	$(plant) 's/!is_busy(actor, pending->address)/(running < 0 || !is_busy(actor, ""))/'

# Who led is not demoted before another one is promoted.
whole_planted_two_leaders_SOURCES = tests/raft/sim.c
nodist_whole_planted_two_leaders_SOURCES = tests/sim/whole_planted_two_leaders.c
whole_planted_two_leaders_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"ONE-PRIMARY"' -DSIM_WITHIN=1000
whole_planted_two_leaders_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_two_leaders_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_two_leaders.c: orchestrator/core/recovery/move.c tests/explorer/plant.sh
	$(plant) 's/!service_has_stop(s)/s->run != RUN_ACTIVE/'

# What an operator said does not run on a node that was away is not stopped there when that is back.
whole_planted_leftover_SOURCES = tests/raft/sim.c
nodist_whole_planted_leftover_SOURCES = tests/sim/whole_planted_leftover.c
whole_planted_leftover_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LIVENESS"' $(IN_TRAPS)
whole_planted_leftover_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_leftover_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_leftover.c: orchestrator/core/recovery/unconfirmed_stop.c tests/explorer/plant.sh
	$(plant) 's/if (!may_run(core, s, member) ||/if (core != NULL || !may_run(core, s, member) ||/'

# An address is granted although nothing is to be done.
whole_planted_observed_SOURCES = tests/raft/sim.c
nodist_whole_planted_observed_SOURCES = tests/sim/whole_planted_observed.c
whole_planted_observed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"OBSERVE"' -DSIM_WITHIN=1000
whole_planted_observed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_observed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_observed.c: orchestrator/core/recovery/recovery.c tests/explorer/plant.sh
	$(plant) 's/= !s->is_observed \&\& decide_is_automatic/= decide_is_automatic/'

# What would be done is done in the head only, and nobody is told.
whole_planted_untold_SOURCES = tests/raft/sim.c
nodist_whole_planted_untold_SOURCES = tests/sim/whole_planted_untold.c
whole_planted_untold_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"JOURNALED"' -DSIM_WITHIN=1000
whole_planted_untold_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_untold_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_untold.c: orchestrator/core/recovery/move.c tests/explorer/plant.sh
	$(plant) 's/s->is_observed ? "would " : ""/s->is_observed ? "" : ""/'

# The next holder opens its guard while the address is still configured from an earlier lease.
whole_planted_unprepared_SOURCES = tests/raft/sim.c tests/sim/whole_node.c
whole_planted_unprepared_CPPFLAGS = $(WHOLE_CPPFLAGS) -DWHOLE_NODE_OPENS_OVER_ADDRESS=1 \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_unprepared_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_unprepared_LDADD = libwhole.a $(WHOLE_LIBS)

# Every failover counts as the declaration that the service is stopped.
whole_planted_switchover_SOURCES = tests/raft/sim.c
nodist_whole_planted_switchover_SOURCES = tests/sim/whole_planted_switchover.c
whole_planted_switchover_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"ONE-PRIMARY"' -DSIM_WITHIN=2000
whole_planted_switchover_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_switchover_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_switchover.c: orchestrator/machine/fact_message.c tests/explorer/plant.sh
	$(plant) 's/is_stopped = m->stopped;/is_stopped = true;/'

# A roll declares a service stopped to move it back from an unreachable node.
whole_planted_roll_declares_SOURCES = tests/raft/sim.c
nodist_whole_planted_roll_declares_SOURCES = tests/sim/whole_planted_roll_declares.c tests/sim/whole_planted_roll_declares_too.c
whole_planted_roll_declares_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"ONE-PRIMARY"' -DSIM_WITHIN=2000
whole_planted_roll_declares_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_roll_declares_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_roll_declares.c: orchestrator/machine/roll.c tests/explorer/plant.sh
	$(plant) 's/^    step->request.author = ROLL_AUTHOR;/& step->request.is_stopped = true;/'
tests/sim/whole_planted_roll_declares_too.c: orchestrator/machine/roll_decide.c tests/explorer/plant.sh
	$(plant) 's/&& is_beyond_stop(core, service)/& \&\& service < 0/'

# An old primary that returns during maintenance is not demoted.
whole_planted_spared_SOURCES = tests/raft/sim.c
nodist_whole_planted_spared_SOURCES = tests/sim/whole_planted_spared.c
whole_planted_spared_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"ONE-PRIMARY"' -DSIM_WITHIN=2000
whole_planted_spared_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_spared_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_spared.c: orchestrator/core/recovery/unconfirmed_stop.c tests/explorer/plant.sh
	$(plant) 's/core->rules < RULES_SAFE_MAINTENANCE && //'

# A failover accepts any known loss.
whole_planted_max_lag_SOURCES = tests/raft/sim.c
nodist_whole_planted_max_lag_SOURCES = tests/sim/whole_planted_max_lag.c
whole_planted_max_lag_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"DATA-FIRST"' -DSIM_WITHIN=2000
whole_planted_max_lag_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_max_lag_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_max_lag.c: orchestrator/core/replication/promotion.c tests/explorer/plant.sh
	$(plant) 's/return f->loss <= j->r->max_lag ||/return f->loss != POSITION_UNKNOWN ||/'

# Synchronous replication that is on again is taken to cover earlier writes.
whole_planted_floor_SOURCES = tests/raft/sim.c
nodist_whole_planted_floor_SOURCES = tests/sim/whole_planted_floor.c
whole_planted_floor_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"DATA-FIRST"' -DSIM_WITHIN=2000
whole_planted_floor_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_floor_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_floor.c: orchestrator/core/replication/replication.c tests/explorer/plant.sh
	$(plant) 's/r->has_led && copies > r->copies/r->has_led \&\& copies > r->copies + 9/'

# A local write makes a standby the newest.
whole_planted_errant_SOURCES = tests/raft/sim.c
nodist_whole_planted_errant_SOURCES = tests/sim/whole_planted_errant.c
whole_planted_errant_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"DATA-FIRST"' -DSIM_WITHIN=2000
whole_planted_errant_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_errant_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_errant.c: orchestrator/core/replication/replication.c tests/explorer/plant.sh
	$(plant) \
	  's/else if (before->is_known && !may_be_ahead)/else if (before->is_known \&\& !may_be_ahead \&\& member < 0)/'

# A rejoin discards what only the standbys have, after the primary went back.
whole_planted_went_back_SOURCES = tests/raft/sim.c
nodist_whole_planted_went_back_SOURCES = tests/sim/whole_planted_went_back.c
whole_planted_went_back_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"DATA-FIRST"' -DSIM_WITHIN=2000
whole_planted_went_back_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_went_back_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_went_back.c: orchestrator/core/replication/rejoin.c tests/explorer/plant.sh
	$(plant) 's/if (r->lost.is_known)/if (r->lost.is_known \&\& member < 0)/'

# A roll does not count synchronous standbys.
whole_planted_standbys_SOURCES = tests/raft/sim.c
nodist_whole_planted_standbys_SOURCES = tests/sim/whole_planted_standbys.c
whole_planted_standbys_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"NO-HARM"' -DSIM_WITHIN=2000
whole_planted_standbys_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_standbys_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_standbys.c: orchestrator/core/replication/standbys.c tests/explorer/plant.sh
	$(plant) 's/return required > r->synchronous ? .*/return 0 * required;/'

# The command of a roll does not wait for a rejoin on its node.
whole_planted_rejoining_SOURCES = tests/raft/sim.c
nodist_whole_planted_rejoining_SOURCES = tests/sim/whole_planted_rejoining.c
whole_planted_rejoining_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"ONE-RECOVERY"' -DSIM_WITHIN=2000
whole_planted_rejoining_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_rejoining_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_rejoining.c: orchestrator/machine/roll_obstacles.c tests/explorer/plant.sh
	$(plant) 's/is_moving(core, m, why) || is_worked_on(core, m, why) ||/is_moving(core, m, why) ||/'

# Drained nodes count as failed.
whole_planted_drained_SOURCES = tests/raft/sim.c
nodist_whole_planted_drained_SOURCES = tests/sim/whole_planted_drained.c
whole_planted_drained_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"LIVENESS"' -DSIM_WITHIN=2000
whole_planted_drained_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_drained_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_drained.c: orchestrator/core/diagnosis/common_cause.c tests/explorer/plant.sh
	$(plant) 's/own->in_maintenance && core->rules >= RULES_SAFE_MAINTENANCE/own->in_maintenance \&\& i < 0/'

# A leader that only the shared disk confirms does not doubt its own network.
whole_planted_unplugged_SOURCES = tests/raft/sim.c
nodist_whole_planted_unplugged_SOURCES = tests/sim/whole_planted_unplugged.c
whole_planted_unplugged_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"QUORUM-ACTS LIVENESS"' -DSIM_WITHIN=2000
whole_planted_unplugged_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_unplugged_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_unplugged.c: orchestrator/quorum/connectivity_report.c tests/explorer/plant.sh
	$(plant) 's/if (!status.is_unanswered)/if (!status.is_unanswered || q != NULL)/'

# The failure analysis recognizes a controller on a node only by its name.
whole_planted_hosts_SOURCES = tests/raft/sim.c
nodist_whole_planted_hosts_SOURCES = tests/sim/whole_planted_hosts.c
whole_planted_hosts_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"PREDICTED"' -DSIM_WITHIN=2000
whole_planted_hosts_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_hosts_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_hosts.c: orchestrator/core/verdicts/controllers.c tests/explorer/plant.sh
	$(plant) 's/return c->node > 0 ?/return c->node < 0 ?/'

# One of two controllers extends leases without a term of its own.
whole_planted_pair_term_SOURCES = tests/raft/sim.c
nodist_whole_planted_pair_term_SOURCES = tests/sim/whole_planted_pair_term.c
whole_planted_pair_term_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_EXPECTS='"LEADER-FRESH WAIT-OUT ONE-HOLDER"' $(IN_PAIR)
whole_planted_pair_term_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_pair_term_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_pair_term.c: orchestrator/quorum/peers/peers_feeds.c tests/explorer/plant.sh
	$(plant) \
	  's/lead->term != 0 && lead->term == status.own_term;/true;/' 's/lead->leading && lead->term == status.own_term/lead->leading/'

# It extends what its committed state grants, although its log has the release.
whole_planted_pair_ahead_SOURCES = tests/raft/sim.c
nodist_whole_planted_pair_ahead_SOURCES = tests/sim/whole_planted_pair_ahead.c
whole_planted_pair_ahead_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_PAIR)
whole_planted_pair_ahead_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_pair_ahead_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_pair_ahead.c: orchestrator/quorum/pair/pair.c tests/explorer/plant.sh
	$(plant) \
	  's/    if (!pair->is_ahead_broken)$$/    if (!pair->is_ahead_broken \&\& q->machine.core == NULL)/'

# The standby comes back and leads before it can extend the leases.
whole_planted_pair_yield_SOURCES = tests/raft/sim.c
nodist_whole_planted_pair_yield_SOURCES = tests/sim/whole_planted_pair_yield.c
whole_planted_pair_yield_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_EXPECTS='"NO-HARM"' $(IN_PAIR)
whole_planted_pair_yield_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_pair_yield_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_pair_yield.c: orchestrator/quorum/pair/pair.c tests/explorer/plant.sh
	$(plant) \
	  's/engine_yield(q->engine, yields)/engine_yield(q->engine, false)/' 's/pair->is_reconnecting = linked > 0/pair->is_reconnecting = linked > 1/'

# The failure analysis does not know that commits need standbys.
whole_planted_commits_SOURCES = tests/raft/sim.c
nodist_whole_planted_commits_SOURCES = tests/sim/whole_planted_commits.c
whole_planted_commits_CPPFLAGS = $(WHOLE_CPPFLAGS) -DSIM_SCENARIO='"drills"' \
	-DSIM_EXPECTS='"PREDICTED"' -DSIM_SERVERS=1 -DSIM_WITHIN=2000
whole_planted_commits_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_commits_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_commits.c: orchestrator/simulation/failure_world.c tests/explorer/plant.sh
	$(plant) 's/return standbys < needed;/return standbys > needed;/'

# ephor-node counts a lease from the arrival of its line, and not to its date.
whole_planted_holder_late_SOURCES = tests/raft/sim.c
nodist_whole_planted_holder_late_SOURCES = tests/sim/whole_planted_holder_late.c
whole_planted_holder_late_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_TRAPS)
whole_planted_holder_late_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_holder_late_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_holder_late.c: actions/node/holder_hold.c tests/explorer/plant.sh
	$(plant) 's/guard_ms = lease->until_ms - holder->now_ms/guard_ms = holder->line.cap_ms/'

# ephor-node obeys an earlier leader.
whole_planted_holder_epoch_SOURCES = tests/raft/sim.c
nodist_whole_planted_holder_epoch_SOURCES = tests/sim/whole_planted_holder_epoch.c
whole_planted_holder_epoch_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"NO-RESURRECTION"' $(IN_TRAPS)
whole_planted_holder_epoch_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_holder_epoch_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_holder_epoch.c: actions/node/holder_leader.c tests/explorer/plant.sh
	$(plant) \
	  's/if (epoch < leader.epoch)/if (epoch < 0)/' 's/if (epoch > leader.epoch /if (epoch != leader.epoch /'
