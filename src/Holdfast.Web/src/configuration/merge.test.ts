import { expect, it } from "vitest";
import { mergeConfigurations } from "./merge";
import { readValues } from "./yamlText";

const first = `# Holdfast configuration
stores:
  main:
    kind: local
    path: /srv/data
  second:
    kind: local
    path: /mnt/disk

jobs:
  # Keeps earlier versions.
  backup:
    kind: backup
    from: main
    to: [second]
    # exclude: ["*.tmp"]
`;

it("without a configuration the addition is taken as it is", () => {
  expect(mergeConfigurations("", first)).toBe(first);
  expect(mergeConfigurations("# nothing\n", first)).toBe(first);
});

it("what is there stays, and names that are taken get a number", () => {
  const text = 'server: { listen: "127.0.0.1:9000" } # here\nstores:\n  main: { kind: local, path: /srv/other }\n';
  const merged = mergeConfigurations(text, first);
  expect(merged.startsWith(text)).toBe(true);
  expect(merged).toContain("  # Keeps earlier versions.\n  backup:\n");
  expect(readValues(merged)).toEqual({
    server: { listen: "127.0.0.1:9000" },
    stores: { main: { kind: "local", path: "/srv/other" }, "main-2": { kind: "local", path: "/srv/data" }, second: { kind: "local", path: "/mnt/disk" } },
    jobs: { backup: { kind: "backup", from: "main-2", to: ["second"] } },
  });
});

it("a second backup of a folder uses the store of the first", () => {
  const merged = readValues(mergeConfigurations(first, first.replace("/mnt/disk", "/mnt/other")));
  expect(merged).toEqual({
    stores: { main: { kind: "local", path: "/srv/data" }, second: { kind: "local", path: "/mnt/disk" }, "second-2": { kind: "local", path: "/mnt/other" } },
    jobs: { backup: { kind: "backup", from: "main", to: ["second"] }, "backup-2": { kind: "backup", from: "main", to: ["second-2"] } },
  });
});
