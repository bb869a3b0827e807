/**
 * A compact set of integers that are added almost in order, such as the indexes of finished runs. It uses a bitmap for
 * each block of numbers, and replaces a full block with a marker.
 */
const BLOCK = 1 << 15;

type Block = { readonly bits: Uint8Array; count: number };

export class IndexSet {
  readonly #blocks: Map<number, Block | "full"> = new Map();

  has(index: number): boolean {
    const block = this.#blocks.get(Math.floor(index / BLOCK));
    if (block === undefined || block === "full") return block === "full";
    const at = index % BLOCK;
    return (block.bits[at >> 3]! & (1 << (at & 7))) !== 0;
  }

  /** Adds an index. Returns false if it was already in the set. */
  add(index: number): boolean {
    if (this.has(index)) return false;
    const number = Math.floor(index / BLOCK);
    const block = (this.#blocks.get(number) as Block | undefined) ?? { bits: new Uint8Array(BLOCK >> 3), count: 0 };
    const at = index % BLOCK;
    block.bits[at >> 3]! |= 1 << (at & 7);
    block.count++;
    this.#blocks.set(number, block.count === BLOCK ? "full" : block);
    return true;
  }
}
