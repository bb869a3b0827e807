// Tests membership and its replicated map as you would test your own gossip: with a ready workload, invariants and
// `agree`.
import { productionOptions, startMembership } from "seedbed/membership";
import { membership } from "seedbed/workloads";

const KEYS = ["a", "b", "c"];
// With so few neighbours, even a small cluster must evict them and route through them.
const NEIGHBOURS_MAX = 3;

async function participant(host) {
  const options = productionOptions(["n1", "n2"]);
  const overlay = { ...options.overlay, activeViewMax: NEIGHBOURS_MAX };
  const node = await startMembership(host, { ...options, overlay, kv: { ...options.kv, journalBytesMax: 1024 } });
  const alive = () => node.members().filter(({ status }) => status === "alive");
  const entriesOf = (key) => node.kv.read(key).value.sets.get("entries") ?? [];
  const sizes = () => KEYS.map((key) => entriesOf(key).length);
  /** The sizes of the keys' sets at the latest write that was acknowledged, which has made all of them durable. */
  let stored = KEYS.map(() => 0);
  let count = 0;
  const unique = () => `${host.name}.${host.boot.id}.${++count}`;

  // A version of a key stands for one value.
  node.kv.subscribe("", () => {
    for (const key of KEYS) host.agree?.(`${key} ${JSON.stringify(node.kv.read(key).context.entries)}`, entriesOf(key));
  });
  host.observe("state", () => {
    const { epoch, clock } = node.gm.record(host.name);
    return { epoch, clock, neighbours: node.overlay.activeView(), sizes: sizes(), stored };
  });

  return {
    view: () => alive().map(({ name }) => name),
    // After healing, all nodes must have the same map, and know the same tags.
    state: () => ({ map: KEYS.map(entriesOf), tags: alive().map(({ name, tags }) => [name, tags]) }),
    // At rest, links have two ends.
    atRest: () => {
      const isMutual = (peer) => node.gm.record(peer)?.activeView.includes(host.name);
      return !node.overlay.activeView().every(isMutual) && "a neighbour does not list this node";
    },
    actions: {
      async add() {
        const [key, before] = [host.random.pick(KEYS), sizes()];
        const { kind } = await node.kv.requestOp(key, null, [{ kind: "add", field: "entries", members: [unique()] }]);
        if (kind === "ok") stored = before.map((size, i) => size + Number(KEYS[i] === key));
      },
      setTags: () => node.setTags({ version: unique() }),
    },
  };
}

const onEveryNode =
  (holds) =>
  ({ states, previous }) =>
    Object.keys(states).every((name) => holds(states[name], previous[name], name));

export const membershipBasic = membership({
  name: "membership-basic",
  participant,
  participants: 5,
  faults: { also: { participants: ["wipe", "power-loss"] } },
  invariants: {
    "versions-never-fall": onEveryNode((now, before) => (now.epoch - before.epoch || now.clock - before.clock) >= 0),
    "few-neighbours": onEveryNode(
      ({ neighbours }, _, name) => neighbours.length <= NEIGHBOURS_MAX && !neighbours.includes(name),
    ),
    "acknowledged-stays": onEveryNode(({ sizes }, { stored }) => stored.every((size, i) => sizes[i] >= size)),
  },
});
