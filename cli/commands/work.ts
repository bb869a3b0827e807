/** `seedbed work`: executes runs for a campaign on another machine. */
import { EXIT } from "../../runtime/command/errors.ts";
import { workerCount } from "../arguments.ts";
import { queueFromEnvironment } from "../queue-flag.ts";
import { makeTerminal } from "../terminal.ts";

export type WorkArguments = {
  readonly queue?: string | undefined;
  readonly workers?: string | undefined;
  readonly quiet: boolean;
  readonly color?: boolean | undefined;
};

export async function workCommand(args: WorkArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const workers = workerCount(args.workers);
  const { connect } = await import("../../campaign/queue/connection.ts");
  const { work } = await import("../../campaign/queue/work.ts");
  const notice = (message: string): void => {
    if (!args.quiet) terminal.err(`${message}\n`);
  };
  const connection = await connect(args.queue ?? queueFromEnvironment(), notice);
  const interrupt = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => interrupt.abort());
  try {
    await work(connection, { workers, signal: interrupt.signal, notice });
  } finally {
    connection.redis.disconnect();
  }
  if (interrupt.signal.aborted) return EXIT.interrupted;
  notice("the campaign is over");
  return EXIT.held;
}
