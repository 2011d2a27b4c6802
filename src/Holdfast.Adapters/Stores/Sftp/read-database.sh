# Sends one state of an SQLite database on a server without Python, in the records of read-database.py. Before it stand the variables
# path (the database), uri (the same for SQLite) and longest (the seconds this may take).
say() {
  printf %s "$1"
  shift_by=56
  while [ $shift_by -ge 0 ]; do
    printf "\\$(printf %03o $((($2 >> shift_by) & 255)))"
    shift_by=$((shift_by - 8))
  done
}
fail() {
  say E ${#1}
  printf %s "$1"
  exit 0
}
if [ ! -f "$path" ] || [ -L "$path" ]; then fail 'Changed it is no regular file any more'; fi
place=$(umask 077 && mktemp -d /var/tmp/holdfast.XXXXXXXXXX 2>/dev/null) || fail 'Full there is no room in /var/tmp on the server'
trap 'rm -rf "$place"' EXIT
trap 'exit 1' HUP INT TERM PIPE
options='mode=ro'
# Nobody has it open, and opening it in the usual way would create files beside it.
quiet=
if [ "$(od -An -tu1 -j19 -N1 "$path" | tr -d ' ')" = 2 ] && [ ! -e "$path-shm" ]; then
  if [ -s "$path-wal" ]; then fail 'Failed a change of it was interrupted; open it once with its application, or install python3 on the server'; fi
  options='immutable=1' quiet=yes
fi
printf '.timeout 10000\nBEGIN;\nSELECT count(*) FROM sqlite_master;\n.backup %s/copy\n' "$place" |
  timeout "$longest" sqlite3 -batch -bail "$uri?$options" >/dev/null 2>"$place/errors" || fail "Busy $(head -c 200 "$place/errors" | tr -cd ' -~')"
if [ ! -s "$place/copy" ]; then fail "Failed $(head -c 200 "$place/errors" | tr -cd ' -~')"; fi
if [ -n "$quiet" ] && [ -e "$path-shm" ]; then fail 'Busy it was opened by another process while it was copied'; fi
exec 3<"$place/copy"
size=$(wc -c <"$place/copy")
rm -rf "$place"
say M "$size"
cat <&3
say D 0
exit 0
