// Package browsertest tests the web console in headless Chromium, against one daemon with the shop's data. It also
// tests the example page of the demo, and the TypeScript client with InstantSearch and the guide for a team inbox.
//
//	LANTERNIST_SCREENSHOTS=DIR     keeps a screenshot of each screen, size and colour scheme
//	LANTERNIST_CONSOLE_FILES=DIR   serves the console from DIR, so that a compiled test can try changed files
//	LANTERNIST_DEMO_URL=URL        lets TestLinksOfTheDemo use a demo that runs
//	LANTERNIST_CONSOLE_COST=40s    runs TestCostOfPipelineScreen for this long
package browsertest
