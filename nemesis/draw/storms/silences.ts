/** Draws the storms in which hosts do not crash, but messages between them are lost or late. */
import type { Random } from "../../../sim/random.ts";
import { BUSIEST } from "../../execute/busiest.ts";
import { CHANCES } from "../fitted/chances.ts";
import { OUTAGE_US_MAX } from "../fitted/conditions.ts";
import { canAffect, offline, profileOf } from "../fitted/hosts.ts";
import { CLIENTS } from "../fitted/profile.ts";
import type { Fault } from "../../plan.ts";
import { minorityOf, pairsBetween } from "../../execute/targets.ts";
import {
  drawScaledUs,
  HALF,
  hostsFor,
  type Layer,
  partOf,
  pickPoint,
  pointsOf,
  rounds,
  type Span,
  type StormStage,
  THIRD,
  throughout,
  triggerIn,
} from "./rounds.ts";

type DrawRound = (random: Random, stage: StormStage, time: Span) => Fault[];

/** Maximum delay of a late message, so that the delay does not use up the time that the system has to recover. */
const LATE_US_MAX = 5_000_000;
/**
 * Maximum number of copies that one `duplicate` fault creates. Under load, a protocol that responds to every reply
 * would otherwise multiply copies until the run hits its event limit.
 */
export const COPIES_MAX = 3_000;
/** The number of partitions with a reader. It is small, because each must outlast a failover and the retries after it. */
const READER_ROUNDS = { min: 2, max: 4 };

function between(left: readonly string[], right: readonly string[]): string[] {
  return pairsBetween(left, right).flatMap(([x, y]) => [`${x}>${y}`, `${y}>${x}`]);
}

function cut(links: readonly string[], time: Span): Fault[] {
  return links.length === 0 ? [] : [{ kind: "partition", shape: "link", links, ...time }];
}

/**
 * Draws a storm that repeatedly cuts the current leader (or the holder of another role) off from the nodes and from
 * some clients. Clients then see both the old leader and its successor.
 */
export const chase: Layer = (random, stage) => {
  const { nodes, clients, clientTargets = [] } = stage;
  const isOpen = (hosts: readonly string[]): boolean =>
    hosts.length > 1 && hosts.every((host) => canAffect(stage, "partition", host));
  if (stage.storm?.hasCutOffReader && isOpen(nodes)) return cutsWithReader(random, stage);
  const roles = [BUSIEST, ...stage.targets].filter((role) => isOpen(clientTargets.includes(role) ? clients : nodes));
  if (roles.length === 0) return [];
  const role = random.pick(roles);
  const mayHold = hostsFor(stage, "partition").every((host) => canAffect(stage, "hold", host));
  // Some runs trigger the partition at a disk operation, which shows that a client operation is in progress. At a
  // random time, usually none is.
  const work = random.chance(250_000)
    ? pointsOf(stage, nodes).filter(({ on, isRare }) => on === "disk" && !isRare)
    : [];
  // Some runs hold the messages instead of dropping them, so that they arrive after their sender has been replaced.
  const isHeld = mayHold && random.chance(THIRD);
  return rounds(
    stage,
    () => drawScaledUs(random, stage, 2, 7),
    (round) => {
      const others = clientTargets.includes(role) ? [] : clients.filter(() => random.chance(HALF));
      const { atUs, forUs } = partOf(random, round, 55, 100);
      const point = pickPoint(random, work);
      const start = point === null ? { atUs } : { when: triggerIn(random, point, round) };
      const scope = { links: between([role], ["all", ...others]), ...start, forUs };
      return [isHeld ? { kind: "hold", ...scope } : { kind: "partition", shape: "link", ...scope }];
    },
  );
};

/**
 * Draws partitions that each leave the last client, which only reads, alone with one node. That node is the busiest, or
 * one that has just replied to a client. The other clients cannot reach it, so they write elsewhere, and no failed
 * write shows that node that it was replaced. Without servers, the reader is itself a node, and is cut off.
 */
function cutsWithReader(random: Random, stage: StormStage): Fault[] {
  const { nodes, clients } = stage;
  const replies = pointsOf(stage, clients).filter(({ on, isRare }) => on === "message" && !isRare);
  const spanUs = throughout(stage).forUs;
  const count = random.between(READER_ROUNDS.min, READER_ROUNDS.max);
  return rounds(
    stage,
    () => Math.ceil(spanUs / count),
    (round) => {
      const { atUs } = round;
      const forUs = Math.min(OUTAGE_US_MAX, partOf(random, round, 75, 90).forUs);
      const reply = replies.length > 0 && random.chance(800_000) ? random.pick(replies) : null;
      const host = reply ? "sender" : clients.length > 0 || random.chance(HALF) ? BUSIEST : nodes.at(-1)!;
      const links = between([host], ["all", ...clients.slice(0, -1)]);
      // The reader may never get this type of reply, so most rounds wait for any client.
      const target = random.chance(THIRD) ? clients.at(-1)! : CLIENTS;
      const wait = { target, count: 1, afterUs: atUs, beforeUs: atUs + forUs, delayUs: 0 };
      const start = reply ? { when: { on: reply.on, name: reply.name, ...wait } } : { atUs };
      return [{ kind: "partition", shape: "link", links, ...start, forUs }];
    },
  );
}

