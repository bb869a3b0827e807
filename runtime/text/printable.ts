/**
 * Makes text from a program under test, a seed or a file name safe to print. Every escape has the form \uXXXX, so a
 * JSON document stays valid and keeps its value.
 */

/** Control characters other than tab and line feed, line separators, and the marks that reorder text. */
const CONTROL = /[^\P{Cc}\t\n]|[\u2028\u2029\u202A-\u202E\u2066-\u2069]/gu;
/** GitHub's runner trims a line before it looks for "::". */
const WORKFLOW_COMMAND = /^([^\S\n]*):(?=:)/gm;
/** GitHub's older `##[error]`, Azure's `##vso[` and TeamCity's `##teamcity[` act anywhere in a line. */
const SERVICE_MESSAGE = /(##\w{0,16})\[/g;
/** Up to the last "@" of the authority, as URL parsers read it, or up to the ellipsis of a line that was cut. */
const URL_PASSWORD =
  /(:\/\/[^\s"\\/:[]{0,256}:)(?:[^\s"\\/]{1,1024}(?=@)|(?!\d+(?:…|\.\.\.))[^\s"\\/]{1,1024}?(?=…|\.\.\.))/g;
/** A password with an unencoded "/", as base64 makes them. Digits before the "/" are a port. */
const SLASHED_PASSWORD = /(:\/\/[^\s"\\/:[@]{0,256}:)(?!\d*\/)[^\s"\\@]{1,1024}(?=@)/g;
const QUERY_PASSWORD = /([?&](?:\w{0,16}password|passwd|pwd)=)[^\s"'\\&#]+/gi;

/** For a terminal or a CI log: no control characters, no workflow commands, no passwords of URLs. */
export function printable(text: string): string {
  return escapeCommands(maskPasswords(text));
}

/** As `printable`, for data that must keep its value. */
export function escapeCommands(text: string): string {
  return escapeControls(text)
    .replace(WORKFLOW_COMMAND, (_, indent: string) => indent + escapeCharacter(":"))
    .replace(SERVICE_MESSAGE, (_, prefix: string) => prefix + escapeCharacter("["));
}

export function escapeControls(text: string): string {
  return text.replace(CONTROL, escapeCharacter);
}

export function maskPasswords(text: string): string {
  return text.replace(SLASHED_PASSWORD, "$1***").replace(URL_PASSWORD, "$1***").replace(QUERY_PASSWORD, "$1***");
}

/**
 * Masks the passwords of addresses among `words` wherever the text repeats them. An address that was typed in the wrong
 * place may have no scheme, or a password that is not percent-encoded.
 */
export function maskArguments(text: string, words: readonly string[]): string {
  const passwords = words.flatMap((word) => /^(?:--[\w-]+=)?(?:\w+:\/\/)?[\w.-]*:(?!\/\/)(.+)@/.exec(word)?.[1] ?? []);
  return passwords.reduce((masked, password) => masked.replaceAll(`:${password}@`, ":***@"), text);
}

function escapeCharacter(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
