/**
 * Nothing is harmless by its name alone. A guest calls every pure function, all of node:crypto, and the methods and
 * getters of what they return, each also with a callback. Two runs of one seed must get equal results, and no call may
 * use a real asynchronous resource. uncalled.txt lists what no arguments of harmless.fixture.ts fit.
 */
import { AsyncResource, createHook } from "node:async_hooks";
import { pbkdf2 } from "node:crypto";
import * as fs from "node:fs";
import { Readable } from "node:stream";
import { inspect, promisify } from "node:util";
import { isPromise } from "node:util/types";
import { beforeAll, expect, test } from "vitest";
import { words } from "../../runtime/guards/surface.ts";
import { COMMON, NEVER, prepared, recipesFor } from "./harmless.fixture.ts";
import { findMembers, type Member } from "./surface.fixture.ts";

type Call = (args: unknown[]) => unknown;

const realHash = pbkdf2;
const realClock = process.hrtime.bigint;
/** Escapes of each kind, which the sweep must notice. */
const PLANTED = {
  clock: () =>
    new (class Clock {
      read() {
        return Object.create(null, { now: { value: realClock(), enumerable: true } });
      }
    })(),
  overload: (callback) => callback && realHash("a", "b", 1, 1, "sha1", callback),
  picky: () => JSON.parse("{"),
};
const UNCALLED = words(fs.readFileSync(new URL("uncalled.txt", import.meta.url), "utf8").replace(/^#.*/gm, ""));

/** The function that is being called. */
let calling: string | undefined;
const escaped = new Set<string>();
const creators = new Map<number, string>();
const running = new Set<number>();
/** Synchronous jobs and the readers of blobs are resources too, but the event loop never calls them back. */
const hook = createHook({
  init(id, type, _trigger, resource) {
    if (calling === undefined || /PROMISE|TickObject|Microtask/.test(type) || resource instanceof AsyncResource) return;
    if (/Timeout|Immediate/.test(type)) escaped.add(calling);
    creators.set(id, calling);
  },
  before(id) {
    if (running.size === 0 && creators.has(id)) escaped.add(creators.get(id));
    running.add(id);
  },
  after: (id) => void running.delete(id),
});

class Sweep {
  /** By the function's name: what it has returned, resolved with or passed to its callback. */
  readonly results = new Map<string, string[]>();
  readonly #seen = new Set<unknown>();

  visit({ place, name, owner, kind }: Member): void {
    if (kind !== "pure" && !(place === "crypto" && kind === "virtual")) return;
    const found = owner[name];
    if (typeof found !== "function" || this.#seen.has(found)) return;
    this.#seen.add(found);
    const isClass =
      /^[A-Z][a-zA-Z\d]/.test(name) &&
      found.prototype !== undefined &&
      !/^(?:Symbol|BigInt|ReadableStreamTee)$/.test(name);
    const label = place === "globalThis" ? name : `${place}.${name}`;
    this.#exercise(label, (args) => (isClass || name === "Proxy" ? new found(...args) : found.apply(owner, args)));
  }

  /** With all of its recipes, or else with the first common arguments that it accepts. */
  #exercise(label: string, call: Call): void {
    if (NEVER.test(label)) return;
    if (!this.results.has(label)) this.results.set(label, []);
    const recipes = recipesFor(label);
    for (const make of recipes ?? COMMON) {
      const plain = this.#attempt(label, () => call(make()));
      if (plain === null && recipes === undefined) continue;
      this.#attempt(label, () => call([...make(), (...given) => void this.#record(label, given)]));
      if (plain === null) continue;
      this.#exerciseMethods(plain.value, () => call(make()));
      // Only later does a promise show whether the arguments were right.
      if (recipes === undefined && !isPromise(plain.value)) return;
    }
  }

  #attempt(label: string, call: () => unknown): { value: unknown } | null {
    calling = label;
    try {
      const value = call();
      if (isPromise(value))
        value.then(
          (result) => this.#record(label, result),
          () => {},
        );
      else this.#record(label, quiet(value));
      return { value };
    } catch {
      return null;
    } finally {
      calling = undefined;
    }
  }

  #record(label: string, value: unknown): void {
    const shown = inspect(value, { depth: 1, breakLength: Infinity, maxArrayLength: 30 });
    // The test's own hook numbers the resources.
    this.results
      .get(label)
      .push(Buffer.isBuffer(value) ? value.toString("hex") : shown.replace(/async_id_symbol\)\]?: \d+/g, ""));
  }

  #exerciseMethods(sample: unknown, make: () => unknown): void {
    if (sample === undefined || sample === null) return;
    for (
      let type = Object.getPrototypeOf(sample);
      type !== null && !this.#seen.has(type);
      type = Object.getPrototypeOf(type)
    ) {
      this.#seen.add(type);
      for (const [name, { value, get }] of Object.entries(Object.getOwnPropertyDescriptors(type))) {
        const method = get ?? value;
        if (typeof method !== "function" || name === "constructor" || name.startsWith("_")) continue;
        // Most streams are first met as a cipher, which has no data.
        const receiver = type === Readable.prototype ? () => Readable.from(["a"]) : make;
        this.#exercise(`${type.constructor?.name || type[Symbol.toStringTag]}#${name}`, (args) =>
          method.apply(prepared(quiet(receiver())), args),
        );
      }
    }
  }
}

/** Arbitrary arguments make streams fail, and promises reject. */
function quiet(value) {
  if (isPromise(value)) value.catch(() => {});
  else if (value?._events !== undefined) value.on?.("error", () => {});
  return value;
}

async function sweep(): Promise<Map<string, string[]>> {
  const run = new Sweep();
  const plant = (globals) => {
    globals.process.on("uncaughtException", () => {}).on("unhandledRejection", () => {});
    for (const name of Object.keys(PLANTED)) run.visit({ place: "planted", name, owner: PLANTED, kind: "pure" });
  };
  expect(await findMembers((member) => void run.visit(member), plant)).toEqual([]);
  return run.results;
}

let first: Map<string, string[]>;
let second: Map<string, string[]>;
beforeAll(async () => {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  hook.enable();
  try {
    first = await sweep();
    second = await sweep();
    // The thread pool takes its jobs in order.
    await promisify(realHash)("a", "b", 1, 1, "sha1");
  } finally {
    hook.disable();
    Error.stackTraceLimit = stackTraceLimit;
  }
});

test("each call has the same results in two runs, and a real clock is noticed", () => {
  const differing = [...first].filter(([name, results]) => `${results}` !== `${second.get(name)}`);
  expect(differing.map(([name]) => name)).toEqual(["Clock#read"]);
  expect(first.size).toBeGreaterThan(1_000);
});

test("no call uses a real asynchronous resource, and an overload that does is noticed", () => {
  expect([...escaped]).toEqual(["planted.overload"]);
});

test("what could not be called is listed, and a new one is noticed", () => {
  const uncalled = [...first].filter(([name, results]) => results.length === 0 && !UNCALLED.includes(name));
  expect(uncalled.map(([name]) => name)).toEqual(["planted.picky"]);
});
