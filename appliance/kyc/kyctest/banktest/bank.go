// Package banktest runs the real use cases and the real pipeline of an ordinary tenant on a kyctest.Cluster. A test
// says what each picture shows, and the measurements are simulated from that.
//
// It must never run a model or leave work to the background: when a method returns, all its effects are in the state.
// Methods fail the test on an error, unless they return one.
package banktest

import (
	"context"
	"errors"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc"
	"gatehouse/appliance/kyc/connector"
	"gatehouse/appliance/kyc/faces"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/measurement"
	"gatehouse/appliance/kyc/models"
	"gatehouse/appliance/kyc/packs"
	"gatehouse/appliance/kyc/policy"
	"gatehouse/appliance/kyc/ruleset"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/verification"
	"gatehouse/appliance/kyc/verification/jobs"
	"gatehouse/engine/enginetest"
	"gatehouse/store/command"
)

// Bank is the tenant kyctest.Bank with its services and staff.
type Bank struct {
	kyc.Services
	Cluster *kyctest.Cluster

	// Officer and SecondOfficer are two members of compliance.
	Operator, Reviewer, Officer, SecondOfficer access.Caller

	// OnStage, if not nil, gets the duration of each stage of the pipeline.
	OnStage func(stage string, seconds float64)
	// Vector, if not nil, returns the unit vector of a picture's face, in place of white noise.
	Vector func(Picture) []float32

	t         testing.TB
	pipeline  *verification.Pipeline
	galleries *faces.Manager
	shots     atomic.Int64 // the number of pictures taken
}

// New returns a bank without customers, with the default settings and rules.
func New(t testing.TB) *Bank { return On(t, kyctest.New(t)) }

// Migrated returns the bank of an earlier release's cluster, once that is finalised and migrated as in a maintenance window.
func Migrated(t testing.TB, old *kyctest.Cluster) *Bank {
	t.Helper()
	b := On(t, old)
	b.shots.Store(1 << 32) // a repeated picture would count as a replay
	old.Do(command.Type_FINALISE, "", &command.Finalise{Version: command.OldestServed})
	require.NoError(t, b.CatchUp(t.Context()), "migrating")
	return b
}

// On returns the bank of a cluster.
func On(t testing.TB, cluster *kyctest.Cluster) *Bank {
	t.Helper()
	b := &Bank{
		Cluster:       cluster,
		Operator:      Staff("operator", access.Operator),
		Reviewer:      Staff("reviewer", access.Reviewer),
		Officer:       Staff("officer", access.Compliance),
		SecondOfficer: Staff("second_officer", access.Compliance),
		t:             t,
	}
	var err error
	b.Policies, err = policy.New(policy.Config{Backend: b.Cluster.Store.Backend, Models: packs.Fixed(enginetest.Shared(t)), Webhooks: noWebhooks{}})
	require.NoError(t, err, "creating the policies")
	b.start()
	t.Cleanup(b.stop)
	return b
}

// Restart drops what the services have in memory, as is needed after the state was replaced. It keeps the compiled
// rules, because compiling takes longer than many verifications.
func (b *Bank) Restart() {
	b.stop()
	b.start()
}

// CatchUp does what the leader does about findings and records in the background: the migrations, and the follow-ups.
func (b *Bank) CatchUp(ctx context.Context) error {
	if err := b.Cluster.Store.Walks.Finish(ctx, b.Standing.Migrations(func() bool { return true })); err != nil {
		return err
	}
	return b.Standing.Work(ctx)
}

func (b *Bank) stop() {
	b.Screening.Drop()
	b.Subjects.Directory.Drop()
	b.galleries.Drop()
}

func (b *Bank) start() {
	t, store, policies := b.t, b.Cluster.Store, b.Policies
	engine := enginetest.Shared(t) // It supplies the calibration, and loads no model.
	reader := pictureReader{b, packs.Fixed(engine), store}
	rules, err := ruleset.Default()
	require.NoError(t, err, "compiling the default rules")
	pool, err := jobs.New(jobs.Config{Dir: filepath.Join(b.Cluster.Dir, "jobs"), Workers: 1, Limit: 100})
	require.NoError(t, err, "creating the job pool")
	galleries := b.loadGalleries(reader.packs, policies)

	b.Services, b.pipeline = kyc.New(kyc.Config{
		Store:     store,
		Engine:    engine,
		Models:    fixedPacks{set: reader.packs},
		Verifier:  measurement.New(engine, rules, b.Cluster.Now).WithScenes(reader.scene),
		Policies:  policies,
		Galleries: galleries,
		Screening: screening.New(screening.Config{
			Backend:  store.Backend,
			Blobs:    store.Blobs,
			Copies:   store.Copies,
			Policies: policies,
			Results:  store,
			Leading:  func() bool { return true },
		}),
		Jobs:            pool,
		Nodes:           nodes{b.Cluster},
		Metrics:         metrics{b},
		Embedder:        reader,
		Connectors:      connector.New(connector.Config{Store: store}),
		Asker:           registry{},
		PrecheckTimeout: time.Hour,
		Fatal:           b.failOnDiskError,
	})
	b.galleries = galleries
	b.Standing.LoadFace = reader.loadFace
}

// Staff returns a member of the bank's staff who has stated a purpose.
func Staff(name string, roles ...access.Role) access.Caller {
	c := kyctest.Caller(kyctest.Bank, name, roles...)
	c.Purpose = "review"
	return c
}

func (b *Bank) loadGalleries(models packs.Source, policies *policy.Manager) *faces.Manager {
	store := b.Cluster.Store
	loaded := make(chan struct{})
	galleries := faces.NewManager(faces.ManagerConfig{
		State:    store.State,
		Keys:     store.Keys,
		Dir:      b.t.TempDir(),
		HasSpace: func(uint64) bool { return true },
		Spaces:   faces.SpacesOf(models),
		Workers:  1,
		FPIR:     policies.FPIR,
		Log:      store.Log,
		Rand:     store.Rand,
		Fatal:    b.failOnDiskError,
		Loaded:   func() { close(loaded) },
	})
	galleries.Load()
	<-loaded
	return galleries
}

func (b *Bank) failOnDiskError(err error) { b.t.Errorf("the disk has failed: %v", err) }

// fixedPacks offers one pack. The methods of a migration panic.
type fixedPacks struct {
	models.Packs
	set *packs.Set
}

func (p fixedPacks) Current() (*packs.Set, error) { return p.set, nil }

// worker is the node that gets every job. It does not exist, so that nothing is queued and Bank.Submit does the work.
const worker = "nod_worker"

// nodes implements kyc.Nodes.
type nodes struct{ *kyctest.Cluster }

func (nodes) Assign() string      { return worker }
func (nodes) TakesJobs() bool     { return false }
func (nodes) AssignOther() string { return worker }

// metrics passes the stages to Bank.OnStage, and drops the rest.
type metrics struct{ bank *Bank }

func (m metrics) ObserveStage(stage string, seconds float64) {
	if m.bank.OnStage != nil {
		m.bank.OnStage(stage, seconds)
	}
}

func (metrics) AddPictureBytes(int64)       {}
func (metrics) CountOutcome(string, string) {}

// noWebhooks refuses settings that list webhooks.
type noWebhooks struct{ policy.Webhooks }

func (noWebhooks) CheckAddress(address string) error {
	if address == RegistryURL {
		return nil
	}
	return errors.New("webhooks need a whole node")
}
