/* Nagios' configuration as Ephor's. The expected readings were compared with what nagios4 -p writes
 * of the same definitions. */
#include "tests/harness/harness.h"
#include "tests/unit/import_fixture.h"

/* Names of definitions as the reader and templates leave them. */
static const struct nagios_definition *definition(enum nagios_type type, const char *setting,
                                                  const char *value)
{
    for (const struct nagios_definition *d = nagios.first[type]; d != NULL; d = d->next)
        if (nagios_get(d, setting) != NULL && strcmp(nagios_get(d, setting), value) == 0)
            return d;
    ck_abort_msg("there is none with %s %s", setting, value);
}

#define ASSERT_SETTING(host, setting, value) \
    ck_assert_pstr_eq(nagios_get(definition(NAGIOS_HOST, "host_name", host), setting), value)

/* The hosts on which the services of a description are, in their order. */
static void assert_hosts(const char *description, const char *wanted)
{
    char hosts[256] = "";
    for (const struct nagios_assignment *a = nagios.first_assignment; a != NULL; a = a->next)
        if (strcmp(nagios_get(a->service, "service_description"), description) == 0) {
            size_t used = strlen(hosts);
            snprintf(hosts + used, sizeof(hosts) - used, "%s%s", used == 0 ? "" : " ",
                     nagios_get(a->host, "host_name"));
        }
    ck_assert_str_eq(hosts, wanted);
}

/* ---------------------------------------------------------------- the reader */

TEST(lines_have_comments_and_go_on)
{
    read_text("# define host {\n"
              " ; nothing\n"
              "define host{ ignored\r\n"
              "  host_name   a ; the first one\n"
              "  alias one\n"
              "  alias a  #b \\; c;d \\\n"
              "     # e\n"
              "  display_name x\\\\\n"
              "  _Colour  red\n"
              "  \t}\n"
              "define host {\n host_name b\n}");
    ASSERT_SETTING("a", "alias", "a  #b ; c");
    ASSERT_SETTING("a", "display_name", "x\\");
    ASSERT_SETTING("a", "_COLOUR", "red");
    ASSERT_SETTING("b", "alias", NULL);
    ck_assert_uint_eq(definition(NAGIOS_HOST, "host_name", "a")->place.line, 3);
    ck_assert_uint_eq(nagios.notes.count, 0);
}

