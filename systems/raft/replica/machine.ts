/**
 * The state machine of a replica. It contains the user's state and the roster, which is the group's intended
 * membership.
 *
 * command-format.ts defines a command entry. A roster entry begins with its format's version byte instead. envelope.ts
 * has the formats of the other entries and of snapshots. A snapshot of release 0.10.0 or earlier has only the user's
 * bytes, preceded by `MAGIC` and the roster if the membership had ever changed.
 */
import type { Host } from "../../../sim/host.ts";
import { crc32 } from "../../kit/checksum.ts";
import { copyOfBytes, demand } from "../../kit/demands.ts";
import { U16, U48 } from "../../kit/fixed-shapes.ts";
import { withVersion } from "../../kit/sealed.ts";
import { decode, encode, struct } from "../../kit/shape.ts";
import type { Entry, NodeId } from "../message.ts";
import { type Decoding, decodeAtOnce, PIECE_BYTES, type PieceCodec, PieceReader, type StateCodec } from "../pieces.ts";
import { jsonPieces, jsonState, toJson } from "../replica-json.ts";
import { type PiecewiseMachine, UnstorableStateError } from "../state-machine.ts";
import type { CallOptions, SubmitOptions } from "./call-options.ts";
import type { Calls } from "./calls.ts";
import { type CommandFormat, type EarlierLog, jsonCommands } from "./command-format.ts";
import {
  applyPartEntry,
  ENVELOPE_VERSION,
  hasMagic,
  headOf,
  loadParts,
  MAGIC,
  type Part,
  readSections,
} from "./envelope.ts";
import { GroupRecord, isRecordEntry, RESTORED_RECORD } from "./group-record.ts";
import type { MachineDefinition } from "./options.ts";
import { type Outcome, resultOf } from "./outcome.ts";
import { hasSucceeded, type StoredOutcomes } from "./outcome-file.ts";
import { firstRoster, ROSTER, type Roster } from "./roster.ts";
import { Sessions } from "./sessions.ts";
import { isLargerThan } from "./state-size.ts";
import { Throws } from "./throws.ts";
import { textOf, Versions } from "./versions.ts";
import { Watchers } from "./watchers.ts";

type RosterEntry = { readonly from: NodeId; readonly number: number; readonly roster: Roster };

const REPLAY_REMEDY =
  "Its state would lack that command. Restore the earlier code, or declare the change with options.version. If apply " +
  "uses its replica, write replica?.method(), because the replica does not exist yet during a replay.";
/** Matches the errors that JavaScript throws for the use of a variable that has no value yet. */
const UNSET_VARIABLE = /before initialization|Cannot destructure|Cannot read properties of (undefined|null)/;
const ROSTER_ENTRY = withVersion(1, struct<RosterEntry>({ from: U16, number: U48, roster: ROSTER }));
const STORED_ROSTER = withVersion(1, ROSTER);

/** Encodes a log entry with a new version of the roster (the intended members). No call waits for its result. */
export function rosterEntry(roster: Roster): Uint8Array {
  return encode(ROSTER_ENTRY, { from: 0, number: 0, roster });
}

export class Machine<State, Command> implements PiecewiseMachine {
  state: State;
  roster: Roster = firstRoster([]);
  /** This member's Raft id, which belongs to its disk. It is 0 while the member has none. */
  id: NodeId = 0;
  /** The CRC-32 of the encoded result of `initial`, or null once a snapshot has replaced the state. */
  initialChecksum: number | null = null;
  readonly watchers: Watchers = new Watchers();
  readonly record: GroupRecord = new GroupRecord((bytes, version) => this.#takeFirstState(bytes, version));
  readonly versions: Versions;
  readonly throws: Throws = new Throws();
  readonly sessions: Sessions;
  /** Which commands threw before this restart, according to the file `outcomes`. Null if that is unknown. */
  earlierOutcomes: StoredOutcomes | null = null;
  /**
   * True while the log is replayed at a restart. `startReplica` has not resolved yet, so `apply` cannot use the
   * replica.
   */
  isStarting = false;
  /** The number of backups that are being encoded from the live state. No command is applied until they have ended. */
  holds = 0;
  /** The reason why this member can apply no further entries, with the remedy, or null if it has not halted. */
  problem: string | null = null;
  /** True if the member has halted because a command threw that had succeeded before. */
  hasFailedReplay = false;
  /** Called with `problem` when the member halts, which may happen inside `apply` or `restore`. */
  onHalt: (problem: string) => void = () => {};
  /** The parts of the library's replicated state that belong to the user's data, and so are also kept in backups. */
  readonly parts: Part[];
  readonly #rosterPart: Part = {
    name: "roster",
    save: () => (this.roster.version === 0 ? null : encode(STORED_ROSTER, this.roster)),
    load: (bytes) => {
      if (bytes !== null) this.roster = decode(STORED_ROSTER, bytes);
    },
  };
  readonly #definition: MachineDefinition<State, Command>;
  readonly #codec: StateCodec<State>;
  /** Encodes and decodes the state in pieces. Null if the user's `stateCodec` handles the whole state in one call. */
  readonly #pieceCodec: PieceCodec<State> | null;
  readonly #calls: Calls;
  readonly #encoder = new TextEncoder();
  readonly #format: CommandFormat<State, Command>;
  /** The first command whose error matches `UNSET_VARIABLE`, or null if there is none. */
  #unsetUse: { readonly index: number; readonly text: string } | null = null;

