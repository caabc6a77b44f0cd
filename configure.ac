AC_PREREQ([2.71])
dnl The version number; CONTRIBUTING.md, "Making a release".
AC_INIT([ephor], [0.5.0~dev15], [], [ephor])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_SRCDIR([orchestrator/ephord.c])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects tar-ustar dist-xz no-dist-gzip -Wall -Wno-portability])
dnl Automake has no option for a reproducible archive: see packaging/local.mk.
am__tar='$(REPRODUCIBLE_TAR) -chf - "$$tardir"'
AM_SILENT_RULES([yes])
AC_CONFIG_HEADERS([config.h])

AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
AM_PROG_AR
AC_PROG_AWK
AC_PROG_RANLIB
PKG_PROG_PKG_CONFIG

AC_CHECK_PROG([PROTOC_C], [protoc-c], [protoc-c])
AS_IF([test -z "$PROTOC_C"],
  [AC_MSG_ERROR([protoc-c not found; install protobuf-c-compiler])])
AC_CHECK_PROG([MSGFMT], [msgfmt], [msgfmt])
AS_IF([test -z "$MSGFMT"], [AC_MSG_ERROR([msgfmt not found; install gettext])])

dnl The kept libraries, each with the Debian package that brings it.
m4_define([EPHOR_NEED], [PKG_CHECK_MODULES([$1], [$2], [],
  [AC_MSG_ERROR([$2 not found; install $3])])])
EPHOR_NEED([UV], [libuv >= 1.40], [libuv1-dev])
EPHOR_NEED([CURL], [libcurl >= 7.74], [libcurl4-openssl-dev])
EPHOR_NEED([SSH2], [libssh2 >= 1.10], [libssh2-1-dev])
EPHOR_NEED([SSL], [openssl >= 3.0], [libssl-dev])
EPHOR_NEED([MHD], [libmicrohttpd >= 0.9.70 gnutls >= 3.7], [libmicrohttpd-dev libgnutls28-dev])
EPHOR_NEED([JANSSON], [jansson >= 2.13], [libjansson-dev])
EPHOR_NEED([SQLITE], [sqlite3 >= 3.34], [libsqlite3-dev])
EPHOR_NEED([PROTOBUF_C], [libprotobuf-c >= 1.3], [libprotobuf-c-dev])
EPHOR_NEED([CAPNG], [libcap-ng >= 0.7], [libcap-ng-dev])
EPHOR_NEED([ZLIB], [zlib], [zlib1g-dev])
EPHOR_NEED([ZSTD], [libzstd >= 1.4.5], [libzstd-dev])
EPHOR_NEED([IDN2], [libidn2 >= 2.2], [libidn2-dev])
EPHOR_NEED([NGHTTP2], [libnghttp2 >= 1.41], [libnghttp2-dev])
EPHOR_NEED([PCRE2], [libpcre2-8 >= 10.34], [libpcre2-dev])
EPHOR_NEED([XXHASH], [libxxhash >= 0.8], [libxxhash-dev])
EPHOR_NEED([YAML], [yaml-0.1 >= 0.2.2], [libyaml-dev])
EPHOR_NEED([LIBCONFIG], [libconfig >= 1.5], [libconfig-dev])
EPHOR_NEED([NFTNL], [libnftnl >= 1.1 libmnl >= 1.0], [libnftnl-dev libmnl-dev])
EPHOR_NEED([NETTLE], [nettle >= 3.4], [nettle-dev])
EPHOR_NEED([CHECK], [check >= 0.15], [check])

dnl Messages may be compressed, so every program that reads them needs both libraries.
PROTOBUF_C_CFLAGS="$PROTOBUF_C_CFLAGS $ZSTD_CFLAGS"
PROTOBUF_C_LIBS="$PROTOBUF_C_LIBS $ZSTD_LIBS"

dnl Client libraries of databases, for the shared objects in checks/modules/ alone.
PKG_CHECK_MODULES([PQ], [libpq >= 14], [have_pq=yes], [have_pq="no; install libpq-dev"])
PKG_CHECK_MODULES([MARIADB], [libmariadb >= 3.3], [have_mariadb=yes],
  [have_mariadb="no; install libmariadb-dev"])
AM_CONDITIONAL([HAVE_PQ], [test "$have_pq" = yes])
AM_CONDITIONAL([HAVE_MARIADB], [test "$have_mariadb" = yes])

