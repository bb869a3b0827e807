/** Computes the delay that one network rule adds to a packet. */
import { type Kernel, PURPOSE } from "../kernel.ts";
import { drawLatencyUs, type LatencyPurposes } from "./latency.ts";
import type { Packet } from "./link.ts";
import { hits, type Rule } from "./rule.ts";
import type { Segment } from "./segment.ts";

const DELAY: LatencyPurposes = { usual: PURPOSE.netDelay, tail: PURPOSE.netDelayTail };
const ONE_BYTE_EACH = new TextDecoder("latin1");

export function delayUsBy(kernel: Kernel, rule: Rule, packet: Packet): number {
  const { delay } = rule.props;
  if (delay === undefined || !hasType(packet, delay.type)) return 0;
  const leftUs = Math.max(0, (delay.untilUs ?? Infinity) - kernel.nowUs);
  if (delay.withRetriesUntilUs === undefined) return Math.min(leftUs, drawDelayUs(kernel, rule, packet));
  const { flow, sender, snapshot, payload } = packet;
  if (sender === null) return 0;
  // Delay identical datagrams until the same time, because a retry would otherwise overtake the late message and make
  // the delay harmless. Copies sent after that time are not delayed.
  const bytes = snapshot?.bytes() ?? sender.codec.encode(payload);
  const key = `${flow.link.key} ${ONE_BYTE_EACH.decode(bytes)}`;
  rule.releasesUs ??= new Map();
  const drawnUs = rule.releasesUs.has(key) ? 0 : drawDelayUs(kernel, rule, packet);
  if (drawnUs > 0) rule.releasesUs.set(key, Math.min(kernel.nowUs + drawnUs, delay.withRetriesUntilUs));
  return Math.min(leftUs, Math.max(0, (rule.releasesUs.get(key) ?? 0) - kernel.nowUs));
}

function drawDelayUs(kernel: Kernel, rule: Rule, { flow, ordinal }: Packet): number {
  if (rule.delay === null || rule.delaysLeft === 0) return 0;
  if (rule.delayOdds !== null) {
    const outcome = kernel.outcome(flow.consumer, ordinal, PURPOSE.netDelayOdds);
    if (!hits(rule.delayOdds, outcome, flow.number)) return 0;
  }
  if (rule.delaysLeft !== undefined) rule.delaysLeft--;
  return drawLatencyUs(kernel, rule.delay, flow.consumer, ordinal, DELAY);
}

/**
 * True if the packet has this message type, or if `type` is undefined. As for triggers, the data of a connection has
 * the type "stream".
 */
function hasType({ sender, payload, snapshot }: Packet, type: string | undefined): boolean {
  if (type === undefined) return true;
  if (sender === null) return type === "stream" && (payload as Segment).kind === "data";
  return type === (snapshot?.type ?? sender.codec.typeOf(payload));
}
