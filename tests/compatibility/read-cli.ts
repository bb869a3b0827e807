/** The commands and flags of the command line, read from its help. */

export type Argument = { readonly type: string; readonly isRequired?: true; readonly choices?: readonly string[] };

/** By command ("" is the program itself): its flags by name and alias, and its positionals as "#1", "#2". */
export type Cli = { readonly [command: string]: { readonly [name: string]: Argument } };

/** `helpOf` returns what `seedbed <words> --help` prints. */
export async function readCli(
  helpOf: (words: readonly string[]) => Promise<string>,
  words: readonly string[] = [],
): Promise<Cli> {
  const help = await helpOf(words);
  const cli = { [words.join(" ")]: argumentsOf(help) };
  const command = new RegExp(`^ {2}${["seedbed", ...words].join(" ")} ([a-z][\\w-]*)`, "gm");
  const inFull = [...help.matchAll(command)].map(([, name]) => name!);
  const groups = help.split("\nMore commands:\n")[1]?.split("\n\n")[0]?.split("\n") ?? [];
  const byName = groups.flatMap((line) => line.split(/ {2,}/).at(-1)!.split(", "));
  for (const name of [...inFull, ...byName]) Object.assign(cli, await readCli(helpOf, [...words, name]));
  return cli;
}

function argumentsOf(help: string): { readonly [name: string]: Argument } {
  const found: Record<string, Argument> = {};
  entriesOf(help, "Positionals", /\n(?= {2}\S)/).forEach((text, i) => {
    found[`#${i + 1}`] = argumentOf(text);
  });
  const headings = [...help.matchAll(/^(\S.*):\n(?= {2}-| {6}--)/gm)].map(([, heading]) => heading!);
  for (const text of headings.flatMap((heading) => entriesOf(help, heading, /\n(?= {2}-| {6}--)/)))
    for (const name of /^(?:-\w, )?--[\w-]+/.exec(text)![0].split(", ")) found[name] = argumentOf(text);
  return found;
}

function entriesOf(help: string, section: string, separator: RegExp): readonly string[] {
  const text = help.split(`\n${section}:\n`)[1]?.split("\n\n")[0];
  return text?.split(separator).map((entry) => entry.replace(/\s+/g, " ").trim()) ?? [];
}

function argumentOf(text: string): Argument {
  const choices = /\[choices: ([^\]]*)\]/.exec(text)?.[1];
  return {
    type: /\[(boolean|string|number|array|count)\]/.exec(text)?.[1] ?? "string",
    ...(text.includes("[required]") ? { isRequired: true } : {}),
    ...(choices === undefined ? {} : { choices: JSON.parse(`[${choices}]`) as string[] }),
  };
}

/** One line for each change that refuses a command line which was accepted before. */
export function breakingCliChanges(before: Cli, now: Cli): string[] {
  return Object.entries(before).flatMap(([command, olds]) => {
    const news = now[command];
    if (news === undefined) return [`seedbed ${command}: removed`];
    return Object.keys({ ...olds, ...news }).flatMap((name) => {
      const change = changeOf(olds[name], news[name]);
      return change === null ? [] : [`seedbed ${command} ${name}: ${change}`];
    });
  });
}

function changeOf(before: Argument | undefined, now: Argument | undefined): string | null {
  if (now === undefined) return "removed";
  if (now.isRequired && !before?.isRequired) return "required now";
  if (before === undefined) return null;
  if (now.type !== before.type && !(before.type === "string" && now.type === "array"))
    return `${before.type} became ${now.type}`;
  const { choices } = now;
  return choices === undefined || before.choices?.every((each) => choices.includes(each)) ? null : "fewer choices";
}
