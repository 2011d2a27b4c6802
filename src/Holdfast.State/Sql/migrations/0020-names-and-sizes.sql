-- Files that left the source in a run, and whose copies stay.
ALTER TABLE runs ADD COLUMN gone INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN directory_times INTEGER NOT NULL DEFAULT 0;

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
