/**
 * The store of one member: the multi-version map and its leases. Deterministic: members that execute equal commands in
 * equal order hold equal records and give equal answers.
 *
 * An answer's header has the revision; who the member is, the handler adds.
 */
import { Alarms } from "./alarms.ts";
import type { EngineWrite } from "../storage/engine.ts";
import { ask, type Work } from "./engine.ts";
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
  /** Monotonic; when leases end depends on it, no record and no answer to a command does. */
  readonly nowUs: () => number;
  /** As in DiskSettings. */
  readonly pageEntries?: number | undefined;
};

/** What each command is answered with. */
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

  /** Executes a command of the log. Throws EtcdError when it is refused, and then has changed nothing. */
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

  /** Hashes cover what is not compacted: after another compaction they cannot be compared. */
  *#compareHash({ header, hash, compact_revision }: Message<"HashKVResponse">): Work<Message<"HashCheckResponse">> {
    const revision = header?.revision ?? 0;
    const isComparable = compact_revision === this.mvcc.compacted && revision > compact_revision;
    const isDifferent = revision > this.mvcc.revision || (isComparable && hash !== (yield* this.mvcc.hash(revision)));
    return { header: this.#header(), isDifferent };
  }

  /** One that only reads may be called with as a read, too. */
  *txn(request: Message<"TxnRequest">): Work<Message<"TxnResponse">> {
    const decided = yield* decide(this.mvcc, request);
    checkDecided(decided, this.mvcc, this.lessor);
    const answer = isReadOnly(request)
      ? yield* execute(decided, this.mvcc, null)
      : yield* this.#write((writer, changes) => execute(decided, changes, writer));
    return { ...answer, header: this.#header() };
  }

  *#put(request: Message<"PutRequest">): Work<Message<"PutResponse">> {
    // In a transaction it is the other way round (txn.ts): so etcd does.
    if (request.lease !== NO_LEASE && this.lessor.find(request.lease) === null) throw new EtcdError("lease-not-found");
    const needsKey = request.ignore_value || request.ignore_lease;
    if (needsKey && this.mvcc.stateOf(request.key) === null) throw new EtcdError("key-not-found");
    return yield* this.#write((writer) => writer.put(request));
  }

  *#grant({ ID: id, TTL: ttl }: Message<"LeaseGrantRequest">, nonce: Id): Work<Message<"LeaseGrantResponse">> {
    const granted = this.lessor.grant(id, ttl, this.#options.nowUs(), nonce);
    const value = encode("Lease", { ID: id, TTL: granted, RemainingTTL: 0, nonce });
    yield* ask("write", [{ key: LEASES + id, value }]);
    return make("LeaseGrantResponse", { header: this.#header(), ID: id, TTL: granted });
  }

  /** A lease that has ended in the meantime is left out. */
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
    if (batch.length > 0) yield* ask("write", batch);
    return { header: this.#header() };
  }

  /** The lease and its keys go together, in one revision. */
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

  /** Takes everything from the engine, as after a boot or a snapshot. */
  *restore(): Work<void> {
    yield* this.alarms.restore();
    this.lessor.clear();
    const range = { from: LEASES, to: `${LEASES}\xff`, limit: Number.MAX_SAFE_INTEGER };
    for (const { value } of yield* ask("range", range)) {
      const { ID: id, TTL: ttl, RemainingTTL: remaining, nonce } = decode("Lease", value);
      this.lessor.grant(id, ttl, this.#options.nowUs(), nonce);
      this.lessor.checkpoint(id, remaining);
    }
    yield* this.mvcc.restore(({ key, lease }) => this.lessor.attach(key, lease));
  }
}
