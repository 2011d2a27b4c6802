-- From this version on an embedded registry has page checksums, which earlier programs would not write.

-- A node reports one set for each selection of a share's files that jobs distribute.
CREATE TABLE selected_sets (
  node TEXT NOT NULL,
  share TEXT NOT NULL,
  selection TEXT NOT NULL,
  report TEXT NOT NULL,           -- JSON, without ages
  made INTEGER NOT NULL,          -- when the newest file was written
  changed INTEGER NOT NULL,       -- when the last change was noticed
  PRIMARY KEY (node, share, selection)
) STRICT, WITHOUT ROWID;
INSERT INTO selected_sets (node, share, selection, report, made, changed) SELECT node, share, 'all', report, made, changed FROM sets;
DROP TABLE sets;
ALTER TABLE selected_sets RENAME TO sets;

-- Since when the host that has the tree does not answer.
ALTER TABLE trees ADD COLUMN clock_unreachable INTEGER;

-- JSON: the trees of a replaced machine that a node may fetch.
ALTER TABLE tokens ADD COLUMN inherits TEXT;
ALTER TABLE nodes ADD COLUMN inherits TEXT;
