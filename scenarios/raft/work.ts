/**
 * Counts kinds of Raft work, such as split batches, that the totals of messages, bytes and latencies would hide.
 * Campaigns compare these costs with a baseline. Each counter is chosen so that a correct group has a nonzero count,
 * because a cost that the baseline lacks never fails the comparison.
 */
import type { RaftRecords, RaftTurnRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioExtension } from "../../run/scenario-extension.ts";
import type { Control } from "../../sim/control.ts";

type Count = (name: string, amount?: number) => void;

/** What a node has sent and received since it became leader. */
type Leadership = {
  /** For each follower, the last log index of the latest append that was sent to it. */
  readonly sentUpTo: Map<number, number>;
  /** For each follower, the highest log index in any append that was sent to it. */
  readonly highestSent: Map<number, number>;
  /**
   * The number of commands that the leader has accepted since it last sent an append. At the leader's next wake-up,
   * they are added to the count "raft.command-held-back".
   */
  unsent: number;
  round: number;
  answeredRound: number;
};

/**
 * Counts Raft's work in every run. The counts are stored as marks that cannot trigger faults, so counting does not
 * change the run. It needs a record of each input of a node, which slows the run down.
 */
export const raftWork: ScenarioExtension = {
  start(control) {
    countRaftWork(control);
    return {};
  },
};

function countRaftWork(control: Control): void {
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
        unsent: 0,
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
  if (isAccepted && sentUpTo.size > 0) leadership.unsent += 1;
  if (sent.some(({ kind }) => kind === "append")) leadership.unsent = 0;
  // Count a command as held back only if it is still unsent after a wake-up. Until then, a busy leader may collect the
  // commands of one turn of the event loop, in order to send them together.
  if (input.kind === "wake") {
    count("raft.command-held-back", leadership.unsent);
    leadership.unsent = 0;
  }
  for (const message of sent) {
    if (message.kind !== "append") continue;
    const lastIndex = message.prevIndex + message.entries.length;
    // Count a split only if the append continues the previous append. A probe does not, and may legitimately be small.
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
