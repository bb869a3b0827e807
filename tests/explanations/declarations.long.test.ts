/** The explanation of a message that RabbitMQ drops, because a restart has lost the exchange's binding. */
import { expect, test } from "vitest";
import { wholeStory } from "../../explain/story/whole.ts";
import { rabbitmq } from "../../servers/rabbitmq/program.ts";
import { set } from "../../workloads/index.ts";
import { framesOf, Session } from "../rabbitmq/session.fixture.ts";
import { call, explained } from "./small.fixture.ts";

/** Declares the exchange and the queue for each element, but binds them only for the first. */
function participant(host) {
  const wire = {
    connect: (onData, onEnd) =>
      host.net.connect({ host: "rabbit", port: 5672 }, () => ({ onData, onEnd, onClose: onEnd })),
    sleep: (ms) => host.timers.sleep(1000 * (ms + 5)),
    until: async (condition) => {
      for (let ms = 1; ms < 1000 && !condition(); ms *= 2) await host.timers.sleep(1000 * ms);
    },
  };
  const added: string[] = [];
  const add = async (body) => {
    const session = new Session(wire);
    await session.call("a1", "exchange.declare", { exchange: "work", type: "direct" });
    await session.call("a1", "queue.declare", { queue: "jobs", durable: true });
    if (added.push(body) === 1)
      await session.call("a1", "queue.bind", { queue: "jobs", exchange: "work", routingKey: "job" });
    await session.send(
      "a",
      framesOf(1, "basic.publish", { exchange: "work", routingKey: "job", body, properties: {} }),
      "",
    );
  };
  return { add, read: () => added.filter((each) => each !== "e71") };
}

test("the steps have the lost exchange and the dropped message, and the story has the declarations", async () => {
  const subject = set({ servers: { rabbit: rabbitmq() }, participant, participants: 1, faults: { servers: ["kill"] } });
  const kill = { kind: "kill", hosts: ["rabbit"], atUs: 900_000, forUs: 1000 };
  const { text, recording } = await explained(
    subject,
    [call("add", "e70", 100_000), call("add", "e71", 700_000)],
    [kill],
  );
  expect(text).toMatch(
    /rabbit starts without the exchange work and its bindings, because it is not durable.*routes a message for work with key "job" to no queue: e71/s,
  );
  const story = wholeStory(recording).join("\n");
  for (const words of [
    "exchange.declare work (direct, not durable)",
    "queue.declare jobs (durable)",
    "channel.open",
    "(not persistent): e70",
  ])
    expect(story).toContain(words);
});
