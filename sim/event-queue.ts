/**
 * The event queue: a binary heap ordered by (time, tie order, sequence number), stored in typed arrays. It tracks each
 * event's position in the heap, so a cancelled event is removed immediately.
 *
 * The tie order is not stored. It is a pure function of the event, set by the run's strategy, and is computed only when
 * two times are equal, which is rare. If the function changes, `rebuild` restores the heap.
 */

import { assertInvariant } from "./invariant.ts";

/**
 * Returns the rank of an event among the events at the same time. Smaller ranks run first, and equal ranks run in the
 * order of scheduling.
 */
export type TieOrder = (tieKey: number, timeUs: number) => number;

/** The fields of a queued event. `pop` overwrites an existing object of this type, so copy it to keep it. */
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

/**
 * Converts an integer read from a Float64Array to a small integer if it fits. V8 treats the value as a float otherwise,
 * and boxes every field in which it, or a sum with it, is stored.
 */
function unboxed(integer: number): number {
  return integer < 0x8000_0000 ? integer | 0 : integer;
}

export class EventQueue<K, O> {
  #tieOrder: TieOrder;
  #size = 0;
  #sequence = 0;
  // The following arrays are indexed by slot. Each pending event occupies one slot.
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
  // The slot of the event at each position of the heap. Invariant: #position[#heap[i]] === i.
  #heap: Int32Array;
  /**
   * The time of the event at each position of the heap. It is indexed by position, not by slot, so that comparing
   * siblings reads adjacent memory.
   */
  #time: Float64Array;
  /**
   * True if the root was popped and not yet refilled; it still counts in `#size`. Most events schedule another that is
   * due soon. That event can take the root and sink a level or two. Refilling at once would sink the last event through
   * the whole heap, and then raise the new one.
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

  /** The time of the next event, or Infinity if the queue is empty. */
  get nextTimeUs(): number {
    this.#fillRoot();
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#time[0]!;
  }

  /** The owner of the next event, or null if the queue is empty. */
  get nextOwner(): O | null {
    this.#fillRoot();
    return this.#size === 0 ? null : this.#owner[this.#heap[0]!]!;
  }

  get nextKind(): K | null {
    this.#fillRoot();
    return this.#size === 0 ? null : this.#kind[this.#heap[0]!]!;
  }

  /**
   * Moves the next event to a later time, and gives it a new sequence number, so that it follows events postponed to
   * that time earlier. The event keeps its ID.
   */
  postponeNext(timeUs: number): void {
    this.#fillRoot();
    const slot = this.#heap[0]!; // The caller has checked that the queue is not empty.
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

  /** Removes the next event and copies its fields into `into`. Returns false if the queue is empty. */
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

  /** Removes a pending event. Returns false if the event is not pending. */
  cancel(id: number): boolean {
    this.#fillRoot();
    const slot = this.#slotOf(id);
    if (slot < 0) return false;
    this.#fill(this.#position[slot]!);
    this.#release(slot);
    return true;
  }

  /**
   * Changes the time of a pending event, which keeps its sequence number. Returns false if the event is not pending.
   */
  move(id: number, timeUs: number): boolean {
    this.#fillRoot();
    const slot = this.#slotOf(id);
    if (slot < 0) return false;
    this.#settle(this.#position[slot]!, slot, timeUs);
    return true;
  }

  /** Replaces the function that orders simultaneous events, and restores the heap order. */
  rebuild(tieOrder: TieOrder): void {
    this.#fillRoot();
    this.#tieOrder = tieOrder;
    for (let i = (this.#size >> 1) - 1; i >= 0; i--) this.#down(i, this.#heap[i]!, this.#time[i]!);
  }

  /** Throws if the heap's invariants are violated. */
  assertSound(): void {
    this.#fillRoot();
    for (let i = 0; i < this.#size; i++) {
      const slot = this.#heap[i]!;
      assertInvariant(this.#position[slot] === i, `event ${slot} is at place ${i} of the queue`);
      // Do not check the order of simultaneous events: computing it is a random draw, which would be recorded among the
      // run's choices.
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
    // Clear the references immediately, so that a free slot does not keep a dead host's memory alive.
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

  /** Fills a vacated position of the heap with the heap's last event. */
  #fill(place: number): void {
    const last = --this.#size;
    if (place < last) this.#settle(place, this.#heap[last]!, this.#time[last]!);
  }

  /** True if the event in slot `x`, due at `timeUs`, must run before the event at heap position `place`. */
  #isBefore(x: number, timeUs: number, place: number): boolean {
    const otherUs = this.#time[place]!;
    return timeUs === otherUs ? this.#winsTie(x, this.#heap[place]!, timeUs) : timeUs < otherUs;
  }

  /**
   * True if the event in slot `x` must run before the simultaneous event in slot `y`. This is separate from
   * `#isBefore`, so that that method is small enough to be inlined.
   */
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
        // Select the earlier child by addition instead of a branch, because the processor cannot predict this
        // comparison.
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
