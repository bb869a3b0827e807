/** Three members of `seedbed serve etcd` on the production host, and clients with etcd3. */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { EVERY_KIND } from "../../nemesis/index.ts";
import { KV } from "../../checkers/linearizability/registers.ts";
import { linearizableAs } from "../../run/checks.ts";
import { type Eventually, type PlannedOperation, type Scenario, scenario } from "../../run/scenario.ts";
import { etcd, guestClient } from "../../servers/index.ts";
import type { Control } from "../../sim/control.ts";
import type { Program } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { floorsOf } from "../floors.ts";
import { listed } from "./index.ts";

const KEYS = ["a", "b", "c"];
const BACKOFF_US = { step: 200_000, max: 2_000_000 };
const READY_US_MAX = 15_000_000;

/**
 * Wraps a program to restart with exponential backoff after a failed exit. A damaged disk fails every boot, and boots
 * are costly.
 */
export function withBackoff(program: Program): Program {
  let delayUs = 0;
  return (host) => {
    const exit = (reason: string): void => {
      if (reason !== "process.exit(0)") delayUs = Math.min(BACKOFF_US.max, 2 * delayUs + BACKOFF_US.step);
      host.exit(reason);
    };
    host.timers.after(delayUs, () => program({ ...host, exit }));
  };
}

/**
 * Matches the log lines that a healthy etcd member may print at any time. That includes a full disk, as the member
 * waits for space.
 */
const WHILE_SERVING = /"(leader elected|disconnected a client|The disk of \S+ is full\.)"/;

/** Returns the last log line that shows whether an etcd member is serving, skipping routine messages. */
export function lastStatus(lines: readonly string[]): string {
  return lines.findLast((line) => !WHILE_SERVING.test(line)) ?? "nothing";
}

/**
 * Requires every member with an undamaged disk to become ready. Otherwise a working majority would hide one that cannot
 * start.
 */
function membersReady(control: Control, nodes: readonly string[]): Eventually {
  const whyNot = (name: string): string[] => {
    if (control.host(name).disk.hasLastingHarm || control.quarantined.has(name)) return [];
    const last = lastStatus(control.world.prints.filter(({ host }) => host === name).map(({ text }) => text));
    return last.includes("ready to serve client requests")
      ? []
      : [`${name} has a sound disk, but last printed ${last}`];
  };
  return { name: "members-ready", withinUs: READY_US_MAX, pending: () => nodes.flatMap(whyNot)[0] ?? null };
}

function drawOperations(random: Random, clients: number): PlannedOperation[] {
  const written = new Map<string, string>();
  return Array.from({ length: 150 }, (_, i) => {
    const key = random.pick(KEYS);
    const f = random.pick(["get", "get", "get", "put", "put", "cas", "cas", "delete"]);
    const value = f === "put" ? `v${i}` : f === "cas" ? [written.get(key) ?? "none", `v${i}`] : null;
    if (value !== null) written.set(key, `v${i}`);
    return { process: random.below(clients), afterUs: random.between(1_000, 120_000), f, key, value };
  });
}

export const guestEtcd: Scenario = scenario({
  ...listed("guest-etcd"),
  settings: {
    nodes: { kind: "choice", of: [3], about: "members" },
    clients: { kind: "integer", min: 2, max: 3, about: "client processes" },
    chaosUs: { kind: "integer", min: 2_000_000, max: 4_000_000, about: "length of the chaos phase" },
    healing: { kind: "choice", of: ["all"], about: "every host restarts at healing" },
    snapshotCount: { kind: "choice", of: [5, 20, 100_000], about: "log entries between snapshots" },
    resends: { kind: "boolean", truePerMillion: 0, about: "deliberate bug: clients keep etcd3's default retries" },
  },
  node: (_, { nodes, settings }) =>
    withBackoff(etcd({ members: nodes, argv: ["--snapshot-count", `${settings.snapshotCount}`] })),
  client: (host, { nodes, settings }) => {
    const env = { MEMBERS: nodes.join(), RESEND: settings.resends ? "yes" : "no" };
    return guestClient("./programs/etcd3-client.mjs", { env })(host);
  },
  operations: (random, { clients }) => drawOperations(random, clients.length),
  livenessOperations: (process) => [{ process, afterUs: 1_000, f: "put", key: "alive", value: "yes" }],
  finalOperations: () => KEYS.map((key) => ({ process: 0, afterUs: 1_000, f: "get", key, value: null })),
  faults: {
    kinds: [...EVERY_KIND.filter((kind) => kind !== "clock-offset"), ...CONNECTION_KINDS],
    lastingHarmMax: () => 1,
    killsClients: true,
    intensityPerMille: 1500,
    points: { disk: ["write", "sync", "sync-done", "rename"] },
  },
  watch: (control, { nodes }) => ({ silently: [membersReady(control, nodes)] }),
  checks: [linearizableAs(KV)],
  floors: floorsOf(10),
  limits: { livenessUsMax: 30_000_000 },
});
