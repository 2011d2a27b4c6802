# Sends single states of SQLite databases that may be in use. It runs on a server until its input ends, and installs and writes
# nothing there but a temporary file without a name. A database is opened read-only, and its log is never checkpointed.
#
# Input: for each database a line with the path in hexadecimal digits, the seconds this may take, the seconds it may wait for whoever
# reads, the bytes by which the log may grow, and 1 if the database was opened or closed during the last try. Output: records of one letter, a length of 8 bytes and data:
#   M  bytes of the copy    .  it goes on    E  a fault and its cause    D  all was sent    R  ready for the next line, also after an empty one
import errno, fcntl, os, pwd, shutil, sqlite3, stat, struct, sys, tempfile, threading, time

BLOCK, SMALL, HELD, BRIEFLY = 1 << 20, 32 << 20, 10, 0.25
QUICKLY_COPIED = 256 << 20
JOURNAL_MAGIC = bytes.fromhex("d9d505f920a163d7")
CLOSED = "its application closed it while it was copied"
PAGE_SIZES = [512 << shift for shift in range(8)]
moved = [0.0]
aside = []
checks = []


def say(kind, data=b""):
    left = memoryview(struct.pack(">cQ", kind, len(data)) + data)
    while left:
        left = left[os.write(1, left):]
        moved[0] = time.monotonic()


def leave(code):
    for place in aside:
        shutil.rmtree(place, ignore_errors=True)
    os._exit(code)


def fail(fault, cause):
    try:
        say(b"E", ("%s %s" % (fault, cause)).encode("utf-8", "replace"))
        leave(0)
    finally:
        leave(1)


def size(name):
    try:
        return os.stat(name).st_size
    except OSError:
        return 0


def limit(before):
    while True:
        time.sleep(0.2)
        now = time.monotonic()
        cause = None
        if now - began > longest:
            cause = "copying it took longer than %d s" % longest
        elif now - moved[0] > patience:
            cause = "nobody read for %d s" % patience
        elif size(path + b"-wal") - before > growth:
            cause = "its log grew by more than %d MB while it was copied" % (growth >> 20)
        if cause:
            try:
                os.set_blocking(2, False)
                os.write(2, (cause + "\n").encode())
            finally:
                leave(9)


def end_with_input():
    try:
        while os.read(0, 100):
            pass
    finally:
        leave(8)


def look(name):
    try:
        found = os.lstat(name)
    except OSError as e:
        if e.errno in (errno.ENOENT, errno.ENAMETOOLONG):
            return None
        raise
    if not stat.S_ISREG(found.st_mode) or found.st_nlink > 1:
        fail("Refused", "it, or a file beside it, is a link or no regular file")
    return found.st_ino, found.st_size, found.st_mtime_ns


def seen():
    return [look(path + end) for end in (b"", b"-wal", b"-journal", b"-shm")]


def connect(more="", timeout=HELD):
    uri = "file:" + "".join("%%%02x" % b for b in path) + "?mode=ro" + more
    source = sqlite3.connect(uri, uri=True, isolation_level=None, timeout=timeout)
    begin(source)
    source.execute("PRAGMA busy_timeout = %d" % (HELD * 1000))
    return source


# The schema is never parsed: it may need functions of its application, or a newer SQLite.
def begin(source):
    source.execute("BEGIN")
    source.execute("PRAGMA schema_version").fetchone()


# No descriptor is ever closed: closing one would drop all locks that this process holds on the file.
def send(file, at, end):
    while at < end:
        block = os.pread(file, min(BLOCK, end - at), at)
        for check in checks:
            check()
        if not block:
            fail("Busy", "it was truncated while it was copied")
        say(b"M", block)
        at += len(block)


def send_all(file):
    send(file, 0, os.fstat(file).st_size)


# Whether another process has a lock on some bytes; None if that is unknown. Only Linux is known to lay out the question so.
def is_locked(file, start, length):
    if not sys.platform.startswith("linux"):
        return None
    lock = fcntl.fcntl(file, fcntl.F_GETLK, struct.pack("hhqqi4x", fcntl.F_WRLCK, os.SEEK_SET, start, length, 0))
    return struct.unpack_from("h", lock)[0] != fcntl.F_UNLCK


