import * as fs from "node:fs";
import * as path from "node:path";
import fc from "fast-check";
import { expect, onTestFinished, test } from "vitest";
import { flowsText, parseFlows } from "../flows/file.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { Environment } from "../project/environment.ts";
import { folderWith } from "../project/project.fixture.ts";
import { declaredFlows } from "./declared.ts";
import { commandToRecord, findFlows } from "./find.ts";
import { harFlows } from "./har.ts";
import { httpRequests } from "./http-file.ts";
import { postmanFlows } from "./postman.ts";
import { assignmentsIn } from "./scripts.ts";
import { sweep } from "../../tests/sweep.ts";

const SHOP = fs.readFileSync(new URL("./fixtures/shop.http", import.meta.url), "utf8");
const PASSWORD = "Placeholder!7q10";
const JWT = "eyJhbGciOiJIUzI1NiJ9.eyJpZCI6MX0.c2lnbmF0dXJl";

function project(files) {
  const root = folderWith(files);
  onTestFinished(() => fs.rmSync(root, { recursive: true }));
  return root;
}

const stepsIn = (files) => findFlows(project(files)).flows.flatMap(({ steps }) => steps);
const script = (listen, text) => [{ listen, script: { exec: text.split("\n") } }];
const post = (url, raw, more = {}) => ({
  method: "POST",
  url,
  body: { mode: "raw", raw, options: { raw: { language: "json" } } },
  ...more,
});
const pairs = (object) => Object.entries(object).map(([name, value]) => ({ name, value }));
const entry = (
  method,
  url,
  { headers = {}, body, status = 200, answer = {}, set = {}, type = "application/json" } = {},
) => ({
  request: {
    method,
    url,
    headers: pairs(headers),
    postData: body && { mimeType: "application/json", text: JSON.stringify(body) },
  },
  response: {
    status,
    headers: pairs(set),
    content: { mimeType: type, encoding: "base64", text: btoa(JSON.stringify(answer)) },
  },
});

const COLLECTION = {
  info: { _postman_id: "1" },
  auth: { type: "bearer", bearer: [{ key: "token", value: "{{token}}" }] },
  variable: [{ key: "base", value: "https://example.com/old" }],
  item: [
    {
      auth: { type: "noauth" },
      item: [
        {
          request: post("{{base}}/users", '{"email":"{{EMAIL}}","password":"{{PASSWORD}}","username":"{{USERNAME}}"}'),
        },
        { event: script("test", "pm.response.to.have.status(401)"), request: post("{{base}}/login", "{}") },
        {
          event: script("test", 'const { user } = pm.response.json()\npm.environment.set("token", user.token);'),
          request: post("{{base}}/login", '{"email":"{{EMAIL}}","password":"{{PASSWORD}}"}'),
        },
        { request: post("https://elsewhere.example/track", "{}") },
      ],
    },
    {
      event: script("test", "var data = JSON.parse(responseBody); postman.setGlobalVariable('note', data.id)"),
      request: post("{{base}}/notes", '{"ref":"{{$guid}}","owner":"{{$randomEmail}}","extra":"{{apiSecret}}"}'),
    },
    {
      request: {
        method: "PUT",
        auth: { type: "apikey", apikey: { key: "X-Access", value: "real-secret" } },
        header: [{ key: "X-Off", value: "1", disabled: true }],
        url: { host: ["{{base}}"], path: ["notes", ":id"], variable: [{ key: "id", value: "{{note}}" }] },
        body: { mode: "formdata", formdata: [{ key: "text", value: "b" }] },
      },
    },
  ],
};
const HAR = {
  log: {
    entries: [
      entry("GET", "https://app.example.com/", { type: "text/html" }),
      entry("GET", "https://api.example.com/main.js"),
      ...[1, 2, 3, 4].map(() => entry("POST", "https://analytics.test/collect", { body: {} })),
      entry("OPTIONS", "https://api.example.com/login"),
      entry("POST", "https://api.example.com/login", {
        headers: { ":authority": "api.example.com", "User-Agent": "a browser" },
        body: { email: "me@example.com", password: "hunter2" },
        answer: { token: JWT },
        set: { "Set-Cookie": "sid=a1b2c3d4e5f6a7b8; HttpOnly\ncsrf=q1w2e3r4t5" },
      }),
      entry("POST", "https://api.example.com/notes", {
        headers: { Authorization: `Bearer ${JWT}`, Cookie: "_ga=GA1.2; sid=a1b2c3d4e5f6a7b8", "X-CSRF": "q1w2e3r4t5" },
        body: { text: "a" },
        status: 201,
      }),
    ],
  },
};

