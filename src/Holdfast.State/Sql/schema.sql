-- The latest schema. A new database is made from it; older ones get there by the numbered migrations, and a test holds
-- the two equal. Times that people may query are ISO-8601 text in UTC; times of files are nanoseconds since 1970
-- (…_ns) and seconds since 1970 (…_unix). Names are bytes. A key is a name, with a slash behind it for a directory:
-- keys compare bytewise in the canonical order, and everything below a directory P lies in ['P/', 'P0').

-- A leg is one job with one destination: a SyncPair in the code.
CREATE TABLE legs (
  id INTEGER PRIMARY KEY,
  job TEXT NOT NULL,
  destination_uuid TEXT NOT NULL,
  source_file_system TEXT NOT NULL DEFAULT '',
  destination_file_system TEXT NOT NULL DEFAULT '',
  entries INTEGER NOT NULL DEFAULT 0, files INTEGER NOT NULL DEFAULT 0, bytes INTEGER NOT NULL DEFAULT 0,
  UNIQUE (job, destination_uuid)
) STRICT;

-- kind: 1 file, 2 directory, 3 symbolic link, 4 special. hash_kind: 1 SHA-256, 2 SHA-256 of a sparse file.
-- destination_… is NULL where it equals the source's. flags: 1 racy (2 was a mount point in older versions). placed: when the
-- content was put there (0: before, or not known). gone: since when the source no longer has it (0: it has), by the clock and
-- as steady of runs. btime: when the source's object was made (0: not known).
-- extra: further metadata of the source, as JSON. since: the first snapshot that has the entry as it is.
CREATE TABLE baseline (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  key BLOB NOT NULL,
  kind INTEGER NOT NULL,
  size INTEGER NOT NULL,
  mtime_ns INTEGER NOT NULL,
  ctime_ns INTEGER NOT NULL,
  inode INTEGER NOT NULL,
  mode INTEGER NOT NULL,
  uid INTEGER NOT NULL,
  gid INTEGER NOT NULL,
  destination_mtime_ns INTEGER,
  destination_ctime_ns INTEGER,
  destination_inode INTEGER,
  destination_mode INTEGER,
  destination_uid INTEGER,
  destination_gid INTEGER,
  links INTEGER NOT NULL,
  flags INTEGER NOT NULL,
  verified_unix INTEGER NOT NULL,
  hash_kind INTEGER,
  hash BLOB,
  target BLOB,
  xattr_digest BLOB, placed_unix INTEGER NOT NULL DEFAULT 0, gone_unix INTEGER NOT NULL DEFAULT 0, btime_ns INTEGER NOT NULL DEFAULT 0, gone_steady INTEGER NOT NULL DEFAULT 0, extra BLOB, since INTEGER NOT NULL DEFAULT 1,
  PRIMARY KEY (leg, key)
) STRICT, WITHOUT ROWID;

-- Newer versions of rows of the baseline, which override them until they are written there together: single rows are scattered over most of
-- its pages. Only rows that no index of the baseline holds: with one name, and not gone.
CREATE TABLE baseline_updates (
  leg INTEGER NOT NULL,
  key BLOB NOT NULL,
  kind INTEGER NOT NULL,
  size INTEGER NOT NULL,
  mtime_ns INTEGER NOT NULL,
  ctime_ns INTEGER NOT NULL,
  inode INTEGER NOT NULL,
  mode INTEGER NOT NULL,
  uid INTEGER NOT NULL,
  gid INTEGER NOT NULL,
  destination_mtime_ns INTEGER,
  destination_ctime_ns INTEGER,
  destination_inode INTEGER,
  destination_mode INTEGER,
  destination_uid INTEGER,
  destination_gid INTEGER,
  links INTEGER NOT NULL,
  flags INTEGER NOT NULL,
  verified_unix INTEGER NOT NULL,
  hash_kind INTEGER,
  hash BLOB,
  target BLOB,
  xattr_digest BLOB,
  placed_unix INTEGER NOT NULL,
  gone_unix INTEGER NOT NULL,
  btime_ns INTEGER NOT NULL, extra BLOB, since INTEGER NOT NULL DEFAULT 1,
  PRIMARY KEY (leg, key),
  FOREIGN KEY (leg, key) REFERENCES baseline (leg, key) ON DELETE CASCADE
) STRICT, WITHOUT ROWID;

