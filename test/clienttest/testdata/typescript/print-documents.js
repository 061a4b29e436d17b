// Prints real documents as constants of their generated types, so that the compiler judges these types.
import { Lanternist } from "@lanternist/client";

const api = new Lanternist({ url: process.env.LANTERNIST_URL, token: process.env.LANTERNIST_TOKEN });
const rows = [1, 2, 3, 4];
const ids = {
  kinds: rows,
  views: rows,
  json: rows,
  orders: rows,
  groups: ["%N:a", "1:b", "1:c"],
  mixed: rows.flatMap((n) => [`whole:${n}`, `customer:${n}`]),
};

console.log('import type { Views } from "./all.js";');
for (const [view, list] of Object.entries(ids)) {
  const { documents, missing } = await api.view(view).sync(list);
  if (missing.length > 0) throw new Error(`view ${view} lacks ${missing}`);
  console.log(`export const ${view}: Views["${view}"]["document"][] = ${JSON.stringify(documents.map((d) => d.document), null, 2)};`);
}
