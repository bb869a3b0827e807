/** Formats the evidence of a finding: its requests, messages and rows, each on one short line. */
import type { PlainJson } from "../../checkers/history.ts";
import { unmatched } from "../../checkers/states/change.ts";
import { type Effect, type Entry, keyOf } from "../../checkers/states/effect.ts";
import { isObject } from "../../checkers/states/noise.ts";
import type { Collection, Row } from "../../checkers/states/state.ts";
import type { Finding, FindingStep } from "../../run/episodes/episodes.ts";
import { endsTransaction } from "../../servers/kit/statement.ts";
import { isSetup } from "../flows/flow.ts";
import type { Executor } from "./executor.ts";
import { differingIn } from "./columns.ts";
import { type Compared, type Execution, hasSucceeded, type Mismatch } from "./execution.ts";
import { aroundKeyEvents } from "./excerpt.ts";
import { isWriting, uses } from "./footprints.ts";
import type { Sent } from "./harness.ts";
import type { Message } from "./tap.ts";

type ChangedRow = Pick<Entry, "collection" | "isAdded" | "row">;

/** Shown in place of a reply for the message before which a program is killed. */
export const NOT_SENT = "(not sent)";

const TEXT_MAX = 150;
const REPLY_MAX = 90;
const VALUE_MAX = 36;
const TOKEN = /\$(?:2[aby]|argon2\w+)\$[\w$./+=,]+|eyJ[\w.-]{20,}|[A-Za-z\d][A-Za-z\d-]{27,}/g;
const PAGE_MAX = 5_000;
const SHORT_STEPS = 6;
const ROWS_MAX = 6;

export function evidenceOf(execution: Execution, mismatch?: Mismatch): Pick<Finding, "requests" | "steps" | "rows"> {
  const { sent } = execution;
  const steps = aroundKeyEvents(relevantLog(execution, mismatch)).map((each): FindingStep => {
    if (typeof each === "string") return { text: cut(each, 2 * TEXT_MAX) };
    const { who, text, reply, site } = each;
    const replyMax = reply?.startsWith("ERROR") ? TEXT_MAX : REPLY_MAX;
    return {
      who,
      text: cut(shortSql(text), TEXT_MAX),
      ...(reply === undefined ? {} : { reply: cut(reply, replyMax) }),
      ...(site === undefined ? {} : { site }),
    };
  });
  return { requests: sent.map(requestOf), steps, rows: mismatch === undefined ? [] : rowsOf(mismatch) };
}

/**
 * Prepends the flow's earlier SQL setup steps to a finding, because SQL may have created a state that no request can
 * reach.
 */
export function withSetup<F extends Pick<Finding, "steps">>(finding: F, { flow, step }: Executor): F {
  const earlier = flow.steps.slice(0, flow.steps.indexOf(step)).filter(isSetup);
  const texts = earlier.map(({ sql, body }) => `setup by SQL: ${sql} ${JSON.stringify(body) ?? ""}`);
  return { ...finding, steps: [...texts.map((text) => ({ text: cut(text, PAGE_MAX) })), ...finding.steps] };
}

/**
 * Adds to a finding the requests that preceded it, and the account that sent each. Of consecutive requests to one
 * route, only the first two are listed.
 */
export function withHistory<F extends Pick<Finding, "requests">>(
  finding: F,
  { flow }: Executor,
  history: readonly Sent[],
): F {
  const index = history.length;
  const senderOf = (i: number): string => (flow.steps[i]!.as ? `(as ${flow.steps[i]!.as}) ` : "");
  let run = 0;
  const before = history.flatMap((sent, i) => {
    run = sent.route === history[i - 1]?.route ? run + 1 : 1;
    if (run > 2) return sent.route === history[i + 1]?.route ? [] : `and ${run - 2} more of ${sent.route}`;
    return sent.request === null ? [] : `${senderOf(i)}${requestOf(sent).text} -> ${responseText(sent)}`;
  });
  const requests = finding.requests.map((each, i) => ({ ...each, text: senderOf(index + i) + each.text }));
  return { ...finding, before, requests };
}

