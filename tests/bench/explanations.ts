/**
 * `npm run bench -- explanations [id … --seed TEXT --count N --again]`: draws catalogued bugs by a hash of their ids,
 * finds and shrinks a failure of each, and prints its explanation next to the bug's mechanism, for a reader to compare.
 * A shrunk failure of an earlier call is reused while it still fails, unless `--again` is given. It needs
 * Linux, for the processor time of worker processes.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { hunt } from "../../campaign/bugs/hunt.ts";
import { keepRepros, REPROS_FOLDER } from "../../campaign/bugs/keep.ts";
import { buildMutant } from "../../campaign/bugs/mutant.ts";
import { explainRepro } from "../../cli/library/explain.ts";
import { shrinkRepro } from "../../cli/library/shrink.ts";
import { shrunkLines } from "../../cli/report/shrunk.ts";
import type { Bug } from "../../scenarios/bug.ts";
import { BUGS } from "../../scenarios/bugs.ts";
import { scoreExplanations } from "./explanations/score.ts";

/** The explanation was developed on these, so they are never drawn. */
const DEVELOPED_ON: readonly string[] =
  "ETCD-5 ETCD-14 ETCD-21 DUR-2 HPV-2 L4LB-4 LASHUP-2 PUB-03 PUB-09 PUB-24 PUB-25 RAFT-2 RAFT-6 RAFT-11 RCRDT-3 SWIM-1".split(
    " ",
  );

const SEARCH = { seedsMax: 2000, starts: 1, clientSeedsMax: 0, workers: 1, cpuMsMax: 30_000 };
const SHRINK_ATTEMPTS_MAX = 200;

export async function benchExplanations(args: string[]): Promise<void> {
  if (args[0] === "score") return scoreExplanations(args.slice(1));
  const { values, positionals: named } = parseArgs({
    args,
    options: {
      seed: { type: "string", default: "explanations" },
      count: { type: "string", default: "10" },
      again: { type: "boolean", default: false },
    },
    allowPositionals: true,
  });
  let left = named.length > 0 ? named.length : Number(values.count);
  for (const bug of named.length > 0 ? BUGS.filter(({ id }) => named.includes(id)) : drawn(values.seed)) {
    if (left === 0) break;
    print("", `## ${bug.id}: ${bug.title}`, "", bug.mechanism, "");
    const file = path.join(REPROS_FOLDER, `${bug.id}-explained.json`);
    const isReused = !values.again && fs.existsSync(file) && (await printExplanation(file));
    if (isReused || ((await findAndShrink(bug, file)) && (await printExplanation(file)))) left--;
    else print(`No failure within ${SEARCH.cpuMsMax / 1000} processor seconds; the next bug takes its place.`);
  }
}

const print = (...lines: readonly string[]): void => void process.stdout.write(`${lines.join("\n")}\n`);

function drawn(seed: string): readonly Bug[] {
  const rank = ({ id }: Bug): string => createHash("sha256").update(`${seed}/${id}`).digest("hex");
  return BUGS.filter(({ id }) => !DEVELOPED_ON.includes(id)).sort((x, y) => (rank(x) < rank(y) ? -1 : 1));
}

/** False if the search found no failure within its budget. */
async function findAndShrink(bug: Bug, out: string): Promise<boolean> {
  const mutant = buildMutant(bug);
  const [found] = keepRepros(mutant, await hunt(bug, mutant, SEARCH)).repros;
  if (typeof found !== "string") return false;
  const result = await shrinkRepro(found, { out, workers: 1, attemptsMax: SHRINK_ATTEMPTS_MAX });
  if (result.kind === "shrunk") print(...shrunkLines(result.repro.shrunk));
  return result.kind === "shrunk";
}

/** Of this process and of its workers that have ended. Linux counts in hundredths of a second. */
async function processorMs(): Promise<number> {
  while (fs.readFileSync(`/proc/self/task/${process.pid}/children`, "utf8").split(" ").some(isWorker)) await sleep(50);
  const fields = fs.readFileSync("/proc/self/stat", "utf8").split(") ")[1]!.split(" ");
  return fields.slice(11, 15).reduce((sum, ticks) => sum + Number(ticks) * 10, 0);
}

/** The loader's compiler is a child too, and never ends. */
function isWorker(pid: string): boolean {
  try {
    return pid !== "" && !fs.readFileSync(`/proc/${pid}/comm`, "utf8").includes("esbuild");
  } catch {
    return false;
  }
}

/** False if the run does not fail. */
async function printExplanation(file: string): Promise<boolean> {
  const beforeMs = await processorMs();
  const result = await explainRepro(file, { workers: 1 });
  if (result.kind !== "explained") return false;
  const seconds = (((await processorMs()) - beforeMs) / 1000).toFixed(1);
  const { reruns, events } = result.explanation.effort!; // explainRepro always measures it
  print("```text", ...result.lines, "```", `${seconds} processor seconds, ${reruns} reruns, ${events} events`);
  return true;
}
