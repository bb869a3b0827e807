import { expect, test } from "vitest";
import { inProgram } from "../kit/program.fixture.ts";
import { startRaftNode } from "./node.ts";
import { RAFT_DEFAULTS } from "./options.ts";

test("a node does not start before `onOpened` has resolved, so that its owner can first record it", () =>
  inProgram(async (host) => {
    const steps: string[] = [];
    await startRaftNode(host, {
      id: 1,
      members: [{ id: 1, address: { host: "n1", port: 7_000 } }],
      options: RAFT_DEFAULTS,
      stateMachine: { apply: () => 0, snapshot: () => [], restore: () => {} },
      directory: "/raft",
      isNew: true,
      onOpened: () => host.timers.sleep(1_000_000).then(() => void steps.push("recorded")),
      transport: () => {
        steps.push("started");
        return { send: () => undefined, setPeers: () => undefined, close: () => undefined };
      },
    });
    expect(steps).toEqual(["recorded", "started"]);
  }));
