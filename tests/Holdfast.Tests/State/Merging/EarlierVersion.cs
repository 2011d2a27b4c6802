namespace Holdfast.Tests.State.Merging;

/// <summary>Dumps of a merged database and its notes, as the last version without a ledger wrote them.</summary>
internal static class EarlierVersion
{
    public const string Merged = """
        CREATE TABLE holdfast_merged (version INTEGER, id TEXT, changes INTEGER, rows INTEGER, counted INTEGER);
        INSERT INTO holdfast_merged VALUES(1,'e8c9509a-8acd-4695-a773-69a3682542e8',1,2,1);
        CREATE TABLE holdfast_references (name TEXT, column TEXT, other TEXT, number TEXT, PRIMARY KEY (name, column));
        CREATE TABLE IF NOT EXISTS "games" ("game_id" TEXT, "board" TEXT, "checked" TEXT, PRIMARY KEY ("game_id"));
        INSERT INTO games VALUES('1','hex','pending');
        INSERT INTO games VALUES('2','hex','pending');
        """;

    public const string Notes = """
        CREATE TABLE rule (text TEXT NOT NULL) STRICT;
        INSERT INTO rule VALUES(replace('games\ngame_id\nall.db\n','\n',char(10)));
        CREATE TABLE source (path BLOB PRIMARY KEY, stamp TEXT NOT NULL, after INTEGER NOT NULL, recent BLOB NOT NULL, checked INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        INSERT INTO source VALUES(X'612e6462','',-9223372036854775808,X'931b47fa8ef647030100000000000000b5236e71c6754c6c3a002b106ef53d6502000000000000003ec011ff7878a28f',1798313349);
        CREATE TABLE rejected (path BLOB NOT NULL, key ANY NOT NULL, by_rule INTEGER NOT NULL, reason TEXT NOT NULL, PRIMARY KEY (path, key)) STRICT, WITHOUT ROWID;
        CREATE TABLE target (name TEXT PRIMARY KEY, id TEXT NOT NULL, changes INTEGER NOT NULL) STRICT, WITHOUT ROWID;
        INSERT INTO target VALUES('all.db','e8c9509a-8acd-4695-a773-69a3682542e8',1);
        """;
}
