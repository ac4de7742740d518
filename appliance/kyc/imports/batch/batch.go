// Package batch screens a file of customers who were not verified here, and keeps them under monitoring.
//
// The file stays in memory and is checked completely before anything is stored. Its rows are then screened,
// enrolled and answered page by page. Enrolment can be repeated without effect, so sending a file again
// resumes an interrupted run.
//
// Package imports takes each of its rows through the same steps, and commits the enrolment together with the row's pictures.
package batch

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"golang.org/x/sync/semaphore"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/proposal"
	"gatehouse/appliance/kyc/customerfile"
	"gatehouse/appliance/kyc/records"
	"gatehouse/appliance/kyc/screening"
	"gatehouse/appliance/kyc/standing"
	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/id"
	"gatehouse/store/state"
)

const (
	// MaxFile is the size limit of a file in bytes. It allows 268 for each of customerfile.MaxCustomers rows.
	MaxFile = 256 << 20
	// maxRuns limits the files that a node holds in memory.
	maxRuns = 2
)

// Service screens files and ends monitoring. It is safe for concurrent use.
type Service struct {
	store     *records.Store
	screening *screening.Service
	standing  *standing.Service
	runs      *semaphore.Weighted
	// cores is shared by all runs, so that together they leave half of the cores to verifications.
	cores *semaphore.Weighted
}

// New returns a service.
func New(people *standing.Service) *Service {
	return &Service{store: people.Store, screening: people.Screening, standing: people,
		runs: semaphore.NewWeighted(maxRuns), cores: semaphore.NewWeighted(int64(workers()))}
}

// Read reads a file into memory. The caller must close the run.
func (s *Service) Read(ctx context.Context, c access.Caller, name string, file io.Reader) (_ *Run, err error) {
	if !s.runs.TryAcquire(1) {
		return nil, problem.New(problem.Busy, "this node is already screening %d files", maxRuns).WithAdvice("wait until one is done, or use another node")
	}
	defer func() {
		if err != nil {
			s.runs.Release(1)
		}
	}()
	content, err := io.ReadAll(io.LimitReader(file, MaxFile+1))
	if err != nil {
		return nil, err
	}
	if len(content) > MaxFile {
		return nil, problem.New(problem.TooLarge, "the file is too large").WithField("file").WithLimit(fmt.Sprintf("%d bytes", MaxFile)).
			WithAdvice("remove the columns that screening does not need, or split the file")
	}
	return &Run{intake: intake{s: s, caller: c}, name: name, content: content}, nil
}

// Parse checks the whole file, and sets the run's options.
func (r *Run) Parse(ctx context.Context, o Options) error {
	options := customerfile.Options{Mapping: o.Mapping, Encoding: o.Encoding, Unique: o.Monitor, Survey: &r.survey}
	read, err := customerfile.Read(ctx, r.name, r.content, options, r.s.store.Now())
	if err == nil && o.Monitor {
		err = r.checkIgnored(&o.Mapping)
	}
	if err != nil {
		return screening.FileProblem(err, problem.BadDocument, "correct the file and send it again; nothing was screened or stored")
	}
	r.monitor, r.semicolon = o.Monitor, o.Semicolon
	r.customers, r.columns = read.Customers, read.Columns
	r.warnings = read.Warnings
	r.totals, r.content = read.Totals, nil
	return nil
}

// Open opens a file that Parse has refused.
func (r *Run) Open(context.Context) (io.ReadCloser, error) {
	return io.NopCloser(bytes.NewReader(r.content)), nil
}

// Carry returns a file that Parse has refused, as screening.Service.Carry does.
func (r *Run) Carry(context.Context) (string, error) {
	return r.s.screening.Carry(r.caller, screening.CarriedUpload, r.name, bytes.NewReader(r.content))
}

// End ends the monitoring of a customer, and returns the monitoring record.
func (s *Service) End(ctx context.Context, c access.Caller, subject string) (*command.Session, error) {
	if id.Check(id.Subject, subject) != nil {
		return nil, problem.New(problem.NotFound, "the subject does not exist").
			WithAdvice("give the id from the column subject of the result, which begins with sub_, or use 'gatehouse customers unmonitor --subject-ref-file'")
	}
	if err := s.store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	if _, err := s.store.SubjectKey(c.Tenant, subject); err != nil {
		return nil, err
	}
	var all []*command.Session
	err := s.store.State.View(func(v *state.View) error {
		for _, one := range slices.Concat([]string{subject}, v.LinkedSubjects(c.Tenant, subject)) {
			record, err := v.MonitoringRecord(c.Tenant, one)
			if err == nil {
				all = append(all, record)
			} else if !errors.Is(err, state.ErrNotFound) {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, problem.New(problem.NotFound, "the customer was never put under monitoring from a file")
	}
	var awaiting error // of the first record; the others are proposed too, so that one round of approvals ends them all
	for _, record := range all {
		e := proposal.Event(c, audit.MonitoringEnd, "session", record.Id)
		e.Subject = record.Subject
		_, err := s.store.Propose(ctx, c, command.Type_END_MONITORING, &command.EndMonitoring{Session: record.Id}, nil, e)
		if err != nil && problem.AsAwaiting(err) == nil {
			return nil, err
		}
		awaiting = cmp.Or(awaiting, err)
	}
	if awaiting != nil {
		return nil, awaiting
	}
	return s.store.Session(c.Tenant, all[0].Id)
}
