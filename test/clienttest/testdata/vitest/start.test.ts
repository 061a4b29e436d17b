import { startLanternist } from "@lanternist/client/testing";
import { expect, test } from "vitest";

test("a failed start names its reason", async () => {
  await expect(startLanternist({ args: ["-c", "absent.yaml"] })).rejects.toThrow("absent.yaml: no such file");
  await expect(startLanternist({ program: "./absent" })).rejects.toThrow("add it to PATH");
});
