/** Decides whether `seedbed try` applies a project's migrations, and probes the application again with them. */
import * as path from "node:path";
import { SERVERS } from "../../servers/kinds.ts";
import { type ProbeResult, type ProbeRequest, type SetupStep, sqliteHostOf, serverFor } from "../probe/probe-result.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import type { Variables } from "./env-file.ts";
import type { Environment } from "./environment.ts";
import { dependsOn, type Migrations, migrationsOf, type Step } from "./migrations.ts";
import { invocationOf } from "./programs.ts";
import type { Project } from "./project.ts";

export type Setup = Pick<ProbeRequest, "setup" | "postgresAt" | "mysqlAt">;

export type Migration = {
  readonly project: Project;
  readonly environment: Environment;
  readonly look: (setup: Setup) => ProbeResult;
  readonly say: (lines: readonly string[]) => void;
  /** Returns lines that tell the user with which settings the setup steps were started. */
  readonly choices: (looked: ProbeResult) => readonly string[];
};

/** Matches the tables in which migration tools record the migrations that they have applied. */
const BOOKKEEPING = /migration|^sequelizemeta$|^schemaversion$/;

/**
 * Probes the application again with its migrations and seeds, if it needs them. `first` is the result without any
 * setup. It is returned if the programs need no migrations or run their own.
 */
export function migrated(
  first: ProbeResult,
  { project, environment, look, say, choices }: Migration,
): ProbeResult & Pick<Setup, "setup"> {
  const unchanged = { ...first, setup: [] };
  const { created, missing } = first.tables;
  const own = created.filter((name) => !BOOKKEEPING.test(name));
  const env = environment.of(project.launches[0]!);
  const hasSql = (serverFor("sql", first.hosts) ?? sqliteHostOf(first.hosts)) !== undefined;
  const mysqlAt = hasSql ? undefined : unseenMysql(first, project, env);
  const postgresAt = hasSql || mysqlAt !== undefined ? undefined : unseenPostgres(first, project, env);
  if (postgresAt === null || (own.length > 0 && own.length < created.length)) return unchanged;
  let found: Migrations | null = null;
  try {
    found = migrationsOf(project);
  } catch (error) {
    if (!(error instanceof UsageError) || missing.length > 0) throw error;
    if (own.length === 0) say([`continuing without the migrations. ${error.message}`]);
  }
  if (found === null || (missing.length === 0 && own.length > 0 && !found.isPartOfStart)) return unchanged;

  const attempt = (why: string, steps: readonly Step[]): ProbeResult & Pick<Setup, "setup"> => {
    say([`${why}: running ${summaryOf(steps)} first`]);
    const setup = steps.map((step) => setupStepOf(step, environment, env));
    return {
      ...look({
        setup,
        ...(postgresAt === undefined ? {} : { postgresAt }),
        ...(mysqlAt === undefined ? {} : { mysqlAt }),
      }),
      setup,
    };
  };
  const why = missing.length > 0 ? `the table ${missing[0]} is missing` : "the project has migrations";
  let looked = attempt(why, [...found.tables, ...found.seeds]);
  if (looked.stepsDone >= found.tables.length && looked.stepsDone < looked.setup.length) {
    say(failureLines("the seeds failed", looked));
    looked = attempt("without seeds", found.tables);
  }
  // If the start fails only with the migrations, and no table was missing without them, continue without them.
  if (looked.trouble === null || missing.length > 0 || first.trouble !== null) return looked;
  say(failureLines("continuing without the migrations, because the start failed with them", looked));
  say([...choices(looked), "To run other migrations: --setup FILE"]);
  return unchanged;
}

/**
 * Returns a message about a missing table or the database's last error. A tool may bury that cause in a long stack
 * trace, and a program may not log it at all.
 */
export function postgresLines({ tables: { missing, error }, hosts }: ProbeResult): string[] {
  const title = sqliteHostOf(hosts) ? "SQLite" : SERVERS[serverFor("sql", hosts)?.[1].server ?? "postgres"].title;
  if (missing.length === 0) return error === null ? [] : [`The last error of ${title}: ${error}`];
  return [`${title} has no table ${missing[0]}. Name the migration or schema that creates it with --setup FILE.`];
}

