// Handlers that hide their routes, among middleware that hides none.
const express = require(process.argv[2]);

const table = {};
const dispatch = (req, res) => (table[req.path] ?? (() => res.sendStatus(404)))(req, res);
const pass = (_req, _res, next) => next();
const app = express().use(express.json());
const early = { "DELETE /cache": (_req, res) => res.sendStatus(204) };
app.use((req, res, next) => (early[`${req.method} ${req.path}`] ?? pass)(req, res, next));
app.lock("/draft", (_req, res) => res.sendStatus(200));
app.all("/any", (req, res) => res.sendStatus(req.method === "PATCH" ? 200 : 405));
app.use("/assets", express.static("assets"));
app.use("/api", pass);
app.all("/api/*rest", pass);
app.post("/api/notes", (_req, res) => res.sendStatus(201));
app.all("/auth/*rest", dispatch);
app.use("/rpc", dispatch);
app.use("/wrapped", (req, res, next) => Promise.resolve(dispatch(req, res)).catch(next));
app.put(/^\/files\/\d+$/, dispatch);
app.post("/late/known", (_req, res) => res.sendStatus(201));
app.use("/late", (req, res, next) => (table[req.path] ?? pass)(req, res, next));
app.use((req, res) => res.status(404).send(`${req.url} was not found`));
app.use((_error, _req, res, _next) => res.sendStatus(500));
app.listen(80);
