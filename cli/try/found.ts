/** Formats what `seedbed try` found by probing the application: its hosts, ports, routes and start-up problems. */
import { SERVERS } from "../../servers/kinds.ts";
import type { ProbeResult, MissingServer, PortProtocol } from "../../services/probe/probe-result.ts";
import { formatDuration } from "../../runtime/text/duration.ts";
import { guessAdvice, outsideLines } from "./outside.ts";
import { type Coverage, requestsOf, routeLines } from "./coverage.ts";
import { escapeControls } from "../../runtime/text/printable.ts";

/**
 * Matches the name of an environment variable: a word in capitals that is not an error code such as ENOENT or
 * ERR_INVALID_URL.
 */
const VARIABLE = "\\b(?!ERR_|E[A-Z]{3,}\\b)[A-Z][A-Z\\d_]{2,}\\b";
const REFUSAL = /\bGuestError: (.*)/;
const ABOUT_VARIABLES = [
  /no PostgreSQL user name|Invalid connection details|ERR_INVALID_URL/,
  /\benv(?:ironment)? var|\b(?:invalid|missing) env|(?:find|load|open|missing|no) \S*\.env\b/i,
  new RegExp(`${VARIABLE}\\W{1,4}(?:is )?(?:not set|unset|[Rr]equired|[Mm]issing|undefined|must be|not allowed)`),
  new RegExp(`\\b(?:[Mm]issing|[Ss]et)\\W{1,3}${VARIABLE}`),
];
const HINTS: readonly (readonly [patterns: readonly RegExp[], hint: string])[] = [
  [[/Cannot find module '\.prisma\/|did not initialize yet/], "Generate Prisma's client first: npx prisma generate"],
  [[/Cannot find module '\.\.?\//], "try runs no build step. If one generates that file, run it once yourself."],
  [
    [/querySrv \w+ _mongodb\._tcp/],
    "A mongodb+srv:// URL is not resolved. Pass a plain one: --env NAME=mongodb://localhost/app",
  ],
  [ABOUT_VARIABLES, "If it needs environment variables, put them in .env or pass them with --env NAME=value."],
];

export function foundLines(
  { hosts, spoken, missing, timeoutsMs, outside, jobs = [] }: ProbeResult,
  coverage: Coverage,
): readonly string[] {
  const lines = Object.entries(hosts).flatMap(([name, host]) => {
    if ("server" in host && host.server === "http") return outsideLines(name, outside);
    if ("server" in host) return [`${name}: simulated ${SERVERS[host.server].title} at ${host.at?.join(", ") ?? name}`];
    if (host.port === undefined)
      return [
        `${name}: ${missing.length === 0 && hasPort({ hosts }) ? "a worker, without a port" : "listens on no port"}`,
      ];
    return portLines(`${name}: port ${host.port}`, spoken[name], coverage);
  });
  const timeouts = timeoutsMs.map(formatDuration).join(", ");
  return [
    ...lines,
    ...Object.entries(hosts).flatMap(([name, host]) =>
      "sqlite" in host ? [`${name}: SQLite at ${host.sqlite}, on its simulated disk`] : [],
    ),
    ...Object.entries(hosts).flatMap(([name, host]) =>
      "replicas" in host ? `${name}: ${host.replicas} replicas` : [],
    ),
    ...jobs.map(({ name }) => escapeControls(`scheduled job: ${name}`)),
    ...missing.map(missingLine),
    ...(timeouts === "" ? [] : [`timeouts and expiry times: ${timeouts}`]),
  ];
}

function missingLine({ address, protocol }: MissingServer): string {
  return `not provided: ${address}${protocol === null ? "" : ` (${protocol})`}; connections to it fail`;
}

function portLines(port: string, spoken: PortProtocol | undefined, coverage: Coverage): readonly string[] {
  if (spoken === undefined) return [port];
  if (spoken.speaks !== "http") return [`${port}: ${spoken.speaks === "websocket" ? "WebSocket" : "TCP"}`];
  return [`${port}: HTTP`, ...routeLines(spoken.requests, coverage)];
}

/**
 * Returns advice for when the probe found no route other than GET /, and otherwise no lines. `flows` and `record` are
 * the commands to suggest.
 */
export function routelessLines(looked: ProbeResult, flows: string, record: string | null): string[] {
  const requests = requestsOf(looked);
  const isKnown = requests.some(({ route, isUndeclared }) => route !== "GET /" || !isUndeclared);
  if (isKnown || looked.replayed.some(({ flow }) => flow.steps.length > 0)) return [];
  return [
    `no route was found${requests.length === 0 ? "" : " apart from GET /"}, so no write can be tested`,
    `next: ${record === null ? "put working requests in an .http, HAR or Postman file" : `record the project's tests (${record})`}, and run try again.`,
    `To write a flow yourself, start with ${flows}`,
  ];
}

export function hasPort({ hosts }: Pick<ProbeResult, "hosts">): boolean {
  return Object.values(hosts).some((host) => "port" in host);
}

/**
 * Describes why the application did not start. Returns no lines if no program exited and at least one listens on a
 * port.
 */
export function troubleLines(looked: ProbeResult): readonly string[] {
  const { printed } = looked;
  const trouble = looked.trouble ?? (hasPort(looked) ? null : "No program opened a port.");
  const guessed = guessAdvice(looked);
  if (trouble === null) return [];
  const lines = [trouble, ...printed];
  const hint = HINTS.find(([patterns]) => lines.some((line) => patterns.some((each) => each.test(line))))?.[1];
  return [
    trouble,
    ...(printed.length === 0 ? [] : ["It printed:", ...printed.map((line) => `  ${line}`)]),
    ...(guessed === null ? [] : [`If that is the cause, ${guessed}.`]),
    ...(hint === undefined || REFUSAL.test(trouble) ? [] : [hint]),
  ];
}

/**
 * Explains that the application needs a server that Seedbed does not provide. Returns no lines if the application
 * listens anyway and the missing server is not a database or broker, since it may only receive telemetry or mail.
 */
export function unservedLines(looked: ProbeResult): readonly string[] {
  const { missing, trouble } = looked;
  const isServing = trouble === null && hasPort(looked);
  const needed = missing.filter(({ protocol }) => !isServing || (protocol !== null && protocol !== "HTTP"));
  if (needed.length === 0) return [];
  const titles = Object.values(SERVERS).map(({ title }) => title);
  return [
    ...troubleLines(looked),
    `${trouble === null ? "The application" : "It"} could not connect to ${addressesOf({ missing: needed })}.`,
    `try provides only ${titles.slice(0, -1).join(", ")} and ${titles.at(-1)}, and cannot test it without ${needed.length === 1 ? "that server" : "those servers"}.`,
  ];
}

export function addressesOf({ missing }: Pick<ProbeResult, "missing">): string {
  return missing.map(({ address }) => address).join(", ");
}

export function memoryLines(retention: ProbeResult["retention"]): readonly string[] {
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
