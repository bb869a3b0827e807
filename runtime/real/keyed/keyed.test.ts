/** Hosts with a cluster key on loopback, and a relay between them. tests/conformance has the ordinary connections. */
import { hkdfSync } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import * as net from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type Address, type Codec, type Connection, DATAGRAM_BYTES_MAX } from "../../../sim/host.ts";
import { Random } from "../../../sim/random.ts";
import { openClientHost } from "../host.ts";
import type { HostOptions } from "../options.ts";
import { keysOf } from "./keys.ts";
import { KIND, kindOf, seal } from "./packets.ts";

const [KEY, OTHER] = ["a", "b"].map((letter) => letter.repeat(32));
/** As version 1 of the protocol sends it, under KEY. */
const HELLO =
  "xVsBAQCpCjpdEP4oNzf2shU/2qKyk85qZkYvm+sDRDnm+gBUCe5jkKXCufS34GKimEnB0V0RgaqL9ut+AAWMU18fJSYCM2rxzQpipt95LMEGToss" +
  "PwlTn9zTd6/NgzMzZSmtwi0OcIo32WFE5E+EOibwL+DwgUk3sUVL+c59Yvaj8Et/PDykoujsbo+1XjidQz4MiixUYLaDzrlu4sjLlx+KTeVQ+wlK" +
  "Dw==";
const until = (condition: () => void): Promise<void> => vi.waitFor(condition, { timeout: 20_000, interval: 2 });
const local = (port: number): Address => ({ host: "127.0.0.1", port });

const TEXT: Codec<string> = {
  typeOf: () => "text",
  encode: (text) => Buffer.from(`<${text}`),
  decode: (bytes) => (bytes[0] === 60 ? Buffer.from(bytes).toString("utf8", 1) : expect.unreachable()),
};

/** A host with a datagram socket, and a listener that echoes. */
async function member(name: string, options: Partial<HostOptions> = {}) {
  const warnings: string[] = [];
  const opened = await openClientHost({
    name,
    clusterKey: KEY,
    // keys.test.ts has the warning about these keys.
    onLog: ({ message }) => message.includes("looks weak") || warnings.push(message),
    ...options,
  });
  onTestFinished(async () => expect(await opened.close()).toMatchObject({ kind: "stopped" }));
  const [texts, senders, events]: [string[], Address[], string[]] = [[], [], []];
  const onMessage = (text: string, from: Address): void => void (texts.push(text) && senders.push(from));
  const socket = opened.host.net.open({ port: 0, codec: TEXT, onMessage });
  const listener = opened.host.net.listen(0, (connection) => {
    events.push("open");
    return {
      onData: (bytes) => void (events.push(String(Buffer.from(bytes))) && connection.write(bytes)),
      onEnd: () => void (events.push("end") && connection.end()),
      onClose: (error) => void events.push(error?.code ?? "closed"),
    };
  });
  /** Resolves with the echo. */
  const ask = (to: Address, text: string): Promise<string> =>
    new Promise((resolve, reject) => {
      let echo = "";
      const handlers = (connection: Connection) => {
        connection.write(Buffer.from(text));
        connection.end();
        return {
          onData: (bytes: Uint8Array) => void (echo += Buffer.from(bytes)),
          onClose: (error: Error | null) => (error === null ? resolve(echo) : reject(error)),
        };
      };
      opened.host.net.connect(to, handlers).catch(reject);
    });
  const [udp, tcp] = [socket.address.port, listener.address.port];
  return { ...opened, socket, udp, tcp, texts, senders, events, warnings, ask };
}

/** Passes the datagrams of `target` to the latest other sender, and all others to `target`. */
async function udpRelay(target: number) {
  const socket = createSocket({ type: "udp4", recvBufferSize: 1 << 20 });
  onTestFinished(() => void socket.close());
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const send = (packet: Uint8Array, port: number): void => socket.send(packet, port, "127.0.0.1");
  const [forth, back]: Buffer[][] = [[], []];
  const relay = { address: local(socket.address().port), target, sender: 0, isHolding: false, forth, back, send };
  socket.on("message", (packet, { port }) => {
    const isBack = port === relay.target;
    if (!isBack) relay.sender = port;
    (isBack ? back : forth).push(packet);
    if (!relay.isHolding && relay.sender !== 0) send(packet, isBack ? relay.sender : relay.target);
  });
  return relay;
}

