# Disk Paxos: the explorer, the simulator, and both of them against planted mistakes.
PAXOS_TEST_CPPFLAGS = $(AM_CPPFLAGS) -DPAXOS_SLOTS=3
PAXOS_TEST_CFLAGS = $(AM_CFLAGS) -O2

# The objects with mistakes take the place of the core in this library.
check_LIBRARIES += libpaxossim.a
libpaxossim_a_CPPFLAGS = $(PAXOS_TEST_CPPFLAGS)
libpaxossim_a_CFLAGS = $(PAXOS_TEST_CFLAGS)
libpaxossim_a_SOURCES = orchestrator/paxos/paxos.c orchestrator/paxos/round.c \
	tests/paxos/explore.c tests/paxos/explore.h tests/paxos/simulate.c tests/paxos/simulate.h \
	tests/paxos/world.c tests/paxos/world.h

check_PROGRAMS += paxos_explorer paxos_sim paxos_planted
VIRTUAL_TESTS += paxos_sim
if !SANITIZE
VIRTUAL_TESTS += paxos_explorer paxos_planted
endif

paxos_explorer_SOURCES = tests/paxos/paxos_explorer.c
paxos_explorer_LDADD = libpaxossim.a libbase.a
paxos_sim_SOURCES = tests/paxos/paxos_sim.c
paxos_sim_LDADD = libpaxossim.a libbase.a

# SEEDS=n histories; FIRST=s begins elsewhere.
.PHONY: check-paxos
check-paxos: paxos_explorer paxos_sim
	./paxos_sim $${SEEDS:-2000000} $${FIRST:-1}
	./paxos_explorer --long

paxos_planted_SOURCES = tests/paxos/paxos_planted.c tests/paxos/planted.h
nodist_paxos_planted_SOURCES = tests/paxos/planted_paxos.c tests/paxos/planted_round.c
paxos_planted_CPPFLAGS = $(PAXOS_TEST_CPPFLAGS) -include $(srcdir)/tests/paxos/planted.h
paxos_planted_CFLAGS = $(PAXOS_TEST_CFLAGS)
paxos_planted_LDADD = libpaxossim.a libbase.a
CLEANFILES += $(nodist_paxos_planted_SOURCES)
plant = $(AM_V_GEN)sh $(srcdir)/tests/planted/plant.sh $< $@

tests/paxos/planted_paxos.c: orchestrator/paxos/paxos.c tests/planted/plant.sh tests/paxos/local.mk
	$(plant) 's/paxos->highest_ballot > paxos->ballot/(planted != IGNORES_HIGHER_BALLOT \&\& &)/' \
	  's/index = majority_value(paxos, values);/index = planted == MINORITY_COMMITS ? values[0] : majority_value(paxos, values);/' \
	  's/count += disk->has_promised/count += planted == MINORITY_PROMISES \&\& disk->has_promised; &/' \
	  's/!paxos_is_older(source, &disk->best.image)/(planted == ADOPTS_OLDER_IMAGE || &)/' \
	  's/paxos->held.blocks < source->blocks/(planted != ADOPTS_PART \&\& &)/' \
	  's/(paxos->highest_ballot \//((planted == CAMPAIGNS_BLIND ? 0 : paxos->highest_ballot) \//' \
	  's/disk->answered_ms - disk->changed_ms < paxos->params.timeout_ms/(planted == TRUSTS_DEAD_LEADER || &)/'

tests/paxos/planted_round.c: orchestrator/paxos/round.c tests/planted/plant.sh tests/paxos/local.mk
	$(plant) \
	  '/^bool paxos_is_older/,/^}/s/    if (a->ballot != b->ballot)/if (planted == LONGEST_IMAGE_WINS \&\& a->last_index != b->last_index) { return a->last_index < b->last_index; }\n&/' \
	  's/    if (a->is_valid != b->is_valid)/if (planted == BALLOT_CHOOSES_COPY \&\& a->ballot != b->ballot) { return a->ballot > b->ballot; }\n&/' \
	  's/disk->stable = copies\[.*/& if (planted == ONE_COPY_COUNTS) { disk->stable = disk->own; return true; }/' \
	  's/disk->area = !disk->own.area;/disk->area = planted == OVERWRITES_AREA ? disk->own.area : !disk->own.area;/' \
	  's/return disk->stable.is_valid &&/return planted == REUSES_AREA_EARLY ? true : disk->stable.is_valid \&\&/' \
	  '/^static void publish_if_copied/,/^}/s/if (/if (planted != PUBLISHES_EARLY \&\& /' \
	  's/if (disk->is_shown) {/if (disk->is_shown || planted == RETRIES_IN_OTHER_COPY) {/' \
	  's/!is_same(&copies\[disk->own.sequence % 2\], &disk->own)/(planted != TRUSTS_STALE_READ \&\& &)/' \
	  's/disk->stage == PAXOS_RECOVERED/planted != TRUSTS_FIRST_READ \&\& &/' \
	  's/if (ballot < disk->floor_ballot .*)) {/if (planted != IGNORES_ROLLBACK) &/' \
	  's/answered_ticket = disk->written_ticket/answered_ticket = planted == CONFIRMS_ON_ARRIVAL ? paxos->ticket : disk->written_ticket/' \
	  's/^    else$$/else if (planted != NEVER_SCRUBS)/'
