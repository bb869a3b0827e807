import { TriplitClient } from "@triplit/client";
import jwt from "jsonwebtoken";

const token = jwt.sign({ "x-triplit-token-type": "anon", "x-triplit-project-id": "p" }, "test");
const client = new TriplitClient({ serverUrl: "http://n1:6543", token });
const query = client.query("items").build();
client.subscribe(
  query,
  () => {},
  () => {},
);

export const edit = async (id) => void (await client.insert("items", { id, text: id }));
export const remove = async (id) => void (await client.delete("items", id));
export const read = async () => [...(await client.fetch(query, { policy: "local-only" })).keys()];
