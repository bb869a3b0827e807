/** Walks everything that a guest can reach, and gives each member its class. */
import { EventEmitter } from "node:events";
import * as fs from "node:fs";
import { builtinModules, isBuiltin } from "node:module";
import { guestClient } from "../../servers/index.ts";
import type { Internal } from "../../runtime/guests/internals.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import { nodeRequire, runAs } from "../../runtime/guards/kit.ts";
import { SURFACES, words } from "../../runtime/guards/surface.ts";

export type Member = {
  readonly place: string;
  readonly name: string;
  readonly owner: Internal;
  /** What the process has in the place of the owner. */
  readonly real: Internal | undefined;
  readonly kind: string | undefined;
};

/** Older versions leave out the modules that exist only with the prefix. */
const MODULES = [
  ...new Set([...builtinModules.map((id) => id.replace("node:", "")), "test", "test/reporters", "sea", "sqlite"]),
].filter((id) => isBuiltin(`node:${id}`));

export const CLASSES = new Map<string, string>();
const table = fs.readFileSync(new URL("surface.txt", import.meta.url), "utf8");
for (const [, places, kind, names] of table.matchAll(/^(\w.*) (virtual|pure|fixed|refused):(.*(?:\n .*)*)/gm))
  for (const place of words(places!)) for (const name of words(names!)) CLASSES.set(`${place} ${name}`, kind!);

const realOf = (place: string): Internal =>
  runAs(null, () => (place === "globalThis" ? globalThis : nodeRequire(`node:${place}`)));

/** The classes that the guards give to the members of the real object. */
function classesOnHosts(real: object): Map<string, string> {
  const {
    simulated = "",
    forbidden = [],
    harmless = [],
  } = runAs(null, () => SURFACES.find(({ find }) => find() === real)) ?? {};
  const lists = { virtual: [[simulated]], refused: forbidden, pure: harmless };
  return new Map(
    Object.entries(lists).flatMap(([kind, rows]) =>
      rows.flatMap(([names]) => words(names!).map((name) => [name, kind])),
    ),
  );
}

function membersOf(place: string, owner: Internal): Member[] {
  if (CLASSES.get(`${place} *`) === "refused")
    return [{ place, owner, real: undefined, name: "anything", kind: "refused" }];
  const inherited = place === "globalThis" || place === "process" ? Object.getOwnPropertyNames(realOf(place)) : [];
  const onHosts = classesOnHosts(realOf(place));
  // The runner adds globals of its own. A constant such as O_RDWR needs no line.
  const isConstant = (name: string): boolean =>
    /^[A-Z][A-Z\d]*(?:_\w+)?$/.test(name) && /number|string/.test(typeof owner[name]);
  return [...new Set([...Object.getOwnPropertyNames(owner), ...inherited])]
    .filter(
      (name) => !/^(?:__vite|onmessage$|length$|name$|prototype$|arguments$|caller$)/i.test(name) && !isConstant(name),
    )
    .map((name) => ({
      place,
      name,
      owner,
      real: realOf(place),
      kind: CLASSES.get(`${place} ${name}`) ?? onHosts.get(name),
    }));
}

/** Numbers and strings, however deep, and nothing that could be called. */
function isData(value: unknown, depth = 0): boolean {
  if (Object(value) !== value) return true;
  if (depth > 5 || ![null, Object.prototype, Array.prototype].includes(Object.getPrototypeOf(value))) return false;
  return Object.values(Object.getOwnPropertyDescriptors(value)).every(
    (each) => "value" in each && isData(each.value, depth + 1),
  );
}

/** An object and its prototypes, up to those that have classes as exports or belong to the language. */
function chainOf(object: unknown): object[] {
  const ends: unknown[] = [Object, Function, Set, Map, RegExp, EventEmitter, EventTarget].map((type) => type.prototype);
  if (Object(object) !== object || ends.includes(object)) return [];
  return [object as object, ...(typeof object === "function" ? [] : chainOf(Object.getPrototypeOf(object)))];
}

/** The members of a member. A table of data has the class of its name, and so has what is listed with `*`. */
function membersBelow(parent: Member, seen: Set<unknown>): Member[] {
  const place = parent.place === "globalThis" ? parent.name : `${parent.place}.${parent.name}`;
  if (parent.kind === "refused") return [];
  const owner = parent.owner[parent.name];
  if (seen.has(owner) || isData(owner)) return [];
  seen.add(owner);
  if (CLASSES.has(`${place} *`)) return [];
  const real = runAs(null, () => parent.real?.[parent.name]);
  const onHosts = new Map(chainOf(real).flatMap((each) => [...classesOnHosts(each)]));
  const isValue = (name: string): boolean => {
    const found = Object.getOwnPropertyDescriptor(owner, name);
    return found !== undefined && "value" in found && isData(found.value);
  };
  return [...new Set(chainOf(owner).flatMap((each) => Object.getOwnPropertyNames(each)))]
    .filter((name) => !/^(?:constructor|prototype|super_|arguments|caller)$/.test(name) && !isValue(name))
    .map((name) => ({ place, name, owner, real, kind: CLASSES.get(`${place} ${name}`) ?? onHosts.get(name) }));
}

/** The members of which `isWrong` holds, asked inside an event of a guest. */
export async function findMembers(
  isWrong: (member: Member) => boolean,
  prepare = (_: Internal): unknown => null,
): Promise<string[]> {
  let found = ["the guest did not run"];
  const inspect = (globals: Internal, load: (id: string) => Internal): void => {
    prepare(globals);
    const members = [
      ...membersOf("globalThis", globals).sort((x, y) => (x.name < y.name ? -1 : 1)),
      ...MODULES.flatMap((id) => membersOf(id, load(`node:${id}`))),
    ];
    const seen = new Set<unknown>(members.map(({ owner }) => owner));
    // The list grows while it is walked.
    for (const member of members) for (const nested of membersBelow(member, seen)) members.push(nested);
    found = members.filter(isWrong).map(({ place, name }) => `${place} ${name}`);
  };
  const client = guestClient(new URL("programs/surface.cjs", import.meta.url));
  await simulate({ c1: (host) => client(host).invoke(inspect) }, (control) => control.run(1_000));
  return found;
}