AC_ARG_WITH([jose], [AS_HELP_STRING([--without-jose], [omit logins with OpenID Connect])])
have_jose=no
AS_IF([test "x$with_jose" != xno],
  [PKG_CHECK_MODULES([JOSE], [jose >= 11], [have_jose=yes], [have_jose="no; install libjose-dev"])])
AS_IF([test "$have_jose" = yes], [AC_DEFINE([HAVE_JOSE], [1], [libjose verifies ID tokens.])],
  [test "x$with_jose" = xyes], [AC_MSG_ERROR([jose not found; install libjose-dev])])

dnl For ephor-quorum-zookeeper alone. The library has no pkg-config file.
AC_CHECK_LIB([zookeeper_mt], [zookeeper_init2], [have_zookeeper=yes],
  [have_zookeeper="no; install libzookeeper-mt-dev"])
AM_CONDITIONAL([HAVE_ZOOKEEPER], [test "$have_zookeeper" = yes])

dnl Debian 12 builds its packages with GCC 12, which knows C23 by the name of its draft.
AC_MSG_CHECKING([for the option that selects C23])
ephor_saved="$CFLAGS"
for EPHOR_STANDARD in -std=c23 -std=c2x none; do
  CFLAGS="$ephor_saved $EPHOR_STANDARD"
  AC_COMPILE_IFELSE([AC_LANG_SOURCE([[@<:@@<:@nodiscard@:>@@:>@ int f(void);]])], [break])
done
CFLAGS="$ephor_saved"
AC_MSG_RESULT([$EPHOR_STANDARD])
AS_IF([test "$EPHOR_STANDARD" = none], [AC_MSG_ERROR([$CC does not compile C23; install GCC 16])])
AC_SUBST([EPHOR_STANDARD])

dnl Warnings, probed one by one so that another compiler still builds. Constants are enums here, also those that
dnl are multiplied by fractions.
EPHOR_CFLAGS=
for flag in -Wall -Wextra -Wshadow -Wconversion -Wswitch-enum -Wstrict-prototypes \
    -Wmissing-prototypes -Wformat=2 -Wvla -Wpointer-arith -Wwrite-strings -Wno-enum-float-conversion -fno-strict-aliasing \
    -fstack-protector-strong -fstack-clash-protection -fcf-protection -fPIE; do
  AC_MSG_CHECKING([whether $CC accepts $flag])
  ephor_saved="$CFLAGS"
  CFLAGS="$CFLAGS -Werror $flag"
  AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [])],
    [AC_MSG_RESULT([yes])
     EPHOR_CFLAGS="$EPHOR_CFLAGS $flag"],
    [AC_MSG_RESULT([no])])
  CFLAGS="$ephor_saved"
done
EPHOR_LDFLAGS="-pie -Wl,--as-needed -Wl,-z,relro -Wl,-z,now"

AC_ARG_ENABLE([werror], [AS_HELP_STRING([--enable-werror], [make warnings errors (for CI)])])
AS_IF([test "x$enable_werror" = xyes], [EPHOR_CFLAGS="$EPHOR_CFLAGS -Werror"])
AC_ARG_ENABLE([sanitize],
  [AS_HELP_STRING([--enable-sanitize], [build everything with ASan and UBSan])])
AS_IF([test "x$enable_sanitize" = xyes],
  [EPHOR_CFLAGS="$EPHOR_CFLAGS -fsanitize=address,undefined -fno-sanitize-recover=undefined -fno-omit-frame-pointer"
   EPHOR_CPPFLAGS="-D__SANITIZE_ADDRESS__=1" dnl as gcc has it
  ],
  [EPHOR_CPPFLAGS="-D_FORTIFY_SOURCE=2"])
AM_CONDITIONAL([SANITIZE], [test "x$enable_sanitize" = xyes])
AC_ARG_ENABLE([fuzzer],
  [AS_HELP_STRING([--enable-fuzzer], [fuzz targets with libFuzzer; needs CC=clang (make check-fuzz)])])
AS_IF([test "x$enable_fuzzer" = xyes],
  [EPHOR_CFLAGS="$EPHOR_CFLAGS -fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=undefined"
   EPHOR_CPPFLAGS=])
