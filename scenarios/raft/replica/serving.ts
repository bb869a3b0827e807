/** Tells from a replica's status whether it must serve calls. */
import type { ReplicaStatus } from "../../../systems/raft/index.ts";
import { DISK_FULL } from "../../../systems/raft/replica/full-disk.ts";

export const SERVING_ROLES: readonly ReplicaStatus["role"][] = ["leader", "follower", "learner"];

/** True if the member has no problem, or only a full disk, with which a running member goes on serving. */
export function isServing({ role, problem }: Pick<ReplicaStatus, "role" | "problem">): boolean {
  return problem === null || (problem === DISK_FULL && SERVING_ROLES.includes(role));
}
