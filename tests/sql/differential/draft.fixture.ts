/** The random choices for one statement, its literals and parameters, and the schema that it may use. */
import type { Random } from "../../../sim/random.ts";
import { samplesOf, type Type } from "./values.fixture.ts";

export type Column = {
  readonly name: string;
  readonly type: Type;
  /** Has a constraint or a modifier, so a write can fail in different ways for different rows. */
  readonly isConstrained: boolean;
  readonly isRequired: boolean;
  /** Statements leave it to its sequence. */
  readonly isGenerated?: boolean;
  /** The table whose `id` it references. */
  readonly parent?: string;
};

export type Table = {
  readonly name: string;
  readonly columns: readonly Column[];
  /** The columns that identify a row. The first is `id`. */
  readonly key: readonly Column[];
  /** The targets of ON CONFLICT. */
  readonly uniques: readonly string[];
  readonly indexes: readonly string[];
  /** Known values of `id`. */
  readonly ids: string[];
};

export type Parameter = { readonly type: Type; readonly text: string | null; readonly isBinary: boolean };

export type Statement = {
  readonly kind: string;
  readonly text: string;
  readonly parameters: readonly Parameter[];
  /** Its ORDER BY leaves no tie. The rows of other statements are compared in any order. */
  readonly isOrdered: boolean;
  readonly hasBinaryResults: boolean;
};

export function quote(text: string | null): string {
  return text === null ? "NULL" : `'${text.replaceAll("'", "''")}'`;
}

export class Draft {
  readonly random: Random;
  readonly tables: readonly Table[];
  readonly #parameters: Parameter[] = [];
  readonly hasParameters: boolean;
  #aliases = 0;
  isOrdered = false;

  constructor(random: Random, tables: readonly Table[], mayHaveParameters: boolean) {
    this.random = random;
    this.tables = tables;
    this.hasParameters = mayHaveParameters && this.chance(40);
  }

  chance(percent: number): boolean {
    return this.random.below(100) < percent;
  }

  pick<T>(items: readonly T[]): T {
    return this.random.pick(items);
  }

  /** One of the alternatives, which are separated by `|`. */
  oneOf(alternatives: string): string {
    return this.pick(alternatives.split("|"));
  }

  maybe(percent: number, make: () => string): string {
    return this.chance(percent) ? make() : "";
  }

  several<T>(min: number, max: number, make: (index: number) => T): T[] {
    return Array.from({ length: this.random.between(min, max) }, (_, index) => make(index));
  }

  /** From one to `max` different items. */
  some<T>(items: readonly T[], max: number): T[] {
    return [...new Set(this.several(1, max, () => this.pick(items)))];
  }

  alias(): string {
    return `r${++this.#aliases}`;
  }

  sample(type: Type, edgePercent: number = 15): string {
    const { common, edge } = samplesOf(type);
    return this.pick(this.chance(edgePercent) ? edge : common);
  }

  /** A literal or parameter whose type the context gives. Only that of an assignment is sure to be `type`. */
  untyped(type: Type, text: string | null, mayBeBinary: boolean = false): string {
    if (!this.hasParameters || this.chance(40)) return quote(text);
    this.#parameters.push({ type, text, isBinary: mayBeBinary && this.chance(50) });
    return `\0${this.#parameters.length - 1}\0`;
  }

  typed(type: Type, text: string | null): string {
    const bare = { int4: /^-?\d+$/, numeric: /^-?\d*[.e]-?\d+$/, bool: /^(true|false)$/ }[type as string];
    if (text !== null && bare?.test(text) && this.chance(75)) return text[0] === "-" ? `(${text})` : text;
    const name = type.replace(/^_(.*)/, "$1[]");
    const value = this.untyped(type, text, true);
    return this.chance(85) ? `${value}::${name}` : `CAST(${value} AS ${name})`;
  }

  /** Numbers the parameters that the text uses. */
  finish(kind: string, draft: string): Statement {
    const used = [...new Set(draft.match(/\0\d+\0/g))];
    const text = draft.replace(/\0\d+\0/g, (marker) => `$${used.indexOf(marker) + 1}`);
    const parameters = used.map((marker) => this.#parameters[Number(marker.slice(1, -1))]!);
    const hasBinaryResults = parameters.length > 0 && !this.isOrdered && this.chance(20);
    return { kind, text, parameters, isOrdered: this.isOrdered, hasBinaryResults };
  }
}
