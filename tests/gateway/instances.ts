/** Gateways in the test's process, on one real etcd for the whole file. Each test has a prefix of its own. */
import { once } from "node:events";
import * as net from "node:net";
import { Etcd3 } from "etcd3";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { type GatewayOptions, startGateway } from "../../systems/gateway/node/index.ts";
import { ETCD, type Member, Servers } from "../etcd/servers.ts";
import { SOON } from "../serve/servers.fixture.ts";
import { Client, Functions } from "./clients.ts";

const ANY_PORT = { host: "127.0.0.1", port: 0 };

/** Returns a function that sets up a test: a gateway with the space "s", and its functions "f" and "g". */
export function useEtcd() {
  const servers = new Servers(ETCD);
  let member: Member;
  let etcd: Etcd3;
  let tests = 0;
  beforeAll(async () => {
    [member] = await servers.found(1);
    etcd = new Etcd3({ hosts: member.url });
  });
  afterAll(() => {
    etcd?.close();
    return servers.remove();
  });
  return async (options: GatewayOptions = {}) => {
    const prefix = `/test-${++tests}/`;
    const start = async (own: GatewayOptions = {}) => {
      const patient = { maxStaleMs: 60_000, etcdTimeoutMs: 20_000, functionTimeoutMs: 60_000, drainTimeoutMs: 0 };
      const common = { etcd: [member.url], prefix, events: ANY_PORT, config: ANY_PORT, log: () => undefined };
      const gateway = await startGateway({ ...common, ...patient, ...own });
      onTestFinished(async () => void (await gateway.close()));
      await expect.poll(gateway.status, SOON).toMatchObject({ state: "serving" });
      return { gateway, client: new Client(gateway) };
    };
    const functions = await Functions.start();
    const first = await start(options);
    await first.client.createSpace("s", functions, ["f", "g"]);
    return { ...first, functions, start, prefix, etcd, link: () => linkTo(member.port) };
  };
}

/** A TCP relay. While it is "cut" it resets connections. "silent" makes the open ones lose all bytes. */
async function linkTo(port: number) {
  const sockets = new Set<net.Socket>();
  let isCut = false;
  const server = net.createServer((near) => {
    if (isCut) return void near.destroy();
    const far = net.connect(port, "127.0.0.1");
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      sockets.add(from);
      from
        .on("error", () => undefined)
        .on("close", () => to.destroy())
        .pipe(to);
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const set = (state: "cut" | "silent" | "open"): void => {
    isCut = state === "cut";
    for (const socket of sockets) {
      if (state === "cut") socket.destroy();
      if (state === "silent") socket.unpipe();
    }
  };
  onTestFinished(() => {
    set("cut");
    server.close();
  });
  return { url: `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`, set };
}
