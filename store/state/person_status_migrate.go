package state

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"slices"
	"time"

	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/table"
)

// This file stores the statuses of the customers from before version 9, also those of a tenant that is imported from such a cluster.
// The tenant serves meanwhile, because a status that is not stored yet is computed.

// tenantToMigrate returns a tenant whose statuses are not all stored yet, or "".
func tenantToMigrate(r db.Scanner) (tenant string) {
	if !hasStatuses(r) {
		return ""
	}
	r.Scan(table.Tenants, nil, nil, func(k, _ []byte) bool {
		if one := string(k); !isBackfillDone(r, table.StatusesKey(one)) && storesStatuses(r, one) {
			tenant = one
		}
		return tenant == ""
	})
	return tenant
}

// migrateStatuses settles the next subjects of a tenant. It sends no webhook events, because nothing has happened to them.
func (a *applier) migrateStatuses() error {
	tenant := tenantToMigrate(a)
	if tenant == "" {
		return nil
	}
	a.isQuiet = true
	defer func() { a.isQuiet = false }()

	mark := table.StatusesKey(tenant)
	ids, more := a.keySuffixes(table.Subjects, table.TenantPrefix(tenant), string(a.Get(table.Meta, mark)), maxPerTick)
	settled := map[subjectKey]string{}
	for _, subject := range ids {
		settle := func() error {
			if err := cmp.Or(a.migrateCase(tenant, subject), a.catchUpOnCases(tenant, subject)); err != nil {
				return err
			}
			return a.settleStatus(subjectKey{tenant, subject}, settled)
		}
		if _, err := a.runIsolated(task{table.Subjects, table.Key(tenant, subject)}, settle); err != nil {
			return err
		}
	}

	if more {
		a.Put(table.Meta, mark, []byte(ids[len(ids)-1]))
	} else {
		a.Put(table.Meta, mark, nil)
	}
	return nil
}

// catchUpOnCases opens the cases that version 9 would have opened for a subject, or asks a follow-up for those that take keys.
func (a *applier) catchUpOnCases(tenant, subject string) error {
	u, err := db.Load[command.Subject](a, table.Subjects, table.Key(tenant, subject))
	if err != nil || u.ErasedNs != 0 {
		return err
	}
	switch isConfirmed, err := HasConfirmedFinding(a, u); {
	case err != nil:
		return err
	case isConfirmed: // a blocklist entry also learns whom it has reached
		a.requestFollowUp(tenant, subject)
	case u.Reauthentications > 0:
		a.RequestQuietFollowUp(tenant, subject)
	}
	if u.Person != "" || u.Relationship != RelationshipActive {
		return nil
	}

	seed := sha256.Sum256([]byte(a.Id + subject))
	report := &command.SetRelationship{Subject: subject, Report: id.New(id.Session, time.Unix(0, a.ProposedAtNs), bytes.NewReader(seed[:]))}
	_, err = a.logInTenant(tenant, func() (string, error) { return "", a.reportAccount(u, report, true) })
	return err
}

// HasConfirmedFinding reports whether a subject is a blocklist entry, or has confirmed fraud or a true match that is not accepted.
func HasConfirmedFinding(r db.Scanner, u *command.Subject) (has bool, err error) {
	if u.Blocked != "" {
		return true, nil
	}
	r.Scan(table.Findings, append(table.Key(u.Tenant, u.Id), 0), nil, func(k, _ []byte) bool {
		var f *command.Finding
		f, err = db.Load[command.Finding](r, table.Findings, k)
		has = f.GetState() == FindingConfirmed
		return !has && err == nil
	})
	if has || err != nil {
		return has, err
	}
	judged, err := loadJudgements(r, u.Tenant, []string{u.Id})
	return slices.ContainsFunc(judged, func(j Judged) bool { return j.Same && j.AcceptedIn == "" }), err
}

// IsHeldWithoutCase reports whether u is the first subject of a customer whose rows disagree: their approval stands beside their own
// alert or true match, and no case is open. The migration opens one.
func (v *View) IsHeldWithoutCase(u *command.Subject) (bool, error) {
	if u.Person != "" {
		return false, nil
	}
	computed, err := computeStatus(v, u)
	return computed.unexplained != "", err
}
