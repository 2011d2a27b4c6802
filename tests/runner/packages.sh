# shellcheck shell=bash
# Part of ./test: installs the Debian packages that tests need.

# Packages for all but the fast tests. Tests whose package is missing are skipped.
packages="python3-cryptography rsync acl exfat-fuse exfatprogs ntfs-3g attr e2fsprogs xfsprogs btrfs-progs sqlite3 libsqlite3-0 strace python3 util-linux procps python3-aiosmtpd systemd-container curl debootstrap radosgw ceph-mon ceph-osd ceph-common openssh-server openssh-client prometheus chromium-headless-shell rclone restic dropbear-bin gcc libc6-dev faketime eatmydata podman runc busybox-static iproute2 iptables postgresql mariadb-server pgbouncer gcc-aarch64-linux-gnu libc6-dev-arm64-cross shellcheck shfmt black flake8 mypy"
[ "$mode" != long ] || packages+=" qemu-system-arm nginx-light caddy proftpd-core proftpd-mod-crypto"

missing_packages() {
    local package
    for package in $packages; do
        dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || printf '%s ' "$package"
    done
}

# Of the packages named, those that this system's release has. One that it does not know would keep apt-get from installing any.
available_packages() {
    local package known
    known=$(apt-cache show "$@" 2>/dev/null | sed -n 's/^Package: //p')
    for package; do
        if grep -qxF -e "$package" <<<"$known"; then printf '%s ' "$package"
        elif [ "$package" = chromium-headless-shell ]; then printf 'chromium '; fi
    done
}

install_packages() {
    local policy=/usr/sbin/policy-rc.d status=0
    apt-get update
    # Tests start servers themselves, on ports of their own: those of the packages would take the usual ones.
    if [ -e "$policy" ]; then policy=
    else printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod 755 "$policy"; fi
    # shellcheck disable=SC2046 # a list of names
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends $(available_packages "$@") || status=$?
    [ -z "$policy" ] || rm -f "$policy"
    return "$status"
}

wait_for_packages() {
    until [ -e "$artifacts/packages" ]; do
        kill -0 "$preparing" 2>/dev/null || break
        sleep 0.2
    done
    # The python3 of a version manager is a script that takes half a second to start, and lacks the packages.
    [ -x /usr/bin/python3 ] || return
    mkdir -p "$artifacts/bin"
    ln -sf /usr/bin/python3 "$artifacts/bin/python3"
    PATH=$artifacts/bin:$PATH
}

prepare_packages() {
    local missing
    if ! command -v dpkg-query >/dev/null; then
        echo "not a Debian system: tests that need $packages are skipped where these are missing"
        return
    fi
    missing=$(missing_packages)
    [ -n "$missing" ] || return
    if [ "$(id -u)" -eq 0 ]; then
        echo "installing: $missing"
        # shellcheck disable=SC2086 # a list of names
        install_packages $missing >"$artifacts/apt.log" 2>&1 </dev/null || echo "could not install them (artifacts/test/apt.log)"
        missing=$(missing_packages)
        [ -n "$missing" ] || return
    fi
    echo "missing packages: ${missing}- tests that need them are skipped"
}
