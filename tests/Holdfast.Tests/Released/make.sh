#!/bin/bash
# Makes state-N.tar.gz: what a released program leaves behind after four days. N is the schema of its state: 6 for commit
# 6cf8a79, 14 for 6ac945e4, 16 for ff51b8c6. As root, with libfaketime: make.sh PROGRAM state-N.tar.gz
set -eu
program=$(realpath "$1") archive=$(realpath "$2")
faketime=$(ls /usr/lib/*/faketime/libfaketimeMT.so.1)
place=$(mktemp -d)
trap 'rm -r "$place"' EXIT
cd "$place"
export HOLDFAST_CONFIG=$place/holdfast.yaml HOLDFAST_STATE=$place/state AWS_EC2_METADATA_DISABLED=true
umask 022

# What is done on a day of November 2026, at noon.
on() {
  local day=$1; shift
  LD_PRELOAD=$faketime FAKETIME="@2026-11-0$day 12:00:00" FAKETIME_DONT_FAKE_MONOTONIC=1 "$program" "$@"
}
# Writes a file that bears the morning of a day.
write() {
  mkdir -p "$(dirname "$2")"
  printf '%s\n' "$3" > "$2"
  touch -d "2026-11-0$1 08:00:00 UTC" "$2"
}

mkdir data mirror copy backup encrypted
on 1 key create backup.key > key.txt
cat > holdfast.yaml <<END
timezone: UTC
stores:
  data: { kind: local, path: data }
  mirror: { kind: local, path: mirror }
  copy: { kind: local, path: copy }
  backup: { kind: local, path: backup }
  encrypted: { kind: local, path: encrypted, encrypt: { key: "file:backup.key" } }
jobs:
  permissions: { kind: permissions, store: data, owner: "1234:1235", directories: "750", files: "640" }
  mirror: { kind: mirror, from: data, to: [mirror], max-delete: none, max-overwrite: none }
  copy: { kind: copy, from: data, to: [copy], max-overwrite: none }
  backup: { kind: backup, from: data, to: [backup, encrypted], keep: { last: 2, days: 10, deleted: 20d }, max-overwrite: none }
END

write 1 data/report.txt "first"
write 1 data/lost.txt "given up on the third"
write 1 data/old-name.txt "renamed on the second"
write 1 data/results/a.csv "1,2"
write 1 "data/results/$(printf 'caf\351').csv" "a name that is no UTF-8"
ln data/results/a.csv data/results/same.csv
ln -s results/a.csv data/link
write 1 copy/report.txt "somebody else's"
on 1 run permissions
on 1 run mirror; on 1 run backup; on 1 run copy || true

write 2 data/report.txt "second, longer"
mv data/old-name.txt data/new-name.txt
on 2 run permissions; on 2 run mirror; on 2 run backup; on 2 run copy || true

write 3 data/report.txt "third, and longer still"
rm data/lost.txt
on 3 run permissions; on 3 run mirror; on 3 run backup; on 3 run copy || true

on 4 run permissions; on 4 run mirror; on 4 run backup
echo "correct horse battery" | on 4 user add anna --role admin --password-file -
on 4 status
on 4 findings

tar --numeric-owner --sort=name -czf "$archive" ./*
