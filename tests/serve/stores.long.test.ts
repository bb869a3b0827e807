/** `seedbed serve membership` and `crdt-store` as real processes. */
import * as fs from "node:fs";
import { expect, test } from "vitest";
import { Node, namesOf, SOON } from "./servers.fixture.ts";

const add = (member: string) => ({ updates: [{ kind: "add", field: "items", members: [member] }] });
const assign = (value: string, field = "text") => ({ updates: [{ kind: "assign", field, value }] });
/** Many datagrams long. */
const LARGE = "0123456789".repeat(60_000);

test("membership detects a kill, and a node keeps and regains the map after a restart", async () => {
  const nodes = await Node.plan("membership", 3);
  const [a, b, c] = nodes;
  await Promise.all(nodes.map((node) => node.start([`--join=${a.name}`])));
  await expect.poll(() => c.reachable(), SOON).toEqual(namesOf(nodes));
  const { context } = await a.ask("POST", "/keys/shop/cart", add("milk"));
  expect(await a.ask("POST", "/keys/shop/cart", { ...add("tea"), context })).toMatchObject({ status: 200 });
  expect(await a.ask("POST", "/keys/shop/cart", { ...add("rum"), context })).toMatchObject({ status: 409 });
  await expect.poll(() => c.get("/keys/shop/cart"), SOON).toMatchObject({ sets: { items: ["milk", "tea"] } });

  await c.stop("SIGKILL");
  await expect.poll(() => b.reachable(), SOON).toEqual(namesOf([a, b]));
  expect((await b.ask("POST", "/keys/large", assign(LARGE))).status).toBe(200);
  expect((await b.ask("POST", "/keys/large", assign(LARGE, "more"))).status).toBe(413);
  await c.start();
  expect(await c.get("/keys?prefix=shop")).toMatchObject({ keys: ["shop/cart"] });
  await expect.poll(async () => (await c.get("/keys/large")).registers?.text[0] === LARGE, SOON).toBe(true);
  await expect.poll(() => a.reachable(), SOON).toEqual(namesOf(nodes));
  expect(await Promise.all([a.stop("SIGTERM"), b.stop("SIGINT")])).toEqual([0, 0]);
  for (const line of a.running.stderr().trimEnd().split("\n")) expect(JSON.parse(line).host).toBe(a.name);
});

test("replicas of the store merge what each wrote alone, and refill a lost directory", async () => {
  const nodes = await Node.plan("crdt-store", 2);
  const [a, b] = nodes;
  const peers = [`--peers=${namesOf(nodes)}`];
  await a.start(peers);
  expect(await a.ask("POST", "/documents/cart", add("milk"))).toMatchObject({ status: 200 });
  expect(await a.ask("POST", "/documents/cart?copies=2", add("rum"))).toMatchObject({ status: 400 });
  expect(await a.ask("POST", "/documents/cart?copies=1", add("salt"))).toMatchObject({ status: 504 });
  await a.stop("SIGKILL");
  await b.start(peers);
  await b.ask("POST", "/documents/cart", add("tea"));
  await a.start();
  for (const node of nodes)
    await expect
      .poll(() => node.get("/documents/cart"), SOON)
      .toMatchObject({ sets: { items: ["milk", "salt", "tea"] } });
  expect((await b.ask("POST", "/documents/large?copies=1", assign(LARGE))).status).toBe(200);
  expect((await a.get("/documents/large")).registers.text[0] === LARGE).toBe(true);
  expect((await a.ask("POST", "/documents/large", assign(LARGE, "more"))).status).toBe(413);

  expect(await b.stop("SIGTERM")).toBe(0);
  fs.rmSync(b.directory, { recursive: true });
  await b.start();
  expect(await b.ask("POST", "/documents/cart?copies=1", add("wine"))).toMatchObject({ status: 200 });
  expect(await a.get("/documents/cart")).toMatchObject({ sets: { items: ["milk", "salt", "tea", "wine"] } });
  await expect.poll(() => b.get("/documents"), SOON).toMatchObject({ keys: ["cart", "large"] });
  expect(await b.ask("DELETE", "/documents/large?copies=1")).toMatchObject({ status: 200 });
  expect(await a.get("/documents/large")).toMatchObject({ status: 404 });
  const digests = async () => new Set([(await a.get("/status")).digest, (await b.get("/status")).digest]).size;
  await expect.poll(digests, SOON).toBe(1);
});