# Whether a process may have it open, by whichever name, or left something beside this one.
def in_use(file):
    return size(path + b"-wal") or size(path + b"-journal") or is_locked(file, 0x40000000, 512) is not False


# The log or journal of a database with several names could belong to any of them, so it is only read while nobody uses it.
def send_unused(file):
    def state():
        found = os.fstat(file)
        return found.st_size, found.st_mtime_ns, os.pread(file, 100, 0)

    before = state()
    if in_use(file):
        fail("Refused", "has several hard links, so it is unclear which name its journal belongs to")
    send_all(file)
    if in_use(file) or state() != before:
        fail("Busy", "it was opened by another process while it was copied")


# The committed part of the log: bytes of a page, frames, pages of the database, and the salt, which changes when the log is reset.
# No frames are needed if all are in the database already. None if the shared memory is not initialized.
def read_index(shared):
    for _ in range(1000):
        head = os.pread(shared, 100, 0)
        if len(head) < 100 or not head[12]:
            return None
        if head[:48] == head[48:96] and head == os.pread(shared, 100, 0):
            page, frames, pages = struct.unpack("=H2I", head[14:24])
            is_done = frames == struct.unpack("=I", head[96:])[0]
            return (page & 0xFE00) + ((page & 1) << 16), 0 if is_done else frames, pages if frames else 0, head[32:40]
        time.sleep(0.001)
    fail("Busy", "its log changes constantly")


# The same from the log itself, as SQLite's recovery reads it: up to the last commit before an invalid frame.
def scan_log(log):
    def checksum(data, first, second):
        for one, other in struct.iter_unpack(">2I" if magic & 1 else "<2I", data):
            first = (first + one + second) & 0xFFFFFFFF
            second = (second + other + first) & 0xFFFFFFFF
        return first, second

    head = os.pread(log, 32, 0).ljust(32, b"\0")
    magic, _, page = struct.unpack_from(">3I", head)
    found, total = (page, 0, 0, head[16:24]), checksum(head[:24], 0, 0)
    if magic | 1 != 0x377F0683 or page not in PAGE_SIZES or total != struct.unpack_from(">2I", head, 24):
        return found
    for number in range((os.fstat(log).st_size - 32) // (24 + page)):
        frame = os.pread(log, 24 + page, 32 + number * (24 + page)).ljust(24 + page, b"\0")
        total = checksum(frame[:8] + frame[24:], *total)
        if frame[8:16] != head[16:24] or total != struct.unpack_from(">2I", frame, 16):
            break
        pages = int.from_bytes(frame[4:8], "big")
        if pages:
            found = page, number + 1, pages, head[16:24]
        if number % 1000 == 999:
            say(b".")
    return found


# As long as a reader's transaction lasts, the committed frames stay, and the database gets no others.
def send_beside_log(file):
    before = seen()
    length = sum(found[1] for found in before if found)
    if is_reopened and length <= QUICKLY_COPIED and find_room(length) and not try_mended(file, False, 1):
        return
    # It can be locked only while its application has it open, which may be for moments.
    for _ in range(1000 if is_reopened else 0):
        if is_locked(file, 0x40000000, 512) is not False:
            break
        time.sleep(0.001)
    before = seen()
    if not (before[1] and before[3]):
        if before[1] or size(path + b"-journal"):
            return send_mended(file)
        send_all(file)
        if seen() != before:
            fail("Busy" if is_reopened else "Changed", "it was opened by another process while it was copied")
        return
    # As root, SQLite would give both files to the owner of the database, and lock their own user out.
    if os.geteuid() == 0 and len({os.lstat(path + end)[4:6] for end in (b"", b"-wal", b"-shm")}) > 1:
        return send_mended(file)
    shared = open_beside(b"-shm")
    was_attached = is_locked(shared, 128, 1)
    if was_attached and not is_reopened:
        return send_unlocked(file, shared)
    # A power cut can leave a log without frames, which a reader takes for one that is being reset.
    if not was_attached and before[1][1] == 32:
        return send_mended(file)
    try:
        source = connect("&readonly_shm=1", BRIEFLY)
    except sqlite3.OperationalError:
        return send_mended(file)
    if look(path)[0] != os.fstat(file).st_ino:
        fail("Changed", "it was replaced by another file")
    log = open_beside(b"-wal")
    # The shared memory is never flushed: what a power cut leaves of it says nothing about the log.
    # The first process to open it clears it, which is complete by now if that process came before the transaction.
    index = was_attached and is_locked(shared, 128, 1) and read_index(shared)
    send_both(file, log, *(index or scan_log(log)))
    source.execute("COMMIT")


def open_beside(end):
    try:
        return os.open(path + end, os.O_RDONLY | os.O_NOFOLLOW)
    except FileNotFoundError:
        fail("Busy" if is_reopened else "Changed", CLOSED)


# SQLite would lock the file, and an application that closes the database then leaves its last commits in the log.
# The first two locks of readers in the shared memory suffice: one stops checkpoints, the other a reset of the log.
# The checkpoint of the last connection ignores them.
def send_unlocked(file, shared):
    def state():
        progress = os.pread(shared, 4, 96), os.pread(shared, 4, 128)
        return progress, os.fstat(file).st_mtime_ns, os.fstat(shared).st_nlink, os.fstat(log).st_nlink

    def check():
        if state() != before or not all(before[2:]):
            fail("Changed", CLOSED)

    log, start = open_beside(b"-wal"), time.monotonic()
    while not (try_lock(shared, 128, 1) and try_lock(shared, 123, 2)):
        if time.monotonic() - start > HELD:
            fail("Busy", "somebody has it locked")
        time.sleep(0.002)
    before = state()
    index = is_locked(shared, 128, 1) and read_index(shared)
    if not index or (look(path) or [0])[0] != os.fstat(file).st_ino:
        fail("Changed", CLOSED)
    checks.append(check)
    send_both(file, log, *index)


def try_lock(file, start, length):
    try:
        fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB, length, start)
    except (BlockingIOError, PermissionError):
        return False
    return True


