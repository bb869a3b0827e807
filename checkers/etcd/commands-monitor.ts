/**
 * A monitor that executes every command of the log on a model. The store must refuse exactly the commands that the
 * model refuses, and otherwise return the model's result. The model's state after each entry is kept for the monitors
 * that check responses. The keys come from log-monitor.ts, which must receive each observation first.
 */
import type { Monitor, Violation } from "../monitor.ts";
import type { EtcdAppliedRecord, EtcdRecords } from "./record.ts";
import { type Refusal, refusalIn, stateErrorOf, type StoreContents } from "./refusals.ts";
import { type Fields, fieldsIn, isEqual, listOf, numberOf, plain, textOf } from "./requests.ts";
import type { RevisionLog } from "./revision-log.ts";

/** A lease, with times in seconds. `remaining` is the time left at its last checkpoint; 0 means the full `ttl`. */
export type LeaseState = { readonly ttl: number; readonly remaining: number; readonly nonce: string };

export type Entry = {
  readonly kind: string;
  readonly request: Fields;
  readonly answer: Fields;
  readonly refused: Refusal | null;
};

/** The store after an entry of the log. */
export type StoreState = Omit<StoreContents, "leases"> & {
  readonly index: number;
  readonly entry: Entry | null;
  /** The size of the storage engine's data in bytes, as the member reports it. Null if unknown. */
  readonly size: number | null;
  readonly leases: ReadonlyMap<string, LeaseState>;
  /** The active alarms, oldest first. */
  readonly alarms: readonly Fields[];
  /**
   * The log's record of each member, by id. `peerURLs` is present only for a member that joined the initial cluster
   * later.
   */
  readonly members: ReadonlyMap<string, Fields>;
};

/** The API method that produces each kind of log command. */
export const METHOD_OF: { readonly [kind: string]: string } = {
  put: "kv/put",
  delete_range: "kv/deleterange",
  txn: "kv/txn",
  compaction: "kv/compaction",
  lease_grant: "lease/grant",
  lease_revoke: "lease/revoke",
  alarm: "maintenance/alarm",
};

const TTL_MAX = 9_000_000_000;

/**
 * The model's outcome for a command: a refusal, or the changes to state other than keys. `answer` is the expected
 * response without its header, if the model can predict it.
 */
type Effect = Refusal | (Partial<StoreState> & { readonly answer?: Fields });
type LastCommand = { readonly sequence: number; readonly entry: Entry };
type Keys = { readonly log: RevisionLog; readonly violations: readonly unknown[] };

