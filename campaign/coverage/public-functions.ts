/** Which functions of a package are public: those that its exports lead to, and those that it documents. */
import * as fs from "node:fs";
import * as path from "node:path";
import { isProxy } from "node:util/types";
import type { ImportedPackage } from "../../runtime/guest-bridge/guest-scripts.ts";

export type Counted = { readonly name: string; readonly file: string; isCalled: boolean };

/** The getter of a compiled export. Any other could run a guest's code outside its run. */
const PLAIN_GETTER = /^[\w\s]*\(\)\s*(?:=>|\{\s*return)[\w\s$.[\]"';}]+$/;
const HIDDEN = /^(?:_|(?:constructor|prototype|toString|toJSON|on|once|off|emit|eventNames)$|.*[lL]istener)/;

/** A package with more functions in one place is a collection of builders or commands, which are no actions. */
const LOOSE_FUNCTIONS_MAX = 40;

/** `counted` has the functions that V8 has reported, by their source text. `words` are those of the test's own files. */
export type Usage = { readonly counted: ReadonlyMap<string, Counted>; readonly words: ReadonlySet<string> };

type Member = { readonly name: string; readonly isCalled: boolean };

/** Whether each was called, for the objects of a package that the test's own files use. */
export function publicFunctions({ file: entry, exports }: ImportedPackage, usage: Usage): Map<string, boolean> {
  const { counted, words } = usage;
  const found = new Map<string, boolean>();
  const { folder, readme, typesOf } = documentsOf(entry);
  const addIfUsed = (owner: string, members: readonly Member[], isUsed = false): void => {
    if (!isUsed && !members.some(({ name, isCalled }) => isCalled && words.has(name))) return;
    for (const { name, isCalled } of members)
      if (/^[a-z]\w*$/.test(name) && name !== "default")
        found.set(owner + name, isCalled || found.get(owner + name) === true);
  };
  const addLoose = (owner: string, members: readonly Member[]): void =>
    addIfUsed(owner, members.length > LOOSE_FUNCTIONS_MAX ? [] : members);
  const reached = new Set<string>();
  const publicOf = (value: unknown): Member[] => {
    const members = countedMembers(value, usage);
    for (const { name, ownName } of members) reached.add(name).add(ownName);
    const isPrivate = (name: string, file: string): boolean =>
      new RegExp(`(?:private|protected) (?:\\w+ )?${name}\\b`).test(typesOf(file));
    return members.filter(({ name, file, isKnown }) => isKnown && !isPrivate(name, file));
  };
  const names = new Map([[exports, "default"]]);
  for (const [key, value] of membersOf(exports))
    if ((names.get(value) ?? "default") === "default") names.set(value, key);
  // Packages also export their internals. A README that names any export is taken to name the public ones.
  const hasNames = [...names.values()].some((key) => key !== "default" && readme.includes(key));
  const isPublic = (key: string): boolean => !hasNames || key === "default" || readme.includes(key);
  for (const [value, key] of names) {
    const { name = "", prototype = null } = typeof value === "function" ? value : {};
    const owner = key !== "default" ? `${key}.` : name.length > 2 ? `${name}.` : "";
    const members = publicOf(value);
    const methods = publicOf(prototype);
    if (!isPublic(key)) continue;
    if (value === exports)
      addLoose("", members.length > LOOSE_FUNCTIONS_MAX ? [] : members.filter((each) => isPublic(each.name)));
    else addLoose(owner, members);
    const isBuilt = countOf(value, counted)?.isCalled === true;
    // The calls of inherited methods would make an unused class look used.
    if (isBuilt || methods.some((each) => each.isCalled && Object.hasOwn(prototype, each.name)))
      addIfUsed(owner, methods, isBuilt && (key === "default" || words.has(key)));
  }
  // No export leads to the methods of what a factory returns. Those of one file are taken for one object.
  const files = new Map<string, Member[]>();
  for (const { name, file, isCalled } of counted.values()) {
    if (!file.startsWith(folder + path.sep) || !/^[a-z]\w+$/.test(name) || reached.has(name) || HIDDEN.test(name))
      continue;
    // Several functions may have this name, and the test has then called another.
    if (!isCalled && words.has(name)) continue;
    const declaration = new RegExp(`interface .*\\{\\r?\\n(?:(?:[ \\t].*)?\\r?\\n)*?[ \\t]+${name}(?:: )?[(<]`);
    if (declaration.test(typesOf(file)) || new RegExp(`(?:[.#\`]|# )${name}\\(`).test(readme))
      files.set(file, [...(files.get(file) ?? []), { name, isCalled }]);
  }
  for (const members of files.values()) addLoose("", members);
  return found;
}

function documentsOf(entry: string): { folder: string; readme: string; typesOf: (file: string) => string } {
  let folder = path.dirname(entry);
  while (!textOf(path.join(folder, "package.json")).includes('"name"') && folder !== path.dirname(folder))
    folder = path.dirname(folder);
  const manifest = /"(?:types|typings)":\s*"(.*?)"/.exec(textOf(path.join(folder, "package.json")));
  const types = textOf(path.join(folder, manifest?.[1] ?? "index.d.ts"));
  const readme = ["README.md", "readme.md", "Readme.md"].map((name) => textOf(path.join(folder, name))).join("\n");
  return { folder, readme, typesOf: (file) => textOf(file.replace(/\.[cm]?js$/, ".d.ts")) || types };
}

function countOf(value: unknown, counted: Usage["counted"]): Counted | undefined {
  return typeof value === "function" ? counted.get(Function.prototype.toString.call(value)) : undefined;
}

/**
 * Functions that a loop has made share their source text, and so their count. If one was called, then the test has
 * called those that its files name. Nothing is known if they name none, or if there are very many.
 */
function countedMembers(
  owner: unknown,
  { counted, words }: Usage,
): (Member & { readonly ownName: string; readonly file: string; readonly isKnown: boolean })[] {
  const members = membersOf(owner).flatMap(([name, value]) => {
    const count = countOf(value, counted);
    return count === undefined || !/^\w+$/.test(name) ? [] : { name, value, count };
  });
  return members.map(({ name, value, count }) => {
    const alike = members.filter((other) => other.count === count);
    const member = { name, ownName: count.name, file: count.file, isCalled: count.isCalled, isKnown: true };
    if (alike.every((other) => other.value === value)) return member;
    const named = alike.filter((other) => words.has(other.name));
    const isKnown = alike.length <= LOOSE_FUNCTIONS_MAX && (!count.isCalled || named.length > 0);
    return { ...member, isKnown, isCalled: count.isCalled && named.some((other) => other.value === value) };
  });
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
