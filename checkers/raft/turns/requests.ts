/**
 * Checks how a leader handles requests. It transfers its leadership only to a node that can win the election, and does
 * not keep refusing commands or membership changes without a reason. Its uncommitted commands stay within
 * `uncommittedBytesMax`.
 */
import type { RaftChangeRecord } from "../record.ts";
import type { LeaderObligations } from "./leadership.ts";
import { timeLimitUs, Streak, type Turn } from "./turn.ts";

/** Checks the commands, membership changes and leadership transfers that a leader handles during one term. */
export class RequestObligations {
  readonly #leader: LeaderObligations;
  /**
   * The time at which a leadership transfer began or the process resumed. Infinity once the leader has accepted a
   * command since.
   */
  #transferUs = Number.POSITIVE_INFINITY;
  readonly #refusedCommands = new Streak();
  readonly #refusedChanges = new Streak();
  readonly #uncommitted: { readonly index: number; readonly bytes: number }[] = [];
  // Invariant: the total size of the commands in `#uncommitted`.
  #uncommittedBytes = 0;

  constructor(leader: LeaderObligations) {
    this.#leader = leader;
  }

  check(turn: Turn): void {
    const { input } = turn;
    this.#checkTransfer(turn);
    if (input.kind === "propose") this.#checkCommand(turn, input);
    else if (input.kind === "change") this.#checkChange(turn, input.change, input.refusal);
    else if (input.kind === "transfer" && input.isStarted) {
      this.#refusedCommands.end();
      this.#refusedChanges.end();
    }
  }

  #checkTransfer(turn: Turn): void {
    const { input, before, sent, nowUs, violate } = turn;
    for (const { kind, to } of sent)
      if (kind === "timeout-now" && this.#leader.matchOf(to) < before.lastIndex)
        violate("raft.requests", `handed over to node ${to}, which may lack entries and then cannot be elected`);
    if (turn.isResuming || (input.kind === "transfer" && input.isStarted)) this.#transferUs = nowUs;
    const isRefusing = input.kind === "propose" && input.index === 0 && before.commit === before.lastIndex;
    if (input.kind === "propose" && input.index !== 0) this.#transferUs = Number.POSITIVE_INFINITY;
    if (isRefusing && nowUs - this.#transferUs > timeLimitUs(turn))
      violate("raft.requests", `still refuses commands ${nowUs - this.#transferUs} us after it began to hand over`);
  }

  #checkCommand(turn: Turn, command: { readonly index: number; readonly bytes: number }): void {
    const { before, options, violate } = turn;
    if (command.index === 0) {
      if (before.commit === before.lastIndex && this.#refusedCommands.extend(turn, turn.waitedForDiskUs))
        violate("raft.requests", "keeps refusing commands, though its whole log is committed");
      return;
    }
    this.#refusedCommands.end();
    while ((this.#uncommitted[0]?.index ?? Number.POSITIVE_INFINITY) <= before.commit)
      this.#uncommittedBytes -= this.#uncommitted.shift()!.bytes;
    // A command that exceeds the limit may be accepted if no other command is uncommitted.
    if (this.#uncommittedBytes > 0 && this.#uncommittedBytes + command.bytes > options.uncommittedBytesMax)
      violate("raft.requests", `exceeded uncommittedBytesMax with entry ${command.index}`);
    this.#uncommitted.push(command);
    this.#uncommittedBytes += command.bytes;
  }

  /**
   * Checks that the leader does not keep refusing a membership change for a reason that is untrue.
   * systems/raft/changes.ts describes the reasons.
   */
  #checkChange(turn: Turn, { promote = [] }: RaftChangeRecord, refusal: string | null): void {
    const { before, violate } = turn;
    const isQuiet = before.commit === before.lastIndex && before.configuration.outgoing.length === 0;
    const isUnfounded =
      refusal === "learner-lags"
        ? promote.every((id) => this.#leader.matchOf(id) === before.lastIndex)
        : isQuiet && (refusal === "not-leader" || refusal === "under-way" || refusal === "young-term");
    if (!isUnfounded) this.#refusedChanges.end();
    else if (this.#refusedChanges.extend(turn, turn.resumedUs))
      violate("raft.requests", `keeps refusing a change of the group as "${refusal}", which is not true`);
  }
}
