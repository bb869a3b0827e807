/** The non-interactive `organize` commands. Each parses its arguments and runs one request. */
import * as fs from "node:fs";
import { quoted, shownPath, UsageError } from "../../../runtime/command/errors.ts";
import { extensionOf, MIB, readTextFile } from "../../../runtime/files/text-file.ts";
import { forward } from "./control.ts";
import { dayOf } from "./days.ts";
import { type DirectoryArguments, directoryOf, exitCodeOf, whenUnlocked } from "./directory.ts";
import { readJson } from "./json.ts";
import { readMarkdown } from "./markdown.ts";
import { open } from "./open.ts";
import { perform, type Request } from "./requests.ts";
import { withDates } from "./tags.ts";

type SubtreeArguments = DirectoryArguments & { readonly under: string | undefined };
type FormatArguments = SubtreeArguments & { readonly format: string | undefined };
type ListArguments = SubtreeArguments & {
  readonly query: string | undefined;
  readonly trash: boolean;
  readonly json: boolean;
  readonly "--"?: string[];
};

const FILE_BYTES_MAX = 32 * MIB;
const WAIT_MS = 30_000;

export function addCommand(
  args: SubtreeArguments & { readonly note: string | undefined; readonly task: boolean; readonly "--"?: string[] },
): Promise<number> {
  const [text, ...more] = [args.note ?? [], args["--"] ?? []].flat();
  if (text === undefined || more.length > 0) throw new UsageError("add takes one text. Put it in quotes.");
  const note = { text: withDates(text, dayOf(Date.now())), status: args.task ? "open" : "note" } as const;
  return run(args, { kind: "add", under: args.under, notes: [note] });
}

export function listCommand(args: ListArguments): Promise<number> {
  const { under, trash: isTrash, json } = args;
  const terms = [args.query ?? [], args["--"] ?? []].flat();
  const query = terms.length === 0 ? undefined : terms.join(" ");
  if (isTrash && under !== undefined) throw new UsageError("--trash and --under cannot be given together.");
  return run(args, { kind: "list", under, query, isTrash, format: json ? "json" : "text" });
}

export function doneCommand(args: DirectoryArguments & { readonly taskId: string }): Promise<number> {
  return run(args, { kind: "done", id: args.taskId });
}

export function importCommand(args: FormatArguments & { readonly file: string }): Promise<number> {
  // The argument parser turns "-" into an empty string.
  if (args.file === "") throw new UsageError("import needs the name of a file. For standard input, give /dev/stdin.");
  const format = formatOf(args.format ?? (extensionOf(args.file) === ".json" ? "json" : "markdown"));
  const text = readTextFile(args.file, { bytesMax: FILE_BYTES_MAX });
  if (text.includes("\0")) throw new UsageError(`${shownPath(args.file)} is not a text file.`);
  return exitCodeOf(() => {
    const notes = format === "json" ? readJson(text, shownPath(args.file)) : readMarkdown(text);
    return run(args, { kind: "import", under: args.under, notes });
  });
}

export function exportCommand(args: FormatArguments): Promise<number> {
  return run(args, { kind: "list", under: args.under, format: formatOf(args.format ?? "markdown") });
}

function formatOf(name: string): "markdown" | "json" {
  if (name === "markdown" || name === "json") return name;
  throw new UsageError(`--format: expected markdown or json, found ${quoted(name)}.`);
}

function run(args: DirectoryArguments, request: Request): Promise<number> {
  const directory = directoryOf(args);
  if (!("notes" in request) && !fs.existsSync(directory))
    throw new UsageError(`There are no notes in ${shownPath(directory)}. Give --data-dir, or add a note first.`);
  const attempt = async (): Promise<void> => {
    const forwarded = await forward(directory, request);
    if (forwarded !== null) return void process.stdout.write(forwarded);
    const { notebook, close } = await open(directory);
    try {
      process.stdout.write(await perform(notebook, request));
    } finally {
      // Ignore errors on close: the changes are already saved, and a failure would make a script repeat them.
      await close().catch(() => undefined);
    }
  };
  return exitCodeOf(() => whenUnlocked(WAIT_MS, attempt));
}
