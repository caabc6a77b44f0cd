#!/usr/bin/env python3
"""The status page as different readers use it: search, language, time zone, old reports. Run from the build
directory."""
import json
import os
import re
import sys
import time
import urllib.parse
import urllib.request
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
from harness import HANG_S, Stage, claim, run_cases  # noqa: E402
from test_walk import Person, Reader, open_shop  # noqa: E402


def get(stage: Stage, where: str, **headers: str) -> tuple[str, Any]:
    request = urllib.request.Request(stage.url + where, None, {k.replace("_", "-"): v for k, v in headers.items()})
    with urllib.request.urlopen(request, timeout=HANG_S) as answer:
        return answer.read().decode(), answer.headers


def page(stage: Stage, where: str, **headers: str) -> str:
    return get(stage, where, Accept="text/html", **headers)[0]


def found(stage: Stage, words: str) -> dict[str, list[str]]:
    """The first column of each table."""
    answer = json.loads(get(stage, "/search.json?q=" + urllib.parse.quote(words))[0])
    return {key: sorted(next(iter(row.values())) for row in rows)
            for key, rows in answer.items() if isinstance(rows, list)}


def test_search_finds_any_part(stage: Stage) -> None:
    reports = "nightly-reports-of-the-accounting-department"
    for words, expected in (
            ("ACCOUNT", {"services": [reports], "checks": [f"{reports}/db1/queue", f"{reports}/db2/queue"]}),
            ("DB8:12", {"services": ["mail"], "vips": ["2001:db8:12:34::25"]}),
            (".2.17", {"nodes": ["cache1"]}),
            ("site=berl", {"nodes": ["db1"]}),
            ("office", {"services": ["mail"]}),
            (" imap  web3*", {"checks": ["mail/web3/imap"]}),
            ("berlin office", {}),
            ("", {})):
        claim(found(stage, words) == expected, f"'{words}' finds {found(stage, words)}")
    reader = Reader(stage)
    reader.open("/search?q=customer")
    reader.reads("1 to 20 of 30 services.")
    reader.follow(r"/services\?q=customer")
    reader.reads("customer-00030", "30 of 36 services.")
    reader.open("/services?service=customer-0002*&q=7")
    reader.reads("1 of 36 services.")
    claim("<b>" not in page(stage, "/search?q=%22%3E%3Cb%3E"), "the words become markup")


def test_the_reader_chooses_the_language(stage: Stage) -> None:
    german, headers = get(stage, "/services", Accept="text/html", Accept_Language="de-AT, en;q=0.5")
    claim('<html lang="de"' in german and ">Dienste</h1>" in german, "Accept-Language is ignored")
    claim("Accept-Language" in headers["Vary"], "a cache would mix languages")
    claim('<html lang="en"' in page(stage, "/services?lang=en", Accept_Language="de"), "?lang= does not win")
    for where in ("/services/web", "/checks/web/web2/http", "/events", "/search"):
        links = re.findall(r'<a [^>]*href="(/(?!api|metrics)[^"]*)"', page(stage, where + "?lang=de&tz=Asia/Tokyo"))
        lost = [link for link in links if "lang=" not in link or "tz=Asia%2FTokyo" not in link]
        claim(len(links) > 8 and not lost, f"{where}: these links lose the language or zone: {lost}")


def test_problems_are_german(stage: Stage) -> None:
    reader = Reader(stage)
    reader.open("/?lang=de")
    reader.reads("Dienst fehlerhaft", "http schlägt fehl: HTTP 503: no backend is available",
                 "das Log des Dienstes lesen", "36 Dienste und 6 Adressen auf 8 Knoten")
    claim(re.search(r"neue(s Problem| Probleme)", reader.page), "the headline is not German")
    claim(reader.page.count("aria-live") == 1, "a part that updates replace is a live region")
    reader.open("/services/database?lang=de")
    reader.reads("db2 ist nicht in Wartung", "move from db1 to db2")  # a rule now; a stored line


def test_programs_get_english(stage: Stage) -> None:
    for where in ("/.json", "/services/web.json", "/checks.csv", "/api/v1/status", "/api/v1/why?service=web"):
        text = get(stage, where.replace("/.json", "/?format=json"), Accept_Language="de")[0]
        claim("critical" in text and not re.search("kritisch|Dienst|Knoten", text), f"{where} is translated")


