#!/usr/bin/env bash
# Builds the Debian package. In ./test long, tests it on a system that has nothing but Debian's smallest set of packages:
# installation, a first run, the service, upgrade, removal and purge. Then tests the container image, which contains it.
set -uo pipefail
test=package
# shellcheck source=tests/scripts/lib/container.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/container.sh"
source_tree=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
for tool in debootstrap dpkg-deb apt-get; do
    command -v "$tool" >/dev/null || skip "needs $tool"
done
[ ! -e "$HOLDFAST/holdfast.dll" ] || skip "needs the native program, which ./publish makes"

check "the package is built" "$source_tree/package" "$HOLDFAST/holdfast" || exit 1
version=$("$HOLDFAST/holdfast" version | awk '{ print $2 }')
cp "$source_tree/artifacts/holdfast_${version}_$(dpkg --print-architecture).deb" "$place/srv/holdfast.deb"
dpkg-deb --extract "$place/srv/holdfast.deb" "$place/unpacked"
check "its program starts" is "$("$place/unpacked/usr/bin/holdfast" version)" "$("$HOLDFAST/holdfast" version)"
[ "${TEST_MODE:-}" = long ] || exit 0

new_system

# The same program as a later version.
later() {
    dpkg-deb --raw-extract "$place/srv/holdfast.deb" "$place/later" &&
        sed -i 's/^Version: .*/&+later/' "$place/later/DEBIAN/control" &&
        dpkg-deb --root-owner-group -Znone --build "$place/later" "$place/srv/later.deb" && rm -r "$place/later"
}
check "a later package is built" later || exit 1

check "apt installs it with what it needs" without_systemd apt-get install -y --no-install-recommends /srv/holdfast.deb || exit 1

mkdir -p "$place/srv/data/sub" "$place/srv/copy" "$root/etc/holdfast"
echo one >"$place/srv/data/one.txt"
head -c 3000000 /dev/urandom >"$place/srv/data/sub/two.bin"
cat >"$root/etc/holdfast/holdfast.yaml" <<'YAML'
stores:
  data: { kind: local, path: /srv/data }
  copy: { kind: local, path: /srv/copy }
jobs:
  mirror: { kind: mirror, from: data, to: [copy], every: 1h }
YAML
copied() { diff -r --exclude=.holdfast "$place/srv/data" "$place/srv/copy"; }
check "a first run succeeds" without_systemd holdfast run
check "it copied everything" copied
run=$(without_systemd holdfast history --json | grep -oE '"id":"[^"]+"' | cut -d '"' -f 4)

# This system has no development files, and so only the versioned name of SQLite's library.
mkdir "$place/srv/live" "$place/srv/kept"
(echo "PRAGMA journal_mode = wal; CREATE TABLE games (id INTEGER PRIMARY KEY); INSERT INTO games VALUES (7);"; sleep 60) | sqlite3 "$place/srv/live/games.db" >/dev/null &
cat >"$place/srv/live.yaml" <<'YAML'
stores:
  live: { kind: local, path: /srv/live }
  kept: { kind: local, path: /srv/kept }
jobs:
  keep: { kind: copy, from: live, to: kept, every: 1h }
YAML
game() { is "$(sqlite3 "$1/games.db" 'SELECT id FROM games')" 7; }
until_true 30 game "$place/srv/live" >/dev/null 2>&1
check "a run copies a database in use" without_systemd holdfast run --config /srv/live.yaml --state /srv/live-state
check "the copy has its rows" game "$place/srv/kept"

