// Requests reach one port and one of the two channels.
const express = require("express");
const redis = new (require("ioredis"))("redis://cache");

redis.duplicate().subscribe("hits", "payments");
const app = express().post("/hits", async (_, res) => {
  setTimeout(() => redis.incr("later"), 900_000);
  res.json(await redis.publish("hits", "1"));
});
app.listen(3000).on("upgrade", (_, socket) => socket.end("HTTP/1.1 101 OK\r\n\r\n"));
express().post("/credits", (_, res) => res.end()).listen(9100);
require("node:http").createServer((_, res) => res.end()).listen(2000);
