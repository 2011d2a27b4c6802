import { expect, it } from "vitest";
import { fieldsOnSheet, isLastLine } from "./sheets";

const sheet =
  "# The backup is here:\r\n#   kind: s3\r\n#   endpoint: http://nas:9000\r\n#    From paper: type\n3 aaaa\n4 boil 2345 abcd efgh\n";

it("a sheet names its place, also with the line ends of Windows", () => {
  expect(fieldsOnSheet(sheet)).toEqual({ kind: "s3", endpoint: "http://nas:9000" });
});

it("only the whole last line proves that a sheet was kept", () => {
  for (const typed of ["4 boil 2345 abcd efgh", "80I12345ABCDEFGH"]) expect(isLastLine(sheet, typed)).toBe(true);
  for (const typed of ["", "efgh", "3 aaaa", "4 boil 2345 abcd efgg"]) expect(isLastLine(sheet, typed)).toBe(false);
});
