// Command verifier writes the browser verifier: one HTML file that contains cmd/verifier as WebAssembly. The file
// depends only on the sources and the Go version.
//
// Usage, in the root of the repository:
//
//	go run ./cmd/generate/verifier [-version VERSION] FILE
package main

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"gatehouse/ui/verifier"
)

func main() {
	log.SetFlags(0)
	version := flag.String("version", "", "the release that the page names (default: that of cmd/gatehouse)")
	if flag.Parse(); flag.NArg() != 1 {
		log.Fatal("usage: verifier [-version VERSION] FILE")
	}
	if err := write(flag.Arg(0), *version); err != nil {
		log.Fatalf("verifier: %v", err)
	}
}

func write(file, version string) (err error) {
	p := verifier.Parts{Version: version}
	if version == "" {
		if p.Version, err = programVersion(); err != nil {
			return err
		}
	}
	if p.Module, err = compile(p.Version); err != nil {
		return err
	}
	out, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("go env: %w", err)
	}
	if p.Runtime, err = os.ReadFile(filepath.Join(string(bytes.TrimSpace(out)), "lib", "wasm", "wasm_exec.js")); err != nil {
		return err
	}
	page, err := verifier.Render(p)
	if err != nil {
		return err
	}
	return os.WriteFile(file, page, 0o644)
}

// programVersion reads the release from the source of the program, which is the only place that states it.
func programVersion() (string, error) {
	source, err := os.ReadFile("cmd/gatehouse/main.go")
	if err != nil {
		return "", err
	}
	found := regexp.MustCompile(`(?m)^\s*version\s*= "([^"]+)"`).FindSubmatch(source)
	if found == nil {
		return "", errors.New("cmd/gatehouse/main.go states no version: use -version")
	}
	return string(found[1]), nil
}

// compile returns cmd/verifier as a WebAssembly module.
func compile(version string) ([]byte, error) {
	dir, err := os.MkdirTemp("", "verifier")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	module := filepath.Join(dir, "verifier.wasm")
	build := exec.Command("go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w -buildid= -X main.version="+version, "-o", module, "./cmd/verifier")
	build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm", "GOWASM=", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("go build: %w\n%s", err, out)
	}
	return os.ReadFile(module)
}
