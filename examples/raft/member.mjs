// A replicated counter whose group can change. docs/libraries/raft-operations.md shows how to use it.
import { runProgram } from "seedbed/host";
import { startReplica } from "seedbed/raft";

const RAFT_PORT = 7000;
const CLIENT_PORT = 7001;
const NAMES = ["n1", "n2", "n3"];

async function member(host) {
  const replica = await startReplica(host, {
    ...(host.boot.isClusterFirst ? { members: [host.name], canChange: true } : { join: NAMES }),
    port: RAFT_PORT,
    initial: () => ({ total: 0 }),
    apply: (state, amount) => (state.total += amount),
  });
  let known = null;
  replica.subscribe(({ leader }) => {
    if (leader !== known) host.log(`The leader is ${(known = leader) ?? "unknown"}.`);
  });
  host.onStop(() => {
    replica.stop().then(() => host.exit("stopped"));
    return true;
  });
  async function respond([command, argument]) {
    if (command === "inc" && /^\d{1,9}$/.test(argument)) return replica.submit(Number(argument));
    if (command === "read") return replica.read((state) => state.total);
    if (command === "status") return replica.status();
    if (command === "add") await replica.addMember(argument);
    else if (command === "remove") await replica.removeMember(argument);
    else if (command === "replace") await replica.replaceMember(argument);
    else if (command !== "members") throw new RangeError("The command is unknown.");
    return replica.members().map(({ name, isVoter }) => (isVoter ? name : `${name} (catching up)`));
  }
  host.net.listen(CLIENT_PORT, (connection) => {
    let text = "";
    const timer = host.timers.after(10_000_000, () => connection.reset());
    return {
      onData: async (bytes) => {
        if (text.includes("\n") || text.length > 100) return;
        text += new TextDecoder().decode(bytes);
        if (!text.includes("\n")) return;
        const result = await respond(text.trim().split(" ")).catch(({ code, message }) => ({ code, message }));
        connection.write(new TextEncoder().encode(`${JSON.stringify(result)}\n`));
        connection.end();
      },
      onClose: () => timer.cancel(),
    };
  });
}

const name = process.argv[2];
await runProgram(member, {
  name,
  directory: `data/${name}`,
  peers: Object.fromEntries(NAMES.map((peer, i) => [peer, { address: "127.0.0.1", portOffset: 2 * i }])),
  ports: { tcp: [RAFT_PORT, CLIENT_PORT] },
  isClusterFirst: process.argv.includes("--new"),
  // A new directory needs this number. It may repeat here, because each disk gets a new id in the group.
  incarnation: 1,
});
