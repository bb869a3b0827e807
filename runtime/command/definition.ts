/** The definition of a command. The parser, the help and the suggestions for mistyped words are derived from it. */
import type { Flag, Positional } from "./flags.ts";

type Flags = { readonly [name: string]: Flag<unknown> };
type Positionals = { readonly [name: string]: Positional<unknown> };

export type Command = {
  readonly name: string;
  /** The command's one-line description in `--help`. */
  readonly summary: string;
  /** The positional arguments, in the order in which they appear on the command line. */
  readonly positionals?: Positionals;
  readonly flags?: Flags;
  readonly subcommands?: readonly Command[];
  /**
   * Runs the command and returns the exit code. It imports its implementation lazily, so that `--help` loads no
   * implementation.
   */
  readonly run?: (args: never) => Promise<number>;
};

/** A section of `--help`. */
export type CommandGroup = { readonly title: string; readonly commands: readonly Command[] };

type CamelCase<Name> = Name extends `${infer Head}-${infer Tail}` ? `${Head}${Capitalize<CamelCase<Tail>>}` : Name;

type Arguments<P extends Positionals, F extends Flags> = {
  readonly [Name in keyof P]: P[Name] extends Positional<infer T> ? T : never;
} & {
  readonly [Name in keyof F as CamelCase<Name>]: F[Name] extends Flag<infer T> ? T : never;
} & { readonly color: boolean | undefined };

/** Defines a command, and has the compiler check that its flags are what its implementation expects. */
export function command<P extends Positionals = Record<never, never>, F extends Flags = Record<never, never>>(
  definition: Pick<Command, "name" | "summary" | "subcommands"> & {
    readonly positionals?: P;
    readonly flags?: F;
    readonly run: (args: Arguments<P, F>) => Promise<number>;
  },
): Command {
  return definition;
}

/** Returns the command and all of its subcommands, at any depth. */
export function withSubcommands(definition: Command): Command[] {
  return [definition, ...(definition.subcommands ?? []).flatMap(withSubcommands)];
}

/** Returns the command's name with its positional arguments, for example "check <files..>". */
export function usageOf({ name, positionals = {} }: Command): string {
  const words = Object.entries(positionals).map(([key, { options }]) => {
    const word = options.array === true ? `${key}..` : key;
    return options.demandOption === true ? `<${word}>` : `[${word}]`;
  });
  return [name, ...words].join(" ");
}
