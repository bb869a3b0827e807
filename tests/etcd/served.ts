/** Servers and clients that end with the current test. */
import { execFile } from "node:child_process";
import type { SecureClientSessionOptions } from "node:http2";
import { onTestFinished } from "vitest";
import { main } from "../cli/seedbed.ts";
import { GrpcClient } from "../../cli/targets/etcd/grpc-client.ts";
import { Servers } from "./servers.ts";

/** A loaded machine must not cause elections. */
export const CALM = { "election-timeout": 2_000 } as const;

export function serversOf(command: readonly string[] = [process.execPath, ...main(), "serve", "etcd"]): Servers {
  const servers = new Servers(command);
  onTestFinished(() => servers.remove());
  return servers;
}

export function clientOf(url: string, options?: SecureClientSessionOptions): GrpcClient {
  const client = new GrpcClient(url, options);
  onTestFinished(() => client.close());
  return client;
}

export type Etcdctl = {
  /** What it has printed so far, without the client's log lines; after a failure also the exit code. */
  output(): string;
  readonly done: Promise<string>;
  interrupt(): Promise<string>;
};

export function etcdctl(endpoint: string, words: readonly string[], input: string = ""): Etcdctl {
  const own = ["--endpoints", endpoint, "--dial-timeout=60s", "--command-timeout=60s"];
  const child = execFile("etcdctl", [...own, ...words], { env: { PATH: process.env["PATH"] }, maxBuffer: 1 << 26 });
  onTestFinished(() => void child.kill("SIGKILL"));
  const texts = { stdout: "", stderr: "" };
  for (const name of ["stdout", "stderr"] as const)
    child[name]!.on("data", (text: string) => {
      texts[name] += text;
    });
  child.stdin!.on("error", () => undefined).end(input);
  const output = (): string =>
    texts.stdout + texts.stderr.replace(/^\{"level".*\n/gm, "") + (child.exitCode ? `exit ${child.exitCode}\n` : "");
  const done = new Promise<string>((resolve, reject) => child.on("error", reject).on("close", () => resolve(output())));
  const interrupt = (): Promise<string> => {
    child.kill("SIGINT");
    return done;
  };
  return { output, done, interrupt };
}
