/** Describes the recorded choices of a run that lose or delay individual messages. */
import { FATE_LOST, isFate } from "../../sim/fates.ts";
import type { Choice } from "../../sim/kernel.ts";

/** Returns a text such as "1 lost and 2 delayed messages", or null if no choice loses or delays a message. */
export function describeFates(choices: readonly Choice[]): string | null {
  const fates = choices.filter(isFate);
  if (fates.length === 0) return null;
  const lost = fates.filter(({ bits }) => bits === FATE_LOST).length;
  const late = fates.length - lost;
  const counts = [...(lost > 0 ? [`${lost} lost`] : []), ...(late > 0 ? [`${late} delayed`] : [])];
  return `${counts.join(" and ")} ${(late || lost) === 1 ? "message" : "messages"}`;
}

/**
 * Returns the links, such as "n1>n2", on which the choices lose or delay messages. A choice's address begins with its
 * flow: "net/n1>n2#0" or "tcp/n1>n2/…". Both flows of a connection name its client first, and the server's flow ends
 * in "/back".
 */
export function linksOfFates(choices: readonly Choice[]): string[] {
  const links = choices.filter(isFate).flatMap(({ at }) => {
    const [, first, second, back] = /^\w+\/([^/#]+)>([^/#]+)(\/[^/#]+\/back#)?/.exec(at) ?? [];
    if (first === undefined) return [];
    return back === undefined ? `${first}>${second}` : `${second}>${first}`;
  });
  return [...new Set(links)];
}
