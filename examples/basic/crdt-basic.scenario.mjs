// Tests replicas of a record of CRDTs as you would test your own sync engine: with a ready workload, invariants and
// `agree`.
import { crdtMap, crdtRecord, mvRegister, orSet, Replica, rgaList, textCodec } from "seedbed/crdt";
import { replicas } from "seedbed/workloads";

const NODES = ["n1", "n2", "n3"];
const items = orSet(textCodec);
const labels = orSet(textCodec);
const board = crdtMap(textCodec, labels.store);
const latest = mvRegister(textCodec);
const history = rgaList(textCodec);
const type = crdtRecord({ items, board, latest, history });

const contentOf = (state) => ({
  items: items.values(state.items.store),
  board: board.keys(state.board.store).map((key) => [key, labels.values(board.get(state.board.store, key))]),
  latest: latest.valuesOf(state.latest.store),
  history: history.read(state.history),
});
const countsOf = (clock) => Object.fromEntries(clock.dots().map(({ actor, counter }) => [actor, counter]));

async function participant(host, { peers }) {
  // With these small limits, even a short run compacts the journal, and repairs a peer with the whole state.
  const limits = { journalBytesMax: 1024, deltaCountMax: 4, roundBytesMax: 300 };
  const replica = await Replica.start(host, { type, peers, port: 7900, roundUs: 250_000, ...limits });
  /** This boot's last acknowledged update among those that asked for no copy on a peer, and for one. */
  const acknowledged = [{}, {}];
  host.observe("state", () => ({ seen: countsOf(replica.seen), durable: countsOf(replica.durable), acknowledged }));

  // Replicas that have seen the same updates have the same content, however those updates reached them.
  function content() {
    const value = contentOf(replica.state);
    host.agree?.(JSON.stringify(replica.seen.entries), value);
    return value;
  }
  async function change(field, prepare, copies = 1) {
    content();
    const id = await replica.update((state, actor) => {
      const op = prepare(state[field], actor);
      return op && { field, op };
    }, copies);
    if (id !== null) acknowledged[copies][id.actor] = id.sequence;
    content();
  }
  const label = (key, value) => (state, actor) =>
    board.update(state.store, key, () => labels.add(state.seen, actor, value));
  // An insert lands where it was made. Most are made at the front, where they conflict.
  async function record(values) {
    const at = host.random.pick([0, 0, host.random.below(history.lengthOf(replica.state.history) + 1)]);
    const stored = change("history", (state, actor) => history.insert(state, actor, at, values));
    host.always(content().history[at] === values[0], "insert-in-place");
    await stored;
  }
  const pick = (...names) => host.random.pick(names);
  return {
    edit: (item) => change("items", (state, actor) => items.add(state.seen, actor, item)),
    remove: (item) => change("items", (state) => items.remove(state.store, item)),
    update: (key, value) => Promise.all([change("board", label(key, value)), record([`${value}a`, `${value}b`])]),
    read: () => content().items,
    state: content,
    // These make replicas add and remove the same things concurrently, which the workload's unique items never do.
    actions: {
      label: () => change("board", label(pick("a", "b"), pick("x", "y")), 0),
      clear: () => change("board", (state) => board.remove(state.store, pick("a", "b")), 0),
      overwrite: () => change("latest", (state, actor) => latest.put(state, actor, host.name), 0),
    },
  };
}

const covers = (counts, other) => Object.entries(other).every(([actor, count]) => (counts[actor] ?? 0) >= count);

export const crdtBasic = replicas({
  name: "crdt-basic",
  participant,
  guarantee: "durable",
  faults: { also: { participants: ["wipe", "power-loss"] } },
  invariants: {
    "acknowledged-has-copies": ({ states, damaged }) =>
      NODES.every((name) =>
        states[name].acknowledged.every((updates, copies) => {
          const holders = NODES.filter((node) => damaged.includes(node) || covers(states[node].durable, updates));
          return holders.includes(name) && holders.length > copies;
        }),
      ),
    "durable-is-seen": ({ states }) => Object.values(states).every(({ seen, durable }) => covers(seen, durable)),
    "durable-stays": ({ states, previous }) =>
      Object.keys(states).every((name) => covers(states[name].durable, previous[name].durable)),
  },
});
