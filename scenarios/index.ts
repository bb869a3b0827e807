/** The built-in scenarios, in the order in which `list` shows them. */
import type { Scenario } from "../run/scenario.ts";
import * as balancer from "./balancer/index.ts";
import * as blink from "./blink/index.ts";
import * as crdt from "./crdt/index.ts";
import * as etcd from "./etcd/index.ts";
import * as gateway from "./gateway/index.ts";
import * as guests from "./guests/index.ts";
import * as kv from "./kv/index.ts";
import * as lessons from "./lessons/index.ts";
import * as lsm from "./lsm/index.ts";
import * as membership from "./membership/index.ts";
import * as mysql from "./mysql/index.ts";
import * as supervisor from "./supervisor/index.ts";
import type { Listed, Listing } from "./listed.ts";
import * as ranges from "./ranges/index.ts";
import * as sql from "./sql/index.ts";
import * as stack from "./stack/index.ts";
import * as txn from "./txn/index.ts";
import * as organizer from "./organizer/index.ts";

/** The scenario lists of all systems, by their folders. `npm run layers` adds the entry of a new folder. */
export const SYSTEMS: { readonly [folder: string]: { readonly SCENARIOS: readonly Listed[] } } = {
  kv,
  etcd,
  crdt,
  balancer,
  membership,
  stack,
  lsm,
  blink,
  ranges,
  txn,
  sql,
  supervisor,
  mysql,
  gateway,
  guests,
  lessons,
  organizer,
};

export const LISTED: readonly Listed[] = Object.values(SYSTEMS).flatMap(({ SCENARIOS }) => SCENARIOS);

/** The short tests of the core systems. A name selects each, but it is loaded from its `file` like a user's test. */
export const BASIC_TESTS: readonly (Listing & { readonly file: string })[] = ["kv", "crdt", "membership"].map(
  (system) => {
    const file = `examples/basic/${system}-basic.scenario.mjs`;
    return { name: `${system}-basic`, title: `a short test with a ready workload: ${file}`, default: false, file };
  },
);

export function loadListed(name: string): Promise<Scenario> {
  const found = LISTED.find((each) => each.name === name);
  if (found === undefined) throw new RangeError(`there is no built-in scenario "${name}"`);
  return found.load();
}

export function loadAll(): Promise<readonly Scenario[]> {
  return Promise.all(LISTED.map(({ load }) => load()));
}
