/**
 * Implements CREATE SEQUENCE and ALTER SEQUENCE, the sequences that columns own, and column defaults that use
 * sequences.
 */
import type { AlterSeqStmt, CreateSeqStmt, FuncCall, Node } from "libpg-query";
import { counterOf, isSameRelation, isSerial, type RelationName, type Sequence } from "../catalog/definition.ts";
import { isSystemName, nameOf, TABLE_LOCKS } from "../catalog/open-tables.ts";
import { argumentOf, nextvalOf, sequenceNameOf } from "../catalog/sequence-names.ts";
import {
  freeSequence,
  type LocatedSequence,
  lockSequence,
  requireSequence,
  restarted,
  stateOf,
  storeSequence,
} from "../catalog/sequences.ts";
import type { Column, Table } from "../catalog/table.ts";
import { SqlError, UnsupportedError } from "../errors.ts";
import { counterKey } from "../storage/keys.ts";
import { isOptionOn, nodesOf, optionsOf, textOfOption } from "../syntax.ts";
import { type SqlType, TYPES, typeByOid, typeOfName } from "../types/index.ts";
import { bindDefault } from "../write/assignments.ts";
import type { Editor } from "./editor.ts";
import { chooseName, columnAt, hasDependents, partsOf, rewritten } from "./names.ts";

type Bounds = Pick<Sequence, "start" | "increment" | "min" | "max">;
type Options = ReadonlyMap<string, Node | undefined>;
export type NewSequence = Bounds & { readonly name: readonly string[] | undefined };

const INTEGERS: readonly SqlType[] = [TYPES.int2, TYPES.int4, TYPES.int8];
const NUMBERS = "start increment minvalue maxvalue cache cycle";
const invalid = (message: string): SqlError => new SqlError("22023", message);
const limitOf = (type: SqlType): bigint => 1n << BigInt(type.length * 8 - 1);

function integerOf(value: Node): bigint {
  return TYPES.int8.parse(textOfOption(value)) as bigint;
}

function checkWithin(what: string, value: bigint, { min, max }: Bounds): void {
  if (value < BigInt(min)) throw invalid(`${what} value (${value}) cannot be less than MINVALUE (${min})`);
  if (value > BigInt(max)) throw invalid(`${what} value (${value}) cannot be greater than MAXVALUE (${max})`);
}

/**
 * Computes and validates a sequence's start, increment, minimum and maximum. An option that is not given keeps its
 * value from `kept`, or gets its default.
 */
function boundsOf(type: SqlType, options: Options, kept: Partial<Bounds> = {}): Bounds {
  if (isOptionOn(options, "cycle")) throw new UnsupportedError("the sequence option CYCLE");
  const integer = (option: string, before: string | undefined, otherwise: bigint): bigint => {
    const value = options.get(option);
    return value !== undefined ? integerOf(value) : options.has(option) ? otherwise : BigInt(before ?? otherwise);
  };
  const limit = limitOf(type);
  const increment = integer("increment", kept.increment, 1n);
  const min = integer("minvalue", kept.min, increment > 0n ? 1n : -limit);
  const max = integer("maxvalue", kept.max, increment > 0n ? limit - 1n : -1n);
  const start = integer("start", kept.start, increment > 0n ? min : max);
  if (increment === 0n) throw invalid("INCREMENT must not be zero");
  if (min < -limit || max >= limit)
    throw invalid(`MINVALUE or MAXVALUE is out of range for sequence data type ${type.displayName}`);
  if (min >= max) throw invalid(`MINVALUE (${min}) must be less than MAXVALUE (${max})`);
  const bounds = { start: `${start}`, increment: `${increment}`, min: `${min}`, max: `${max}` };
  checkWithin("START", start, bounds);
  // CACHE is validated but has no effect: each front end chooses how many values it reserves at a time.
  const cache = integer("cache", undefined, 1n);
  if (cache < 1n) throw invalid(`CACHE (${cache}) must be greater than zero`);
  return bounds;
}

/** Parses the sequence options of a serial or identity column. */
export function readIdentity(type: SqlType, nodes: readonly Node[]): NewSequence {
  if (!INTEGERS.includes(type)) throw invalid("identity column type must be smallint, integer, or bigint");
  const options = optionsOf("sequence option", nodes, `${NUMBERS} sequence_name`);
  const given = options.get("sequence_name");
  return { name: given && partsOf(given), ...boundsOf(type, options) };
}

