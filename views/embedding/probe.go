package embedding

// Probe is the text that tests whether an embedder works, and whether its model is still the same.
const Probe = "The lantern lights the path to the harbour."
