#!/usr/bin/env bash
# Tests the program for arm64: builds it and its package, and uses it in an emulated machine with Debian's kernel for arm64.
# On an arm64 machine, all other tests do that. HOLDFAST_KERNEL=FILE uses another kernel, which has all drivers built in: Debian has none
# with pages of 64 KiB, which some machines need.
set -uo pipefail
test=arm64
skip() { echo "skip $test $1"; exit 0; }
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
cd "$here/../.." || exit 1
[ "$(uname -m)" = x86_64 ] || skip "is for x64 machines"
for tool in qemu-system-aarch64 aarch64-linux-gnu-gcc apt-get dpkg-deb mkfs.ext4 busybox; do
    command -v "$tool" >/dev/null || skip "needs $tool"
done

place=$(mktemp -d /tmp/holdfast-arm64-XXXXXX) || exit 1
trap 'rm -rf "$place"' EXIT

./package arm64 >"$place/package.log" 2>&1
case $? in
    0) echo "ok the package for arm64 is built" ;;
    2) skip "cannot build the program: $(tail -1 "$place/package.log")" ;;
    *) echo "not ok the package for arm64 is built: $(tail -5 "$place/package.log" | tr '\n' '|')"; exit 1 ;;
esac
holdfast=$(echo artifacts/holdfast_*_arm64.deb)

# Packages for arm64 come with lists of their own: this system does not get another architecture.
apt=(-o Dir::State="$place/apt" -o Dir::State::status="$place/apt/status" -o Dir::Cache="$place/apt" -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User="$(id -un)")
mkdir -p "$place/apt/lists/partial" "$place/apt/archives/partial" "$place/packages"
touch "$place/apt/status"
apt-get "${apt[@]}" update >"$place/apt.log" 2>&1 || skip "cannot reach the package servers: $(grep -m 1 '^[EW]:' "$place/apt.log")"
libraries="libc6 libgcc-s1 libssl3 libsqlite3-0 libzstd1"
tools="busybox-static sqlite3 libreadline8 libtinfo6 zlib1g"
kernel=$(apt-cache "${apt[@]}" depends linux-image-arm64 | awk '/Depends: linux-image/ { print $2 }')
(cd "$place/packages" && apt-get "${apt[@]}" download "$kernel" $libraries $tools) >>"$place/apt.log" 2>&1 || skip "cannot get packages for arm64: $(grep -m 1 '^E:' "$place/apt.log")"

said=$(apt-get "${apt[@]}" install --simulate --no-install-recommends "$PWD/$holdfast" 2>&1) && echo "ok apt finds what the package needs" || echo "not ok apt finds what the package needs: $(tail -5 <<<"$said" | tr '\n' '|')"

# The machine has one disk. Before it is mounted, the kernel needs its drivers from a small one in memory.
disk=$place/disk start=$place/start
drivers="virtio_mmio virtio_blk crc16 crc32c_generic mbcache jbd2 ext4"
mkdir -p "$disk"/{dev,proc,sys,tmp,root,srv,usr/bin,usr/lib} "$start"/{bin,dev,disk,drivers}
ln -s usr/bin "$disk/bin"
ln -s usr/lib "$disk/lib"
# unpack PACKAGE TAR_OPTION…
unpack() { dpkg-deb --fsys-tarfile "$place/packages/$1"_*.deb | tar -x --no-same-owner --keep-directory-symlink "${@:2}"; }
for package in $libraries $tools; do unpack "$package" -C "$disk"; done
# shellcheck disable=SC2046 # a list of names
unpack "$kernel" -C "$place" --wildcards '*/vmlinuz-*' $(printf '*/%s.ko* ' $drivers)
find "$place" -name '*.ko.xz' -exec unxz {} +
find "$place" -name '*.ko' -exec mv -t "$start/drivers" {} +
cp "$disk/bin/busybox" "$start/bin/"
dpkg-deb --fsys-tarfile "$holdfast" | tar -x -C "$disk" ./usr/bin/holdfast
cp "$here/lib/emulated.sh" "$disk/"
cat >"$start/init" <<END
#!/bin/busybox sh
busybox() { /bin/busybox "\$@"; }
busybox mount -t devtmpfs dev /dev
for driver in $drivers; do busybox insmod "/drivers/\$driver.ko"; done
busybox mount -t ext4 /dev/vda /disk
exec /bin/busybox switch_root /disk /init
END
cat >"$disk/init" <<'END'
#!/bin/busybox sh
/bin/busybox --install -s /bin
export PATH=/bin HOME=/root
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t tmpfs tmp /tmp
ip link set lo up
cd /srv
sh /emulated.sh
poweroff -f
END
chmod 755 "$start/init" "$disk/init"
(cd "$start" && find . | busybox cpio -o -H newc 2>/dev/null | gzip -1) >"$place/start.gz"
mkfs.ext4 -q -E root_owner=0:0 -d "$disk" "$place/disk.img" 600M >"$place/mkfs.log" || exit 1

# It has no network. "panic" ends it if the kernel fails.
timeout 900 qemu-system-aarch64 -M virt -cpu cortex-a72 -smp 2 -m 1024 -nographic -nic none -no-reboot \
    -kernel "${HOLDFAST_KERNEL:-$(echo "$place"/boot/vmlinuz-*)}" -initrd "$place/start.gz" -append "console=ttyAMA0 quiet panic=-1" \
    -drive file="$place/disk.img",format=raw,if=none,id=disk,cache=unsafe -device virtio-blk-device,drive=disk \
    </dev/null 2>&1 | tr -d '\r' | tee "$place/console.log" | grep -E '^(ok|not ok) '
grep -qx end "$place/console.log" || echo "not ok the emulated machine ends its test: $(tail -5 "$place/console.log" | tr '\n' '|')"
