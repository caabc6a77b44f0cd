/* The settings of checks of type snmp, and the rules between them. */
#include "checks/kinds/list.h"
#include "checks/kinds/snmp/table.h"
#include "orchestrator/base/text.h"
#include "orchestrator/config/schema/rows.h"

#include <math.h>

static void verify_selection(const struct kind_verifier *check)
{
    const char *column = check->text(check, "select_oid"), *value = check->text(check, "select");
    char why[SNMP_TEXT_SIZE];
    struct snmp_wanted wanted;
    struct oid oid;
    if (column == NULL || value == NULL || !oid_parse(column, &oid))
        return;
    const char *names = snmp_parse_wanted(value, &oid, &wanted);
    if (names == NULL)
        return;
    text_format(why, sizeof(why), "is not a value of %s: write one of %s", column, names);
    check->reject(check, "select", why);
}

static void verify_version(const struct kind_verifier *check)
{
    const char *version = check->text(check, "version"), *user = check->text(check, "user");
    bool has_user = user != NULL && user[0] != '\0';
    if (version != NULL && has_user != (strcmp(version, "3") == 0))
        check->reject(check, "version",
                      has_user ? "has no users: remove version or user"
                               : "needs a login: set user as well");
}

static void verify(const struct kind_verifier *check)
{
    static const char *const oids[] = {"oid", "names_oid", "total_oid", "select_oid"};
    static const struct {
        const char *setting, *needs, *text;
    } pairs[] = {
        {"rows", "names_oid", "needs names_oid, the column with the names, such as \"ifName\""},
        {"select", "select_oid", "needs select_oid, a column such as \"ifAdminStatus\""},
        {"select_oid", "select", "needs select, the value of the rows to check, such as \"1\""},
        {"auth", "user", "is for SNMPv3: set user as well"},
        {"context", "user", "is for SNMPv3: set user as well"},
        {"auth", "secret_file", "needs a password: set secret_file as well"},
        {"privacy", "auth", "needs authentication: set auth as well"},
        {"privacy_secret_file", "privacy", "is not used without a cipher: set privacy as well"},
    };
    struct oid oid;
    const char *scale = check->text(check, "scale");
    for (size_t i = 0; i < sizeof(oids) / sizeof(oids[0]); i++)
        if (check->text(check, oids[i]) != NULL && !oid_parse(check->text(check, oids[i]), &oid))
            check->reject(
                check, oids[i],
                "is not an OID: write numbers such as \"1.3.6.1.2.1.1.3.0\", or one of the "
                "names in check-types.md");
    for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++)
        if (check->text(check, pairs[i].setting) != NULL &&
            check->text(check, pairs[i].needs) == NULL)
            check->reject(check, pairs[i].setting, pairs[i].text);
    if (check->text(check, "user") != NULL && check->text(check, "secret_file") != NULL &&
        check->text(check, "auth") == NULL)
        check->reject(check, "user", "has a password: set auth as well, such as \"sha256\"");
    if (scale != NULL && !isnormal(snmp_parse_number(scale)))
        check->reject(check, "scale", "is not a factor: write a number such as \"8\" or \"0.1\"");
    verify_selection(check);
    verify_version(check);
}

#define OWN .only = "snmp", .flags = CONF_PARAM | CONF_NO_EMPTY

static const struct conf_row rows[] = {
    TEXT("checks.*.oid", TEXT, 511, OWN,
         .help = "Object to read, such as \"1.3.6.1.2.1.1.3.0\" or \"sysUpTime.0\"; with "
                 "names_oid, a column of a table. Required. See check-types.md for examples."),
    TEXT("checks.*.names_oid", TEXT, 511, OWN,
         .help = "Column with the names of the rows. If it is the same as oid, the name of a row "
                 "is its index."),
    ARRAY("checks.*.rows", TEXT, PATTERNS_MAX, OWN | CONF_HAS_MACROS,
          .help = "Shell patterns for the names of the rows to read. A pattern that begins with ! "
                  "excludes rows. If no pattern includes rows, all others are read. A check reads "
                  "up to 1024 rows."),
    TEXT("checks.*.select_oid", TEXT, 511, OWN,
         .help = "Second column that selects rows, such as \"ifAdminStatus\"."),
    TEXT("checks.*.select", TEXT, 255, OWN,
         .help = "Value that a row must have in select_oid, written like expect. Rows with another "
                 "value are left out; rows without a value are checked."),
    TEXT("checks.*.total_oid", TEXT, 511, OWN,
         .help = "Object or column of which the value is a share, in percent. Rows whose total is "
                 "0 are skipped."),
    DURATION("checks.*.rate", SECOND, DAY, OWN,
             .help =
                 "Makes the value the increase per second, averaged over at least this time. Many "
                 "devices update their counters only every 10 seconds; \"1m\" suits them."),
    TEXT("checks.*.scale", TEXT, 31, OWN,
         .help = "Factor for the value, such as \"8\" for bits or \"0.1\" for tenths of a degree."),
    CHOICE("checks.*.version", "1|2c|3", OWN,
           .help = "Version of SNMP. If not set, 3 with user and otherwise 2c."),
    CHOICE("checks.*.auth", "md5|sha1|sha224|sha256|sha384|sha512", OWN,
           .help = "Authentication protocol of SNMPv3. Its password is in secret_file."),
    CHOICE("checks.*.privacy", "aes128|aes192|aes256", OWN, .help = "Encryption of SNMPv3."),
    TEXT("checks.*.privacy_secret_file", PATH, 1023, OWN,
         .help = "File with the privacy password, mode 0600. If not set, secret_file is used."),
    TEXT("checks.*.context", TEXT, 255, OWN | CONF_HAS_MACROS, .help = "Context of SNMPv3."),
    END,
};

const struct kind_settings settings_snmp = {
    .takes = "trend|user|secret_file|expect|no_data|warning|critical",
    .needs = "oid",
    .rows = rows,
    .verify = verify};
