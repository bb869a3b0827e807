/**
 * Infers the types of the query parameters `$n`. As in Postgres, the first use that requires a type determines the
 * parameter's type.
 */
import { SqlError } from "../errors.ts";
import { isSameType, type SqlType, TYPES } from "../types/index.ts";
import { type Expression, expressionOf } from "./expression.ts";

const MAX_PARAMETERS = 65_535;

export class Parameters {
  private readonly types: (SqlType | null)[];
  private readonly isAllowed: boolean;
  /** The parameter references that have not been given a type yet, each mapped to its parameter number. */
  private readonly untyped: Map<Expression, number> = new Map();

  /**
   * `declared` holds the types that the client declared, with null for an undeclared type. It is itself null if the
   * statement may not have parameters.
   */
  constructor(declared: readonly (SqlType | null)[] | null) {
    this.types = (declared ?? []).map((type) => (type === TYPES.unknown ? null : type));
    this.isAllowed = declared !== null;
  }

  reference(number: number): Expression {
    if (!this.isAllowed || number < 1 || number > MAX_PARAMETERS)
      throw new SqlError("42P02", `there is no parameter $${number}`);
    while (this.types.length < number) this.types.push(null);
    const known = this.types[number - 1];
    const typed = expressionOf({
      type: known ?? TYPES.unknown,
      label: `$${number}`,
      volatility: "stable",
      evaluate: (frame) => frame.execution.parameters[number - 1]!,
    });
    if (known) return typed;
    const resolve = (type: SqlType): Expression => {
      if (!isSameType((this.types[number - 1] ??= type), type))
        throw new SqlError("42P08", `inconsistent types deduced for parameter $${number}`, {
          detail: `${this.types[number - 1]!.displayName} versus ${type.displayName}`,
        });
      this.untyped.delete(typed);
      return { ...typed, type };
    };
    this.untyped.set(typed, number);
    return { ...typed, resolve };
  }

  /**
   * Returns the types of all parameters, and throws if one could not be determined. Call it after the whole statement
   * is bound.
   */
  finish(): SqlType[] {
    const undetermined = (code: string, number: number) =>
      new SqlError(code, `could not determine data type of parameter $${number}`);
    for (const number of this.untyped.values()) if (this.types[number - 1]) throw undetermined("42P08", number);
    if (this.types.includes(null)) throw undetermined("42P18", this.types.indexOf(null) + 1);
    return this.types as SqlType[];
  }
}
