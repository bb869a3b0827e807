/**
 * Defines the atomic protocol steps that the Raft core reports. Each step corresponds to one action of the
 * specification (tla/specs/raft), and one input may cause several. A listener is called at the moment of the step, and
 * sees the core's state right after it.
 *
 * A step is a name and up to five numbers, so that reporting it costs only a call if there is no subscriber. Sending a
 * message is a step when the message leaves the outbox, not when it is created, because the state that it promises must
 * be durable by then.
 */
import type { RaftEntryRecord, RaftStepRecord } from "../../checkers/raft/record.ts";
import type { Configuration } from "./configuration.ts";
import type { RaftCore, Role } from "./core.ts";
import type { FollowerMatch } from "./leader.ts";
import type { Message } from "./message.ts";
import { loggedEntries } from "./observation.ts";

/** The names of the numeric arguments of each protocol step, in order. */
export const STEP_ARGUMENTS = {
  boot: ["baseIndex", "baseTerm"],
  timeout: [],
  poll: [],
  "polled-timeout": [],
  back: ["candidate", "term", "lastTerm", "lastIndex"],
  "count-backer": ["from"],
  "step-down": ["term"],
  resign: [],
  "call-vote": ["to", "term", "lastTerm", "lastIndex"],
  "grant-vote": ["candidate", "lastTerm", "lastIndex"],
  "send-vote": ["to"],
  "count-vote": ["from"],
  "become-leader": [],
  propose: ["index"],
  "send-append": ["to", "prevIndex", "prevTerm", "lastIndex", "commit"],
  "receive-append": ["term", "prevIndex", "prevTerm", "lastIndex", "commit"],
  "send-ack": ["to", "index"],
  "receive-ack": ["from", "index"],
  "receive-reject": ["from"],
  "advance-commit": ["index"],
  "start-round": ["round"],
  "send-heartbeat": ["to", "commit", "round"],
  "receive-heartbeat": ["term", "commit"],
  "answer-round": ["to", "round"],
  "count-round": ["from", "round"],
  "ask-read": ["context"],
  "begin-read": ["from", "context"],
  "confirm-read": ["from", "context", "index"],
  "lease-read": ["from", "context", "index"],
  "serve-read": ["context", "index"],
  "drop-read": ["context"],
  write: ["term", "vote", "commit", "lastIndex", "lastTerm"],
  sync: ["lastIndex"],
  "take-snapshot": ["index", "term"],
  "snapshot-taken": ["index"],
  "match-snapshot": ["term", "index", "indexTerm"],
  "begin-install": ["index", "term"],
  install: ["index", "term"],
} as const;

export type StepName = keyof typeof STEP_ARGUMENTS;

export type StepListener = (name: StepName, a?: number, b?: number, c?: number, d?: number, e?: number) => void;

/** The record of the observation "raft.step": a protocol step and the node's state after it. A listener may keep it. */
export type RaftStep = RaftStepRecord & {
  /** The name of the step. `STEP_ARGUMENTS` lists the meaning of its `args`. */
  readonly name: StepName;
  readonly vote: number;
  readonly role: Role;
  readonly commit: number;
  readonly lastIndex: number;
  /**
   * The log entries from index `from` on, if they have changed since the previous step. Null if the log is unchanged.
   */
  readonly log: { readonly from: number; readonly entries: readonly RaftEntryRecord[] } | null;
  /** On a leader, the match index of each follower, ordered by id. Null on other nodes. */
  readonly match: readonly FollowerMatch[] | null;
  /** The latest configuration in the node's log. */
  readonly configuration: Configuration;
};

/**
 * Creates the "raft.step" record of a step. Call it only in order to publish the record, because it consumes the core's
 * note of which log entries have changed.
 */
export function stepRecord(core: RaftCore, host: string, name: StepName, numbers: readonly number[]): RaftStep {
  const changedFrom = core.takeStepChangedFrom();
  const from = name === "boot" ? core.log.baseIndex + 1 : changedFrom;
  return {
    host,
    node: core.id,
    name,
    args: numbers.slice(0, STEP_ARGUMENTS[name].length),
    term: core.term,
    vote: core.vote,
    role: core.role,
    commit: core.commit,
    lastIndex: core.log.lastIndex,
    log: from === 0 ? null : { from, entries: loggedEntries(core, from) },
    match: core.matches,
    configuration: core.configuration,
  };
}

/**
 * Reports the protocol step that corresponds to sending this message. Some messages, such as refusals and read
 * requests, promise nothing and have no step.
 */
export function stepOfMessage(message: Message, step: StepListener): void {
  switch (message.kind) {
    case "vote":
      step("call-vote", message.to, message.term, message.lastTerm, message.lastIndex);
      break;
    case "vote-reply":
      if (message.isGranted) step("send-vote", message.to);
      break;
    case "append": {
      const { to, prevIndex, prevTerm, commit, entries } = message;
      step("send-append", to, prevIndex, prevTerm, prevIndex + entries.length, commit);
      break;
    }
    case "append-reply":
      if (message.isSuccess) step("send-ack", message.to, message.index);
      break;
    case "heartbeat":
      step("send-heartbeat", message.to, message.commit, message.round);
      break;
    case "heartbeat-reply":
      step("answer-round", message.to, message.round);
      break;
    default:
      break;
  }
}
