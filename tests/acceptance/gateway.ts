/** The example of systems/gateway/docs/gateway.md, with free ports in place of its own. */
import { once } from "node:events";
import * as net from "node:net";
import { expect, onTestFinished } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import { ETCD, Servers, until } from "../etcd/servers.ts";
import type { Project } from "./project.ts";
import { stablePort } from "../ports.ts";

const LIBRARY_PROGRAM = `import { startGateway } from "seedbed/gateway";
const any = { host: "127.0.0.1", port: 0 };
const gateway = await startGateway({ etcd: [process.argv[2]], events: any, config: any });
while (gateway.status().state !== "serving") await new Promise((resolve) => setTimeout(resolve, 50));
const { spaces } = await (await fetch(gateway.configUrl + "/v1/spaces")).json();
console.log(spaces[0].name, (await gateway.close()).deliveries.total);
`;

export async function gatewayExample(project: Project): Promise<void> {
  const servers = new Servers(ETCD);
  onTestFinished(() => servers.remove());
  const [etcd] = await servers.found(1);
  const ports = { 2379: etcd.port, 4000: await stablePort(), 4001: await stablePort(), 8000: await stablePort() };
  const blockOf = (info: string): string =>
    blocksOf(readPage("systems/gateway/docs/gateway.md"))
      .find((block) => block.info === info)!
      .text.replace(/\b(2379|4000|4001|8000)\b/g, (port) => `${ports[port]}`);
  project.write({ "greet.cjs": blockOf("js greet.cjs"), "gateway.mjs": LIBRARY_PROGRAM });
  const lines = blockOf("sh gateway").trimEnd().split("\n");
  const ended = lines
    .filter((line) => line.endsWith(" &"))
    .map((line, i) => project.run(`echo $$ > gateway-${i}.pid; exec ${line.replace(/^npx | &$/g, "")}`));
  try {
    await until("the gateway is ready", async () => (await fetch(`http://127.0.0.1:${ports[4001]}/health`)).ok);
    await until("the function listens", () => accepts(ports[8000]));
    let output = "";
    for (const line of lines.filter((one) => one.startsWith("curl ")))
      output = await project.expect(line.replace(/curl -sf? /, "curl -s --fail-with-body --noproxy '*' "));
    expect(`# ${output}`).toBe(`${lines.at(-1)}\n`);
  } finally {
    await project.run("kill $(cat gateway-0.pid gateway-1.pid)");
  }
  expect((await Promise.all(ended))[0].code).toBe(0);
  expect(await project.run(`node gateway.mjs ${etcd.url}`)).toMatchObject({ code: 0, stdout: "shop 0\n" });
}

async function accepts(port: number): Promise<boolean> {
  const socket = net.connect(port, "127.0.0.1");
  await once(socket, "connect");
  socket.end();
  return true;
}
