/**
 * The nodes that need not recover. With `healing: core`, a random majority of nodes without lasting harm must recover
 * alone, and the others stay down, first those that the plan has taken away for that. A damaged node may also
 * refuse to start.
 */
import { MINORITY_LAYER } from "../nemesis/draw/fitted/late.ts";
import { ABANDONED_LAYER, LOST_LEADER_LAYER } from "../nemesis/draw/lasting-chains.ts";
import { isSpared } from "../nemesis/reach.ts";
import { behavioursOf, behavioursOn } from "../sim/behaviours.ts";
import type { Control } from "../sim/control.ts";
import { scale } from "../sim/hash.ts";
import { PURPOSE } from "../sim/kernel.ts";
import { policyOf } from "./definition/fault-policy.ts";
import type { Run } from "./run.ts";
import type { PlannedOperation } from "./scenario.ts";

/** As the `unless` of a scenario's `leftOut`, it stands for the runs in which nodes stayed down. */
export const OUTSIDERS = "a minority stays down";
const REFUSAL_POLL_US = 50_000;
const CRASHES: readonly string[] = ["kill", "power-loss"];

/** With `faults.mayRefuseDamage`, a program whose disk has lasting damage may refuse to start. */
export function allowRefusalsAfterDamage({ scenario, context, control }: Run): void {
  const { injectsNamedDamage, excusesDamagedMembers } = behavioursOf(context.settings);
  if (scenario.faults.mayRefuseDamage !== true || !injectsNamedDamage) return;
  for (const { crashes, disk } of control.hosts) {
    crashes.mayRefuse = () => disk.hasLastingHarm;
    crashes.refusesByAnyExit = excusesDamagedMembers;
  }
}

/** Ends all faults, but keeps the outsiders down. */
export function healAllButOutsiders(run: Run): void {
  const hosts = chooseOutsiders(run);
  if (hosts.length > 0) run.keptDown = { kind: "kill", hosts, startUs: run.control.nowUs, isKeptDown: true };
  run.nemesis.healAll({ keepDown: hosts });
  const { replacesDownClients } = behavioursOf(run.context.settings);
  for (const [place, host] of run.context.clients.entries())
    if (hosts.includes(host) && replacesDownClients) run.workload.setClient(place, null);
}

/** The nodes that stay down after healing. The scenario must let each of them crash. */
function chooseOutsiders({ scenario, context, control: { world }, nemesis, watch }: Run): string[] {
  const { settings } = context;
  const nodes = watch.replicas ?? context.nodes;
  const { plan, upgrade, faults } = scenario;
  if (settings.healing !== "core" || plan !== undefined || upgrade !== undefined) return [];
  const crashes = policyOf(faults, settings).kinds.filter((kind) => CRASHES.includes(kind));
  const { keepsDownOnlyCrashable } = behavioursOf(settings);
  const mayCrash = (node: string): boolean =>
    !keepsDownOnlyCrashable ||
    watch.replicas !== undefined ||
    crashes.some((kind) => !isSpared(faults.spared, kind, node));
  const consumer = world.consumer("healing");
  const hostsOf = (layer: string): string[] =>
    nemesis.resolved().faults.flatMap((it) => (it.layer === layer ? (it.struck?.hosts ?? []) : []));
  const ifRecoverable = (outsiders: string[]): string[] =>
    watch.canRecover?.(context.nodes.filter((node) => !outsiders.includes(node))) === false ? [] : outsiders;
  const lost = hostsOf(LOST_LEADER_LAYER);
  if (lost.length > 0) return ifRecoverable(lost);
  const abandoned = hostsOf(ABANDONED_LAYER);
  const absent = [...hostsOf(MINORITY_LAYER), ...abandoned];
  // If any replica may lose its disk, one that has is a late joiner, and must finish its transfer with another peer.
  const mayJoinLate =
    abandoned.length > 0 && watch.replicas !== undefined && (faults.lastingHarmMax?.(settings) ?? 0) >= nodes.length;
  const harmed = new Set(mayJoinLate ? [] : nemesis.harmedNodes());
  const rankOf = (node: string, i: number): number =>
    absent.includes(node)
      ? absent.indexOf(node) - absent.length
      : scale(world.outcome(consumer, i, PURPOSE.nemesisPick), 1_000_000);
  const ranked = nodes
    .map((node, i) => ({ node, rank: rankOf(node, i) }))
    .filter(({ node }) => mayCrash(node) && !isSpared(faults.spared, "kill", node))
    .sort(
      (x, y) =>
        Number(harmed.has(y.node)) - Number(harmed.has(x.node)) || x.rank - y.rank || (x.node < y.node ? -1 : 1),
    );
  return ifRecoverable(ranked.slice(0, nodes.length - (Math.floor(nodes.length / 2) + 1)).map(({ node }) => node));
}

/** Where nodes are clients, the first one that runs takes over the operations of those that stay down. */
export function withoutOutsiders(run: Run, operations: readonly PlannedOperation[]): readonly PlannedOperation[] {
  const { replacesDownClients } = behavioursOf(run.context.settings);
  const isDown = run.context.clients.map((host) => replacesDownClients && run.keptDown?.hosts?.includes(host));
  return operations.map((each) => (isDown[each.process] ? { ...each, process: isDown.indexOf(false) } : each));
}

/** Leaves out the hosts that are held down, and the damaged ones that refuse to start, unless all others do. */
export function running(control: Control, hosts: readonly string[]): string[] {
  const up = hosts.filter((host) => !control.host(host).isHeldDown);
  if (!behavioursOn(control.world).excusesDamagedMembers) return up;
  const willing = up.filter((host) => !control.host(host).crashes.isRefusing(control.nowUs));
  return willing.length > 0 ? willing : up;
}

/** Like `run.runUntil`, but the first client that runs takes over the operations of any that refuses to start. */
export async function runReplacingRefusers(run: Run, timeUs: number): Promise<boolean> {
  const { control, context, workload } = run;
  const damaged = context.clients.filter((host) => control.host(host).crashes.mayRefuse());
  if (damaged.length === 0) return run.runUntil(timeUs);
  const hosts = running(control, context.clients);
  for (const host of damaged)
    if (!hosts.includes(host)) workload.handOver(context.clients.indexOf(host), context.clients.indexOf(hosts[0]!));
  return run.runUntil(Math.min(timeUs, control.nowUs + REFUSAL_POLL_US));
}
