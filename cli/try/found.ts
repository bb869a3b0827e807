/** What was found of a service, as the reader sees it and as the scenario uses it. */
import type { Known, Looked, Retention, Spoken } from "../../runtime/guests/look/looked.ts";
import { UsageError } from "../../runtime/errors.ts";
import type { Asked, Remembers } from "./files.ts";

/** The port that a client is most likely meant for. */
export function likeliest({ ports }: Looked): Looked["ports"][number] {
  const speaking = (what: Spoken["speaks"]) => ports.find(({ spoken }) => spoken?.speaks === what);
  return speaking("http") ?? speaking("websocket") ?? ports[0]!; // lookAt demands one
}

/** False for what a client could not ask rightly. A request without any answer is a finding of its own. */
function isUsable({ status }: Known): boolean {
  return status === null || status < 400 || status >= 500;
}

export function foundLines(port: number, spoken: Spoken | null): readonly string[] {
  if (spoken?.speaks !== "http") return [`port ${port}: ${spoken?.speaks === "websocket" ? "WebSocket" : "TCP"}`];
  const width = Math.max(...spoken.requests.map(({ method, path }) => `${method} ${path}`.length));
  return [
    `port ${port}: HTTP`,
    ...spoken.requests.map((known) => {
      const { method, path, status, keeps } = known;
      const left = isUsable(known) ? "" : "  skipped: the service rejected every request body";
      const kept = keeps === null ? "" : `  read back by GET ${path}`;
      return `  ${`${method} ${path}`.padEnd(width)}  ${status ?? "no response"}${kept}${left}`;
    }),
  ];
}

export function memoryLines(retention: readonly Retention[]): readonly string[] {
  if (retention.length === 0) return ["memory: not measured, because try discovered no working GET route"];
  const lines = retention.flatMap(({ path, bytes, crash }) => {
    if (crash !== null)
      return [`memory: not measured for GET ${path}: the service crashed without any fault (${crash})`];
    if (bytes === null) return [`memory: not measured for GET ${path}: it failed, wrote files or was slow`];
    return bytes === 0 ? [] : [`memory may leak: each GET ${path} retains about ${bytes} bytes for 400 s or more`];
  });
  return lines.length > 0 ? lines : ["memory: no leak found in GET routes"];
}

/** Throws UsageError when there is nothing to ask for. */
export function operationsOf(spoken: Spoken | null, service: string): readonly Asked[] {
  if (spoken?.speaks !== "http") return [{ f: "connect" }];
  const usable = spoken.requests.filter(isUsable);
  if (usable.length > 0) return usable.map(({ method, path }) => ({ f: `${method} ${path}` }));
  throw new UsageError(`No request to ${service} succeeded, even without faults. Pass a client with --client FILE.`);
}

/** Throws UsageError when nothing that is written can be read again. */
export function remembersOf(spoken: Spoken | null, service: string): Remembers {
  const requests = spoken?.speaks === "http" ? spoken.requests : [];
  const found = requests.find(({ keeps }) => keeps !== null);
  if (found === undefined)
    throw new UsageError(`--durable has nothing to check: no path of ${service} returns written data in a later GET.`);
  const { method, path, keeps } = found;
  return { write: `${method} ${path}`, read: `GET ${path}`, keeps: keeps! };
}
