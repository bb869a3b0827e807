/** Labels a Redis Lua script in a trace by what it does, since its source and its hash are too long for one line. */
import { createHash } from "node:crypto";
import { oneLine, type Scripts } from "../kit/reader.ts";

const COMMANDS_MAX = 5;
const COMMENT_WORDS_MAX = 8;
const KEYS_PLAIN_MAX = 3;
const KEYS_MAX = 6;
const CODE_MAX = 360;

/**
 * Returns the words `shown` of a command with its script replaced by a label, and a long list of keys abbreviated.
 * `whole` has the same words untruncated.
 */
export function withScript(shown: readonly string[], whole: readonly string[], scripts: Scripts): readonly string[] {
  const [name = "", script = "", count, ...rest] = shown;
  const isLoad = /^script load$/i.test(`${name} ${script}`);
  if (!isLoad && !/^eval/i.test(name)) return shown;
  const source = /^evalsha/i.test(name) ? undefined : whole[isLoad ? 2 : 1];
  const hash = source === undefined ? script.toLowerCase() : createHash("sha1").update(source).digest("hex");
  if (source !== undefined && !scripts.has(hash)) {
    const code = oneLine(source.replace(/--\[\[.*?\]\]|--[^\n]*/gs, ""));
    // Number the labels of different scripts that would otherwise get the same label.
    const twins = [...scripts.values()].filter(({ label }) => label.replace(/ #\d+>$/, ">") === labelOf(source)).length;
    const label = twins === 0 ? labelOf(source) : labelOf(source).replace(/>$/, ` #${twins + 1}>`);
    scripts.set(hash, { label, code: code.length <= CODE_MAX ? code : null });
  }
  const label = scripts.get(hash)?.label ?? "<script>";
  const keys = rest.slice(0, Number(count));
  return isLoad ? [name, script, label] : [name, label, ...abbreviated(keys), ...rest.slice(keys.length)];
}

/** Returns a script's label: the commands that it calls, or its leading comment if it calls many. */
function labelOf(source: string): string {
  const calls = [...source.matchAll(/call\(\s*["'](\w+)/g)].map(([, command]) => command!.toUpperCase());
  const commands = [...new Set(calls)];
  const comment = /^\s*--(?:\[\[)?\s*([A-Za-z][^\n.,<>]*)/.exec(source)?.[1]?.trim().split(/\s+/);
  if (commands.length > COMMANDS_MAX && comment !== undefined)
    return `<script: ${comment.slice(0, COMMENT_WORDS_MAX).join(" ")}>`;
  const more = commands.length > COMMANDS_MAX ? " …" : "";
  return commands.length === 0 ? "<script>" : `<script: ${commands.slice(0, COMMANDS_MAX).join(" ")}${more}>`;
}

/** Abbreviates many keys with a common prefix, as in "bull:q:{wait,active,…}". */
function abbreviated(keys: readonly string[]): readonly string[] {
  let prefix = keys.length > KEYS_PLAIN_MAX ? keys[0]!.replace(/[^:]*$/, "") : "";
  while (!keys.every((key) => key.startsWith(prefix) || key === '""')) prefix = prefix.replace(/[^:]*:$/, "");
  const ends = keys.slice(0, KEYS_MAX).map((key) => key.replace(prefix, ""));
  return prefix === "" ? keys : [`${prefix}{${ends.join()}${keys.length > KEYS_MAX ? ",…" : ""}}`];
}
