import { fileURLToPath } from "node:url";
import { beforeAll, expect, test } from "vitest";
import { probeApplication } from "../../services/probe/probe-application.ts";
import { install } from "./install.fixture.ts";

beforeAll(() => install("tests/guests"));

test.each([
  ["express.cjs", "express"],
  ["express.cjs", "express4"],
  ["fastify.mjs", ""],
  ["koa.mjs", ""],
  ["hono.mjs", ""],
])("the probe takes nested routes with computed paths from the running framework: %s %s", async (file, argument) => {
  const entry = fileURLToPath(new URL(`./programs/routes/${file}`, import.meta.url));
  const programs = { api: { entry, argv: [argument] } };
  expect(await probeApplication({ programs, setup: [], client: null, engine: "seedbed" })).toMatchObject({
    trouble: null,
    spoken: {
      api: {
        gaps: expect.toSatisfy((gaps) => Object.keys(gaps).length === 0),
        requests: [
          { route: "POST /api/notes", body: { title: "title$id" }, status: 201 },
          { route: "DELETE /api/notes/:id", path: "/api/notes/1", status: 404 },
        ],
      },
    },
  });
});

test.each(["express", "express4"])(
  "handlers that hide their routes are gaps, and middleware is not: %s",
  async (name) => {
    const entry = fileURLToPath(new URL("./programs/routes/hidden.cjs", import.meta.url));
    const { spoken } = await probeApplication({
      programs: { api: { entry, argv: [name] } },
      setup: [],
      client: null,
      engine: "seedbed",
    });
    expect(Object.keys(spoken.api.gaps)).toEqual([
      "LOCK /draft",
      "ALL /auth/*",
      "PUT /files/*",
      "ALL /rpc/*",
      "ALL /wrapped/*",
      "ALL /late/*",
      "ALL /*",
    ]);
    expect(spoken.api.gaps["ALL /*"]).toContain("DELETE /cache");
    expect(spoken.api.requests.map(({ route }) => route)).toContain("PATCH /any");
  },
);

test("the ports, consumers and delayed writes that no flow reaches are gaps", async () => {
  const programs = { api: { entry: fileURLToPath(new URL("./programs/routes/unreached.cjs", import.meta.url)) } };
  const { spoken, unreached } = await probeApplication({
    programs,
    setup: [],
    client: null,
    engine: "seedbed",
    flows: [],
  });
  expect(spoken.api.requests).toMatchObject([{ route: "POST /hits", status: 200 }]);
  expect(Object.keys(unreached)).toEqual([
    ...["PORT 9100", "PORT 2000", "PORT 3000 WebSocket", "POST /credits"],
    ...[expect.stringMatching(/^JOB timeout /), "JOB consumer of payments"],
  ]);
});
