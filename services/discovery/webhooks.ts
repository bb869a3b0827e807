/**
 * Adds a step to the flow for each type of event that a webhook route handles, with a signature if the route requires
 * one.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { Step } from "../flows/flow.ts";
import type { Outcome } from "./caller.ts";
import { bestEvent, bodyOf, type Delivery, type Fields } from "./event.ts";
import type { Explorer, VisitResult } from "./explorer.ts";
import { nameOf, type Route } from "./routes.ts";
import { isAccepted } from "./search.ts";
import { COMPANION, SIGNATURE, type Signing, signingOf } from "./signatures.ts";
import { valuesOf } from "./values.ts";
import { distinct, escaped, plain } from "./words.ts";

const TYPE = /(?:^|\.)(?:type|event|event_?(?:type|name)|topic)$|-(?:event|event-type|topic)$/i;
const KEY =
  /(?:id|ref|reference|intent|customer|subscription|charge|invoice|order|session|sku|number|code|name|email|user)$/;
const FORM = { "content-type": "application/x-www-form-urlencoded" };
/**
 * Placeholder for a word that differs in each delivery of a webhook, because handlers ignore event ids that they have
 * already seen.
 */
const FRESH = "$fresh";
const IGNORED = "other";
const TYPES_MAX = 24;

export function isWebhook({ method, path, graphql }: Route, first: VisitResult | undefined): boolean {
  const readsSignature = first?.outcome.headersRead?.some((name) => SIGNATURE.test(name)) === true;
  return (
    method === "POST" && graphql === undefined && (readsSignature || /hook|callback|\bipn\b|slack|stripe/i.test(path))
  );
}

/**
 * Sends the events that a webhook route handles, and appends them to the flow. `first` is the result of an ordinary
 * request to the route. Returns the result that should replace `first`, or undefined to keep it.
 */