/** Returns the reference execution whose effect differs from the found one in the fewest rows. */
export function nearestOf({ references }: Mismatch): Compared {
  const size = ({ difference }: Compared): number => difference.extra.length + difference.missing.length;
  return references.toSorted((x, y) => size(x) - size(y))[0]!;
}

/**
 * True if a mismatch is only in timestamps or expiring data, so that the passing of time alone can make it disappear.
 */
export function isTimeSensitive(mismatch: Mismatch): boolean {
  const { difference } = nearestOf(mismatch);
  const entries = [...difference.extra, ...difference.missing];
  return differsInTimes(difference) || entries.every(({ collection }) => collection.isExpiring === true);
}

function differsInTimes({ extra, missing }: Compared["difference"]): boolean {
  return extra.some((one) => missing.some((other) => keyOf(one) === keyOf(other)));
}

/** Returns the comma-separated names of the collections in which an execution differs from the nearest reference. */
export function placesOf(mismatch: Mismatch): string {
  const { extra, missing } = nearestOf(mismatch).difference;
  return namesOf([...extra, ...missing]);
}

export function namesOf(effect: Effect): string {
  return rootsOf(effect)
    .map(({ name }) => name)
    .sort((x, y) => (x < y ? -1 : 1))
    .join(", ");
}

/**
 * Returns the collections of an effect, except those with a foreign key to another of them. If none remains, returns
 * all.
 */
function rootsOf(effect: Effect): Collection[] {
  const all = new Map(effect.map(({ collection }) => [collection.name, collection]));
  const roots = [...all.values()].filter(({ name, references = {} }) =>
    Object.values(references).every(([target]) => target === name || !all.has(target)),
  );
  return roots.length > 0 ? roots : [...all.values()];
}

/**
 * Shortens a long message log. It drops the messages about unchanged tables, and the queries after a request's last
 * write.
 */
function relevantLog({ log, change, sent }: Execution, mismatch: Mismatch | undefined): Execution["log"] {
  if (log.length <= SHORT_STEPS) return log;
  const messages = log.filter((each) => typeof each !== "string");
  const isWrong = ({ reply }: Message): boolean => reply?.startsWith("ERROR") === true || reply === NOT_SENT;
  const { extra = [], missing = [] } = mismatch === undefined ? {} : nearestOf(mismatch).difference;
  const written = messages.filter((each) => isWriting(each) || isWrong(each));
  const differing = [...extra, ...missing].map(({ collection }) => collection);
  const isAbout = (collections: readonly Collection[], message: Message): boolean =>
    collections.some((each) => uses(message, each));
  // Expiring data, such as a rate limiter's counter, is relevant only if it differs.
  const subjects = [
    ...differing,
    ...change.after.filter((each) => each.isExpiring !== true && written.some((message) => uses(message, each))),
  ];
  const isRelevant = (message: Message, i: number): boolean => {
    const { who, to, statement, advice } = message;
    if (isWrong(message)) return true;
    if (advice?.isKeyValue && statement.role !== "data")
      return messages.some((each) => each.to === to && isAbout(differing, each));
    if (!isAbout(change.after, message)) return true;
    const later = messages.slice(i).filter((each) => each.who === who);
    const hasFailed = !hasSucceeded(sent[who === "A" ? 0 : 1] ?? sent[0]!);
    if (hasFailed && later.length === 1) return true;
    return (
      isAbout(subjects, message) && (hasFailed || later.some((each) => isWriting(each) && isAbout(subjects, each)))
    );
  };
  const kept = new Set(messages.filter(isRelevant));
  // Drop transactions with no relevant statement in them. These come from background jobs.
  for (const [i, begin] of messages.entries()) {
    const next = messages.slice(i + 1).find((each) => each.connection === begin.connection && kept.has(each));
    if (begin.statement.role !== "begin" || next === undefined || !endsTransaction(next.statement) || isWrong(next))
      continue;
    kept.delete(begin);
    kept.delete(next);
  }
  const count = messages.length - kept.size;
  if (kept.size === 0 || count === 0) return log;
  return [
    ...log.filter((each) => typeof each === "string" || kept.has(each)),
    `${count} other ${count === 1 ? "message is" : "messages are"} not shown`,
  ];
}

