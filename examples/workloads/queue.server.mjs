// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

/** For each job, when a worker may take it. */
const jobs = new Map();

serve({
  enqueue: (job) => void jobs.set(job, 0),
  take() {
    const [job = null] = [...jobs].find(([, dueMs]) => dueMs <= performance.now()) ?? [];
    if (job !== null) jobs.set(job, performance.now() + 3000);
    return job;
  },
  acknowledge: (job) => void jobs.delete(job),
});
