import { expect, test } from "vitest";
import { guest } from "./guest.ts";
import { projects, runScript } from "./project.fixture.ts";
import { simulate } from "./run.fixture.ts";

const project = projects();

test("a program's own listeners hear of its errors, and it goes on", async () => {
  const { lines } = await simulate({ n1: guest("./fixtures/errors.js") }, (control) => control.run(1_000_000));
  expect(lines).toEqual([
    "unhandledRejection promise",
    "uncaughtException immediate",
    "the immediate behind it",
    "uncaughtException timer",
    "the timer behind it",
    "exit 3",
  ]);
});

test("beforeExit fires whenever a script has nothing left to do, and its listeners may start more", async () => {
  const { lines } = await runScript(
    project({
      "flush.js": `const steps = [setImmediate, (done) => Promise.resolve().then(() => setTimeout(done, 50))];
      process.on("beforeExit", () => (console.log("idle"), steps.shift()?.(() => console.log("flushed"))));
      process.on("exit", (code) => console.log("exit", code));`,
    }),
  );
  expect(lines).toEqual(["idle", "flushed", "idle", "flushed", "idle", "exit 0"]);
});

test.each([
  ["a socket that is not bound", 'require("dgram").createSocket("udp4")'],
  [
    "a connection that is not read",
    `const net = require("net");
    const server = net.createServer({ pauseOnConnect: true }, () => server.close()).listen(1);
    net.connect(1).unref();`,
  ],
])("%s does not keep a script running", async (_, text) => {
  const { lines } = await runScript(project({ "idle.js": `process.on("exit", () => console.log("exit")); ${text}` }));
  expect(lines).toEqual(["exit"]);
});

test("an exit listener may change the exit code, and a pid may be text", async () => {
  const entry = project({
    "code.js": 'process.kill(String(process.pid), 0); process.on("exit", () => (process.exitCode = 4));',
  });
  await simulate({ n1: guest(entry, { isScript: true }) }, async (control) => {
    await control.run(50_000);
    expect(control.exits.map(({ reason }) => reason)).toEqual(["process.exit(4)"]);
  });
});

test("each host has the time zone of its TZ, and the next run has UTC again", async () => {
  const entry = project({
    "zone.js": `const show = () => console.log(process.env.HOSTNAME, new Date(0).getHours());
    if (process.argv[2]) process.env.TZ = process.argv[2];
    setTimeout(show, 10);
    setTimeout(() => (delete process.env.TZ, show()), 20);`,
  });
  const hoursOf = async (programs: Parameters<typeof simulate>[0]): Promise<string> =>
    (await simulate(programs, (control) => control.run(1_000_000))).lines.toSorted().join();
  const zoned = { n1: guest(entry, { argv: ["Asia/Tokyo"] }), n2: guest(entry, { env: { TZ: "Europe/Paris" } }) };
  expect(await hoursOf({ ...zoned, n3: guest(entry) })).toBe("n1 0,n1 9,n2 0,n2 1,n3 0,n3 0");
  expect(await hoursOf({ n1: guest(entry) })).toBe("n1 0,n1 0");
});

test.each([
  ['process.binding("util").isDate(new Date()), process.binding("natives").fs, process.binding("uv").UV_EOF', null],
  ['require("inspector").url()', null],
  ['process.binding("fs")', 'process.binding("fs")'],
  ['process.setuid("nobody")', "process.setuid"],
  ['process.env.TZ = "Mars/Olympus"', "TZ=Mars/Olympus"],
  ['require("dns").resolveSrv("n1", () => {})', "An SRV query"],
  ['require("dns").setServers(["10.14.0.1"]), require("dns").resolve("n1", () => {})', "A query to a DNS server"],
  ['require("dns").setServers(["192.0.2.1"]), require("dns").resolve("n1", () => {})', null],
])("`%s` gives the note %j", async (call, subject) => {
  await simulate(
    { n1: guest(project({ "call.js": `try { ${call} } catch {}` }), { isScript: true }) },
    async (control) => {
      await control.run(50_000);
      const notes = [...control.world.properties.denials.values()].map(({ what }) => what);
      expect(notes).toEqual(subject === null ? [] : [expect.stringContaining(subject)]);
    },
  );
});
