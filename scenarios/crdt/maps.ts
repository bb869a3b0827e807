/** The scenario `crdt-maps`, which tests replicated maps of CRDTs, and stores with one object per key, under faults. */
import { containerSpec } from "../../checkers/crdt/containers.ts";
import { counterSpec } from "../../checkers/crdt/counters.ts";
import { keyedSpec } from "../../checkers/crdt/keyed.ts";
import {
  mapOfCountersSpec,
  mapOfFlagsSpec,
  mapOfMapsSpec,
  mapOfRegistersSpec,
  mapOfSetsSpec,
} from "../../checkers/crdt/maps.ts";
import type { Random } from "../../sim/random.ts";
import { lwwSpec, orSetSpec } from "../../checkers/crdt/sets.ts";
import { CONTAINER_KINDS } from "../../systems/crdt-store/containers.ts";
import { KEYED_COUNTER_KINDS } from "../../systems/crdt-store/counters.ts";
import { MAP_KINDS } from "../../systems/crdt-store/maps.ts";
import { KEYED_SET_KINDS } from "../../systems/crdt-store/sets.ts";
import { type CrdtType, crdtScenario, type PlannedCall } from "./base.ts";
import { KINDS_WITH_WALL_CLOCK } from "./faults.ts";
import { CROWDED_KEYS } from "./crowded-keys.ts";
import type { Scenario } from "../../run/scenario.ts";
import { listed } from "./index.ts";
import { restartGoal } from "./restarts.ts";
import { LOSSES } from "../../nemesis/draw/last-loss.ts";
import { lossesInModes } from "../last-losses.ts";

const SETTINGS = {
  keys: { kind: "integer", min: 1, max: 4, about: "keys of the map" },
  isCrowded: { kind: "boolean", about: "objects by key: long keys that share one bucket of the Merkle tree" },
  deletePerMille: { kind: "integer", min: 50, max: 400, about: "share of key deletions among updates" },
} as const;

const MEMBERS = 3;

/**
 * Returns a generator of calls on random keys of a map. A call deletes the key, occasionally touches it, and otherwise
 * updates its value with `update`.
 */
function onKeys(
  update: (random: Random, serial: number) => Omit<PlannedCall, "key">,
): CrdtType<typeof SETTINGS>["call"] {
  return (random, serial, { settings }) => {
    const key = `k${random.below(settings.keys)}`;
    if (random.chance(settings.deletePerMille * 1000)) return { f: "delete", key };
    return random.chance(30_000) ? { f: "touch", key } : { ...update(random, serial), key };
  };
}

/** Returns a generator of calls that update a random object of a keyed store. Such a store cannot delete objects. */
function onObjects(
  update: (random: Random, serial: number) => Omit<PlannedCall, "key">,
): CrdtType<typeof SETTINGS>["call"] {
  return (random, serial, { settings }) => ({
    ...update(random, serial),
    key: settings.isCrowded ? random.pick(CROWDED_KEYS) : `k${random.below(settings.keys)}`,
  });
}

const member = (random: Random): string => `m${random.below(MEMBERS)}`;

function container(name: string, calls: string): CrdtType<typeof SETTINGS> {
  return {
    kind: CONTAINER_KINDS[name]!,
    spec: containerSpec(name),
    call: (random) => ({ f: random.pick(calls.split(" ")), value: random.below(1000) }),
    always: () => ({ f: "increment", value: 0 }),
  };
}

export const crdtMaps: Scenario = crdtScenario({
  ...listed("crdt-maps"),
  settings: SETTINGS,
  // The keyed types use a third replication mode regardless of the setting `mode`, so each kind of data loss must also
  // be covered with one of them.
  covers: lossesInModes(LOSSES, [{ type: ["keyed-lww", "keyed-sets", "keyed-counters"] }]),
  goals: [
    restartGoal(
      "a keyed replica without peers that refuses its files",
      { hasSecondReplica: [true], type: ["keyed-sets"] },
      "refusals",
    ),
    {
      what: "keys that share a bucket of the Merkle tree",
      settings: { isCrowded: [true], type: ["keyed-lww"] },
      sharesRun: true,
    },
  ],
  kinds: KINDS_WITH_WALL_CLOCK,
  types: {
    "keyed-lww": {
      kind: KEYED_SET_KINDS["keyed-lww"]!,
      weight: 2,
      spec: keyedSpec("keyed-lww", lwwSpec),
      call: onObjects((_random, serial) => ({ f: "put", value: `v${serial}` })),
      always: (serial) => ({ f: "put", key: "last", value: `v${serial}` }),
    },
    "keyed-sets": {
      readBasedCalls: ["remove"],
      kind: KEYED_SET_KINDS["keyed-sets"]!,
      weight: 2,
      spec: keyedSpec("keyed-sets", orSetSpec),
      call: onObjects((random) => ({ f: random.pick(["add", "add", "remove"]), value: member(random) })),
      always: () => ({ f: "add", key: "last", value: "m0" }),
    },
    "keyed-counters": {
      kind: KEYED_COUNTER_KINDS["keyed-counters"]!,
      weight: 2,
      spec: keyedSpec("keyed-counters", counterSpec("pn-counter")),
      call: onObjects((random) => ({ f: random.pick(["increment", "decrement"]), value: random.between(1, 9) })),
      always: () => ({ f: "increment", key: "last", value: 1 }),
    },
    "map-of-sets": {
      readBasedCalls: ["delete", "remove"],
      kind: MAP_KINDS["map-of-sets"]!,
      spec: mapOfSetsSpec,
      call: onKeys((random) => ({ f: random.pick(["add", "add", "remove"]), value: member(random) })),
      always: () => ({ f: "add", key: "last", value: "m0" }),
    },
    "map-of-registers": {
      readBasedCalls: ["delete", "put"],
      kind: MAP_KINDS["map-of-registers"]!,
      spec: mapOfRegistersSpec,
      call: onKeys((_random, serial) => ({ f: "put", value: `v${serial}` })),
      always: (serial) => ({ f: "put", key: "last", value: `v${serial}` }),
    },
    "map-of-counters": {
      readBasedCalls: ["delete"],
      kind: MAP_KINDS["map-of-counters"]!,
      spec: mapOfCountersSpec,
      call: onKeys((random) => ({ f: random.pick(["increment", "decrement"]), value: random.between(1, 9) })),
      always: () => ({ f: "increment", key: "last", value: 1 }),
    },
    "map-of-flags": {
      readBasedCalls: ["delete", "enable", "disable"],
      kind: MAP_KINDS["map-of-flags"]!,
      spec: mapOfFlagsSpec,
      call: onKeys((random) => ({ f: random.pick(["enable", "disable"]) })),
      always: () => ({ f: "enable", key: "last" }),
    },
    "map-of-maps": {
      readBasedCalls: ["delete", "drop", "remove"],
      kind: MAP_KINDS["map-of-maps"]!,
      spec: mapOfMapsSpec,
      call: onKeys((random) => {
        const inner = `j${random.below(2)}`;
        return { f: random.pick(["add", "add", "add", "remove", "drop"]), value: [inner, member(random)] };
      }),
      always: () => ({ f: "add", key: "last", value: ["j0", "m0"] }),
    },
    table: container("table", "add add remove increment increment"),
    "movable-list": container("movable-list", "insert move move move add remove increment increment"),
  },
});
