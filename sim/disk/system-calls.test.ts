import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../control.ts";
import type { Codec, Host } from "../host.ts";
import { systemCallsOf } from "./system-calls.ts";

const write = (host: Host, path: string): number => {
  const calls = systemCallsOf(host.disk);
  const done = calls.block({
    name: "write",
    path,
    work: (files) => {
      const file = files.open(path, { create: true, exclusive: false });
      files.write(file, 0, new Uint8Array(3));
      files.touch(file, { modifiedMs: 7 });
      return files.status(path).size;
    },
  });
  return done!.value; // the program is alive
};

async function run(program: (host: Host) => void, script: (control: Control) => Promise<unknown>): Promise<Control> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "1", engine });
    control.addHost({ name: "n1", program });
    control.boot("n1");
    await script(control);
    return control;
  });
}

test("a call that blocks is done at once; its time is the thread's, and what was due earlier waits for it", async () => {
  const seen: [string, number][] = [];
  await run(
    (host) => {
      const before = host.clock.monotonicUs();
      host.timers.after(1, () => void seen.push(["timer", host.clock.monotonicUs() - before]));
      for (let i = 0; i < 1_000; i++) expect(write(host, "/x")).toBe(3);
      seen.push(["written", host.clock.monotonicUs() - before]);
    },
    (control) => control.run(1_000_000),
  );
  const [[, writtenUs], [, timerUs]] = seen as [[string, number], [string, number]];
  expect(seen.map(([what]) => what)).toEqual(["written", "timer"]);
  // A write takes 2 to 20 us, and one in a thousand longer.
  expect(writtenUs).toBeGreaterThan(5_000);
  expect(timerUs).toBeGreaterThanOrEqual(writtenUs);
});

test.each(["datagram", "connection"])(
  "a %s that follows a blocking call does not arrive before its end",
  async (way) => {
    const to = { host: "n2", port: 1 };
    const codec: Codec<number> = { encode: (n) => Uint8Array.of(n), decode: (bytes) => bytes[0]!, typeOf: () => "n" };
    let endUs = 0;
    const arrivalsUs: number[] = [];
    await run(
      (host) =>
        host.spawn("send", async () => {
          await host.timers.sleep(1_000);
          const connection = await host.net.connect(to, () => ({ onData() {} }));
          for (let i = 0; i < 10_000; i++) write(host, "/x");
          endUs = host.clock.monotonicUs();
          if (way === "connection") connection.write(Uint8Array.of(1));
          else host.net.open({ port: 1, codec, onMessage() {} }).send(to, 1);
        }),
      (control) => {
        const arrive = () => void arrivalsUs.push(control.world.nowUs);
        control.addHost({
          name: "n2",
          program(host) {
            host.net.open({ port: 1, codec, onMessage: arrive });
            host.net.listen(1, () => ({ onData: arrive }));
          },
        });
        control.boot("n2");
        return control.run(5_000_000);
      },
    );
    expect(endUs).toBeGreaterThan(50_000);
    expect(arrivalsUs).toHaveLength(1);
    expect(arrivalsUs[0]).toBeGreaterThan(endUs);
  },
);

test("a timer that is cancelled while it waits for the thread does not fire", async () => {
  let hasFired = false;
  await run(
    (host) => {
      const later = host.timers.after(20, () => {
        hasFired = true;
      });
      host.timers.after(10, () => later.cancel());
      for (let i = 0; i < 100; i++) write(host, "/x");
    },
    (control) => control.run(1_000_000),
  );
  expect(hasFired).toBe(false);
});

test("the end of the program in the middle of a call is no error of it: the call says that nothing may go on", async () => {
  let answer: unknown = "none";
  const control = await run(
    (host) => {
      answer = systemCallsOf(host.disk).block({ name: "mkdir", path: "/x", work: (files) => files.mkdir("/x") });
    },
    async (started) => {
      started.world.hooks.onPoint = (_on, name) => void (name === "mkdir" && started.kill("n1"));
      await started.run(1_000);
    },
  );
  expect(answer).toBeNull();
  expect(control.host("n1").disk.fileSizes()).toEqual([]);
});

test("installed folders are there after a power loss, also when nothing was synced", async () => {
  const names: (readonly string[])[] = [];
  await run(
    (host) => {
      const calls = systemCallsOf(host.disk);
      calls.install(["/app", "/app/data"]);
      names.push(calls.block({ name: "list", path: "/app", work: (files) => files.list("/app") })!.value);
    },
    async (control) => {
      await control.run(1_000);
      control.powerLoss("n1");
      control.boot("n1");
      await control.run(2_000);
    },
  );
  expect(names).toEqual([["data"], ["data"]]);
});
