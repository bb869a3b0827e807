/** Finds what creates a project's tables and fills them: its own scripts, its migration tool, or SQL files. */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { installCommand } from "../../runtime/packages/package-manager.ts";
import { type Launch, launchesOf, launchOf } from "./launches.ts";
import { binOf, foldersIn, isFile, manifestOf, scriptsOf, textOf, workspacesOf } from "./manifest.ts";
import type { Project } from "./project.ts";
import { type Command, commandsIn, commandsOf } from "./scripts.ts";
import { sourceOf } from "./sources.ts";

/** One step of a migration or of seeding: a program to run, or the path of an .sql file. */
export type Step = Launch | string;

export type Migrations = {
  readonly tables: readonly Step[];
  readonly seeds: readonly Step[];
  /** True if the project's start script runs migrations before it starts the programs. */
  readonly isPartOfStart: boolean;
};

type Tool = {
  /** The npm package that provides the tool's command. */
  readonly name: string;
  readonly command: RegExp;
  readonly migrate: string;
  readonly seed?: { readonly verb: string; readonly folder: string };
  /**
   * Returns the tool's default arguments, for a project that has no script for it. Returns null if the project's files
   * show no use of the tool.
   */
  readonly usual: (files: readonly string[], folder: string) => readonly string[] | null;
};

const TOOLS: readonly Tool[] = [
  {
    name: "knex",
    command: /^knex$/,
    migrate: "migrate:latest",
    seed: { verb: "seed:run", folder: "seeds" },
    usual: (files) => flagFor("--knexfile", files, /(?:^|\/)knexfile\.[cm]?[jt]s$/),
  },
  {
    name: "sequelize-cli",
    command: /^sequelize(?:-cli)?$/,
    migrate: "db:migrate",
    seed: { verb: "db:seed:all", folder: "seeders" },
    usual: (files, folder) =>
      files.includes(".sequelizerc") || (dependsOn(folder, /^sequelize-cli$/) && hasMigrations(files)) ? [] : null,
  },
  {
    name: "typeorm",
    command: /^typeorm(?:-ts-node-\w+)?$/,
    migrate: "migration:run",
    usual: (files, folder) =>
      dependsOn(folder, /^typeorm$/) && hasMigrations(files)
        ? flagFor("-d", files, /(?:data-?source|ormconfig|typeorm\.config)\.[cm]?[jt]s$/i)
        : null,
  },
  {
    name: "node-pg-migrate",
    command: /^node-pg-migrate$/,
    migrate: "up",
    usual: (files, folder) => (dependsOn(folder, /^node-pg-migrate$/) && hasMigrations(files) ? [] : null),
  },
];
const MIGRATE_SCRIPT = /^(?:db[:-])?(?:migrat(?:e|ions?)(?::(?:up|latest|run|deploy))?|run:migrations?)$/;
const SEED_SCRIPT = /^(?:db[:-])?seeds?(?::(?:run|all))?(?::(?:dev|relational|postgres))?$/;
/**
 * Matches a migration tool's subcommand. A script without one leaves it to the caller, as in `npm run knex
 * migrate:latest`.
 */
const VERB = /^(?:[a-z]+:[\w:]+|up|down|create|redo|init|query)$/;
const SCHEMA = /(?:^|\/)(?:schema|init|database|db|tables|create[_-]tables)\.sql$/i;
const SQL_MIGRATION = /^(.*(?:migrations|drizzle))\/(?:[^/]+\/migration|V?\d[^/]*)\.sql$/;
const NO_SOURCES = /^(?:dist|build|out|coverage|public|tests?|__tests__|e2e|fixtures|examples?)$/;
const DEPTH_MAX = 5;

/**
 * Returns the steps that create and seed the project's tables, or null if it has none. Throws UsageError if the
 * migration tool is not installed.
 */
