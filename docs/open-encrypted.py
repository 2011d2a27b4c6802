#!/usr/bin/env python3
"""Opens what Holdfast encrypted, without Holdfast: with nothing but the key and docs/reference/encryption-format.md.

    open-encrypted.py KEYFILE STORE OUT     a whole store, or a copy of one, below the directory OUT
    open-encrypted.py KEYFILE --file SEALED OUT     one file of a store

A passphrase of the key file is taken from HOLDFAST_PASSPHRASE. Several key files stand beside each other with commas between,
the one the store was made with last. Entries that cannot be opened are named, and the exit code is 1.
Needs Python 3.9 and its module cryptography (Debian: python3-cryptography).
"""
import base64, hashlib, json, os, struct, sys, tempfile
from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM, AESSIV
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

HEADER, CHUNK, TAG = 48, 65536, 16
LONGEST_LINK = 6578  # 4,095 bytes, encrypted
FAILURES = (InvalidTag, OSError, ValueError)


def derive(key, purpose, salt, length):
    return HKDF(hashes.SHA256(), length, salt, purpose).derive(key)


def unbase32(text):
    return base64.b32decode(text.upper() + b"=" * (-len(text) % 8))


def read_key(path):
    words, parts = {}, {}
    for line in open(path):
        line = line.strip()
        if not line or line.startswith("#"):
            continue
        word, rest = line.split(" ", 1)
        if word in "1234":
            raw = unbase32(rest.replace(" ", "").encode())
            if hashlib.sha256(bytes([int(word)]) + raw[:8]).digest()[:2] != raw[8:]:
                raise ValueError(f"line {word} is wrong")
            parts[word] = raw[:8]
        else:
            words[word] = rest.strip()
    if words["holdfast-key"] != "1":
        raise ValueError("a newer key file")
    if "passphrase" in words:
        kind, rounds, salt = words["passphrase"].split()
        if kind != "pbkdf2-sha512":
            raise ValueError("an unknown derivation")
        outer = hashlib.pbkdf2_hmac("sha512", os.environ["HOLDFAST_PASSPHRASE"].encode(), bytes.fromhex(salt), int(rounds), 32)
        sealed = bytes.fromhex(words["sealed"])
        key = AESGCM(outer).decrypt(sealed[:12], sealed[12:], f"holdfast-key 1 {words['id']}".encode())
    else:
        key = b"".join(parts[n] for n in "1234")
    if derive(key, b"holdfast/1/key-id", b"", 8).hex() != words["id"]:
        raise ValueError("the key is not the one its id names")
    return key


def open_file(keys, source, target):
    with open(source, "rb") as sealed, open(target, "wb") as plain:
        header = sealed.read(HEADER)
        if header[:8] != b"hfcrypt\1":
            raise ValueError("not encrypted by Holdfast, or in a newer format")
        if header[8:16] not in keys:
            raise ValueError(f"it needs the key {header[8:16].hex()}")
        key = keys[header[8:16]]
        gcm = AESGCM(derive(key, b"holdfast/1/content", header[16:], 32))
        number, chunk = 0, sealed.read(CHUNK + TAG)
        while True:
            following = sealed.read(CHUNK + TAG)
            nonce = bytes(3) + struct.pack(">Q", number) + (b"\0" if following else b"\1")
            plain.write(gcm.decrypt(nonce, chunk, header))
            if not following:
                return
            number, chunk = number + 1, following


class Names:
    def __init__(self, key):
        self.siv = AESSIV(derive(key, b"holdfast/1/names", b"", 64))

    def is_short(self, text):
        return text.startswith((b"long-", b"deep-"))

    def name(self, text):
        return self.siv.decrypt(unbase32(text), [b"name"])

    def opens(self, text):
        try:
            return self.is_short(text) or bool(self.name(text))
        except FAILURES:
            return False

    def long_name(self, keys, text, folders):
        files = [path for folder in folders if os.path.exists(path := os.path.join(folder, text))]
        if not files:
            raise ValueError("its name is missing in .holdfast/names")
        with tempfile.NamedTemporaryFile() as plain:
            open_file(keys, files[-1], plain.name)
            name = plain.read()
        if self.siv.encrypt(name, [b"name"])[:TAG] != unbase32(text.split(b"-")[-1]):
            raise ValueError("its file in .holdfast/names has another name")
        return name

    def target(self, text):
        return self.siv.decrypt(unbase32(text), [b"link"])

    downloaded_target = target


