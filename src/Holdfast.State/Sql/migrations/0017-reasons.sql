ALTER TABLE runs ADD COLUMN reasons INTEGER NOT NULL DEFAULT 0;
ALTER TABLE findings ADD COLUMN subject TEXT;
ALTER TABLE findings ADD COLUMN cause TEXT;

-- Earlier versions recorded reasons only in messages, which are read here for the last time.
-- The message of a run is a list of "guard: text", separated by "; ". The numbers are the bits of RunReasons.
WITH guards (bit, start) AS (VALUES
  (0, 'empty-source: '), (1, 'max-delete: '), (2, 'max-overwrite: '), (3, 'emptied-directory: '), (4, 'free-space: '),
  (5, 'free-files: '), (6, 'recent-trash: '), (7, 'other-subvolume: '), (8, 'marker-missing: '), (9, 'other-store: '),
  (10, 'other-writer: '), (11, 'parts: '), (12, 'min-age: '), (13, 'many-orphans: '), (14, 'damaged-set: '))
UPDATE runs SET reasons =
  (SELECT coalesce(sum(1 << bit), 0) FROM guards WHERE instr('; ' || message, '; ' || start) > 0)
  -- A job in parts names the part first.
  | ((message GLOB '*.*-of-*: free-space: *') << 4)
  | ((state = 'refused' AND message GLOB 'max-overwrite: overwrote *') << 15)
  | ((state = 'failed' AND (
    message GLOB 'interrupted: the process ended during the run*' OR message = 'the process ended before the run did')) << 16)
  | ((state = 'failed' AND source IS NOT NULL AND instr(message, source || ': ') = 1) << 17)
  | ((state = 'partial' AND failed = 0 AND instr(message, ';') = 0
    AND message GLOB '[0-9]* skipped: changed since the plan') << 18)
WHERE state <> 'succeeded' AND message IS NOT NULL;

DROP INDEX runs_complete;
CREATE INDEX runs_complete ON runs (job, destination)
  WHERE (state = 'succeeded' OR (state = 'refused' AND failed + changed = 0 AND reasons & 4751360 = 32768));

-- "environment NAME cannot read …"
UPDATE findings SET subject = substr(message, 13, instr(substr(message, 13), ' ') - 1)
WHERE code = 'environment-access' AND message GLOB 'environment * *';

-- "CAUSE; it could be removed on …": the inner rtrim removes what follows the last semicolon.
UPDATE findings SET cause = rtrim(rtrim(message, replace(message, ';', '')), ';')
WHERE code IN ('orphan', 'orphan-due') AND instr(message, '; ') > 1;
