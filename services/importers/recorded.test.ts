import { expect, test } from "vitest";
import { recordedFlows } from "./recorded.ts";

const jwt = (n) => `eyJhbGciOiJIUzI1NiJ9.eyJpZCI6MX0.c2lnbmF0dXJl${n}`;

function exchange(request, body, answer = {}, { status = 200, headers = {}, set = {} } = {}) {
  const [method, target] = request.split(" ");
  const text = body === null ? "" : typeof body === "string" ? body : JSON.stringify(body);
  const response = { headers: Object.entries(set), text: JSON.stringify(answer) };
  return { method, target, headers: Object.entries(headers), body: text, status, response };
}

const bearer = (n) => ({ headers: { authorization: `Bearer ${jwt(n)}` } });
const signUp = (name, n) =>
  exchange("POST /users", { email: `${name}@example.com`, password: "hunter2" }, { id: n, token: jwt(n) });
const flowsOf = (...exchanges) => recordedFlows([exchanges], "test").flows.map(({ steps }) => steps);

test("a small integer refers to a response only if the names match", () => {
  const [steps] = flowsOf(
    signUp("ann", 1),
    exchange("POST /posts", { text: "a" }, { data: { id: 1, slug: "a-post" } }, bearer(1)),
    exchange("POST /posts/1/comments?slug=a-post&page=1", { user_id: 1, stars: 1 }, { id: 1, postId: 1 }, bearer(1)),
    exchange("DELETE /posts/1/comments/1", null, {}, bearer(1)),
  );
  expect(steps.slice(2)).toMatchObject([
    {
      request: "POST /posts/{{posts.body.data.id}}/comments?slug={{posts.body.data.slug}}&page=1",
      headers: { authorization: "Bearer {{users.body.token}}" },
      body: { user_id: "{{users.body.id}}", stars: 1 },
    },
    { request: "DELETE /posts/{{posts.body.data.id}}/comments/{{comments.body.id}}" },
  ]);
});

test("tests that empty the database become separate flows, without duplicates and refused requests", () => {
  const create = () => exchange("POST /tasks", { text: "a" }, { id: 1 });
  const { flows, duplicates } = recordedFlows(
    [
      [
        create(),
        create(),
        exchange("PATCH /tasks/1", { done: true }),
        exchange("POST /tasks", {}, {}, { status: 422 }),
      ],
      [
        create(),
        exchange("DELETE /tasks/1", null),
        create(),
        exchange("DELETE /tasks/1", null),
        exchange("GET /tasks", null),
      ],
    ],
    "test",
  );
  expect(flows.map(({ name, steps }) => [name, steps.length])).toEqual([
    ["DELETE /tasks/:id", 2],
    ["PATCH /tasks/:id", 2],
    ["reads", 1],
  ]);
  expect(duplicates).toBe(2);
});

test("a token that no response gave makes its requests unusable, and those that depend on them", () => {
  const { flows, notices } = recordedFlows(
    [[exchange("POST /tasks", {}, { id: 5 }, bearer(9)), exchange("DELETE /tasks/5", null)]],
    "test",
  );
  expect(flows).toEqual([]);
  expect(notices).toEqual([
    expect.stringMatching(/2 requests with a token that no response gave.*POST \/tasks, DELETE \/tasks\/:id/),
  ]);
});

test("a login to an account that the test inserted gets the sign-up of another test", () => {
  const [steps] = flowsOf(signUp("ann", 1), exchange("POST /login", { email: "bob@example.com", password: "other" }));
  const body = { email: "bob$id@example.com", password: "Placeholder!7q10" };
  expect(steps).toMatchObject([
    { request: "POST /users", body },
    { request: "POST /login", body },
  ]);
});

test("each client has its own cookie jar", () => {
  const join = (name) =>
    exchange("POST /signup", { username: name, password: "x" }, {}, { set: { "set-cookie": `sid=${name}1` } });
  const [steps] = flowsOf(
    join("ann"),
    join("admin"),
    exchange("POST /api/admin/follow/admin", { role: "admin" }, {}, { headers: { cookie: "sid=ann1" } }),
    exchange("DELETE /followers/ann", null, {}, { headers: { cookie: "sid=admin1" } }),
  );
  expect(steps.map(({ as, request, headers }) => [as, request, headers])).toEqual([
    ["client1", "POST /signup", undefined],
    ["client2", "POST /signup", undefined],
    ["client1", "POST /api/admin/follow/admin$id", undefined],
    ["client2", "DELETE /followers/ann$id", undefined],
  ]);
  expect(steps[2].body).toEqual({ role: "admin" });
});

test("no secret reaches a flow, wherever it is", () => {
  const xml = { headers: { "content-type": "text/xml" } };
  const form = { headers: { "content-type": "multipart/form-data; boundary=b" } };
  const basic = btoa("ann:hunter2-basic");
  const { flows, notices } = recordedFlows(
    [
      [
        exchange("POST /a?api_key=hunter2-query", {
          confirm: "hunter2-body",
          newPassword: "hunter2-body",
          pin: 98765,
          cvv: "987",
        }),
        exchange("POST /b", { config: { clientSecret: "hunter2-nested", url: "postgres://u:hunter2-url@db/x" } }),
        exchange("POST /c", "<login><password>hunter2-xml</password></login>", {}, xml),
        exchange(
          "POST /d",
          '--b\r\nContent-Disposition: form-data; name="password"\r\n\r\nhunter2-form\r\n--b--',
          {},
          form,
        ),
        exchange(
          "POST /e",
          null,
          {},
          { headers: { authorization: `Basic ${basic}`, "x-api-key": "hunter2-key", cookie: "secret=hunter2-cookie" } },
        ),
        exchange("POST /reset/9f8e7d6c5b4a39281706f5e4d3c2b1a0", {
          query: 'mutation { login(password: "hunter2-graphql") }',
        }),
        exchange(`POST /verify/${jwt(7)}`, null),
      ],
    ],
    "test",
  );
  expect(flows).toHaveLength(6);
  expect(JSON.stringify([flows, notices])).not.toMatch(new RegExp(`hunter2|"987|98765|9f8e7d|c2lnbmF0|${basic}`));
  const { body } = flows.find(({ name }) => name === "POST /a").steps[0];
  expect(body.confirm).toBe(body.newPassword);
  expect(body.confirm).toMatch(/^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)(?=.*[!@#$%]).{12,20}$/);
});
