/** Assigns each deprecated field of World, as a program of an earlier release does, and looks for its effect. */
import { expect, test } from "vitest";
import { withNodeEngine } from "../runtime/engine/engine.ts";
import { current } from "../runtime/guards/kit.ts";
import { hostHas } from "../runtime/guests/host-behaviour.ts";
import { SOURCES } from "../tests/lint/sources.ts";
import { behavioursOf, behavioursOn, carrying } from "./behaviours.ts";
import { Control, type ControlOptions, EPOCH_US } from "./control.ts";
import { DeprecatedFields } from "./deprecated-fields.ts";
import { type Codec, type Host, JOURNAL_STEP, type Program } from "./host.ts";
import type { Kernel } from "./kernel.ts";
import { Network } from "./net/network.ts";
import { World } from "./world.ts";

const SECOND_US = 1_000_000;
const CODEC: Codec<{ n: number }> = {
  typeOf: () => "note",
  sizeOf: () => 1,
  encode: ({ n }) => Uint8Array.of(n),
  decode: (bytes) => ({ n: bytes[0]! }),
};

/** Assigns the fields, checks that they read back, and runs the program on one host for a second. */
function simulate(fields: Partial<World>, program: Program, prepare?: (control: Control) => void): Promise<Control> {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "fields", engine });
    Object.assign(control.world, fields);
    for (const [name, value] of Object.entries(fields)) expect(control.world[name]).toBe(value);
    control.addHost({ name: "n1", program });
    control.boot("n1", true);
    prepare?.(control);
    await control.run(SECOND_US);
    expect(control.world.properties.uncaught).toEqual([]);
    return control;
  });
}

/** Returns what `read` gives in an event of a host. */
async function onHost<T>(fields: Partial<World>, read: (host: Host) => T): Promise<T> {
  const results: T[] = [];
  await simulate(fields, (host) => void results.push(read(host)));
  expect(results).toHaveLength(1);
  return results[0]!;
}

function worldWith(options: Partial<ControlOptions>): Promise<World> {
  return withNodeEngine({}, async (engine) => new Control({ seed: "fields", engine, ...options }).world);
}

/** Sends a message to the host itself, and changes the message before it arrives. */
function sendAndChange(net: Host["net"], received: number[]): void {
  const socket = net.open({ port: 1, codec: CODEC, onMessage: ({ n }) => void received.push(n) });
  const message = { n: 1 };
  socket.send({ host: "n1", port: 1 }, message);
  message.n = 2;
}

test("the fields have their released defaults, and show the options", async () => {
  const hooks = { onPoint: null, onTimer: null, onDueTimers: null, watchTimer: null, onPrint: null, follower: null };
  const defaults = {
    ...hooks,
    tap: undefined,
    eventsMax: Infinity,
    epochUs: EPOCH_US,
    isCopying: true,
    loopStepsMax: null,
    hasObservationPoints: false,
    hasCommandPoints: false,
    hasCodePoints: false,
    followsLinux: true,
    spreadsStalls: true,
    redisSeed: "fields",
    hasFixes07: true,
  };
  const plain = await worldWith({});
  for (const [name, value] of Object.entries(defaults)) expect([name, plain[name]]).toEqual([name, value]);
  const old = await worldWith({ behaviours: carrying(behavioursOf({})), copyingPerMillion: 0, loopStepsMax: 9 });
  expect([old.followsLinux, old.spreadsStalls, old.redisSeed, old.hasFixes07]).toEqual([false, false, null, false]);
  expect([old.isCopying, old.loopStepsMax]).toEqual([false, 9]);
});

test("eventsMax stops the run, and epochUs sets the clock of the test side", async () => {
  const tick = (host: Host): void => void host.timers.after(1, () => tick(host));
  const { world } = await simulate({ eventsMax: 5, epochUs: 77 }, tick);
  expect(world.eventCount).toBe(5);
  expect(world.testSide.wallUs()).toBe(77 + world.nowUs);
});

test.each([
  [true, 1],
  [false, 2],
])("with isCopying %s, the receiver of a changed message sees %i", async (isCopying, expected) => {
  const received: number[] = [];
  await simulate({ isCopying }, (host) => sendAndChange(host.net, received));
  expect(received).toEqual([expected]);
});

test("loopStepsMax reaches a guest", async () => {
  expect(await onHost({}, () => current()!.startGuest!("script"))).toBeNull();
  expect(await onHost({ loopStepsMax: 9 }, () => current()!.startGuest!("script"))).toMatchObject({ stepsMax: 9 });
});

test.each([
  [{}, []],
  [{ hasObservationPoints: true }, ["observation"]],
  [{ hasCommandPoints: true }, ["command"]],
  [{ hasCodePoints: true }, ["code"]],
])("with %j, onPoint also gets %j", async (fields, expected) => {
  const kinds = new Set<string>();
  await simulate({ ...fields, onPoint: (on) => void kinds.add(on) }, async (host) => {
    host.mark("started");
    host.observe("state", () => ({}));
    current()!.startGuest!("script");
    current()!.reach?.("clock");
    const handlers = { onData: () => {}, onClose: () => {} };
    host.net.listen(6379, () => handlers);
    const connection = await host.net.connect({ host: "n1", port: 6379 }, () => handlers);
    for (const command of ["SETNX", "EXPIRE"]) connection.write(new TextEncoder().encode(command));
  });
  kinds.delete("message");
  expect([...kinds]).toEqual(["mark", ...expected]);
});

