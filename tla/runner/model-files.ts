/**
 * Finds and reads a model's files from the command's arguments: the specification, its configuration and other modules.
 *
 * A module is searched for in the specification's folder, and then in the folders of --library, in order. The standard
 * and community modules are built in, and need no files.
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
  /** The folders that are searched for modules, in order. */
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

/**
 * Finds and reads a specification and its configuration. Throws UsageError if a file or folder is missing or
 * unreadable.
 */
export function findModel(args: ModelArguments): ModelFiles {
  const { spec, specFile, stem, text } = findModule(args.spec);
  const adjacentFile = findWithExtension(stem, ".cfg");
  if (args.config === undefined && adjacentFile === undefined && configSection(text, spec) === undefined)
    throw new UsageError(
      `${specFile} needs a configuration, and there is no ${stem}.cfg. Write one (SPECIFICATION, INVARIANT, CONSTANTS …), ` +
        "or name it with --config.",
    );
  const configFile = args.config ?? adjacentFile ?? specFile;
  for (const folder of args.library)
    if (!fs.existsSync(folder)) throw new UsageError(`--library: there is no folder ${JSON.stringify(folder)}.`);
  return {
    specFile,
    configFile,
    spec,
    config: readConfig(configFile),
    folders: [path.dirname(specFile), ...args.library],
  };
}

/** Reads a configuration file, or the configuration inside a module's file. Throws UsageError. */
function readConfig(file: string): string {
  if (extensionOf(file) !== ".tla") return readSource(file, CONFIG_BYTES_MAX);
  const { spec, text } = findModule(file);
  const section = configSection(text, spec);
  if (section === undefined) throw new UsageError(`--config: ${file} has no line "---- CONFIG ${spec} ----".`);
  return section;
}

/**
 * Returns the lines between `---- CONFIG name ----` and the next `====`, or undefined if there is no such header. Empty
 * lines replace everything above them, so that errors have the line numbers of the file.
 */
function configSection(text: string, name: string): string | undefined {
  const lines = text.split("\n");
  const header = lines.findIndex((line) => /^\s*-{4,}\s*CONFIG\s+(\w+)\s*-{4,}\s*$/.exec(line)?.[1] === name);
  if (header < 0) return undefined;
  const end = lines.findIndex((line, i) => i > header && /^\s*={4}/.test(line));
  return "\n".repeat(header + 1) + lines.slice(header + 1, end < 0 ? undefined : end).join("\n");
}

/**
 * Returns a function that reads a module's text by name, or returns undefined if no folder has it. That function throws
 * UsageError for an unreadable file.
 */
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

/**
 * Reads a module or a configuration. Bytes that are not UTF-8 are tolerated here, because comments may use a legacy
 * encoding. The lexer rejects them elsewhere.
 */
function readSource(file: string, bytesMax: number): string {
  return readTextFile(file, { bytesMax, escapesInvalidBytes: true });
}
