/* Changes of the active policy: their size in the log, and the state that survives them. */
#include "orchestrator/core/state/snapshot.h"
#include "orchestrator/machine/policy/policy_pack.h"
#include "orchestrator/machine/retired_nodes.h"
#include "tests/harness/harness.h"
#include "tests/unit/fleet_fixture.h"

enum { SERVICES = 2000 };

static struct fleet fleet, restored;
static struct buf text = {.size_max = 1 << 20};

static void tear_down(void)
{
    machine_close(&fleet.machine);
    machine_close(&restored.machine);
    buf_close(&text);
}

static void restore(void)
{
    struct errbuf e;
    size_t size;
    uint8_t *bytes = machine_snapshot(&fleet.machine, &size);
    ck_assert_int_eq(machine_restore(&restored.machine, fleet.machine.index, 1, bytes, size, &e),
                     ERR_OK);
    restored.at_ms = fleet.at_ms;
    free(bytes);
}

static void assert_same_states(void)
{
    size_t size, other_size;
    uint8_t *one = machine_snapshot(&fleet.machine, &size),
            *other = machine_snapshot(&restored.machine, &other_size);
    ck_assert_uint_eq(size, other_size);
    ck_assert(memcmp(one, other, size) == 0);
    free(one);
    free(other);
}

static enum state verdict_of(const struct fleet *f, const char *id)
{
    int32_t check = core_find_check(f->machine.core, id);
    ck_assert_int_ne(check, NONE);
    return core_check(f->machine.core, check)->verdict;
}

TEST(a_small_change_is_a_small_entry, .first = FLEET_LAST_NODE,
     .rows = FLEET_CHANGES - FLEET_LAST_NODE)
{
    char digest[DIGEST_SIZE];
    const enum fleet_change changes[] = {(enum fleet_change)_i, FLEET_AS_IT_IS};
    fleet_open(&fleet, fleet_text(&text, SERVICES, FLEET_AS_IT_IS), core_rules_max);
    for (int i = 0; i < 2; i++) {
        ck_assert(fleet_adopt(&fleet, fleet_text(&text, SERVICES, changes[i])));
        ck_assert_uint_lt(fleet.entry_size, 4000);
        policy_digest(&fleet.machine.shared_policy->bytes, digest);
        ck_assert_str_eq(digest, fleet.machine.policy_digest);
        ck_assert_int_eq(verdict_of(&fleet, "service-1999/n99/fine"), STATE_OK);
    }
}

TEST(earlier_rules_get_the_whole_policy)
{
    fleet_open(&fleet, fleet_text(&text, 10, FLEET_AS_IT_IS), RULES_SAFE);
    ck_assert(fleet_adopt(&fleet, fleet_text(&text, 10, FLEET_LAST_NODE)));
    ck_assert_uint_gt(fleet.entry_size, machine_policy_bytes(&fleet.machine).len);
    ck_assert_uint_eq(fleet.machine.appended.nodes, 0);
}

TEST(a_patch_for_another_policy_is_refused)
{
    Ephor__PolicyAdopted adopted = EPHOR__POLICY_ADOPTED__INIT;
    Ephor__PolicyPatch *patch = NULL;
    fleet_open(&fleet, fleet_text(&text, 10, FLEET_AS_IT_IS), core_rules_max);
    struct conf *conf = fleet_load(fleet_text(&text, 10, FLEET_MEMBER));
    adopted.policy = *conf_packed(conf);
    ck_assert(machine_may_adopt(&fleet.machine, &adopted, &patch, fleet.refusal));
    ck_assert(fleet_adopt(&fleet, fleet_text(&text, 11, FLEET_FIRST_NODE)));
    adopted.policy.len = 0;
    adopted.patch = patch;
    fleet_apply(&fleet, EPHOR__FACT__BODY_POLICY, &adopted);
    ck_assert_ptr_nonnull(strstr(fleet.effects.reply, "does not fit the active policy"));
    ck_assert_int_eq(core_service_count(fleet.machine.core), 11);
    ephor__policy_patch__free_unpacked(patch, NULL);
    conf_free(conf);
}

