/** Validates runs of the etcd store against the TLA+ specification of a Raft group. */
import type { Specification } from "../../run/scenario.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { raftSpecification, withRepairs } from "../raft/specification.ts";

/** The log position of the snapshot with which every cluster starts. That snapshot lists the initial members. */
const FIRST = { index: 1, term: 1 };

/**
 * Returns the TLA+ specification of a run. If the membership changes, `founders` is the number of initial members.
 * Otherwise it is undefined, and the specification allows for repairs of damaged disks instead.
 */
export function etcdSpecification(founders: number | undefined): Specification {
  return founders === undefined
    ? withRepairs(raftSpecification(FIRST), FIRST)
    : membershipSpecification(founders, FIRST);
}
