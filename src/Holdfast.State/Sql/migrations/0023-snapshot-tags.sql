-- In a repository, the tags that people have given a snapshot, with commas between them.
ALTER TABLE snapshots ADD COLUMN tags TEXT;
