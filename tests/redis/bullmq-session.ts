/** Lets BullMQ work through its features against a server, and records the scripts that it calls. */
import { once } from "node:events";
import * as net from "node:net";
import { FlowProducer, Queue, Worker } from "bullmq";
import { needsLua } from "../../servers/redis/emulator/commands/scripting.ts";
import { RequestReader } from "../../servers/redis/emulator/requests.ts";
import type { Server } from "./servers.ts";

export async function recordBullmq(server: Server): Promise<(readonly string[])[]> {
  const commands: (readonly string[])[] = [];
  const proxy = net.createServer((socket) => {
    const reader = new RequestReader();
    socket.on("data", (chunk) => {
      reader.push(chunk.toString("latin1"));
      for (let words = reader.next(); words !== null; words = reader.next()) commands.push(words);
    });
    const upstream = net.connect(server.port, "127.0.0.1");
    socket.on("error", () => upstream.destroy());
    socket.pipe(upstream).pipe(socket);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  await work({ host: "127.0.0.1", port: (proxy.address() as net.AddressInfo).port });
  proxy.close();
  return commands.filter(needsLua);
}

async function work(connection: { host: string; port: number }): Promise<void> {
  const [queue, flows] = [new Queue("q", { connection }), new FlowProducer({ connection })];
  const worker = new Worker("q", null, { connection, lockDuration: 600_000 });
  const variants = [{}, { lifo: true }, { priority: 2 }, { removeOnComplete: true }, { deduplication: { id: "d" } }];
  for (const options of [...variants, ...variants]) await queue.add("plain", { text: "é/☃" }, options);
  await queue.add("failing", {}, { attempts: 2 });
  await queue.add("failing", {}, { attempts: 2, backoff: 600_000 });
  const late = await queue.add("plain", {}, { delay: 600_000 });
  await late.changeDelay(700_000);
  await late.promote();
  await late.changePriority({ priority: 1 });
  await (await queue.add("plain", {})).remove();
  await flows.add({ name: "parent", queueName: "q", children: [{ name: "child", queueName: "q" }] });
  await queue.upsertJobScheduler("hourly", { every: 3_600_000 });
  await queue.pause();
  await queue.resume();
  for (let job = await worker.getNextJob("token"); job; job = await worker.getNextJob("token", { block: false })) {
    await job.updateProgress(50);
    await job.log("half");
    await job.extendLock("token", 600_000);
    if (job.name === "failing") await job.moveToFailed(new Error("no"), "token", false);
    else await job.moveToCompleted({ done: 0.1 }, "token", false);
    await job.getState();
  }
  await queue.retryJobs();
  await queue.getJobCounts();
  await queue.getJobs();
  await queue.clean(0, 3, "completed");
  await queue.removeJobScheduler("hourly");
  await queue.drain();
  await Promise.all([worker.close(), queue.close(), flows.close()]);
}
