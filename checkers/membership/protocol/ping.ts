/**
 * Adaptive ping: a neighbour is declared dead exactly when a ping has stayed unanswered for its timeout. The timeout
 * must expire while the node runs, because an answer may wait unread during a pause.
 */
import type { NodeModel } from "./node.ts";
import { type RoundLimits, Rounds } from "./rounds.ts";

export type PingLimits = RoundLimits & {
  /** The timeout after a round trip, or before the first. It may be wrong by the rounding to milliseconds. */
  readonly timeoutUs: (rttUs: number | null, clusterSize: number) => number;
};

/** That rounding, and how late a timer may be before the node takes itself for paused. */
const TOLERANCE_US = 2_100;

export function pingRules(node: NodeModel, limits: PingLimits): void {
  const rules = node.rules("membership-probes");
  const suspicions = node.rules("membership-suspicion");
  const verdicts = rules.duties((peer) => `drop its silent neighbour ${peer}`);
  const rounds = new Rounds(node, limits, "ping");
  const rttsUs = new Map<string, number>();
  let isAccepted = false;
  // Another formula gives similar timeouts. Right after a pause, it is no excuse.
  const toleranceUs = (waitUs: number): number =>
    node.hasSlack && node.nowUs !== node.awakeUs ? waitUs / 4 : TOLERANCE_US;

  node.onSent("ping", ({ kind, sequence }, peer) => {
    if (kind !== "ping") return;
    const waitUs = limits.timeoutUs(rttsUs.get(peer) ?? null, Math.max(1, node.records.size));
    if (rounds.probe(peer, sequence, waitUs)) verdicts.owe(waitUs + TOLERANCE_US, peer);
  });

  node.on("fact", () => {
    isAccepted = true;
  });

  node.onReceived("ping", ({ kind, boot, sequence, sentUs }, peer) => {
    isAccepted = false;
    if (kind === "ping")
      return (step) => rules.replies(step, [{ to: peer, message: { kind: "pong", boot, sequence, sentUs } }]);
    return () => {
      const counts = boot === node.incarnation && rounds.answer(peer, sequence, isAccepted);
      if (counts !== isAccepted)
        rules.fail(`${counts ? "ignored" : "accepted the stale"} answer ${sequence} of ${peer}`);
      if (!counts) return;
      rttsUs.set(peer, node.nowUs - sentUs);
      verdicts.settle(peer);
    };
  });

  node.on("view", ({ dropped }) => {
    for (const peer of dropped) {
      verdicts.settle(peer);
      rttsUs.delete(peer);
    }
  });
  node.on("resumed", () => verdicts.open.clear());

  node.on("down", ({ peer, reason, sinceUs }) => {
    if (reason === "disconnect") return;
    const probe = rounds.dropped.get(peer)?.unanswered.find(({ atUs }) => atUs === sinceUs);
    const waitedUs = node.nowUs - sinceUs;
    if (probe !== undefined && Math.abs(waitedUs - probe.waitUs) <= toleranceUs(probe.waitUs)) return;
    const why =
      node.nowUs === node.awakeUs
        ? "at the end of its own pause, before it could read an answer"
        : probe === undefined
          ? "without an unanswered ping"
          : `after ${waitedUs} us, but the timeout is ${probe.waitUs} us`;
    const isOwnPause = node.nowUs === node.awakeUs && waitedUs > (probe?.waitUs ?? 0);
    const broken = isOwnPause && node.hasAddedObligations ? node.obligations("membership-suspicion") : suspicions;
    broken.fail(`declared ${peer} dead ${why}`);
  });
}
