/** Ranges at their default size, whose commands, snapshots and merges exceed a datagram. */
import { expect, test } from "vitest";
import { BLOB } from "../kit/shape.ts";
import { withCluster } from "./cluster.fixture.ts";
import type { Service } from "./service.ts";

/** Stores a request of the form key byte, contents; an empty request reads the key's row. */
const BLOBS: Service<Uint8Array, Uint8Array, Uint8Array, Uint8Array> = {
  prefix: 1,
  request: BLOB,
  response: BLOB,
  row: BLOB,
  command: BLOB,
  open: (period) => ({
    handle: (command, call) =>
      command.length === 0
        ? period.read([], null, (rows) => rows.get(call.key)!)
        : period.write([], () => ({ command }), call),
  }),
  apply: (rows, command) => {
    rows.put(String.fromCharCode(command[0]!), command);
    return new Uint8Array(0);
  },
};

test("megabytes of rows split, move and merge in datagrams of UDP's size", () =>
  withCluster({ services: [BLOBS] }, async ({ control, join, ask, until, serving, replicasOn }) => {
    control.network.limitDatagrams(({ sizeBytes }) => expect.fail(`a datagram of ${sizeBytes} bytes`));
    const keys = [..."abcde"];
    const isSettled = (): boolean => serving().length === 3 && serving().every(({ state }) => state!.underWay === null);
    join("n4");
    for (const key of keys) {
      const value = new Uint8Array(1_000_000).fill(key.charCodeAt(0));
      expect(await ask(({ router }) => router.send(BLOBS, key, value))).toMatchObject({ range: 2 });
    }
    await until(isSettled);
    const { start } = serving()[2]!.state!.descriptor;
    expect(await ask(({ admin }) => admin.move(start, "n1", "n4"))).toBe(true);
    await until(() => isSettled() && replicasOn("n1").length === 2);
    await ask(({ admin }) => admin.merge(start));
    await until(() => replicasOn("n4").length === 0);
    for (const key of keys) {
      const { response } = await ask(({ router }) => router.send(BLOBS, key, new Uint8Array(0)));
      expect([response.length, response.at(-1)]).toEqual([1_000_000, key.charCodeAt(0)]);
    }
  }));
