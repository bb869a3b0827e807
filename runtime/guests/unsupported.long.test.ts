/** A feature that Seedbed lacks makes a run unknown, and hides no earlier violation. */
import { expect, test } from "vitest";
import { RepeatedError } from "../../campaign/failures/repeated-error.ts";
import { run } from "../../run/execute.ts";
import { redisServer } from "../../servers/index.ts";
import { workload } from "../../workloads/index.ts";
import { projects } from "./project.fixture.ts";

const project = projects();
const PRELUDE = `const fs = require("fs");
  const redis = async (line) => {
    const socket = require("net").connect(6379, "db").end(line + "\\r\\n");
    return (await socket.toArray()).join("");
  };
  let calls = 0;`;

/** Runs a participant whose call must return true. `code` is the body of that call. */
async function resultOf(code) {
  const tested = workload({
    servers: { db: redisServer },
    participant: project({ "main.cjs": `${PRELUDE} exports.call = async () => { calls++; ${code} };` }),
    participants: 1,
    writes: { call: () => [] },
    model: { initial: () => ({}), call: () => true },
    calls: 4,
    stress: false,
  });
  return run(tested, { seed: "1", settings: { hasFaults: false } });
}

const problemsOf = ({ verdict, properties }) =>
  [verdict, ...properties.flatMap((each) => (each.verdict === "valid" ? [] : `${each.name}: ${each.reason}`))].join(
    " ",
  );

test.each([
  ['return (await redis("GEOADD k 1 2 m")) === ":1\\r\\n"', /^unknown redis: .* the command GEOADD/],
  ['return (await redis("JSON.GET k")).startsWith("$")', /^unknown redis: .* the command JSON.GET/],
  ['await redis("CONFIG SET notify-keyspace-events Ex")', /^unknown redis: .* CONFIG SET notify-keyspace-events/],
  ['return (await redis("GEOADDD k")).startsWith("-ERR unknown command")', /^held$/],
  ['return (await redis("GEOADD k")).startsWith("-ERR wrong number")', /^held$/],
  ['return calls < 3 ? false : redis("GEOADD k 1 2 m")', /^failed linearizable: call\(\) returned false/],
  ['return fs.readFileSync("/proc/self/stat").length > 0', /^unknown unsupported: A call on a file in \/proc/],
  ['try { fs.readFileSync("/proc/self/stat") } catch { return true }', /^held$/],
  ["return calls < 3 ? false : new Promise(() => setImmediate(fs.openAsBlob))", /^failed linearizable/],
])("%s", async (code, expected) => {
  expect(problemsOf(await resultOf(code))).toMatch(expected);
});

test("five runs in which a refusal lets nothing succeed end a campaign, whatever their faults", async () => {
  const result = await resultOf('require("child_process").spawnSync("ps")');
  expect([result.tested.errors, result.tested.errorsWithExcuse]).toEqual([[], undefined]);
  const repeated = new RepeatedError();
  const ends = () => repeated.add({ ...result, faults: { kill: { effective: 1 } } }) ?? repeated.example !== null;
  expect([ends(), ends(), ends(), ends(), ends()]).toEqual([false, false, false, false, true]);
});
