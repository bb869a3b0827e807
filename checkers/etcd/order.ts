/**
 * Checks strict serializability of the etcd store without a search. Each response reports the store's revision, which
 * fixes the order of all operations. Only reads between the same two changes are unordered, and their order does not
 * matter.
 *
 * Three conditions remain. Each response must equal that of an independent model at its revision. No two operations may
 * have created the same revision. And the order must respect real time: an operation invoked after a response has at
 * least that response's revision, and a higher one if it writes.
 */
import type { PlainJson } from "../history.ts";
import { canonicalText } from "../values.ts";
import { type Answered, type Evidence, isSameChanges, nameOf } from "./evidence.ts";
import { execute, type Executed, UnknownState } from "./model.ts";
import { type Fields, listOf, partsOf, textOf } from "./requests.ts";
import type { Violation } from "./violation.ts";

const MODELLED: readonly string[] = ["kv/put", "kv/range", "kv/deleterange", "kv/txn", "election/leader"];

export type OrderVerdict = {
  readonly violations: readonly Violation[];
  /**
   * The number of responses compared with the model. The others are skipped, because they depend on a revision that no
   * watch received.
   */
  readonly judged: number;
  readonly skipped: number;
};

export function checkOrder(evidence: Evidence): OrderVerdict {
  const answers = evidence.answers.filter(({ method }) => MODELLED.includes(method));
  const violations: Violation[] = [...checkRealTime(evidence), ...checkMembers(answers), ...checkWrites(evidence)];
  let skipped = 0;
  for (const answered of answers) {
    try {
      violations.push(...checkAnswer(answered, evidence));
    } catch (error) {
      if (!(error instanceof UnknownState)) throw error;
      skipped += 1;
    }
  }
  return { violations, judged: answers.length - skipped, skipped };
}

/** True if the response shows that the request wrote or deleted a key. */
export function hasChanged({ method, answered }: Answered): boolean {
  if (method === "kv/put") return true;
  if (method === "kv/deleterange") return Number(answered["deleted"] ?? 0) > 0;
  const deletions = partsOf("response_delete_range", answered);
  return partsOf("response_put", answered).length > 0 || deletions.some(({ deleted }) => Number(deleted ?? 0) > 0);
}

function checkAnswer(answer: Answered, { log }: Evidence): readonly Violation[] {
  const { operation, method, asked, answered, revision } = answer;
  const isChange = hasChanged(answer);
  const past = method === "kv/range" ? Number(asked["revision"] ?? 0) : 0;
  const view = log.viewAt(isChange ? revision - 1 : past > 0 ? past : revision);
  const expected: Executed = execute(method, asked, view, revision);
  if (expected.refused !== null) {
    const message = `at revision ${revision} the request should have been refused: ${expected.refused} (${nameOf(operation)})`;
    return [{ property: "linearizable", message, proof: [operation] }];
  }
  if (!isAnswer(expected.answer, answered)) {
    const found = canonicalText(withoutHeaders(answered));
    const message = `at revision ${revision} the response should be ${canonicalText(expected.answer)}, but was ${found}`;
    return [{ property: "linearizable", message: `${message} (${nameOf(operation)})`, proof: [operation] }];
  }
  const made = isChange ? log.changesAt(revision) : null;
  if (made === null || isSameChanges(made, expected.changes)) return [];
  const message = `the changes at revision ${revision} differ from those that the request should have made (${nameOf(operation)})`;
  return [{ property: "linearizable", message, proof: [operation] }];
}

/**
 * Checks that no operation returns an older revision than one that was returned before its invocation. Serializable
 * reads are exempt, because they may be stale.
 */
function checkRealTime({ answers, watches }: Evidence): readonly Violation[] {
  type Moment = { readonly at: number; readonly answer: Answered; readonly isCall: boolean };
  const strict = answers.filter(isLinearizable);
  const seen = watches.map(({ operation, responses }): Answered => {
    const revision = Math.max(0, ...responses.flat().map(({ kv }) => kv.mod_revision));
    return { operation, method: "watch", asked: {}, answered: {}, revision };
  });
  const moments: Moment[] = [
    ...strict.map((answer) => ({ at: answer.operation.call, answer, isCall: true })),
    ...[...strict, ...seen].map((answer) => ({ at: answer.operation.return, answer, isCall: false })),
  ].sort((a, b) => a.at - b.at);
  const violations: Violation[] = [];
  let newest: Answered | null = null;
  for (const { answer, isCall } of moments) {
    if (!isCall) {
      if (newest === null || answer.revision > newest.revision) newest = answer;
    } else if (newest !== null && answer.revision < newest.revision + (hasChanged(answer) ? 1 : 0)) {
      const after = `revision ${newest.revision} had already been returned (${nameOf(newest.operation)})`;
      const message = `revision ${answer.revision} is stale: ${after}`;
      violations.push({ property: "linearizable", message, proof: [newest.operation, answer.operation] });
    }
  }
  return violations;
}

