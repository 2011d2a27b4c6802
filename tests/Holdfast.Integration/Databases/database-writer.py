"""What applications do with their databases.

make PATH MODE    makes a bank: accounts whose money never grows nor shrinks, and a book that numbers every transfer
work PATH         moves money until it is killed, telling of its first transfer
judge PATH        says what is wrong with a copy, looking at its one file alone; the number of its last transfer when nothing is
cut PATH          dies in the middle of a transfer, with part of it in the file
lock PATH MODE    keeps the lock, and obeys each line of its input: commit, begin (a transfer, part of which is in the file) or work
power PATH        fills a directory with what power cuts leave of databases, and tells each name with its last transfer according to SQLite
"""
import os
import random
import sqlite3
import sys
import tempfile
import time

ACCOUNTS, MONEY, TOUCHED = 400, 1000, 60


def connect(path):
    bank = sqlite3.connect(path, timeout=60, isolation_level=None)
    bank.execute("PRAGMA synchronous = OFF")
    return bank


def make(path, mode):
    bank = connect(path)
    bank.execute("PRAGMA journal_mode = " + mode)
    bank.execute("CREATE TABLE account (id INTEGER PRIMARY KEY, money INTEGER NOT NULL, note TEXT NOT NULL)")
    bank.execute("CREATE TABLE book (number INTEGER PRIMARY KEY, note TEXT NOT NULL UNIQUE)")
    bank.execute("CREATE INDEX by_money ON account (money, note)")
    bank.executemany("INSERT INTO account VALUES (?, ?, ?)", [(i, MONEY, "n" * 1500) for i in range(ACCOUNTS)])
    bank.close()


def transfer(bank):
    bank.execute("BEGIN IMMEDIATE")
    number = bank.execute("SELECT coalesce(max(number), 0) + 1 FROM book").fetchone()[0]
    chosen = random.sample(range(ACCOUNTS), TOUCHED)
    for i, account in enumerate(chosen):
        bank.execute("UPDATE account SET money = money + ?, note = ? WHERE id = ?", (1 if i % 2 else -1, chr(97 + number % 26) * 1500, account))
    bank.execute("INSERT INTO book VALUES (?, ?)", (number, str(number).ljust(100, "b")))
    return number


def work(path):
    bank = connect(path)
    told = False
    while True:
        began = time.monotonic()
        number = transfer(bank)
        bank.execute("COMMIT")
        if not told:
            print(number, flush=True)
        told = True
        # Others wait for the lock by asking for it now and then: however slow the machine is, it has to be free for a good part of the time.
        time.sleep(0.002 + 3 * (time.monotonic() - began))


def cut(path):
    bank = connect(path)
    bank.execute("PRAGMA synchronous = FULL")
    bank.execute("PRAGMA cache_size = 4")
    bank.execute("PRAGMA cache_spill = ON")
    transfer(bank)
    os._exit(9)


def lock(path, mode):
    bank = connect(path)
    bank.executescript("PRAGMA locking_mode = EXCLUSIVE; PRAGMA cache_size = 4; PRAGMA journal_mode = " + mode)
    for order in sys.stdin:
        number = transfer(bank)
        if order != "begin\n":
            bank.execute("COMMIT")
        print(number, flush=True)
        while order == "work\n":
            time.sleep(0.03)
            transfer(bank)
            bank.execute("COMMIT")


def power(directory):
    def files(path):
        ends = [end for end in ("", "-wal", "-shm", "-journal") if os.path.exists(path + end)]
        return {end: open(path + end, "rb").read() for end in ends}

    def commit(count):
        for _ in range(count):
            transfer(bank)
            bank.execute("COMMIT")
        return files(path)

    def write(path, state):
        for end, content in state.items():
            if content is not None:
                with open(path + end, "wb") as file:
                    file.write(content)

    with tempfile.TemporaryDirectory() as scratch:
        path = scratch + "/wal"
        make(path, "wal")
        bank = connect(path)
        bank.execute("PRAGMA wal_autocheckpoint = 0")
        early, late = commit(1), commit(3)
        bank.execute("PRAGMA wal_checkpoint(RESTART)")
        checkpointed, reset = files(path), commit(1)
        make(scratch + "/journal", "delete")
        if os.fork() == 0:
            cut(scratch + "/journal")
        os.wait()
        log, half = late["-wal"], 4096 * 100
        states = {
            "stale-index": {**late, "-shm": early["-shm"]},
            "zeroed-index": {**late, "-shm": bytes(32768)},
            "empty-index": {**late, "-shm": b""},
            "missing-index": {**late, "-shm": None},
            "index-ahead-of-log": {**late, "-wal": early["-wal"]},
            "index-of-earlier-log": {**reset, "-shm": late["-shm"]},
            "log-cut-short": {**late, "-wal": log[:-5000]},
            "log-with-lost-block": {**late, "-wal": log[:-9000] + bytes(4096) + log[-9000 + 4096:]},
            "log-without-frames": {**late, "-wal": log[:32]},
            "zeroed-log": {**late, "-wal": bytes(len(log))},
            "missing-log": {**late, "-wal": None},
            "half-a-checkpoint": {**late, "": checkpointed[""][:half] + late[""][half:], "-shm": early["-shm"]},
            "hot-journal": files(scratch + "/journal"),
        }
        for name, state in states.items():
            write(directory + "/" + name, state)
            write(scratch + "/" + name, state)
            recovered = connect(scratch + "/" + name)
            print(name, recovered.execute("SELECT count(*) FROM book").fetchone()[0])
            recovered.close()


def judge(path):
    bank = sqlite3.connect("file:" + path + "?immutable=1", uri=True)
    wrong = [row[0] for row in bank.execute("PRAGMA integrity_check")]
    if wrong != ["ok"]:
        return "damaged: " + "; ".join(wrong[:3])
    money = bank.execute("SELECT sum(money) FROM account").fetchone()[0]
    if money != ACCOUNTS * MONEY:
        return "no state that ever was: %s instead of %s" % (money, ACCOUNTS * MONEY)
    last, count = bank.execute("SELECT coalesce(max(number), 0), count(*) FROM book").fetchone()
    return str(last) if last == count else "transfers are missing: %s of %s" % (last - count, last)


try:
    told = {"make": make, "work": work, "cut": cut, "lock": lock, "power": power, "judge": judge}[sys.argv[1]](*sys.argv[2:])
except sqlite3.DatabaseError as e:
    told = "damaged: %s" % e
if told is not None:
    print(told)
