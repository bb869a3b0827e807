/** The server programs that the tests can start. tests/README.md describes the two variables. */
import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";

export type Flavour = {
  /** Such as "MySQL 8.4.2". */
  readonly name: string;
  readonly kind: "mariadb" | "mysql";
  readonly program: string;
};

function flavoursIn(folder: string): Flavour[] {
  const program = ["mariadbd", "mysqld"].map((name) => path.resolve(folder, name)).find((file) => fs.existsSync(file));
  if (program === undefined) return [];
  const text = execFileSync(program, ["--no-defaults", "--version"], { encoding: "utf8" });
  const [product, kind] = text.includes("MariaDB") ? (["MariaDB", "mariadb"] as const) : (["MySQL", "mysql"] as const);
  return [{ name: `${product} ${/Ver ([\d.]+)/.exec(text)![1]}`, kind, program }];
}

const foldersOf = (variable: string): string[] => (process.env[variable] ?? "").split(path.delimiter).filter(Boolean);

function named(folder: string): Flavour[] {
  const found = flavoursIn(folder);
  if (found.length === 0) throw new Error(`SEEDBED_TEST_MYSQL names ${folder}, which has no mariadbd or mysqld.`);
  return found;
}

/** Each version once. */
export const FLAVOURS: readonly Flavour[] = [
  ...[...foldersOf("PATH"), "/usr/sbin"].flatMap(flavoursIn),
  ...foldersOf("SEEDBED_TEST_MYSQL").flatMap(named),
].filter((flavour, index, all) => all.findIndex(({ name }) => name === flavour.name) === index);
