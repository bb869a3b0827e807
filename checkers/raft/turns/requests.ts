/**
 * A leader appends an entry, changes the membership or hands over only on request, and refuses a request only for a
 * reason that is true. It does three things unasked: it appends the first entry of its term, leaves a committed joint
 * configuration, and hands over when it has lost its vote.
 */
import { isQuorumOf, isSameConfiguration, isVoterOf, membersIn } from "../configurations.ts";
import type { RaftChangeRecord, RaftConfigurationRecord } from "../record.ts";
import type { Debts } from "./debts.ts";
import { isDismissed, type LeadershipRules } from "./leadership.ts";
import { describe, patienceUsMax, type Turn } from "./turn.ts";

/** The leader may give it up from `fromUs` on, and must by `untilUs`. */
type Transfer = { readonly target: number; readonly fromUs: number; readonly untilUs: number; isCalled: boolean };

/** A node that does not lead accepts no request, but forwards commands to its leader. */
export function judgeRequestOfFollower({ input, after, report }: Turn, debts: Debts): void {
  if (input.kind === "submit" && after.leader !== 0)
    debts.oweNow({ kind: "forward", to: after.leader, term: after.term, context: input.context });
  const isAccepted =
    (input.kind === "propose" && input.index !== 0) ||
    (input.kind === "transfer" && input.isStarted) ||
    (input.kind === "change" && input.refusal !== "not-leader");
  if (isAccepted) report("raft.requests", `does not lead, but did not refuse ${describe(input)}`);
}

/** For one term of a leader. */
export class RequestRules {
  readonly #leadership: LeadershipRules;
  #transfer: Transfer | null = null;
  #uncommitted: { readonly index: number; readonly bytes: number }[] = [];
  /** The commands that followers have forwarded, as "<follower> <context>". */
  readonly #forwarded: Set<string> = new Set();
  /** The index of the latest configuration that this leader appended, or 0. */
  #changeIndex = 0;

  constructor(leadership: LeadershipRules) {
    this.#leadership = leadership;
  }

