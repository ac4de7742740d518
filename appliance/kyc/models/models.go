// Package models runs a model migration for platform administrators: the import of a pack, the stages, and the status.
// Monitor tries the next pack on live traffic, Recomputer gives the stored faces its templates, and package packs loads it.
//
// The state machine enforces the stages, four eyes and the faces that must stay searchable. This package adds what
// only a running cluster knows, such as which nodes have loaded a pack. It must never show personal data.
package models

import (
	"context"
	"errors"
	"io"

	"gatehouse/appliance/base/access"
	"gatehouse/appliance/kyc/packs"

	"gatehouse/appliance/kyc/records"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Packs checks, stores and loads model packs on this node. *packs.Registry implements it.
type Packs interface {
	packs.Source
	Store(ctx context.Context, body io.Reader, size int64, sum []byte) (*command.ModelPack, error)
	Builtin(ctx context.Context, name string) (*command.ModelPack, error)
	Builtins() []*command.ModelPack
	Discard(*command.ModelPack)
	Status() packs.Status
}

// Rollout compares the active pack with the next one. *Monitor implements it.
type Rollout interface {
	Statistics() (*Statistics, error)
	DryRun(context.Context) ([]TenantDryRun, error)
}

// Config holds the service's dependencies.
type Config struct {
	Store   *records.Store
	Packs   Packs
	Rollout Rollout
	// Nodes returns what each member has last reported about its packs.
	Nodes func() []packs.NodeStatus
	// Estimate returns the speed of the recomputation.
	Estimate func() Estimate
}

// Service offers the steps of a model migration. It is safe for concurrent use.
type Service struct{ Config }

// New returns a Service.
func New(c Config) *Service { return &Service{c} }

// snapshot is the replicated part of a migration at one point in time.
type snapshot struct {
	*command.Models
	total   *state.TemplateProgress
	tenants []*state.TemplateProgress
	names   map[string]string // of the tenants, and of a client that has proposed a step, by id
}

// read returns this node's state of the migration.
func (s *Service) read() (now snapshot, err error) {
	err = s.Store.State.View(func(v *state.View) (err error) {
		if now.Models, err = v.Models(); err != nil {
			return err
		}
		if now.total, now.tenants, err = v.TemplateProgress(); err != nil {
			return err
		}
		now.names, err = readNames(v, now.Proposal)
		return err
	})
	return now, err
}

// readNames returns the names of the tenants and, if a client has made the proposal p, of that client. p may be nil.
func readNames(v *state.View, p *command.ModelProposal) (map[string]string, error) {
	tenants, err := v.Tenants()
	if err != nil {
		return nil, err
	}
	names := map[string]string{}
	for _, t := range tenants {
		names[t.Id] = t.Name
	}
	if p == nil {
		return names, nil
	}
	c, err := v.Client(p.Tenant, p.By.GetId())
	if err == nil {
		names[c.Id] = c.Name
	} else if !errors.Is(err, state.ErrNotFound) {
		return nil, err
	}
	return names, nil
}

// readForChange returns the cluster's newest state of the migration.
func (s *Service) readForChange(ctx context.Context) (snapshot, error) {
	if err := s.Store.Cluster.Read(ctx); err != nil {
		return snapshot{}, err
	}
	return s.read()
}

// clusterWide returns the caller without a tenant, so that its commands go to the cluster's own audit log.
func clusterWide(c access.Caller) access.Caller {
	c.Tenant = ""
	return c
}
