-- Files that left the source in a run, and whose copies stay.
ALTER TABLE runs ADD COLUMN gone INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN directory_times INTEGER NOT NULL DEFAULT 0;

-- The names of the keys in baseline and states, for searches. A block has the keys from first until before the next
-- block. names: each key, folded (NameFolding), with a zero byte behind it. A key is written whole behind a slash, or
-- as its last name if it is in the directory of the key before it. Keys that were deleted can still be there.
CREATE TABLE name_blocks (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  first BLOB NOT NULL,
  keys INTEGER NOT NULL,
  names BLOB NOT NULL,
  UNIQUE (leg, first)
) STRICT;

-- For each directory with files in it or below it, the totals of those that the source has, like those of legs.
-- newest_ns: when the last one was modified, also if it has been deleted since.
CREATE TABLE directory_sizes (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  key BLOB NOT NULL,
  files INTEGER NOT NULL,
  bytes INTEGER NOT NULL,
  newest_ns INTEGER NOT NULL,
  PRIMARY KEY (leg, key)
) STRICT, WITHOUT ROWID;

-- The directories of limited accounts. uid, gid: as whom the account reads and restores files there.
CREATE TABLE user_directories (
  user TEXT NOT NULL REFERENCES users (name) ON DELETE CASCADE,
  store TEXT NOT NULL,
  path BLOB NOT NULL,
  uid INTEGER NOT NULL,
  gid INTEGER NOT NULL,
  PRIMARY KEY (user, store, path)
) STRICT;

-- quota: bytes in those directories above which the user is notified. notified: when that was last done.
ALTER TABLE users ADD COLUMN quota INTEGER;
ALTER TABLE users ADD COLUMN email TEXT;
ALTER TABLE users ADD COLUMN notified TEXT;

-- The growth of directories is read from the index alone.
DROP INDEX baseline_since;
CREATE INDEX baseline_since ON baseline (leg, since, key, kind, size, gone_unix) WHERE since > 1;
