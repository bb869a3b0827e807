/** A failure that only a tape makes small, through every command that takes a repro. */
import * as fs from "node:fs";
import * as path from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { readChunk } from "../../campaign/queue/messages.ts";
import { inProcess } from "./in-process.ts";
import { temporaryFolder } from "./seedbed.ts";

/** About one packet in 2,000 is this slow. Without a tape, removing an earlier call takes that latency away. */
const scenarioWith = (limitUs: number): string => `const codec = {
  encode: (message) => new TextEncoder().encode(JSON.stringify(message)),
  decode: (bytes) => JSON.parse(new TextDecoder().decode(bytes)),
  typeOf: ({ type }) => type,
};
export const impatient = {
  name: "impatient", title: "t",
  settings: {
    nodes: { kind: "choice", of: [1], about: "a" },
    clients: { kind: "choice", of: [1], about: "a" },
    latencyUs: { kind: "choice", of: [1000], about: "a" },
    chaosUs: { kind: "choice", of: [1000000], about: "a" },
  },
  faults: { kinds: [] },
  node: () => (host) => {
    const socket = host.net.open({ port: 1, codec, onMessage: (message, from) => socket.send(from, { ...message, type: "echo" }) });
  },
  client: (host) => {
    let answer;
    const socket = host.net.open({ port: 1, codec, onMessage: ({ value }) => answer({ type: "ok", value }) });
    return { invoke: ({ value }) => new Promise((resolve) => {
      answer = resolve;
      socket.send({ host: "n1", port: 1 }, { type: "ask", value });
    }) };
  },
  operations: () => Array.from({ length: 100 }, (_, i) => ({ process: 0, afterUs: 1000, f: "write", value: "v" + i })),
  checks: [{ name: "prompt", check: ({ history }) => {
    const late = history.find(({ type, timeUs }, i) => type === "ok" && timeUs - history[i - 1].timeUs > ${limitUs});
    const evidence = { property: "prompt", lines: ["the reply is late for " + late?.value], proof: [] };
    return { kind: late ? "invalid" : "valid", checker: "prompt", operations: 1, ...(late && { evidence }) };
  } }],
};
`;

const FILE = "impatient.scenario.mjs";
const cwd = fs.realpathSync(temporaryFolder());
const read = (file: string): string => fs.readFileSync(path.resolve(cwd, file), "utf8");
const write = (file: string, text: string): void => fs.writeFileSync(path.resolve(cwd, file), text);
let folder = "";
let shrunk = "";

async function seedbed(line: string, code: number): Promise<string> {
  const result = await inProcess(line.split(" "), { cwd });
  expect(result.code, `${line}\n${result.stdout}${result.stderr}`).toBe(code);
  return result.stdout + result.stderr;
}

beforeAll(async () => {
  write(FILE, scenarioWith(90_000));
  await seedbed(`campaign ${FILE} --seeds 1..400 --shard 1/1 --bail -j 1 --shrink-attempts 500 --out found`, 1);
  folder = `found/failures/${fs.readdirSync(path.join(cwd, "found/failures"))[0]}`;
  shrunk = `${folder}/shrunk.json`;
});
afterAll(() => fs.rmSync(cwd, { recursive: true }));

test("one call and one latency are left, with any number of workers", async () => {
  const { input, digest, shrunk: record } = JSON.parse(read(shrunk));
  expect(record.after).toMatchObject({ operations: 1, faults: 0 });
  expect(Object.keys(input.tape).sort()).toEqual(["entries", "format", "generation", "reseeds"]);
  expect(Object.values(input.tape.entries).flat()).toHaveLength(1);
  await seedbed(`shrink ${folder}/repro.json --out three.json -j 3 --shrink-attempts 500`, 1);
  expect(JSON.parse(read("three.json"))).toMatchObject({ input, digest });
  expect(await seedbed(`replay ${shrunk}`, 1)).toContain("= recorded");
  await seedbed(`shrink ${shrunk} --out again.json -j 1`, 1);
  expect(await seedbed("replay again.json", 1)).toContain("= recorded");
});

test("explain writes the story, and show follows a value", async () => {
  const { value } = JSON.parse(read(shrunk)).input.workload[0];
  const text = (await seedbed(`explain ${shrunk} -j 1`, 1)).replace(/\s+/g, " ");
  expect(text).toContain(`for grep: ${folder}/shrunk.story.txt`);
  const step = new RegExp(`<#\\d+ +op1 +n1 sends {"type":"echo","value":"${value}"}`);
  expect(read(`${folder}/shrunk.story.txt`)).toMatch(step);
  expect(await seedbed(`show ${shrunk} --follow ${value}`, 0)).toMatch(step);
  expect(await seedbed(`show ${shrunk} --follow nothing`, 4)).toContain('No step of this run has "nothing"');
  expect(await seedbed(`show ${shrunk} --follow ${value} --host n1`, 64)).toContain("--follow selects the steps");
  expect(read(`${folder}/trace.jsonl`)).toContain(String.raw`{\"type\":\"echo\",\"value\":\"v0\"}`);
});

test("the pages, a merge and the queue take the repro as it is", async () => {
  const { input, shrunk: record } = JSON.parse(read(shrunk));
  await seedbed(`report ${shrunk} --out page.html`, 0);
  expect(read("page.html")).toMatch(/^<!doctype html>/);
  await seedbed("report found", 0);
  await seedbed("merge found --out merged", 1);
  expect(await seedbed(`replay ${shrunk.replace("found", "merged")}`, 1)).toContain("= recorded");
  expect(record.reason).toBe(`the reply is late for ${input.workload[0].value}`);
  const options = { hasMonitors: true, isDeepChecking: false, isValidating: false, isTracing: false };
  const job = { id: 0, scenario: { name: "impatient", file: null }, input, ...options };
  expect(readChunk({ jobs: [job] }, []).jobs[0]!.input).toEqual(input);
});

test("a damaged tape is refused with its place", async () => {
  const repro = JSON.parse(read(shrunk));
  write(
    "newer.json",
    JSON.stringify({ ...repro, input: { ...repro.input, tape: { ...repro.input.tape, format: 2 } } }),
  );
  expect(await seedbed("replay newer.json", 64)).toContain("newer.json: input.tape.format: expected 1, found 2");
});

test("a removed tape counts as an edit, and not as nondeterminism", async () => {
  const repro = JSON.parse(read(shrunk));
  write("untaped.json", JSON.stringify({ ...repro, input: { ...repro.input, tape: undefined } }));
  expect(await seedbed("replay untaped.json", 0)).toMatch(/input\.tape was edited.*with the same digest/s);
});

test("the corpus keeps the tape, fails with it, and holds after the fix", async () => {
  await seedbed(`keep ${shrunk}`, 0);
  expect(read("corpus/impatient.jsonl")).toContain('"tape":{"format":1');
  await seedbed(`campaign ${FILE} --base calm --seeds 1 -j 1 --no-shrink`, 1);
  write(FILE, scenarioWith(1_000_000));
  await seedbed(`replay ${shrunk}`, 0);
  await seedbed(`campaign ${FILE} --base calm --seeds 1 -j 1 --corpus-runs 20`, 0);
});
