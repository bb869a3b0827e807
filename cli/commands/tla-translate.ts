/** `seedbed tla translate`: writes the TLA+ translation of a PlusCal algorithm into its module. */
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { MIB } from "../../runtime/files/text-file.ts";
import { describeError, isStackOverflow } from "../../tla/errors.ts";
import { TlaError, type TranslatedModule, translatePlusCal } from "../../tla/index.ts";
import { findModule, MODULE_BYTES_MAX } from "../../tla/runner/model-files.ts";
import { editTextFile } from "../edit-text-file.ts";
import { makeTerminal } from "../terminal.ts";
import type { TlaModelArguments } from "../tla-model.ts";

export type TlaTranslateArguments = Pick<TlaModelArguments, "spec" | "json" | "quiet" | "verbose" | "color"> & {
  readonly check: boolean;
};

export function tlaTranslateCommand(args: TlaTranslateArguments): number {
  const { specFile, spec, text: before } = findModule(args.spec);
  const { text, status } = translated(before, spec);
  const isCurrent = status.translation === "current";
  const isWritten = !isCurrent && !args.check;
  if (Buffer.byteLength(text) > MODULE_BYTES_MAX && !isCurrent)
    throw new UsageError(`${specFile} would exceed the limit of ${MODULE_BYTES_MAX / MIB} MiB with its translation.`);
  if (isWritten) editTextFile(specFile, before, text);
  const finding =
    status.translation === "missing" ? 'it has no translation; run "seedbed tla translate" on it' : status.message;
  const message = isWritten ? "the translation was written" : finding;
  const document = { spec: specFile, ...status, message, isWritten };
  makeTerminal(args).out(`${args.json ? JSON.stringify(document, null, 2) : `${specFile}: ${message}`}\n`);
  return isCurrent || isWritten ? EXIT.held : EXIT.failed;
}

function translated(text: string, name: string): TranslatedModule {
  try {
    return translatePlusCal(text, name);
  } catch (error) {
    if (isStackOverflow(error)) throw new UsageError(`${name}: a statement or an expression in it is nested too deep.`);
    throw error instanceof TlaError ? new UsageError(describeError(error)) : error;
  }
}
