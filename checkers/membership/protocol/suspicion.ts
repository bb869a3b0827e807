/**
 * Rules for failure detectors: a node suspects a neighbour only after an unanswered probe. The timeout must expire
 * while the node runs, because a response may wait unread during a pause.
 */
import type { Numbers } from "./boundary.ts";
import type { NodeModel } from "./node.ts";

type RoundLimits = Numbers<"startUs" | "roundUs" | "lateUs">;
type PatienceStep = Numbers<"aboveNodes" | "maxMs" | "baseMillionths">;
type PingLimits = RoundLimits & { readonly patience: readonly PatienceStep[] };
type SwimLimits = RoundLimits & Numbers<"directUs">;

export type DetectorLimits =
  | { readonly kind: "ping"; readonly ping: PingLimits }
  | { readonly kind: "swim"; readonly swim: SwimLimits };

type Probe = { readonly sequence: number; readonly atUs: number };

/**
 * A ping with the inputs of its timeout. `rttUs` is the peer's last round-trip time, or null before its first response.
 */
type Ping = Probe & { readonly rttUs: number | null; readonly clusterSize: number };

/**
 * Tolerance for ping timeouts. A timeout is rounded to milliseconds, and a timer may be slightly late before the node
 * concludes that it was paused.
 */
const TOLERANCE_US = 2_100;
/** Tolerance for timer rounding: each timer is rounded to microseconds, and a probe round uses several timers. */
const ROUNDING_US = 50;
const OWN_PAUSE = "at the end of its own pause, before it could read an answer";

export function suspicionRules(node: NodeModel, limits: DetectorLimits): void {
  if (limits.kind === "ping") pingRules(node, limits.ping);
  else swimRules(node, limits.swim);
}

function pingRules(node: NodeModel, limits: PingLimits): void {
  const obligations = node.obligations("membership-suspicion");
  const longPause = followLongPauses(node, limits, "ping");
  const unanswered = new Map<string, readonly Ping[]>();
  const rttsUs = new Map<string, number>();
  let pongRttUs = 0;

  node.onSent("ping", ({ kind, sequence }, peer) => {
    if (kind !== "ping") return;
    const clusterSize = Math.max(1, node.records.size);
    const ping = { sequence, atUs: node.nowUs, rttUs: rttsUs.get(peer) ?? null, clusterSize };
    unanswered.set(peer, [...(unanswered.get(peer) ?? []), ping]);
  });

  node.onReceived("ping", ({ kind, boot, sequence, sentUs }, peer) => {
    if (kind !== "pong" || boot !== node.incarnation) return;
    unanswered.set(peer, after(unanswered.get(peer), sequence));
    pongRttUs = node.nowUs - sentUs;
  });
  node.on("fact", ({ kind, peer }) => {
    if (kind === "answered") rttsUs.set(peer, pongRttUs);
  });
  node.on("view", ({ dropped }) => {
    for (const peer of dropped) rttsUs.delete(peer);
  });

  node.on("down", ({ peer, reason, sinceUs }) => {
    if (reason !== "ping") return;
    const ping = unanswered.get(peer)?.find(({ atUs }) => atUs === sinceUs);
    if (node.nowUs === node.awakeUs) {
      const isValid = ping !== undefined && ping.atUs >= longPause.endUs;
      const lateUs = node.nowUs - sinceUs - (isValid ? timeoutUs(limits.patience, ping) : 0);
      if (lateUs > (isValid ? TOLERANCE_US : 0)) obligations.fail(`declared ${peer} dead ${OWN_PAUSE}`);
    } else if (ping === undefined) {
      obligations.fail(`declared ${peer} dead without an unanswered ping`);
    }
  });
}

function swimRules(node: NodeModel, limits: SwimLimits): void {
  const obligations = node.obligations("membership-suspicion");
  const longPause = followLongPauses(node, limits, "swim");
  const unanswered = new Map<string, readonly Probe[]>();

  node.onSent("swim", (message, peer) => {
    if (message.kind !== "ping" || message.isRelayed) return;
    unanswered.set(peer, [...(unanswered.get(peer) ?? []), { sequence: message.sequence, atUs: node.nowUs }]);
  });

  node.onReceived("swim", (message, from) => {
    if (message.kind !== "ack" && message.kind !== "relayed-ack") return;
    const peer = message.kind === "ack" ? from : message.target;
    const probes = unanswered.get(peer);
    // Count only responses to this node's own probes, not to pings that it relayed for another node.
    if (probes?.some(({ sequence }) => sequence === message.sequence))
      unanswered.set(peer, after(probes, message.sequence));
  });

  node.on("fact", (fact) => {
    const isOwnSuspicion = fact.kind === "heard" && fact.condition === "suspect" && node.handling === null;
    if (!isOwnSuspicion && fact.kind !== "concluded") return;
    const verdict = isOwnSuspicion ? `suspected ${fact.peer}` : `declared ${fact.peer} dead`;
    if (node.nowUs === longPause.endUs) obligations.fail(`${verdict} ${OWN_PAUSE}`);
    else if (isOwnSuspicion && !unanswered.get(fact.peer)?.some(({ atUs }) => node.nowUs - atUs >= limits.directUs / 2))
      obligations.fail(`${verdict} without an unanswered ping`);
  });
}

/** Returns the probes that remain unanswered. A response counts for its own probe and all earlier ones. */
function after<Sent extends Probe>(probes: readonly Sent[] | undefined, answered: number): Sent[] {
  return probes?.filter(({ sequence }) => sequence > answered) ?? [];
}

/**
 * Tracks the end of the last pause that the node must have noticed, because it delayed a probe round by more than
 * `lateUs`. The returned object is updated in place.
 */
function followLongPauses(node: NodeModel, limits: RoundLimits, layer: "ping" | "swim"): { readonly endUs: number } {
  const longPause = { endUs: Number.NEGATIVE_INFINITY };
  node.on("resumed", ({ pausedAtUs }) => {
    const startedByUs = (node.openedUs[layer] ?? 0) + 2 * limits.startUs;
    const roundByUs = Math.max(pausedAtUs + 2 * limits.roundUs, startedByUs);
    if (node.nowUs - roundByUs > limits.lateUs + ROUNDING_US) longPause.endUs = node.nowUs;
  });
  return longPause;
}

/** Returns the ping timeout by the documented formula. The logarithm is computed by repeated multiplication. */
function timeoutUs(steps: readonly PatienceStep[], { rttUs, clusterSize }: Ping): number {
  // The first step has `aboveNodes` 0, so a step is always found.
  const { maxMs, baseMillionths } = steps.findLast(({ aboveNodes }) => clusterSize > aboveNodes)!;
  if (rttUs === null) return maxMs * 1_000;
  const rttMs = Math.min(maxMs, Math.max(100, Math.floor(rttUs / 1_000)));
  let ms = 0;
  for (let power = baseMillionths / 1e6; power <= rttMs && ms < maxMs; power *= baseMillionths / 1e6) ms += 1;
  return ms * 1_000;
}
