package processes

import (
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/row"
)

// exposeProcesses adds processes and semantic locks to the API.
func exposeProcesses(h *kind.Host, x *executor.Executor, parts *httpapi.Parts) error {
	scan := inspect.ScanFolds(h.Mirror, func() []*row.Schema { return h.State().FoldTables() })
	parts.Processes = httpapi.Processes{Executor: x, Inspector: inspect.New(x, scan)}
	parts.Locks = inspect.NewLocks(x.Pool())
	return nil
}
