/** Hands the leadership over before a replica stops, so that its group need not wait for an election timeout. */
import type { Host } from "../../../sim/host.ts";
import type { NodeId } from "../message.ts";
import type { RaftNode } from "../node.ts";
import type { RaftOptions } from "../options.ts";
import type { Calls } from "./calls.ts";
import type { Port } from "./port.ts";

type Parts = { readonly node: RaftNode; readonly calls: Calls; readonly port: Port };

/**
 * Number of times per heartbeat interval that a stopping member checks whether its handover and its calls are complete.
 */
const STOP_TICKS = 5;

/**
 * Transfers the leadership if this member has it. Waits until another member leads and the pending calls have ended,
 * but for at most two election timeouts.
 */
export async function handOver(
  { clock, timers }: Host,
  raft: RaftOptions,
  { node, calls, port }: Parts,
): Promise<void> {
  const deadlineUs = clock.monotonicUs() + 2 * raft.electionTimeoutUsMax;
  let hasLed = false;
  for (; clock.monotonicUs() < deadlineUs; await timers.sleep(Math.ceil(raft.heartbeatUs / STOP_TICKS))) {
    const successor = successorOf(node, port);
    if (successor !== undefined && !node.isTransferring) node.transferLeadership(successor);
    hasLed ||= successor !== undefined;
    // Keep running until a new leader is known, because the successor may need this member's vote.
    const isVacant = hasLed && (node.isLeader || node.leader === 0);
    if (!isVacant && (calls.isEmpty || node.leader === 0)) return;
  }
}

/**
 * Chooses the target of a leadership transfer: the other voter with the longest log, preferring those that have
 * responded recently. Returns undefined if this member does not lead, or is the only voter.
 */
function successorOf({ matches, configuration }: RaftNode, port: Port): NodeId | undefined {
  const rankOf = (id: NodeId): number => Number(port.isHeard(id));
  const voters = (matches ?? []).filter(({ node }) => configuration.voters.includes(node));
  return voters.sort((a, b) => rankOf(b.node) - rankOf(a.node) || b.index - a.index || a.node - b.node)[0]?.node;
}
