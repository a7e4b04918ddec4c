# SPDX-License-Identifier: MPL-2.0
"""Kills SQLite programs on the mounts a and b, and checks the database after each kill.
usage: sqlite_kills.py NAME SEED KILLS [CHOICE=VALUE…]

Each transaction moves amounts between accounts, so their sum stays zero. The words restrict the
draws (draws.py). This process has no connection open when it forks."""
import contextlib
import itertools
import multiprocessing
import os
import random
import signal
import sqlite3
import sys
import time

from draws import Draws
from model import Violation, require

NAME, ACCOUNTS, UPDATES, PATIENCE = sys.argv[1], 200, 4, 300
processes = multiprocessing.get_context("fork")
committed = processes.RawArray("q", 2)  # the last transaction of each writer that has returned


def connect(mount):
    return contextlib.closing(sqlite3.connect(f"{mount}/{NAME}.db", timeout=PATIENCE, isolation_level=None))


def check_sum(database):
    found = database.execute("select count(*), sum(amount) from accounts not indexed").fetchall()
    require(found == [(ACCOUNTS, 0)], f"the database is damaged: the number and the sum of the accounts are {found}")


def check(mount):
    try:
        with connect(mount) as database:
            check_sum(database)
            found = database.execute("pragma integrity_check").fetchall()
            counts = [count for count, in database.execute("select count from commits order by writer")]
    except sqlite3.OperationalError:
        raise
    except sqlite3.DatabaseError as error:
        raise Violation(f"the database is damaged: {error}")
    require(found == [("ok",)], f"the database is damaged: {found[:3]}")
    for writer, count in enumerate(counts):
        require(count - committed[writer] in (0, 1), f"the database has {count} of the {committed[writer]} transactions of a writer")
        committed[writer] = count


def write(mount, writer, journal, rng, reached=lambda point: None):
    """Calls REACHED at each point. The small cache makes SQLite change the database before the commit."""
    with connect(mount) as database:
        database.executescript(f"pragma journal_mode = {journal}; pragma cache_size = 5")
        while True:
            database.execute("begin immediate")
            database.execute("update commits set count = count + 1 where writer = ?", [writer])
            reached("begun")
            for sign in (1, -1) * (UPDATES // 2):
                database.execute("update accounts set amount = amount + ?, note = ? where id % 20 = ?",
                                 [sign, rng.randbytes(300), rng.randrange(20)])
                reached("updated")
            reached("committing")
            database.execute("commit")
            committed[writer] += 1
            reached("committed")
            time.sleep(rng.random() / 50)


def read(mount, rng):
    with connect(mount) as database:
        while True:
            check_sum(database)
            time.sleep(rng.random() / 50)


def start(function, *arguments):
    process = processes.Process(target=function, args=arguments, daemon=True)
    process.start()
    return process


class Search:
    def __init__(self, draw):
        self.draw, self.commit_time = draw, 0.02

    def round(self):
        """Returns the number of kills."""
        draw = self.draw
        here, there = draw("mounts", "ab", "ba")
        journal, moment = draw("journal", "delete", "delete", "truncate", "persist"), draw("moment", "update", "commit", "commit", "any")
        rival, peeks = draw("rival", "none", "reader", "reader", "writer"), draw("peek", 0, 1)
        updates, fraction, rng = draw("updates", *range(1, UPDATES + 1)), draw.random.random(), random.Random(draw.random.random())
        print(f"mounts={here}{there} journal={journal} moment={moment} updates={updates} rival={rival} peek={peeks}", flush=True)
        ours, theirs = processes.Pipe()
        counter = itertools.count(1)

        def reached(point):
            if point == "updated" and moment == "update" and next(counter) == updates:
                os.kill(os.getpid(), signal.SIGKILL)
            theirs.send(point)
            if point == "begun" and peeks and not rival == "writer":
                theirs.recv()

        def wait_for(wanted):
            """A query during a transaction makes the other mount cache the attributes of the empty journal."""
            with contextlib.suppress(EOFError):
                while True:
                    require(ours.poll(PATIENCE), "a writer makes no progress")
                    point = ours.recv()
                    if point == "begun" and peeks and not rival == "writer":
                        with connect(there) as database:
                            check_sum(database)
                        ours.send(None)
                    if point == wanted:
                        return

        victims = [start(write, here, 0, journal, rng, reached)]
        theirs.close()
        if rival != "none":
            victims.append(start(read, there, rng) if rival == "reader" else start(write, there, 1, journal, rng))
        wait_for("committing")
        if moment == "any":
            began = time.monotonic()
            wait_for("committed")
            self.commit_time = min(time.monotonic() - began, 1)
        for victim in victims:
            if moment != "update" or victim is not victims[0]:
                time.sleep(fraction * self.commit_time * (1.2 if moment == "commit" and victim is victims[0] else 3))
            victim.kill()
        check(there)  # The killed programs may still be closing their files.
        for victim in victims:
            victim.join()
            require(victim.exitcode == -signal.SIGKILL, "a program has met an error")
        check(here)
        return len(victims)


def main():
    with connect("a") as database:
        database.executescript(f"""begin;
            create table accounts (id integer primary key, amount, note);
            create index amounts on accounts (amount);
            create table commits (writer, count);
            insert into commits values (0, 0), (1, 0);
            with recursive ids (id) as (select 0 union select id + 1 from ids limit {ACCOUNTS})
                insert into accounts select id, 0, zeroblob(300) from ids;
            commit""")
    search, kills = Search(Draws(int(sys.argv[2]), sys.argv[4:])), 0
    while kills < int(sys.argv[3]):
        kills += search.round()
    print(f"{kills} kills, {sum(committed)} transactions")


main()
