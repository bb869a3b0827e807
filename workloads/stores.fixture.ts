/** Small stores, each with a correct twin, whose bugs need a torn write or a reader that is cut off. */
import { createHash } from "node:crypto";
import type { Host } from "../sim/host.ts";
import { rpc } from "../systems/kit/rpc.ts";
import { keyValue } from "./index.ts";

const TIMEOUT_US = 300_000;
const api = rpc(7000, ["read", "write", "forget"], { timeoutUs: TIMEOUT_US });
const sumOf = (text: string) => createHash("sha256").update(text).digest("hex").slice(0, 8);

/** A log of lines with checksums. Its recovery "truncates" a torn tail, or keeps it and "stops" at or "skips" it. */
export function logStore(recovery: "truncates" | "stops" | "skips") {
  const server = async (host: Host) => {
    const file = await host.disk.open("/log", { create: true });
    await host.disk.syncDir("/");
    const values = new Map();
    let length = 0;
    const text = Buffer.from(await file.read({ offset: 0, length: await file.size() })).toString("latin1");
    for (const line of text.split("\n").slice(0, -1)) {
      const isWhole = sumOf(line.slice(8)) === line.slice(0, 8);
      if (!isWhole && recovery !== "skips") break;
      if (isWhole) values.set(...JSON.parse(line.slice(8)));
      length += line.length + 1;
    }
    if (recovery === "truncates") await file.truncate(length);
    await file.sync();
    let queue = Promise.resolve();
    const write = async (key: string, value: string) => {
      const record = JSON.stringify([key, value]);
      await file.append(Buffer.from(`${sumOf(record)}${record}\n`));
      await file.sync();
      values.set(key, value);
    };
    api.serve(host, {
      forget: () => {},
      read: (key) => values.get(key),
      write: (key, value) => (queue = queue.then(() => write(key, value))),
    });
  };
  return keyValue({ server, participant: (host) => api.client(host, "n1"), durable: ["n1"] });
}

/**
 * n1 has the data, and n2 and n3 cache it. A write first invalidates both caches, and goes on without one that has not
 * replied for a while. A cache must therefore expire before that, which it does only with `hasLease`.
 */
export function leaderCache({ hasLease }: { hasLease: boolean }) {
  const origin = (host: Host) => {
    const values = new Map();
    let queue = Promise.resolve();
    const inTurn = (task) => (queue = queue.then(task));
    const caches = ["n2", "n3"].map((name) => api.client(host, name));
    const write = async (key, value) => {
      await Promise.allSettled(caches.map((cache) => cache.forget()));
      values.set(key, value);
    };
    api.serve(host, {
      read: (key) => inTurn(() => values.get(key)),
      write: (key, value) => inTurn(() => write(key, value)),
      forget: () => {},
    });
  };
  const cache = (host: Host) => {
    const n1 = api.client(host, "n1");
    let cached = new Map();
    const read = async (key) => {
      const [entries, nowUs] = [cached, host.clock.monotonicUs()];
      const entry = entries.get(key);
      if (entry && (!hasLease || nowUs < entry.untilUs)) return entry.value;
      const value = await n1.read(key);
      entries.set(key, { value, untilUs: nowUs + TIMEOUT_US / 2 });
      return value;
    };
    api.serve(host, { read, write: n1.write, forget: () => void (cached = new Map()) });
  };
  const participant = (host: Host) => {
    const { read, write } = api.client(host, host.name === "c3" ? "n3" : "n1", { timeoutUs: 4 * TIMEOUT_US });
    return { read, write };
  };
  const faults = { servers: ["partition"], participants: [] } as const;
  return keyValue({ servers: { n1: origin, n2: cache, n3: cache }, participant, faults, stress: false });
}
