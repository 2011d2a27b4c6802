#!/usr/bin/env bash
# Half an hour of the daemon beside a source that keeps changing; see tests/model/moments.py.
exec python3 -B "$(dirname "${BASH_SOURCE[0]}")/../model/moments.py" "${HOLDFAST:?the folder of the built program}/holdfast"
