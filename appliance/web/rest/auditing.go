package rest

import (
	"cmp"
	"context"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/opt"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/ops/auditlog"
	"gatehouse/store/audit"
)

func (s *Server) searchAudit(r *request, in api.AuditQuery) (*api.AuditFound, error) {
	if err := r.checkReplay(); err != nil {
		return nil, err
	}
	log, err := s.selectLog(r.who, (*string)(in.Log))
	if err != nil {
		return nil, err
	}
	if log, err = s.AuditLog.SelectEpoch(log, opt.Value(in.Cluster), in.Epoch); err != nil {
		return nil, err
	}
	q, err := parseAuditQuery(&in)
	if err != nil {
		return nil, err
	}
	found, err := s.AuditLog.Search(r.ctx, r.who, log, q, r.idem)
	if err != nil {
		return nil, err
	}
	out := api.AuditFound{Origin: found.Origin, Size: found.Size, Root: found.Root.String(), Total: found.Total}
	if out.Events, err = decodeEvents(found.Leaves); err != nil {
		return nil, err
	}
	if found.Next > 0 {
		out.Next = opt.Of(encodeCursor(strconv.FormatInt(found.Next, 10)))
	}
	return &out, nil
}

// parseAuditQuery validates and converts an audit log query.
func parseAuditQuery(in *api.AuditQuery) (q auditlog.Query, err error) {
	for _, f := range []struct {
		name string
		in   *string
		out  *string
		most int
	}{
		{"session", in.Session, &q.Session, 256}, {"subject", in.Subject, &q.Subject, 256}, {"reference", in.Reference, &q.Reference, 256},
		{"actor", in.Actor, &q.Actor, 256}, {"object", in.Object, &q.Object, 256}, {"action", in.Action, &q.Action, 128},
	} {
		if f.in == nil {
			continue
		}
		if *f.out = *f.in; *f.out == "" || len(*f.out) > f.most {
			return q, problem.New(problem.BadValue, "%s must have 1 to %d characters", f.name, f.most).WithField(f.name)
		}
	}
	if q.Action != "" && !audit.Action(q.Action).Valid() {
		return q, problem.New(problem.BadValue, "unknown action %.40q", q.Action).WithField("action")
	}
	if q.After, q.Before, err = parseTimeRange(in.After, in.Before); err != nil {
		return q, err
	}
	if q.Limit, err = parseLimit(in.Limit); err != nil {
		return q, err
	}
	text, err := decodeCursor(in.Cursor)
	if err != nil || text == "" {
		return q, err
	}
	if q.Below, err = strconv.ParseInt(text, 10, 64); err != nil || q.Below < 1 {
		return q, problem.New(problem.BadValue, "the cursor does not come from an earlier page").WithField("cursor")
	}
	return q, nil
}

// parseTimeRange validates the bounds of a search or range. An absent bound is the zero time.
func parseTimeRange(after, before *time.Time) (from, to time.Time, err error) {
	return opt.Value(after), opt.Value(before), cmp.Or(checkTime("after", after), checkTime("before", before))
}

// exportTimeout limits the download of an export. A million events are 700 MB, which take five minutes at 20
// Mbit/s.
const exportTimeout = time.Hour

func (s *Server) exportAudit(r *request, _ api.ExportAuditParams, in api.AuditRange) error {
	if err := r.checkReplay(); err != nil {
		return err
	}
	log, err := s.exportedLog(r.ctx, r.who, &in)
	if err != nil {
		return err
	}
	return s.SendBundle(r.ctx, r.w, r.who, log, &in, r.idem)
}

// SendBundle responds with an audit bundle, unless too many exports are already running.
func (s *Server) SendBundle(ctx context.Context, w http.ResponseWriter, c access.Caller, log string, in *api.AuditRange, idem *proposal.Idempotency) error {
	log, want, err := s.AuditLog.ParseRequest(c, log, in)
	if err != nil {
		return err
	}

	want.Files = s.Reporting
	return s.withExportSlot(c.Tenant, func() error {
		if err := http.NewResponseController(w).SetWriteDeadline(time.Now().Add(exportTimeout)); err != nil {
			return err
		}
		made, err := s.AuditLog.Export(ctx, c, log, want, idem)
		if err != nil {
			return err
		}
		w.Header().Set("Content-Type", "application/x-tar")
		w.Header().Set("Content-Length", strconv.FormatInt(made.Size(), 10))
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": strings.ReplaceAll(log, "/", "-") + ".ekab"}))
		w.WriteHeader(http.StatusOK)
		if err := made.Write(ctx, w); err != nil {
			s.Log.Warn("an export was cut off", "request", c.Request, "error", err)
			panic(http.ErrAbortHandler) // so that the client sees that the response is incomplete
		}
		return nil
	})
}

// maxConcurrentExports limits the exports on a node, because each reads its range twice and is CPU-bound. A
// tenant, whose client may be slow, gets half of them.
const maxConcurrentExports = 2

// withExportSlot runs do if the tenant can get an export slot.
func (s *Server) withExportSlot(tenant string, do func() error) error {
	if !s.exports.tryAcquire(tenant) {
		return problem.New(problem.Busy, "another export is in progress: a node runs at most %d at a time, and one per tenant", maxConcurrentExports)
	}
	defer s.exports.release(tenant)
	return do()
}

func (s *Server) cosignAudit(r *request, in api.CosignRequest) (*api.Cosigned, error) {
	if err := r.checkReplay(); err != nil {
		return nil, err
	}
	done, err := s.AuditLog.Cosign(r.ctx, r.who, strings.TrimSpace(in.Witness), []byte(in.Checkpoint), r.idem)
	if err != nil {
		return nil, err
	}
	return &api.Cosigned{Origin: done.Origin, Size: done.Size, Witness: done.Witness, SignedAt: done.At}, nil
}

func (s *Server) getAuditPolicy(r *request, params api.GetAuditPolicyParams) error {
	var err error
	log := r.who.Tenant
	if params.DeletedTenant != nil {
		if log, err = s.deletedTenantLog(r.ctx, r.who, *params.DeletedTenant); err != nil {
			return err
		}
	}
	policy, err := s.AuditLog.TrustPolicy(r.ctx, log)
	if err != nil {
		return err
	}
	return r.sendText("text/plain; charset=utf-8", []byte(policy))
}

func (s *Server) rotateAuditKey(r *request) (*api.AuditKeys, error) {
	return s.auditKeysAfter(s.AuditLog.RotateSigningKey(r.ctx, r.who, r.idem))
}

func (s *Server) retireAuditKey(r *request, params api.RetireAuditKeyParams) (*api.AuditKeys, error) {
	early := opt.Value(params.Early)
	if err := r.checkKeyOf(strconv.AppendBool(nil, early)); err != nil {
		return nil, err
	}
	return s.auditKeysAfter(s.AuditLog.RetireSigningKey(r.ctx, r.who, early, r.idem))
}

// auditKeysAfter returns the signing keys after a change of them, or passes on its error.
func (s *Server) auditKeysAfter(err error) (*api.AuditKeys, error) {
	if err != nil {
		return nil, err
	}
	all, err := s.AuditLog.SigningKeys()
	if err != nil {
		return nil, err
	}
	out := api.AuditKeys{}
	for _, k := range all {
		state := api.AuditKeyStateActive
		if !k.Active {
			state = api.AuditKeyStateOverlap
		}
		out.Keys = append(out.Keys, api.AuditSigningKey{CreatedAt: k.Created, Key: k.Key, State: state})
	}
	return &out, nil
}
