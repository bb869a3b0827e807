import { expect, test } from "vitest";
import { documentIn, operationsOf } from "./openapi.ts";
import { ordered } from "./order.ts";
import { nameOf, routesOf } from "./routes.ts";
import { Sources } from "./sources.ts";

const routesIn = (files, declared = [], operations = []) => routesOf(new Sources(files), declared, operations);
const asked = (...files: string[]): string[] => routesIn(files).map(nameOf);
const fieldsOf = ({ fields }) =>
  Object.fromEntries(fields.map(({ path, hint }) => [path.join("."), hint.type ?? null]));

test("routes of a router are found, also below where it is mounted", () => {
  const source = `
    router.get("/items/:id", show); router.post('/items', add);
    app.use("/api/", router); app.delete(\`/all\`, clear);`;
  expect(asked(source)).toEqual(
    expect.arrayContaining(["GET /items/:id", "GET /api/items/:id", "POST /api/items", "DELETE /all"]),
  );
});

test("a service without a router is asked for every path and method that its text names", () => {
  const source = `if (request.url === "/note" && request.method === "PUT") save();`;
  expect(asked(source)).toEqual(["GET /", "GET /note", "PUT /", "PUT /note"]);
});

test("declared routes replace the guesses, with one form for all kinds of parameter", () => {
  const paths = ["/a/:id(\\d+)", "/b/:id{[0-9]{2}}/c", "/d{/:id}", "/e/:id?", "/f/*rest", "/é"];
  const declared = [...paths.map((path) => ({ method: "GET", path })), { method: "ALL", path: "*" }];
  const found = routesIn([`cache.get("/key")`], declared).map(({ path }) => path);
  expect(found).toEqual(["/", "/a/:id", "/b/:id/c", "/d/:id", "/e/:id", "/f/x", "/%C3%A9"]);
});

test("the body of a declared route follows its schema, its handler or the call that added it", () => {
  const source = `const Pet = z.object({ legs: z.number() }); router.post("/pets", validate(Pet), add);`;
  const declared = [
    { method: "POST", path: "/a", handlers: [], schema: { properties: { isNew: { type: "boolean" } } } },
    { method: "POST", path: "/b", handlers: ["const { title, done = false } = req.body.todo; use(req.body.by)"] },
    { method: "POST", path: "/api/pets", handlers: [() => {}] },
  ];
  expect(routesIn([source], declared).slice(1).map(fieldsOf)).toEqual([
    { isNew: "boolean" },
    { todo: null, by: null, "todo.title": null, "todo.done": null },
    { legs: "number" },
  ]);
});

test("a guess that another route would take for its parameter is doubtful", () => {
  const found = routesIn([`app.get("/items", a); app.use("/orders", router);`, `router.get("/:id", b).post("/", c)`]);
  const doubts = Object.fromEntries(found.map((route) => [nameOf(route), route.isDoubtful]));
  expect(doubts).toMatchObject({ "GET /orders/items": true, "GET /orders/:id": false, "POST /orders": false });
});

const PET = { allOf: [{ required: ["name"], properties: { name: { type: "string" }, parent: { $ref: "#/pet" } } }] };
const pathsWith = (put) => ({ "/pets/{pet-id}": { put } });

test.each([
  {
    swagger: "2.0",
    basePath: "/v1",
    pet: PET,
    paths: pathsWith({ parameters: [{ in: "body", schema: { $ref: "#/pet" } }] }),
  },
  {
    ...{ openapi: "3.1.0", servers: [{ url: "https://example.com/v1/" }], pet: PET },
    paths: pathsWith({ requestBody: { content: { "application/json": { schema: { $ref: "#/pet" } } } } }),
  },
])("an OpenAPI document gives routes, or the bodies of the live ones: %#", (document) => {
  const script = `var options = ${JSON.stringify({ swaggerDoc: document }, null, 2).replace(/\n/g, "\n  ")};\n  url = 1;`;
  const operations = operationsOf(documentIn(script));
  const [alone, live] = [[], [{ method: "PUT", path: "/api/pets/:id", handlers: [] }]].map(
    (each) => routesIn([], each, operations)[1],
  );
  expect([alone.path, live.path]).toEqual(["/v1/pets/:pet_id", "/api/pets/:id"]);
  expect([alone, live].map(fieldsOf)).toEqual([{ name: "string" }, { name: "string" }]);
});

test("requests are ordered so that each finds what it needs", () => {
  const names = [
    ...["POST /auth/register", "POST /auth/login", "POST /posts", "POST /posts/:id/comments", "GET /posts"],
    ...["PATCH /posts/:id", "POST /posts/:id/like", "POST /posts/:id/unlike", "DELETE /posts/:id/comments/:comment"],
    ...[
      "DELETE /posts/:id/like",
      "DELETE /posts/:id",
      "POST /auth/refresh",
      "PUT /me/password",
      "GET /logout",
      "DELETE /me",
    ],
  ];
  const routes = names.toReversed().map((name) => ({ method: name.split(" ")[0], path: name.split(" ")[1] }));
  expect(ordered(routes).map(nameOf)).toEqual(names);
});

test("the names of headers are read whole", () => {
  const sources = new Sources([`req.get("X-Token"); c.req.header("Idempotency-Key"); req.headers.token`]);
  expect(sources.headers(/token|key/)).toEqual(["x-token", "idempotency-key", "token"]);
});

test("seeds give accounts, administrators first, and the keys of rows", () => {
  const seeds = `[{ email: "ann@example.com", password: 'a"b1' }, { email: "bo@example.com", password: "secret", role: "admin" }]
    INSERT INTO accounts VALUES ('cash', 0), ('bank', 9); INSERT INTO tags (name) VALUES ('red');`;
  const sources = new Sources([], [seeds]);
  expect(sources.seeded().map(({ password }) => password)).toEqual(["secret", 'a"b1']);
  const hashed = new Sources([], [`{ email: "cy@example.com", password: "$2b$10$abc" }; scryptHash('Secret1$')`]);
  expect(hashed.seeded()).toEqual([{ email: "cy@example.com", password: "Secret1$" }]);
  expect([sources.idsOf("account"), sources.idsOf("tag")]).toEqual([["cash", "bank"], []]);
});

test("the nearest server gives the prefix of an operation, with the defaults of its variables", () => {
  const servers = [{ url: "https://{host}/{version}", variables: { version: { default: "v1" } } }];
  const paths = {
    "/a": { get: {} },
    "/b": { servers: [{ url: "/v2" }], get: {}, put: { servers: [{ url: "/v3/" }] } },
  };
  expect(operationsOf({ servers, paths }).map(({ prefix }) => prefix)).toEqual(["/v1", "/v2", "/v3"]);
});
