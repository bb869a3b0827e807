// Tests replicas of CRDTs as you would test your own sync engine: with a ready workload, invariants and `agree`.
import * as crdt from "seedbed/crdt";
import { replicas } from "seedbed/workloads";

const [set, register, list] = [crdt.orSet, crdt.mvRegister, crdt.rgaList].map((of) => of(crdt.textCodec));
const [map, log] = [crdt.crdtMap(crdt.textCodec, set.store), crdt.gSet(crdt.jsonValueCodec)];
const type = crdt.crdtRecord({ set, map, register, list, log });

/** The content of the map and of the register, as paths such as "map/a/x". */
const pathsOf = ({ map: { store }, register: latest }) => [
  ...map.keys(store).flatMap((key) => set.values(map.get(store, key)).map((label) => `map/${key}/${label}`)),
  ...register.valuesOf(latest.store).map((value) => `register/${value}`),
];
const countsOf = (clock) => Object.fromEntries(clock.dots().map(({ actor, counter }) => [actor, counter]));
const covers = (counts, other) => Object.entries(other).every(([actor, count]) => (counts[actor] ?? 0) >= count);
/** Their specification, on a log of their updates: a path stays until an update that has seen it removes it. */
function followsLog({ state, seen }) {
  const counts = countsOf(seen);
  const updates = log.values(state.log).filter(({ id }) => covers(counts, id));
  if (!updates.every(({ past }) => covers(counts, past))) return true; // Deltas need not arrive in causal order.
  const stays = ({ id, path }) => !updates.some((it) => it.prefix && path.startsWith(it.prefix) && covers(it.past, id));
  const expected = new Set(updates.filter((each) => each.path !== null && stays(each)).map(({ path }) => path));
  return `${pathsOf(state).sort()}` === `${[...expected].sort()}`;
}

async function participant(host, { peers }) {
  // With these small limits, even a short run compacts the journal, and repairs a peer with the whole state.
  const limits = { journalBytesMax: 1024, deltaCountMax: 16, roundBytesMax: 600 };
  const replica = await crdt.Replica.start(host, { type, peers, port: 7900, roundUs: 250_000, ...limits });
  const copied = {}; // This boot's last acknowledged update that asked for a copy on a peer.
  host.observe("state", () => ({ seen: countsOf(replica.seen), durable: countsOf(replica.durable), copied }));

  // Replicas that have seen the same updates have the same state, byte for byte, however those updates reached them.
  function checkedBytes() {
    const bytes = crdt.encodeState(type, replica.state);
    host.agree?.(JSON.stringify(replica.seen.entries), bytes);
    host.always(followsLog(replica), "value-follows-updates");
    return bytes;
  }
  async function change(field, op, copies = 1) {
    const id = await replica.update(() => op && { field, op }, copies);
    host.always(id === null || replica.durable.has(id.actor, id.sequence), "acknowledged-is-durable");
    if (id !== null && copies > 0) copied[id.actor] = id.sequence;
  }
  /** Logs that `op` removes the paths that begin with `prefix`, and adds `path`, unless they are null. Applies `op`. */
  function replace(prefix, path, op) {
    checkedBytes();
    const { actor, seen } = replica;
    const add = { id: { [actor]: seen.get(actor) + 2 }, past: countsOf(seen), prefix, path };
    return op && Promise.all([change("log", { add }, 0), change((prefix ?? path).split("/")[0], op, 0)]);
  }
  // Replicas add and remove the same labels concurrently, which never happens to the workload's unique items.
  function relabel() {
    const [key, label] = [host.random.pick(["a", "b"]), host.random.pick(["x", "y"])];
    const [{ store, seen }, path, choice] = [replica.state.map, `map/${key}/${label}`, host.random.below(4)];
    if (choice === 0) return replace(`map/${key}/`, null, map.remove(store, key));
    const prepare = (labels) => (choice === 1 ? set.remove(labels, label) : set.add(seen, replica.actor, label));
    return replace(...(choice === 1 ? [path, null] : [null, path]), map.update(store, key, prepare));
  }
  // An insert lands where it was made, also in a decoded state. Most are made at the front, where they conflict.
  function insert(...values) {
    const [copy, before] = [crdt.decodeState(type, checkedBytes()), list.read(replica.state.list)];
    const at = host.random.pick([0, 0, host.random.below(before.length + 1)]);
    const stored = change("list", list.insert(replica.state.list, replica.actor, at, values));
    list.apply(copy.list, list.insert(copy.list, replica.actor, at, values));
    host.always(`${list.read(replica.state.list)}` === `${before.toSpliced(at, 0, ...values)}`, "insert-in-place");
    host.always(crdt.equalStates(type, copy, replica.state), "decoded-state-behaves-alike");
    return stored;
  }
  // Only the second element of an insert is deleted, because `state` must still show some value of `update`.
  const erase = (state) => (list.read(state)[1]?.endsWith("b") ? list.delete(state, { position: 1, count: 1 }) : null);
  const put = (text) =>
    replace("register/", `register/${text}`, register.put(replica.state.register, replica.actor, text));
  return {
    edit: (item) => change("set", set.add(replica.state.set.seen, replica.actor, item)),
    remove: (item) => change("set", set.remove(replica.state.set.store, item)),
    update: (_key, value) => Promise.all([relabel(), put(value), insert(`${value}a`, `${value}b`)]),
    read: () => set.values(replica.state.set.store),
    state: () => [pathsOf(replica.state), list.read(replica.state.list), `${checkedBytes()}`],
    actions: { relabel, erase: () => change("list", erase(replica.state.list), 0) },
  };
}

export const crdtBasic = replicas({
  name: "crdt-basic",
  participant,
  guarantee: "durable",
  survivesMinorityDown: true,
  faults: { also: { participants: ["wipe", "power-loss"] } },
  invariants: {
    "acknowledged-has-copy": ({ states, damaged }) =>
      Object.values(states).every(({ copied }) => {
        const holders = ["n1", "n2", "n3"].filter((n) => damaged.includes(n) || covers(states[n].durable, copied));
        return holders.length >= 2;
      }),
    "durable-is-seen": ({ states }) => Object.values(states).every(({ seen, durable }) => covers(seen, durable)),
    "durable-stays": ({ states, previous }) =>
      Object.keys(states).every((name) => covers(states[name].durable, previous[name].durable)),
  },
});
