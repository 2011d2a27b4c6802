#!/usr/bin/env bash
# Fetches a program from conda-forge that Debian lacks or has only in an old version, and prints its path.
#
#   conda-forge.sh garage|minio|rclone|restic|traefik|weed
#
# Ends with 77 when it cannot be fetched. Needs micromamba. The program is kept for the next time in
# /var/cache/holdfast-tests, or where HOLDFAST_TEST_CACHE says.
set -euo pipefail
name=${1:-}
case $name in
    garage) package='garage>=2' ;;
    minio) package='minio-server>=2025' ;;
    rclone) package='rclone>=1.70' ;;
    restic) package='restic>=0.18' ;;
    traefik) package='traefik>=3' ;;
    weed) package='seaweedfs>=4' ;;
    *)
        echo "usage: conda-forge.sh garage|minio|rclone|restic|traefik|weed" >&2
        exit 2
        ;;
esac
cache=${HOLDFAST_TEST_CACHE:-/var/cache/holdfast-tests}
directory=$cache/$name-bin

unavailable() {
    echo "$package could not be fetched: $1" >&2
    exit 77
}

if [ ! -x "$directory/$name" ]; then
    command -v micromamba >/dev/null || unavailable "micromamba is not installed"
    { mkdir -p "$directory" && [ -w "$cache" ]; } || unavailable "$cache is not writable"
    # Tests that begin together wait for one download.
    exec 9>"$cache/conda-forge.lock"
    flock 9
fi
if [ ! -x "$directory/$name" ]; then
    work=$(mktemp -d "$cache/$name.XXXXXX")
    trap 'rm -rf "$work"' EXIT
    micromamba create --yes --quiet --prefix "$work/env" --override-channels --channel conda-forge "$package" \
        >"$cache/$name.log" 2>&1 </dev/null || unavailable "see $cache/$name.log"
    # The rename keeps concurrent callers from seeing a part of the program.
    install -m 755 "$work/env/bin/$name" "$work/$name"
    mv "$work/$name" "$directory/$name"
fi
echo "$directory/$name"