-- Where file systems are mounted in the source of a leg, with their ids (empty: not known). While one is away, what lies below
-- it is unknown.
CREATE TABLE mounts (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  path BLOB NOT NULL,
  file_system TEXT NOT NULL,
  PRIMARY KEY (leg, path)
) STRICT, WITHOUT ROWID;

-- Files that were read on both sides and found to differ, with how both looked then: they are not read again until one changes.
CREATE TABLE conflicts (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  path BLOB NOT NULL,
  seen TEXT NOT NULL,
  PRIMARY KEY (leg, path)
) STRICT, WITHOUT ROWID;

-- SHA-256 of each of the pieces, size bytes long, in which a content was sent; hash is that of the whole. What no baseline
-- knows any more is dropped once a day.
CREATE TABLE parts (
  hash BLOB NOT NULL,
  size INTEGER NOT NULL,
  hashes BLOB NOT NULL,
  PRIMARY KEY (hash, size)
) STRICT, WITHOUT ROWID;

CREATE INDEX baseline_links ON baseline (leg, inode) WHERE links > 1 AND kind <> 2;

CREATE INDEX baseline_gone ON baseline (leg, gone_steady) WHERE gone_unix > 0;

-- steady: started, when the time since the run before it counts as 0 to 7 days whatever the clock showed. Ages are differences of it;
-- number tells the order. destination_uuid: the marker of the store that was changed, whatever it is called; empty when it was not opened.
-- open_question: whether the run needs approval, and no complete run to the same disk has followed it. A daemon makes many runs a day, so what each of them asks
-- about earlier ones has an index. reasons: the bits of RunReasons. A complete run succeeded, or has Overwritten
-- without UnlistedDirectories and FailedParts. imported: 1 if it was read from a catalog, and so is not this state's own.
CREATE TABLE runs (
  number INTEGER PRIMARY KEY,
  id TEXT NOT NULL UNIQUE,
  job TEXT NOT NULL,
  kind TEXT NOT NULL,
  source TEXT,
  destination TEXT NOT NULL,
  trigger TEXT NOT NULL,
  state TEXT NOT NULL,
  started TEXT NOT NULL,
  ended TEXT,
  plan_digest TEXT,
  approved_digest TEXT,
  message TEXT,
  was_full INTEGER NOT NULL,
  entries INTEGER NOT NULL,
  creates INTEGER NOT NULL,
  replaces INTEGER NOT NULL,
  removes INTEGER NOT NULL,
  moves INTEGER NOT NULL,
  links INTEGER NOT NULL,
  directories INTEGER NOT NULL,
  metadata INTEGER NOT NULL,
  adopts INTEGER NOT NULL,
  checks INTEGER NOT NULL,
  bytes INTEGER NOT NULL,
  done INTEGER NOT NULL,
  failed INTEGER NOT NULL,
  changed INTEGER NOT NULL,
  skipped INTEGER NOT NULL,
  bytes_done INTEGER NOT NULL
, steady_unix INTEGER NOT NULL DEFAULT 0, destination_uuid TEXT NOT NULL DEFAULT '', open_question INTEGER NOT NULL DEFAULT 0, reasons INTEGER NOT NULL DEFAULT 0, imported INTEGER NOT NULL DEFAULT 0, gone INTEGER NOT NULL DEFAULT 0, directory_times INTEGER NOT NULL DEFAULT 0) STRICT;

CREATE INDEX runs_started ON runs (started);
CREATE INDEX runs_job ON runs (job);
CREATE INDEX runs_copy ON runs (job, destination);
CREATE INDEX runs_store ON runs (destination_uuid);
CREATE INDEX runs_full ON runs (job, destination) WHERE was_full;
CREATE INDEX runs_complete ON runs (job, destination)
  WHERE (state = 'succeeded' OR (state = 'refused' AND failed + changed = 0 AND reasons & 4751360 = 32768));
CREATE INDEX runs_questions ON runs (job, destination) WHERE open_question;
CREATE INDEX runs_question_digests ON runs (job, destination, plan_digest) WHERE open_question;

CREATE TRIGGER runs_ended AFTER UPDATE OF state ON runs WHEN NEW.state <> 'running' OR OLD.open_question BEGIN
  UPDATE runs SET open_question = state = 'refused' AND trigger <> 'plan' AND plan_digest IS NOT NULL AND NOT EXISTS (
    SELECT 1 FROM runs later WHERE later.job = NEW.job AND later.destination = NEW.destination AND later.number > NEW.number
      AND later.was_full AND later.state IN ('succeeded', 'partial') AND later.trigger <> 'plan'
      AND (later.destination_uuid = NEW.destination_uuid OR '' IN (later.destination_uuid, NEW.destination_uuid)))
    WHERE number = NEW.number;
  UPDATE runs SET open_question = 0 WHERE NEW.was_full AND NEW.state IN ('succeeded', 'partial') AND NEW.trigger <> 'plan'
    AND job = NEW.job AND destination = NEW.destination AND open_question AND number < NEW.number
    AND (destination_uuid = NEW.destination_uuid OR '' IN (destination_uuid, NEW.destination_uuid));
