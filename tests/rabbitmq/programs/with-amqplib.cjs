// What patterns.cjs needs of a client. Its RPC has a queue for the replies.
const amqp = require("amqplib");

exports.open = async () => {
  const channel = await (await amqp.connect("amqp://rabbit")).createConfirmChannel();
  channel.on("error", () => {});
  const ownQueue = async () => (await channel.assertQueue("", { exclusive: true })).queue;
  const work = async (queue, handle) => {
    await channel.assertQueue(queue, { durable: true });
    await channel.prefetch(1);
    await channel.consume(queue, async (message) => {
      await handle(String(message.content), message.properties);
      channel.ack(message);
    });
  };
  return {
    work,
    publish: (exchange, key, text) =>
      new Promise((resolve, reject) => {
        channel.publish(exchange, key, Buffer.from(text), { persistent: true }, (error) =>
          error ? reject(error) : resolve(),
        );
      }),
    subscribe: async (exchange, patterns, receive) => {
      await channel.assertExchange(exchange, exchange, { durable: false });
      const queue = await ownQueue();
      for (const pattern of patterns) await channel.bindQueue(queue, exchange, pattern);
      await channel.consume(queue, ({ content }) => receive(String(content)), { noAck: true });
    },
    serve: (queue, answer) =>
      work(queue, (text, { replyTo, correlationId }) =>
        channel.sendToQueue(replyTo, Buffer.from(answer(text)), { correlationId }),
      ),
    call: async (queue, text) => {
      const replyTo = await ownQueue();
      channel.sendToQueue(queue, Buffer.from(text), { replyTo, correlationId: text });
      const reply = await new Promise((resolve) => channel.consume(replyTo, resolve, { noAck: true }));
      return reply.properties.correlationId === text ? String(reply.content) : "another reply";
    },
  };
};
