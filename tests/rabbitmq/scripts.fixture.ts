/** Commands for what random ones do not reach. Each script gets a session, and a prefix for its names. */
import { uint } from "../../servers/rabbitmq/fields.ts";
import { contentFrames, encodeFrame, methodFrame } from "../../servers/rabbitmq/frames.ts";
import { encodeMethod } from "../../servers/rabbitmq/methods.ts";

const REPLY_TO = "amq.rabbitmq.reply-to";

const declare = (s, queue, table = {}, more = {}) => {
  s.watched.add(queue);
  return s.call("a1", "queue.declare", { queue, durable: true, arguments: table, ...more });
};
const publish = (s, routingKey, body, properties = {}, waitMs = 0) =>
  s.call("a1", "basic.publish", { routingKey, body, properties }, waitMs);
const deadTo = (queue) => ({ "x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue });

const QUORUM = { "x-queue-type": "quorum" };
const TYPES = [{}, QUORUM];
const get = (s, queue, noAck = true) => s.call("a1", "basic.get", { queue, noAck });

/** For each argument of a queue, valid and invalid values. */
const VALUES = {
  "x-expires": [3_600_000, 315_360_000_001n],
  "x-message-ttl": [5, 315_360_000_001n],
  "x-dead-letter-strategy": ["at-least-once", "twice", 1],
  "x-max-length": [0, -1, "5"],
  "x-max-length-bytes": [9, -1],
  "x-max-in-memory-length": [0, -1],
  "x-max-in-memory-bytes": [0, true],
  "x-max-priority": [5, 256],
  "x-overflow": ["reject-publish", "reject", 1],
  "x-queue-mode": ["lazy", "eager"],
  "x-queue-version": [2, 3],
  "x-single-active-consumer": [true, false, "true"],
  "x-queue-type": ["classic", "quorum", "undefined", "other"],
  "x-quorum-initial-group-size": [3, 0],
  "x-delivery-limit": [5, -1],
  "x-queue-leader-locator": ["balanced", "random", "min-masters", "near"],
  "x-max-age": ["1D"],
  "x-stream-max-segment-size-bytes": [1],
  "x-stream-filter-size-bytes": [32],
  "x-initial-cluster-size": [1],
  "x-unknown": [1],
};

const publishing = methodFrame(1, "basic.publish", { routingKey: "none" });
const header = (size) => encodeFrame(2, 1, `${uint(60, 2)}\0\0${uint(size, 8)}\0\0`);

/** What an open connection with the channel 1 must refuse, and the code of its error. */
export const BAD_FRAMES = {
  "an oversized frame": [501, `\x01\0\x01${uint(200_000, 4)}${"x".repeat(200_001)}`],
  "a wrong end marker": [501, `${methodFrame(1, "basic.qos").slice(0, -1)}x`],
  "an unknown type of frame": [501, encodeFrame(9, 1, "")],
  "a truncated method": [501, encodeFrame(1, 1, encodeMethod("queue.declare", { queue: "abc" }).slice(0, 8))],
  "a body without a method": [505, encodeFrame(3, 1, "a")],
  "a method in place of a header": [505, publishing + methodFrame(1, "basic.qos")],
  "a header in place of a body": [505, publishing + header(1) + header(1)],
  "a channel that is not open": [504, methodFrame(7, "basic.qos")],
  "a channel that is open already": [504, methodFrame(1, "channel.open")],
  "a method of a channel on channel 0": [504, methodFrame(0, "basic.qos")],
};

/** The real broker keeps waiting for the end of such a body. */
export const LONG_BODY = publishing + header(1) + encodeFrame(3, 1, "ab");
/** The real broker gives the same error, but only after the whole body. */
export const OVERSIZED_MESSAGE = publishing + header(16_777_217);

export const SCRIPTS = {
  async *"bad frames"(s) {
    for (const [name, [, frames]] of Object.entries(BAD_FRAMES)) {
      await s.call("a1", "basic.qos");
      await s.send("a", frames, name);
    }
    yield "stop";
  },

  async *"invalid declarations"(s, q) {
    const tables = [
      { "x-message-ttl": "5" },
      { "x-message-ttl": -1 },
      { "x-expires": 0 },
      { "x-dead-letter-exchange": 1 },
      { "x-dead-letter-routing-key": "k" },
    ];
    for (const table of tables) await declare(s, q, table);
    await declare(s, q, { "x-ha-policy": "all", "x-expires": 3_600_000, "x-queue-type": "classic" });
    for (const table of [{ "x-expires": 3_600_000 }, {}, { "x-expires": 5 }]) await declare(s, q, table);
    for (const name of ["", "amq.direct", "amq.other", q]) {
      await s.call("a1", "queue.bind", { queue: q, exchange: name, routingKey: q });
      await s.call("a1", "exchange.declare", { exchange: name, passive: true });
      await s.call("a1", "exchange.declare", { exchange: name, type: "direct", durable: true });
      await s.call("a1", "exchange.delete", { exchange: name });
    }
    await s.call("a1", "exchange.declare", { exchange: q, type: "other" });
    await s.call("a1", "queue.declare", { queue: "amq.mine" });
    await s.call("a1", "queue.declare", { queue: q + "n".repeat(220), passive: true });
    await s.call("a1", "queue.bind", { queue: q, exchange: "amq.headers", arguments: { "x-match": "some" } });
    yield "stop";
  },

  async *"arguments of queues"(s, q) {
    const declare = (table, more) =>
      s.call("a1", "queue.declare", { queue: q, durable: true, arguments: table, ...more });
    for (const type of TYPES)
      for (const [name, values] of Object.entries(VALUES))
        for (const value of values) {
          const [reply] = await declare({ ...type, [name]: value });
          if (reply.code !== undefined) continue;
          for (const other of [type, { ...type, [name]: values[0] }]) await declare(other);
          await s.call("a1", "queue.delete", { queue: q });
        }
    for (const flags of [{ durable: false }, { exclusive: true }, { autoDelete: true }, { queue: "" }])
      await declare(QUORUM, flags);
    for (const type of TYPES) {
      await declare({ ...type, "x-single-active-consumer": true });
      await get(s, q);
      for (const table of [{ "x-priority": "1" }, { "x-stream-offset": "first" }])
        await s.call("a1", "basic.consume", { queue: q, arguments: table });
      await s.call("a1", "basic.consume", { queue: q, exclusive: true });
      await s.call("a0", "connection.close");
      for (const flags of [{ ifUnused: true }, { ifEmpty: true }, {}])
        await s.call("a1", "queue.delete", { queue: q, ...flags });
    }
    yield "stop";
  },

  async *"delivery limit"(s, q) {
    await declare(s, `${q}.dead`);
    await declare(s, q, { ...QUORUM, ...deadTo(`${q}.dead`) });
    await publish(s, q, "poison");
    await s.call("b1", "basic.consume", { queue: q, consumerTag: "c" });
    for (let deliveryTag = 1; deliveryTag <= 21; deliveryTag++)
      await s.call("b1", "basic.nack", { deliveryTag, requeue: true });
    await get(s, `${q}.dead`);
    yield "stop";
  },

  async *"length limits and priorities"(s, q) {
    await declare(s, `${q}.dead`);
    await s.call("a1", "confirm.select");
    for (const type of [{ "x-max-priority": 5 }, QUORUM])
      for (const overflow of ["drop-head", "reject-publish", "reject-publish-dlx"]) {
        await declare(s, q, { ...type, "x-max-length": 5, "x-overflow": overflow, ...deadTo(`${q}.dead`) });
        for (const [i, priority] of [0, 9, 3, 5, 7, 0, 6, 1].entries()) await publish(s, q, `m${i}`, { priority });
        for (let i = 0; i < 8; i++) {
          await get(s, q);
          if (i < 3) await publish(s, q, `n${i}`);
          await get(s, `${q}.dead`);
        }
        await s.call("a1", "queue.delete", { queue: q });
      }
    yield "stop";
  },

  async *"choice of the consumer"(s, q) {
    const single = { "x-single-active-consumer": true };
    for (const table of [...TYPES, single, { ...QUORUM, ...single }]) {
      // A real quorum queue does not count the consumers that wait.
      if (Object.keys(table).length > 1) s.ignored.add("consumerCount");
      await declare(s, q, table);
      for (const [i, place] of ["b1", "b2", "b3"].entries()) {
        const priority = "x-single-active-consumer" in table ? {} : { "x-priority": i };
        await s.call(place, "basic.qos", { prefetchCount: 2 });
        await s.call(place, "basic.consume", { queue: q, consumerTag: "c", arguments: priority });
      }
      for (let i = 0; i < 3; i++) await publish(s, q, `m${i}`);
      await s.call("b1", "channel.close");
      await publish(s, q, "last");
      await s.call("a1", "queue.delete", { queue: q });
      await s.call("b0", "connection.close");
    }
    yield "stop";
  },

  async *"alternate exchanges"(s, q) {
    const exchange = (name, other) =>
      s.call("a1", "exchange.declare", {
        ...{ exchange: q + name, type: "direct" },
        arguments: other === undefined ? {} : { "alternate-exchange": other },
      });
    for (const other of [1, `${q}b`, `${q}c`, undefined]) await exchange("a", other);
    await exchange("b", `${q}a`);
    await declare(s, q);
    await s.call("a1", "queue.bind", { queue: q, exchange: `${q}b`, routingKey: "k" });
    for (const routingKey of ["k", "none"])
      await s.call("a1", "basic.publish", { exchange: `${q}a`, routingKey, mandatory: true, body: "m" });
    await exchange("d", "");
    await s.call("a1", "basic.publish", { exchange: `${q}d`, routingKey: q, mandatory: true, body: "m" });
    await get(s, q);
    yield "stop";
  },

  async *"invalid calls"(s, q) {
    await declare(s, q);
    for (const properties of [
      { expiration: "soon" },
      { expiration: "-1" },
      { expiration: "1.5" },
      { expiration: "315360000001" },
      { userId: "other" },
      { userId: "guest" },
    ])
      await publish(s, q, "m", properties);
    await s.call("a1", "basic.publish", { routingKey: q, immediate: true, body: "" });
    await s.call("a1", "basic.qos", { prefetchSize: 1 });
    await s.call("a1", "basic.get", { queue: "" });
    await s.call("a1", "basic.ack", { multiple: true });
    await s.call("a1", "basic.ack", { deliveryTag: 5, multiple: true });
    for (let i = 0; i < 2; i++) await s.call("a1", "basic.consume", { queue: q, consumerTag: "same" });
    yield "stop";
  },

  async *"generated names and the end of a connection"(s, q) {
    await s.call("b1", "queue.declare", { exclusive: true });
    await s.call("b1", "queue.bind", { exchange: "amq.topic", routingKey: `${q}.*` });
    await s.call("b1", "basic.consume", {});
    await s.call("a1", "basic.publish", { exchange: "amq.topic", routingKey: `${q}.a`, body: "x".repeat(300_000) });
    await declare(s, q);
    await declare(s, `${q}.auto`, {}, { autoDelete: true });
    await publish(s, q, "", { contentType: "a", messageId: "b", timestamp: uint(5, 8), type: "c", appId: "d" });
    for (const queue of [q, `${q}.auto`]) await s.call("b2", "basic.consume", { queue, consumerTag: queue });
    await s.call("b0", "connection.close");
    await s.call("a1", "basic.publish", { exchange: "amq.topic", routingKey: `${q}.a`, mandatory: true, body: "y" });
    yield "stop";
  },

  async *"several consumers"(s, q) {
    await declare(s, q);
    for (const place of ["b1", "b2", "b3"]) await s.call(place, "basic.consume", { queue: q, consumerTag: "c" });
    for (let i = 0; i < 4; i++) await publish(s, q, `m${i}`);
    await s.call("b1", "basic.cancel", { consumerTag: "c" });
    for (let i = 4; i < 6; i++) await publish(s, q, `m${i}`);
    await s.call("a1", "queue.delete", { queue: q });
    yield "stop";
  },

  async *expiry(s, q) {
    const [work, wait] = [`${q}.work`, `${q}.wait`];
    await declare(s, work, deadTo(wait));
    await declare(s, wait, { "x-message-ttl": 20, ...deadTo(work) });
    await s.call("b1", "basic.consume", { queue: work, consumerTag: "c" });
    await publish(s, wait, "m", { expiration: "10" }, 100);
    for (const deliveryTag of [1, 2]) await s.call("b1", "basic.reject", { deliveryTag }, 100);
    const deaths = [{ count: 5, queue: wait, reason: "expired" }];
    await publish(s, wait, "republished", { headers: { "x-death": deaths } }, 100);
    await s.call("b1", "channel.close");
    await declare(s, q, deadTo(q));
    await publish(s, q, "first", { expiration: "3600000" });
    await publish(s, q, "behind the first", { expiration: "1" }, 100);
    await s.call("a1", "basic.get", { queue: q, noAck: true }, 100);
    s.watched.add(`${q}.unused`);
    await s.call("a1", "queue.declare", { queue: `${q}.unused`, arguments: { "x-expires": 1 } }, 300);
    yield "stop";
  },

  async *"direct reply-to"(s, q) {
    await declare(s, q);
    await publish(s, q, "early", { replyTo: REPLY_TO });
    await s.call("a1", "queue.declare", { queue: REPLY_TO });
    for (const noAck of [false, true, true, true]) await s.call("a1", "basic.consume", { queue: REPLY_TO, noAck });
    await publish(s, q, "request", { replyTo: REPLY_TO });
    await s.call("b1", "basic.get", { queue: q, noAck: true });
    const routingKey = s.clients.b.received.replyTo;
    const reply = methodFrame(1, "basic.publish", { routingKey }) + contentFrames(1, { body: "reply", properties: {} });
    await s.send("b", methodFrame(1, "queue.declare", { queue: routingKey, passive: true }) + reply, "a reply");
    await s.call("a1", "channel.close");
    await s.send("b", reply, "a late reply");
    yield "stop";
  },

  async *restarts(s, q) {
    const queues = [q, `${q}.transient`];
    for (const how of ["stop", "kill"]) {
      await s.call("a1", "confirm.select");
      await s.call("a1", "exchange.declare", { exchange: q, type: "fanout", durable: true });
      for (const queue of queues) {
        await declare(s, queue + how, {}, { durable: !queue.endsWith("transient") });
        await s.call("a1", "queue.bind", { queue: queue + how, exchange: q });
      }
      for (const deliveryMode of [2, 1, 2])
        await s.call("a1", "basic.publish", {
          exchange: q,
          body: `mode ${deliveryMode}`,
          properties: { deliveryMode },
        });
      await s.call("a1", "basic.get", { queue: q + how });
      yield how;
      await s.call("a1", "confirm.select");
      await s.call("a1", "basic.publish", { exchange: q, body: "after" });
      for (const queue of queues) {
        for (let i = 0; i < 5; i++) await s.call("a1", "basic.get", { queue: queue + how, noAck: true });
        await s.call("a1", "queue.delete", { queue: queue + how });
      }
    }
  },
};
