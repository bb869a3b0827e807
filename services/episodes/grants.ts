/**
 * Detects races in which both requests obtain what each serial order grants only once, such as a session for a
 * single-use link.
 */
import { updatesOf } from "../../checkers/states/change.ts";
import type { State } from "../../checkers/states/state.ts";
import { leavesOf } from "../discovery/accounts.ts";
import { roleOf } from "../discovery/order.ts";
import { cookiesOf, jsonOrText } from "../flows/session.ts";
import { type Execution, hasSucceeded } from "./execution.ts";
import type { Context } from "./episode.ts";
import type { Sent } from "./harness.ts";

/** Matches a token: a word of at least 16 characters with both letters and digits. No part of a date is that long. */
const TOKEN = /(?<![\w.-])(?=[\w.-]*\d)(?=[\w.-]*[a-z])[\w.-]{16,}/gi;
/** Matches the names of fields whose token-like values grant nothing, such as request ids and CSRF tokens. */
const INCIDENTAL = /(?:request|trace|correlation)[_-]?id|[cx]srf|etag/i;
const FETCHING = /^GET |\b(?:reveal|consume|claim|redeem|open|view|pop|dequeue)\b/;
const SECRET_LENGTH_MIN = 8;

/**
 * Describes what both requests obtained although a serial order grants it once, or returns null if there is no such
 * thing. Both requests of `race` must have succeeded.
 */
export function doubleGrant({ executor }: Context, race: Execution, serial: readonly Execution[]): string | null {
  const isEdit = race.sent.some(({ request }) => /^(?:update|delete|credentials|logout)/.test(roleOf(request!)));
  const isExclusive = serial.every(({ sent }) => sent.filter(hasSucceeded).length === 1);
  const [a, b] = tokensOf(race);
  for (const [place, token] of a!) {
    // A token outside of the body counts only if a serial order refuses one request, possibly by a redirect. Otherwise
    // it may be a cookie that any visitor gets.
    const isRefusal = isExclusive || race.sent.every(({ response }) => response!.status! >= 300);
    const isOnce = (each: Execution): boolean => tokensOf(each).filter((tokens) => tokens.has(place)).length === 1;
    if (!b!.has(place) || !(isRefusal || place.startsWith("body")) || !serial.every(isOnce)) continue;
    // Equal tokens may still be two grants, because tokens that are signed in the same second are identical.
    if (b!.get(place) !== token || (isRefusal && !isEdit && !textOf(race.change.after).includes(token)))
      return "both get a new token";
  }
  if (!isExclusive || isEdit) return null;
  const { changed, after } = race.change;
  const isRevealed = (value: string): boolean =>
    race.sent.every((each) => JSON.stringify(partsOf(each)).includes(value) && !requestText(each).includes(value));
  const isSecretShared = changed
    .flatMap(({ removed }) => removed.flatMap((row) => leavesOf(row).map(({ value }) => String(value))))
    .some((value) => value.length >= SECRET_LENGTH_MIN && isRevealed(value) && !textOf(after).includes(value));
  // Only routes that fetch a value count, because any other route may simply echo the row that it deletes.
  if (isSecretShared && FETCHING.test(executor.route)) return "both get a value that is erased on use";
  const isOverwritten = changed.some((each) =>
    updatesOf(each).some(([was, is]) =>
      Object.keys(is).some(
        (field) =>
          executor.noise.values.has(`${each.collection.name}.${field}`) &&
          [was[field], is[field]].every((value) => typeof value === "string" && value !== "") &&
          was[field] !== is[field],
      ),
    ),
  );
  const [own, other] = race.sent.map(({ request }): string[] => request!.body?.match(TOKEN) ?? []);
  return isOverwritten && own!.some((token) => other!.includes(token)) ? "both spend one token" : null;
}

/**
 * Returns the new tokens in each response, keyed by their path in it. A token is new if neither the request nor the
 * earlier data contained it.
 */
function tokensOf({ sent, change }: Execution): Map<string, string>[] {
  return sent.map((each) => {
    const entries = leavesOf(partsOf(each)).flatMap(({ path, value }) =>
      (INCIDENTAL.test(path.join()) ? [] : (String(value).match(TOKEN) ?? []))
        .filter((token) => !requestText(each).includes(token) && !textOf(change.before).includes(token))
        .map((token) => [path.join("."), token] as const),
    );
    return new Map(entries);
  });
}

function partsOf({ response }: Sent): ReturnType<typeof jsonOrText> {
  if (response === undefined || response.status === null) return null;
  const location = response.headers.find(([name]) => name === "location")?.[1] ?? null;
  return { body: jsonOrText(response.text), cookies: cookiesOf(response), location };
}

function requestText({ request }: Sent): string {
  return JSON.stringify(request);
}

const texts = new WeakMap<State, string>();

function textOf(state: State): string {
  if (!texts.has(state)) texts.set(state, JSON.stringify(state.map(({ rows }) => rows)));
  return texts.get(state)!;
}