export function migrationsOf({ root, launches }: Project): Migrations | null {
  const home = launches[0]!.folder;
  const folders = [...new Set([home, root, ...workspacesOf(root)])];
  const atStart = [root, home].flatMap((folder) => commandsOf(folder, "start")).filter(({ isAwaited }) => isAwaited);
  const isPartOfStart = atStart.some(({ words }) => words.some((word) => /migrat/i.test(word)));
  for (const folder of folders) {
    const files = filesIn(folder, DEPTH_MAX);
    // Use a migration tool only in the first program's folder, because setup steps run in that directory.
    const ofTool = (verbOf: (tool: Tool) => string | undefined): Step[] =>
      folder === home ? toolSteps(folder, files, verbOf) : [];
    const ofStart = atStart.flatMap(ownPrograms).filter(({ entry }) => /migrat/i.test(path.relative(root, entry)));
    const tables = firstOf([
      () => ofStart.slice(0, 1),
      () => scriptSteps(folder, MIGRATE_SCRIPT),
      () => ofTool((tool) => tool.migrate),
      () => sqlMigrations(folder, files),
      () =>
        files
          .filter((file) => SCHEMA.test(file))
          .sort((x, y) => Number(/schema\.sql$/i.test(y)) - Number(/schema\.sql$/i.test(x)))
          .slice(0, 1)
          .map((name) => path.join(folder, name)),
    ]);
    if (tables.length === 0) continue;
    const hasSeeds = ({ seed }: Tool): boolean => files.some((file) => file.split("/").includes(seed?.folder ?? ""));
    const seeds = firstOf([
      () => scriptSteps(folder, SEED_SCRIPT),
      () => ofTool((tool) => (hasSeeds(tool) ? tool.seed?.verb : undefined)),
      () => prismaSeed(folder),
    ]);
    return { tables, seeds, isPartOfStart };
  }
  return null;
}

export function dependsOn(folder: string, name: RegExp): boolean {
  const { dependencies, devDependencies } = manifestOf(folder);
  return Object.keys({ ...Object(dependencies), ...Object(devDependencies) }).some((each) => name.test(each));
}

function firstOf(sources: readonly (() => Step[])[]): Step[] {
  return sources.reduce<Step[]>((found, source) => (found.length > 0 ? found : source()), []);
}

/** Returns the first of the project's own programs that is run by a script whose name matches `wanted`. */
function scriptSteps(folder: string, wanted: RegExp): Step[] {
  const scripts = [...scriptsOf(folder).keys()].filter((script) => wanted.test(script));
  const finalOf = (script: string): Command[] => commandsOf(folder, script).filter(({ isAwaited }) => !isAwaited);
  return scripts.flatMap(finalOf).flatMap(ownPrograms).slice(0, 1);
}

function ownPrograms(command: Command): Launch[] {
  return launchesOf(command).filter(({ entry }) => !entry.includes("node_modules"));
}

/**
 * Returns a step that runs the project's migration tool with the subcommand from `verbOf`. The arguments come from a
 * script with that subcommand, or else from a script without any, or else from the tool's defaults.
 */
function toolSteps(folder: string, files: readonly string[], verbOf: (tool: Tool) => string | undefined): Step[] {
  const scripts = [...scriptsOf(folder).keys()].filter((script) => !/test|e2e|reset|fresh|docker/.test(script));
  const isUsual = (script: string): number => Number(MIGRATE_SCRIPT.test(script) || SEED_SCRIPT.test(script));
  const commands = scripts.sort((x, y) => isUsual(y) - isUsual(x)).flatMap((script) => commandsOf(folder, script));
  for (const tool of TOOLS) {
    const verb = verbOf(tool);
    if (verb === undefined) continue;
    const calls = commands.filter((command) => command.folder === folder).flatMap((command) => callOf(tool, command));
    const usual = tool.usual(files, folder);
    const bare = calls.find(({ argv }) => !argv.some((word) => VERB.test(word)));
    const flags = bare !== undefined && bare.argv.length > 0 ? bare.argv : (usual ?? bare?.argv);
    const call =
      calls.find(({ argv }) => argv.includes(verb)) ??
      (flags && { ...(bare ?? launchOf("", folder)), argv: [verb, ...flags] });
    if (call === undefined) continue;
    const entry = binOf(folder, tool.name);
    if (entry === null)
      throw new UsageError(`The migrations need ${tool.name}: ${installCommand([tool.name])}, or pass --setup FILE.`);
    const source = (word: string): string => {
      const [, flag = "", name = ""] = /^(-[\w-]+=)?(.*\.[cm]?js)$/.exec(word) ?? [];
      const file = name === "" ? null : sourceOf(folder, name);
      return file === null ? word : flag + path.relative(folder, file).replaceAll(path.sep, "/");
    };
    return [{ ...call, entry, argv: call.argv.map(source) }];
  }
  return [];
}

