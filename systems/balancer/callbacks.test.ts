/** `own` and `backends` callbacks that call back into their directory or proxy. */
import { expect, test } from "vitest";
import { inProgram } from "../kit/program.fixture.ts";
import { SECOND, withCluster } from "../membership/cluster.fixture.ts";
import { startDirectory, startProxy } from "./index.ts";

test("backends that `own` returns after it has called withdraw are never published", () => {
  const results = [];
  let notices = 0;
  const onStart = (host, membership) => {
    membership.kv.subscribe("vip/", ({ entries }) => (notices += entries.length));
    if (host.name !== "n2") return;
    const own = () => {
      if (directory.services().length + directory.backendsOf("web").length > 0) throw new Error("It is published.");
      if (!membership.routes.reachable("n1")) return [];
      void directory.withdraw().then((isConfirmed) => results.push(isConfirmed));
      return [{ service: "web", host: host.name, port: 80, weight: 1 }];
    };
    const directory = startDirectory(host, { membership, own });
  };
  return withCluster({ nodes: 2, onStart }, async (cluster) => {
    await cluster.run(5 * SECOND);
    expect([results, notices]).toEqual([[true], 0]);
  });
});

test("a connection is relayed although `backends` queries and drains the proxy", () =>
  inProgram(async (host) => {
    const backend = { host: host.name, port: 81 };
    host.net.listen(81, (connection) => ({
      onData: (bytes) => void connection.write(bytes),
      onEnd: () => connection.end(),
    }));
    const drains = [];
    const backends = () => {
      expect([proxy.connections(), proxy.statusOf(backend).connections]).toEqual([1, 0]);
      drains.push(proxy.drain(10 * SECOND));
      return [backend];
    };
    const proxy = startProxy(host, { port: 80, backends });
    const echoed = await new Promise((resolve) => {
      void host.net.connect(proxy.address, (connection) => {
        connection.write(Uint8Array.of(7));
        connection.end();
        return { onData: (bytes) => resolve([...bytes]) };
      });
    });
    await Promise.all(drains);
    expect([echoed, drains.length, proxy.connections()]).toEqual([[7], 1, 0]);
  }));