/**
 * Reserves a name and an id for a sequence that `column` will own. The caller must store the returned sequence in the
 * column's definition.
 */
export async function addOwnSequence(
  editor: Editor,
  table: RelationName,
  column: string,
  wanted: NewSequence,
): Promise<Sequence> {
  const { schema } = table;
  if (wanted.name?.slice(0, -1).some((part) => part !== schema))
    throw new UnsupportedError("SEQUENCE NAME in another schema");
  const isTaken = (name: string) => editor.exists({ schema, name });
  const name = wanted.name?.at(-1) ?? (await chooseName(table.name, [column], "seq", isTaken));
  await editor.create({ schema, name }, { kind: "sequence", table: table.name });
  return { ...wanted, name, id: await editor.newId() };
}

function typeIn(editor: Editor, options: Options, otherwise: number): SqlType {
  const given = options.get("as");
  const type = given && "TypeName" in given ? typeOfName(given.TypeName, editor.findEnum).type : typeByOid(otherwise)!;
  if (!INTEGERS.includes(type)) throw invalid("sequence type must be smallint, integer, or bigint");
  return type;
}

export async function createSequence(node: CreateSeqStmt, editor: Editor): Promise<void> {
  if (node.sequence!.relpersistence !== "p") throw new UnsupportedError("temporary and unlogged sequences");
  const name = nameOf(node.sequence!);
  if (isSystemName(name)) throw new UnsupportedError("sequences in system schemas, or with names that start with pg_");
  await editor.requireSchema(name.schema);
  if (node.if_not_exists && (await editor.skipIfExists(name))) return;
  const options = optionsOf("sequence option", node.options ?? [], `${NUMBERS} as owned_by`);
  const type = typeIn(editor, options, TYPES.int8.oid);
  const sequence = { name: name.name, ...boundsOf(type, options), typeOid: type.oid, id: await editor.newId() };
  await editor.create(name, { kind: "sequence", table: null, sequence });
  if (options.has("owned_by"))
    await setOwner(editor, freeSequence(name.schema, sequence), partsOf(options.get("owned_by")!));
}

export async function alterSequence(node: AlterSeqStmt, editor: Editor): Promise<void> {
  const { execution } = editor;
  const name = nameOf(node.sequence!);
  const options = optionsOf("sequence option", node.options ?? [], `${NUMBERS} as owned_by restart`);
  const found = await (node.missing_ok ? lockSequence : requireSequence)(execution, name, TABLE_LOCKS.exclusive);
  if (found === null) return execution.notice("00000", `relation "${name.name}" does not exist, skipping`);
  const owner = options.get("owned_by");
  options.delete("owned_by");
  const type = typeIn(editor, options, found.typeOid);
  const sequence = options.size === 0 ? found.sequence : await altered(editor, found, type, options);
  storeSequence(execution, found, sequence);
  if (owner !== undefined) await setOwner(editor, { ...found, sequence, typeOid: type.oid }, partsOf(owner));
}

/**
 * Returns the sequence with a new data type and options applied, and with a new counter. A minimum or maximum that
 * equals the limit of the old type becomes the limit of the new type.
 */
export async function altered(
  editor: Editor,
  found: LocatedSequence,
  type: SqlType,
  options: Options = new Map(),
): Promise<Sequence> {
  if (!INTEGERS.includes(type)) throw invalid("identity column type must be smallint, integer, or bigint");
  const { sequence } = found;
  const before = limitOf(typeByOid(found.typeOid)!);
  const after = limitOf(type);
  const min = sequence.min === `${-before}` ? `${-after}` : sequence.min;
  const max = sequence.max === `${before - 1n}` ? `${after - 1n}` : sequence.max;
  const bounds = boundsOf(type, options, { ...sequence, min, max });
  const given = options.get("restart");
  const state = options.has("restart")
    ? { value: given === undefined ? BigInt(bounds.start) : integerOf(given), isCalled: false }
    : await stateOf(editor.execution, sequence);
  checkWithin("RESTART", state.value, bounds);
  return restarted(editor.execution, { ...sequence, ...bounds, typeOid: type.oid }, state);
}

