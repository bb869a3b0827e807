/** Seeded random sequences of calls, on the simulated and on the production host. */
import { test } from "vitest";
import type { Codec } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { sweep } from "../sweep.ts";
import { connecting, expectAgreement, type Note, type Side, type Step } from "./both-hosts.ts";

type Calls = { readonly [name: string]: (own: Side, peer: Side, step: number) => unknown };

const seeds = (count: number): number[] => Array.from({ length: count }, (_, i) => i);

/** Each step makes one of the calls of `pool`, or several in one event if they are joined by "+". */
function draw(random: Random, calls: Calls, pool: string, length: number): { steps: Step[]; title: string } {
  const drawn = seeds(length).map(() => [random.pick(["a", "b"] as const), random.pick(pool.split(" "))] as const);
  return {
    steps: drawn.map(([name, batch], i) => [
      name,
      (own, peer) => batch.split("+").map((call) => calls[call]!(own, peer, i)),
    ]),
    title: drawn.map((step) => step.join(".")).join(" "),
  };
}

const STREAM: Calls = {
  write: ({ connection }, _, step) => {
    const bytes = Buffer.from(`${step}`);
    connection.write(bytes);
    bytes.fill("?");
  },
  empty: ({ connection }) => connection.write(new Uint8Array()),
  end: ({ connection }) => connection.end(),
  reset: ({ connection }) => connection.reset(),
  close: ({ connection }) => connection.close(),
  pause: ({ connection }) => connection.pause(),
  resume: ({ connection }) => connection.resume(),
  exit: ({ host }) => host.exit("done"),
};
const STREAM_POOL =
  "write write write write write write+write empty pause pause pause resume resume end end write+end " +
  "close write+close reset write+reset end+reset exit write+exit write+end+exit";

test.each(seeds(sweep(60, 600)))("both hosts agree on the stream calls of seed %i", async (seed) => {
  const { steps, title } = draw(new Random(`${seed}`, "streams"), STREAM, STREAM_POOL, 8);
  const resuming = (["a", "b"] as const).map((name): Step => [name, ({ connection }) => connection.resume()]);
  await expectAgreement([...connecting(), ...steps, ...resuming], { title });
});

const json = jsonCodec<Note>();
const scratch = Buffer.alloc(65_000);
/** It reuses its array, and overwrites what it has decoded. */
const reusing: Codec<Note> = {
  typeOf: json.typeOf,
  encode: (message) => scratch.subarray(0, Buffer.from(json.encode(message)).copy(scratch)),
  decode: (bytes) => {
    const message = { ...json.decode(bytes), decodedFrom: bytes.constructor.name };
    bytes.fill(0);
    if (message.type === "bad") throw new Error("refused");
    return message;
  },
};

function opening(codec: Codec<Note>): (own: Side) => void {
  return (own) => {
    // The old port stays bound, so that no other process on this machine can get it.
    own.socket = own.host.net.open({
      port: 0,
      codec,
      onMessage: (message, from) => {
        // Datagrams may overtake each other.
        own.seen.push(JSON.stringify({ ...message, pad: message.pad?.length, date: typeof message.date }));
        own.seen.sort();
        message.list.push("received");
        if (message.type === "ask") own.socket.send(from, { ...message, type: "reply" });
      },
    });
  };
}

function sending(fields: object, port?: number): Calls[string] {
  return (own, peer, step) => {
    const message = { type: "note", list: [step], ...fields };
    own.socket.send({ host: peer.host.name, port: port ?? peer.socket.address.port }, message);
    message.list.push(-1);
  };
}

const DATAGRAM: Calls = {
  json: opening(json),
  reusing: opening(reusing),
  send: sending({}),
  ask: sending({ type: "ask" }),
  bad: sending({ type: "bad" }),
  large: sending({ pad: "é".repeat(30_000) }),
  lossy: sending({ date: new Date(0), bytes: Uint8Array.of(1) }),
  nowhere: sending({}, 70_000),
  self: (own, _, step) => sending({})(own, own, step),
  brief: (own, peer, step) => {
    const socket = own.host.net.open({ port: 0, codec: json, onMessage: () => {} });
    for (let i = 0; i < 2; i++) {
      sending({ i })({ ...own, socket }, peer, step);
      socket.close();
    }
  },
  taken: ({ host, socket, seen }) => {
    try {
      host.net.open({ port: socket.address.port, codec: json, onMessage: () => {} });
    } catch (error) {
      seen.push(Object(error).code);
    }
  },
};

test.each(seeds(sweep(20, 200)))("both hosts agree on the datagram calls of seed %i", async (seed) => {
  const pool = `${Object.keys(DATAGRAM).join(" ")} send+ask+lossy`;
  const { steps, title } = draw(new Random(`${seed}`, "datagrams"), DATAGRAM, pool, 12);
  await expectAgreement([["a", opening(json)], ["b", opening(reusing)], ...steps], { title, seeds: 1 });
});
