/** Produces the sentences of a failure's explanation about the messages that replicas send, receive and refuse. */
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

/**
 * One delta, operation or state in a received message: the updates that it contains, and a sentence that shows its
 * decoded content.
 */
export type Payload = { readonly updates: Contents; readonly sentence: Sentence };

export class Exchanges {
  readonly #updates: Updates;
  readonly #audit: Audit;
  /** The bytes sent so far of each full-state transfer, by sender, boot and transfer number. */
  readonly #transfers: Map<string, number[]> = new Map();
  /**
   * The hosts that may be holding back an operation that a fault made undecodable. Such a host may legitimately refuse
   * it later, when its dependencies have arrived.
   */
  readonly #holdingSpoiled: Set<string> = new Set();
  /**
   * The decoded payloads of the message that is being handled. Null until they are first needed, normally when the
   * replica merges one.
   */
  #payloads: readonly Payload[] | null = null;
  /** True if the replica has marked the message that it is handling as stale, that is, from or for an earlier boot. */
  isStale = false;

  constructor(updates: Updates, audit: Audit) {
    this.#updates = updates;
    this.#audit = audit;
  }

  /**
   * Returns the decoded payloads of the message that is being handled. `isNew` is true on the first call for that
   * message, so the caller can print them once.
   */
  payloadsOf(input: Input<Message>, store: Backend): { readonly all: readonly Payload[]; readonly isNew: boolean } {
    const isNew = this.#payloads === null;
    this.#payloads ??= this.#decoded(input, store);
    return { all: this.#payloads, isNew };
  }

  /**
   * Returns the sentences for one replication step: the received message or the start of a round, and what the replica
   * sent in response.
   */
  sentences(step: Step<Message>, host: string, store: Backend): readonly Sentence[] {
    const actions = [...this.#sends(step, host), ...queueTexts(step.before, step.after)];
    if (step.kind === "round")
      return [this.#say(step, host, ["begins a round", ...(actions.length > 0 ? actions : ["sends nothing"])])];
    const { from, message, isSpoiled } = step;
    const what = `${messageText(message, from, host)} from ${from}${isSpoiled ? ", which a fault made undecodable" : ""}`;
    if (step.kind === "handled")
      return actions.length === 0 ? [] : [this.#say(step, host, [`finishes ${what}`, ...actions])];

    const isStale = this.isStale;
    const isMerged = this.#payloads !== null;
    const isRefused = step.after.refusedCount > step.before.refusedCount;
    if (isSpoiled && step.after.heldBackCount > 0) this.#holdingSpoiled.add(host);
    // Correct replicas never send conflicting updates, so refusing an undamaged message shows a bug in the sender or
    // the receiver.
    const isWrong = isRefused && !isSpoiled && !this.#holdingSpoiled.has(host);
    if (step.after.heldBackCount === 0) this.#holdingSpoiled.delete(host);
    const held = contentsOf(store.held());
    const isLacking = !updatesIn(message, from).every((each) => covers(held, each));
    const { all, isNew } =
      isWrong || (isLacking && !isSpoiled && !isStale) ? this.payloadsOf(step, store) : { all: [], isNew: false };
    this.isStale = false;
    this.#payloads = null;
    const verb = isRefused ? "refuses" : isMerged ? "has handled" : "gets";
    const clauses = [
      isStale ? `ignores ${what}, which is from or for another boot` : `${verb} ${what}`,
      ...(isLacking ? [`still holds ${describeContents(held)}`] : []),
      ...actions,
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
    // A step is routine if it only exchanges digests, or only delivers updates, which the merge's own sentence already
    // describes.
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
      // The sentence is tied to no update, so an explanation shows it only as the cause of another sentence.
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
