// Command release checks and builds a release and its bundle, and makes the keys that sign it: 'make
// release'. It must never sign what it has not verified, nor print a secret key.
package main

import (
	"crypto/rand"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/sumdb/note"

	"gatehouse/installer/bundle"
)

const usage = `usage:
  go run ./cmd/release keygen NAME FILE       make a release key: FILE, and the public one in FILE.pub
  go run ./cmd/release build [FLAGS]          build a release; the flags are --out DIR, --keys FILE and --version V
  go run ./cmd/release check [TARGET…]        run what a release must pass, or only these targets of it
  go run ./cmd/release reproduce [FLAGS]      build it twice, and compare the programs, images and charts
  go run ./cmd/release image PROGRAM VERSION  write the container image and the chart beside any build of the program
  go run ./cmd/release field before|now|next  build a release for 'make field'
  go run ./cmd/release bundle PROGRAM FILE…   make build/release/gatehouse-VERSION.bundle, unsigned
  go run ./cmd/release cuda DIR FILE          fetch the CUDA libraries into DIR, and pack them
  go run ./cmd/release sign KEY BUNDLE        add a signature to a bundle`

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 3 && args[0] == "keygen":
		return keygen(args[1], args[2])
	case len(args) == 3 && args[0] == "sign":
		return sign(args[1], args[2])
	case len(args) == 3 && args[0] == "cuda":
		return cudaPack(args[1], args[2])
	case len(args) == 3 && args[0] == "image":
		return writeContainerFiles(".", args[1], args[2])
	case len(args) >= 2 && args[0] == "bundle":
		info, err := inspect(args[1])
		if err == nil {
			_, err = pack(args[1], info, args[2:])
		}
		return err
	case len(args) >= 1 && args[0] == "check":
		return runCheck(args[1:])
	case len(args) == 2 && args[0] == "field":
		return buildForField(args[1])
	case len(args) >= 1 && (args[0] == "build" || args[0] == "reproduce"):
		return runBuild(args[0], args[1:])
	}
	return errors.New(usage)
}

func runBuild(command string, args []string) error {
	var r release
	flags := flag.NewFlagSet(command, flag.ContinueOnError)
	flags.StringVar(&r.out, "out", "build/release", "replace this `DIR` with the release")
	flags.StringVar(&r.keys, "keys", "", "the `FILE` of release keys that the program trusts")
	flags.StringVar(&r.version, "version", "", "override the `VERSION` in cmd/gatehouse/main.go")
	if err := flags.Parse(args); err != nil || flags.NArg() > 0 {
		return errors.New(usage)
	}
	if command == "reproduce" {
		return r.reproduce()
	}
	_, err := r.build()
	return err
}

func keygen(name, file string) error {
	secret, public, err := note.GenerateKey(rand.Reader, name)
	if err != nil {
		return err
	}
	if _, err := note.NewVerifier(public); err != nil {
		return fmt.Errorf("%q is no name for a key: it must have no space and no plus", name)
	}
	if err := create(file, secret+"\n", 0o600); err != nil {
		return err
	}
	if err := create(file+".pub", public+"\n", 0o644); err != nil {
		return err
	}
	fmt.Printf("%s: the secret key; keep it off the network\n%s.pub: the public key, a line of the file that 'make release KEYS=' takes\n", file, file)
	return nil
}

// create writes a file that must not exist yet.
func create(name, text string, mode os.FileMode) error {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, mode)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Close())
}

// sign signs a bundle in place.
func sign(key, file string) error {
	b, err := os.ReadFile(key)
	if err != nil {
		return err
	}
	signer, err := note.NewSigner(strings.TrimSpace(string(b)))
	if err != nil {
		return fmt.Errorf("%s is not a release key: %w", key, err)
	}
	from, err := os.Open(file)
	if err != nil {
		return err
	}
	defer from.Close()
	st, err := from.Stat()
	if err != nil {
		return err
	}
	return replace(file, func(to *os.File) error {
		b, err := bundle.Sign(to, from, st.Size(), signer)
		if err == nil {
			fmt.Printf("%s: release %s, signed by %s\n", file, b.Version, signer.Name())
		}
		return err
	})
}

// replace replaces a file atomically.
func replace(name string, write func(*os.File) error) error {
	to, err := os.CreateTemp(filepath.Dir(name), ".release-")
	if err != nil {
		return err
	}
	defer os.Remove(to.Name())
	if err := errors.Join(write(to), to.Chmod(0o644), to.Close()); err != nil {
		return err
	}
	return os.Rename(to.Name(), name)
}
