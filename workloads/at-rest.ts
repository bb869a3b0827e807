/** The optional `atRest()` of any participant: what is still wrong once all is quiet, such as a leaked connection. */
import type { PlainJson } from "../checkers/history.ts";
import type { Eventually } from "../run/scenario.ts";
import type { Startable } from "./definition.ts";
import { describe } from "./participant.ts";
import { type Problem, participantsOf, polled, type Stage } from "./polling.ts";

const TEXT_MAX = 200;

/** It waits for the `others`, since their questions are work for the participants. */
export function atRest(stage: Stage, others: readonly Eventually[]): Eventually {
  const condition = polled<Startable>(stage, { name: "at-rest", ask: (each) => each.read(ask), problemWith });
  let isQuiet = false;
  return {
    ...condition,
    applies: () => participantsOf(stage.context).some((participant) => participant.has("atRest")),
    pending: () => {
      isQuiet ||= others.every((other) => other.applies?.() === false || other.pending() === null);
      return isQuiet ? condition.pending() : null;
    },
  };
}

async function ask(functions: Startable): Promise<unknown> {
  try {
    return await functions.atRest?.();
  } catch (error) {
    return `it threw ${describe(error)}`;
  }
}

function problemWith(answers: ReadonlyMap<string, PlainJson>): Problem | null {
  for (const [host, answer] of answers) {
    if (!answer || (Array.isArray(answer) && answer.length === 0)) continue;
    const said = (typeof answer === "string" ? answer : JSON.stringify(answer)).split("\n")[0]!.slice(0, TEXT_MAX);
    return { text: `atRest() of ${host} says: ${said}`, about: [host], kinds: ["something is wrong at rest"] };
  }
  return null;
}
