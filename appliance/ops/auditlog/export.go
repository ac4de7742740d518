package auditlog

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog/report"
	"gatehouse/store/audit"
	"gatehouse/store/audit/bundle"
	"gatehouse/store/audit/index"
	"gatehouse/store/audit/sample"
	"gatehouse/store/audit/segment"
	"gatehouse/store/audit/trust"
	"gatehouse/store/command"
	"gatehouse/store/keys"
	"gatehouse/store/state"
	"gatehouse/store/state/eventlog"
)

// Range selects the part of a log to export for an auditor.
type Range struct {
	From, To      *int64 // log sizes; nil means the start or the current end of the log
	After, Before time.Time
	Nonce         string
	Recipient     *bundle.Recipient // who may read the personal values; nil discloses none
	Names         bool              // include the names of the caller's tenant's staff and API clients that act in the range
	// Sample asks for an auditor's sample, from Files, instead of the personal values. It then sets the range and the nonce.
	Sample *sample.Request
	Files  SampleSource
}

// Export prepares a bundle. It records the export in the audit log before it returns.
func (s *Service) Export(ctx context.Context, c access.Caller, name string, r Range, idem *proposal.Idempotency) (*bundle.PreparedBundle, error) {
	if err := s.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	if r.Sample != nil && !isClosed(name) {
		r.Nonce = r.Sample.Nonce
	}
	e, err := s.buildExport(ctx, c, name, r)
	if err != nil {
		return nil, err
	}
	done := proposal.Event(c, audit.AuditExport, "log", name)
	done.Facts = map[string]string{"from": strconv.FormatInt(e.From, 10), "to": strconv.FormatInt(e.To, 10),
		"disclosures": strconv.FormatBool(r.Recipient != nil)}
	if r.Nonce != "" {
		done.Facts["nonce"] = r.Nonce
	}
	if r.Names {
		done.Facts["names"] = "true"
	}
	if r.Recipient != nil {
		done.Facts["recipient"] = fmt.Sprintf("%x", sha256.Sum256([]byte(r.Recipient.String())))
	}
	prepared, err := e.Prepare(ctx)
	if errors.Is(err, bundle.ErrTooLarge) {
		return nil, problem.New(problem.TooLarge, "%v", err)
	}
	if err != nil {
		return nil, damagedError(err, e.Origin)
	}
	if e.Sample != nil {
		addSampleFacts(done, e.Sample)
		if err := s.recordSample(ctx, c, e.Sample); err != nil {
			return nil, err
		}
	}
	return prepared, s.RecordIdempotent(ctx, c, idem, done)
}

func (s *Service) buildExport(ctx context.Context, c access.Caller, name string, r Range) (*bundle.Export, error) {
	log := s.State.Log(name)
	h, challenge, err := s.recordChallenge(ctx, c, name, r)
	if err != nil {
		return nil, err
	}
	from, to, err := s.resolveRange(ctx, name, h, r)
	if err != nil {
		return nil, err
	}
	var drawn *bundle.Sample
	if r.Sample != nil {
		if drawn, from, err = s.drawSample(ctx, c, name, h, r, to); err != nil {
			return nil, err
		}
		if challenge >= 0 && challenge < r.Sample.Events {
			return nil, problem.New(problem.BadValue, "the bank had the nonce before the request's checkpoint, so the draw would prove nothing").
				WithField("sample").WithAdvice("have the auditor make up a new nonce")
		}
	}
	if challenge >= to || challenge >= 0 && challenge < from {
		return nil, problem.New(problem.BadValue, "the nonce is in the log as event %d, which is outside the range from %d to %d",
			challenge, from, to).WithField("nonce")
	}
	e := &bundle.Export{
		Origin: h.Origin, From: from, To: to, Nonce: r.Nonce, Challenge: challenge, Hashes: log, Leaves: log.Scan, Recipient: r.Recipient,
		Now: s.Now,
		Sign: func(text string) ([]byte, error) {
			s.signing.Lock() // keeps the keys from being retired during signing
			defer s.signing.Unlock()
			return s.signer.SignText(h.Origin, text)
		},
	}
	e.Sample = drawn
	if r.Recipient != nil && drawn == nil {
		e.Openings = func(leaf *audit.Leaf) ([]audit.Opening, error) { return s.decryptOpenings(c.Tenant, name, leaf) }
	}
	if r.Names {
		e.ActorName = func(actor string) string { return s.ActorName(c.Tenant, actor) }
	}
	end, err := s.signCheckpointAt(name, h.Origin, to)
	if err != nil {
		return nil, err
	}
	start := signedCheckpoint{}
	if from > 0 {
		if start, err = s.signCheckpointAt(name, h.Origin, from); err != nil {
			return nil, err
		}
	}
	e.Start, e.End = start.note, end.note
	if log, _, _ := strings.Cut(name, "/"); log != audit.System {
		if e.System, err = s.anchorProofs(ctx, name, from, to); err != nil {
			return nil, err
		}
	}
	if e.Keys, err = s.verifierKeys(h.Origin); err != nil {
		return nil, err
	}
	e.Report, err = s.newReport(e, start, end)
	return e, err
}

