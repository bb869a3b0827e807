/**
 * The interface of a SQL workload, and the parts that all workloads share: schema changes and audits mixed into their
 * operations, and the check `ledger`.
 */
import { pairOperations, type PlainJson } from "../../checkers/history.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import type { Check, Client, Outcome, PlannedOperation } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { paced } from "../pace.ts";
import { audit, type Schema } from "./audit.ts";
import { CHANGE_PATHS, changeSchema, createSchema, drawSchemaChange } from "./schema-changes.ts";
import { type Deployment, SESSION_PATHS, Session } from "./session.ts";
import type { SqlContext } from "./settings.ts";

export type Planned = Pick<PlannedOperation, "f" | "key" | "value">;

export type Workload = {
  readonly schema: (context: SqlContext) => Schema;
  /**
   * Returns a function that draws one operation. The `id` passed to that function is positive, and unique in the run.
   */
  readonly operations: (random: Random, context: SqlContext) => (id: number) => Planned;
  readonly perform: (operation: Planned, session: Session, performing: OperationContext) => Promise<Outcome>;
  /**
   * Returns read operations that cover all data that the checks verify. They run at the end of a run, and replace other
   * operations during read-only periods.
   */
  readonly reads: (context: SqlContext) => readonly Planned[];
  readonly checks: readonly Check[];
  /** Names of the situations that a campaign should reach with this workload (`host.sometimes` conditions). */
  readonly paths: readonly string[];
};

export type OperationContext = { readonly host: Host; readonly context: SqlContext };

/** Number of operations planned per client. It is more than a client can complete during the chaos phase. */
const TURNS = 100;
const AUDIT: Planned = { f: "audit", value: "sample" };
const COMMON = ["audit", "schema", "probe"];

export function drawOperations(random: Random, context: SqlContext, workload: Workload): PlannedOperation[] {
  const { settings, clients } = context;
  const draw = workload.operations(random, context);
  const schema = workload.schema(context);
  const drawAny = (id: number): Planned => {
    if (random.chance(settings.schemaChangesPerMille * 1000))
      return { f: "schema", value: drawSchemaChange(random, schema, settings.hasRenames) };
    return random.chance(80_000) ? AUDIT : draw(id);
  };
  const operations = Array.from({ length: TURNS * clients.length }, (_, i) => ({
    process: i % clients.length,
    afterUs: random.between(0, settings.thinkUsMax),
    ...drawAny(i + 1),
  }));
  const reads = [...workload.reads(context), AUDIT];
  const asRead = ({ afterUs }: PlannedOperation): Planned => reads[afterUs % reads.length]!;
  return paced(operations, random, settings, { operationUs: 30 * settings.latencyUs + settings.pauseUsMax, asRead });
}

export function livenessOperations(process: number): PlannedOperation[] {
  return [{ process, afterUs: 0, f: "probe", value: null }];
}

/**
 * Returns the operations that end a run: the workload's reads, a complete audit, and a schema change, which must also
 * be able to finish. The change is last, so that the audit sees the indexes as the faults left them.
 */
export function finalOperations(context: SqlContext, workload: Workload): PlannedOperation[] {
  const { name, indexes } = workload.schema(context).tables.find((table) => table.indexes.length > 0)!;
  const change = [`DROP INDEX IF EXISTS ${name}_last`, `CREATE INDEX ${name}_last ON ${name} ${indexes[0]}`];
  const operations = [...workload.reads(context), { ...AUDIT, value: "all" }, { f: "probe", value: change }];
  return operations.map((operation) => ({ process: 0, afterUs: 0, ...operation }));
}

export function declarePaths(host: Host, { paths }: Workload): void {
  for (const path of [...SESSION_PATHS, ...CHANGE_PATHS, ...paths]) host.sometimes(false, path);
}

export function sqlClient(host: Host, context: SqlContext, workload: Workload, deployment: Deployment): Client {
  const session = new Session(host, context, deployment);
  const schema = workload.schema(context);
  let hasSchema = false;
  return {
    invoke: async (operation) => {
      hasSchema ||= await createSchema(session, schema);
      if (!hasSchema) return { type: "fail", error: "no schema" };
      const { f, value } = operation;
      if (f === "audit") return audit(session, schema, value === "all");
      if (f === "schema") return changeSchema(session, host, value);
      if (f !== "probe") return workload.perform(operation, session, { host, context });
      return session.run({ level: "read-committed" }, async (transaction) => {
        for (const statement of (value as string[] | null) ?? [schema.probe]) await transaction.change(statement);
        return { type: "ok" };
      });
    },
  };
}

/**
 * Returns the workload's checks, each limited to the workload's own operations, followed by the shared check `ledger`.
 */
export function checksOf({ checks }: Workload): Check[] {
  const own = checks.map(
    ({ name, check }): Check => ({
      name,
      check: (run) => check({ ...run, history: run.history.filter(({ f }) => !COMMON.includes(f)) }),
    }),
  );
  return [...own, LEDGER];
}

const entryOf = (value: PlainJson): number | undefined => (value as { readonly entry?: number } | null)?.entry;

/**
 * Checks for lost writes and for writes of failed operations. An operation whose value has an `entry` writes that
 * number to the tables permanently. An audit must find the number if the operation was acknowledged before the audit
 * began, and must never find it if the operation failed.
 */
const LEDGER: Check = {
  name: "ledger",
  check: ({ history }) => {
    const operations = pairOperations(history);
    const writers = operations.filter(({ input }) => entryOf(input) !== undefined);
    const possible = new Set(writers.map(({ input }) => entryOf(input)));
    for (const reader of operations.filter(({ f, isPending }) => f === "audit" && !isPending)) {
      const found = reader.output as readonly number[];
      const invalid = (line: string) => invalidVerdict("ledger", operations.length, [line], [reader]);
      const stray = found.find((entry) => !possible.has(entry));
      if (stray !== undefined) return invalid(`The tables hold the entry ${stray}, whose operation has failed.`);
      const lost = writers.find(
        (writer) => !writer.isPending && writer.return < reader.call && !found.includes(entryOf(writer.input)!),
      );
      if (lost !== undefined) return invalid(`The entry ${entryOf(lost.input)} was acknowledged, but is missing.`);
    }
    return validVerdict("ledger", operations.length);
  },
};
