/**
 * Turns the observations of CRDT replicas into the sentences of a failure's explanation: each update, and how every
 * replica handles it.
 */
import { type Contents, covers, describeContents, nameOf, namesOf } from "../../checkers/crdt/contents.ts";
import { judgeDeclined } from "../../checkers/crdt/declined.ts";
import type { Step } from "../../checkers/crdt/protocol/step.ts";
import { UpdateIndex } from "../../checkers/crdt/record.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Sentence, Sentences, Wording } from "../../run/definition/sentences.ts";
import type { ReplicaRecord } from "../../systems/crdt/replication/observation.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import { Audit } from "./audit.ts";
import { Exchanges } from "./exchanges.ts";
import { contentsOf, contentsOfCounts, declinedOf, ownUpdateOf, updateOf } from "./history.ts";
import type { CrdtRecords } from "./records.ts";
import { abridged, differences, plainDecoded, plainState, shown } from "./states.ts";
import type { Message, Started, TapRecord } from "./tap.ts";
import { added, subjectsIn, Updates } from "./updates.ts";
import { callText, seenText } from "./words.ts";

const VALUE_MAX = 90;
/**
 * Maximum length in characters of a state that a step prints in full. For a longer state, the step prints only what
 * changed.
 */
const STATE_MAX = 200;

export function crdtSentences(): Sentences<CrdtRecords> & Sentences {
  const updates = new Updates();
  const replicas = new Replicas(updates);
  return {
    "crdt-tap": (record, host) => replicas.tapped(record, host),
    "crdt-store": (record, host) => replicas.served(record, host),
    "crdt.replica": (record) => replicas.changed(record),
    "crdt.update": (record) => {
      const { host, key, actor, sequence, stage, copies } = record;
      const own = ownUpdateOf(record, replicas.storeOf(host));
      if (own !== null) return updates.add(own, " (no client has asked for it)");
      const name = nameOf({ actor: key === "" ? actor : `${key}|${actor}`, counter: sequence });
      return stage === "copies"
        ? updates.step(host, `counts ${name} as synced at ${copies} of its peers`, [name])
        : null;
    },
    "crdt.delta-gap": () => "finds a gap before a delta",
    "crdt.early-delta": () => "refuses a delta, and assumes that its causes have not arrived",
    "crdt.held-back": () => "holds back an operation until its causes arrive",
    "crdt.hold-back-full": () => "drops an operation, because too many are held back",
    "crdt.stale-message": () => {
      replicas.exchanges.isStale = true;
      return null;
    },
    "crdt.journal-replaced": () => "has replaced its journal by a snapshot",
    "crdt.torn-file": () => "finds a torn or damaged record in a file",
    "crdt.journal-gap": () => "finds a record that does not follow the earlier ones, and skips it",
  };
}

class Replicas {
  readonly #updates: Updates;
  readonly #audit: Audit;
  readonly exchanges: Exchanges;
  readonly #stores: Map<string, Started> = new Map();
  /** The updates that each replica counts as durable, by host and object key. */
  readonly #synced: Map<string, Contents> = new Map();

