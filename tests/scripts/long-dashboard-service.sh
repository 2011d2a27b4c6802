#!/usr/bin/env bash
# Backs up a home directory to MinIO in the dashboard of a new service, loses that machine, and restores it on another
# one with only the recovery sheet. Both are containers with a real systemd, set up as the package does.
set -uo pipefail
test=dashboard-service
scripts=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
# shellcheck source=tests/scripts/lib/container.sh
source "$scripts/lib/container.sh"
web=$scripts/../../src/Holdfast.Web
[ -e "$web/dist/.built" ] || skip "needs a build with the dashboard"
CHROMIUM=${CHROMIUM:-$(command -v chromium-headless-shell || command -v chromium)} || skip "needs Chromium"
minio=$(command -v minio || bash "$scripts/../servers/conda-forge.sh" minio) || skip "needs MinIO"
[ -x /usr/share/dotnet/dotnet ] || binds+=(--bind-ro="$(dirname "$(readlink -f "$(command -v dotnet)")"):/usr/share/dotnet")
export CHROMIUM SHEET=$place/sheet.txt
holdfast=/opt/holdfast/holdfast
server=''

stop_server() { [ -z "$server" ] || { kill "$server" && wait "$server"; }; }
trap 'stop_server; clean' EXIT
in_network() { nsenter -t "$init" -n "$@"; }
bucket() { in_network curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u AKTEST:SKTESTSECRET "$@" http://127.0.0.1:9000/copies; }
has_bucket() { { bucket -I || bucket -X PUT; } >/dev/null 2>&1; }

# new_machine UID: boots a machine on which ada has this number.
new_machine() {
    overlay /
    rm -rf "$root/etc/holdfast" "$root/var/lib/holdfast" "$root/etc/systemd/system/holdfast.service"
    rm -rf --one-file-system "${root:?}"/home/*
    printf '%032d\n' "$1" >"$root/etc/machine-id"
    mkdir -p "$root/opt/holdfast"
    cp -R "$HOLDFAST/." "$root/opt/holdfast/" && chown -R 0:0 "$root/opt/holdfast" && chmod -R go-w "$root/opt/holdfast"
    boot || skip "no container boots here"
    MINIO_ROOT_USER=AKTEST MINIO_ROOT_PASSWORD=SKTESTSECRET MINIO_UPDATE=off MINIO_BROWSER=off \
        nsenter -t "$init" -n "$minio" server --address 127.0.0.1:9000 "$place/minio" >>"$place/minio.log" 2>&1 &
    server=$!
    inside useradd -m -u "$1" ada && inside "$holdfast" service install --dashboard-changes yes >/dev/null &&
        until_true 120 has_bucket && until_true 120 test -s "$root/var/lib/holdfast/setup-code"
}

walk() {
    SERVICE_WALK=$1 SETUP_CODE=$(cat "$root/var/lib/holdfast/setup-code") \
        in_network env -C "$web" node_modules/.bin/vitest run --config tests/vitest.config.ts service.test.ts
}

manifest() {
    inside sh -c 'cd /home/ada && find . -name .holdfast -prune -o -printf "%p %u:%g %m\n" -type f -exec sha256sum {} + | sort'
}

new_machine 4401 || {
    echo "not ok the first machine could not be set up"
    exit 1
}
inside sh -c 'cd /home/ada && mkdir -m 700 letters && echo Dear >letters/one && echo own >>.bashrc && chown -R ada: . && echo root >note'
before=$(manifest)
walk backup || exit 1
stop_server
halt
umount "$root" "$place/upper"

new_machine 4402 || {
    echo "not ok the second machine could not be set up"
    exit 1
}
walk recovery || {
    inside journalctl -u holdfast --no-pager -n 40 >&2
    exit 1
}
check "all files are back, with their owners by name" is "$(manifest)" "$before" || exit 1
inside sh -c 'echo new >/home/ada/letters/two'
saves_one_file() { inside "$holdfast" run backup-ada | tee /dev/stderr | grep -c 'succeeded  1 created, 4 B'; }
check "the job continues the old backup" saves_one_file
