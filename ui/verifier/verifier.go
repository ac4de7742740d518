// Package verifier assembles the page with which an auditor verifies a bundle in a browser. The page is one file.
// It must load nothing and connect to nothing, and it shows text from a bundle only as text.
package verifier

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"text/template"

	"gatehouse/ui/printable"
)

var (
	//go:embed page.html
	layout string
	//go:embed page.css
	style string
	//go:embed page.js
	script string
	//go:embed worker.js
	worker string
	//go:embed go-licence.txt
	goLicence string
)

// Parts holds what the Go toolchain contributes to the page.
type Parts struct {
	Version string // of Gatehouse
	Module  []byte // cmd/verifier as WebAssembly
	Runtime []byte // wasm_exec.js of the toolchain that compiled Module
}

// Render returns the page. The same parts always give the same bytes.
func Render(p Parts) ([]byte, error) {
	// html/template would rewrite the scripts, and their hashes would no longer match.
	t, err := template.New("verifier").Parse(layout)
	if err != nil {
		return nil, err
	}
	workerScript := string(p.Runtime) + worker
	for _, end := range []string{"</script", "<!--"} {
		if strings.Contains(strings.ToLower(script+workerScript), end) {
			return nil, errors.New("a script cannot be inlined, because it contains " + end)
		}
	}
	module, err := compress(p.Module)
	if err != nil {
		return nil, err
	}
	// The worker is made from a blob, and so inherits this policy. The report has the same style sheet as the page.
	policy := fmt.Sprintf("default-src 'none'; script-src %s 'wasm-unsafe-eval'; worker-src blob:; style-src %s %s; "+
		"img-src blob:; media-src blob:; base-uri 'none'; form-action 'none'",
		hashSource(script), hashSource(printable.Style()), hashSource(style))
	var page bytes.Buffer
	err = t.Execute(&page, map[string]string{"Policy": policy, "Version": p.Version, "BaseStyle": printable.Style(), "Style": style,
		"Script": script, "Worker": workerScript, "Module": module, "Licence": goLicence})
	return page.Bytes(), err
}

// compress returns b as gzip in base64.
func compress(b []byte) (string, error) {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		return "", err
	}
	_, err = w.Write(b)
	err = errors.Join(err, w.Close())
	return base64.StdEncoding.EncodeToString(packed.Bytes()), err
}

// hashSource returns the expression with which a Content-Security-Policy allows an inline script or style sheet.
func hashSource(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}
