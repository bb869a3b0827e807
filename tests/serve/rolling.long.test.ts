/** Servers that leave their cluster when they are stopped, as real processes. */
import { once } from "node:events";
import * as http from "node:http";
import * as net from "node:net";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { stablePort } from "../ports.ts";
import { Node, SOON } from "./servers.fixture.ts";

/** A web server that takes a moment for each response, so that a deployment always meets open requests. */
async function startBackend(name: string) {
  const port = await stablePort();
  const server = http.createServer((_request, response) => void setTimeout(() => response.end(name), 15));
  await once(server.listen(port, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return { port, stop: () => new Promise((done) => server.close(done)) };
}

/** The name of the backend that responded, or the error. */
function request(port: number): Promise<string> {
  return new Promise((resolve) => {
    const fail = (error: Error): void => resolve(`failed: ${error.message}`);
    const onResponse = (response: http.IncomingMessage): void => void text(response).then(resolve, fail);
    http.get({ host: "127.0.0.1", port, agent: false }, onResponse).on("error", fail);
  });
}

async function memberAt(observer: Node, { name }: Node) {
  return (await observer.get("/members")).members.find(({ node }) => node === name);
}

test("a rolling deployment of five backends fails no request", async () => {
  const [front, ...nodes] = await Node.plan("balancer", 11);
  const port = await stablePort();
  await front.start([`--service=web=${port}`]);
  const deploy = async (i: number) => {
    const backend = await startBackend(`backend ${i}`);
    await nodes[i].start([`--join=${front.name}`, `--backend=web=${backend.port}`]);
    return backend;
  };
  const addresses = async () => (await front.get("/services")).services[0].backends.map(({ address }) => address);
  const old = await Promise.all([0, 1, 2, 3, 4].map(deploy));
  await expect.poll(addresses, SOON).toHaveLength(5);

  const responses: string[] = [];
  let isRunning = true;
  onTestFinished(() => void (isRunning = false));
  const load = [1, 2, 3].map(async () => {
    for (; isRunning; await sleep(10)) responses.push(await request(port));
  });
  const fresh: string[] = [];
  for (const [i, backend] of old.entries()) {
    fresh.push(`127.0.0.1:${(await deploy(i + 5)).port}`);
    await expect.poll(() => responses, SOON).toEqual(expect.arrayContaining([`backend ${i}`, `backend ${i + 5}`]));
    expect(await nodes[i].stop("SIGTERM")).toBe(0);
    await backend.stop();
    await expect.poll(() => memberAt(front, nodes[i]), SOON).toMatchObject({ status: "left", isReachable: false });
  }
  isRunning = false;
  await Promise.all(load);
  expect(responses.filter((response) => response.startsWith("failed"))).toEqual([]);
  expect((await addresses()).sort()).toEqual(fresh.sort());
});

test("a stopped member is left, a killed one has failed, and both rejoin", async () => {
  const [first, second] = await Node.plan("membership", 2);
  await Promise.all([first.start(), second.start([`--join=${first.name}`])]);
  for (const [observer, node, signal, status] of [
    [first, second, "SIGINT", "left"],
    [second, first, "SIGTERM", "left"],
    [first, second, "SIGKILL", "failed"],
  ] as const) {
    await expect.poll(() => memberAt(observer, node), SOON).toMatchObject({ status: "alive", isReachable: true });
    await node.stop(signal);
    await expect.poll(() => memberAt(observer, node), SOON).toMatchObject({ status, isReachable: false });
    await node.start();
  }
  await expect.poll(() => memberAt(first, second), SOON).toMatchObject({ status: "alive" });
});

test("a leave that no node confirms ends by itself, and a second signal ends a stop at once", async () => {
  const [node, absent] = await Node.plan("membership", 2);
  await node.start([`--join=${absent.name}`]);
  expect(await node.stop("SIGTERM")).toBe(0);
  expect(node.running.stderr()).toMatch(/left the cluster.*"isConfirmed":false/);

  await node.start();
  // An unfinished request keeps the server from exiting before the second signal.
  const socket = net.connect(node.httpPort, "127.0.0.1").on("error", () => {});
  onTestFinished(() => void socket.destroy());
  socket.write("POST /keys/k HTTP/1.1\r\nhost: localhost\r\nexpect: 100-continue\r\ncontent-length: 9\r\n\r\n");
  await once(socket, "data");
  void node.stop("SIGTERM");
  await expect.poll(node.running.stderr, SOON).toContain("stopping");
  expect(await node.stop("SIGTERM")).toBe(1);
  await node.start();
});
