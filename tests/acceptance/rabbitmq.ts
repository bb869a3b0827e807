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

/** An argument that the emulator cannot obey is refused. */
export async function strictServersExample(project: Project): Promise<void> {
  const folder = rabbitmqFolder(project, "strict-servers");
  const invalid = 'durable: true, arguments: { "x-queue-type": "quorum", "x-delivery-limit": "3" }';
  folder.write({ "worker.js": folder.read("worker.js").replace("durable: true", invalid) });
  const strict = await folder.expect("seedbed campaign jobs.scenario.mjs --base a --workers 1 --seeds 200", 2);
  expect(strict).toContain("Test without that feature");
  expect(strict).toMatch(/stopped after 5 runs that a server refused: 19\d of 200 runs were not run/);
}
