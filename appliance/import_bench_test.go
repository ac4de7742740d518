package appliance_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance"
	"gatehouse/appliance/appliancetest"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/imports"
	"gatehouse/store/state"
)

// importBench verifies and imports the people of a folder on one node.
type importBench struct {
	*testing.B
	people             []string
	operator, officer  *appliancetest.Client
	plan               *imports.Plan
	of                 string
	verified, imported atomic.Int64
}

// BenchmarkImportBesideVerifications compares the CPU time of an imported photograph with that of a verification. It then sends
// verifications at half the node's capacity, at the same random times without and with an import.
func BenchmarkImportBesideVerifications(b *testing.B) {
	people, _ := filepath.Glob(filepath.Join(os.Getenv("PILOT_PEOPLE"), "*", "selfie.jpg"))
	if len(people) < 2 {
		b.Skip("set PILOT_PEOPLE to a folder with one subfolder per person")
	}
	bank := appliancetest.Start(b, appliancetest.Config(func(c *appliance.Config) { c.Engine.Runtime.Cache = nil })).Tenant(b)
	m := &importBench{B: b, people: people[:len(people)/2], operator: bank.Key(b, access.Operator), officer: bank.NewKey(b, access.Compliance)}
	m.approve(people[len(people)/2:], bank.NewKey(b, access.Compliance))
	m.verify()

	saturate := func(senders int, do func()) (rate, cpu float64) {
		ctx, cancel := context.WithTimeout(b.Context(), 20*time.Second)
		defer cancel()
		return m.repeat(ctx, senders, do)
	}
	capacity, perVerification := saturate(4, m.verify)
	alone, perRow := saturate(8, m.importRow)
	b.Logf("alone: %.2f verifications a second, %.3f CPU s each; %.2f rows a second, %.3f CPU s each", capacity, perVerification, alone, perRow)

	without := m.p95(capacity / 2)
	ctx, cancel := context.WithCancel(b.Context())
	var with time.Duration
	go func() {
		defer cancel()
		with = m.p95(capacity / 2)
	}()
	beside, _ := m.repeat(ctx, 8, m.importRow)
	b.Logf("p95 at half load: %v without an import, %v with one of %.2f rows a second", without, with, beside)
}

func (m *importBench) approve(photographs []string, second *appliancetest.Client) {
	file := &customerfile.File{}
	for i := range state.IndexedImport - 1 {
		file.Customers = append(file.Customers, customerfile.Customer{
			Reference: fmt.Sprint("K-", i),
			Names:     []string{"Anna Eriksson"},
			History:   &customerfile.History{Selfie: photographs[i%len(photographs)]},
		})
	}
	var err error
	m.plan, err = imports.NewPlan(m.Context(), nil, file, os.ReadFile, time.Now(), func(int, int) {})
	require.NoError(m, err)
	change := map[string]any{"step": "propose", "files": m.plan.Files, "legal_basis": "contract"}
	m.of = m.officer.Do(m, "POST", "/v1/customer-imports", appliancetest.JSON(change)).Want(m, 200).Text(m, "id")
	change["step"], change["import"] = "approve", m.of
	second.Do(m, "POST", "/v1/customer-imports", appliancetest.JSON(change)).Want(m, 200)
}

func (m *importBench) importRow() {
	s, err := m.plan.Submission(m.of, int(m.imported.Add(1)))
	require.NoError(m, err)
	var parts []appliancetest.Part
	for name, content := range map[string][]byte{"row": s.Row, "import": []byte(s.Import), "proof": []byte(s.Proof), "selfie": s.Pictures["selfie"]} {
		parts = append(parts, appliancetest.Part{Name: name, Bytes: content})
	}
	answer := m.officer.Do(m, "PUT", "/v1/customer-imports/rows", appliancetest.Form(m, parts...)).Want(m, 200)
	require.Equal(m, "photograph", answer.Text(m, "face"), "the imported face")
}

func (m *importBench) verify() {
	i := int(m.verified.Add(1)) % len(m.people)
	selfie, err := os.ReadFile(m.people[i])
	require.NoError(m, err)
	document, err := os.ReadFile(filepath.Join(filepath.Dir(m.people[i]), "document.jpg"))
	require.NoError(m, err)
	form := appliancetest.VerificationFormOf(m, fmt.Sprint("L-", i), document, selfie)
	m.operator.Decided(m, m.operator.Do(m, "POST", "/v1/verifications?wait=30s", form))
}

// repeat calls do until ctx is done, and returns the calls a second and the process's CPU seconds for each.
func (m *importBench) repeat(ctx context.Context, senders int, do func()) (rate, cpu float64) {
	used := func() float64 {
		var u syscall.Rusage
		require.NoError(m, syscall.Getrusage(syscall.RUSAGE_SELF, &u))
		return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
	}
	began, before := time.Now(), used()
	var calls atomic.Int64
	var all sync.WaitGroup
	for range senders {
		all.Go(func() {
			for ; ctx.Err() == nil; calls.Add(1) {
				do()
			}
		})
	}
	all.Wait()
	n := float64(calls.Load())
	return n / time.Since(began).Seconds(), (used() - before) / n
}

func (m *importBench) p95(rate float64) time.Duration {
	random, took := rand.New(rand.NewPCG(1, 2)), make([]time.Duration, 100)
	var all sync.WaitGroup
	for i := range took {
		time.Sleep(time.Duration(random.ExpFloat64() / rate * float64(time.Second)))
		all.Go(func() {
			began := time.Now()
			m.verify()
			took[i] = time.Since(began)
		})
	}
	all.Wait()
	slices.Sort(took)
	return took[len(took)*95/100-1]
}
