import { expect, test } from "vitest";
import { ProxyChoiceMonitor } from "./proxy-choice-monitor.ts";

const LIMITS = { failuresMax: 1, backoffUs: 1e6, decayUs: 1e7, connectTimeoutUs: 1e6, wholeScanMax: 10 };
const TUNING = { costUsMin: 5_000, slownessMax: 2, excessMax: 2 };

/** Each word is one client: its backend, and "!" if that refuses, "~" if it is slow, or "+" if the client stays. */
function violationsOf(backends, clients, { listsAgain = false, ...limits } = {}) {
  const monitor = new ProxyChoiceMonitor({ ...LIMITS, tuning: TUNING, ...limits });
  const usual = { weight: 1, isReachable: true, connections: 0, isBreakerOpen: false };
  const list = backends.map((own, i) => ({ ...usual, backend: "abcde"[i], ...own }));
  let atUs = 0;
  monitor.listens["proxy.listed"](list, { host: "p" });
  for (const [client, [backend, fate]] of clients.trim().split(" ").entries()) {
    const observe = (event) => monitor.listens["proxy.socket"]({ ...event, client, atUs }, { host: "p" });
    observe({ type: "accept" });
    observe({ type: "connect", backend });
    atUs += fate === "~" ? 100_000 : 1_000;
    observe({ type: fate === "!" ? "connect-failed" : "connected" });
    if (fate !== "+") observe({ type: "reset", side: "client" });
  }
  if (listsAgain) monitor.listens["proxy.listed"](list, { host: "p" });
  return [...new Set(monitor.violations.map(({ property }) => property))];
}

test.each([
  ["proxy.choice-score", [{}, {}], "a~ a", "a~ b"],
  ["proxy.choice-score", [{}, {}], "a+ a", "a+ b"],
  ["proxy.choice-score", [{ weight: 3 }, {}], "a~ a", "a~ b"],
  ["proxy.share", [{ weight: 3 }, {}], "a a a a", "a a b a"],
  ["proxy.load-spread", [{}, {}, {}, {}, {}], "a ".repeat(150), "a b c d e ".repeat(30)],
])("%s rejects wrong choices among %j, and accepts the right ones", (property, backends, wrong, right) => {
  expect(violationsOf(backends, wrong)).toEqual([property]);
  expect(violationsOf(backends, right)).toEqual([]);
});

test("the status of a backend must follow from its connections", () => {
  expect(violationsOf([{}], "a+", { listsAgain: true })).toEqual(["proxy.pending"]);
  expect(violationsOf([{}], "a!", { listsAgain: true })).toEqual(["proxy.breaker"]);
  expect(violationsOf([{}], "a", { listsAgain: true })).toEqual([]);
});

test("a backend whose breaker never allows a probe is starved", () => {
  const backends = [{}, { isReachable: false }];
  expect(violationsOf(backends, `a! ${"b~ ".repeat(15)}`)).toEqual(["proxy.choice-pool"]);
  expect(violationsOf(backends, `a! ${"b~ ".repeat(25)}`)).toContain("proxy.starvation");
});

test.each([
  ["proxy.breaker-probes", [{}, {}], "a! a", "a! b"],
  ["proxy.breaker-probes", [{}, {}], `a! ${"b~ ".repeat(10)}a+ a`, `a! ${"b~ ".repeat(10)}a+ b`],
  ["proxy.breaker-probes", [{ isReachable: false }, { isReachable: false }], "a! a", "a! b! a"],
  ["proxy.unreachable", [{ isReachable: false }, {}], "a", "b! a"],
])(
  "the obligation %s rejects wrong choices among %j, and accepts the right ones",
  (property, backends, wrong, right) => {
    expect(violationsOf(backends, wrong)).toContain(property);
    expect(violationsOf(backends, right)).not.toContain(property);
  },
);

test("a probe after half of the backoff only departs from the design", () => {
  expect(violationsOf([{}, {}], `a! ${"b~ ".repeat(6)}a`)).toContain("proxy.choice-pool");
  expect(violationsOf([{}, {}], `a! ${"b~ ".repeat(6)}a`)).not.toContain("proxy.breaker-probes");
});
