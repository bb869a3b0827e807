/** Finds the programs of a project, as `npm start` would run them. */
import * as fs from "node:fs";
import * as path from "node:path";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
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
  /** How these programs were chosen, such as `from the script "start"`, for messages to the user. */
  readonly origin: string;
  /** The path of the scenario file to write, without its extension. */
  readonly stem: string;
};

type Scripted = Launch & { readonly script: string };

const SOURCE = /\.[cm]?[jt]sx?$/;
const USUAL = ["server", "index", "main", "app"].flatMap((name) => [name, `src/${name}`]);
const START_SCRIPTS = ["start", "dev", "start:dev", "start:prod", "serve"];
const WORKER_SCRIPT = /^(?:start:)?(?:worker|consumer|relay)s?\b/;
const TOOL_SCRIPT = /build|lint|format|migrat|seed|setup|install|prepare|generate|^db\b/;
const LISTENS = /\.listen\(|\bserve\(/;

/**
 * Returns the project whose programs are `files` or, if there are none, those that the package.json of `folder` starts.
 * Throws UsageError if none is found.
 */
export function projectOf(files: readonly string[], folder: string): Project {
  if (files.length > 0) {
    const entries = files.map((file) => existingFile(file, "Pass the entry file that you would run with node."));
    const first = entries[0]!;
    const root = packageOf(path.dirname(first)) ?? path.dirname(first);
    const launches = entries.map((entry) => launchOf(entry, root));
    return { root, launches, origin: "as given", stem: first.replace(SOURCE, "") };
  }
  const root = packageOf(folder) ?? folder;
  const { name, main } = manifestOf(root);
  let started = startedIn(root);
  let origin = `from the script "${startScriptOf(root)}"`;
  if (started.length === 0) {
    const entry = [...(typeof main === "string" ? [main] : []), ...USUAL]
      .map((each) => sourceOf(root, each))
      .find(Boolean);
    started = typeof entry === "string" ? [launchOf(entry, root)] : workspacesOf(root).flatMap(startedIn);
    origin = typeof entry === "string" ? "by its name, since there is no start script" : "from the workspace's scripts";
    // An entry file that opens no port may only export the application. Then prefer a script's program that does
    // listen.
    const isSilent = typeof entry === "string" ? !opensPort(entry) : started.length === 0;
    const [other] = isSilent ? listenersIn(root) : [];
    if (other !== undefined) {
      const { script, ...launch } = other;
      [started, origin] = [[launch], `from the script "${script}"`];
    }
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
    origin,
    stem: path.join(root, stem),
  };
}

/**
 * Returns the programs that package.json scripts run and whose entry file opens a port. Skips scripts for tests, docs
 * and examples.
 */
export function listenersIn(folder: string): Scripted[] {
  return scriptedIn(folder).filter(({ entry }) => opensPort(entry));
}

/**
 * Returns the project's own programs that some script runs but `seedbed try` does not start. Skips tools such as builds
 * and migrations.
 */
export function unstartedIn({ root, launches }: Project): Scripted[] {
  return scriptedIn(root).filter(
    ({ entry, script }) =>
      !TOOL_SCRIPT.test(script) && !entry.includes("node_modules") && launches.every((each) => each.entry !== entry),
  );
}

function scriptedIn(folder: string): Scripted[] {
  const readable = <T>(read: () => T[]): T[] => {
    try {
      return read();
    } catch (error) {
      if (error instanceof UsageError) return []; // an unrelated script may be unparsable
      throw error;
    }
  };
  const all = readable(() => [...scriptsOf(folder).keys()])
    .filter((name) => !/test|e2e|mock|bench|docs|example|demo/.test(name))
    .flatMap((script) => readable(() => servicesOf(folder, script)).map((launch) => ({ ...launch, script })));
  return all.filter(({ entry }, i) => all.findIndex((other) => other.entry === entry) === i);
}

function opensPort(file: string): boolean {
  return LISTENS.test(fs.readFileSync(file, "utf8"));
}

function startScriptOf(folder: string): string | undefined {
  return START_SCRIPTS.find((script) => servicesOf(folder, script).length > 0);
}

function startedIn(folder: string): Launch[] {
  const script = startScriptOf(folder);
  return script === undefined ? [] : servicesOf(folder, script).map((launch) => withStage(launch, folder));
}

/**
 * If the start script sets no variables, copies a stage variable such as STAGE=dev from a development script, because
 * the program may rely on it.
 */
function withStage(launch: Launch, folder: string): Launch {
  if (Object.keys(launch.variables).length > 0) return launch;
  const others = ["start:dev", "dev"].flatMap((script) => servicesOf(folder, script));
  const given = Object.entries(others.find(({ entry }) => entry === launch.entry)?.variables ?? {});
  return {
    ...launch,
    variables: Object.fromEntries(given.filter(([name]) => /^(?:STAGE|ENV|APP_ENV|ENVIRONMENT)$/.test(name))),
  };
}

/**
 * Returns the programs that a script leaves running. Tools from its dependencies, such as a front end's development
 * server, do not count.
 */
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

/** Converts a text to lower-case words joined by "-", the form required for names of scenarios and hosts. */
export function wordsOf(text: string): string {
  return (text.toLowerCase().match(/[a-z0-9]+/g) ?? ["service"]).join("-");
}

/** Returns the project's name, from its package.json or else from its folder. */
export function projectNameOf(root: string): string {
  const { name } = manifestOf(root);
  return wordsOf(typeof name === "string" ? name.replace(/^@.*\//, "") : path.basename(root));
}
