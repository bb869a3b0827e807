/** Defines `seedbed organize`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { JSON_OUTPUT, list, optional, required, text, toggle } from "../../../runtime/command/flags.ts";
import { CLUSTER_KEY_FILE } from "../../kit/node/flags.ts";

const DIRECTORY = "the directory of the notes (default $SEEDBED_NOTES, or ~/.local/share/seedbed/notes)";
const DATA_DIR = { "data-dir": text(DIRECTORY, "d") };
const SUBTREE = { ...DATA_DIR, under: text("the id of the parent note (default: the top level)") };
const FORMAT = { format: text("markdown (default) or json") };
const NETWORK = {
  listen: text("[host:]port on which to accept other devices"),
  peer: list("[host:]port of a device to sync with"),
  ...CLUSTER_KEY_FILE,
};

const scripts = (): Promise<typeof import("./scripts.ts")> => import("./scripts.ts");
const sessions = (): Promise<typeof import("./start.ts")> => import("./start.ts");

export const COMMAND: Command = command({
  name: "organize",
  summary: "keep notes and tasks that sync between devices",
  positionals: { directory: optional(DIRECTORY) },
  flags: { "data-dir": text("the same as the argument", "d"), ...NETWORK },
  run: async (args) => (await sessions()).screenCommand(args),
  subcommands: [
    command({
      name: "add",
      summary: "add a note, and print its id",
      positionals: { note: optional("its text, in quotes; after -- if it begins with a dash, or is the word help") },
      flags: { ...SUBTREE, task: toggle("make it an open task") },
      run: async (args) => (await scripts()).addCommand(args),
    }),
    command({
      name: "list",
      summary: "print notes with their ids",
      positionals: {
        query: optional("only those that match, such as 'is:open #work due:7d'; after -- if it begins with a dash"),
      },
      flags: { ...SUBTREE, trash: toggle("list the deleted notes instead"), json: JSON_OUTPUT },
      run: async (args) => (await scripts()).listCommand(args),
    }),
    command({
      name: "done",
      summary: "complete a task",
      positionals: { taskId: required("its id, or a unique beginning of it") },
      flags: DATA_DIR,
      run: async (args) => (await scripts()).doneCommand(args),
    }),
    command({
      name: "import",
      summary: "add the notes of a Markdown outline or of a JSON export",
      positionals: { file: required("the file") },
      flags: { ...SUBTREE, format: text("markdown or json (default: json for a .json file)") },
      run: async (args) => (await scripts()).importCommand(args),
    }),
    command({
      name: "export",
      summary: "print the notes as a Markdown outline or as JSON",
      flags: { ...SUBTREE, ...FORMAT },
      run: async (args) => (await scripts()).exportCommand(args),
    }),
    command({
      name: "sync",
      summary: "sync without a screen: once, or with --listen until a signal",
      flags: { ...DATA_DIR, ...NETWORK },
      run: async (args) => (await sessions()).syncCommand(args),
    }),
  ],
});
