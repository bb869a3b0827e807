/** Choices that hold the fate of single messages, in words. */
import { FATE_LOST, isFate } from "../../sim/fates.ts";
import type { Choice } from "../../sim/kernel.ts";

/** "1 lost and 2 delayed messages"; null where no fate is held. */
export function describeFates(choices: readonly Choice[]): string | null {
  const fates = choices.filter(isFate);
  if (fates.length === 0) return null;
  const lost = fates.filter(({ bits }) => bits === FATE_LOST).length;
  const late = fates.length - lost;
  const counts = [...(lost > 0 ? [`${lost} lost`] : []), ...(late > 0 ? [`${late} delayed`] : [])];
  return `${counts.join(" and ")} ${(late || lost) === 1 ? "message" : "messages"}`;
}
