/** Validates runs of the etcd store against the TLA+ specification of a Raft group whose nodes repair their disks. */
import type { Specification } from "../../run/scenario.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { RAFT_SPECIFICATION, withRepairs } from "../raft/specification.ts";

/** `founders` is the number of initial members if the membership changes, and undefined if it is fixed. */
export function etcdSpecification(founders: number | undefined): Specification {
  return withRepairs(founders === undefined ? RAFT_SPECIFICATION : membershipSpecification(founders), "etcd.waiting");
}
