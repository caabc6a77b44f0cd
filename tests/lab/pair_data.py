"""PostgreSQL on a pair whose controllers go on alone one after the other."""
from typing import Any

import replicated
from lab import claim, stays, wait_for
from pair import LONGER_THAN_A_LEASE_S, await_pair, form, problems_of, switch_off, switch_on, take_over
from pair_alone import status_of
from scenario import HASTY, scenario

database: Any = replicated
EDITS = [edit for edit in database.edits(5432, "max_lag = 1048576;") if "n3" not in edit[1]]
PATIENCE_S = 90


def boot(lab: Any, n: int) -> None:
    """The server starts with its machine, in the role that it had."""
    switch_on(lab, n)
    lab.lab("on", n, "sh", "-c", "rm -f /run/node/data/pg/postmaster.pid /run/node/data/.s.*; /run/node/server start")


def rows(lab: Any) -> list[Any]:
    return [database.sql(lab, n, "SELECT id FROM t ORDER BY id") for n in (1, 2)]


def write_as_primary(lab: Any, n: int) -> None:
    wait_for(f"n{n} has the address", lambda: lab.has_address(n), PATIENCE_S)
    database.sql(lab, n, f"INSERT INTO t VALUES ({n})")


def boot_the_stale_one(lab: Any) -> Any:
    """Only n2, which is off, has row 2."""
    database.set_up_postgres(lab, nodes=(1, 2))
    database.sql(lab, 1, "CREATE TABLE t (id bigint)")
    c1, c2 = form(lab).all
    wait_for("the standby has the table", lambda: database.sql(lab, 2, "SELECT count(*) FROM t") == ["0"], PATIENCE_S)
    wait_for("the standby is ready", lambda: all(
        "lag" in m and not m["unready_reason"] for m in c2.json("status")["services"][0]["members"]), PATIENCE_S)
    switch_off(lab, 1)
    take_over(c2)
    wait_for("the advice for n1 names the command", lambda: "web waits until you confirm" in status_of(c2))
    wait_for("n1 counts as off", lambda: c2.ctl("fence", "n1", "--done", "--yes", check=False).returncode == 0, 30, 0.5)
    write_as_primary(lab, 2)
    switch_off(lab, 2)
    boot(lab, 1)
    return c1


def leave_the_stale_one_alone(lab: Any) -> Any:
    c1 = boot_the_stale_one(lab)
    claim("--accept-loss" in take_over(c1), "the takeover does not mention the data")
    wait_for("the hold is critical", lambda: problems_of(c1).get("data of web", {}).get("state") == "critical", 30)
    stays("the stale primary gets no address", lambda: not lab.has_address(1), LONGER_THAN_A_LEASE_S)
    return c1


@scenario(tier="slow", controllers=2, settle=False, settings=HASTY, edits=EDITS, needs=("psql",), seconds=50)
def a_stale_primary_waits_for_the_other_one_of_the_pair(lab: Any) -> None:
    c1 = leave_the_stale_one_alone(lab)
    boot(lab, 2)
    await_pair(lab)
    wait_for("n1 follows n2", lambda: rows(lab) == [["2"], ["2"]] and lab.has_address(2), PATIENCE_S, 0.5)
    claim(not c1.cluster()["dropped"], "a history without value is reported")


@scenario(tier="slow", controllers=2, settle=False, settings=HASTY, edits=EDITS, needs=("psql",), seconds=60)
def a_person_chooses_between_the_primaries_of_a_pair(lab: Any) -> None:
    c1 = leave_the_stale_one_alone(lab)
    c1.ctl("cluster", "takeover", "--accept-loss", "--yes")
    write_as_primary(lab, 1)
    boot(lab, 2)
    await_pair(lab)
    wait_for("the status shows both copies", lambda: problems_of(c1).get("data of web", {}).get("text", "").count(
        "that another copy lacks") == 2, PATIENCE_S, 0.5)
    status, dropped = c1.ctl("status", check=False).stdout, c1.ctl("cluster", "status").stdout
    print(status, dropped)
    claim("--to NODE --accept-loss" in status and "promote it on n2" in dropped, status + dropped)
    stays("each copy keeps its row", lambda: rows(lab) == [["1"], ["2"]], LONGER_THAN_A_LEASE_S)
    c1.ctl("failover", "web", "--to", "n2", "--accept-loss", "--yes")
    wait_for("n1 follows n2", lambda: rows(lab) == [["2"], ["2"]] and lab.has_address(2), PATIENCE_S, 0.5)


@scenario(tier="slow", controllers=2, settle=False, settings=HASTY, edits=EDITS, needs=("psql",), seconds=45)
def a_recovered_controller_holds_a_stale_primary(lab: Any) -> None:
    c1 = boot_the_stale_one(lab)
    c1.stop()
    lab.cluster.offline("cluster", "recover", "--yes", "--state-dir", f"{c1.home}/state")
    lab.lab("power", 1, "off")  # The node forgets the old cluster.
    boot(lab, 1)
    wait_for("the hold is critical", lambda: problems_of(c1).get("data of web", {}).get("state") == "critical", 30)
    stays("the stale primary gets no address", lambda: not lab.has_address(1), LONGER_THAN_A_LEASE_S)
    c1.ctl("cluster", "takeover", "--accept-loss", "--yes")
    write_as_primary(lab, 1)
