/** Decodes what programs write to their connections, for the trace. The client's first bytes tell the protocol. */
import type { Address } from "../sim/host.ts";
import type { DescribeWrite } from "../sim/kernel.ts";
import { DECODERS } from "./decoders.ts";
import { type Protocol, Reader, type Request, type Response } from "./kit/reader.ts";
import { isHandshake } from "./kit/tls.ts";

type Decoding = {
  readonly protocol: string;
  /** Numbers the connections of a run, so that responses can be matched with requests. */
  readonly connection: number;
  readonly client: string;
  readonly requests: Reader<Request>;
  readonly responses: Reader<Response>;
};

/** The first request may follow a greeting. */
const WRITES_SNIFFED = 4;

/** One for each run. */
export function trafficDecoder(): DescribeWrite {
  const decodings = new Map<string, Decoding>();
  const sniffed = new Map<string, number>();
  return (id, from: Address, bytes) => {
    if (isHandshake(bytes)) return null;
    const end = `${from.host}:${from.port}`;
    const writes = sniffed.get(id) ?? 0;
    if (!decodings.has(id) && writes < WRITES_SNIFFED) {
      sniffed.set(id, writes + 1);
      const found = protocolOf(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));
      if (found !== null) {
        const readers = { requests: new Reader(found.request), responses: new Reader(found.response) };
        decodings.set(id, { protocol: found.name, connection: decodings.size + 1, client: end, ...readers });
      }
    }
    const decoding = decodings.get(id);
    if (decoding === undefined) return null;
    const { protocol, connection, client, requests, responses } = decoding;
    const texts = (client === end ? requests : responses).read(bytes).map(({ text }) => text);
    if (texts.length === 0) return null;
    return { protocol, connection, ...(client === end ? { port: from.port, requests: texts } : { responses: texts }) };
  };
}

/** From the first bytes of a client. */
export function protocolOf(bytes: Buffer): Protocol | null {
  return Object.values(DECODERS).reduce<Protocol | null>((found, { open }) => found ?? open(bytes), null);
}
