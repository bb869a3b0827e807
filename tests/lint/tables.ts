/** The tables of the manual that follow from the definitions of commands and of fault kinds. */
import { HELP } from "../../cli/definitions/help.ts";
import { DEFINITIONS, GROUPS } from "../../cli/definitions/index.ts";
import { KINDS, PLAN_KINDS } from "../../nemesis/kinds/registry.ts";
import { ownFieldsOf } from "../../nemesis/plan-schema.ts";
import { type Command, usageOf, withSubcommands } from "../../runtime/command/definition.ts";
import type { Flag } from "../../runtime/command/flags.ts";
import type { Updates } from "./lists.ts";

type Row = readonly string[];

const CAMPAIGN_FLAGS = DEFINITIONS.find(({ name }) => name === "campaign")!.flags!;

/** The text above the table of fault kinds names these once. */
const COMMON_FIELDS = ["forUs", "hosts?", "groups?"];

export const TABLES: Updates = {
  "docs/reference/cli.md": (page) => withBlock(withBlock(page, "commands", commands()), "flags", campaignFlags()),
  "docs/simulation/faults.md": (page) => withBlock(page, "kinds", faultKinds()),
};

/** Replaces what stands between `<!-- generated NAME -->` and `<!-- end -->`. */
function withBlock(page: string, name: string, text: string): string {
  const inside = new RegExp(`(?<=<!-- generated ${name} -->\\n).*?(?=<!-- end -->)`, "s");
  if (!inside.test(page)) throw new Error(`no generated block "${name}"`);
  return page.replace(inside, () => `\n${text}\n\n`);
}

function commands(): string {
  const tables = GROUPS.map(({ title, commands }) => table([title, "purpose", "flags"], commands.flatMap(commandRows)));
  return tables.join("\n\n");
}

/** A command without another page, such as `mysql`, has no link, and shares one row with its subcommands. */
function commandRows(command: Command): Row[] {
  const { name, summary, subcommands = [] } = command;
  const page = HELP[name]?.page;
  if (page === undefined || page === "reference/cli.md") {
    const below = subcommands.length === 0 ? "" : ` (${subcommands.map((each) => code(each.name)).join(", ")})`;
    return [[code(usageOf(command)) + below, summary, flagsOf(command)]];
  }
  const row = (usage: string, each: Command): Row => [`[${code(usage)}](../${page})`, each.summary, flagsOf(each)];
  if (subcommands.length === 0) return [row(usageOf(command), command)];
  return subcommands.map((each) => row(`${name} ${usageOf(each)}`, each));
}

function flagsOf(command: Command): string {
  const flags = new Map(withSubcommands(command).flatMap(({ flags = {} }) => Object.entries(flags)));
  if (Object.keys(CAMPAIGN_FLAGS).every((name) => flags.has(name))) return "[below](#campaign-flags)";
  return [...flags].map(([name, flag]) => spelling(name, flag)).join(" ");
}

function campaignFlags(): string {
  const row = (name: string): Row => {
    const { alias, describe = "" } = CAMPAIGN_FLAGS[name]!.options;
    const short = alias === undefined ? "" : `, ${code(`-${alias}`)}`;
    return [code(`--${name}`) + short, describe.replaceAll("<", "\\<")];
  };
  const groups = Object.entries(HELP["campaign"]!.groups!);
  const ungrouped = Object.keys(CAMPAIGN_FLAGS).filter(
    (name) => !groups.some(([, all]) => all.split(" ").includes(name)),
  );
  if (ungrouped.length > 0) throw new Error(`help.ts has no heading for --${ungrouped[0]} of campaign`);
  return table(
    ["flag", "meaning"],
    groups.flatMap(([, names]) => names.split(" ").map(row)),
  );
}

/** A flag that is on by default is only useful in its negative form. */
function spelling(name: string, { options }: Flag<unknown>): string {
  return code(options.default === true ? `--no-${name}` : `--${name}`);
}

function faultKinds(): string {
  const rows = PLAN_KINDS.map((kind): Row => {
    const fields = ownFieldsOf(kind).filter((field) => !COMMON_FIELDS.includes(field));
    return [code(kind), fields.map(code).join(" "), KINDS[kind].does, KINDS[kind].effective];
  });
  return table(["kind", "fields", "effect", "has an effect if"], rows);
}

function table(head: Row, rows: readonly Row[]): string {
  const line = (row: Row): string => `| ${row.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`;
  return [line(head), `${"|---".repeat(head.length)}|`, ...rows.map(line)].join("\n");
}

function code(text: string): string {
  return `\`${text}\``;
}