END;

-- Runs that are read from the catalog of a store have ended.
CREATE TRIGGER runs_read AFTER INSERT ON runs WHEN NEW.state <> 'running' BEGIN
  UPDATE runs SET state = state WHERE number = NEW.number;
END;

-- kind: 1 remove, 2 make directory, 3 move, 4 remove directory, 5 create, 6 replace, 7 link, 8 set metadata,
-- 9 finish directory, 10 adopt, 11 forget, 12 check, 13 vacate. outcome: 0 planned, 1 done, 2 changed, 3 failed, 4 skipped.
-- source … before are JSON; destination, written and source_read leave out what equals source, before what equals
-- destination. pair_… stand for files that vanished or appeared, and are what renames and hard links are found by.
CREATE TABLE operations (
  run INTEGER NOT NULL REFERENCES runs (number) ON DELETE CASCADE,
  seq INTEGER NOT NULL,
  kind INTEGER NOT NULL,
  key BLOB NOT NULL,
  from_path BLOB,
  compare INTEGER NOT NULL,
  bytes INTEGER NOT NULL,
  reason TEXT NOT NULL,
  outcome INTEGER NOT NULL,
  message TEXT,
  trash BLOB,
  hash_kind INTEGER,
  hash BLOB,
  source TEXT,
  destination TEXT,
  baseline TEXT,
  metadata TEXT,
  written TEXT,
  source_read TEXT,
  before TEXT,
  pair_inode INTEGER,
  pair_size INTEGER,
  pair_mtime_ns INTEGER,
  pair_links INTEGER,
  PRIMARY KEY (run, seq)
) STRICT;

CREATE INDEX operations_pending ON operations (run, kind, key, seq) WHERE outcome = 0;
CREATE INDEX operations_history ON operations (run, key) WHERE outcome <> 0;
CREATE INDEX operations_kept ON operations (key) WHERE trash IS NOT NULL;
CREATE INDEX operations_moved ON operations (from_path) WHERE kind = 3 AND outcome <> 0;

-- severity: 0 info, 1 warning, 2 error. more: how many of a code are not kept singly, in the one row that tells it; else 0.
CREATE TABLE findings (
  id INTEGER PRIMARY KEY,
  job TEXT NOT NULL,
  code TEXT NOT NULL,
  path BLOB NOT NULL,
  store TEXT,
  severity INTEGER NOT NULL,
  message TEXT NOT NULL,
  advice TEXT,
  more INTEGER NOT NULL DEFAULT 0,
  since TEXT NOT NULL,
  seen TEXT NOT NULL,
  closed TEXT
, subject TEXT, cause TEXT) STRICT;

CREATE INDEX findings_open ON findings (job, code, path) WHERE closed IS NULL;

-- Stores that were seen, by the name they are configured under. Several can be used in turn at one place, such as disks. label: name of the file
-- system, for people. lineage: ids of the subvolume and of those it is a snapshot of, with spaces between. forgotten: 1 when another store may
-- take this one's place; it stays known by its marker.
CREATE TABLE stores (
  name TEXT NOT NULL,
  location TEXT NOT NULL,
  uuid TEXT NOT NULL,
  file_system_id TEXT NOT NULL,
  seen TEXT NOT NULL,
  label TEXT NOT NULL DEFAULT '',
  lineage TEXT NOT NULL DEFAULT '',
  forgotten INTEGER NOT NULL DEFAULT 0,
  PRIMARY KEY (name, location, uuid)
) STRICT;

-- Stores, by name, that the next run takes over, whoever changed them last. same_machine: 1 when only from this machine, because this state is an
-- earlier one that is used again.
CREATE TABLE takeovers (
  store TEXT NOT NULL PRIMARY KEY
, same_machine INTEGER NOT NULL DEFAULT 0) STRICT;

-- Transfers that were begun and not ended: what a run that is cut off leaves behind.
CREATE TABLE transfers (
  run TEXT NOT NULL PRIMARY KEY,
  job TEXT NOT NULL,
  destination_uuid TEXT NOT NULL
) STRICT;

