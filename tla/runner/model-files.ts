/**
 * From the words of a command to the texts of a model: the specification, its configuration, and where modules are
 * found.
 *
 * A module is looked for next to the specification, then in the folders of --library, in order. The standard and
 * community modules are part of the engine, and need not be found.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { UsageError } from "../../runtime/command/errors.ts";
import { findWithExtension } from "../../runtime/files/find-file.ts";
import { extensionOf, MIB, readTextFile } from "../../runtime/files/text-file.ts";

export const MODULE_BYTES_MAX: number = 16 * MIB;
export const CONFIG_BYTES_MAX: number = 4 * MIB;

export type ModelFiles = {
  /** Path of the specification, as it was given, with its extension. */
  readonly specFile: string;
  readonly configFile: string;
  /** Name of the root module. */
  readonly spec: string;
  /** Text of the configuration. */
  readonly config: string;
  /** Where modules are looked for, in order. */
  readonly folders: readonly string[];
};

export type ModelArguments = {
  readonly spec: string;
  readonly config?: string | undefined;
  readonly library: readonly string[];
};

/** Reads the module at a path, whose extension is optional. Throws UsageError. */
export function findModule(
  given: string,
): Pick<ModelFiles, "spec" | "specFile"> & { readonly stem: string; readonly text: string } {
  const hasExtension = extensionOf(given) === ".tla";
  const stem = hasExtension ? given.slice(0, -".tla".length) : given;
  const specFile = hasExtension ? given : (findWithExtension(stem, ".tla") ?? `${stem}.tla`);
  return { spec: path.basename(stem), specFile, stem, text: readSource(specFile, MODULE_BYTES_MAX) };
}

/** Throws UsageError for what is missing or cannot be read. */
export function findModel(args: ModelArguments): ModelFiles {
  const { spec, specFile, stem } = findModule(args.spec);
  const configFile = args.config ?? findWithExtension(stem, ".cfg") ?? `${stem}.cfg`;
  if (args.config === undefined && !fs.existsSync(configFile))
    throw new UsageError(
      `${specFile} needs a configuration, and there is no ${configFile}. Write one (SPECIFICATION, INVARIANT, CONSTANTS …), ` +
        "or name it with --config.",
    );
  for (const folder of args.library)
    if (!fs.existsSync(folder)) throw new UsageError(`--library: there is no folder ${JSON.stringify(folder)}.`);
  return {
    specFile,
    configFile,
    spec,
    config: readSource(configFile, CONFIG_BYTES_MAX),
    folders: [path.dirname(specFile), ...args.library],
  };
}

/** Gives the text of a module by its name, or undefined if no folder has it. The loader throws UsageError. */
export function moduleLoader({
  spec,
  specFile,
  folders,
}: Pick<ModelFiles, "spec" | "specFile" | "folders">): (name: string) => string | undefined {
  return (name) => {
    if (name === spec) return readSource(specFile, MODULE_BYTES_MAX);
    for (const folder of folders) {
      const file = findWithExtension(path.join(folder, name), ".tla");
      if (file !== undefined) return readSource(file, MODULE_BYTES_MAX);
    }
    return undefined;
  };
}

/** Comments may be in a legacy encoding; the lexer refuses such bytes anywhere else. */
function readSource(file: string, bytesMax: number): string {
  return readTextFile(file, { bytesMax, escapesInvalidBytes: true });
}
