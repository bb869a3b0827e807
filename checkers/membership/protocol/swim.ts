/**
 * SWIM's probes: pings are answered and relayed, and a node suspects a neighbour exactly when a direct ping and the
 * indirect ones have stayed unanswered while it was listening.
 */
import type { Numbers, SwimWire } from "./boundary.ts";
import type { Expected, NodeModel, Step } from "./node.ts";
import { type RoundLimits, Rounds } from "./rounds.ts";
import { type NewsLimits, swimNewsRules } from "./swim-news.ts";

export type SwimLimits = RoundLimits & NewsLimits & Numbers<"directUs" | "indirectUs" | "helpersMax" | "suspectUs">;

type Relay = { readonly asker: string; readonly sequence: number; readonly target: string; readonly untilUs: number };

export function swimRules(node: NodeModel, limits: SwimLimits): void {
  const rules = node.rules("membership-probes");
  const suspicions = node.rules("membership-suspicion");
  const help = rules.duties((peer) => `ask other neighbours to ping ${peer}`);
  const suspect = rules.duties((peer) => `suspect its silent neighbour ${peer}`);
  const verdicts = rules.duties((peer) => `drop its accused neighbour ${peer}`);
  const greet = rules.duties((peer) => `ping its accused new neighbour ${peer}`);
  const rounds = new Rounds(node, limits, "swim");
  const statusOf = swimNewsRules(node, limits);
  const isAccused = (peer: string): boolean => (statusOf(peer)?.condition ?? "alive") !== "alive";
  const waitUs = limits.directUs + limits.indirectUs;
  const relays = new Map<number, Relay>();
  const diedUs = new Map<string, number>();
  let helpers = { sequence: -1, asked: [] as string[] };
  let lastSequence = -1;
  let isAccepted = false;

  /** A wait that has run out ends without a message. */
  const expire = (peer: string): void => {
    const watched = rounds.watched.get(peer);
    if (watched?.wait == null || watched.wait === "unknown" || !node.mayHaveFired(watched.wait.atUs + waitUs)) return;
    watched.wait = node.hasFired(watched.wait.atUs + waitUs) ? null : "unknown";
  };

  const checkHelp = (target: string, sequence: number, helper: string): void => {
    const probe = rounds.watched.get(target)?.unanswered.find((sent) => sent.sequence === sequence);
    if (probe === undefined) suspicions.fail(`asked ${helper} to ping ${target} without an unanswered ping`);
    else suspicions.notBefore(probe.atUs, limits.directUs, `asked for help with ${target}`);
    if (helpers.sequence !== sequence) helpers = { sequence, asked: [] };
    const count = Math.min(limits.helpersMax, node.active.length - 1);
    if (
      helper === target ||
      !node.active.includes(helper) ||
      helpers.asked.includes(helper) ||
      helpers.asked.length >= count
    )
      rules.fail(`asked ${helper} to ping ${target}, which is one request too many`);
    helpers.asked.push(helper);
    if (helpers.asked.length < count) help.owe(0, target);
    else help.settle(target);
  };

  node.onSent("swim", (message, peer) => {
    const { sequence } = message;
    if (message.kind === "ping-request") checkHelp(message.target, sequence, peer);
    if (message.kind !== "ping") return;
    lastSequence = sequence;
    const request = node.handling("swim");
    rules.equal(message.isRelayed, request !== undefined, `marked its ping to ${peer} wrongly as relayed or direct`);
    if (request !== undefined) {
      const untilUs = node.nowUs + limits.indirectUs;
      relays.set(sequence, { asker: node.step!.peer, sequence: request.sequence, target: peer, untilUs }); // in a step
      return;
    }
    if (node.step?.layer === "overlay" && !greet.settle(peer))
      rules.fail(`probed ${peer} out of turn without a reason`);
    expire(peer);
    if (!rounds.probe(peer, sequence, waitUs)) return;
    if (node.active.length > 1) help.owe(limits.directUs, peer);
    if (!isAccused(peer)) suspect.owe(waitUs, peer);
  });

  const answer = (peer: string, sequence: number): void => {
    expire(peer);
    const counts = sequence <= lastSequence && rounds.answer(peer, sequence, isAccepted);
    if (counts !== isAccepted) rules.fail(`${counts ? "ignored" : "accepted the stale"} answer ${sequence} of ${peer}`);
    if (!counts) return;
    help.settle(peer);
    suspect.settle(peer);
  };

  const repliesTo = (message: SwimWire, { peer, sent }: Step): Expected[] => {
    const { sequence } = message;
    if (message.kind === "ping") return [{ to: peer, message: { kind: "ack", sequence } }];
    if (message.kind === "ping-request") return [{ to: message.target, message: { kind: "ping" } }];
    const relay = message.kind === "ack" ? relays.get(sequence) : undefined;
    if (relay?.target === peer) {
      relays.delete(sequence);
      const fields = { sequence: relay.sequence, target: peer, targetIncarnation: message.incarnation };
      const isOwed = !node.mayHaveFired(relay.untilUs) || sent.some(({ layer }) => layer === "swim");
      if (isOwed) return [{ to: relay.asker, message: { kind: "relayed-ack", ...fields } }];
    }
    answer(message.kind === "ack" ? peer : message.target, sequence);
    return [];
  };

  node.onReceived("swim", (message) => {
    isAccepted = false;
    return (step) => rules.replies(step, repliesTo(message, step));
  });

  node.on("fact", (fact) => {
    if (fact.kind === "answered") isAccepted = true;
    if (fact.kind !== "heard" && fact.kind !== "concluded") return;
    const { peer, condition } = fact;
    const watched = rounds.watched.get(peer);
    if (fact.kind === "concluded")
      suspicions.notBefore(
        watched?.listensSinceUs ?? node.nowUs,
        limits.suspectUs,
        `declared ${peer} dead, listening for a refutation only`,
      );
    else if (node.step === null && !watched?.unanswered.some(({ atUs }) => node.mayHaveFired(atUs + waitUs)))
      suspicions.fail(
        `suspected ${peer}, though it has not waited ${waitUs} us for an answer${node.awakeUs > 0 ? " since its last long pause" : ""}`,
      );
    if (watched === undefined) return;
    if (condition === "alive") verdicts.settle(peer);
    else {
      suspect.settle(peer);
      verdicts.renew(condition === "dead" ? 0 : limits.suspectUs, peer);
      if (condition === "dead") diedUs.set(peer, node.nowUs);
    }
  });

  node.on("view", ({ added, dropped }) => {
    for (const peer of dropped) for (const duties of [help, suspect, verdicts]) duties.settle(peer);
    if (node.active.length <= 1) help.open.clear();
    for (const peer of added.filter(isAccused)) {
      greet.owe(0, peer);
      verdicts.owe(limits.suspectUs, peer);
    }
  });
  node.on("resumed", () => {
    help.open.clear();
    suspect.open.clear();
  });
  node.on("down", ({ peer, reason }) => {
    if (reason !== "disconnect" && diedUs.get(peer) !== node.nowUs)
      suspicions.fail(`dropped ${peer} without news of its death`);
  });
}