export async function deliverEvents(
  explorer: Explorer,
  route: Route,
  first: VisitResult,
): Promise<VisitResult | undefined> {
  const { journal, sources } = explorer;
  const read = first.outcome.headersRead ?? [];
  const readsSignature = read.some((name) => SIGNATURE.test(name));
  const isWanted = (name: string): boolean => SIGNATURE.test(name) || COMPANION.test(name);
  const names = distinct([...read, ...sources.headers(readsSignature ? COMPANION : /./)]).filter(isWanted);
  const head = { request: first.step.request, route: nameOf(route) };
  const probe =
    (type: object) =>
    (each: Signing): Promise<Outcome> =>
      journal.attempt({ ...head, ...each, headers: { ...each.headers, ...type }, body: { id: "$id" } });
  const { sign: key, headers: keyed } = first.step;
  const unsigned = Object.fromEntries(names.map((name) => [name, "msg_$id"]));
  const signing = key ? { sign: key, headers: { ...unsigned, ...keyed } } : await signingOf(sources, names, probe({}));
  const asRequest = async (given: Signing | null): Promise<VisitResult | undefined> =>
    given === null
      ? undefined
      : explorer.visit(route, {
          edit: (step) => ({ ...step, ...given, headers: { ...step.headers, ...given.headers }, redelivered: false }),
        });
  if (signing === null && readsSignature && !isAccepted(first.outcome))
    return asRequest(await signingOf(sources, names, probe(FORM)));
  const given = signing?.headers ?? unsigned;
  let count = 0;
  const stepOf = (fields: Fields, type: string, used?: readonly string[]): Step => {
    const isUsed = ([name]: [string, string]): boolean => !readsSignature || (used?.includes(name) ?? true);
    const headers = Object.entries(given)
      .filter(isUsed)
      .map(([name, value]) => [name, TYPE.test(name) ? type : value.replace("$id", FRESH)]);
    const step = {
      ...head,
      headers: Object.fromEntries(headers),
      body: bodyOf(fields),
      ...(signing ? { sign: signing.sign } : { redelivered: true }),
    };
    return JSON.parse(JSON.stringify(step).replaceAll(FRESH, `${journal.steps.length}x${++count}$id`)) as Step;
  };
  const search = (type: string): Promise<Delivery> =>
    bestEvent({
      source: sources.text,
      valuesOf: (path) => distinct(choicesOf(explorer, path, type)),
      send: (fields) => journal.attempt(stepOf(fields, type)),
    });
  const ignored = await search(IGNORED);
  const keys = [...ignored.fields.keys(), ...Object.keys(given)].filter((key) => TYPE.test(key));
  const events: [Delivery, string][] = [];
  for (const type of keys.length === 0 ? [] : typesIn(sources.text)) {
    const event = await search(type);
    const text = JSON.stringify([...event.fields]);
    const isNew = !events.some(([{ fields, score }]) => score === event.score && JSON.stringify([...fields]) === text);
    if (event.score > ignored.score && isNew && (event.work > 0 || text.includes("{{")) && isAccepted(event.outcome))
      events.push([event, type]);
  }
  const hasId = [...ignored.fields.keys(), ...Object.keys(given)].some((key) =>
    /(?:id|delivery|reference)$/i.test(key),
  );
  const isReached = isAccepted(first.outcome) && (signing === null || (key && first.step.choices));
  if (events.length === 0 && !isReached && hasId && isAccepted(ignored.outcome)) events.push([ignored, IGNORED]);
  let visited: VisitResult | undefined;
  for (const [{ fields, outcome }, type] of events) {
    const used = [
      ...(outcome.headersRead ?? []),
      ...Object.keys(given).filter((name) => /-(?:id|delivery)$/.test(name)),
    ];
    const step = {
      name: `event${journal.steps.length}`,
      ...stepOf(fields, type, used),
      status: outcome.response.status!,
    };
    journal.append(step, outcome.response);
    visited ??= { ...first, step, outcome };
    // If the event refers to a later object of its kind, also send it for the first object, which other steps have
    // already changed. It may race with those steps.
    const text = JSON.stringify(stepOf(fields, type, used));
    const rival = JSON.parse(text.replace(/(\{\{\w+)-\d+\./g, "$1.")) as Step;
    if (JSON.stringify(rival) !== text) journal.appendRaceCandidate(rival, await journal.attempt(rival));
  }
  if (key && events.some(([, type]) => type !== IGNORED)) explorer.optional.add(first.step);
  return visited ?? (key && isAccepted(first.outcome) ? undefined : asRequest(signing));
}

/**
 * Returns candidate event types from the source code: strings that are compared with a type, `case` labels, and strings
 * such as "invoice.paid" or "orders/create".
 */
function typesIn(source: string): string[] {
  const compared = /(?:(?:type|event|topic|event_?name)["'\])]*\s*[!=]==?|\bcase)\s*["'`]([\w./:-]+)["'`]/gi;
  const dotted = /(?<!require\(|from |import )["'](?!application|text)([a-z_]+(?:[./][a-z_]{4,})+)["']/g;
  return distinct([compared, dotted].flatMap((each) => [...source.matchAll(each)].map(([, type]) => type!))).slice(
    0,
    TYPES_MAX,
  );
}

function choicesOf({ pool, sources, outsideIds }: Explorer, path: readonly string[], type: string): PlainJson[] {
  const name = path.findLast((part) => part !== "0")!;
  const word = plain(name);
  if (TYPE.test(name) && path.length < 3 && (path.length === 1 || type === IGNORED)) return [type];
  const compared = new RegExp(`\\b${escaped(name)}(?:\\s*[!=]==?|\\)\\s*\\{\\s*case)\\s*["']([\\w./-]+)["']`, "g");
  const literals = [...sources.text.matchAll(compared)].map(([, each]) => each!);
  if (TYPE.test(name) && path.length === 2) return [type, ...literals];
  const supply = {
    tag: "",
    resource: "",
    known: () => ({ values: [] }),
    idsOf: () => [],
    choicesOf: () => sources.choicesOf(name, true),
    isWrapper: () => false,
  };
  const usual = valuesOf(path, {}, sources.hintOf(name), supply).filter((each) => typeof each !== "object");
  if (/^(?:created|timestamp)$|period(?:end|start)$/.test(word)) return [1_900_000_000, ...usual.slice(0, 1)];
  const same = pool.templatesOf((key) => key === word && key !== "id");
  if (/amount|total|price/.test(word))
    return [...same.slice(0, 1), ...pool.templatesOf((key) => /amount|total|price/.test(key)).slice(0, 2), 100];
  if (!KEY.test(word)) return [...literals, ...usual.slice(0, 1), ...same.slice(0, 1), 1, true];
  const named = word === "id" ? [] : [...pool.valuesOf(name, "", []), ...same].slice(0, 3);
  const own = /mail/.test(word) ? usual[0]! : `${word}_${FRESH}`;
  if (named.length > 0) return [...named, own];
  const foreign = [
    ...outsideIds.slice(-2),
    ...pool.templatesOf((key) => KEY.test(key) && !/^(?:user)?(?:id|name|email)$/.test(key)),
  ];
  const seeded = sources.idsOf(word.replace(/id$/, "")).slice(0, 1);
  return [own, "$n", ...seeded, ...foreign.slice(0, 5), ...pool.templatesOf((key) => key === "id")];
}
