package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"gatehouse/store/textfile"
)

// maxSecret is the API's size limit for a passphrase. A share is shorter.
const maxSecret = 1024

// ReadSecret reads one line from a file, or from stdin if name is "-". On a terminal it prompts without echo,
// and asks for confirmation if twice is set.
func ReadSecret(ctx context.Context, c *Call, name, what string, twice bool) (string, error) {
	if name != "-" || !HasTerminal() {
		b, err := readDecoded(name, maxSecret+2, textfile.DecodeSecret) // plus a line ending
		if err != nil {
			return "", err
		}
		return parseSecretLine(name, b)
	}
	first, err := promptSecret(ctx, c, what)
	if err != nil || !twice {
		return first, err
	}
	second, err := promptSecret(ctx, c, "repeat it")
	if err == nil && first != second {
		err = Refusef("stdin", "the two entries differ; try again")
	}
	return first, err
}

// parseSecretLine checks that b is one non-empty line, and returns it without its line ending.
func parseSecretLine(name string, b []byte) (string, error) {
	b = bytes.TrimRight(b, "\r\n")
	switch {
	case len(b) == 0:
		return "", Refusef(name, "the input is empty; put the secret on its first line")
	case len(b) > maxSecret || bytes.ContainsAny(b, "\r\n"):
		return "", Refusef(name, "the secret must be one line of at most %d bytes", maxSecret)
	}
	return string(b), nil
}

// HasTerminal reports whether a person can answer on stdin.
func HasTerminal() bool {
	_, err := unix.IoctlGetTermios(int(os.Stdin.Fd()), unix.TCGETS)
	return err == nil
}

// promptSecret reads a line from the terminal without echo. It restores the echo before it returns, even if
// ctx is cancelled.
func promptSecret(ctx context.Context, c *Call, what string) (string, error) {
	fd := int(os.Stdin.Fd())
	before, err := unix.IoctlGetTermios(fd, unix.TCGETS)
	if err != nil {
		return "", fmt.Errorf("the terminal's echo cannot be turned off: %w; use a file instead", err)
	}
	silent := *before
	silent.Lflag &^= unix.ECHO
	silent.Lflag |= unix.ICANON | unix.ISIG
	if err := unix.IoctlSetTermios(fd, unix.TCSETS, &silent); err != nil {
		return "", fmt.Errorf("the terminal's echo cannot be turned off: %w; use a file instead", err)
	}
	defer unix.IoctlSetTermios(fd, unix.TCSETS, before)
	fmt.Fprintf(c.Err, "%s: ", what)
	defer fmt.Fprintln(c.Err)
	line, err := awaitLine(ctx, maxSecret+2)
	if err != nil {
		return "", err
	}
	return parseSecretLine("stdin", line)
}

// Prompt asks a question on the terminal, and returns what is typed. It shows otherwise as the answer that an empty line stands for.
func Prompt(ctx context.Context, c *Call, question, otherwise string) (string, error) {
	const maxAnswer = 4096 // a terminal's line
	if otherwise != "" {
		question += " [" + otherwise + "]"
	}
	fmt.Fprintf(c.Err, "%s: ", question)
	line, err := awaitLine(ctx, maxAnswer)
	return strings.TrimSpace(string(line)), err
}

// awaitLine reads a line from the terminal. It returns when ctx ends.
func awaitLine(ctx context.Context, limit int) ([]byte, error) {
	type result struct {
		b   []byte
		err error
	}
	done := make(chan result, 1)
	go func() {
		b, err := readLine(os.Stdin, limit)
		done <- result{b, err}
	}()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case r := <-done:
		if r.err != nil {
			return nil, Refusef("stdin", "cannot read from the terminal: %w", r.err)
		}
		return r.b, nil
	}
}

// readLine reads one line a byte at a time, so that it consumes no input meant for the next prompt. It returns io.EOF if the input has ended.
func readLine(r io.Reader, limit int) ([]byte, error) {
	var line []byte
	for one := make([]byte, 1); len(line) < limit; {
		n, err := r.Read(one)
		if n == 1 {
			if one[0] == '\n' {
				return line, nil
			}
			line = append(line, one[0])
		}
		if errors.Is(err, io.EOF) && len(line) > 0 {
			return line, nil
		} else if err != nil {
			return nil, err
		}
	}
	return line, nil
}
