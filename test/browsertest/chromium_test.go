package browsertest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/lanternist/lanternist/test/devstack"
)

// patience bounds every wait.
const patience = 2 * time.Minute

// chromium is a client of the DevTools protocol for one tab at a time. It is not safe for concurrent use.
type chromium struct {
	commands, answers *os.File
	reader            *bufio.Reader
	session           string
	lastID            int
	console           []string      // messages, exceptions, failed requests and violations of the security policy
	streamed          []streamEvent // what EventSource has received, after Network.enable
}

// streamEvent is a server-sent event, as the browser has received it.
type streamEvent struct{ RequestID, EventName, Data string }

func findChromium(t *testing.T) string {
	program, err := exec.LookPath("chromium")
	if err != nil {
		devstack.Missing(t, "chromium", err)
	}
	return program
}

// chromiumFlags keep the browser from using the network for anything but the test's servers.
var chromiumFlags = []string{
	"--headless", "--remote-debugging-pipe", "--disable-gpu", "--disable-dev-shm-usage", "--no-first-run", "--password-store=basic",
	"--disable-quic", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-extensions",
	"--disable-features=AutofillServerCommunication,OptimizationHints,Translate", "--no-proxy-server",
	"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
}

func startChromium(t *testing.T, program string) *chromium {
	profile := t.TempDir()
	cmd := exec.Command(program, append([]string{"--user-data-dir=" + profile}, chromiumFlags...)...)
	if os.Geteuid() == 0 {
		cmd.Args = append(cmd.Args, "--no-sandbox")
	}
	in, commands, err := os.Pipe()
	must(t, err)
	answers, out, err := os.Pipe()
	must(t, err)
	cmd.ExtraFiles, cmd.SysProcAttr = []*os.File{in, out}, &syscall.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	in.Close()
	out.Close()
	t.Cleanup(func() {
		syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		cmd.Wait()
		commands.Close()
		answers.Close()
		devstack.Eventually(t, patience, func() error { return os.RemoveAll(profile) }) // its children may still write
	})
	c := &chromium{commands: commands, answers: answers, reader: bufio.NewReader(answers)}
	c.openTab(t)
	return c
}

// openTab opens a tab that stays visible behind others, and sends further commands to it. It returns its session.
func (c *chromium) openTab(t *testing.T) string {
	c.session = ""
	var tab struct{ TargetID, SessionID string }
	must(t, c.call("Target.createTarget", object{"url": "about:blank"}, &tab))
	must(t, c.call("Target.attachToTarget", object{"targetId": tab.TargetID, "flatten": true}, &tab))
	c.session = tab.SessionID
	for _, method := range []string{"Runtime.enable", "Log.enable"} {
		must(t, c.call(method, object{}, nil))
	}
	must(t, c.call("Emulation.setFocusEmulationEnabled", object{"enabled": true}, nil))
	return c.session
}

// closeTab closes the tab that gets the commands.
func (c *chromium) closeTab(t *testing.T) {
	var tab struct{ TargetInfo struct{ TargetID string } }
	must(t, c.call("Target.getTargetInfo", object{}, &tab))
	c.session = ""
	must(t, c.call("Target.closeTarget", object{"targetId": tab.TargetInfo.TargetID}, nil))
}

type object = map[string]any

// call sends a command and decodes its result. It records the messages and events that arrive before the answer.
func (c *chromium) call(method string, params object, result any) error {
	c.lastID++
	command := object{"id": c.lastID, "method": method, "params": params}
	if c.session != "" {
		command["sessionId"] = c.session
	}
	if _, err := c.commands.WriteString(asJSON(command) + "\x00"); err != nil {
		return err
	}
	c.answers.SetReadDeadline(time.Now().Add(patience))
	for {
		text, err := c.reader.ReadBytes(0)
		if err != nil {
			return fmt.Errorf("%s: %w", method, err)
		}
		var m struct {
			ID                    int
			Method                string
			Params, Result, Error json.RawMessage
		}
		if err := json.Unmarshal(text[:len(text)-1], &m); err != nil {
			return err
		}
		switch {
		case m.Method == "Runtime.consoleAPICalled", m.Method == "Runtime.exceptionThrown", m.Method == "Log.entryAdded":
			c.console = append(c.console, string(m.Params))
		case m.Method == "Network.eventSourceMessageReceived":
			var e streamEvent
			if err := json.Unmarshal(m.Params, &e); err != nil {
				return err
			}
			c.streamed = append(c.streamed, e)
		case m.ID != c.lastID:
		case m.Error != nil:
			return fmt.Errorf("%s: %s", method, m.Error)
		case result == nil:
			return nil
		default:
			return json.Unmarshal(m.Result, result)
		}
	}
}

// evaluate returns the value of JavaScript, or of the promise that it returns.
func (c *chromium) evaluate(script string) (any, error) {
	var answer struct {
		Result           struct{ Value any }
		ExceptionDetails json.RawMessage
	}
	err := c.call("Runtime.evaluate", object{"expression": script, "returnByValue": true, "awaitPromise": true}, &answer)
	if err == nil && answer.ExceptionDetails != nil {
		err = fmt.Errorf("%.200s: %.600s", script, answer.ExceptionDetails)
	}
	return answer.Result.Value, err
}

func asJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
