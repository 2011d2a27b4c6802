import { basename } from "node:path";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import CheckReporter from "../build/checkReporter.ts";
import { isLong } from "./support/lanes.ts";

// They share one daemon: tests that change its data run after those that only read.
const order = ["pages", "environments", "cluster", "keyboard", "size", "broken", "signin", "proxies", "room", "newcomer", "recovery", "history", "lab", "folders", "messages", "connect", "files", "data", "accounts", "jobs", "configuration"];

class Fixed extends BaseSequencer {
  override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification) => order.indexOf(basename(moduleId, ".test.ts"));
    return Promise.resolve(files.toSorted((left, right) => place(left) - place(right)));
  }
}

/** Tests in a real browser with a real daemon; both are shared, and tests run one after another. */
export default defineConfig({
  test: {
    root: import.meta.dirname,
    include: ["**/*.test.ts"],
    exclude: [...(isLong ? [] : ["proxies.test.ts", "recovery.test.ts"]), ...("SERVICE_WALK" in process.env ? [] : ["service.test.ts"])],
    globalSetup: ["support/globalSetup.ts"],
    fileParallelism: false,
    sequence: { sequencer: Fixed },
    isolate: false,
    testTimeout: 240_000,
    hookTimeout: 240_000,
    reporters: [new CheckReporter()],
  },
});
