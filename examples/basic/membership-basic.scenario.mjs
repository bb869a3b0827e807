// Tests membership, its multicast and its replicated map as you would test your own gossip: with a ready workload,
// invariants and `agree`.
import { productionOptions, startMembership } from "seedbed/membership";
import { membership } from "seedbed/workloads";

const KEYS = ["a", "b", "c", "d"];
const options = productionOptions(["n1", "n2"]);
// With these small limits, even a small cluster evicts neighbours, splits, compacts journals, and syncs in pages.
const overlay = { ...options.overlay, activeViewMax: 2 };
const kv = { ...options.kv, journalBytesMax: 1024, pageKeysMax: 2 };

const isOlder = (one, other) => (one.epoch - other.epoch || one.clock - other.clock) < 0;
const updatesIn = ({ context }) => context.entries.reduce((sum, { counter }) => sum + counter, 0);

async function participant(host) {
  const node = await startMembership(host, { ...options, overlay, kv });
  const counts = () => KEYS.map((key) => updatesIn(node.kv.read(key)));
  /** The keys' numbers of updates at the latest write that was acknowledged, which has made all of them durable. */
  let stored = KEYS.map(() => 0);
  const own = () => node.gm.record(host.name);
  host.observe("state", () => ({ epoch: own().epoch, clock: own().clock, counts: counts(), stored }));

  // The test reads what the listeners have reported, so that it also notices a missing notification.
  const [map, copies, greeters] = [{}, new Map(), new Set()];
  let [alive, relinkedUs] = [[], 0];
  node.onMembers((members) => (alive = members.filter(({ status }) => status === "alive")));
  node.overlay.onChange(() => {
    relinkedUs = host.clock.monotonicUs();
    const known = [host.name, ...node.overlay.activeView(), ...node.overlay.passiveView()];
    host.always(new Set(known).size === known.length, "views-are-disjoint");
    host.always(node.overlay.activeView().length <= overlay.activeViewMax, "few-neighbours");
  });
  node.gm.onChange(({ before, after }) => host.always(!before || isOlder(before, after), "newer-record-wins"));
  // A version of a key stands for one value, which has the effect of each update in that version.
  node.kv.subscribe("", ({ entries }) => {
    for (const { key, value, context } of entries) {
      host.agree?.(`${key} ${JSON.stringify(context.entries)}`, value);
      host.always(context.covers(map[key] ?? context), "keys-grow");
      map[key] = context;
      const added = ["live", "removed"].flatMap((field) => value.sets.get(field) ?? []).length;
      host.always(added === updatesIn({ context }) && added === value.counters.get("count"), "updates-count-once");
    }
  });
  for (const topic of [kv.topic, "hello"])
    node.multicast.subscribe(topic, ({ id, origin }) => {
      copies.set(id, (copies.get(id) ?? 0) + 1);
      host.always(copies.get(id) <= options.multicast.replication && origin !== host.name, "few-copies");
    });
  node.multicast.subscribe("hello", ({ origin }) => greeters.add(origin));

  // Each update adds one member, and moves some others to the set "removed". It may be conditional on an older read.
  async function update() {
    const [key, before] = [host.random.pick(KEYS), counts()];
    const { value, context } = node.kv.read(key);
    const member = `${host.name}.${host.boot.id}.${updatesIn({ context })}`;
    const members = value.sets.get("live")?.filter(() => host.random.chance(300_000)) ?? [];
    const condition = host.random.pick([null, map[key] ?? null]);
    const { kind } = await node.kv.requestOp(key, condition, [
      { kind: "add", field: "live", members: [member] },
      { kind: "remove", field: "live", members },
      { kind: "add", field: "removed", members },
      { kind: "increment", field: "count", amount: 1 },
      { kind: "assign", field: "last", value: member },
    ]);
    host.always((kind === "ok") === (condition?.equals(context) ?? true), "condition-decides");
    if (kind === "ok") stored = before.map((count, i) => count + Number(KEYS[i] === key));
  }
  return {
    view: () => alive.map(({ name }) => name),
    // After healing, all nodes must have the same map, and know the same tags and links.
    state: () => [KEYS.map((key) => map[key]?.entries), alive.map((it) => [it, node.gm.record(it.name).activeView])],
    // At rest, links stay and have two ends, and one multicast of each node reaches all others.
    atRest() {
      if (host.clock.monotonicUs() - relinkedUs < 3_000_000) return "the neighbours still change";
      if (!greeters.has(host.name)) node.multicast.send("hello", new Uint8Array());
      greeters.add(host.name);
      if (!alive.every(({ name }) => greeters.has(name))) return "a multicast is missing";
      const isMutual = (peer) => node.gm.record(peer)?.activeView.includes(host.name);
      return !node.overlay.activeView().every(isMutual) && "a neighbour does not list this node";
    },
    actions: {
      update: () => Promise.all([update(), update()]),
      setTags: () => node.setTags({ version: `${host.random.uint32()}` }),
    },
  };
}

export const membershipBasic = membership({
  name: "membership-basic",
  participant,
  participants: 5,
  withinUs: 30_000_000,
  faults: { also: { participants: ["wipe", "power-loss", "clock-step"] } },
  invariants: {
    "versions-never-fall": ({ states, previous }) => Object.keys(states).every((n) => !isOlder(states[n], previous[n])),
    "acknowledged-stays": ({ states, previous }) =>
      Object.keys(states).every((name) => previous[name].stored.every((count, i) => states[name].counts[i] >= count)),
  },
});
