/**
 * The state machine of a replica. It contains the user's state and the roster, which is the group's intended
 * membership.
 *
 * A command entry is JSON. A roster entry begins with its format's version byte instead, on which a member of release
 * 0.9.0 stops before it calls `apply`. From the first membership change on, a snapshot has `MAGIC` and the roster
 * before the user's bytes.
 */
import { ByteReader, concatenate } from "../../kit/bytes.ts";
import { copyOfBytes, demand } from "../../kit/demands.ts";
import { U16, U48 } from "../../kit/fixed-shapes.ts";
import { withVersion } from "../../kit/sealed.ts";
import { decode, encode, struct } from "../../kit/shape.ts";
import type { Entry, NodeId } from "../message.ts";
import { jsonState, type StateCodec, toJson } from "../replica-json.ts";
import { type StateMachine, UnstorableStateError } from "../state-machine.ts";
import type { CallOptions } from "./call-options.ts";
import type { Calls } from "./calls.ts";
import type { ReplicaOptions } from "./options.ts";
import { type Outcome, resultOf } from "./outcome.ts";
import { firstRoster, ROSTER, type Roster } from "./roster.ts";
import { Watchers } from "./watchers.ts";

type Definition<State, Command> = Pick<ReplicaOptions<State, Command, unknown>, "initial" | "apply" | "stateCodec">;
type RosterEntry = { readonly from: NodeId; readonly number: number; readonly roster: Roster };

const OPENING_BRACE = 0x7b;
const ROSTER_ENTRY = withVersion(1, struct<RosterEntry>({ from: U16, number: U48, roster: ROSTER }));
const STORED_ROSTER = withVersion(1, ROSTER);
const MAGIC = Uint8Array.from("\0seedbed/raft roster\0", (character) => character.charCodeAt(0));

export class Machine<State, Command> implements StateMachine {
  state: State;
  roster: Roster = firstRoster([]);
  /** This member's Raft id, which belongs to its disk. It is 0 while the member has none. */
  id: NodeId = 0;
  readonly watchers: Watchers = new Watchers();
  readonly #definition: Definition<State, Command>;
  readonly #codec: StateCodec<State>;
  readonly #calls: Calls;
  readonly #encoder = new TextEncoder();
  readonly #decoder = new TextDecoder();

  /** Creates the initial state. Throws if that state cannot be serialized. */
  constructor(definition: Definition<State, Command>, calls: Calls) {
    this.#definition = definition;
    this.#codec = definition.stateCodec ?? jsonState();
    this.#calls = calls;
    const first = definition.initial();
    demand(typeof first === "object", "the result of options.initial", "an object that apply can change", first);
    // Encode and decode the initial state, so that a state that cannot be stored fails at the first boot and not at the
    // first snapshot. The default is plain JSON, in which an object that `initial` uses twice becomes two objects.
    this.state =
      definition.stateCodec === undefined ? JSON.parse(toJson(first)) : this.#codec.decode(this.#encode(first));
  }

  submit<Result>(command: Command, options: CallOptions): Promise<Result> {
    return this.#calls.submit((number) => this.#encoder.encode(toJson({ from: this.id, number, command })), options);
  }

  /**
   * Proposes the next version of the roster. Resolves with true if it took effect, or with false if another change was
   * committed first.
   */
  submitRoster(roster: Roster, options: CallOptions): Promise<boolean> {
    return this.#calls.submit((number) => encode(ROSTER_ENTRY, { from: this.id, number, roster }), options);
  }

  apply(entry: Entry): number {
    const { data } = entry;
    if (data[0] !== OPENING_BRACE) return this.#applyRoster(decode(ROSTER_ENTRY, data));
    const { from, number, command } = JSON.parse(this.#decoder.decode(data));
    const outcome = this.#execute(command);
    this.watchers.push(entry, outcome);
    if (from === this.id) this.#calls.finish(number, () => resultOf(outcome));
    return 0;
  }

  /** Calls the user's `apply` for one command. */
  #execute(command: Command): Outcome {
    try {
      return { result: this.#definition.apply(this.state, command) };
    } catch (error) {
      // Pass the error to the caller instead of crashing. Every member gets the same error, and a crash would repeat at
      // each boot, because the command stays in the log.
      return { error };
    }
  }

  #applyRoster({ from, number, roster }: RosterEntry): number {
    const isNext = roster.version === this.roster.version + 1;
    if (isNext) this.roster = roster;
    if (from === this.id) this.#calls.finish(number, () => isNext);
    return this.roster.version;
  }

  snapshot(): readonly Uint8Array[] {
    try {
      const bytes = this.#encode(this.state);
      // Check that the user's codec can decode its own output. A snapshot replaces the log, so an unreadable snapshot
      // would make every later boot fail.
      this.#definition.stateCodec?.decode(bytes.slice());
      const isPlain = this.roster.version === 0 && !hasMagic(bytes);
      return isPlain ? [bytes] : [MAGIC, encode(STORED_ROSTER, this.roster), bytes];
    } catch (error) {
      throw new UnstorableStateError(String(error));
    }
  }

  restore(chunks: readonly Uint8Array[]): void {
    let bytes = concatenate(chunks);
    if (hasMagic(bytes)) {
      const reader = new ByteReader(bytes.subarray(MAGIC.length));
      const roster = STORED_ROSTER.read(reader);
      if (roster.version > 0) this.roster = roster;
      bytes = bytes.slice(bytes.length - reader.remaining);
    }
    this.state = this.#codec.decode(bytes);
    this.#calls.abandonSent();
    this.watchers.skip();
  }

  #encode(state: State): Uint8Array {
    return copyOfBytes("the result of stateCodec.encode", this.#codec.encode(state));
  }
}

function hasMagic(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, i) => bytes[i] === byte);
}
