/** The examples of systems/mysql/docs/mysql-cli.md, with free ports in place of its own. */
import { expect, onTestFinished } from "vitest";
import { blockOf, Servers } from "../mysql/servers.ts";
import type { Project } from "./project.ts";
import { has } from "../setup/programs.ts";

export async function mysqlExample(project: Project): Promise<void> {
  if (!has("mariadb") && !has("mysql")) return;
  const servers = new Servers();
  onTestFinished(() => servers.remove());
  const started = await servers.start(3);
  for (const server of started.slice(0, 2)) await server.fill(1, 100);
  const block = (info: string): string => blockOf(info).replace(/:330(\d)/g, (_, i) => `:${started[i - 1].port}`);
  for (const info of ["json mysql.json", "json layout.json", "js manage.mjs"])
    project.write({ [info.split(" ")[1]]: block(info) });
  const script = block("sh mysql").replaceAll("npx ", "");
  const output = await project.expect(`set -e; ${script}`);
  expect(output).toContain(`The primary is ${started[1].name}.`);
  expect(output).not.toContain("password");
  expect(JSON.parse(project.read("routing.json")).shards).toMatchObject([
    { writer: started[1].name, readers: [started[2].name] },
  ]);
  expect(await started[2].query("SELECT COUNT(*) AS n FROM app.items")).toEqual([{ n: 100 }]);
  expect(await project.expect(`${script.split("\n")[0]}; node manage.mjs`)).toBe(`${started[0].name}\n`);
}
