# Translations of the status page, compiled into the program. See CONTRIBUTING.md.
LINGUAS = de
BUILT_SOURCES += orchestrator/status/catalogues.h
CLEANFILES += orchestrator/status/catalogues.h
EXTRA_DIST += po/catalogue.sh po/de.po
orchestrator/status/catalogues.h: po/de.po
	$(AM_V_GEN)$(MKDIR_P) orchestrator/status && { \
	  echo '/* Made from po/. */'; \
	  for language in $(LINGUAS); do \
	    $(MSGFMT) --check --no-hash --endianness=little -o $@.mo $(top_srcdir)/po/$$language.po || exit; \
	    echo "static const unsigned char catalogue_$$language[] = {"; \
	    od -An -v -tu1 $@.mo | sed 's/[0-9][0-9]*/&,/g'; \
	    echo '};'; \
	  done; } > $@.tmp && rm $@.mo && mv $@.tmp $@

.PHONY: update-po
update-po:
	$(srcdir)/po/catalogue.sh update
