/** Which functions of a package are public: those that its exports lead to, and those that it documents. */
import * as fs from "node:fs";
import * as path from "node:path";
import { isProxy } from "node:util/types";
import type { ImportedPackage } from "../../runtime/guest-scripts.ts";

export type Counted = { readonly name: string; readonly file: string; isCalled: boolean };

/** The getter of a compiled export. Any other could run a guest's code outside its run. */
const PLAIN_GETTER = /^[\w\s]*\(\)\s*(?:=>|\{\s*return)[\w\s$.[\]"';}]+$/;
const HIDDEN = /^(?:_|(?:constructor|prototype|toString|toJSON|on|once|off|emit|eventNames)$|.*[lL]istener)/;

/** Whether each was called. `counted` has the functions that V8 has reported, by their source text. */
export function publicFunctions(
  { file: entry, exports }: ImportedPackage,
  counted: ReadonlyMap<string, Counted>,
): Map<string, boolean> {
  const found = new Map<string, boolean>();
  const reached = new Set<string>();
  let folder = path.dirname(entry);
  while (!textOf(path.join(folder, "package.json")).includes('"name"') && folder !== path.dirname(folder))
    folder = path.dirname(folder);
  const manifest = /"(?:types|typings)":\s*"(.*?)"/.exec(textOf(path.join(folder, "package.json")));
  const types = textOf(path.join(folder, manifest?.[1] ?? "index.d.ts"));
  const typesOf = (file: string): string => textOf(file.replace(/\.[cm]?js$/, ".d.ts")) || types;
  const countOf = (value: unknown): Counted | undefined =>
    typeof value === "function" ? counted.get(Function.prototype.toString.call(value)) : undefined;
  const add = (owner: string, [name, value]: [string, unknown], isPublic: boolean): void => {
    const it = countOf(value);
    if (it === undefined || !/^\w+$/.test(name)) return;
    reached.add(name).add(it.name);
    const isPrivate = new RegExp(`(?:private|protected) (?:\\w+ )?${name}\\b`).test(typesOf(it.file));
    if (isPublic && !isPrivate && name !== "default") found.set(owner + name, it.isCalled);
  };
  const names = new Map([[exports, "default"]]);
  for (const [key, value] of membersOf(exports))
    if ((names.get(value) ?? "default") === "default") names.set(value, key);
  const readme = ["README.md", "readme.md", "Readme.md"].map((name) => textOf(path.join(folder, name))).join("\n");
  // Packages also export their internals. A README that names any export is taken to name the public ones.
  const hasNames = [...names.values()].some((key) => key !== "default" && readme.includes(key));
  for (const [value, key] of names) {
    const { name = "", prototype = null } = typeof value === "function" ? value : {};
    const owner = key !== "default" ? `${key}.` : name.length > 2 ? `${name}.` : "";
    const isPublic = !hasNames || key === "default" || readme.includes(key);
    // The calls of inherited methods would make an unused class look used.
    const own = membersOf(prototype).filter(([each, it]) => Object.hasOwn(prototype, each) && countOf(it));
    const isUnused = own.length > 0 && !own.some(([, it]) => countOf(it)!.isCalled);
    const members = [...(value === exports ? [] : membersOf(value)), ...(isUnused ? own : membersOf(prototype))];
    for (const member of members) add(owner, member, isPublic);
    add("", [key, value], isPublic && !/Error$/.test(key));
  }
  // No export leads to the methods of what a factory returns.
  for (const { name, file, isCalled } of counted.values()) {
    if (!file.startsWith(folder + path.sep) || !/^[a-z]\w+$/.test(name) || reached.has(name) || HIDDEN.test(name))
      continue;
    const isDeclared = new RegExp(`interface .*\\{\\r?\\n(?:(?:[ \\t].*)?\\r?\\n)*?[ \\t]+${name}(?:: )?[(<]`).test(
      typesOf(file),
    );
    if (isDeclared || new RegExp(`(?:[.#\`]|# )${name}\\(`).test(readme))
      found.set(name, isCalled || found.get(name) === true);
  }
  return found;
}

/** With the inherited ones. */
function membersOf(value: unknown): [string, unknown][] {
  if (Object(value) !== value || isProxy(value) || ArrayBuffer.isView(value)) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(value)).map(([name, it]): [string, unknown] => {
    const isPlain = it.enumerable && PLAIN_GETTER.test(`${it.get}`) && !`${it.get}`.includes("this");
    return [name, isPlain ? attempt(() => it.get!()) : it.value];
  });
  return [...membersOf(Object.getPrototypeOf(value)), ...own].filter(([name]) => !HIDDEN.test(name));
}

const texts = new Map<string, string>();

/** Empty for a missing file. */
function textOf(file: string): string {
  return texts.get(file) ?? texts.set(file, attempt(() => fs.readFileSync(file, "utf8")) ?? "").get(file)!;
}

function attempt<T>(task: () => T): T | undefined {
  try {
    return task();
  } catch {
    return undefined;
  }
}
