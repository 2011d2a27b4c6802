#!/usr/bin/env bash
# Checks the layout and style of source files.
exec "$(dirname "${BASH_SOURCE[0]}")/../../lint"
