/** An unmodified Go library from Debian's golang-github-hashicorp-memberlist-dev: UDP, TCP, names and interfaces. */
import { afterAll, expect, test, vi } from "vitest";
import { run } from "../../run/execute.ts";
import { GOPATH_ENV } from "../../runtime/guests/go/go.fixture.ts";
import { go } from "../../runtime/guests/go/go.ts";
import type { Connection, Host } from "../../sim/host.ts";
import { membership } from "../../workloads/index.ts";
import { has } from "../setup/programs.ts";

afterAll(() => vi.unstubAllEnvs());

function viewOf(host: Host): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const chunks: Uint8Array[] = [];
    const handlers = (connection: Connection) => ({
      onData: (bytes: Uint8Array) => void chunks.push(bytes),
      onEnd: () => {
        connection.close();
        resolve(JSON.parse(Buffer.concat(chunks).toString()));
      },
    });
    host.net.connect({ host: host.name, port: 7000 }, handlers).catch(reject);
  });
}

test.runIf(has("go") && has("memberlist"))(
  "memberlist converges after kills and partitions, and a seed replays",
  async () => {
    for (const [name, value] of Object.entries(GOPATH_ENV)) vi.stubEnv(name, value);
    const member = go("./memberlist");
    const scenario = membership({
      participant: (host, neighbors) => {
        member(host, neighbors);
        return { view: () => viewOf(host) };
      },
    });
    const results = [];
    for (const seed of ["1", "2", "3", "1"]) results.push(await run(scenario, { seed }));
    expect(results.map(({ verdict }) => verdict)).toEqual(["held", "held", "held", "held"]);
    expect(results[3]!.digest).toBe(results[0]!.digest);
    expect(results[1]!.digest).not.toBe(results[0]!.digest);
  },
);
