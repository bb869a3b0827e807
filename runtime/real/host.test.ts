/** The production host inside this process. Disk and connections are in tests/conformance. */
import { createSocket } from "node:dgram";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, it, vi } from "vitest";
import type { Address, Codec } from "../../sim/host.ts";
import { DATAGRAM_BYTES_MAX, type HostOptions, type LogRecord, type OpenHost, openHost } from "./index.ts";
import { logLine } from "./log.ts";
import { Names } from "./names.ts";
import { noteUsed, wasWiped } from "./wipe.ts";

const cleanUps: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
});

function place(): string {
  const folder = fs.mkdtempSync(join(tmpdir(), "seedbed-host-"));
  cleanUps.push(() => fs.rmSync(folder, { recursive: true }));
  return join(folder, "node");
}

async function open(options: Partial<HostOptions> = {}): Promise<OpenHost> {
  const opened = await openHost({ ...options, directory: options.directory ?? place() });
  cleanUps.push(opened.close);
  return opened;
}

async function used(options: Partial<HostOptions> = {}): Promise<string> {
  const directory = place();
  const { host, close } = await open({ ...options, directory });
  await (await host.disk.open("/kept", { create: true })).writeAndSync(0, new Uint8Array([7]));
  await close();
  return directory;
}

function contentsOf(directory: string): unknown {
  if (!fs.existsSync(directory)) return null;
  return (fs.readdirSync(directory, { recursive: true }) as string[]).sort().map((name) => {
    const path = join(directory, name);
    return [name, fs.statSync(path).isFile() ? fs.readFileSync(path, "hex") : null];
  });
}

async function expectRefusal(options: HostOptions, code: string, message: RegExp): Promise<void> {
  const before = contentsOf(options.directory);
  await expect(open(options)).rejects.toMatchObject({
    name: "StartError",
    code,
    message: expect.stringMatching(message),
  });
  expect(contentsOf(options.directory)).toEqual(before);
}

const until = (condition: () => void): Promise<void> => vi.waitFor(condition, { timeout: 20_000, interval: 2 });

const TEXT: Codec<string> = {
  typeOf: () => "text",
  encode: (text) => new TextEncoder().encode(text),
  decode: (bytes) => new TextDecoder("utf-8", { fatal: true }).decode(bytes),
};

it("declares a drift that covers chrony's slewing, unless it is given one", async () => {
  expect((await open()).host.clock.driftPpmMax).toBeGreaterThan(83_333);
  expect((await open({ driftPpmMax: 500 })).host.clock.driftPpmMax).toBe(500);
  await expectRefusal({ directory: place(), driftPpmMax: 1_000_000 }, "options", /driftPpmMax/);
});

