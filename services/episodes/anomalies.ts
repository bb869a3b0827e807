/**
 * Classifies a race whose resulting data matches no serial order, for example as a lost update, and suggests a remedy.
 */
import { updatesOf } from "../../checkers/states/change.ts";
import type { Entry } from "../../checkers/states/effect.ts";
import type { Finding } from "../../run/episodes/episodes.ts";
import type { Anomaly } from "../../servers/kit/advice.ts";
import { endsTransaction } from "../../servers/kit/statement.ts";
import { type Compared, type Execution, hasSucceeded, type Mismatch, messagesOf, statusesOf } from "./execution.ts";
import { adviceOf } from "./causes.ts";
import { differsInNumber, hasDuplicateValue, spendsOneToken } from "./columns.ts";
import { counterpartOf, namesOf, nearestOf, placesOf } from "./evidence.ts";
import { FILE_ADVICE } from "./file-store.ts";
import { conflicts, footprintOf, isFiles, isWriting, uses } from "./footprints.ts";
import { CALL_REMEDY } from "./repeated-calls.ts";
import type { Message } from "./tap.ts";

type Circumstances = {
  readonly route: string;
  readonly isSelf: boolean;
  /** True if the race starts from a state in which one more request reaches a limit, such as the last seat. */
  readonly isAtLimit: boolean;
  readonly serial: readonly Execution[];
  /** The executions of request A and of request B, each without a concurrent request. */
  readonly alone: readonly Execution[];
};

/** How the rows that a race leaves differ from those of the nearest serial order. */
type Symptom = "call" | "duplicate" | "strayRows" | "overwritten" | "revival";

const ORDER_REMEDY =
  "hold one lock, such as that of the row, from before the outside call until the write is committed.";
const JOB_REMEDY = "write the job in the same transaction as its data (an outbox), or queue it after the commit.";
const CACHE_REMEDY =
  "increment a version with each invalidation, read it before the query, and fill the cache only if it is unchanged (in a script).";

/**
 * Returns the anomaly's printed `name`, its `cause` and a remedy. `cause` depends only on the differing rows, because
 * repros and scenarios store it.
 */
export function anomalyOf(
  execution: Execution,
  mismatch: Mismatch,
  circumstances: Circumstances,
): Pick<Finding, "cause" | "remedy"> & { readonly name: string } {
  const entriesOf = ({ difference }: Compared): Entry[] => [...difference.extra, ...difference.missing];
  const differing = entriesOf(nearestOf(mismatch)).map(({ collection }) => collection);
  const all = messagesOf(execution);
  const messages = all.filter((each) => differing.some((collection) => uses(each, collection)));
  const {
    anomalies,
    lostWrite,
    isKeyValue = false,
  } = differing.every(isFiles) ? FILE_ADVICE : adviceOf(messages.length > 0 ? messages : all);
  const [symptom, cause] = symptomOf(mismatch, circumstances, isKeyValue);
  const where = `of ${circumstances.route} in ${placesOf(mismatch)}`;
  if (symptom === "call") return { cause, name: cause, remedy: CALL_REMEDY };
  const calls = mismatch.references.map(entriesOf).find((each) => each.every(({ collection }) => collection.isOutside));
  if (calls !== undefined)
    return { cause, name: `outside calls that disagree with the data: ${namesOf(calls)}`, remedy: ORDER_REMEDY };
  const writesElsewhere = all.some((each) => isWriting(each) && !messages.some(({ to }) => to === each.to));
  if (isKeyValue && writesElsewhere && execution.sent.some(({ request }) => request?.method === "GET"))
    return { cause, name: `a stale cache entry in ${placesOf(mismatch)}`, remedy: CACHE_REMEDY };
  if (nearestOf(mismatch).difference.extra.length === 0 && hasEarlyJob(all, messages))
    return {
      cause,
      name: `a job of ${circumstances.route} that runs before its data is committed`,
      remedy: JOB_REMEDY,
    };
  const nearest = nearestOf(mismatch);
  let anomaly = diagnosed(symptom, execution, messages, circumstances);
  if (anomaly === "lostUpdate" && hasDuplicateValue(mismatch.found, nearest)) anomaly = "duplicateValue";
  if (anomaly === "lostUpdate" && spendsOneToken(execution)) anomaly = "spentToken";
  const names: { readonly [anomaly in Anomaly]?: string } = {
    lostUpdate: `a lost update ${where}`,
    duplicateValue: `a duplicate value ${where}`,
    spentToken: `a reused token ${where}`,
    staleCheck: `a stale check ${where}`,
    writeSkew: `write skew ${where}`,
    repeatedEffect: `a repeated effect ${where}`,
  };
  const special = anomaly === "lostUpdate" && !differsInNumber(nearest.difference) ? lostWrite : undefined;
  return { cause, name: names[anomaly] ?? cause, remedy: special ?? anomalies[anomaly] ?? anomalies.any };
}

