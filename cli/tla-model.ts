/** Runs the model checker on a TLA+ model, with the limits given by a `tla` command's flags. */
import { type EngineRun, runEngine } from "../tla/runner/engine.ts";
import type { ModelArguments, ModelFiles } from "../tla/runner/model-files.ts";
import type { CheckMode, SimulateMode } from "../tla/runner/protocol.ts";
import { progressLine } from "./report/tla/progress.ts";
import { MIB } from "../runtime/files/text-file.ts";
import { millisecondsOf, integerOf } from "../runtime/command/values.ts";
import { makeTerminal } from "./terminal.ts";

export type TlaModelArguments = ModelArguments & {
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
  readonly timeLimit?: string | undefined;
  readonly maxDistinct?: string | undefined;
  readonly maxGenerated?: string | undefined;
  readonly maxDepth?: string | undefined;
  readonly maxMemory?: string | undefined;
};

const MEMORY_MIB_DEFAULT = 3072;

export function runModel(
  files: ModelFiles,
  mode: CheckMode | SimulateMode,
  args: TlaModelArguments,
): Promise<EngineRun> {
  const terminal = makeTerminal({ ...args, quiet: args.quiet || args.json });
  const { spec, specFile, folders, config, configFile } = files;
  const timeLimitMs = timeLimitMsOf(args);
  // Text that the specification prints goes to stdout, except with --json, which reserves stdout for the JSON document.
  const onPrint = (text: string): void => (args.json ? terminal.err : terminal.out)(`${text}\n`);
  return runEngine(
    {
      spec,
      specFile,
      folders,
      config,
      configName: configFile,
      mode,
      timeLimitMs,
      memoryBytesMax: memoryBytesMax(args),
    },
    { progress: progressLine(terminal), onPrint },
  );
}

export function breadthFirst(args: TlaModelArguments): CheckMode {
  return {
    kind: "check",
    order: "breadth",
    continueAfterViolation: false,
    distinctMax: optional("--max-distinct", args.maxDistinct, 1),
    generatedMax: optional("--max-generated", args.maxGenerated, 1),
    depthMax: optional("--max-depth", args.maxDepth, 1),
    memoryBytesMax: memoryBytesMax(args),
  };
}

export function timeLimitMsOf(args: TlaModelArguments): number | undefined {
  return args.timeLimit === undefined ? undefined : millisecondsOf("--time-limit", args.timeLimit);
}

export function memoryBytesMax(args: TlaModelArguments): number {
  return (optional("--max-memory", args.maxMemory, 16) ?? MEMORY_MIB_DEFAULT) * MIB;
}

export function optional(flag: string, text: string | undefined, min: number): number | undefined {
  return text === undefined ? undefined : integerOf(flag, text, min);
}
