/** Generates the source code of the scenario that `seedbed try` writes. */
import { SERVERS } from "../../servers/kinds.ts";
import { SQL_EXAMPLE } from "../../servers/query.ts";
import type { Application, MissingServer } from "../../services/probe/probe-result.ts";
import type { Processes } from "../../services/processes/definition.ts";
import { requireApplication } from "../../services/definition-schema.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { escapeControls } from "../../runtime/text/printable.ts";

export type Draft = {
  /** The argument of `application()`. Its file names are relative to the scenario file. */
  readonly application: Omit<Application, "checks" | "invariants">;
  /** The environment variables of the first program, which the other programs usually share. */
  readonly env: { readonly [name: string]: string };
  /** Requests that failed without faults. They are written into the scenario as comments. */
  readonly failing: NonNullable<Application["requests"]>;
  readonly missing: readonly MissingServer[];
  /**
   * The options of the `remembers` check for `--durable`: a write request, and the read request that returns its data.
   * Null if there is no such check.
   */
  readonly remembers: { readonly write: string; readonly read: string; readonly keeps: "last" | "all" } | null;
};

/** Throws UsageError for a draft whose scenario could not be loaded, as after a connection to a malformed address. */
export function requireLoadable({ application }: Draft): void {
  try {
    requireApplication(application);
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    const advice = "If a variable is the cause, give it a value with --env NAME=VALUE.";
    throw new UsageError(
      `No scenario was written, because it would be invalid: ${error.message.split("\n")[0]}\n${advice}`,
    );
  }
}

export function scenarioText({ application, env, failing, missing, remembers }: Draft): string {
  const { name, hosts, requests = {}, routes = {}, setup = [], jobs = [], ...others } = application;
  const hasEnv = Object.keys(env).length > 0;
  const hostLines = Object.entries(hosts).map(([host, fields]) => {
    if ("server" in fields) return member(host, literal(fields));
    const { env: own = {}, ...rest } = fields;
    return member(host, `${literal(rest).slice(0, -2)}${envMember(own, env)} }`);
  });
  const standIns = missing.map(({ address }, i) =>
    member(
      `stand-in-${i + 1}`,
      literal({ entry: "./stand-in.js", port: Number(address.split(":")[1]), at: [address] }),
    ),
  );
  const requestLines = (all: Draft["failing"]): string[] =>
    Object.entries(all).map(([f, each]) => member(f, literal(each)));
  const examples = Object.values(hosts).flatMap((host) =>
    "server" in host ? (SERVERS[host.server].example ?? []) : "sqlite" in host ? SQL_EXAMPLE : [],
  );
  const fields = [
    member("name", literal(name)),
    ...block("hosts: {", [...hostLines, ...standIns.map(comment)], "},"),
    ...block("requests: {", [...requestLines(requests), ...requestLines(failing).map(comment)], "},"),
    ...block(
      "setup: [",
      setup.map((step) => `${literal(step)},`),
      "],",
    ),
    ...block(
      "jobs: [",
      jobs.map((job) => `${literal(job)},`),
      "],",
    ),
    ...Object.entries(others).map(([field, value]) => member(field, literal(value))),
    ...block(
      "routes: {",
      Object.entries(routes).map(([route, each]) => member(route, literal(each))),
      "},",
    ),
    ...block(
      "invariants: [",
      [...new Set(examples)].map((example) => comment(`${example},`)),
      "],",
    ),
    ...(remembers === null ? [] : [`checks: [remembers(${literal(remembers)})],`]),
  ];
  const variables = Object.entries(env).map(([key, value]) => member(key, literal(value)));
  return [
    ...(remembers === null ? [] : ['import { remembers } from "seedbed";']),
    'import { application } from "seedbed/services";',
    "",
    ...(hasEnv ? [...block("const env = {", variables, "};"), ""] : []),
    ...block("export default application({", fields, "});"),
    "",
  ].join("\n");
}

export function processesText({ env = {}, routes = {}, ...others }: Processes): string {
  const members = (all: object): string[] => Object.entries(all).map(([name, value]) => member(name, literal(value)));
  const fields = [
    ...members(others),
    ...block("env: {", members(env), "},"),
    ...block("routes: {", members(routes), "},"),
  ];
  return [
    'import { processes } from "seedbed/services";',
    "",
    ...block("export default processes({", fields, "});"),
    "",
  ].join("\n");
}

/**
 * Formats a program's `env` field. It refers to the shared `env` constant if the program has all of the shared
 * variables.
 */
function envMember(own: Draft["env"], shared: Draft["env"]): string {
  const names = Object.keys(shared);
  if (Object.keys(own).length === 0) return "";
  if (names.length === 0 || names.some((name) => !Object.hasOwn(own, name))) return `, env: ${literal(own)}`;
  const changed = Object.entries(own).filter(([name, value]) => shared[name] !== value);
  return changed.length === 0 ? ", env" : `, env: { ...env,${literal(Object.fromEntries(changed)).slice(1)}`;
}

function block(open: string, lines: readonly string[], close: string): string[] {
  return lines.length === 0 ? [] : [open, ...lines.map((line) => `  ${line}`), close];
}

function comment(line: string): string {
  return `// ${escapeControls(line).replace(/[\u2028\u2029]/g, " ")}`;
}

function member(name: string, value: string): string {
  return `${keyOf(name)}: ${value},`;
}

function keyOf(name: string): string {
  if (name === "__proto__") return `["${name}"]`;
  return /^[A-Za-z_]\w*$/.test(name) ? name : JSON.stringify(name);
}

/** Formats a JSON value as a JavaScript literal, without unnecessary quotes around keys: { f: "GET /" }. */
export function literal(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(literal).join(", ")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const members = Object.entries(value).map(([name, each]) => `${keyOf(name)}: ${literal(each)}`);
  return members.length === 0 ? "{}" : `{ ${members.join(", ")} }`;
}