/**
 * Returns the launch if the command invokes the tool, either as `knex …` or as `ts-node node_modules/knex/bin/cli.js
 * …`.
 */
function callOf({ name, command: named }: Tool, command: Command): Launch[] {
  const { words, ...context } = command;
  const at = words.findIndex(
    (word, i) =>
      word.includes(`node_modules/${name}/`) ||
      ((i === 0 || word.includes(".bin/")) && named.test(path.basename(word))),
  );
  return at < 0
    ? []
    : [{ ...launchOf("", context.folder), ...launchesOf(command)[0], ...context, argv: words.slice(at + 1) }];
}

/**
 * Returns the .sql migration files: Drizzle's in the order of its journal, or else Prisma's or other numbered files in
 * the order of their names.
 */
function sqlMigrations(folder: string, files: readonly string[]): Step[] {
  const journal = files.find((file) => file.endsWith("/meta/_journal.json"));
  if (journal !== undefined) {
    const { entries } = manifestOf(folder, journal);
    return (Array.isArray(entries) ? entries : []).map((entry) => {
      const file = path.join(folder, journal, "../..", `${entry?.tag}.sql`);
      if (isFile(file)) return file;
      throw new UsageError(
        `${journal} lists ${path.basename(file)}, which does not exist. Restore it, or pass --setup FILE.`,
      );
    });
  }
  const homeOf = (file: string): string | undefined => SQL_MIGRATION.exec(file)?.[1];
  const all = files.filter((file) => homeOf(file) !== undefined && !/[._-](?:down|undo)[._]/.test(file));
  return all
    .filter((file) => homeOf(file) === homeOf(all[0]!))
    .sort(new Intl.Collator("en", { numeric: true }).compare)
    .map((file) => path.join(folder, file));
}

function prismaSeed(folder: string): Step[] {
  const config = /\bseed:\s*(["'`])(.+?)\1/.exec(textOf(path.join(folder, "prisma.config.ts")));
  const text = String(config?.[2] ?? Object(manifestOf(folder)["prisma"]).seed ?? "");
  return commandsIn(text, { folder, variables: {}, envFiles: [], words: [], isAwaited: false }).flatMap(ownPrograms);
}

function flagFor(flag: string, files: readonly string[], wanted: RegExp): string[] | null {
  const file = files.find((each) => wanted.test(each));
  return file === undefined ? null : [flag, file];
}

function hasMigrations(files: readonly string[]): boolean {
  return files.some((file) => /(?:^|\/)migrations?\//.test(file));
}

/**
 * Returns the files below a folder as relative paths with "/", sorted, with a directory's files before its
 * subdirectories. Skips nested packages, tests and build output.
 */
function filesIn(folder: string, depth: number): string[] {
  const own = fs.readdirSync(folder).filter((name) => isFile(path.join(folder, name)));
  const isSearched = (name: string): boolean =>
    !NO_SOURCES.test(name) && !isFile(path.join(folder, name, "package.json"));
  const below = (name: string): string[] =>
    filesIn(path.join(folder, name), depth - 1).map((file) => `${name}/${file}`);
  return [
    ...own.sort((x, y) => (x < y ? -1 : 1)),
    ...(depth === 0 ? [] : foldersIn(folder).filter(isSearched).flatMap(below)),
  ];
}
