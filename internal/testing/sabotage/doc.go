// Package sabotage turns off safeguards of the data path, one by one. So tests can show that they fail without the
// safeguard. The binary is built with the tag sabotage, and the environment names the safeguards, separated by commas:
//
//	LANTERNIST_SABOTAGE=versions
//	LANTERNIST_SABOTAGE=append-before-acknowledge,slot-ahead
//
// Without the tag, Off is the constant false and costs nothing. The callers implement the safeguards.
package sabotage

import "slices"

// Variable is the environment variable that names the safeguards that are off.
const Variable = "LANTERNIST_SABOTAGE"

// Safeguard is a precaution without which data would be lost, repeated, wrong or disclosed.
type Safeguard string

// The safeguards.
const (
	AppendFirst  Safeguard = "append-before-acknowledge" // the journal has a transaction before it is acknowledged
	SlotAhead    Safeguard = "slot-ahead"                // a slot that is ahead of the durable position is refused
	Resume       Safeguard = "resume"                    // transactions that the journal has are not read again
	CommitOrder  Safeguard = "commit-order"              // the journal refuses repeated and unordered transactions
	IdleDurable  Safeguard = "idle-durable"              // an idle position is durable before it is acknowledged
	Keepalives   Safeguard = "keepalives"                // an idle source advances the watermarks
	Fill         Safeguard = "fill"                      // unchanged TOASTed values are taken from the mirror
	UnknownValue Safeguard = "unknown-value"             // a row with an unknown value is refused
	BeforeImage  Safeguard = "before-image"              // documents that a row has left are composed again
	LoadOrder    Safeguard = "load-order"                // a loaded row replaces only older ones
	WriteFirst   Safeguard = "write-before-checkpoint"   // a checkpoint covers only what was written
	Versions     Safeguard = "versions"                  // a sink refuses versions that are older than the stored one
	Park         Safeguard = "park"                      // permanently refused documents become dead letters

	ReadLive     Safeguard = "read-live-definition" // a read composes only with the definition of the live generation
	ReadUnpaused Safeguard = "read-unpaused"        // a read does not compose a paused view
	ReadLoaded   Safeguard = "read-loaded"          // a read does not compose from a table that is or was loaded again

	Heard           Safeguard = "process-heard"            // an instance also records the inputs that change nothing
	Lease           Safeguard = "process-lease"            // a call that was taken and has no result is made again
	DecideFirst     Safeguard = "decide-before-checkpoint" // the checkpoint of a process covers only stored decisions
	PendingTogether Safeguard = "pending-with-events"      // timers and calls are stored in the transaction of their events

	SummarySubtract Safeguard = "summary-subtract" // the old version of a row is subtracted from its summary
	SummaryCovered  Safeguard = "summary-covered"  // batches leave the rows that a filling has not reached to it
	SummaryFilled   Safeguard = "summary-filled"   // a summary is read only in snapshots in which it is filled
	SummaryFailed   Safeguard = "summary-failed"   // a group with failed rows is scanned
	SummaryStaged   Safeguard = "summary-staged"   // the first rows of a summary include those of the same batch
	SummaryClear    Safeguard = "summary-clear"    // TRUNCATE and a new load delete a table's summaries
	SummaryOpen     Safeguard = "summary-open"     // the summaries of an earlier process are deleted
	SummaryPast     Safeguard = "summary-past"     // earlier states are not read from summaries
	SummaryPurge    Safeguard = "summary-purge"    // an erasure rewrites the files of summaries

	FenceState    Safeguard = "fence-state"    // the journal and the control store refuse writes of an older term
	FenceLock     Safeguard = "fence-lock"     // a take-over waits for the writes that have checked the older term
	FencePostgres Safeguard = "fence-postgres" // the Postgres sink refuses writes of an older term
	FenceRedis    Safeguard = "fence-redis"    // Redis refuses writes of an older term
	FenceSearch   Safeguard = "fence-search"   // Elasticsearch refuses writes of an older term
	FenceFirst    Safeguard = "fence-first"    // a new holder fences a sink before it reads the checkpoint
	LeaseCheck    Safeguard = "lease-check"    // a holder pauses when its last acknowledged heartbeat is too old
	DigestCheck   Safeguard = "digest-check"   // a node with other settings takes no duty
	LoadNumber    Safeguard = "load-number"    // a follower loads a table again after the leader has

	RulePrincipal  Safeguard = "rule-principal"   // a read without a principal is refused
	RuleViews      Safeguard = "rule-views"       // lists and errors name only the views that the caller may read
	RuleWhole      Safeguard = "rule-whole"       // reads that apply no rules refuse restricted callers
	RuleLive       Safeguard = "rule-live"        // a generation without a field of the rule is not read
	RuleRows       Safeguard = "rule-rows"        // a document must match the grant
	RuleFields     Safeguard = "rule-fields"      // hidden fields are removed
	RuleAbsence    Safeguard = "rule-absence"     // a forbidden document fails whenever a missing one does
	RuleFailures   Safeguard = "rule-failures"    // a dead letter, or a document that cannot be composed, is missing
	RuleMirror     Safeguard = "rule-mirror"      // the mirror answers only with visible documents
	RuleLookups    Safeguard = "rule-lookups"     // a lookup needs visible fields
	RuleExcluded   Safeguard = "rule-excluded"    // a lookup of a forbidden value is not run
	RulePages      Safeguard = "rule-pages"       // pages are filled, and cursors name only visible documents
	RuleETag       Safeguard = "rule-etag"        // an ETag includes the grant
	RulePrivate    Safeguard = "rule-private"     // caches do not share restricted answers
	RuleErrors     Safeguard = "rule-errors"      // failures have fixed texts
	RuleParkDelete Safeguard = "rule-park-delete" // in a view with rules, a dead letter deletes its document

	RuleFilter  Safeguard = "rule-filter"  // a search has the conditions of the grant
	RuleQuery   Safeguard = "rule-query"   // a search cannot name a hidden field
	RuleWords   Safeguard = "rule-words"   // q does not search hidden fields
	RuleHistory Safeguard = "rule-history" // the past needs history: true, and a document that is visible now
	RuleStates  Safeguard = "rule-states"  // earlier states are compared after the grant was applied to them

	LiveWait    Safeguard = "live-wait"    // a first result waits for the round that was running at the registration
	LiveMembers Safeguard = "live-members" // a document that leaves a result is removed from it
	LiveVisible Safeguard = "live-visible" // a change of only hidden fields is not sent
	LiveBacklog Safeguard = "live-backlog" // a client with too many unsent changes is disconnected
	LiveGrant   Safeguard = "live-grant"   // a stream ends when its grant changes
)

