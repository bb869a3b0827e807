import { expect, test } from "vitest";
import { execute } from "../../run/execute.ts";
import type { Host } from "../../sim/host.ts";
import { PROXY_PORT } from "./balancing.ts";
import { stack } from "./stack.ts";

test("after the leader's machine loses power, KV clients reach the new leader through proxies alone", async () => {
  const used = new Set<string>();
  const recording = (host: Host): Host => {
    const connect = (to, handlers, options) => {
      used.add(`tcp ${to.port}`);
      return host.net.connect(to, handlers, options);
    };
    const open = (options) => ({ ...host.net.open(options), send: (to) => void used.add(`udp ${to.port}`) });
    return { ...host, net: { ...host.net, connect, open } };
  };
  const client = (host, context) => stack.client(host.name === "c1" ? recording(host) : host, context);
  const faults = [{ kind: "power-loss", hosts: ["leader"], atUs: 1_000_000, forUs: 1_500_000 }];
  const settings = { nodes: 3, chaosUs: 2_000_000, "kv.pace": "usual", "kv.transferEveryUs": 0, "crdt.copies": 0 };
  const { result, history } = await execute({ ...stack, client }, { seed: "1", settings, plan: { format: 1, faults } });
  expect(result).toMatchObject({ verdict: "held", counts: { reboots: 1 } });
  expect([...used]).toEqual([`tcp ${PROXY_PORT}`]);
  const inOutage = history.filter(({ type, timeUs }) => type === "ok" && timeUs > 1_200_000 && timeUs < 2_500_000);
  expect(new Set(inOutage.map(({ f }) => f.split("/")[0]))).toEqual(new Set(["kv", "crdt", "membership"]));
});
