/** What the comparison with the real broker cannot show: faults, timeouts, refusals and limits. */
import fc from "fast-check";
import { expect, test } from "vitest";
import { UNDECIDED } from "../../runtime/engine/undecided.ts";
import { matchesTopic } from "../../servers/rabbitmq/emulator/routing.ts";
import { rabbitmq } from "../../servers/rabbitmq/program.ts";
import { Nemesis } from "../../nemesis/execute/nemesis.ts";
import { BAD_FRAMES, LONG_BODY, OVERSIZED_MESSAGE } from "./scripts.fixture.ts";
import { Client, framesOf, restart, Session, simulated } from "./session.fixture.ts";

const PERSISTENT = { deliveryMode: 2 };
const publishing = (body, properties = {}) => framesOf(1, "basic.publish", { routingKey: "q", body, properties });

/** With the durable queue "q", and confirms on the channel a1. */
function withQueue(run, options = {}, seed = "1") {
  const prepared = async (wire, control) => {
    const session = new Session(wire);
    await session.call("a1", "queue.declare", { queue: "q", durable: true });
    await session.call("a1", "confirm.select");
    return run(session, control);
  };
  return simulated(prepared, options, seed);
}

async function inject(session, control, fault) {
  const faults = [
    { hosts: ["rabbit"], perMillion: 1_000_000, atUs: control.nowUs + 1_000, forUs: 10_000_000, ...fault },
  ];
  const nemesis = new Nemesis(control, { format: 1, faults }, { nodes: ["rabbit"] });
  control.after(0, () => nemesis.start());
  await session.wire.sleep(10);
  return () => nemesis.stats()[fault.kind].effective;
}

test.each(Object.entries({ ...BAD_FRAMES, "a body that is longer than stated": [501, LONG_BODY] }))(
  "%s closes only its connection",
  (name, [code, frames]) =>
    withQueue(async (s) => {
      await s.call("b1", "basic.qos");
      expect(await s.send("b", frames, name)).toMatchObject([{ at: "b0", name: "connection.close", code }]);
      expect([s.clients.a.isOpen, s.clients.b.isEnded]).toEqual([true, true]);
    }),
);

test("an oversized message closes its channel before its body arrives", () =>
  withQueue(async (s) => {
    expect(await s.send("a", OVERSIZED_MESSAGE, "a header")).toMatchObject([{ name: "channel.close", code: 406 }]);
  }));

test("changed bytes never crash the broker", () =>
  withQueue(async (s) => {
    const table = { "x-message-ttl": 5, "x-dead-letter-exchange": "" };
    const frames = [
      framesOf(1, "queue.declare", { queue: "r", arguments: table }),
      framesOf(1, "basic.consume", { queue: "q" }),
      publishing("m", { expiration: "5", headers: { "x-death": [{ count: 1 }] } }),
      framesOf(1, "basic.nack", { multiple: true }),
    ].join("");
    for (const [at, byte] of fc.sample(fc.tuple(fc.nat(frames.length - 1), fc.nat(255)), 150)) {
      const client = await Client.open(s.wire);
      client.write(
        framesOf(1, "channel.open") + frames.slice(0, at) + String.fromCharCode(byte) + frames.slice(at + 1),
      );
      client.socket.end();
    }
    expect(await s.call("a1", "basic.qos")).toMatchObject([{ name: "basic.qos-ok" }]);
  }));

test.each([
  ["tx.select", {}, "the method tx.select"],
  ["basic.recover", { requeue: true }, "the method basic.recover"],
  ["exchange.bind", { destination: "amq.topic", exchange: "amq.direct" }, "the method exchange.bind"],
  ["basic.qos", { prefetchCount: 1, global: true }, "a global prefetch"],
  ["exchange.declare", { exchange: "e", type: "x-delayed-message" }, "the exchange type 'x-delayed-message'"],
  ["queue.declare", { arguments: { "x-queue-type": "stream" } }, "the x-queue-type 'stream'"],
  ["basic.publish", { body: "", properties: { headers: { CC: ["q"] } } }, "the headers CC and BCC"],
])("%s %j is refused by name", (method, values, feature) =>
  withQueue(async (s) => {
    const text = `NOT_IMPLEMENTED - Seedbed's RabbitMQ does not support ${feature}`;
    expect(await s.call("a1", method, values)).toMatchObject([{ name: "connection.close", code: 540, text }]);
  }),
);

