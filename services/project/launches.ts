/** Determines which program a shell command starts, through node, tsx, nodemon, pm2, `nest start` and similar tools. */
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { binOf, isFile, type Manifest, manifestOf, textOf } from "./manifest.ts";
import { pm2ApplicationsIn } from "./pm2.ts";
import { type Command, type Context, commandsIn, splitFlags, valuesOf } from "./scripts.ts";
import { sourceOf } from "./sources.ts";

export type Launch = Context & {
  /** The absolute path of the program's entry file. */
  readonly entry: string;
  readonly argv: readonly string[];
  /** The modules to load before the entry file (`--require`, `--import`), as absolute paths or package names. */
  readonly preload: readonly string[];
  readonly isAwaited: boolean;
  /** The directory in which the program runs. Set only if the entry file is a framework's command-line tool. */
  readonly root?: string;
  /** The number of instances as it was given to pm2, such as "2" or "max". */
  readonly instances?: string;
};

const RUNNER = /^(?:node|tsx|ts-node(?:-dev|-esm)?|tsnd|node-dev|babel-node|bun)$/;
const RUNNER_VALUED =
  /^(?:-[rPC]|--(?:require|import|(?:experimental-)?loader|env-file(?:-if-exists)?|watch-path|project|tsconfig|conditions|ignore(?:-watch)?|include|exclude))$/;
const NODEMON_VALUED = /^(?:-[wexid]|--(?:watch|ext|exec|ignore|delay|config|signal))$/;
const NODEMON_SWITCH = /^(?:-[LqV]|--(?:legacy-watch|quiet|verbose|inspect.*))$/;
/**
 * Matches preloaded modules that are skipped, because Seedbed itself compiles TypeScript and sets environment variables
 * for simulated programs.
 */
const NEEDLESS =
  /^(?:ts-node|tsx|tsconfig-paths|dotenv(?:-expand|-flow)?|@dotenvx\/dotenvx|@swc-node\/register|@swc\/register|esbuild-register|source-map-support)(?:\/|$)/;

/**
 * Returns the Node programs that a command starts. Empty for other commands, such as a build or a front end's
 * development server.
 */
export function launchesOf(command: Command): Launch[] {
  const [first = "", ...args] = command.words;
  const tool = path.basename(first);
  if (RUNNER.test(tool)) return ofRunner(command, args);
  if (tool === "nodemon") return ofNodemon(command, args);
  if (/^pm2(?:-runtime|-dev)?$/.test(tool)) return ofPm2(command, args);
  if (tool === "nest" && args[0] === "start") return ofNest(command, args.slice(1));
  if (tool === "fastify" && args[0] === "start") return ofFastify(command, args);
  return /^\.\/.*\.[cm]?[jt]s$/.test(first) ? ofRunner(command, [first, ...args]) : [];
}

/** Returns a launch of the program `entry` in `folder`, without arguments or variables. */
export function launchOf(entry: string, folder: string): Launch {
  return { entry, folder, argv: [], preload: [], variables: {}, envFiles: [], isAwaited: false };
}

