/**
 * Random commands on two connections. The real broker's queues are separate processes, so the script avoids what would
 * race there: a channel consumes only one queue, and each queue has a dead-letter queue of its own.
 */
import type { Session } from "./session.fixture.ts";
import { Random } from "../../sim/random.ts";

const KEYS = ["", "a", "b", "a.b", "a.b.c", "b.a"];
const PATTERNS = [...KEYS, "#", "*", "a.*", "#.c", "a.#", "*.#.b"];
const HEADERS = [{}, { k: 1 }, { k: "1", j: true }, { k: 1, j: true }];

export async function* randomScript(session: Session, seed: string, steps: number) {
  const commands = new Commands(session, seed);
  await commands.declareAll();
  for (let i = 0; i < steps; i++) await commands.next();
  await commands.closeConsumers();
  yield "stop";
  // From now on, the real broker sets this flag on some new messages, and omits it on some that a client has requeued.
  session.ignored.add("redelivered");
  await commands.readAll();
  for (let i = 0; i < steps / 2; i++) await commands.next();
  await commands.readAll();
}

class Commands {
  constructor(session: Session, seed: string) {
    this.session = session;
    this.random = new Random(seed, "commands");
    this.sources = [0, 1, 2].map((i) => `${seed}.q${i}`);
    this.queues = [...this.sources, `${this.sources[0]}.dead`];
    this.exchanges = [0, 1, 2].map((i) => `${seed}.x${i}`);
    /** By channel, the tags of its open deliveries. */
    this.tags = new Map();
    this.hasQuorum = this.chance(60);
    // A real quorum queue also counts a channel that holds a message of `basic.get` or of a cancelled consumer.
    if (this.hasQuorum) session.ignored.add("consumerCount");
    this.usual = new Map([
      ...this.queues.map((queue) => [queue, this.queueDefinition(queue)]),
      ...this.exchanges.map((exchange) => [exchange, this.exchangeDefinition(exchange)]),
    ]);
    this.count = 0;
    for (const queue of this.queues) session.watched.add(queue);
  }

  chance = (percent) => this.random.chance(percent * 10_000);
  pick = (items) => this.random.pick(items);

  queueDefinition(queue) {
    const { chance, pick } = this;
    const isSource = this.sources.includes(queue);
    const table = {
      ...(queue === this.sources[0] && { "x-dead-letter-exchange": "", "x-dead-letter-routing-key": `${queue}.dead` }),
      ...(isSource && chance(15) && { "x-message-ttl": pick([0, 3_600_000]) }),
      ...(isSource && chance(40) && pick([{ "x-max-length": pick([0, 2, 5]) }, { "x-max-length-bytes": 8 }])),
      ...(isSource && chance(50) && { "x-overflow": pick(["drop-head", "reject-publish", "reject-publish-dlx"]) }),
    };
    // The real broker carries a part of the delivery count over to a quorum queue of dead letters.
    if (this.hasQuorum && isSource && chance(60)) {
      const limit = chance(50) && { "x-delivery-limit": pick([0, 1, -1]) };
      return { queue, durable: chance(95), arguments: { ...table, "x-queue-type": "quorum", ...limit } };
    }
    if (chance(25)) table["x-max-priority"] = 2;
    const flags = { durable: chance(70), exclusive: chance(12), autoDelete: chance(15) };
    return { queue, ...flags, arguments: table };
  }

  exchangeDefinition(exchange) {
    const { chance, pick } = this;
    const type = pick(["direct", "fanout", "topic", "topic", "headers"]);
    return { exchange, type, durable: true, autoDelete: chance(15), internal: chance(8) };
  }

  async call(place, name, values) {
    if (!this.session.clients[place[0]]?.channels.has(Number(place[1]))) this.tags.set(place, []);
    const events = await this.session.call(place, name, values);
    for (const { at, name, deliveryTag } of events)
      if (/deliver|get-ok/.test(name)) this.tags.get(at).push(deliveryTag);
    return events;
  }

  async declareAll() {
    for (const queue of this.queues) await this.call("a1", "queue.declare", this.usual.get(queue));
    for (const exchange of this.exchanges) await this.call("a1", "exchange.declare", this.usual.get(exchange));
    for (let i = 0; i < 5; i++) await this.call("a1", "queue.bind", this.binding());
  }

