import { basename } from "node:path";
import process from "node:process";
import { stripVTControlCharacters } from "node:util";
import type { Reporter, SerializedError, TestCase, TestModule, TestSuite } from "vitest/node";

const longestLine = 400;

/**
 * Prints a line for each test, as ./test reads them, and the reason of a failure indented below it. The TAP reporter of
 * Vitest leaves out errors of hooks and modules, and reports their tests as skipped.
 */
export default class CheckReporter implements Reporter {
  private count = 0;

  onTestModuleEnd(module: TestModule): void {
    const file = basename(module.moduleId);
    const tests = [...module.children.allTests()];
    if (tests.length === 0 && module.errors().length > 0) this.print(`${file} > is loaded`, module.errors());
    for (const test of tests) this.printTest(`${file} > ${test.fullName}`, test);
  }

  onTestRunEnd(_: readonly TestModule[], unhandledErrors: readonly SerializedError[]): void {
    if (unhandledErrors.length > 0) this.print("all errors are handled", unhandledErrors);
  }

  private printTest(name: string, test: TestCase): void {
    const errors = [...(test.result().errors ?? []), ...hookErrors(test.parent)];
    if (errors.length === 0 && test.result().state !== "passed") process.stdout.write(`skip ${name}\n`);
    else this.print(`${name} # time=${(test.diagnostic()?.duration ?? 0).toFixed(0)}ms`, errors);
  }

  private print(name: string, errors: readonly SerializedError[]): void {
    const reasons = errors.flatMap(describe).map((line) => `    ${line.slice(0, longestLine)}\n`);
    process.stdout.write(`${errors.length === 0 ? "ok" : "not ok"} ${++this.count} - ${name}\n${reasons.join("")}`);
  }
}

function hookErrors(parent: TestSuite | TestModule): SerializedError[] {
  return [...parent.errors(), ...(parent.type === "suite" ? hookErrors(parent.parent) : [])];
}

function describe({ message, actual, stacks }: SerializedError): string[] {
  const frame = stacks?.find(({ file }) => /\.test\.tsx?$/.test(file));
  const place = frame === undefined ? "" : `${basename(frame.file)}:${frame.line}: `;
  const lines = stripVTControlCharacters(place + message).split("\n");
  // The message of an assertion abbreviates arrays and objects.
  if (typeof actual === "string") lines.push(`actual: ${actual.replaceAll(/\s+/g, " ")}`);
  return lines.filter((line) => line.trim() !== "");
}
