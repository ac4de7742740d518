package state

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"iter"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/audit"
	"gatehouse/store/audit/segment"
	"gatehouse/store/command"
)

// maxFindings is the number of findings at which a check stops.
const maxFindings = 1000

// Finding describes one inconsistency in the state.
type Finding struct {
	// Kind is one of file, row, tenant, log, anchor, client, subject, session, evidence, enrolment,
	// blocklist, replay, member, invitation, webhook, case, user, provider, policy and list.
	Kind  string `json:"kind"`
	Where string `json:"where"`
	What  string `json:"what"`
}

func (f Finding) String() string { return f.Kind + " " + f.Where + ": " + f.What }

var errTooManyFindings = errors.New("too many findings")

// Check verifies the invariants of the state: the tables agree with each other, each audit log is complete in
// the state and its segment files, its Merkle tree recomputes, and blob (if not nil) finds every object that
// evidence refers to. It blocks Apply, so it is meant for a node that is not serving. It stops after 1,000
// findings. Errors: ErrUnusable, or the context's.
func (s *State) Check(ctx context.Context, blob func(name string) error, progress func(done, total int)) ([]Finding, error) {
	c := &checker{ctx: ctx, blob: blob, progress: progress, segments: s.segments, decodeLeaf: s.decodeLeaf}
	err := s.ReadChecked(func(fault error) error { return c.addFinding("file", "", "%v", fault) }, c.run)
	if errors.Is(err, errTooManyFindings) {
		err = nil
	}
	return c.findings, err
}

// checker holds the state of a running consistency check.
type checker struct {
	*tableReader
	ctx         context.Context
	blob        func(name string) error
	progress    func(done, total int)
	done, total int
	findings    []Finding
	segments    *segment.Store
	decodeLeaf  func([]byte) (*audit.Leaf, error)
	logged      map[string]sessionEvents           // what the current tenant's audit log records about each session
	importing   map[string]bool                    // the tenants of unfinished imports
	deleted     map[string]*command.TenantDeletion // by tenant
}

// sessionEvents is the set of events that the audit log has for a session.
type sessionEvents uint8

const (
	created sessionEvents = 1 << iota
	decided
)

func (c *checker) run(r *tableReader) (err error) {
	c.tableReader, c.total = r, r.countRows()
	if c.get(meta, metaFound) == nil {
		return c.checkEmpty()
	}
	c.findDeletedTenants()
	if err := c.findImports(); err != nil {
		return err
	}
	if err := c.checkRowOwners(); err != nil {
		return err
	}
	if err := c.checkHSMLogins(); err != nil {
		return err
	}
	// The system log holds the anchors, so it is checked first.
	anchors := map[string][]anchorRecord{}
	for epoch := range c.epochs() {
		of, err := c.checkLog(logRowName(audit.System, epoch), nil)
		if err != nil {
			return err
		}
		for row, more := range of { // a closed log may be anchored by a later epoch
			anchors[row] = append(anchors[row], more...)
		}
	}
	err = c.eachRow(tenants, nil, func(k, v []byte) error {
		r := &command.Tenant{}
		ok, err := c.decode(tenants, k, v, r)
		if ok {
			err = c.expect(r.Id == string(k), "tenant", describeRow(tenants, k), "the tenant's key does not match its content")
		}
		if ok && err == nil {
			err = c.checkHSMKey(r)
		}
		if err != nil {
			return err
		}
		return c.checkTenant(string(k), anchors)
	})
	if err != nil {
		return err
	}
	for _, do := range []func() error{c.checkCredentials, c.checkJobs, c.checkSimulatedReviews, c.checkBlobs, c.checkTier, c.checkPackFiles, c.checkDeadlines,
		c.checkStandbys,
		c.checkIdempotencyKeys, c.checkMembers, c.checkInvitations, c.checkClusterKeys, c.checkErasures, c.checkShardRotations, c.checkModels} {
		if err := do(); err != nil {
			return err
		}
	}
	c.advanceProgress(c.total - c.done)
	return nil
}

