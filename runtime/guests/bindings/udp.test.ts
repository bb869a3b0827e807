import { expect, test } from "vitest";
import { denialNotes } from "../../../run/verdict/denials.ts";
import type { Control } from "../../../sim/control.ts";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const project = projects();
const GROUP = "239.1.1.1";

/** Three hosts bind port 5000, given as text, and run `setUp`. Then n1 sends once. Returns who heard it. */
async function hearers(target: string, setUp: string, before?: (control: Control) => unknown): Promise<string> {
  const program = guest(
    project({
      "peer.js": `const name = process.env.HOSTNAME, GROUP = "${GROUP}";
      const open = (label) => require("dgram").createSocket({ type: "udp4", reuseAddr: true }, () => console.log(label));
      const socket = open(name).bind("5000", () => { ${setUp} });
      if (name === "n1") setTimeout(() => socket.send("x", 5000, "${target}", (error) => error && console.log(error.code)), 10);`,
    }),
  );
  const notes: string[] = [];
  const { lines } = await simulate({ n1: program, n2: program, n3: program }, async (control) => {
    before?.(control);
    await control.run(1_000_000);
    notes.push(...denialNotes(control.world.properties));
  });
  return [...lines.toSorted(), ...notes].join(" ");
}

const JOIN = "socket.addMembership(GROUP);";

test.each([
  ["n2", "", "n2"],
  ["255.255.255.255", "socket.setBroadcast(true)", "n1 n2 n3"],
  ["10.255.255.255", "socket.setBroadcast(true)", "n1 n2 n3"],
  ["255.255.255.255", "", "EACCES"],
  [GROUP, `if (name !== "n3") ${JOIN}`, "n1 n2"],
  [GROUP, `${JOIN} if (name === "n2") socket.dropMembership(GROUP)`, "n1 n3"],
  [GROUP, `${JOIN} socket.setMulticastLoopback(false)`, "n2 n3"],
  [GROUP, `${JOIN} socket.setMulticastTTL(0)`, "n1"],
  [GROUP, `${JOIN} socket.setMulticastInterface("127.0.0.1")`, "n1"],
  [GROUP, 'socket.addMembership(GROUP, "127.0.0.1")', "n1"],
  [GROUP, 'socket.addSourceSpecificMembership(name === "n2" ? "10.14.0.1" : "10.14.0.3", GROUP)', "n2"],
  [GROUP, `if (name === "n2") { ${JOIN} open("second").bind(5000, GROUP) }`, "n2 second"],
  ["n2", 'open("second").bind(5000)', "second"],
  ["n2", 'open("second").bind(5000, function () { this.close() })', "n2"],
  ["n2", 'require("dgram").createSocket({ type: "udp6", ipv6Only: true }).bind(5000)', "n2"],
  [
    "n2",
    'if (name === "n2") socket.close(), require("dgram").createSocket("udp6", () => console.log(6)).bind(5000)',
    "6",
  ],
  ["192.168.1.255", "", '"192.168.1.255" did not resolve: use the name of a host, or the guest\'s option dns.'],
])("a datagram to %s, after `%s`: %s", async (target, setUp, expected) => {
  expect(await hearers(target, setUp)).toBe(expected);
});

test("each copy of a multicast meets the faults of its own link", async () => {
  const heard = await hearers(GROUP, JOIN, ({ network }) => {
    network.setLink("n1", "n2", { lossPerMillion: 1_000_000 });
    network.setLink("n1", "n3", { duplicatePerMillion: 1_000_000 });
  });
  expect(heard).toBe("n1 n3 n3");
});

test.each([
  ["unbound.setBroadcast(true)", "EBADF"],
  ["unbound.address()", "EBADF"],
  ["unbound.getRecvBufferSize()", "ERR_SOCKET_BUFFER_SIZE"],
  ["socket.setMulticastTTL(256)", "EINVAL"],
  ['socket.setMulticastInterface("192.0.2.1")', "EADDRNOTAVAIL"],
  ['socket.addMembership("10.0.0.1")', "EINVAL"],
  ['socket.addMembership(GROUP, "192.0.2.1")', "ENODEV"],
  [JOIN + JOIN, "EADDRINUSE"],
  ["socket.dropMembership(GROUP)", "EADDRNOTAVAIL"],
  ['socket.addMembership("ff02::fb")', "ERR_SEEDBED_GUEST"],
  ['unbound.on("error", (error) => console.log(error.code)).bind(5000)', "EADDRINUSE"],
  ["socket.send([new DataView(new Uint8Array([97, 98]).buffer, 1), new Uint16Array([0x6463])], 5000)", "bcd"],
])("`%s` gives %s", async (call, expected) => {
  const { lines } = await runScript(
    project({
      "options.js": `const { createSocket } = require("dgram"), unbound = createSocket("udp4"), GROUP = "${GROUP}";
      const socket = createSocket("udp4", (bytes) => console.log(String(bytes))).bind(5000, () => {
        try { ${call} } catch (error) { console.log(error.code); }
      });`,
    }),
  );
  expect(lines).toEqual([expected]);
});
