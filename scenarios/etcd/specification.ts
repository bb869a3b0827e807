/** Validates runs of the etcd store against the TLA+ specification of a Raft group. */
import type { Specification } from "../../run/scenario.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { raftSpecification, withRepairs } from "../raft/specification.ts";

/** The log position of the snapshot with which every cluster starts. That snapshot lists the initial members. */
const FIRST = { index: 1, term: 1 };

/**
 * Returns the TLA+ specification that a run is validated against. In a run with membership changes, `founders` is the
 * number of initial members. In other runs it is undefined, and the specification allows repairs of damaged disks.
 */
export function etcdSpecification(founders: number | undefined): Specification {
  return founders === undefined
    ? withRepairs(raftSpecification(FIRST), FIRST)
    : membershipSpecification(founders, FIRST);
}