TEST(opinions_on_their_way_count_for_the_same_checks)
{
    fleet_open(&fleet, fleet_text(&text, 10, FLEET_SERVICE), core_rules_max);
    uint64_t before = fleet.machine.policy_index;
    int32_t gone = core_find_check(fleet.machine.core, "new/n0/fine");
    ck_assert(fleet_adopt(&fleet, fleet_text(&text, 10, FLEET_AS_IT_IS)));
    restore();
    for (struct fleet *f = &fleet; f != NULL; f = f == &fleet ? &restored : NULL) {
        fleet_report(f, before, gone, EPHOR__STATE__STATE_CRITICAL);
        fleet_report(f, before, gone + 2, EPHOR__STATE__STATE_CRITICAL);
        ck_assert_int_eq(verdict_of(f, "service-7/n7/fine"), STATE_OK);
        ck_assert_int_eq(verdict_of(f, "service-8/n8/fine"), STATE_CRITICAL);
        ck_assert_int_eq(verdict_of(f, "service-9/n9/fine"), STATE_OK);
    }
}

static const char *with_more_nodes(int count)
{
    fleet_text(&text, 1000, FLEET_AS_IT_IS);
    const char *end = strstr(text.data, "};\nservices");
    char *rest = strdup(end);
    buf_cut(&text, (size_t)(end - text.data));
    for (int i = 1; i <= count; i++)
        buf_format(&text,
                   "x%d : { address = \"x%d\"; parents = [ \"n1\" ]; checks = [ \"up\" ]; };\n", i,
                   i);
    buf_text(&text, rest);
    buf_text(&text, "receivers : { r : { to = [ \"a@b\" ]; select = [ \"!db\" ]; }; };");
    free(rest);
    return text.data;
}

/* There is room for three. A restored machine computes all of its working data again. */
TEST(nodes_are_appended_in_place_while_there_is_room)
{
    Ephor__Tick tick = EPHOR__TICK__INIT;
    char id[ID_SIZE];
    fleet_open(&fleet, with_more_nodes(0), core_rules_max);
    for (int count = 1; count <= 5; count++) {
        restore();
        ck_assert(fleet_adopt(&fleet, with_more_nodes(count)) && fleet_adopt(&restored, text.data));
        ck_assert_int_eq(fleet.machine.appended.nodes, count % 4);
        assert_same_states();
        restore();
        fleet_apply(&fleet, EPHOR__FACT__BODY_TICK, &tick);
        fleet_apply(&restored, EPHOR__FACT__BODY_TICK, &tick);
        assert_same_states();
        text_format(id, sizeof(id), "node/x%d/up", count);
        const struct core *core = fleet.machine.core;
        fleet_report(&fleet, core->policy_index, core_find_check(core, id),
                     EPHOR__STATE__STATE_CRITICAL);
        ck_assert_int_eq(core_node(core, 99 + count)->verdict, STATE_CRITICAL);
        ck_assert_int_eq(verdict_of(&fleet, "node/n99/up"), STATE_OK);
    }
}

#define WEB(nodes, more)                                                                \
    "name = \"t\"; checks : { c : { type = \"tcp\"; port = 1; }; }; "                   \
    "fences : { f : { agent = \"f\"; }; };"                                             \
    "nodes : { " nodes " b : { address = \"10.0.0.2\"; fence = [ \"f\" ]; }; };"        \
    "vips : { v : { address = \"10.0.0.9\"; interface = \"eth0\"; watch = false; }; };" \
    "services : { web : { members = ( { select = [ \"!spare\" ]; } ); "                 \
    "checks = [ \"c\" ]; vips = [ \"v\" ]; " more " }; };"
#define NODE(name) name " : { address = \"10.0.0.1\"; fence = [ \"f\" ]; };"

static const char *holder(void)
{
    const struct core *core = fleet.machine.core;
    return core_vip(core, 0)->holder == NONE ? ""
                                             : core_node(core, core_vip(core, 0)->holder)->name;
}

