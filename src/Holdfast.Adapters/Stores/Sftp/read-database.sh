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
umask 077
trap 'rm -rf "$place"' EXIT
trap 'exit 1' HUP INT TERM PIPE

# Copies the database that a URI names, in one transaction. Its schema is not parsed: it may need a newer SQLite.
back_up() {
  rm -f "$place/copy"
  printf '.timeout 10000\nBEGIN;\nPRAGMA schema_version;\n.backup %s/copy\n' "$place" |
    timeout "$longest" sqlite3 -batch -bail "$1" >/dev/null 2>"$place/errors" && [ -s "$place/copy" ]
}
errors() { head -c 200 "$place/errors" | tr -cd ' -~'; }
is_same() {
  if command -v cmp >/dev/null; then cmp -s - "$2" <"$1"; return; fi
  # The name of the database is not quoted for SQL.
  cat <"$1" >"$place/again" &&
    [ "$(sqlite3 -batch :memory: "SELECT readfile('$place/again') IS readfile('$2')")" = 1 ]
}
# Copies the files without a lock. They belong together if none changed until all were read a second time.
set_aside() {
  : >"$place/began"
  for end in '' -wal -journal; do
    rm -f "$place/aside$end"
    if [ -f "$path$end" ]; then cat <"$path$end" >"$place/aside$end" || return; fi
  done
  for end in '' -wal -journal; do
    if [ -f "$path$end" ] || [ -f "$place/aside$end" ]; then is_same "$path$end" "$place/aside$end" || return; fi
  done
  for end in '' -wal -journal; do
    # A date in the future is not that of a change.
    : >"$place/ended"
    [ ! -f "$path$end" ] || [ "$place/began" -nt "$path$end" ] || [ "$path$end" -nt "$place/ended" ] || return
  done
}
# Without a log with frames and its shared memory, a reader of a database in WAL mode would create files, or wait in vain.
can_be_locked() {
  if [ ! -s "$path-wal" ] && [ "$(($(od -An -tu1 -j19 -N1 <"$path")))" != 2 ]; then return 0; fi
  [ -f "$path-wal" ] && [ -f "$path-shm" ] && [ "$(($(wc -c <"$path-wal")))" != 32 ]
}

copy=$place/copy
tries=0
: >"$place/errors"
until can_be_locked && back_up "$uri?mode=ro&readonly_shm=1"; do
  case $(errors) in *'is locked'*) fail "Busy $(errors)" ;; esac
  if set_aside 2>"$place/errors"; then
    # SQLite completes or undoes an interrupted change in the copy.
    if [ ! -s "$place/aside-wal" ] && [ ! -s "$place/aside-journal" ]; then copy=$place/aside; break; fi
    back_up "$place/aside" || fail "Failed $(errors)"
    break
  fi
  tries=$((tries + 1))
  if [ $tries = 5 ]; then fail "Busy it changed each time it was copied $(errors)"; fi
  sleep 1
done
exec 3<"$copy"
size=$(wc -c <"$copy")
rm -rf "$place"
say M "$size"
cat <&3
say D 0
exit 0
