# Manual pages and documents.
man_MANS += doc/ephord.8 doc/ephorctl.8 doc/ephor-gate.8 doc/ephor-node.8 doc/ephor-plugins.7 doc/ephor-providers.7
EXTRA_DIST += $(man_MANS) $(srcdir)/doc/*.md $(srcdir)/doc/decisions/*.md
dist_doc_DATA += doc/overview.svg doc/status-page.png

# These two copies of doc/settings.md are made with awk, because a cross build cannot run ephord.
nodist_man_MANS = ephor.conf.5
nodist_samples_DATA = reference.conf
CLEANFILES += ephor.conf.5 reference.conf
EXTRA_DIST += doc/ephor.conf.5 $(srcdir)/doc/generate/*.awk
READ_SETTINGS = $(AWK) -f $(srcdir)/doc/generate/read_settings.awk
ephor.conf.5: doc/generate/read_settings.awk doc/generate/manual_page.awk doc/settings.md doc/ephor.conf.5
	$(AM_V_GEN)$(READ_SETTINGS) -f $(srcdir)/doc/generate/manual_page.awk $(srcdir)/doc/settings.md \
	  $(srcdir)/doc/ephor.conf.5 >$@.tmp && mv $@.tmp $@
reference.conf: doc/generate/read_settings.awk doc/generate/reference_sample.awk doc/settings.md
	$(AM_V_GEN)$(READ_SETTINGS) -f $(srcdir)/doc/generate/reference_sample.awk $(srcdir)/doc/settings.md \
	  >$@.tmp && mv $@.tmp $@

# All documents go into one folder. References to files of the source become those to the installed files.
DOCUMENTS = README.md NEWS.md SECURITY.md ARCHITECTURE.md CONTRIBUTING.md doc/*.md doc/decisions/*.md
INSTALLED_REFERENCES = sed -E -e 's,\]\(doc/([A-Za-z/-]+\.(md|yaml|png|svg)),](\1,g' \
	-e 's,\]\(\.\./((\.\./)?[A-Z]+\.md),](\1,g' \
	-e 's,(man |`)doc/(ephor[a-z.-]*\.[578]),\1\2,g' \
	-e 's,(^|[^/a-z])doc/([a-z/-]+\.(md|yaml)),\1$(docdir)/\2,g' \
	-e 's,(\.\./)?etc/samples/,$(samplesdir)/,g'
install-data-hook:
	$(MKDIR_P) '$(DESTDIR)$(docdir)/decisions'
	for file in $$(cd '$(srcdir)' && echo $(DOCUMENTS)); do \
	  $(INSTALL_DATA) '$(srcdir)'/"$$file" '$(DESTDIR)$(docdir)'/"$${file#doc/}" && \
	  $(INSTALLED_REFERENCES) -i '$(DESTDIR)$(docdir)'/"$${file#doc/}" || exit; \
	done
	for page in $(man_MANS) $(nodist_man_MANS); do \
	  $(INSTALLED_REFERENCES) -i '$(DESTDIR)$(mandir)'/"man$${page##*.}/$${page#doc/}" || exit; \
	done
uninstall-hook:
	for file in $$(cd '$(srcdir)' && echo $(DOCUMENTS)); do rm -f '$(DESTDIR)$(docdir)'/"$${file#doc/}"; done

TESTS += tests/docs/test_settings_page.py
FAST_TESTS += tests/docs/test_references.py

# All examples of README.md and this folder, tried.
TESTS += tests/docs/test_examples.py
