/** A slow file that starts last would leave the other workers idle. */
import * as fs from "node:fs";
import * as path from "node:path";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { readSchedule } from "./schedule.ts";

export class SlowestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const entries = new Map(readSchedule().map((entry) => [entry.file, entry]));
    const costOf = ({ moduleId, project, testNamePattern }: TestSpecification): number => {
      const file = path.posix.relative(this.ctx.config.root, moduleId);
      if (project.name === "shared") return mayStartGuests(moduleId, file) ? -1 : 0;
      // The quick files stay grouped by project, so that they can share their processes.
      const entry = project.name === "long" && entries.get(file);
      if (!entry) return 0;
      return testNamePattern === undefined ? entry.seconds : entry.partSeconds;
    };
    const costs = new Map(files.map((file) => [file, costOf(file)]));
    return (await super.sort(files)).sort((a, b) => costs.get(b)! - costs.get(a)!);
  }
}

/** Such files run last: once a guest has used an asynchronous context, later runs in its process are slower. */
function mayStartGuests(moduleId: string, file: string): boolean {
  return /\b(guests|workloads)\//.test(file + fs.readFileSync(moduleId, "utf8"));
}
