import Fastify from "fastify";

const name = "notes";
const schema = { body: { type: "object", required: ["title"], properties: { title: { type: "string" } } } };
async function notes(app) {
  app.route({ method: "POST", url: `/${name}`, schema, handler: (_request, reply) => reply.code(201).send() });
  app.route({ method: ["DELETE"], url: `/${name}/:id`, handler: (_request, reply) => reply.code(404).send() });
}
await Fastify().register(notes, { prefix: "/api" }).listen({ port: 80, host: "0.0.0.0" });
