#!/usr/bin/env python3
"""Adds 100 invented days to the archive of a stopped controller: made_up_history.py ARCHIVE.DB SERVICE

SERVICE has four outages and one planned downtime; every third other service has an outage."""
import sqlite3
import sys
import time

MINUTE, DAY = 60_000, 86_400_000
OK, CRITICAL = 0, 2
# Days before today, minutes from noon UTC on, planned.
FIRST = [(70, 3, False), (41, 30, True), (20, 95, False), (9, 7, False), (2, 1, False)]


def invent(path: str, first: str) -> None:
    today = int(time.time() * 1000) // DAY * DAY
    db = sqlite3.connect(path, timeout=20)
    with db:
        db.execute("INSERT INTO known VALUES (?, ?)", (today - 100 * DAY, today - 55 * DAY))
        db.execute("INSERT INTO known VALUES (?, ?)", (today - 53 * DAY, today))
        for number, name in db.execute("SELECT id, name FROM objects WHERE kind = 0").fetchall():
            changes = [(today - 100 * DAY, OK, False)]
            others = [(5 + number % 40, 2 + number % 9, False)] if number % 3 == 0 else []
            for days, minutes, planned in FIRST if name == first else others:
                begin = today - days * DAY + DAY // 2
                changes += [(begin, CRITICAL, planned), (begin + minutes * MINUTE, OK, False)]
            db.executemany("INSERT INTO changes VALUES (?, ?, ?, ?, NULL)", [(number, *c) for c in changes])
    db.close()


if __name__ == "__main__":
    invent(sys.argv[1], sys.argv[2])
