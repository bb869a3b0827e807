/**
 * Divides the episodes of a run into groups with time budgets, since real processes are too slow for all schedules of a
 * large application. The episodes most likely to find a bug come first, and those that do not fit are reported.
 */
import type { PlannedOperation } from "../../run/scenario.ts";
import { type EpisodeValue, isTested } from "../episodes/plan.ts";
import type { Flow } from "../flows/flow.ts";

export type Group = {
  readonly title: string;
  /** True if a route counts as tested only once this group of episodes has finished. */
  readonly isEssential: boolean;
  readonly budgets: number;
  readonly operations: readonly PlannedOperation[];
};

const GROUPS = [
  { title: "races with itself", budgets: 6, isEssential: true },
  { title: "races with other requests", budgets: 1, isEssential: false },
  { title: "crashes", budgets: 2, isEssential: false },
  { title: "errors, outages and other states", budgets: 1, isEssential: false },
];

export function groupsOf(operations: readonly PlannedOperation[], flows: readonly Flow[]): Group[] {
  const groupOf = ({ f, value }: PlannedOperation): number => {
    const { step, with: other, like } = value as EpisodeValue;
    if (like === undefined && (f === "repeat" || (f === "race" && other === step))) return 0;
    return f === "crash" ? 2 : ["race", "repeat", "other"].includes(f) ? 1 : 3;
  };
  // Race writes with writes first: two writes can lose data, whereas a write and a read can at most fail.
  const rank = ({ f, value }: PlannedOperation): number => {
    if (f === "search") return 3;
    const { flow, step, with: other = step, like } = value as EpisodeValue;
    const partner = flows.find(({ name }) => name === flow)?.steps[other];
    return like !== undefined ? 2 : partner === undefined || isTested(partner) ? 0 : 1;
  };
  return GROUPS.map((group, i) => ({
    ...group,
    operations: operations.filter((each) => groupOf(each) === i).sort((x, y) => rank(x) - rank(y)),
  }));
}
