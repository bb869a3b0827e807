/**
 * Probes of the range store's API: calls at and beyond the documented limits, and invalid calls. Each must return or
 * throw as documented.
 */
import type { Host } from "../../sim/host.ts";
import { UINT } from "../../systems/kit/shape.ts";
import { KV_PROTOCOL } from "../../systems/ranges/collections/kv-service.ts";
import { ARCHIVE, entryKey, LOG_PROTOCOL, stemOfName, TAIL } from "../../systems/ranges/collections/log-rows.ts";
import { CHUNK, HEAD, OBJECT_PROTOCOL } from "../../systems/ranges/collections/object-rows.ts";
import { MEMBER_ID_MAX, RANGE_ID_MAX } from "../../systems/ranges/descriptor.ts";
import { VALUE_BYTES_MAX } from "../../systems/ranges/collections/data.ts";
import {
  adminOf,
  collectionServices,
  kvCollection,
  logCollection,
  objectCollection,
  openRouter,
  PREFIXES,
  RangesError,
  type Router,
  type RouterOptions,
  startRangeNode,
  wholeKey,
} from "../../systems/ranges/index.ts";
import { contains, KEY_BYTES_MAX } from "../../systems/ranges/keys.ts";
import { METADATA } from "../../systems/ranges/protocols.ts";

/**
 * An API call with its expected outcome: the result as JSON, the code of a RangesError, or the name of another error.
 */
type Probe = readonly [expected: string, call: () => unknown];

/** The key, object name and log name that the probes use. No workload uses this name. */
const NAME = "probe";

/**
 * Runs all probes, and returns a message for each one with an unexpected outcome. Requires an idle cluster that serves
 * the key-value, object and log collections.
 */
export async function failedProbes(host: Host, router: Router, options: RouterOptions): Promise<string[]> {
  const groups = { kv: kvProbes, objects: objectProbes, logs: logProbes, admin: adminProbes, options: optionProbes };
  const failed = Object.entries(groups).map(async ([group, probesOf]) => {
    const lines: string[] = [];
    for (const [i, [expected, call]] of probesOf(router, host, options).entries()) {
      const found = await (async () => JSON.stringify(await call()))().catch(nameOf);
      if (found !== expected) lines.push(`call ${i + 1} of the group ${group} gave ${found}, not ${expected}`);
    }
    return lines;
  });
  return (await Promise.all(failed)).flat();
}

function nameOf(error: unknown): string {
  if (!(error instanceof Error) || error.message === "") return "an error without a message";
  return error instanceof RangesError ? error.code : error.name;
}

const all = (expected: string, ...calls: (() => unknown)[]): Probe[] => calls.map((call) => [expected, call]);

function kvProbes(router: Router): Probe[] {
  const kv = kvCollection(router);
  const longest = NAME.padEnd(KEY_BYTES_MAX, "x");
  const keysOf = async (scan: { start?: string; end?: string }) => (await kv.scan(scan)).map(({ key }) => key.length);
  return [
    ...all(
      "invalid",
      () => kv.get(1 as never),
      () => kv.get(`${longest}x`),
      () => kv.put(NAME, 1 as never),
      () => kv.put(NAME, "x".repeat(VALUE_BYTES_MAX + 1)),
      () => kv.scan({ limit: -1 }),
      () => kv.scan({ limit: 0.5 }),
      () => router.send({ ...KV_PROTOCOL, prefix: 200 }, NAME, { kind: "get" }),
      () => router.send({ prefix: KV_PROTOCOL.prefix, response: KV_PROTOCOL.response, request: UINT }, NAME, 99),
      () => router.send(KV_PROTOCOL, NAME, { kind: "get" }, { timeoutUs: 0 }),
    ),
    ["true", () => kv.compareAndSwap(longest, null, Uint8Array.of(9, 0, 255).subarray(1))],
    ["[0,255]", async () => [...(await kv.get(longest))!]],
    [`[${KEY_BYTES_MAX}]`, () => keysOf({ start: NAME })],
    ["true", async () => (await keysOf({})).includes(KEY_BYTES_MAX)],
    ["[]", () => keysOf({ start: "z", end: "a" })],
    ["[]", () => kv.scan({ limit: 0 })],
    ["true", () => kv.compareAndSwap(longest, Uint8Array.of(0, 255), null)],
    ["true", async () => contains(await router.boundsOf(PREFIXES.kv, NAME), NAME)],
  ];
}

function objectProbes(router: Router): Probe[] {
  const objects = objectCollection(router);
  const send = (key: string, request: unknown) => router.send(OBJECT_PROTOCOL, key, request as never);
  const useAfterCommit = async (): Promise<void> => {
    const upload = await objects.upload(NAME);
    void upload.write("ab");
    await upload.commit();
    await upload.write("c");
  };
  return [
    ...all(
      "invalid",
      () => objects.get("x".repeat(KEY_BYTES_MAX)),
      () => objectCollection(router, { chunkBytes: 0 }),
      () => objectCollection(router, { chunkBytes: VALUE_BYTES_MAX + 1 }),
      () => send(CHUNK, { kind: "begin" }),
      () => send(HEAD, { kind: "load" }),
      () => send(HEAD, { kind: "store", bytes: "", deadline: 0 }),
      () => send(HEAD, { kind: "sweep", end: CHUNK, after: 0 }),
      () => send(CHUNK, { kind: "sweep", end: HEAD, after: 0 }),
      useAfterCommit,
      () => objects.put(NAME, null as never),
    ),
    ["2", async () => (await objects.get(NAME))?.length],
    ["null", () => objects.get("x".repeat(KEY_BYTES_MAX - 1))],
  ];
}

