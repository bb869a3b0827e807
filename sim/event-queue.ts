/**
 * The event queue: a binary heap on (timeUs, tie order, sequence) in typed arrays, with positions, so that a cancelled
 * event leaves it at once.
 *
 * The tie order is not stored but asked for when two times are equal, which is rare: it is a pure function of what the
 * event is, decided by the strategy of the run. When the strategy changes, `rebuild` restores the heap.
 */

import { assertInvariant } from "./invariant.ts";

/** Says where an event goes among those at the same time; smaller runs first, equal means by sequence. */
export type TieOrder = (tieKey: number, timeUs: number) => number;

/** What the queue keeps for an event; the queue owns these objects and uses them again. */
export type QueuedEvent<K, O> = {
  id: number;
  timeUs: number;
  tieKey: number;
  sequence: number;
  isSync: boolean;
  kind: K;
  owner: O;
  a: unknown;
  b: unknown;
};

const SLOTS_MAX = 1 << 22;

/** An integer out of a Float64Array is a float to V8, which then boxes every field that it, or a sum with it, is put in. */
function unboxed(integer: number): number {
  return integer < 0x8000_0000 ? integer | 0 : integer;
}

export class EventQueue<K, O> {
  #tieOrder: TieOrder;
  #size = 0;
  #sequence = 0;
  // By slot.
  #seq: Float64Array;
  #tie: Int32Array;
  #sync: Uint8Array;
  #generation: Uint32Array;
  #position: Int32Array;
  #kind: (K | null)[] = [];
  #owner: (O | null)[] = [];
  #a: unknown[] = [];
  #b: unknown[] = [];
  #free: Int32Array;
  #freeCount = 0;
  #slotCount = 0;
  // By place in the heap: the slot. Invariant: #position[#heap[i]] === i.
  #heap: Int32Array;
  /** By place too: a comparison then reads two neighbours. */
  #time: Float64Array;
  /**
   * Place 0 was popped, and still counts in #size. Most events schedule one that is due soon: it sinks from there by a step
   * or two, where the last one would sink through the whole heap, and the new one rise again.
   */
  #isRootVacant = false;

  constructor(tieOrder: TieOrder, capacity = 1024) {
    this.#tieOrder = tieOrder;
    this.#time = new Float64Array(capacity);
    this.#seq = new Float64Array(capacity);
    this.#tie = new Int32Array(capacity);
    this.#sync = new Uint8Array(capacity);
    this.#generation = new Uint32Array(capacity);
    this.#position = new Int32Array(capacity);
    this.#free = new Int32Array(capacity);
    this.#heap = new Int32Array(capacity);
  }

  get size(): number {
    return this.#isRootVacant ? this.#size - 1 : this.#size;
  }

  /** The time of the next event; Infinity when there is none. */
  get nextTimeUs(): number {
    this.#fillRoot();
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#time[0]!;
  }

  /** Whose the next event is; null when there is none. */
  get nextOwner(): O | null {
    this.#fillRoot();
    return this.#size === 0 ? null : this.#owner[this.#heap[0]!]!;
  }

  get nextKind(): K | null {
    this.#fillRoot();
    return this.#size === 0 ? null : this.#kind[this.#heap[0]!]!;
  }

  /** Gives the next event a later time, behind what was put off to it before; it keeps its id. */
  postponeNext(timeUs: number): void {
    this.#fillRoot();
    const slot = this.#heap[0]!; // there is one
    this.#seq[slot] = this.#sequence++;
    this.#down(0, slot, timeUs);
  }

