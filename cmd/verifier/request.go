//go:build js

package main

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"syscall/js"
	"time"

	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/sample"
	"gatehouse/store/audit/trust"
)

// maxSmallFile limits the files that are read whole. The largest, a state file, has at most 8 MiB.
const maxSmallFile = 8 << 20

// fieldError is a mistake in one field of the page's form.
type fieldError struct {
	field string
	error
}

// readOptions parses a Request. Without a state file it starts a new state, like --state with a file that does not
// exist yet.
func readOptions(request, read js.Value) (bundle.Options, error) {
	o := bundle.Options{State: &trust.AuditorState{}, FirstUse: request.Get("firstUse").Bool(), Nonce: request.Get("nonce").String(), Now: time.Now()}
	for _, f := range []struct {
		field, name string
		parse       func([]byte) error
	}{
		{"trust", "trust policy", func(b []byte) (err error) { o.Policy, err = trust.ParseSaved(b, trust.ParsePolicy); return err }},
		{"state", "state file", func(b []byte) (err error) { o.State, err = trust.ParseSaved(b, trust.ParseState); return err }},
		{"sample-request", "request", func(b []byte) (err error) { o.Request, err = sample.ParseRequest(trust.PlainText(b)); return err }},
		{"secret", "secret key", func(b []byte) (err error) { o.Secret, err = bundle.ParseSecret(string(trust.PlainText(b))); return err }},
	} {
		if !request.Get(f.field).Truthy() {
			continue
		}
		b, err := io.ReadAll(io.LimitReader(openFile(request.Get(f.field), read), maxSmallFile+1)) // the parsers refuse what is too long
		if err == nil {
			err = f.parse(b)
		}
		if err != nil {
			return o, &fieldError{f.field, fmt.Errorf("this file cannot be used as the %s: %w", f.name, err)}
		}
	}
	if o.Request != nil && o.Secret == nil {
		return o, &fieldError{"secret", errors.New("choose your secret key, which decrypts the sample")}
	}
	var err error
	if text := request.Get("acceptLoss").String(); text != "" {
		if o.AcceptLoss, err = strconv.ParseInt(text, 10, 64); err != nil || o.AcceptLoss < 1 {
			return o, &fieldError{"accept-loss", errors.New("the accepted loss must be the number of events that the verification reported as missing")}
		}
	}
	if o.ClockTolerance, err = time.ParseDuration(request.Get("clockTolerance").String()); err != nil || o.ClockTolerance <= 0 {
		return o, &fieldError{"clock-tolerance", errors.New("the clock tolerance must be a time above 0, such as 5m or 2h")}
	}
	return o, nil
}

// browserFile reads a File of the browser in slices, so that memory use does not depend on its size.
type browserFile struct{ file, read js.Value }

func openFile(file, read js.Value) *io.SectionReader {
	return io.NewSectionReader(browserFile{file, read}, 0, int64(file.Get("size").Float()))
}

// ReadAt implements io.ReaderAt.
func (f browserFile) ReadAt(b []byte, at int64) (int, error) {
	slice := f.read.Invoke(f.file, at, len(b))
	if slice.IsNull() || slice.Length() != len(b) {
		return 0, errors.New("the file was changed or removed after you chose it: choose it again")
	}
	return js.CopyBytesToGo(b, slice), nil
}