/**
 * Implements OWNED BY: moves the sequence into the definition of the column that `parts` names, or into a definition of
 * its own for NONE.
 */
async function setOwner(editor: Editor, found: LocatedSequence, parts: readonly string[]): Promise<void> {
  const { tables, waiting } = editor.execution;
  const { schema, owner } = found;
  if (parts.length === 1 && parts[0] !== "none") throw new SqlError("42601", "invalid OWNED BY option");
  if (owner?.column.identity) throw new SqlError("0A000", "cannot change ownership of identity sequence");
  const sequence = { ...found.sequence, typeOid: found.typeOid };
  await tables.lock(found, TABLE_LOCKS.exclusive, waiting);
  if (owner !== null) {
    const kept = isSerial(owner.column) ? nextvalOf(found) : owner.column.default;
    const position = columnAt(owner.table, owner.column.name);
    editor.changeColumn(owner.table, position, { sequence: null, isSequenceUnused: undefined, default: kept });
  }
  if (parts.length === 1) return tables.define(found, { kind: "sequence", table: null, sequence });
  const table = await editor.requireNamed(parts.slice(0, -1), TABLE_LOCKS.exclusive);
  if (table.schema !== schema) throw new SqlError("55000", "sequence must be in same schema as table it is linked to");
  const position = columnAt(table, parts.at(-1)!);
  const column = table.columns[position]!;
  if (column.sequence !== null) throw new UnsupportedError("a column that owns several sequences");
  tables.define(found, { kind: "sequence", table: table.name });
  await setDefault(editor, editor.changeColumn(table, position, { sequence }), position, column.default);
}

/**
 * Sets a column's default expression, or removes it if `given` is null. Sequences that the expression names must exist,
 * and their names are stored schema-qualified.
 */
export async function setDefault(editor: Editor, table: Table, position: number, given: Node | null): Promise<void> {
  const node = given && withSequences(given, (name) => name);
  for (const name of nodesOf([node]).map(sequenceNameOf))
    if (name !== null) await requireSequence(editor.execution, name, TABLE_LOCKS.read);
  const { sequence } = table.columns[position]!;
  const call = node !== null && "FuncCall" in node && node.FuncCall.args?.length === 1 ? node.FuncCall : null;
  const drawn = call && partsOf(call.funcname!.at(-1)!)[0] === "nextval" ? sequenceNameOf(call) : null;
  const isOwn = drawn?.schema === table.schema && drawn.name === sequence?.name;
  const changes = { default: isOwn ? null : node, isSequenceUnused: (sequence !== null && !isOwn) || undefined };
  bindDefault(editor.changeColumn(table, position, changes).columns[position]!, editor.scope());
}

/**
 * Returns a copy of `tree` in which the sequence name in each call of nextval, currval or setval is mapped by
 * `replace`.
 */
export function withSequences<Tree extends object>(tree: Tree, replace: (name: RelationName) => RelationName): Tree {
  return rewritten(tree, (node) => {
    const name = sequenceNameOf(node);
    if (name !== null) (node as FuncCall).args![0] = argumentOf(replace(name));
  });
}

export function usesSequence(sequence: RelationName, { default: node }: Column): boolean {
  return nodesOf([node])
    .map(sequenceNameOf)
    .some((name) => name !== null && isSameRelation(name, sequence));
}

/**
 * Drops a sequence and, with CASCADE, the column defaults that use it. It does not update the owning column, and it
 * ignores columns for which `isGone` is true because they are being dropped too.
 */
export async function dropSequence(
  editor: Editor,
  found: LocatedSequence,
  what: string,
  isCascade: boolean,
  isGone: (table: Table, column: Column) => boolean,
): Promise<void> {
  const { transaction, tables } = editor.execution;
  const isUser = (table: Table, column: Column) => usesSequence(found, column) && !isGone(table, column);
  for (const table of await editor.lockDependentTables((one) => one.columns.some((column) => isUser(one, column)))) {
    if (!isCascade) throw hasDependents(what);
    for (const [at, column] of table.columns.entries())
      if (isUser(table, column)) editor.changeColumn(table, at, { default: null });
  }
  transaction.delete(counterKey(counterOf(found.sequence)));
  tables.define(found, null);
}
