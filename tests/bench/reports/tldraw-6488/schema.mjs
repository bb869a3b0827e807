import { createRecordType, StoreSchema } from "@tldraw/store";

export const schema = StoreSchema.create({
  item: createRecordType("item", { scope: "document", validator: { validate: (r) => r } }),
});
