/** Turns recorded calls to outside HTTP services into entries of `<name>.outside.json`, with secrets removed. */
import * as fs from "node:fs";
import type { PlainJson } from "../../checkers/history.ts";
import { bodyOf, callRoute, fieldsOf, isId, membersOf } from "../outside/call.ts";
import { RECORDED_MAX, type RecordedCall, readRecorded, recordedText } from "../outside/recorded.ts";
import { readable } from "../../servers/kit/reader.ts";
import { counted } from "../../runtime/text/numbers.ts";
import { isPlainSegment } from "../project/harmless.ts";
import type { Placeholders } from "../project/placeholders.ts";
import type { Exchange } from "./links.ts";
import { Secrets } from "./secrets.ts";

/** Maximum number of recorded calls kept for one route and status. */
const VARIANTS_MAX = 3;
const TEXT_MAX = 200_000;
const ROUTES_SHOWN_MAX = 20;

export function outsideFileOf(flowsFile: string): string {
  return `${flowsFile.replace(/(?:\.flows)?\.json$/i, "")}.outside.json`;
}

/** Returns the calls in an `.outside.json` file, or none if it does not exist. Throws UsageError if it is malformed. */
export function outsideCallsIn(file: string): readonly RecordedCall[] {
  return fs.existsSync(file) ? readRecorded(file) : [];
}

/**
 * Adds to `file` the calls whose route and status it lacks, so that manual edits are preserved. Each exchange's
 * `target` begins with its host. Returns the lines to print.
 */
export function writeOutside(
  file: string,
  exchanges: readonly Exchange[],
  write: (file: string, text: string) => void,
  placeholders?: Placeholders,
): string[] {
  if (exchanges.length === 0) return [];
  const earlier = outsideCallsIn(file);
  const secrets = new Secrets(placeholders);
  const usable = exchanges.flatMap((each) => entryOf(each, secrets) ?? []);
  const counts = new Map(earlier.map((each) => [kindOf(each), VARIANTS_MAX]));
  const seen = new Set<string>();
  const added = usable.filter((each) => {
    const count = counts.get(kindOf(each)) ?? 0;
    const request = JSON.stringify([each.request, each.sent, each.status]);
    if (count >= VARIANTS_MAX || seen.has(request)) return false;
    counts.set(kindOf(each), count + 1);
    return seen.add(request);
  });
  const all = [...earlier, ...added];
  if (added.length > 0) write(file, recordedText(all.slice(0, RECORDED_MAX), "seedbed record"));
  const routes = [...new Set(usable.map(routeOf))].sort();
  const unusable = exchanges.length - usable.length;
  return [
    `recorded ${counted(exchanges.length, "call")} to outside services`,
    ...routes.slice(0, ROUTES_SHOWN_MAX).map((route) => `  ${route}`),
    ...(routes.length > ROUTES_SHOWN_MAX ? [`  and ${routes.length - ROUTES_SHOWN_MAX} more`] : []),
    ...(unusable === 0
      ? []
      : [`left out ${counted(unusable, "call")} with a binary or large response, or with 429 or a 5xx`]),
    ...(all.length > RECORDED_MAX
      ? [`left out ${all.length - RECORDED_MAX} responses: a file holds ${RECORDED_MAX}`]
      : []),
    ...(added.length > 0
      ? [`wrote ${file}`]
      : earlier.length > 0
        ? [`${file} is unchanged; delete it to replace its responses`]
        : []),
  ];
}

function entryOf({ method, target, headers, body, status, response }: Exchange, secrets: Secrets): RecordedCall | null {
  const [, host, path, query = ""] = /^([\w.-]+)(\/[^?\s]*)(?:\?(\S*))?$/.exec(target) ?? [];
  if (host === undefined || !/^[A-Z]+$/.test(method)) return null;
  const [type, location] = ["content-type", "location"].map((name) => headerIn(response.headers, name));
  const isCut = response.text === "" && Number(headerIn(response.headers, "content-length")) > 0 && method !== "HEAD";
  if (isCut || !isText(response.text) || status < 200 || status === 429 || status >= 500) return null;
  const masked = (value: PlainJson, name: string): PlainJson => {
    if (Array.isArray(value)) return value.map((item) => masked(item, name));
    if (typeof value === "object" && value !== null)
      return Object.fromEntries(
        Object.entries(value).map(([key, item]) => [key, masked(item, key.replace(/^.*\[|\]$/g, ""))]),
      );
    if (typeof value === "number") return secrets.ofNumber(name, value);
    // Do not mask an `id`. A replay looks for the recorded id in order to replace it with a fresh id.
    if (name === "id" && typeof value === "string" && /^[\w-]+$/.test(value)) return secrets.kept(value);
    return typeof value === "string" ? secrets.of(name, value) : value;
  };
  const sent = masked(
    typeof body === "string" && isText(body) ? bodyOf(body, headerIn(headers, "content-type")) : null,
    "",
  );
  const isJson = /json/i.test(type ?? "");
  const content = masked(isJson ? bodyOf(response.text, type) : response.text, "");
  // Replace ids and random-looking segments with "*", because the path of a webhook can be a secret. A segment that the
  // response returns as its `id` is not secret.
  const id = String(membersOf(content)["id"]);
  const segments = path!.split("/").map((each) => (each !== id && (isId(each) || !isPlainSegment(each)) ? "*" : each));
  const fields = new URLSearchParams(masked(fieldsOf(query), "") as { [name: string]: string }).toString();
  const own = {
    ...(type === undefined || (isJson && typeof content !== "string") ? {} : { "content-type": type }),
    ...(location === undefined ? {} : { location: secrets.of("", location) }),
  };
  return {
    request: `${method} ${host}${segments.join("/")}${fields === "" ? "" : `?${fields}`}`,
    ...(membersOf(sent) === sent ? { sent } : {}),
    status,
    ...(Object.keys(own).length === 0 ? {} : { headers: own }),
    ...(response.text === "" ? {} : { body: content }),
  };
}

function isText(text: string): boolean {
  return text.length <= TEXT_MAX && readable(Buffer.from(text)) === text;
}

function headerIn(headers: Exchange["headers"], name: string): string | undefined {
  return headers.find(([each]) => each === name)?.[1];
}

function routeOf({ request }: RecordedCall): string {
  const [, method, host, path] = /^(\S+) ([^/]+)([^?]*)/.exec(request)!; // the entry was already validated, so this matches
  return callRoute({ method: method!, host: host!, path: path! });
}

function kindOf(call: RecordedCall): string {
  return `${routeOf(call)} ${call.status ?? 200}`;
}
