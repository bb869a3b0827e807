/** Reduces a script of package.json to the simple commands that it would run. Nothing is executed. */
import * as path from "node:path";
import parse from "shell-quote/parse.js";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { Variables } from "./env-file.ts";
import { manifestOf, matches, scriptsOf, workspacesOf } from "./manifest.ts";

/**
 * A command's working directory and environment. References in variables, such as `${PORT:-3000}`, are not yet
 * expanded.
 */
export type Context = {
  readonly folder: string;
  readonly variables: Variables;
  /** The absolute paths of the `.env` files to load. Later files override earlier ones. */
  readonly envFiles: readonly string[];
};

export type Command = Context & {
  readonly words: readonly string[];
  /** True if another command waits for this one to exit, which makes it a preparation step rather than a service. */
  readonly isAwaited: boolean;
};

export type Flag = { readonly name: string; readonly value: string };

/** A command that is being resolved. `callers` lists the scripts that led to it, to detect recursion. */
type Call = Command & { readonly callers: readonly string[] };

const MANAGER_VALUED = /^(?:-w|--workspace|--filter|-F|--prefix|-C|--dir|--cwd|-p|--package|--loglevel)$/;
const CONCURRENTLY_VALUED =
  /^(?:-[ncpmslt]|--(?:names|prefix(?:-colors|-length)?|max-processes|success|restart-(?:tries|after)|timestamp-format|name-separator|hide|kill-signal))$/;

/**
 * Returns the simple commands that a package.json script runs, or none if the script does not exist. Throws UsageError
 * if it cannot be parsed.
 */
export function commandsOf(folder: string, script: string): Command[] {
  return ofScript(script, { folder, variables: {}, envFiles: [], words: [], isAwaited: false, callers: [] });
}

/**
 * Returns the simple commands of the shell text `text`, run in the context of `command`, with `command.words` appended
 * as arguments.
 */
export function commandsIn(text: string, command: Command): Command[] {
  return ofText(text, { ...command, callers: [] });
}

/**
 * Separates flags from other words. Parsing stops at "--" or at the first word for which `endsFlags` is true. Flags
 * that match `valued` take a value.
 */
export function splitFlags(
  words: readonly string[],
  valued: RegExp,
  endsFlags: (word: string) => boolean = () => true,
): { flags: Flag[]; rest: string[] } {
  const flags: Flag[] = [];
  const others: string[] = [];
  let i = 0;
  for (; i < words.length && words[i] !== "--"; i++) {
    const [, name, value] = /^(-[^=]+)(?:=(.*))?$/s.exec(words[i]!) ?? [];
    if (name !== undefined) flags.push({ name, value: value ?? (valued.test(name) ? (words[++i] ?? "") : "") });
    else if (endsFlags(words[i]!)) break;
    else others.push(words[i]!);
  }
  return { flags, rest: [...others, ...words.slice(words[i] === "--" ? i + 1 : i)] };
}

export function valuesOf(flags: readonly Flag[], wanted: RegExp): string[] {
  return flags.filter(({ name }) => wanted.test(name)).map(({ value }) => value);
}

function ofScript(script: string, call: Call): Command[] {
  const scripts = scriptsOf(call.folder);
  const id = `${call.folder} ${script}`;
  if (!scripts.has(script) || call.callers.includes(id)) return [];
  const inner = { ...call, callers: [...call.callers, id] };
  const before = ofScript(`pre${script}`, { ...inner, words: [], isAwaited: true });
  return [...before, ...ofText(scripts.get(script)!, inner)];
}

function ofText(text: string, call: Call): Command[] {
  const parts = partsOf(text);
  let { folder, variables } = call;
  return parts.flatMap(({ words, end }, i) => {
    if (words[0] === "cd") folder = path.resolve(folder, words[1] ?? ".");
    if (words[0] === "export" || words[0] === "set") variables = { ...variables, ...assigned(words.slice(1)) };
    const isLast = i === parts.length - 1;
    const isAwaited = call.isAwaited || (!isLast && /^(?:&&|;|\|\|)$/.test(end));
    return unwrapped({ ...call, folder, variables, isAwaited, words: isLast ? [...words, ...call.words] : words });
  });
}

/**
 * Splits shell text into simple commands, each with the operator that ends it. Drops redirections and commands that
 * read from a pipe.
 */
function partsOf(text: string): { words: string[]; end: string }[] {
  const parts = [{ words: [] as string[], end: "" }];
  let isRedirected = false;
  for (const token of tokensOf(text)) {
    const part = parts.at(-1)!;
    const word = typeof token === "string" ? token : "pattern" in token ? token.pattern : null;
    const operator = typeof token === "object" && "op" in token && word === null ? token.op : "";
    if (word !== null && !isRedirected) part.words.push(word);
    isRedirected = /[<>]/.test(operator);
    if (isRedirected && /^[12]$/.test(part.words.at(-1) ?? "")) part.words.pop();
    if (/^[&|;]+$/.test(operator)) parts.push({ words: [], end: "" });
    if (part !== parts.at(-1)) part.end = operator;
  }
  return parts.filter(({ words }, i) => words.length > 0 && parts[i - 1]?.end !== "|");
}

function tokensOf(text: string): ReturnType<typeof parse<never>> {
  try {
    return parse(text, (name) => (name === "" ? "$" : `\${${name}}`));
  } catch (error) {
    const cause = quoted((error as Error).message);
    throw new UsageError(`A script in package.json is no shell command: ${cause}. Repair it, or name the entry file.`);
  }
}

