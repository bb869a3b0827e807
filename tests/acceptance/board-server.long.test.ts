/** The server of examples/board: its own campaign, with and without planted bugs, and its handling of bad input. */
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import WebSocket from "ws";
import { CHANGES, encode, REFUSED, SAVED, VERSION } from "../../examples/board/protocol.js";
import { CrdtDocument, crdtRecord, fugueText, pnCounter } from "../../systems/crdt/index.ts";
import { copyBoard, startServer } from "./board.ts";
import { lazyProject } from "./project.ts";

const project = lazyProject("board");
const CAMPAIGN = "seedbed campaign board.scenario.js --base demo --workers 1";

test("the example's campaign holds", async () => {
  const folder = await copyBoard(await project(), "correct");
  expect(await folder.expect(`${CAMPAIGN} --seeds 10`)).toContain("held: 10 runs");
});

test.each([
  ["no sync of the file", "server-storage.js", "writeFile(bytes);\n  await handle.sync();", "writeFile(bytes);"],
  ["no sync of the folder", "server-storage.js", "  await syncFolder(path.dirname(file));\n", ""],
  ["a reply before the sync", "server.js", "room.synced().then(() => socket.send(saved))", "socket.send(saved)"],
])("the example's campaign finds %s", async (bug, file, from, to) => {
  const folder = await copyBoard(await project(), bug.replaceAll(" ", "-"));
  expect(folder.read(file)).toContain(from);
  folder.write({ [file]: folder.read(file).replace(from, to) });
  expect(await folder.expect(`${CAMPAIGN} --seeds 100 --bail --no-shrink`, 1)).toContain("FAIL");
});

test("the server refuses bad names, messages, records, origins and hosts, and leaves a damaged file alone", async () => {
  const folder = await copyBoard(await project(), "refusals");
  folder.write({ "data/damaged.crdt": "not a save" });
  const { url } = await startServer(folder);
  /** Sends the messages, and returns "saved", or the code and reason with which the server closes the connection. */
  const outcomeOf = async (name: string, messages: Uint8Array[], options = {}): Promise<string> => {
    // The hook sets the path as it is, because a URL would resolve its dots.
    const finishRequest = (request) => Object.assign(request, { path: `/${name}` }).end();
    const socket = new WebSocket(url.replace("http", "ws"), { finishRequest, ...options });
    onTestFinished(() => socket.terminate());
    await once(socket, "open");
    for (const message of messages) socket.send(message);
    return new Promise((resolve) => {
      socket.on("message", (data) => data[0] === SAVED && resolve("saved"));
      socket.on("close", (code, reason) => resolve(`${code} ${reason}`));
    });
  };
  const messagesOf = (type, edit): Uint8Array[] => {
    const document = new CrdtDocument(crdtRecord({ value: type }));
    document.update(({ value }) => edit(value));
    return [encode(VERSION, document.version()), encode(CHANGES, document.save())];
  };
  const text = messagesOf(fugueText, (value) => value.push("milk"));
  const counter = messagesOf(pnCounter, (value) => value.add(1));

  for (const name of ["", "..", "../outside", "..%2Foutside", "a/b", "a\\b", "Main", "a".repeat(65)])
    expect(await outcomeOf(name, text), name).toMatch(`${REFUSED} A name must`);
  expect(await outcomeOf("good", text)).toBe("saved");
  expect(await outcomeOf("good", counter)).toMatch(`${REFUSED} `);
  expect(await outcomeOf("good", [text[1]!])).toMatch(`${REFUSED} A connection must begin`);
  expect(await outcomeOf("good", [text[0]!, encode(CHANGES, [1, 2, 3])])).toMatch(`${REFUSED} `);
  expect(await outcomeOf("good", [new Uint8Array(17 << 20)])).toMatch("1009");
  expect(await outcomeOf("damaged", text)).toMatch(`${REFUSED} `);
  await expect(outcomeOf("good", text, { origin: "http://127.0.0.1:1" })).rejects.toThrow("401");
  const { port } = new URL(url);
  const from = (name: string) => ({ origin: `http://${name}:${port}`, headers: { host: `${name}:${port}` } });
  for (const name of ["other-site.example", "127.0.0.1.example", "localhost.example"])
    await expect(outcomeOf("good", text, from(name)), name).rejects.toThrow("403");
  for (const name of ["localhost", "[::1]"]) expect(await outcomeOf("good", text, from(name)), name).toBe("saved");
  expect((await fetch(`${url}data/good.crdt`)).status).toBe(404);

  expect(await outcomeOf("good", text)).toBe("saved");
  expect(folder.read("data/damaged.crdt")).toBe("not a save");
  expect((await folder.expect("find . -name '*.crdt*' | sort")).trim()).toBe("./data/damaged.crdt\n./data/good.crdt");
});
