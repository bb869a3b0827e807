/** The statements that change only the session: transaction control, SET, SHOW, DISCARD, DEALLOCATE and LOCK. */
import type {
  A_Const,
  DeallocateStmt,
  DiscardStmt,
  LockStmt,
  Node,
  RangeVar,
  TransactionStmt,
  VariableSetStmt,
  VariableShowStmt,
} from "libpg-query";
import { Cancellation } from "../../transactions/index.ts";
import { TABLE_LOCKS } from "../catalog/open-tables.ts";
import { requireSchemas } from "./search-path.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import type { ResultColumn, Row } from "../execution.ts";
import { refuseOtherFields } from "../syntax.ts";
import { TYPES } from "../types/index.ts";
import type { Block } from "./block.ts";
import type { Context } from "./context.ts";
import { parameterOf } from "./parameters.ts";

export type Outcome = { readonly tag: string; readonly rows?: readonly Row[] };

export type Command = {
  readonly columns?: readonly ResultColumn[];
  /** True if the command may run in a failed transaction, as COMMIT, ROLLBACK and ROLLBACK TO may. */
  readonly isExit?: boolean;
  run(context: Context, signal?: Cancellation): Outcome | Promise<Outcome>;
};

/** The parser's field mask for INTERVAL … HOUR TO MINUTE, as text. */
const HOUR_TO_MINUTE = "3072";

const ACCESS_SHARE = 1;

/** Returns the session command that `node` represents, or null if it is another kind of statement. */
export function commandOf(node: Node): Command | null {
  if ("TransactionStmt" in node) return transactionCommand(node.TransactionStmt);
  if ("VariableShowStmt" in node) return showCommand(node.VariableShowStmt);
  if ("VariableSetStmt" in node) return { run: (context) => set(context, node.VariableSetStmt) };
  if ("DiscardStmt" in node) return { run: (context) => discard(context, node.DiscardStmt) };
  if ("DeallocateStmt" in node) return { run: (context) => deallocate(context, node.DeallocateStmt) };
  if ("LockStmt" in node)
    return { run: (context, signal = new Cancellation()) => lock(context, node.LockStmt, signal) };
  return null;
}

function transactionCommand(node: TransactionStmt): Command {
  const { kind, options = [], savepoint_name: name = "", chain = false } = node;
  const inBlock = (what: string, tag: string, work: (block: Block) => void): Command["run"] => {
    return (context) => {
      work(explicitBlock(context, what));
      return { tag };
    };
  };
  switch (kind) {
    case "TRANS_STMT_BEGIN":
      return { run: (context) => begin(context, options, "BEGIN") };
    case "TRANS_STMT_START":
      return { run: (context) => begin(context, options, "START TRANSACTION") };
    case "TRANS_STMT_COMMIT":
      return { isExit: true, run: (context) => end(context, "COMMIT", chain) };
    case "TRANS_STMT_ROLLBACK":
      return { isExit: true, run: (context) => end(context, "ROLLBACK", chain) };
    case "TRANS_STMT_SAVEPOINT":
      return { run: inBlock("SAVEPOINT", "SAVEPOINT", (block) => block.savepoint(name)) };
    case "TRANS_STMT_RELEASE":
      return { run: inBlock("RELEASE SAVEPOINT", "RELEASE", (block) => block.release(name)) };
    case "TRANS_STMT_ROLLBACK_TO":
      return { isExit: true, run: inBlock("ROLLBACK TO SAVEPOINT", "ROLLBACK", (block) => block.rollbackTo(name)) };
    default:
      throw new UnsupportedError("prepared transactions");
  }
}

function explicitBlock({ block }: Context, what: string): Block {
  if (block?.isExplicit) return block;
  throw new SqlError("25P01", `${what} can only be used in transaction blocks`);
}

function begin(context: Context, modes: readonly Node[], tag: string): Outcome {
  const block = context.open();
  if (block.isExplicit) context.notice("WARNING", "25001", "there is already a transaction in progress");
  setModes(context, modes, "");
  block.isExplicit = true;
  return { tag };
}

async function end(context: Context, verb: "COMMIT" | "ROLLBACK", isChained: boolean): Promise<Outcome> {
  const { isExplicit, isFailed, level, isReadOnly } = isChained
    ? explicitBlock(context, `${verb} AND CHAIN`)
    : context.open();
  if (!isExplicit) context.notice("WARNING", "25P01", "there is no transaction in progress");
  const tag = isFailed ? "ROLLBACK" : verb;
  if (tag === "COMMIT") await context.commit();
  else context.rollback();
  if (isChained) Object.assign(context.open(), { isExplicit, level, isReadOnly });
  return { tag };
}

/**
 * Applies transaction modes such as ISOLATION LEVEL. The parser names each mode after its run-time parameter. The
 * prefix "default_" sets the session's default instead.
 */
