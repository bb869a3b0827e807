/** Rules for a replica of many objects: which objects it pushes, and what it does with those that arrive. */
import type { Boot, ModeRules, Turn } from "./boot.ts";
import { Comparisons } from "./comparisons.ts";
import type { Copies } from "./copies.ts";
import { countOf, covers, isSame, joined } from "./counts.ts";
import { type Input, type KeyedMessage, type Sent, type Status, seenOf } from "./step.ts";

/** An object with an own update is repeated until it is acknowledged. One that a comparison has found goes once. */
type Debt = { readonly isRepeated: boolean; readonly dueRound: number; passedBy?: Set<string> };

export class KeyedRules implements ModeRules<KeyedMessage> {
  readonly answer = "have";
  readonly #boot: Boot;
  readonly #copies: Copies;
  readonly #comparisons: Comparisons;
  /** By peer and key, those that have waited longest first. */
  readonly #debts: ReadonlyMap<string, Map<string, Debt>>;

  constructor(boot: Boot, copies: Copies) {
    this.#boot = boot;
    this.#copies = copies;
    this.#comparisons = new Comparisons(boot);
    this.#debts = new Map(boot.peers.map((peer) => [peer, new Map()]));
  }

  made(): void {}

  stored(key: string): void {
    for (const debts of this.#debts.values()) repeat(debts, key, 0);
  }

  forget(peer: string): void {
    for (const key of this.#copies.waitingKeys) repeat(this.#debts.get(peer)!, key, 0); // only peers get here
  }

  /** What is durable is not public; the monitor of the disks checks that. */
  isTruthful({ to, message }: Sent<KeyedMessage>, status: Status): boolean {
    const actor = this.#boot.actorOf(to);
    return (
      message.type !== "have" || message.acks.every(({ key, count }) => count <= countOf(seenOf(status, key), actor))
    );
  }

  status({ unacknowledgedCount }: Status): void {
    let count = 0;
    for (const debts of this.#debts.values()) count += debts.size;
    if (unacknowledgedCount < count)
      this.#boot.violate("crdt-releases", `queues ${unacknowledgedCount} objects, though peers may lack ${count}`);
  }

  round(turn: Turn<KeyedMessage>): void {
    for (const [peer, debts] of this.#debts) if (debts.size > 0) this.#demandObjects(turn, peer, debts);
    this.#comparisons.round(turn);
  }

  /** Due objects share what comparing leaves of the budget. A larger one goes alone, in every second round. */
  #demandObjects(turn: Turn<KeyedMessage>, peer: string, debts: Map<string, Debt>): void {
    const boot = this.#boot;
    const { roundBytesMax, hasSlack } = boot.options;
    const bytesMax = Math.floor(roundBytesMax - roundBytesMax / boot.tuning.comparingShare);
    let due = [...debts.keys()].filter((key) => debts.get(key)!.dueRound <= boot.rounds);
    if (due.length === 0) return;
    const sent = hasSlack ? turn.claimJoined("objects", peer, "records") : turn.claim("objects", peer);
    let bytes = 0;
    const fits = (size: number): boolean => bytes + size <= bytesMax || (bytes === 0 && !boot.isForPieces);
    // The order is free, as long as no object overtakes the same one twice.
    const overtakes = (key: string, debt: Debt): boolean => {
      debt.passedBy ??= new Set();
      return !hasSlack || debt.passedBy.size === debt.passedBy.add(key).size;
    };
    if (sent?.message.records.length === 0) boot.violate("crdt-traffic", `sent ${peer} an empty list of objects`);
    sent?.message.records.forEach(({ key, seen }, i) => {
      const size = sent.sizes[i] ?? 0;
      const what = `sent ${peer} the object ${key}, which was`;
      if (!due.includes(key)) boot.violate("crdt-traffic", `${what} not due`);
      else if (!fits(size)) boot.violate("crdt-traffic", `${what} too large for the round's budget`);
      else if (!isSame(seen, seenOf(turn.before, key))) boot.violate("crdt-traffic", `${what} out of date`);
      else if (due.slice(0, due.indexOf(key)).some((other) => overtakes(key, debts.get(other)!)))
        boot.violate("crdt-progress", `sent ${peer} ${key} before one that has waited longer`);
      due = due.filter((other) => other !== key);
      bytes += size;
      if (debts.get(key)?.isRepeated === true) repeat(debts, key, boot.rounds + boot.tuning.retryRounds);
      else debts.delete(key);
    });
    boot.spend(peer, bytes, true);
    const [next] = due;
    const hasRoom = (key: string): boolean => fits(boot.probe.keyed?.sizeOf(key) ?? 0);
    if (next !== undefined && (hasSlack ? due.every(hasRoom) : hasRoom(next)))
      boot.violate("crdt-progress", `did not send ${peer} the object ${next}, which it may lack`);
  }

  message(turn: Turn<KeyedMessage>, { from: peer, message, isSpoiled }: Input<KeyedMessage>): void {
    const debts = this.#debts.get(peer)!; // only peers get here
    if (message.type === "nodes") this.#comparisons.takeNodes(turn, peer, message);
    else if (message.type === "objects") this.#takeObjects(turn, peer, message, isSpoiled);
    else if (message.type === "have") {
      for (const { key, count } of message.acks) {
        this.#copies.take(peer, key, count);
        if (count >= countOf(turn.seen(key), this.#boot.actor)) debts.delete(key);
      }
    } else {
      const keys = message.type === "want" ? message.keys : this.#comparisons.takeBucket(turn, peer, message);
      for (const key of keys.filter((it) => turn.before.objects.has(it)))
        debts.set(key, { isRepeated: false, ...debts.get(key), dueRound: 0 });
    }
  }

  #takeObjects(
    turn: Turn<KeyedMessage>,
    peer: string,
    { records }: KeyedMessage & { readonly type: "objects" },
    isSpoiled: boolean,
  ): void {
    const actor = this.#boot.actorOf(peer);
    const due = records.map(({ key, seen }) => {
      const isNews = !covers(turn.seen(key), seen);
      if (isNews && !isSpoiled) turn.bring(joined(turn.seen(key), seen), key);
      return { key, count: isNews && !isSpoiled ? countOf(seen, actor) : 0 };
    });
    // The acknowledgements are for the newest boot of the peer, which may change while the disk works.
    const isEnough = (count: number, i: number): boolean =>
      count >= due[i]!.count || actor !== this.#boot.actorOf(peer);
    turn.owed = {
      isAnswer: (have) =>
        have.type === "have" &&
        have.acks.length === due.length &&
        have.acks.every(({ key, count }, i) => key === due[i]!.key && isEnough(count, i)),
    };
  }
}

function repeat(debts: Map<string, Debt>, key: string, dueRound: number): void {
  debts.delete(key);
  debts.set(key, { isRepeated: true, dueRound });
}
