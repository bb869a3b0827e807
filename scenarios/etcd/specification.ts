/** Validates runs of the etcd store against the TLA+ specification of a Raft group. */
import type { Specification } from "../../run/scenario.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { raftSpecification, withRepairs } from "../raft/specification.ts";

/** The position of the snapshot with the founders' records, with which the log of every cluster starts. */
const FIRST = { index: 1, term: 1 };

/** `founders` is the number of initial members if the membership changes, and undefined if damaged disks are repaired. */
export function etcdSpecification(founders: number | undefined): Specification {
  return founders === undefined
    ? withRepairs(raftSpecification(FIRST), FIRST)
    : membershipSpecification(founders, FIRST);
}
