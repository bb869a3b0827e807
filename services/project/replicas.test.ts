import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";
import { projectOf } from "./project.ts";
import { declaredReplicas } from "./replicas.ts";

test.each([
  ["compose.yaml", "services: { a: { command: npm start, deploy: { replicas: 2 } } }", 2],
  ["compose.yaml", "\ufeffservices:\r\n  a: { build: ., scale: 8 }\r\n", 3],
  ["compose.yaml", "services: { cache: { image: redis, scale: 2 }, empty: }", 1],
  ["ecosystem.config.js", "module.exports = { apps: [{ script: 'server.js', instances: 'max' }] }", 2],
  ["package.json", '{ "scripts": { "start": "pm2-runtime server.js -i 2" } }', 2],
])("%s with %j declares %i replicas", (name, text, count) => {
  const root = temporaryFolder();
  const files = { "package.json": '{ "scripts": { "start": "node server.js" } }', "server.js": "", [name]: text };
  for (const [file, content] of Object.entries(files)) fs.writeFileSync(path.join(root, file), content);
  const project = projectOf([], root);
  expect(declaredReplicas(project, project.launches[0]).count).toBe(count);
});
