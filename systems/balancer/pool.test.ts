import seedrandom from "seedrandom";
import { expect, test } from "vitest";
import type { Host } from "../../sim/host.ts";
import { Pool, type ProxyBackend } from "./pool.ts";
import { PROXY_DEFAULTS, proxyOptions } from "./proxy-options.ts";

const [A, B] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
];

function makePool() {
  const random = seedrandom("pool");
  const time = { nowUs: 0 };
  const host = { clock: { monotonicUs: () => time.nowUs }, random: { below: (bound) => Math.floor(random() * bound) } };
  const pool = new Pool(host as Host, PROXY_DEFAULTS);
  /** Opens connections and keeps them. Returns how many went to A. */
  const open = (backends: readonly ProxyBackend[], count: number): number =>
    Array.from({ length: count }, () => pool.lease(backends, [])!).filter(({ backend }) => backend.host === "a").length;
  return { pool, time, open };
}

test("open connections follow the weights", () => {
  expect(makePool().open([{ ...A, weight: 3 }, B], 40)).toBe(30);
  expect(makePool().open([{ ...A, weight: 0 }, B], 40)).toBe(0);
});

test("an unreachable backend is the last resort", () => {
  const { pool, open } = makePool();
  const backends = [{ ...A, isReachable: false }, B];
  expect(open(backends, 20)).toBe(0);
  expect(pool.lease(backends, [B])?.backend).toEqual(A);
  expect(pool.lease(backends, [A, B])).toBeNull();
});

test.each([
  [4_000, 10],
  [200_000, 0],
])("a backend that took %i us to connect gets %i of 20 connections", (tookUs, count) => {
  const { pool, time, open } = makePool();
  const lease = pool.lease([A], [])!;
  time.nowUs += tookUs;
  lease.connected();
  lease.release();
  expect(open([A, B], 20)).toBe(count);
});

test("an open breaker allows one probe after the backoff, and only an answer closes it", () => {
  const { pool, time, open } = makePool();
  for (let i = 0; i < PROXY_DEFAULTS.failuresMax; i++) {
    const lease = pool.lease([A], [])!;
    lease.failed();
    lease.release();
  }
  expect(open([A, B], 10)).toBe(0);
  time.nowUs += PROXY_DEFAULTS.backoffUs;
  const probe = pool.lease([A, B], [])!;
  probe.connected();
  expect([probe.backend, open([A, B], 10)]).toEqual([A, 0]);
  expect(pool.statusOf(A)).toEqual({ connections: 1, isBreakerOpen: true });
  probe.answered();
  expect(open([A, B], 10)).toBe(10);
});

test("an option that is not a positive integer is refused", () => {
  expect(() => proxyOptions({ idleUs: 0 })).toThrow("proxy option idleUs");
});