  judge(turn: Turn): void {
    const { input, message, before, after, nowUs, report } = turn;
    let configuration = before.configuration;
    let entries = before.role === "leader" ? 0 : 1;
    if (input.kind === "tick" && nowUs >= (this.#transfer?.untilUs ?? 0)) this.#transfer = null;
    if (turn.hasSlack && nowUs >= (this.#transfer?.fromUs ?? 0) && acceptsRequest(turn)) this.#transfer = null;
    if (input.kind === "propose") {
      entries = this.#admit(turn, input.bytes) ? 1 : 0;
      if (input.index !== entries * after.lastIndex)
        report("raft.requests", `gave a wrong answer to ${describe(input)}`, [
          { about: "the command's index (0 refuses it)", actual: input.index, expected: entries * after.lastIndex },
        ]);
    } else if (message?.kind === "forward" && message.term === after.term) {
      const command = `${message.from} ${message.context}`;
      entries = !this.#forwarded.has(command) && this.#admit(turn, message.data.length) ? 1 : 0;
      if (entries === 1) this.#forwarded.add(command);
    } else if (input.kind === "transfer") this.#judgeTransfer(turn, input.target, input.isStarted);
    else if (input.kind === "change") {
      const reasons = this.#reasonsToRefuse(turn, input.change);
      if (input.refusal === null ? reasons.length > 0 : !reasons.includes(input.refusal)) {
        const answer = `${JSON.stringify(input.change)} with ${input.refusal ?? "success"}`;
        report(
          "raft.requests",
          `answered the change ${answer}; the reasons to refuse it: ${reasons.join(", ") || "none"}`,
        );
      }
      if (input.refusal === null) configuration = changed(configuration, input.change);
    } else if (configuration.outgoing.length > 0 && after.commit > before.commit && after.commit >= this.#changeIndex)
      configuration = { ...configuration, outgoing: [] };
    if (configuration !== before.configuration) {
      entries += 1;
      this.#changeIndex = after.lastIndex;
    }
    if (!isSameConfiguration(configuration, after.configuration)) {
      const difference = { about: "configuration", actual: after.configuration, expected: configuration };
      report("raft.requests", `has the wrong members after ${describe(input)}`, [difference]);
    } else if (after.lastIndex !== before.lastIndex + entries) {
      const appended = after.lastIndex - before.lastIndex;
      report("raft.requests", `appended ${appended} entries after ${describe(input)}, instead of ${entries}`);
    }
    this.#judgeHandOver(turn);
  }

  #admit({ before, options }: Turn, bytes: number): boolean {
    this.#uncommitted = this.#uncommitted.filter(({ index }) => index > before.commit);
    const heldBytes = this.#uncommitted.reduce((sum, entry) => sum + entry.bytes, 0);
    if (this.#transfer !== null || (heldBytes > 0 && heldBytes + bytes > options.uncommittedBytesMax)) return false;
    this.#uncommitted.push({ index: before.lastIndex + 1, bytes });
    return true;
  }

  #judgeTransfer(turn: Turn, target: number, isStarted: boolean): void {
    const { node, input, before, nowUs, options, hasSlack, report } = turn;
    const isPossible = this.#transfer === null && target !== node && isVoterOf(before.configuration, target);
    if (isStarted !== isPossible)
      report("raft.requests", `gave a wrong answer to ${describe(input)}`, [
        { about: "transfer", actual: { isStarted }, expected: { isStarted: isPossible } },
      ]);
    const untilUs = nowUs + (hasSlack ? patienceUsMax(turn) : options.electionTimeoutUsMax);
    const fromUs = hasSlack ? nowUs + options.electionTimeoutUsMin : Number.POSITIVE_INFINITY;
    if (isStarted) this.#transfer = { target, fromUs, untilUs, isCalled: false };
  }

  /** The successor is called once, as soon as it holds the whole log. */
  #judgeHandOver(turn: Turn): void {
    const { input, after, sent, report } = turn;
    const transfer = this.#transfer;
    const isReady = (id: number): boolean => this.#leadership.followers.get(id)?.replication.match === after.lastIndex;
    const called = sent.filter(({ kind }) => kind === "timeout-now").map(({ to }) => to);
    const call = (candidates: readonly number[]): void => {
      const at = called.findIndex((id) => candidates.includes(id));
      if (at !== -1) called.splice(at, 1);
      else if (candidates.length > 0)
        report("raft.requests", `did not hand over to node ${candidates[0]}, which has its whole log`);
    };
    if (transfer?.isCalled === false && isReady(transfer.target)) {
      transfer.isCalled = true;
      if (turn.nowUs < transfer.fromUs || called.includes(transfer.target)) call([transfer.target]);
    }
    if (isDismissed(turn)) call(after.configuration.voters.filter(isReady));
    if (called.length > 0)
      report("raft.requests", `told node ${called[0]} to take over after ${describe(input)}, without cause`);
  }

  /** systems/raft/changes.ts describes them. */
  #reasonsToRefuse(turn: Turn, change: RaftChangeRecord): readonly string[] {
    const { before, options } = turn;
    const { configuration } = before;
    const { add = [], promote = [], remove = [] } = change;
    const members = membersIn(configuration);
    const leadership = this.#leadership;
    const isNear = (id: number): boolean =>
      leadership.followers.get(id)?.replication.agreesUpTo(before.lastIndex - options.batchEntriesMax) === true;
    const reasons = {
      "not-leader": this.#transfer !== null,
      "under-way": !before.isConfigurationCommitted || configuration.outgoing.length > 0,
      "young-term": before.commit < leadership.firstIndex,
      "no-such-member":
        promote.some((id) => !configuration.learners.includes(id) || remove.includes(id)) ||
        remove.some((id) => !members.includes(id)),
      "member-already": add.some((id) => members.includes(id)),
      "learner-lags": !promote.every(isNear),
      "no-quorum": !isQuorumOf(changed(configuration, change), (id) => leadership.isUp(turn, id)),
    };
    return Object.entries(reasons).flatMap(([reason, isTrue]) => (isTrue ? [reason] : []));
  }
}

/** Whether the leader took a request that it refuses during a transfer. */
function acceptsRequest({ input, before, after }: Turn): boolean {
  if (input.kind === "transfer") return input.isStarted;
  if (input.kind === "change") return input.refusal !== "not-leader";
  return (input.kind === "propose" || input.kind === "forward") && after.lastIndex > before.lastIndex;
}

/** Joint if more than one voter comes or goes. */
function changed({ voters, learners }: RaftConfigurationRecord, change: RaftChangeRecord): RaftConfigurationRecord {
  const { add = [], promote = [], remove = [] } = change;
  const remaining = (ids: readonly number[]): number[] =>
    ids.filter((id) => !remove.includes(id)).sort((a, b) => a - b);
  const moves = promote.length + remove.filter((id) => voters.includes(id)).length;
  return {
    voters: remaining([...voters, ...promote]),
    outgoing: moves > 1 ? voters : [],
    learners: remaining([...learners, ...add]).filter((id) => !promote.includes(id)),
  };
}
