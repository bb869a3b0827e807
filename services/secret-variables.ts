/**
 * Resolves the placeholders `{{SEEDBED_SECRET_NAME}}`, which scenarios and flows contain instead of secrets
 * (docs/services/services.md).
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../runtime/command/errors.ts";
import { ancestorsOf } from "../runtime/files/paths.ts";
import { loadedSecrets, revealed, SECRET } from "../runtime/text/secrets.ts";

/** The folder that stores the values of secrets, with one file for each variable. */
export const SECRETS_FOLDER: string = path.join(".seedbed", "secrets");

/**
 * Returns a secret from the environment, or else from the nearest secrets folder. An empty value counts as missing,
 * since CI sets a missing secret to the empty string.
 */
export function lookUpSecret(name: string, folder: string = "."): string | undefined {
  const folders = [folder, "."].flatMap((each) => ancestorsOf(path.resolve(each)));
  const file = folders.map((each) => path.join(each, SECRETS_FOLDER, name)).find((each) => fs.existsSync(each));
  try {
    return process.env[name] || (file && fs.readFileSync(file, "utf8").replace(/\r?\n$/, "")) || undefined;
  } catch (error) {
    throw new UsageError(`${file} cannot be read (${(error as NodeJS.ErrnoException).code}). Set ${name} instead.`);
  }
}

export function secretNamesIn(value: unknown): string[] {
  const names = new Set<string>();
  mapTexts(value, (text) => {
    for (const [, name] of text.matchAll(SECRET)) names.add(name!);
    return text;
  });
  return [...names];
}

/**
 * Loads the secrets that `value` refers to, searching for their files from `folder` upwards. Throws a UsageError that
 * begins with `user` and names every missing variable.
 */
export function loadSecrets(value: unknown, user: string, folder?: string): void {
  const found = secretNamesIn(value).map(
    (name) => [name, lookUpSecret(name, folder) ?? loadedSecrets.get(name)] as const,
  );
  const missing = found.flatMap(([name, secret]) => (secret === undefined ? name : []));
  if (missing.length > 0)
    throw new UsageError(
      `${user} needs ${missing.join(", ")} in the environment. Where the file was written, ${SECRETS_FOLDER} has each value.`,
    );
  for (const [name, secret] of found) loadedSecrets.set(name, secret!);
}

/**
 * Returns a copy of a definition in which the secrets in `fields` are replaced by their values. Throws as `loadSecrets`
 * does.
 */
export function withSecrets<T extends { readonly name: string }>(given: T, fields: (keyof T)[], folder: string): T {
  const parts = Object.fromEntries(fields.filter((field) => field in given).map((field) => [field, given[field]]));
  loadSecrets(parts, `The scenario ${given.name}`, folder);
  return { ...given, ...mapTexts(parts, (text) => revealed(text)) };
}

/**
 * Returns a copy of `value` with `change` applied to each string in its arrays and plain objects. `keys` is the path of
 * object keys to that string.
 */
export function mapTexts<T>(
  value: T,
  change: (text: string, keys: readonly string[]) => string,
  keys: string[] = [],
): T {
  if (typeof value === "string") return change(value, keys) as T;
  if (Array.isArray(value)) return value.map((each) => mapTexts(each, change, keys)) as T;
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, mapTexts(each, change, [...keys, key])]),
  ) as T;
}
