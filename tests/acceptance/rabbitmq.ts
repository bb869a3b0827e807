/** The example of rabbitmq.md. */
import { expect } from "vitest";
import { blocksOf, readPage } from "../docs/pages.ts";
import type { Project } from "./project.ts";

/** A folder of the project with the page's files. */
export function rabbitmqFolder(project: Project, name: string): Project {
  const folder = project.at(name);
  for (const { info, text } of blocksOf(readPage("docs/servers/rabbitmq.md"))) folder.write({ [info.slice(3)]: text });
  return folder;
}

/** Needs the packages of packages/rabbitmq. */
export async function rabbitmqExample(project: Project): Promise<void> {
  const command = /npx (seedbed campaign [^`]*)/.exec(readPage("docs/servers/rabbitmq.md"))![1];
  expect(await rabbitmqFolder(project, "rabbitmq").expect(`${command} --base a --workers 1`)).toContain(
    "held: 20 runs",
  );
}

/** An argument that the emulator cannot obey is untested with the edition "0.10", and refused with "0.11". */
export async function strictServersExample(project: Project): Promise<void> {
  const folder = rabbitmqFolder(project, "strict-servers");
  const invalid = 'durable: true, arguments: { "x-queue-type": "quorum", "x-delivery-limit": "3" }';
  folder.write({ "worker.js": folder.read("worker.js").replace("durable: true", invalid) });
  const scenario = folder.read("jobs.scenario.mjs");
  const campaign = (edition: string, flags: string, code: number): Promise<string> => {
    folder.write({ "jobs.scenario.mjs": scenario.replace(/edition: "[\d.]+"/, `edition: "${edition}"`) });
    return folder.expect(`seedbed campaign jobs.scenario.mjs --base a --workers 1 ${flags}`, code);
  };
  const lenient = await campaign("0.10", "--seeds 1 --set hasFaults=false", 0);
  expect(lenient.replace(/\s+/g, " ")).toContain('an x-delivery-limit that is no integer (edition: "0.11")');
  const strict = await campaign("0.11", "--seeds 200", 2);
  expect(strict).toContain("Test without that feature");
  expect(strict).toMatch(/stopped after 5 runs that a server refused: 19\d of 200 runs were not run/);
}