function logProbes(router: Router): Probe[] {
  const logs = logCollection(router, { waitUs: 20_000 });
  const stem = stemOfName(NAME);
  const send = (key: string, request: unknown) => router.send(LOG_PROTOCOL, key, request as never);
  const pollTwice = async (): Promise<number> => {
    const subscription = logs.subscribe(NAME, 0);
    return (await Promise.all([subscription.poll(), subscription.poll()])).flat().length;
  };
  const readUntilClosed = async (): Promise<number[]> => {
    const subscription = logs.subscribe(NAME, 0);
    const offsets: number[] = [];
    for await (const { offset } of subscription) if (offsets.push(offset) === 1) subscription.close();
    return offsets;
  };
  return [
    ...all(
      "invalid",
      () => logs.append("x".repeat(256), ""),
      () => logs.read(NAME, -1),
      () => logs.read(NAME, 0, 0),
      () => logs.trim(NAME, 0.5),
      () => logCollection(router, { waitUs: 0 }),
      () => send(stem.slice(0, -2) + TAIL, { kind: "append", value: "" }),
      () => send(stem + ARCHIVE, { kind: "trim", before: 0 }),
      () => send(stem + TAIL, { kind: "load", limit: 1 }),
      () => send(stem + TAIL, { kind: "store", values: [], deadline: 0 }),
      () => send(entryKey(stem, ARCHIVE, 0), { kind: "sweep", end: stem + TAIL, after: 0 }),
      () => send(stem + TAIL, { kind: "sweep", end: entryKey(stem, ARCHIVE, 0), after: 0 }),
    ),
    ["0", () => logs.trim("x".repeat(255), 5)],
    ["0", () => logs.append(NAME, "")],
    ["1", pollTwice],
    ["[0]", readUntilClosed],
    ["1", () => logs.trim(NAME, 5)],
    ["TrimmedError", () => logs.subscribe(NAME, 0).poll()],
  ];
}

function adminProbes(router: Router): Probe[] {
  const admin = adminOf(router);
  const key = wholeKey(PREFIXES.kv, "");
  // The descriptor built here is valid but has an outdated revision, so publishing it does not change the metadata
  // range.
  const member = { id: 1, node: "n1", store: 1 };
  const sound = { id: 1, start: "", end: null, generation: 0, revision: 0, members: [member] };
  const publish = (fields: object) => async () =>
    (await router.send(METADATA, "", { kind: "publish", descriptors: [{ ...sound, ...fields }] })).response.kind;
  const withMember = (id: number) => ({ members: [member, { ...member, id }] });
  const malformed = [{ id: 0 }, { id: RANGE_ID_MAX + 1 }, { end: "" }, { members: [] }, withMember(0)];
  return [
    ...all("invalid", ...[...malformed, withMember(MEMBER_ID_MAX + 1)].map(publish)),
    ...all('"done"', ...[{ id: RANGE_ID_MAX }, withMember(MEMBER_ID_MAX)].map(publish)),
    ["invalid", () => admin.setLeaving("stranger", true)],
    ["invalid", () => admin.split("x".repeat(KEY_BYTES_MAX + 2))],
    ...all(
      "false",
      () => admin.split(wholeKey(PREFIXES.metadata, "m")),
      () => admin.merge(key),
      () => admin.merge(""),
      () => admin.move(key, "n1", "stranger"),
      () => admin.transferLease(key, "stranger"),
    ),
  ];
}

function optionProbes(_router: Router, host: Host, options: RouterOptions): Probe[] {
  const services = collectionServices();
  const start = (wrong: object) => () => startRangeNode(host, { ...options, services, ...wrong });
  const getWith = async (other: Partial<RouterOptions>, isClosed = false): Promise<unknown> => {
    const router = openRouter(host, { ...options, timeoutUs: 300_000, ...other });
    if (isClosed) router.close();
    return kvCollection(router)
      .get(NAME)
      .finally(() => router.close());
  };
  const ofRouters = [{ nodes: [] }, { nodes: ["n1:0"] }, { port: 65_536 }, { timeoutUs: 0 }, { attemptUs: 0.5 }];
  const ofLimits = [{ replicas: 0 }, { leaseUs: 1.5 }, { unknown: 1 }, { mergeBytes: 2, splitBytes: 1 }];
  const ofCollections = [{ uploadUs: 0 }, { keepUs: -1 }, { tailBytes: 0 }, { archiveUs: 0 }];
  return [
    ...all(
      "RangeError",
      ...ofRouters.map((wrong) => () => openRouter(host, { ...options, ...wrong })),
      ...ofLimits.map((limits) => start({ limits })),
      ...ofCollections.map((wrong) => () => collectionServices(wrong)),
      ...[0, 1, 255, 7.5].map((prefix) => start({ services: [...services, { ...services[0], prefix }] })),
      start({ name: "" }),
      start({ initialSplits: [wholeKey(PREFIXES.metadata, "m")] }),
      start({ raft: { heartbeatUs: 0 } }),
    ),
    ["unavailable", () => getWith({ cluster: "another" })],
    ["unavailable", () => getWith({}, true)],
    ["invalid", () => getWith({ offsetUsMax: 1, timeoutUs: 2_000_000 })],
  ];
}