test.each([
  ["as written", SHOP],
  ["with a byte order mark and CRLF", `\uFEFF${SHOP.replaceAll("\n", "\r\n")}`],
  ["in UTF-16", Buffer.from(`\uFEFF${SHOP}`, "utf16le")],
])("a .http file %s becomes a flow with references and without its password", (_, text) => {
  const account = { email: "zoë$id@example.com", password: PASSWORD };
  const headers = { authorization: "Bearer {{login.body.user.token}}" };
  expect(stepsIn({ "api/shop.http": text })).toEqual([
    { request: "POST /api/users", body: account },
    {
      name: "login",
      request: "POST /api/login",
      headers: { "content-type": "application/x-www-form-urlencoded" },
      body: account,
    },
    {
      name: "orders",
      request: "POST /api/orders?coupon=none",
      headers,
      body: { buyer: "{{login.body.user.id}}", note: expect.stringMatching(/^\w{3} \w{4}:\/\/\w{7}\.\w{3}$/) },
    },
    { request: "DELETE /api/orders/{{orders.body.orders.0.id}}", headers },
  ]);
});

test("the .http files of a folder share an environment and a login, and pasted values become references", () => {
  const steps = stepsIn({
    "http-client.env.json": { production: { host: "https://example.com" }, dev: { host: "http://localhost/v1" } },
    "a.http": `DELETE {{host}}/notes/7\nAuthorization: Bearer ${JWT}\n###\nPOST {{host}}/notes\n\n< ./note.json`,
    "b.rest": 'POST {{host}}/login\n{"username":"ann","password":"x"}',
    "note.json": { text: "a" },
  });
  expect(steps).toMatchObject([
    { request: "POST /v1/login", body: { username: "ann" } },
    { request: "POST /v1/notes", body: { text: "a" } },
    { request: "DELETE /v1/notes/{{notes.body.id}}", headers: { authorization: "Bearer {{login.body.token}}" } },
  ]);
});

test("a deletion waits for the last write that uses its resource", () => {
  const requests = [
    "# @name new\nPOST /items",
    "DELETE /items/{{new.response.body.id}}",
    'POST /cart\n\n{"itemId":{{itemId}}}',
  ];
  expect(stepsIn({ "a.http": requests.join("\n###\n") }).map(({ request }) => request)).toEqual([
    "POST /items",
    "POST /cart",
    "DELETE /items/{{items.body.id}}",
  ]);
});

test("a Postman collection inherits auth, follows its scripts and takes the local environment", () => {
  const environment = (name, base) => ({
    name,
    values: [
      { key: "base", value: base },
      { key: "apiSecret", value: "real-secret" },
    ],
    _postman_variable_scope: "environment",
  });
  const { flows, notices } = findFlows(
    project({
      "docs/api.json": COLLECTION,
      "a.json": environment("local", "localhost:3000/api"),
      "b.json": environment("live", "example.com/v9"),
    }),
  );
  expect(flows).toMatchObject([{ name: "api", source: "docs/api.json" }]);
  expect(flows[0].steps).toMatchObject([
    {
      request: "POST /api/users",
      body: { email: "someone$id@example.com", password: PASSWORD, username: "someone$id" },
    },
    { request: "POST /api/login", body: { email: "someone$id@example.com", password: PASSWORD } },
    {
      headers: { authorization: "Bearer {{login.body.user.token}}" },
      body: { ref: expect.stringMatching(/^[\da-f-]{36}$/), owner: "someone2$id@example.com" },
    },
    { request: "PUT /api/notes/{{notes.body.id}}", body: expect.stringContaining('name="text"\r\n\r\nb\r\n') },
  ]);
  expect(Object.keys(flows[0].steps[3].headers)).toEqual(["content-type", "x-access"]);
  expect(JSON.stringify(flows)).not.toContain("real-secret");
  expect(notices).toEqual([
    "read 4 requests from docs/api.json",
    "  cannot use 1 request to other origins: POST /track",
    expect.stringContaining("replaced possible secrets in apiSecret, password, secret by placeholders. To keep one"),
  ]);
});

