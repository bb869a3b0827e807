import { json } from "node:stream/consumers";
import Router from "@koa/router";
import Koa from "koa";

const name = "notes";
const notes = new Router();
notes.post(`/${name}`, async (ctx) => {
  ctx.request.body = await json(ctx.req);
  ctx.status = ctx.request.body.title ? 201 : 422;
});
notes.delete(`/${name}/:id`, () => {});
new Koa().use(new Router({ prefix: "/api" }).use(notes.routes()).routes()).listen(80);
