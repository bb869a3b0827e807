/**
 * The keys that a transaction has read, as spans. To bound its size, the set may cover more keys than were read, but
 * never fewer.
 */
import { type Bytes, compareBytes } from "../kit/byte-string.ts";
import type { Span } from "../ranges/keys.ts";

export class ReadSet {
  readonly #bytesMax: number;
  #spans: Span[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(span: Span): void {
    this.#spans.push(span);
    this.#bytes += sizeOf(span);
    if (this.#bytes <= this.#bytesMax) return;
    const merged = this.spans();
    // Collapse to one span unless merging frees half of the budget. Otherwise every further read would sort all spans
    // again.
    const isSmall = sizeOfAll(merged) <= this.#bytesMax / 2;
    this.#spans = isSmall ? merged : [{ start: merged[0]!.start, end: merged.at(-1)!.end }];
    this.#bytes = sizeOfAll(this.#spans);
  }

  /** Returns the read spans in ascending order, with overlapping and adjacent spans merged. */
  spans(): Span[] {
    const merged: { start: Bytes; end: Bytes | null }[] = [];
    for (const { start, end } of this.#spans.toSorted((a, b) => compareBytes(a.start, b.start))) {
      const last = merged.at(-1);
      if (last === undefined || (last.end !== null && last.end < start)) merged.push({ start, end });
      else if (last.end !== null && (end === null || end > last.end)) last.end = end;
    }
    return merged;
  }
}

function sizeOf({ start, end }: Span): number {
  return start.length + (end?.length ?? 0) + 5;
}

function sizeOfAll(spans: readonly Span[]): number {
  return spans.reduce((sum, span) => sum + sizeOf(span), 0);
}
