import { expect, test } from "vitest";
import { candidatesOf } from "./candidates.ts";

const asked = (...sources: string[]): string[] => candidatesOf(sources).map(({ method, path }) => `${method} ${path}`);

test("routes of a router are found, also below where it is mounted, with a value for each parameter", () => {
  const source = `
    router.get("/items/:id", show); router.post('/items', add);
    app.use("/api/", router); app.delete(\`/all\`, clear);`;
  const found = asked(source);
  expect(found).toEqual(expect.arrayContaining(["GET /items/1", "GET /api/items/1", "POST /api/items", "DELETE /all"]));
  expect(found.at(-1)).toMatch(/^DELETE/);
});

test("a service without a router is asked for every path and method that its text names", () => {
  expect(asked(`if (request.url === "/note" && request.method === "PUT") save();`)).toEqual([
    "GET /",
    "GET /note",
    "PUT /",
    "PUT /note",
  ]);
});

test("the fields that a service takes out of a body are sent", () => {
  const [candidate] = candidatesOf([
    `app.post("/", (req) => { const { title, done = false } = req.body; use(req.body.by); })`,
  ]).filter(({ method }) => method === "POST");
  expect(candidate?.bodies[0]).toEqual({ by: "$id", title: "$id", done: "$id" });
});

test("a route's body follows its own schema, and it sends the idempotency key that the service reads", () => {
  const source = `
    const Payment = z.object({ accountId: z.string(), amount: z.number(), isTest: z.boolean() });
    app.post("/payments", (c) => pay(Payment.parse(c), c.req.header("Idempotency-Key")));
    app.put("/users/:id", { schema: { body: { properties: { name: { type: "string" } } } } }, rename);`;
  const [payment, user] = candidatesOf([source]).filter(({ bodies }) => bodies.length > 0);
  expect([payment.headers, payment.bodies[0]]).toEqual([
    { "idempotency-key": "$id" },
    { accountId: "1", amount: 1, isTest: true },
  ]);
  expect([user.headers, user.bodies[0]]).toEqual([undefined, { name: "$id" }]);
});

test("declared routes replace the guesses, with a value for each kind of parameter", () => {
  const paths = ["/a/:id(\\d+)", "/b/:id{[0-9]{2}}/c", "/d{/:id}", "/e/:id?", "/f/*rest", "/é"];
  const declared = [...paths.map((path) => ({ method: "GET", path })), { method: "ALL", path: "*" }];
  const found = candidatesOf([`cache.get("/key")`], declared).map(({ path }) => path);
  expect(found).toEqual(["/", "/a/1", "/b/1/c", "/d/1", "/e/1", "/f/x", "/%C3%A9"]);
});

test("the body of a declared route follows its schema, its handler or the call that added it", () => {
  const source = `const Pet = z.object({ legs: z.number() }); router.post("/pets", validate(Pet), add);`;
  const declared = [
    { method: "POST", path: "/a", handlers: [], schema: { properties: { isNew: { type: "boolean" } } } },
    { method: "POST", path: "/b", handlers: [(req) => req.body.title] },
    { method: "POST", path: "/api/pets", handlers: [() => {}] },
  ];
  const bodies = candidatesOf([source], declared).flatMap(({ bodies }) => bodies.slice(0, 1));
  expect(bodies).toEqual([{ isNew: true }, { title: "$id" }, { legs: "$n" }]);
});

test("a guess that another route would take for its parameter is doubtful", () => {
  const found = candidatesOf([
    `app.get("/items", a); app.use("/orders", router);`,
    `router.get("/:id", b).post("/", c)`,
  ]);
  const doubts = Object.fromEntries(found.map(({ method, path, isDoubtful }) => [`${method} ${path}`, isDoubtful]));
  expect(doubts).toMatchObject({ "GET /orders/items": true, "GET /orders/1": undefined, "POST /orders": undefined });
});
