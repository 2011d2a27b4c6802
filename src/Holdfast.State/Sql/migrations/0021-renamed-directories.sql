-- Finds the names that a directory had before.
CREATE INDEX states_directories ON states (leg, inode) WHERE kind = 2;
