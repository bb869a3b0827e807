/** The column families of an open database. All share one tree: each stored key begins with its family's number. */
import { invalid } from "../storage/arguments.ts";
import { type Settings, VALUE_BYTES_MAX } from "./options.ts";
import type { FamilyOptions } from "./types.ts";

export class Families {
  /** The families' names, indexed by family number. */
  readonly names: readonly string[];
  readonly options: readonly FamilyOptions[];
  readonly hasFilters: boolean;
  readonly #numbers: ReadonlyMap<string, number>;

  constructor(names: readonly string[], declared: Settings["families"]) {
    this.names = names;
    this.options = names.map((name) => (Object.hasOwn(declared, name) ? { ...declared[name] } : {}));
    this.hasFilters = this.options.some(({ filter }) => filter !== undefined);
    this.#numbers = new Map(names.map((name, number) => [name, number]));
  }

  numberOf(name: string): number {
    const number = this.#numbers.get(name);
    if (number === undefined) throw invalid(`There is no family "${String(name)}". Declare it in the option families.`);
    return number;
  }

  checkMerges(family: number): void {
    if (this.options[family]!.merge === undefined)
      throw invalid(`The family "${this.names[family]}" has no merge operator.`);
  }

  /**
   * Applies the family's merge operator to `base` and `operands` (newest first). The operator may keep or change the
   * arrays.
   */
  merge(storedKey: Uint8Array, base: Uint8Array | undefined, operands: readonly Uint8Array[]): Uint8Array {
    const family = storedKey[0]!;
    this.checkMerges(family);
    const operator = this.options[family]!.merge!;
    const key = storedKey.slice(1);
    let value = base;
    try {
      for (let i = operands.length - 1; i >= 0; i--) value = checkValue(operator(value, operands[i]!, key));
    } catch (cause) {
      throw invalid(`The merge operator of family "${this.names[family]}" failed: ${String(cause)}`, { cause });
    }
    return new Uint8Array(value!);
  }

  /** Runs the family's compaction filter on a value. Returns the value to keep, or null if the filter deletes it. */
  filter(storedKey: Uint8Array, value: Uint8Array): Uint8Array | null {
    const family = storedKey[0]!;
    try {
      const result = this.options[family]!.filter!(storedKey.slice(1), value.slice());
      return result === true ? value : result === false ? null : checkValue(result);
    } catch (cause) {
      throw invalid(`The compaction filter of family "${this.names[family]}" failed: ${String(cause)}`, { cause });
    }
  }
}

function checkValue(value: Uint8Array): Uint8Array {
  if (value instanceof Uint8Array && value.length <= VALUE_BYTES_MAX) return value;
  throw new TypeError(`the result is not a Uint8Array of at most ${VALUE_BYTES_MAX} bytes.`);
}
