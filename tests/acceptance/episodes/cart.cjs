// Concurrent requests overwrite each other's session (connect-redis). With FIXED=1, the cart is a Redis list.
const express = require("express");
const session = require("express-session");
const { RedisStore } = require("connect-redis");

const client = require("redis")
  .createClient()
  .on("error", () => {});
const store = new RedisStore({ client });
const app = express().use(express.json(), session({ store, secret: "s", resave: false, saveUninitialized: false }));

app.post("/login", (req, res) => {
  Object.assign(req.session, { user: req.body.username, cart: [] });
  res.json({ user: req.body.username });
});
app.post("/cart", async (req, res) => {
  if (!req.session.user) return res.sendStatus(401);
  if (process.env.FIXED === "1") await client.rPush(`cart:${req.session.user}`, String(req.body.item));
  else req.session.cart.push(req.body.item);
  res.json({ isAdded: true });
});
client.connect().then(() => app.listen(3000));
