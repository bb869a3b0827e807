/** `seedbed serve balancer` as real processes. */
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as net from "node:net";
import { buffer, text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Node, namesOf, runNode, SOON } from "./servers.fixture.ts";
import { stablePort } from "../ports.ts";

/** Sends its port, then echoes. */
async function startBackend() {
  const port = await stablePort();
  const running = runNode([
    "-e",
    `net.createServer({ allowHalfOpen: true }, (socket) => {
      socket.on("error", () => {}).write("${port}:");
      socket.pipe(socket);
    }).listen(${port}, "127.0.0.1", () => console.error("listening"));`,
  ]);
  await expect.poll(running.stderr, SOON).toContain("listening");
  return { port, ...running };
}

function connect(port: number): net.Socket {
  const socket = net.connect({ host: "127.0.0.1", port, allowHalfOpen: true }).on("error", () => {});
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** The port of the backend that echoed the message; null if the connection failed. */
async function echo(port: number): Promise<number | null> {
  const message = randomBytes(8).toString("hex");
  const [backend, echoed] = (await text(connect(port).end(message)).catch(() => "")).split(":");
  return echoed === message ? Number(backend) : null;
}

/** An open connection, after the backend's greeting. */
async function hold(port: number) {
  const socket = connect(port);
  await once(socket, "readable");
  return { socket, backend: Number.parseInt(String(socket.read()), 10) };
}

const backendsAt = async (node: Node) => (await node.get("/services")).services[0].backends;

test("five nodes keep serving connections while a backend and a node are killed", async () => {
  const nodes = await Node.plan("balancer", 5);
  const backends = [await startBackend(), await startBackend(), await startBackend()];
  const ports = await Promise.all(nodes.map(() => stablePort()));
  const published = (i: number) => (i < backends.length ? [`--backend=web=${backends[i].port}`] : []);
  const join = `--join=${nodes[1].name},${nodes[4].name}`;
  await Promise.all(nodes.map((node, i) => node.start([join, `--service=web=${ports[i]}`, ...published(i)])));
  for (const node of nodes) {
    await expect.poll(() => node.reachable(), SOON).toEqual(namesOf(nodes));
    await expect.poll(() => backendsAt(node), SOON).toHaveLength(3);
  }

  const survivors = nodes.filter((_, i) => i !== 1);
  let phase = "before";
  const results: { from: string; to: string; port: number; backend: number | null }[] = [];
  const load = ports
    .filter((_, i) => i !== 1)
    .map(async (port) => {
      while (phase !== "over") {
        const [from, backend] = [phase, await echo(port)];
        results.push({ from, to: phase, port, backend });
        await sleep(20);
      }
    });
  onTestFinished(() => void (phase = "over"));
  const during = (name: string) => results.filter(({ from, to }) => from === name && to === name);
  const servedBy = (name: string) => [...new Set(during(name).map(({ backend }) => backend))].sort();
  await expect.poll(() => servedBy("before"), SOON).toEqual(backends.map(({ port }) => port));
  let held = await hold(ports[3]);
  while (held.backend === backends[0].port) held = await hold(ports[3]);

  phase = "killing";
  backends[0].child.kill("SIGKILL");
  await Promise.all([backends[0].exited, nodes[1].stop("SIGKILL")]);
  phase = "undetected";
  for (const node of survivors) await expect.poll(() => node.reachable(), SOON).toEqual(namesOf(survivors));
  phase = "detected";
  await expect.poll(() => during("detected").length, SOON).toBeGreaterThan(100);
  phase = "restarting";
  await nodes[1].start();
  await expect.poll(() => servedBy("restarting"), SOON).toContain(backends[1].port);
  await expect.poll(() => echo(ports[1]), SOON).not.toBeNull();
  phase = "over";
  await Promise.all(load);

  // Only a connection that was open while the backend died may fail.
  const failed = results.filter(({ backend }) => backend === null);
  expect(failed.filter(({ from, to }) => from !== "killing" && !(from === "before" && to !== "before"))).toEqual([]);
  expect(new Set(during("undetected").map(({ port }) => port)).size).toBe(4);
  // The dead node's backend still runs, but is avoided.
  const detected = during("detected");
  expect(detected.filter(({ backend }) => backend === backends[2].port).length).toBeGreaterThan(0.8 * detected.length);
  expect(await text(held.socket.end("still here"))).toBe("still here");
});

async function startOne(...flags: string[]) {
  const [[node], backend, port] = [await Node.plan("balancer", 1), await startBackend(), await stablePort()];
  await node.start([`--service=web=${port}`, ...flags]);
  const target = `/services/web/backends/127.0.0.1:${backend.port}`;
  expect(await node.ask("PUT", target)).toMatchObject({ status: 200, weight: 1 });
  await expect.poll(() => backendsAt(node), SOON).toHaveLength(1);
  return { node, backend, port, target };
}

test("a client that does not read is slowed down, harms no other, and gets every byte", async () => {
  const { backend, port } = await startOne();
  const { socket } = await hold(port);
  const chunk = randomBytes(1 << 20);
  const sent: Buffer[] = [];
  // Until every buffer in both directions is full.
  for (let isDrained = true; isDrained; ) {
    expect(sent.push(chunk)).toBeLessThan(150);
    socket.write(chunk);
    isDrained = await Promise.race([once(socket, "drain").then(() => true), sleep(1_000, false)]);
  }
  expect(await echo(port)).toBe(backend.port);
  expect((await buffer(socket.end())).equals(Buffer.concat(sent))).toBe(true);
});

test("connections beyond the limit are reset, and so are idle ones", async () => {
  const { node, backend, port } = await startOne("--max-connections=1", "--idle-timeout=3s");
  const { socket } = await hold(port);
  expect(await echo(port)).toBeNull();
  await expect(text(socket)).rejects.toThrow("ECONNRESET");
  expect(await echo(port)).toBe(backend.port);
  await expect.poll(() => backendsAt(node), SOON).toMatchObject([{ connections: 0, isBreakerOpen: false }]);
});

test("registrations survive a kill, and neither draining nor SIGTERM cuts an open connection", async () => {
  const { node, backend, port, target } = await startOne();
  await node.stop("SIGKILL");
  await node.start();
  await expect.poll(() => echo(port), SOON).toBe(backend.port);
  const { socket } = await hold(port);
  expect(await node.ask("PUT", target, { weight: -1 })).toMatchObject({ status: 400 });
  await node.ask("PUT", target, { weight: 0 });
  await expect.poll(() => echo(port), SOON).toBeNull();
  expect(await node.ask("DELETE", target)).toMatchObject({ status: 200 });
  expect(await node.ask("DELETE", target)).toMatchObject({ status: 404 });
  await expect.poll(() => backendsAt(node), SOON).toEqual([]);
  const exited = node.stop("SIGTERM");
  await expect.poll(node.running.stderr, SOON).toContain("stopping");
  expect(await text(socket.end("last words"))).toBe("last words");
  expect(await exited).toBe(0);
});
