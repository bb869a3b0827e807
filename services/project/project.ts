/** Finds the programs of a project, as `npm start` would run them. */
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/errors.ts";
import { type Launch, launchesOf, launchOf } from "./launches.ts";
import { isFile, manifestOf, packageOf, scriptsOf, workspacesOf } from "./manifest.ts";
import { commandsOf } from "./scripts.ts";
import { sourceOf } from "./sources.ts";

export const REAL_PROCESSES: string =
  'What cannot be simulated can run as a real process: seedbed try --start "COMMAND" --prepare "MIGRATIONS"';

export type Project = {
  /** The directory of the nearest package.json, or else of the first program. */
  readonly root: string;
  readonly launches: readonly Launch[];
  /** Where the scenario goes, without its extension. */
  readonly stem: string;
};

const SOURCE = /\.[cm]?[jt]sx?$/;
const USUAL = ["server", "index", "main", "app"].flatMap((name) => [name, `src/${name}`]);
const START_SCRIPTS = ["start", "dev", "start:dev", "start:prod", "serve"];
const WORKER_SCRIPT = /^(?:start:)?(?:worker|consumer|relay)s?\b/;

/** With no `files`, takes them from the package.json of `folder`. Throws UsageError. */
export function projectOf(files: readonly string[], folder: string): Project {
  if (files.length > 0) {
    const entries = files.map((file) => existingFile(file, "Pass the entry file that you would run with node."));
    const first = entries[0]!;
    const root = packageOf(path.dirname(first)) ?? path.dirname(first);
    return { root, launches: entries.map((entry) => launchOf(entry, root)), stem: first.replace(SOURCE, "") };
  }
  const root = packageOf(folder) ?? folder;
  const { name, main } = manifestOf(root);
  let started = startedIn(root);
  if (started.length === 0) {
    const entry = [...(typeof main === "string" ? [main] : []), ...USUAL]
      .map((each) => sourceOf(root, each))
      .find(Boolean);
    started = typeof entry === "string" ? [launchOf(entry, root)] : workspacesOf(root).flatMap(startedIn);
  }
  if (started.length === 0)
    throw new UsageError(
      `Found no entry point in ${path.join(root, "package.json")}: it has no start script or main file that exists. Name it: seedbed try FILE\n${REAL_PROCESSES}`,
    );
  const workers = [...new Set([root, ...started.map((launch) => launch.folder)])].flatMap((each) =>
    [...scriptsOf(each).keys()]
      .filter((script) => WORKER_SCRIPT.test(script))
      .flatMap((script) => servicesOf(each, script)),
  );
  const all = [...started, ...workers];
  const idOf = ({ entry, argv, variables: { NODE_ENV: _, ...others } }: Launch): string =>
    JSON.stringify([entry, argv, others]);
  const stem = wordsOf(typeof name === "string" ? name.replace(/^@.*\//, "") : path.basename(root));
  return {
    root,
    launches: all.filter((launch, i) => all.findIndex((other) => idOf(other) === idOf(launch)) === i),
    stem: path.join(root, stem),
  };
}

function startedIn(folder: string): Launch[] {
  for (const script of START_SCRIPTS) {
    const launches = servicesOf(folder, script);
    if (launches.length > 0) return launches.map((launch) => withStage(launch, folder));
  }
  return [];
}

/** A bare `start` may rely on a variable that only the other scripts set, such as STAGE=dev. */
function withStage(launch: Launch, folder: string): Launch {
  if (Object.keys(launch.variables).length > 0) return launch;
  const others = ["start:dev", "dev"].flatMap((script) => servicesOf(folder, script));
  const given = Object.entries(others.find(({ entry }) => entry === launch.entry)?.variables ?? {});
  return {
    ...launch,
    variables: Object.fromEntries(given.filter(([name]) => /^(?:STAGE|ENV|APP_ENV|ENVIRONMENT)$/.test(name))),
  };
}

/** The programs that a script leaves running. The tools among its packages, such as a front end's server, are none. */
function servicesOf(folder: string, script: string): Launch[] {
  const commands = commandsOf(folder, script);
  const isFinal = commands.every(({ isAwaited, words }) => isAwaited || /^(?:echo|true|exit|wait)$/.test(words[0]!));
  const launches = commands.filter(({ isAwaited }) => isFinal || !isAwaited).flatMap(launchesOf);
  const own = launches.filter(
    ({ entry }) => !/node_modules[\\/](?:\.bin|vite|next|nuxt|webpack|react-scripts|typescript|@angular)/.test(entry),
  );
  return isFinal ? own.slice(-1) : own;
}

export function existingFile(text: string, advice: string): string {
  const file = path.resolve(text);
  if (isFile(file)) return file;
  throw new UsageError(`There is no file ${quoted(text)}. ${advice}`);
}

/** Lower-case words joined by "-", as names of scenarios and hosts must be. */
export function wordsOf(text: string): string {
  return (text.toLowerCase().match(/[a-z0-9]+/g) ?? ["service"]).join("-");
}

/** That of its package, or else of its folder. */
export function projectNameOf(root: string): string {
  const { name } = manifestOf(root);
  return wordsOf(typeof name === "string" ? name.replace(/^@.*\//, "") : path.basename(root));
}