// recordChallenge writes the auditor's nonce to the log if it is not there yet, and anchors the log's head.
// It returns the head and the sequence number of the nonce's event, or -1 if there is no nonce.
func (s *Service) recordChallenge(ctx context.Context, c access.Caller, name string, r Range) (eventlog.LogHead, int64, error) {
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return h, 0, err
	}
	at := int64(-1)
	if r.Nonce != "" {
		s.nonces.Lock()
		defer s.nonces.Unlock()
		if at, err = s.findNonce(ctx, name, h, r.Nonce); err != nil {
			return h, 0, damagedError(err, h.Origin)
		}
		if at < 0 {
			if isClosed(name) {
				return h, 0, problem.New(problem.BadValue, "%s is closed, so the nonce cannot be written to it", h.Origin).WithField("nonce")
			}
			if r.To != nil || !r.Before.IsZero() {
				return h, 0,
					problem.New(problem.BadValue,
						"the nonce is not in the log yet: leave out the end of the range, so that the nonce is included").WithField("nonce")
			}
			e := proposal.Event(c, audit.AuditChallenge, "log", name)
			e.Facts = map[string]string{"nonce": r.Nonce}
			if name == audit.System { // the nonce must be in the log that is exported
				c = withoutTenant(c)
			}
			a, err := s.Propose(ctx, c, command.Type_RECORD, nil, nil, e)
			if err != nil {
				return h, 0, err
			}
			at = int64(a.Seq)
		}
	}
	if err := s.Tick(ctx); err != nil {
		return h, 0, err
	}
	h, err = log.Head()
	return h, at, err
}

// findNonce returns the sequence number of the newest event with this nonce, or -1.
func (s *Service) findNonce(ctx context.Context, name string, h eventlog.LogHead, nonce string) (int64, error) {
	all, err := s.finder.findAll(ctx, name, h, index.NewTerm(index.Action, string(audit.AuditChallenge)))
	if err != nil {
		return 0, err
	}
	for _, seq := range slices.Backward(all) {
		leaf, err := s.readLeaf(name, seq)
		if err != nil {
			return 0, err
		}
		if leaf.Action == audit.AuditChallenge && leaf.Data["nonce"] == nonce {
			return seq, nil
		}
	}
	return -1, nil
}

func (s *Service) readLeaf(name string, seq int64) (*audit.Leaf, error) {
	b, err := s.State.Log(name).Leaf(seq)
	if err != nil {
		return nil, err
	}
	return audit.DecodeLeaf(b)
}

// resolveRange returns the log's size at the start and at the end of r. An open-ended range ends at the
// latest anchor.
func (s *Service) resolveRange(ctx context.Context, name string, h eventlog.LogHead, r Range) (from, to int64, err error) {
	switch {
	case r.To != nil:
		to = *r.To
	case !r.Before.IsZero():
		to, err = s.sizeAt(ctx, name, h, r.Before)
	case name == audit.System, isClosed(name):
		to = h.Size
	default:
		to = h.Anchored
	}
	if err != nil {
		return 0, 0, damagedError(err, h.Origin)
	}
	if r.From != nil {
		from = *r.From
	} else if !r.After.IsZero() {
		if from, err = s.sizeAt(ctx, name, h, r.After); err != nil {
			return 0, 0, damagedError(err, h.Origin)
		}
		from = min(from, to)
	}
	if from < 0 || from > to || to > h.Size {
		if from > h.Size || to > h.Size {
			return 0, 0, problem.New(problem.BadValue, "the log has %d events, but the range needs %d", h.Size,
				max(from, to)).WithField("to").WithAdvice(adviseBeyondEnd(name, h.Origin))
		}
		return 0, 0, problem.New(problem.BadValue, "the range starts at %d but ends at %d", from,
			to).WithField("to").WithAdvice("choose an end that is not before the start")
	}
	if to == 0 {
		return 0, 0, problem.New(problem.NotFound, "there is no event before the end of the range").WithAdvice("choose a later end").
			WithHeading("There is nothing to export")
	}
	return from, to, nil
}

// adviseBeyondEnd says what to do about a range that a log does not reach. Each epoch counts its events from 0.
func adviseBeyondEnd(name, origin string) string {
	_, _, epoch, err := audit.ParseOrigin(origin)
	switch {
	case isClosed(name):
		return fmt.Sprintf("epoch %d was closed at that size, and any later events are lost: export the next epoch from 0", epoch)
	case err == nil && epoch > 1:
		return fmt.Sprintf("the log began epoch %d at event 0 after a restore or recovery: if the auditor's last bundle is of epoch %d, export the "+
			"rest of it with --epoch %[2]d, and then this epoch from 0; if it is of epoch %[1]d, the log was rolled back", epoch, epoch-1)
	}
	return "choose a range within the log; if an auditor has verified more events, the log was rolled back"
}

