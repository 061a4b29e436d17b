package browsertest

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestCostOfPipelineScreen compares the CPU time of this process with and without open pipeline screens, at 500
// transactions per second. One screen costs less than the traffic varies, so it opens many. The result is an upper
// bound: it includes the clients, and each also requests the status that real screens share.
func TestCostOfPipelineScreen(t *testing.T) {
	testplan.Manual(t, "LANTERNIST_CONSOLE_COST", "LANTERNIST_CONSOLE_COST=40s go test -v -run TestCost ./test/browsertest")
	const screens, rate, limit = 100, 500, 2.0
	total, err := time.ParseDuration(os.Getenv("LANTERNIST_CONSOLE_COST"))
	must(t, err)
	d := deploy(t, shop.Size{Customers: 400, Products: 200, Orders: costOrders})
	conn := d.db.Conn(t.Context())
	_, err = conn.Exec(t.Context(), "SET synchronous_commit = off")
	must(t, err)
	percent := map[int]float64{}
	for _, open := range []int{0, screens, screens, 0} { // this order cancels a steady drift
		ctx, cancel := context.WithTimeout(t.Context(), total/4)
		commits := 0
		began, before := time.Now(), cpuTime(t)
		var running errgroup.Group
		running.Go(func() error { return updateOrders(ctx, conn, rate, &commits) })
		for range open {
			running.Go(func() error { return d.watch(ctx) })
		}
		for range open * int(total/4) / int(30*time.Second) { // each screen reads this every 30 s
			if status, body := d.send(t, http.MethodGet, "/v1/processes", nil); status != http.StatusOK {
				t.Errorf("%d %s", status, body)
			}
		}
		if err := running.Wait(); !errors.Is(err, context.DeadlineExceeded) {
			must(t, err)
		}
		cancel()
		seconds := time.Since(began).Seconds()
		used := 100 * (cpuTime(t) - before).Seconds() / seconds
		percent[open] += used / 2
		t.Logf("%3d screens: %.0f commits/s, %.1f%% of a core", open, float64(commits)/seconds, used)
		if float64(commits)/seconds < 0.95*rate {
			t.Errorf("the machine is too busy for %d transactions per second, so the result is not valid", rate)
		}
	}
	each := (percent[screens] - percent[0]) / screens
	t.Logf("each open pipeline screen: %.3f%% of a core", each)
	if each >= limit {
		t.Errorf("want less than %v%%", limit)
	}
}

const costOrders = 2000

// updateOrders changes one order in each transaction until ctx ends. The shop's own traffic has bulk changes, whose
// cost varies too much for this measurement.
func updateOrders(ctx context.Context, conn *pgx.Conn, perSecond float64, commits *int) error {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); ctx.Err() == nil; {
		if float64(*commits) >= perSecond*time.Since(began).Seconds() {
			<-tick.C
			continue
		}
		if _, err := conn.Exec(context.WithoutCancel(ctx), "UPDATE orders SET total = total + 1 WHERE id = $1", 1+*commits%costOrders); err != nil {
			return err
		}
		*commits++
	}
	return nil
}

// watch follows the stream of the status, and requests the status once for each message.
func (d *deployment) watch(ctx context.Context) error {
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	get := func(path string, read func(io.Reader) error) error {
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, d.direct+path, nil)
		request.Header.Set("Authorization", "Bearer "+token)
		response, err := client.Do(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", path, response.Status)
		}
		return read(response.Body)
	}
	discard := func(body io.Reader) error {
		_, err := io.Copy(io.Discard, body)
		return err
	}
	return get("/v1/status/stream", func(body io.Reader) (err error) {
		for lines := bufio.NewReader(body); err == nil; {
			var line string
			if line, err = lines.ReadString('\n'); line == "\n" {
				err = get("/v1/status", discard)
			}
		}
		return err
	})
}

func cpuTime(t *testing.T) time.Duration {
	var usage syscall.Rusage
	must(t, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
