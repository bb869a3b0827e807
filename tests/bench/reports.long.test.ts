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
    const report = ["delta-crdts-32", "node-redis-1764"];
    const faulty = await bench({ report, only: "faulty", jobs: "2" });
    expect(faulty).toMatch(/delta-crdts-32 +faulty +0\.7\.1 +shown after \d+ s/);
    expect(faulty).toMatch(/node-redis-1764 +faulty +1\.0\.0 +shown after \d+ s/);

    await bench({ report: ["delta-crdts-32"], only: "fixed", budget: "15" });
    const stored = await bench({ report, stored: true });
    expect(stored).toMatch(/delta-crdts-32 +fixed +0\.8\.2 +held in ([1-9]\d*) of \1 runs/);
    expect(stored).toMatch(/node-redis-1764 +fixed +1\.0\.1 +not run/);
    expect(stored).toMatch(/2 of \d+ bugs were shown/);

    fs.rmSync(path.join(project.folder, "projects/delta-crdts-32-fixed/node_modules/delta-crdts"), { recursive: true });
    expect(await bench({ report: ["delta-crdts-32"], only: "fixed", budget: "15" }, false)).toMatch(
      /fixed +0\.8\.2 +error\n.*(none of [1-9]|ended with 64)/,
    );
  },
);
