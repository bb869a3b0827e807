/** Draws the storms in which hosts crash repeatedly, at trigger points from their profile or soon after them. */
import type { Random } from "../../../sim/random.ts";
import { interrupt } from "../chains.ts";
import { profileOf } from "../fitted/hosts.ts";
import { CLIENTS } from "../fitted/profile.ts";
import type { Fault, When } from "../../plan.ts";
import {
  drawScaledUs,
  HALF,
  hostsFor,
  type Layer,
  partOf,
  type Point,
  pickPoint,
  pointsOf,
  rounds,
  type Span,
  type StormStage,
  THIRD,
  throughout,
  triggerIn,
} from "./rounds.ts";

export const CRASHES = ["kill", "power-loss"] as const;
/**
 * Downtime of a brief crash. The host is back before its peers notice, so it receives messages that were meant for its
 * previous boot.
 */
const DOWN_US = { min: 200, max: 20_000 };
/** Delay between a trigger point and the crash: long enough for the host to store something and reply. */
const SOON_US = { min: 300, max: 20_000 };
/** Approximate limit on the number of reboots in a storm, because booting a real server takes much processor time. */
const BOOTS = 24;
/**
 * Half of a typical sync's duration. With a slowdown factor of `duration / HALF_SYNC_US`, a sync takes longer than
 * `duration`.
 */
const HALF_SYNC_US = 500;

/** The disk points at which a write is not yet durable, the most certain first. */
const UNSYNCED_POINTS = ["append-done", "sync", "write-done"];
/** The number of series of power losses that aim at unsynced writes, and the reboots that they may cause in all. */
const TEARS = { series: 2, boots: BOOTS };
const RECOVERY_POINTS_MAX = 12;

type Victims = { readonly hosts: readonly string[]; readonly kinds: readonly (typeof CRASHES)[number][] };

/**
 * Returns the hosts in `side` (the nodes or the clients) that may crash, with the kinds of crash that all of them
 * allow. The array has one element, or none if no host may crash.
 */
function victimsOf(stage: StormStage, side: readonly string[]): Victims[] {
  const [hosts = []] = CRASHES.map((kind) => hostsFor(stage, kind, side)).sort((x, y) => y.length - x.length);
  const kinds = CRASHES.filter((kind) => hostsFor(stage, kind, hosts).length === hosts.length);
  return hosts.length === 0 ? [] : [{ hosts, kinds }];
}

/** Returns the `target` of a trigger that waits for a point of these hosts. */
function targetOf(random: Random, stage: StormStage, hosts: readonly string[]): Pick<When, "target"> {
  const isOnNodes = stage.nodes.includes(hosts[0]!);
  const isWholeSide = hosts.length === (isOnNodes ? stage.nodes : stage.clients).length;
  return !isWholeSide ? { target: random.pick(hosts) } : isOnNodes ? {} : { target: CLIENTS };
}

/**
 * Draws the trigger of a crash. It fires at the given point, just after it, or later, when more work has been
 * acknowledged.
 */
function aim(random: Random, stage: StormStage, { hosts }: Victims, point: Point, round: Span): When {
  const target = targetOf(random, stage, hosts);
  const soon = { delayUs: random.logarithmic(SOON_US.min, SOON_US.max) };
  const later = { delayUs: drawScaledUs(random, stage, 0.05, 1) };
  // Only a disk point may trigger a crash without delay. A crash exactly at a message would merely lose that message.
  const delays = point.on !== "disk" ? [soon] : point.isRare ? [{}, soon, later] : [{}, {}, soon];
  return { ...triggerIn(random, point, round), ...target, ...random.pick(delays) };
}

/**
 * Draws a crash at `start`. Sometimes a second crash follows, while the host recovers or before it has synced the
 * recovered data.
 */
function crash(random: Random, { hosts, kinds }: Victims, start: When | number, downUs?: number): Fault[] {
  const after = (us: number) =>
    typeof start === "number"
      ? { atUs: start + us }
      : { when: us === 0 ? start : { ...start, delayUs: (start.delayUs ?? 0) + us } };
  const worst = kinds.at(-1)!;
  const forUs = downUs ?? random.logarithmic(DOWN_US.min, DOWN_US.max);
  if (!random.chance(150_000)) return [{ kind: random.pick([worst, worst, ...kinds]), hosts, ...after(0), forUs }];
  return [
    { kind: random.pick(kinds), hosts, ...after(0), forUs },
    { kind: worst, hosts, ...after(forUs + random.logarithmic(SOON_US.min, 16 * SOON_US.max)), forUs },
  ];
}