test("copies that exceed the memory are refused, and the queues can still be emptied", () =>
  withQueue(async (s) => {
    const queues = Array.from({ length: 700 }, (_, i) => `q${i}`);
    const bind = (queue) =>
      framesOf(1, "queue.declare", { queue, noWait: true }) +
      framesOf(1, "queue.bind", { queue, exchange: "amq.fanout", noWait: true });
    await s.send("a", queues.map(bind).join(""), "queues");
    const publish = () => s.call("b1", "basic.publish", { exchange: "amq.fanout", body: "x".repeat(100_000) });
    expect(await publish()).toEqual([]);
    expect(await publish()).toMatchObject([{ code: 540, text: expect.stringContaining("more than 128 MiB") }]);
    await s.send("a", queues.map((queue) => framesOf(1, "queue.purge", { queue, noWait: true })).join(""), "purge");
    expect(await publish()).toEqual([]);
  }));

test("a consumer that does not read leaves the messages in their queue", () =>
  withQueue(async (s) => {
    const reader = await Client.open(s.wire);
    reader.socket.pause();
    reader.write(framesOf(1, "channel.open") + framesOf(1, "basic.consume", { queue: "q", noAck: true }));
    await s.send("a", publishing("x".repeat(100_000)).repeat(60), "messages", 3_000);
    const [{ messageCount }] = await s.call("a1", "queue.declare", { queue: "q", passive: true });
    expect(messageCount).toBeGreaterThan(10);
    reader.socket.resume();
    await s.wire.sleep(3_000);
    expect(reader.take(({ name }) => name === "basic.deliver")).toHaveLength(60);
  }));

test("a power loss keeps the confirmed persistent message, and loses a transient and an unconfirmed one", () =>
  withQueue(async (s, control) => {
    await s.send("a", publishing("confirmed", PERSISTENT) + publishing("transient"), "two");
    // A classic queue syncs a confirmed message only after a while.
    await s.wire.sleep(31_000);
    await s.call("b1", "basic.qos");
    s.clients.b.write(publishing("unconfirmed", PERSISTENT));
    await s.wire.sleep(0);
    await restart(s.wire, control, "powerLoss");
    expect(await s.call("c1", "basic.get", { queue: "q" })).toMatchObject([{ body: "confirmed", messageCount: 0 }]);
  }));

/** Returns how many of ten confirmed messages the broker has after a crash. */
function survivors(type, how, waitMs = 0) {
  const run = async (wire, control) => {
    const s = new Session(wire);
    await s.call("a1", "queue.declare", { queue: "q", durable: true, arguments: { "x-queue-type": type } });
    await s.call("a1", "confirm.select");
    for (let i = 0; i < 10; i++)
      expect(await s.send("a", publishing("m".repeat(999), PERSISTENT), "one")).toMatchObject([{ name: "basic.ack" }]);
    await wire.sleep(waitMs);
    await restart(wire, control, how);
    return (await s.call("b1", "queue.declare", { queue: "q", passive: true }))[0].messageCount;
  };
  return simulated(run);
}

test("the broker loses confirmed messages only from a classic queue, in a power loss soon after them", async () => {
  expect(await survivors("classic", "powerLoss")).toBeLessThan(10);
  expect(await survivors("classic", "powerLoss", 31_000)).toBe(10);
  expect(await survivors("classic", "kill")).toBe(10);
  expect(await survivors("quorum", "powerLoss")).toBe(10);
});

test("a dead letter that must arrive, and has no route, is refused by name", () =>
  withQueue(async (s, control) => {
    const strategy = { "x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish" };
    const table = { "x-queue-type": "quorum", "x-dead-letter-exchange": "none", "x-message-ttl": 1, ...strategy };
    const causes = [];
    control.world.onObservation(UNDECIDED, (_host, _boot, { cause }) => causes.push(cause));
    await s.call("a1", "queue.declare", { queue: "r", durable: true, arguments: table });
    await s.call("a1", "basic.publish", { routingKey: "r", body: "m" });
    expect(causes).toEqual([expect.stringContaining("an at-least-once dead letter")]);
  }));

test("the seed decides how late a full quorum queue stops a publisher, unless that waits for each confirm", async () => {
  const table = { "x-queue-type": "quorum", "x-max-length": 2, "x-overflow": "reject-publish" };
  const frames = framesOf(1, "basic.publish", { routingKey: "full", body: "m" });
  const acceptedOf = (writes, seed) =>
    withQueue(
      async (s) => {
        await s.call("a1", "queue.declare", { queue: "full", durable: true, arguments: table });
        for (const write of writes) await s.send("a", write, "messages");
        await s.wire.sleep(100);
        const replies = await s.call("a1", "queue.declare", { queue: "full", passive: true });
        return replies.find(({ name }) => name === "queue.declare-ok").messageCount;
      },
      {},
      seed,
    );
  const counts = new Set();
  for (const seed of "123456") counts.add(await acceptedOf([frames.repeat(20)], seed));
  expect([counts.size > 2, Math.max(...counts)]).toEqual([true, 20]);
  expect(await acceptedOf(Array(6).fill(frames), "1")).toBe(3);
});

