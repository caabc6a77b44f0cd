# Mistakes in the promises between nodes, planted as in plants.mk.
WHOLE_PLANTED += \
	whole_planted_no_partner whole_planted_unled whole_planted_unreported whole_planted_unended \
	whole_planted_any_partner whole_planted_answered whole_planted_superseded \
	whole_planted_unasked
IN_PROMISES = -DSIM_SCENARIO='"promises"' -DSIM_WITHIN=300

# A release by time waits for no partner.
whole_planted_no_partner_SOURCES = tests/raft/sim.c
nodist_whole_planted_no_partner_SOURCES = tests/sim/whole_planted_no_partner.c
whole_planted_no_partner_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_no_partner_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_no_partner_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_no_partner.c: orchestrator/actor/lease_expiry.c tests/explorer/plant.sh
	$(plant) \
	  's/pending->partner_count > 0 && pending->promises_end_ms == 0/pending->partner_count > PARTNERS_MAX/'

# It forgets that earlier sessions of a partner may have promised until this one led.
whole_planted_unled_SOURCES = tests/raft/sim.c
nodist_whole_planted_unled_SOURCES = tests/sim/whole_planted_unled.c
whole_planted_unled_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_unled_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_unled_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_unled.c: orchestrator/actor/lease_promises.c tests/explorer/plant.sh
	$(plant) 's/later(last_ms, promises->led_ms)/last_ms/'

# It ignores the promises that partners have reported.
whole_planted_unreported_SOURCES = tests/raft/sim.c
nodist_whole_planted_unreported_SOURCES = tests/sim/whole_planted_unreported.c
whole_planted_unreported_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_unreported_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_unreported_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_unreported.c: orchestrator/actor/lease_promises.c tests/explorer/plant.sh
	$(plant) 's/later(last_ms, promises->led_ms)/later(0 * last_ms, promises->led_ms)/'

# The partners change without a grant that has none.
whole_planted_unended_SOURCES = tests/raft/sim.c
nodist_whole_planted_unended_SOURCES = tests/sim/whole_planted_unended.c
whole_planted_unended_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_unended_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_unended_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_unended.c: orchestrator/core/addresses/partners.c tests/explorer/plant.sh
	$(plant) 's/^    if (vip->promises == PROMISES_USED &&/    if (vip->promises == PROMISES_ENDING \&\&/'

# The promise of one partner suffices.
whole_planted_any_partner_SOURCES = tests/raft/sim.c
nodist_whole_planted_any_partner_SOURCES = tests/sim/whole_planted_any_partner.c
whole_planted_any_partner_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_any_partner_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_any_partner_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_any_partner.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) \
	  's/lease->promised_ms\[i\] < asked_ms ?/(i == 0 || lease->promised_ms[i] > asked_ms) \&\& asked_ms > 0 ?/'

# A promise counts from its arrival.
whole_planted_answered_SOURCES = tests/raft/sim.c
nodist_whole_planted_answered_SOURCES = tests/sim/whole_planted_answered.c
whole_planted_answered_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_answered_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_answered_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_answered.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) 's/promised_ms\[place\] = promises->request.sent_ms/promised_ms[place] = holder->now_ms/'

# A session goes on promising after another one has taken the lead.
whole_planted_superseded_SOURCES = tests/raft/sim.c
nodist_whole_planted_superseded_SOURCES = tests/sim/whole_planted_superseded.c
whole_planted_superseded_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"WAIT-OUT ONE-HOLDER NO-RESURRECTION"' $(IN_PROMISES)
whole_planted_superseded_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_superseded_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_superseded.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) 's/why) == STANDING_LEADS/why) <= STANDING_OUTRANKED/'

# The holder does not ask for promises.
whole_planted_unasked_SOURCES = tests/raft/sim.c
nodist_whole_planted_unasked_SOURCES = tests/sim/whole_planted_unasked.c
whole_planted_unasked_CPPFLAGS = $(WHOLE_CPPFLAGS) \
	-DSIM_EXPECTS='"NO-HARM"' $(IN_PROMISES)
whole_planted_unasked_CFLAGS = $(WHOLE_CFLAGS)
whole_planted_unasked_LDADD = libwhole.a $(WHOLE_LIBS)
tests/sim/whole_planted_unasked.c: actions/node/holder_promises.c tests/explorer/plant.sh
	$(plant) 's/request.size > request.head_size/request.size < request.head_size/'
