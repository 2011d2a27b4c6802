/** The settings of the store that a recovery sheet names. */
export function fieldsOnSheet(sheet: string): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Array.from(sheet.matchAll(/^# {3}([a-z-]+): (.*?)\r?$/gm), ([, key = "", value = ""]) => [key, value]),
  );
}

/** Whether a key file is of no use without a passphrase. */
export const needsPassphrase = (key: string): boolean => /^passphrase /m.test(key);

/** Whether somebody typed the last line of a sheet, with or without its number. */
export function isLastLine(sheet: string, typed: string): boolean {
  // As the daemon reads them: digits that a key does not have stand for the letters that they look like.
  const letters = (line: string): string =>
    line.toLowerCase().replaceAll(/[\s-]/g, "").replaceAll("0", "o").replaceAll("1", "l").replaceAll("8", "b");
  const line = letters(sheet.trim().split("\n").at(-1) ?? "");
  return [line, line.slice(1)].includes(letters(typed));
}
