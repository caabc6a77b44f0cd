/* Contacts and time periods of Nagios as receivers and hours. */
#include "tests/harness/harness.h"
#include "tests/unit/import_fixture.h"

TEST(contacts_become_receivers)
{
    read_text(
        "$USER3$=key\n"
        "define command {\n command_name mail\n command_line printf x | mail $CONTACTEMAIL$\n}\n"
        "define command {\n command_name sms\n"
        " command_line /sms $USER3$ $CONTACTPAGER$ '$HOSTNAME$: $_CONTACTLANG$'\n}\n"
        "define command {\n command_name pipe\n command_line /a | /b\n}\n"
        "define contact {\n name all\n service_notification_commands mail\n register 0\n}\n"
        "define contact {\n use all\n contact_name a\n email a@x.org\n}\n"
        "define contact {\n use all\n contact_name b\n email b@x.org\n contactgroups g\n"
        " service_notification_commands sms,mail\n pager +49\n _lang de\n"
        " service_notification_options c,r\n}\n"
        "define contact {\n contact_name c\n service_notification_commands pipe\n}\n"
        "define contact {\n use all\n contact_name d\n email d@x.org\n}\n"
        "define contact {\n use all\n contact_name nobody\n}\n"
        "define contactgroup {\n contactgroup_name g\n members c\n}\n"
        "define host {\n host_name h\n contacts a\n notification_interval 60\n}\n"
        "define service {\n host_name h\n service_description s\n}\n"
        "define service {\n host_name h\n service_description t\n contacts a\n"
        " contact_groups g\n active_checks_enabled 0\n}\n"
        "define serviceescalation {\n host_name *\n service_description t\n"
        " first_notification 3\n contacts a,d\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("#   a : { to = [ \"a@x.org\" ]; repeat = \"1h\"; };\n");
    ASSERT_HAS("#   b : { type = \"command\"; command = [ \"/sms\", \"key\", \"$CONTACTPAGER$\", "
               "\"$HOSTNAME$: de\" ]; to = [ \"+49\" ]; severity = \"critical\"; "
               "repeat = \"1h\"; select = [ \"tell-b\" ]; };\n");
    ASSERT_HAS("#   b-2 : { to = [ \"b@x.org\" ]; severity");
    ASSERT_HAS("#   d : { to = [ \"d@x.org\" ]; after = \"2h\"; repeat = \"1h\"; "
               "select = [ \"escalate-d\" ]; };\n");
    ASSERT_HAS("labels : { tell-b = true; tell-c = true; escalate-d = true; };");
    ASSERT_HAS("left out: 'pipe' needs a shell");
    ASSERT_HAS("left out: the contact 'c' by 'pipe'");
    ASSERT_LACKS("#   c : {");
    ASSERT_LACKS("#   nobody : {");
}

/* What "notifications_enabled 0" says of a host it does not say of its services, nor the reverse.
 */
TEST(a_host_and_its_services_are_told_of_apart)
{
    read_text("define command {\n command_name mail\n command_line mail $CONTACTEMAIL$\n}\n"
              "define contact {\n contact_name a\n email a@x.org\n"
              " service_notification_commands mail\n}\n"
              "define host {\n host_name quiet\n contacts a\n notifications_enabled 0\n}\n"
              "define host {\n host_name loud\n contacts a\n}\n"
              "define service {\n name s\n active_checks_enabled 0\n register 0\n}\n"
              "define service {\n use s\n host_name quiet\n service_description told\n}\n"
              "define service {\n use s\n host_name loud\n service_description off\n"
              " notifications_enabled 0\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("quiet : { address = \"quiet\"; transport = \"none\"; };\n");
    ASSERT_HAS(
        "loud : { address = \"loud\"; transport = \"none\"; labels : { tell-a = true; }; };\n");
    ASSERT_HAS("flaps_window = \"100m\"; labels : { tell-a = true; }; };\n  # off on loud");
    ASSERT_HAS("flaps_window = \"100m\"; };\n};\n");
    ASSERT_HAS("#   a : { to = [ \"a@x.org\" ]; repeat = \"30m\"; select = [ \"tell-a\" ]; };\n");
}

/* One who gets mail, with more settings. */
static void read_contact(const char *name, const char *more)
{
    char input[512];
    snprintf(input, sizeof(input),
             "define contact {\n contact_name %s\n email %s@x.org\n"
             " service_notification_commands mail\n%s}\n",
             name, name, more);
    read_text(input);
}

static const char mail[] =
    "define command {\n command_name mail\n command_line mail $CONTACTEMAIL$\n}\n";

TEST(no_contact_vanishes_in_silence)
{
    read_text(mail);
    read_contact("boss", "");
    read_contact("hosts", "service_notification_options n\nhost_notification_options d,r\n");
    read_text("define contact {\n contact_name mute\n}\n");
    read_contact("none", "service_notification_options n\nhost_notification_options n\n");
    read_contact("recovery", "service_notification_options recovery\n");
    read_contact("off", "service_notifications_enabled 0\nhost_notifications_enabled 0 # no\n");
    read_contact("half", "service_notification_options w,c,r\n");
    read_contact("never", "service_notification_period none\n");
    read_contact("all", "service_notification_options a\nhost_notification_options a\n");
    read_text(
        "define timeperiod {\n timeperiod_name none\n}\n"
        "define host {\n host_name h\n contacts half,hosts,mute,off,none,never,recovery,all\n}\n"
        "define service {\n host_name h\n service_description s\n"
        " active_checks_enabled 0\n}\n"
        "define serviceescalation {\n host_name h\n service_description s\n"
        " first_notification 5\n contacts boss\n}\n"
        "define serviceescalation {\n host_name h\n service_description s\n"
        " first_notification 1\n contacts boss\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("#   boss : { to = [ \"boss@x.org\" ]; repeat = \"30m\"; select");
    ASSERT_HAS("#   all : { to = [ \"all@x.org\" ]; repeat = \"30m\"; };\n");
    ASSERT_HAS("#   hosts : { to = [ \"hosts@x.org\" ]; repeat = \"30m\"; select = [ "
               "\"tell-hosts\" ]; };\n");
    ASSERT_HAS("transport = \"none\"; labels : { tell-hosts = true; };");
    ASSERT_HAS("flaps_window = \"100m\"; labels : { escalate-boss = true; }; };\n");
    ASSERT_HAS("#   half : { to = [ \"half@x.org\" ]; repeat = \"30m\"; };\n");
    ASSERT_HAS("left out: the contact 'mute' has no command");
    ASSERT_HAS("the contact 'off' receives no notifications");
    ASSERT_HAS("the contact 'none' receives no notifications");
    ASSERT_HAS("the contact 'recovery' receives no notifications");
    ASSERT_HAS("left out: the contact 'never' has no notification hours");
}

/* A name may be longer than that of the program: @MAIL_PROG@ of the sources, but no $CONTACTEMAIL$.
 */
TEST(programs_send_mail)
{
    read_text("define command {\n command_name template\n"
              " command_line printf x | @MAIL_PROG@ $CONTACTEMAIL$\n}\n"
              "define command {\n command_name chat\n"
              " command_line printf x | chat $CONTACTEMAIL$\n}\n");
    read_contact("a", " service_notification_commands template,chat\n"
                      " host_notification_commands template\n");
    read_contact("b", " host_notification_commands /sms,chat\n");
    read_text("define command {\n command_name /sms\n command_line /sms\n}\n"
              "define host {\n host_name h\n contacts a,b\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("left out: host_notification_commands of the contact 'b'");
    ASSERT_LACKS("left out: host_notification_commands of the contact 'a'");
    ASSERT_HAS("#   a : { to = [ \"a@x.org\" ]; repeat = \"30m\"; };\n# };");
    ASSERT_HAS("left out: the contact 'a' by 'chat'");
}

TEST(contacts_beyond_the_last_receiver_are_named)
{
    char name[16];
    read_text(mail);
    read_text("define host {\n host_name h\n contacts *\n}\n"
              "define host {\n host_name i\n}\ndefine host {\n host_name j\n}\n"
              "define hostescalation {\n host_name i,j\n contacts c2\n}\n");
    read_contact("c1", "service_notification_commands mail,mail\n");
    for (int i = 2; i <= NAGIOS_CONTACTS_MAX + 1; i++) {
        snprintf(name, sizeof(name), "c%d", i);
        read_contact(name, "");
    }
    nagios_write(&nagios, &text);
    ASSERT_HAS("#   c31 : {");
    ASSERT_HAS("left out: the contact 'c32' by 'mail': more than 32 receivers");
    ASSERT_HAS("left out: the contact 'c33': more than 32 contacts");
    ASSERT_HAS("1 x left out: escalations to the contact 'c2': more than 32 contacts");
}

/* Whom nothing names, and who hears of no service, takes the place of nobody. */
TEST(only_who_is_told_takes_a_place)
{
    char name[16];
    read_text(mail);
    for (int i = 0; i < NAGIOS_CONTACTS_MAX; i++) {
        snprintf(name, sizeof(name), "idle%d", i);
        read_contact(name, "");
        snprintf(name, sizeof(name), "none%d", i);
        read_contact(name, " contactgroups g\n service_notification_options n\n");
    }
    read_contact("oncall", "contact_groups g\n");
    read_text("define contactgroup {\n contactgroup_name g\n}\n"
              "define host {\n host_name h\n contact_groups g\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("#   oncall : { to = [ \"oncall@x.org\" ]; repeat = \"30m\"; };\n");
    ASSERT_HAS("the contact 'none7' receives no notifications");
}

/* Only the services that an escalation applies to; contacts that these have anyway stay. */
TEST(escalations_add_contacts)
{
    read_text(mail);
    read_contact("a", "");
    read_contact("b", "");
    read_contact("c", "");
    read_contact("d", " service_notification_options n\n host_notification_options d\n");
    read_text("define host {\n host_name other\n contacts d\n}\n"
              "define service {\n host_name other\n service_description s\n contacts b\n"
              " active_checks_enabled 0\n}\n"
              "define serviceescalation {\n host_name other\n service_description s\n"
              " first_notification 2\n contacts d\n}\n"
              "define host {\n host_name h\n contacts a\n notification_interval 10\n}\n"
              "define service {\n name s\n host_name h\n active_checks_enabled 0\n register 0\n}\n"
              "define service {\n use s\n service_description Web\n}\n"
              "define service {\n use s\n service_description DB\n contacts b\n}\n"
              "define service {\n use s\n service_description Tape\n}\n"
              "define serviceescalation {\n host_name h\n service_description *,!Tape\n"
              " first_notification 4\n notification_interval 0\n contacts a,b\n}\n"
              "define hostescalation {\n host_name h\n first_notification 2\n contacts b\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("h : { address = \"h\"; transport = \"none\"; "
               "labels : { tell-a = true; escalate-b = true; }; };");
    ASSERT_HAS("checks = [ \"Web\" ]; flaps_max = 3; flaps_window = \"100m\"; "
               "labels : { tell-a = true; escalate-b = true; }; };");
    ASSERT_HAS("labels : { tell-b = true; escalate-a = true; }; };");
    ASSERT_HAS("#   a : { to = [ \"a@x.org\" ]; repeat = \"10m\"; select = [ \"tell-a\" ]; };\n");
    ASSERT_HAS("#   a-2 : { to = [ \"a@x.org\" ]; after = \"30m\"; repeat = \"0s\"; "
               "select = [ \"escalate-a\" ]; };\n");
    ASSERT_HAS("#   b-2 : { to = [ \"b@x.org\" ]; after = \"10m\"; repeat = \"10m\"; "
               "select = [ \"escalate-b\" ]; };\n");
    ASSERT_HAS("escalations to the contact 'b' begin at different times");
    ASSERT_HAS("the contact 'c' is notified about no host and no service");
    ASSERT_LACKS("the contact 'd' is notified about no");
}

/* Notifications that Nagios never sends, and what all objects of a contact have in common. */
TEST(objects_say_when_they_notify)
{
    read_text(mail);
    read_contact("a", "");
    read_contact("b", " host_notification_period work\n");
    read_text("define timeperiod {\n timeperiod_name work\n monday 08:00-18:00\n}\n"
              "define timeperiod {\n timeperiod_name none\n}\n"
              "define host {\n host_name h\n contacts a\n notification_period work\n}\n"
              "define host {\n host_name i\n contacts a,b\n notification_options d,n\n}\n"
              "define host {\n host_name j\n contacts a\n notification_period none\n}\n"
              "define host {\n host_name k\n contacts b\n notification_interval 5\n}\n"
              "define service {\n host_name h\n service_description s\n contacts b\n"
              " active_checks_enabled 0\n}\n"
              "define service {\n host_name h\n service_description nobody\n contacts null\n"
              " active_checks_enabled 0\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("checks = [ \"nobody\" ]; flaps_max = 3; flaps_window = \"100m\"; };\n");
    ASSERT_HAS("i : { address = \"i\"; transport = \"none\"; };\n");
    ASSERT_HAS("j : { address = \"j\"; transport = \"none\"; };\n");
    ASSERT_HAS("select = [ \"tell-a\" ]; hours = [ \"mon 08:00-18:00\" ]; };\n");
    ASSERT_HAS("#   b : { to = [ \"b@x.org\" ]; repeat = \"5m\"; select = [ \"tell-b\" ]; };\n");
    ASSERT_HAS("'b' is notified about hosts and services with different notification_period");
    ASSERT_HAS("'b' has reminders at different intervals");
}

/* As nagios4 -p has them. */
TEST(groups_exclude_contacts_of_groups_in_them)
{
    read_text(mail);
    read_contact("a", " contactgroups inner\n");
    read_contact("b", " contactgroups inner\n");
    read_text("define contactgroup {\n contactgroup_name inner\n}\n"
              "define contactgroup {\n contactgroup_name outer\n members *,!b\n"
              " contactgroup_members inner\n}\n"
              "define host {\n host_name h\n contact_groups outer\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("#   a : {");
    ASSERT_LACKS("#   b : {");
}

/* wanted: NULL if it has none. */
TEST(contacts_have_several_addresses)
{
    read_text(mail);
    read_text("define contact {\n name m\n service_notification_commands mail\n register 0\n}\n"
              "define contact {\n use m\n contact_name a\n email a@x.org, b@x.org c@x.org\n}\n"
              "define contact {\n use m\n contact_name b\n email \"B C\" <b@x.org>\n}\n"
              "define contact {\n use m\n contact_name c\n email root\n}\n"
              "define contact {\n use m\n contact_name d\n email @d@x.org,d@x.org\n}\n"
              "define host {\n host_name h\n contacts *\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("#   a : { to = [ \"a@x.org\", \"b@x.org\", \"c@x.org\" ]; repeat");
    ASSERT_HAS("#   b : { to = [ \"b@x.org\" ]; repeat");
    ASSERT_HAS("#   c : { to = [ \"root@localhost\" ]; repeat");
    ASSERT_HAS("#   d : { to = [ \"d@x.org\" ]; repeat");
    ASSERT_HAS("left out: '@d@x.org' of the contact 'd' is no e-mail address");
}

static void assert_hours(const char *days, const char *wanted)
{
    tear_down();
    set_up();
    char input[1024];
    snprintf(input, sizeof(input), "define timeperiod {\n timeperiod_name p\n%s}\n", days);
    read_text(input);
    nagios_inherit(&nagios);
    nagios_assign(&nagios);
    ck_assert_pstr_eq(nagios_hours(&nagios, "p"), wanted);
}

TEST(time_periods_become_hours)
{
    static const char week[] = "monday R\ntuesday R\nwednesday R\nthursday R\nfriday R\n"
                               "saturday R\nsunday R\n";
    char whole[512] = "";
    for (const char *c = week; *c != '\0'; c++)
        snprintf(whole + strlen(whole), sizeof(whole) - strlen(whole),
                 *c == 'R' ? "00:00-24:00" : "%c", *c);
    assert_hours(whole, "");
    assert_hours("", NULL);
    assert_hours("monday 00:00-00:00\n", NULL);
    assert_hours("alias Work: 8:00\nmonday 8:00-12:00, 13:00-17:00\ntuesday 13:00-17:00\n"
                 "sunday 08:00-12:00\n",
                 " hours = [ \"mon,sun 08:00-12:00\", \"mon,tue 13:00-17:00\" ];");
    ck_assert_uint_eq(nagios.notes.count, 0);
    assert_hours("monday 20:00-08:00\nsaturday 00:00-24:00\n",
                 " hours = [ \"mon 20:00-24:00\", \"tue 00:00-08:00\", \"sat 00:00-24:00\" ];");
    ck_assert(nagios.notes.count == 1 && strstr(nagios.notes.first->key, "after midnight") != NULL);
    assert_hours("friday 22:00-24:00\nsaturday 25:00-26:00\n", " hours = [ \"fri 22:00-24:00\" ];");
    ck_assert_str_eq(nagios.notes.first->key,
                     "'25:00-26:00' is no range of times such as 08:00-17:00");
    ck_assert_str_eq(nagios_hours(&nagios, "unknown"), "");
}

TEST(dates_cost_no_time_period)
{
    assert_hours("day 1 - 31 00:00-24:00\n", "");
    ck_assert_uint_eq(nagios.notes.count, 0);
    assert_hours("monday 08:00-09:00\njanuary 1 - december 31 10:00-11:00\n",
                 " hours = [ \"10:00-11:00\" ];");
    assert_hours("2026-12-24 00:00-24:00\n", "");
    ck_assert_str_eq(nagios.notes.first->key, "time period 'p' has only dates: imported as 24x7");
    assert_hours("monday 08:00-09:00\nmonday 1 may 00:00-00:00\nday 2 00:00-24:00\n",
                 " hours = [ \"mon 08:00-09:00\" ];");
    ck_assert_str_eq(nagios.notes.first->key, "time period 'p': dates are not imported, such as "
                                              "'monday 1 may'; hours have days of the week");
    assert_hours("monday 08:00-18:00\nsunday 00:00-24:00\nexclude out\n}\n"
                 "define timeperiod {\n timeperiod_name out\n monday 12:00-13:00\n"
                 " sunday 00:00-24:00\n",
                 " hours = [ \"mon 08:00-12:00\", \"mon 13:00-18:00\" ];");
}

TEST(checks_have_hours_too)
{
    read_text("define timeperiod {\n timeperiod_name work\n monday 08:00-18:00\n}\n"
              "define timeperiod {\n timeperiod_name none\n}\n"
              "define command {\n command_name ping\n command_line /there\n}\n"
              "define host {\n host_name h\n check_command ping\n check_period work\n}\n"
              "define service {\n host_name h\n service_description a\n check_command ping\n"
              " check_period work\n}\n"
              "define service {\n host_name h\n service_description p\n active_checks_enabled 0\n"
              " check_freshness 1\n check_period work\n}\n"
              "define service {\n host_name h\n service_description b\n check_command ping\n"
              " check_period none\n}\n");
    nagios_write(&nagios, &text);
    ASSERT_HAS("timeout = \"30s\"; hours = [ \"mon 08:00-18:00\" ];\n");
    ASSERT_HAS("timeout = \"1m\"; hours = [ \"mon 08:00-18:00\" ];\n");
    ASSERT_HAS("stale_state = \"unknown\"; hours = [ \"mon 08:00-18:00\" ];\n");
    ASSERT_HAS("type = \"passive\"; alias = \"b\";\n    fresh = \"0s\";\n");
    ck_assert_uint_eq(nagios.written[2], 3);
}

SUITE(.setup = set_up, .teardown = tear_down);