test.each([
  ['pm.environment.set("a", pm.response.json().data[0]["x"])', "{{s0.body.data.0.x}}"],
  [
    "let r = pm.response.json();\nconst u = r.user || {}\nif (u) pm.globals.set('a', 'Bearer ' + u?.token)",
    "Bearer {{s0.body.user.token}}",
  ],
  [`const { id: n } = response.body; client.global.set("a", \`/x/\${n}/y\`)`, "/x/{{s0.body.id}}/y"],
  ['pm.collectionVariables.set("a", pm.response.headers.get("Location"))', "{{s0.headers.location}}"],
  ['pm.variables.set("a", "u" + Date.now() + "@x.org")', "u$n@x.org"],
  ['// pm.environment.set("a", "commented")\npm.environment.set("a", sign(pm.response.json().id))', undefined],
])("the script %j is read without being executed", (text, template) => {
  expect(assignmentsIn(text, "s0")).toEqual(template === undefined ? [] : [{ name: "a", template }]);
});

test("a HAR file keeps only the application's requests, and its cookies go to the jar", () => {
  const { flows, notices } = findFlows(project({ "session.har": HAR }));
  expect(flows[0].steps).toEqual([
    { name: "login", request: "POST /login", body: { email: "me@example.com", password: PASSWORD }, status: 200 },
    {
      request: "POST /notes",
      headers: { authorization: "Bearer {{login.body.token}}", "x-csrf": "{{login.cookies.csrf}}" },
      body: { text: "a" },
      status: 201,
    },
  ]);
  expect(notices.join("\n")).toMatch(
    /left out 7 of 9 requests.*POST \/login logs in to an account that no request creates/s,
  );
});

test("a HAR file may have parsed values in a body", () => {
  const postData = { mimeType: "application/json", params: [{ name: "count", value: 2 }, { name: "empty" }] };
  const entries = [{ request: { method: "POST", url: "http://localhost/a", postData }, response: { status: 200 } }];
  expect(stepsIn({ "a.har": { log: { entries } } })[0].body).toEqual({ count: "2", empty: "" });
});

test.each([
  ["a%2Fb", "a/b"],
  ["1%", "1%"],
  ["a+b", "a+b"],
])("the form value %s in a HAR file is %s", (value, text) => {
  const postData = { mimeType: "application/x-www-form-urlencoded", params: [{ name: "text", value }] };
  const entries = [{ request: { method: "POST", url: "http://localhost/a", postData }, response: { status: 200 } }];
  expect(stepsIn({ "a.har": { log: { entries } } })[0].body).toEqual({ text });
});

test.each([
  [undefined, "text/plain"],
  ["html", "text/html"],
])("a raw body in the language %s is %s", (language, type) => {
  const request = post("/a", "", { body: { mode: "raw", raw: "{}", options: { raw: { language } } } });
  expect(stepsIn({ "a.postman_collection.json": { item: [{ request }] } })[0].headers).toEqual({
    "content-type": type,
  });
});

test("requests lose their unknown values, and still match the code and the variables", () => {
  const query = 'mutation A($id: ID!, $password: String!) { a(id: $id, password: $password, b: "hunter4") { id } }';
  const body = {
    plan: "premium",
    password: "hunter2",
    list: [{ value: "hunter3" }],
    text: "{{$timestamp}} hunter5",
    query,
  };
  const root = project({
    ".env": "PARTNER=hunter1\nADMIN_PASSWORD=hunter2",
    "a.js": '"premium"',
    "a.postman_collection.json": {
      auth: { type: "apikey", apikey: { key: "X-Mode", value: "{{partner}}" } },
      variable: [{ key: "partner", value: "hunter1" }],
      item: [{ request: post("/a/Hunter-66?key=hunter7", JSON.stringify(body)) }],
    },
  });
  const environment = new Environment(root, {});
  const env = environment.of({ folder: root, envFiles: [], variables: {} });
  const [step] = findFlows(root, [], environment.placeholders).flows[0].steps;
  expect(JSON.stringify([env, step])).not.toMatch(/hunter/i);
  expect(step).toMatchObject({
    headers: { "x-mode": env.PARTNER },
    body: { plan: "premium", password: env.ADMIN_PASSWORD },
  });
  expect(step.body.query.replace(/".*"/, '"hunter4"')).toBe(query);
});

test("a HAR file that was exported without credentials gets the token of its login", () => {
  const login = entry("POST", "http://localhost/login", { body: { password: "x" }, answer: { accessToken: JWT } });
  const steps = stepsIn({ "a.har": { log: { entries: [login, entry("DELETE", "http://localhost/cart")] } } });
  expect(steps[1].headers).toEqual({ authorization: "Bearer {{login.body.accessToken}}" });
});

