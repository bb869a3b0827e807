/**
 * Draws the faults that end a run by crashing all hosts at the same instant, except those that must not crash. A host
 * that survives can answer from its memory, or send its data again, and so hide that the disks have lost it. After such
 * a cold start, only what is on a disk remains.
 */
import type { Random } from "../../sim/random.ts";
import type { Fault, When } from "../plan.ts";
import { isAllowed, isWrite, profileOf } from "./fitted/hosts.ts";
import type { Draw, Stage } from "./stage.ts";

/** Selects the crashes at the end of a run: a cold start after the final reads, or a sudden end (see `suddenEnd`). */
export type Endings = {
  readonly hasColdStart: boolean;
  readonly endsSuddenly: boolean;
  /** The nodes that replicate the data. Any minority of them may stay down after a cold start. Empty if none may. */
  readonly replicas: readonly string[];
};

/** How long the hosts stay down in a cold start. This is long enough for the messages in flight to be lost. */
export const COLD_US = 300_000;
/** The duration of the crash that keeps a minority down after a cold start. The next cold start ends it earlier. */
const MINORITY_US = 3_600_000_000;
/**
 * `suddenEnd` crashes the hosts shortly before the clients finish their work: within the last `share` of the clients'
 * working time, and at most `usMax` before its end.
 */
const SUDDEN = { share: 1 / 3, usMax: 3_000_000 };
/** `suddenEnd` draws no crash if the hosts would then be down for longer than this. */
const OUTAGE_US_MAX = 30_000_000;

/**
 * Draws the cold starts after the final reads. If a minority of the replicas may stay down, there is one cold start per
 * minority, so that each replica stays down at least once. Otherwise there is a single one.
 */
export const coldStarts: Draw = (random, stage) => {
  const hosts = crashingHosts(stage);
  return minoritiesOf(random, stage.endings?.replicas ?? [], hosts).flatMap((minority, i) => {
    const when: When = { on: "clients", name: "final-reads", count: i + 1 };
    const others = hosts.filter((host) => !minority.includes(host));
    return [...crashes(stage, others, when, COLD_US), ...crashes(stage, minority, when, MINORITY_US)];
  });
};

/**
 * Draws a crash of all hosts right after an acknowledged write. They stay down until healing, so that no retry can
 * repair that write if it was lost.
 */
export const suddenEnd: Draw = (random, stage) => {
  const { startUs, busyUntilUs, endUs, clients } = stage;
  const earliestUs = Math.min(SUDDEN.usMax, Math.ceil(SUDDEN.share * (busyUntilUs - startUs)));
  const afterUs = busyUntilUs - random.between(earliestUs >> 1, earliestUs);
  if (afterUs >= endUs || endUs - afterUs > OUTAGE_US_MAX) return [];
  const target = clients.length > 0 ? "clients" : "all";
  const when: When = { on: "clients", name: "write", target, count: 1, afterUs, delayUs: 0 };
  return crashes(stage, crashingHosts(stage), when, endUs - afterUs);
};

/**
 * Returns the hosts that may crash. Returns none if no node could keep data through a cold start, because there would
 * then be nothing to check.
 */
function crashingHosts(stage: Stage): string[] {
  const hosts = [...stage.nodes, ...stage.clients].filter((host) => crashOf(stage, host) !== undefined);
  const mayKeepData = (node: string): boolean => !hosts.includes(node) || profileOf(stage, node).points.some(isWrite);
  return !stage.isLearned || stage.nodes.some(mayKeepData) ? hosts : [];
}

/** Returns the most severe kind of crash that the scenario allows for a host. */
function crashOf(stage: Stage, host: string): "power-loss" | "kill" | undefined {
  return (["power-loss", "kill"] as const).find((kind) => isAllowed(stage, kind, host));
}

function crashes(stage: Stage, all: readonly string[], when: When, forUs: number): Fault[] {
  return (["power-loss", "kill"] as const).flatMap((kind) => {
    const hosts = all.filter((host) => crashOf(stage, host) === kind);
    return hosts.length === 0 ? [] : { kind, hosts, when, forUs };
  });
}

/** Returns minorities that cover the replicas that may crash. If none may stay down, the only minority is empty. */
function minoritiesOf(random: Random, replicas: readonly string[], crashing: readonly string[]): string[][] {
  const size = (replicas.length - 1) >> 1;
  const left = random.shuffle(replicas.filter((host) => crashing.includes(host)));
  if (size < 1 || left.length === 0) return [[]];
  const count = Math.ceil(left.length / size);
  // If the last minority is too small, it is filled up with replicas from the first.
  return Array.from({ length: count }, (_, i) => [...new Set([...left, ...left].slice(i * size, (i + 1) * size))]);
}
