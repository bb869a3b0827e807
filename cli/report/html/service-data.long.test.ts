import { expect, test } from "vitest";
import { postgresStatement } from "../../../servers/postgres/statement.ts";
import { redisStatement } from "../../../servers/redis/statement.ts";
import { OVERWRITES } from "../../../explain/story/requests/lost-update.ts";
import { pollingIn } from "./polling.ts";
import { expiredLockPage } from "./service.fixture.ts";
import { serviceOf } from "./service-data.ts";

test("the cause is the wrong write with its source lines, and asking an empty queue again is polling", async () => {
  const { service, records, actions } = (await expiredLockPage()).page;
  const cause = service.steps[service.cause];
  expect(cause).toMatchObject({
    peer: "redis",
    text: "RPUSH invoices inv-1",
    code: "invoices.cjs:9 < invoices.cjs:16",
  });
  expect(actions[records.action[cause.record]]).toBe("net.write");
  expect(service.steps.filter(({ kind }) => kind === "fault")).toMatchObject([
    { text: expect.stringMatching(/^pause/) },
  ]);
  const polling = service.activity.filter(({ kind }) => kind === "polling");
  expect(polling.map(({ text, response }) => `${text} ${response}`)).toEqual(Array(9).fill("RPOP jobs nil"));
  expect(new Set(polling.map(({ record }) => service.noise[record]))).toEqual(new Set(["polling"]));
  for (const step of service.steps) expect([step.kind, service.noise[step.record]]).not.toContain("polling");
});

test.each([
  ["SELECT * FROM jobs WHERE due < '2023-11-14T22:13:2#.000Z'", "no rows", 9, "worker", 8],
  ["GET flag", "on", 9, "worker", 8],
  ["GET flag", "on", 4, "worker", 0],
  ["GET flag", "on", 9, "c1", 0],
  ["GET count", "#", 9, "worker", 0],
  ["SET count 1", "OK", 9, "worker", 0],
  ["SELECT * FROM payments WHERE key = 'w#w'", "no rows", 9, "worker", 0],
])("%s -> %s, %i times by %s: %i are polling", (request, response, count, host, expected) => {
  const exchanges = Array.from({ length: count }, (_, i) => ({
    record: { host, data: { to: "db" } },
    request: request.replace("#", `${i}`),
    statement: request.startsWith("SELECT") ? postgresStatement(request) : redisStatement(request.split(" ")),
    response: response.replace("#", `${i}`),
  }));
  expect(pollingIn(exchanges, new Set(["c1"])).size).toBe(expected);
});

test("a JSON log line begins with its message, and a part of a run numbers its own records", () => {
  const record = (action, data) => ({ event: 1, timeUs: 1, host: "api", action, data, cause: 0 });
  const trace = [
    record("net.write", { to: "db", protocol: "redis", connection: 1, requests: ["GET a"] }),
    ...['{"level":30,"pid":7,"msg":"paid"}', "", "{broken"].map((text) => record("host.print", { text })),
  ];
  const { activity } = serviceOf(trace, null, { from: 1, to: 4 });
  expect(activity.map((row) => `${row.record} ${row.text}`)).toEqual(['0 paid {"level":30}', "2 {broken"]);
  expect(serviceOf(trace.slice(1), null, { from: 0, to: 3 })).toBeNull();
});

test("the cause of a lost update is the overwriting statement, though the database observes its rows", () => {
  const record = (event, action, data) => ({ event, timeUs: event, host: "api", action, data, cause: 0 });
  const write = (event) =>
    record(event, "net.write", { to: "db", protocol: "postgres", connection: event, requests: ["UPDATE t SET n = 1"] });
  const trace = [write(1), record(2, "host.observe", { observed: "sql.access" }), write(3)];
  const line = (name, event, mark) => ({
    text: `${name}: api to db: UPDATE t SET n = 1`,
    step: { event, record: event - 1, mark },
  });
  const lines = [line("A", 1, "this update is lost"), line("B", 3, OVERWRITES)];
  const { steps, cause } = serviceOf(trace, { lines }, { from: 0, to: 3 });
  expect(steps[cause]).toMatchObject({ record: 2, text: "B: UPDATE t SET n = 1" });
});
