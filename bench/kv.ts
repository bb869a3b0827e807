/**
 * The KV stores on Raft as a load: five nodes, elections from 150 to 300 ms, about 100 operations a virtual second.
 *
 * What is timed is one run from its seed to its verdict, in the one runner of a campaign: that is what users pay, and
 * it can be asked of another checkout. Rates are by wall time, so run it on a quiet machine.
 */
import * as path from "node:path";
import { loadScenario } from "../campaign/catalog.ts";
import { type RunLine, readLines } from "../campaign/store.ts";
import { execute } from "../run/execute.ts";
import { OWN_CHECKOUT, withCampaign } from "./campaign.ts";
import { median, row, secondsOf, short } from "./measure.ts";

const SETTINGS = { nodes: 5, clients: 8, electionTimeoutUsMin: 150_000, chaosUs: 4_000_000, transport: "datagrams" };
/** Under faults clients wait longer for their answers, and those of etcd also watch. */
const LOADS = {
  "kv-calm": { ...SETTINGS, thinkUsMax: 95_000 },
  kv: { ...SETTINGS, thinkUsMax: 50_000 },
  "kv-etcd": { ...SETTINGS, clients: 16, thinkUsMax: 50_000 },
};
const AIMS = { "kv-calm": "aim: twice 5c9f549", kv: "floor 100", "kv-etcd": "aim: half of kv-calm" };
const WARM_UP_RUNS = 40;
const RUNS = 100;
const PAIRS = 20;

type Name = keyof typeof LOADS;

/** `against`: another checkout with its packages installed, whose kv-calm is measured right after ours. */
export async function benchKv(against?: string): Promise<void> {
  for (const name of Object.keys(LOADS) as Name[]) {
    const runs = warmRuns(OWN_CHECKOUT, name);
    const speed = speedOf(runs);
    const events = median(runs.map((run) => (1000 * run.events) / run.wallMs));
    const load = median(
      runs.map(({ operations: { ok, fail, info }, virtualUs }) => ((ok + fail + info) * 1e6) / virtualUs),
    );
    const note = `median run; ${load.toFixed(0)} operations a virtual s, ${short(events)} events/s; ${AIMS[name]}`;
    row(`${name}: virtual seconds a second, one core`, speed.toFixed(0), note);
    if (against !== undefined && name === "kv-calm") {
      const theirs = speedOf(warmRuns(against, name));
      row(`${name}: the same of ${against}`, theirs.toFixed(0), `ours is ${(speed / theirs).toFixed(2)} times that`);
    }
    row(`${name}: without checks and monitors`, `${(await gainWithoutChecks(name)).toFixed(2)} times`, "as fast");
    if (name === "kv-etcd") continue;
    const seedMs = median(warmRuns(OWN_CHECKOUT, name, {}).map(({ wallMs }) => wallMs));
    row(`${name}: one seed, all settings drawn`, `${seedMs.toFixed(0)} ms`, "median; at most 250 of one core");
  }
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
