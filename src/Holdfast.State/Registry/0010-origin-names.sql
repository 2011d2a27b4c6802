-- The name of the node of a tree that only holders have reported.
ALTER TABLE trees ADD COLUMN origin_name TEXT;
