package unpack

import (
	"bufio"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// maxOpenFiles is the number of files that stay open for appending. At most a log and its disclosures alternate.
const maxOpenFiles = 8

// output writes files below one folder, readable only by their owner.
type output struct {
	root *os.Root
	open map[string]*appender
}

type appender struct {
	*bufio.Writer
	file *os.File
}

func newOutput(dir string) (*output, error) {
	root, err := os.OpenRoot(dir)
	return &output{root, map[string]*appender{}}, err
}

// maxPathElement keeps a name well below the limit of common file systems, 255 bytes.
const maxPathElement = 100

// safeName makes a path element of a name from the export. Different names stay different.
func safeName(name string) string {
	safe := strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || r == '.' || '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' {
			return r
		}
		return '_'
	}, name)
	if safe == name && name != "" && name[0] != '.' && len(name) <= maxPathElement {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%x-%s", sum[:8], safe[max(0, len(safe)-maxPathElement):])
}

func (o *output) create(name string, flag int) (*os.File, error) {
	flag |= os.O_WRONLY | os.O_CREATE
	f, err := o.root.OpenFile(name, flag, 0o600)
	if errors.Is(err, os.ErrNotExist) {
		if err := o.root.MkdirAll(path.Dir(name), 0o700); err != nil {
			return nil, err
		}
		return o.root.OpenFile(name, flag, 0o600)
	}
	return f, err
}

// writeFile creates a file, and removes it if write fails.
func (o *output) writeFile(name string, write func(io.Writer) error) error {
	f, err := o.create(name, os.O_EXCL)
	if err != nil {
		return err
	}
	if err := errors.Join(write(f), f.Close()); err != nil {
		return errors.Join(err, o.root.Remove(name))
	}
	return nil
}

// writeAt writes a part of a file, because the parts of a recording come in any order.
func (o *output) writeAt(name string, at int64, write func(io.Writer) error) error {
	f, err := o.create(name, 0)
	if err != nil {
		return err
	}
	return errors.Join(write(io.NewOffsetWriter(f, at)), f.Close())
}

func (o *output) writeJSON(name string, v any) error {
	return o.writeFile(name, func(w io.Writer) error {
		e := newEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(v)
	})
}

// appendJSON adds v to a file as one line.
func (o *output) appendJSON(name string, v any) error {
	w, err := o.appendTo(name)
	if err != nil {
		return err
	}
	return newEncoder(w).Encode(v)
}

func newEncoder(w io.Writer) *json.Encoder {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	return e
}

// appendTo returns a writer to the end of a file, which is valid until the next call.
func (o *output) appendTo(name string) (io.Writer, error) {
	if a := o.open[name]; a != nil {
		return a, nil
	}
	if len(o.open) == maxOpenFiles {
		if err := o.closeFiles(); err != nil {
			return nil, err
		}
	}
	f, err := o.create(name, os.O_APPEND)
	if err != nil {
		return nil, err
	}
	o.open[name] = &appender{bufio.NewWriter(f), f}
	return o.open[name], nil
}

func (o *output) closeFiles() (err error) {
	for _, a := range o.open {
		err = errors.Join(err, a.Flush(), a.file.Close())
	}
	clear(o.open)
	return err
}

// sync makes all files durable, with one call for the whole file system instead of millions.
func (o *output) sync() error {
	if err := o.closeFiles(); err != nil {
		return err
	}
	dir, err := o.root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(dir.Fd())), dir.Close())
}

func (o *output) close() error { return errors.Join(o.closeFiles(), o.root.Close()) }
