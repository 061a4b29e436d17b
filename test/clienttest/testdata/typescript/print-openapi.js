// Prints the answers of the daemon's OpenAPI document as types, for envelopes.ts.
const response = await fetch(`${process.env.LANTERNIST_URL}/openapi.json`, { headers: { Authorization: `Bearer ${process.env.LANTERNIST_TOKEN}` } });
const { paths, components } = await response.json();

function typeOf(schema) {
  if (schema.$ref) return typeOf(components.schemas[schema.$ref.split("/").at(-1)]);
  if (schema.enum) return schema.enum.map((value) => JSON.stringify(value)).join(" | ");
  if (schema.items) return `(${typeOf(schema.items)})[]`; // OpenAPI allows null for every list of Go, but the daemon sends []
  if (schema.properties) {
    const members = Object.entries(schema.properties).map(([name, s]) => `${name}${schema.required?.includes(name) ? "" : "?"}: ${typeOf(s)}`);
    return `{ ${members.join("; ")} }`;
  }
  if (schema.type === "object") return `Record<string, ${typeOf(schema.additionalProperties)}>`;
  return schema.type === "integer" ? "number" : (schema.type ?? "unknown");
}

function print(name, path, method, status) {
  const [{ schema }] = Object.values(paths[`/v1/views/{view}${path}`][method].responses[status].content);
  console.log(`export type ${name} = ${typeOf(schema)};`);
}

print("LookupPage", "", "get", 200);
print("Synced", "/sync", "post", 200);
print("SearchPage", "/search", "get", 200);
print("HistoryPage", "/{id}/history", "get", 200);
print("Problem", "/{id}", "get", 504);