TEST(what_is_wrong_is_noted)
{
    read_text("hello\n"
              "define module {\n module_name x\n}\n"
              "define module {\n module_name y\n}\n"
              "define host {\n host_name a\n bogus 1\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("1 x a line that is neither a definition nor a setting (t.cfg:1)");
    ASSERT_HAS("2 x a 'module' is not imported (first t.cfg:2)");
    ASSERT_HAS("1 x bogus is not imported (t.cfg:10)");
    ASSERT_HAS("1 x a definition without its '}'");
}

TEST(other_letters_than_utf_8_are_noted)
{
    read_text("# M\xfcller\ndefine host {\n host_name a\n alias M\xc3\xbcller\n}\n");
    ck_assert_uint_eq(nagios.notes.count, 0);
    read_text("define host {\n host_name B\xfcro\n}\ndefine host {\n host_name B\xe4r\x80\n}\n");
    ck_assert_str_eq(nagios_get(nagios.first[NAGIOS_HOST]->next, "host_name"), "B\xc3\xbcro");
    ck_assert_str_eq(nagios_get(nagios.last[NAGIOS_HOST], "host_name"), "B\xc3\xa4r\xe2\x82\xac");
    nagios_write_notes(&nagios, "", &text);
    ASSERT_HAS(
        "2 x letters that are not UTF-8 were read as Latin-1: if they are others, convert "
        "the file, as with 'iconv -f cp1251 -t utf-8 t.cfg', and import again (first t.cfg:2)");
}

TEST(blanks_of_web_pages_are_blanks)
{
    read_text("define\xc2\xa0host {\n\xc2\xa0 host_name\xc2\xa0\xc2\xa0 a\n alias x\xc2\xa0y\n}\n");
    ASSERT_SETTING("a", "alias", "x\xc2\xa0y");
    ck_assert_uint_eq(nagios.notes.count, 0);
}

TEST(main_files_name_others)
{
    read_text("cfg_file=/x/a.cfg\ncfg_dir = b\nresource_file=r\ninterval_length=1\n"
              "$USER7$=a=b\n $USER8$=a;b\\;c#d \n$USER300$=x\nservice_check_timeout=10\n");
    ck_assert_uint_eq(nagios.files.count, 3);
    ck_assert_str_eq(nagios.files.first->key, "/x/a.cfg");
    ck_assert_str_eq(nagios.files.first->next->key, "b");
    ck_assert_str_eq(nagios.files.first->value, "t.cfg");
    ck_assert_str_eq(nagios.users[7], "a=b");
    ck_assert_str_eq(nagios.users[8], "a;b\\;c#d");
    ck_assert_uint_eq(nagios.service_timeout_s, 10);
}

/* As atoi: a comment may follow, and "01" is 1. */
TEST(numbers_end_at_what_is_none)
{
    read_text("service_check_timeout=20 # seconds\n"
              "define command {\n command_name c\n command_line /x\n}\n"
              "define host {\n host_name h\n}\n"
              "define service {\n name s\n host_name h\n check_command c\n register 0 # none\n}\n"
              "define service {\n use s\n service_description a\n"
              " max_check_attempts 1 # at once\n check_interval 7 # minutes\n}\n"
              "define service {\n use s\n service_description b\n"
              " active_checks_enabled 0 # sent\n check_freshness 1 # daily\n"
              " freshness_threshold 86400 # s\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("interval = \"7m\"; retry = \"1m\"; timeout = \"20s\"; fall = 1;");
    ASSERT_HAS("type = \"passive\"; alias = \"b\";\n    fresh = \"1d\";");
    ck_assert_uint_eq(nagios.written[2], 2);
}

TEST(settings_have_other_names)
{
    read_text("define command {\n command_name c\n command_line /x\n}\n"
              "define host {\n host_name h\n check_command c\n normal_check_interval 3\n"
              " retry_check_interval 2\n}\n"
              "define host {\n host_name off\n check_command c\n checks_enabled 0\n}\n"
              "define host {\n host_name demand\n check_command c\n check_interval 0\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("interval = \"5m\"; retry = \"1m\";");
    ASSERT_HAS("check_interval 0: Nagios checks only on demand");
    ASSERT_HAS("interval = \"3m\"; retry = \"2m\";");
    ASSERT_HAS("alias = \"host\";");
    ck_assert_uint_eq(nagios.notes.count, 0);
}

/* ---------------------------------------------------------------- templates */

TEST(the_leftmost_template_wins)
{
    read_text("define host {\n name a\n alias A\n address 1\n register 0\n}\n"
              "define host {\n name b\n alias B\n display_name B\n use c\n register 0\n}\n"
              "define host {\n name c\n display_name C\n parents C\n register 0\n}\n"
              "define host {\n host_name h\n use a, b\n address own\n}\n"
              "define host {\n host_name i\n use b,a\n alias null\n}\n"
              "define host {\n host_name j\n use nobody,a\n}\n");
    nagios_inherit(&nagios);
    ASSERT_SETTING("h", "alias", "A");
    ASSERT_SETTING("h", "address", "own");
    ASSERT_SETTING("h", "display_name", "B");
    ASSERT_SETTING("h", "parents", "C");
    ASSERT_SETTING("i", "alias", NULL);
    ASSERT_SETTING("i", "address", "1");
    ASSERT_SETTING("j", "alias", "A");
    ck_assert(!definition(NAGIOS_HOST, "host_name", "h")->is_abstract);
    ck_assert_str_eq(nagios.notes.first->key, "there is no template 'nobody'");
}

TEST(a_plus_adds_to_what_is_inherited)
{
    read_text("define host {\n name a\n hostgroups +ga\n register 0\n}\n"
              "define host {\n name b\n hostgroups gb\n register 0\n}\n"
              "define host {\n name n\n hostgroups null\n register 0\n}\n"
              "define host {\n host_name h1\n use a,b\n hostgroups +gx\n}\n"
              "define host {\n host_name h2\n use b,a\n hostgroups +gx\n}\n"
              "define host {\n host_name h3\n use a,b\n hostgroups null\n}\n"
              "define host {\n host_name h4\n use n,b\n hostgroups +gx\n}\n"
              "define host {\n host_name h5\n use a\n}\n");
    nagios_inherit(&nagios);
    ASSERT_SETTING("h1", "hostgroups", "gb,ga,gx");
    ASSERT_SETTING("h2", "hostgroups", "gb,gx");
    ASSERT_SETTING("h3", "hostgroups", NULL);
    ASSERT_SETTING("h4", "hostgroups", "gb,gx");
    ASSERT_SETTING("h5", "hostgroups", "ga");
}

/* ---------------------------------------------------------------- groups */

TEST(services_go_to_hosts_and_groups)
{
    read_text("define host {\n host_name h1\n hostgroups g\n}\n"
              "define host {\n host_name h2\n}\n"
              "define host {\n host_name h3\n}\n"
              "define host {\n name t\n host_name h4\n register 0\n}\n"
              "define hostgroup {\n hostgroup_name g\n members h2\n}\n"
              "define hostgroup {\n hostgroup_name nested\n members h3\n hostgroup_members g\n}\n"
              "define hostgroup {\n hostgroup_name but1\n members !h1\n hostgroup_members g\n}\n"
              "define service {\n service_description group\n hostgroup_name g\n}\n"
              "define service {\n service_description nested\n hostgroup_name nested\n}\n"
              "define service {\n service_description all\n host_name *\n}\n"
              "define service {\n service_description not\n host_name *, !h2\n}\n"
              "define service {\n service_description none\n host_name !h2\n}\n"
              "define service {\n service_description out\n hostgroup_name nested,!g\n}\n"
              "define service {\n service_description both\n host_name h3\n hostgroup_name g\n}\n"
              "define service {\n service_description but1\n hostgroup_name but1\n}\n"
              "define service {\n service_description other\n host_name h9,h1\n}\n");
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    assert_hosts("group", "h1 h2");
    assert_hosts("nested", "h1 h2 h3");
    assert_hosts("all", "h1 h2 h3");
    assert_hosts("not", "h1 h3");
    assert_hosts("none", "");
    assert_hosts("out", "h3");
    assert_hosts("both", "h1 h2 h3");
    assert_hosts("but1", "h2");
    assert_hosts("other", "h1");
}

/* People import a file of services alone. */
TEST(there_may_be_no_hosts)
{
    read_text("define service {\n service_description a\n host_name *\n}\n");
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    assert_hosts("a", "");
}

/* Hosts and services may name a group that Nagios does not show. */
TEST(groups_count_without_registration)
{
    read_text("define host {\n host_name h1\n hostgroups hidden\n}\n"
              "define host {\n name template\n}\n"
              "define hostgroup {\n hostgroup_name hidden\n register 0\n}\n"
              "define hostgroup {\n name template\n register 0\n}\n"
              "define service {\n service_description s\n hostgroup_name hidden\n"
              " active_checks_enabled 0\n}\n");
    nagios_write(&nagios, &text);
    assert_hosts("s", "h1");
    ASSERT_LACKS("hidden = true");
    ck_assert_uint_eq(nagios.notes.count, 0);
}

TEST(members_add_up)
{
    read_text("define host {\n host_name h1\n}\ndefine host {\n host_name h2\n}\n"
              "define host {\n host_name h3\n}\n"
              "define hostgroup {\n hostgroup_name a\n members h1\n members h2\n}\n"
              "define hostgroup {\n hostgroup_name b\n members h3\n members null\n}\n"
              "define hostgroup {\n hostgroup_name c\n hostgroup_members a\n"
              " hostgroup_members b\n}\n"
              "define service {\n service_description a\n hostgroup_name a\n}\n"
              "define service {\n service_description c\n hostgroup_name c\n}\n");
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    assert_hosts("a", "h1 h2");
    assert_hosts("c", "h1 h2 h3");
}

/* As nagios4 -p resolves them: a host behind a regular expression is one, too. */
TEST(names_can_be_regular_expressions)
{
    read_text("use_regexp_matching=1\n"
              "define host {\n host_name web1\n hostgroups ^in.*$\n}\n"
              "define host {\n host_name web2\n}\n"
              "define host {\n host_name xweb2\n}\n"
              "define hostgroup {\n hostgroup_name inner\n members ^x.*\n}\n"
              "define service {\n service_description some\n host_name ^web[0-9]+$\n}\n"
              "define service {\n service_description more\n host_name ^web1.*,web2\n}\n"
              "define service {\n service_description one\n host_name web2,^web1.*\n}\n"
              "define service {\n service_description all\n host_name *\n}\n"
              "define service {\n service_description group\n hostgroup_name i.+r\n}\n"
              "define service {\n service_description plain\n host_name web[12]\n}\n"
              "define service {\n service_description wrong\n host_name web(+\n}\n");
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    assert_hosts("some", "web1 web2");
    assert_hosts("more", "web1 web2 xweb2");
    assert_hosts("one", "web1 web2");
    assert_hosts("all", "web1 web2 xweb2");
    assert_hosts("group", "web1 xweb2");
    assert_hosts("plain", "");
    nagios_write_notes(&nagios, "", &text);
    ASSERT_HAS("there is no host 'web[12]'");
    ASSERT_HAS("'web(+' is not a regular expression");
    tear_down();
    set_up();
    read_text("use_regexp_matching=1\nuse_true_regexp_matching=1\n"
              "define host {\n host_name web1\n}\n"
              "define service {\n service_description true\n host_name web[12]\n}\n");
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    assert_hosts("true", "web1");
}

TEST(the_service_of_a_host_beats_that_of_its_group)
{
    read_text("define host {\n host_name h1\n}\ndefine host {\n host_name h2\n}\n"
              "define hostgroup {\n hostgroup_name g\n members *\n}\n"
              "define service {\n service_description s\n hostgroup_name g\n alias group\n"
              " check_command group\n}\n"
              "define service {\n service_description s\n host_name h2\n check_command own\n}\n");
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    assert_hosts("s", "h1 h2");
    ck_assert_str_eq(nagios_get(nagios.first_assignment->service, "check_command"), "group");
    ck_assert_str_eq(nagios_get(nagios.last_assignment->service, "check_command"), "own");
}

/* As nagios4 -p has them. */
TEST(of_equal_services_one_counts)
{
    static const char *const wanted[] = {"3", "2", "1", "2", "1"};
    static const char more[] =
        "define service {\n host_name h1\n service_description a\n check_command 3\n}\n";
    const struct nagios_assignment *a;
    read_text(
        "define host {\n host_name h1\n}\ndefine host {\n host_name h2\n}\n"
        "define hostgroup {\n hostgroup_name g1\n members h1\n}\n"
        "define hostgroup {\n hostgroup_name all\n members *\n}\n"
        "define service {\n host_name h1\n service_description a\n check_command 1\n}\n"
        "define service {\n host_name h1\n service_description a\n check_command 2\n}\n"
        "define service {\n host_name h1,h2\n service_description b\n check_command 1\n}\n"
        "define service {\n host_name h1\n service_description b\n check_command 2\n}\n"
        "define service {\n host_name h2\n service_description b\n check_command 2\n}\n"
        "define service {\n hostgroup_name all\n service_description c\n check_command 1\n}\n"
        "define service {\n hostgroup_name g1\n service_description c\n check_command 2\n}\n");
    nagios_read(&nagios, "u.cfg", more, strlen(more));
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    a = nagios.first_assignment;
    for (size_t i = 0; i < 5; i++, a = a->next)
        ck_assert_str_eq(nagios_get(a->service, "check_command"), wanted[i]);
    ck_assert_str_eq(nagios.hints.first->key,
                     "a second definition of 'a' on 'h1' is not used, as in Nagios");
    ck_assert_uint_eq(nagios.hints.count, 4);
    nagios_write_notes(&nagios, "", &text);
    ASSERT_HAS("left out: a definition of 'a' on 'h1', which another file defines, too");
}

/* That depends on the order of hosts; again as nagios4 -p has them. */
TEST(of_equal_services_of_groups_one_counts)
{
    static const struct {
        const char *groups, *last; /* where the last definition counts */
    } cases[] = {{"maz", "z"}, {"zma", "a"},   {"all", "m"},
                 {"own", "a"}, {"am,maz", ""}, {"maz,am", "z"}};
    char input[256];
    read_text("define host {\n host_name m\n hostgroups own\n}\n"
              "define host {\n host_name z\n hostgroups own\n}\n"
              "define host {\n host_name a\n hostgroups own\n}\n"
              "define hostgroup {\n hostgroup_name own\n}\n"
              "define hostgroup {\n hostgroup_name maz\n members m,a,z\n}\n"
              "define hostgroup {\n hostgroup_name zma\n members z,m,a\n}\n"
              "define hostgroup {\n hostgroup_name am\n members a,m\n}\n"
              "define hostgroup {\n hostgroup_name all\n members *\n}\n");
    for (size_t i = 0; i < 12; i++) {
        snprintf(input, sizeof(input),
                 "define service {\n hostgroup_name %s\n service_description %s\n"
                 " check_command %s\n}\n",
                 cases[i / 2].groups, cases[i / 2].groups, i % 2 == 0 ? "first" : "last");
        read_text(input);
    }
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    for (const struct nagios_assignment *a = nagios.first_assignment; a != NULL; a = a->next) {
        const char *name = nagios_get(a->service, "service_description");
        size_t i = 0;
        while (strcmp(cases[i].groups, name) != 0)
            i++;
        bool is_last = strcmp(cases[i].last, nagios_get(a->host, "host_name")) == 0;
        ck_assert_str_eq(nagios_get(a->service, "check_command"), is_last ? "last" : "first");
    }
}

/* ---------------------------------------------------------------- commands */

/* One service on the host "web.example" with that command_line and check_command. */
static void write_command(const char *line, const char *check)
{
    char input[1024];
    snprintf(input, sizeof(input),
             "$USER3$=s3cret\n"
             "define command {\n command_name c\n command_line %s\n}\n"
             "define host {\n host_name web.example\n alias The Web\n address6 2001:db8::1\n"
             " _port 80\n}\n"
             "define host {\n host_name db\n address 192.0.2.9\n}\n"
             "define service {\n host_name web.example\n service_description s\n"
             " check_command %s\n}\n",
             line, check);
    read_text(input);
    nagios_write(&nagios, &text);
}

#define ASSERT_COMMAND(line, check, wanted)      \
    do {                                         \
        tear_down();                             \
        set_up();                                \
        write_command(line, check);              \
        ASSERT_HAS("command = [ " wanted " ];"); \
    } while (0)

#define ASSERT_LEFT_OUT(line, check, why) \
    do {                                  \
        tear_down();                      \
        set_up();                         \
        write_command(line, check);       \
        ASSERT_LACKS("command = ");       \
        ASSERT_HAS("left out: " why);     \
    } while (0)

TEST(macros_are_expanded)
{
    ASSERT_COMMAND("$USER1$/x -H $HOSTADDRESS$ $ARG1$", "c!-a 'b c'",
                   "\"/usr/lib/nagios/plugins/x\", \"-H\", \"$ADDRESS$\", \"-a\", \"b c\"");
    ASSERT_COMMAND("/x '$ARG1$' $ARG2$", "c!a\\!b!$USER3$!", "\"/x\", \"a!b\", \"s3cret\"");
    ASSERT_COMMAND("/x '$ARG1$' b", "c", "\"/x\", \"\", \"b\"");
    ASSERT_HAS("$ARG1$ of 'c' is not set, and empty");
    ASSERT_COMMAND("/x $HOSTNAME$ $SERVICEDESC$ '$HOSTALIAS$' $_HOSTPORT$ '$$5'", "c",
                   "\"/x\", \"web.example\", \"s\", \"The Web\", \"80\", \"$$5\"");
    ASSERT_COMMAND("/x $HOSTADDRESS6$ $HOSTADDRESS6:db$", "c",
                   "\"/x\", \"2001:db8::1\", \"192.0.2.9\"");
    ASSERT_COMMAND("/x $HOSTADDRESS:db$ $_SERVICEX$ -", "c!a", "\"/x\", \"192.0.2.9\", \"-\"");
    ASSERT_HAS("$ARG1$ is set, but 'c' does not use it");
    ASSERT_COMMAND("/x '$HOSTNAME' -p '$HOSTADDRESS$'", "c",
                   "\"/x\", \"$$HOSTNAME\", \"-p\", \"$ADDRESS$\"");
    ASSERT_LEFT_OUT("/x $SERVICESTATEID:db:PING$", "c", "'c' needs $SERVICESTATEID:db:PING$");
    ASSERT_LEFT_OUT("/x $USER4$", "c", "$USER4$ is not set");
    ASSERT_LEFT_OUT("/x", "d!a", "there is no command 'd'");
    ASSERT_LEFT_OUT("$ARG1$", "c", "there is no program ''");
}

/* Nagios runs the command as it is. */
TEST(unknown_macros_stay)
{
    ASSERT_COMMAND("/x $PLUGINDIR$ $key$ '$OTHER$'", "c",
                   "\"/bin/sh\", \"-c\", \"/x $$PLUGINDIR$$ $$key$$ '$$OTHER$$'\"");
    ASSERT_HAS("'c' contains $PLUGINDIR$, which is not a Nagios macro");
    ck_assert_uint_eq(nagios.written[2], 1);
}

TEST(a_shell_knows_the_time)
{
    ASSERT_COMMAND("/x $TIMET$ $ARG1$", "c!a", "\"/bin/sh\", \"-c\", \"/x $$(date +%s) a\"");
    ASSERT_COMMAND("/x '$TIME$' \"$DATE$\"", "c",
                   "\"/bin/sh\", \"-c\", \"/x ''\\\"$$(date +%H:%M:%S)\\\"'' "
                   "\\\"$$(date +%m-%d-%Y)\\\"\"");
    ASSERT_COMMAND("/x $SHORTDATETIME$", "c",
                   "\"/bin/sh\", \"-c\", \"/x $$(date +%m-%d-%Y\\\\ %H:%M:%S)\"");
}

TEST(sudo_gets_new_privileges)
{
    static const char *const with[] = {"/usr/bin/sudo /x", "/usr/bin/env A=1 /usr/bin/sudo -n /x"};
    for (size_t i = 0; i < 2; i++) {
        tear_down();
        set_up();
        write_command(with[i], "c");
        ASSERT_HAS(" ]; new_privileges = true;\n");
        ASSERT_HAS("'c' runs sudo: its check has new_privileges = true");
    }
    ASSERT_COMMAND("/x /usr/bin/sudo", "c", "\"/x\", \"/usr/bin/sudo\"");
    ASSERT_HAS("'c' mentions sudo, which does not work in a plugin");
    ASSERT_LACKS("new_privileges = true;");
}

TEST(resource_checks_cannot_fail_over)
{
    read_text("define command {\n command_name c\n command_line /x/check_nrpe -c $ARG1$\n}\n"
              "define host {\n host_name a\n check_command c!check_load\n}\n"
              "define host {\n host_name b\n check_command c!alive\n}\n"
              "define service {\n host_name a\n service_description s\n"
              " check_command c!check_disk\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("\"check_load\" ]; failover = false;\n");
    ASSERT_HAS("\"alive\" ];\n");
    ASSERT_HAS("\"check_disk\" ];\n");
    ASSERT_HAS("a-s : { mode = \"observe\";");
}

TEST(one_controller_reads_a_log)
{
    read_text("define command {\n command_name c\n command_line /x/check_nrpe -c $ARG1$\n}\n"
              "define host {\n host_name a\n check_command c!check_log\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("\"check_log\" ]; vantage = 1;\n");
}

TEST(only_some_commands_need_a_shell)
{
    ASSERT_COMMAND(
        "/x \"a 'b' \\\"c\\\"\" 'd\"$$' e\\ f # g", "c",
        "\"/bin/sh\", \"-c\", \"/x \\\"a 'b' \\\\\\\"c\\\\\\\"\\\" 'd\\\"$$' e\\\\ f # g\"");
    ASSERT_COMMAND("/x \"a 'b' \\\"c\\\"\" 'd\"$$' e\\ f#g", "c",
                   "\"/x\", \"a 'b' \\\"c\\\"\", \"d\\\"$$\", \"e f#g\"");
    ASSERT_COMMAND("/x | tail -n 1", "c", "\"/bin/sh\", \"-c\", \"/x | tail -n 1\"");
    ASSERT_HAS("'c' needs a shell");
    ASSERT_COMMAND("/x a;b", "c", "\"/x\", \"a\""); /* a comment */
    ASSERT_COMMAND("A=1 /x", "c", "\"/bin/sh\", \"-c\", \"A=1 /x\"");
    ASSERT_COMMAND("/x A=1 *", "c", "\"/bin/sh\", \"-c\", \"/x A=1 *\"");
    ASSERT_COMMAND("/x --a=1 '*'", "c", "\"/x\", \"--a=1\", \"*\"");
    ASSERT_COMMAND("/x \"$(id)\"", "c", "\"/bin/sh\", \"-c\", \"/x \\\"$$(id)\\\"\"");
    ASSERT_COMMAND("/x 'open", "c", "\"/bin/sh\", \"-c\", \"/x 'open\"");
}

/* ---------------------------------------------------------------- the result */

static const char *no_program(struct nagios *n, const char *program)
{
    (void)n;
    return strcmp(program, "/there") == 0 ? program : NULL;
}

TEST(a_configuration_comes_out)
{
    nagios.find_program = no_program;
    read_text(
        "define command {\n command_name ping\n command_line /there $HOSTADDRESS$ $ARG1$\n}\n"
        "define command {\n command_name gone\n command_line /gone\n}\n"
        "define host {\n host_name web 1\n address 192.0.2.1\n parents sw,sw,nobody\n"
        " check_command ping!alive\n max_check_attempts 10\n}\n"
        "define host {\n host_name sw\n address 192.0.2.2\n parents web 1\n}\n"
        "define host {\n host_name odd\n address http://x\n}\n"
        "define service {\n host_name *\n service_description Current Load\n"
        " check_command ping!1\n check_interval 0.5\n retry_interval 10\n}\n"
        "define service {\n host_name sw\n service_description gone\n check_command gone\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("  # web 1, from t.cfg:9\n"
               "  web-1 : { address = \"192.0.2.1\"; transport = \"none\"; alias = \"web 1\"; "
               "checks = [ \"ping\" ]; "
               "parents = [ \"sw\" ]; };\n");
    ASSERT_HAS("  sw : { address = \"192.0.2.2\"; transport = \"none\"; };\n");
    ASSERT_HAS("  ping : {\n"
               "    scope = \"node\"; command = [ \"/there\", \"$ADDRESS$\", \"alive\" ];\n"
               "    interval = \"5m\"; retry = \"1m\"; timeout = \"30s\"; fall = 10;\n");
    ASSERT_HAS("  Current-Load : {\n"
               "    command = [ \"/there\", \"$ADDRESS$\", \"1\" ];\n"
               "    interval = \"30s\"; retry = \"10m\"; timeout = \"1m\";\n");
    ASSERT_HAS("  web-1-Current-Load : { mode = \"observe\"; members = ( { node = \"web-1\"; } ); "
               "checks = [ \"Current-Load\" ]; alias = \"Current Load\"; flaps_max = 3; "
               "flaps_window = \"10m\"; };\n");
    ASSERT_HAS("  sw-Current-Load : {");
    ASSERT_HAS("  odd : { address = \"x\"; transport = \"none\"; };\n");
    ASSERT_HAS("command = [ \"/there\", \"http://x\", \"1\" ];");
    ASSERT_LACKS("Current-Load-3");
    ASSERT_HAS("parents: there is no host 'nobody'");
    ASSERT_HAS("parents: a circle, through 'web 1'");
    ASSERT_HAS("the address 'http://x' is neither a host name nor an IP address");
    ASSERT_HAS("left out: there is no program '/gone' here");
    ASSERT_HAS("  # left out: gone on sw, from t.cfg:");
    ck_assert_uint_eq(nagios.written[0], 3);
    ck_assert_uint_eq(nagios.written[1], 3);
    ck_assert_uint_eq(nagios.written[2], 3);
}

TEST(any_text_is_an_address)
{
    read_text("define host {\n host_name a\n address www.example.org/docs/\n}\n"
              "define host {\n host_name b\n address 192.0.2.1:8080\n}\n"
              "define host {\n host_name c\n address 2001:db8::1/64\n}\n"
              "define host {\n host_name d 1\n address (none)\n}\n"
              "define host {\n host_name e 1\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("  a : { address = \"www.example.org\";");
    ASSERT_HAS("  b : { address = \"192.0.2.1\";");
    ASSERT_HAS("  c : { address = \"2001:db8::1\";");
    ASSERT_HAS("  d-1 : { address = \"d-1\";");
    ASSERT_HAS("  e-1 : { address = \"e-1\";");
}

/* On a terminal; the configuration has them all. */
TEST(the_summary_begins_with_what_is_lost)
{
    char input[128];
    read_text(
        "define command {\n command_name c\n command_line /x\n}\n"
        "define host {\n host_name h\n icon_image x.png\n event_handler e\n}\n"
        "define service {\n host_name h\n service_description s\n check_command c!unused\n}\n");
    for (int i = 0; i < 25; i++) {
        snprintf(
            input, sizeof(input),
            "define service {\n host_name h\n service_description s%d\n check_command c%d\n}\n", i,
            i);
        read_text(input);
    }
    nagios_write(&nagios, &text);
    ASSERT_HAS("there is no command 'c24'");
    ASSERT_HAS("settings that Ephor does not need");
    buf_clear(&text);
    nagios_write_summary(&nagios, &text);
    ck_assert(strncmp(buf_string(&text),
                      "Left out, with 25 of 26 services:\n    1 x left out: ", 50) == 0);
    ASSERT_HAS(
        "        and 5 more, at the end of the configuration\nChanged:\n    1 x event_handler");
    ASSERT_HAS("\nMinor remarks, at the end of the configuration: 2\n");
    ASSERT_LACKS("settings that Ephor does not need");
}

TEST(what_is_told_stays_passive)
{
    read_text("define command {\n command_name dummy\n command_line /x/check_dummy $ARG1$ old\n}\n"
              "define command {\n command_name real\n command_line /x/check_real\n}\n"
              "define host {\n host_name h\n active_checks_enabled 0\n}\n"
              "define service {\n name told\n host_name h\n active_checks_enabled 0\n"
              " register 0\n}\n"
              "define service {\n use told\n service_description Disk $\n check_freshness 1\n"
              " freshness_threshold 93600\n check_command dummy!2\n}\n"
              "define service {\n use told\n service_description Tape\n flap_detection_enabled 0\n "
              "check_command dummy!2\n}\n"
              "define service {\n use told\n service_description Real\n check_freshness 1\n"
              " check_interval 7\n check_command real\n}\n"
              "define service {\n use told\n service_description Off\n"
              " passive_checks_enabled 0\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("  host : {\n    type = \"passive\"; scope = \"node\"; alias = \"host\";\n");
    ASSERT_HAS("  Disk : {\n    type = \"passive\"; alias = \"Disk $\";\n"
               "    fresh = \"26h\"; stale_state = \"critical\";\n");
    ASSERT_HAS("alias = \"Tape\";\n    fresh = \"0s\";\n");
    ASSERT_HAS("checks = [ \"Tape\" ]; flaps_max = 0; };");
    ASSERT_HAS("checks = [ \"Real\" ]; flaps_max = 3; flaps_window = \"140m\"; };");
    ASSERT_HAS("alias = \"Real\";\n    fresh = \"7m\"; stale_state = \"unknown\";\n");
    ASSERT_HAS("a passive check without results is unknown");
    ASSERT_HAS("left out: 'Off' has neither active nor passive checks");
    ck_assert_uint_eq(nagios.written[2], 3);
}

/* ---------------------------------------------------------------- dependencies, names */

TEST(dependencies_become_what_inhibited_by_what)
{
#define SERVICE(host, name)                                                  \
    "define service {\n host_name " host "\n service_description " name "\n" \
    " active_checks_enabled 0\n}\n"
#define DEPENDENCY(text) "define servicedependency {\n" text "}\n"
#define CRITICAL " notification_failure_criteria w,c\n"
    read_text(
        "define host {\n host_name a\n address 192.0.2.1\n}\n"
        "define host {\n host_name b\n address 192.0.2.2\n}\n" /* */
        SERVICE("a,b", "NRPE") SERVICE("a,b", "Disk") SERVICE("b", "Web") SERVICE("a", "DB")
        /* on the same host each */
        DEPENDENCY(CRITICAL " host_name *\n service_description NRPE\n"
                            " dependent_service_description *\n")
            DEPENDENCY(CRITICAL " host_name a\n service_description DB,none\n"
                                " dependent_host_name b\n dependent_service_description Web\n")
                DEPENDENCY(CRITICAL " host_name b\n service_description Web\n"
                                    " dependent_host_name a\n dependent_service_description DB\n")
                    DEPENDENCY(
                        " execution_failure_criteria u\n host_name a\n service_description DB\n"
                        " dependent_service_description Disk\n"));
    nagios_write(&nagios, &text);
    ASSERT_HAS("checks = [ \"Disk\" ]; inhibited_by = [ \"a-NRPE\" ]; flaps_max");
    ASSERT_HAS("checks = [ \"Disk\" ]; inhibited_by = [ \"b-NRPE\" ]; flaps_max");
    ASSERT_HAS("checks = [ \"Web\" ]; inhibited_by = [ \"b-NRPE\", \"a-DB\" ]; flaps_max");
    ASSERT_HAS("checks = [ \"DB\" ]; inhibited_by = [ \"a-NRPE\" ]; flaps_max");
    ASSERT_HAS("checks = [ \"NRPE\" ]; flaps_max");
    ASSERT_HAS("a servicedependency names 'none', which is on none of its hosts");
    ASSERT_HAS("left out: a dependency of 'DB' on itself");
    ASSERT_HAS("does not apply while the other service is critical");
}

TEST(service_groups_depend_on_each_other)
{
    read_text("define host {\n host_name a\n}\ndefine host {\n host_name b\n}\n"
              "define servicegroup {\n servicegroup_name db\n members a,DB\n}\n"
              "define servicegroup {\n servicegroup_name web\n}\n"
              "define servicegroup {\n servicegroup_name all\n servicegroup_members db\n"
              " servicegroup_members web\n}\n" /* */
              SERVICE("a", "DB") SERVICE("b", "Web\n servicegroups web") SERVICE("b", "Mail")
                  DEPENDENCY(CRITICAL " servicegroup_name db\n dependent_servicegroup_name all\n")
                      DEPENDENCY(CRITICAL " service_description Mail\n"
                                          " dependent_servicegroup_name web\n"));
    nagios_write(&nagios, &text);
    ASSERT_HAS(
        "  b-Web : { mode = \"observe\"; members = ( { node = \"b\"; } ); checks = [ \"Web\" ]; "
        "inhibited_by = [ \"a-DB\", \"b-Mail\" ];");
    ASSERT_HAS("labels : { web = true; all = true; };");
    ASSERT_HAS("labels : { db = true; all = true; };");
    ck_assert_uint_eq(nagios.notes.count, 0);
}

TEST(hosts_depend_on_groups)
{
    read_text("define host {\n host_name gate\n hostgroups g\n}\n"
              "define host {\n host_name web\n hostgroups g\n}\n"
              "define hostgroup {\n hostgroup_name g\n}\n"
              "define hostdependency {\n master_host gate\n dependent_hostgroup g\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("  web : { address = \"web\"; transport = \"none\"; labels : { g = true; }; "
               "parents = [ \"gate\" ]; };");
    ck_assert_uint_eq(nagios.notes.count, 0);
}

TEST(service_groups_are_labels)
{
    read_text("define host {\n host_name h\n}\n"
              "define service {\n host_name h\n service_description Disk /\n servicegroups own\n"
              " active_checks_enabled 0\n}\n"
              "define servicegroup {\n servicegroup_name own\n}\n"
              "define servicegroup {\n servicegroup_name disks\n members h,Disk /\n"
              " members h, none\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("labels : { own = true; disks = true; };");
    ASSERT_HAS("a service group with 'none', which is not on 'h'");
}

/* Generated groups name all their members in one line. */
TEST(lines_are_as_long_as_they_are)
{
    struct buf input;
    buf_init(&input, 1 << 20);
    buf_text(&input, "define servicegroup {\n servicegroup_name g\n members h,s");
    for (int i = 0; i < 100000; i++)
        buf_text(&input, ",h,s");
    buf_text(&input, "\n}\ndefine host {\n host_name h\n}\n" SERVICE("h", "s"));
    nagios_read(&nagios, "t.cfg", buf_string(&input), input.size);
    buf_close(&input);
    nagios_write(&nagios, &text);
    ASSERT_HAS("labels : { g = true; };");
}

TEST(groups_beyond_the_last_label_are_named)
{
    char input[128];
    read_text("define host {\n host_name h\n}\n");
    for (int i = 1; i <= 33; i++) {
        snprintf(input, sizeof(input), "define hostgroup {\n hostgroup_name g%d\n members h\n}\n",
                 i);
        read_text(input);
    }
    nagios_write(&nagios, &text);
    ASSERT_HAS(" g32 = true; };");
    ASSERT_HAS("left out: the group 'g33' of objects with more than 32 labels");
}

TEST(names_become_names)
{
    read_text(
        "define host {\n host_name 10.0.0.1\n}\ndefine host {\n host_name 10-0-0-1\n}\n"
        "define host {\n host_name True\n}\ndefine host {\n host_name .\n address a\n}\n"
        "define host {\n host_name a-very-long-name-of-a-host.in-a-very-long-domain.example\n}\n"
        "define host {\n host_name a-very-long-name-of-a-host.in-a-very-long-domain.test\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("  n-10-0-0-1 : {");
    ASSERT_HAS("  n-10-0-0-1-2 : {");
    ASSERT_HAS("  n-True : {");
    ASSERT_HAS("  n- : {");
    ASSERT_HAS("  a-very-long-name-of-a-host-in-a-very-long-dom : {");
    ASSERT_HAS("  a-very-long-name-of-a-host-in-a-very-2 : {");
}
END_TEST

SUITE(.setup = set_up, .teardown = tear_down);
