package browser

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/net/websocket"
)

// firefoxPreferences keep Firefox on this machine. Remote control switches off updates and first-run pages by itself,
// but only after the start.
const firefoxPreferences = `
user_pref("network.dns.disabled", true);
user_pref("network.trr.mode", 5);
user_pref("network.proxy.type", 0);
user_pref("network.captive-portal-service.enabled", false);
user_pref("network.connectivity-service.enabled", false);
user_pref("app.update.enabled", false);
user_pref("app.normandy.enabled", false);
user_pref("extensions.update.enabled", false);
user_pref("media.gmp-manager.updateEnabled", false);
user_pref("datareporting.healthreport.uploadEnabled", false);
user_pref("datareporting.policy.dataSubmissionEnabled", false);
user_pref("toolkit.telemetry.enabled", false);
user_pref("browser.region.update.enabled", false);
user_pref("browser.newtabpage.enabled", false);
user_pref("dom.push.connection.enabled", false);
user_pref("dom.ipc.processPrelaunch.enabled", false);
`

// firefoxOrigin is sent because the WebSocket client insists on an origin. Firefox refuses any that it was not given.
const firefoxOrigin = "http://127.0.0.1"

// firefoxTab speaks WebDriver BiDi. It subscribes to no events and has one command under way at a time.
type firefoxTab struct {
	process *exec.Cmd
	ended   chan struct{}
	profile string
	socket  *websocket.Conn
	lastID  int
	context string // BiDi's name for a tab
}

type object = map[string]any

// StartFirefox starts a Firefox that accepts any certificate, because it cannot be told to trust only one.
// ctx limits only the start.
func StartFirefox(ctx context.Context) (Tab, error) {
	path, err := exec.LookPath("firefox-esr")
	if err != nil {
		return nil, errors.New("firefox is missing: install Debian's package firefox-esr")
	}
	f := &firefoxTab{ended: make(chan struct{})}
	if f.profile, err = os.MkdirTemp("", "firefox"); err != nil {
		return nil, err
	}
	if err = f.launch(path); err == nil {
		err = f.connect(ctx)
	}
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("start firefox: %w", err)
	}
	return f, nil
}

func (f *firefoxTab) launch(path string) error {
	if err := os.WriteFile(filepath.Join(f.profile, "user.js"), []byte(firefoxPreferences), 0o600); err != nil {
		return err
	}
	process := exec.Command(path, "--headless", "--no-remote", "--profile", f.profile, "--remote-debugging-port", "0",
		"--remote-allow-origins", firefoxOrigin, "about:blank")
	process.Env = append(os.Environ(), "HOME="+f.profile, "MOZ_CRASHREPORTER_DISABLE=1")
	process.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := process.Start(); err != nil {
		return err
	}
	f.process = process
	go func() {
		_ = process.Wait() // it ends by a signal
		close(f.ended)
	}()
	return nil
}

// connect waits until Firefox has written the port that it chose, and opens a session.
func (f *firefoxTab) connect(ctx context.Context) error {
	var server struct {
		Port int `json:"ws_port"`
	}
	for {
		if b, err := os.ReadFile(filepath.Join(f.profile, "WebDriverBiDiServer.json")); err == nil && json.Unmarshal(b, &server) == nil {
			break
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-f.ended:
			return fmt.Errorf("it ended with %s", f.process.ProcessState)
		case <-time.After(50 * time.Millisecond):
		}
	}
	config, err := websocket.NewConfig(fmt.Sprintf("ws://127.0.0.1:%d/session", server.Port), firefoxOrigin)
	if err != nil {
		return err
	}
	if f.socket, err = config.DialContext(ctx); err != nil {
		return err
	}
	if err := f.call(ctx, "session.new", object{"capabilities": object{"alwaysMatch": object{"acceptInsecureCerts": true}}}, nil); err != nil {
		return err
	}
	var tab struct{ Context string }
	err = f.call(ctx, "browsingContext.create", object{"type": "tab"}, &tab)
	f.context = tab.Context
	return err
}

// call sends a command, and decodes its result unless result is nil.
func (f *firefoxTab) call(ctx context.Context, method string, params object, result any) error {
	deadline, _ := ctx.Deadline()
	if err := f.socket.SetDeadline(deadline); err != nil {
		return err
	}
	f.lastID++
	if err := websocket.JSON.Send(f.socket, object{"id": f.lastID, "method": method, "params": params}); err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	for {
		var answer struct {
			ID             int
			Error, Message string
			Result         json.RawMessage
		}
		switch err := websocket.JSON.Receive(f.socket, &answer); {
		case err != nil:
			return fmt.Errorf("%s: %w", method, err)
		case answer.ID != f.lastID: // the answer to a command that timed out
		case answer.Error != "":
			return fmt.Errorf("%s: %s: %s", method, answer.Error, answer.Message)
		case result == nil:
			return nil
		default:
			return json.Unmarshal(answer.Result, result)
		}
	}
}

func (f *firefoxTab) Preload(ctx context.Context, script string) error {
	return f.call(ctx, "script.addPreloadScript", object{"functionDeclaration": "() => {" + script + "\n}", "contexts": []string{f.context}}, nil)
}

func (f *firefoxTab) Resize(ctx context.Context, width, height int) error {
	return f.call(ctx, "browsingContext.setViewport", object{"context": f.context, "viewport": object{"width": width, "height": height}}, nil)
}

func (f *firefoxTab) Navigate(ctx context.Context, url string) error {
	return f.call(ctx, "browsingContext.navigate", object{"context": f.context, "url": url, "wait": "complete"}, nil)
}

func (f *firefoxTab) Evaluate(ctx context.Context, expression string) (string, error) {
	var r struct {
		Result           struct{ Value string }
		ExceptionDetails *struct{ Text string }
	}
	err := f.call(ctx, "script.evaluate", object{"expression": expression, "target": object{"context": f.context}, "awaitPromise": true}, &r)
	if err == nil && r.ExceptionDetails != nil {
		err = errors.New(r.ExceptionDetails.Text)
	}
	return r.Result.Value, err
}

func (f *firefoxTab) Screenshot(ctx context.Context) ([]byte, error) {
	var r struct{ Data []byte }
	err := f.call(ctx, "browsingContext.captureScreenshot", object{"context": f.context}, &r)
	return r.Data, err
}

func (f *firefoxTab) Close() {
	if f.socket != nil {
		f.socket.Close()
	}
	if f.process != nil {
		_ = syscall.Kill(-f.process.Process.Pid, syscall.SIGKILL) // with its content processes; it may have ended already
		<-f.ended
	}
	os.RemoveAll(f.profile)
}
