/** A careless application next to a store. The store's monitors notice if it harms the store's files. */
import type { Host } from "../../sim/host.ts";
import { orSet, Replica, textCodec } from "../../systems/crdt/index.ts";

const TAGS = orSet(textCodec);

export async function runSecondReplica(host: Host): Promise<void> {
  const refuses = async (what: string, call: Promise<unknown>): Promise<void> =>
    host.always((await call.catch(() => null)) === null, "crdt-refuses", () => `accepted ${what}`);
  const options = { type: TAGS, peers: [host.name], port: 7109, roundUs: 1_000_000 };
  await refuses("a folder in use", Replica.start(host, options));
  const replica = await Replica.start(apart(host), { ...options, folder: "/tags" });
  const add = (tag: unknown) => replica.update((state, actor) => TAGS.add(state.seen, actor, tag as string));
  await refuses("a number as text", add(80));
  await add("a tag");
}

/**
 * Monitors would take this replica's observations for the store's. Records do not name their folder either, so they
 * are inverted: they then fail their checksums where a misdirected write puts them.
 */
function apart(host: Host): Host {
  const invert = (bytes: Uint8Array): Uint8Array => bytes.map((byte) => ~byte);
  const open: Host["disk"]["open"] = async (path, options) => {
    const file = await host.disk.open(path, options);
    return { ...file, read: (part) => file.read(part).then(invert), write: (at, data) => file.write(at, invert(data)) };
  };
  return { ...host, observe: () => {}, disk: { ...host.disk, open } };
}
