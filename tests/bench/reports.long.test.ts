/** Two cheap reports of the benchmark, from the installed package. It needs the npm registry. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Project, tarball } from "../acceptance/project.ts";
import { benchReports, type ReportFlags } from "./reports.ts";

test.runIf(process.platform === "linux")(
  "two reported bugs are shown, and later commands add to the results",
  async () => {
    const project = Project.create();
    onTestFinished(() => project.remove());
    const bench = async (flags: ReportFlags, isComplete = true): Promise<string> => {
      const lines: string[] = [];
      const done = await benchReports({ cache: project.folder, tarball: tarball(), ...flags }, (line) =>
        lines.push(line),
      );
      expect(done, lines.join("\n")).toBe(isComplete);
      return lines.join("\n");
    };
    const report = ["sharedb-327", "node-redis-1764"];
    const faulty = await bench({ report, only: "faulty", jobs: "2" });
    expect(faulty).toMatch(/sharedb-327 +faulty +1\.0\.0-beta\.29 +shown after \d+ s/);
    expect(faulty).toMatch(/node-redis-1764 +faulty +1\.0\.0 +shown after \d+ s/);

    await bench({ report: ["sharedb-327"], only: "fixed", budget: "6" });
    const stored = await bench({ report, stored: true });
    expect(stored).toMatch(/sharedb-327 +fixed +1\.0\.0 +held in ([1-9]\d*) of \1 runs/);
    expect(stored).toMatch(/node-redis-1764 +fixed +1\.0\.1 +not run/);
    expect(stored).toMatch(/2 of \d+ bugs were shown/);

    fs.rmSync(path.join(project.folder, "projects/sharedb-327-fixed/node_modules/sharedb"), { recursive: true });
    expect(await bench({ report: ["sharedb-327"], only: "fixed", budget: "3" }, false)).toMatch(
      /fixed +1\.0\.0 +error/,
    );
  },
);
