import { open, valueAfter } from "./stores.mjs";

const store = await open();
for (const step of [1, 2]) {
  await store.save(valueAfter(step));
  console.log(`saved ${step}`);
}
