/** What the probe has found, as the user sees it. */
import {
  isWrite,
  type Known,
  type Looked,
  type Missing,
  SERVERS,
  type Spoken,
} from "../../run/services/look/looked.ts";
import { formatDuration } from "../../runtime/duration.ts";
import { guessAdvice, outsideLines } from "./outside.ts";

const RESPONSE_CHARS_MAX = 60;
/** A name in capitals, but not an error code such as ENOENT or ERR_INVALID_URL. */
const VARIABLE = "\\b(?!ERR_|E[A-Z]{3,}\\b)[A-Z][A-Z\\d_]{2,}\\b";
const REFUSAL = /\bGuestError: (.*)/;
const ABOUT_VARIABLES = [
  /\benv(?:ironment)? var|\b(?:invalid|missing) env|(?:find|load|open|missing|no) \S*\.env\b/i,
  new RegExp(`${VARIABLE}\\W{1,4}(?:is )?(?:not set|unset|[Rr]equired|[Mm]issing|undefined|must be|not allowed)`),
  new RegExp(`\\b(?:[Mm]issing|[Ss]et)\\W{1,3}${VARIABLE}`),
];
const HINTS: readonly (readonly [patterns: readonly RegExp[], hint: string])[] = [
  [[/Cannot find module '\.prisma\/|did not initialize yet/], "Generate Prisma's client first: npx prisma generate"],
  [[/Cannot find module '\.\.?\//], "try runs no build step. If one generates that file, run it once yourself."],
  [ABOUT_VARIABLES, "If it needs environment variables, put them in .env or pass them with --env NAME=value."],
];

/** A 5xx status or no response, without any fault. */
export function isFailing({ status }: Known): boolean {
  return status === null || status >= 500;
}

export function isWorking({ status }: Known): boolean {
  return status !== null && status < 400;
}

/** The start of the response, on one line. */
export function responseOf({ text }: Known): string {
  return text.replace(/\s+/g, " ").trim().slice(0, RESPONSE_CHARS_MAX);
}

export function foundLines({ hosts, spoken, missing, timeoutsMs, outside }: Looked): readonly string[] {
  const lines = Object.entries(hosts).flatMap(([name, host]) => {
    if ("server" in host && host.server === "http") return outsideLines(name, outside);
    if ("server" in host) return [`${name}: simulated ${SERVERS[host.server].title} at ${host.at?.join(", ") ?? name}`];
    if (host.port === undefined)
      return [`${name}: ${missing.length === 0 ? "a worker, without a port" : "listens on no port"}`];
    return portLines(`${name}: port ${host.port}`, spoken[name]);
  });
  const timeouts = timeoutsMs.map(formatDuration).join(", ");
  return [
    ...lines,
    ...Object.entries(hosts).flatMap(([name, host]) =>
      "sqlite" in host ? [`${name}: SQLite at ${host.sqlite}, on its simulated disk`] : [],
    ),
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
      const { method, path, status, keeps, isIdempotent } = known;
      const notes = [
        ...(keeps === null ? [] : [`read back by GET ${path}`]),
        ...(isIdempotent ? ["idempotent"] : []),
        ...(isWorking(known) || isFailing(known) ? [] : [`skipped: ${responseOf(known)}`]),
      ];
      return ["", `${method} ${path}`.padEnd(width), status ?? "no response", ...notes].join("  ");
    }),
  ];
}

/** The request, the response and the log of each route that fails without faults. */
export function failingLines(looked: Looked): readonly string[] {
  return requestsOf(looked)
    .filter(isFailing)
    .flatMap(({ method, path, body, status, text, log = [] }) => [
      "",
      `${method} ${path} fails without any fault`,
      ...(body === undefined ? [] : [`  guessed body: ${JSON.stringify(body)}`]),
      `  response: ${status ?? "none,"} ${text.replace(/\s+/g, " ")}`,
      ...(log.length === 0 ? ["  the log has nothing about it"] : ["  log:", ...log.map((line) => `    ${line}`)]),
    ]);
}

/** What the failing routes need and Seedbed cannot run, such as a native add-on. Those failures are not the service's. */
export function refusalLines(looked: Looked): readonly string[] {
  const refusals = requestsOf(looked).flatMap(({ method, path, log = [] }) => {
    const refusal = REFUSAL.exec(log.join("\n"))?.[1];
    return refusal === undefined ? [] : [[refusal, `${method} ${path} fails. ${refusal}`] as const];
  });
  return [...new Map(refusals.toReversed()).values()];
}

function requestsOf({ spoken }: Looked): readonly Known[] {
  return Object.values(spoken).flatMap((each) => (each.speaks === "http" ? each.requests : []));
}

export function lacksWrites(looked: Looked): boolean {
  const writes = requestsOf(looked).filter(({ method }) => isWrite(method));
  return writes.length > 0 && !writes.some(isWorking);
}

/** What to do about the routes that fail without faults. An error response to a guess may be the fault of the guess. */
export function failingAdvice(looked: Looked, scenario: string): string {
  const failing = requestsOf(looked).filter(isFailing);
  if (looked.missing.length > 0) return `check whether the service needs ${addressesOf(looked)} for this`;
  const guessed = guessAdvice(looked);
  if (guessed !== null) return guessed;
  const isGuess = ({ status, body, hasParameters }: Known): boolean =>
    status !== null && (body !== undefined || hasParameters === true);
  if (failing.every(isGuess)) return `the values in the request are guessed: correct them in ${scenario}`;
  return `fix the service, or correct the request in ${scenario}`;
}

export function troubleLines(looked: Looked): readonly string[] {
  const { trouble, printed } = looked;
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
 * Why the application cannot be tested without a server that is not provided. Empty if it runs and listens without it,
 * and the server is no database or broker: it may only receive telemetry or mail.
 */
export function unservedLines(looked: Looked): readonly string[] {
  const { missing, trouble, hosts } = looked;
  const isServing = trouble === null && Object.values(hosts).some((host) => "port" in host);
  const needed = missing.filter(({ protocol }) => !isServing || (protocol !== null && protocol !== "HTTP"));
  if (needed.length === 0) return [];
  const titles = Object.values(SERVERS).map(({ title }) => title);
  return [
    ...troubleLines(looked),
    `${trouble === null ? "The application" : "It"} could not connect to ${addressesOf({ missing: needed })}.`,
    `try provides only ${titles.slice(0, -1).join(", ")} and ${titles.at(-1)}, and cannot test it without ${needed.length === 1 ? "that server" : "those servers"}.`,
  ];
}

function addressesOf({ missing }: Pick<Looked, "missing">): string {
  return missing.map(({ address }) => address).join(", ");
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
