/** Races in which both requests obtain what each serial order grants once, such as a session for a single-use link. */
import { updatesOf } from "../../checkers/states/change.ts";
import type { State } from "../../checkers/states/state.ts";
import { leavesOf } from "../discovery/accounts.ts";
import { roleOf } from "../discovery/order.ts";
import { cookiesOf, jsonOrText } from "../flows/session.ts";
import { type Execution, hasSucceeded } from "./execution.ts";
import type { Context } from "./episode.ts";
import type { Sent } from "./lab.ts";

/** A long word with letters and digits. No part of a date is long enough. */
const TOKEN = /(?<![\w.-])(?=[\w.-]*\d)(?=[\w.-]*[a-z])[\w.-]{16,}/gi;
/** These values grant nothing. */
const INCIDENTAL = /(?:request|trace|correlation)[_-]?id|[cx]srf|etag/i;
const FETCHING = /^GET |\b(?:reveal|consume|claim|redeem|open|view|pop|dequeue)\b/;
const SECRET_LENGTH_MIN = 8;

/** What both have obtained; null if nothing shows. Both requests of `race` have succeeded. */
export function doubleGrant({ bench }: Context, race: Execution, serial: readonly Execution[]): string | null {
  const isEdit = race.sent.some(({ request }) => /^(?:update|delete|credentials|logout)/.test(roleOf(request!)));
  const isExclusive = serial.every(({ sent }) => sent.filter(hasSucceeded).length === 1);
  const [a, b] = tokensOf(race);
  for (const [place, token] of a!) {
    // A refusal may be a redirection. A new cookie alone may be that of any visitor.
    const isRefusal = isExclusive || race.sent.every(({ response }) => response!.status! >= 300);
    const isOnce = (each: Execution): boolean => tokensOf(each).filter((tokens) => tokens.has(place)).length === 1;
    if (!b!.has(place) || !(isRefusal || place.startsWith("body")) || !serial.every(isOnce)) continue;
    // Tokens that are signed in the same second are equal.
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
  // Any other route may echo the row that it deletes.
  if (isSecretShared && FETCHING.test(bench.route)) return "both get a value that is erased on use";
  const isOverwritten = changed.some((each) =>
    updatesOf(each).some(([was, is]) =>
      Object.keys(is).some(
        (field) =>
          bench.noise.values.has(`${each.collection.name}.${field}`) &&
          [was[field], is[field]].every((value) => typeof value === "string" && value !== "") &&
          was[field] !== is[field],
      ),
    ),
  );
  const [own, other] = race.sent.map(({ request }): string[] => request!.body?.match(TOKEN) ?? []);
  return isOverwritten && own!.some((token) => other!.includes(token)) ? "both spend one token" : null;
}

/** For each response, by place: the tokens that neither its request nor the earlier data had. */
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
