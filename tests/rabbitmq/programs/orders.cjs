// A service that accepts an order once the broker has confirmed it, and consumes the orders itself.
const { Connection } = require("rabbitmq-client");

const rabbit = new Connection(process.env.AMQP_URL).on("error", () => {});
const publisher = rabbit.createPublisher({ confirm: true, queues: [{ queue: "orders", durable: true }] });
const orders = [];
rabbit
  .createConsumer({ queue: "orders", queueOptions: { durable: true } }, ({ body }) => void orders.push(body))
  .on("error", () => {});

require("node:http")
  .createServer(async (request, response) => {
    if (request.url !== "/orders") return response.writeHead(404).end();
    if (request.method === "GET") return response.end(JSON.stringify({ isBusy: orders.length > 1_000 }));
    const body = Buffer.concat(await request.toArray()).toString();
    const status = await publisher.send({ routingKey: "orders", durable: true }, body).then(
      () => 202,
      () => 503,
    );
    response.writeHead(status).end();
  })
  .listen(8080);
