// Package settingstest has only a test: it fails for any setting of a consumer that a target or a queue accepts and
// ignores.
//
// The test takes the settings from the types of package config, and the options of an address from the message about an
// unknown one. Each needs a probe: a value, and the effect to expect. One daemon runs a consumer for each probe and
// target. A probe passes if its effect is seen at the server, if the setting is refused by name, or if "check" and the
// start warn about it.
package settingstest
