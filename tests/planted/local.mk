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

# $(call build_bug,PROGRAM)
build_bug = $(AM_V_GEN)python3 $(srcdir)/tests/planted/build.py $(srcdir) $@ $(CC) $(DEFS) $(DEFAULT_INCLUDES) \
	$(or $($1_CPPFLAGS),$(AM_CPPFLAGS)) $(CPPFLAGS) $(or $($1_CFLAGS),$(AM_CFLAGS)) $(CFLAGS) $(AM_LDFLAGS) $(LDFLAGS) \
	$(addprefix $(srcdir)/,$($1_SOURCES)) $($1_LDADD) $(LIBS)
planted/explorer/%.bug: explorer$(EXEEXT) $(BUGS)
	$(call build_bug,explorer)
planted/lease_explorer/%.bug: lease_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,lease_explorer)
planted/promise_explorer/%.bug: promise_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,promise_explorer)
planted/raft_explorer/%.bug: raft_explorer$(EXEEXT) $(BUGS)
	$(call build_bug,raft_explorer)
planted/sim/%.bug: sim$(EXEEXT) $(BUGS)
	$(call build_bug,sim)
planted/whole/%.bug: whole$(EXEEXT) $(BUGS)
	$(call build_bug,whole)
planted/problems/%.bug: problems$(EXEEXT) $(BUGS)
	$(call build_bug,problems)
