/** The bug catalogue. Each bug is a patch on the current sources: scenarios/<system>/bugs/<id>.patch. */
import type { Bug, Patch } from "./bug.ts";
import { BUGS as balancer } from "./balancer/bugs/index.ts";
import { BUGS as blink } from "./blink/bugs/index.ts";
import { BUGS as crdt } from "./crdt/bugs/index.ts";
import { BUGS as etcd } from "./etcd/bugs/index.ts";
import { BUGS as gateway } from "./gateway/bugs/index.ts";
import { BUGS as guests } from "./guests/bugs/index.ts";
import { BUGS as kv } from "./kv/bugs/index.ts";
import { BUGS as lsm } from "./lsm/bugs/index.ts";
import { BUGS as membership } from "./membership/bugs/index.ts";
import { BUGS as mysql } from "./mysql/bugs/index.ts";
import { BUGS as ranges } from "./ranges/bugs/index.ts";
import { BUGS as sql } from "./sql/bugs/index.ts";
import { BUGS as stack } from "./stack/bugs/index.ts";
import { BUGS as supervisor } from "./supervisor/bugs/index.ts";
import { BUGS as txn } from "./txn/bugs/index.ts";
import { BUGS as organizer } from "./organizer/bugs/index.ts";

/** The catalogued bugs, by the name of their system's folder. `npm run layers` adds the entry of a new system. */
export const BUGS_BY_SYSTEM: { readonly [system: string]: readonly Bug[] } = {
  kv,
  etcd,
  crdt,
  membership,
  balancer,
  stack,
  lsm,
  blink,
  ranges,
  supervisor,
  mysql,
  txn,
  sql,
  gateway,
  guests,
  organizer,
};

export const BUGS: readonly Bug[] = Object.values(BUGS_BY_SYSTEM).flat();

/** The path of the patch of a bug or a correct change, relative to the root of the package. */
export function patchPath({ id }: Patch): string {
  const system = Object.keys(BUGS_BY_SYSTEM).find((name) => BUGS_BY_SYSTEM[name]!.some((bug) => bug.id === id));
  return `scenarios/${system === undefined ? `${id.split("-")[0]}/correct-changes` : `${system}/bugs`}/${id}.patch`;
}

/** Returns the catalogued bug with this id. Throws a RangeError that lists the known ids if there is none. */
export function bugById(id: string): Bug {
  const bug = BUGS.find((other) => other.id === id);
  if (bug === undefined)
    throw new RangeError(
      `there is no bug ${JSON.stringify(id)} (bugs are ${BUGS.map((other) => other.id).join(", ")})`,
    );
  return bug;
}
