import seedrandom from "seedrandom";
import { expect, test } from "vitest";
import type { Host } from "../../sim/host.ts";
import { inProgram } from "../kit/program.fixture.ts";
import { productionOptions, startMembership } from "../membership/index.ts";
import { startDirectory, startProxy } from "./index.ts";
import { Pool, type ProxyBackend } from "./pool.ts";
import { PROXY_DEFAULTS, proxyOptions } from "./proxy-options.ts";

const [A, B] = [
  { host: "a", port: 1 },
  { host: "b", port: 1 },
];

function leaseOf(pool: Pool, backends: readonly ProxyBackend[], tried: readonly ProxyBackend[]) {
  pool.setBackends(backends);
  return pool.lease(tried);
}

function makePool() {
  const random = seedrandom("pool");
  const time = { nowUs: 0 };
  const host = { clock: { monotonicUs: () => time.nowUs }, random: { below: (bound) => Math.floor(random() * bound) } };
  const pool = new Pool(host as Host, PROXY_DEFAULTS);
  /** Opens connections and keeps them. Returns how many went to A. */
  const open = (backends: readonly ProxyBackend[], count: number): number =>
    Array.from({ length: count }, () => leaseOf(pool, backends, [])!).filter(({ backend }) => backend.host === "a")
      .length;
  return { pool, time, open };
}

test("open connections follow the weights", () => {
  expect(makePool().open([{ ...A, weight: 3 }, B], 40)).toBe(30);
  expect(makePool().open([{ ...A, weight: 0 }, B], 40)).toBe(0);
  expect(makePool().open([{ ...A, weight: 7 }, B, { ...B, port: 2 }, { ...B, port: 3 }], 500)).toBe(350);
});

test.each([
  ["its share of connections that do not overlap", 0, 0, 30],
  ["none while it is slow", 200_000, 1, 0],
  ["none while it is busy", 0, 5, 0],
])("a light backend gets %s", (_, tookUs, held, count) => {
  const { pool, time } = makePool();
  const leases = Array.from({ length: held }, () => leaseOf(pool, [B], [])!);
  time.nowUs += tookUs;
  leases[0]?.connected();
  const hosts = Array.from({ length: 300 }, () => {
    const lease = leaseOf(pool, [{ ...A, weight: 9 }, B], [])!;
    lease.release();
    return lease.backend.host;
  });
  expect(hosts.filter((host) => host === "b")).toHaveLength(count);
});

test("IPv6 backends are listed, and invalid ones affect no others", () =>
  inProgram(async (host) => {
    const membership = await startMembership(host, productionOptions([]));
    const own = () => [null, ...[{ host: "::1" }, { weight: 0.5 }].map((it) => ({ ...A, service: "web", ...it }))];
    const directory = startDirectory(host, { membership, own });
    expect(() => startDirectory(host, { membership, own })).toThrow("already has a directory");
    const lists = [() => [null, { host: "n1", port: Number.NaN }], () => {}, () => Promise.reject(), () => A.no.list];
    for (const [i, backends] of lists.entries()) {
      startProxy(host, { port: 80 + i, backends });
      await host.net.connect({ host: "n1", port: 80 + i }, () => ({ onData() {} }));
    }
    await host.timers.sleep(1_000_000);
    expect(directory.backendsOf("web")).toMatchObject([{ host: "::1", port: 1, weight: 1 }]);
    const writes = () => membership.kv.read("vip/tcp/web.proxy:1").context.entries;
    const published = writes();
    await host.timers.sleep(1_000_000);
    expect([published.length, writes()]).toEqual([1, published]);
  }));

test("an unreachable backend is the last resort", () => {
  const { pool, open } = makePool();
  const backends = [{ ...A, isReachable: false }, B];
  expect(open(backends, 20)).toBe(0);
  expect(leaseOf(pool, backends, [B])?.backend).toEqual(A);
  expect(leaseOf(pool, backends, [A, B])).toBeNull();
});

test.each([
  [4_000, 10],
  [200_000, 0],
])("a backend that took %i us to connect gets %i of 20 connections", (tookUs, count) => {
  const { pool, time, open } = makePool();
  const lease = leaseOf(pool, [A], [])!;
  time.nowUs += tookUs;
  lease.connected();
  lease.release();
  expect(open([A, B], 20)).toBe(count);
});

test("an open breaker allows one probe after the backoff, and only an answer closes it", () => {
  const { pool, time, open } = makePool();
  for (let i = 0; i < PROXY_DEFAULTS.failuresMax; i++) {
    const lease = leaseOf(pool, [A], [])!;
    lease.failed();
    lease.release();
  }
  expect(open([A, B], 10)).toBe(0);
  time.nowUs += PROXY_DEFAULTS.backoffUs;
  const probe = leaseOf(pool, [A, B], [])!;
  probe.connected();
  expect([probe.backend, open([A, B], 10)]).toEqual([A, 0]);
  expect(pool.statusOf(A)).toEqual({ connections: 1, isBreakerOpen: true });
  probe.answered();
  expect(open([A, B], 10)).toBe(10);
});

test("an option that is not a positive integer is refused", () => {
  expect(() => proxyOptions({ idleUs: 0 })).toThrow("proxy option idleUs");
});