  constructor(updates: Updates) {
    this.#updates = updates;
    this.#audit = new Audit(updates);
    this.exchanges = new Exchanges(updates, this.#audit);
  }

  storeOf(host: string): Started["probe"] {
    return this.#stores.get(host)!.probe;
  }

  tapped(record: TapRecord, host: string): Wording {
    if ("step" in record) return this.exchanges.sentences(record.step as Step<Message>, host, this.storeOf(host));
    this.#stores.set(host, record);
    this.#updates.type = record.subject().type;
    return null;
  }

  served(record: StoreRecord, host: string): Wording {
    const updates = this.#updates;
    if (record.kind === "boot") return null;
    if (record.kind === "update")
      return updates.add(updateOf(host, record), record.copies === 0 ? "" : ` (copies wanted: ${record.copies})`);
    if (record.kind === "acknowledged") {
      const name = nameOf({ actor: record.id.actor, counter: record.id.sequence });
      return updates.step(host, `acknowledges ${name} to its client`, [name]);
    }
    if (record.kind === "read") {
      const held = describeContents(contentsOf(record.held));
      return updates.say(`returns ${shown(record.value, VALUE_MAX)} to a read, holding ${held}`, [], {
        about: ["value"],
      });
    }
    const { probe, subject } = this.#stores.get(host)!;
    const declined = declinedOf(host, record);
    const words = callText(declined.call, null);
    const action = record.error === null ? "makes no update for the call" : `refuses (${record.error}) the call`;
    const text = `${action} to ${words}, ${seenText(declined)}`;
    const [wrong] = this.#audit.check(() => {
      if (judgeDeclined(declined, new UpdateIndex(updates.records), subject().spec) === null) return null;
      return { text, news: [], sides: [this.#audit.latest(host, probe.isKeyed ? record.call.key! : "")] };
    });
    return wrong ?? updates.say(text, [], { about: subjectsIn(words) });
  }

  changed(record: ReplicaRecord): Wording {
    const { host, key, cause } = record;
    const seen = contentsOfCounts(key, record.seen);
    const synced = contentsOfCounts(key, record.durable);
    const before = this.#synced.get(`${host} ${key}`) ?? new Map();
    this.#synced.set(`${host} ${key}`, synced);
    const values = {
      [`updates${ofKey(key)}`]: abridged(`${describeContents(seen)} (synced: ${describeContents(synced)})`),
    };
    // A booting replica loads its disk before its store is registered. Any other store can substitute then, because all
    // have the same type.
    const store = this.#stores.get(host) ?? [...this.#stores.values()][0];
    this.#updates.hasBegun ||= record.incarnation > 1;
    if (store === undefined || (cause === "start" && record.incarnation === 1)) return null;
    if (cause !== "durable") return this.#version(record, store, before, values);
    const news = added(synced, before);
    const text = `counts ${describeContents(news)} as synced`;
    const wrong = this.#audit.checkDisk(host, key, synced, store);
    return wrong.length > 0 || news.size === 0 ? wrong : this.#updates.step(host, text, namesOf(news), { values });
  }

  /**
   * Returns the sentences for a change of a replica's state: the payloads that it received, the change itself, and any
   * flaw that the audit finds.
   */
  #version(
    record: ReplicaRecord,
    { probe, subject, input }: Started,
    synced: Contents,
    values: Sentence["values"],
  ): Wording {
    const { host, key, cause, trimmed } = record;
    const holds = contentsOfCounts(key, record.seen);
    const before = this.#audit.latest(host, key);
    const news = added(holds, cause === "start" ? undefined : before?.holds);
    const live = cause === "start" ? record.decoded!() : probe.stateOf(key);
    const value = probe.service.show(live) as PlainJson;
    const state = plainState(live);
    const { all, isNew } = cause === "merge" ? this.exchanges.payloadsOf(input()!, probe) : { all: [], isNew: false };
    const action = {
      start: () => `loads ${describeContents(holds)} from its disk, where it had synced ${describeContents(synced)}`,
      update: () => `applies ${describeContents(news)}`,
      merge: () => `merges ${news.size === 0 ? "no new update" : this.#updates.spelled(news)} from ${input()!.from}`,
      trim: () => `trims its history up to time ${trimmed}`,
    }[cause as Exclude<typeof cause, "durable">]();
    const { spec, decodePeriod = Number.NaN } = subject();
    const isDecoded = cause !== "start" && (live as { changeCount: number }).changeCount % decodePeriod === 0;
    const text = [
      `${action}${isDecoded ? ", then encodes and decodes its state" : ""}`,
      `shows ${shown(value, VALUE_MAX)}`,
      before === undefined || shown(state).length <= STATE_MAX
        ? `state ${shown(state)}`
        : `in its state, ${differences(state, before.state, ["now", "before"]) || "nothing changes"}`,
    ].join("; ");
    const of = ofKey(key);
    const sentence = this.#updates.step(host, text, namesOf(news), {
      about: [`state${of}`],
      values: { [`value${of}`]: shown(value), [`state${of}`]: shown(state), ...values },
    });
    const own = all.filter(({ updates }) => covers(updates, news)).map((each) => each.sentence);
    const version = {
      host,
      key,
      holds,
      trimmed,
      hash: record.stateHash,
      value,
      state,
      before,
      sentences: [sentence, ...own],
    };
    const wrong = this.#audit.add(version, namesOf(news), () => plainDecoded(record.decoded), spec);
    return [...(isNew ? all.map((each) => each.sentence) : []), sentence, ...wrong];
  }
}

function ofKey(key: string): string {
  return key === "" ? "" : ` of ${key}`;
}
