/** Where guests stand at the end of a run in which something failed to happen. */
import type { StoryLine } from "../reruns/explain.ts";
import { groupedBy } from "./habits.ts";
import type { Series } from "./series.ts";
import type { Focus } from "./traffic-focus.ts";
import type { Line } from "./traffic-lines.ts";
import { ms } from "./words.ts";

const END_LINES_MAX = 6;
const HEADS_MAX = 3;

/** What each host goes on sending, and what it has not sent since the fault. */
export function endLines(
  series: readonly Series[],
  { shown, endless }: { readonly shown: readonly Series[]; readonly endless: readonly Series[] },
  { hosts }: Focus,
  endUs: number,
  fault: { readonly at: number; readonly name: string },
): StoryLine[] {
  const lastOf = (each: Series): Line => each.repeats.at(-1) ?? each;
  const byHost = groupedBy(
    series.filter(({ sort }) => sort === "message"),
    (each) => each.hosts[0]!,
  );
  const resets = series.filter(({ at, opens, loses }) => at >= fault.at && (opens === "again" || loses !== undefined));
  // Only a message that was lost, or whose receiver may have forgotten it, needs repeating. Bytes cannot be compared.
  const isDue = ({ hosts: [from, ...to], fates, data }: Line): boolean =>
    !data.startsWith("<") &&
    (fates?.includes("lost") === true ||
      resets.some(({ hosts: [host, peer], opens }) =>
        opens ? host === from && to.includes(peer!) : to.includes(host!),
      ));
  const heads = (some: readonly Line[]): string =>
    [...new Map(some.map(({ request }) => [request!.shape, request!.head])).values()].slice(-HEADS_MAX).join("; ");
  const texts = [...byHost]
    .sort(([x], [y]) => Number(hosts.has(y)) - Number(hosts.has(x)))
    .flatMap(([host, own]) => {
      const isGoing = (each: Series): boolean => endless.includes(each);
      const going = own
        .filter((each) => isGoing(each) && !(shown.some(({ at }) => at === each.at) && lastOf(each).data === each.data))
        .slice(-2)
        .map((each) => `${lastOf(each).text} (${each.repeats.length + 1} like it since ${ms(each.timeUs)})`);
      const later = [...new Set(own.flatMap((each) => (lastOf(each).at > fault.at ? each.request!.shape : [])))];
      const ceased = own
        .filter((each) => isDue(each) && !later.some((shape) => isLike(shape, each.request!.shape)))
        .sort((x, y) => lastOf(x).at - lastOf(y).at);
      const last = own.map(lastOf).reduce((x, y) => (y.at >= x.at ? y : x));
      const isSilent = !own.some(isGoing) && last.timeUs < endUs / 2;
      return [
        ...going,
        ...(isSilent
          ? [`${host} sends no new message after ${ms(last.timeUs)}, and its last was ${last.request!.head}`]
          : []),
        ...(ceased.length === 0 ? [] : [`${host} sent these before ${fault.name}, and never after: ${heads(ceased)}`]),
      ];
    });
  return texts.slice(0, END_LINES_MAX).map((text) => ({ part: "end", text, step: null }));
}

/** One shape has all the words of the other, as when a message is sent again with a further field. */
function isLike(later: string, earlier: string): boolean {
  const [now, before] = [later.split(" "), earlier.split(" ")];
  const shared = before.filter((word) => now.includes(word)).length;
  return shared === before.length || (shared === now.length && 2 * shared > before.length);
}
