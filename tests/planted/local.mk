# A test for each row of bugs.txt. It depends on the correct program, and so on all that both are made of.
BUGS = $(srcdir)/tests/planted/bugs.txt
# Automake would take $(shell ...) for the names of tests, but passes this kind of assignment on.
PLANTED != sed -n 's,^\([a-z][a-z0-9_/]*\) |.*,planted/\1.bug,p' $(BUGS)
TEST_EXTENSIONS = .bug
if !SANITIZE # what is found as shipped is found
VIRTUAL_TESTS += $(PLANTED)
endif
.SECONDARY: $(PLANTED)
clean-local: clean-planted
.PHONY: clean-planted
clean-planted:
	rm -rf planted

# $(call build_bug,PROGRAM). Most bugs are found sooner than they are built, so the build is made cheap.
BUG_FLAGS = -Og -g0 -Wno-error -pipe -Wl,-S $(TEST_LINKER)
build_bug = $(AM_V_GEN)sh $(srcdir)/tests/planted/build.sh $(srcdir) $@ '$(or $($1_LDADD),$(LDADD)) $(LIBS)' \
	$(CC) $(DEFS) $(DEFAULT_INCLUDES) $(or $($1_CPPFLAGS),$(AM_CPPFLAGS)) $(CPPFLAGS) \
	$(or $($1_CFLAGS),$(AM_CFLAGS)) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS) $(BUG_FLAGS) \
	$(addprefix $(srcdir)/,$($1_SOURCES))
planted/explorer/%.bug: explorer$(EXEEXT) $(BUGS)
	$(call build_bug,explorer)
planted/lease_explorer/%.bug: lease_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,lease_explorer)
planted/promise_explorer/%.bug: promise_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,promise_explorer)
planted/link_explorer/%.bug: link_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,link_explorer)
planted/raft_explorer/%.bug: raft_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,raft_explorer)
planted/sim/%.bug: sim$(EXEEXT) $(BUGS)
	$(call build_bug,sim)
planted/whole/%.bug: whole$(EXEEXT) $(BUGS)
	$(call build_bug,whole)
planted/generated_core/%.bug: generated_core$(EXEEXT) $(BUGS)
	$(call build_bug,generated_core)
planted/problems/%.bug: problems$(EXEEXT) $(BUGS)
	$(call build_bug,problems)
