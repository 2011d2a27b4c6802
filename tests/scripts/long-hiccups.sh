#!/usr/bin/env bash
# Servers that answer wrongly at each request of a backup in turn; see tests/model/hiccups.py.
here=$(dirname "${BASH_SOURCE[0]}")
if ! minio=$(bash "$here/../servers/conda-forge.sh" minio) || ! rclone=$(bash "$here/../servers/conda-forge.sh" rclone); then
    echo "skip wrong answers need MinIO and a current rclone"
    exit 0
fi
sweep() { python3 -B "$here/../model/hiccups.py" "${HOLDFAST:?the folder of the built program}/holdfast" "$@"; }
status=0
sweep s3 "$minio" --parallel 10 || status=1
sweep webdav "$rclone" --step 3 || status=1
exit "$status"
