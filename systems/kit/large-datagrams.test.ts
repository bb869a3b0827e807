import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import type { Codec, Host, Program } from "../../sim/host.ts";
import { KeyedReplica, orSet, Replica, textCodec } from "../crdt/index.ts";
import { startMembership } from "../membership/node.ts";
import { membershipOptions } from "../membership/options.ts";
import { crc32 } from "./checksum.ts";
import { openLarge, WHOLE_BYTES_MAX } from "./large-datagrams.ts";
import { onSinglePort } from "./single-port.ts";

const UDP_BYTES_MAX = 65_507;
const BYTES: Codec<Uint8Array> = { typeOf: () => "bytes", encode: (bytes) => bytes, decode: (bytes) => bytes };

/** Every message passes through its encoding, and one that exceeds a UDP datagram is an error. */
function onUdp(host: Host): Host {
  const open: Host["net"]["open"] = ({ port, codec, onMessage }) => {
    const socket = host.net.open({
      port,
      codec: BYTES,
      onMessage: (bytes, from) => onMessage(codec.decode(bytes), from),
    });
    const send = (to, message) => {
      const bytes = codec.encode(message);
      host.always(bytes.length <= UDP_BYTES_MAX, "fits-udp");
      socket.send(to, bytes);
    };
    return { ...socket, send };
  };
  return { ...host, net: { ...host.net, open } };
}

function simulate(seed: string, link: object, forUs: number, program: Program) {
  const start = (host: Host) => program(onUdp(host));
  const script = (t) => Promise.all([t.sleep(forUs), ...t.nodes.map((node) => t.on(node, () => {}))]);
  return play({ ...cluster({ a: start, b: start }), network: () => ({ link }) }, script, seed);
}

const SIZES = [1, WHOLE_BYTES_MAX, WHOLE_BYTES_MAX + 1, 65_536, 98_304, 98_305, 300_000];
const MESSAGES = SIZES.map((size) => Uint8Array.from({ length: size }, (_, i) => (i * size) % 251));
const nameOf = (bytes: Uint8Array): string => `${bytes.length}/${crc32(bytes)}`;

async function received(seed: string, link: object, messages: readonly Uint8Array[]): Promise<string[]> {
  const names: string[] = [];
  await simulate(seed, link, 30_000_000, async (host) => {
    const socket = openLarge(host, { port: 1, codec: BYTES, onMessage: (bytes) => void names.push(nameOf(bytes)) });
    if (host.name === "a") for (const message of messages) socket.send({ host: "b", port: 1 }, message);
  });
  return names;
}

test("messages of every size arrive, and a repeated one that is still waiting arrives once", async () => {
  const names = await received("calm", {}, [...MESSAGES, MESSAGES.at(-1)!]);
  expect(names.sort()).toEqual(MESSAGES.map(nameOf).sort());
});

test.each(["1", "2", "3"])("large messages survive loss, duplication and reordering (seed %s)", async (seed) => {
  const link = { lossPerMillion: 100_000, duplicatePerMillion: 300_000, reorderPerMillion: 300_000 };
  expect(await received(seed, link, MESSAGES.slice(2))).toEqual(MESSAGES.slice(2).map(nameOf));
});

const LARGE = "x".repeat(70_000);

test("CRDT replicas replicate an update that exceeds a datagram", async () => {
  const type = orSet(textCodec);
  const done: string[] = [];
  for (const kind of ["deltas", "keyed"]) {
    await simulate(kind, {}, 3_000_000, async (host) => {
      const peers = [host.name === "a" ? "b" : "a"];
      const options = { type, peers, port: 1, roundUs: 50_000, roundBytesMax: 100_000, journalBytesMax: 1 << 20 };
      const add = (state, actor) => type.add(state.seen, actor, LARGE);
      if (kind === "keyed") await (await KeyedReplica.start(host, options)).update("key", add, 1);
      else await (await Replica.start(host, { ...options, deltaCountMax: 10 })).update(add, 1);
      done.push(kind);
    });
  }
  expect(done).toEqual(["deltas", "deltas", "keyed", "keyed"]);
});

test.each([
  ["one", [LARGE]],
  ["another", undefined],
])("membership on a single port spreads a large value only within its cluster (%s)", async (cluster, expected) => {
  let found: unknown = "not read";
  await simulate("map", {}, 4_000_000, async (real) => {
    const host = onSinglePort(real, { port: 7, name: `${real.name}:7`, cluster: real.name === "a" ? "one" : cluster });
    const { kv } = await startMembership(host, membershipOptions({ contacts: ["a:7"], overlay: { firstJoinUs: 1 } }));
    await host.timers.sleep(2_000_000);
    if (real.name === "a") await kv.requestOp("key", null, [{ kind: "assign", field: "f", value: LARGE }]);
    await host.timers.sleep(1_000_000);
    if (real.name === "b") found = kv.read("key").value.registers.get("f");
  });
  expect(found).toEqual(expected);
});
