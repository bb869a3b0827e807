/**
 * The audit: every global of a guest and every export of every module of the running Node has a class, and so has
 * every member of the objects below them. What a new Node adds
 * fails here until somebody has looked at it. surface.txt has the classes where a guest differs from a plain host
 * or runtime/guards/surface.ts says nothing.
 */
import { randomBytes } from "node:crypto";
import { expect, test } from "vitest";
import { GuestError } from "../../servers/index.ts";
import type { Internal } from "../../runtime/guests/internals.ts";
import { runAs } from "../../runtime/guards/kit.ts";
import { CLASSES, findMembers, type Member } from "./surface.fixture.ts";

const ALIASES = ["prng", "pseudoRandomBytes", "rng"];
const realRandomBytes = randomBytes;

test("every member has a class, and a new one is noticed", async () => {
  expect(
    await findMembers(
      ({ kind }) => kind === undefined,
      (globals) => (globals["clock"] = {}),
    ),
  ).toEqual(["globalThis clock"]);
});

test("what is refused is absent, or throws an error that says what to do instead", async () => {
  const works = ({ owner, name }: Member): boolean => {
    try {
      if (owner[name] === undefined) return false;
      owner[name]("/app", () => {});
      return true;
    } catch (error) {
      // A guest has no `Host`.
      return !(error instanceof GuestError) || /\bhost\.[a-z]/.test(error.message);
    }
  };
  expect(await findMembers((member) => member.kind === "refused" && works(member))).toEqual([]);
});

test("a function that is listed as virtual or fixed is not the one of the process", async () => {
  const isReal = ({ place, name, owner, real }: Member): boolean =>
    /virtual|fixed/.test(CLASSES.get(`${place} ${name}`) ?? "") &&
    typeof owner[name] === "function" &&
    // The aliases have the guards of every host.
    owner[name] === (ALIASES.includes(name) ? realRandomBytes : runAs(null, () => real?.[name]));
  expect(await findMembers(isReal)).toEqual([]);
});

/** Follows the prototypes, as an assignment does. */
function descriptorOf(object: unknown, name: string): PropertyDescriptor | undefined {
  if (Object(object) !== object) return undefined;
  return Object.getOwnPropertyDescriptor(object, name) ?? descriptorOf(Object.getPrototypeOf(object), name);
}

/** What a package may do with a member. */
function abilitiesOf(owner: unknown, name: string): string[] {
  const { writable, set, configurable, enumerable } = descriptorOf(owner, name) ?? {};
  const all = { assign: writable || set, define: configurable, list: enumerable };
  return Object.entries(all).flatMap(([ability, has]) => (has ? ability : []));
}

test("a member can be assigned, redefined and listed wherever it can in Node, and a fixed one is noticed", async () => {
  const members: (Member & { readonly abilities: string[] })[] = [];
  const note = (member: Member): boolean => {
    const { owner, name } = member;
    if (descriptorOf(owner, name) !== undefined) members.push({ ...member, abilities: abilitiesOf(owner, name) });
    return false;
  };
  await findMembers(note, (globals) => Object.defineProperty(globals["process"], "cwd", { writable: false }));
  // The run is over, so the real objects have no guards.
  const lacking = members.flatMap(({ place, name, real, abilities }) =>
    abilitiesOf(real, name).flatMap((each) => (abilities.includes(each) ? [] : `${each} ${place} ${name}`)),
  );
  expect(lacking).toEqual(["assign process cwd"]);
});

test("every member of a nested object has a class too, and a new one is noticed", async () => {
  const plant = (globals: Internal) => (globals["process"].release.clock = { now: () => 0 });
  expect(await findMembers(({ kind }) => kind === undefined, plant)).toEqual([
    "process.release clock",
    "process.release.clock now",
  ]);
});
