/**
 * Validates command-line arguments before yargs parses them, and improves its error messages. yargs would accept an
 * empty argument as a value, run nothing after `--`, name the wrong command for a mistyped subcommand, and suggest no
 * similar flag.
 */
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { nearest } from "../sim/suggest.ts";
import { type Command, withSubcommands } from "../runtime/command/definition.ts";
import { COLOR } from "./definitions/flags.ts";
import { DEFINITIONS } from "./definitions/index.ts";
import { toolCommand } from "./tool-command.ts";

/** Every command, with the names of its subcommands. */
export const COMMANDS: { readonly [name: string]: readonly string[] } = Object.fromEntries(
  DEFINITIONS.map(({ name, subcommands = [] }) => [name, subcommands.map((subcommand) => subcommand.name)]),
);

/** The long flags of all commands, from which a correction for a mistyped flag is suggested. */
export const FLAGS: readonly string[] = flagNames();

/** Maximum length of one argument quoted in an error message. */
const WORD_MAX = 80;

const SHELLS = ["bash", "zsh"];

/** Throws UsageError for an empty argument or an unknown command. Returns the arguments that yargs should parse. */
export function demandWords(words: readonly string[]): readonly string[] {
  // Skip validation during shell completion, which passes unfinished arguments, the last one often empty.
  if (isCompleting(words)) return words;
  const end = words.indexOf("--");
  // For these commands and `record`, the arguments after `--` are the user's own command or text, and are passed on
  // unchanged.
  const takesText = /^(?:organize,(?:add|list)|maelstrom,test)$/.test(words.slice(0, 2).join());
  if (end > 0 && (commandIn(words.slice(0, end))?.name === "record" || takesText))
    return [...demandWords(words.slice(0, end)), ...words.slice(end)];
  const empty = words.indexOf("");
  if (empty >= 0) {
    const before = empty === 0 ? "The first argument" : `The argument after ${words[empty - 1]}`;
    throw new UsageError(`${before} is empty. Is a shell variable not set?${helpOf(words)}`);
  }
  // Arguments after `--` are never flags. Drop the `--`, and prefix "./" to a file name that starts with a dash.
  if (end > 0) {
    const files = words.slice(end + 1).map((word) => (word.startsWith("-") ? `./${word}` : word));
    return demandWords([...words.slice(0, end), ...files]);
  }
  demandNoNamedPositional(words);
  const [command, below] = words;
  if (command === "--") throw new UsageError(`A command is missing before --.${helpOf(words)}`);
  if (command === undefined || command.startsWith("-")) return words;
  if (!Object.hasOwn(COMMANDS, command)) throw unknownCommand(command, Object.keys(COMMANDS), "");
  if (command === "completion") return completionWords(words);
  const commands = COMMANDS[command]!;
  if (commands.length === 0 || below === undefined || below.startsWith("-") || commands.includes(below)) return words;
  // A command with both subcommands and a positional argument accepts any word that does not look like a mistyped
  // subcommand.
  if (commandIn(words)!.positionals !== undefined && (below.includes("/") || nearest(below, commands) === null))
    return words;
  throw unknownCommand(below, commands, `${command} `);
}

export function isCompleting(words: readonly string[]): boolean {
  return words[0] === "--get-yargs-completions";
}

/** Returns the first command that the arguments name. Global flags may come before it. */
export function commandIn(words: readonly string[]): Command | undefined {
  const word = words.find((candidate) => Object.hasOwn(COMMANDS, candidate));
  return DEFINITIONS.find(({ name }) => name === word);
}

function flagNames(): string[] {
  const defined = DEFINITIONS.flatMap(withSubcommands).flatMap(({ flags = {} }) => Object.entries(flags));
  const names = [...defined, ["color", COLOR] as const].flatMap(([name, { isNegatable }]) =>
    isNegatable ? [name, `no-${name}`] : [name],
  );
  return [...new Set([...names, "help", "version"])].sort();
}

/**
 * Throws UsageError if a positional argument is given as a flag. yargs would accept `--files b` for the positional
 * `files`, and silently drop one of the two values.
 */
