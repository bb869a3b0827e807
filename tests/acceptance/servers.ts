/** The examples of the pages about the servers, with free ports in place of theirs. */
import * as path from "node:path";
import { expect } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { runNode, serving } from "../serve/servers.fixture.ts";
import { memberPids } from "../supervisor/supervised.fixture.ts";
import type { Project } from "./project.ts";
import { stablePort } from "../ports.ts";

function blockOf(page: string, info: string): string {
  return blocksOf(readPage(page)).find((block) => block.info === info)!.text;
}

export async function serveExample(project: Project): Promise<void> {
  expect(await runExample(project, "docs/systems/serve.md")).toContain("milk");
}

export async function serveRangesExample(project: Project): Promise<void> {
  expect(await runExample(project, "systems/ranges/docs/serve-ranges.md", "shop.mjs")).toContain("hello");
}

export async function serveSqlExample(project: Project): Promise<void> {
  expect(await runExample(project, "systems/sql/docs/serve-sql.md")).toContain("apple");
}

/** Lines that end in "&" start servers. The comment is the output of the line before it. Returns the last output. */
async function runExample(project: Project, name: string, program?: string): Promise<string> {
  let page = readPage(name);
  for (const port of new Set(page.match(/\b7\d{3}\b/g)))
    page = page.replace(new RegExp(`\\b${port}\\b`, "g"), String(await stablePort()));
  const textOf = (info: string): string => blocksOf(page).find((block) => block.info === info)!.text;
  const script = textOf("sh serve");
  const folder = project.at(path.basename(name, ".md"));
  if (program !== undefined) folder.write({ [program]: textOf(`js ${program}`) });
  let output = "";
  for (const line of script.trimEnd().split("\n")) {
    const words = /^npx seedbed (.*) &$/.exec(line)?.[1].replace("--data-dir ", `--data-dir ${folder.folder}/`);
    if (words !== undefined)
      await serving(runNode([`${project.folder}/node_modules/.bin/seedbed`, ...words.split(" ")]));
    else if (line.startsWith("# ")) expect(output).toBe(`${line.slice(2)}\n`);
    else output = await folder.expect(line.replace("curl ", "curl --noproxy '*' "));
  }
  return output;
}

/** The example of serve-supervisor.md. */
export async function supervisorExample(project: Project): Promise<void> {
  const http = await stablePort(5);
  const script = blockOf("systems/supervisor/docs/serve-supervisor.md", "sh long").replace(
    /\b(7580|24\d\d)\b/g,
    (port) => String(port === "7580" ? http : http + Number(port) - 2_478),
  );
  const [start, ...commands] = script.trimEnd().split("\n");
  const server = `${start!.replace(/^npx | &.*/g, "")} --listen-http ${http} --client-port ${http + 1}`;
  const ended = project.run(`echo $$ > supervisor.pid; exec ${server}`);
  try {
    const prelude = "export no_proxy='*' ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s";
    expect(await project.expect([prelude, ...commands].join(" && "))).toContain('{"status":"ok"}\nOK\n');
  } finally {
    await project.run("kill $(cat supervisor.pid)");
  }
  expect([(await ended).code, memberPids(project.folder)]).toEqual([0, []]);
}

const SCENARIO = `import { scenario, validVerdict } from "seedbed";
import { program as balancer } from "./balancer.mjs";
import { program as member } from "./membership.mjs";
const common = {
  settings: { nodes: { kind: "choice", of: [2], about: "nodes" } },
  operations: () => [{ process: 0, afterUs: 2_000_000, f: "ask", value: null }],
  faults: { kinds: ["pause"] },
  checks: [{ name: "ran", check: ({ history }) => validVerdict("ran", history.length) }],
};
export const proxied = scenario({
  ...common,
  name: "proxied",
  title: "a client reaches a backend through a proxy",
  node: () => (host) => {
    host.net.listen(9001, (connection) => (connection.write(Uint8Array.of(1)), { onData() {} }));
    return balancer(host);
  },
  client: (host) => ({
    invoke: () => new Promise((done) => host.net.connect({ host: "n2", port: 8080 }, () => ({ onData: () => done({ type: "ok" }) }))),
  }),
});
export const members = scenario({
  ...common,
  name: "members",
  title: "the nodes find each other",
  node: () => (host) => member({ ...host, log: (_text, details) => host.mark("met-" + details?.().added) }),
  client: () => ({ invoke: async () => ({ type: "ok" }) }),
});
`;

/** The programs of membership.md and balancer.md, in a user's scenarios. */
export async function libraryExamples(project: Project): Promise<void> {
  const folder = project.at("systems");
  folder.write({
    "membership.mjs": blockOf("docs/libraries/membership.md", "ts"),
    "balancer.mjs": blockOf("docs/libraries/balancer.md", "ts"),
    "systems.scenario.mjs": SCENARIO,
  });
  const { stdout, output, code } = await folder.run(
    "seedbed campaign systems.scenario.mjs --seed 1 --set hasFaults=false --workers 1 --json",
  );
  expect(code, output).toBe(0);
  const byName = Object.fromEntries(JSON.parse(stdout).scenarios.map((one) => [one.name, one]));
  expect(byName.proxied.operations.ok).toBe(1);
  expect(byName.members.marks).toMatchObject({ "met-n1": 1, "met-n2": 1 });
}
