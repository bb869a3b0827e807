/** The flags and positional arguments that several `seedbed` commands share. */
import {
  enabled,
  type Flag,
  JSON_OUTPUT,
  list,
  oneValue,
  type Positional,
  required,
  type TextFlag,
  text,
  toggle,
} from "../../runtime/command/flags.ts";
import { QUEUE_VARIABLE, queueFromEnvironment } from "../queue-flag.ts";

/**
 * Defines the `--queue` flag. Without a value it uses the address in the environment; that variable has no effect
 * without the flag.
 */
export function queue(describe: string): TextFlag {
  const parse = (value: unknown, name: string): string | undefined => {
    // yargs parses --no-queue as false.
    if (value === false) return undefined;
    return value === "" ? queueFromEnvironment() : oneValue(value, name);
  };
  return { options: { type: "string", describe: `${describe}: redis://host (default: $${QUEUE_VARIABLE})` }, parse };
}

export const COLOR: Flag<boolean | undefined> = {
  options: { type: "boolean", global: true, describe: "force colour on (--no-color: off)" },
  isNegatable: true,
};

export const QUIET: Flag<boolean> = toggle("do not print progress", "q");
export const WORKERS: TextFlag = text("number of processes, or a share of the cores: 4, 50%", "j");
export const BASE: TextFlag = text("prefix of the seeds of --seeds N: <base>/0, <base>/1, … (default: random)");
export const SET: Flag<string[]> = list("fix a setting of the scenario: name=value");
export const PLAN: TextFlag = text("use the fault plan in this file instead of generating one");
export const RESULTS_FOLDER: TextFlag = text("directory for the results");

export const STRATEGY: TextFlag = text(
  "how faults are generated: swarm (default), targeted, pct, jepsen; for campaigns also coverage, portfolio",
);

export const VALIDATE: Flag<string | false | undefined> = {
  ...text("which runs to check against the scenario's TLA+ specification: all, sampled (default); --no-validate: none"),
  isNegatable: true,
  parse: (value, name) => (value === false ? false : oneValue(value, name)),
};

/** Without a value, the flag is an empty string. */
export const CHANGED: TextFlag = {
  options: {
    type: "string",
    describe: "test the lines that differ from this git commit (default: uncommitted changes)",
  },
  parse: (value, name) => (value === false ? undefined : value === "" ? value : oneValue(value, name)),
};

export const OUTPUT: Readonly<Record<"json" | "quiet" | "verbose", Flag<boolean>>> = {
  json: JSON_OUTPUT,
  quiet: QUIET,
  verbose: toggle("print more detail", "v"),
};

/** The flags that define the input of a single run. */
export const RUN_INPUT: Readonly<Record<"seed" | "plan" | "strategy", TextFlag> & { set: Flag<string[]> }> = {
  seed: text("the seed of the run"),
  set: SET,
  plan: PLAN,
  strategy: STRATEGY,
};

export const TARGET: Positional<string> = required("a repro file, or a scenario (with --seed)");

export const ISOLATION: Flag<boolean> = enabled(
  "run real processes in namespaces (--no-isolation: only in a disposable container)",
);

/**
 * The `--design-rules` flag. It has no default, because giving neither it nor `--no-design-rules` selects a third
 * behaviour: violations only warn.
 */
export const DESIGN_RULES: Flag<boolean | undefined> = {
  options: {
    type: "boolean",
    describe: "fail if a built-in system departs from its design (default: warn; --no-design-rules: ignore)",
  },
  isNegatable: true,
};

/** The flags that say how to read and check a recorded history. */
export const HISTORY: { readonly format: TextFlag; readonly model: TextFlag; readonly option: Flag<string[]> } = {
  format: text("the format of the files (default: detect it)"),
  model: text("the model or checker, if the history names none, or a file that exports your own model"),
  option: list("an option of the checker: name=value"),
};
