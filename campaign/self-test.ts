/**
 * Checks that this machine can run Seedbed deterministically: the Node version, the arithmetic of the random streams, a
 * run's digest, starting a worker process, and loading users' files.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { execute, run } from "../run/execute.ts";
import { spawnRunner } from "../runtime/processes/spawn.ts";
import { hashText } from "../sim/hash.ts";
import { negativeLogQ16 } from "../sim/math.ts";
import { Random } from "../sim/random.ts";
import { loadScenario } from "./catalog.ts";

export type Finding = { readonly name: string; readonly isOk: boolean; readonly found: string };

/**
 * The minimum minor version of each supported Node major, as in `engines` of package.json. Later majors are all
 * accepted.
 */
const NODE_MINORS: ReadonlyMap<number, number> = new Map([
  [20, 19],
  [22, 12],
  [24, 0],
]);
const NODE_NEEDED = "20.19, 22.12, or 24 and later";
const SELF_TEST = { scenario: "lesson-stale-read", seed: "doctor" };

export async function selfTest(): Promise<Finding[]> {
  return [versionFinding(), arithmeticFinding(), await digestFinding(), await runnerFinding(), await guestFinding()];
}

function versionFinding(): Finding {
  const [major = 0, minor = 0] = process.versions.node.split(".").map(Number);
  const isOk = major > 24 || minor >= (NODE_MINORS.get(major) ?? Number.POSITIVE_INFINITY);
  return { name: "Node version", isOk, found: `${process.versions.node}, needed is ${NODE_NEEDED}` };
}

/** Compares the integer arithmetic behind every random draw with known values. */
function arithmeticFinding(): Finding {
  const found = [hashText("seedbed").lo, new Random("doctor", "x").uint32(), negativeLogQ16(123_456_789)];
  const isOk = JSON.stringify(found) === JSON.stringify(GOLDEN);
  return {
    name: "arithmetic of the streams",
    isOk,
    found: isOk ? "as on every other machine" : `${found.join(", ")}, expected ${GOLDEN.join(", ")}`,
  };
}

const GOLDEN = [1275101186, 447898448, 232608];

/** Checks that a run has the same digest with and without a turn of the event loop after every event. */
async function digestFinding(): Promise<Finding> {
  const scenario = await loadScenario({ name: SELF_TEST.scenario, file: null });
  const first = await run(scenario, { seed: SELF_TEST.seed });
  const second = await run(scenario, { seed: SELF_TEST.seed }, { yieldPolicy: { every: 1 } });
  const isOk = first.digest === second.digest;
  return {
    name: "a run executed twice",
    isOk,
    found: isOk ? `digest ${first.digest} both times` : `digests ${first.digest} and ${second.digest}`,
  };
}

async function runnerFinding(): Promise<Finding> {
  const entry = new URL(import.meta.url.endsWith(".ts") ? "./runner.ts" : "./runner.js", import.meta.url);
  const startMs = performance.now();
  const child = spawnRunner({ entry, heapMbMax: 256 });
  const isReady = await new Promise<boolean>((resolve) => {
    const timer = setTimeout(() => resolve(false), 20_000);
    const settle = (value: boolean): void => {
      clearTimeout(timer);
      resolve(value);
    };
    child.once("message", () => settle(true));
    child.once("exit", () => settle(false));
  });
  child.kill("SIGKILL");
  const found = isReady ? `ready after ${(performance.now() - startMs).toFixed(0)} ms` : "it did not start";
  return { name: "a runner process", isOk: isReady, found };
}

/**
 * The files of a sample project. It imports CommonJS, because that fails if the loader's hooks do not suit this Node
 * release.
 */
const USER_FILES = {
  "doctor.ts": `import { scenario } from "seedbed";
    import { guest } from "seedbed/guests";
    import name from "./name.cjs";
    const node = () => guest("./guest.ts");
    export default scenario({ name, title: name as string, node, faults: { kinds: [] }, watch: () => ({}) });`,
  "name.cjs": 'module.exports = "doctor";',
  "guest.ts": `import { createServer } from "node:http";
    createServer().listen(80, (): void => console.log("listening"));`,
};

async function guestFinding(): Promise<Finding> {
  const name = "a TypeScript scenario with a guest";
  let folder: string | undefined;
  try {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-doctor-"));
    for (const [file, text] of Object.entries(USER_FILES)) fs.writeFileSync(path.join(folder, file), text);
    const scenario = await loadScenario({ name: "doctor", file: path.join(folder, "doctor.ts") });
    const { prints, result } = await execute(scenario, { seed: SELF_TEST.seed });
    const isOk = prints.some(({ text }) => text === "listening");
    const reason = result.properties.find(({ verdict }) => verdict === "invalid")?.reason;
    return { name, isOk, found: isOk ? "loaded and started" : (reason ?? "the guest did not start") };
  } catch (error) {
    return { name, isOk: false, found: (error as Error).message };
  } finally {
    if (folder !== undefined) fs.rmSync(folder, { recursive: true, force: true });
  }
}
