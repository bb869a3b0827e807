// `node measure.mjs FILE COUNT` runs the seeds 1 to COUNT of a scenario, and prints what each took as a line of JSON.
import { run } from "seedbed";

const [file, count] = process.argv.slice(2);
const [scenario] = Object.values(await import(`./${file}`));
for (let seed = 1; seed <= Number(count); seed++) {
  const before = process.cpuUsage();
  const { verdict, virtualUs, counts, digest } = await run(scenario, { seed: String(seed) });
  const { user, system } = process.cpuUsage(before);
  console.log(JSON.stringify({ verdict, virtualUs, processorUs: user + system, messages: counts.messages, digest }));
}