  /** Adds an event and returns its id. Throws RangeError beyond four million pending events. */
  push(timeUs: number, tieKey: number, kind: K, owner: O, a: unknown, b: unknown, isSync: boolean): number {
    const slot = this.#freeCount > 0 ? this.#free[--this.#freeCount]! : this.#newSlot();
    this.#seq[slot] = this.#sequence++;
    this.#tie[slot] = tieKey;
    this.#sync[slot] = isSync ? 1 : 0;
    this.#kind[slot] = kind;
    this.#owner[slot] = owner;
    this.#a[slot] = a;
    this.#b[slot] = b;
    if (this.#isRootVacant) this.#down(0, slot, timeUs);
    else this.#up(this.#size++, slot, timeUs);
    this.#isRootVacant = false;
    return this.#generation[slot]! * SLOTS_MAX + slot;
  }

  /** Takes the next event into `into`; false when there is none. */
  pop(into: QueuedEvent<K, O>): boolean {
    this.#fillRoot();
    if (this.#size === 0) return false;
    const slot = this.#heap[0]!;
    into.id = this.#generation[slot]! * SLOTS_MAX + slot;
    into.timeUs = unboxed(this.#time[0]!);
    into.tieKey = this.#tie[slot]!;
    into.sequence = unboxed(this.#seq[slot]!);
    into.isSync = this.#sync[slot] === 1;
    into.kind = this.#kind[slot] as K;
    into.owner = this.#owner[slot] as O;
    into.a = this.#a[slot];
    into.b = this.#b[slot];
    this.#release(slot);
    this.#isRootVacant = true;
    return true;
  }

  has(id: number): boolean {
    return this.#slotOf(id) >= 0;
  }

  /** Removes a pending event; false when it is not pending. */
  cancel(id: number): boolean {
    this.#fillRoot();
    const slot = this.#slotOf(id);
    if (slot < 0) return false;
    this.#fill(this.#position[slot]!);
    this.#release(slot);
    return true;
  }

  /** Gives a pending event another time; it keeps its sequence. False when it is not pending. */
  move(id: number, timeUs: number): boolean {
    this.#fillRoot();
    const slot = this.#slotOf(id);
    if (slot < 0) return false;
    this.#settle(this.#position[slot]!, slot, timeUs);
    return true;
  }

  /** Restores the heap after the tie order has changed its mind. */
  rebuild(tieOrder: TieOrder): void {
    this.#fillRoot();
    this.#tieOrder = tieOrder;
    for (let i = (this.#size >> 1) - 1; i >= 0; i--) this.#down(i, this.#heap[i]!, this.#time[i]!);
  }

  /** Throws when the heap does not hold together. */
  assertSound(): void {
    this.#fillRoot();
    for (let i = 0; i < this.#size; i++) {
      const slot = this.#heap[i]!;
      assertInvariant(this.#position[slot] === i, `event ${slot} is at place ${i} of the queue`);
      // Ties are left out: to ask for their order is a draw, which `choices` would count.
      const parentUs = this.#time[(i - 1) >> 1] ?? 0;
      assertInvariant(parentUs <= this.#time[i]!, `event ${slot} is not earlier than the one above it`);
    }
  }

  #slotOf(id: number): number {
    const slot = id & (SLOTS_MAX - 1);
    const isPending = slot < this.#slotCount && this.#generation[slot] === Math.floor(id / SLOTS_MAX);
    return isPending && this.#position[slot]! >= 0 ? slot : -1;
  }

  #newSlot(): number {
    const slot = this.#slotCount++;
    if (slot >= SLOTS_MAX) throw new RangeError(`event queue: more than ${SLOTS_MAX} events are pending`);
    if (slot >= this.#time.length) this.#grow();
    this.#kind.push(null);
    this.#owner.push(null);
    this.#a.push(undefined);
    this.#b.push(undefined);
    return slot;
  }

  #grow(): void {
    const capacity = this.#time.length * 2;
    const wider = <T extends Float64Array | Int32Array | Uint32Array | Uint8Array>(from: T, to: T): T => {
      to.set(from);
      return to;
    };
    this.#time = wider(this.#time, new Float64Array(capacity));
    this.#seq = wider(this.#seq, new Float64Array(capacity));
    this.#tie = wider(this.#tie, new Int32Array(capacity));
    this.#sync = wider(this.#sync, new Uint8Array(capacity));
    this.#generation = wider(this.#generation, new Uint32Array(capacity));
    this.#position = wider(this.#position, new Int32Array(capacity));
    this.#free = wider(this.#free, new Int32Array(capacity));
    this.#heap = wider(this.#heap, new Int32Array(capacity));
  }

  #release(slot: number): void {
    this.#position[slot] = -1;
    this.#generation[slot] = (this.#generation[slot]! + 1) & 0x7fffffff;
    // Payloads are dropped at once: a dead host's memory must not hang on a free slot.
    this.#kind[slot] = null;
    this.#owner[slot] = null;
    this.#a[slot] = undefined;
    this.#b[slot] = undefined;
    this.#free[this.#freeCount++] = slot;
  }

  #fillRoot(): void {
    if (!this.#isRootVacant) return;
    this.#isRootVacant = false;
    this.#fill(0);
  }

  /** The last event of the heap takes the place of one that has left. */
  #fill(place: number): void {
    const last = --this.#size;
    if (place < last) this.#settle(place, this.#heap[last]!, this.#time[last]!);
  }

  /** Is the event in slot `x`, due at `timeUs`, ahead of that at this place of the heap? */
  #isBefore(x: number, timeUs: number, place: number): boolean {
    const otherUs = this.#time[place]!;
    return timeUs === otherUs ? this.#winsTie(x, this.#heap[place]!, timeUs) : timeUs < otherUs;
  }

  /** Apart from #isBefore, which is then small enough to be inlined. */
  #winsTie(x: number, y: number, timeUs: number): boolean {
    const kx = this.#tie[x]!;
    const ky = this.#tie[y]!;
    if (kx !== ky) {
      const ox = this.#tieOrder(kx, timeUs);
      const oy = this.#tieOrder(ky, timeUs);
      if (ox !== oy) return ox < oy;
    }
    return this.#seq[x]! < this.#seq[y]!;
  }

  #settle(place: number, slot: number, timeUs: number): void {
    if (place > 0 && this.#isBefore(slot, timeUs, (place - 1) >> 1)) this.#up(place, slot, timeUs);
    else this.#down(place, slot, timeUs);
  }

  #up(from: number, slot: number, timeUs: number): void {
    let place = from;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (!this.#isBefore(slot, timeUs, parent)) break;
      this.#put(place, this.#heap[parent]!, this.#time[parent]!);
      place = parent;
    }
    this.#put(place, slot, timeUs);
  }

  #down(from: number, slot: number, timeUs: number): void {
    const heap = this.#heap;
    const time = this.#time;
    const size = this.#size;
    let place = from;
    for (let child = place * 2 + 1; child < size; child = place * 2 + 1) {
      if (child + 1 < size) {
        const leftUs = time[child]!;
        const rightUs = time[child + 1]!;
        // As a sum, without a branch: no processor predicts which child is due first.
        child += +(leftUs === rightUs ? this.#winsTie(heap[child + 1]!, heap[child]!, leftUs) : false);
        child += +(rightUs < leftUs);
      }
      if (this.#isBefore(slot, timeUs, child)) break;
      this.#put(place, heap[child]!, time[child]!);
      place = child;
    }
    this.#put(place, slot, timeUs);
  }

  #put(place: number, slot: number, timeUs: number): void {
    this.#heap[place] = slot;
    this.#time[place] = timeUs;
    this.#position[slot] = place;
  }
}
