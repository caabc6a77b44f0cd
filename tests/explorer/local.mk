# The explorer: every state that a small cluster can reach, checked for what must never happen. The
# core is compiled anew with small texts, so that states are small.
EXPLORER_CPPFLAGS = $(AM_CPPFLAGS) -DNAME_SIZE=8 -DID_SIZE=24 -DTEXT_SIZE=8 -DADDRESS_SIZE=8 \
	-DINTERFACE_SIZE=8 -DCONTROLLERS_MAX=3 -DBUDGET_MAX=3 -DEFFECTS_MAX=16 -DFAILED_STOPS_MAX=2 \
	-DSTRETCH_MS=10000 -DPAUSES_MAX=1 -DPOSITION_PARTS_MAX=3
EXPLORER_CFLAGS = $(AM_CFLAGS) -O2

check_LIBRARIES += libexplorer.a
libexplorer_a_CPPFLAGS = $(EXPLORER_CPPFLAGS)
libexplorer_a_CFLAGS = $(EXPLORER_CFLAGS)
libexplorer_a_SOURCES = \
	tests/explorer/act.c tests/explorer/canonical.c tests/explorer/invariants.c \
	tests/explorer/replicas.c tests/explorer/replicas.h \
	tests/explorer/search.c tests/explorer/search.h \
	tests/explorer/world.c tests/explorer/world.h \
	orchestrator/core/state/adopt.c orchestrator/core/diagnosis/common_cause.c orchestrator/core/verdicts/controllers.c \
	orchestrator/core/rules/budget.c \
	orchestrator/core/core.c \
	orchestrator/core/rules/decide.c orchestrator/core/rules/decide_allowed.c orchestrator/core/rules/decide_member.c orchestrator/core/diagnosis/diagnose.c \
	orchestrator/core/diagnosis/diagnose_text.c orchestrator/core/rules/explain.c \
	orchestrator/core/recovery/fence.c orchestrator/core/rules/fit.c orchestrator/core/rules/rule_trace.c \
	orchestrator/core/verdicts/observer_census.c orchestrator/core/journal.c orchestrator/core/recovery/unconfirmed_stop.c \
	orchestrator/core/recovery/activity.c orchestrator/core/verdicts/controller_facts.c orchestrator/core/recovery/active_members.c \
	orchestrator/core/state/records.c orchestrator/core/verdicts/tally.c \
	orchestrator/core/recovery/move_compare.c orchestrator/core/replication/position.c orchestrator/core/replication/promotion.c \
	orchestrator/core/replication/rejoin.c orchestrator/core/replication/replication.c orchestrator/core/replication/replication_health.c \
	orchestrator/core/recovery/move.c orchestrator/core/recovery/move_state.c \
	orchestrator/core/state/names.c orchestrator/core/recovery/orders.c orchestrator/core/recovery/recovery.c \
	orchestrator/core/addresses/lease_times.c orchestrator/core/addresses/vips.c \
	orchestrator/core/recovery/restart.c orchestrator/core/rules/rules.c orchestrator/core/addresses/vip_visibility.c \
	orchestrator/core/state/snapshot.c orchestrator/core/addresses/partners.c \
	orchestrator/core/rules/profile.c \
	orchestrator/core/state/snapshot_whole.c orchestrator/core/rules/target_node.c orchestrator/core/addresses/foreign_address.c \
	orchestrator/core/rules/address_loss.c orchestrator/core/rules/command_limit.c orchestrator/core/rules/move_limits.c \
	orchestrator/core/recovery/spread.c orchestrator/core/state/stale.c orchestrator/core/step.c \
	orchestrator/core/diagnosis/outage.c \
	orchestrator/core/diagnosis/survey.c orchestrator/core/rules/pause.c orchestrator/core/rules/dependencies.c \
	orchestrator/core/verdicts/distribution.c orchestrator/core/verdicts/vantage.c orchestrator/core/verdicts/verdict.c \
	orchestrator/core/replication/standbys.c orchestrator/core/words.c

check_PROGRAMS += explorer
explorer_SOURCES = tests/explorer/explorer.c
explorer_CPPFLAGS = $(EXPLORER_CPPFLAGS)
explorer_CFLAGS = $(EXPLORER_CFLAGS)
explorer_LDADD = libexplorer.a libbase.a

