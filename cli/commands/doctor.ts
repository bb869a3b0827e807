/**
 * `seedbed doctor`: prints versions, and runs a self-test of the platform behaviour on which deterministic replay
 * depends.
 */
import * as os from "node:os";
import { selfTest } from "../../campaign/self-test.ts";
import { EXIT } from "../../runtime/command/errors.ts";
import { gitCommit } from "../../runtime/sources/sources.ts";
import { toolVersion } from "../../runtime/sources/version.ts";
import { makeTerminal } from "../terminal.ts";

export type DoctorArguments = { readonly json: boolean; readonly color?: boolean | undefined };

export async function doctorCommand(args: DoctorArguments): Promise<number> {
  const findings = await selfTest();
  const terminal = makeTerminal(args);
  const commit = gitCommit();
  const facts = {
    tool: toolVersion(),
    node: process.versions.node,
    v8: process.versions.v8,
    platform: `${process.platform} ${process.arch}`,
    cores: os.availableParallelism(),
    memoryMb: Math.round(os.totalmem() / 1048576),
    commit: commit === null ? null : `${commit.id}${commit.isDirty ? " with changes" : ""}`,
  };
  const isHealthy = findings.every(({ isOk }) => isOk);
  if (args.json) terminal.out(`${JSON.stringify({ ...facts, isHealthy, findings }, null, 2)}\n`);
  else {
    for (const [name, value] of Object.entries(facts)) terminal.out(`${name.padEnd(10)} ${value ?? "none"}\n`);
    for (const { name, isOk, found } of findings) {
      terminal.out(`${isOk ? terminal.style.green("ok  ") : terminal.style.red("BAD ")} ${name}: ${found}\n`);
    }
  }
  return isHealthy ? EXIT.held : EXIT.failed;
}
