import { once } from "node:events";
import * as fs from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import * as path from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { debug } from "./debugger.ts";
import { main, seedbed, temporaryFolder } from "./seedbed.ts";

/** n1 is a Host program in TypeScript. n2 and n3 are guests in JavaScript, which send it a stack from their first line. */
const FILES = {
  "count.scenario.ts": `import { type Host, scenario, validVerdict } from "seedbed";
import { guest } from "seedbed/guests";

function counter(host: Host): void {
  const count = (ticks: number): void => {
    host.always(ticks < 3, "few-ticks");
    host.timers.after(100_000, () => count(ticks + 1));
  };
  count(0);
}

export const count = scenario({
  name: "count",
  title: "counts too far",
  nodeNames: ["n1", "n2", "n3"],
  node: (name) => (name === "n1" ? counter : guest("./beat.cjs")),
  client: () => ({ invoke: async () => ({ type: "ok" }) }),
  operations: () => [],
  faults: { kinds: [] },
  checks: [{ name: "nothing", check: () => validVerdict("nothing", 1) }],
});`,
  "beat.cjs": `const { stack } = new Error();
const socket = require("node:dgram").createSocket("udp4");
let beats = 0;
setInterval(() => {
  beats++;
  socket.send(stack.split(":").slice(0, 3).join().match(/\\d+,\\d+/)[0], 7000, "n1");
}, 70);`,
};

const cwd = temporaryFolder();
for (const [name, text] of Object.entries(FILES)) fs.writeFileSync(path.join(cwd, name), text);
afterAll(() => fs.rmSync(cwd, { recursive: true }));

const REPLAY = ["replay", "count.scenario.ts", "--seed", "1", "--set", "hasFaults=false", "--json"];
let plain: Promise<string> | undefined;
const plainDigest = (): Promise<string> =>
  (plain ??= seedbed(REPLAY, { cwd }).then(({ stdout }) => JSON.parse(stdout).digest));

test("stops in the handler of a failed assertion, in TypeScript, and only there", async () => {
  const { pauses, code, stdout, stderr } = await debug([...main(), ...REPLAY, "--break-at", "violation"], {
    cwd,
    expression: "[ticks, $seedbed.host]",
  });
  expect(stderr).toMatch(/will stop in event \d+, on n1 at 3\d\d\.\d+ ms\.\n/);
  expect(stderr).toContain("ws://127.0.0.1:");
  expect(pauses).toEqual([
    { file: "count.scenario.ts", text: expect.stringContaining("count(ticks + 1)"), value: [2, "n1"] },
  ]);
  expect([code, JSON.parse(stdout).digest]).toEqual([1, await plainDigest()]);
});

test("--inspect stops at the first line, and a condition selects a guest's host and time", async () => {
  const condition = '$seedbed.host === "n3" && $seedbed.timeMs > 200';
  const { pauses, stdout } = await debug([...main(), ...REPLAY, "--inspect"], {
    cwd,
    expression: '$seedbed.timeMs > 0 ? [beats, require("node:os").hostname()] : null',
    breakpoint: { urlRegex: "beat\\.cjs$", lineNumber: 4, condition },
  });
  expect(pauses).toEqual([
    { file: expect.stringMatching(/^(beat\.cjs|count\.scenario\.ts)$/), text: expect.any(String), value: null },
    { file: "beat.cjs", text: "beats++;", value: [2, "n3"] },
    { file: "beat.cjs", text: "beats++;", value: [3, "n3"] },
  ]);
  expect(JSON.parse(stdout).digest).toBe(await plainDigest());
});

test("an event without the user's code names one that has some", async () => {
  const { stdout } = await seedbed(["show", ...REPLAY.slice(1, -1), "--only", "net"], { cwd });
  const event = /#(\d+) .*loses its/.exec(stdout)?.[1];
  const { code, stderr } = await debug([...main(), ...REPLAY, "--break-at", `${event}`], { cwd, expression: "" });
  expect(code).toBe(64);
  expect(stderr, stdout).toMatch(/runs none of your code\. The nearest that does is \d+, on n\d\./);
});

test.each([
  [["--break-at", "99999"], "there is no such event. The run has events 1 to"],
  [["--break-at", "0"], 'expected "violation" or the number of an event'],
  [["--inspect-port", "70000"], "expected a port"],
  [["--inspect", "--until", "5"], "--until cannot be combined with a debugger"],
])("%j is refused", async (flags, message) => {
  expect(await seedbed([...REPLAY, ...flags], { cwd })).toMatchObject({
    code: 64,
    stderr: expect.stringContaining(message),
  });
});

test("a port that is in use is reported", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const { code, stderr } = await seedbed([...REPLAY, "--inspect-port", `${port}`], { cwd });
  expect([code, stderr]).toEqual([64, expect.stringContaining(`cannot listen on port ${port}`)]);
});