# Does it find mistakes? Each of these has one planted in a copy of a file of the core, and succeeds
# if the explorer finds the invariant violated that the mistake breaks. The object with the mistake
# takes the place of the library's.
EXPLORER_PLANTED = planted_grant planted_unreachable planted_budget planted_older planted_settle \
	planted_stale planted_unknown planted_unheard planted_again planted_off planted_unfenced \
	planted_apart planted_observed planted_standby planted_full planted_left planted_frozen \
	planted_witness planted_declared planted_stall
EXTRA_DIST += tests/explorer/plant.sh
# Followed by sed scripts, it makes a copy of the first prerequisite that has a mistake.
plant = $(AM_V_GEN)sh $(srcdir)/tests/explorer/plant.sh $< $@

# A grant before the release is confirmed.
planted_grant_SOURCES = tests/explorer/explorer.c
nodist_planted_grant_SOURCES = tests/explorer/planted_grant.c tests/explorer/planted_grant_state.c \
	tests/explorer/planted_grant_vips.c
planted_grant_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"'
planted_grant_CFLAGS = $(EXPLORER_CFLAGS)
planted_grant_LDADD = libexplorer.a libbase.a
tests/explorer/planted_grant_vips.c: orchestrator/core/addresses/vips.c tests/explorer/plant.sh
	$(plant) 's/PRE(vip->holder == NONE .*/(void)0;/'
tests/explorer/planted_grant_state.c: orchestrator/core/recovery/move_state.c tests/explorer/plant.sh
	$(plant) 's/core_vip(core, i)->phase == VIP_RELEASING ||/false ||/'
tests/explorer/planted_grant.c: orchestrator/core/recovery/move.c tests/explorer/plant.sh
	$(plant) 's/if ((vip->phase == VIP_FREE && vip_addr/if ((vip->phase != VIP_GRANTED \&\& vip_addr/'

# A release on a node that cannot be reached counts as done.
planted_unreachable_SOURCES = tests/explorer/explorer.c
nodist_planted_unreachable_SOURCES = tests/explorer/planted_unreachable.c
planted_unreachable_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"'
planted_unreachable_CFLAGS = $(EXPLORER_CFLAGS)
planted_unreachable_LDADD = libexplorer.a libbase.a
tests/explorer/planted_unreachable.c: orchestrator/core/recovery/recovery.c tests/explorer/plant.sh
	$(plant) 's/if (result == RESULT_DONE ||/& result == RESULT_UNREACHABLE ||/'

# One move or restart more than the budget allows.
planted_budget_SOURCES = tests/explorer/explorer.c
nodist_planted_budget_SOURCES = tests/explorer/planted_budget.c
planted_budget_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"BUDGET"'
planted_budget_CFLAGS = $(EXPLORER_CFLAGS)
planted_budget_LDADD = libexplorer.a libbase.a
tests/explorer/planted_budget.c: orchestrator/core/rules/budget.c tests/explorer/plant.sh
	$(plant) 's/window_ms) < max)/window_ms) <= max)/'

# The outcome of an older order of the same address is believed.
planted_older_SOURCES = tests/explorer/explorer.c
nodist_planted_older_SOURCES = tests/explorer/planted_older.c
planted_older_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"NO-RESURRECTION"'
planted_older_CFLAGS = $(EXPLORER_CFLAGS)
planted_older_LDADD = libexplorer.a libbase.a
tests/explorer/planted_older.c: orchestrator/core/recovery/recovery.c tests/explorer/plant.sh
	$(plant) 's/ && core_vip(core, i)->order == f->outcome.order ?/ ?/'

# What follows from a step is left for the next fact.
planted_settle_SOURCES = tests/explorer/explorer.c
nodist_planted_settle_SOURCES = tests/explorer/planted_settle.c
planted_settle_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"RESUME"'
planted_settle_CFLAGS = $(EXPLORER_CFLAGS)
planted_settle_LDADD = libexplorer.a libbase.a
tests/explorer/planted_settle.c: orchestrator/core/recovery/recovery.c tests/explorer/plant.sh
	$(plant) 's/for (int n = 0; settle_once(core, service, effects); n++)/int n = 0; settle_once(core, service, effects);/'

