import assert from "node:assert/strict";
import { isNodesClose, provenance } from "../../Sources/Web/sdk/connection/provenance.js";
import cases from "./provenance-cases.json" with { type: "json" };

// The Swift SDK passes the same table.
Deno.test("responses are attributed", () => {
  for (const row of cases) {
    const { code, message = "no", isFirstRun } = row;
    const evidence = { error: code && { code, message }, ...row };
    assert.equal(provenance({ ...evidence, knownCluster: !isFirstRun && "known" }), row.is, JSON.stringify(row));
  }
});

Deno.test("a close code needs its reason", () => {
  assert.ok(isNodesClose(4003, "revoked") && isNodesClose(4003, "forbidden", "forbidden"));
  assert.ok(!isNodesClose(4003, "forbidden") && !isNodesClose(4001, ""));
});
