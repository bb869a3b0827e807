/**
 * The store of one member: the multi-version map and its leases. It is deterministic: members that execute the same
 * commands in the same order hold the same records and return the same responses.
 *
 * The store sets only the revision in a response's header. The handler adds the member's identity.
 */
import { Alarms } from "./alarms.ts";
import type { EngineWrite } from "../storage/engine.ts";
import { callEngine, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { Lessor, type LessorOptions, NO_LEASE } from "./lessor.ts";
import { writeMember } from "./members.ts";
import { type Command, type Id, headerAt, make, type Message } from "./messages.ts";
import { Mvcc, type MvccWriter } from "./mvcc.ts";
import { decode, decodeBytes, encode, encodeBytes } from "./protobuf.ts";
import { recall, remember, sessionKey } from "./sessions.ts";
import { checkDecided, decide, execute, isReadOnly } from "./txn.ts";
import { StoreWriter } from "./writer.ts";

const LEASES = "l";

export type StoreOptions = LessorOptions & {
  /** The monotonic clock. It affects only when leases expire, never a record or the response to a command. */
  readonly nowUs: () => number;
  /** Number of entries that a restore or compaction handles at a time. See `DiskSettings.pageEntries`. */
  readonly pageEntries?: number | undefined;
};

/** The response message for each kind of command. */
const ANSWERS = {
  put: "PutResponse",
  delete_range: "DeleteRangeResponse",
  txn: "TxnResponse",
  compaction: "CompactionResponse",
  lease_grant: "LeaseGrantResponse",
  lease_revoke: "LeaseRevokeResponse",
  lease_checkpoint: "LeaseCheckpointResponse",
  alarm: "AlarmResponse",
  member: "MemberStartResponse",
  hash_check: "HashCheckResponse",
} as const;
export type Answers = typeof ANSWERS;
export type CommandKind = keyof Answers;
export type Answer = Message<Answers[CommandKind]>;

const KINDS = Object.keys(ANSWERS) as readonly CommandKind[];

export function kindOf(command: Command): CommandKind {
  const kind = KINDS.find((each) => command[each] !== null);
  if (kind === undefined) throw new Error("The command is empty.");
  return kind;
}

export class Store {
  readonly alarms: Alarms = new Alarms();
  readonly mvcc: Mvcc;
  readonly lessor: Lessor;
  readonly #options: StoreOptions;

  constructor(options: StoreOptions) {
    this.#options = options;
    this.mvcc = new Mvcc(options.pageEntries);
    this.lessor = new Lessor(options);
  }

  /** Executes a command of the log. If the command is refused, throws EtcdError and changes nothing. */
  *apply(command: Command): Work<Answer> {
    const { session } = command;
    if (session === null) return yield* this.#execute(command);
    const kind = kindOf(command);
    const known = yield* recall(session, kind, this.lessor);
    if (known !== null) return decodeBytes(ANSWERS[kind], known);
    const answer = yield* this.#execute(command);
    yield* remember(session, kind, this.lessor, encodeBytes(ANSWERS[kind], answer));
    return answer;
  }

  *#execute(command: Command): Work<Answer> {
    this.alarms.admit(command);
    if (command.put !== null) return yield* this.#put(command.put);
    if (command.delete_range !== null) {
      const request = command.delete_range;
      return yield* this.#write((writer) => writer.deleteRange(request));
    }
    if (command.txn !== null) return yield* this.txn(command.txn);
    if (command.compaction !== null) {
      yield* this.mvcc.compact(command.compaction.revision);
      return { header: this.#header() };
    }
    if (command.lease_grant !== null) return yield* this.#grant(command.lease_grant, command.nonce);
    if (command.lease_revoke !== null) return yield* this.#revoke(command.lease_revoke, command.nonce);
    if (command.lease_checkpoint !== null) return yield* this.#checkpoint(command.lease_checkpoint);
    if (command.alarm !== null)
      return make("AlarmResponse", { header: this.#header(), alarms: yield* this.alarms.apply(command.alarm) });
    if (command.hash_check !== null) return yield* this.#compareHash(command.hash_check);
    if (command.member === null) throw new Error("The command is empty.");
    yield* writeMember(command.member);
    return make("MemberStartResponse", { header: this.#header(), ID: command.member.ID });
  }

  /**
   * Compares the leader's hash with this store's. A hash covers only uncompacted events, so the comparison is skipped
   * if a compaction happened in between.
   */
  *#compareHash({ header, hash, compact_revision }: Message<"HashKVResponse">): Work<Message<"HashCheckResponse">> {
    const revision = header?.revision ?? 0;
    const isComparable = compact_revision === this.mvcc.compacted && revision > compact_revision;
    const isDifferent = revision > this.mvcc.revision || (isComparable && hash !== (yield* this.mvcc.hash(revision)));
    return { header: this.#header(), isDifferent };
  }

  /** Executes a transaction. A read-only one may also be run directly, without going through the log. */
  *txn(request: Message<"TxnRequest">): Work<Message<"TxnResponse">> {
    const decided = yield* decide(this.mvcc, request);
    checkDecided(decided, this.mvcc, this.lessor);
    const answer = isReadOnly(request)
      ? yield* execute(decided, this.mvcc, null)
      : yield* this.#write((writer, changes) => execute(decided, changes, writer));
    return { ...answer, header: this.#header() };
  }

  *#put(request: Message<"PutRequest">): Work<Message<"PutResponse">> {
    // As in etcd, a single put checks the lease before the key, while a put in a transaction checks the key first
    // (txn.ts).
    if (request.lease !== NO_LEASE && this.lessor.find(request.lease) === null) throw new EtcdError("lease-not-found");
    const needsKey = request.ignore_value || request.ignore_lease;
    if (needsKey && this.mvcc.stateOf(request.key) === null) throw new EtcdError("key-not-found");
    return yield* this.#write((writer) => writer.put(request));
  }

  *#grant({ ID: id, TTL: ttl }: Message<"LeaseGrantRequest">, nonce: Id): Work<Message<"LeaseGrantResponse">> {
    const granted = this.lessor.grant(id, ttl, this.#options.nowUs(), nonce);
    const value = encode("Lease", { ID: id, TTL: granted, RemainingTTL: 0, nonce });
    yield* callEngine("write", [{ key: LEASES + id, value }]);
    return make("LeaseGrantResponse", { header: this.#header(), ID: id, TTL: granted });
  }

  /** Stores the remaining times of leases. Skips leases that have ended since the checkpoint was proposed. */
  *#checkpoint({ checkpoints }: Message<"LeaseCheckpointRequest">): Work<Message<"LeaseCheckpointResponse">> {
    const batch: EngineWrite[] = [];
    for (const { ID: id, remaining_TTL: RemainingTTL, nonce } of checkpoints) {
      const lease = this.lessor.find(id, nonce);
      if (lease === null) continue;
      this.lessor.checkpoint(id, RemainingTTL);
      batch.push({
        key: LEASES + id,
        value: encode("Lease", { ID: id, TTL: lease.ttl, RemainingTTL, nonce: lease.nonce }),
      });
    }
    if (batch.length > 0) yield* callEngine("write", batch);
    return { header: this.#header() };
  }

  /** Deletes a lease and all its keys atomically, in one revision. */
  *#revoke({ ID: id }: Message<"LeaseRevokeRequest">, nonce: Id): Work<Message<"LeaseRevokeResponse">> {
    if (this.lessor.find(id, nonce) === null) throw new EtcdError("lease-not-found");
    const changes = this.mvcc.begin();
    for (const key of this.lessor.revoke(id)) changes.delete({ key, range_end: "" });
    yield* this.mvcc.commit(changes, [
      { key: LEASES + id, value: null },
      { key: sessionKey(id), value: null },
    ]);
    return { header: this.#header() };
  }

  *#write<T>(work: (writer: StoreWriter, changes: MvccWriter) => Work<T>): Work<T> {
    const changes = this.mvcc.begin();
    const answer = yield* work(new StoreWriter(changes, this.lessor), changes);
    yield* this.mvcc.commit(changes);
    return answer;
  }

  #header(): Message<"ResponseHeader"> {
    return headerAt(this.mvcc.revision);
  }

  /** Rebuilds the in-memory state from the engine, after a boot or the installation of a snapshot. */
  *restore(): Work<void> {
    yield* this.alarms.restore();
    this.lessor.clear();
    const range = { from: LEASES, to: `${LEASES}\xff`, limit: Number.MAX_SAFE_INTEGER };
    for (const { value } of yield* callEngine("range", range)) {
      const { ID: id, TTL: ttl, RemainingTTL: remaining, nonce } = decode("Lease", value);
      this.lessor.grant(id, ttl, this.#options.nowUs(), nonce);
      this.lessor.checkpoint(id, remaining);
    }
    yield* this.mvcc.restore(({ key, lease }) => this.lessor.attach(key, lease));
  }
}
