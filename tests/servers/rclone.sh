#!/usr/bin/env bash
# Fetches a current rclone from conda-forge, because Debian's is years old, and prints the path of the program.
#
#   rclone.sh fetch
#
# Ends with 77 when it cannot be fetched. Needs micromamba. The program is kept for the next time in
# /var/cache/holdfast-tests, or where HOLDFAST_TEST_CACHE says.
set -euo pipefail
[ "${1:-}" = fetch ] || {
    echo "usage: rclone.sh fetch" >&2
    exit 2
}
cache=${HOLDFAST_TEST_CACHE:-/var/cache/holdfast-tests}
program=$cache/rclone-current

unavailable() {
    echo "a current rclone could not be fetched: $1" >&2
    exit 77
}

if [ ! -x "$program" ]; then
    command -v micromamba >/dev/null || unavailable "micromamba is not installed"
    work=$(mkdir -p "$cache" && mktemp -d "$cache/rclone.XXXXXX") || unavailable "$cache is not writable"
    trap 'rm -rf "$work"' EXIT
    micromamba create --yes --quiet --prefix "$work/env" --override-channels --channel conda-forge 'rclone>=1.70' \
        >"$cache/rclone.log" 2>&1 </dev/null || unavailable "see $cache/rclone.log"
    # The rename keeps concurrent callers from seeing a part of the program.
    install -m 755 "$work/env/bin/rclone" "$work/rclone"
    mv "$work/rclone" "$program"
fi
echo "$program"
