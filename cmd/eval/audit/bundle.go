package audit

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gatehouse/appliance/ops/auditlog"
	"gatehouse/cmd/eval/figure"
	"gatehouse/cmd/eval/machine"
	"gatehouse/store/audit"
)

func (s *measurement) bundleFigures() []figure.Figure {
	return []figure.Figure{
		figure.Info("audit_export_1m_s", "s", 1), figure.Info("audit_export_mb_s", "MB_per_s", 0),
		figure.Goal("audit_verify_1m_s", "s", 1, "<", 60), figure.Goal("audit_verify_rss_mb", "MB", 0, "<", 300),
		figure.Info("audit_verify_over_sha256", "ratio", 2),
	}
}

// maxBundled is the number of events that the bundle goals apply to.
const maxBundled = 1_000_000

func (s *measurement) bundled() int64 { return min(s.size, maxBundled) }

// bundles exports a bundle and has the program verify it.
func (s *measurement) bundles(ctx context.Context) error {
	path, policy := filepath.Join(s.dir, "bundle.ekab"), filepath.Join(s.dir, "policy")
	defer os.Remove(path)
	export, err := machine.Wall(func() error { return s.export(ctx, path) })
	if err != nil {
		return err
	}
	trust, err := s.log.service.TrustPolicy(ctx, s.log.tenant)
	if err != nil {
		return err
	}
	if err := os.WriteFile(policy, []byte(trust), 0o600); err != nil {
		return err
	}
	st, err := os.Stat(path)
	if err != nil {
		return err
	}
	mb := float64(st.Size()) / 1e6
	t := figure.Table{Title: fmt.Sprintf("A bundle of %d events, %.0f MB", s.bundled(), mb), Head: []string{"what", "s", "MB/s", "peak memory, MB"},
		Note: "Exporting is by this process, with the whole machine, to a file that is synced. SHA-256 and 'gatehouse audit verify' have one " +
			"core, and find\nthe file in the page cache. Peak memory includes the mapped parts of the program's file."}
	row := func(name string, ms float64, memory string) {
		t.Add(name, fmt.Sprintf("%.2f", ms/1e3), fmt.Sprintf("%.0f", mb/ms*1e3), memory)
	}
	row("export", export, "–")
	s.Measure("audit_export_mb_s", mb/export*1e3)
	hash, verify, rss, err := s.verify(ctx, path, policy)
	absent := errors.Is(err, fs.ErrNotExist)
	if err != nil && !absent {
		return err
	}
	row("SHA-256 of the file", hash, "–")
	if !absent {
		row("verify", verify, fmt.Sprintf("%.0f", rss))
		s.Measure("audit_verify_over_sha256", verify/hash)
	}
	s.Table(t)
	why := ""
	if s.bundled() < maxBundled {
		why = shorterLog
	}
	s.record("audit_export_1m_s", export/1e3, why)
	if absent {
		why = "no-binary"
		s.SkipFigure("audit_verify_over_sha256", why)
		fmt.Fprintf(s.Out, "%s is not there: build it with make, or name it with --binary.\n\n", s.program)
	}
	s.record("audit_verify_1m_s", verify/1e3, why)
	s.record("audit_verify_rss_mb", rss, why)
	return nil
}

func (s *measurement) export(ctx context.Context, path string) (err error) {
	to := s.bundled()
	p, err := s.log.service.Export(ctx, s.log.reader("POST /v1/audit/exports"), s.log.tenant, auditlog.Range{To: &to}, nil)
	if err != nil {
		return err
	}
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	w := bufio.NewWriterSize(f, 1<<20)
	if err := p.Write(ctx, w); err != nil {
		return err
	}
	return errors.Join(w.Flush(), f.Sync())
}

// verify times SHA-256 and the program's verification on one core, and measures the program's memory. Error:
// fs.ErrNotExist if the program is missing.
func (s *measurement) verify(ctx context.Context, path, policy string) (hash, verify, rss float64, err error) {
	err = machine.Confine(1, func() error {
		for range 2 { // the first brings the file into the page cache
			var err error
			if hash, err = machine.Wall(func() error { return hashed(path) }); err != nil {
				return err
			}
		}
		if _, err := os.Stat(s.program); err != nil {
			return err
		}
		verify, err = machine.Wall(func() (err error) {
			rss, err = machine.Peak(ctx, s.program, "audit", "verify", path, "--trust", policy)
			return err
		})
		return err
	})
	return hash, verify, rss, err
}

func hashed(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.CopyBuffer(struct{ io.Writer }{sha256.New()}, struct{ io.Reader }{f}, make([]byte, 1<<20))
	return err
}

func proofFigures() []figure.Figure {
	return []figure.Figure{figure.Info("audit_proof_us", "us", 0), figure.Info("audit_proof_verify_us", "us", 1)}
}

// proofs creates and verifies inclusion proofs.
func (s *measurement) proofs(ctx context.Context) error {
	log := s.log.view()
	h, err := log.Head()
	if err != nil {
		return err
	}
	root, err := audit.Root(h.Size, log)
	if err != nil {
		return err
	}
	var made, verified []float64
	for range s.ifQuick(300, 2000) {
		if err := ctx.Err(); err != nil {
			return err
		}
		seq := s.log.teller.Random.Int64N(h.Size)
		begin := time.Now()
		leaf, err := log.Leaf(seq)
		if err != nil {
			return err
		}
		proof, err := audit.InclusionProof(h.Size, seq, log)
		if err != nil {
			return err
		}
		between := time.Now()
		if err := audit.VerifyInclusion(leaf, seq, h.Size, proof, root); err != nil {
			return err
		}
		verified = append(verified, microseconds(time.Since(between)))
		made = append(made, microseconds(between.Sub(begin)))
	}
	t := figure.Table{TerminalOnly: true, Title: fmt.Sprintf("Inclusion proofs in a log of %d", h.Size), Head: []string{"what", "p50 µs", "p95 µs"},
		Note: fmt.Sprintf("Of %d events anywhere in the log. Made from the event and its proof, read from the files and the state, some of it "+
			"from the page cache.", len(made))}
	for _, row := range []struct {
		name string
		us   []float64
	}{{"make", made}, {"verify", verified}} {
		t.Add(row.name, fmt.Sprintf("%.1f", figure.Percentile(row.us, 50)), fmt.Sprintf("%.1f", figure.Percentile(row.us, 95)))
	}
	s.Table(t)
	s.Measure("audit_proof_us", figure.Percentile(made, 50))
	s.Measure("audit_proof_verify_us", figure.Percentile(verified, 50))
	return nil
}
