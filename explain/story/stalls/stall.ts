/** Describes what each host does at the end of a run that failed because something never happened. */
import type { RunOutcome } from "../../../run/result.ts";
import { grouped } from "../../../runtime/text/numbers.ts";
import { type Detail, detailText } from "../state/facts.ts";
import { groupedBy } from "../state/schemas.ts";
import type { Step } from "../state/steps.ts";
import { cut, listed, ms } from "../lines/words.ts";

const REPEATS_MIN = 3;
const HOSTS_MAX = 4;
const ONSETS_MAX = 2;
const STATE_MAX = 4;

/** Returns the tail of a stalled run: the steps in the second half of its final period without progress. */
export function tailOf(steps: readonly Step[], { result, history }: RunOutcome, healedUs: number): Step[] {
  const progressUs = Math.max(healedUs, history.findLast(({ type }) => type === "ok")?.timeUs ?? 0);
  const tailUs = (Math.min(progressUs, (healedUs + result.virtualUs) / 2) + result.virtualUs) / 2;
  return steps.filter(({ timeUs }) => timeUs >= tailUs);
}

/** Returns the first occurrence of each mark or log line that the hosts keep repeating in the `tail` of the run. */
export function onsetsOf(steps: readonly Step[], tail: readonly Step[]): Step[] {
  const labels = tail.flatMap(({ facts }) => facts.flatMap(({ sort, label }) => (sort === "notice" ? label : [])));
  const repeated = [...groupedBy(labels, (label) => label)].filter(([, all]) => all.length >= REPEATS_MIN);
  const onsets = repeated.map(([label]) => steps.find(({ facts }) => facts.some((fact) => fact.label === label))!);
  return [...new Set(onsets)].sort((x, y) => x.event - y.event).slice(0, ONSETS_MAX);
}

/**
 * Returns a sentence on the final activity of each node, starting with the `named` nodes, and sentences on waiting
 * clients. Nodes that behave alike share a sentence.
 */
export function waitingLines(
  steps: readonly Step[],
  tail: readonly Step[],
  { nodes, named }: { readonly nodes: readonly string[]; readonly named: ReadonlySet<string> },
  stateOf: (host: string) => readonly Detail[],
): readonly string[] {
  const ordered = [...nodes.filter((node) => named.has(node)), ...nodes.filter((node) => !named.has(node))];
  const groups = [...groupedBy(ordered, (node) => absenceOf(node, steps) ?? activityOf(node, tail, stateOf(node)))];
  const rest = groups.slice(HOSTS_MAX).flatMap(([, hosts]) => hosts);
  const operations = groupedBy(
    steps.filter(({ operation }) => operation !== null),
    ({ host }) => host,
  );
  const waiting = [...operations.values()].flatMap((own) => {
    const done = own.findLastIndex(({ operation }) => operation!.action === "client.ok");
    const { host, operation } = own.at(-1)!;
    const { f, key } = operation!.data;
    return done === own.length - 1 ? [] : [{ host, what: key === undefined ? `${f}` : `${f} ${key}` }];
  });
  return [
    ...groups.slice(0, HOSTS_MAX).map(([text, hosts]) => `${listed(hosts)}: ${text}`),
    ...(rest.length === 0 ? [] : [`not shown: ${listed(rest)}`]),
    ...[...groupedBy(waiting, ({ what }) => what)]
      .slice(0, 2)
      .map(([what, all]) => `${listed(all.map(({ host }) => host))}: its last ${what} has not succeeded`),
  ];
}

/** Returns a text if the node is down, paused or quarantined at the end of the run. Otherwise returns null. */
function absenceOf(node: string, steps: readonly Step[]): string | null {
  const changes = steps.flatMap(({ host, facts, timeUs }) =>
    host === node ? facts.map((fact) => ({ ...fact, timeUs })) : [],
  );
  const last = changes.findLast(({ label }) => /^host\.(kill|power-loss|pause|resume|boot)$/.test(label));
  if (last !== undefined && !/boot|resume/.test(last.label)) return `${last.head} at ${ms(last.timeUs)}, and stays so`;
  return changes.some(({ label }) => label === "nemesis.quarantine")
    ? "is quarantined: nothing that it sends arrives"
    : null;
}

function activityOf(node: string, tail: readonly Step[], state: readonly Detail[]): string {
  const own = tail.filter(({ host }) => host === node);
  const heard = new Set(own.map(({ received }) => received?.from));
  const sent = own.flatMap((step) => step.sent);
  const unanswered = sent.filter(({ to }) => !heard.has(to));
  const facts = own
    .flatMap((step) => step.facts)
    .filter(({ sort, isInput }) => sort === "notice" || (sort === "switch" && !isInput));
  const repeated = [...groupedBy(facts, ({ label }) => label).values()]
    .filter(({ length }) => length >= REPEATS_MIN)
    .sort((x, y) => y.length - x.length)
    .map(
      (all) => `${cut(all[0]!.sort === "notice" ? all[0]!.head : all[0]!.label, 50)} (${grouped(all.length)} times)`,
    );
  const sends = (some: typeof sent): string =>
    `keeps sending ${listed(
      some.map(({ type }) => type),
      3,
    )} to ${listed(some.map(({ to }) => to).sort(), 6)}`;
  const doings = [
    ...(repeated.length === 0 ? [] : [`repeats ${repeated.slice(0, 2).join(" and ")}`]),
    ...(unanswered.length >= REPEATS_MIN ? [`${sends(unanswered)} and gets no answer`] : []),
    ...(unanswered.length < REPEATS_MIN && sent.length >= REPEATS_MIN ? [sends(sent)] : []),
  ];
  const silent = own.some(({ received }) => received !== null) ? "only receives" : "sends and receives nothing";
  const idle = sent.length > 0 ? "rarely sends anything" : silent;
  const held = state.slice(0, STATE_MAX).map((detail) => cut(detailText(detail), 40));
  return [...(held.length === 0 ? [] : [held.join(", ")]), ...(doings.length === 0 ? [idle] : doings)].join("; ");
}
