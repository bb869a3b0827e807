/** Why a run failed, as its page shows it. */
import type { Explanation } from "../../../campaign/explain/explain.ts";
import { HEADINGS } from "../explanation.ts";
import { DECISIVE } from "../story/story.ts";
import type { PageExplanation } from "./page-data.ts";

/** The top of the page has what is violated, with the operations that prove it. */
export function explanationPart({ story = [], curve }: Explanation): PageExplanation {
  return {
    lines: story.flatMap(({ part, text, step }, i) => {
      const heading = part === story[i - 1]?.part ? undefined : HEADINGS[part];
      return [...(heading === undefined ? [] : [{ text: heading, step: null, isHeading: true }]), { text, step }];
    }),
    curve: curve.map(({ event, timeUs, failed, futures }) => ({ event, timeUs, share: failed / futures })),
    decisiveEvent: story.find(({ step }) => step?.mark.includes(DECISIVE) === true)?.step?.event ?? null,
  };
}
