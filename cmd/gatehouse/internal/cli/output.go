package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"gatehouse/appliance/base/usertext"
	"gatehouse/appliance/client"
	"gatehouse/appliance/ops/exitcode"
	"gatehouse/engine/picture"
	"gatehouse/engine/picture/format"
)

// Problem is an error as JSON (the members of RFC 9457 that apply).
type Problem struct {
	Title  string `json:"title"`
	Detail string `json:"detail"`
	File   string `json:"file,omitempty"`
	Exit   int    `json:"exit_code"`
	// Proposal is the id of what awaits a second person, and Secret is the key or link that works once that is approved.
	Proposal string `json:"proposal,omitempty"`
	Secret   string `json:"secret,omitempty"`
}

// Output wraps stdout and remembers the first write error, which makes the command fail.
type Output struct {
	W   io.Writer
	Err error
}

func (o *Output) Write(b []byte) (int, error) {
	if o.Err != nil {
		return 0, o.Err
	}
	n, err := o.W.Write(b)
	o.Err = err
	return n, err
}

// IsTerminal reports whether a person reads the output, and not a program or a file.
func (o *Output) IsTerminal() bool {
	file, ok := o.W.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// Fail prints err on stderr, and with --json also as an object on stdout. It returns the exit code.
func (c *Call) Fail(err error) int {
	p := ErrorProblem(err)
	c.printError(p.Detail, p)
	return p.Exit
}

func (c *Call) printError(text string, problem any) {
	fmt.Fprintf(c.Err, "gatehouse: %s\n", text)
	if c.JSON || c.JSONL {
		c.Print(map[string]any{"error": problem})
	}
}

func ErrorProblem(err error) Problem {
	p := Problem{Title: "failure", Detail: ErrorText(err), Exit: ExitFailure}
	var in *InputError
	if errors.As(err, &in) {
		p.Title, p.File, p.Exit = "input refused", in.File, ExitRefused
	}
	if errors.Is(err, context.Canceled) {
		p.Title, p.Detail = "interrupted", "interrupted before it finished"
	}
	if rest, ok := strings.CutPrefix(p.Detail, ErrUsage.Error()+": "); ok && errors.Is(err, ErrUsage) {
		p.Title, p.Detail, p.Exit = "wrong usage", rest, ExitUsage
	}
	if awaiting := client.Awaiting(err); awaiting != nil {
		p.Title = "awaits approval"
		p.Proposal = awaiting.Proposal
		p.Secret = awaiting.Secret
	}
	p.Detail = OneLine(p.Detail)
	return p
}

// OneLine replaces control characters with spaces, so that untrusted text such as a file name cannot break
// the line or control the terminal.
func OneLine(s string) string { return usertext.OneLine(s) }

// Print writes a value as JSON: indented, or with --jsonl on one line.
func (c *Call) Print(v any) {
	enc := json.NewEncoder(c.Out)
	enc.SetEscapeHTML(false)
	if !c.JSONL {
		enc.SetIndent("", "  ")
	}
	if err := enc.Encode(v); err != nil && c.Out.Err == nil {
		c.Out.Err = err
	}
}

// fileFailure is the error for one file in a batch.
type fileFailure struct {
	File  string  `json:"file"`
	Error Problem `json:"error"`
}

// RunBatch calls do on the files concurrently and prints the results in order. It continues after a failure,
// and reports the number of failures at the end.
func RunBatch[T any](ctx context.Context, c *Call, files []string, parallel int, do func(context.Context, string) (T, error), human func(T)) error {
	if len(files) == 0 {
		return Usagef("requires at least one file")
	}
	type outcome struct {
		v   T
		err error
	}
	results := make([]chan outcome, len(files))
	for i := range results {
		results[i] = make(chan outcome, 1)
	}
	slots := make(chan struct{}, max(1, parallel))
	go func() {
		for i, f := range files {
			slots <- struct{}{}
			go func() {
				defer func() { <-slots }()
				v, err := do(ctx, f)
				results[i] <- outcome{v, err}
			}()
		}
	}()
	bad := 0
	var all []any
	for i, f := range files {
		r := <-results[i]
		if errors.Is(r.err, context.Canceled) {
			return r.err
		}
		var line any = r.v
		if r.err != nil {
			bad++
			p := ErrorProblem(r.err)
			c.Exit = max(c.Exit, p.Exit)
			fmt.Fprintf(c.Err, "gatehouse: %s\n", p.Detail)
			line = fileFailure{f, p}
		}
		switch {
		case c.JSONL:
			c.Print(line)
		case c.JSON:
			all = append(all, line)
		case r.err == nil:
			human(r.v)
		}
	}
	if c.JSON && !c.JSONL {
		if len(all) == 1 {
			c.Print(all[0])
		} else {
			c.Print(all)
		}
	}
	if bad > 0 {
		if len(files) > 1 {
			fmt.Fprintf(c.Err, "gatehouse: %d of %d files failed\n", bad, len(files))
		}
		return ErrReported
	}
	return nil
}

// WrapPictureError turns a decoding error into an input error with the file's name and a remedy.
func WrapPictureError(file string, err error) error {
	if !picture.IsRefusal(err) {
		return err
	}
	remedy := ""
	switch {
	case strings.Contains(err.Error(), ";"): // it already includes a remedy
	case errors.Is(err, picture.ErrEmpty):
		remedy = "; copy it again"
	case errors.Is(err, picture.ErrUnsupported):
		remedy = "; save it as " + format.Names()
	case errors.Is(err, picture.ErrPages):
		remedy = "; save the pages of one document, without a password"
	case errors.Is(err, picture.ErrTooLarge):
		remedy = "; save a smaller version"
	case errors.Is(err, picture.ErrTruncated), errors.Is(err, picture.ErrCorrupt):
		remedy = "; copy it again or take another picture"
	}
	return Refusef(file, "%w%s", err, remedy)
}

// FormatPassed formats a check's result for a table.
func FormatPassed(ok bool) string {
	if ok {
		return "passed"
	}
	return "FAILED"
}

// Progress returns a callback that prints progress to stderr every few seconds.
func (c *Call) Progress(what string) func(done, total int) {
	const every = 3 * time.Second
	var mu sync.Mutex
	shown := time.Now()
	return func(done, total int) {
		mu.Lock()
		defer mu.Unlock()
		if time.Since(shown) >= every {
			shown = time.Now()
			fmt.Fprintf(c.Err, "%s: %d/%d\n", what, done, total)
		}
	}
}

// Warn prints warnings to stderr.
func (c *Call) Warn(lines ...string) {
	for _, l := range lines {
		fmt.Fprintf(c.Err, "gatehouse: warning: %s\n", OneLine(l))
	}
}

// FailWithNodeCode reports err with its specific exit code for the supervisor, if it has one. Otherwise it
// returns err unchanged.
func (c *Call) FailWithNodeCode(err error) error {
	if code := exitcode.Of(err); code > ExitFailure {
		return c.FailWithCode(err, code)
	}
	return err
}

// FailWithCode prints err, sets the exit code and returns ErrReported.
func (c *Call) FailWithCode(err error, code int) error {
	p := ErrorProblem(err)
	p.Exit, c.Exit = code, code
	c.printError(p.Detail, p)
	return ErrReported
}

// Show prints v as JSON or as human-readable text.
func Show[T any](c *Call, v *T, human func(*T) string) {
	if c.JSON || c.JSONL {
		c.Print(v)
		return
	}
	fmt.Fprint(c.Out, human(v))
}

// Finish ends a command: it shows v, or returns err if that is not nil.
func Finish[T any](c *Call, v *T, err error, human func(*T) string) error {
	if err == nil {
		Show(c, v, human)
	}
	return err
}

// Showf is Show for a text that one format string describes.
func (c *Call) Showf(v any, format string, a ...any) {
	Show(c, &v, func(*any) string { return fmt.Sprintf(format, a...) })
}
