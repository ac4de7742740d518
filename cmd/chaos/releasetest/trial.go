// Package releasetest tries a release as a bank meets it. The bank runs the previous release with data of every
// kind, upgrades, uses the new features on the same customers, and loses its site. It uses only the packages, the
// manual's commands and the API.
//
// The steps read like a test: a helper that fails ends its step. Folders of this host, which all servers mount,
// stand in for the bank's file servers and its network HSM.
package releasetest

import (
	"context"
	"fmt"
	"time"

	"gatehouse/cmd/chaos/installtest"
	"gatehouse/cmd/chaos/testbed"
)

// stepLimit ends a step that hangs. It is no goal: the slowest step takes a few minutes on a busy machine.
const stepLimit = 20 * time.Minute

// Config configures a trial.
type Config struct {
	Bed *testbed.Bed
	// Boot boots another bare server in Bed.
	Boot             func(context.Context, ...testbed.Share) (*installtest.Server, error)
	Dir              string // for the shared folders
	Samples          string // the folder with the sample portraits
	Earlier, Current []byte // the Debian packages of the previous release and of this one
	// Upgrade takes the servers to this release, under a load that it sends with the API key.
	Upgrade func(ctx context.Context, servers []*installtest.Server, key string) error
	Tell    func(format string, args ...any)
}

// Result holds the figures of a trial that has passed.
type Result struct {
	// ComparedAfterUpgrade and ComparedAfterPromotion count the values that were read twice, and were the same.
	ComparedAfterUpgrade, ComparedAfterPromotion int
	// Recovery is the time from the loss of the site until the standby has shown all data, and decided a verification.
	Recovery time.Duration
}

// trial is the state of a run.
type trial struct {
	Config
	Result
	ctx context.Context // of the current step

	shares   []testbed.Share
	primary  []*installtest.Server
	standby  *installtest.Server
	joined   *installtest.Server // the second server of the standby's site
	office   *installtest.Server // the server on which the staff run their commands, and keep their files
	receiver *receiver

	first, second *bank // the first operates the cluster
	sandbox       sandbox
	reads         []string       // commands whose output must survive
	recorded      map[string]any // their output
	pictures      []picture
}

// Run runs the trial, and stops at the first step that fails.
func Run(ctx context.Context, c Config) (Result, error) {
	t := &trial{Config: c, first: &bank{name: "first"}, second: &bank{name: "second"}}
	defer func() {
		if t.receiver != nil {
			t.receiver.close()
		}
	}()
	for _, step := range []struct {
		done string
		run  func()
	}{
		{"three servers run the previous release", t.formCluster},
		{"two tenants have staff, rules, customers, lists, blocklists, holds and an erasure", t.populateBanks},
		{"a test tenant has every outcome", t.populateSandbox},
		{"the backup is enabled, and the keys are being rotated", t.protectCluster},
		{"auditors have verified their first bundles", t.beginAudits},

		{"the cluster is upgraded, and the old data reads the same", t.upgrade},
		{"the upgrade is finalised, and the old data reads the same", t.finalise},
		{"work from before the upgrade is finished", t.finishOldWork},
		{"the models are migrated, and the old faces are found", t.migrateModels},

		{"the nodes unseal with the HSM, and a tenant has its own key", t.adoptHSM},
		{"the customers have used a capture link and a chip", t.captureCustomers},
		{"screening alerts are judged", t.screenCustomers},
		{"the pictures have moved to the storage tier", t.enableTier},
		{"the reports have the old and the new sessions", t.writeReports},
		{"the manual is in the package and on the nodes", t.readManual},
		{"the cluster is back after a power failure", t.cyclePower},

		{"a standby follows the backup", t.installStandby},
		{"a customer is erased", t.eraseCustomer},
		{"auditors have verified new bundles with their policies and state files from before the upgrade", t.continueAudits},
		{"the site is lost, and the standby has taken over", t.loseSite},
		{"the erased customers stay erased, and everything else is there", t.checkNewSite},
		{"auditors have followed the logs into the new epoch", t.auditNewSite},
		{"another server has joined the new site", t.growNewSite},
		{"the old site is fenced", t.restartOldSite},
		{"the second site is lost too, and a bare server is restored from the backup", t.restoreFromBackup},
	} {
		if err := t.runStep(ctx, step.run); err != nil {
			return Result{}, fmt.Errorf("failed before %q: %w", step.done, err)
		}
		t.Tell("%s", step.done)
	}
	return t.Result, nil
}

// failure is the panic with which must ends a step.
type failure struct{ error }

func (t *trial) runStep(ctx context.Context, step func()) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	defer func() {
		switch p := recover().(type) {
		case nil:
		case failure:
			err = p.error
		default:
			panic(p)
		}
	}()
	t.ctx = ctx
	step()
	return nil
}

// must ends the step if err is not nil.
func must(err error) {
	if err != nil {
		panic(failure{err})
	}
}

// require ends the step unless ok.
func require(ok bool, format string, args ...any) {
	if !ok {
		must(fmt.Errorf(format, args...))
	}
}
