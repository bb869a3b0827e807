/** With SEEDBED_TEST_RECORD=1, this reporter writes the duration of each file that passed into the schedule. */
import type { Reporter, TestSpecification, Vitest } from "vitest/node";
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
      const { setupDuration, collectDuration, duration } = testModule.diagnostic();
      const seconds = Math.ceil((setupDuration + collectDuration + duration) / 100) / 10;
      const file = testModule.relativeModuleId;
      const entry: Entry = entries.get(file) ?? { file, when: "push", seconds, needs: [], partSeconds: 0, names: [] };
      entries.set(file, { ...entry, ...(testNamePattern ? { partSeconds: seconds } : { seconds }) });
    }
    writeSchedule([...entries.values()]);
  }
}