# A node goes out of reach, and nobody thinks of its services.
planted_stale_SOURCES = tests/explorer/explorer.c
nodist_planted_stale_SOURCES = tests/explorer/planted_stale.c
planted_stale_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"LIVENESS"'
planted_stale_CFLAGS = $(EXPLORER_CFLAGS)
planted_stale_LDADD = libexplorer.a libbase.a
tests/explorer/planted_stale.c: orchestrator/core/verdicts/controller_facts.c tests/explorer/plant.sh
	$(plant) 's/stale_node(core, i);/(void)0;/'

# A service is moved because nobody knows how it is.
planted_unknown_SOURCES = tests/explorer/explorer.c
nodist_planted_unknown_SOURCES = tests/explorer/planted_unknown.c
planted_unknown_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"QUORUM-ACTS"'
planted_unknown_CFLAGS = $(EXPLORER_CFLAGS)
planted_unknown_LDADD = libexplorer.a libbase.a
tests/explorer/planted_unknown.c: orchestrator/core/rules/decide.c tests/explorer/plant.sh
	$(plant) 's/if (active->state == STATE_UNKNOWN)/if (false)/' \
	  's/if (active->state != STATE_CRITICAL)/if (active->state == STATE_OK)/'

# What observers say is kept, and nothing follows from it.
planted_unheard_SOURCES = tests/explorer/explorer.c
nodist_planted_unheard_SOURCES = tests/explorer/planted_unheard.c
planted_unheard_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"RESUME"'
planted_unheard_CFLAGS = $(EXPLORER_CFLAGS)
planted_unheard_LDADD = libexplorer.a libbase.a
tests/explorer/planted_unheard.c: orchestrator/core/verdicts/observer_census.c tests/explorer/plant.sh
	$(plant) 's/verdict_on_opinion(core, .*/(void)0;/'

# A verdict is another one when it is worked out again.
planted_again_SOURCES = tests/explorer/explorer.c
nodist_planted_again_SOURCES = tests/explorer/planted_again.c
planted_again_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"RESUME"'
planted_again_CFLAGS = $(EXPLORER_CFLAGS)
planted_again_LDADD = libexplorer.a libbase.a
tests/explorer/planted_again.c: orchestrator/core/verdicts/verdict.c tests/explorer/plant.sh
	$(plant) 's/round < 2/round < 0/'

# A node that is off is told to start things: it may be on again by then.
planted_off_SOURCES = tests/explorer/explorer.c
nodist_planted_off_SOURCES = tests/explorer/planted_off.c
planted_off_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"' \
	-DEXPLORER_ONLY='"fenced"'
planted_off_CFLAGS = $(EXPLORER_CFLAGS)
planted_off_LDADD = libexplorer.a libbase.a
tests/explorer/planted_off.c: orchestrator/core/recovery/orders.c tests/explorer/plant.sh
	$(plant) 's/return fence != FENCE_DONE .*/return fence < FENCE_COUNT;/'

# A service starts elsewhere while its old node is still being switched off.
planted_unfenced_SOURCES = tests/explorer/explorer.c
nodist_planted_unfenced_SOURCES = tests/explorer/planted_unfenced.c
planted_unfenced_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"ONE-RUNNER"' \
	-DEXPLORER_ONLY='"fenced"'
planted_unfenced_CFLAGS = $(EXPLORER_CFLAGS)
planted_unfenced_LDADD = libexplorer.a libbase.a
tests/explorer/planted_unfenced.c: orchestrator/core/recovery/move.c tests/explorer/plant.sh
	$(plant) '/^static bool advance_fencing/,/^}/s/node->fence == FENCE_DONE/node->fence != FENCE_IDLE/'

# Two services that are to be apart are put on one node.
planted_apart_SOURCES = tests/explorer/explorer.c
nodist_planted_apart_SOURCES = tests/explorer/planted_apart.c
planted_apart_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"APART"' -DEXPLORER_ONLY='"apart"'
planted_apart_CFLAGS = $(EXPLORER_CFLAGS)
planted_apart_LDADD = libexplorer.a libbase.a
tests/explorer/planted_apart.c: orchestrator/core/rules/fit.c tests/explorer/plant.sh
	$(plant) 's/if (dependency_is_apart(core, m->service, other))/if (false)/'