/**
 * In a third of the runs, slows the victims' disks for the whole storm. More work then arrives during each write and
 * compaction, and several hosts are writing at any time.
 */
function slowDisks(random: Random, stage: StormStage, victims: Victims): Fault[] {
  const hosts = hostsFor(stage, "disk-slow", victims.hosts);
  if (hosts.length === 0 || !random.chance(THIRD)) return [];
  return [{ kind: "disk-slow", hosts, factor: random.logarithmic(4, 40), ...throughout(stage) }];
}

/**
 * Draws a storm in which one host at a time crashes. In most runs the host restarts at once. In the other runs it stays
 * down long enough for its peers to continue without it.
 */
export const restarts: Layer = (random, stage) => {
  const sides = [stage.nodes, stage.nodes, stage.nodes, stage.clients].flatMap((side) => victimsOf(stage, side));
  if (sides.length === 0) return [];
  const victims = random.pick(sides);
  const points = pointsOf(stage, victims.hosts);
  // Most runs use one trigger point for all rounds, because a rare point would otherwise be missed.
  const focus = random.chance(2 * THIRD) ? pickPoint(random, points) : null;
  const staysDown = victims.hosts.length > 1 && random.chance(250_000);
  const gapUs = staysDown
    ? 4 * stage.timeScaleUs
    : Math.ceil(throughout(stage).forUs / (focus?.isRare ? BOOTS : random.between(BOOTS / 4, BOOTS)));
  const crashes = rounds(
    stage,
    () => random.between(1, 2 * gapUs),
    (round) => {
      const point = focus ?? pickPoint(random, points);
      const downUs = staysDown ? drawScaledUs(random, stage, 1, 3.5) : undefined;
      return point === null
        ? crash(random, { ...victims, hosts: [random.pick(victims.hosts)] }, round.atUs, downUs)
        : crash(random, { ...victims, hosts: ["trigger"] }, aim(random, stage, victims, point, round), downUs);
    },
  );
  return [...slowDisks(random, stage, victims), ...crashes];
};

/**
 * Draws a long outage of one node, and crashes at the points that only a recovery reaches, such as the messages of a
 * transfer. The rest of the run is calm, because a later failover would repair a recovery that is stuck.
 * Returns no faults if the profile has no such points.
 */
export const interruptedRecovery: Layer = (random, stage) => {
  const { nodes, usualPoints } = stage;
  const [victims] = victimsOf(stage, nodes);
  const isUsual = ({ on, name }: Point): boolean => usualPoints.some((it) => it.on === on && it.name === name);
  const all = pointsOf(stage, nodes).filter((point) => !isUsual(point));
  const messages = all.filter(({ on }) => on === "message");
  const points = random.shuffle(messages.length > 0 ? messages : all).slice(0, RECOVERY_POINTS_MAX);
  if (nodes.length < 2 || victims?.hosts.length !== nodes.length || points.length === 0) return [];
  const mayCut = hostsFor(stage, "partition", nodes).length === nodes.length;
  // Most outages end late, because further writes can start a transfer again, and so repair it.
  const away = partOf(random, throughout(stage), random.pick([40, 95, 95]), 100);
  const host = random.pick(nodes);
  // Without a target, the crashes also hit the peers that help the node to catch up.
  const after = { afterUs: away.atUs + away.forUs, ...(random.chance(2 * THIRD) && { target: host }) };
  const crashes = points.map(({ on, name }): Fault => {
    // Only disk and message triggers may interrupt an event.
    const when = {
      on,
      name,
      ...after,
      count: random.between(1, 3),
      ...(on !== "disk" && on !== "message" && { delayUs: 0 }),
    };
    const forUs = random.logarithmic(DOWN_US.min, DOWN_US.max);
    return { kind: random.pick(victims.kinds), hosts: ["trigger"], when, forUs };
  });
  return [
    interrupt(random.pick([...victims.kinds, ...(mayCut ? ["partition" as const] : [])]), host, away),
    ...crashes,
  ];
};