// sizeAt returns the number of events before a time. It uses ts_mono, which decreases only at a reset of the time.
func (s *Service) sizeAt(ctx context.Context, name string, h eventlog.LogHead, at time.Time) (int64, error) {
	from, failed := s.State.Log(name).FirstAfterReset(audit.Time(at.UnixNano()))
	size := sort.Search(int(h.Size-from), func(i int) bool {
		if failed = errors.Join(failed, ctx.Err()); failed != nil {
			return true
		}
		leaf, err := s.readLeaf(name, from+int64(i))
		if err != nil {
			failed = err
			return true
		}
		return leaf.TSMono >= audit.Time(at.UnixNano())
	})
	return min(from+int64(size), h.Size), failed
}

// signedCheckpoint is a checkpoint with the signatures of its witnesses.
type signedCheckpoint struct {
	note      []byte
	witnesses []report.Cosigner
}

// signCheckpointAt signs the checkpoint for a size and adds its stored cosignatures.
func (s *Service) signCheckpointAt(name, origin string, size int64) (signed signedCheckpoint, err error) {
	log := s.State.Log(name)
	h, err := log.Head()
	if err != nil {
		return signed, err
	}
	s.signing.Lock()
	if isClosed(name) {
		signed.note, err = s.signer.SignClosed(origin, size, h.Size, log)
	} else {
		signed.note, err = s.signer.SignEarlier(origin, size, log)
	}
	s.signing.Unlock()
	if errors.Is(err, segment.ErrDamaged) {
		err = damagedError(err, origin)
	}
	if err != nil {
		return signed, err
	}
	rows, err := state.Read(s.State, func(v *state.View) ([]*command.Cosignature, error) { return v.Cosignatures(name, size) })
	var lines []string
	for _, row := range rows {
		who, _, at, err := trust.ParseCosignatureLine(row.Line)
		if err != nil {
			return signed, err
		}
		lines, signed.witnesses = append(lines, row.Line), append(signed.witnesses, report.Cosigner{Name: who, At: at})
	}
	if err == nil && len(lines) > 0 {
		signed.note, err = trust.Merge(signed.note, lines...)
	}
	return signed, err
}

// decryptOpenings returns the commitment openings of an event's personal values, or nil if the subject was erased.
func (s *Service) decryptOpenings(tenant, log string, leaf *audit.Leaf) ([]audit.Opening, error) {
	if len(leaf.PII) == 0 || leaf.SubjectRef == "" {
		return nil, nil
	}
	var row *command.Tenant
	var who *command.Subject
	var sealed []byte
	err := s.State.View(func(v *state.View) (err error) {
		if row, err = v.Tenant(tenant); err != nil {
			return err
		}
		if who, err = v.Subject(tenant, leaf.SubjectRef); err != nil {
			return err
		}
		sealed, err = v.Openings(tenant, leaf.SubjectRef, log, leaf.Seq)
		return err
	})
	if errors.Is(err, state.ErrNotFound) || err == nil && who.ErasedNs != 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	t, err := s.Keys.Tenant(tenant, row.Key)
	if err != nil {
		return nil, err
	}
	subject, err := t.Subject(who.Id, who.Key)
	if err != nil {
		return nil, err
	}
	b, err := proposal.OpenCompact(subject, keys.FieldLocation{Table: "openings", Field: string(leaf.Action), Row: leaf.Object.ID, Version: 1}, sealed)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the commitment openings of event %d: %w", leaf.Seq, err)
	}
	var all []audit.Opening
	return all, json.Unmarshal(b, &all)
}

// verifierKeys returns the public keys of the log's signers, for the auditor's information.
func (s *Service) verifierKeys(origin string) ([]bundle.Key, error) {
	var all []bundle.Key
	verifiers, err := s.Keys.Verifiers(origin)
	for _, v := range verifiers {
		all = append(all, bundle.Key{VKey: v})
	}
	return all, err
}

// newReport returns the human-readable report for the range.
func (s *Service) newReport(e *bundle.Export, start, end signedCheckpoint) (bundle.Report, error) {
	cluster, tenant, _, err := audit.ParseOrigin(e.Origin)
	if err != nil {
		return nil, err
	}
	m := report.Meta{Origin: e.Origin, Tenant: tenant, Cluster: cluster, From: e.From, To: e.To, Nonce: e.Nonce, Version: s.Version}
	m.ExportedAt = audit.Location{Site: s.Location.Site, Country: s.Location.Country} // all nodes of a site make the same bundle
	if e.System != nil {
		m.Anchors = len(e.System.Anchors)
	}
	for _, k := range e.Keys {
		m.Keys = append(m.Keys, k.VKey)
	}
	if m.End, err = reportHead(end, m.Keys); err == nil && start.note != nil {
		m.Start, err = reportHead(start, m.Keys)
	}
	return report.New(m), err
}

// reportHead summarises, for the report, a checkpoint that this node has signed with the given keys.
func reportHead(s signedCheckpoint, keys []string) (report.Head, error) {
	c, err := audit.ParseCheckpoint(s.note)
	if err != nil {
		return report.Head{}, err
	}
	return report.Head{Size: c.Size, Root: c.Root.String(), Signed: keys, Cosigned: s.witnesses}, nil
}
