package local

import (
	"context"
	"errors"
	"flag"
	"io"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/trust"
	"gatehouse/cmd/gatehouse/internal/cli"
)

// trustFlags names the files that stand in for a node's trust store.
type trustFlags struct{ paths, uidai []string }

func (t *trustFlags) define(fs *flag.FlagSet) {
	cli.ListVar(fs, &t.paths, "trust",
		"`PATH` of a file or folder with CSCAs, master lists and their roots, CRLs or UIDAI's certificates; may be repeated")
	cli.ListVar(fs, &t.uidai, "trust-uidai", "`PATH` of certificates that count as UIDAI's although their subject does not say so")
}

func (t *trustFlags) load(ctx context.Context) (none measurement.Trust, err error) {
	if len(t.paths)+len(t.uidai) == 0 {
		return none, nil
	}
	files, err := readTrustFiles(t.paths)
	if err != nil {
		return none, err
	}
	uidai, err := readTrustFiles(t.uidai)
	if err != nil {
		return none, err
	}
	set, err := trust.Load(ctx, files, uidai, time.Now())
	if p := (*problem.Problem)(nil); errors.As(err, &p) {
		return none, &cli.InputError{File: "--trust", Err: errors.New(p.Detail)}
	} else if err != nil {
		return none, err
	}
	return set.Trust(), nil
}

func readTrustFiles(paths []string) (files []trust.File, err error) {
	left := int64(trust.MaxUnpacked)
	for _, path := range paths {
		names := []string{path}
		if entries, err := os.ReadDir(path); err == nil {
			names = nil
			for _, e := range entries {
				if !e.IsDir() && trust.HasKnownExtension(e.Name()) {
					names = append(names, filepath.Join(path, e.Name()))
				}
			}
		}
		if len(names) == 0 {
			return nil, cli.Refusef(path, "the folder has no file that ends in .ml, .cer, .crt, .der, .pem, .crl, .ldif or .zip")
		}
		for _, name := range names {
			b, err := readAtMost(name, left+1) // trust.Load refuses the byte too many
			if err != nil {
				return nil, &cli.InputError{File: name, Err: errors.Unwrap(err)}
			}
			files, left = append(files, trust.File{Name: name, Data: b}), left-int64(len(b))
		}
	}
	return files, nil
}

func readAtMost(name string, n int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, n))
}