def test_output_is_never_translated(stage: Stage) -> None:
    """Even if it is a text of the catalogue."""
    stage.play("opinion mail/mail1/imap 1 Last 24 hours", "result mail/mail1/imap 1 Last 24 hours")
    Person(stage).types_until("ephorctl checks mail/mail1/imap", "warning")
    text = page(stage, "/checks/mail/mail1/imap?lang=de")
    claim('"output">Last 24 hours<' in text and "Warnung" in text, text)


def test_updates_keep_the_language(stage: Stage) -> None:
    streams = {word: urllib.request.urlopen(f"{stage.url}/events?topic=page&page=/services&lang={language}",
                                            timeout=HANG_S)
               for language, word in (("de", "Dienste"), ("en", "Services"))}
    for word, stream in streams.items():
        with stream:
            patch = next(line.decode() for line in stream if re.match(rb'data: {"id": ?"services"', line))
            claim(f">{word}</h1>" in patch, patch[:300])


def test_times_are_in_the_zone_of_the_reader(stage: Stage) -> None:
    claim("Time zone: UTC" in page(stage, "/"), "the default zone is not named")
    claim(" JST</time>" in page(stage, "/", Cookie="a=b; ephor_tz=Asia/Tokyo"), "the browser's zone is ignored")
    claim("unknown on this controller" in page(stage, "/?tz=Asia/Atlantis"), "an unknown zone is not reported")
    typed = page(stage, "/events?until=2030-01-01T09:00&tz=Asia/Tokyo")
    claim('value="2030-01-01T09:00"' in typed and "Before (Asia/Tokyo)" in typed, "the filter is not in the zone")
    shared = page(stage, "/events?until=2030-01-01T00:00", Cookie="ephor_tz=Asia/Tokyo")
    claim('value="2030-01-01T09:00"' in shared, "an address without a zone is not read as UTC")
    reader = Reader(stage)
    reader.open("/silence/cache1?tz=Asia/Tokyo")
    day = time.strftime("%Y-%m-%d", time.gmtime(time.time() + 2 * 86400))
    reader.send("Plan", **{"from": day + "T09:00"})
    planned = json.loads(get(stage, "/api/v1/status")[0])["silences"]
    claim([s["from"] for s in planned] == [day + "T00:00:00.000Z"], f"planned: {planned}")


def test_old_reports_have_no_problems_of_today(stage: Stage) -> None:
    person = Person(stage)
    person.types_until("ephorctl report", "is active on db2")
    incidents = json.loads(get(stage, "/api/v1/incidents")[0])["incidents"]
    number = next(i["number"] for i in incidents if i["service"] == "database")
    person.type(f"ephorctl report {number}")
    for text in (person.screen, page(stage, f"/reports/{number}").split('id="head"')[1]):
        claim("move from db1 to db2" in text and "HTTP 503" not in text, text)
    claim(json.loads(get(stage, f"/reports/{number}.json")[0])["problems"] == [], "its JSON has them")


def test_services_that_move_together_have_their_own_reports(stage: Stage) -> None:
    for node in ("web1", "web3"):
        Person(stage).type(f"ephorctl drain {node} --yes")
    Person(stage).types_until("ephorctl report", "customer-00024")
    links = re.findall(r'href="(/reports/(\d+)\?service=([^"]+))"', page(stage, "/reports"))
    claim(len({number for _, number, _ in links}) < len(links), f"no number is shared: {links}")
    for link, number, service in links:
        claim(f"Incident {number}: {service}" in page(stage, link), f"{link} shows another service")
    events = page(stage, "/events")
    claim(events.count('href="/reports/') == 10 < len(links), "the incidents push the journal out of sight")


def main() -> None:
    with Stage() as stage:
        open_shop(stage, more=30)
        stage.play("opinion database/db1/login 2 connection refused")
        Person(stage).types_until("ephorctl why database", "active on db2, steady")
        stage.play("opinion web/web2/http 2 HTTP 503: no backend is available")
        Person(stage).types_until("ephorctl checks web/web2/http", "critical")
        run_cases(globals(), stage)


if __name__ == "__main__":
    main()
