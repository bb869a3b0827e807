/**
 * Numbers the recurring strings of one encoded value, such as the names of replicas, in order of first appearance.
 *
 * An operation contains only a few names, but a state may contain thousands. A small table is searched as an array, and
 * a larger table gets a map.
 */

const SCANNED_MAX = 8;

export class NameTable {
  // Invariant: `#numbers` is null, or maps every name in `#names` to its position.
  readonly #names: string[] = [];
  #numbers: Map<string, number> | null = null;

  get size(): number {
    return this.#names.length;
  }

  /** Returns the name with this number, which must be less than `size`. */
  at(number: number): string {
    return this.#names[number]!;
  }

  /** Returns the number of `name`, or -1 if it is not in the table. */
  numberOf(name: string): number {
    return this.#numbers === null ? this.#names.indexOf(name) : (this.#numbers.get(name) ?? -1);
  }

  /** Adds a name, which must not be in the table yet. */
  add(name: string): void {
    const { size } = this;
    this.#names.push(name);
    if (this.#numbers !== null) this.#numbers.set(name, size);
    else if (size >= SCANNED_MAX) this.#numbers = new Map(this.#names.map((known, i) => [known, i]));
  }
}
