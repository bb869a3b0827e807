/** Participants that exit: their file calls and operations at the exit, and their restarts. */
import { expect, test } from "vitest";
import { RepeatedError } from "../../campaign/failures/repeated-error.ts";
import { projects } from "../../runtime/guests/project.fixture.ts";
import { echo, never, outcomeOf, PAUSE, SECOND } from "./calls.fixture.ts";

const project = projects();
const verdictOf = async (code) => {
  const participant = project({ "main.js": `const fs = require("node:fs");\n${code}` });
  return (await outcomeOf(echo(never, { participant }))).verdict;
};

test.each([
  [
    "a started write takes effect at an exit",
    `if (fs.existsSync("/tmp/log")) seedbed.always(fs.readFileSync("/tmp/log", "utf8") === "bye", "written");
    else fs.write(fs.openSync("/tmp/log", "a"), "bye", () => {}), process.nextTick(process.exit, 0);
    exports.call = () => 1;`,
  ],
  [
    "a pool size that the first line sets applies",
    `process.env.UV_THREADPOOL_SIZE = "1";
    exports.call = async (id) => {
      const file = await fs.promises.open("/tmp/" + id, "w");
      await Promise.all([file.write("a"), file.write("b")]);
      seedbed.always(fs.readFileSync("/tmp/" + id, "utf8") === "ab", "in order");
    };`,
  ],
])("%s", async (_, code) => {
  expect(await verdictOf(code)).toBe("held");
});

test("a process that has exited answers no other call of the same tick", async () => {
  const code = `const fs = require("node:fs");
    let hasExited = false;
    exports.call = () => {
      if (hasExited) return "ghost";
      if (fs.existsSync("/tmp/once")) return;
      fs.writeFileSync("/tmp/once", "");
      hasExited = true;
      process.exit(0);
    };`;
  const scenario = echo(never, { stress: true, participant: project({ "main.js": code }) });
  const burst = [1, 2].map((id) => ({ process: 0, afterUs: 0, f: "call", value: [id], isConcurrent: true }));
  const { history } = await outcomeOf(scenario, [], {}, burst);
  expect(history.map(({ f }) => f)).toContain("call");
  expect(JSON.stringify(history)).not.toContain("ghost");
});

const KILL = { kind: "kill", hosts: ["n1"], atUs: SECOND, forUs: 1_000 };
const KILLED = { faults: { also: { participants: ["kill"] } }, withinUs: 60 * SECOND };
const delay = (host, us) => new Promise((resolve) => host.timers.after(us, resolve));

test.each([0, 15 * SECOND])("a start() that throws after %i µs at every restart fails with its error", async (us) => {
  const participant = (host) => ({
    async start() {
      if (host.boot.incarnation === 1) return;
      await delay(host, us);
      host.timers.after(1_000, () => host.log("still alive"));
      throw new Error("no header");
    },
    call() {},
  });
  const { kinds, reason } = await outcomeOf(echo(never, { ...KILLED, participant }), [KILL]);
  expect(kinds).toContain("no-crash-loop: exits at every start: start() threw Error: no header");
  expect(reason).toContain("n1 exits at every start since its kill at 1000 ms");
});

test("a start() that throws for a while holds", async () => {
  const participant = (host) => ({
    start: () => host.boot.incarnation > 1 && host.boot.incarnation < 12 && Promise.reject(new Error("locked")),
    call() {},
  });
  expect((await outcomeOf(echo(never, { ...KILLED, participant }), [KILL])).verdict).toBe("held");
});

test.each([
  [8, "held"],
  [Infinity, "failed"],
])("an operation that must succeed is retried after an exit, here until boot %d", async (boots, verdict) => {
  const participant = (host) => ({
    async call() {
      if (host.boot.incarnation === 1 || host.boot.incarnation >= boots) return;
      await delay(host, 1.5 * SECOND);
      host.exit("gave up");
      await never();
    },
  });
  const outcome = await outcomeOf(echo(never, { ...KILLED, participant }), [KILL]);
  expect([outcome.verdict, outcome.history.at(-1).type === "ok"]).toEqual([verdict, verdict === "held"]);
});

test("five runs in which one participant never starts end a campaign, although the others work", async () => {
  const participant = ({ name }) => ({ start: () => name === "n2" && Promise.reject(new Error("no port")), call() {} });
  const outcome = await outcomeOf(echo(never, { participant, participants: 2 }), [{ ...PAUSE, atUs: 0.8 * SECOND }]);
  expect(outcome.reason).toContain("n2 exits at every start, without any fault: start() threw Error: no port");
  const repeated = new RepeatedError();
  for (let i = 0; i < 5; i++) repeated.add(outcome);
  expect(repeated.example).toBe(outcome);
});

test.each([
  ["main.js", 'const fs = require("node:fs");', "exports.call = () => 1;"],
  ["main.mjs", 'import fs from "node:fs";', "export const call = () => 1;"],
  ["main.mjs", 'import fs from "node:fs"; await 0;', "export const call = () => 1;"],
])("a participant that ends while it loads is restarted: %s, %s", async (file, first, last) => {
  const ending = 'if (!fs.existsSync("/tmp/once")) fs.writeFileSync("/tmp/once", ""), process.exit(1);';
  const participant = project({ [file]: [first, ending, last].join("\n") });
  expect(await outcomeOf(echo(never, { participant }))).toMatchObject({ verdict: "held", restarts: { n1: 1 } });
});

test("a participant that exits with status 0 whenever it loads fails after few boots", async () => {
  const { kinds, restarts } = await outcomeOf(echo(never, { participant: project({ "main.js": "process.exit(0)" }) }));
  expect(kinds[0]).toMatch(/^no-crash-loop/);
  expect(restarts.n1).toBeLessThan(40);
});
