/**
 * `npm run test:scheduled`: runs a selection of test files, and names those that it leaves out. Without arguments, it
 * is the last step of `.ci/run`, and runs the files of a push that `npm test` does not. CONTRIBUTING.md has the flags.
 */
import * as path from "node:path";
import { parseArgs } from "node:util";
import { createVitest } from "vitest/node";
import { runsGuests } from "../../runtime/guests/majors.ts";
import { reportLeftOut } from "./audit.ts";
import { agesSince, changedFiles } from "./changes.ts";
import { BUDGET, buildNumber, filesInTurn, secondsOf } from "./rotation.ts";
import { type Entry, readSchedule, secondsOnPush, shardOf, TURN_COUNT } from "./schedule.ts";

const { values, positionals: filters } = parseArgs({
  options: { all: { type: "boolean" }, importing: { type: "string" }, shard: { type: "string", default: "0/1" } },
  allowPositionals: true,
});
const [index, count] = values.shard.split("/").map(Number);
if (!runsGuests(process.versions.node)) throw new Error(`Node ${process.version} cannot run the tests of guests.`);
const project = values.importing === undefined ? ["hosting", "others", "long"] : [];
const vitest = await createVitest("test", { watch: false, project });
try {
  const found = await vitest.globTestSpecifications(filters);
  const specifications = new Map(found.map((each) => [path.posix.relative(vitest.config.root, each.moduleId), each]));
  // Every shard must see the same order.
  const selected = await select(entriesOf([...specifications.keys()].sort()));
  reportFiles("Deferred to --all", selected, ({ when }) => when === "deferred");
  reportFiles("Partly deferred to --all", selected, ({ names }) => names.length > 0);
  const due = selected.filter(({ when }) => when !== "deferred");
  const own = shardOf(due, secondsOnPush, { index, count });
  if (own.length === 0) throw new Error("No scheduled test file is selected. A deferred file needs --all.");
  console.log(`Running ${sizeOf(own)}.`);
  await vitest.standalone();
  await vitest.runTestSpecifications(
    own.map((entry) => {
      const { project, moduleId } = specifications.get(entry.file)!;
      return project.createSpecification(moduleId, { testNamePattern: patternOf(entry) });
    }),
  );
} finally {
  await vitest.close();
}

/** The rows of these files. With `--all`, no file is deferred, and each runs whole. */
function entriesOf(files: readonly string[]): Entry[] {
  const schedule = readSchedule();
  return files.map((file) => {
    const entry = schedule.find((each) => each.file === file);
    if (entry === undefined) throw new Error(`${file} is not in the schedule. See "The schedule" in tests/README.md.`);
    return values.all ? { ...entry, when: "push", turn: null, names: [] } : entry;
  });
}

async function select(entries: readonly Entry[]): Promise<readonly Entry[]> {
  if (values.importing !== undefined) {
    // This module reads every file of the repository, so a push does not load it.
    const { importsFolder, usesBuiltPackage } = await import("./importers.ts");
    const isImporter = importsFolder(values.importing);
    const title = `Not run, although they may reach ${values.importing} through the built package`;
    reportFiles(title, entries, ({ file }) => !isImporter(file) && usesBuiltPackage(file));
    return entries.filter(({ file }) => isImporter(file));
  }
  // A path asks for certain files, and a recording must measure all costs under the same conditions.
  if (values.all || filters.length > 0 || process.env["SEEDBED_TEST_RECORD"] === "1") return entries;
  const build = buildNumber();
  const inTurn = filesInTurn(entries, build);
  const { fitting, rest } = changedFiles(
    entries.filter((entry) => !inTurn.includes(entry)),
    {
      ageOf: agesSince(process.env["SEEDBED_TEST_SINCE"], vitest.config.root),
      seconds: count * BUDGET.changedSeconds,
      build,
    },
  );
  const isWaiting = (entry: Entry): boolean => entry.when === "turn" && ![...inTurn, ...fitting].includes(entry);
  reportLeftOut(`Turn ${build % TURN_COUNT} (SEEDBED_TEST_TURN=${build}) has ${sizeOf(inTurn)}.`);
  reportFiles("Added for their changed inputs", fitting, () => true);
  reportFiles("Not run for lack of time, although their inputs have changed", rest, () => true);
  reportFiles(`Left to the other ${TURN_COUNT - 1} turns`, entries, isWaiting);
  return entries
    .filter((entry) => !isWaiting(entry))
    .map((entry) => (fitting.includes(entry) ? { ...entry, when: "push" } : entry));
}

function patternOf({ names }: Entry): RegExp | undefined {
  return names.length > 0 ? new RegExp(names.map((name) => name.replace(/\W/g, "\\$&")).join("|")) : undefined;
}

function reportFiles(title: string, entries: readonly Entry[], isListed: (entry: Entry) => boolean): void {
  const names = entries.filter(isListed).map(({ file }) => file.replace(".long.test.ts", ""));
  if (names.length > 0) reportLeftOut(`${title} (${names.length}): ${names.join(", ")}`);
}

function sizeOf(entries: readonly Entry[]): string {
  return `${entries.length} files with ${Math.round(secondsOf(entries))} recorded seconds`;
}