/** Draws a partition that separates a minority of the nodes and some clients from all other hosts. */
const split: DrawRound = (random, stage, time) => {
  const { nodes, clients } = stage;
  const few = random.shuffle(hostsFor(stage, "partition", nodes)).slice(0, random.between(1, minorityOf(nodes.length)));
  const side = [...few, ...hostsFor(stage, "partition", clients).filter(() => random.chance(400_000))];
  const others = [...nodes, ...clients].filter((host) => !side.includes(host));
  return cut(between(side, others), time);
};

/**
 * Holds messages on a random subset of the directed links. Hosts then disagree on which hosts are alive, and old
 * messages arrive after new ones.
 */
const holdLinks: DrawRound = (random, stage, { atUs, forUs }) => {
  const all = [...new Set(between(hostsFor(stage, "hold"), [...stage.nodes, ...stage.clients]))];
  return [forUs, random.between(1, 2 * forUs)].flatMap((forUs) => {
    const links = all.filter(() => random.chance(150_000));
    return links.length === 0 ? [] : { kind: "hold", links, atUs, forUs };
  });
};

/**
 * Takes one host offline and resets its connections. TCP hides a brief partition, so only a reset makes the host
 * reconnect and resume its session.
 */
const disconnect: DrawRound = (random, stage, time) =>
  random
    .shuffle(hostsFor(stage, "reset"))
    .slice(0, 1)
    .flatMap((host) => offline(host, partOf(random, time, 1, 100)).filter(({ kind }) => canAffect(stage, kind, host)));

/**
 * Draws a storm in which connectivity changes continuously. Each run uses one or two of these changes: partitions,
 * holds and disconnections.
 */
export const churn: Layer = (random, stage) => {
  const possible = (
    [
      ["partition", split],
      ["hold", holdLinks],
      ["reset", disconnect],
    ] as const
  ).filter(([kind]) => hostsFor(stage, kind).length > 0);
  const changes = random.shuffle(possible).slice(0, random.between(1, 2));
  if (changes.length === 0) return [];
  return rounds(
    stage,
    () => drawScaledUs(random, stage, 1, 4),
    (round) => random.pick(changes)[1](random, stage, partOf(random, round, 70, 140)),
  );
};

/**
 * Draws a storm that pauses hosts as they handle a message or a disk operation, so that they act on stale information
 * when they resume.
 */
const freezes: Layer = (random, stage) =>
  hostsFor(stage, "pause").flatMap((target, _, all) => {
    const points = pointsOf(stage, [target]).filter(({ on }) => on === "message" || on === "disk");
    // Each host has its own rounds, with lengths chosen so that one or two hosts are paused at a time.
    return rounds(
      stage,
      () => drawScaledUs(random, stage, 1 + all.length / 2, 2 + 2 * all.length),
      (round) => {
        const point = pickPoint(random, points);
        const start = point === null ? { atUs: round.atUs } : { when: { ...triggerIn(random, point, round), target } };
        const forUs = Math.min(drawScaledUs(random, stage, 1, 3.5), (round.forUs >> 1) + 1);
        return [{ kind: "pause", hosts: [target], ...start, forUs }];
      },
    );
  });

/**
 * Pauses several hosts at once. When they resume, all their timers have expired, so they compete however well their
 * timeouts are randomized.
 */
const together: DrawRound = (random, stage, time) => {
  const sides = [stage.nodes, stage.nodes, stage.clients].map((side) => hostsFor(stage, "pause", side));
  const hosts = random.shuffle(sides).find(({ length }) => length > 1) ?? hostsFor(stage, "pause");
  const count = random.between(Math.min(2, hosts.length), hosts.length);
  return [{ kind: "pause", hosts: random.shuffle(hosts).slice(0, count), ...partOf(random, time, 40, 80) }];
};

export const jointPauses: Layer = (random, stage) =>
  hostsFor(stage, "pause").length === 0
    ? []
    : rounds(
        stage,
        () => drawScaledUs(random, stage, 2, 7),
        (round) => together(random, stage, round),
      );

export const pauses: Layer = (random, stage) => random.pick([freezes, freezes, jointPauses])(random, stage);

