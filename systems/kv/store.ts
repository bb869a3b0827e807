/** The replicated state machine: a map of strings and the sessions of its clients. */
import type { KvAppliedRecord } from "../../checkers/kv/record.ts";
import { ByteReader, ByteWriter, concatenate } from "../kit/bytes.ts";
import { sizeOfText32 } from "../kit/sizes.ts";
import type { Entry } from "../raft/message.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { type Command, decodeCommand, type Write } from "./command.ts";
import { refuseOperation } from "./operation.ts";
import { type SessionLimits, SessionTable } from "./sessions.ts";

export type CommandResult =
  | { readonly status: "registered"; readonly session: number }
  /**
   * The write was applied, or with `isRepeated`, its cached result was returned. `isSwapped` is false only for a cas
   * that did not write.
   */
  | { readonly status: "applied"; readonly isSwapped: boolean; readonly isRepeated: boolean }
  /**
   * The session has expired or never existed. Whether an earlier attempt of the command was applied is no longer known.
   */
  | { readonly status: "unknown-session" }
  /** A later command of the same session has already been applied, so this command was ignored. */
  | { readonly status: "stale-sequence" };

export type StoreHooks = {
  /** Called after each command is applied, with its result. */
  readonly onApplied: (entry: Entry, result: CommandResult, command: Command) => void;
  /** Called after a snapshot has replaced the state. */
  readonly onRestored: () => void;
  readonly mark: (name: string) => void;
};

export class KvStore implements StateMachine {
  readonly #hooks: StoreHooks;
  readonly #sessions: SessionTable;
  readonly #values: Map<string, string> = new Map();

  constructor(limits: SessionLimits, hooks: StoreHooks) {
    this.#sessions = new SessionTable(limits);
    this.#hooks = hooks;
  }

  get(key: string): string | null {
    return this.#values.get(key) ?? null;
  }

  /** Returns the view of the state that the observation "kv.applied" includes. */
  summary(): NonNullable<KvAppliedRecord["store"]> {
    const { size: sessions, logTimeUs } = this.#sessions;
    return { values: () => new Map(this.#values), sessions, logTimeUs };
  }

  apply(entry: Entry): number {
    const command = decodeCommand(entry.data);
    if (this.#sessions.advance(command.proposedUs) > 0) this.#hooks.mark("kv.session-expired");
    const result = this.#execute(entry.index, command);
    this.#hooks.onApplied(entry, result, command);
    return this.#hashOf(result);
  }

  #execute(index: number, command: Command): CommandResult {
    if (command.kind === "register") {
      this.#sessions.register(index);
      return { status: "registered", session: index };
    }
    const session = this.#sessions.touch(command.session);
    if (session === undefined) {
      this.#hooks.mark("kv.unknown-session");
      return { status: "unknown-session" };
    }
    const { sequence } = command;
    // A retry gets the cached result of the first attempt, and has no second effect (Raft thesis, section 6.3).
    if (sequence === session.lastSequence) return this.#repeat(session.lastResult);
    if (sequence < session.lastSequence) return { status: "stale-sequence" };
    session.lastSequence = sequence;
    session.lastResult = this.#write(command.write);
    return { status: "applied", isSwapped: session.lastResult, isRepeated: false };
  }

  #repeat(isSwapped: boolean): CommandResult {
    this.#hooks.mark("kv.command-repeated");
    return { status: "applied", isSwapped, isRepeated: true };
  }

  #write(write: Write): boolean {
    switch (write.f) {
      case "put":
        this.#values.set(write.key, write.value);
        return true;
      case "delete":
        this.#values.delete(write.key);
        return true;
      case "cas": {
        const [from, to] = write.value;
        if (this.get(write.key) !== from) return false;
        this.#values.set(write.key, to);
        return true;
      }
      default:
        return refuseOperation(write, "the store");
    }
  }

  /**
   * Hashes what all replicas must agree on after an entry: its result, the log time, and the numbers of sessions and
   * keys.
   */
  #hashOf(result: CommandResult): number {
    const status = result.status.length + (result.status === "applied" && result.isSwapped ? 100 : 0);
    const sizes = Math.imul(this.#sessions.size, 0x9e3779b1) ^ Math.imul(this.#values.size, 0x85ebca6b);
    return (status ^ sizes ^ (this.#sessions.logTimeUs >>> 0)) >>> 0;
  }

  snapshot(): readonly Uint8Array[] {
    let bytes = 4 + this.#sessions.encodedBytes;
    for (const [key, value] of this.#values) bytes += sizeOfText32(key) + sizeOfText32(value);
    const writer = new ByteWriter(bytes);
    this.#sessions.encode(writer);
    writer.u32(this.#values.size);
    for (const [key, value] of this.#values) {
      writer.text32(key);
      writer.text32(value);
    }
    return [writer.finish()];
  }

  restore(chunks: readonly Uint8Array[]): void {
    const reader = new ByteReader(concatenate(chunks));
    this.#sessions.decode(reader);
    this.#values.clear();
    const count = reader.u32();
    for (let i = 0; i < count; i += 1) {
      const key = reader.text32();
      this.#values.set(key, reader.text32());
    }
    reader.end();
    this.#hooks.onRestored();
  }
}
