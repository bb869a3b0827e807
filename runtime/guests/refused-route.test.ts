/** Every call is accounted for, so a refusal in a single route must not become the service's failure. */
import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import { workload } from "../../workloads/index.ts";
import { projects } from "./project.fixture.ts";

const project = projects();
const SPAWN = 'require("child_process").spawn("ls");';
const PROBE = `try { ${SPAWN} } catch {}`;
const ANSWERS_500 = "response.writeHead(500).end();";

/** The failed or unsupported properties of a run without faults. The service has the routes `add` and `report`. */
async function openPropertiesOf({ inAdd = "", inReport, onError = ANSWERS_500 }): Promise<string[]> {
  const server = project({
    "server.js": `let count = 0;
      require("http").createServer((request, response) => {
        try {
          count++;
          if (request.url === "/add") { ${inAdd} } else { ${inReport} }
          response.end();
        } catch { ${onError} }
      }).listen(3000);`,
    "client.js": `const get = (path) => new Promise((resolve, reject) => {
        require("http").get("http://n1:3000" + path, { agent: false }, (response) => {
          response.resume();
          if (response.statusCode === 200) resolve(null);
          else reject(new Error("status " + response.statusCode));
        }).on("error", reject);
      });
      exports.add = () => get("/add");
      exports.report = () => get("/report");`,
  });
  const service = workload({
    server,
    participant: server.replace("server.js", "client.js"),
    writes: { add: () => [], report: () => [] },
    participants: 1,
  });
  const settings = { clients: 1, hasBursts: false, isOpenLoop: false };
  const calls = Array.from({ length: 40 }, (_, i) => ({
    process: 0,
    afterUs: 10_000,
    f: i % 2 ? "report" : "add",
    value: [],
  }));
  const { result } = await execute(service, { seed: "1", settings, workload: calls, plan: { format: 1, faults: [] } });
  expect(result.costs["requests http GET"]).toBeGreaterThan(0);
  return result.properties.flatMap(({ name, verdict }) =>
    verdict === "invalid" || name === "unsupported" ? name : [],
  );
}

test.each([
  ["always fails", { inReport: SPAWN }],
  ["sometimes fails", { inReport: `if (count % 5 === 0) ${SPAWN}` }],
  ["sometimes never answers", { inReport: `if (count % 9 === 0) ${SPAWN}`, onError: "" }],
])("a route that %s because of a refusal makes the run unknown", async (_, service) => {
  expect(await openPropertiesOf(service)).toEqual(["unsupported"]);
});

test.each([
  ["in the same route", { inReport: `${PROBE} if (count > 20 && count % 5 === 0) null.x;` }],
  ["in another route", { inAdd: "if (count % 7 === 0) null.x;", inReport: SPAWN }],
])("a bug still fails the run beside a refusal %s", async (_, service) => {
  expect(await openPropertiesOf(service)).toContain("calls-succeed");
});
