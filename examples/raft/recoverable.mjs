// A replicated counter with backups. docs/libraries/backups.md shows how to use it.
import { readFileSync, writeFileSync } from "node:fs";
import { openHost, runProgram } from "seedbed/host";
import { backUpFolder, startReplica } from "seedbed/raft";

const RAFT_PORT = 7000;
const CLIENT_PORT = 7001;
const NAMES = ["n1", "n2", "n3"];
const machine = { initial: () => ({ total: 0 }), apply: (state, amount) => (state.total += amount) };
const [name, flag, file] = process.argv.slice(2);
const directory = `data/${name}`;

function save({ bytes, ...position }) {
  writeFileSync(`${name}.backup`, bytes, { flush: true });
  return position;
}

async function member(host) {
  const replica = await startReplica(host, {
    ...machine,
    members: NAMES,
    canChange: true,
    port: RAFT_PORT,
    ...(flag === "--restore" && { restore: readFileSync(file) }),
  });
  async function respond([command, argument]) {
    if (command === "inc" && /^\d{1,9}$/.test(argument)) return replica.submit(Number(argument));
    if (command === "read") return replica.read((state) => state.total);
    if (command === "backup") return save(await replica.backup());
    if (command === "replace") await replica.replaceMember(argument);
    return replica.status();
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

if (flag === "--back-up") {
  // With `isClusterFirst: false`, a mistyped directory is refused instead of created.
  const { host } = await openHost({ name, directory, isClusterFirst: false });
  console.log(JSON.stringify(save(await backUpFolder(host, machine))));
} else {
  await runProgram(member, {
    name,
    directory,
    peers: Object.fromEntries(NAMES.map((peer, i) => [peer, { address: "127.0.0.1", portOffset: 2 * i }])),
    ports: { tcp: [RAFT_PORT, CLIENT_PORT] },
    isClusterFirst: flag === "--new" || flag === "--restore",
    incarnation: 1,
  });
}