function symptomOf(mismatch: Mismatch, { route, isSelf }: Circumstances, isKeyValue: boolean): [Symptom, string] {
  const { effect, difference } = nearestOf(mismatch);
  const { extra, missing } = difference;
  const places = placesOf(mismatch);
  const inserted = extra.filter((each) => each.isAdded && counterpartOf(each, mismatch.found) === undefined);
  const call = inserted.find(({ collection }) => collection.isOutside)?.collection.name;
  if (call !== undefined && isSelf && !missing.some(({ collection }) => collection.name === call))
    return ["call", `a second call of ${call}`];
  const isDuplicate = inserted.some(({ collection }) =>
    effect.some((each) => each.isAdded && each.collection.name === collection.name),
  );
  if (inserted.length > missing.filter(({ isAdded }) => isAdded).length && isDuplicate && isSelf)
    return ["duplicate", `duplicate rows in ${namesOf(inserted)}`];
  const isLost = missing.some((each) => each.isAdded && (isKeyValue || counterpartOf(each, effect) !== undefined));
  if (inserted.length > 0 && !isLost) {
    // If the serial order adds rows with the same keys, the requests create each row and then update it, so a write was
    // overwritten.
    const isUpdated = inserted.every((each) => counterpartOf({ ...each, isAdded: false }, missing));
    return [isUpdated ? "overwritten" : "strayRows", `rows in ${places} that no serial order leaves`];
  }
  const isDeleted = (each: Entry): boolean => !each.isAdded && counterpartOf(each, effect) === undefined;
  if (effect.some(isDeleted) && !missing.some(({ isAdded }) => isAdded) && extra.some(({ isAdded }) => isAdded))
    return ["revival", `a deleted row that comes back in ${places}`];
  return ["overwritten", `a lost update of ${route} in ${places}`];
}

/**
 * Classifies the anomaly, mainly by whether both requests write the same row, and whether a serial order refuses one of
 * them.
 */
function diagnosed(
  symptom: Symptom,
  race: Execution,
  messages: readonly Message[],
  { serial, alone, isAtLimit }: Circumstances,
): Anomaly {
  const isGuarded = serial.some((each) => statusesOf(each) !== statusesOf(race) && !each.sent.every(hasSucceeded));
  const countIn = (side: "added" | "removed", name: string, executions: readonly Execution[]): number =>
    executions.flatMap(({ change }) => change.changed.find((each) => each.collection.name === name)?.[side] ?? [])
      .length;
  const shared = race.change.changed.filter(({ collection, added, removed }) => {
    const [adds, removes] = (["added", "removed"] as const).map((side) => countIn(side, collection.name, alone));
    const isCreatedByBoth = symptom === "overwritten" && added.length < adds!;
    return (
      (removed.length < removes! || isCreatedByBoth) &&
      (isFiles(collection) || !collection.isExpiring || messages.some((each) => uses(each, collection)))
    );
  });
  if (shared.length === 0) {
    const checks = messages.slice(0, messages.findIndex(isWriting));
    const [a, b] = race.sent.map(({ request }) => request?.path);
    if (symptom === "duplicate" && !isAtLimit && !checks.some(isOfMany)) return "duplicate";
    return symptom === "overwritten" && !isGuarded && a === b ? "lostUpdate" : "writeSkew";
  }
  if (symptom === "revival") return symptom;
  const changesNumber = shared
    .flatMap(updatesOf)
    .some(([was, is]) =>
      Object.keys(is).some((field) => was[field] !== is[field] && /^-?[\d.]+$/.test(String(was[field]))),
    );
  if (symptom === "duplicate" && !changesNumber) return "repeatedEffect";
  return isGuarded ? "staleCheck" : symptom === "duplicate" ? symptom : "lostUpdate";
}

/**
 * True if a job reads data before request A has committed it. The pattern: during a transaction, A writes outside of it
 * (queues the job), other code picks that write up, and then reads what the transaction writes. Neither write may be
 * among the `relevant` messages, which concern the rows that differ.
 */
function hasEarlyJob(all: readonly Message[], relevant: readonly Message[]): boolean {
  const write = all.find((each) => each.who === "A" && each.isInTransaction && each.statement.writes.length > 0);
  if (write === undefined) return false;
  const rest = all.slice(all.indexOf(write));
  const isInside = ({ connection }: Message): boolean => connection === write.connection;
  const during = rest.slice(0, rest.findIndex((each) => isInside(each) && endsTransaction(each.statement)) + 1);
  const writes = during.filter(isInside).filter(isWriting);
  const outside = during.filter((each) => !isInside(each));
  const job = outside.find(({ who, statement }) => who === "A" && statement.writes.length > 0);
  if (job === undefined || [job, ...writes].some((each) => relevant.includes(each))) return false;
  const after = outside.slice(outside.indexOf(job));
  const taken = after.findIndex((each) => conflicts(job, each) && footprintOf(each) !== footprintOf(job));
  return (
    taken >= 0 && after.slice(taken).some((each) => !isWriting(each) && writes.some((own) => conflicts(own, each)))
  );
}

/**
 * True if the query checks a sum, a count or a range, which no unique constraint can enforce. A count that returns zero
 * is excluded, because it only checks that one row is absent.
 */
function isOfMany({ statement: { names = [] }, text, reply = "" }: Message): boolean {
  const isRange = /\boverlaps\b|&&/i.test(text) || (/ <=? |\$lt/.test(text) && / >=? |\$gt/.test(text));
  return isRange || names.includes("sum") || (names.includes("count") && /: [1-9]\d*\}/.test(reply));
}
