import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { application } from "../application.ts";

const once = {
  name: "one charge for each order",
  calls: "POST api.pay.example/v1/*",
  holds: ({ calls }) => new Set(calls.map(({ body }) => body.order)).size === calls.length,
};

function shop(outside, env = {}, more = {}) {
  return application({
    name: "shop",
    hosts: { outside: { server: "http", ...outside }, api: { entry: "../fixtures/pays.cjs", port: 80, env } },
    requests: { "POST /$id": {} },
    operations: 6,
    invariants: [once],
    ...more,
  });
}

const settings = { chaosUs: 5_000_000, clients: 2 };
const under = (scenario, ...faults) => run(scenario, { seed: "1", settings, plan: { format: 1, faults } });
const always = (kind, more = {}) => ({ kind, atUs: 250_000, forUs: 4_000_000, perMillion: 1_000_000, ...more });
const failures = ({ properties }) => properties.filter(({ verdict }) => verdict !== "valid");

test.each([always("http-lost-reply"), always("http-5xx-applied"), always("http-slow", { delayUs: 900_000 })])(
  "after $kind a retry charges twice, unless it has an idempotency key",
  async (fault) => {
    expect(failures(await under(shop({ guesses: true, strict: true }), fault))).toMatchObject([
      { name: once.name, reason: expect.stringContaining("POST api.pay.example/v1/* was carried out 18 times") },
    ]);
    const keyed = await under(shop({ guesses: true, strict: true }, { KEYED: "1" }), fault);
    expect([failures(keyed), keyed.faults[fault.kind].effective]).toEqual([[], 1]);
  },
);

test.each(["http-429", "http-5xx"])("under %s the service does not act", async (kind) => {
  const none = { name: "none", calls: "* */*", holds: ({ calls }) => calls.length === 0 };
  const result = await under(shop({ guesses: true }, {}, { invariants: [none] }), always(kind));
  expect([failures(result), result.faults[kind].effective]).toEqual([[], 1]);
});

test("a handler sees the request and the earlier calls, which a crash of the host keeps", async () => {
  const handler = ({ host, body }, { calls }) => ({
    status: 201,
    body: { host, paid: body.amount * (calls.length + 1) },
  });
  const summed = {
    ...once,
    holds: ({ calls }) => calls.length > 1 && calls.every(({ response }, i) => response.body.paid === 5 * (i + 1)),
  };
  const scenario = shop({ handler }, { KEYED: "1" }, { invariants: [summed] });
  const crash = { kind: "power-loss", hosts: ["outside"], atUs: 4_000_000, forUs: 100_000 };
  const [first, second] = [await under(scenario, crash), await under(scenario, crash)];
  expect([failures(first), first.digest]).toEqual([[], second.digest]);
});

test("a private address needs `at`", async () => {
  const env = { PAY_URL: "http://pay:8080/v1/charges" };
  const more = { invariants: [{ name: "six", calls: "POST pay/*", holds: ({ calls }) => calls.length === 6 }] };
  expect(failures(await under(shop({ guesses: true, at: ["pay:8080"] }, env, more)))).toEqual([]);
  expect(failures(await under(shop({ guesses: true }, env, more)))).not.toEqual([]);
});

test.each([
  [{}, "no response is known for the outside call POST api.pay.example/v1/charges"],
  [{ handler: async () => ({}) }, "the handler returned a promise"],
  [{ handler: () => ({ code: 200 }) }, 'returned an invalid response: unknown field "code"'],
  [{ handler: () => JSON.parse("") }, "the handler threw SyntaxError"],
])("a call without a response makes the run unknown: %#", async (outside, reason) => {
  expect(failures(await under(shop(outside)))).toMatchObject([
    { name: "outside", verdict: "unknown", reason: expect.stringContaining(reason) },
  ]);
});

test("mistakes in the definition are named", () => {
  expect(() => shop({ argv: ["x"] })).toThrow('hosts.outside: unknown field "argv"');
  expect(() => shop({ recorded: "./absent.json" })).toThrow("absent.json cannot be read");
  expect(() => shop({}, {}, { invariants: [{ name: "x", calls: "/v1/charges" }] })).toThrow("expected a call such as");
  const hosts = { api: { entry: "../fixtures/pays.cjs" } };
  expect(() => application({ name: "x", hosts, faults: ["http-429"] })).toThrow("http-429 needs outside services");
  expect(() => application({ name: "x", hosts, invariants: [once] })).toThrow("needs outside services");
});
