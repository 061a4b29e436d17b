export default {
  // The example takes the client from this clone. An application installs its package instead.
  resolve: { tsconfigPaths: true },
  // The page reaches the demo through its own origin, so the daemon needs no http.cors.
  server: { proxy: { "/v1": process.env.LANTERNIST_URL ?? "http://127.0.0.1:8090" } },
};
