/**
 * Checks invariants on the final state. An operation queries the servers, and a check later verifies that operation's
 * result in the history.
 */
import { type Operation, type PlainJson, pairOperations } from "../checkers/history.ts";
import type { Verdict } from "../checkers/verdict.ts";
import { showValue } from "../nemesis/issue.ts";
import type { Host } from "../sim/host.ts";
import { validVerdict } from "../run/checks.ts";
import type { Check } from "../run/scenario.ts";
import { ScenarioError } from "../run/definition/scenario-error.ts";
import { SERVERS } from "../servers/kinds.ts";
import { type FinalState, type Invariant, sqliteHostOf, serverFor } from "./definition.ts";
import type { Layout } from "./layout.ts";
import { matchesCall, type OutsideCall } from "./outside/call.ts";
import { type Answer, QUERY_FIELDS, type QueryField, ROWS_MAX, type Row } from "../servers/query.ts";
import { selectOnSqlite } from "../servers/sqlite/query.ts";
import type { Supervisor } from "./simulated/supervisor.ts";

/** The name (`f`) of the operation that runs an invariant's query. Its `key` is the invariant's name. */
export const QUERY = "invariant";

/** The result of an invariant's queries. `seen` counts the rows and values that they read. */
type Queried = { rows: readonly Row[]; reply: PlainJson; calls?: readonly OutsideCall[]; seen: number; error?: string };

const ROWS_SHOWN = 5;
const LINE_MAX = 300;

export async function query(
  host: Host,
  layout: Layout,
  invariant: Invariant,
  { outside, disks }: Supervisor,
): Promise<Queried> {
  const found: Queried = { rows: [], reply: null, seen: 0 };
  const { calls, on } = invariant;
  const [program, file] = sqliteHostOf(layout.hosts, on) ?? [];
  const ask = async (field: QueryField): Promise<[title: string, answer: Answer]> => {
    if (field === "sql" && file !== undefined) {
      const disk = disks.get(layout.replicasOf(program!)[0]!.name)!; // the program has booted, so it has a disk
      return ["SQLite", selectOnSqlite(host, disk, file, invariant.sql!)];
    }
    const [name, { server }] = serverFor(field, layout.hosts, on)!; // validation ensures that the server exists
    return [SERVERS[server].title, await SERVERS[server].query!.run(host, layout.server(name), invariant)];
  };
  for (const field of QUERY_FIELDS.filter((each) => invariant[each] !== undefined)) {
    const [title, answer] = await ask(field);
    const what = Array.isArray(invariant[field]) ? "command" : "query";
    if ("error" in answer) return { ...found, error: `${title} rejected the ${what}: ${answer.error}` };
    if ("rows" in answer && answer.rows.length > ROWS_MAX)
      return { ...found, error: `the query returns more than ${ROWS_MAX} ${field === "sql" ? "rows" : "documents"}.` };
    Object.assign(found, answer, { seen: found.seen + answer.seen });
  }
  if (calls !== undefined) {
    found.calls = outside!.calls.filter((call) => matchesCall(calls, call)); // validation ensures that there is a host for outside services
    found.seen += found.calls.length;
  }
  return found;
}

export function checkOf(invariant: Invariant, requests: readonly string[]): Check {
  const { name } = invariant;
  return {
    name,
    check: ({ history }) => {
      const done = pairOperations(history).filter(({ isPending }) => !isPending);
      const asked = done.find(({ f, key }) => f === QUERY && key === name);
      // The query never ran, because another property failed and ended the run first.
      if (asked === undefined) return validVerdict(name, 0);
      const { rows, reply, calls, seen, error } = asked.output as Queried;
      if (error !== undefined) throw new ScenarioError(`invariant ${showValue(name)}`, error);
      const acknowledged = done
        .filter((each) => requests.includes(each.f) && each.return < asked.call)
        .map(({ f, input }) => ({ f, value: input }));
      const state = { rows, reply, ...(calls && { calls }), acknowledged };
      const complaint = complaintOf(invariant, structuredClone(state));
      return complaint === null ? validVerdict(name, seen) : violation(invariant, state, complaint, asked, seen);
    },
  };
}

/**
 * Evaluates an invariant. Returns null if it holds. Otherwise returns the message of its failed assertion, or an empty
 * string.
 */
function complaintOf({ name, holds }: Invariant, state: FinalState): string | null {
  if (holds === undefined) return state.rows.length === 0 ? null : "";
  let result: unknown;
  try {
    result = holds(state);
  } catch (error) {
    if (error instanceof Error && error.name === "AssertionError") return error.message;
    throw error;
  }
  if (result === undefined || typeof result === "boolean") return result === false ? "" : null;
  throw new ScenarioError(
    `invariant ${showValue(name)}`,
    `holds must return true or false, found ${showValue(result)}.`,
  );
}

function violation(
  invariant: Invariant,
  state: FinalState,
  complaint: string,
  asked: Operation,
  seen: number,
): Verdict {
  const { name, sql, mongodb, redis, calls } = invariant;
  const { rows, reply } = state;
  const shown = rows.slice(0, ROWS_SHOWN).map((row) => JSON.stringify(row));
  const more = rows.length > ROWS_SHOWN ? ` and ${rows.length - ROWS_SHOWN} more` : "";
  const lines = [
    ...(complaint === "" ? [] : [complaint]),
    ...((sql ?? mongodb) === undefined
      ? []
      : [`the query returned ${rows.length === 0 ? "no rows" : shown.join(", ")}${more}`]),
    ...(redis === undefined ? [] : [`${redis.join(" ")} returned ${JSON.stringify(reply)}`]),
    ...(calls === undefined ? [] : [`${calls} was carried out ${state.calls!.length} times`]),
  ].map((line) => {
    const flat = line.replace(/\s+/g, " ");
    return flat.length > LINE_MAX ? `${flat.slice(0, LINE_MAX - 1)}…` : flat;
  });
  // Take the keys and values that the violation is about from the user's own message, which is the most precise source.
  const about = complaint.split(/[\s"'`,;()[\]{}]+/).filter((word) => /\d/.test(word));
  const evidence = { property: name, sentence: "the final state violates the invariant", lines, proof: [asked], about };
  return { kind: "invalid", checker: name, operations: seen, evidence };
}