# An address is granted although nothing is to be done.
planted_observed_SOURCES = tests/explorer/explorer.c
nodist_planted_observed_SOURCES = tests/explorer/planted_observed.c
planted_observed_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"OBSERVE"' \
	-DEXPLORER_ONLY='"observed"'
planted_observed_CFLAGS = $(EXPLORER_CFLAGS)
planted_observed_LDADD = libexplorer.a libbase.a
tests/explorer/planted_observed.c: orchestrator/core/recovery/recovery.c tests/explorer/plant.sh
	$(plant) 's/= !s->is_observed \&\& decide_is_automatic/= decide_is_automatic/'

# Who came back as a standby stays one, and nobody leads.
planted_standby_SOURCES = tests/explorer/explorer.c
nodist_planted_standby_SOURCES = tests/explorer/planted_standby.c
planted_standby_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"LIVENESS"' \
	-DEXPLORER_ONLY='"nowhere else"'
planted_standby_CFLAGS = $(EXPLORER_CFLAGS)
planted_standby_LDADD = libexplorer.a libbase.a
tests/explorer/planted_standby.c: orchestrator/core/rules/decide.c tests/explorer/plant.sh
	$(plant) 's/ || s->can_promote;/;/'

# A spare node takes more than it has room for.
planted_full_SOURCES = tests/explorer/explorer.c
nodist_planted_full_SOURCES = tests/explorer/planted_full.c
planted_full_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"CAPACITY"' \
	-DEXPLORER_ONLY='"one spare"'
planted_full_CFLAGS = $(EXPLORER_CFLAGS)
planted_full_LDADD = libexplorer.a libbase.a
tests/explorer/planted_full.c: orchestrator/core/rules/fit.c tests/explorer/plant.sh
	$(plant) 's/if (node->capacity == 0 ||/if (node->capacity < UINT32_MAX ||/'

# Every node may be left, one after the other.
planted_left_SOURCES = tests/explorer/explorer.c
nodist_planted_left_SOURCES = tests/explorer/planted_left.c
planted_left_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"BUDGET"' \
	-DEXPLORER_ONLY='"nodes left"'
planted_left_CFLAGS = $(EXPLORER_CFLAGS)
planted_left_LDADD = libexplorer.a libbase.a
tests/explorer/planted_left.c: orchestrator/core/rules/decide_member.c tests/explorer/plant.sh
	$(plant) 's/if (core->failed_nodes_max == 0)/if (core->failed_nodes_max < UINT32_MAX)/'

# A service goes to a node that a file freezes.
planted_frozen_SOURCES = tests/explorer/explorer.c
nodist_planted_frozen_SOURCES = tests/explorer/planted_frozen.c
planted_frozen_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"QUORUM-ACTS"' \
	-DEXPLORER_ONLY='"frozen"'
planted_frozen_CFLAGS = $(EXPLORER_CFLAGS)
planted_frozen_LDADD = libexplorer.a libbase.a
tests/explorer/planted_frozen.c: orchestrator/core/rules/fit.c tests/explorer/plant.sh
	$(plant) 's/if (node->frozen\[0\] != .*/if (node->name[0] == 0)/'

# One standby too few is asked what it has, although it alone may have confirmed a write.
planted_witness_SOURCES = tests/explorer/explorer.c
nodist_planted_witness_SOURCES = tests/explorer/planted_witness.c
planted_witness_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"DATA-FIRST"' \
	-DEXPLORER_ONLY='"synchronous"'
planted_witness_CFLAGS = $(EXPLORER_CFLAGS)
planted_witness_LDADD = libexplorer.a libbase.a
tests/explorer/planted_witness.c: orchestrator/core/replication/promotion.c tests/explorer/plant.sh
	$(plant) 's/if (witnesses < needed)/if (witnesses + 1 < needed)/'

# Every requested move counts as the declaration that the service was stopped by hand.
planted_declared_SOURCES = tests/explorer/explorer.c
nodist_planted_declared_SOURCES = tests/explorer/planted_declared.c
planted_declared_CPPFLAGS = $(EXPLORER_CPPFLAGS) -DEXPLORER_EXPECTS='"ONE-RUNNER"' \
	-DEXPLORER_ONLY='"roles, no devices"'
