/** A refusal that a framework hides is no failure of the service, and a harmless one hides no failure. */
import { expect, test } from "vitest";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { execute } from "../../run/execute.ts";
import { scenario } from "../../run/scenario.ts";
import { guest, guestClient } from "./guest.ts";
import { projects } from "./project.fixture.ts";

const project = projects();
const SPAWN = 'require("child_process").spawn("ls");';
const PROBE = `try { ${SPAWN} } catch {}`;
/** A bug of the service: after a restart, it fails every request. */
const BREAKS = 'if (process.pid > 1001) throw new Error("broken");';
const KILL = { kind: "kill", hosts: ["n1"], atUs: 1_000_000, forUs: 300_000 };
const isZero = ({ type, value }) => type !== "ok" || value === "0";
const ZERO = {
  name: "zero",
  check: ({ history }) => (history.every(isZero) ? validVerdict("zero", 1) : invalidVerdict("zero", 1, ["not zero"])),
};

/** The failed or unknown properties of a counter that turns errors into the status 500, and that is killed once. */
async function openPropertiesOf(atStart: string, inRequest: string): Promise<string[]> {
  const server = project({
    "server.js": `let total = 0, kept;
      ${atStart}
      require("http").createServer(async (request, response) => {
        try { ${inRequest} response.end(String(total)); } catch { response.writeHead(500).end(); }
      }).listen(3000);`,
    "client.js": `exports.invoke = () => new Promise((resolve, reject) => {
      require("http").get("http://n1:3000/", { agent: false }, (response) => {
        if (response.statusCode === 500) resolve({ type: "fail" });
        response.on("data", (bytes) => resolve({ type: "ok", value: String(bytes) }));
      }).on("error", reject);
    });`,
  });
  const read = { process: 0, afterUs: 100_000, f: "read", value: null };
  const counter = scenario({
    name: "counter",
    title: "a counter",
    nodeNames: ["n1"],
    node: () => guest(server),
    client: guestClient(server.replace("server.js", "client.js")),
    operations: () => Array.from({ length: 15 }, () => read),
    livenessOperations: (process) => (process === 0 ? [read] : []),
    faults: { kinds: ["kill"] },
    limits: { livenessUsMax: 3_000_000 },
    checks: [ZERO],
  });
  const { result } = await execute(counter, { seed: "1", plan: { format: 1, faults: [KILL] } });
  return result.properties.flatMap(({ name, verdict }) =>
    verdict === "invalid" || name === "unsupported" ? name : [],
  );
}

test.each([
  ["in each request", "", SPAWN],
  ["in a first request, whose rejection it keeps", "", `await (kept ??= (async () => { ${SPAWN} })());`],
  ["at its start and in each request", PROBE, SPAWN],
  [
    "late in its start, and exits",
    `setTimeout(() => { try { ${SPAWN} } catch { process.exit(1); } }, 20); return;`,
    "",
  ],
])("a service that makes no progress because it is refused %s is unknown", async (_, atStart, inRequest) => {
  expect(await openPropertiesOf(atStart, inRequest)).toEqual(["unsupported"]);
});

test.each([
  ['require("node:child_process").spawnSync("ls");', /ended\.\nThe package agent has called it: turn that feature off/],
  [SPAWN, /ended\.\nThe package agent has called it: turn that feature off/],
])("the advice for the call %s of a package is one that its user can follow", async (call, advice) => {
  const server = project({ "server.js": 'require("agent");', "node_modules/agent/index.js": call });
  const starts = scenario({
    name: "starts",
    title: "starts",
    nodeNames: ["n1"],
    node: () => guest(server),
    faults: { kinds: [] },
    watch: () => ({}),
    checks: [ZERO],
  });
  const { properties } = (await execute(starts, { seed: "1" })).result;
  expect(properties[0].reason).toMatch(advice);
});

test.each([
  ["at each start", PROBE, BREAKS, "liveness"],
  ["at each start, and never works", PROBE, "null.x;", "liveness"],
  ["in each request, and had worked without", "", PROBE + BREAKS, "liveness"],
  ["at each start, and cannot restart", `${PROBE} if (process.pid > 1001) process.exit(1);`, "", "no-crash-loop"],
  ["after a wrong result", "", `if (total++ > 3) ${SPAWN}`, "zero"],
])("a broken service still fails if it catches a refusal %s", async (_, atStart, inRequest, property) => {
  expect(await openPropertiesOf(atStart, inRequest)).toContain(property);
});
