/* What vantage = "auto" makes of each check. */
#include "tests/harness/harness.h"
#include "tests/unit/conf_fixture.h"

static const Ephor__Check *find(const struct conf_test *t, const char *id)
{
    const Ephor__Policy *policy = conf_policy(t->conf);
    for (size_t i = 0; i < policy->n_checks; i++)
        if (strcmp(policy->checks[i]->id, id) == 0)
            return policy->checks[i];
    ck_abort_msg("there is no check %s", id);
    return NULL;
}

#define TCP "type = \"tcp\"; port = 80; "

TEST(only_checks_that_keep_their_meaning_are_distributed)
{
    struct conf_test t;
    static const struct {
        const char *id;
        Ephor__Placement placement;
    } wanted[] = {{"s/a/acts", EPHOR__PLACEMENT__PLACEMENT_SEVERAL},
                  {"o/a/acts", EPHOR__PLACEMENT__PLACEMENT_ONCE},
                  {"o/self/acts", EPHOR__PLACEMENT__PLACEMENT_LOCAL},
                  {"s/a/informs", EPHOR__PLACEMENT__PLACEMENT_ONCE},
                  {"s/a/all", EPHOR__PLACEMENT__PLACEMENT_FIXED},
                  {"s/a/any", EPHOR__PLACEMENT__PLACEMENT_AGREE},
                  {"s/a/calm", EPHOR__PLACEMENT__PLACEMENT_UNCONFIRMED},
                  {"s/a/seen", EPHOR__PLACEMENT__PLACEMENT_OBSERVERS},
                  {"s/a/load", EPHOR__PLACEMENT__PLACEMENT_UNADDRESSED},
                  {"s/a/ping", EPHOR__PLACEMENT__PLACEMENT_SEVERAL},
                  {"s/a/data", EPHOR__PLACEMENT__PLACEMENT_COMPARED},
                  {"s/a/same", EPHOR__PLACEMENT__PLACEMENT_TYPE}};
    conf_test_init(&t);
    conf_test_must_load_text(
        &t, "name = \"t\";\n"
            "nodes : { a : { address = \"10.0.0.1\"; }; self : { address = \"localhost\"; }; };\n"
            "checks : { acts : { " TCP "}; informs : { " TCP "failover = false; };\n"
            "  all : { " TCP "vantage = \"all\"; }; any : { " TCP "agree = \"any\"; };\n"
            "  calm : { " TCP "confirm = false; }; seen : { " TCP "observers = 2; };\n"
            "  load : { command = [ \"/bin/true\", \"-w\", \"5\" ]; };\n"
            "  ping : { command = [ \"/bin/true\", \"$ADDRESS$\" ]; };\n"
            "  data : { " TCP "}; same : { type = \"compare\"; of = \"data\"; }; };\n"
            "services : { o : { mode = \"observe\"; checks = [ \"acts\" ];\n"
            "    members = ( { node = \"a\"; }, { node = \"self\"; } ); };\n"
            "  s : { members = ( { node = \"a\"; } ); checks = [ \"acts\", \"informs\", \"all\",\n"
            "    \"any\", \"calm\", \"seen\", \"load\", \"ping\", \"data\", \"same\" ]; }; };\n");
    for (size_t i = 0; i < sizeof(wanted) / sizeof(wanted[0]); i++)
        ck_assert_msg(find(&t, wanted[i].id)->placement == wanted[i].placement, "%s", wanted[i].id);
    conf_test_close(&t);
}
