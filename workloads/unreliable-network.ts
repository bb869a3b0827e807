/**
 * Draws a very unreliable network: each message is late or lost independently, at the scale of the program's own
 * timeouts. A recovery is then disturbed in each of its steps, and a competing recovery begins while it is under way.
 */
import type { Random } from "../sim/random.ts";
import type { Fault } from "../nemesis/plan.ts";
import { profileOf } from "../nemesis/draw/fitted/hosts.ts";
import { HALF, hostsFor, type StormStage, THIRD, throughout } from "../nemesis/draw/storms/rounds.ts";
import { drawLayer } from "../nemesis/draw/storms/storm.ts";
import type { ScenarioExtension } from "../run/scenario-extension.ts";

/**
 * The percentages of late and of lost messages from which a run draws. TCP backs off after each lost or late packet,
 * and would stall at the rates for datagrams.
 */
const PERCENTS = {
  datagrams: { delay: [15, 35, 60, 60], loss: [0, 10, 25, 40] },
  tcp: { delay: [3, 7, 12], loss: [0] },
} as const;
/** The mean delay of a late message, in percent of a timeout. */
const DELAY_PERCENTS = [30, 100, 250];
/** The limit of the mean delay, so that a late message does not use up the time that the system has to recover. */
const MEAN_DELAY_US_MAX = 700_000;
/** The shortest timer of the program that counts as a timeout. A shorter timer is assumed to batch work or to poll. */
const TIMEOUT_US_MIN = 10_000;

/** Its setting belongs to a class of runs, so classes.ts declares it. */
export const unreliableNetwork: ScenarioExtension = {
  isOn: (settings) => settings["hasUnreliableNetwork"] === true,
  patterns: [
    {
      name: "unreliable-network",
      after: "extended",
      needs: (it) => it.isLearned,
      draw: drawLayer("unreliable-network", drawDelaysAndLoss),
      displaces: () => true,
      excludes: ["quiet-period", "missed-bulk"],
    },
  ],
};

function drawDelaysAndLoss(random: Random, stage: StormStage): Fault[] {
  const { nodes, clients } = stage;
  const havePeers = nodes.some((node) => profileOf(stage, node).peers.some((peer) => nodes.includes(peer)));
  // If the servers exchange no messages with each other, the clients run the protocol.
  const others = [...(havePeers ? nodes : []), ...(!havePeers || random.chance(THIRD) ? clients : [])];
  const percents = nodes.some((node) => profileOf(stage, node).hasDatagrams) ? PERCENTS.datagrams : PERCENTS.tcp;
  const on = <Kind extends "delay" | "loss">(kind: Kind) => ({
    kind,
    links: linksBetween(stage, kind, others),
    perMillion: random.pick<number>(percents[kind]) * 10_000,
    ...throughout(stage),
  });
  const timeoutUs = drawTimeoutUs(random, stage, havePeers ? nodes : clients);
  const meanUs = Math.min(MEAN_DELAY_US_MAX, Math.ceil((timeoutUs * random.pick(DELAY_PERCENTS)) / 100));
  return [{ ...on("delay"), shape: "exponential" as const, meanUs, endsWithFault: true }, on("loss")].filter(
    ({ links, perMillion }) => links.length > 0 && perMillion > 0,
  );
}

/** Returns the links between a node and one of `others`, in both directions, on which the test allows this kind. */
function linksBetween(stage: StormStage, kind: Fault["kind"], others: readonly string[]): string[] {
  const links = stage.nodes.flatMap((node) =>
    others.flatMap((other) => {
      const isAllowed = other !== node && hostsFor(stage, kind, [node, other]).length > 0;
      return isAllowed ? [`${node}>${other}`, `${other}>${node}`] : [];
    }),
  );
  return [...new Set(links)];
}

/**
 * Picks the timeout on which message delays are based. Half of the runs use a timeout that was observed on these hosts.
 * The others use the scenario's general time scale, because a relevant timeout may not have been observed.
 */
function drawTimeoutUs(random: Random, stage: StormStage, hosts: readonly string[]): number {
  const timeoutsUs = [...new Set(hosts.flatMap((host) => profileOf(stage, host).timeoutsUs))].filter(
    (us) => us >= TIMEOUT_US_MIN && 4 * us <= throughout(stage).forUs,
  );
  return timeoutsUs.length > 0 && random.chance(HALF) ? random.pick(timeoutsUs) : stage.timeScaleUs;
}