  /** Creates the initial state. Throws if that state cannot be serialized. */
  constructor(definition: MachineDefinition<State, Command>, calls: Calls) {
    this.#format = definition.format ?? jsonCommands();
    this.sessions = new Sessions(this.#format.recordsPerClient);
    this.#definition = definition;
    this.#codec = definition.stateCodec ?? jsonState();
    this.#pieceCodec = definition.pieceCodec ?? (definition.stateCodec === undefined ? jsonPieces() : null);
    this.#calls = calls;
    this.state = this.#initialState();
    const migrate = (from: number, to: number): void => {
      this.#migrate(this.state, from, to);
      if (definition.upgrade !== undefined) this.watchers.skip();
    };
    this.versions = new Versions(definition.version ?? 0, migrate, (reason) => this.halt(reason));
    this.parts = [this.sessions, this.versions, this.throws];
  }

  get isHalted(): boolean {
    return this.problem !== null;
  }

  halt(reason: string): void {
    if (this.problem !== null) return;
    this.problem = `This member has stopped serving. ${reason}`;
    this.onHalt(this.problem);
  }

  /**
   * Returns true for a command that must wait until `startReplica` has resolved, because the file `outcomes` does not
   * record whether it threw. During the replay, such a command could throw only because `apply` uses the replica, which
   * does not exist yet. Without a recorded outcome, that wrong result would go unnoticed. All commands also wait for
   * `holds`.
   */
  defers({ data }: Entry): boolean {
    if (this.holds > 0) return true;
    if (!this.isStarting || this.earlierOutcomes === null) return false;
    return data[0] === this.#format.firstByte && this.throws.count >= this.earlierOutcomes.count;
  }

  /** True once the group has left the format of release 0.10.0. In a new group, that is before its first command. */
  get isCurrent(): boolean {
    return this.record.isCurrent;
  }

  /**
   * Resets the state machine to the result of `initial`. Called after the folder has been erased, to drop a state that
   * was restored from a backup.
   */
  reset(): void {
    loadParts(this.#allParts(), []);
    this.state = this.#initialState();
  }

  #allParts(): readonly Part[] {
    return [this.record, this.#rosterPart, ...this.parts];
  }

  #initialState(): State {
    const definition = this.#definition;
    const first = definition.initial();
    demand(typeof first === "object", "the result of options.initial", "an object that apply can change", first);
    // Encode and decode the initial state, so that a state that cannot be stored fails at the first boot and not at the
    // first snapshot. The default is plain JSON, in which an object that `initial` uses twice becomes two objects.
    const bytes = definition.stateCodec === undefined ? this.#encoder.encode(toJson(first)) : this.#encode(first);
    this.initialChecksum = crc32(bytes);
    return this.#codec.decode(bytes);
  }

  submit<Result>(command: Command, options: SubmitOptions): Promise<Result> {
    const { client, sequence } = options;
    const dataOf = (number: number): Uint8Array =>
      this.#format.encode({ from: this.id, number, command, client, sequence });
    return this.#calls.submit(dataOf, options);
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
    const format = this.#format;
    if (format.earlier !== undefined && !this.isCurrent) return this.#applyEarlier(format.earlier, entry);
    if (data[0] === ENVELOPE_VERSION) return applyPartEntry(this.#allParts(), entry);
    if (data[0] !== format.firstByte) return this.#applyRoster(data);
    const submission = format.decode(data);
    const { from, number, command, client, sequence = 0 } = submission;
    // Hash the command before executing it, because the user's `apply` may modify the command object.
    const fingerprint = client === undefined ? 0 : format.fingerprintOf(command, data);
    const earlier = client === undefined ? null : this.sessions.recall(client, sequence, fingerprint);
    const outcome = earlier ?? this.#execute(entry, command);
    if (this.isHalted) return 0;
    format.onApplied?.({ index: entry.index, submission, outcome, isRepeated: earlier !== null, state: this.state });
    if (earlier === null) {
      if (client !== undefined) this.sessions.record(client, sequence, outcome, fingerprint);
      this.watchers.push(entry, outcome);
    }
    this.#calls.onApplied(from, data.length, from === this.id ? number : null);
    if (from === this.id) this.#calls.finish(number, () => resultOf(outcome));
    return 0;
  }

  /** Applies an entry in an older log format (`EarlierLog`), or the entry that upgrades the group from that format. */
  #applyEarlier(earlier: EarlierLog<State>, entry: Entry): number {
    if (isRecordEntry(entry.data)) applyPartEntry(this.#allParts(), entry);
    else earlier.apply(this.state, entry);
    if (this.isCurrent) this.adoptEarlierSessions();
    return 0;
  }

  adoptEarlierSessions(): void {
    for (const { client, sequence, result } of this.#format.earlier?.takeSessions(this.state) ?? [])
      this.sessions.adopt(client, sequence, { result });
  }

  /** Calls the user's `apply` for one command. */
  #execute({ index }: Entry, command: Command): Outcome {
    try {
      // Pass the context only if the options declare a `version`. Otherwise, the user's `apply` may have an optional
      // third parameter of its own, which must keep its default.
      const result =
        this.#definition.version === undefined
          ? this.#definition.apply(this.state, command)
          : this.#definition.apply(this.state, command, this.versions.context);
      if (this.isCurrent) this.throws.countSuccess();
      return { result };
    } catch (error) {
      if (this.isCurrent) this.throws.countThrow(index, error);
      if (this.isCurrent && this.earlierOutcomes !== null && hasSucceeded(this.earlierOutcomes, this.throws.count)) {
        this.hasFailedReplay = true;
        const finding = `options.apply threw for the command at index ${index}, which had succeeded before`;
        this.halt(`${finding}: ${textOf(error)} ${REPLAY_REMEDY}`);
      }
      const isBuiltIn = error instanceof ReferenceError || error instanceof TypeError;
      if (isBuiltIn && UNSET_VARIABLE.test(error.message)) this.#unsetUse ??= { index, text: textOf(error) };
      // Pass the error to the caller instead of crashing. Every member gets the same error, and a crash would repeat at
      // each boot, because the command stays in the log.
      return { error };
    }
  }

  /**
   * Logs a warning if `apply` seems to have used the replica while the log was replayed, before `startReplica`
   * resolved. The resulting error may have aborted a command that had succeeded before, and no caller receives it. This
   * check is for commands that the file `outcomes` does not cover.
   */
  checkReplay(host: Pick<Host, "log">): void {
    if (this.#unsetUse === null) return;
    const { index, text } = this.#unsetUse;
    const message =
      `options.apply threw for the command at index ${index} while the log was replayed: ${text} If it used the ` +
      "replica, which does not exist yet during a replay, the state may now lack that command. See " +
      "docs/libraries/replication.md.";
    host.log(message, undefined, "warn");
  }

  #migrate(state: State, from: number, to: number): void {
    for (let version = from + 1; version <= to; version++) this.#definition.upgrade?.(state, version);
  }

  /**
   * Migrates a copy of the state to the version `to`. Throws if the migration does, or if its result cannot be stored.
   * Does nothing while the state itself cannot be stored, because it cannot be copied then.
   */
  tryMigration(to: number): void {
    if (this.#definition.upgrade === undefined) return;
    let copy: State;
    try {
      copy = this.#codec.decode(this.#encode(this.state));
    } catch {
      return;
    }
    this.#migrate(copy, this.versions.current, to);
    this.#encode(copy);
  }

  #applyRoster(data: Uint8Array): number {
    const { from, number, roster } = decode(ROSTER_ENTRY, data);
    this.#calls.onApplied(from, data.length, from === this.id ? number : null);
    const isNext = roster.version === this.roster.version + 1;
    if (isNext) this.roster = roster;
    if (from === this.id) this.#calls.finish(number, () => isNext);
    return this.roster.version;
  }

  get appliesDuringSnapshot(): boolean {
    return this.#pieceCodec?.isIsolated === true;
  }

  snapshotPieces(pieceBytes: number): Iterable<Uint8Array> {
    try {
      // Capture the replica's own replicated state and the user's state together, so that both have the same index.
      return joined(headOf(this.#allParts()), this.#statePieces(pieceBytes), unstorable);
    } catch (error) {
      throw unstorable(error);
    }
  }

  /**
   * Serializes the current state for a backup. The result becomes the first snapshot of a group that is restored from
   * that backup. Unless the machine has `appliesDuringSnapshot`, no command may be applied while the result is read.
   */
  backup(): Iterable<Uint8Array> {
    return joined(headOf([RESTORED_RECORD, ...this.parts]), this.#statePieces(PIECE_BYTES.value));
  }

  #statePieces(pieceBytes: number): Iterable<Uint8Array> {
    const codec = this.isHalted ? null : this.#pieceCodec;
    return codec === null ? [this.encodeState()] : codec.encode(this.state, pieceBytes);
  }

  /** Serializes the user's state. Throws if that is impossible. */
  encodeState(): Uint8Array {
    // Refuse if the machine has halted. The user's state may then be wrong, half migrated, or older than the library's
    // own replicated state.
    if (this.problem !== null) throw new Error(this.problem);
    const bytes = this.#encode(this.state);
    // Check that the user's codec can decode its own output. A snapshot replaces the log, so an unreadable snapshot
    // would make every later boot fail. The codec of a built-in state machine needs no such check.
    if (this.#definition.format === undefined) this.#definition.stateCodec?.decode(bytes.slice());
    return bytes;
  }

  /**
   * Replaces the result of this member's own `initial` with the initial state that the leader has replicated through
   * the log.
   */
  #takeFirstState(bytes: Uint8Array, version: number): void {
    this.versions.enter(version);
    if (this.isHalted) return;
    const own = this.#encode(this.state);
    if (own.length !== bytes.length || own.some((byte, i) => byte !== bytes[i])) this.watchers.skip();
    this.state = this.#codec.decode(bytes);
  }

  isLargerThan(bytes: number): boolean {
    return isLargerThan(this.state, bytes);
  }

  restore(chunks: readonly Uint8Array[]): void {
    decodeAtOnce(this.restorePieces(), chunks);
  }

  *restorePieces(): Decoding<void> {
    const input = new PieceReader();
    const start = yield* input.peek(MAGIC.length + 1);
    const version = hasMagic(start) ? start[MAGIC.length] : null;
    if (version !== null) input.offset += MAGIC.length;
    const sections = version === ENVELOPE_VERSION ? yield* input.read(readSections) : [];
    const roster = version === null || version === ENVELOPE_VERSION ? null : yield* input.read(STORED_ROSTER.read);
    const decoded = yield* this.#decodeState(input);
    this.initialChecksum = null;
    loadParts(this.#allParts(), sections);
    // Older code must not decode a newer state: its codec may throw, which would crash the host at every boot.
    if (this.isHalted) return;
    if (roster !== null && roster.version > 0) this.roster = roster;
    this.state = decoded();
    this.#calls.abandonSent();
    this.watchers.skip();
  }

  /**
   * Reads the user's state from a snapshot, and returns a function that returns that state. A decoding error is thrown,
   * and a user's codec is called, only when that function is called.
   */
  *#decodeState(input: PieceReader): Decoding<() => State> {
    if (this.#pieceCodec === null) {
      const bytes = yield* input.readRest();
      return () => this.#codec.decode(bytes);
    }
    try {
      const state = yield* this.#pieceCodec.decode(input);
      return () => state;
    } catch (error) {
      yield* input.readRest();
      return () => {
        throw error;
      };
    }
  }

  #encode(state: State): Uint8Array {
    return copyOfBytes("the result of stateCodec.encode", this.#codec.encode(state));
  }
}

function* joined(
  head: readonly Uint8Array[],
  state: Iterable<Uint8Array>,
  convert = (error: unknown) => error,
): Generator<Uint8Array> {
  try {
    yield* head;
    yield* state;
  } catch (error) {
    throw convert(error);
  }
}

function unstorable(error: unknown): unknown {
  return new UnstorableStateError(String(error));
}
