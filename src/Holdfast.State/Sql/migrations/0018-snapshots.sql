ALTER TABLE legs ADD COLUMN files INTEGER NOT NULL DEFAULT 0;
ALTER TABLE legs ADD COLUMN bytes INTEGER NOT NULL DEFAULT 0;
ALTER TABLE baseline ADD COLUMN extra BLOB;
ALTER TABLE baseline ADD COLUMN since INTEGER NOT NULL DEFAULT 1;
ALTER TABLE baseline_updates ADD COLUMN extra BLOB;
ALTER TABLE baseline_updates ADD COLUMN since INTEGER NOT NULL DEFAULT 1;
ALTER TABLE catalogs ADD COLUMN through_snapshot INTEGER NOT NULL DEFAULT 0;
ALTER TABLE catalogs ADD COLUMN keep TEXT;
ALTER TABLE catalogs ADD COLUMN inherited_unix INTEGER;
ALTER TABLE catalog_segments ADD COLUMN since_snapshot INTEGER NOT NULL DEFAULT 0;

-- The next run looks at each file, to record its extra metadata.
DELETE FROM settled_files;

-- The next run writes each catalog anew, in version 2.
UPDATE catalogs SET through_run = 0;

-- The source of a leg as a run saved it. run: its id, which outlives its row. time_ns: when it began.
-- ended: 0 while the run can add to it. files and bytes: of all entries but directories, like those of legs.
-- gap_first, gap_time_ns: the first of the snapshots directly before this one that were forgotten.
-- set_back: 1 if the clock showed a much later time in the snapshot before.
-- segment: the catalog segment that first had the row as it is; the largest integer while none has.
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
  segment INTEGER NOT NULL,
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
CREATE INDEX states_since ON states (leg, since) WHERE since > 1;
CREATE INDEX baseline_since ON baseline (leg, since) WHERE since > 1;
CREATE INDEX operations_renamed ON operations (key) WHERE kind = 3 AND outcome <> 0;
