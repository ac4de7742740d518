package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gatehouse/store/earlier"
)

// The files of 'make field'. Its releases trust one key, which is made for the purpose.
const (
	fieldDir  = "build/field"
	fieldKey  = fieldDir + "/key"
	fieldKeys = fieldDir + "/keys"
)

// buildForField builds one of the releases that 'make field' installs: the one before, this one, or the next.
func buildForField(which string) error {
	if os.Geteuid() != 0 {
		return errors.New("make field boots servers, for which it needs root")
	}
	if err := writeFieldKeys(); err != nil {
		return err
	}
	r := release{out: filepath.Join(fieldDir, which), keys: fieldKeys}
	switch which {
	case "before":
		return buildPrevious(r.out)
	case "now":
		if hasPreviousVersion() { // a server would take this build for the release that it runs
			r.version = "98.0.0"
		}
	case "next":
		r.version = "99.0.0"
	default:
		return errors.New(usage)
	}
	bundle, err := r.build()
	if err != nil {
		return err
	}
	return sign(fieldKey, bundle)
}

// hasPreviousVersion reports whether the program still states the version of the previous release, as it does until the next is cut.
func hasPreviousVersion() bool {
	changes, err := output("git", "diff", `-G^\s*version\s*= "`, earlier.Previous, "--", "cmd/gatehouse/main.go")
	return err == nil && len(changes) == 0
}

func writeFieldKeys() error {
	if err := os.MkdirAll(fieldDir, 0o755); err != nil {
		return err
	}
	if _, err := os.Stat(fieldKey); err != nil {
		if err := keygen("field.test", fieldKey); err != nil {
			return err
		}
	}
	public, err := os.ReadFile(fieldKey + ".pub")
	if err != nil {
		return err
	}
	return os.WriteFile(fieldKeys, append([]byte("1\n"), public...), 0o644)
}

// buildPrevious has the previous release's own Makefile build its Debian package, unless dir holds that already.
func buildPrevious(dir string) error {
	trusted, err := os.ReadFile(fieldKeys)
	if err != nil {
		return err
	}
	stamp, inputs := filepath.Join(dir, "built-from"), fmt.Sprintf("%s\n%s", earlier.Previous, trusted)
	if built, err := os.ReadFile(stamp); err == nil && string(built) == inputs {
		return nil
	}
	sources := dir + ".source"
	keys, err := filepath.Abs(fieldKeys)
	if err := errors.Join(err, recreate(dir), recreate(sources)); err != nil {
		return err
	}
	env, err := earlier.Environment(".")
	if err != nil {
		return err
	}
	const script = `git archive "$1" | tar -x -C "$2" && make -C "$2" release KEYS="$3" && mv "$2"/build/release/*.deb "$4"`
	if err := call(env, "bash", "-o", "pipefail", "-c", script, "bash", earlier.Previous, sources, keys, dir); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(stamp, []byte(inputs), 0o644), os.RemoveAll(sources))
}