/** Resolves wrappers such as cross-env, `sh -c`, concurrently and npm to the commands that they start. */
function unwrapped(call: Call): Command[] {
  const [first = "", ...args] = call.words;
  const next = (words: readonly string[], more: Partial<Call> = {}): Command[] =>
    unwrapped({ ...call, ...more, words });
  if (/^\w+=/.test(first)) return next(args, { variables: { ...call.variables, ...assigned([first]) } });
  const tool = path.basename(first);
  if (/^(?:cross-env|env|exec)$/.test(tool)) return next(args);
  if (/^(?:sh|bash)$/.test(tool) && args[0] === "-c") return ofText(args[1] ?? "", { ...call, words: [] });
  if (tool === "cross-env-shell") return ofText(args.join(" "), { ...call, words: [] });
  if (/^(?:env-cmd|dotenvx?)$/.test(tool)) {
    const { flags, rest } = splitFlags(args[0] === "run" ? args.slice(1) : args, /^(?:-[efvc]|--file|--env-file)$/);
    const named = valuesOf(flags, tool === "dotenv" ? /^-[ef]$/ : /^(?:-f|--file|--env-file)$/);
    const stages = valuesOf(flags, /^-c$/).flatMap((stage) => [`.env.${stage}.local`, ".env.local", `.env.${stage}`]);
    // Reverse the order, because these tools give the first file precedence, while in `envFiles` the last file wins.
    const files = [...stages, ...named].reverse().map((file) => path.resolve(call.folder, file));
    const variables = { ...call.variables, ...assigned(valuesOf(flags, /^-v$/)) };
    return next(rest, { envFiles: [...files, ...call.envFiles], variables });
  }
  if (/^(?:concurrently|conc)$/.test(tool))
    return splitFlags(args, CONCURRENTLY_VALUED, () => false).rest.flatMap((text) => {
      const script = /^(?:npm|yarn|pnpm):(\S+)$/.exec(text)?.[1];
      return script === undefined ? ofText(text, { ...call, words: [] }) : ofScripts([script], call, true);
    });
  if (/^(?:npm-run-all|run-[ps])$/.test(tool)) {
    const { flags, rest } = splitFlags(args, /^--max-parallel$/, () => false);
    return ofScripts(rest, call, tool === "run-p" || valuesOf(flags, /^(?:-p|--parallel)$/).length > 0);
  }
  if (/^(?:npm|npx|pnpm|yarn)$/.test(tool)) return ofManager(tool, args, call);
  const { callers: _callers, ...command } = call;
  return first === "" ? [] : [command];
}

function ofScripts(patterns: readonly string[], call: Call, isParallel: boolean): Command[] {
  const all = [...scriptsOf(call.folder).keys()];
  const scripts = patterns.flatMap((pattern) => all.filter((script) => matches(pattern, script)));
  const isAwaited = (i: number): boolean => call.isAwaited || (!isParallel && i < scripts.length - 1);
  return scripts.flatMap((script, i) => ofScript(script, { ...call, words: [], isAwaited: isAwaited(i) }));
}

function ofManager(tool: string, args: readonly string[], call: Call): Command[] {
  const isWorkspace = tool === "yarn" && args[0] === "workspace";
  // npm accepts its own flags even after the script's name. For the other package managers, flags end at that name.
  const endsFlags = (word: string): boolean => tool !== "npm" && !/^(?:run|exec)$/.test(word);
  const valued = tool === "pnpm" ? /^(?:--filter|-F|-C|--dir)$/ : MANAGER_VALUED;
  const { flags, rest } = splitFlags(isWorkspace ? ["-w", ...args.slice(1)] : args, valued, endsFlags);
  const base = path.resolve(call.folder, valuesOf(flags, /^(?:--prefix|-C|--dir|--cwd)$/)[0] ?? ".");
  const isForAll = valuesOf(flags, /^(?:--workspaces|-ws|-r|--recursive)$/).length > 0;
  const filters = isForAll ? ["*"] : valuesOf(flags, /^(?:-w|--workspace|--filter|-F)$/).filter(Boolean);
  const isChosen = (folder: string): boolean => {
    const name = String(manifestOf(folder)["name"]);
    const names = [name, name.replace(/^@.*\//, ""), path.relative(base, folder).replaceAll(path.sep, "/")];
    return filters.some((filter) => names.some((each) => matches(filter.replace(/^\.\/|\/$|\.{3}/g, ""), each)));
  };
  const [name = "", ...more] = /^(?:run|run-script|exec)$/.test(rest[0] ?? "") ? rest.slice(1) : rest;
  const words = more[0] === "--" ? more.slice(1) : more;
  return (filters.length === 0 ? [base] : workspacesOf(base).filter(isChosen)).flatMap((folder) => {
    const isScript = tool !== "npx" && rest[0] !== "exec" && (tool === "npm" || scriptsOf(folder).has(name));
    return isScript
      ? ofScript(name, { ...call, folder, words })
      : unwrapped({ ...call, folder, words: [name, ...words] });
  });
}

function assigned(words: readonly string[]): Variables {
  return Object.fromEntries(words.flatMap((word) => (/^\w+=/.test(word) ? [word.split(/=(.*)/s, 2)] : [])));
}
