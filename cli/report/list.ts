/** Formats the output of `seedbed list`: the built-in scenarios, fault kinds, checkers and history formats. */
import type { ChalkInstance } from "chalk";
import type { ListParts } from "./list-parts.ts";
import { table } from "./style.ts";

export type ListDocument = ListParts & {
  readonly scenarios: readonly { readonly name: string; readonly title: string; readonly default: boolean }[];
};

export function listLines({ scenarios, faults, checkers, formats }: ListDocument, { bold }: ChalkInstance): string[] {
  const section = (title: string, rows: readonly (readonly [string, string])[]): string[] => {
    const width = Math.max(...rows.map(([name]) => name.length));
    return [bold(title), ...rows.map(([name, text]) => `  ${name.padEnd(width)}  ${text}`)];
  };
  const titles = (isDefault: boolean): (readonly [string, string])[] =>
    scenarios.filter((scenario) => scenario.default === isDefault).map(({ name, title }) => [name, title]);
  return [
    ...section("Scenarios that run by default", titles(true)),
    ...section("Scenarios that run only when named", titles(false)),
    bold("Faults (kind, family, damage)"),
    ...table(faults.map(({ kind, family, harm }) => [kind, family, harm])).map((line) => `  ${line}`),
    ...section(
      "Checkers (check --model)",
      checkers.map(({ name, summary }) => [name, summary]),
    ),
    bold("History formats (check --format)"),
    `  ${formats.join(", ")}`,
  ];
}