# Each page as the last frame has it, or the database.
def send_both(file, log, page, frames, pages, salt):
    if not pages:
        return send_all(file)
    newest = {}
    for frame in range(frames):
        at = 32 + frame * (24 + page)
        newest[int.from_bytes(os.pread(log, 4, at), "big")] = at + 24
        if frame % 10000 == 0:
            moved[0] = time.monotonic()
    first = 0
    for number in sorted(number for number in newest if 0 < number <= pages):
        send(file, first * page, (number - 1) * page)
        send(log, newest[number], newest[number] + page)
        first = number
    if frames and os.pread(log, 8, 16) != salt:
        fail("Busy", "its log was reset while it was copied")
    send(file, first * page, pages * page)


# Whoever writes beside a journal waits for readers: the copy is made here, where it takes least time, and then sent.
def send_beside_journal(file):
    try:
        source = connect(timeout=BRIEFLY)
    except sqlite3.OperationalError as e:
        if "readonly" in str(e):
            return send_mended(file)
        if "locked" not in str(e):
            raise
        # Some applications never release their lock. If the files cannot be copied without it, waiting may still help.
        problem = try_mended(file, True)
        if not problem:
            return
        try:
            source = connect()
        except sqlite3.OperationalError as e:
            fail("Busy", "%s; %s" % (e, problem))
    copy = None
    for _ in range(3 if os.fstat(file).st_size > SMALL else 0):
        before = os.pread(file, 4, 24)
        source.execute("COMMIT")
        copy = make_copy(source, file, None)
        begin(source)
        if copy and os.pread(file, 4, 24) == before:
            break
        if copy:
            copy.close()
        copy = None
    copy = copy or make_copy(source, file, HELD)
    if not copy:
        fail("Busy", "it changes constantly, and copying it would lock it for more than %d s" % HELD)
    # The copying notes things of its own in the header, which would make each copy another one.
    os.pwrite(copy.fileno(), os.pread(file, 100, 0), 0)
    source.execute("COMMIT")
    send_all(copy.fileno())


