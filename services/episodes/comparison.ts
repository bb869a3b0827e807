/**
 * Decides which differences in the data fail a check. No data is ignored because of its name. A name such as
 * `audit_log` only lowers a difference to a warning, and only if no request reads that data.
 */
import { type Changed, updatesOf } from "../../checkers/states/change.ts";
import type { Masks } from "../../checkers/states/effect.ts";
import type { Noise } from "../../checkers/states/noise.ts";
import type { Collection } from "../../checkers/states/state.ts";
import { ALL } from "../../servers/kit/statement.ts";
import { isKeyed, isRedelivered, methodOf } from "../flows/flow.ts";
import type { Mismatch } from "./execution.ts";
import type { Context } from "./episode.ts";
import { nearestOf } from "./evidence.ts";
import { isAmong, mayRead, uses } from "./footprints.ts";
import type { Profile } from "./profile.ts";

export type Comparison = Pick<Masks, "isIgnored"> & {
  /** Selects data whose differences are only warnings. A mismatch confined to such data is passed to `onMinor`. */
  readonly isMinor: Masks["isIgnored"];
  readonly onMinor: (mismatch: Mismatch) => void;
};

type Event = "a race" | "a repeated request" | "a fault" | "an outage";

const LOG =
  /(?:^|[_.\s]|(?<=[a-z])(?=[A-Z]))(?:[Aa]udits?|[Ll]ogs?)(?:$|[_.\s:]|(?=[A-Z]))|^(?:pgboss|graphile_worker)\./;
const ATTEMPTS = /^(?:attempts?|tries|retries|(?:attempt|retry)_?count)$/i;
/**
 * Matches the names of version columns. These may differ after a repeated request, because HTTP lets a server count and
 * record each repetition.
 */
const VERSION = /^(?:_*v|_?rev|(?:\w+_)?(?:version|revision)|\w+(?:Version|Revision)|etag)$/;
const RECORDS = /histor|revision|version|event|activit|outbox|notification/i;

export function comparisonAfter(event: Event, context: Context): Comparison {
  const { ignore, compare, onLeftOut, onNote } = context;
  const isStrict: Masks["isIgnored"] = ({ name }, field) =>
    compare.includes(name) || compare.includes(placeOf(name, field));
  const warningReason = (collection: Collection, field: string | null): string | null =>
    isStrict(collection, field) ? null : warningReasonOf(event, context, collection, field);
  return {
    isIgnored: (collection, field) => {
      const place = placeOf(collection.name, field);
      if (ignore.includes(place)) return true;
      // Ignore mail after a fault: it has no transactions and no idempotency keys, so a fault can always lose or repeat
      // it.
      if (collection.isMail && (event === "a fault" || event === "an outage") && !isStrict(collection, null)) {
        onLeftOut(`${collection.name} (after a fault)`);
        return true;
      }
      if (field !== null || collection.isExpiring !== true) return false;
      onLeftOut(
        `${place} (its time to live; it may be absent${isStrict(collection, null) ? "" : ", and is not compared after a fault"})`,
      );
      return (event === "a fault" || event === "an outage") && !isStrict(collection, null);
    },
    isMinor: (collection, field) => warningReason(collection, field) !== null,
    onMinor: (mismatch) => {
      const { extra, missing } = nearestOf(mismatch).difference;
      for (const { collection, row } of [...extra, ...missing])
        for (const field of warningReason(collection, null) === null ? Object.keys(row) : [null]) {
          const place = placeOf(collection.name, field);
          const reason = warningReason(collection, field);
          if (reason !== null) onNote(`${place} differs after ${event}, but ${reason}. ${choiceFor([place])}`);
        }
    },
  };
}

export function choiceFor(places: readonly string[]): string {
  return `To fail on it, add compare: ${JSON.stringify(places)}; to accept it, ignore: ${JSON.stringify(places)}`;
}

/** Lists the tables and columns that were ignored or compared only in part, each as "place (reason)". */
export function leftOutBy({ columns, collections }: Noise, ignore: readonly string[]): string[] {
  const reasons = {
    generated: "the parts that differ between serial executions",
    clock: "as far as the clock differs",
  };
  return [
    ...ignore.map((place) => `${place} (in the scenario's ignore)`),
    ...[...collections].map((name) => `${name} (the rows whose number differs between serial executions)`),
    ...[...columns].map(([column, kind]) => `${column} (${reasons[kind]})`),
  ];
}

/** Returns the reason why a difference in this collection or field is only a warning, or null if it fails the check. */
function warningReasonOf(
  event: Event,
  { executor }: Context,
  collection: Collection,
  field: string | null,
): string | null {
  const { profiles, flow, step, profile } = executor;
  const isRepeat = event === "a repeated request";
  if (collection.isMail) return isRepeat && !isKeyed(step) && !isRedelivered(step) ? "only a mail is repeated" : null;
  if (collection.isJobs === true)
    return event === "an outage" && !collection.isDelayed ? null : "their number depends on the workers' timing";
  // The servers that hold this collection. A script names no table, so it may read any data on its server.
  const servers = (): string[] =>
    profiles.flatMap(({ messages }) => messages.filter((each) => uses(each, collection)).map(({ to }) => to));
  // Selects the messages that count as possible readers of the collection. A write with a trigger has unknown effects,
  // but is not taken to read every log table. In a race, it may still read its own table.
  const counts = ({ to, statement: { reads, writes } }: Profile["requested"][number]): boolean =>
    (writes.includes(ALL) && (servers().length === 0 || servers().includes(to))) ||
    writes.length === 0 ||
    isAmong(reads, collection) ||
    (event === "a race" && isAmong(writes, collection));
  const isReadBy = ({ requested }: Profile): boolean => mayRead(requested.filter(counts), collection);
  const isNamed =
    field === null
      ? LOG.test(collection.name) || (isRepeat && !isKeyed(step) && RECORDS.test(collection.name))
      : ATTEMPTS.test(field) || (isRepeat && VERSION.test(field));
  if (isNamed && !profiles.some(isReadBy)) return "no request of the flow reads it";
  if (!isRepeat) return null;
  const gets = profiles.filter((_, i) => methodOf(flow.steps[i]!) === "GET");
  const changeIn = ({ change }: Profile): Changed | undefined =>
    change.changed.find((each) => each.collection.name === collection.name);
  const isAlike = (ofGet: Changed): boolean =>
    field === null
      ? ofGet.added.length > ofGet.removed.length && changeIn(profile)?.removed.length === 0
      : updatesOf(ofGet).some(([was, is]) => JSON.stringify(was[field]) !== JSON.stringify(is[field]));
  if (gets.flatMap((each) => changeIn(each) ?? []).some(isAlike)) return "a GET changes it too";
  if (field !== null || gets.some(isReadBy)) return null;
  if (collection.isExpiring === true) return "it expires, and no GET of the flow reads it";
  const isRelayed =
    !isKeyed(step) &&
    collection.isOutside !== true &&
    profile.requested.some(({ text }) => /outbox/i.test(text)) &&
    !profiles.some(({ requested }) => requested.some((each) => uses(each, collection)));
  return isRelayed ? "only the relay of an outbox uses it" : null;
}

function placeOf(name: string, field: string | null): string {
  return field === null ? name : `${name}.${field}`;
}
