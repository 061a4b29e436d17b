package main

import (
	"context"
	"slices"
	"time"
)

// The services that are sinks. Raw writes to them are the limits of the workloads that use them.
const (
	sinkRedis         = "redis"
	sinkElasticsearch = "elasticsearch"
	sinkPostgres      = "postgres" // another database on the source's server, which always runs
)

// workload is one measurement.
type workload struct {
	name  string
	needs []string // sinks and brokers whose services it uses
	// fill creates the workload's own tables. This happens before any slot is created, so that readers of the
	// backlog need not read them.
	fill func(context.Context, *round) error
	// prepare creates what must exist before the backlog, such as slots and tables in the mirror.
	prepare func(context.Context, *round) error
	// measure does the work and returns a sample for each line of the result.
	measure func(context.Context, *round) ([]sample, error)
	// timeout limits measure. Default workloadTimeout.
	timeout time.Duration
}

// workloads has the workloads in the order in which they run. Limits come first, which also warms up the services.
var workloads = []workload{
	{name: lineReceive, prepare: prepareReceive, measure: measureReceive},
	{name: "raw-redis", needs: []string{sinkRedis}, measure: measureRawRedis},
	{name: "raw-bulk", needs: []string{sinkElasticsearch}, measure: measureRawBulk},
	{name: "load", fill: fillLoad, measure: measureLoad},
	{name: "load-redis", needs: []string{sinkRedis}, fill: fillLoad, measure: measureLoadSink(sinkRedis)},
	{name: "load-elasticsearch", needs: []string{sinkElasticsearch}, fill: fillLoad, measure: measureLoadSink(sinkElasticsearch)},
	{name: "journal", prepare: prepareJournal, measure: measureJournal},
	{name: "redis", needs: []string{sinkRedis}, prepare: prepareDaemon(sinkRedis), measure: measureDaemon(sinkRedis)},
	{name: "elasticsearch", needs: []string{sinkElasticsearch}, prepare: prepareDaemon(sinkElasticsearch), measure: measureDaemon(sinkElasticsearch)},
	{name: "views", prepare: prepareViews, measure: measureViews},
	{name: "many-views", needs: []string{sinkElasticsearch}, fill: fillManyViews, measure: measureManyViews},
	// The following workloads write to the same log, which later readers of the backlog would have to read, too.
	{name: "postgres", prepare: prepareDaemon(sinkPostgres), measure: measureDaemon(sinkPostgres)},
	{name: "load-postgres", fill: fillLoad, measure: measureLoadSink(sinkPostgres)},
	{name: "raw-postgres", fill: fillLoad, measure: measureRawPostgres},
	{name: "search-postgres", fill: fillLoad, measure: measureSearchPostgres},
	{name: "load-text", needs: []string{sinkElasticsearch}, fill: fillRowsAndCatalog, measure: measureLoadText},
	{name: "text", needs: []string{sinkElasticsearch, serviceMeilisearch}, fill: fillShop, measure: measureKeystrokes, timeout: time.Hour},
	// Workloads that make their own changes are last, because a later reader of the backlog would have to read
	// these changes.
	{name: "state", needs: []string{sinkRedis}, prepare: prepareState, measure: measureState},
	{name: "transaction", needs: []string{sinkRedis}, measure: measureTransaction},
	{name: "live-elasticsearch", needs: []string{sinkElasticsearch}, measure: measureLive(sinkElasticsearch)},
	{name: "live-postgres", measure: measureLive(sinkPostgres)},
	{name: "live-redis", needs: []string{sinkRedis}, fill: fillOrders, measure: measureLive(sinkRedis)},
	{name: "wait", needs: []string{sinkRedis}, fill: fillOrders, measure: measureWait},
	{name: "recovery", needs: []string{sinkRedis}, fill: fillOrders, measure: measureRecovery},
	{name: "query", needs: []string{sinkRedis, sinkElasticsearch}, fill: fillOrders, measure: measureQueries},
	{name: "compose", fill: fillOrders, measure: measureCompose},
	{name: "joined", needs: []string{sinkElasticsearch}, fill: fillOrders, measure: measureJoined},
	{name: "rebuild", needs: []string{sinkElasticsearch}, fill: fillOrders, measure: measureRebuild},
	// This workload deletes orders, so it is the last one that uses them.
	{name: lineGap, needs: []string{sinkRedis}, fill: fillOrders, measure: measureGap},
	{name: "vectors", needs: []string{sinkElasticsearch}, measure: measureVectors},
	{name: "groups", fill: fillSales, measure: measureGroups},
	{name: "growth", measure: measureGrowth},
	{name: lineLargeParent, needs: []string{sinkRedis}, measure: measureLargeParent},
	{name: lineRenaming, needs: []string{sinkRedis}, measure: measureRenaming},
	{name: lineAccess, needs: []string{sinkRedis}, fill: fillTeams, measure: measureAccess},
	{name: lineLive, needs: []string{sinkRedis}, fill: fillUsers, prepare: checkOpenFiles, measure: measureSubscribers},
	{name: "processes", measure: measureProcesses},
	{name: "failover", needs: []string{sinkRedis}, measure: measureFailover, timeout: failoverTimeout},
	{name: "failover-jetstream", needs: []string{sinkRedis}, measure: measureFailoverJetStream, timeout: failoverTimeout},
	{name: "nodes", needs: []string{sinkRedis}, measure: measureNodes},
	{name: lineRelays, needs: []string{sinkRedis, serviceKafka, serviceRabbitMQ}, fill: fillRelays, measure: measureRelays},
}

// onRequest has the workloads that run only if -only names them. They run after the others.
var onRequest = []workload{
	{name: lineRandomKeys, needs: []string{sinkRedis}, measure: measureRandomKeys, timeout: randomKeysTimeout},
	{name: linePgbench, measure: measurePgbench},
	{name: lineOtherViews, measure: measureOtherViews},
	{name: lineSent, measure: measureSent},
	{name: "debezium", needs: []string{sinkRedis}, measure: measureDebezium, timeout: contestTimeout},
	{name: "pgsync", needs: []string{sinkRedis, sinkElasticsearch}, measure: measurePGSync, timeout: contestTimeout},
	{name: lineBackfill, needs: []string{sinkRedis}, measure: measureBackfill},
}

// allNames returns the names that -only accepts.
func allNames() []string { return namesOf(slices.Concat(workloads, onRequest)) }

func namesOf(list []workload) []string {
	names := make([]string, len(list))
	for i, w := range list {
		names[i] = w.name
	}
	return names
}

// chosen returns the workloads that the options select.
func (o options) chosen() []workload {
	if len(o.only) == 0 {
		return workloads
	}
	return slices.DeleteFunc(slices.Concat(workloads, onRequest), func(w workload) bool { return !slices.Contains(o.only, w.name) })
}

// needs reports whether a chosen workload uses a service.
func (o options) needs(service string) bool {
	return slices.ContainsFunc(o.chosen(), func(w workload) bool { return slices.Contains(w.needs, service) })
}
