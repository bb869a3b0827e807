import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { openHost } from "../../runtime/real/host.ts";
import { Control } from "../../sim/control.ts";
import type { Address, Codec, Host, Program } from "../../sim/host.ts";
import { ObservedChanges } from "../../sim/observed-changes.ts";
import { readFile, replaceFile } from "./files.ts";
import { makeFolders, removeTree } from "./folders.ts";
import { nestHost } from "./nested-host.ts";

const BYTE: Codec<number> = { typeOf: () => "byte", encode: (n) => Uint8Array.of(n), decode: (bytes) => bytes[0]! };
const OPTIONS = { label: "g", directory: "/groups/1" };

/** Runs a program on the hosts a and b. It must finish on both, unless `isEnding`. */
function simulate(program: Program, prepare = (_: Control) => {}, isEnding = false): Promise<Control> {
  return withNodeEngine({ isCheckingClaims: true }, async (engine) => {
    const control = new Control({ seed: "nested", engine });
    let finished = 0;
    const counted: Program = async (host) => {
      await program(host);
      finished++;
    };
    for (const name of ["a", "b"]) control.addHost({ name, program: counted });
    prepare(control);
    for (const name of ["a", "b"]) control.boot(name, true);
    await control.run(10_000_000);
    if (!isEnding) expect([control.world.properties.uncaught, finished]).toEqual([[], 2]);
    return control;
  });
}

async function useFolder(parent: Host): Promise<void> {
  await makeFolders(parent, "/groups/1");
  const { host, end } = nestHost(parent, OPTIONS);
  await makeFolders(host, "/log");
  await replaceFile(host, { folder: "/log", name: "x" }, Uint8Array.of(1));
  expect(await readFile(parent, "/groups/1/log/x")).toEqual(Uint8Array.of(1));
  expect(await host.disk.list("/")).toEqual(["log"]);
  for (const outside of ["/..", "/../2", "0", ""])
    await expect(host.disk.mkdir(outside)).rejects.toMatchObject({ code: "EINVAL" });
  await expect(host.disk.rename("/", "/y")).rejects.toMatchObject({ code: "EINVAL" });

  const file = await host.disk.open("/log/x");
  const late: string[] = [];
  void file.writeAndSync(0, Uint8Array.of(2)).finally(() => late.push("write"));
  void host.disk.open("/missing").finally(() => late.push("failure"));
  void host.timers.sleep(1).then(() => late.push("sleep"));
  host.timers.after(0, () => void late.push("timer"));
  const ended = end();
  void file.write(0, Uint8Array.of(3)).finally(() => late.push("write after the end"));
  await ended;
  expect(await readFile(parent, "/groups/1/log/x")).toEqual(Uint8Array.of(2));
  await removeTree(parent, "/groups/1");
  await removeTree(parent, "/groups/1/log");
  await parent.timers.sleep(5_000);
  expect([await parent.disk.list("/groups"), late]).toEqual([[], []]);
}

test("a nested host stays in its folder, and its end waits for the disk and settles nothing", async () => {
  await simulate(useFolder);
});

test("the same holds on the production host", async () => {
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), "nested-"));
  const opened = await openHost({ name: "a", directory });
  try {
    await useFolder(opened.host);
  } finally {
    await opened.close();
    fs.rmSync(directory, { recursive: true });
  }
});

test("addresses are translated both ways, and the end frees ports and closes connections", async () => {
  const seen: string[] = [];
  const shifted = (by: number) => (address: Address) => ({ ...address, port: address.port + by });
  await simulate(async (parent) => {
    const nested = nestHost(parent, { ...OPTIONS, addresses: { outer: shifted(100), inner: shifted(-100) } });
    const { net, timers, name } = nested.host;
    const onMessage = (n: number, from: Address) => void seen.push(`${name} got ${n} from ${from.host}:${from.port}`);
    const socket = net.open({ port: 1, codec: BYTE, onMessage });
    expect(() => parent.net.open({ port: 101, codec: BYTE, onMessage })).toThrow("EADDRINUSE");
    net.listen(2, ({ local }) => ({
      onData: (bytes) => void seen.push(`${name}:${local.port} read ${bytes}`),
      onEnd: () => void seen.push(`${name} saw the end`),
    }));
    await timers.sleep(1_000);
    if (name === "b") return;
    socket.send({ host: "b", port: 1 }, 7);
    await timers.sleep(500_000);
    (await net.connect({ host: "b", port: 2 }, () => ({ onData: () => {} }))).write(Uint8Array.of(8));
    await timers.sleep(500_000);
    void net.connect({ host: "b", port: 3 }, () => ({ onData: () => {} })).finally(() => seen.push("refused"));
    await nested.end();
    socket.send({ host: "b", port: 1 }, 9);
    parent.net.open({ port: 101, codec: BYTE, onMessage });
    parent.net.listen(102, () => ({ onData: () => {} }));
  });
  expect(seen).toEqual(["b got 7 from a:1", "b:2 read 8", "b saw the end"]);
});

test("observations are labelled, and an exit from a synchronous handler goes to the owner", async () => {
  const seen: unknown[] = [];
  const listen = ({ world }: Control): void => {
    for (const kind of ["nested/heard", "nested.life"]) {
      world.topic(kind).observers.push((host, _, data) => host === "a" && seen.push(data));
      world.topic(kind).isHeard = true;
    }
  };
  await simulate(async (parent) => {
    const reason = await new Promise((onExit) => {
      const { host } = nestHost(parent, { ...OPTIONS, boot: { incarnation: 5, isClusterFirst: false }, onExit });
      expect([host.channel("heard").hasSubscribers, host.channel("other").hasSubscribers]).toEqual([true, false]);
      const exit = (): void => {
        host.channel("heard").publish(1);
        host.observe("heard", () => 2);
        host.exit("done");
        host.observe("heard", () => 3);
      };
      host.timers.after(1, exit, { sync: true });
    });
    expect(reason).toBe("done");
  }, listen);
  const own = { label: "g", incarnation: 5 };
  const life = { ...own, directory: "/groups/1" };
  expect(seen).toEqual([
    { ...life, isAlive: true },
    { ...own, data: 1 },
    { ...own, data: 2 },
    { ...life, isAlive: false },
  ]);
});

test("an exit or error that nobody handles ends the parent", async () => {
  const program: Program = (parent) => {
    const { host } = nestHost(parent, OPTIONS);
    host.onUncaught((error) => error instanceof RangeError);
    host.spawn("handled", () => Promise.reject(new RangeError("handled")));
    host.timers.after(1, () => Promise.reject(new RangeError("handled")));
    host.timers.after(9, () => (host.name === "a" ? host.exit("done") : Promise.reject(new TypeError("no"))));
  };
  const { exits } = await simulate(program, () => {}, true);
  expect(exits.map(({ reason }) => reason).sort()).toEqual(["g: done", "uncaught TypeError"]);
});

test.each(["/", "a", "/a/", "/a/../b", "/a//b"])("%s is refused as a folder", (directory) => {
  expect(() => nestHost({ boot: {} } as Host, { label: "g", directory })).toThrow(RangeError);
});

test("a trace keeps the changes of each nested host apart", () => {
  const changes = new ObservedChanges();
  const boot = {} as never;
  const of = (label: string, term: number) => changes.of(boot, "nested/s", { label, incarnation: 1, data: { term } });
  const kept = { observed: "nested/s", term: 1 };
  expect([of("x", 1), of("y", 1), of("x", 1)]).toEqual([{ ...kept, label: "x" }, { ...kept, label: "y" }, null]);
});
