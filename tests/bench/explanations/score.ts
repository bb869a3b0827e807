/** `npm run bench -- explanations score`: how small failures get, and whether their steps show the bug. See ../README.md. */
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { parseArgs } from "node:util";
import { integerOf } from "../../../runtime/command/values.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { engineFlags } from "../../../runtime/processes/spawn.ts";
import { toolRoot } from "../../../runtime/sources/version.ts";
import { SYSTEMS, type System } from "./subjects.ts";
import type { Trial } from "./trial.ts";

const COLUMNS = "runs before operations faults shrinkSeconds explainSeconds steps event effects first any broken".split(
  " ",
);
const STEPS_MAX = 35;
const OPERATIONS_MAX = 10;

export async function scoreExplanations(args: string[]): Promise<void> {
  const { values, positionals: named } = parseArgs({
    args,
    options: {
      tree: { type: "string", default: toolRoot() },
      store: { type: "string", default: ".seedbed/explanations" },
      label: { type: "string", default: "now" },
      until: { type: "string", default: "explain" },
      seconds: { type: "string", default: "15" },
      "shrink-seconds": { type: "string", default: "30" },
      systems: { type: "string" },
    },
    allowPositionals: true,
  });
  const more: System[] = values.systems ? (await import(pathToFileURL(values.systems).href)).SYSTEMS : [];
  const all = [...SYSTEMS, ...more].flatMap(({ bugs, ...system }) =>
    Object.entries(bugs).map(([id, probes]) => ({ ...system, id, probes })),
  );
  if (named.length === 0 || named.some((name) => !all.some(({ id, half }) => name === id || name === half)))
    throw new UsageError(`expected tuning, other, applications, or some of ${all.map(({ id }) => id).join(", ")}`);
  if (!["find", "shrink", "explain"].includes(values.until))
    throw new UsageError("--until: expected find, shrink or explain");
  const places = { tree: path.resolve(values.tree), store: path.resolve(values.store) };
  const budgets = {
    findSeconds: integerOf("--seconds", values.seconds, 1),
    shrinkSeconds: integerOf("--shrink-seconds", values["shrink-seconds"], 1),
  };
  const loader = new URL("../../setup/strip-types.mjs", import.meta.url).href;
  const entry = fileURLToPath(new URL("trial.ts", import.meta.url));
  const counts = { explained: 0, shown: 0, small: 0, broken: 0 };
  console.log(`| bug | ${COLUMNS.join(" | ")} |`);
  for (const bug of all.filter(({ id, half }) => named.includes(id) || named.includes(half))) {
    const trial: Trial = { ...values, ...places, ...bug, ...budgets };
    const command = [...engineFlags({ heapMbMax: 2048 }), "--import", loader, entry, JSON.stringify(trial)];
    const row = JSON.parse(String(execFileSync(process.execPath, command, { env: { ...process.env, BUG: bug.id } })));
    const cells = COLUMNS.map((name) => (name.endsWith("Seconds") ? row[name]?.toFixed(1) : row[name]));
    console.log(`| ${bug.id} | ${row.before === undefined ? `not found in ${row.runs} runs` : cells.join(" | ")} |`);
    if (row.steps === undefined) continue;
    counts.explained++;
    counts.broken += Number(row.broken.length > 0);
    counts.shown += Number(row.first && row.steps <= STEPS_MAX);
    counts.small += Number(row.operations <= OPERATIONS_MAX);
  }
  console.log(`${counts.shown} of ${counts.explained} show the first effect among at most ${STEPS_MAX} steps.`);
  console.log(`${counts.small} of ${counts.explained} keep at most ${OPERATIONS_MAX} operations.`);
  if (counts.broken > 0) throw new Error(`${counts.broken} of ${counts.explained} lack a step that the rules require.`);
}
