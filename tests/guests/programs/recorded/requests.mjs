/** Sends requests that touch no server, as the tests of Fastify and Hono applications do. */
import { createRequire } from "node:module";
import Fastify from "fastify";
import { Hono } from "hono";

export async function sendRequests() {
  const fastify = Fastify();
  fastify.post("/injected", async (request) => ({ id: 7, ...request.body }));
  fastify.delete("/injected/:id", async () => ({}));
  const { id } = (await fastify.inject({ method: "POST", url: "/injected", payload: { text: "a" } })).json();
  await fastify.inject().delete(`/injected/${id}`);

  for (const [name, App] of Object.entries({ imported: Hono, required: createRequire(import.meta.url)("hono").Hono })) {
    const app = new App();
    app.post(`/${name}`, async (c) => c.json({ id: 7, ...(await c.req.json()) }));
    app.delete(`/${name}/:id`, (c) => c.json({}));
    const init = { method: "POST", headers: { "content-type": "application/json" }, body: '{"text":"a"}' };
    const { id } = await (await app.request(`/${name}`, init)).json();
    await app.request(`/${name}/${id}`, { method: "DELETE" });
  }
}