test.each([
  ["a.har", '{"log":\n{"entries":[', "a.har is not valid JSON: line 2"],
  ["a.har", { log: { entries: [{ request: { method: "GET" } }] } }, "a.har: log.entries[0].request.url: "],
  [
    "a.postman_collection.json",
    { item: [{ item: [{ request: { header: 7 } }] }] },
    ": item[0].item[0].request.header: ",
  ],
  ["a.postman_collection.json", { requests: [] }, "is a collection of format 1"],
  ["a.http", "GET /a\n\n###\nsend it", "a.http: line 4: expected a request"],
  ["a.http", "POST /a\nno header", "a.http: line 2: expected a header"],
  ["a.http", "GET /a\n\n> {% open", "a.http: line 3: the script has no end"],
  [
    "a.http",
    `${[..."abcdefgh"].map((x, i) => `@${x} = ${`{{${"bcdefghi"[i]}}}`.repeat(9)}`).join("\n")}\nGET /{{a}}`,
    "a.http: line 9: the variables",
  ],
])(
  "a malformed %s is an error with its place if it is named, and a notice if it is found (%#)",
  (name, content, message) => {
    const root = project({ [name]: content });
    expect(() => findFlows(root, [path.join(root, name)])).toThrow(message);
    expect(findFlows(root)).toEqual({ flows: [], notices: [expect.stringContaining(message)] });
  },
);

test("the search leaves out packages and hidden folders, and a named file replaces it", () => {
  const root = project({
    "node_modules/a/a.http": "GET /a",
    ".git/b.http": "GET /b",
    "c.http": "GET /c",
    "d/d.http": "GET /d",
    "e.http": "",
  });
  expect(findFlows(root).flows.flatMap(({ steps }) => steps)).toEqual([{ request: "GET /c" }, { request: "GET /d" }]);
  expect(findFlows(root, [path.join(root, "d/d.http")]).flows).toHaveLength(1);
  expect(() => findFlows(root, [path.join(root, "e.http")])).toThrow("e.http has no usable request");
});

test("record is suggested only if tests send requests", () => {
  const scripts = { test: "jest", "test:e2e": "jest -c e2e" };
  const suggested = (name, text) => commandToRecord(project({ "package.json": { scripts }, [name]: text }));
  expect(suggested("src/a.spec.ts", "expect(1)")).toBe(null);
  expect(suggested("src/a.spec.ts", "app.inject({})")).toBe("npm test");
  expect(suggested("test/a.e2e-spec.ts", 'import "supertest"')).toBe("npm run test:e2e");
});

/** The reader either refuses its input or gives flows that a flows file can hold. */
function expectSound(read) {
  let flows = [];
  try {
    flows = read().flows;
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
  }
  expect(parseFlows(flowsText(flows), "written")).toEqual(flows);
}

const PIECES = [
  "{{",
  "}}",
  "{{a.body}}",
  "{{s1.body.x}}",
  "{{token}}",
  "%",
  "\n",
  "###",
  '"',
  " ",
  "$id",
  "\0",
  "/",
  "?",
  "{%",
  "\ud800",
  "__proto__",
];
const edit = fc.tuple(fc.nat(), fc.nat(6), fc.oneof(fc.constantFrom(...PIECES), fc.string({ maxLength: 4 })));
const edited = (text, [at, length, piece]) =>
  text.slice(0, at % (text.length + 1)) + piece + text.slice((at % (text.length + 1)) + length);
const RUNS = { seed: 1, numRuns: Number(process.env.FLOWS_RUNS ?? sweep(40, 300)) };

test("a damaged .http file is refused or read", () => {
  const read = (edits) =>
    declaredFlows(
      httpRequests(edits.reduce(edited, SHOP), "a.http", () => null),
      "a",
      "a.http",
    );
  fc.assert(
    fc.property(fc.array(edit, { maxLength: 5 }), (edits) => expectSound(() => read(edits))),
    RUNS,
  );
});

test.each([
  ["collection", COLLECTION, (value) => postmanFlows(value, "a", "a", [])],
  ["HAR file", HAR, (value) => harFlows(value, "a", "a")],
])("a damaged %s is refused or read", (_, document, read) => {
  const changes = fc.array(
    fc.tuple(fc.nat(200), edit, fc.option(fc.jsonValue({ maxDepth: 1 }), { freq: 2, nil: undefined })),
  );
  const damaged = (list) => {
    let count = 0;
    return JSON.parse(JSON.stringify(document), (key, value) => {
      const index = count++;
      const [, change, other] = list.find(([at]) => at === index) ?? [];
      if (change === undefined || key === "") return value;
      return typeof value === "string" && index % 4 > 0 ? edited(value, change) : other;
    });
  };
  fc.assert(
    fc.property(changes, (list) => expectSound(() => read(damaged(list)))),
    RUNS,
  );
});
