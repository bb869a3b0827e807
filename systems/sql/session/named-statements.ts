/**
 * Implements PREPARE, EXECUTE and cursors. They share their namespaces with the protocol's prepared statements and
 * portals, and can run only in a simple Query message.
 */
import type { DeclareCursorStmt, ExecuteStmt, FetchStmt, Node, TypeName } from "libpg-query";
import { SqlError, UnsupportedError } from "../errors.ts";
import { bindExpression } from "../expressions/bind.ts";
import { assign } from "../expressions/coerce.ts";
import { rootScope } from "../query/root-scope.ts";
import { nodesOf, refuseOtherFields } from "../syntax.ts";
import { typeOfName } from "../types/index.ts";
import type { Context } from "./context.ts";
import { catalogOf, type Declared } from "./planning.ts";
import type { Portal, Prepared } from "./portals.ts";
import type { Sink } from "./run.ts";

/** The parts of the session that PREPARE, EXECUTE and the cursor statements use. */
export type Steps = {
  readonly context: Context;
  readonly sink: Sink;
  /** Prepares the statement nested in a PREPARE or a DECLARE CURSOR. */
  prepare(node: Node, declared: Declared): Promise<Prepared>;
  run(portal: Portal): Promise<string | null>;
  execute(name: string, rowsMax: number, sink: Sink): Promise<string | null>;
};

export const NAMED_STATEMENTS: readonly string[] = [
  "PrepareStmt",
  "ExecuteStmt",
  "DeclareCursorStmt",
  "FetchStmt",
  "ClosePortalStmt",
];
/** Mask of the unsupported cursor options BINARY, SCROLL and WITH HOLD. */
const OTHER_CURSORS = 0x23;

/** Runs PREPARE, EXECUTE, DECLARE CURSOR, FETCH or CLOSE. Resolves with the command tag. */
export async function runNamed(node: Node, steps: Steps): Promise<string | null> {
  const { portals } = steps.context;
  if ("ExecuteStmt" in node) return steps.run(portalOf(node.ExecuteStmt, steps.context));
  if ("DeclareCursorStmt" in node) return declare(node.DeclareCursorStmt, steps);
  if ("FetchStmt" in node) return fetchRows(node.FetchStmt, steps);
  if ("PrepareStmt" in node) {
    const { name, query, argtypes = [] } = node.PrepareStmt;
    const types = argtypes.map((type) => typeOfName((type as { TypeName: TypeName }).TypeName, refuseType).type);
    portals.prepare(name!, await steps.prepare(query!, types));
    return "PREPARE";
  }
  const name = "ClosePortalStmt" in node ? node.ClosePortalStmt.portalname : undefined;
  if (name === undefined) throw new UnsupportedError("CLOSE ALL");
  portals.portal(name);
  portals.close(name);
  return "CLOSE CURSOR";
}

function refuseType({ name }: { readonly name: string }): never {
  throw new UnsupportedError(`the type ${name} in PREPARE and EXECUTE`);
}

function portalOf({ name, params = [] }: ExecuteStmt, context: Context): Portal {
  const prepared = context.portals.prepared(name!);
  if (prepared.compiled === null) throw new UnsupportedError("EXECUTE of anything but a query or a write");
  const types = prepared.parameterTypes;
  if (types.length > 0 && params.length !== types.length)
    throw new SqlError("42601", `wrong number of parameters for prepared statement "${name}"`);
  const catalog = { ...catalogOf(context.open().start().tables, context.settings.zoneUs()), type: refuseType };
  const parameters = types.map((type, at) => {
    if (nodesOf(params[at]!).some((part) => "SubLink" in part))
      throw new SqlError("0A000", "cannot use subquery in EXECUTE parameter");
    const given = bindExpression(params[at]!, rootScope(catalog), "EXECUTE parameters");
    const { constant, failure } = assign(given, { name: `$${at + 1}`, type, modifier: -1 });
    if (constant === undefined) throw failure ?? new UnsupportedError("EXECUTE with arguments other than constants");
    return constant;
  });
  return { prepared, parameters, isBinary: [], run: null };
}

async function declare({ portalname, options = 0, query }: DeclareCursorStmt, steps: Steps): Promise<string> {
  const { context } = steps;
  if (options & OTHER_CURSORS) throw new UnsupportedError("cursors that are BINARY, SCROLL or WITH HOLD");
  if (!context.open().isExplicit && !context.isScript)
    throw new SqlError("25P01", "DECLARE CURSOR can only be used in transaction blocks");
  const prepared = await steps.prepare(query!, null);
  if (!prepared.compiled!.plan.isReadOnly) throw new UnsupportedError("a cursor that locks or changes rows");
  context.portals.bind(portalname!, { prepared, parameters: [], isBinary: [], run: null }, 0);
  // Execute the portal for zero rows, so that the cursor takes its snapshot now rather than at the first FETCH.
  await steps.execute(portalname!, 0, { rows() {}, end() {} });
  return "DECLARE CURSOR";
}

async function fetchRows(node: FetchStmt, { context, sink, execute }: Steps): Promise<string> {
  refuseOtherFields("FETCH", node, ["direction", "howMany", "portalname"], { ismove: "MOVE" });
  const { direction, howMany = 0, portalname: name = "" } = node;
  if (direction !== "FETCH_FORWARD" || howMany <= 0) throw new UnsupportedError("FETCH in any direction but forward");
  const { prepared, run } = context.portals.portal(name);
  if (run === null || prepared.columns === null)
    throw new UnsupportedError("FETCH from a portal that has not returned rows");
  sink.columns?.(prepared.columns);
  let count = 0;
  const counting: Sink["rows"] = (rows, columns) => {
    count += rows.length;
    return sink.rows(rows, columns, []);
  };
  await execute(name, Number(howMany), { rows: counting, end() {} });
  return `FETCH ${count}`;
}