static void end_order(Ephor__OrderKind kind, Ephor__Result result)
{
    Ephor__Outcome outcome = EPHOR__OUTCOME__INIT;
    outcome.kind = kind;
    outcome.order = core_vip(fleet.machine.core, 0)->order;
    outcome.object = FLEET_TEXT("v");
    outcome.node = FLEET_TEXT("a");
    outcome.result = result;
    fleet_apply(&fleet, EPHOR__FACT__BODY_OUTCOME, &outcome);
}

TEST(a_removed_holder_stays_until_its_lease_has_ended)
{
    fleet_open(&fleet, WEB(NODE("a"), ""), core_rules_max);
    end_order(EPHOR__ORDER_KIND__HOLD, EPHOR__RESULT__RESULT_DONE);
    ck_assert_msg(fleet_adopt(&fleet, WEB("", "")), "%s", fleet.refusal);
    ck_assert(fleet_adopt(&fleet, WEB("", "moves_max = 7;")));
    restore();
    assert_same_states();
    end_order(EPHOR__ORDER_KIND__RELEASE, EPHOR__RESULT__RESULT_UNREACHABLE);
    ck_assert_str_eq(holder(), "a");
    ck_assert_ptr_null(retired_nodes_find_idle(&fleet.machine));
    end_order(EPHOR__ORDER_KIND__RELEASE, EPHOR__RESULT__RESULT_ENDED);
    ck_assert_str_eq(holder(), "b");
    ck_assert_str_eq(retired_nodes_find_idle(&fleet.machine), "a");
    ck_assert(fleet_adopt(&fleet, WEB("", "moves_max = 7;")));
    ck_assert_int_eq(core_node_count(fleet.machine.core), 1);
    ck_assert_uint_eq(fleet.machine.history.count, 3);
    ck_assert_ptr_nonnull(
        history_find(&fleet.machine.history, machine_policy_number(&fleet.machine)));
}

TEST(some_holders_cannot_be_retired, .rows = 3)
{
    static const struct {
        const char *before, *after;
        uint32_t rules;
    } cases[] = {{WEB(NODE("a"), ""), WEB(NODE("renamed"), ""), RULES_RETIRED_NODES},
                 {WEB(NODE("a"), "fencing = \"required\";"), WEB("", ""), RULES_RETIRED_NODES},
                 {WEB(NODE("a"), ""), WEB("", ""), RULES_SAFE}};
    fleet_open(&fleet, cases[_i].before, cases[_i].rules);
    ck_assert(!fleet_adopt(&fleet, cases[_i].after));
    ck_assert_ptr_nonnull(strstr(fleet.refusal, "may still hold 10.0.0.9"));
}

TEST(a_policy_of_more_than_64_mib_is_logged_and_exported)
{
    struct errbuf e;
    buf_text(&text, "name = \"t\"; checks : { c : { scope = \"node\"; apply = [ \"!x\" ]; command "
                    "= [ \"/x\", \"$NODE$\"");
    for (int i = 0; i < 100; i++)
        buf_format(&text, ", \"%04000d\"", i);
    buf_text(&text, " ]; }; }; nodes : {");
    for (int i = 0; i < 170; i++)
        buf_format(&text, "n%d : { address = \"n%d\"; };", i, i);
    buf_text(&text, "};");
    machine_init(&fleet.machine);
    ck_assert(fleet_adopt(&fleet, text.data));
    ck_assert_uint_gt(machine_policy_bytes(&fleet.machine).len, 64 << 20);
    ProtobufCBinaryData exported = policy_export(&fleet.machine.shared_policy->bytes);
    ck_assert_uint_lt(fleet.entry_size + exported.len, 1 << 20);
    Ephor__Policy *policy = policy_import(&exported, &e);
    ck_assert_str_eq(policy->checks[169]->argv[1], "n169");
    ephor__policy__free_unpacked(policy, NULL);
    free(exported.data);
}

SUITE(.teardown = tear_down);
