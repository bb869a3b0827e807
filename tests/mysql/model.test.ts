import { test } from "vitest";
import { withServers } from "../../scenarios/mysql/bench.fixture.ts";
import { modelClient } from "../../systems/mysql/index.ts";
import { type Bench, CASES } from "./cases.ts";

test.each(CASES.map((one) => [one.name, one] as const))("%s", (_, { servers: count, run }) => {
  const servers = ["a", "b", "c"].slice(0, count);
  return withServers(servers, ({ host, driver, client, crash, restart, sleep }) => {
    const bench: Bench = {
      driver,
      // A client has one write in progress at a time.
      write: (server, id, value) => modelClient(host).write(server, id, `${value}`),
      read: (server, id) => client.read(server, id).then((value) => (value === null ? null : Number(value))),
      crash,
      restart,
      sleep: (ms) => sleep(ms * 1_000),
    };
    return run(bench, ...servers);
  });
});
