# Sends one state of an SQLite database on a server without Python, in the records of read-database.py. Before it stand the variables
# path (the database), uri (the same for SQLite) and longest (the seconds this may take). With -init, sqlite3 does not read ~/.sqliterc.
# It needs a POSIX shell, and of other programs only those that every Unix has.
export LC_ALL=C
set +Ceu
umask 077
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
for tool in cat od rm sleep tr wc; do
  command -v $tool >/dev/null || fail "Failed the program $tool is missing on the server; install it, or python3"
done
if [ ! -f "$path" ] || [ -L "$path" ]; then fail 'Changed it is no regular file any more'; fi
place=
for parent in "$TMPDIR" /var/tmp /tmp; do
  # The name is not quoted for SQLite.
  case $parent in '' | [!/]* | *[!A-Za-z0-9/._-]*) continue ;; esac
  place=$(mktemp -d "$parent/holdfast.XXXXXXXXXX" || { mkdir "$parent/holdfast.$$" && echo "$parent/holdfast.$$"; }) && break
done 2>/dev/null
[ -n "$place" ] || fail 'Full no directory can be made in /var/tmp or /tmp on the server'
trap 'rm -rf "$place"' EXIT
trap 'exit 1' HUP INT TERM PIPE

# Copies the database that a URI names, in one transaction, after waiting for a lock for some milliseconds.
# Its schema is not parsed: it may need a newer SQLite.
back_up() {
  rm -f "$place/copy"
  printf '.timeout %s\nBEGIN;\nPRAGMA schema_version;\n.backup %s/copy\n' "$2" "$place" >"$place/commands"
  supervised run_commands "$1" && [ -s "$place/copy" ]
}
run_commands() { exec sqlite3 -init /dev/null -batch -bail "$1" <"$place/commands"; }
# Runs a function within the time limit, and keeps its errors.
supervised() {
  "$@" >/dev/null 2>"$place/errors" &
  worker=$!
  supervise 2>/dev/null &
  supervisor=$!
  wait $worker 2>/dev/null
  result=$?
  { kill -9 $supervisor; wait $supervisor; } 2>/dev/null
  if [ -f "$place/late" ]; then fail "Busy copying it took longer than $longest s"; fi
  return $result
}
# Tells that the copy goes on, and ends it when it takes too long or the connection is lost.
supervise() {
  trap '' PIPE
  seconds=0
  while [ $seconds -lt "$longest" ]; do
    sleep 1 >/dev/null
    kill -0 $worker || return
    seconds=$((seconds + 1))
    printf '.\000\000\000\000\000\000\000\000' || break
  done
  : >"$place/late"
  kill -9 $worker
}
errors() { printf %.200s "$(tr -cd ' -~' <"$place/errors")"; }
is_same() {
  if command -v cmp >/dev/null; then cmp -s - "$2" <"$1"; return; fi
  # The name of the database is not quoted for SQL.
  cat <"$1" >"$place/again" &&
    [ "$(sqlite3 -init /dev/null -batch :memory: "SELECT readfile('$place/again') IS readfile('$2')")" = 1 ]
}
# Some bytes of a file from an offset on, as hexadecimal digits.
bytes() { od -An -v -tx1 -j"$2" -N"$3" 2>/dev/null <"$1" | tr -d ' \n'; }
log_header() { [ ! -f "$path-wal" ] || bytes "$path-wal" 0 32; }
# With the journal modes MEMORY and OFF, an application can be in the middle of a change that no file tells of.
is_recoverable() {
  if [ -z "$was_locked" ] || [ "$(bytes "$path" 19 1)" = 02 ]; then return 0; fi
  [ -f "$path-journal" ] || return
  case $(bytes "$path-journal" 0 1) in
    # A commit ends with clearing the journal, which stays while the lock is held.
    '' | 00) ! [ "$path" -nt "$path-journal" ] ;;
    # This end marks a commit to several databases. A further file decides on it, and is gone a moment later.
    *) [ "$(bytes "$path-journal" $(($(wc -c <"$path-journal") - 8)) 8)" != d9d505f920a163d7 ] ;;
  esac
}
# Copies the files without a lock, as a crash of the application at one moment would have left them.
set_aside() {
  : >"$place/began"
  header=$(log_header)
  is_recoverable || { echo 'no journal beside it shows whether a transaction is half written' >&2; return 1; }
  # The log comes after the database, so it has every page that a checkpoint wrote meanwhile.
  for end in '' -wal -journal; do
    rm -f "$place/aside$end"
    if [ -f "$path$end" ]; then cat <"$path$end" >"$place/aside$end" || return; fi
  done
  # A log only grows until it is reset, which changes its header. Other files must not change until all were read again.
  if [ ${#header} = 64 ] && [ "$header" = "$(log_header)" ]; then return 0; fi
  for end in '' -wal -journal; do
    if [ -f "$path$end" ] || [ -f "$place/aside$end" ]; then is_same "$path$end" "$place/aside$end" || return; fi
  done
  for end in '' -wal -journal; do
    # A date in the future is not that of a change.
    : >"$place/ended"
    [ ! -f "$path$end" ] || [ "$place/began" -nt "$path$end" ] || [ "$path$end" -nt "$place/ended" ] || return
  done
}
# Empty without ls.
owners() { ls -ldn -- "$1" 2>/dev/null | { read -r _ _ user group _ && echo "$user:$group"; }; }
# Without a log with frames and its shared memory, a reader of a database in WAL mode would create files, or wait in vain.
can_be_locked() {
  if [ ! -s "$path-wal" ] && [ "$(bytes "$path" 19 1)" != 02 ]; then return 0; fi
  [ -f "$path-wal" ] && [ -f "$path-shm" ] && [ "$(($(wc -c <"$path-wal")))" != 32 ] || return
  # As root, SQLite would give both files to the owner of the database, and lock their own user out.
  [ ! -O / ] || [ "$(owners "$path-wal") $(owners "$path-shm")" = "$(owners "$path") $(owners "$path")" ]
}

copy=$place/copy
tries=0
was_locked=
: >"$place/errors"
until can_be_locked && back_up "$uri?mode=ro&readonly_shm=1" $((250 + tries * 1500)); do
  case $(errors) in *'is locked'*) was_locked=yes ;; esac
  if supervised set_aside; then
    # SQLite completes or undoes an interrupted change in the copy.
    if [ ! -s "$place/aside-wal" ] && [ ! -s "$place/aside-journal" ]; then copy=$place/aside; break; fi
    back_up "$place/aside" 0 || fail "Failed $(errors)"
    break
  fi
  tries=$((tries + 1))
  if [ $tries = 4 ]; then
    cause=$(errors)
    fail "Busy ${cause:-it changed each time its files were copied}"
  fi
  sleep 1
done
exec 3<"$copy"
size=$(wc -c <"$copy")
rm -rf "$place"
say M "$size"
cat <&3
say D 0
exit 0