-- Batches whose files are about to get their names and are recorded after that. rows: the rows of the baseline they will
-- be, a JSON line each.
CREATE TABLE announcements (
  run TEXT NOT NULL REFERENCES transfers (run) ON DELETE CASCADE,
  batch INTEGER NOT NULL,
  rows BLOB NOT NULL,
  PRIMARY KEY (run, batch)
) STRICT;

-- How far the catalog in a store is in step with the state. name: how its files' names begin. through_run, through_drop: what runs did and which versions were
-- dropped up to there is in it (0: the next one written holds everything). pruned_run: details of runs up to there may be gone.
-- last_segment: the highest number ever given. unconfirmed: 1 while what was read from it was not matched by a complete run.
-- keep: the rules under which versions are kept, as JSON. inherited_unix: when the catalog was written from which they
-- were read; NULL once the configured rules have taken their place.
CREATE TABLE catalogs (
  leg INTEGER NOT NULL PRIMARY KEY REFERENCES legs (id) ON DELETE CASCADE,
  name TEXT NOT NULL,
  through_run INTEGER NOT NULL,
  through_drop INTEGER NOT NULL,
  pruned_run INTEGER NOT NULL,
  last_segment INTEGER NOT NULL,
  unconfirmed INTEGER NOT NULL
, through_snapshot INTEGER NOT NULL DEFAULT 0, keep TEXT, inherited_unix INTEGER) STRICT;

-- Segments of catalogs: each holds what changed after since_run and since_drop (0: everything), and stands for all segments from
-- first to last. parts: its files (0: not known). state: 0 being written, 1 complete, 2 replaced and still to be deleted.
CREATE TABLE catalog_segments (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  last INTEGER NOT NULL,
  first INTEGER NOT NULL,
  since_run INTEGER NOT NULL,
  since_drop INTEGER NOT NULL,
  parts INTEGER NOT NULL,
  lines INTEGER NOT NULL,
  state INTEGER NOT NULL, since_snapshot INTEGER NOT NULL DEFAULT 0,
  PRIMARY KEY (leg, last)
) STRICT;

-- Versions that trashes no longer keep, until all catalogs tell it: of an operation, or of all of a run (seq is NULL).
CREATE TABLE catalog_drops (
  number INTEGER PRIMARY KEY AUTOINCREMENT,
  run INTEGER NOT NULL REFERENCES runs (number) ON DELETE CASCADE,
  seq INTEGER
) STRICT;

-- When all of a store's trash was last looked at for a job, and what it has held since, in bytes.
CREATE TABLE trash (
  store_uuid TEXT NOT NULL,
  job TEXT NOT NULL,
  swept TEXT NOT NULL,
  bytes INTEGER NOT NULL,
  PRIMARY KEY (store_uuid, job)
) STRICT;

-- What happened. number only ever grows. severity as in findings; data: a JSON object whose fields the name tells.
CREATE TABLE events (
  number INTEGER PRIMARY KEY AUTOINCREMENT,
  version INTEGER NOT NULL,
  name TEXT NOT NULL,
  time TEXT NOT NULL,
  severity INTEGER NOT NULL,
  job TEXT,
  run TEXT,
  store TEXT,
  message TEXT NOT NULL,
  data TEXT NOT NULL
) STRICT;

CREATE INDEX events_time ON events (time);

-- Problems whose beginning was an event, so that it and their end are reported once each. kind: code. level: severity.
CREATE TABLE conditions (
  kind TEXT NOT NULL,
  subject TEXT NOT NULL,
  level TEXT NOT NULL,
  since TEXT NOT NULL,
  PRIMARY KEY (kind, subject)
) STRICT;

-- What people said of open findings: mark is 'acknowledged' or 'snoozed' (until a moment).
CREATE TABLE marks (
  finding INTEGER NOT NULL PRIMARY KEY REFERENCES findings (id) ON DELETE CASCADE,
  mark TEXT NOT NULL,
  until TEXT,
  note TEXT,
  by TEXT,
  made TEXT NOT NULL
) STRICT;

-- Alerts that a channel was told of and that are not over: told when last, and how often the same has happened since.
CREATE TABLE alerts (
  channel TEXT NOT NULL,
  key TEXT NOT NULL,
  since TEXT NOT NULL,
  told TEXT NOT NULL,
  quiet INTEGER NOT NULL,
  PRIMARY KEY (channel, key)
) STRICT;