describe("the data directory", () => {
  it("counts boots, also when the program's files are erased", async () => {
    const directory = place();
    const first = await open({ directory });
    expect(first.host.boot).toMatchObject({ incarnation: 1, isClusterFirst: true, isAssumed: true });
    await first.close();
    fs.rmSync(join(directory, "data"), { recursive: true });
    const records: LogRecord[] = [];
    await expectRefusal({ directory }, "damaged", /the files in data are gone.*acceptsDataLoss: true/);
    const onLog = (record: LogRecord) => records.push(record);
    const second = await open({ directory, isClusterFirst: true, acceptsDataLoss: true, onLog });
    expect(records).toMatchObject([{ level: "warn", message: expect.stringContaining("are gone") }]);
    expect(second.host.boot).toMatchObject({ incarnation: 2, isClusterFirst: false });
    expect(await second.host.disk.list("/")).toEqual([]);
  });

  it("does not count as wiped after a first boot that ended at any step", async () => {
    for (const name of ["mkdirSync", "fsyncSync", "renameSync"] as const) {
      for (let isReached = true, at = 1; isReached; at++) {
        const directory = place();
        const real = fs[name] as (...args: unknown[]) => never;
        let count = 0;
        const spy = vi.spyOn(fs, name).mockImplementation((...args: unknown[]) => {
          if (++count === at) throw new Error("ended");
          return real(...args);
        });
        await open({ directory }).then(({ close }) => close(), String);
        spy.mockRestore();
        isReached = count >= at;
        noteUsed(directory);
        expect(wasWiped(directory), `${name} ${at}`).toBe(false);
      }
    }
  });

  it("needs an incarnation when it is empty in a cluster that exists", async () => {
    const options = { directory: place(), peers: { other: "127.0.0.1" } };
    await expectRefusal(options, "empty", /is empty, but this is not the first start/);
    expect((await open({ ...options, incarnation: 9 })).host.boot).toMatchObject({
      incarnation: 9,
      isClusterFirst: false,
    });
  });

  it("is locked until its host is closed", async () => {
    const directory = place();
    const first = await open({ directory });
    await expectRefusal({ directory }, "locked", new RegExp(`in use by process ${process.pid}\\.`));
    await first.close();
    const both = await Promise.allSettled([open({ directory }), open({ directory })]);
    expect(both.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected"]);
  });

  it.each([
    ["cut short", (text: string) => text.slice(0, 20), "damaged", /not valid JSON/],
    ["null", () => "null", "damaged", /wrong checksum/],
    ["changed", (text: string) => text.replace('"incarnation":1', '"incarnation":0'), "damaged", /wrong checksum/],
    ["of a later layout", () => '{"layout":2}', "newer", /newer version: it has layout 2/],
  ])("is refused when its identity is %s", async (_what, change, code, message) => {
    const directory = await used();
    const file = join(directory, "seedbed.json");
    fs.writeFileSync(file, change(fs.readFileSync(file, "utf8")));
    await expectRefusal({ directory }, code, message);
  });

  it("is refused to another name, another format and an older version", async () => {
    const format = { name: "notes", version: 2 };
    const directory = await used({ format });
    await expectRefusal({ directory, format, name: "n2" }, "foreign", /belongs to "local", not to "n2"/);
    await expectRefusal({ directory }, "foreign", /holds data of "notes"/);
    await expectRefusal({ directory, format: { ...format, version: 1 } }, "newer", /notes format 2/);
    await expectRefusal({ directory: join(directory, "data") }, "foreign", /other files, such as "kept"/);
    fs.rmSync(join(directory, "seedbed.json"));
    await expectRefusal({ directory, format }, "damaged", /seedbed.json is missing/);
  });

  it("is unchanged when `verify` rejects", async () => {
    const directory = await used();
    const before = contentsOf(directory);
    const verify: HostOptions["verify"] = async (disk) => {
      throw new Error(`bad: ${await disk.list("/")}`);
    };
    await expect(open({ directory, verify })).rejects.toThrow("bad: kept");
    expect(contentsOf(directory)).toEqual(before);
  });

  it("is not created when a port is in use or an option is malformed", async () => {
    const { net } = (await open()).host;
    const tcp = net.listen(0, () => ({ onData: () => {} })).address.port;
    const udp = net.open({ port: 0, codec: TEXT, onMessage: () => {} }).address.port;
    const directory = place();
    await expectRefusal(
      { directory, ports: { tcp: [tcp] } },
      "port",
      /TCP port \d+ of 127.0.0.1: it is already in use/,
    );
    await expectRefusal(
      { directory, ports: { udp: [udp] } },
      "port",
      /UDP port \d+ of 127.0.0.1: it is already in use/,
    );
    await expectRefusal({ directory, ports: { tcp: [70_000] } }, "options", /not 70000/);
    await expectRefusal({ directory, peers: { n2: "127.0.0.1:80" } }, "options", /without a port/);
  });
});

describe("datagrams", () => {
  it("name a peer that is added later, and can answer an unknown sender", async () => {
    const records: LogRecord[] = [];
    const server = await open({ name: "n1", onLog: (record) => records.push(record) });
    const senders: Address[] = [];
    const socket = server.host.net.open({
      port: 0,
      codec: TEXT,
      onMessage: (text, from) => {
        senders.push(from);
        socket.send(from, text.repeat(2));
      },
    });
    const stranger = createSocket("udp4");
    cleanUps.push(() => stranger.close());
    await new Promise<void>((resolve) => stranger.bind(0, "127.0.0.1", resolve));
    const answers: string[] = [];
    stranger.on("message", (bytes) => answers.push(String(bytes)));
    const send = (data: string | Uint8Array): void => stranger.send(data, socket.address.port, "127.0.0.1");
    const { port } = stranger.address();
    send(new Uint8Array([0xff]));
    send("a");
    await until(() => expect(answers).toEqual(["aa"]));

    server.setPeer("n2", { address: "127.0.0.1", portOffset: port - 7 });
    socket.send({ host: "n2", port: 7 }, "x".repeat(DATAGRAM_BYTES_MAX + 1));
    socket.send({ host: "nobody", port }, "lost");
    socket.send({ host: "n2", port: 7 }, "hello");
    send("b");
    await until(() => expect(answers).toEqual(["aa", "hello", "bb"]));
    expect(senders).toEqual([
      { host: "127.0.0.1", port },
      { host: "n2", port: 7 },
    ]);
    expect(records).toMatchObject([{ level: "warn", message: expect.stringContaining("65508 bytes") }]);
  });

  it("are named by their address alone only where one peer has it", () => {
    const names = new Names(4);
    names.datagramPorts.add(7000);
    names.set("n1", "10.0.0.1");
    names.set("n2", "10.0.0.2");
    names.set("n3", { address: "10.0.0.2", portOffset: 100 });
    expect(names.nameOf("::ffff:10.0.0.1", 5, true)).toEqual({ host: "n1", port: 5 });
    expect(names.nameOf("10.0.0.2", 7100, true)).toEqual({ host: "n3", port: 7000 });
    expect(names.nameOf("10.0.0.2", 5, true)).toEqual({ host: "10.0.0.2", port: 5 });
    names.set("n1", null);
    expect(names.nameOf("10.0.0.1", 7000, true).host).toBe("10.0.0.1");
  });
});

describe("a boot", () => {
  it("fires no timer early, and none that is cancelled", async () => {
    const { timers, clock } = (await open()).host;
    const fired = vi.fn();
    for (const delayUs of [0, 1, 2 ** 45]) timers.after(delayUs, fired).cancel();
    timers.after(2 ** 45, fired);
    for (let delayUs = 100; delayUs < 3_000; delayUs += 150) {
      const startUs = clock.monotonicUs();
      await timers.sleep(delayUs);
      expect(clock.monotonicUs() - startUs).toBeGreaterThanOrEqual(delayUs - 1);
    }
    expect(fired).not.toHaveBeenCalled();
  });

  it("keeps a change behind an earlier sync, and lets timers run during a loop of reads", async () => {
    const { disk, timers } = (await open()).host;
    const file = await disk.open("/a", { create: true });
    const order: string[] = [];
    const note = (name: string) => () => order.push(name);
    await Promise.all([file.sync().then(note("sync")), disk.rename("/a", "/b").then(note("rename"))]);
    timers.after(0, () => void order.push("timer"));
    for (let i = 0; i < 1_000; i++) await file.size();
    expect(order).toEqual(["sync", "rename", "timer"]);
  });

  it("with an unordered disk, keeps only the changes of one file behind its sync", async () => {
    const { disk } = (await open({ isDiskOrdered: false })).host;
    const [a, b] = await Promise.all(["/a", "/b"].map((path) => disk.open(path, { create: true })));
    const order: string[] = [];
    const calls = {
      syncDir: disk.syncDir("/"),
      sync: a.sync(),
      close: a.close(),
      write: b.write(0, new Uint8Array(1)),
    };
    await Promise.all(Object.entries(calls).map(([name, call]) => call.then(() => order.push(name))));
    expect([order[0], ...order.filter((name) => name !== "syncDir").slice(1)]).toEqual(["write", "sync", "close"]);
  });

  it("ends at an error unless its handler takes it, and always at a violated property", async () => {
    const crashing = await open();
    crashing.host.onUncaught((error) => error === "harmless");
    crashing.host.spawn("first", () => Promise.reject("harmless"));
    crashing.host.timers.after(0, () => Promise.reject("fatal"));
    expect(await crashing.ended).toMatchObject({ kind: "crashed", reason: "fatal" });

    const directory = place();
    const { host, ended } = await open({ directory });
    host.onUncaught(() => true);
    host.always(false, "balanced");
    void host.disk.mkdir("/late");
    expect(await ended).toMatchObject({ kind: "violated", reason: 'The property "balanced" was violated.' });
    expect(fs.readdirSync(directory, { recursive: true }).sort()).toEqual(["data", "seedbed.json"]);
  });
});

it("a log line is one line of printable JSON", () => {
  const record = { time: "t", level: "info", host: "n1", message: "a\n\u001b\u009b\u202e" } as const;
  const line = logLine({ ...record, details: new Uint8Array([1]) });
  expect(line).toMatch(/^[ -~]+\n$/);
  expect(JSON.parse(line)).toEqual({ ...record, details: "AQ==" });
});

it.runIf(fs.existsSync("/dev/full"))("warns once about a full disk", async () => {
  const [directory, records]: [string, LogRecord[]] = [place(), []];
  const { host } = await open({ directory, onLog: (record) => records.push(record) });
  fs.symlinkSync("/dev/full", join(directory, "data", "full"));
  const file = await host.disk.open("/full");
  for (let i = 0; i < 2; i++) await expect(file.write(0, new Uint8Array(1))).rejects.toMatchObject({ code: "ENOSPC" });
  expect(records.filter(({ level }) => level === "warn")).toMatchObject([
    { message: expect.stringMatching(/is full/) },
  ]);
});

it("starts on a full disk, counts that boot, and reports the free space", async () => {
  const directory = await used({ incarnation: 9 });
  const { openSync } = fs;
  const spy = vi.spyOn(fs, "openSync").mockImplementation((path, ...rest) => {
    if (String(path).endsWith(".tmp")) throw Object.assign(new Error("no space"), { code: "ENOSPC" });
    return openSync(path, ...rest);
  });
  cleanUps.push(() => spy.mockRestore());
  for (const incarnation of [10, 11]) {
    const { host, close } = await open({ directory });
    expect([host.boot.incarnation, host.disk.freeBytes!() > 0]).toEqual([incarnation, true]);
    await close();
  }
  spy.mockRestore();
  expect((await open({ directory })).host.boot.incarnation).toBe(12);
});

it("refuses unknown options, logs levels, and is not misled by text", async () => {
  const lines: string[] = [];
  const { host } = await open({ onLog: (it) => lines.push(`${it.level} ${it.message}`) });
  host.log("lost", undefined, "error");
  expect(lines).toEqual(["error lost"]);
  await expect(open({ clusterkey: "secret" })).rejects.toThrow('no option "clusterkey". Did you mean "clusterKey"?');
  await expect(open({ ports: { tcp: [{ port: 1, adress: "::1" }] } })).rejects.toThrow('Did you mean "address"?');
  await expect(open({ peers: { n2: { address: "::1", offset: 1 } } })).rejects.toThrow('Did you mean "portOffset"?');
  await expect(open({ isClusterFirst: "false" })).rejects.toMatchObject({ code: "empty" });
  await expect(open({ ports: { tcp: ["2099"] } })).rejects.toThrow("2099 is of type string");
});