/** Draws a long partition between two nodes only, so that they compete for the support of the other nodes. */
export const separateTwoNodes: Layer = (random, stage) => {
  const [x, y] = random.shuffle(hostsFor(stage, "partition", stage.nodes));
  const time = { atUs: stage.startUs, forUs: Math.min(throughout(stage).forUs, OUTAGE_US_MAX) };
  return y === undefined || stage.nodes.length < 3 ? [] : cut(between([x!], [y]), time);
};

/**
 * Draws background faults on all links: messages are lost, duplicated, and sometimes delivered several timeouts late.
 */
export const noise: Layer = (random, stage) => {
  // Use lower rates for TCP, which backs off after each lost or late packet and would stall at the rates used for
  // datagrams.
  const divisor = stage.nodes.some((node) => profileOf(stage, node).hasDatagrams) ? 1 : 5;
  const on = <Kind extends Fault["kind"]>(kind: Kind, min: number, max: number) => ({
    kind,
    hosts: hostsFor(stage, kind),
    perMillion: Math.ceil(random.logarithmic(min, max) / divisor),
    ...throughout(stage),
  });
  const all = [
    on("loss", 30_000, 300_000),
    { ...on("reorder", 50_000, 400_000), delayUsMax: Math.min(drawScaledUs(random, stage, 0.1, 8), LATE_US_MAX) },
    {
      ...on("delay", 100_000, 600_000),
      shape: "exponential" as const,
      meanUs: Math.min(drawScaledUs(random, stage, 0.01, 0.3), LATE_US_MAX / 10),
    },
  ];
  const copies = { ...on("duplicate", 100_000, 500_000), copiesMax: COPIES_MAX };
  // Delayed duplicates alone give the system many stale messages without slowing it down.
  const isLate = copies.hosts.length > 0 && random.chance(2 * THIRD);
  const late = {
    ...copies,
    perMillion: 1_000_000,
    delayUsMax: Math.min(drawScaledUs(random, stage, 0.25, 7), LATE_US_MAX),
  };
  const others = all.filter(() => random.chance(isLate ? 200_000 : 2 * THIRD));
  return [isLate ? late : copies, ...others].filter(({ hosts }) => hosts.length > 0);
};

/**
 * Draws faults that delay or drop the replies to one client at a time. That client retries a request that has already
 * taken effect, while the other clients continue.
 */
export const lostReplies: Layer = (random, stage) => {
  const { clients } = stage;
  if (clients.length === 0) return [];
  return rounds(
    stage,
    () => drawScaledUs(random, stage, 2, 8),
    (round) => {
      const client = random.pick(clients);
      const linksFor = (kind: Fault["kind"]): string[] =>
        peersFor(stage, kind, client).map((node) => `${node}>${client}`);
      const time = clients.length === 1 ? partOf(random, round, 10, 50) : round;
      const choices = [
        { kind: "reset", loses: "reply", links: linksFor("reset"), ...time },
        { kind: "hold", links: linksFor("hold"), ...time },
        { kind: "loss", perMillion: 1_000_000, links: linksFor("loss"), ...time },
      ] as const;
      return random.shuffle(choices.filter(({ links }) => links.length > 0)).slice(0, 1);
    },
  );
};

/**
 * Draws faults that delay the messages which a host sends in a window of one timeout, by up to four timeouts. The
 * host's retry is sent after that window, so it overtakes the original request if it is a datagram or uses another
 * connection.
 */
export const lateRequests: Layer = (random, stage) => {
  const { nodes, clients, startUs, endUs } = stage;
  const senders = clients.length > 0 && (nodes.length < 2 || random.chance(2 * THIRD)) ? clients : nodes;
  return (random.chance(CHANCES.lateRequests) ? senders : []).flatMap((sender) => {
    const fitting = profileOf(stage, sender).timeoutsUs.filter((us) => 3 * us <= endUs - startUs);
    const links = peersFor(stage, "delay", sender).map((node) => `${sender}>${node}`);
    const forUs = random.pick([stage.timeScaleUs, ...fitting, ...fitting]);
    const lengthUs = (): number => Math.max(2 * stage.timeScaleUs, random.between(2 * forUs, 6 * forUs));
    return rounds(stage, lengthUs, (round) => {
      const atUs = round.atUs + random.below(1 + (round.forUs >> 1));
      const meanUs = Math.min(random.between(forUs + (forUs >> 2), 4 * forUs), endUs - atUs - forUs, OUTAGE_US_MAX);
      if (links.length === 0 || meanUs <= forUs) return [];
      return [{ kind: "delay", shape: "constant", meanUs, links, atUs, forUs }];
    });
  });
};

/** Returns the other nodes whose link to `host` may get a fault of this kind. */
function peersFor(stage: StormStage, kind: Fault["kind"], host: string): string[] {
  return stage.nodes.filter((node) => node !== host && hostsFor(stage, kind, [host, node]).length > 0);
}