function ofRunner({ words: _words, ...command }: Command, args: readonly string[]): Launch[] {
  const { folder, variables } = command;
  const options = variables["NODE_OPTIONS"]?.split(" ").filter(Boolean) ?? [];
  const isProgram = (word: string): boolean => sourceOf(folder, word) !== null;
  // Take the first word that names a source file as the program. That skips `watch` and the values of unknown flags.
  const { flags, rest } = splitFlags([...options, ...args], RUNNER_VALUED, isProgram);
  const at = rest.findIndex(isProgram);
  if (at < 0 || valuesOf(flags, /^(?:-[ep]|--eval|--print|--test|--check)$/).length > 0) return [];
  const preload = valuesOf(flags, /^(?:-r|--require|--import)$/)
    .filter((name) => !NEEDLESS.test(name.replace(/^.*node_modules\//, "")))
    .map((name) => (name.startsWith(".") ? (sourceOf(folder, name) ?? path.resolve(folder, name)) : name));
  const argv = rest.slice(at + 1);
  const ofDotenv = [variables["DOTENV_CONFIG_PATH"], ...argv.map((word) => /^dotenv_config_path=(.+)/.exec(word)?.[1])];
  const named = [...ofDotenv.filter((file) => file !== undefined), ...valuesOf(flags, /^--env-file/)];
  const envFiles = [...named.map((file) => path.resolve(folder, file)), ...command.envFiles];
  return [{ ...command, entry: sourceOf(folder, rest[at]!)!, argv, preload, envFiles }];
}

function ofNodemon(command: Command, args: readonly string[]): Launch[] {
  // nodemon accepts its own flags at any position, and passes the other words on to the program.
  const isOwn = (word: string): boolean => NODEMON_VALUED.test(word.split("=")[0]!) || NODEMON_SWITCH.test(word);
  const words = args.filter((word, i) => !isOwn(word) && !NODEMON_VALUED.test(args[i - 1] ?? "") && word !== "--");
  const { flags } = splitFlags(args, NODEMON_VALUED, () => false);
  const manifest = manifestOf(command.folder);
  const file = manifestOf(command.folder, valuesOf(flags, /^--config$/)[0] ?? "nodemon.json");
  const { exec = "node", env }: Manifest = { ...Object(manifest["nodemonConfig"]), ...file };
  const text = valuesOf(flags, /^(?:-x|--exec)$/)[0] ?? String(exec);
  const variables = { ...command.variables, ...stringsOf(env) };
  const started = (more: readonly string[]): Launch[] =>
    commandsIn(text, { ...command, variables, words: more })
      .filter((inner) => inner.words[0] !== "nodemon")
      .flatMap(launchesOf);
  const found = started(words);
  return found.length > 0 ? found : started([...words, "."]);
}

function ofPm2(command: Command, args: readonly string[]): Launch[] {
  const { flags, rest } = splitFlags(args, /^(?:-[in]|--(?:name|env|only|instances|node-args))$/, () => false);
  const [name = "ecosystem.config.js", ...argv] = /^(?:start|restart|reload)$/.test(rest[0] ?? "")
    ? rest.slice(1)
    : rest;
  const counted = (all: Launch[], count: unknown = valuesOf(flags, /^(?:-i|--instances)$/)[0]): Launch[] =>
    count === undefined ? all : all.map((each) => ({ ...each, instances: String(count) }));
  if (!/\.json$|\.config\.[cm]?js$/.test(name)) return counted(ofRunner(command, [name, ...argv]));
  const stage = valuesOf(flags, /^--env$/)[0];
  const only = valuesOf(flags, /^--only$/)[0]?.split(",");
  const wordsIn = (value: unknown): string[] =>
    Array.isArray(value) ? value.map(String) : (String(value ?? "").match(/\S+/g) ?? []);
  return pm2ApplicationsIn(textOf(path.resolve(command.folder, name)))
    .filter((each) => typeof each["script"] === "string" && (only?.includes(String(each["name"])) ?? true))
    .flatMap((each) => {
      const variables = { ...command.variables, ...stringsOf(each["env"]), ...stringsOf(each[`env_${stage}`]) };
      const inner = { ...command, variables, folder: path.resolve(command.folder, String(each["cwd"] ?? ".")) };
      return counted(
        ofRunner(inner, [...wordsIn(each["node_args"]), String(each["script"]), ...wordsIn(each["args"])]),
        each["instances"],
      );
    });
}

function ofNest(command: Command, args: readonly string[]): Launch[] {
  const valued = /^(?:-[cpbe]|--(?:config|path|builder|exec|entryFile|sourceRoot|env-file))$/;
  const { flags, rest } = splitFlags(args, valued, () => false);
  const config = manifestOf(command.folder, valuesOf(flags, /^(?:-c|--config)$/)[0] ?? "nest-cli.json");
  const project: unknown = Object(config["projects"])[rest[0] ?? ""];
  const ofFlags = Object.fromEntries(flags.map(({ name, value }) => [name.slice(2), value]));
  const { sourceRoot = "src", entryFile = "main" }: Manifest = { ...config, ...Object(project), ...ofFlags };
  const envFiles = valuesOf(flags, /^--env-file$/).map((file) => `--env-file=${file}`);
  return ofRunner(command, [...envFiles, `${sourceRoot}/${entryFile}`, ...rest.slice(project === undefined ? 0 : 1)]);
}

/**
 * Handles `fastify start`, where the application is a plugin that the project's fastify-cli loads. Drops the flags for
 * watching and pretty logs, which need extra processes.
 */
function ofFastify({ words: _words, ...command }: Command, args: readonly string[]): Launch[] {
  const entry = binOf(command.folder, "fastify-cli");
  if (entry === null || !isFile(entry))
    throw new UsageError("The start script needs fastify-cli, which is not installed. Install the project's packages.");
  const home = entry.slice(0, entry.indexOf(`${path.sep}node_modules${path.sep}`));
  const argv = args
    .filter((word) => !/^(?:-[wPd]|--(?:watch|pretty-logs|debug|ignore-watch=.*))$/.test(word))
    .map((word) => {
      const source = /\.[cm]?[jt]s$/.test(word) ? sourceOf(command.folder, word) : null;
      return source === null ? word : path.relative(home, source).replaceAll(path.sep, "/");
    });
  return [{ ...command, entry, argv, preload: [], root: home }];
}

function stringsOf(values: unknown): { [name: string]: string } {
  return Object.fromEntries(Object.entries(values ?? {}).map(([name, value]) => [name, String(value)]));
}
