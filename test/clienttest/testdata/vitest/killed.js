import { startLanternist } from "@lanternist/client/testing";

await startLanternist();
process.kill(process.pid, "SIGKILL");
