/** Implements nextval, currval, lastval and setval, and the reading of a sequence as a table with one row. */
import type { RangeVar } from "libpg-query";
import { nameOf, type OpenTables, TABLE_LOCKS } from "../catalog/open-tables.ts";
import { parseName } from "../catalog/sequence-names.ts";
import { requireSequence, restarted, stateOf, storeSequence } from "../catalog/sequences.ts";
import { SqlError } from "../errors.ts";
import type { VirtualTable } from "../expressions/scope.ts";
import { routine, routineLookup } from "../system-tables/routines.ts";
import { regclass } from "../types/catalogue.ts";
import { TYPES, type Value } from "../types/index.ts";
import type { SessionExecution } from "./context.ts";

type Call = (values: Value[], execution: SessionExecution) => Promise<Value> | Value;

const nextval: Call = async ([name], execution) => {
  execution.context.requireWritable("nextval()");
  const { sequence } = await requireSequence(execution, parseName(name as string), TABLE_LOCKS.write);
  return execution.context.nextValue(sequence);
};

const currval: Call = async ([name], execution) => {
  const { sequence } = await requireSequence(execution, parseName(name as string), TABLE_LOCKS.read);
  return execution.context.drawn.get(sequence.id) ?? notYetDefined(`currval of sequence "${sequence.name}"`);
};

const lastval: Call = (_, { context }) => context.drawn.get(context.lastSequence) ?? notYetDefined("lastval");

function notYetDefined(what: string): never {
  throw new SqlError("55000", `${what} is not yet defined in this session`);
}

/**
 * Implements setval. Unlike in Postgres, it changes the sequence's definition, because other front ends must discard
 * the values that they have reserved.
 */
const setval: Call = async (values, execution) => {
  const [name, value, isCalled = true] = values as [string, bigint, boolean?];
  execution.context.requireWritable("setval()");
  const found = await requireSequence(execution, parseName(name), TABLE_LOCKS.freeze);
  const { id, min, max } = found.sequence;
  if (value < BigInt(min) || value > BigInt(max))
    throw new SqlError(
      "22003",
      `setval: value ${value} is out of bounds for sequence "${found.name}" (${min}..${max})`,
    );
  storeSequence(execution, found, await restarted(execution, found.sequence, { value, isCalled }));
  if (isCalled) execution.context.drawn.set(id, value);
  return value;
};

const define = (name: string, signature: string, call: Call) =>
  routine(name, `${signature} -> int8`, call as Parameters<typeof routine>[2]);

/**
 * Defines two overloads of a sequence function: the sequence is given as text, or as a regclass, which is converted to
 * its name.
 */
const named = (name: string, rest: string, call: Call) => [
  ...define(name, `text ${rest}`, call),
  ...define(name, `regclass ${rest}`, (values, execution) =>
    call(values.with(0, regclass.format(values[0]!)), execution),
  ),
];

export const sequenceFunctionOf: ReturnType<typeof routineLookup> = routineLookup([
  named("nextval", "", nextval),
  named("currval", "", currval),
  define("lastval", "", lastval),
  named("setval", "int8", setval),
  named("setval", "int8 bool", setval),
]);

export function sequenceTableOf(relation: RangeVar, tables: OpenTables): VirtualTable | null {
  if (tables.find(relation) !== null || tables.entryOfSequence(nameOf(relation)) === null) return null;
  return {
    columns: [
      { name: "last_value", type: TYPES.int8 },
      { name: "is_called", type: TYPES.bool },
    ],
    async rows(execution) {
      const { sequence } = await requireSequence(execution, nameOf(relation), TABLE_LOCKS.read);
      const { value, isCalled } = await stateOf(execution, sequence);
      return [[value, isCalled]];
    },
  };
}
