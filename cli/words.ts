/**
 * The words of a command line before yargs reads them. yargs would take an empty word for a value, run nothing at all
 * behind `--`, and name the wrong command when a command of a command is mistyped; and it knows no near flag.
 */
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { nearest } from "../nemesis/suggest.ts";
import { type Command, withSubcommands } from "../runtime/command/definition.ts";
import { COLOR } from "./definitions/flags.ts";
import { DEFINITIONS } from "./definitions/index.ts";
import { toolCommand } from "./tool-command.ts";

/** Every command, with the names of its subcommands. */
export const COMMANDS: { readonly [name: string]: readonly string[] } = Object.fromEntries(
  DEFINITIONS.map(({ name, subcommands = [] }) => [name, subcommands.map((subcommand) => subcommand.name)]),
);

/** The long flags of all commands, for "did you mean". */
export const FLAGS: readonly string[] = flagNames();

/** Characters of one word in a message. */
const WORD_MAX = 80;

const SHELLS = ["bash", "zsh"];

/** Throws UsageError for words that are none, and for commands that do not exist. Returns what yargs must read. */
export function demandWords(words: readonly string[]): readonly string[] {
  // A shell that asks for completions passes unfinished words, the last of them often empty.
  if (isCompleting(words)) return words;
  const end = words.indexOf("--");
  // What follows is the user's own command or text, and reaches these commands word for word.
  const takesText = /^(?:organize,(?:add|list)|maelstrom,test)$/.test(words.slice(0, 2).join());
  if (end > 0 && (commandIn(words.slice(0, end))?.name === "record" || takesText))
    return [...demandWords(words.slice(0, end)), ...words.slice(end)];
  const empty = words.indexOf("");
  if (empty >= 0) {
    const before = empty === 0 ? "The first argument" : `The argument after ${words[empty - 1]}`;
    throw new UsageError(`${before} is empty. Is a shell variable not set?${helpOf(words)}`);
  }
  // Behind it everything is an argument and nothing a flag; a file with such a name has a path without one.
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
  // A command with both subcommands and an argument takes any word that is no mistyped subcommand.
  if (commandIn(words)!.positionals !== undefined && (below.includes("/") || nearest(below, commands) === null))
    return words;
  throw unknownCommand(below, commands, `${command} `);
}

export function isCompleting(words: readonly string[]): boolean {
  return words[0] === "--get-yargs-completions";
}

/** The first command that the words name. Global flags may come before it. */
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

/** yargs would accept `--files b` for the positional `files`, and then silently drop one of the two values. */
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

/** yargs asks SHELL which script is wanted; a shell that is named wins. */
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

/** What yargs says, as a sentence, with the flag that may be meant, and whose help to read. */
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

/** yargs names a flag of two words in both its spellings: "max-distint, maxDistint". */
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

/** The command that was begun, so that its own help is named. */
function helpOf(words: readonly string[]): string {
  const [command, below] = words;
  if (command === undefined || !Object.hasOwn(COMMANDS, command)) return ` Run ${toolCommand()} --help.`;
  const isBelow = below !== undefined && COMMANDS[command]!.includes(below);
  return ` Run ${toolCommand()} ${command} ${isBelow ? `${below} ` : ""}--help.`;
}
