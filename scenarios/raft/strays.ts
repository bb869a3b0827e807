/**
 * Sends stray messages to Raft ports, which nodes must ignore: messages from another cluster that had these addresses,
 * for a member that no longer exists, or from another version or a faulty encoder. Their checksums are valid. Each has
 * a term that would depose the leader if a node accepted it.
 */
import type { Address, Host } from "../../sim/host.ts";
import type { Random } from "../../sim/random.ts";
import { crc32, sealChecksum } from "../../systems/kit/checksum.ts";
import { streamFrame } from "../../systems/kit/frame.ts";
import { raftCodec } from "../../systems/raft/codec.ts";
import type { Envelope, Message } from "../../systems/raft/message.ts";
import type { RaftOptions } from "../../systems/raft/options.ts";

const TERM = 1_000_000;
const UNKNOWN_ID = 65_535;
const PAUSE_US_MAX = 300_000;
const VERSION_OFFSET = 4;
const KIND_OFFSET = 9;
/**
 * Keep-alive settings of the connections. A member that loses power never closes its side, so the connection would
 * otherwise leak.
 */
const KEEP_ALIVE = { idleUs: 5_000_000, intervalUs: 1_000_000, probesMax: 5 };

export type Strays = {
  /** The addresses of the members' Raft ports, in the order of their ids, starting with member 1. */
  readonly addresses: readonly Address[];
  readonly options: Pick<RaftOptions, "cluster" | "transport">;
  readonly random: Random;
  /** The time, on the host's monotonic clock, at which to stop sending. */
  readonly untilUs: number;
};

export function sendStrays(host: Host, { addresses, options, random, untilUs }: Strays): void {
  const { cluster, transport } = options;
  const socket = host.net.open<Envelope>({ port: 0, codec: raftCodec, onMessage: () => undefined });
  host.spawn("strays", async () => {
    while (host.clock.monotonicUs() < untilUs) {
      await host.timers.sleep(random.between(1, PAUSE_US_MAX));
      const to = random.between(1, addresses.length);
      const address = addresses[to - 1]!;
      const misdirected = [
        { cluster: cluster + 1, message: appendFor(to) },
        { cluster, message: appendFor(UNKNOWN_ID) },
      ];
      if (transport === "datagrams") socket.send(address, random.pick(misdirected));
      else await deliver(host, address, random.pick([...misdirected.map(raftCodec.encode), ...malformed(cluster, to)]));
    }
  });
}

function appendFor(to: number, flaw: { readonly index?: number; readonly checksum?: number } = {}): Message {
  const data = Uint8Array.of(1);
  const entries = [{ index: 1, term: TERM, data, checksum: crc32(data), ...flaw }];
  return { kind: "append", from: UNKNOWN_ID - 1, to, term: TERM, prevIndex: 0, prevTerm: 0, commit: 0, entries };
}

function malformed(cluster: number, to: number): Uint8Array[] {
  const encode = (message: Message): Uint8Array => raftCodec.encode({ cluster, message });
  const valid = encode(appendFor(to));
  return [
    sealChecksum(valid.with(VERSION_OFFSET, 255)),
    sealChecksum(valid.with(KIND_OFFSET, 255)),
    sealChecksum(valid.slice(0, -1)),
    sealChecksum(Uint8Array.of(...valid, 0)),
    encode(appendFor(to, { index: 2 })),
    encode(appendFor(to, { checksum: 0 })),
  ];
}

async function deliver(host: Host, address: Address, bytes: Uint8Array): Promise<void> {
  const handlers = { onData: () => undefined };
  const connection = await host.net.connect(address, () => handlers, { timeoutUs: PAUSE_US_MAX }).catch(() => null);
  connection?.setKeepAlive(KEEP_ALIVE);
  connection?.write(streamFrame(bytes));
  connection?.end();
}
