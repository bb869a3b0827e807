/**
 * Counts the kinds of Raft's work that the totals of messages, bytes and latencies hide, for the comparison of costs.
 * A correct group does some of each, because a cost that a baseline lacks never fails.
 */
import type { RaftRecords, RaftTurnRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Control } from "../../sim/control.ts";

type Count = (name: string, amount?: number) => void;

/** What a node has sent and heard since it became leader. */
type Leadership = {
  /** For each follower, the last index of the latest append. */
  readonly sentUpTo: Map<number, number>;
  /** For each follower, the highest index of any append. */
  readonly highestSent: Map<number, number>;
  round: number;
  answeredRound: number;
};

/** The counts are marks that offer no point to the faults, so they change no run. */
export function countRaftWork(control: Control): void {
  const { marks } = control.world.properties;
  const count: Count = (name, amount = 1) => {
    if (amount > 0) marks.set(name, (marks.get(name) ?? 0) + amount);
  };
  const leaderships = new Map<number, Leadership>();
  listenTo<RaftRecords>(control, {
    "raft.turn": (turn, { host }) => {
      const { node, input, after } = turn;
      if (input.kind === "snapshot-taken") {
        count("raft.entry-kept-after-snapshot", after.snapshotIndex - after.baseIndex);
        count("raft.file-kept-after-snapshot", control.host(host).disk.fileSizes().length);
      }
      if (after.role !== "leader") {
        leaderships.delete(node);
        return;
      }
      const leadership = leaderships.get(node) ?? {
        sentUpTo: new Map(),
        highestSent: new Map(),
        round: 0,
        answeredRound: 0,
      };
      leaderships.set(node, leadership);
      countAppends(turn, leadership, count);
      countRounds(turn, leadership, count);
    },
  });
}

function countAppends({ input, sent, after }: RaftTurnRecord, leadership: Leadership, count: Count): void {
  const { sentUpTo, highestSent } = leadership;
  const isAccepted = input.kind === "propose" && input.index !== 0;
  if (isAccepted && sentUpTo.size > 0 && !sent.some(({ kind }) => kind === "append")) count("raft.command-held-back");
  for (const message of sent) {
    if (message.kind !== "append") continue;
    const lastIndex = message.prevIndex + message.entries.length;
    // A probe does not continue the append before it, and may well be small.
    if (sentUpTo.get(message.to) === message.prevIndex && lastIndex < after.lastIndex) count("raft.batch-split");
    sentUpTo.set(message.to, lastIndex);
    const highest = highestSent.get(message.to) ?? 0;
    if (lastIndex <= highest) count("raft.append-without-news");
    else highestSent.set(message.to, lastIndex);
  }
}

function countRounds({ input, sent, after }: RaftTurnRecord, leadership: Leadership, count: Count): void {
  if (input.kind === "heartbeat-reply" && input.term === after.term)
    leadership.answeredRound = Math.max(leadership.answeredRound, input.round);
  for (const message of sent) {
    if (message.kind !== "heartbeat" || message.round <= leadership.round) continue;
    if (leadership.answeredRound < leadership.round) count("raft.round-before-any-answer");
    leadership.round = message.round;
  }
}
