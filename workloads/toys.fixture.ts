/** The toys that `init --workload` writes, and faulty copies of them. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect } from "vitest";
import { loadUserFile } from "../campaign/load-file.ts";
import { starterOf } from "../cli/starter.ts";
import type { Scenario } from "../run/scenario.ts";

const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-toys-"));
afterAll(() => fs.rmSync(root, { recursive: true }));

type Edit = readonly [from: string, to: string];

export async function toy(workload: string, [from, to]: Edit = ["", ""]): Promise<Scenario> {
  const folder = fs.mkdtempSync(path.join(root, workload));
  const { files, scenario } = starterOf(workload);
  expect(Object.values(files).join()).toContain(from);
  // A faulty copy ends before its actions and further checks, because it is to fail one of the workload's own.
  const edited = (text: string): string => (from ? text.replace(from, to).split("\n// Seedbed calls these")[0]! : text);
  for (const [name, text] of Object.entries(files)) fs.writeFileSync(path.join(folder, name), edited(text));
  return (await loadUserFile(path.join(folder, scenario)))["toy"] as Scenario;
}

/** A bug that shows in a share p of the runs needs 5/p seeds, so this allows 1%. The search ends at the first failure. */
export const SEEDS_MAX = 500;

const REPEATS: Edit = ["if (!replies.has(id)) ", ""];
const FORGETS: Edit = ["durable: false", "durable: true"];

export const FAULTY: readonly (readonly [workload: string, bug: string, Edit, RegExp])[] = [
  ["key-value", "ignores the condition of cas", ["values.get(key) !== from", "false"], /invalid linearizable/],
  ["key-value", "loses its memory", FORGETS, /invalid linearizable/],
  ["model", "repeats requests", REPEATS, /invalid linearizable: .* returned .* the model/],
  ["model", "sells a seat twice", ["if (seats.has(seat)) return null;", ""], /but the model returns null/],
  ["set", "acknowledges early", ['=> call("n1", "add"', '=> void call("n1", "add"'], /invalid set-full: stale/],
  ["set", "loses its memory", FORGETS, /invalid set-full: lost/],
  ["counter", "repeats requests", REPEATS, /invalid counter-bounds/],
  ["counter", "loses its memory", FORGETS, /invalid counter-bounds/],
  ["unique-ids", "uses its own clock", ['call("n1", "next")', "Math.floor(Date.now() / 50)"], /invalid linearizable/],
  ["unique-ids", "loses its memory", FORGETS, /invalid linearizable/],
  [
    "transactions",
    "is not atomic",
    [
      'call("n1", "transact", steps)',
      'Promise.all(steps.map(async (step) => (await call("n1", "transact", [step]))[0]))',
    ],
    /invalid list-append/,
  ],
  ["transactions", "repeats requests", REPEATS, /invalid list-append/],
  [
    "replicas",
    "keeps removals to itself",
    ["[...added], [...removed])", "[...added], [])"],
    /replicas-converge: .* is still on c\d.*removal/,
  ],
  [
    "replicas",
    "is not durable",
    ['"convergent",', '"durable",'],
    /replicas-converge: .* (is on no replica, but|after a removal that) c\d acknowledged/,
  ],
  ["lock", "reports no loss", ["|| lost()", ""], /invalid one-holder: c\d/],
  ["lock", "repeats tokens", ["=> grant.token;", "=> grant.token >> 1;"], /invalid fencing-tokens/],
  ["lock", "has a short lease", ["LEASE_MS = 600", "LEASE_MS = 150"], /invalid lock-kept: c\d got the lock/],
  ["lock", "ignores a release", ["endMs = 0;", "endMs += 0;"], /invalid lock-granted: The lock was free/],
  ["election", "names itself", ["=> promise.to;", "=> me;"], /leader-elected: .*n\d takes "n\d" for the leader/],
  ["pub-sub", "subscribes once", ["await sleep(2000)", "return"], /subscribers-hear: .*c\d hears nothing/],
  [
    "pub-sub",
    "claims an order",
    ["isOrdered: false", "isOrdered: true"],
    /invalid best-effort: .*c\d heard "\S+" after/,
  ],
  ["rate-limit", "is off by one", ["<= 5", "<= 6"], /invalid within-limit: .*6 calls were admitted/],
  ["rate-limit", "never ends a window", ["WINDOW_MS = 1000", "WINDOW_MS = Infinity"], /admitted-again: .*c1 is not/],
  [
    "election",
    "leads beyond its lease",
    ["LEASE_MS * 0.9", "LEASE_MS * 3"],
    /one-leader: n\d and n\d held at the same time/,
  ],
  [
    "election",
    "never has a majority",
    ["(peers.length + 1) / 2", "peers.length + 1"],
    /leader-elected: .*no participant leads/,
  ],
  ["queue", "does not deliver again", ["performance.now() + 3000", "Infinity"], /jobs-finish: .* is stuck or lost/],
  ["queue", "claims exactly once", ['"at-least-once"', '"exactly-once"'], /invalid exactly-once: .* was handled twice/],
  ["membership", "never drops a member", ["< 2000", "< Infinity"], /dead-members-leave: .*still sees n\d/],
  [
    "membership",
    "gives up on a member",
    ['await call(peer, "ping");', 'if (!(await Promise.race([call(peer, "ping"), sleep(1000)]))) return;'],
    /live-members-seen: .*does not see/,
  ],
];