/** `change` sees each chunk towards `target`. Null ends the stream there. */
async function tcpRelay(target: number, change: (chunk: Buffer) => Buffer | null = (chunk) => chunk) {
  const [forth, back]: Buffer[][] = [[], []];
  const server = net.createServer({ allowHalfOpen: true }, (near) => {
    const far = net.connect({ ...local(target), allowHalfOpen: true }).on("error", () => near.destroy());
    near.on("error", () => far.destroy()).on("end", () => far.end());
    near.on("data", (chunk: Buffer) => {
      forth.push(chunk);
      const changed = change(chunk);
      if (changed === null) far.end();
      else far.write(changed);
    });
    far.on("data", (chunk: Buffer) => back.push(chunk)).pipe(near);
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { address: local((server.address() as net.AddressInfo).port), forth, back };
}

/** Resolves once the host has ended the connection. */
async function sendRaw(port: number, bytes: Uint8Array): Promise<void> {
  const socket = net.connect(local(port)).on("error", () => {});
  await new Promise((resolve) => socket.end(bytes).resume().on("close", resolve));
}

function flipped(packet: Buffer, at: number): Buffer {
  const copy = Buffer.from(packet);
  copy[at] ^= 1;
  return copy;
}

describe("datagrams under a cluster key", () => {
  it("keep their largest size, and show a relay no plaintext", async () => {
    const [a, b] = [await member("a"), await member("b")];
    const relay = await udpRelay(b.udp);
    const texts = [1, 65_400, 65_401, DATAGRAM_BYTES_MAX].map((size) => "secret".repeat(11_000).slice(0, size - 1));
    for (const text of texts) {
      a.socket.send(relay.address, text);
      await until(() => expect(b.texts.at(-1) === text).toBe(true));
    }
    b.socket.send(b.senders[0], "secret reply");
    a.socket.send(relay.address, "x".repeat(DATAGRAM_BYTES_MAX));
    await until(() => expect(a.texts).toEqual(["secret reply"]));
    expect(Buffer.concat([...relay.forth, ...relay.back]).includes("secret")).toBe(false);
    expect([b.texts.length, b.warnings, a.warnings]).toEqual([4, [], [expect.stringContaining("65508 bytes")]]);
  });

  it("are delivered once in any order, and not if they are altered, reflected or redirected", async () => {
    const [a, b, c] = [await member("a"), await member("b"), await member("c")];
    const relay = await udpRelay(b.udp);
    a.socket.send(relay.address, "first");
    await until(() => expect(b.texts).toEqual(["first"]));
    relay.isHolding = true;
    const large = "x".repeat(DATAGRAM_BYTES_MAX - 1);
    for (const text of ["second", large, "third"]) a.socket.send(relay.address, text);
    const data = (): Buffer[] => relay.forth.filter((packet) => kindOf(packet) >= KIND.data);
    await until(() => expect(data()).toHaveLength(5));
    const [first, second, head, tail, third] = data();
    for (const at of second.keys()) relay.send(flipped(second, at), b.udp);
    for (const at of second.keys()) relay.send(second.subarray(0, at), b.udp);
    for (const port of [a.udp, c.udp]) relay.send(second, port);
    (await udpRelay(b.udp)).send(second, b.udp);
    for (const packet of [relay.forth[0], first, third, third, tail, tail, head, second]) relay.send(packet, b.udp);
    await until(() => expect(b.texts.at(-1)).toBe("second"));
    expect([b.texts.map((text) => text.slice(0, 6)), a.texts, c.texts]).toEqual([
      ["first", "third", "xxxxxx", "second"],
      [],
      [],
    ]);
    expect(b.texts[2] === large).toBe(true);
  });

  it("cannot be replayed to a receiver that has restarted, which the sender then reaches again", async () => {
    const [a, b, restarted] = [await member("a"), await member("b"), await member("b")];
    const relay = await udpRelay(b.udp);
    a.socket.send(relay.address, "old");
    await until(() => expect(b.texts).toEqual(["old"]));
    await b.close();
    relay.target = restarted.udp;
    for (const packet of [...relay.forth]) relay.send(packet, restarted.udp);
    await until(() => {
      a.socket.send(relay.address, "new");
      expect(new Set(restarted.texts)).toEqual(new Set(["new"]));
    });
  });

  it("lose no response to a sender that has restarted", async () => {
    const server = await member("server");
    const relay = await udpRelay(server.udp);
    for (const text of ["one", "two"]) {
      const client = await member("client");
      client.socket.send(relay.address, text);
      await until(() => expect(server.texts).toContain(text));
      server.socket.send(relay.address, text);
      await until(() => expect(client.texts).toEqual([text]));
    }
  });

  it("get no session with another host than the named one, or with their own sender", async () => {
    const [a, c] = [await member("a", { peers: { b: "127.0.0.1" } }), await member("c")];
    a.socket.send({ host: "b", port: (await udpRelay(c.udp)).address.port }, "for b");
    await until(() => expect(a.warnings).toEqual([expect.stringContaining("a host with another name")]));
    const mirror = await udpRelay(c.udp);
    mirror.sender = c.udp;
    c.warnings.length = 0;
    c.socket.send(mirror.address, "for another host");
    await until(() => expect(c.warnings).toEqual([expect.stringContaining("a host with another name")]));
    for (const to of [{ host: "c", port: c.udp }, local(c.udp)]) c.socket.send(to, "for itself");
    await until(() => expect(c.texts).toEqual(["for itself", "for itself"]));
  });

  it.runIf(process.platform === "linux")("are not named after a peer whose address they merely come from", async () => {
    const b = await member("b", { peers: { a: "127.0.0.2" } });
    for (const name of ["a", "c"]) {
      (await member(name, { address: "127.0.0.2" })).socket.send(local(b.udp), name);
      await until(() => expect(b.texts).toContain(name));
    }
    expect(b.senders.map(({ host }) => host)).toEqual(["a", "127.0.0.2"]);
  });

  it("are accepted from a host that speaks version 1", async () => {
    const b = await member("b");
    const [relay, hello] = [await udpRelay(b.udp), Buffer.from(HELLO, "base64")];
    relay.send(hello, b.udp);
    await until(() => expect(relay.back).toHaveLength(1));
    const salt = Buffer.concat([hello, relay.back[0]].map((packet) => packet.subarray(6, 36)));
    const key = Buffer.from(hkdfSync("sha256", KEY, salt, "seedbed 1 session UDP", 96), 32, 32);
    const fields = Buffer.concat([relay.back[0].subarray(6, 18), Buffer.of(0, 0, 0, 0, 0, 1)]);
    relay.send(seal(key, 1, 4, fields, TEXT.encode("old")), b.udp);
    await until(() => expect(b.texts).toEqual(["old"]));
  });

  it("from a stranger get no longer reply, and few warnings", async () => {
    const [a, b] = [await member("a"), await member("b")];
    const [relay, stranger] = [await udpRelay(b.udp), await udpRelay(b.udp)];
    a.socket.send(relay.address, "first");
    await until(() => expect(b.texts).toEqual(["first"]));
    const random = new Random("keyed", "stranger");
    for (let i = 0; i < 300; i++) {
      const whole = random.pick([...relay.forth, ...relay.back]);
      const packet = flipped(whole, random.below(whole.length)).subarray(0, random.between(1, whole.length + 20));
      const source = i % 10 === 0 ? await udpRelay(b.udp) : stranger;
      source.send(packet, b.udp);
      if (source === stranger) continue;
      // The reply to a replayed hello shows that the packet before it was handled.
      source.send(relay.forth[0], b.udp);
      await until(() => expect(kindOf(source.back.at(-1) ?? Buffer.alloc(0))).toBe(KIND.welcome));
      expect(source.back.pop()!.length).toBeLessThanOrEqual(relay.forth[0].length);
      expect(Buffer.concat(source.back).length).toBeLessThanOrEqual(packet.length);
    }
    expect(b.texts).toEqual(["first"]);
    expect(b.warnings.length).toBeLessThanOrEqual(4);
  });
});

describe("a connection under a cluster key", () => {
  it("shows a relay no plaintext, and its recording opens no connection", async () => {
    const [a, b] = [await member("a"), await member("b")];
    const relay = await tcpRelay(b.tcp);
    expect(await a.ask(relay.address, "secret")).toBe("secret");
    expect(Buffer.concat([...relay.forth, ...relay.back]).includes("secret")).toBe(false);
    await sendRaw(b.tcp, Buffer.concat(relay.forth));
    const random = new Random("keyed", "stream");
    for (let i = 0; i < 20; i++) await sendRaw(b.tcp, flipped(Buffer.concat(relay.forth), random.below(i + 1)));
    expect(b.events).toEqual(["open", "secret", "end", "closed"]);
  });

  it.each([
    ["altered", (chunk: Buffer) => flipped(chunk, chunk.length - 1)],
    ["repeated", (chunk: Buffer, earlier: Buffer) => Buffer.concat([earlier, chunk])],
    ["cut off", () => null],
  ])("breaks if it is %s", async (_name, change) => {
    const [a, b] = [await member("a"), await member("b")];
    const relay = await tcpRelay(b.tcp, (chunk) =>
      b.events.includes("one") ? change(chunk, relay.forth.at(-2)!) : chunk,
    );
    const connection = await a.host.net.connect(relay.address, () => ({ onData: () => {} }));
    connection.write(Buffer.from("one"));
    await until(() => expect(b.events).toContain("one"));
    connection.write(Buffer.from("two"));
    await until(() => expect(b.events).toEqual(["open", "one", "ECONNRESET"]));
  });

  it("holds back what came with the handshake during a pause, and ends in order after a close", async () => {
    const [a, b] = [await member("a"), await member("b")];
    const [accepted, texts]: [Connection[], string[]] = [[], []];
    const { address } = b.host.net.listen(0, (connection) => {
      accepted.push(connection);
      connection.pause();
      const onData = (bytes: Uint8Array): void => {
        texts.push(String(Buffer.from(bytes)));
        connection.write(Buffer.from("answer"));
        connection.close();
      };
      return { onData };
    });
    const answer = a.ask(local(address.port), "question");
    await until(() => expect(accepted).toHaveLength(1));
    expect(texts).toEqual([]);
    accepted[0].resume();
    expect([await answer, texts]).toEqual(["answer", ["question"]]);
  });

  it("is accepted while strangers wait in the handshake", async () => {
    const [a, b] = [await member("a"), await member("b")];
    const idle = Array.from({ length: 260 }, () => net.connect(local(b.tcp)).on("error", () => {}));
    await until(() => expect(idle.filter(({ destroyed }) => destroyed).length).toBeGreaterThanOrEqual(4));
    expect(await a.ask(local(b.tcp), "member")).toBe("member");
  });

  it("is plain on a port that is exempt", async () => {
    const b = await member("b", { isPlainPort: (_port, protocol) => protocol === "TCP" });
    const plain = await member("plain", { clusterKey: undefined });
    expect([await plain.ask(local(b.tcp), "in"), await b.ask(local(plain.tcp), "out")]).toEqual(["in", "out"]);
  });
});

describe("cluster keys", () => {
  it.each([
    [OTHER, KEY, "has another cluster key"],
    [undefined, KEY, "does not use the cluster key"],
    [KEY, undefined, "uses a cluster key, and this port has none"],
  ])("that differ give one warning on each side: %s to %s", async (sending, receiving, warning) => {
    for (const protocol of receiving === undefined ? ["UDP"] : ["UDP", "TCP"]) {
      const [a, b] = [await member("a", { clusterKey: sending }), await member("b", { clusterKey: receiving })];
      for (let i = 0; i < 3; i++) {
        if (protocol === "UDP") a.socket.send(local(b.udp), "a message that is long enough for a reply");
        else await expect(a.ask(local(b.tcp), "a request")).rejects.toMatchObject({ name: "NetError" });
      }
      await until(() => expect(a.warnings).toEqual([expect.stringContaining("do not have the same cluster key")]));
      expect([b.warnings, b.texts, b.events]).toEqual([[expect.stringContaining(warning)], [], []]);
    }
  });

  it("are suspected on both sides if a listener without one keeps resetting connections", async () => {
    const [a, b] = [await member("a"), await member("b", { clusterKey: undefined })];
    const { address } = b.host.net.listen(0, (connection) => ({ onData: () => connection.reset() }));
    const fail = () => expect(a.ask(local(address.port), "x")).rejects.toMatchObject({ code: "ECONNRESET" });
    await fail();
    expect([a.warnings, b.warnings]).toEqual([[], [expect.stringContaining("this port has none")]]);
    const now = performance.now.bind(performance);
    const later = vi.spyOn(performance, "now").mockImplementation(() => now() + 5_000);
    await fail().finally(() => later.mockRestore());
    expect(a.warnings).toEqual([expect.stringContaining("has no cluster key")]);
  });

  it("can be changed step by step", async () => {
    const steps = [KEY, `${KEY}\n${OTHER}`, `${OTHER}\n${KEY}`, OTHER];
    const hosts = await Promise.all(steps.map((clusterKey, i) => member(`n${i}`, { clusterKey })));
    for (const [i, newer] of hosts.slice(1).entries()) {
      for (const [from, to] of [
        [hosts[i], newer],
        [newer, hosts[i]],
      ]) {
        from.socket.send(local(to.udp), from.host.name);
        expect(await from.ask(local(to.tcp), "hello")).toBe("hello");
        await until(() => expect(to.texts).toContain(from.host.name));
      }
    }
  });

  it("are read as editors save them, and a bad one is refused without being shown", async () => {
    expect(keysOf(`\uFEFF# new\r\n ${KEY}= \r\n\r\n${OTHER}\r`, "")).toEqual([`${KEY}=`, OTHER]);
    for (const [clusterKey, problem] of [
      ["hunter2\n", "a key of 7 characters in line 1"],
      [`${KEY}\nhunter2 is the password of this cluster`, "no key in line 2"],
      ["\n", "0 keys"],
      [`${KEY}\n`.repeat(9), "9 keys"],
      [Buffer.from(KEY), "must be a string"],
    ]) {
      const { code, message } = await openClientHost({ clusterKey: clusterKey as string }).catch((error) => error);
      expect([code, message]).toEqual(["options", expect.stringMatching(`${problem}.*openssl rand`)]);
      expect(message).not.toMatch(/hunter|aaa/);
    }
  });
});
