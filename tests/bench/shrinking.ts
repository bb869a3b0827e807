/**
 * `npm run bench -- shrinking [id … --attempts N --workers N]`: shrinks the first failure of each catalogued bug, and
 * prints a row for each. `seedbed bugs run --starts 1` saves those failures, and each shrunk repro is written next to
 * its own. A second table says whether shrinking keeps the bug.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseArgs } from "node:util";
import type { Bug } from "../../scenarios/bug.ts";
import { BUGS } from "../../scenarios/bugs.ts";
import { REPROS_FOLDER } from "../../campaign/bugs/keep.ts";
import { buildMutant } from "../../campaign/bugs/mutant.ts";
import { loadScenario } from "../../campaign/catalog.ts";
import { type InputSize, makeRepro, Provenance, readRepro } from "../../campaign/failures/repro.ts";
import type { BatchRunner } from "../../campaign/shrink/batch-runner.ts";
import { everyPass } from "../../campaign/shrink/passes.ts";
import { reproduce } from "../../campaign/shrink/recorded.ts";
import { shrink } from "../../campaign/shrink/shrink.ts";
import { describeSignature } from "../../campaign/failures/signature.ts";
import { writeWhole } from "../../campaign/store/store.ts";
import { execute } from "../../run/execute.ts";
import { integerOf } from "../../runtime/command/values.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { printSlippage } from "./shrinking-slippage.ts";
import { Executor } from "../../campaign/workers/executor.ts";

/** Beyond its attempts or this time, what is left of a row is marked as cut. */
const MS_MAX = 59_000;

const HEADS = ["bug", "failure", "before", "after", "attempts", "seconds", "run, ms", "without the bug"];

export async function benchShrinking(args: string[]): Promise<void> {
  const { values, positionals: wanted } = parseArgs({
    args,
    options: { attempts: { type: "string", default: "1000" }, workers: { type: "string", default: "1" } },
    allowPositionals: true,
  });
  const attemptsMax = integerOf("--attempts", values.attempts, 1);
  const workers = integerOf("--workers", values.workers, 1);
  const unknown = wanted.find((name) => !BUGS.some(({ id }) => id === name));
  if (unknown !== undefined) throw new UsageError(`no bug ${quoted(unknown)} (seedbed bugs lists them)`);
  const bugs = BUGS.filter(({ id }) => wanted.length === 0 || wanted.includes(id));
  process.stdout.write(`| ${HEADS.join(" | ")} |\n|${"---|".repeat(HEADS.length)}\n`);
  for (const bug of bugs) {
    const { runnerEntry, patchHash } = buildMutant(bug);
    const runner = new Executor({ entry: runnerEntry }).batchRunner({ workers });
    const cells = await cellsOf(bug, runner, patchHash, attemptsMax).finally(() => runner.close());
    process.stdout.write(`| ${bug.id} | ${cells.join(" | ")} |\n`);
  }
  await printSlippage(bugs);
}

const sizeText = ({ faults, messages, operations, clients, nodes }: InputSize): string =>
  `${faults}${messages === undefined ? "" : `+${messages}`} / ${operations} / ${clients} / ${nodes}`;

async function cellsOf(
  bug: Bug,
  runner: BatchRunner,
  patch: string,
  attemptsMax: number,
): Promise<readonly (string | number)[]> {
  const file = path.join(REPROS_FOLDER, `${bug.id}-0.json`);
  if (!fs.existsSync(file)) return ["no failure was kept", "", "", "", "", "", ""];
  const as = { scenario: { name: bug.scenario, file: null } };
  const found = await reproduce(runner, as, readRepro(file), false, false);
  if (found.kind !== "failing") return ["the kept failure is gone", "", "", "", "", "", ""];
  const { failing, signatures } = found;
  const scenario = await loadScenario(as.scenario);
  const startMs = performance.now();
  const limits = { pass: everyPass(scenario), attemptsMax, untilMs: startMs + MS_MAX };
  const { smallest, record } = await shrink(runner, as, failing, signatures, limits);
  const seconds = (performance.now() - startMs) / 1000;
  const [again] = await runner.run(as, [smallest.input]);
  if (again?.type !== "done" || again.summary.digest !== smallest.details.result.digest)
    throw new Error(`${bug.id}: its shrunk run runs differently`);
  const soleProperty = signatures[0]!.property; // it failed
  const { result } = await execute(scenario, smallest.input, { soleProperty });
  const repro = makeRepro(as.scenario, smallest.details.result, new Provenance(), { id: bug.id, patch });
  writeWhole(path.join(REPROS_FOLDER, `${bug.id}-shrunk.json`), `${JSON.stringify({ ...repro, shrunk: record })}\n`);
  return [
    describeSignature(signatures[0]!).replaceAll("|", "\\|"),
    sizeText(record.before),
    sizeText(record.after),
    `${record.attempts}${record.isComplete ? "" : ", cut"}`,
    seconds.toFixed(1),
    again.wallMs.toFixed(0),
    result.verdict,
  ];
}
