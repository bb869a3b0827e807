/** Probes an application in a child process, because a program under test may block its thread forever. */
import { spawnSync } from "node:child_process";
import type { ProbeResult, ProbeRequest, EngineRefusal } from "../../services/probe/probe-result.ts";
import { REAL_PROCESSES } from "../../services/project/project.ts";
import { EXIT, UsageError } from "../../runtime/command/errors.ts";
import { ownProgram } from "../../runtime/processes/spawn.ts";

/** Default time limit for probing. Compiling large programs and the first start of Postgres take most of this time. */
const PROBE_MS_MAX = 300_000;
const OUTPUT_BYTES_MAX = 10_000_000;

/**
 * Probes the application in a child process. Throws UsageError if a program cannot be loaded or the probe times out.
 * `runMsMax` can raise the time limit.
 */
export function probeInChild(request: ProbeRequest, runMsMax = 0): ProbeResult | EngineRefusal {
  const timeout = Math.max(PROBE_MS_MAX, runMsMax);
  const { status, signal, stdout, stderr, error } = spawnSync(
    process.execPath,
    ownProgram("../../services/probe/main", import.meta.url),
    {
      input: JSON.stringify(request),
      ...{ encoding: "utf8", timeout, killSignal: "SIGKILL", maxBuffer: OUTPUT_BYTES_MAX },
    },
  );
  if ((error as NodeJS.ErrnoException | undefined)?.code === "ETIMEDOUT")
    throw new UsageError(
      `Probing the application without faults took more than ${timeout / 1000} s. If it is large, or the machine is busy, ` +
        "pass a longer --run-timeout to try. Otherwise check it for an infinite loop.",
    );
  // Exit if the child was interrupted. Ctrl-C reaches the whole process group, but this process's listeners cannot run
  // during `spawnSync`.
  if (signal === "SIGINT" || signal === "SIGTERM" || status === EXIT.interrupted) process.exit(EXIT.interrupted);
  if (status === EXIT.usage) throw new UsageError(`${stderr.trimEnd()}\n${REAL_PROCESSES}`);
  if (status !== 0) throw new Error(`Probing the application failed with exit code ${status}: ${stderr}`);
  return JSON.parse(stdout) as ProbeResult | EngineRefusal;
}

/**
 * Probes a single program on hosts named n1, n2, …, because its replicas or a user's client may rely on those names. If
 * the program turns out to need servers, its host gets the program's own name again.
 */
export function probeNumbered(request: ProbeRequest, runMsMax = 0): ProbeResult | EngineRefusal {
  const [name, program] = Object.entries(request.programs)[0]!;
  const looked = probeInChild({ ...request, programs: { n: program } }, runMsMax);
  if ("refusal" in looked || Object.keys(looked.hosts).length === 1 || Object.hasOwn(looked.hosts, name)) return looked;
  const renamed = <T>(all: { readonly [host: string]: T }): { [host: string]: T } =>
    Object.fromEntries(Object.entries(all).map(([host, value]) => [host === "n" ? name : host, value]));
  return { ...looked, hosts: renamed(looked.hosts), spoken: renamed(looked.spoken) };
}