planted_declared_CFLAGS = $(EXPLORER_CFLAGS)
planted_declared_LDADD = libexplorer.a libbase.a
tests/explorer/planted_declared.c: orchestrator/core/step.c tests/explorer/plant.sh
	$(plant) 's/f->request.is_stopped/f->index > 0/'

# The node's side of the lease protocol.
check_PROGRAMS += lease_explorer
VIRTUAL_TESTS += lease_explorer
lease_explorer_SOURCES = tests/explorer/lease_explorer.c tests/sim/kernel.c
lease_explorer_CFLAGS = $(EXPLORER_CFLAGS) $(XXHASH_CFLAGS)
lease_explorer_LDADD = libholder.a libbase.a $(XXHASH_LIBS) $(NETTLE_LIBS)

# ephor-node does not notice that a timeout has reached the kernel late.
planted_stall_SOURCES = $(lease_explorer_SOURCES)
nodist_planted_stall_SOURCES = tests/explorer/planted_stall.c
planted_stall_CPPFLAGS = $(AM_CPPFLAGS) -DEXPLORER_EXPECTS='"NO-RESURRECTION"'
planted_stall_CFLAGS = $(lease_explorer_CFLAGS)
planted_stall_LDADD = $(lease_explorer_LDADD)
tests/explorer/planted_stall.c: actions/node/holder_hold.c tests/explorer/plant.sh
	$(plant) 's/return is_in_time;/return true;/'

# The promises between nodes.
check_PROGRAMS += promise_explorer
VIRTUAL_TESTS += promise_explorer
promise_explorer_SOURCES = tests/explorer/promise_explorer.c tests/sim/kernel.c
promise_explorer_CFLAGS = $(lease_explorer_CFLAGS)
promise_explorer_LDADD = $(lease_explorer_LDADD)
EXPLORER_PLANTED += planted_any_partner planted_answered planted_superseded planted_unsaid

# The promise of one partner suffices.
planted_any_partner_SOURCES = $(promise_explorer_SOURCES)
nodist_planted_any_partner_SOURCES = tests/explorer/planted_any_partner.c
planted_any_partner_CPPFLAGS = $(AM_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"'
planted_any_partner_CFLAGS = $(lease_explorer_CFLAGS)
planted_any_partner_LDADD = $(lease_explorer_LDADD)
tests/explorer/planted_any_partner.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) \
	  's/lease->promised_ms\[i\] < asked_ms ?/(i == 0 || lease->promised_ms[i] > asked_ms) \&\& asked_ms > 0 ?/'

# A promise counts from its arrival.
planted_answered_SOURCES = $(promise_explorer_SOURCES)
nodist_planted_answered_SOURCES = tests/explorer/planted_answered.c
planted_answered_CPPFLAGS = $(AM_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"'
planted_answered_CFLAGS = $(lease_explorer_CFLAGS)
planted_answered_LDADD = $(lease_explorer_LDADD)
tests/explorer/planted_answered.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) 's/promised_ms\[place\] = promises->request.sent_ms/promised_ms[place] = holder->now_ms/'

# A session goes on promising after another one has taken the lead.
planted_superseded_SOURCES = $(promise_explorer_SOURCES)
nodist_planted_superseded_SOURCES = tests/explorer/planted_superseded.c
planted_superseded_CPPFLAGS = $(AM_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"'
planted_superseded_CFLAGS = $(lease_explorer_CFLAGS)
planted_superseded_LDADD = $(lease_explorer_LDADD)
tests/explorer/planted_superseded.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) 's/why) == STANDING_LEADS/why) <= STANDING_OUTRANKED/'

# A partner reports only its first promise.
planted_unsaid_SOURCES = $(promise_explorer_SOURCES)
nodist_planted_unsaid_SOURCES = tests/explorer/planted_unsaid.c
planted_unsaid_CPPFLAGS = $(AM_CPPFLAGS) -DEXPLORER_EXPECTS='"WAIT-OUT"'
planted_unsaid_CFLAGS = $(lease_explorer_CFLAGS)
planted_unsaid_LDADD = $(lease_explorer_LDADD)
tests/explorer/planted_unsaid.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) 's/promises->request.sent_ms > from->round.sent_ms/from->round.sent_ms == 0/'

CLEANFILES += tests/explorer/planted_*.c
