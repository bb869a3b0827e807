/** An unmodified Go library from Debian's golang-github-hashicorp-memberlist-dev: UDP, TCP, names and interfaces. */
import { afterAll, expect, test, vi } from "vitest";
import { run } from "../../run/execute.ts";
import { GOPATH_ENV, hasGo, sourceInGopath } from "../../runtime/guests/go/go.fixture.ts";
import { go } from "../../runtime/guests/go/go.ts";
import type { Connection, Host } from "../../sim/host.ts";
import { membership } from "../../workloads/index.ts";

const hasSources = sourceInGopath("github.com/hashicorp/memberlist") !== null;
if (!hasSources) console.warn("The test of memberlist is skipped: install golang-github-hashicorp-memberlist-dev.");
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

test.runIf(hasGo && hasSources)("memberlist converges after kills and partitions, and a seed replays", async () => {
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
});