/** Checks that a serializable read is no older than any earlier response from the same member to the same process. */
function checkMembers(answers: readonly Answered[]): readonly Violation[] {
  const newest = new Map<string, Answered>();
  const violations: Violation[] = [];
  for (const answer of answers) {
    const { operation, answered, asked, revision } = answer;
    const member = (answered["header"] as Fields | undefined)?.["member_id"];
    if (member === undefined) continue;
    const pair = `${operation.process} ${member}`;
    const before = newest.get(pair);
    if (before === undefined || revision >= before.revision) newest.set(pair, answer);
    else if (mayBeOld(asked)) {
      const message = `member ${member} went back from revision ${before.revision} to ${revision} (${nameOf(operation)})`;
      violations.push({ property: "linearizable", message, proof: [before.operation, operation] });
    }
  }
  return violations;
}

/**
 * True if the response's revision was the store's latest at some time during the request. Other responses, such as that
 * to a lease's renewal, carry the revision of the member that sent them, which may lag.
 */
export function isLinearizable({ method, asked }: Answered): boolean {
  return MODELLED.includes(method) && !mayBeOld(asked);
}

/** True if the request may return stale data: a serializable range, or a transaction of only serializable ranges. */
function mayBeOld({ serializable, success = [], failure = [] }: Fields): boolean {
  const operations = [...listOf(success), ...listOf(failure)];
  const isOld = operations.every(
    ({ request_range: range }) => (range as Fields | undefined)?.["serializable"] === true,
  );
  return serializable === true || (operations.length > 0 && isOld);
}

/**
 * Checks that each value is written to its key at most once, and never by a request that failed. The workload's values
 * are unique, so only a put with `ignore_value` may write one again.
 */
function checkWrites({ log, failed, kept }: Evidence): readonly Violation[] {
  const refused = new Set(failed.flatMap(valuesOf));
  const keptAgain = new Map(kept);
  const written = new Map<string, number>();
  const lastChange = new Map<string, number>();
  const violations: Violation[] = [];
  for (const [revision, changes] of [...log.entries].sort(([a], [b]) => a - b)) {
    for (const { type, kv } of changes) {
      const last = lastChange.get(kv.key);
      lastChange.set(kv.key, revision);
      if (type === "DELETE" || kv.value === "") continue;
      const place = `${kv.key} = ${kv.value}`;
      const before = written.get(place);
      const again = keptAgain.get(kv.key) ?? 0;
      // `ignore_value` explains a repeated value only if the key was not overwritten or deleted in between.
      if (before !== undefined && before === last && again > 0) keptAgain.set(kv.key, again - 1);
      else if (before !== undefined)
        violations.push(violationOf(`${place} was written twice, at revisions ${before} and ${revision}`));
      if (refused.has(place))
        violations.push(
          violationOf(`${place} was written at revision ${revision}, though the write was reported as failed`),
        );
      written.set(place, revision);
    }
  }
  return violations;
}

function violationOf(message: string): Violation {
  return { property: "linearizable", message, proof: [] };
}

/** Returns the writes of a request as "key = value", including those of nested transactions. Ignores comparisons. */
function valuesOf(request: PlainJson): readonly string[] {
  if (Array.isArray(request)) return request.flatMap(valuesOf);
  if (request === null || typeof request !== "object") return [];
  const { key, value, compare: _compare, ...others } = request as Fields;
  const own = value === undefined ? [] : [`${textOf(key)} = ${textOf(value)}`];
  return [...own, ...Object.values(others).flatMap(valuesOf)];
}

/** True if a response equals the model's, ignoring the headers, which the model omits. */
function isAnswer(expected: PlainJson | undefined, found: PlainJson | undefined): boolean {
  if (typeof expected !== "object" || typeof found !== "object" || expected === null || found === null)
    return expected === found;
  const names = Object.keys(expected);
  if (names.length !== Object.keys(found).length - ("header" in found ? 1 : 0)) return false;
  return names.every((name) => isAnswer((expected as Fields)[name], (found as Fields)[name]));
}

function withoutHeaders(value: PlainJson): PlainJson {
  if (Array.isArray(value)) return value.map(withoutHeaders);
  if (value === null || typeof value !== "object") return value;
  const fields = Object.entries(value as Fields).filter(([name]) => name !== "header");
  return Object.fromEntries(fields.map(([name, inner]) => [name, withoutHeaders(inner)]));
}