man_page() {
    local page command
    page=$(zcat "$root/usr/share/man/man1/holdfast.1.gz") || return 1
    for command in init run restore cluster version $("$HOLDFAST/holdfast" --help | sed '1,/--help  /d' | awk '/^  / { print $1 }'); do
        grep -q "^\.SS \"holdfast $command[ \"]" <<<"$page" || { echo "$command is missing"; return 1; }
    done
}
check "the man page has all commands" man_page
completes() {
    local said
    said=$(without_systemd bash -c 'source /usr/share/bash-completion/completions/holdfast
        COMP_WORDS=(holdfast run mi) COMP_CWORD=2 COMP_LINE="holdfast run mi" COMP_POINT=15
        _holdfast; echo "${COMPREPLY[@]}"')
    is "$said" mirror
}
check "bash completes the name of a job" completes

check "systemd is installed" without_systemd apt-get install -y --no-install-recommends systemd systemd-sysv || exit 1
boot || { tail -20 "$place/console.log" >&2; skip "no container boots here"; }
check "service install starts the service" inside holdfast service install
pid=$(main_pid)

# contents DIRECTORY…: names, modes, owners, times and digests of everything in them but the catalog.
contents() { inside sh -c 'find "$@" -name .holdfast -prune -o -printf "%p %M %U:%G %T@ %l\n" -type f -exec sha256sum {} \; | sort' sh "$@"; }
# unchanged CONTENTS DIRECTORY…
unchanged() { diff <(echo "$1") <(shift && contents "$@"); }
kept=$(contents /etc/holdfast /srv/copy)

check "dpkg installs the later version" inside dpkg -i /srv/later.deb
is_restarted() { is_active && [ "$(main_pid)" != "$pid" ] && is "$(inside dpkg-query -W -f '${Version}' holdfast)" "$version+later"; }
check "the upgrade restarted the service" is_restarted
check "the upgrade kept configuration and copies" unchanged "$kept" /etc/holdfast /srv/copy
check "doctor reports no problems after the upgrade" inside holdfast doctor

removal=$(inside dpkg --remove holdfast 2>&1)
check "the removal says what it kept" grep -q 'kept: /etc/holdfast /var/lib/holdfast' <<<"$removal"
gone() {
    [ ! -e "$root/usr/bin/holdfast" ] && [ ! -e "$root/etc/systemd/system/holdfast.service" ] || { echo "the program or its unit is still there"; return 1; }
    is "$(shown LoadState)" not-found && is "$(inside sh -c 'cat /proc/[0-9]*/comm' | grep -x holdfast)" ""
}
check "it removed program, service and process" gone
check "it kept configuration and copies" unchanged "$kept" /etc/holdfast /srv/copy
all=(/etc/holdfast /var/lib/holdfast /srv/copy)
kept=$(contents "${all[@]}")
check "dpkg purges the package" inside dpkg --purge holdfast
check "the purge kept configuration, state and copies" unchanged "$kept" "${all[@]}"

check "it is installed again" inside dpkg -i /srv/holdfast.deb
continues() { inside holdfast history --json | grep -F "\"$run\"" >/dev/null; }
check "it continues with its state" continues

# The image for containers, with the example of the compose file.
test=package-image
halt
command -v podman >/dev/null || skip "needs podman"
export CONTAINERS_CONF=$place/containers.conf
cat >"$CONTAINERS_CONF" <<'CONF'
[containers]
default_ulimits = ["nofile=1024:1024", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
CONF
podman=(podman --root "$place/containers" --runroot "$place/containers.run" --storage-driver vfs)
trap '"${podman[@]}" rm --all --force --time 0 >/dev/null 2>&1; clean' EXIT
tar -C "$base" -c . | "${podman[@]}" import - debian:base >/dev/null 2>&1 && "${podman[@]}" run --rm --network=none localhost/debian:base true 2>/dev/null || skip "no container of podman starts here"

containers=$source_tree/packaging/container
check "the image is built" "${podman[@]}" build --format docker --isolation chroot --network host --build-arg BASE=localhost/debian:base -t holdfast -f "$containers/Containerfile" "$source_tree/artifacts" || exit 1
mkdir "$place/srv/backup"
chown 1000:1000 "$place/srv/backup"
check "a container starts" "${podman[@]}" run --detach --name holdfast --network none -v "$containers/holdfast.yaml:/etc/holdfast/holdfast.yaml:ro" -v "$place/srv/data:/data:ro" -v "$place/srv/backup:/backup" localhost/holdfast
backed_up() { diff -r --exclude=.holdfast "$place/srv/data" "$place/srv/backup"; }
until_true 60 backed_up >/dev/null 2>&1
check "it makes a backup" backed_up
check "it does not run as root" is "$("${podman[@]}" exec holdfast id -u)" 1000
check "its health check passes" "${podman[@]}" healthcheck run holdfast
stops() { "${podman[@]}" stop holdfast && is "$("${podman[@]}" inspect holdfast --format '{{.State.ExitCode}}')" 0; }
check "it stops cleanly" stops