/**
 * Draws power losses of all victims, each while one of them has an unsynced write. Only about one in five leaves a part
 * of that write on the disk. The losses come in series, a few writes apart, so that the next loss shows whether the
 * recovery has kept what was written behind a torn record, before later writes replace or compact that.
 */
function tears(random: Random, stage: StormStage, victims: Victims): Fault[] {
  const { hosts, kinds } = victims;
  const points = pointsOf(stage, hosts).filter(({ on }) => on === "disk");
  const name = UNSYNCED_POINTS.find((each) => points.some((point) => point.name === each));
  if (name === undefined || !kinds.includes("power-loss")) return [];
  const length = Math.max(2, Math.ceil(TEARS.boots / TEARS.series / hosts.length));
  const target = targetOf(random, stage, hosts);
  const losses = rounds(
    stage,
    () => Math.ceil(throughout(stage).forUs / TEARS.series),
    ({ atUs }) => {
      let count = 0;
      return Array.from({ length }, () => {
        count += random.between(2, 1 + 2 * hosts.length);
        const when = { on: "disk", name, ...target, count, afterUs: atUs } as const;
        return { kind: "power-loss", hosts, when, forUs: random.logarithmic(DOWN_US.min, DOWN_US.max) };
      });
    },
  );
  return [...slowDisks(random, stage, victims), ...losses];
}

/**
 * Draws a storm in which all nodes crash together, so that no node can repair what another has lost. Some runs instead
 * crash all clients that have disks.
 */
export const blackouts: Layer = (random, stage) => {
  const storing = stage.clients.filter((client) => profileOf(stage, client).hasDisk);
  const sides = [stage.nodes, storing].flatMap((side) => victimsOf(stage, side));
  if (sides.length === 0) return [];
  const tearing = stage.storm?.hasTornWrites ? sides.map((side) => tears(random.fork("tears"), stage, side)) : [];
  const possible = tearing.filter((faults) => faults.length > 0);
  if (possible.length > 0) return random.pick(possible);
  const victims = random.pick(sides);
  const points = pointsOf(stage, victims.hosts).filter(({ on }) => on === "disk");
  // Some runs stall the disks before each crash, because only then do several hosts lose the same write.
  const stalled = random.chance(victims.hosts.length > 1 ? 450_000 : 150_000)
    ? hostsFor(stage, "disk-slow", victims.hosts)
    : [];
  const countMax = Math.max(4, Math.floor(BOOTS / Math.max(2, victims.hosts.length)));
  const gapUs = Math.ceil(throughout(stage).forUs / random.between(countMax >> 1, countMax));
  const crashes = rounds(
    stage,
    () => random.between(Math.ceil(gapUs / 2), Math.ceil(1.5 * gapUs)),
    (round) => {
      // Each round starts without faults, so that the system can recover and do new work.
      const calmUs = random.between(round.forUs >> 2, round.forUs >> 1);
      const rest = { atUs: round.atUs + calmUs, forUs: round.forUs - calmUs };
      if (stalled.length === 0) {
        const point = random.chance(800_000) ? pickPoint(random, points) : null;
        return crash(random, victims, point === null ? rest.atUs : aim(random, stage, victims, point, rest));
      }
      const stallUs = Math.min(drawScaledUs(random, stage, 0.3, 2), rest.forUs);
      const factor = Math.max(2, Math.ceil(stallUs / HALF_SYNC_US));
      const stall: Fault = { kind: "disk-slow", hosts: stalled, factor, atUs: rest.atUs, forUs: stallUs + 1 };
      return [stall, ...crash(random, { ...victims, kinds: victims.kinds.slice(-1) }, rest.atUs + stallUs)];
    },
  );
  // Sometimes kill the clients along with the nodes. A surviving client retries its requests and finishes its work,
  // which hides that the nodes lost those requests.
  const clients = hostsFor(stage, "kill", stage.clients).filter((client) => !victims.hosts.includes(client));
  const joined = (clients.length > 0 && random.chance(HALF) ? random.shuffle(crashes) : [])
    .flatMap((fault): Fault | [] =>
      fault.kind === "kill" || fault.kind === "power-loss" ? { ...fault, kind: "kill", hosts: clients } : [],
    )
    .slice(0, Math.ceil(BOOTS / 2 / clients.length));
  return [...(stalled.length > 0 ? [] : slowDisks(random, stage, victims)), ...crashes, ...joined];
};
