/** The committed snapshot of the public API and the command line. */
import * as fs from "node:fs";
import { fileURLToPath } from "node:url";
import { stripVTControlCharacters } from "node:util";
import yargs from "yargs";
import { main } from "../../cli/program.ts";
import type { Api } from "./api-shape.ts";
import { breakingChanges } from "./compare-api.ts";
import { documentedNames } from "./documented-names.ts";
import { readApi } from "./read-api.ts";
import { breakingCliChanges, type Cli, readCli } from "./read-cli.ts";

export type Snapshot = Api & { readonly cli: Cli };

export const REPOSITORY: string = fileURLToPath(new URL("../..", import.meta.url));

const FILE = new URL("fixtures/api.json", import.meta.url);

export function committedSnapshot(): Snapshot {
  return JSON.parse(fs.readFileSync(FILE, "utf8")) as Snapshot;
}

/**
 * Describes the exported values, and the exported types that the manual names. Any other type is protected only as a
 * part of those.
 */
export async function currentSnapshot(): Promise<Snapshot> {
  const api = readApi(REPOSITORY);
  const documented = documentedNames();
  const types = Object.entries(api.exportedTypes).filter(([key]) => documented.has(key.split(" ")[1]!));
  return { ...api, exportedTypes: Object.fromEntries(types), cli: await readCli(helpOf) };
}

export function breakingSnapshotChanges(before: Snapshot, now: Snapshot): string[] {
  return [...breakingChanges(before, now), ...breakingCliChanges(before.cli, now.cli)];
}

/** Writes one line for each export, type and command, so that a diff shows what was added. */
export function writeSnapshot(snapshot: Snapshot): void {
  const sections = Object.entries(snapshot).map(([section, entries]) => {
    const lines = Object.entries(entries).map(([key, value]) => `${JSON.stringify(key)}:${JSON.stringify(value)}`);
    return `"${section}":{\n${lines.join(",\n")}\n}`;
  });
  fs.writeFileSync(FILE, `{\n${sections.join(",\n")}\n}\n`);
}

async function helpOf(words: readonly string[]): Promise<string> {
  const { log } = console;
  // The help hides the types and choices that the snapshot is made of.
  const parser = Object.getPrototypeOf(yargs()) as { usageConfiguration: unknown };
  const { usageConfiguration } = parser;
  parser.usageConfiguration = (): void => {};
  let help = "";
  console.log = (text: string): void => {
    help += `${text}\n`;
  };
  try {
    await main([...words, "--help"]);
  } finally {
    console.log = log;
    parser.usageConfiguration = usageConfiguration;
  }
  return stripVTControlCharacters(help);
}
