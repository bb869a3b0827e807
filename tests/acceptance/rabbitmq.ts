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
