//go:build js

// Command verifier is the audit verifier as WebAssembly. It runs in a worker of the page that cmd/generate/verifier
// writes. The types that it exchanges with the script are declared in ui/verifier/script/messages.ts.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"syscall/js"

	"gatehouse/appliance/ops/auditlog/auditor"
	"gatehouse/store/audit/bundle"
)

// version is set by the linker.
var version string

func main() {
	js.Global().Set("verifyBundle", js.FuncOf(func(_ js.Value, args []js.Value) any {
		answer, err := verify(args[0], args[1], args[2])
		if err == nil {
			return answer
		}
		refusal := map[string]any{"kind": "error", "message": err.Error()}
		if wrong := (*fieldError)(nil); errors.As(err, &wrong) {
			refusal["field"] = wrong.field
		}
		return refusal
	}))
	select {}
}

// verify answers a Request. It reads files with the script's function read, and tells progress how many bytes of
// the bundle are verified.
func verify(request, read, progress js.Value) (map[string]any, error) {
	options, err := readOptions(request, read)
	if err != nil {
		return nil, err
	}
	options.Progress = func(n int64) { progress.Invoke(n) }
	o := auditor.Options{Options: options, Values: options.Secret != nil && options.Request == nil, Report: options.Request == nil, Version: version}
	folder := browserFolder{}
	o.Folder = folder
	outcome, err := auditor.Verify(context.Background(), openFile(request.Get("bundle"), read), o)
	if err != nil {
		return nil, &fieldError{"bundle", fmt.Errorf("the bundle cannot be read: %w", err)}
	}
	explained, err := json.Marshal(map[string]any{"verdict": outcome, "headline": outcome.Headline(), "facts": outcome.Facts()})
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{"report": outcome.Report, "disclosed": outcome.Values, "sample": outcome.Files}
	if outcome.Good && !outcome.HasSample {
		files["state"], err = o.State.Encode()
	} else if outcome.Evidence != nil {
		files["evidence"], err = outcome.Evidence.Encode()
	}
	if err == nil && files["state"] != nil {
		err = addNewKey(files)
	}
	if err == nil {
		files["verdict"], err = json.MarshalIndent(outcome, "", "  ")
	}
	if err != nil {
		return nil, err
	}
	if outcome.Files == nil {
		clear(folder)
	}
	return map[string]any{"kind": "outcome", "explained": string(explained), "files": toArrays(files), "evidence": map[string]any(folder)}, nil
}

// addNewKey adds a key pair, with which the auditor can go on to ask for a sample.
func addNewKey(files map[string][]byte) error {
	secret, err := bundle.NewSecret(rand.Reader)
	if err != nil {
		return err
	}

	text, err := secret.Text()
	files["secret"] = []byte(text + "\n")
	files["recipient"] = []byte(secret.Recipient().String() + "\n")
	return err
}

// toArrays copies the files that are not empty to JavaScript.
func toArrays(files map[string][]byte) map[string]any {
	arrays := map[string]any{}
	for name, b := range files {
		if len(b) > 0 {
			array := js.Global().Get("Uint8Array").New(len(b))
			js.CopyBytesToJS(array, b)
			arrays[name] = array
		}
	}
	return arrays
}
