/** What the probe has found, as the user sees it. */
import type { Known, Looked, Missing, Spoken } from "../../run/services/look/looked.ts";
import { formatDuration } from "../../runtime/duration.ts";

const SERVER_NAMES = { postgres: "Postgres", redis: "Redis", etcd: "etcd" };

/** A 5xx status or no response, without any fault. */
export function isFailing({ status }: Known): boolean {
  return status === null || status >= 500;
}

export function isWorking({ status }: Known): boolean {
  return status !== null && status < 400;
}

export function foundLines({ hosts, spoken, missing, timeoutsMs }: Looked): readonly string[] {
  const lines = Object.entries(hosts).flatMap(([name, host]) => {
    if ("server" in host) return [`${name}: simulated ${SERVER_NAMES[host.server]} at ${host.at?.join(", ") ?? name}`];
    if (host.port === undefined) return [`${name}: a worker, without a port`];
    return portLines(`${name}: port ${host.port}`, spoken[name]);
  });
  const timeouts = timeoutsMs.map(formatDuration).join(", ");
  return [
    ...lines,
    ...missing.map(missingLine),
    ...(timeouts === "" ? [] : [`timeouts and expiry times: ${timeouts}`]),
  ];
}

function missingLine({ address, protocol }: Missing): string {
  return `not provided: ${address}${protocol === null ? "" : ` (${protocol})`}; connections to it fail`;
}

function portLines(port: string, spoken: Spoken | undefined): readonly string[] {
  if (spoken === undefined) return [port];
  if (spoken.speaks !== "http") return [`${port}: ${spoken.speaks === "websocket" ? "WebSocket" : "TCP"}`];
  const width = Math.max(...spoken.requests.map(({ method, path }) => `${method} ${path}`.length));
  return [
    `${port}: HTTP`,
    ...spoken.requests.map((known) => {
      const { method, path, status, keeps, isIdempotent, text } = known;
      const notes = [
        ...(keeps === null ? [] : [`read back by GET ${path}`]),
        ...(isIdempotent ? ["idempotent"] : []),
        ...(isWorking(known) || isFailing(known) ? [] : [`skipped: ${text.replace(/\s+/g, " ").slice(0, 60)}`]),
      ];
      return ["", `${method} ${path}`.padEnd(width), status ?? "no response", ...notes].join("  ");
    }),
  ];
}

/** The request, the response and the log of each route that fails without faults. */
export function failingLines({ spoken }: Looked): readonly string[] {
  const requests = Object.values(spoken).flatMap((each) => (each.speaks === "http" ? each.requests : []));
  return requests
    .filter(isFailing)
    .flatMap(({ method, path, body, status, text, log = [] }) => [
      "",
      `${method} ${path} fails without any fault`,
      ...(body === undefined ? [] : [`  guessed body: ${JSON.stringify(body)}`]),
      `  response: ${status ?? "none,"} ${text.replace(/\s+/g, " ")}`,
      ...(log.length === 0 ? ["  the log has nothing about it"] : ["  log:", ...log.map((line) => `    ${line}`)]),
    ]);
}

/** Whether a program did not start, or a route failed, because Postgres lacks a table. */
export function lacksTables(looked: Looked): boolean {
  return [...troubleLines(looked), ...failingLines(looked)].some((line) => /relation \S+ does not exist/.test(line));
}

export function troubleLines({ trouble, printed, missing }: Looked): readonly string[] {
  if (trouble === null) return [];
  const advice =
    missing.length === 0
      ? ["If it needs environment variables, put them in .env or pass them with --env NAME=value."]
      : [
          `It could not connect to ${missing.map(({ address }) => address).join(", ")}. try provides only Postgres, Redis and etcd.`,
        ];
  return [trouble, ...(printed.length === 0 ? [] : ["It printed:", ...printed.map((line) => `  ${line}`)]), ...advice];
}

export function memoryLines(retention: Looked["retention"]): readonly string[] {
  if (retention === null) return [];
  if (retention.length === 0) return ["memory: not measured, because try discovered no working GET route"];
  const lines = retention.flatMap(({ path, bytes, crash }) => {
    if (crash !== null)
      return [`memory: not measured for GET ${path}: the service crashed without any fault (${crash})`];
    if (bytes === null) return [`memory: not measured for GET ${path}: it failed, wrote files or was slow`];
    return bytes === 0 ? [] : [`memory may leak: each GET ${path} retains about ${bytes} bytes for 400 s or more`];
  });
  return lines.length > 0 ? lines : ["memory: no leak found in GET routes"];
}
