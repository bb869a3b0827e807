/** How a replica writes commands to its log. `startReplica` uses JSON, and the KV store has a binary format. */
import type { Entry, NodeId } from "../message.ts";
import { toJson } from "../replica-json.ts";
import type { Outcome } from "./outcome.ts";

/** A command as it is stored in the log. `from` is the member that submitted it, and `number` identifies that call. */
export type Submission<Command> = {
  readonly from: NodeId;
  readonly number: number;
  readonly command: Command;
  readonly client?: string | undefined;
  readonly sequence?: number | undefined;
};

export type CommandFormat<State, Command> = {
  /** The first byte of every encoded command. The values 1 and 2 are reserved for the replica's internal entries. */
  readonly firstByte: number;
  encode(submission: Submission<Command>): Uint8Array;
  decode(data: Uint8Array): Submission<Command>;
  /** Returns a 32-bit hash that is equal for equal commands. `data` is the entry that the command was decoded from. */
  fingerprintOf(command: Command, data: Uint8Array): number;
  /** The number of commands for which a client's session keeps the outcome. All members must use the same number. */
  readonly recordsPerClient: number;
  /** Called for each command in the log, including a duplicate that is not executed again. */
  onApplied?(applied: AppliedCommand<State, Command>): void;
  /** Reads entries in an older log format, such as those that the KV store wrote in release 0.11.0. */
  readonly earlier?: EarlierLog<State>;
};

export type AppliedCommand<State, Command> = {
  readonly index: number;
  readonly submission: Submission<Command>;
  readonly outcome: Outcome;
  /** True if the command is a duplicate, and its outcome is the one stored in the client's session. */
  readonly isRepeated: boolean;
  readonly state: State;
};

export type EarlierLog<State> = {
  apply(state: State, entry: Entry): void;
  /** Removes the client sessions from the state, and returns the last command of each, least recently used first. */
  takeSessions(
    state: State,
  ): readonly { readonly client: string; readonly sequence: number; readonly result: unknown }[];
};

const OPENING_BRACE = 0x7b;

export function jsonCommands<State, Command>(): CommandFormat<State, Command> {
  const encoder = new TextEncoder();
  const decoder = new TextDecoder();
  return {
    firstByte: OPENING_BRACE,
    encode: (submission) => encoder.encode(toJson(submission)),
    decode: (data) => JSON.parse(decoder.decode(data)),
    fingerprintOf: (command) => hashOfJson(command) >>> 0,
    recordsPerClient: 128,
  };
}

/**
 * Hashes JSON data, ignoring the order of keys. The hashes are stored in sessions, so the algorithm must not change.
 */
function hashOfJson(value: unknown): number {
  if (Array.isArray(value)) return value.reduce((hash: number, item) => mix(hash, hashOfJson(item)), 1);
  if (typeof value === "object" && value !== null)
    return Object.entries(value).reduce((sum, pair) => (sum + hashOfJson(pair)) | 0, 2);
  const text = String(value);
  let hash = typeof value === "string" ? 3 : 4;
  for (let i = 0; i < text.length; i++) hash = mix(hash, text.charCodeAt(i));
  return hash;
}

function mix(hash: number, value: number): number {
  const mixed = Math.imul(Math.imul(hash, 0x9e3779b1) ^ value, 0x85ebca6b);
  return mixed ^ (mixed >>> 15);
}