-- What is still to be told to channels. item: JSON.
CREATE TABLE outbox (
  number INTEGER PRIMARY KEY AUTOINCREMENT,
  channel TEXT NOT NULL,
  item TEXT NOT NULL,
  due TEXT NOT NULL,
  attempts INTEGER NOT NULL DEFAULT 0,
  error TEXT
) STRICT;

-- How far who works through the events has come: all up to and with this number.
CREATE TABLE cursors (
  name TEXT NOT NULL PRIMARY KEY,
  number INTEGER NOT NULL
) STRICT;

-- Who may use the API. password: as the framework's hasher writes it.
-- quota: bytes in the directories of a limited account above which its user is notified. notified: when that was last done.
CREATE TABLE users (
  name TEXT NOT NULL PRIMARY KEY,
  role TEXT NOT NULL,
  password TEXT NOT NULL,
  created TEXT NOT NULL,
  changed TEXT NOT NULL
, quota INTEGER, email TEXT, notified TEXT) STRICT;

-- Browsers that signed in. digest: SHA-256 of the cookie's value, which is not kept.
CREATE TABLE sign_ins (
  digest BLOB NOT NULL PRIMARY KEY,
  user TEXT NOT NULL REFERENCES users (name) ON DELETE CASCADE,
  since TEXT NOT NULL,
  seen TEXT NOT NULL,
  address TEXT NOT NULL
) STRICT;

CREATE INDEX sign_ins_user ON sign_ins (user);

-- Tokens of programs. digest: SHA-256 of the token, which is not kept.
CREATE TABLE tokens (
  id TEXT NOT NULL PRIMARY KEY,
  name TEXT NOT NULL,
  role TEXT NOT NULL,
  digest BLOB NOT NULL UNIQUE,
  created TEXT NOT NULL,
  creator TEXT NOT NULL,
  expires TEXT,
  used TEXT
) STRICT;

-- Who changed what, and when.
CREATE TABLE audit (
  number INTEGER PRIMARY KEY AUTOINCREMENT,
  time TEXT NOT NULL,
  who TEXT NOT NULL,
  address TEXT NOT NULL,
  action TEXT NOT NULL,
  target TEXT NOT NULL,
  outcome TEXT NOT NULL,
  detail TEXT
) STRICT;

-- For how long complete checks have found directories of users orphaned. since: by the clock and by steady time. days: on how many further days one
-- agreed; counted_unix: when the last of them was counted, by steady time. announced: days when the removal was announced; NULL while it was not.
CREATE TABLE orphans (
  job TEXT NOT NULL,
  directory BLOB NOT NULL,
  inode INTEGER NOT NULL,
  since TEXT NOT NULL,
  since_unix INTEGER NOT NULL,
  days INTEGER NOT NULL,
  counted_unix INTEGER NOT NULL,
  announced INTEGER,
  PRIMARY KEY (job, directory)
) STRICT;

-- Sources of environments that once listed something: an empty answer of theirs is doubtful. entries: how much they listed last.
CREATE TABLE environment_sources (
  name TEXT NOT NULL PRIMARY KEY,
  entries INTEGER NOT NULL,
  seen TEXT NOT NULL
) STRICT;

-- Files that follow one another in a directory and were all found as recorded, in source and destination. The digests are of what the two stores
-- listed about them. A row is removed when a row of the baseline between first and last changes.
CREATE TABLE settled_files (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  first BLOB NOT NULL,
  last BLOB NOT NULL,
  files INTEGER NOT NULL,
  source_digest BLOB NOT NULL,
  destination_digest BLOB NOT NULL,
  PRIMARY KEY (leg, first)
) STRICT, WITHOUT ROWID;

CREATE TRIGGER baseline_inserted AFTER INSERT ON baseline WHEN EXISTS (SELECT 1 FROM settled_files WHERE leg = NEW.leg) BEGIN
  DELETE FROM settled_files WHERE leg = NEW.leg AND first = (SELECT max(first) FROM settled_files WHERE leg = NEW.leg AND first <= NEW.key) AND last >= NEW.key;
END;

CREATE TRIGGER baseline_updated AFTER UPDATE ON baseline BEGIN
  DELETE FROM settled_files WHERE leg = NEW.leg AND first = (SELECT max(first) FROM settled_files WHERE leg = NEW.leg AND first <= NEW.key) AND last >= NEW.key;
END;

CREATE TRIGGER baseline_deleted AFTER DELETE ON baseline BEGIN
  DELETE FROM settled_files WHERE leg = OLD.leg AND first = (SELECT max(first) FROM settled_files WHERE leg = OLD.leg AND first <= OLD.key) AND last >= OLD.key;
