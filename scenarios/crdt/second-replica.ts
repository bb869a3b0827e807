/**
 * Runs a second CRDT application on the host of the store under test. This application misuses its own replica, and the
 * store's monitors detect any damage that this does to the store's files. The second replica has no peers, so it also
 * tests disk damage that no peer can repair.
 */
import type { Host } from "../../sim/host.ts";
import { KeyedReplica, orSet, Replica, textCodec } from "../../systems/crdt/index.ts";
import { reportAcknowledged, startOnlyCopy } from "../only-copy.ts";

const TAGS = orSet(textCodec);

type Tags = ReturnType<typeof TAGS.create>;
type Operation = ReturnType<typeof TAGS.add>;
type Prepare = (state: Tags, actor: string) => Operation | null;

type Store = {
  readonly isKeyed: boolean;
  /**
   * The view of the host on which the store under test runs. A folder's lock depends on the boot number, and this
   * view's boot number may differ from the simulator's.
   */
  readonly host: Host;
};

/**
 * Runs a second replica and checks how it handles misuse: a folder that is in use, a value of the wrong type, and
 * `prepare` callbacks that make nested updates or throw.
 */
export async function runSecondReplica(host: Host, { isKeyed, host: storeHost }: Store): Promise<void> {
  const refuses = async (what: string, call: Promise<unknown>): Promise<void> =>
    host.always((await call.catch(() => null)) === null, "crdt-refuses", () => `accepted ${what}`);
  const options = { type: TAGS, peers: [host.name], port: 7109, roundUs: 1_000_000 };
  await refuses("a folder in use", Replica.start(storeHost, options));
  const own = { host: isolatedHost(host), folder: "/tags" };
  const replica = await startOnlyCopy<Replica<Tags, Operation> | KeyedReplica<Tags, Operation>>(host, {
    ...own,
    start: (skipsDamage) => {
      const all = { ...options, folder: own.folder, skipsDamage };
      // After a restart, a `KeyedReplica` takes over the folder of the first boot's `Replica`.
      return isKeyed && host.boot.incarnation > 1 ? KeyedReplica.start(own.host, all) : Replica.start(own.host, all);
    },
    valuesOf: (it) =>
      (it instanceof Replica ? [it.state] : it.keys().map((key) => it.get(key)!)).flatMap(({ store }) =>
        TAGS.values(store),
      ),
  });
  const boot = `${host.boot.incarnation}`;
  const update = (prepare: Prepare) =>
    replica instanceof Replica ? replica.update(prepare) : replica.update(boot, prepare);
  const add = (tag: unknown, inside?: () => void) =>
    update((state, actor) => {
      const isEarly = host.random.chance(500_000);
      if (isEarly) inside?.();
      const operation = TAGS.add(state.seen, actor, tag as string);
      if (!isEarly) inside?.();
      return operation;
    });
  await refuses("a number as text", add(80));

  const added: string[] = [];
  const nested: Promise<unknown>[] = [];
  for (let i = 0; i < 3; i++) {
    const outer = `outer ${boot}.${i}`;
    const inner = `inner ${boot}.${i}`;
    const throws = host.random.chance(400_000);
    const call = add(outer, () => {
      nested.push(add(inner));
      if (throws) throw new Error("This callback throws on purpose.");
    });
    await (throws ? refuses("a callback that threw", call) : call);
    added.push(inner, ...(throws ? [] : [outer]));
  }
  await Promise.all(nested);
  for (const tag of added) reportAcknowledged(host, tag);
  await update((state) => {
    const lost = added.filter((tag) => !TAGS.has(state.store, tag));
    host.always(lost.length === 0, "crdt-reentrant", () => ({ lost }));
    return null;
  });
}

/**
 * Returns a host that isolates the second replica from the store. Its observations are dropped, because monitors would
 * attribute them to the store. Its file bytes are inverted, because records do not name their folder, and a misdirected
 * write into the store's journal must fail the checksum.
 */
function isolatedHost(host: Host): Host {
  const invert = (bytes: Uint8Array): Uint8Array => bytes.map((byte) => ~byte);
  const open: Host["disk"]["open"] = async (path, options) => {
    const file = await host.disk.open(path, options);
    return { ...file, read: (part) => file.read(part).then(invert), write: (at, data) => file.write(at, invert(data)) };
  };
  return { ...host, observe: () => {}, disk: { ...host.disk, open } };
}
