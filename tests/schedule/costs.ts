/** With SEEDBED_TEST_RECORD=1, this reporter writes the duration of each file that passed into the schedule. */
import type { Reporter, TestModule, TestSpecification, Vitest } from "vitest/node";
import { fullNameOf } from "./audit.ts";
import { assignTurns, newEntry } from "./rotation.ts";
import { type Entry, readSchedule, writeSchedule } from "./schedule.ts";

export class CostRecorder implements Reporter {
  #files: readonly TestSpecification[] = [];

  onInit({ config }: Vitest): void {
    if (config.testNamePattern)
      throw new Error("SEEDBED_TEST_RECORD measures whole files, so it cannot be used with -t.");
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#files = files;
  }

  onTestRunEnd(): void {
    const entries = new Map(readSchedule().map((entry) => [entry.file, entry]));
    for (const { testModule, testNamePattern } of this.#files) {
      if (testModule?.state() !== "passed") continue;
      const file = testModule.relativeModuleId;
      const entry = entries.get(file) ?? newEntry(file);
      const { ranSeconds, partSeconds } = measure(testModule, entry);
      // If only the part ran, the whole file is known to cost at least as much.
      const seconds = testNamePattern ? Math.max(entry.seconds, ranSeconds) : ranSeconds;
      entries.set(file, { ...entry, seconds, partSeconds: entry.names.length > 0 ? partSeconds : 0 });
    }
    writeSchedule(assignTurns([...entries.values()]));
  }
}

/** The part has the set-up and the hooks of its file, and none of the other tests. */
function measure(module: TestModule, { names }: Entry): { readonly ranSeconds: number; readonly partSeconds: number } {
  const { setupDuration, collectDuration, duration } = module.diagnostic();
  let partMs = 0;
  let testsMs = 0;
  for (const test of module.children.allTests()) {
    const ms = test.diagnostic()?.duration ?? 0;
    testsMs += ms;
    if (names.some((name) => fullNameOf(test).includes(name))) partMs += ms;
  }
  const loadMs = setupDuration + collectDuration;
  // Concurrent tests overlap, so their sum can exceed the duration of the file.
  const withHooksMs = Math.min(duration, partMs + Math.max(0, duration - testsMs));
  const inSeconds = (ms: number): number => Math.max(1, Math.ceil(ms / 100)) / 10;
  return { ranSeconds: inSeconds(loadMs + duration), partSeconds: inSeconds(loadMs + withHooksMs) };
}