test("onTimer, watchTimer, onDueTimers, onPrint and tap are called", async () => {
  const calls: unknown[] = [];
  const fields: Partial<World> = {
    onTimer: (...args) => void calls.push(["timer", ...args]),
    watchTimer: (delayUs, callback) => () => {
      calls.push(["fired", delayUs]);
      return callback();
    },
    onDueTimers: (timers) => void calls.push(["due", timers]),
    onPrint: (...args) => void calls.push(args),
    tap: (...args) => void calls.push(args),
  };
  await simulate(fields, (host) => {
    host.timers.after(5, () => current()!.print("stdout", "late\n"));
    current()!.reportDueTimers!(() => []);
    host.observe(JOURNAL_STEP, () => 3);
  });
  expect(calls).toEqual([
    ["timer", "n1", 5, false],
    ["due", []],
    ["journal", "n1", 3],
    ["fired", 5],
    ["stdout", "late\n"],
  ]);
});

test("the follower sees each event scheduled and begun", async () => {
  const scheduled: number[] = [];
  const begun: number[] = [];
  const follower = {
    journaled: () => {},
    dropped: () => {},
    scheduled: (id: number) => void scheduled.push(id),
    began: (id: number) => void begun.push(id),
  };
  const { world } = await simulate({ follower }, (host) => host.timers.sleep(5));
  expect(begun).toHaveLength(world.eventCount);
  expect(begun).toEqual(scheduled);
});

test("onObserverError chooses the error that ends the run", async () => {
  const running = simulate(
    { onObserverError: (kind, error) => new Error(`${kind}: ${error}`) },
    (host) => host.observe("state", () => ({})),
    ({ world }) =>
      world.onObservation("state", () => {
        throw "broken";
      }),
  );
  await expect(running).rejects.toThrow("state: broken");
});

test("onUncaught and onPaused replace the handlers of Control", async () => {
  const errors: unknown[] = [];
  const crashed = await simulate({ onUncaught: (_, error) => void errors.push(error) }, () => Promise.reject("lost"));
  expect([errors, crashed.stateOf("n1")]).toEqual([["lost"], "up"]);

  const kinds: string[] = [];
  await simulate(
    { onPaused: ({ kind }) => void kinds.push(kind.name) },
    (host) => host.timers.sleep(500_000),
    (control) => control.after(100_000, () => control.pause("n1")),
  );
  expect(kinds).toEqual(["timer"]);
});

test.each([
  [{}, [true, true, "fields", true]],
  [{ followsLinux: false }, [false, true, "fields", true]],
  [{ spreadsStalls: false }, [true, false, "fields", true]],
  [{ redisSeed: null }, [true, true, null, true]],
  [{ redisSeed: "other" }, [true, true, "other", true]],
  [{ hasFixes07: false }, [true, true, "fields", false]],
  [{ hasFixes07: false, followsLinux: false }, [false, true, "fields", false]],
  [{ redisSeed: null, hasFixes07: false }, [true, true, null, false]],
])("with %j, guests, servers and libraries see %j", async (fields, expected) => {
  const seen = await onHost(fields, (host) => {
    const { followsLinux, spreadsStalls, redisSeed, stableSeed } = current()!;
    return {
      behaviours: [
        hostHas("followsLinux"),
        hostHas("spreadsStalls"),
        hostHas("followsRedis") ? stableSeed : null,
        behavioursOn(host).sealsJournals,
      ],
      released: [followsLinux, spreadsStalls, redisSeed, host.hasFixes07 ?? true],
    };
  });
  expect(seen).toEqual({ behaviours: expected, released: expected });
});

test("setting hasFixes07 back to true restores the behaviours", async () => {
  const world = await worldWith({});
  world.hasFixes07 = false;
  world.hasFixes07 = true;
  expect(behavioursOn(world)).toEqual(behavioursOn({}));
});

test("Network reads isCopying and tap from a program's own Kernel", () =>
  withNodeEngine({}, async (engine) => {
    const world = new World({ seed: "own", engine, copyingPerMillion: 0, isTracing: true });
    const tapped: string[] = [];
    const own = { config: undefined, hooks: undefined, isCopying: true, tap: (what: string) => void tapped.push(what) };
    const kernel: Kernel = new Proxy(world, {
      get: (_, name) => {
        const member = name in own ? own[name] : world[name];
        return typeof member === "function" ? member.bind(world) : member;
      },
    });
    const network = new Network(kernel);
    network.addHost(0, "n1");
    const owner = { hostIndex: 0, hostName: "n1", number: 1, isAlive: true, isPaused: false };
    const net = network.attach(owner);
    const received: number[] = [];
    world.at(0, { owner, kind: { name: "send", sync: false, run: () => sendAndChange(net, received) } });
    await world.run(SECOND_US);
    expect([received, tapped]).toEqual([[1], ["send"]]);
  }));

test("listen adds to a listener that was assigned, and an assignment replaces both", async () => {
  const world = await worldWith({});
  const calls: string[] = [];
  const wrapper = (name: string) => (_: number, callback: () => never) => () => {
    calls.push(name);
    return callback();
  };
  world.onPoint = () => void calls.push("assigned");
  world.watchTimer = wrapper("inner");
  world.listen({ onPoint: () => void calls.push("added"), watchTimer: wrapper("outer") });
  world.mark("first");
  world.watchTimer(1, () => calls.push("timer"))();
  world.onPoint = null;
  world.mark("second");
  expect(calls).toEqual(["assigned", "added", "outer", "inner", "timer"]);
});

test("no other source file uses a deprecated field of a world", () => {
  const names = Object.getOwnPropertyNames(DeprecatedFields.prototype).filter((name) => name !== "constructor");
  expect(names).toHaveLength(21);
  const use = new RegExp(`\\b(world|kernel)\\.(${names.join("|")})\\b`);
  expect([...SOURCES].filter(([, text]) => use.test(text)).map(([file]) => file)).toEqual(["sim/deprecated-fields.ts"]);
});