# Some bytes of the log or journal, on which SQLite takes no locks; None if the file does not exist.
def read_beside(end, length, at):
    try:
        beside = os.open(path + end, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    except FileNotFoundError:
        return None
    try:
        return os.pread(beside, length, at)
    finally:
        os.close(beside)


# With the journal modes MEMORY and OFF, an application can be in the middle of a change that no file tells of.
def is_recoverable(file, was_locked, found):
    if os.pread(file, 1, 19) == b"\2" or not (was_locked or is_locked(file, 0x40000000, 512)):
        return True
    if not found[2]:
        return False
    # A commit ends with clearing the journal, which stays while the lock is held.
    if read_beside(b"-journal", 1, 0) in (b"", b"\0"):
        return found[2][2] >= found[0][2]
    # This end marks a commit to several databases. A further file decides on it, and is gone a moment later.
    return read_beside(b"-journal", 8, max(0, found[2][1] - 8)) != JOURNAL_MAGIC


# Makes the copy of a file equal to it, and tells whether it was equal already.
def update(file, end, name):
    with open(os.open(name + end, os.O_RDWR | os.O_CREAT, 0o600), "r+b") as copy:
        at, is_equal = 0, True
        while True:
            block = os.pread(file, BLOCK, at) if not end else look(path + end) and read_beside(end, BLOCK, at)
            if not block:
                break
            if copy.read(len(block)) != block:
                copy.seek(at)
                copy.write(block)
                is_equal = False
            at += len(block)
            if at % (64 * BLOCK) == 0:
                say(b".")
        is_equal &= not copy.read(1)
        copy.truncate(at)
        return is_equal


# Copies the files without a lock, as a crash of the application at one moment would have left them. Returns why not, or None.
def set_aside(file, was_locked, name, seconds):
    start, passes = time.monotonic(), 0
    while passes < 4 or time.monotonic() - start < seconds:
        passes, moved[0] = passes + 1, time.monotonic()
        before = seen()[:3]
        header = before[1] and read_beside(b"-wal", 32, 0)
        can_recover = before[0] and is_recoverable(file, was_locked, before)
        # The log comes after the database, so it has every page that a checkpoint wrote meanwhile.
        is_equal = not can_recover or all([update(file, end, name) for end in (b"", b"-wal", b"-journal")])
        after = seen()[:3]
        if not after[0] or after[0][0] != os.fstat(file).st_ino:
            fail("Changed", "it was replaced by another file")
        # A log only grows until it is reset, which changes its header.
        if can_recover and len(header or b"") == 32 and header == read_beside(b"-wal", 32, 0):
            return None
        # Times are too coarse to show every write, so the content must have been the same in two passes as well.
        if is_equal and after == before:
            return None if can_recover else "no journal beside it shows whether a transaction is half written"
    return "it changed each time its files were copied"


def send_mended(file):
    problem = try_mended(file, False)
    if problem:
        fail("Busy", problem)


# Its application died during a change, or keeps its lock. The last change is undone or completed in a copy of the files.
def try_mended(file, was_locked, seconds=5):
    aside.append(tempfile.mkdtemp(dir=need_room(sum(found[1] for found in seen()[:3] if found))))
    name = os.path.join(os.fsencode(aside[0]), b"copy")
    problem = set_aside(file, was_locked, name, seconds)
    if problem:
        shutil.rmtree(aside.pop())
        return problem + "; close its application, or let it use WAL mode"
    copy = os.open(name, os.O_RDONLY)
    log = os.open(name + b"-wal", os.O_RDONLY)
    os.unlink(name + b"-wal")
    if size(name + b"-journal"):
        mended = sqlite3.connect(name, isolation_level=None)
        begin(mended)
        mended.close()
    shutil.rmtree(aside.pop())
    return send_both(copy, log, *scan_log(log))


def find_room(length):
    for place in (os.environ.get("TMPDIR"), "/var/tmp", "/tmp", "/dev/shm"):
        try:
            room = os.statvfs(place) if place else None
        except OSError:
            continue
        if room and room.f_bavail * room.f_frsize > length + (64 << 20) and os.access(place, os.W_OK):
            return place
    return None


def need_room(length):
    return find_room(length) or fail("Full", "copying it needs %d bytes in /var/tmp on the server" % length)


class Enough(Exception):
    pass


# A new file without a name, since a copy that was given up is no database any more.
# None when writers made it begin again too often, or when it held them for too long.
def make_copy(source, file, held):
    start, steps = time.monotonic(), [0, time.monotonic()]

    def step(status, remaining, total):
        now = time.monotonic()
        moved[0] = now
        steps[0] += 1
        if now - steps[1] > 5:
            steps[1] = now
            say(b".")
        if steps[0] > 3 * (total // 1000 + 8) or (held and now - start > held):
            raise Enough
        if not held:
            time.sleep(0.001)

    number, name = tempfile.mkstemp(dir=need_room(os.fstat(file).st_size))
    try:
        copy = sqlite3.connect(name, isolation_level=None)
    finally:
        os.unlink(name)
    try:
        copy.execute("PRAGMA journal_mode = OFF")
        copy.execute("PRAGMA synchronous = OFF")
        source.backup(copy, pages=1000, progress=step)
        return open(number, "rb", 0)
    except Enough:
        os.close(number)
        return None
    finally:
        copy.close()


def groups_of(file):
    directory = os.stat(os.path.dirname(path) or b".")
    # A user of a container has no account here, but has made a file where only the directory's group can.
    groups = [directory.st_gid] if directory.st_mode & 0o022 == 0o020 and directory.st_gid else []
    try:
        account = pwd.getpwuid(file.st_uid)
    except KeyError:
        return groups
    return groups + os.getgrouplist(account.pw_name, account.pw_gid)


def find_reader(file):
    """The file whose owner reads. The log of a shared database may be closed to the owner of the database."""
    for end in (b"-wal", b"-journal"):
        try:
            log = os.lstat(path + end)
        except OSError:
            continue
        if log.st_size == 0:
            continue
        is_readable = log.st_mode & (0o040 if log.st_gid in [file.st_gid] + groups_of(file) else 0o004)
        return file if is_readable or log.st_uid in (0, file.st_uid) else log
    return file


def run():
    try:
        file = os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK)
    except OSError as e:
        fail("Changed" if e.errno in (errno.ENOENT, errno.ELOOP) else "Refused", e.strerror)
    found = os.fstat(file)
    if not stat.S_ISREG(found.st_mode):
        fail("Refused", "it is no regular file")
    if os.geteuid() == 0 and found.st_uid != 0:
        reader = find_reader(found)
        os.setgroups(groups_of(reader))
        os.setgid(reader.st_gid)
        os.setuid(reader.st_uid)
        for end in ("-wal", "-journal"):
            if size(path + end.encode()) and not os.access(path + end.encode(), os.R_OK):
                fail("Refused", "its owner cannot read its file %s; give that file to the user of the database" % end)
    head = os.pread(file, 100, 0)
    if head[:16] != b"SQLite format 3\0":
        fail("NotADatabase", "it is no database")
    threading.Thread(target=limit, args=(size(path + b"-wal"),), daemon=True).start()
    threading.Thread(target=end_with_input, daemon=True).start()
    has_log = head[19] == 2 or size(path + b"-wal")
    try:
        (send_unused if found.st_nlink > 1 else send_beside_log if has_log else send_beside_journal)(file)
    except sqlite3.DatabaseError as e:
        cause = str(e)
        if "locked" in cause or "busy" in cause:
            fail("Busy", "somebody has it locked")
        if "not a database" in cause:
            fail("NotADatabase", cause)
        fail("Damaged" if "malformed" in cause else "Refused" if "unable to open" in cause else "Failed", cause)
    except OSError as e:
        fail("Refused", e.strerror)
    say(b"D")
    leave(0)


# Each database has a process of its own, which may give up its privileges, and whose end releases all locks.
for line in sys.stdin.buffer:
    asked = line.split()
    if asked:
        path = bytes.fromhex(asked[0].decode("ascii"))
        longest, patience, growth = float(asked[1]), float(asked[2]), int(asked[3])
        is_reopened = asked[4] == b"1"
        began = moved[0] = time.monotonic()
        child = os.fork()
        if child == 0:
            run()
        if os.waitpid(child, 0)[1] != 0:
            leave(1)
    say(b"R")
