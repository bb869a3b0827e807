/**
 * Checks the optional `atRest()` function of participants, which reports what is still wrong once the system is idle,
 * such as a leaked connection.
 */
import type { PlainJson } from "../checkers/history.ts";
import { callLogOf } from "./calls/call-log.ts";
import type { Eventually } from "../run/scenario.ts";
import { type ScenarioExtension, stateOf } from "../run/scenario-extension.ts";
import type { Definition, Startable } from "./definition.ts";
import { allowingBacklog } from "./load.ts";
import { describe } from "./participant.ts";
import { PARTICIPANTS, type Problem, polled, type Stage } from "./polling.ts";

const TEXT_MAX = 200;
const MESSAGES_MAX = 20;

/** The participants are asked twice: in the silence after healing, and once all other conditions hold. */
export function atRest(definition: Definition<never>): ScenarioExtension {
  return {
    start(control, context) {
      const stage = { control, context, definition };
      const log = callLogOf(control);
      const early = restCondition(stage, []);
      const isWaiting = (): boolean => log!.all.some(({ f, end }) => !end && definition.mayWait?.includes(f));
      log?.atRest.push(...allowingBacklog(context, [{ ...early, applies: () => early.applies!() && !isWaiting() }]));
      return {
        watch: ({ eventually = [] }) => ({ eventually: allowingBacklog(context, [restCondition(stage, eventually)]) }),
      };
    },
  };
}

/**
 * Returns the condition that no participant's `atRest()` reports a problem. It is polled only after the `others`
 * conditions hold, since polling those keeps the participants busy.
 */
function restCondition(stage: Stage, others: readonly Eventually[]): Eventually {
  const log = callLogOf(stage.control);
  const condition = polled<Startable>(stage, {
    name: "at-rest",
    ask: (each) => each.read(ask),
    problemWith: (answers) => {
      if (log !== undefined)
        log.restProblems = [...new Set([...answers.values()].flat().filter(Boolean).map(firstLine))].slice(
          0,
          MESSAGES_MAX,
        );
      return problemWith(answers);
    },
  });
  let isQuiet = false;
  return {
    ...condition,
    applies: () => [...stateOf(PARTICIPANTS, stage.context).latest.values()].some((each) => each.has("atRest")),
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
    return {
      text: `atRest() of ${host} says: ${firstLine(answer)}`,
      about: [host],
      kinds: ["something is wrong at rest"],
    };
  }
  return null;
}

function firstLine(answer: PlainJson): string {
  return (typeof answer === "string" ? answer : JSON.stringify(answer)).split("\n")[0]!.slice(0, TEXT_MAX);
}