END;

CREATE TRIGGER baseline_updates_inserted AFTER INSERT ON baseline_updates BEGIN
  DELETE FROM settled_files WHERE leg = NEW.leg AND first = (SELECT max(first) FROM settled_files WHERE leg = NEW.leg AND first <= NEW.key) AND last >= NEW.key;
END;

-- The source of a leg as a run saved it. run: its id, which outlives its row. time_ns: when it began.
-- ended: 0 while the run can add to it. files and bytes: of all entries but directories, like those of legs.
-- gap_first, gap_time_ns: the first of the snapshots directly before this one that were forgotten.
-- complete: 1 if all that the run found was saved; 2 if the source also changed meanwhile.
-- doubtful: 1 if it was read from a damaged catalog; 2 while a pin may have been lost with that.
-- set_back: 1 if the clock showed a much later time in the snapshot before.
-- segment: the catalog segment that first had the row as it is; the largest integer while none has.
-- restic_id: in a repository, the id that restic shows for the snapshot of a job.
-- tags: those that people have given it there, with commas between them.
CREATE TABLE snapshots (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  number INTEGER NOT NULL,
  run TEXT NOT NULL,
  time_ns INTEGER NOT NULL,
  complete INTEGER NOT NULL,
  reconstructed INTEGER NOT NULL,
  doubtful INTEGER NOT NULL,
  expired INTEGER NOT NULL,
  pinned INTEGER NOT NULL,
  files INTEGER NOT NULL,
  bytes INTEGER NOT NULL,
  added INTEGER NOT NULL,
  changed INTEGER NOT NULL,
  removed INTEGER NOT NULL,
  gap_first INTEGER,
  gap_time_ns INTEGER,
  ended INTEGER NOT NULL,
  set_back INTEGER NOT NULL,
  segment INTEGER NOT NULL, restic_id TEXT, tags TEXT,
  PRIMARY KEY (leg, number)
) STRICT, WITHOUT ROWID;

CREATE INDEX snapshots_time ON snapshots (leg, time_ns);
CREATE INDEX snapshots_run ON snapshots (leg, run);
CREATE INDEX snapshots_segment ON snapshots (leg, segment);
CREATE INDEX snapshots_kept ON snapshots (leg, number) WHERE expired = 0;
CREATE INDEX snapshots_pinned ON snapshots (leg, number) WHERE pinned = 1;
CREATE INDEX snapshots_set_back ON snapshots (leg) WHERE set_back = 1;

-- States that have ended: rows of the baseline as they were from snapshot since until before snapshot until.
-- The states that last are the rows of the baseline that are not gone, so a first copy writes nothing here.
CREATE TABLE states (
  leg INTEGER NOT NULL REFERENCES legs (id) ON DELETE CASCADE,
  key BLOB NOT NULL,
  since INTEGER NOT NULL,
  until INTEGER NOT NULL,
  kind INTEGER NOT NULL,
  size INTEGER NOT NULL,
  mtime_ns INTEGER NOT NULL,
  ctime_ns INTEGER NOT NULL,
  inode INTEGER NOT NULL,
  mode INTEGER NOT NULL,
  uid INTEGER NOT NULL,
  gid INTEGER NOT NULL,
  destination_mtime_ns INTEGER,
  destination_ctime_ns INTEGER,
  destination_inode INTEGER,
  destination_mode INTEGER,
  destination_uid INTEGER,
  destination_gid INTEGER,
  links INTEGER NOT NULL,
  flags INTEGER NOT NULL,
  verified_unix INTEGER NOT NULL,
  hash_kind INTEGER,
  hash BLOB,
  target BLOB,
  xattr_digest BLOB,
  placed_unix INTEGER NOT NULL,
  gone_unix INTEGER NOT NULL,
  btime_ns INTEGER NOT NULL,
  extra BLOB,
  PRIMARY KEY (leg, key, since)
) STRICT, WITHOUT ROWID;

CREATE INDEX states_until ON states (leg, until);
CREATE INDEX states_directories ON states (leg, inode) WHERE kind = 2;
CREATE INDEX states_since ON states (leg, since) WHERE since > 1;
CREATE INDEX baseline_since ON baseline (leg, since, key, kind, size, gone_unix) WHERE since > 1;
CREATE INDEX operations_renamed ON operations (key) WHERE kind = 3 AND outcome <> 0;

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
