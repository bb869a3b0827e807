// A correct worker with rabbitmq-client, which reconnects and renews its consumer by itself.
const { Connection } = require("rabbitmq-client");

const rabbit = new Connection({ url: "amqp://guest:guest@rabbit", heartbeat: 5, retryHigh: 2_000 });
rabbit.on("error", () => {});
const publisher = rabbit.createPublisher({ confirm: true, maxAttempts: 3, queues: [{ queue: "jobs", durable: true }] });

exports.enqueue = (job) => publisher.send({ routingKey: "jobs", durable: true }, job);
exports.work = (handle) => {
  const options = { queue: "jobs", queueOptions: { durable: true }, qos: { prefetchCount: 4 } };
  rabbit.createConsumer(options, async ({ body }) => void (await handle(body))).on("error", () => {});
};
