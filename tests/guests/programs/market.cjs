/** A market behind a login, whose errors say little. With the argument "cookie" it has sessions and CSRF tokens. */
const express = require("express");

const usesCookies = process.argv[2] === "cookie";
const [users, sessions, wallets, products, orders, hits] = Array.from({ length: 6 }, () => new Map());
const add = (table, row) => {
  const id = crypto.randomUUID();
  return table.set(id, { id, ...row }).get(id);
};
const need = (condition, status = 400) => {
  if (!condition) throw Object.assign(new Error("no"), { status });
};
const found = (table, id) => table.get(id) ?? need(false, 404);

const app = express().use(express.json(), (req, res, next) => {
  need(hits.set(req.ip, (hits.get(req.ip) ?? 0) + 1).get(req.ip) <= 5, 429);
  req.session = sessions.get(usesCookies ? req.headers.cookie?.slice(4) : req.get("x-token"));
  if (usesCookies && req.session === undefined) res.cookie("sid", (req.session = add(sessions, {})).id);
  need(!usesCookies || req.method === "GET" || req.get("x-csrf-token") === `c${req.session.id}`, 403);
  next();
});
if (usesCookies) app.get("/csrf", (req, res) => res.json({ csrfToken: `c${req.session.id}` }));

const signUp = ({ user }) => {
  need(user.email.includes("@") && user.password.length >= 8 && user.password === user.passwordAgain);
  need(![...users.values()].some(({ email }) => email === user.email), 409);
  return { id: add(users, { email: user.email, password: user.password }).id };
};
const logIn = (given) => [...users.values()].find((user) => user.email === given.email && user.password === given.password);
app.post("/signup", (req, res) => res.status(201).json(signUp(req.body)));
app.post("/login", (req, res) => {
  const user = logIn(req.body) ?? need(false, 401);
  const { id } = Object.assign(req.session ?? add(sessions, {}), { user });
  res.json(usesCookies ? {} : { data: { token: id } });
});

const parcels = new Map();
const parcel = ({ weight, labels }) => ({ weight, labels });
app.post("/parcels", (req, res) => {
  need(req.query.key === process.env.DEPOT_KEY, 401);
  need(req.body.weight > 0);
  res.status(201).json(add(parcels, { ...parcel(req.body), trackingId: crypto.randomUUID() }));
});
app.post("/scans", (req, res) => {
  need(req.get("authorization") === `Bearer ${process.env.CARRIER_TOKEN}`, 401);
  need(["lost", "arrived"].includes(req.body.status));
  const scanned = [...parcels.values()].find((each) => each.trackingId === req.body.trackingId) ?? need(false, 404);
  res.json((scanned.status ??= req.body.status));
});
app.post("/parcels/:id/collect", (req, res) => res.json(found(parcels, req.params.id).status === "arrived" || need(false, 409)));
app.post("/parcels/:id/pack", (req, res) => res.json(found(parcels, req.params.id) !== found(parcels, req.body.outerId) || need(false)));

app.use((req, _res, next) => {
  req.user = req.session?.user ?? need(false, 401);
  next();
});
app.post("/logout", (req, res) => res.json(sessions.delete(req.session.id)));
app.delete("/me", (req, res) => res.json(users.delete(req.user.id)));
app.post("/users/:id/follow", (req, res) => res.json(found(users, req.params.id) !== req.user || need(false)));

const order = ({ items, delivery }) => {
  need(["mail", "pickup"].includes(delivery) && items.length > 0);
  return items.map((item) => (found(products, item.productId) && item.quantity > 0 ? item.productId : need(false)));
};
app.post("/orders", (req, res) => {
  need(req.get("Idempotency-Key"));
  res.status(201).json({ order: add(orders, { products: order(req.body), isOpen: true }) });
});
for (const action of ["cancel", "pay"])
  app.post(`/orders/:orderId/${action}`, (req, res) => {
    need(found(orders, req.params.orderId).isOpen, 409);
    res.json(Object.assign(orders.get(req.params.orderId), { isOpen: false }));
  });

const product = ({ title, price, shelf }) => {
  need(title.length > 3 && price > 0 && shelf > 0);
  return { title, price, shelf };
};
app.post("/products", (req, res) => res.status(201).json(add(products, product(req.body))));
app.get("/products", (_req, res) => res.json([...products.values()]));
app.patch("/products/:id", (req, res) => res.json(Object.assign(found(products, req.params.id), req.body)));
app.delete("/products/:id", (req, res) => {
  need(![...orders.values()].some((each) => each.products.includes(req.params.id)), 409);
  res.json(products.delete(found(products, req.params.id).id));
});

const transfer = ({ from, to, amount }, user) => {
  need(found(wallets, from).owner === user.id && found(wallets, to).owner !== user.id && amount > 0);
  return {};
};
app.post("/wallets", (req, res) => res.status(201).json(add(wallets, { owner: req.user.id })));
app.post("/transfers", (req, res) => res.status(201).json(transfer(req.body, req.user)));

app.post("/coupons/:code/redeem", (_req, res) => res.sendStatus(500));
app.post("/notes", () => process.exit(7));
app.use((error, _req, res, _next) => res.sendStatus(error.status ?? 500)).listen(80);
