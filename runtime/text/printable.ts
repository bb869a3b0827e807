/**
 * Makes text from a program under test, a seed or a file name safe to print. Every escape has the form \uXXXX, so a
 * JSON document stays valid and keeps its value.
 */
import { secretMask } from "./secrets.ts";

/**
 * Matches control characters other than tab and line feed, Unicode line separators, and bidirectional formatting
 * characters.
 */
const CONTROL = /[^\P{Cc}\t\n]|[\u2028\u2029\u202A-\u202E\u2066-\u2069]/gu;
/** Matches the start of a GitHub Actions workflow command, "::". The runner ignores whitespace before it. */
const WORKFLOW_COMMAND = /^([^\S\n]*):(?=:)/gm;
/**
 * Matches CI commands that take effect anywhere in a line: GitHub's older `##[error]`, Azure's `##vso[` and TeamCity's
 * `##teamcity[`.
 */
const SERVICE_MESSAGE = /(##\w{0,16})\[/g;
/**
 * Matches the password in a URL. It extends to the last "@" of the authority, as in URL parsers, or to the ellipsis of
 * a truncated line.
 */
const URL_PASSWORD =
  /(:\/\/[^\s"\\/:[]{0,256}:)(?:[^\s"\\/]{1,1024}(?=@)|(?!\d+(?:…|\.\.\.))[^\s"\\/]{1,1024}?(?=…|\.\.\.))/g;
/**
 * Matches a URL's password that contains an unencoded "/", as base64 may. If only digits precede the "/", they are a
 * port instead.
 */
const SLASHED_PASSWORD = /(:\/\/[^\s"\\/:[@]{0,256}:)(?!\d*\/)[^\s"\\@]{1,1024}(?=@)/g;
const QUERY_PASSWORD = /([?&](?:\w{0,16}password|passwd|pwd)=)[^\s"'\\&#]+/gi;

/**
 * Makes text safe for a terminal or a CI log: escapes control characters and CI commands, and masks declared secrets
 * and passwords in URLs.
 */
export function printable(text: string): string {
  return escapeCommands(maskPasswords(text));
}

/**
 * Escapes control characters and CI commands. Unlike `printable`, it masks no passwords, so JSON data keeps its value.
 */
export function escapeCommands(text: string): string {
  return escapeControls(text)
    .replace(WORKFLOW_COMMAND, (_, indent: string) => indent + escapeCharacter(":"))
    .replace(SERVICE_MESSAGE, (_, prefix: string) => prefix + escapeCharacter("["));
}

export function escapeControls(text: string): string {
  return text.replace(CONTROL, escapeCharacter);
}

export function maskPasswords(text: string): string {
  return secretMask("distinct")(text)
    .replace(SLASHED_PASSWORD, "$1***")
    .replace(URL_PASSWORD, "$1***")
    .replace(QUERY_PASSWORD, "$1***");
}

/**
 * Finds passwords in the addresses among the command-line arguments `words`, and masks them in `text`. This also
 * catches an address without a scheme, or with a password that is not percent-encoded, as when it was typed in the
 * wrong place.
 */
export function maskArguments(text: string, words: readonly string[]): string {
  const passwords = words.flatMap((word) => /^(?:--[\w-]+=)?(?:\w+:\/\/)?[\w.-]*:(?!\/\/)(.+)@/.exec(word)?.[1] ?? []);
  return passwords.reduce((masked, password) => masked.replaceAll(`:${password}@`, ":***@"), text);
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
