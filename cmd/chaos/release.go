package main

import (
	"context"
	"time"
)

// release is the state of a trial of the release. Folders of this host, which all servers mount, stand in for the
// bank's file servers and its network HSM.
type release struct {
	current  []byte // the Debian package of this release
	standby  *server
	joined   *server // the second server of the standby's site
	receiver *receiver

	first, second *bank // the first operates the cluster
	sandbox       sandbox
	legacy        legacy
	reads         []string       // commands whose output must survive
	recorded      map[string]any // their output
	pictures      []picture

	// comparedAfterUpgrade and comparedAfterPromotion count the values that were read twice, and were the same.
	comparedAfterUpgrade, comparedAfterPromotion int
	// recovery is the time from the loss of the site until the standby has shown all data, and decided a verification.
	recovery time.Duration
}

// tryRelease has a bank run the previous release with data of every kind, upgrade, use the new features on the same
// customers, and lose its site.
func (t *trial) tryRelease(ctx context.Context) error {
	t.first, t.second = &bank{name: "first"}, &bank{name: "second"}
	defer func() {
		if t.receiver != nil {
			t.receiver.close()
		}
	}()
	err := t.runSteps(ctx, []step{
		{"three servers run the previous release", t.formCluster},
		{"two tenants have staff, rules, customers, lists, blocklists, holds and an erasure", t.populateBanks},
		{"a test tenant has every outcome", t.populateSandbox},
		{"a tenant has customers from a file, an open alert and a rejected forgery", t.populateLegacy},
		{"the backup is enabled, and the keys are being rotated", t.protectCluster},
		{"auditors have verified their first bundles", t.beginAudits},

		{"the cluster is upgraded, and the old data reads the same", t.upgrade},
		{"the upgrade is finalised, and the old data reads the same", t.finalise},
		{"work from before the upgrade is finished", t.finishOldWork},
		{"the old forgery is a finding, and an imported customer has a face", t.useFindings},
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
	})
	if err != nil {
		return err
	}
	t.figures.info("release_compared_after_upgrade", float64(t.comparedAfterUpgrade), "values")
	t.figures.info("release_compared_after_promotion", float64(t.comparedAfterPromotion), "values")
	t.figures.goal("release_site_recovery", seconds(t.recovery), "s", "<=", (5 * time.Minute).Seconds())
	return nil
}
