/** What an operator does with a store: it replaces disks, changes the group, restores backups and upgrades. */
import { expect, test } from "vitest";
import type { Control } from "../../sim/control.ts";
import { decodeBackup } from "../raft/replica/backup.ts";
import { unwrap } from "../raft/replica/envelope.ts";
import { sampleOf } from "../raft/replica/hosts.fixture.ts";
import { backUpKvFolder, createKvAdmin, createKvClient, type KvOptions } from "./index.ts";
import { OK, SECOND, STORE, withStore } from "./store.fixture.ts";
import { STORE_CODEC } from "./store.ts";
import { dialStreams } from "./transport.ts";

const FOUR = { ...STORE, members: [...STORE.members, "n4"], founders: 3 };
const put =
  (value: string, store: KvOptions = STORE) =>
  (host) =>
    createKvClient(host, store).invoke({ f: "put", key: "k", value });
const get =
  (store: KvOptions = STORE) =>
  async (host) =>
    (await createKvClient(host, store).invoke({ f: "get", key: "k" })).value;
const statusOf =
  (name: string, store: KvOptions = STORE) =>
  (host) =>
    createKvAdmin(host, store).status(name);
const wait = (control: Control, seconds: number) => control.run(control.nowUs + seconds * SECOND);
const filesOf = (control: Control, name: string) => control.host(name).disk.durableFiles();

function restartEmpty(control: Control, names: readonly string[], isClusterFirst: boolean): void {
  for (const name of names) {
    control.kill(name);
    control.wipe(name);
    control.boot(name, isClusterFirst);
  }
}

test.each([false, true])("a lost disk waits until it is replaced, with isClusterFirst: %s", (isClusterFirst) =>
  withStore(STORE, async (run, control) => {
    await run(put("kept"));
    await wait(control, 2);
    restartEmpty(control, ["n3"], isClusterFirst);
    await wait(control, 3);
    expect(await run(statusOf("n3"))).toMatchObject({ role: "waiting" });
    const view = await run(async (host) => {
      const admin = createKvAdmin(host, STORE);
      await admin.replaceMember("n3");
      return await admin.group("n3");
    });
    expect(view).toMatchObject({ member: 4, configuration: { voters: [1, 2, 4] } });
    control.kill("n1");
    expect(await run(get())).toBe("kept");
  }),
);

test("a damaged folder is kept, even if it is the only copy", () => {
  const store = { ...STORE, members: ["n1"], founders: 1 };
  return withStore(store, async (run, control) => {
    for (const value of ["a", "b", "c"]) await run(put(value, store));
    const fault = { index: 0, kind: "disk-rot", effects: 0 };
    control.host("n1").disk.setFault({ kind: "disk-rot", sectors: 8, bits: 3, pathPrefix: "/kv/wal", fault });
    control.kill("n1");
    const files = filesOf(control, "n1");
    control.boot("n1");
    await wait(control, 2);
    expect([await run(statusOf("n1", store)), filesOf(control, "n1")]).toMatchObject([{ role: "waiting" }, files]);
  });
});

test("the disk of an earlier store stays out of a new one", () =>
  withStore(STORE, async (run, control) => {
    await run(put("old"));
    control.kill("n3");
    restartEmpty(control, ["n1", "n2"], true);
    expect(await run(put("new"))).toEqual(OK);
    control.kill("n1");
    control.boot("n3");
    await wait(control, 4);
    control.boot("n1");
    expect(await run(get())).toBe("new");
    await wait(control, 2);
    expect(await run(statusOf("n3"))).toMatchObject({ role: "refused" });
  }));

test("servers are added and removed by name, and invalid requests are refused", () =>
  withStore(FOUR, async (run) => {
    const outcomes = await run(async (host) => {
      const admin = createKvAdmin(host, FOUR);
      await admin.addMember("n4");
      await admin.removeMember("n1");
      const calls = [admin.status("n9"), admin.addMember("n4"), admin.replaceMember("n2")];
      const errors = await Promise.all(calls.map((call) => call.catch((error) => error.code ?? error.name)));
      return [...errors, (await admin.health("n4")).members.map(({ name }) => name)];
    });
    expect(outcomes).toEqual(["RangeError", "refused", "refused", ["n2", "n3", "n4"]]);
  }));

