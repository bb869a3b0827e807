/** `seedbed record --start`: runs the application in a sandbox while a browser or a test suite uses it. */
import { integerOf } from "../../runtime/command/values.ts";
import { mayWrite } from "../../servers/kit/statement.ts";
import { prepare } from "../../services/processes/prepare.ts";
import { RealDeployment } from "../../services/processes/real-deployment.ts";
import { withProgress } from "../report/progress.ts";
import { makeTerminal } from "../terminal.ts";
import { hasStart, type LaunchArguments, launchOf, launchText } from "../try/launch.ts";
import { checkedFile, type RecordArguments, recordCommand, recordThrough } from "./record.ts";

type Arguments = Omit<RecordArguments, "port"> & LaunchArguments & { readonly port?: string | undefined };

/**
 * Runs `seedbed record`. With `--start` it starts the application and records through a proxy; without, it records the
 * servers that the test command itself starts.
 */
export async function recordEither({ port: given, ...args }: Arguments): Promise<number> {
  if (!hasStart(args, { port: given, env: args.env, files: args.files })) return recordCommand(args);
  const port = given === undefined ? undefined : integerOf("--port", given, 1, 65_535);
  const launch = launchOf(args);
  const terminal = makeTerminal(args);
  checkedFile(launch.root, args);
  const prepared = await withProgress(terminal, (onProgress) =>
    prepare(launch, { isIsolated: args.isolation, onProgress }),
  );
  const { stack, tap, processes: programs } = new RealDeployment(launch, prepared);
  try {
    await withProgress(terminal, (onProgress) => programs.start(onProgress));
    const ended = new Promise<string>((resolve) => {
      programs.onCrash = (name, reason) =>
        resolve([`${name}: ${reason}.`, ...stack.sandbox.lastOutputOf(name)].join("\n"));
      stack.failed.catch(({ message }) => resolve(message));
    });
    tap.listening.add(programs.names[0]!);
    const own = programs.all[0]!.port;
    let writes = 0;
    const target = {
      connect: () => stack.sandbox.call("connect", own),
      port: own,
      writes: (): number => {
        writes += tap.messages.filter(
          ({ from, statement }) => from === programs.names[0] && mayWrite(statement),
        ).length;
        tap.begin();
        return writes;
      },
      ended,
      tryArguments: launchText(args),
    };
    return await recordThrough(target, { ...args, port });
  } finally {
    await stack.close();
  }
}
