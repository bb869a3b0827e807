/**
 * The KV stores on Raft as a load: five nodes, elections from 150 to 300 ms, about 100 operations a virtual second.
 *
 * What is timed is one run from its seed to its verdict, in the one runner of a campaign: that is what users pay, and
 * it can be asked of another checkout. Rates are by wall time, so run it on a quiet machine.
 */
import * as path from "node:path";
import { loadScenario } from "../../campaign/catalog.ts";
import { type RunLine, readLines } from "../../campaign/store/store.ts";
import { execute } from "../../run/execute.ts";
import { OWN_CHECKOUT, withCampaign } from "./campaign.ts";
import { median, row, secondsOf, short } from "./measure.ts";

const SETTINGS = { nodes: 5, clients: 8, electionTimeoutUsMin: 150_000, chaosUs: 4_000_000, transport: "datagrams" };
/** Under faults clients wait longer for their answers, and those of etcd also watch. */
const LOADS = {
  "kv-calm": { ...SETTINGS, thinkUsMax: 95_000 },
  kv: { ...SETTINGS, thinkUsMax: 50_000 },
  "kv-etcd": { ...SETTINGS, clients: 16, thinkUsMax: 50_000 },
};
const AIMS = { "kv-calm": "aim: twice 5c9f549", kv: "floor 100", "kv-etcd": "no aim" };
const WARM_UP_RUNS = 40;
const RUNS = 100;
const ROUNDS = 3;
const PAIRS = 20;

type Name = keyof typeof LOADS;

/** `against`: another checkout with its packages installed, whose kv-calm is measured in turns with ours. */
export async function benchKv(against?: string): Promise<void> {
  const names = Object.keys(LOADS) as Name[];
  const [before, ...ours] = fastestRuns([
    () => (against === undefined ? [] : warmRuns(against, "kv-calm")),
    ...names.map((name) => () => warmRuns(OWN_CHECKOUT, name)),
  ]);
  for (const [i, name] of names.entries()) {
    const runs = ours[i]!;
    const speed = speedOf(runs);
    const events = median(runs.map((run) => (1e6 * run.events) / run.virtualUs));
    const load = median(
      runs.map(({ operations: { ok, fail, info }, virtualUs }) => ((ok + fail + info) * 1e6) / virtualUs),
    );
    const note = `median run; ${load.toFixed(0)} operations and ${short(events)} events a virtual s; ${AIMS[name]}`;
    row(`${name}: virtual seconds a second, one core`, speed.toFixed(0), note);
    if (name === "kv-calm" && against !== undefined) {
      const theirs = speedOf(before!);
      row(`${name}: the same of ${against}`, theirs.toFixed(0), `ours is ${(speed / theirs).toFixed(2)} times that`);
    }
    row(`${name}: without checks and monitors`, `${(await gainWithoutChecks(name)).toFixed(2)} times`, "as fast");
    if (name === "kv-etcd") continue;
    const seedMs = median(warmRuns(OWN_CHECKOUT, name, {}).map(({ wallMs }) => wallMs));
    row(`${name}: one seed, all settings drawn`, `${seedMs.toFixed(0)} ms`, "median; at most 250 of one core");
  }
}

/**
 * Repeats the campaigns in turns, and keeps the fastest run of each seed. On a shared machine the same campaign takes a
 * third longer from one minute to the next, and whatever disturbs a run makes it slower.
 */
function fastestRuns(campaigns: readonly (() => readonly RunLine[])[]): readonly (readonly RunLine[])[] {
  const rounds = Array.from({ length: ROUNDS }, () => campaigns.map((campaign) => campaign()));
  const faster = (one: RunLine, other: RunLine): RunLine => (other.wallMs < one.wallMs ? other : one);
  return rounds.reduce((best, round) => best.map((runs, i) => runs.map((run, k) => faster(run, round[i]![k]!))));
}

/** The median leaves out the few runs that are validated or checked deeply. */
function speedOf(runs: readonly RunLine[]): number {
  return median(runs.map(({ virtualUs, wallMs }) => virtualUs / 1000 / wallMs));
}

function warmRuns(checkout: string, name: Name, settings: object = LOADS[name]): readonly RunLine[] {
  const held = Object.entries(settings).flatMap(([setting, value]) => ["--set", `${setting}=${value}`]);
  const words = [name, "--seeds", `1..${WARM_UP_RUNS + RUNS}`, "--workers", "1", ...held];
  return withCampaign(checkout, words, (store) => {
    const { lines } = readLines(path.join(store, "results.jsonl"), (message) => {
      throw new Error(message);
    });
    return lines.slice(-RUNS);
  });
}

/** In this process: no flag of a campaign leaves the checks out. */
async function gainWithoutChecks(name: Name): Promise<number> {
  const scenario = await loadScenario({ name, file: null });
  const bare = { ...scenario, checks: [] };
  const gains: number[] = [];
  for (let i = 0; i < 2 * PAIRS; i++) {
    const input = { seed: `bench/${i}`, settings: LOADS[name] };
    const checked = await secondsOf(async () => void (await execute(scenario, input)));
    gains.push(checked / (await secondsOf(async () => void (await execute(bare, input, { hasMonitors: false })))));
  }
  return median(gains.slice(PAIRS));
}
