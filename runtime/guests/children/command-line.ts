/** Parses the command line of a child. Only Node can be started, with the flags that a simulation can honour. */
import * as path from "node:path";
import { refusedCall } from "../errors.ts";
import type { Main } from "../modules/loader.ts";
import { defineLazily } from "../globals.ts";
import type { Realm } from "./types.ts";

export type Flags = {
  /** The flags as they were given, for `process.execArgv`. */
  readonly execArgv: readonly string[];
  /** The arguments after the flags. The first is the script, unless there is `code`. */
  readonly rest: readonly string[];
  /** The code of --eval or --print. */
  readonly code: string | undefined;
  readonly isModule: boolean;
  readonly required: readonly string[];
  readonly imported: readonly string[];
};

const WITH_VALUE = /^(?:-[erp]|-pe|--(?:eval|print|require|import|input-type|(?:experimental-)?loader|title))$/;
/**
 * Flags of Node that a simulated child can ignore. They concern only memory, diagnostics, TypeScript, or features that
 * a guest always has.
 */
const WITHOUT_EFFECT =
  /^--(?:max-.*-size|stack-size|stack-trace-limit|(?:no-|trace-|pending-)(?:warnings|deprecation)|trace-uncaught|disable-warning|enable-source-maps|inspect(?:-port)?|title|(?:no-)?experimental-(?:strip-types|transform-types|vm-modules|specifier-resolution|import-meta-resolve|require-module|detect-module|sqlite|modules|worker))$/;
const TYPESCRIPT_LOADERS = /(?:^|\/)(?:tsx|ts-node|@swc-node)(?:\/|$)/;
const NODE = /^(?:\/usr(?:\/local)?\/bin\/)?node(?:js)?$/;

/** Throws a GuestError unless `file` is Node. `args` includes the name of the program. */
export function requireNode(file: string, args: readonly string[]): void {
  if (NODE.test(file)) return;
  if (args[1] === "-c" && /(?:^|\/)\w*sh$/.test(file))
    throw refusedCall(
      `The shell command ${JSON.stringify(args[2])}`,
      "start a Node program with fork, or with execFile(process.execPath, [file]) and no shell.",
    );
  throw refusedCall(
    `The program ${JSON.stringify(file)}`,
    "a child must be Node itself. Start a script with fork, or replace the module that starts this program.",
  );
}

/**
 * Parses Node's flags from `options`, which is the value of NODE_OPTIONS, and from the start of `args`. Throws a
 * GuestError for a flag whose effect cannot be simulated.
 */
export function parseFlags(args: readonly string[], options = ""): Flags {
  const rest = [...(options.match(/(?:"[^"]*"|\S)+/g) ?? []).map((each) => each.replaceAll('"', "")), ...args];
  const [required, imported]: [string[], string[]] = [[], []];
  let code: string | undefined;
  let isModule = false;
  while (/^-./.test(rest[0] ?? "") && rest[0] !== "--") {
    const [given, inline] = rest.shift()!.split(/=(.*)/s) as [string, string?];
    const name = given.replaceAll("_", "-");
    const value = inline ?? (WITH_VALUE.test(name) ? rest.shift() : undefined) ?? "";
    if (name === "-e" || name === "--eval") code = value;
    else if (/^(?:-pe?|--print)$/.test(name)) code = `console.log(eval(${JSON.stringify(value)}))`;
    else if (name === "-r" || name === "--require") required.push(value);
    else if (name === "--import") imported.push(value);
    else if (name === "--input-type") isModule = value.startsWith("module");
    else if (name.endsWith("loader") ? !TYPESCRIPT_LOADERS.test(value) : !WITHOUT_EFFECT.test(name))
      throw refusedCall(`Node's flag ${given} in a child`, "start the child without this flag.");
  }
  const execArgv = args.slice(0, args.length - rest.length);
  return { execArgv, rest: rest.slice(rest[0] === "--" ? 1 : 0), code, isModule, required, imported };
}

/** Loads the modules of --require, and returns what the child runs: `script`, or else the flags' `code`. */
export function mainOf({ process, globals, load }: Realm, flags: Flags, script: string, codeName: string): Main {
  const cwd: string = process["cwd"]();
  const Module = load("module");
  process["execArgv"] = [...flags.execArgv];
  for (const specifier of flags.required) Module["createRequire"](`${cwd}/`)(specifier);
  const preload = flags.imported.map((each) => (each.startsWith(".") ? path.posix.resolve(cwd, each) : each));
  if (flags.code === undefined) return { file: path.posix.resolve(cwd, script), preload };
  // As in Node, evaluated code sees the built-in modules as globals.
  for (const id of Module["builtinModules"] as string[])
    if (/^[a-z]\w*$/.test(id) && !(id in globals)) defineLazily(globals, id, () => load(id));
  process["_eval"] = flags.code;
  return { file: path.posix.resolve(cwd, codeName + (flags.isModule ? ".mjs" : ".cjs")), text: flags.code, preload };
}
