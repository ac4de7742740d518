package state

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"gatehouse/store/command"
)

func (c *checker) checkClients(tenant string) error {
	return c.eachRow(clients, tenantPrefix(tenant), func(k, v []byte) error {
		r := &command.Client{}
		if ok, err := c.decode(clients, k, v, r); !ok {
			return err
		}
		at := describeRow(clients, k)
		if err := c.expect(string(key(r.Tenant, r.Id)) == string(k), "client", at, "the session's key does not match its content"); err != nil {
			return err
		}
		for _, cred := range []struct {
			kind string
			hash []byte
		}{{byKey, r.Key}, {byCertificate, r.Certificate}} {
			if len(cred.hash) == 0 {
				continue
			}
			owner := string(c.get(credentials, key(cred.kind, string(cred.hash))))
			if r.RevokedNs != 0 { // another client may have the same credential by now
				continue
			}
			if err := c.expect(owner == string(k), "client", at, "the client's %s is missing from the credential index", cred.kind); err != nil {
				return err
			}
		}
		return nil
	})
}

func (c *checker) checkCredentials() error {
	return c.eachRow(credentials, nil, func(k, v []byte) error {
		parts, owner := splitKey(k, 2), splitKey(v, 2)
		r := loadOrNil[command.Client](c, clients, owner...)
		hashes := keyHashes(r)
		if parts[0] == byCertificate {
			hashes = []string{string(r.GetCertificate())}
		}
		owned := r != nil && r.RevokedNs == 0 && slices.Contains(hashes, parts[1])
		return c.expect(owned, "client", describeRow(credentials, k), "the credential belongs to no client")
	})
}

func (c *checker) checkSubjects(tenant string) error {
	return c.eachRow(subjects, tenantPrefix(tenant), func(k, v []byte) error {
		r := &command.Subject{}
		if ok, err := c.decode(subjects, k, v, r); !ok {
			return err
		}
		at := describeRow(subjects, k)
		if err := c.expect(string(key(r.Tenant, r.Id)) == string(k), "subject", at, "the session's key does not match its content"); err != nil {
			return err
		}
		if r.ErasedNs != 0 {
			left := len(r.Key) + len(referencesOf(r)) + len(r.Sealed) + len(r.Notes) + len(r.Due)
			return c.expect(left == 0, "subject", at, "the subject was erased but still has data")
		}
		if r.Blocked != "" {
			b := loadOrNil[command.Blocked](c, blocked, tenant, r.Blocked)
			return c.expect(b.GetSubject() == r.Id, "subject", at, "the subject's blocklist entry is missing or belongs to another subject")
		}
		if r.List != "" {
			of := slices.ContainsFunc(listVersions(loadOrNil[command.List](c, lists, tenant, r.List)),
				func(v *command.ListVersion) bool { return v.Subject == r.Id })
			return c.expect(of || c.isTrustPart(tenant, r.Id), "subject", at, "the subject's list is missing or belongs to another subject")
		}
		isMissing := func(index []byte) bool { return string(c.get(references, key(tenant, string(index)))) != r.Id }
		return c.expect(!slices.ContainsFunc(referencesOf(r), isMissing), "subject", at, "the subject is missing from the reference index")
	})
}

func (c *checker) checkReferences(tenant string) error {
	return c.eachRow(references, tenantPrefix(tenant), func(k, v []byte) error {
		r := loadOrNil[command.Subject](c, subjects, tenant, string(v))
		isRow := func(index []byte) bool { return string(key(tenant, string(index))) == string(k) }
		return c.expect(slices.ContainsFunc(referencesOf(r), isRow), "subject", describeRow(references, k), "no subject has that reference")
	})
}