/**
 * Guesses the address of a Postgres that the application is configured for but did not connect to during the probe.
 * Returns null if it seems to use none.
 */
function unseenPostgres(
  { trouble, missing, hosts }: ProbeResult,
  { launches }: Project,
  env: Variables,
): string | null {
  const kinds = [
    ...missing.map(({ protocol }) => protocol),
    ...Object.values(hosts).map((host) => "server" in host && host.server),
  ];
  if (trouble !== null || kinds.some((kind) => /mysql|mongo/i.test(kind || ""))) return null;
  const url = Object.values(env).find((value) => /^postgres(?:ql)?:\/\//.test(value) && URL.canParse(value));
  if (url !== undefined) return `${new URL(url).hostname || "localhost"}:${new URL(url).port || 5432}`;
  const { folder } = launches[0]!;
  if (!dependsOn(folder, /^(?:pg|postgres|pg-promise)$/) || dependsOn(folder, /sqlite|mysql/)) return null;
  const setting = (end: string): string | undefined =>
    Object.entries(env).find(([name]) => new RegExp(`^(?:PG|POSTGRES|DB|DATABASE)_?${end}$`).test(name))?.[1];
  return `${setting("HOST") || "localhost"}:${setting("PORT") || 5432}`;
}

/**
 * Guesses the address of a MySQL that the application is configured for but did not connect to during the probe.
 * Returns undefined if it seems to use none.
 */
function unseenMysql({ trouble }: ProbeResult, { launches }: Project, env: Variables): string | undefined {
  const { folder } = launches[0]!;
  if (trouble !== null || !dependsOn(folder, /^(?:mysql2?|mariadb|@prisma\/adapter-mariadb)$/)) return undefined;
  if (dependsOn(folder, /^(?:pg|postgres|pg-promise|mongo\w+)$|sqlite/)) return undefined;
  const url = Object.values(env).find((value) => /^(?:mysql|mariadb):\/\//.test(value) && URL.canParse(value));
  const setting = (end: string): string | undefined =>
    Object.entries(env).find(([name]) => new RegExp(`^(?:MYSQL|MARIADB|DB|DATABASE)_?${end}$`).test(name))?.[1];
  const { hostname, port } = url === undefined ? { hostname: setting("HOST"), port: setting("PORT") } : new URL(url);
  return `${hostname || "localhost"}:${port || SERVERS.mysql.port}`;
}

/**
 * Converts a migration step to a setup step. Omits the variables in `shared`, because a setup step inherits those of
 * the first program.
 */
function setupStepOf(step: Step, environment: Environment, shared: Variables): SetupStep {
  if (typeof step === "string") return step;
  const { env = {}, ...others } = invocationOf(step, environment);
  const changed = Object.entries(env).filter(([name, value]) => shared[name] !== value);
  if (changed.length > 0) return { ...others, env: Object.fromEntries(changed) };
  return Object.keys(others).length === 1 ? step.entry : others;
}

function summaryOf(steps: readonly Step[]): string {
  const names = steps.map((step) => {
    if (typeof step === "string") return path.relative(".", step);
    const tool = /node_modules[\\/]([^\\/]+)/.exec(step.entry)?.[1];
    return tool === undefined ? path.relative(".", step.entry) : [tool, ...step.argv.filter(isPlain)].join(" ");
  });
  return (names.length > 4 ? [names[0], `${names.length - 2} more`, names.at(-1)] : names).join(", ");
}

/**
 * Returns true for a subcommand such as "migrate:latest". Only these are printed, because another argument may be a URL
 * with a password.
 */
function isPlain(word: string): boolean {
  return /^[a-z]+(?::[a-z]+)*$/.test(word);
}

function failureLines(what: string, looked: ProbeResult): string[] {
  const { trouble, printed } = looked;
  return [
    `${what}:`,
    ...[...(trouble ?? "").split("\n"), ...printed, ...postgresLines(looked)].map((line) => `  ${line}`),
  ];
}