function setModes(context: Context, modes: readonly Node[], prefix: "" | "default_", isLocal = false): void {
  for (const mode of modes) {
    if ("DefElem" in mode) context.set(prefix + mode.DefElem.defname, textOf(mode.DefElem.arg!), isLocal);
  }
}

function textOf(node: Node): string {
  if ("TypeCast" in node) {
    const text = textOf(node.TypeCast.arg!);
    const [fields] = node.TypeCast.typeName!.typmods ?? [];
    if (fields === undefined || (textOf(fields) === HOUR_TO_MINUTE && /^[-+]?\d+:\d\d$/.test(text)))
      return `INTERVAL '${text}'`;
    throw new UnsupportedError("this interval as a time zone");
  }
  if (!("A_Const" in node)) throw new SqlError("42601", "SET takes only constants");
  const { sval, fval, ival }: A_Const = node.A_Const;
  return sval === undefined ? (fval?.fval ?? String(ival?.ival ?? 0)) : (sval.sval ?? "");
}

function set(context: Context, node: VariableSetStmt): Outcome {
  refuseOtherFields("SET", node, ["kind", "name", "args", "is_local", "jumble_args"]);
  const { kind, name = "", args = [], is_local: isLocal = false } = node;
  const isTransient = isLocal || name === "TRANSACTION";
  if (isTransient && !context.open().isExplicit && !context.isScript)
    context.notice("WARNING", "25P01", `SET ${isLocal ? "LOCAL" : name} can only be used in transaction blocks`);
  if (kind === "VAR_RESET_ALL") context.settings.resetAll();
  else if (kind === "VAR_RESET" || kind === "VAR_SET_DEFAULT") context.set(name, null, isLocal);
  else if (kind === "VAR_SET_VALUE") context.set(name, listOf(name, args.map(textOf)), isLocal);
  else if (name === "TRANSACTION") setModes(context, args, "");
  else if (name === "SESSION CHARACTERISTICS") setModes(context, args, "default_", isLocal);
  else throw new UnsupportedError(kind === "VAR_SET_CURRENT" ? "SET FROM CURRENT" : `SET ${name}`);
  return { tag: kind!.startsWith("VAR_RESET") ? "RESET" : "SET" };
}

function listOf(given: string, values: readonly string[]): string {
  const { name } = parameterOf(given);
  if (name === "search_path") return values.map((value) => (/^\w+$/.test(value) ? value : `"${value}"`)).join(", ");
  if (values.length > 1 && name !== "DateStyle") throw new SqlError("22023", `SET ${given} takes only one argument`);
  return values.join(", ");
}

function showCommand({ name: given = "" }: VariableShowStmt): Command {
  if (given === "all") throw new UnsupportedError("SHOW ALL");
  const { name } = parameterOf(given);
  return {
    columns: [{ name, type: TYPES.text, modifier: -1 }],
    run: (context) => ({ tag: "SHOW", rows: [[context.setting(name) ?? unrecognized(name)]] }),
  };
}

export function unrecognized(name: string): never {
  throw new SqlError("42704", `unrecognized configuration parameter "${name}"`);
}

function discard(context: Context, { target }: DiscardStmt): Outcome {
  if (target !== "DISCARD_ALL") throw new UnsupportedError(target!.replace("_", " "));
  if (context.open().isExplicit || context.isScript)
    throw new SqlError("25001", "DISCARD ALL cannot run inside a transaction block");
  context.settings.resetAll();
  context.portals.deallocateAll();
  context.locker.unlockAll();
  context.drawn.clear();
  return { tag: "DISCARD ALL" };
}

function deallocate({ portals }: Context, { name }: DeallocateStmt): Outcome {
  if (name === undefined) {
    portals.deallocateAll();
    return { tag: "DEALLOCATE ALL" };
  }
  portals.prepared(name);
  portals.deallocate(name);
  return { tag: "DEALLOCATE" };
}

/**
 * Implements LOCK TABLE in ACCESS SHARE mode, which prevents the tables from being dropped, truncated or altered until
 * the transaction ends.
 */
async function lock(context: Context, node: LockStmt, signal: Cancellation): Promise<Outcome> {
  refuseOtherFields("LOCK TABLE", node, ["relations", "mode"], { nowait: "LOCK TABLE with NOWAIT" });
  if (node.mode !== ACCESS_SHARE) throw new UnsupportedError("LOCK TABLE in a mode other than ACCESS SHARE");
  if (context.path().length === 0) requireSchemas({ LockStmt: node });
  const { tables } = (context.isScript ? context.open() : explicitBlock(context, "LOCK TABLE")).start();
  for (const item of node.relations!) {
    const relation = (item as { RangeVar: RangeVar }).RangeVar;
    await tables.open([{ relation, mode: TABLE_LOCKS.read }], context.waiting(signal));
    tables.table(relation);
  }
  return { tag: "LOCK TABLE" };
}