function demandNoNamedPositional(words: readonly string[]): void {
  const command = commandIn(words);
  if (command === undefined) return;
  for (const name of withSubcommands(command).flatMap(({ positionals = {} }) => Object.keys(positionals))) {
    const found = words.find(
      (word) => word === `--${name}` || word === `--no-${name}` || word.startsWith(`--${name}=`),
    );
    if (found === undefined) continue;
    throw new UsageError(
      `Unknown argument: ${shortened(found)}. Give its value as a positional argument.${helpOf(words)}`,
    );
  }
}

function shortened(word: string): string {
  return word.length > WORD_MAX ? `${word.slice(0, WORD_MAX - 1)}…` : word;
}

function unknownCommand(word: string, known: readonly string[], parent: string): UsageError {
  const near = nearest(word, known);
  const hint =
    near === null
      ? `Commands are: ${known.map((name) => parent + name).join(", ")}.`
      : `Did you mean ${parent}${near}?`;
  return new UsageError(
    `There is no command ${JSON.stringify(parent + shortened(word))}. ${hint} Run ${toolCommand()} ${parent}--help.`,
  );
}

/**
 * Handles `seedbed completion SHELL`. yargs chooses the script by the SHELL variable, so a named shell is moved there.
 */
function completionWords(words: readonly string[]): readonly string[] {
  const shell = words[1];
  if (shell === undefined || shell.startsWith("-")) return words;
  if (!SHELLS.includes(shell))
    throw new UsageError(
      `completion: there is no script for ${quoted(shell)}; the supported shells are ${SHELLS.join(" and ")}.`,
    );
  process.env["SHELL"] = shell;
  return words.filter((_word, i) => i !== 1);
}

/**
 * Rewrites an error message of yargs as a sentence, and adds the flag that may have been meant and the help command to
 * run.
 */
export function explained(message: string, words: readonly string[]): string {
  const text = message
    .replace(/^Unknown arguments: (\S+), .*$/, (all, first) => (isOneFlag(all) ? `Unknown argument: ${first}` : all))
    .replace(
      /^Not enough non-option arguments: got (\d+), need at least (\d+)$/,
      (_all, got, need) =>
        `Expected at least ${need} argument${need === "1" ? "" : "s"} after the command, found ${got}.`,
    )
    .replace(/^Not enough arguments following: (\S+)$/, (_all, flag) => `--${flag} needs a value.`);
  const sentence = /[.?!]$/.test(text) ? text : `${text}.`;
  return `${sentence.replace(/\S+/g, shortened)}${suggestion(text, words)}${helpOf(words)}`;
}

/** True if yargs's message lists one unknown flag in both of its spellings, as in "max-distint, maxDistint". */
function isOneFlag(message: string): boolean {
  const names = message.replace(/^Unknown arguments: /, "").split(", ");
  return new Set(names.map(dashed)).size === 1;
}

function dashed(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
}

function suggestion(text: string, words: readonly string[]): string {
  const unknown = /^Unknown arguments?: ([^,]+)/.exec(text)?.[1];
  if (unknown === undefined) return "";
  const isFlag = words.some(
    (word) =>
      word.startsWith("--") && dashed(word.replace(/=.*$/s, "").replace(/^--no-/, "--")) === `--${dashed(unknown)}`,
  );
  const near = isFlag ? nearest(dashed(unknown), FLAGS) : null;
  return near === null || near === dashed(unknown) ? "" : ` Did you mean --${near}?`;
}

/** Returns the sentence that suggests `--help`, for the command or subcommand that the arguments begin with. */
function helpOf(words: readonly string[]): string {
  const [command, below] = words;
  if (command === undefined || !Object.hasOwn(COMMANDS, command)) return ` Run ${toolCommand()} --help.`;
  const isBelow = below !== undefined && COMMANDS[command]!.includes(below);
  return ` Run ${toolCommand()} ${command} ${isBelow ? `${below} ` : ""}--help.`;
}
