import { expect, test } from "vitest";
import { guest } from "./guest.ts";
import { projects, runScript } from "./project.fixture.ts";
import { simulate } from "./run.fixture.ts";

const write = projects();

test("each reading of a fine clock is a microsecond later, and a timer still takes its full time", async () => {
  const entry = write({
    "main.js": `const clocksUs = [() => Number(process.hrtime.bigint()) / 1e3, () => process.hrtime()[1] / 1e3, () => process.uptime() * 1e6,
        () => performance.now() * 1e3, () => require("perf_hooks").performance.mark("a").startTime * 1e3];
      console.log(clocksUs.map((read) => Math.round(-read() + read())).join());
      while (performance.now() < 5);
      const start = process.hrtime.bigint();
      setTimeout(() => console.log(process.hrtime.bigint() - start), 2);`,
  });
  expect((await runScript(entry)).lines).toEqual(["1,1,1,1,1", "2000000n"]);
});

test("hosts that read the clock at the same time get different nanoseconds", async () => {
  const program = guest(write({ "main.js": "console.log(process.hrtime.bigint());" }), { isScript: true });
  const { lines } = await simulate({ n1: program, n2: program, n3: program }, (control) => control.run(1_000));
  expect(new Set(lines).size).toBe(3);
});
