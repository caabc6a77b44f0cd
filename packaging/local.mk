# The release archive, and what makes packages of it.
EXTRA_DIST += .gitattributes packaging/commit packaging/commit.sh packaging/ephor.spec packaging/node_command.sh \
	debian/changelog debian/clean debian/control debian/copyright debian/rules debian/source/format \
	debian/ephor.dirs debian/ephor.install debian/ephor.postinst debian/ephor.postrm debian/ephor.prerm \
	debian/ephor-node.postinst debian/ephor-node.prerm \
	debian/ephor-database-checks.install debian/ephor-dev.install debian/ephor-node.install \
	debian/ephor.lintian-overrides debian/ephor-node.lintian-overrides

# The same bytes from the same commit, whoever makes the archive, where and when.
REPRODUCIBLE_TAR = tar --format=ustar --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX,a-s \
	--mtime=@$${SOURCE_DATE_EPOCH:-$$($(srcdir)/packaging/commit.sh time)}
# All of tests/ is included, so that no list of its files has to be maintained.
dist-hook:
	chmod -R u+w '$(distdir)/tests'
	(cd $(srcdir) && { git ls-files tests 2>/dev/null | grep . || find tests -type f ! -name '*.pyc'; }) | \
	  tar -C $(srcdir) -c -T - | tar -C '$(distdir)' -x
	rm -f '$(distdir)/packaging/commit'
	$(srcdir)/packaging/commit.sh stamp >'$(distdir)/packaging/commit'

TESTS += tests/packages/test_version.sh
FAST_TESTS += tests/packages/test_removal.sh tests/releases/test_downgrade.sh tests/releases/test_formats.py
TESTS += tests/releases/test_interface.py tests/releases/test_killed.py

# The objects of ephor-node for nodes without its package; configure.ac chooses the libraries.
pkglibexec_PROGRAMS += ephor-node-portable
ephor_node_portable_SOURCES =
ephor_node_portable_DEPENDENCIES = $(ephor_node_OBJECTS) libholder.a libbase.a
ephor_node_portable_LDADD = $(ephor_node_portable_DEPENDENCIES) $(PORTABLE_LIBS)
