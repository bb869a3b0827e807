import { serve } from "@hono/node-server";
import { Hono } from "hono";

const name = "notes";
const notes = new Hono().use("/:id", (_c, next) => next());
notes.post("/", async (c) => {
  const { title } = await c.req.json();
  return c.body(null, title ? 201 : 422);
});
notes.delete("/:id{[0-9]+}", (c) => c.notFound());
serve({ fetch: new Hono().basePath("/api").route(`/${name}`, notes).fetch, port: 80 });