  /** At a shutdown, the real broker's connections and queues end in no fixed order. */
  async closeConsumers() {
    for (const [name, { channels }] of Object.entries(this.session.clients))
      for (const channel of [...channels]) await this.call(name + channel, "channel.close", {});
  }

  async readAll() {
    for (const exchange of this.exchanges) await this.call("a1", "exchange.declare", { exchange, passive: true });
    for (const queue of this.queues)
      for (let i = 0; i < 4; i++) await this.call("a1", "basic.get", { queue, noAck: true });
  }

  binding() {
    const { pick } = this;
    const table = this.chance(40) ? { ...pick(HEADERS), "x-match": pick(["all", "any"]) } : {};
    return { queue: pick(this.sources), exchange: pick(this.exchanges), routingKey: pick(PATTERNS), arguments: table };
  }

  async publish(place) {
    const { chance, pick } = this;
    const exchange = chance(50) ? "" : pick(this.exchanges);
    const properties = {
      deliveryMode: pick([1, 2, 2]),
      ...(chance(50) && { headers: pick(HEADERS) }),
      ...(chance(30) && { priority: pick([0, 1, 3, 5]), correlationId: "é", expiration: "3600000" }),
    };
    const routingKey = pick(exchange === "" ? this.sources : KEYS);
    await this.call(place, "confirm.select", {});
    return this.call(place, "basic.publish", {
      exchange,
      routingKey,
      mandatory: chance(40),
      properties,
      body: `m${++this.count}`,
    });
  }

  settle(place) {
    const { chance, pick } = this;
    const [at, tags] = pick([...this.tags].filter(([, each]) => each.length > 0).concat([[place, [1]]]));
    const [deliveryTag] = tags.splice(this.random.below(tags.length), 1);
    const name = pick(["basic.ack", "basic.nack", "basic.reject"]);
    const multiple = name !== "basic.reject" && chance(20);
    if (multiple)
      this.tags.set(
        at,
        tags.filter((tag) => tag > deliveryTag),
      );
    return this.call(at, name, { deliveryTag, multiple, requeue: chance(50) });
  }

  next() {
    const { chance, pick, usual } = this;
    const index = this.random.below(this.queues.length);
    const [queue, exchange, client] = [this.queues[index], pick(this.exchanges), pick(["a", "b"])];
    const [place, consuming] = [`${client}1`, `${client}${index + 2}`];
    const consumer = { queue, consumerTag: `c${this.count++}`, noAck: chance(15), exclusive: chance(10) };
    const choices = [
      [30, () => this.publish(place)],
      [22, () => this.settle(consuming)],
      [8, () => this.call(consuming, "basic.get", { queue, noAck: chance(20) })],
      [7, () => this.consume(consuming, consumer)],
      [2, () => this.call(consuming, "basic.cancel", { consumerTag: this.lastConsumers?.[consuming] ?? "none" })],
      [7, () => this.call(place, "queue.declare", chance(80) ? usual.get(queue) : this.queueDefinition(queue))],
      [
        4,
        () =>
          this.call(place, "exchange.declare", chance(80) ? usual.get(exchange) : this.exchangeDefinition(exchange)),
      ],
      [6, () => this.call(place, "queue.bind", (this.lastBinding = this.binding()))],
      [2, () => this.call(place, "queue.unbind", this.lastBinding ?? this.binding())],
      [1, () => this.call(place, "queue.purge", { queue })],
      [2, () => this.call(place, "queue.delete", { queue, ifUnused: chance(30), ifEmpty: chance(30) })],
      [1, () => this.call(place, "exchange.delete", { exchange, ifUnused: chance(50) })],
      [3, () => this.call(consuming, "channel.close", {})],
    ];
    return pick(choices.flatMap(([weight, choice]) => Array(weight).fill(choice)))();
  }

  /** Each queue has one consumer at a time, since the turns of several depend on the timing of their credit. */
  async consume(place, consumer) {
    const counts = this.session.steps.at(-1).queues[consumer.queue];
    if (/ [1-9] consumers/.test(counts) && !consumer.exclusive) return;
    this.lastConsumers = { ...this.lastConsumers, [place]: consumer.consumerTag };
    await this.call(place, "basic.qos", { prefetchCount: this.pick([0, 1, 2]) });
    await this.call(place, "basic.consume", consumer);
  }
}
