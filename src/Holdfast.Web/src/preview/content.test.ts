import { expect, it } from "vitest";
import { comparable, readContent } from "./content";

const read = (name: string, data: string | number[]) =>
  readContent(name, new Blob([typeof data === "string" ? data : new Uint8Array(data)]).stream());

it("text is recognized by its content, in the usual encodings", async () => {
  expect(await read("Makefile", "Übersicht")).toEqual({ type: "text", text: "Übersicht", isCut: false });
  expect(await read("old.txt", [0xdc, 0x62])).toMatchObject({ text: "Üb" });
  expect(await read("windows.txt", [0xff, 0xfe, 0xdc, 0, 0x62, 0])).toMatchObject({ text: "Üb" });
  expect(await read("encrypted.txt", [0x9a, 0, 0x11])).toMatchObject({ type: "none" });
  expect(await read("page.html", "<script>x</script>")).toMatchObject({ type: "text" });
});

it("of a long text the start is read, without half a character", async () => {
  expect(await read("log", `a${"ü".repeat(600_000)}`)).toEqual({
    type: "text",
    text: `a${"ü".repeat(499_999)}`,
    isCut: true,
  });
});

it("a notebook has its texts and pictures, but not its HTML", async () => {
  const outputs = [
    { data: { "text/html": "<script>x</script>", "text/plain": ["a ", "table"] } },
    { data: { "image/png": "AA\nAA" } },
    { data: { "application/javascript": "x" } },
  ];
  const content = await read(
    "a.ipynb",
    JSON.stringify({ cells: [null, { cell_type: "code", source: ["a\n", "b"], outputs }] }),
  );

  expect(content).toMatchObject({
    cells: [
      {
        outputs: [
          { text: "a table" },
          { picture: "data:image/png;base64,AAAA" },
          { text: "(This output is not shown.)" },
        ],
      },
    ],
  });
  expect(comparable(content)).toBe("# %%\na\nb\n");
  expect(await read("damaged.ipynb", '{"cells')).toMatchObject({ type: "text" });
});