test.each(["a running server", "a stopped server"])("a backup of %s founds a new store", (source) => {
  const value = "x".repeat(600_000);
  let restore: Uint8Array | undefined;
  let readsFolder = false;
  const prepare = async (host) => {
    if (readsFolder) restore = (await backUpKvFolder(host, STORE)).bytes;
    return { ...STORE, restore };
  };
  const body = async (run, control) => {
    await run(put(value));
    if (source === "a running server") restore = (await run((host) => createKvAdmin(host, STORE).backup("n2"))).bytes;
    else {
      readsFolder = true;
      control.kill("n2");
      control.boot("n2");
      await wait(control, 1);
      readsFolder = false;
    }
    restartEmpty(control, STORE.members, true);
    expect((await run(get())) === value).toBe(true);
  };
  return withStore(STORE, body, prepare);
});

test("a backup is sent as the client reads it, and has none of the writes that the server applies meanwhile", () =>
  withStore(STORE, async (run) => {
    const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
    const { bytes, wasOpen } = await run(async (host) => {
      const client = createKvClient(host, STORE);
      for (const key of keys) await client.invoke({ f: "put", key, value: "é".repeat(150_000) });
      // This client stops reading for a second after the first bytes, and overwrites all keys in that time.
      let writes: Promise<unknown> | undefined;
      const stalling = (onOpen) => (connection) => {
        const handlers = onOpen(connection);
        const overwrite = async () => {
          connection.pause();
          await Promise.all(keys.map((key) => client.invoke({ f: "put", key, value: "new" })));
          await host.timers.sleep(SECOND);
          connection.resume();
          return host.clock.monotonicUs();
        };
        const onData = (bytes) => {
          writes ??= overwrite();
          handlers.onData(bytes);
        };
        return { ...handlers, onData };
      };
      const connect = (to, onOpen, options) => host.net.connect(to, stalling(onOpen), options);
      const { bytes } = await createKvAdmin({ ...host, net: { ...host.net, connect } }, STORE).backup("n2");
      return { bytes, wasOpen: (await writes) < host.clock.monotonicUs() };
    });
    const { values } = STORE_CODEC.decode(unwrap(decodeBackup(bytes).state).state);
    expect([wasOpen, ...Array.from(values.values(), ({ length }) => length)]).toEqual([
      true,
      ...keys.map(() => 300_000),
    ]);
  }));

test.each([
  ["kv-log", STORE],
  ["kv-snapshots", STORE],
  ["kv-changed-log", FOUR],
  ["kv-changed-snapshots", FOUR],
])("the stopped store %s of 0.11.0 opens with its data and sessions, and without n1", (sample, store) => {
  const copy = sampleOf(`c91bbcab/${sample}`, "/kv");
  const prepare = async (host) => (host.boot.incarnation === 1 ? copy(host) : undefined);
  const expected = [null, "swapped", ...Array.from({ length: 18 }, (_, i) => `v${i + 2}`)];
  const readAll = (host) => {
    const client = createKvClient(host, store);
    return Promise.all(expected.map(async (_, i) => (await client.invoke({ f: "get", key: `k${i}` })).value));
  };
  const body = async (run, control) => {
    await wait(control, 0.2);
    control.kill("n1");
    await wait(control, 3);
    const { bytes } = await run((host) => createKvAdmin(host, store).backup("n2"));
    const text = new TextDecoder().decode(
      unwrap(decodeBackup(bytes).state).sections.find(({ name }) => name === "sessions").bytes,
    );
    const [sessions] = JSON.parse(text.slice(text.indexOf("[[[")));
    // The last write of each client is repeated with other arguments, and must only return its first result.
    const repeats = await run(async (host) => {
      const { leader } = await createKvAdmin(host, store).status("n2");
      const repeat = ([id, [sequence]]) =>
        new Promise((resolve) => {
          const request = {
            kind: "write",
            request: 1,
            session: Number(id),
            sequence,
            write: { f: "delete", key: "k5" },
          };
          dialStreams(host, resolve).send({ host: leader, port: store.clientPort }, request);
        });
      return await Promise.all(sessions.map(repeat));
    });
    expect(repeats).toMatchObject([true, false].map((isSwapped) => ({ status: "ok", isSwapped })));
    expect(await run(readAll)).toEqual(expected);
    restartEmpty(control, ["n1"], false);
    for (const name of store.members.slice(1)) {
      control.kill(name);
      control.boot(name);
    }
    expect(await run((host) => createKvAdmin(host, store).replaceMember("n1"))).toBeUndefined();
    control.kill("n2");
    expect([await run(put("new", store)), await run(readAll)]).toEqual([OK, expected]);
  };
  return withStore(store, body, prepare);
});
