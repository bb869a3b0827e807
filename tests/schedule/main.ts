/** The last step of `.ci/run`, with its flags: runs the scheduled tests that `npm test` does not, and names the rest. */
import * as path from "node:path";
import { parseArgs } from "node:util";
import { createVitest } from "vitest/node";
import { runsGuests } from "../../runtime/guests/majors.ts";
import { reportLeftOut } from "./audit.ts";
import { type Entry, readSchedule, secondsOnPush, shardOf } from "./schedule.ts";

const { values, positionals: filters } = parseArgs({
  options: { all: { type: "boolean" }, shard: { type: "string", default: "0/1" } },
  allowPositionals: true,
});
const [index, count] = values.shard.split("/").map(Number);
if (!runsGuests(process.versions.node)) throw new Error(`Node ${process.version} cannot run the tests of guests.`);
const schedule = readSchedule();
const vitest = await createVitest("test", { watch: false, project: ["hosting", "others", "long"] });
try {
  const files = (await vitest.globTestSpecifications(filters)).map(({ project, moduleId }) => {
    const file = path.posix.relative(vitest.config.root, moduleId);
    const entry = schedule.find((each) => each.file === file);
    if (entry === undefined) throw new Error(`${file} is not in the schedule. See "The schedule" in CONTRIBUTING.md.`);
    return { project, moduleId, entry: values.all ? { ...entry, when: "push" as const } : entry };
  });
  // Every shard must see the same order.
  files.sort((a, b) => (a.entry.file < b.entry.file ? -1 : 1));
  const due = files.filter(({ entry }) => entry.when !== "deferred");
  const own = shardOf(due, ({ entry }) => secondsOnPush(entry), { index, count });
  if (own.length === 0) throw new Error("No scheduled test file is selected. A deferred file needs --all.");
  reportDeferred(files.map(({ entry }) => entry));
  await vitest.standalone();
  await vitest.runTestSpecifications(
    own.map(({ project, moduleId, entry }) =>
      project.createSpecification(moduleId, { testNamePattern: patternOf(entry) }),
    ),
  );
} finally {
  await vitest.close();
}

function patternOf({ when, names }: Entry): RegExp | undefined {
  return when === "part" ? new RegExp(names.map((name) => name.replace(/\W/g, "\\$&")).join("|")) : undefined;
}

function reportDeferred(entries: readonly Entry[]): void {
  for (const [when, extent] of Object.entries({ deferred: "all", part: "some" })) {
    const names = entries.filter((entry) => entry.when === when).map(({ file }) => file.replace(".long.test.ts", ""));
    if (names.length > 0)
      reportLeftOut(`Deferred to --all: ${extent} tests of ${names.length} files: ${names.join(", ")}`);
  }
}
