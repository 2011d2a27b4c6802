-- Files that left the source in a run, and whose copies stay.
ALTER TABLE runs ADD COLUMN gone INTEGER NOT NULL DEFAULT 0;
ALTER TABLE runs ADD COLUMN directory_times INTEGER NOT NULL DEFAULT 0;
