/**
 * Separates Seedbed's own colours from escape sequences in the text that it prints. A marked style writes a random token
 * for the escape character; the terminal escapes every real one, then restores the tokens.
 */
import { randomBytes } from "node:crypto";
import type { ChalkInstance } from "chalk";
import { escapeControls } from "../runtime/text/printable.ts";

const ESCAPE = "\u001b";
/** The quotation mark ends a URL or a password for `maskPasswords`, which therefore never swallows a token. */
const TOKEN = `"\uE000${randomBytes(8).toString("hex")}`;

export function markedStyle(style: ChalkInstance): ChalkInstance {
  if (style.level === 0) return style;
  const paint = (...texts: unknown[]): string =>
    style(restoreMarked(escapeControls(texts.join(" ")))).replaceAll(ESCAPE, TOKEN);
  return new Proxy(paint, {
    get: (_, name) => {
      const member: unknown = Reflect.get(style, name);
      return typeof member === "function" && "level" in member ? markedStyle(member as ChalkInstance) : member;
    },
  }) as ChalkInstance;
}

export function restoreMarked(text: string): string {
  return text.replaceAll(TOKEN, ESCAPE);
}