func (c *checker) checkSessions(tenant string) error {
	return c.eachRow(sessions, tenantPrefix(tenant), func(k, v []byte) error {
		s := &command.Session{}
		if ok, err := c.decode(sessions, k, v, s); !ok {
			return err
		}
		at, has := describeRow(sessions, k), c.logged[s.Id]
		u := loadOrNil[command.Subject](c, subjects, tenant, s.Subject)
		row := func(t table, k []byte) bool { return c.get(t, k) != nil }
		isDecided := !IsMonitoring(s) && (s.State == Approved || s.State == Rejected || s.State == InReview || AwaitsRetake(s))
		for _, e := range []struct {
			ok   bool
			what string
		}{
			{string(key(s.Tenant, s.Id)) == string(k), "the session's key does not match its content"},
			{u != nil, "the session's subject is missing"},
			{IsPerson(u), "the session's subject belongs to a blocklist entry or a list"},
			{u == nil || (u.ErasedNs != 0) == (s.State == Erased) || row(deadlines, erasureDeadlineKey(u)) || s.DetachedNs != 0 && s.State == Erased,
				"only one of the session and its subject is erased"},
			{row(sessionsBySubject, key(tenant, s.Subject, s.Id)) == (s.DetachedNs == 0), "the session is missing from its subject's session index"},
			{has&created != 0, "the audit log has no creation event for the session"},
			{!isDecided || has&decided != 0, "the audit log has no decision for the session"},
			{isDecided == row(results, key(tenant, s.Id)), "the session has a result and no decision, or a decision and no result"},
			{isDecided || IsMonitoring(s) || !row(templates, key(tenant, s.Id)), "the session has a template and no decision"},
			{!IsMonitoring(s) || s.State == Erased || s.State != Approved && row(identities, k), "the monitoring record is approved or has no identity"},
			{s.State != InReview || row(cases, key(tenant, s.Id)) || !isBackfillDone(c, metaCasesMigrated), "the session is in review and has no case"},
			{(s.State == Submitted) == row(jobs, key(tenant, s.Id)), "the session is submitted but has no job, or has a job but is not submitted"},
			{(SimulatedOutcome(s) != "") == row(simulatedReviews, key(tenant, s.Id)), "the session's state does not match the table of simulated reviews"},
			{isCollecting(s) == row(deadlines, deadlineKey(s.ExpiresNs, deadlineExpire, s)),
				"the session is collecting evidence without a deadline, or has a deadline but is not collecting"},
			{s.State != Expired || len(s.Evidence) == 0 || row(deadlines, purgeDeadlineKey(s)) || mayLackDeadline(c, u, s.Id),
				"the session has expired but its evidence has no deletion deadline"},
			{!awaitsDiscard(s) || row(deadlines, discardDeadlineKey(s)) || mayLackDeadline(c, u, s.Id),
				"the session is decided but the evidence to discard has no deletion deadline"},
			{s.State != Erased || len(s.Evidence)+len(s.Metadata)+len(s.Expected) == 0, "the session was erased and has evidence or metadata"},
			{s.State != Erased || s.Challenge == nil, "the session was erased and has a challenge"},
			{isCollecting(s) || len(s.Challenge.GetRunning()) == 0, "the session is closed and has a running challenge"},
			{hasValidMetadata(s) && !slices.ContainsFunc(s.Pairs, func(m []byte) bool { return !row(metadata, metadataKey(s, m)) }),
				"the session is missing from the metadata index"},
		} {
			if err := c.expect(e.ok, "session", at, "%s", e.what); err != nil {
				return err
			}
		}
		return c.checkEvidence(tenant, s.Id, s.Evidence)
	})
}

