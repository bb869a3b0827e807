/** Runs of the etcd store are read as those of any Raft group whose nodes repair their disks. */
import type { Specification } from "../../run/scenario.ts";
import { membershipSpecification } from "../raft/membership-specification.ts";
import { RAFT_SPECIFICATION, withRepairs } from "../raft/specification.ts";

/** `founders`: where members come and go. */
export function etcdSpecification(founders: number | undefined): Specification {
  return withRepairs(founders === undefined ? RAFT_SPECIFICATION : membershipSpecification(founders), "etcd.waiting");
}