test("late confirms overtake each other, and cover each publish", () =>
  withQueue(async (s, control) => {
    const effects = await inject(s, control, { kind: "rabbitmq-late-confirms", perMillion: 500_000 });
    const confirms = await s.send("a", publishing("m").repeat(20), "messages", 500);
    const tags = confirms.map(({ deliveryTag }) => deliveryTag);
    expect(tags).not.toEqual(tags.toSorted((a, b) => a - b));
    for (let tag = 1; tag <= 20; tag++)
      expect(confirms.some(({ deliveryTag, multiple }) => (multiple ? tag <= deliveryTag : tag === deliveryTag))).toBe(
        true,
      );
    expect(effects()).toBe(1);
  }));

test("a forced close requeues the deliveries of its connection", () =>
  withQueue(async (s, control) => {
    await s.send("a", publishing("m") + framesOf(1, "basic.get", { queue: "q" }), "a delivery");
    const effects = await inject(s, control, { kind: "rabbitmq-close" });
    expect([await s.observe("close"), effects()]).toMatchObject([[{ name: "connection.close", code: 320 }], 1]);
    expect(await s.call("b1", "basic.get", { queue: "q" })).toMatchObject([{ body: "m", redelivered: true }]);
  }));

test("while it lasts, a forced close also hits a client that holds a delivery, but none that has settled it", () =>
  withQueue(async (s, control) => {
    await inject(s, control, { kind: "rabbitmq-close" });
    const client = await Client.open(s.wire);
    const taking = publishing("m") + framesOf(1, "basic.get", { queue: "q" });
    const states = [];
    for (const frames of [
      framesOf(1, "channel.open") + taking + framesOf(1, "basic.ack", { deliveryTag: 1 }),
      taking,
    ]) {
      client.write(frames);
      await s.wire.sleep(500);
      states.push(client.isOpen);
    }
    expect(states).toEqual([true, false]);
  }));

test("a cancellation spares exclusive queues, and clients that would not hear of it", () =>
  withQueue(async (s, control) => {
    await s.open("b", { isNotified: false });
    await s.call("b1", "basic.consume", { queue: "q" });
    await s.call("a1", "queue.declare", { exclusive: true });
    await s.call("a1", "basic.consume");
    expect((await inject(s, control, { kind: "rabbitmq-cancel" }))()).toBe(0);
    await s.call("a1", "basic.consume", { queue: "q", consumerTag: "shared" });
    expect((await inject(s, control, { kind: "rabbitmq-cancel" }))()).toBe(1);
    expect(await s.observe("cancel")).toMatchObject([{ name: "basic.cancel", consumerTag: "shared" }]);
  }));

test("the timeout for acknowledgements fires only after it has elapsed", () => {
  const run = async (s) => {
    await s.send("a", publishing("m") + framesOf(1, "basic.consume", { queue: "q" }), "a delivery");
    expect(await s.send("a", "", "before", 59_000)).toEqual([]);
    expect(await s.send("a", "", "after", 1_000)).toMatchObject([{ name: "channel.close", code: 406 }]);
    expect(await s.call("a1", "basic.get", { queue: "q" })).toMatchObject([{ body: "m", redelivered: true }]);
  };
  return withQueue(run, { consumerTimeoutMs: 60_000 });
});

test("a client gets heartbeats, and is dropped after two silent intervals", () =>
  simulated(async (wire) => {
    const client = await Client.open(wire, { heartbeat: 10 });
    await wire.sleep(19_000);
    expect([client.heartbeats > 1, client.isEnded]).toEqual([true, false]);
    await wire.sleep(7_000);
    expect(client.isEnded).toBe(true);
  }));

test("a topic matches as its recursive definition does", () => {
  const matches = ([part, ...parts], words) => {
    if (part === undefined) return words.length === 0;
    if (part === "#") return matches(parts, words) || (words.length > 0 && matches([part, ...parts], words.slice(1)));
    return words.length > 0 && ["*", words[0]].includes(part) && matches(parts, words.slice(1));
  };
  const words = (...all) => fc.array(fc.constantFrom(...all), { maxLength: 5 });
  const holds = (pattern, key) => matchesTopic(pattern.join("."), key.join(".")) === matches(pattern, key);
  fc.assert(fc.property(words("a", "b", "*", "#"), words("a", "b"), holds), { numRuns: 1_000 });
});

test("an invalid option is an error", () => {
  expect(() => rabbitmq({ port: 1 })).toThrow('has no option "port"');
  expect(() => rabbitmq({ consumerTimeoutMs: "5s" })).toThrow("must be a positive integer");
});
