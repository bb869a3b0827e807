/** How statements, servers and folders are identified. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { placeOf } from "./definition.ts";
import { shapeOf } from "./real-tap.ts";
import { outermost } from "./visible.ts";

const SEEDED = { seed: 1, numRuns: 100 };

test("a statement's shape depends on its table, not on its values", () => {
  const value = fc.oneof(
    fc.integer(),
    fc.constant("NULL"),
    fc.string().map((text) => `'${text.replace(/['\\]/g, "$&$&")}'`),
  );
  const shape = (text, to = "mysql") => shapeOf({ from: "app", to, text });
  const holds = (a, b, id) => {
    expect(shape(`UPDATE t SET a = ${a}, b = ${b} /* ${id} */`)).toBe(shape("UPDATE t SET b = 1, a = 2"));
    expect(shape(`SELECT ${a} FROM t`)).not.toBe(shape(`SELECT ${a} FROM u`));
    expect(shape(`SET cart:${id} ${id}`, "redis")).toBe(shape("SET cart:1 x", "redis"));
    expect(shape(`GET cart:${id}`, "redis")).not.toBe(shape(`GET user:${id}`, "redis"));
  };
  fc.assert(fc.property(value, value, fc.uuid(), holds), SEEDED);
});

test("a server's entry has a kind, and an optional host and port", () => {
  const holds = (host, port) =>
    expect(placeOf(`mysql@${host}:${port}`)).toEqual(port > 0 && port < 65_536 ? { kind: "mysql", host, port } : null);
  fc.assert(
    fc.property(fc.domain(), fc.nat(99_999), (host, port) => void holds(host, port)),
    SEEDED,
  );
  expect(placeOf("redis")).toEqual({ kind: "redis", host: "localhost", port: 6379 });
  expect(["", "smtp", "constructor", "redis@", "redis:1", "redis@a b", "redis@a\n"].filter(placeOf)).toEqual([]);
});

test("the outermost folders include the targets of links, but never a home or a device", () => {
  const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-visible-")));
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  const at = (name) => path.resolve(root, name);
  for (const name of ["a/b", "ab", "c"]) fs.mkdirSync(at(name), { recursive: true });
  fs.symlinkSync(at("c"), at("a/link"));
  fs.symlinkSync(os.homedir(), at("home"));
  const names = ["a", "a/b", "a/b/..", "ab", "a/link", "home", "missing", "/", "/tmp", "/dev/null"];
  for (const order of fc.sample(fc.shuffledSubarray(names, { minLength: names.length }), { ...SEEDED, numRuns: 10 }))
    expect(outermost(order.map(at)).sort()).toEqual(["a", "ab", "c"].map(at));
});
