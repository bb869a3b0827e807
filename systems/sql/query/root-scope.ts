/** Creates the root scope and the binder for one statement. */
import { LimitError } from "../errors.ts";
import { bindNode } from "../expressions/bind.ts";
import { MAX_EXPRESSION_NODES } from "../expressions/expression.ts";
import { Parameters } from "../expressions/parameters.ts";
import { type Binder, type Catalog, Scope } from "../expressions/scope.ts";
import type { SqlType } from "../types/index.ts";
import { planSelect } from "./select.ts";

/** Maximum nesting depth of expressions, joins and subqueries in one statement. */
const MAX_NESTING = 300;

/**
 * Creates the outermost scope of a statement. `declared` holds the client's parameter types. If it is null, as for DDL,
 * the statement may not have parameters.
 */
export function rootScope(catalog: Catalog, declared: readonly (SqlType | null)[] | null = null): Scope {
  let depth = 0;
  let nodes = 0;
  const binder: Binder = {
    catalog,
    parameters: new Parameters(declared),
    bind: (node, scope) => binder.nested(() => bindNode(node, scope)),
    plan: (node, parent) => binder.nested(() => planSelect(node, parent)),
    nested(work) {
      if (++depth > MAX_NESTING)
        throw new LimitError(`statement is nested more than ${MAX_NESTING} levels deep`, "54001");
      if (++nodes > MAX_EXPRESSION_NODES) throw new LimitError("statement is too complex", "54001");
      const result = work();
      depth--;
      return result;
    },
    subqueryNames: new Map(),
    outlines: [],
    failure: undefined,
    assignedParameters: [],
    writeCommand: null,
    postponed: new WeakMap(),
  };
  return new Scope(binder, null);
}
