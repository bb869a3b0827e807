import { expect, test } from "vitest";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { Control } from "./control.ts";
import type { Channel, Program } from "./host.ts";
import { SimulationError } from "./world.ts";

function simulate<T>(program: Program, script: (control: Control) => Promise<T>, isTracing = false): Promise<T> {
  return withNodeEngine({ isCheckingClaims: false }, async (engine) => {
    const control = new Control({ seed: "channel", engine, isTracing });
    for (const name of ["n1", "n2"]) control.addHost({ name, program });
    control.boot("n2", true);
    return script(control);
  });
}

test("a channel has subscribers from when its kind is observed, and tells them who publishes", async () => {
  const flags: boolean[] = [];
  const heard: unknown[] = [];
  const program: Program = async (host) => {
    const [ticks, other] = [host.channel<number>("tick"), host.channel<number>("other")];
    flags.push(ticks.hasSubscribers);
    ticks.publish(1);
    await host.timers.sleep(500_000);
    flags.push(ticks.hasSubscribers, other.hasSubscribers);
    ticks.publish(2);
    other.publish(3);
  };
  await simulate(program, async (control) => {
    await control.run(250_000);
    control.world.onObservation("tick", (...told) => void heard.push(told));
    await control.run(1_000_000);
  });
  expect({ flags, heard }).toEqual({ flags: [false, true, false], heard: [["n2", 1, 2, 1]] });
});

test("the trace is a subscriber, and shows of a channel what it shows of observe", async () => {
  const traceOf = (program: Program): Promise<readonly unknown[]> =>
    simulate(
      program,
      async (control) => {
        await control.run(1_000_000);
        return control.world.traceRecords.filter(({ action }) => action === "host.observe");
      },
      true,
    );
  const published = await traceOf((host) => {
    const channel = host.channel("state");
    if (channel.hasSubscribers) channel.publish({ term: 3 });
  });
  expect(published).toHaveLength(1);
  expect(published).toEqual(await traceOf((host) => host.observe("state", () => ({ term: 3 }))));
});

test("the channel of a boot that has ended has no subscribers, and publishes nothing", async () => {
  const seen: unknown[] = [];
  const program: Program = (host) => {
    const channel = host.channel<string>("tick");
    host.exit("in mid-event");
    seen.push(channel.hasSubscribers);
    channel.publish("from the dead");
  };
  await simulate(program, async (control) => {
    control.world.onObservation("tick", (_host, _incarnation, data) => void seen.push(data));
    await control.run(1_000_000);
  });
  expect(seen).toEqual([false]);
});

test("to publish outside an event of the host is an error", async () => {
  const channels: Channel<number>[] = [];
  await simulate(
    (host) => void channels.push(host.channel("tick")),
    async (control) => {
      await control.run(1_000_000);
      expect(() => channels[0]!.publish(1)).toThrow(SimulationError);
    },
  );
});

test("observe also takes the record itself", async () => {
  const seen: unknown[] = [];
  await simulate(
    (host) => host.observe("tick", { n: 1 } as never),
    async (control) => {
      control.world.onObservation("tick", (_host, _incarnation, data) => void seen.push(data));
      await control.run(1_000_000);
    },
  );
  expect(seen).toEqual([{ n: 1 }]);
});
