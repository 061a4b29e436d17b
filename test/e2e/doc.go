// Package e2e has the end-to-end tests: they run the built binary with real Postgres, Elasticsearch and Redis.
//
// Every test has its own installation: a database, prefixes in both sinks, a data folder, a port, and a configuration
// file as a user writes it. It starts and ends the daemon as a machine does (SIGTERM, SIGKILL), changes the database,
// and reads the sinks over their own protocols, without code of the daemon. Plain SQL on the source defines the correct
// documents.
//
// Tests run with the defaults. Only a test of another value
// names that. The mirror may answer a read by id, so a test calls reach or askSink before it reads a sink.
//
// The tests need real services and are skipped under -short. A test that begins with testplan.Subject runs only if -run
// selects it, as `make test SUBJECT=name` does. A test that needs the whole machine is not parallel. The description of
// a fault has the amounts of the full size. These variables change what the tests do:
//
//	LANTERNIST_ACCESS_FOR            how long TestAccessModel repeats its steps; default: each runs twice
//	LANTERNIST_FAULTS_FOR            how long random faults are caused; default 30s
//	LANTERNIST_FAULTS_STATE          postgres: TestFaultRandom and TestFaultAlone… have their journal in Postgres
//	LANTERNIST_E2E_BINARY            absolute path of the daemon, from `make e2e-binary`; default: it is built
//	LANTERNIST_E2E_FOREIGN           how long only other tables are written; default 30s, at full size 5m
//	LANTERNIST_E2E_LARGE_ROWS        rows of a large transaction; default 2000000
//	LANTERNIST_E2E_LOAD_ROWS         rows of the first load that is interrupted; default 30000, at full size 60000
//	LANTERNIST_E2E_LOGS              folder for the logs of daemons that were ended by faults
//	LANTERNIST_E2E_OPEN              how long a transaction stays open across restarts; default: as long as they take
//	LANTERNIST_E2E_OUTAGE            how long Elasticsearch is down; default 5s, at full size 15s
//	LANTERNIST_E2E_REBUILD_DOCUMENTS documents of each view in the test of rebuilds; default 4000, at full size 10000
//	LANTERNIST_E2E_RELAY_FAULTS      how often each fault of relays is caused; default 1
//	LANTERNIST_E2E_RELEASE_<commit>  absolute path of the daemon of a release; default: it is built from git
//	LANTERNIST_E2E_ROUNDS            rounds of write and read; the default depends on the test
//	LANTERNIST_LIVE_FOR              how long TestLiveModel repeats its steps; default: each runs once
//	LANTERNIST_RELAYS_FOR            how long rounds of generated changes begin for relays and queues; default 15s
//	LANTERNIST_SEED                  repeat a run with the seed that it printed
//	LANTERNIST_SIZE                  full: more rows, rounds and traffic, and longer outages
//	LANTERNIST_TABLE_CHANGES         names of the table changes to test, separated by commas; default: all
//	LANTERNIST_VALUES                rows of random values of every type; default 60
package e2e
