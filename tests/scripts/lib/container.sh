# For scripts that test with a real systemd: boots a container from a temporary overlay of a root directory. The container
# has an empty network of its own and is not registered with the host. To be sourced, with the name of the test in $test.
# shellcheck shell=bash

skip() { echo "skip $test $1"; exit 0; }
[ "$(id -u)" -eq 0 ] || skip "needs root, to boot a container"
for tool in systemd-nspawn nsenter; do
    command -v "$tool" >/dev/null || skip "needs $tool"
done
[ -x "${HOLDFAST:?the folder of the built program}/holdfast" ] || { echo "not ok $test: no holdfast in $HOLDFAST"; exit 1; }

place=$(mktemp -d /tmp/holdfast-systemd-XXXXXX) || exit 1
root=$place/root
container='' # PID of systemd-nspawn
init=''      # PID of the systemd inside it

halt() {
    local i
    [ -n "$container" ] || return 0
    kill -TERM "$container" 2>/dev/null # requests a clean shutdown
    for ((i = 0; i < 300; i++)); do kill -0 "$container" 2>/dev/null || break; sleep 0.1; done
    if kill -0 "$container" 2>/dev/null; then kill -KILL "$init" "$container" 2>/dev/null; fi
    wait "$container" 2>/dev/null
    container='' init=''
}

clean() {
    halt
    umount "$root" 2>/dev/null
    umount "$place/upper" 2>/dev/null
    mountpoint -q "$root" || mountpoint -q "$place/upper" || rm -rf --one-file-system "$place"
}
trap clean EXIT

mkdir -p "$place/upper" "$root" "$place/srv"
chmod 755 "$place" "$place/srv"
binds=(--bind="$place/srv:/srv")

# overlay DIRECTORY: makes $root show it. Changes are kept in memory.
overlay() {
    mount -t tmpfs -o mode=0755,size=1g holdfast "$place/upper" 2>/dev/null || skip "cannot mount a tmpfs"
    mkdir "$place/upper/over" "$place/upper/work"
    mount -t overlay -o "lowerdir=$1,upperdir=$place/upper/over,workdir=$place/upper/work" holdfast "$root" 2>/dev/null || skip "cannot mount an overlay of $1"
}

# without_systemd COMMAND…: runs it without systemd, with this machine's network.
without_systemd() { systemd-nspawn -q --register=no --keep-unit --pipe -D "$root" "${binds[@]}" --resolv-conf=copy-host env "${environment[@]}" DEBIAN_FRONTEND=noninteractive "$@" </dev/null; }

# new_system: makes $root a new Debian system with current lists of packages. It is downloaded once.
new_system() {
    local cache release base mirror
    cache=${HOLDFAST_TEST_CACHE:-/var/cache/holdfast-tests}
    release=$(. /etc/os-release && echo "$VERSION_CODENAME")
    base=$cache/$release
    mkdir -p "$cache"
    exec 9>"$base.lock"
    flock 9
    if [ ! -e "$base" ]; then
        mirror=$(apt-get indextargets --format '$(SITE)' | awk '!/security/ && !site { site = $0 } END { print site }')
        rm -rf "$base.making"
        debootstrap --variant=minbase "$release" "$base.making" "$mirror" >"$base.log" 2>&1 </dev/null || skip "cannot install a Debian system from $mirror ($base.log)"
        cp -r /etc/apt/apt.conf.d/. "$base.making/etc/apt/apt.conf.d/"
        mv "$base.making" "$base"
    fi
    exec 9>&-
    overlay "$base"
    without_systemd apt-get update >"$place/apt.log" 2>&1 || skip "cannot reach the package servers: $(grep -m 1 '^[EW]:' "$place/apt.log")"
}

# until_true SECONDS COMMAND…
until_true() {
    local end=$((SECONDS + $1))
    shift
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.1
    done
}

boot() {
    systemd-nspawn -q --register=no --keep-unit -D "$root" --private-network --console=pipe "${binds[@]}" -b >>"$place/console.log" 2>&1 </dev/null &
    container=$!
    until_true 60 find_init && until_true 180 has_booted
}
find_init() {
    init=$(pgrep -P "$container" -x systemd | head -1)
    [ -n "$init" ]
}
has_booted() { [[ $(inside systemctl is-system-running 2>/dev/null) =~ ^(running|degraded)$ ]]; }

environment=(PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 SYSTEMD_COLORS=0 DOTNET_NOLOGO=1 AWS_EC2_METADATA_DISABLED=true)
inside() { nsenter -t "$init" -a env -i "${environment[@]}" "$@" </dev/null; }

# check NAME COMMAND…: shows the output of the command when it fails.
check() {
    local name=$1 said
    shift
    if said=$("$@" 2>&1); then echo "ok $name"; return 0; fi
    echo "not ok $name: $(tr '\n' '|' <<<"$said" | cut -c1-600)"
    return 1
}
is() { [ "$1" = "$2" ] || { echo "'$1' instead of '$2'"; return 1; }; }
shown() { inside systemctl show holdfast.service --property="$1" --value; }
is_active() { [ "$(shown ActiveState)" = active ]; }
main_pid() { shown MainPID; }
