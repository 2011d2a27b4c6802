"""Game databases in all versions of the schema in game-schema.tsv, which has the tables and columns of the public project an0mium/RingRift.

write DIRECTORY     adds games to one database of each version until the input ends
read DATABASE...    prints their games with all that belongs to them, one line for each row, whatever the order of rows and columns
"""

import csv
import itertools
import select
import sqlite3
import sys
from pathlib import Path

Column = dict[str, str]
VERSION = "schema_version_that_added_it"
NOT_OF_GAMES = ("schema_metadata", "orphaned_games")
TRIGGER = """
    CREATE TRIGGER moves_on_{event} AFTER {event} ON games WHEN NEW.game_status = 'completed'
    BEGIN SELECT RAISE(ABORT, 'completed game without moves') WHERE NOT EXISTS (SELECT 1 FROM game_moves WHERE game_id = NEW.game_id); END
"""

with Path(__file__).with_name("game-schema.tsv").open() as file:
    COLUMNS: list[Column] = list(csv.DictReader(file, delimiter="\t"))


def tables_of(version: int) -> dict[str, list[Column]]:
    known = (column for column in COLUMNS if int(column[VERSION]) <= version)
    return {table: list(columns) for table, columns in itertools.groupby(known, lambda column: column["table"])}


def declare(column: Column) -> str:
    required = " NOT NULL" if column["required"] == "yes" else ""
    reference = " REFERENCES games (game_id) ON DELETE CASCADE" if "refers to" in column["key"] else ""
    return f"{column['column']} {column['type']}{required}{reference}"


def create(directory: str, version: int) -> sqlite3.Connection:
    db = sqlite3.connect(f"{directory}/v{version}.db", isolation_level=None, timeout=60)
    db.executescript(f"PRAGMA journal_mode = {'wal' if version % 3 else 'delete'}; PRAGMA synchronous = OFF; PRAGMA foreign_keys = ON; BEGIN")
    for table, columns in tables_of(version).items():
        key = ", ".join(column["column"] for column in columns if column["key"])
        # Databases that were migrated have their columns in another order.
        db.execute(f"CREATE TABLE {table} ({', '.join(map(declare, columns if version % 2 else reversed(columns)))}, PRIMARY KEY ({key}))")
    for event in ("INSERT", "UPDATE"):
        db.execute(TRIGGER.format(event=event))
    db.execute("COMMIT")
    return db


def play(db: sqlite3.Connection, version: int, number: int) -> None:
    game = f"{version}-{number}"
    fixed = {"game_id": game, "game_status": "completed", "num_players": 2 + number % 2}
    db.execute("BEGIN IMMEDIATE")
    db.execute("PRAGMA defer_foreign_keys = ON")
    for table, columns in reversed(tables_of(version).items()):
        if table in NOT_OF_GAMES:
            continue
        rows = 1 if sum(bool(column["key"]) for column in columns) == 1 else 5 + number % 3
        for row in range(rows):
            by_type = {"TEXT": f"{game}/{row}", "INTEGER": row, "REAL": row + 0.5, "BLOB": bytes([0, row, 255])}
            values = [fixed.get(column["column"], by_type[column["type"]]) for column in columns]
            db.execute(f"INSERT INTO {table} ({', '.join(column['column'] for column in columns)}) VALUES ({', '.join('?' * len(columns))})", values)
    db.execute("COMMIT")


def write(directory: str) -> None:
    databases = {version: create(directory, version) for version in range(1, max(int(column[VERSION]) for column in COLUMNS) + 1)}
    for number in itertools.count():
        for version, db in databases.items():
            play(db, version, number)
        if number == 10:
            print("working", flush=True)
        if number >= 10 and select.select([sys.stdin], [], [], 0.2)[0]:
            return


def read(paths: list[str]) -> None:
    lines: list[str] = []
    for path in paths:
        db = sqlite3.connect(path)
        for (table,) in db.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall():
            if table in NOT_OF_GAMES or table.startswith("holdfast_"):
                continue
            rows = db.execute(f"SELECT * FROM {table}")
            names = [column[0] for column in rows.description]
            lines += (f"{table} {sorted(pair for pair in zip(names, row) if pair[1] is not None)}" for row in rows)
    print("\n".join(sorted(lines)))


if sys.argv[1] == "write":
    write(sys.argv[2])
else:
    read(sys.argv[2:])
