/** The sentences about what replicas send, receive and refuse. */
import { type Contents, covers, describeContents, namesOf } from "../../checkers/crdt/contents.ts";
import type { Input, Status, Step } from "../../checkers/crdt/protocol/step.ts";
import type { Sentence } from "../../run/definition/sentences.ts";
import { decodeOp, decodeState } from "../../systems/crdt/crdt.ts";
import { decodeRecord, type StoreRecord } from "../../systems/crdt/replication/record.ts";
import type { Backend } from "../../systems/crdt-store/backend.ts";
import type { Audit } from "./audit.ts";
import { contentsOf } from "./history.ts";
import { plainDecoded, shown } from "./states.ts";
import type { Message } from "./tap.ts";
import type { Updates } from "./updates.ts";
import { messageText, updatesIn } from "./words.ts";

/** What a message carries for one object or operation, as its receiver decodes it. */
export type Payload = { readonly updates: Contents; readonly sentence: Sentence };

export class Exchanges {
  readonly #updates: Updates;
  readonly #audit: Audit;
  /** The whole states in transfer, as far as they were sent. */
  readonly #transfers: Map<string, number[]> = new Map();
  /** The hosts that may hold back an operation that a fault made undecodable. They refuse it when it is due. */
  readonly #holdingSpoiled: Set<string> = new Set();
  /** Of the message that is being handled, once the replica has merged any of it. */
  #payloads: readonly Payload[] | null = null;
  /** The replica has marked the message that it is handling as stale. */
  isStale = false;

  constructor(updates: Updates, audit: Audit) {
    this.#updates = updates;
    this.#audit = audit;
  }

  /** The payloads of the message that is being handled. `isNew`: no sentence of them was returned yet. */
  payloadsOf(input: Input<Message>, store: Backend): { readonly all: readonly Payload[]; readonly isNew: boolean } {
    const isNew = this.#payloads === null;
    this.#payloads ??= this.#decoded(input, store);
    return { all: this.#payloads, isNew };
  }

  /** A message or a round of replication, with what the replica sent because of it. */
  sentences(step: Step<Message>, host: string, store: Backend): readonly Sentence[] {
    const deeds = [...this.#sends(step, host), ...queueTexts(step.before, step.after)];
    if (step.kind === "round")
      return [this.#say(step, host, ["begins a round", ...(deeds.length > 0 ? deeds : ["sends nothing"])])];
    const { from, message, isSpoiled } = step;
    const what = `${messageText(message, from, host)} from ${from}${isSpoiled ? ", which a fault made undecodable" : ""}`;
    if (step.kind === "handled")
      return deeds.length === 0 ? [] : [this.#say(step, host, [`finishes ${what}`, ...deeds])];

    const isStale = this.isStale;
    const isMerged = this.#payloads !== null;
    const isRefused = step.after.refusedCount > step.before.refusedCount;
    if (isSpoiled && step.after.heldBackCount > 0) this.#holdingSpoiled.add(host);
    // Correct replicas never contradict each other, so the sender or the receiver is wrong.
    const isWrong = isRefused && !isSpoiled && !this.#holdingSpoiled.has(host);
    if (step.after.heldBackCount === 0) this.#holdingSpoiled.delete(host);
    const held = contentsOf(store.held());
    const isLacking = !updatesIn(message, from).every((each) => covers(held, each));
    const { all, isNew } =
      isWrong || (isLacking && !isSpoiled && !isStale) ? this.payloadsOf(step, store) : { all: [], isNew: false };
    [this.isStale, this.#payloads] = [false, null];
    const verb = isRefused ? "refuses" : isMerged ? "has handled" : "gets";
    const clauses = [
      isStale ? `ignores ${what}, which is from or for another boot` : `${verb} ${what}`,
      ...(isLacking ? [`still holds ${describeContents(held)}`] : []),
      ...deeds,
    ];
    const unmerged = all.find(({ updates }) => !covers(held, updates)) ?? all[0];
    const received = unmerged === undefined ? [] : [unmerged.sentence];
    const [wrong] = this.#audit.check(() => {
      if (!isWrong || unmerged === undefined) return null;
      const key = message.type === "objects" ? message.records[all.indexOf(unmerged)]!.key : "";
      const sides = [host, from].map((each) => this.#audit.latest(each, key));
      return { text: clauses.join("; "), news: namesOf(unmerged.updates), sides, received };
    });
    return [...(isNew ? received : []), wrong ?? this.#say(step, host, clauses, received)];
  }

  #say(step: Step<Message>, host: string, clauses: readonly string[], causes: readonly Sentence[] = []): Sentence {
    const input = step.kind === "round" ? [] : [{ peer: step.from, sender: step.from, message: step.message }];
    const all = [...input, ...step.sent.map(({ to, message }) => ({ peer: to, sender: host, message }))];
    const names = all.flatMap(({ message, sender }) => updatesIn(message, sender).flatMap(namesOf));
    const about = [...(step.kind === "round" ? ["rounds"] : []), ...all.map(({ peer }) => peer)];
    // The sentence of a merge has said all that there is to say of its message.
    const isRoutine =
      all.every(({ message }) => message.type === "digest") || (names.length > 0 && clauses.length === 1);
    return this.#updates.step(host, clauses.join("; "), names, { about, causes }, isRoutine);
  }

  #sends({ sent }: Step<Message>, host: string): readonly string[] {
    const receivers = new Map<string, string[]>();
    for (const { to, message } of sent) {
      const text = messageText(message, host, to);
      receivers.set(text, [...(receivers.get(text) ?? []), to]);
      if (message.type !== "part") continue;
      const name = `${host} ${message.boot} ${message.transfer}`;
      const whole = this.#transfers.get(name) ?? [];
      for (const [i, byte] of message.bytes.entries()) whole[message.offset + i] = byte;
      this.#transfers.set(name, whole);
    }
    return [...receivers].map(([text, to]) => `sends ${text} to ${to.join(", ")}`);
  }

  #decoded({ from, message }: Input<Message>, { service: { type } }: Backend): readonly Payload[] {
    const payload = (what: string, updates: Contents, decode: () => unknown): Payload => {
      const text = `gets from ${from} ${what} ${describeContents(updates)}: ${shown(plainDecoded(decode))}`;
      // It is shown only as a cause.
      return { updates, sentence: this.#updates.say(text, [], { about: ["payload"] }) };
    };
    const carried = updatesIn(message, from);
    if (message.type === "delta") return [payload("the delta of", carried[0]!, () => decodeState(type, message.bytes))];
    return this.#recordsIn(message, from).map((record, i) =>
      record.kind === "state"
        ? payload("its whole state with", contentsOf(record.seen, record.key), () => decodeState(type, record.bytes))
        : payload("the operation", carried[i]!, () => decodeOp(type, record.bytes)),
    );
  }

  #recordsIn(message: Message, from: string): readonly StoreRecord[] {
    if (message.type === "operations") return message.entries;
    if (message.type === "objects") return message.records;
    if (message.type !== "part") return [];
    return [decodeRecord(Uint8Array.from(this.#transfers.get(`${from} ${message.boot} ${message.transfer}`)!))];
  }
}

function queueTexts(before: Status, { heldBackCount, unacknowledgedCount }: Status): readonly string[] {
  return [
    ...(heldBackCount === before.heldBackCount ? [] : [`now holds back ${heldBackCount}`]),
    ...(unacknowledgedCount === before.unacknowledgedCount
      ? []
      : [`now has ${unacknowledgedCount} queued for its peers`]),
  ];
}