export function responseText({ response }: Sent): string {
  if (response === undefined || response.status === null) return response?.error ?? "no response";
  if (response.refusal !== undefined && response.status < 400)
    return cut(`${response.status}: ${response.refusal}`, TEXT_MAX);
  const isPage = /^\s*<(?:!doctype|html)/i.test(response.text);
  const text = isPage
    ? response.text.slice(0, PAGE_MAX).replace(/<(head|script|style)\b.*?(?:<\/\1>|$)|<[^<>]*>|&nbsp;/gis, " ")
    : response.text;
  return cut(`${response.status} ${text}`, REPLY_MAX);
}

function requestOf(sent: Sent): Finding["requests"][number] {
  const { method = "", path = "", body = "" } = sent.request ?? {};
  return {
    text: method === "JOB" ? sent.route : cut(`${method} ${path} ${shortBody(body)}`, TEXT_MAX),
    response: responseText(sent),
  };
}

/** Shortens a multipart form body for display: removes the boundaries, and the fields that frameworks add. */
function shortBody(body: string): string {
  const parts = body.startsWith("--") ? [...body.matchAll(/; name="([^"]*)".*?\r\n\r\n(.*?)\r\n--/gs)] : [];
  const fields = parts.map(([, name, value]) => `${name}=${value}`);
  return parts.length === 0 ? body : fields.filter((each) => !/^[^=]*(?:\$|token|utf8)|=$/i.test(each)).join("&");
}

function rowsOf({ found, references }: Mismatch): Finding["rows"] {
  const differing = references.flatMap(({ difference }) => [...difference.extra, ...difference.missing]);
  const names = new Set(differing.map(({ collection }) => collection.name));
  const isSame = (x: Compared, y: Compared): boolean => unmatched(x.effect, y.effect, keyOf).flat().length === 0;
  const distinct = references.filter((one, i) => !references.slice(0, i).some((other) => isSame(one, other)));
  // Rows of the tables that differ from the nearest reference come first, because a long list is truncated.
  const { extra, missing } = nearestOf({ found, references }).difference;
  const roots = rootsOf([...extra, ...missing]).map(({ name }) => name);
  const rank = ({ collection }: Entry): number => Number(!roots.includes(collection.name));
  const columns = [...extra, ...missing].flatMap((each) => differingIn(each, { extra, missing }));
  const labelOf = (one: Compared): string =>
    references
      .filter((other) => isSame(other, one))
      .map(({ label }) => label)
      .join(", or ");
  return [
    { label: "found", effect: found },
    ...distinct.map((each) => ({ label: labelOf(each), effect: each.effect })),
  ].map(({ label, effect }) => ({
    label,
    lines: linesOf(
      effect.filter(({ collection }) => names.has(collection.name)).sort((x, y) => rank(x) - rank(y)),
      differsInTimes({ extra, missing }) ? () => false : isTimeField,
      columns,
    ),
  }));
}

/**
 * Formats changed rows: "+ users {…}" for an insert, "- users {…}" for a delete, and "users id=1: age 30 -> 31" for an
 * update.
 */
