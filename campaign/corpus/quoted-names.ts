/**
 * Finds the names of messages and marks that appear as string literals in the user's sources. If a name appeared when a
 * corpus entry failed, and no longer does, the message or mark was removed. This cannot be decided for a name that is
 * computed, or comes from a package.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { importsOf } from "../../runtime/user-code/imports.ts";

/** Matches the relative path of a program in quotes, as a scenario gives it to `guest`. */
const PROGRAM = /(?<=["'`])\.\.?\/[^"'`\n]+\.[cm]?[jt]sx?(?=["'`])/g;

/** Returns the text of a scenario's file, of the programs that it names, and of the files that these import. */
export function userCodeOf(file: string | null): string {
  return file === null ? "" : userFilesOf(file).map(textOf).join("\n");
}

export function userFilesOf(file: string): string[] {
  const programs = (textOf(file).match(PROGRAM) ?? []).map((name) => path.resolve(file, "..", name));
  return [...new Set([file, ...programs].flatMap((each) => importsOf(each).files))];
}

function textOf(file: string): string {
  return fs.statSync(file, { throwIfNoEntry: false })?.isFile() ? fs.readFileSync(file, "utf8") : "";
}

/** Returns the messages and marks among `reached` whose name is a string literal in `code`. */
export function quotedIn(code: string, reached: readonly string[]): string[] {
  return reached.filter((each) => {
    const name = /^(?:message|mark) (.*)/.exec(each)?.[1];
    return name !== undefined && ['"', "'", "`"].some((quote) => code.includes(quote + name + quote));
  });
}

/** Returns the message and mark names in `quoted` that are no longer string literals in the scenario's sources. */
export function removedOf(quoted: readonly string[], file: string | null): string[] {
  const left = quoted.length === 0 ? [] : quotedIn(userCodeOf(file), quoted);
  return quoted.filter((name) => !left.includes(name));
}
