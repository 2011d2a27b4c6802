#!/usr/bin/env bash
# A Debian system backs up its own root directory. The backup is restored into an empty directory, which must boot.
set -uo pipefail
test=restored-system
# shellcheck source=tests/scripts/lib/container.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/container.sh"
command -v debootstrap >/dev/null || skip "needs debootstrap"
new_system
without_systemd apt-get install -y --no-install-recommends systemd-sysv dbus sudo iputils-ping libcap2-bin \
    libsqlite3-0 openssl \
    >"$place/apt.log" 2>&1 || skip "cannot install packages: $(tail -1 "$place/apt.log")"
without_systemd sh -c 'useradd -m ada && echo "ada ALL=NOPASSWD: ALL" >/etc/sudoers.d/ada' || exit 1

mkdir "$place/srv/backup" "$root/etc/holdfast"
cp -R "$HOLDFAST" "$place/srv/program"
cat >"$root/etc/holdfast/holdfast.yaml" <<'YAML'
stores:
  system: { kind: local, path: / }
  disk: { kind: local, path: /srv/backup }
jobs:
  server: { kind: backup, from: system, to: disk }
YAML
[ ! -e "$HOLDFAST/holdfast.dll" ] ||
    binds+=(--bind-ro="$(dirname "$(readlink -f "$(command -v dotnet)")"):/usr/share/dotnet")
boot || skip "no container boots here"
check "a running system backs up its root directory" inside /srv/program/holdfast run server || exit 1
halt
umount "$root"

check "it is restored into an empty directory" "$HOLDFAST/holdfast" restore --backup "$place/srv/backup" --to "$root" ||
    exit 1
binds=()
if boot; then echo "ok the restored system boots"; else
    echo "not ok the restored system boots: $(tail -5 "$place/console.log" | tr '\n' '|')"
    exit 1
fi
check "no unit has failed" is "$(inside systemctl is-system-running)" running
check "dpkg --verify finds nothing" is "$(inside dpkg --verify 2>&1)" ""
check "sudo works" is "$(inside runuser -u ada -- sudo -n id -u 2>/dev/null)" 0
check "ping has its capability" is "$(inside getcap /usr/bin/ping)" "/usr/bin/ping cap_net_raw=ep"
check "ping works for a user" inside runuser -u ada -- ping -c 1 127.0.0.1
