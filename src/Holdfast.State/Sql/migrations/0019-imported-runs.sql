ALTER TABLE runs ADD COLUMN imported INTEGER NOT NULL DEFAULT 0;

-- Earlier versions did not record where a run came from. No run of this state has completed a store whose catalogs
-- were only read.
UPDATE runs SET imported = 1 WHERE state IN ('succeeded', 'partial') AND destination_uuid IN (
  SELECT l.destination_uuid FROM legs l JOIN catalogs c ON c.leg = l.id
  GROUP BY l.destination_uuid HAVING min(c.unconfirmed) = 1 AND max(c.through_run) = 0);
