/**
 * A reporter that fails a run of vitest in which no test ran. Where SEEDBED_TEST_MAY_LACK is set, as in `.ci/run`, so
 * do a name in the schedule that selects nothing, and a skipped test unless its file needs something in that list.
 */
import * as fs from "node:fs";
import type { Reporter, TestCase, TestModule, TestSpecification, TestSuite, Vitest } from "vitest/node";
import { type Entry, readSchedule } from "./schedule.ts";

/** `.ci/run` prints the lines of this file at its end. */
export function reportLeftOut(line: string): void {
  const file = process.env["SEEDBED_TEST_LEFT_OUT"];
  if (file === undefined) console.log(line);
  else fs.appendFileSync(file, `${line}\n`);
}

export class Audit implements Reporter {
  readonly #entries: readonly Entry[];
  #vitest!: Vitest;
  #files: readonly TestSpecification[] = [];

  constructor(entries: readonly Entry[] = readSchedule()) {
    this.#entries = entries;
  }

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#files = files;
  }

  onTestRunEnd(modules: readonly TestModule[], _errors: unknown, reason: string): void {
    // A failed hook or an interruption also skips tests, and fails the run by itself.
    if (reason !== "passed") return;
    const problems = modules.flatMap((module) => this.#problemsOf(module));
    if (modules.every(({ children }) => children.allTests("passed").next().done)) problems.push("No test ran.");
    for (const problem of problems) console.error(problem);
    if (problems.length > 0) process.exitCode = 1;
  }

  #problemsOf({ moduleId, relativeModuleId: file, children }: TestModule): string[] {
    const { names = [], needs = [] } = this.#entries.find((entry) => entry.file === file) ?? {};
    const pattern =
      this.#files.find((each) => each.moduleId === moduleId)?.testNamePattern ?? this.#vitest.config.testNamePattern;
    const skipped = [...children.allTests("skipped")].map(fullNameOf).filter((name) => pattern?.test(name) ?? true);
    const mayLack = process.env["SEEDBED_TEST_MAY_LACK"]?.split(" ");
    if (mayLack === undefined) return [];
    const lacking = needs.filter((need) => mayLack.includes(need));
    if (lacking.length > 0) reportLeftOut(`Without ${lacking.join(" and ")}: ${skipped.length} skipped in ${file}`);
    const unexpected = lacking.length > 0 ? [] : skipped;
    const declared = [...children.allTests()].map(fullNameOf);
    const unmatched = names.filter((name) => !declared.some((each) => each.includes(name)));
    return [
      ...unexpected.map((name) => `${file}: "${name}" was skipped, and SEEDBED_TEST_MAY_LACK does not allow that.`),
      ...unmatched.map((name) => `${file}: "${name}" in schedule.tsv selects no test.`),
    ];
  }
}

/** The name that vitest matches patterns against. */
export function fullNameOf({ name, parent }: TestCase | TestSuite): string {
  return parent.type === "module" ? name : `${fullNameOf(parent)} ${name}`;
}