export class EtcdCommandsMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.commands";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.applied": (record, { isQuarantined }) => {
      if (!isQuarantined) this.applied(record);
    },
  };
  readonly violations: Violation[] = [];
  readonly #keys: Keys;
  readonly #ttlMin: number;
  readonly #states: StoreState[];
  /** The last executed command of each session, by the id of the session's lease. */
  readonly #sessions: Map<string, LastCommand> = new Map();

  constructor(keys: Keys, ttlMin: number) {
    this.#keys = keys;
    this.#ttlMin = ttlMin;
    const nothing = { entry: null, size: null, leases: new Map(), alarms: [], members: new Map() };
    this.#states = [{ index: 0, revision: 1, compacted: -1, view: keys.log.viewAt(1), ...nothing }];
  }

  get log(): RevisionLog {
    return this.#keys.log;
  }

  /** False once the store has diverged from the model. From then on, the model cannot be used to check anything. */
  get isSound(): boolean {
    return this.violations.length === 0 && this.#keys.violations.length === 0;
  }

  get last(): StoreState {
    return this.#states.at(-1)!; // the initial state is always present
  }

  judged(): number {
    return this.#states.length - 1;
  }

  at(index: number): StoreState {
    return this.#states[this.#placeOf(index)]!; // the initial state has index 0, so a state is always found
  }

  /** Returns the store's state at the log index, followed by all later states. */
  since(index: number): readonly StoreState[] {
    return this.#states.slice(this.#placeOf(index));
  }

  #placeOf(index: number): number {
    return this.#states.findLastIndex((state) => state.index <= index);
  }

  applied(record: EtcdAppliedRecord): void {
    const { host, index, kind, revision } = record;
    if (index <= this.last.index || !this.isSound) return;
    const objection = this.#follow(record);
    if (objection === null) return;
    const message = `Entry ${index} (${kind} at ${host}) ${objection}.`;
    this.violations.push({ message, host, evidence: { index, revision } });
  }

  #follow(record: EtcdAppliedRecord): string | null {
    const { index, kind, revision, compacted, size = null } = record;
    const refused = record.refused === null ? null : refusalIn(record.refused);
    if (refused === undefined) return `was refused with the unknown error ${JSON.stringify(record.refused)}`;
    const request = fieldsIn(plain(record.request));
    const answer = fieldsIn(plain(record.answer));
    const entry = { kind, request, answer, refused };
    const [lease, sequence] = record.session?.split("/") ?? [];
    const recalled = lease === undefined ? null : this.#recall(lease, Number(sequence), kind);
    const effect = recalled ?? this.#effectOf(entry, record.nonce ?? "0");
    const { answer: expected, ...changes } = typeof effect === "string" ? { answer: undefined } : effect;
    const state = { ...this.last, ...changes, index, entry, revision, size, view: this.log.viewAt(revision) };
    this.#states.push(state);
    if (lease !== undefined && refused === null) this.#sessions.set(lease, { sequence: Number(sequence), entry });
    if (kind === "lease_revoke" && !state.leases.has(textOf(request["ID"])))
      this.#sessions.delete(textOf(request["ID"]));
    const due = typeof effect === "string" ? effect : null;
    if (due !== refused) return `was ${outcomeOf(refused)}, but should have been ${outcomeOf(due)}`;
    if (compacted !== state.compacted) return `left the store compacted at ${compacted} instead of ${state.compacted}`;
    if (refused !== null) return null;
    const { header, ...found } = answer;
    if (recalled === null && fieldsIn(header)["revision"] !== revision) return "was answered with a wrong revision";
    if (expected === undefined || isEqual(expected, recalled === null ? found : answer)) return null;
    return `was answered with ${JSON.stringify(found)} instead of ${JSON.stringify(expected)}`;
  }

  /**
   * Returns the outcome for a command that repeats an earlier one of its session, or whose session has ended or
   * advanced. Returns null for a new command.
   */
  #recall(lease: string, sequence: number, kind: string): Effect | null {
    if (!this.last.leases.has(lease)) return "no-session";
    const last = this.#sessions.get(lease);
    if (last === undefined || sequence > last.sequence) return null;
    return sequence === last.sequence && kind === last.entry.kind ? { answer: last.entry.answer } : "no-session";
  }

  #effectOf({ kind, request, refused }: Entry, nonce: string): Effect {
    // Accept refusals that are due to an alarm, because alarms.ts checks them.
    if (refused === "no-space" || refused === "corrupt") return refused;
    const state = this.last;
    switch (kind) {
      case "compaction":
        return compact(numberOf(request["revision"]), state);
      case "lease_grant":
        return grant(request, { ttl: Math.max(numberOf(request["TTL"]), this.#ttlMin), remaining: 0, nonce }, state);
      case "lease_revoke":
        return revoke(textOf(request["ID"]), nonce, state);
      case "lease_checkpoint":
        return checkpoint(listOf(request["checkpoints"]), state);
      case "alarm":
        return alarm(request, state);
      case "member":
        return claim(request, state);
      case "hash_check":
        return { answer: {} };
      default:
        return stateErrorOf(METHOD_OF[kind] ?? "", request, state) ?? {};
    }
  }
}

export function outcomeOf(refusal: Refusal | null): string {
  return refusal === null ? "executed" : `refused (${refusal})`;
}

function compact(revision: number, state: StoreState): Effect {
  if (revision <= state.compacted) return "compacted";
  return revision > state.revision ? "future-revision" : { compacted: revision };
}

function grant({ ID }: Fields, lease: LeaseState, { leases }: StoreState): Effect {
  if (lease.ttl > TTL_MAX) return "lease-ttl-too-large";
  if (leases.has(textOf(ID))) return "lease-exists";
  return { leases: new Map(leases).set(textOf(ID), lease), answer: { ID: textOf(ID), TTL: lease.ttl } };
}

function revoke(id: string, nonce: string, { leases }: StoreState): Effect {
  if (!isMeant(leases.get(id), nonce)) return "lease-not-found";
  return { leases: new Map([...leases].filter(([other]) => other !== id)) };
}

function checkpoint(checkpoints: readonly Fields[], state: StoreState): Effect {
  const leases = new Map(state.leases);
  for (const { ID, remaining_TTL, nonce } of checkpoints) {
    const lease = leases.get(textOf(ID));
    if (isMeant(lease, textOf(nonce) || "0")) leases.set(textOf(ID), { ...lease, remaining: numberOf(remaining_TTL) });
  }
  return { leases };
}

function isMeant(lease: LeaseState | undefined, nonce: string): lease is LeaseState {
  return lease !== undefined && (nonce === "0" || nonce === lease.nonce);
}

function alarm({ action, ...named }: Fields, { alarms }: StoreState): Effect {
  const answerOf = (list: readonly Fields[]): Fields => (list.length === 0 ? {} : { alarms: list });
  const type = named["alarm"];
  if (action === "GET") return { answer: answerOf(alarms.filter((each) => type === "NONE" || each["alarm"] === type)) };
  const others = alarms.filter((each) => !isEqual(each, named));
  if (type === "NONE" || (action === "DEACTIVATE" && others.length === alarms.length)) return { answer: {} };
  return { alarms: action === "ACTIVATE" ? [...others, named] : others, answer: answerOf([named]) };
}

/** Stores a member's record. Refuses if a different boot of the host has already claimed the member's id. */
function claim(record: Fields, { members }: StoreState): Effect {
  const ID = textOf(record["ID"]);
  const boot = members.get(ID)?.["boot"];
  if (boot !== undefined && boot !== record["boot"]) return "member-exists";
  return { members: new Map(members).set(ID, { ...members.get(ID), ...record }), answer: { ID } };
}
