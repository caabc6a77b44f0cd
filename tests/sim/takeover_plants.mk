# Mistakes in the takeovers of a pair, planted as in plants.mk.
WHOLE_PLANTED += \
	whole_planted_takeover_early whole_planted_takeover_deaf whole_planted_takeover_gap \
	whole_planted_takeover_hasty whole_planted_takeover_outranks whole_planted_takeover_unconfirmed

# It takes over before the other controller has noticed that it lacks the gateway.
whole_planted_takeover_early_SOURCES = tests/raft/sim.c
nodist_whole_planted_takeover_early_SOURCES = tests/sim/whole_planted_takeover_early.c
whole_planted_takeover_early_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LEADER-FRESH WAIT-OUT ONE-HOLDER"' $(IN_PAIR)
whole_planted_takeover_early_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_takeover_early_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_takeover_early.c: orchestrator/quorum/pair/gateway_rule.c tests/explorer/plant.sh
	$(plant) 's|> gap_max_ms(x_ms) + x_ms / 10|> x_ms / 2|'

# It keeps the addresses although the gateway does not answer.
whole_planted_takeover_deaf_SOURCES = tests/raft/sim.c
nodist_whole_planted_takeover_deaf_SOURCES = tests/sim/whole_planted_takeover_deaf.c
whole_planted_takeover_deaf_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LEADER-FRESH WAIT-OUT ONE-HOLDER"' $(IN_PAIR)
whole_planted_takeover_deaf_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_takeover_deaf_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_takeover_deaf.c: orchestrator/quorum/peers/peers_feeds.c tests/explorer/plant.sh
	$(plant) 's/until_ms = pair_extend_until_ms(q, /until_ms = now_mono_ms() + (/'

# A controller is connected again as soon as the gateway answers.
whole_planted_takeover_gap_SOURCES = tests/raft/sim.c
nodist_whole_planted_takeover_gap_SOURCES = tests/sim/whole_planted_takeover_gap.c
whole_planted_takeover_gap_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"LEADER-FRESH WAIT-OUT ONE-HOLDER COMPLETE"' $(IN_PAIR)
whole_planted_takeover_gap_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_takeover_gap_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_takeover_gap.c: orchestrator/quorum/pair/gateway_rule.c tests/explorer/plant.sh
	$(plant) 's/view->connected_ms != 0 && probe->gateway_answers/probe->gateway_answers/'

# After a takeover it does not wait for the lease either.
whole_planted_takeover_hasty_SOURCES = tests/raft/sim.c
nodist_whole_planted_takeover_hasty_SOURCES = tests/sim/whole_planted_takeover_hasty.c
whole_planted_takeover_hasty_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER"' $(IN_PAIR)
whole_planted_takeover_hasty_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_takeover_hasty_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_takeover_hasty.c: orchestrator/actor/actor.c tests/explorer/plant.sh
	$(plant) 's/lead->unrivalled ? actor->fresh_ms/lead->unrivalled ? 10 * actor->fresh_ms/'

# The controller that comes back keeps the addresses in a term above the takeover.
whole_planted_takeover_outranks_SOURCES = tests/raft/sim.c
nodist_whole_planted_takeover_outranks_SOURCES = tests/sim/whole_planted_takeover_outranks.c
whole_planted_takeover_outranks_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"NO-HARM"' $(IN_PAIR)
whole_planted_takeover_outranks_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_takeover_outranks_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_takeover_outranks.c: orchestrator/raft/election.c tests/explorer/plant.sh
	$(plant) 's/ || has_missed_takeover(raft))$$/)/'

# It goes on alone although the fence device has failed.
whole_planted_takeover_unconfirmed_SOURCES = tests/raft/sim.c
nodist_whole_planted_takeover_unconfirmed_SOURCES = tests/sim/whole_planted_takeover_unconfirmed.c
whole_planted_takeover_unconfirmed_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER COMPLETE"' \
	-DSIM_SCENARIO='"fenced_pair"' -DSIM_SERVERS=2 -DSIM_WITHIN=200
whole_planted_takeover_unconfirmed_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_takeover_unconfirmed_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_takeover_unconfirmed.c: orchestrator/quorum/pair/pair_fence.c tests/explorer/plant.sh
	$(plant) \
	  's/outcome->result == EPHOR__RESULT__RESULT_DONE/outcome->result != EPHOR__RESULT__RESULT_REFUSED/'
