// What patterns.cjs needs of a client. Its RPC uses direct reply-to, and its connections TLS.
const { once } = require("node:events");
const { Connection } = require("rabbitmq-client");

exports.open = async () => {
  const rabbit = new Connection("amqps://guest:guest@rabbit");
  const [publisher, caller] = [rabbit.createPublisher({ confirm: true }), rabbit.createRPCClient({ confirm: true })];
  const consume = (options, handle) => once(rabbit.createConsumer(options, handle), "ready");
  return {
    publish: (exchange, routingKey, text) => publisher.send({ exchange, routingKey, durable: true }, text),
    work: (queue, handle) =>
      consume({ queue, queueOptions: { durable: true }, qos: { prefetchCount: 1 } }, ({ body }) => handle(body)),
    subscribe: (exchange, patterns, receive) => {
      const queueBindings = patterns.map((routingKey) => ({ exchange, routingKey }));
      const options = { queueOptions: { exclusive: true }, exchanges: [{ exchange, type: exchange }], queueBindings };
      return consume(options, ({ body }) => void receive(body));
    },
    serve: (queue, answer) => consume({ queue }, ({ body }, reply) => reply(answer(body))),
    call: async (queue, text) => (await caller.send(queue, text)).body,
  };
};