AM_CONDITIONAL([FUZZER], [test "x$enable_fuzzer" = xyes])
AC_ARG_ENABLE([coverage], [AS_HELP_STRING([--enable-coverage], [count executed lines])])
AS_IF([test "x$enable_coverage" = xyes], [EPHOR_CFLAGS="$EPHOR_CFLAGS --coverage"])
dnl Files above 2 GiB and times after 2038 where a long has 32 bits; elsewhere they change nothing.
EPHOR_CPPFLAGS="-D_FILE_OFFSET_BITS=64 -D_TIME_BITS=64 $EPHOR_CPPFLAGS"
AC_SUBST([EPHOR_CFLAGS])
AC_SUBST([EPHOR_CPPFLAGS])
AC_SUBST([EPHOR_LDFLAGS])

dnl The ephor-node that ephorctl copies to nodes contains as many of its libraries as this system has archives of.
dnl Debian 13 has all. Debian 12 lacks that of libmnl, which nodes have because iproute2 needs it.
AC_MSG_CHECKING([how to link ephor-node-portable])
ephor_saved="$CFLAGS" ephor_saved_libs="$LIBS"
CFLAGS="$CFLAGS $EPHOR_CFLAGS"
for PORTABLE_LIBS in "-static-pie $NFTNL_LIBS $NETTLE_LIBS" "-l:libnftnl.a -l:libnettle.a $NFTNL_LIBS" \
    "$NFTNL_LIBS $NETTLE_LIBS"; do
  dnl Sanitizers do not work in a static program.
  AS_CASE(["$EPHOR_CFLAGS $PORTABLE_LIBS"], [*-fsanitize*-static-pie*], [continue])
  LIBS="$PORTABLE_LIBS"
  AC_LINK_IFELSE([AC_LANG_PROGRAM([void *nftnl_rule_alloc(void);], [return !nftnl_rule_alloc();])], [break])
done
CFLAGS="$ephor_saved" LIBS="$ephor_saved_libs"
AC_MSG_RESULT([$PORTABLE_LIBS])
AC_SUBST([PORTABLE_LIBS])

dnl Hundreds of test programs are linked again after each change, which takes minutes with the default linker.
AC_MSG_CHECKING([how to link tests])
ephor_saved="$LDFLAGS"
for TEST_LINKER in "-fuse-ld=mold -Wl,--no-threads" -fuse-ld=gold ""; do
  LDFLAGS="$ephor_saved $TEST_LINKER"
  AC_RUN_IFELSE([AC_LANG_PROGRAM([], [])], [break], [], [:])
done
LDFLAGS="$ephor_saved"
AC_MSG_RESULT([${TEST_LINKER:-as usual}])
AS_IF([test "x$enable_fuzzer" = xyes], [TEST_LINKER="$TEST_LINKER -fsanitize=fuzzer"])
AC_SUBST([TEST_LINKER])

AC_ARG_WITH([systemdsystemunitdir],
  [AS_HELP_STRING([--with-systemdsystemunitdir=DIR], [where the systemd unit goes])],
  [], [with_systemdsystemunitdir=auto])
AS_IF([test "x$with_systemdsystemunitdir" = xauto],
  [PKG_CHECK_VAR([systemdsystemunitdir], [systemd], [systemdsystemunitdir], [],
    [systemdsystemunitdir='${prefix}/lib/systemd/system'])],
  [systemdsystemunitdir="$with_systemdsystemunitdir"])
AC_SUBST([systemdsystemunitdir])

dnl Automake would start three processes for each of thousands of dependency files that do not exist yet.
AC_CONFIG_FILES([Makefile],
  [ephor_depfiles=$(sed -n 's,^include \(.*\)..DEPDIR.\(/.*\.Po\) .*,\1.deps\2,p' Makefile)
   echo "$ephor_depfiles" | sed 's,/[[^/]]*$,,' | uniq | xargs -r mkdir -p
   echo "$ephor_depfiles" | xargs -r touch])
AC_CONFIG_FILES([tests/harness/paths.h])
AC_OUTPUT
AC_MSG_NOTICE([checks that log in to PostgreSQL: $have_pq])
AC_MSG_NOTICE([checks that log in to MySQL and MariaDB: $have_mariadb])
AC_MSG_NOTICE([ZooKeeper as the quorum: $have_zookeeper])
AC_MSG_NOTICE([logins with OpenID Connect: $have_jose])