func (c *checker) checkEvidence(tenant, session string, all []*command.Evidence) error {
	for _, e := range all {
		at := tenant + "/" + session + "/" + e.Id
		if err := c.expect(string(c.get(blobs, key(e.Blob))) == string(key(tenant, session)), "evidence", at,
			"the evidence object %s is not registered to the session", e.Blob); err != nil {
			return err
		}
		if c.blob == nil || c.get(tiered, key(e.Blob)) != nil {
			continue
		}
		if err := c.blob(e.Blob); err != nil {
			if err := c.addFinding("evidence", at, "cannot verify evidence object %s: %v", e.Blob, err); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *checker) checkSubjectIndex(tenant string) error {
	return c.eachRow(sessionsBySubject, tenantPrefix(tenant), func(k, _ []byte) error {
		parts := splitKey(k, 3)
		s := loadOrNil[command.Session](c, sessions, tenant, parts[2])
		return c.expect(s.GetSubject() == parts[1] && s != nil, "session", describeRow(sessionsBySubject, k), "the subject has no such session")
	})
}

func (c *checker) checkMetadata(tenant string) error {
	prefix := tenantPrefix(tenant)
	return c.eachRow(metadata, prefix, func(k, _ []byte) error {
		at := k[len(prefix):]
		if len(at) <= sha256.Size {
			return c.addFinding("row", describeRow(metadata, k), "the metadata index key has no session id")
		}
		s := loadOrNil[command.Session](c, sessions, tenant, string(at[sha256.Size:]))
		has := slices.ContainsFunc(s.GetPairs(), func(m []byte) bool { return bytes.Equal(m, at[:sha256.Size]) })
		return c.expect(has, "session", describeRow(metadata, k), "the session has no such metadata")
	})
}

func (c *checker) checkResults(tenant string) error {
	return c.eachRow(results, tenantPrefix(tenant), func(k, v []byte) error {
		if ok, err := c.decode(results, k, v, &command.Result{}); !ok {
			return err
		}
		session, _, earlier := bytes.Cut(k[len(tenant)+1:], []byte{0})
		if earlier && c.get(results, key(tenant, string(session))) == nil {
			return c.addFinding("session", describeRow(results, k), "the session has an earlier result but no current result")
		}
		return c.expect(c.get(sessions, key(tenant, string(session))) != nil, "session", describeRow(results, k), "there is no such session")
	})
}

func (c *checker) checkOpenings(tenant string) error {
	return c.eachRow(openings, tenantPrefix(tenant), func(k, _ []byte) error {
		parts := splitKey(k, 4)
		u := loadOrNil[command.Subject](c, subjects, tenant, parts[1])
		if err := c.expect(u != nil && (u.ErasedNs == 0 || c.get(deadlines, erasureDeadlineKey(u)) != nil),
			"subject", describeRow(openings, k), "the opening belongs to a missing or erased subject"); err != nil {
			return err
		}
		sealed := parts[3] < uint64Key(loadOrNil[command.Head](c, heads, parts[2]).GetSealed())
		return c.expect(sealed || c.get(leaves, key(parts[2], parts[3])) != nil, "log", describeRow(openings, k), "the opening's audit leaf is missing")
	})
}

func (c *checker) checkJobs() error {
	return c.eachRow(jobs, nil, func(k, _ []byte) error {
		s := loadOrNil[command.Session](c, sessions, splitKey(k, 2)...)
		return c.expect(s.GetState() == Submitted, "session", describeRow(jobs, k), "the job has no submitted session")
	})
}

func (c *checker) checkBlobs() error {
	return c.eachRow(blobs, nil, func(k, v []byte) error {
		all := slices.Concat(loadOrNil[command.Session](c, sessions, splitKey(v, 2)...).GetEvidence(),
			loadOrNil[command.Case](c, cases, splitKey(v, 2)...).GetEarlier(), BlockedEvidence(loadOrNil[command.Blocked](c, blocked, splitKey(v, 2)...)))
		named := slices.ContainsFunc(all, func(e *command.Evidence) bool { return e.Blob == string(k) })
		if l := loadOrNil[command.List](c, lists, splitKey(v, 2)...); l != nil {
			named = slices.ContainsFunc(listFiles(l), func(f *command.ListFile) bool { return f.Blob == string(k) })
		}
		named = named || c.isTrustPart(splitKey(v, 2)[0], string(k))
		return c.expect(named || c.isPackBlob(string(k)), "evidence", describeRow(blobs, k), "no evidence or list refers to the blob")
	})
}

func (c *checker) checkDeadlines() error {
	return c.eachRow(deadlines, nil, func(k, _ []byte) error {
		if len(k) < 8 {
			return c.addFinding("row", describeRow(deadlines, k), "the deadline's key has no time")
		}
		parts := splitKey(k[8:], 3)
		s := loadOrNil[command.Session](c, sessions, parts[1], parts[2])
		ok := c.isValidUserDeadline(k, parts)
		switch {
		case parts[0] == deadlineBacklogBatch:
			ok = c.get(backlogs, key(parts[1], parts[2])) != nil
		case parts[0] == deadlineRetention, parts[0] == deadlineReschedule: // a load test's subject may be deleted before its deadline
			ok = c.get(subjects, key(parts[1], parts[2])) != nil || loadOrNil[command.Tenant](c, tenants, parts[1]).GetTest() == LoadTestTenant
		case parts[0] == deadlineErase:
			ok = loadOrNil[command.Subject](c, subjects, parts[1], parts[2]) != nil
		case parts[0] == deadlineShorten:
			r := loadOrNil[command.Retention](c, retentions, parts[1])
			ok = r != nil && r.FromNs != 0 && string(periodsDeadlineKey(parts[1], r)) == string(k)
		case parts[0] == deadlineHold:
			u, object, err := resolveHoldTarget(c, parts[1], parts[2])
			var h *command.Hold
			if err == nil {
				h = loadOrNil[command.Hold](c, holds, parts[1], personID(u), object)
			}
			ok = h != nil && string(holdDeadlineKey(h)) == string(k)
		case parts[0] == deadlineLoadTest:
			t := loadOrNil[command.Tenant](c, tenants, parts[1])
			ok = t.GetTest() == LoadTestTenant
		case parts[0] == deadlinePromote, parts[0] == deadlineDiscard: // they do nothing if the session has changed
			ok = true
		case s == nil:
		case parts[0] == deadlineExpire:
			ok = isCollecting(s) && string(deadlineKey(s.ExpiresNs, deadlineExpire, s)) == string(k)
		case parts[0] == deadlinePurge:
			ok = s.State == Expired || s.State == Erased
		case parts[0] == deadlineFace:
			t := loadOrNil[command.Template](c, templates, parts[1], parts[2])
			ok = t != nil && enrolmentTable(t.Enrolled) == applicants && string(faceDeadlineKey(parts[1], t)) == string(k)
		case parts[0] == deadlineCase:
			r := loadOrNil[command.Case](c, cases, parts[1], parts[2])
			ok = r != nil && r.State == CaseOpen && !r.Late && string(caseDeadlineKey(r)) == string(k)
		}
		return c.expect(ok, "session", describeRow(deadlines, k), "the deadline matches no row")
	})
}

func (c *checker) checkIdempotencyKeys() error {
	err := c.eachRow(replays, nil, func(k, v []byte) error {
		r := &command.Replay{}
		if ok, err := c.decode(replays, k, v, r); !ok {
			return err
		}
		return c.expect(c.get(replaysByTime, append([]byte(uint64Key(uint64(r.AtNs))), k...)) != nil, "replay", describeRow(replays, k),
			"the idempotency key is missing from the expiry index")
	})
	if err != nil {
		return err
	}
	return c.eachRow(replaysByTime, nil, func(k, _ []byte) error {
		if len(k) < 8 {
			return c.addFinding("row", describeRow(replaysByTime, k), "the deadline's key has no time")
		}
		r := loadOrNil[command.Replay](c, replays, string(k[8:]))
		return c.expect(r != nil && uint64Key(uint64(r.AtNs)) == string(k[:8]), "replay", describeRow(replaysByTime, k),
			"the expiry entry matches no idempotency key")
	})
}
