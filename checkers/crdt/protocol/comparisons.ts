/**
 * Rules for comparing Merkle trees. The monitor computes no digest: it knows the objects of both sides, and so where a
 * comparison must descend, and where it must stop.
 */
import type { Boot, Turn } from "./boot.ts";
import { isSame } from "./counts.ts";
import { type KeyedMessage, type Status, seenOf } from "./step.ts";

const FANOUT = 16;
const LEVELS = 3;
/** What the budget is charged for a node, and for a key with its digest. */
const NODE_BYTES = 10;
const sizeOf = (key: string): number => key.length * 3 + 11;

type Bucket = KeyedMessage & { readonly type: "bucket" };

export class Comparisons {
  readonly #boot: Boot;

  constructor(boot: Boot) {
    this.#boot = boot;
  }

  round(turn: Turn<KeyedMessage>): void {
    const boot = this.#boot;
    const root = turn.claim("nodes");
    const isOverdue = boot.isSummaryOverdue(root !== undefined);
    if (root === undefined) {
      if (isOverdue && boot.peers.every((peer) => boot.bytesLeft(peer) >= NODE_BYTES))
        boot.violate("crdt-progress", `sent the root of its tree to nobody in round ${boot.rounds}`);
      return;
    }
    const { level, nodes } = root.message;
    // It may have been sent before the objects, which can exceed the budget.
    boot.spend(root.to, NODE_BYTES, boot.options.hasSlack === true);
    if (level !== 0 || nodes.length !== 1 || nodes[0]!.digest !== boot.probe.keyed?.digest())
      boot.violate("crdt-traffic", "began a comparison with something other than its digest");
  }

  takeNodes(turn: Turn<KeyedMessage>, peer: string, message: KeyedMessage & { readonly type: "nodes" }): void {
    const boot = this.#boot;
    const shift = 4 * (LEVELS - message.level);
    const places = new Set(this.#differing(turn, message).map((key) => boot.options.bucketOf(key) >> shift));
    const differing = message.nodes.map(({ index }) => index).filter((index) => places.has(index));
    if (message.level === LEVELS) {
      this.#demandBuckets(turn, peer, differing);
      return;
    }
    // Whole families of children, or as much of one as fits.
    const room = Math.floor(boot.bytesLeft(peer) / NODE_BYTES);
    const due = Math.min(differing.length * FANOUT, room < FANOUT ? room : room - (room % FANOUT));
    if (due === 0) return;
    const reply = turn.claim("nodes", peer)?.message;
    const named = new Set(reply?.nodes.map(({ index }) => index).filter((at) => places.has(Math.floor(at / FANOUT))));
    boot.spend(peer, (reply?.nodes.length ?? 0) * NODE_BYTES, false);
    if (reply?.level !== message.level + 1 || named.size !== due || reply.nodes.length !== due)
      boot.violate(
        "crdt-progress",
        `did not send ${peer} the ${due} nodes below those that differ at level ${message.level}`,
      );
  }

  #demandBuckets(turn: Turn<KeyedMessage>, peer: string, differing: readonly number[]): void {
    const boot = this.#boot;
    const open = new Set(differing);
    for (let sent = turn.claim("bucket", peer); sent !== undefined; sent = turn.claim("bucket", peer)) {
      const { index, isFirst, isLast, entries } = sent.message;
      const all = this.#keysOf(turn.before, index);
      const start = entries.length === 0 ? 0 : all.indexOf(entries[0]!.key);
      const isWhole = this.#fitsWhole(peer, all);
      const due = this.#fitting(peer, all.slice(isWhole ? 0 : start));
      const isTrue = isFirst === (start === 0) && isLast === (start + entries.length === all.length);
      const what = `sent ${peer} a list of bucket ${index}`;
      if (!open.delete(index)) boot.violate("crdt-traffic", `${what}, which was not due`);
      else if (entries.map(({ key }) => key).join() !== due.join())
        boot.violate("crdt-traffic", `${what} with other keys than [${due.join(", ")}]`);
      else if (!isTrue) boot.violate("crdt-traffic", `${what} that misstates where the bucket begins or ends`);
    }
    for (const index of open) {
      if (this.#fitsWhole(peer, this.#keysOf(turn.before, index)))
        boot.violate("crdt-progress", `did not list bucket ${index} for ${peer}, though it differs`);
    }
  }

  /** Demands a request for the listed objects that differ. Returns the keys in the listed range that the peer may lack. */
  takeBucket(turn: Turn<KeyedMessage>, peer: string, bucket: Bucket): string[] {
    const differing = new Set(this.#differing(turn, bucket));
    const listed = bucket.entries.map(({ key }) => key);
    const due = this.#fitting(
      peer,
      listed.filter((key) => differing.has(key)),
    );
    if (due.length > 0 && turn.claim("want", peer)?.message.keys.join() !== due.join())
      this.#boot.violate("crdt-progress", `did not ask ${peer} for exactly the objects that differ: ${due.join(", ")}`);
    const isInRange = (key: string): boolean =>
      (bucket.isFirst || key >= listed[0]!) && (bucket.isLast || key <= listed.at(-1)!);
    return this.#keysOf(turn.before, bucket.index).filter((key) => differing.has(key) && isInRange(key));
  }

  /** The objects that differ between this replica and the sender of the message. */
  #differing({ before }: Turn<KeyedMessage>, message: KeyedMessage): string[] {
    const origin = this.#boot.shared.origins.get(message) ?? before;
    const keys = [...before.objects.keys()];
    for (const key of origin.objects.keys()) if (!before.objects.has(key)) keys.push(key);
    return keys.filter((key) => !isSame(seenOf(before, key), seenOf(origin, key)));
  }

  #keysOf({ objects }: Status, bucket: number): string[] {
    const keys = [...objects.keys()].filter((key) => this.#boot.options.bucketOf(key) === bucket);
    return keys.sort((a, b) => (a < b ? -1 : 1));
  }

  #fitsWhole(peer: string, keys: readonly string[]): boolean {
    return keys.reduce((sum, key) => sum + sizeOf(key), 0) <= this.#boot.bytesLeft(peer);
  }

  /** Spends the budget on the first keys. One that exceeds the share that is kept for comparing may go alone. */
  #fitting(peer: string, keys: readonly string[]): string[] {
    const boot = this.#boot;
    const fitting: string[] = [];
    for (const key of keys) {
      const [size, left] = [sizeOf(key), boot.bytesLeft(peer)];
      const isLarge = size > boot.options.roundBytesMax / boot.tuning.comparingShare;
      if (size > left && !(fitting.length === 0 && left > 0 && isLarge)) break;
      boot.spend(peer, size, true);
      fitting.push(key);
    }
    return fitting;
  }
}