export function linesOf(
  effect: readonly ChangedRow[],
  isHidden: typeof isTimeField = isTimeField,
  columns: string[] = [],
): string[] {
  // If a line has to be truncated, the columns that differ come first.
  const fitted = (start: string, parts: string[], end: string, max: number): string => {
    const rank = (part: string): number => Number(!columns.includes(part.split(/[:. ]/)[0]!));
    const isCut = cut(start + parts.join(", ") + end, max + 1).length > max;
    return cut(start + (isCut ? parts.toSorted((x, y) => rank(x) - rank(y)) : parts).join(", ") + end, max);
  };
  const lines = effect.flatMap((entry) => {
    const { collection, isAdded, row } = entry;
    const other = counterpartOf(entry, effect);
    if (other === undefined)
      return [fitted(`${isAdded ? "+" : "-"} ${collection.name} {`, fieldsOf(row, isHidden), "}", TEXT_MAX)];
    if (!isAdded) return [];
    const changes = changesOf(other.row, row, "", isHidden);
    const key = collection.key!.map((field) => `${field}=${shown(row[field])}`).join(" ");
    return [fitted(`${collection.name} ${key}: `, changes, changes.length > 0 ? "" : "only its times", 2 * TEXT_MAX)];
  });
  if (lines.length > ROWS_MAX) lines.splice(ROWS_MAX, lines.length, `and ${lines.length - ROWS_MAX} more`);
  return lines.length === 0 ? ["no change"] : lines;
}

/** Describes each innermost field that differs between two JSON values, as "path old -> new". */
function changesOf(
  was: PlainJson | undefined,
  is: PlainJson | undefined,
  path: string,
  isHidden: typeof isTimeField,
): string[] {
  if (JSON.stringify(was) === JSON.stringify(is)) return [];
  if (!isObject(was) || !isObject(is)) return [`${path} ${shown(was, REPLY_MAX)} -> ${shown(is, REPLY_MAX)}`];
  return Object.keys({ ...was, ...is })
    .filter((field) => !isHidden(field))
    .flatMap((field) => changesOf(was[field], is[field], path === "" ? field : `${path}.${field}`, isHidden));
}

/**
 * Returns the other version of an updated row. An effect lists an update as a removed and an added row with the same
 * key.
 */
export function counterpartOf<E extends ChangedRow>(
  { collection, isAdded, row }: E,
  effect: readonly E[],
): E | undefined {
  const key = collection.key ?? [];
  const isSameRow = (other: Row): boolean =>
    key.length > 0 && key.every((field) => field in row && JSON.stringify(other[field]) === JSON.stringify(row[field]));
  return effect.find(
    (other) => other.collection.name === collection.name && other.isAdded !== isAdded && isSameRow(other.row),
  );
}

function fieldsOf(row: Row, isHidden: typeof isTimeField): string[] {
  const fields = Object.entries(row).filter(([field, value]) => value !== null && !isHidden(field));
  return fields.map(([field, value]) => `${field}: ${shown(value, fields.length > 2 ? VALUE_MAX : REPLY_MAX)}`);
}

function isTimeField(field: string): boolean {
  return /^(?:created|updated|modified)_?(?:at|on)$/i.test(field);
}

function shown(value: PlainJson | undefined, max: number = VALUE_MAX): string {
  return cut(typeof value === "string" && value !== "" ? value : JSON.stringify(value ?? null), max);
}

export function shownStatement(text: string): string {
  return cut(shortSql(text), REPLY_MAX);
}

/** Shortens SQL for display, by removing the long column lists, aliases and quotes that query builders write. */
function shortSql(text: string): string {
  return text
    .replace(/\b(SELECT) (?:(?!\bFROM\b).){40,}?\s(FROM)\b/gi, "$1 … $2")
    .replace(/\b(RETURNING) .{20,}/i, "$1 …")
    .replace(/\b(INSERT INTO \S+) ?\([^()]{40,}\)/i, "$1 (…)")
    .replace(/ AS ["`]\w+["`]|"public"\./gi, "")
    .replace(/["`](\w+)["`]/g, (whole, name: string) =>
      /^(?:SELECT|INSERT|UPDATE|DELETE|WITH)\b/i.test(text) ? name : whole,
    );
}

/** Truncates a word that looks like a key, a hash or a token. Its start is enough to distinguish it. */
function shortToken(word: string): string {
  return (word.match(/\d+/g)?.length ?? 0) < 3 ? word : `${word.slice(0, word.startsWith("$") ? 12 : 8)}…`;
}

function cut(text: string, max: number): string {
  const flat = text.replace(/\s+/g, " ").replace(TOKEN, shortToken).trim();
  return flat.length > max ? `${flat.slice(0, max - 1)}…` : flat;
}
