"""Prints folding.txt. After a change of it, a migration of the state has to build the index of names again."""

import textwrap
import unicodedata

# Accents of Latin, Greek and Cyrillic letters, vowel signs of Hebrew and Arabic, and variation selectors.
OPTIONAL_MARKS = [(0x300, 0x36F), (0x591, 0x5C7), (0x64B, 0x65F), (0x670, 0x670), (0xFE00, 0xFE0F)]

# These have a meaning in paths and patterns.
RESERVED = set("/*?[]\\")


def is_optional(char: str) -> bool:
    return unicodedata.category(char) == "Mn" and any(low <= ord(char) <= high for low, high in OPTIONAL_MARKS)


def fold(char: str) -> str:
    text = unicodedata.normalize("NFD", char)
    for _ in range(2):
        text = unicodedata.normalize("NFKD", text.casefold())
    # In Turkish, the dotless i is the lower case of I.
    return "".join(one for one in text if not is_optional(one)).replace("\u0131", "i")


def main() -> None:
    ranges: list[tuple[int, int, str]] = []
    for code in range(0x80, 0x20000):
        text = fold(chr(code))
        if text == chr(code) or 0xAC00 <= code <= 0xD7A3 or RESERVED & set(text):
            continue
        first, last, start = ranges[-1] if ranges else (0, 0, "")
        if last == code - 1 and len(start) == len(text) == 1 and ord(text) - ord(start) == code - first:
            ranges[-1] = (first, code, start)
        else:
            ranges.append((code, code, text))
    entries = [
        f"{first:x}{f'-{last:x}' if last > first else ''}={'.'.join(f'{ord(one):x}' for one in text)}"
        for first, last, text in ranges
    ]
    print(f"# Made by folding.py from Unicode {unicodedata.unidata_version}. FIRST-LAST=CODE counts up from CODE.")
    print(textwrap.fill(" ".join(entries), 120, break_on_hyphens=False))


main()
