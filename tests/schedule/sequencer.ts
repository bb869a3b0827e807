/** A slow file that starts last would leave the other workers idle. */
import * as path from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { readSchedule } from "./schedule.ts";

export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const entries = new Map(readSchedule().map((entry) => [entry.file, entry]));
    const costOf = ({ moduleId, project, testNamePattern }: TestSpecification): number => {
      // The quick files stay grouped by project, so that they can share their processes.
      const entry = project.name === "long" && entries.get(path.posix.relative(this.ctx.config.root, moduleId));
      if (!entry) return 0;
      return testNamePattern === undefined ? entry.seconds : entry.partSeconds;
    };
    return (await super.sort(files)).sort((a, b) => costOf(b) - costOf(a));
  }
}
