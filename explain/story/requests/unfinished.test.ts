import { expect, test } from "vitest";
import { serviceFindings } from "./service.ts";

/** Each line is [request, response, source line] of the API, [request, response] of a client, or a fault's kind. */
function told(lines, violation = 'the query returned {"stock":985}', proof = []) {
  const trace = lines
    .flatMap((line) => {
      if (typeof line === "string")
        return [{ action: "nemesis.strike", host: null, data: { fault: 0, kind: line, hosts: ["api"], links: [] } }];
      const [request, response, code, sender = "api"] = line;
      const [host, to, protocol] = code === undefined ? ["c1", "api", "http"] : [sender, "db", "postgres"];
      const data = { protocol, connection: protocol };
      return [
        { action: "net.write", host, data: { ...data, to, code, requests: [request] } },
        ...(response === null ? [] : [{ action: "net.write", host: to, data: { ...data, responses: [response] } }]),
      ];
    })
    .map((record, event) => ({ ...record, event, timeUs: event * 1000 }));
  const evidence = { lines: [violation].flat(), proof };
  const { steps, faults } = serviceFindings({ trace, evidence, end: null, clients: ["c1"], strikes: [] });
  return [
    ...steps.map(({ text, mark }) => `${text}${mark && ` <- ${mark}`}`),
    ...faults.map((each) => `fault ${each}`),
  ];
}

const RESERVE = ["update products set stock = stock - '1'", "UPDATE 1", "a.js:1"];
const ORDER = [["POST /orders", "201"], RESERVE, ["insert into orders values ('1')", "INSERT 0 1", "a.js:2"]];
const LOST = ["POST /orders", null];

test("a wrong sum is told by the write that a fault parted from its usual second write", () => {
  expect(told([...ORDER, ...ORDER, LOST, RESERVE, "kill"])).toEqual([
    "c1 to api: POST /orders -> no response",
    `api to db: ${RESERVE[0]} -> UPDATE 1  at a.js:1 <- not followed by the usual INSERT (a.js:2)`,
    "fault 0",
  ]);
});

test.each([
  ["was never committed", [["BEGIN", "BEGIN", "a.js:0"], RESERVE, "kill"]],
  ["changed no row", [[RESERVE[0], "UPDATE 0", "a.js:1"], "kill"]],
  ["was not near a fault", [RESERVE]],
])("a write that %s is not blamed", (_, last) => {
  expect(told([...ORDER, ...ORDER, LOST, ...last]).join()).not.toContain("not followed");
});

test("the value in an assertion's message is followed, also deep in a long response", () => {
  const rows = Array.from({ length: 12 }, (_, i) => `{email: w${i}w@example.com}`).join(", ");
  const lines = [
    ["POST /users w1w@example.com", "201"],
    ["update outbox set sent = true", `UPDATE 12: ${rows}`, "relay.js:3"],
  ];
  const steps = told(lines, ["no event for w11w@example.com", 'the query returned {"email":"w1w@example.com"}']);
  expect(steps).toEqual([
    expect.stringMatching(/^api .*….*w11w@example.com.* at relay.js:3 <- last write of the value$/),
  ]);
});

test("a client's write to a server ends the setup, although its first HTTP request comes last", () => {
  const lines = [
    ["insert into jobs values ('w5w')", "INSERT 0 1", "client.js:1", "c1"],
    ["delete from jobs where id = 'w5w'", "DELETE 1", "a.js:7"],
    ["GET /results", "200"],
  ];
  expect(told(lines, "w5w is lost")).toEqual([
    expect.stringMatching(/delete from jobs .* <- last write of the value$/),
  ]);
});

test("a stale value is told by the read that fetched it and the write that brought it back", () => {
  const lines = [
    ["GET /", "200"],
    ["select name from users", "{name: w1w}", "a.js:1"],
    ["update users set name = 'w2w'", "UPDATE 1", "a.js:5"],
    ["update copies set name = 'w1w'", "UPDATE 1", "a.js:2"],
  ];
  expect(told(lines, '"w2w" was lost', [{ input: "w2w" }, { output: ["w1w"] }])).toEqual([
    expect.stringContaining("select name"),
    expect.stringMatching(/'w2w' -> UPDATE 1 {2}at a.js:5$/),
    expect.stringMatching(/'w1w' -> UPDATE 1 {2}at a.js:2 <- last write of the value$/),
  ]);
});
