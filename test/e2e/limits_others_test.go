package e2e

// otherLimits are kinds of tables, times and internal capacities. Tests of their packages reach them.
func otherLimits() []limitRow {
	const executor = "eventstore/process/executor."
	return []limitRow{
		testedBy("The key of a table", "A primary key or a replica identity index", "cdc.TestPreflightNamesEveryProblemAtOnce", "cdc.TestIdentityProblems"),
		testedBy("A deferrable primary key", "Needs REPLICA IDENTITY FULL, and a table that is not partitioned", "cdc.TestIdentityProblems"),
		testedBy("Kinds of tables", "Ordinary and partitioned tables", "cdc.TestPreflightNamesEveryProblemAtOnce"),
		testedBy("Inheritance", "A table has only its own rows, as with FROM ONLY",
			"cdc.TestPreflightNamesInheritingTables", "views.TestViewWithoutAnInheritingTableIsRefused"),
		testedBy("The publication", "No row filters", "test/e2e.TestRowFilterPausesViews"),
		testedBy("What is replicated", "Rows, and logical messages as events", "cdc.TestReaderContinuesBetweenAMessageAndACommit"),
		testedBy("The change of one row", "2 GiB, before and after together. It is held in memory", "test/e2e.TestFaultLargeRow"), // only 60 MiB
		testedBy("A transaction", "Any size. It is applied at its commit, and a prepared one at COMMIT PREPARED",
			"test/e2e.TestFaultTransactionOfTwoMillionRows", "test/e2e.TestFaultPreparedTransactions"),
		testedBy("Open transactions in the spool",
			"Together source.spool on disk. 64 transactions, each with 256 KiB and one row in memory. 262,144 subtransactions",
			"cdc.TestSpoolFallsBackWithoutLoss", "cdc.TestStreamedTransactionsThatCauseAFallback"),
		testedBy("Free space beside the spool", "256 MiB and three times the spool's content", "cdc.TestSpoolLeavesFreeSpace"),
		testedBy("Columns of a join", "Both need matching types. Composites, numrange, ranges of your own, geometric types and types of "+
			"extensions other than citext cannot be joined. JSON and arrays need a key form", "test/e2e.TestTypesThatCannotBeJoined"),

		testedBy("Dead letters of a view that the other nodes", "1,000", "daemon/node.TestTooManyLettersLeaveListsToTheHolder"),
		testedBy("Age of documents", "access.max_staleness, 1 minute", "test/e2e.TestStaleViewRefusesEndUsers"),
		testedBy("Definitions of a view whose rules", "16", "httpapi/access/rules.TestRulesOfOldDefinitionsAreForgotten"),
		testedBy("Repetitions of a read", "8", "httpapi/reads.TestClaimsThatKeepChanging"),
		testedBy("For one row in a summary", "1,000 units, and 1 KiB",
			"views.TestSummariesOfCostlyExpressionsAreNotRead", "store/mirror.TestSummaryWithFailedRowsIsNotRead"),
		testedBy("Parents with a summary", "262,144", "store/mirror.TestSummarizedGroupsAreBounded"),
		testedBy("Parents that wait for a summary", "1,024", "store/mirror.TestSummaryRequestsAreBounded"),

		testedBy("Dead letters of a relay", "10,000", "delivery/relay.TestFailedLetterIsRetried"), // with a lower limit
		testedBy("Automatic retries", "24 hours", "delivery/stream.TestRetriesEndAfterADay"),
		testedBy("Retry-After from a webhook", "24 hours", "delivery/relay/webhook.TestRetryAfterEndsAfterADay"),
		testedBy("Events of a webhook that are open", "1,000 events or 4 MiB", "delivery/relay/webhook.TestFailingEventWithLongBacklog"), // likewise
		testedBy("Requests for existing rows", "One at a time for each consumer", "delivery/consumers.TestASecondRequestIsRefusedUntilTheFirstIsCanceled"),
		testedBy("Existing rows in memory", "1,000 rows or about 4 MiB", "delivery/consumers.TestAChunkIsBoundedByItsSize"),

		testedBy("Events that cause one another", "200", executor+"TestLoopBecomesStuck"),
		testedBy("Timers in a row", "100", "eventstore/process.TestStatesWithPastTimes"),
		testedBy("A snapshot of an instance", "8 MiB", executor+"TestLargeSnapshotIsNotStored"),
		testedBy("One attempt of an SQL step", "10 seconds", executor+"TestSlowFunctionIsCancelledAndRetried"),
		testedBy("Retry-After from a service", "1 hour", executor+"TestRetryAfterEndsAfterAnHour"),
		testedBy("Open instances that a changed definition", "10,000", executor+"TestComparedInstancesAreBounded"),
		testedBy("The virtual time", "The year 9000", "eventstore/process.TestMistakesOfTests"),
		testedBy("The work and the memory of one evaluation", "See expressions", "internal/expr.TestLargeValuesWithinTheLimit",
			"internal/expr.TestLargeValuesAreRefusedBeforeTheyAreMade", "internal/expr.TestLongSearchesAreRefusedBeforeTheyRun"),

		testedBy("The time for a preview", "10 seconds", "httpapi.TestPreviewEndsAtItsTimeLimit"), // with a lower limit
		testedBy("Previews at once", "4", "httpapi.TestPreviewsAtOnce"),
		testedBy("Groups of dead letters", "100", "httpapi.TestLetterGroupsAreBounded"),
		testedBy("The time for counting these groups", "5 seconds", "httpapi.TestCountingLetterGroupsEnds"),
		testedBy("Edges of events graph", "500", "cmd/lanternist.TestTooManyEdges"),
		testedBy("How far back events graph", "About 500,000 events", "cmd/lanternist.TestOldCausesAreForgotten"),
		testedBy("The wait of apply", "5 minutes", "cmd/lanternist.TestApplyWithADaemonThatIsSlowOrReopens"),
		testedBy("An end user's wait for a switch", "Its wait, or else 5 seconds", "httpapi/reads.TestSwitchThatOutlastsTheWait"),
		testedBy("The wait of dev --pause", "1 minute", "cmd/lanternist/dev.TestPauseGivesUp"),
		testedBy("The start of consumers and processes in dev", "15 seconds", "cmd/lanternist/dev.TestRemovalGivesUp"),
	}
}