// OfReads has the safeguards of restricted reads. Tests of package httpapi turn them off.
var OfReads = []Safeguard{RulePrincipal, RuleViews, RuleWhole, RuleLive, RuleRows, RuleFields, RuleAbsence, RuleFailures, RuleMirror,
	RuleLookups, RuleExcluded, RulePages, RuleETag, RulePrivate, RuleErrors, RuleFilter, RuleQuery, RuleWords, RuleHistory, RuleStates}

// OfLive has the safeguards of live queries. Tests of packages live and httpapi turn them off.
var OfLive = []Safeguard{LiveWait, LiveMembers, LiveVisible, LiveBacklog, LiveGrant}

// OfCluster has the safeguards of a cluster.
var OfCluster = []Safeguard{FenceState, FenceLock, FencePostgres, FenceRedis, FenceSearch, FenceFirst, LeaseCheck, DigestCheck, LoadNumber}

// OfSummaries has the safeguards of the mirror's summaries. Tests of package mirror turn them off; those of the whole
// program turn off the others.
var OfSummaries = []Safeguard{SummarySubtract, SummaryCovered, SummaryFilled, SummaryFailed, SummaryStaged, SummaryClear,
	SummaryOpen, SummaryPast, SummaryPurge}

// All has all safeguards.
var All = append([]Safeguard{AppendFirst, SlotAhead, Resume, CommitOrder, IdleDurable, Keepalives, Fill, UnknownValue, BeforeImage,
	LoadOrder, WriteFirst, Versions, Park, ReadLive, ReadUnpaused, ReadLoaded, Heard, Lease, DecideFirst, PendingTogether, RuleParkDelete},
	slices.Concat(OfSummaries, OfCluster, OfReads, OfLive)...)
