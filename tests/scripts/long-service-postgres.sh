#!/usr/bin/env bash
# The sandboxed service dumps, drills and loads a PostgreSQL that admits only its own account, on a real systemd.
set -uo pipefail
test=service-postgres
# shellcheck source=tests/scripts/lib/container.sh
source "$(dirname "${BASH_SOURCE[0]}")/lib/container.sh"
command -v pg_createcluster >/dev/null || skip "needs postgresql"
overlay /
[ -x /usr/share/dotnet/dotnet ] ||
    binds+=(--bind-ro="$(dirname "$(readlink -f "$(command -v dotnet)")"):/usr/share/dotnet")
rm -rf "$root/etc/holdfast" "$root/var/lib/holdfast" "$root/etc/systemd/system/"{holdfast.service,*.wants}
mkdir -p "$root/opt/holdfast" "$root/etc/holdfast" "$place/srv/backup"
cp -R "$HOLDFAST/." "$root/opt/holdfast/" && chown -R 0:0 "$root/opt/holdfast" && chmod -R go-w "$root/opt/holdfast"
holdfast=/opt/holdfast/holdfast
cat >"$root/etc/holdfast/holdfast.yaml" <<'YAML'
stores:
  billing: { kind: postgres, host: /run/postgresql, port: 5544, user: postgres }
  own: { kind: command, command: [/usr/bin/grep, CapEff, /proc/self/status], file: capabilities }
  disk: { kind: local, path: /srv/backup }
jobs:
  server: { kind: backup, from: [billing, own], to: disk }
  drill: { kind: restore-drill, store: disk }
YAML
boot || skip "no container boots here"

sql() { inside runuser -u postgres -- psql -XqAt -p 5544 -c "$1" 2>/dev/null; }
version=$(find /usr/lib/postgresql -mindepth 1 -maxdepth 1 -printf '%f\n' | sort -V | tail -1)
check "a server starts" inside pg_createcluster "$version" billing -p 5544 --start -- -N --auth-local=peer || exit 1
sql 'create table invoices as select generate_series(1, 70)'
check "the service is installed" inside "$holdfast" service install || exit 1
check "it has its sandbox" is "$(shown NoNewPrivileges) $(shown ProtectSystem) $(shown User)" "yes strict holdfast"
check "it dumps the server" inside "$holdfast" run server
check "the dump is the service's" is "$(inside stat -c %U /srv/backup/billing/postgres.sql)" holdfast
# KILL 5, SETGID 6, SETUID 7
check "other programs cannot change their user" is $((0x$(cut -f 2 "$place/srv/backup/own/capabilities") & 0xe0)) 0
check "it loads the dumps into a scratch server" inside "$holdfast" run drill
sql 'delete from invoices'
check "it loads them into the server" inside "$holdfast" restore disk:billing --to billing --force
check "the rows are back" is "$(sql 'select count(*) from invoices')" 70
