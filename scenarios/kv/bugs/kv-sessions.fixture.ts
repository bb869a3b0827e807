/** PUB-09 and KV-2: a write reaches the store twice (Raft thesis, section 6.3). */
import type { Write } from "../../../systems/kv/command.ts";
import type { KvMessage } from "../../../systems/kv/protocol.ts";
import { expectStep, load, type Verdict } from "../../witness.fixture.ts";
import { withRealStore } from "./real-store.fixture.ts";

const COUNT: Write = { f: "cas", key: "n", value: [null, "1"] };
const RESET: Write = { f: "delete", key: "n" };

/** One session sets a counter, the session `resetBy` deletes it, and the first write arrives again. */
async function repeatAfterReset(root: string, resetBy: number): Promise<Verdict> {
  const { dialStreams } = await load<typeof import("../../../systems/kv/transport.ts")>(
    root,
    "systems/kv/transport.ts",
  );
  const count: KvMessage = { kind: "write", request: 1, session: 1, sequence: 1, write: COUNT };
  const requests: KvMessage[] = [
    count,
    { kind: "write", request: 2, session: resetBy, sequence: 2, write: RESET },
    count,
    { kind: "get", request: 3, key: "n", isStaleOk: false },
  ];
  return withRealStore(root, { seed: "sessions", members: ["n1"] }, async (control) => {
    const replies: (KvMessage | null)[] = [];
    await control.run(1_000_000);
    control.addHost({
      name: "c1",
      program: (host) => {
        const sendNext = (): void => channel.send({ host: "n1", port: 7_001 }, requests[replies.length]!);
        const channel = dialStreams(host, (reply) => void (replies.push(reply) < requests.length && sendNext()));
        sendNext();
      },
    });
    control.boot("c1");
    await control.run(2_000_000);
    const read = replies[3];
    expectStep(read?.kind === "reply" && read.status === "ok", "the final read");
    if (read?.kind === "reply" && read.value === null)
      return { violated: [], told: "the repeated write changed nothing" };
    return { violated: ["applied-twice"], told: "one cas took effect twice: the deleted counter is back" };
  });
}

/** A reply is lost, and the client asks again (rqlite/rqlite#1628, rabbitmq/ra#145, Jepsen on jetcd 0.8.2). */
export const witnessPub09 = (root: string): Promise<Verdict> => repeatAfterReset(root, 2);

/** A delayed copy of a write arrives after the next write of its session. */
export const witnessKv2 = (root: string): Promise<Verdict> => repeatAfterReset(root, 1);
