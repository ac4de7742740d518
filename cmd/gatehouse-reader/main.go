// Gatehouse-reader lets a Gatehouse node read passports on a counter's PC/SC reader (docs/operations/chip-readers.md).
//
// It listens on no port, calls only the address that it is started with, and touches a card only while its teller asks for it. It relays
// bytes, and never sees a key or the holder's data.
package main

import (
	"bufio"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"
)

// version is set when a release is linked.
var version = "development"

const usage = `Usage: gatehouse-reader --server URL --ca FILE [--reader NAME]

Lets Gatehouse read passports on this computer's PC/SC reader. Leave it running.
On its first start, it asks for a pairing code, which the console shows under Your account.

`

// errUsage means that the usage was printed.
var errUsage = errors.New("wrong usage")

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, os.Args[1:], os.Stdin, os.Stdout)
	stop()
	switch {
	case err == nil, errors.Is(err, context.Canceled), errors.Is(err, flag.ErrHelp):
	case errors.Is(err, errUsage):
		os.Exit(2)
	default:
		fmt.Fprintln(os.Stderr, "gatehouse-reader:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string, in io.Reader, out io.Writer) error {
	flags := flag.NewFlagSet("gatehouse-reader", flag.ContinueOnError)
	flags.Usage = func() {
		fmt.Fprint(flags.Output(), usage)
		flags.PrintDefaults()
	}
	server := flags.String("server", "", "`URL` of the console, or of several nodes separated by commas")
	ca := flags.String("ca", "", "PEM `FILE` with the only certificates to trust")
	name := flags.String("reader", "", "use only a reader whose name contains `NAME` (default: any that has a contactless card)")
	showVersion := flags.Bool("version", false, "print the version")
	switch err := flags.Parse(args); {
	case errors.Is(err, flag.ErrHelp):
		return err
	case err != nil:
		return errUsage
	case *showVersion:
		fmt.Fprintln(out, "gatehouse-reader", version)
		return nil
	case *server == "" || *ca == "" || flags.NArg() > 0:
		flags.Usage()
		return errUsage
	}

	roots, err := os.ReadFile(*ca)
	if err != nil {
		return fmt.Errorf("reading --ca: %w", err)
	}
	folder, err := os.UserConfigDir()
	if err != nil {
		return fmt.Errorf("finding a folder for the credential: %w", err)
	}
	p := &program{
		server:  *server,
		roots:   roots,
		file:    filepath.Join(folder, "gatehouse", "reader.json"),
		readers: pcscReaders{*name},
		in:      bufio.NewReader(in),
		out:     out,
		pause:   time.Second,
	}
	if err := loadPCSC(); err != nil {
		return err
	}
	return p.run(ctx)
}
