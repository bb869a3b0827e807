/** The last step of `.ci/run`, with its flags: runs the scheduled tests that `npm test` does not, and names the rest. */
import * as path from "node:path";
import { parseArgs } from "node:util";
import { createVitest } from "vitest/node";
import { runsGuests } from "../../runtime/guests/majors.ts";
import { reportLeftOut } from "./audit.ts";
import { secondsOf, selectForPush } from "./budget.ts";
import { currentTurn, recentChanges } from "./commits.ts";
import { type Entry, readSchedule, secondsOnPush, shardOf } from "./schedule.ts";

const { values, positionals: filters } = parseArgs({
  options: { all: { type: "boolean" }, shard: { type: "string", default: "0/1" } },
  allowPositionals: true,
});
const [index, count] = values.shard.split("/").map(Number);
if (!runsGuests(process.versions.node)) throw new Error(`Node ${process.version} cannot run the tests of guests.`);
const schedule = readSchedule();
// A path asks for certain files, and a recording must measure all costs under the same conditions.
const hasBudget = !values.all && filters.length === 0 && process.env["SEEDBED_TEST_RECORD"] !== "1";
const waiting = hasBudget ? waitingFiles() : [];
const vitest = await createVitest("test", { watch: false, project: ["hosting", "others", "long"] });
try {
  const files = (await vitest.globTestSpecifications(filters)).map(({ project, moduleId }) => {
    const file = path.posix.relative(vitest.config.root, moduleId);
    const entry = schedule.find((each) => each.file === file);
    if (entry === undefined) throw new Error(`${file} is not in the schedule. See "The schedule" in CONTRIBUTING.md.`);
    return { project, moduleId, entry: values.all ? { ...entry, when: "push" as const, names: [] } : entry };
  });
  // Every shard must see the same order.
  files.sort((a, b) => (a.entry.file < b.entry.file ? -1 : 1));
  const due = files.filter(({ entry }) => entry.when !== "deferred" && !waiting.includes(entry));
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

/** Reports what this push runs within its budget, and returns the files that it leaves to later ones. */
function waitingFiles(): readonly Entry[] {
  const turn = currentTurn();
  const { fixed, changed, inTurn, waiting, turnCount } = selectForPush(schedule, { turn, changes: recentChanges() });
  const size = (entries: readonly Entry[]): string => `${entries.length} files (${Math.round(secondsOf(entries))} s)`;
  reportLeftOut(
    `Turn ${(turn % turnCount) + 1} of ${turnCount} (SEEDBED_TEST_TURN=${turn}) has the fixed ${size(fixed)}, ` +
      `${size(changed)} for recent changes, and ${size(inTurn)} in turn.`,
  );
  if (waiting.length > 0) reportLeftOut(`Left to later turns: ${size(waiting)}: ${namesOf(waiting)}`);
  return waiting;
}

function patternOf({ names }: Entry): RegExp | undefined {
  return names.length > 0 ? new RegExp(names.map((name) => name.replace(/\W/g, "\\$&")).join("|")) : undefined;
}

function reportDeferred(entries: readonly Entry[]): void {
  const all = entries.filter(({ when }) => when === "deferred");
  const some = entries.filter(({ names }) => names.length > 0);
  for (const [extent, files] of Object.entries({ all, some }))
    if (files.length > 0)
      reportLeftOut(`Deferred to --all: ${extent} tests of ${files.length} files: ${namesOf(files)}`);
}

function namesOf(entries: readonly Entry[]): string {
  const names = entries.map(({ file }) => file.replace(".long.test.ts", ""));
  return names.sort().join(", ");
}