// checkEmpty checks that a cluster that was never bootstrapped has no rows.
func (c *checker) checkEmpty() error {
	for t := meta + 1; t < tableCount; t++ {
		if k := c.uncheckedKey(t, nil); k != nil {
			if err := c.addFinding("row", describeRow(t, k), "the row exists although the cluster's bootstrap record is missing"); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkRowOwners checks that every row belongs to an existing tenant.
func (c *checker) checkRowOwners() error {
	for _, t := range []table{clients, subjects, references, sessions, sessionsBySubject, results, templates, enrolments, applicants, links, metadata, removals,
		blocked, openings, heads, leaves, hashes, cosignatures, webhooks, outbox, abandonedEvents, backlogs, cases, queue, claims, queueCounts, users,
		userNames, logins, signinBackoffs, providers, retentions, holds, policies, policyStatuses, quotas, usages, lists,
		judgements, identities, raisedHits, screeningRecords, shards, statistics, findings, sharers, revisions, followUps, customerImports, erasedReferences,
		persons} {
		for k := c.uncheckedKey(t, nil); k != nil; {
			first, _, _ := bytes.Cut(k, []byte{0})
			if c.isBeingImported(t, k, nil) {
				k = c.uncheckedKey(t, append(bytes.Clone(first), 1))
				continue
			}
			owner := first
			system := t == heads || t == leaves || t == hashes || t == cosignatures
			if system {
				log, _, _ := parseLogRowName(string(first))
				if err := c.expect(c.isKnownLog(string(first)), "log", describeRow(t, k), "there is no such epoch"); err != nil {
					return err
				}
				owner = []byte(log)
			}
			if c.get(tenants, owner) == nil && !(system && string(owner) == audit.System) {
				if err := c.addFinding("tenant", describeRow(t, k), "there is no such tenant"); err != nil {
					return err
				}
			}
			k = c.uncheckedKey(t, append(bytes.Clone(first), 1))
		}
		// No other check reads an audit log that has no head.
		if t == leaves || t == hashes || t == cosignatures {
			if err := c.checkHeadsExist(t); err != nil {
				return err
			}
		}
	}
	return nil
}

// epochs iterates over all epochs of the audit logs.
func (c *checker) epochs() iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for epoch := uint64(1); epoch <= metaUint64(c, metaEpoch) && yield(epoch); epoch++ {
		}
	}
}

func (c *checker) checkHeadsExist(t table) error {
	for k := c.uncheckedKey(t, nil); k != nil; {
		log, _, _ := bytes.Cut(k, []byte{0})
		if c.get(heads, log) == nil && !c.isBeingImported(t, k, nil) {
			if err := c.addFinding("log", string(log), "the log's head is missing"); err != nil {
				return err
			}
		}
		k = c.uncheckedKey(t, append(bytes.Clone(log), 1))
	}
	return nil
}

func (c *checker) checkTenant(id string, anchors map[string][]anchorRecord) error {
	c.logged = map[string]sessionEvents{}
	logs := importedLogNames(loadOrNil[command.Tenant](c, tenants, id))
	for epoch := range c.epochs() {
		logs = append(logs, logRowName(id, epoch))
	}
	for _, row := range logs {
		if _, err := c.checkLog(row, anchors[row]); err != nil {
			return err
		}
	}
	if c.deleted[id] != nil {
		return c.checkDeletedTenant(id)
	}
	for _, do := range []func(string) error{c.checkClients, c.checkSubjects, c.checkReferences, c.checkSessions, c.checkSubjectIndex, c.checkMetadata,
		c.checkLinks, c.checkResults, c.checkTemplates, c.checkEnrolments, c.checkApplicants, c.checkRemovals, c.checkBlocklist,
		c.checkOpenings, c.checkWebhooks, c.checkBacklogs,
		c.checkCases, c.checkClaims, c.checkQueues,
		c.checkUsers, c.checkUserNames, c.checkLogins, c.checkSigninBackoffs, c.checkProvider, c.checkRetention, c.checkHolds, c.checkPolicies, c.checkUsage,
		c.checkLists, c.checkTrust, c.checkJudgements, c.checkIdentities, c.checkRaisedHits, c.checkScreeningHistory, c.checkMigration,
		c.checkFindings, c.checkSharers, c.checkRevisions, c.checkRecords} {
		if err := do(id); err != nil {
			return err
		}
	}
	return nil
}

// addFinding records a finding. Error: errTooManyFindings.
func (c *checker) addFinding(kind, where, what string, args ...any) error {
	if len(c.findings) == maxFindings {
		return errTooManyFindings
	}
	c.findings = append(c.findings, Finding{kind, where, fmt.Sprintf(what, args...)})
	return nil
}

// expect records a finding unless ok is true.
func (c *checker) expect(ok bool, kind, where, what string, args ...any) error {
	if ok {
		return nil
	}
	return c.addFinding(kind, where, what, args...)
}

// eachRow calls do for every row of a table under a prefix.
func (c *checker) eachRow(t table, prefix []byte, do func(k, v []byte) error) (err error) {
	c.scan(t, prefix, nil, func(k, v []byte) bool {
		if err = c.ctx.Err(); err == nil && !c.isLeftOver(t, k, v) && !c.isBeingImported(t, k, v) {
			err = do(k, v)
		}
		c.advanceProgress(1)
		return err == nil
	})
	return err
}

// progressInterval is the number of rows between progress reports.
const progressInterval = 1024

func (c *checker) advanceProgress(n int) {
	before := c.done
	c.done += n
	if c.progress != nil && (c.done/progressInterval > before/progressInterval || c.done == c.total) {
		c.progress(c.done, c.total)
	}
}

// decode unmarshals a row into m. If that fails, it records a finding and returns false.
func (c *checker) decode(t table, k, v []byte, m proto.Message) (bool, error) {
	if err := proto.Unmarshal(v, m); err != nil {
		return false, c.addFinding("row", describeRow(t, k), "the row cannot be read: %v", err)
	}
	return true, nil
}

// loadOrNil returns a row that another row refers to, or nil if it is missing or damaged. Damage is reported
// by the check of the row's own table.
func loadOrNil[T any, P interface {
	*T
	proto.Message
}](c *checker, t table, parts ...string) P {
	m, err := load[T, P](c, t, key(parts...))
	if err != nil {
		return nil
	}
	return m
}

// describeRow names a row for a finding.
func describeRow(t table, k []byte) string { return fmt.Sprintf("%s %q", t.name(), k) }

// parseKeyNumber returns the number that follows the first prefix bytes of a key, and false if the key does
// not end that way.
func parseKeyNumber(k []byte, prefix int) (uint64, bool) {
	if len(k) != prefix+8 {
		return 0, false
	}
	return binary.BigEndian.Uint64(k[prefix:]), true
}
