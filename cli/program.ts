/** Parses a command line with yargs, according to the definitions of the commands, and runs the command. */
import yargs, { type Argv } from "yargs";
import { UsageError } from "../runtime/command/errors.ts";
import { manualPath, toolVersion } from "../runtime/sources/version.ts";
import { type Command, usageOf } from "../runtime/command/definition.ts";
import { COLOR } from "./definitions/flags.ts";
import { HELP, type Help } from "./definitions/help.ts";
import { DEFINITIONS } from "./definitions/index.ts";
import { COMPLETION } from "./definitions/setup.ts";
import { EPILOGUE, overview } from "./overview.ts";
import { commandIn, demandWords, explained, isCompleting } from "./words.ts";

/** The default width of yargs's help text. */
const HELP_COLUMNS = 80;

type Finish = (exitCode: number) => void;

/** The methods of a parser that the type definitions of yargs lack. */
type UntypedMethods = {
  usageConfiguration(options: object): void;
  getInternalMethods(): { getUsageInstance(): { cacheHelpMessage(): void } };
};

/** Runs one command line and returns its exit code. Throws UsageError if the command line is invalid. */
export async function main(words: readonly string[]): Promise<number> {
  const known = demandWords(
    process.platform === "win32" ? (await import("./windows-words.ts")).expandWords(words) : words,
  );
  let exitCode = 0;
  const finish: Finish = (code) => {
    exitCode = code;
  };
  // yargs cannot group commands, so the overview replaces its list of commands. Shell completion still needs that list.
  const isOverview = commandIn(known) === undefined && !isCompleting(known);
  const listed = ({ summary }: Command): string | false => !isOverview && summary;
  const parser = yargs([...known])
    .scriptName("seedbed")
    .locale("en")
    .parserConfiguration({
      "parse-numbers": false,
      "parse-positional-numbers": false,
      "camel-case-expansion": true,
      "boolean-negation": true,
      "greedy-arrays": false,
      "populate--": true,
    })
    .strict()
    .exitProcess(false)
    .version("version", "print the version", toolVersion())
    .help("help", "print this help")
    .alias("h", "help")
    .option("color", COLOR.options)
    .demandCommand(1, "A command is missing.")
    .completion(COMPLETION.name, listed(COMPLETION))
    .fail((message, error) => {
      // A YError, which yargs also wraps around errors of coerce functions, is a mistake in the user's arguments.
      // Rethrow any other error.
      if (error && error.name !== "YError") throw error;
      throw new UsageError(explained(message ?? error.message, words));
    });
  const untyped = parser as unknown as UntypedMethods;
  // Hide markers such as [array] and [default: []] in the help text.
  untyped.usageConfiguration({ "hide-types": true });
  // yargs lays out the help of each command that it runs, in order to print it after a failure. `fail` prints no help.
  // yargs has no option for this, so program.long.test.ts checks that the replacement still has its effect.
  untyped.getInternalMethods().getUsageInstance().cacheHelpMessage = () => {};
  if (isOverview)
    parser
      .usage(overview())
      .epilogue(`${EPILOGUE}\n\nManual: ${manualPath("README.md")}`)
      .wrap(null);
  for (const command of DEFINITIONS)
    if (command !== COMPLETION) addCommand(parser, { ...command, help: HELP[command.name] }, listed(command), finish);
  await parser.parseAsync();
  return exitCode;
}

function addCommand(
  parser: Argv,
  { help, ...command }: Command & { readonly help?: Help | undefined },
  describe: string | false,
  finish: Finish,
): void {
  const { run, subcommands } = command;
  parser.command({
    command: usageOf(command),
    describe,
    builder: (inner) => {
      if (help !== undefined) addHelp(inner, command, help);
      return subcommands === undefined ? addArguments(inner, command) : addBelow(inner, command, finish);
    },
    handler: async (args) => {
      if (run !== undefined && subcommands === undefined) finish(await run(args as never));
    },
  });
}

/**
 * Registers a command's subcommands. If the command has its own `run`, that becomes yargs's default command, which runs
 * when no subcommand is named.
 */
function addBelow(parser: Argv, { subcommands = [], ...command }: Command, finish: Finish): Argv {
  const names = subcommands.map(({ name }) => name).join(", ");
  if (command.run === undefined) parser.demandCommand(1, `${command.name}: a command is missing (${names}).`);
  else addCommand(parser, { ...command, name: "$0" }, command.summary, finish);
  for (const subcommand of subcommands) addCommand(parser, subcommand, subcommand.summary, finish);
  return parser;
}

function addArguments(parser: Argv, { positionals = {}, flags = {} }: Command): Argv {
  for (const [name, { options }] of Object.entries(positionals)) parser.positional(name, { ...options });
  for (const [name, { options, parse }] of Object.entries(flags))
    parser.option(name, parse === undefined ? options : { ...options, coerce: (value) => parse(value, name) });
  // Widen the help text if necessary, because yargs gives flag names half of a line and splits a longer name.
  const columns = 2 * Math.max(...Object.keys(flags).map((name) => `     --${name}`.length));
  return columns > HELP_COLUMNS ? parser.wrap(columns) : parser;
}

/**
 * Adds examples, flag headings and the manual page to a command's help. The examples come before the flags, so that a
 * long list of flags does not hide them.
 */
function addHelp(parser: Argv, command: Command, { examples, page, groups = {} }: Help): void {
  const lines = Object.entries(examples).map(([line, purpose]) => `# ${purpose}\nseedbed ${line}`);
  parser.usage([`seedbed ${usageOf(command)}`, command.summary, ["Examples:", ...lines].join("\n")].join("\n\n"));
  if (command.positionals !== undefined) parser.group(Object.keys(command.positionals), "Positionals:");
  for (const [heading, names] of Object.entries(groups)) parser.group(names.split(" "), `${heading}:`);
  parser.epilogue(`Manual: ${manualPath(page)}`);
}
