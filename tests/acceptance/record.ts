/** `record`, `flows` and `try` on the tests of a service whose only write needs a code that no guess finds. */
import { expect } from "vitest";
import type { Project } from "./project.ts";

const SERVER = `import { createServer } from "node:http";
import { appendFileSync } from "node:fs";
import { text } from "node:stream/consumers";
export const server = createServer(async (request, response) => {
  const isRight = request.method === "POST" && request.url === "/vouchers" && (await text(request)) === "summer".repeat(2);
  try {
    if (isRight && !process.env.VITEST) appendFileSync("vouchers.txt", "x");
  } catch {
    return response.writeHead(503).end();
  }
  response.writeHead(isRight ? 201 : 404).end("{}");
});
if (!process.env.VITEST) server.listen(3000);
`;
const TEST = `import { once } from "node:events";
import { expect, test } from "vitest";
import { server } from "./server.mjs";
test("a voucher is accepted", { timeout: 200_000 }, async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  const response = await fetch(\`http://127.0.0.1:\${server.address().port}/vouchers\`, { method: "POST", body: "summersummer" });
  server.close();
  expect(response.status).toBe(201);
});
`;

export async function recordExample(project: Project): Promise<void> {
  const own = project.at("recorded");
  const scripts = { start: "node server.mjs", test: "vitest run" };
  own.write({
    "package.json": JSON.stringify({ name: "shop", scripts }),
    "server.mjs": SERVER,
    "server.test.mjs": TEST,
  });
  expect(await own.expect("seedbed record -- npm test")).toMatch(
    /kept 1 flow.*POST \/vouchers.*wrote shop\.flows\.json/s,
  );
  expect(await own.expect("seedbed flows")).toMatch(/ok +1\. .*POST \/vouchers.*-> 201.*vouchers\.txt/s);
  const output = await own.expect("seedbed try --seeds 1 --base acceptance --workers 1 --accept-gaps budget");
  expect(own.read("shop.scenario.mjs")).toContain('needsEvidence: true,\n  acceptGaps: ["budget"],');
  expect(output).toMatch(/write routes: 1 of 1 tested/);
}
