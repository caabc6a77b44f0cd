# Floor 3: what is done on nodes.
noinst_LIBRARIES += libactions.a
libactions_a_SOURCES = actions/channel.c actions/channel.h
nodist_libactions_a_SOURCES = actions/programs.c actions/gate.c
CLEANFILES += actions/programs.c actions/gate.c actions/gate
SHELL_PARTS = actions/scripts/memory.sh actions/scripts/lists.sh actions/scripts/leader.sh actions/scripts/role.sh \
	actions/scripts/addresses.sh actions/scripts/guard.sh actions/scripts/neighbours.sh actions/scripts/hold.sh \
	actions/scripts/renew.sh actions/scripts/lease.sh actions/scripts/agent.sh actions/scripts/order.sh \
	actions/scripts/bgp.sh actions/scripts/ready.sh actions/scripts/check.sh actions/scripts/roll.sh \
	actions/scripts/links.sh actions/scripts/start.sh actions/scripts/watch.sh actions/scripts/ports.sh actions/scripts/expiry.sh \
	actions/scripts/nat.sh actions/scripts/host_figures.sh actions/scripts/host.sh actions/scripts/limit.sh
EXTRA_DIST += $(SHELL_PARTS) actions/scripts/gate.sh

# Lines of text as those of a C string; "?" because of trigraphs.
C_LINES = -e 's/[\\"?]/\\&/g' -e 's/^/    "/' -e 's/$$/\\n"/'

# The shell programs as C strings, without comment lines and indentation: the name of each, then its files.
actions/programs.c: $(SHELL_PARTS)
	$(AM_V_GEN)$(MKDIR_P) actions && { \
	  echo '#include "actions/channel.h"'; \
	  for p in "lease memory lists leader addresses guard nat neighbours links ports expiry hold renew lease" \
	    "order memory limit agent role order" \
	    "ready memory limit agent bgp ready" "roll memory roll" \
	    "check memory limit agent host_figures host check" "start start" "watch memory watch"; do \
	    set -- $$p; echo "const char channel_$${1}_program[] ="; shift; \
	    for file; do \
	      sed -e '/^ *#/d' -e 's/^\(    \)*//' $(C_LINES) $(top_srcdir)/actions/scripts/$$file.sh; \
	    done; \
	    echo ';'; \
	  done; } > $@.tmp && mv $@.tmp $@

# Only ephorctl links these: the programs that prepare a node, and the scripts that they install.
SETUP_PARTS = actions/scripts/dialogue.sh actions/scripts/copy.sh actions/scripts/script.sh \
	actions/scripts/bundle.sh actions/scripts/postgres.sh
EXTRA_DIST += $(SETUP_PARTS)
nodist_libactions_a_SOURCES += actions/setup_programs.c
CLEANFILES += actions/setup_programs.c
actions/setup_programs.c: $(SETUP_PARTS) $(dist_databases_SCRIPTS)
	$(AM_V_GEN)$(MKDIR_P) actions && ( \
	  cd $(top_srcdir) && echo '#include "actions/channel.h"'; \
	  for p in copy script bundle postgres; do \
	    echo "const char channel_$${p}_program[] ="; \
	    sed -e '/^ *#/d' $(C_LINES) actions/scripts/dialogue.sh actions/scripts/$$p.sh; echo ';'; \
	  done; \
	  echo 'const struct channel_script channel_scripts[] = {'; \
	  for file in $(dist_databases_SCRIPTS); do \
	    echo "{\"$${file##*/}\","; sed $(C_LINES) $$file; echo '},'; \
	  done; \
	  echo '{NULL, NULL}};' ) > $@.tmp && mv $@.tmp $@

# The gate has them in it, and its comments: root of a node is to read what is installed there.
actions/gate: $(top_srcdir)/actions/scripts/gate.sh $(SHELL_PARTS)
	$(AM_V_GEN)$(MKDIR_P) actions && set -- && \
	  for path in $(SHELL_PARTS); do \
	    file=$${path##*/}; \
	    set -- "$$@" -e "/@$$file@/{" -e "r $(top_srcdir)/actions/scripts/$$file" -e d -e '}'; \
	  done && \
	  sed "$$@" $(top_srcdir)/actions/scripts/gate.sh >$@.tmp && chmod 755 $@.tmp && mv $@.tmp $@
actions/gate.c: actions/gate
	$(AM_V_GEN){ \
	  echo '#include "actions/channel.h"'; \
	  echo 'const char channel_gate[] ='; \
	  sed $(C_LINES) actions/gate; \
	  echo ';'; } > $@.tmp && mv $@.tmp $@

if !SANITIZE # they are shell
TESTS += tests/actor/test_scripts.py tests/actor/test_gate.py tests/actor/test_ready.py \
	tests/actor/test_check.py tests/actor/test_poor_nodes.py tests/actor/test_roll.py tests/actor/test_renew.py \
	tests/actor/test_batches.py \
	tests/actor/test_roll_recipe.py
endif