class Plain:
    def is_short(self, text):
        return False

    def name(self, text):
        return text

    target = name

    def downloaded_target(self, text):
        # Nothing authenticates it, but a damaged file is no line of text.
        if b"hfcrypt".startswith(text) or not text.decode().isprintable():
            raise ValueError("neither an encrypted file nor a symbolic link")
        return text


def open_content(keys, names, source, target):
    with open(source, "rb") as sealed:
        start = sealed.read(LONGEST_LINK + 1)
    # A download of a bucket has each symbolic link as a file with its target.
    if not start.startswith(b"hfcrypt") and len(start) <= LONGEST_LINK:
        return os.symlink(names.downloaded_target(start), target)
    # Only a file that is intact to its end gets its name.
    with tempfile.TemporaryDirectory(dir=os.path.dirname(target)) as folder:
        open_file(keys, source, os.path.join(folder, b"file"))
        os.replace(os.path.join(folder, b"file"), target)


def report(source, target, error):
    cause = "damaged, or not encrypted with this key" if isinstance(error, InvalidTag) else error
    print(f"{os.fsdecode(target)}: {cause} (stored as {os.fsdecode(source)})", file=sys.stderr)
    return 1


def open_tree(keys, names, source, target, folders=()):
    """Returns the number of failures."""
    os.makedirs(target, exist_ok=True)
    # A directory can be a store of its own.
    folders = (*folders, os.path.join(source, b".holdfast", b"names"))
    failures = 0
    for entry in list(os.scandir(source)):
        if entry.name == b".holdfast":
            continue
        opened = os.path.join(target, entry.name)
        try:
            if not names.is_short(entry.name):
                opened = os.path.join(target, names.name(entry.name))
            else:
                try:
                    opened = os.path.join(target, names.long_name(keys, entry.name, folders))
                except FAILURES as error:
                    # The content is still of use under the short name.
                    failures += report(entry.path, opened, error)
            if entry.is_symlink():
                os.symlink(names.target(os.readlink(entry.path)), opened)
            elif entry.is_dir():
                failures += open_tree(keys, names, entry.path, opened, folders)
            elif entry.is_file():
                open_content(keys, names, entry.path, opened)
            else:
                raise ValueError("neither a file, a directory nor a symbolic link")
        except FAILURES as error:
            failures += report(entry.path, opened, error)
    return failures


def find_names(store, oldest, by_id):
    """How the store has its names. Without a marker, one name that opens shows that they are encrypted."""
    for marker in (b"marker", b"marker.copy"):
        if os.path.exists(path := os.path.join(store, b".holdfast", marker)):
            with open(path) as file:
                said = json.load(file)["encryption"]
            return Names(by_id[bytes.fromhex(said["key"])]) if said["names"] else Plain()
    names = Names(oldest)
    return names if any(names.opens(name) for name in os.listdir(store)) else Plain()


def main(key_files, *rest):
    keys = [read_key(path) for path in key_files.split(",")]
    by_id = {derive(key, b"holdfast/1/key-id", b"", 8): key for key in keys}
    if rest[0] == "--file":
        return open_file(by_id, rest[1], rest[2])
    store, out = (os.fsencode(path) for path in rest)
    if failures := open_tree(by_id, find_names(store, keys[-1], by_id), store, out):
        sys.exit(f"entries that could not be opened: {failures}")


if __name__ == "__main__":
    if len(sys.argv) not in (4, 5):
        sys.exit(__doc__)
    main(*sys.argv[1:])
