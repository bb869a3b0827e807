/**
 * Distinguishes Seedbed's own colour codes from escape sequences in the text that it prints. A marked style emits a
 * random token instead of the escape character. `Terminal` neutralizes all real escape characters, and then turns the
 * tokens into escape characters.
 */
import { randomBytes } from "node:crypto";
import type { ChalkInstance } from "chalk";
import { escapeControls } from "../runtime/text/printable.ts";

const ESCAPE = "\u001b";
/**
 * The placeholder for the escape character. It starts with a quotation mark, at which `maskPasswords` ends a URL or a
 * password, so masking never removes the placeholder.
 */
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
