/** Determines the public functions of a package: those reachable from its exports, and those that it documents. */
import * as fs from "node:fs";
import * as path from "node:path";
import { isProxy } from "node:util/types";
import type { ImportedPackage } from "../../runtime/guest-bridge/guest-scripts.ts";

export type Counted = { readonly name: string; readonly file: string; isCalled: boolean };

/**
 * Matches the trivial getter that a compiler generates for an export. Calling any other getter could execute a guest's
 * code outside its run.
 */
const PLAIN_GETTER = /^[\w\s]*\(\)\s*(?:=>|\{\s*return)[\w\s$.[\]"';}]+$/;
const HIDDEN = /^(?:_|(?:constructor|prototype|toString|toJSON|on|once|off|emit|eventNames)$|.*[lL]istener)/;

/**
 * Maximum number of standalone functions reported for one object or file. A larger group is assumed to be a collection
 * of builders or commands, and is left out.
 */
const LOOSE_FUNCTIONS_MAX = 40;

/**
 * Evidence of which functions a test uses. `counted` has the functions that V8 has reported, keyed by source text.
 * `words` has every word in the test's own files.
 */
export type Usage = { readonly counted: ReadonlyMap<string, Counted>; readonly words: ReadonlySet<string> };

type Member = { readonly name: string; readonly isCalled: boolean };

/**
 * Maps each public function of a package to whether it was called. Includes only objects that the test's own files use.
 */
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
  // Packages also export internals. If the README mentions any export, treat only the mentioned exports as public.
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
    // Consider only the class's own methods. Calls of inherited methods would make an unused class look used.
    if (isBuilt || methods.some((each) => each.isCalled && Object.hasOwn(prototype, each.name)))
      addIfUsed(owner, methods, isBuilt && (key === "default" || words.has(key)));
  }
  // The methods of an object that a factory returns are not reachable from the exports. Find them among the documented
  // functions, and treat the functions of one file as one object.
  const files = new Map<string, Member[]>();
  for (const { name, file, isCalled } of counted.values()) {
    if (!file.startsWith(folder + path.sep) || !/^[a-z]\w+$/.test(name) || reached.has(name) || HIDDEN.test(name))
      continue;
    // If the test mentions the name of an uncalled function, it has probably called another function with the same
    // name.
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
 * Returns the methods of `owner`, each with whether it was called. Functions created in a loop share their source text,
 * and so their count. If that count is not zero, those that the test's files mention are assumed to be called.
 * `isKnown` is false if the files mention none of them, or if there are very many.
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

/** Returns the names and values of an object's members, including inherited members. */
function membersOf(value: unknown): [string, unknown][] {
  if (Object(value) !== value || isProxy(value) || ArrayBuffer.isView(value)) return [];
  const own = Object.entries(Object.getOwnPropertyDescriptors(value)).map(([name, it]): [string, unknown] => {
    const isPlain = it.enumerable && PLAIN_GETTER.test(`${it.get}`) && !`${it.get}`.includes("this");
    return [name, isPlain ? attempt(() => it.get!()) : it.value];
  });
  return [...membersOf(Object.getPrototypeOf(value)), ...own].filter(([name]) => !HIDDEN.test(name));
}

const texts = new Map<string, string>();

/** Returns the cached text of a file, or an empty string if it cannot be read. */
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
