import { test } from "vitest";
import { modelClient, modelDriver } from "../../systems/mysql/index.ts";
import { type Bench, CASES } from "./cases.ts";
import { simulate } from "./simulated.ts";

test.each(CASES.map((one) => [one.name, one] as const))("%s", (_, { servers: count, run }) => {
  const servers = ["a", "b", "c"].slice(0, count);
  return simulate(servers, ({ host, crash, restart }) => {
    const [driver, reader] = [modelDriver(host), modelClient(host)];
    const bench: Bench = {
      driver,
      write: (server, id, value) => modelClient(host).write(server, id, `${value}`),
      read: (server, id) => reader.read(server, id).then((value) => (value === null ? null : Number(value))),
      crash,
      restart: async (server) => {
        await restart(server);
        // The driver's first call after a restart finds its connection reset.
        await driver.status(server);
      },
      sleep: (ms) => host.timers.sleep(ms * 1_000),
    };
    return run(bench, ...servers);
  });
});
