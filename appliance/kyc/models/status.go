package models

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gatehouse/appliance/kyc/packs"

	"gatehouse/store/command"
	"gatehouse/store/state"
)

// Status describes the packs in use and the progress of a migration. It holds only counts.
type Status struct {
	// Models always has an active pack.
	*command.Models
	Builtins []string // names of the packs that can be imported without a file, newest first
	Nodes    []Node
	// Faces sums the tenants that have real customers, which Tenants lists.
	Faces    *state.TemplateProgress
	Tenants  []*state.TemplateProgress
	Estimate Estimate
	Figures  Statistics
	// Recommendation is set if a better built-in pack is available, and Next always says what to do.
	Recommendation, Next string
	// NextInConsole is Next with the console's buttons instead of commands.
	NextInConsole string
	// Names holds the names of the tenants, and of a client that has proposed a step, by id.
	Names map[string]string
}

// ProposerName returns the name of whoever has proposed the pending step, which must exist. The names of users are
// sealed, so userName looks them up.
func (s *Status) ProposerName(userName func(tenant, id string) string) string {
	id := s.Proposal.By.GetId()
	if name := s.Names[id]; name != "" {
		return name
	}
	return userName(s.Proposal.Tenant, id)
}

// Node says which packs a member has loaded.
type Node struct {
	ID, Name      string
	Reachable     bool
	Active, Other packs.LoadState
	Warning       string
}

// Status returns the status of the whole cluster.
func (s *Service) Status(ctx context.Context) (*Status, error) {
	if err := s.Store.Cluster.Read(ctx); err != nil {
		return nil, err
	}
	now, err := s.readWithActive()
	if err != nil {
		return nil, err
	}
	next := s.nextStep(now)
	out := &Status{Models: now.Models, Faces: now.total, Recommendation: s.recommend(now), Names: now.names,
		Next: next.with(next.command), NextInConsole: next.with(next.button),
		Tenants: slices.DeleteFunc(slices.Clone(now.tenants), func(t *state.TemplateProgress) bool { return t.Test })}
	for _, p := range s.Packs.Builtins() {
		if p.Model != now.Active.Model {
			out.Builtins = append(out.Builtins, p.Name)
		}
	}
	for _, n := range s.nodes() {
		out.Nodes = append(out.Nodes, Node{ID: n.Node, Name: n.Name, Reachable: n.Reachable, Warning: n.Warning,
			Active: loadState(n, now.Active), Other: loadState(n, now.Other)})
	}
	if now.Other == nil {
		return out, nil
	}
	out.Estimate = s.Estimate()
	figures, err := s.Rollout.Statistics()
	if err != nil {
		return nil, err
	}
	out.Figures = *figures
	return out, nil
}

// readWithActive is like read, but names this node's pack if an upgraded cluster has not recorded one yet.
func (s *Service) readWithActive() (snapshot, error) {
	now, err := s.read()
	if err == nil && now.Active == nil {
		own := s.Packs.Status().Active
		now.Active = &command.ModelPack{Name: own.Name, Model: own.Model}
		if set, err := s.Packs.Current(); err == nil {
			now.Active = set.Row.Active
		}
	}
	return now, err
}

// nodes returns the members' reports. A member without a name is named by its id.
func (s *Service) nodes() []packs.NodeStatus {
	all := slices.Clone(s.Nodes())
	for i := range all {
		all[i].Name = cmp.Or(all[i].Name, all[i].Node)
	}
	return all
}

// loadState returns a pack's state on a node, or nothing for a nil pack.
func loadState(n packs.NodeStatus, pack *command.ModelPack) packs.LoadState {
	l, known := n.Find(pack)
	switch {
	case pack == nil:
	case !n.Reachable:
		l = packs.LoadState{Name: pack.Name, Detail: "the node does not answer"}
	case !known:
		l = packs.LoadState{Name: pack.Name, Detail: "the node has not reported on it"}
	}
	return l
}

// Recommendation returns the advice to move to the newest built-in pack, or "". It reads only this node's state.
func (s *Service) Recommendation() (string, error) {
	now, err := s.readWithActive()
	if err != nil {
		return "", err
	}
	if text := s.recommend(now); text != "" {
		return text + ". See 'gatehouse help models import'", nil
	}
	return "", nil
}

// recommend advises a cluster that uses the recognisers of an earlier built-in pack. A bank that has chosen its
// own models gets no advice.
func (s *Service) recommend(now snapshot) string {
	builtins := s.Packs.Builtins()
	if now.Other != nil || slices.IndexFunc(builtins, func(p *command.ModelPack) bool { return p.Model == now.Active.Model }) < 1 {
		return ""
	}
	return fmt.Sprintf("the cluster uses the face recognisers of an earlier release; %s makes fewer errors and searches faster", builtins[0].Name)
}

// advice says what an administrator should do now. If that is a step, each interface has its own way to take it.
type advice struct{ what, command, button string }

func (a advice) with(how string) string {
	if how == "" {
		return a.what
	}
	return a.what + ": " + how
}

func (s *Service) nextStep(now snapshot) advice {
	switch {
	case now.total.Deleting:
		return advice{what: "nothing: the templates of the retired pack are being deleted"}
	case s.recommend(now) != "":
		name := s.Packs.Builtins()[0].Name
		return advice{"start the migration", "'gatehouse models import " + name + "'", "choose " + name + ", and press “Import”"}
	case now.Other == nil:
		return advice{"nothing; to migrate to another pack", "'gatehouse models import'", "see “Import a pack”"}
	case now.Stage == state.StagePromoted:
		return now.nextAfterPromotion()
	case now.Proposal != nil:
		return advice{"another platform administrator approves the proposal, or anyone drops it",
			"'gatehouse models " + now.Proposal.Step + "' or 'gatehouse models withdraw'", "see “A step awaits four-eyes approval”"}
	}
	switch lacking, _ := s.nodesWithout(now.Other); {
	case len(lacking) > 0:
		return advice{what: fmt.Sprintf("wait until %s is loaded on %s", now.Other.Name, strings.Join(lacking, ", "))}
	case now.Stage == state.StageImported:
		return advice{"try the pack on live traffic, without effect on decisions", "'gatehouse models shadow'", "press “Start the shadow”"}
	case now.total.Counting || now.total.Waiting > s.waitingInLockedTenants(now):
		return advice{what: "wait until the recomputation has finished"}
	case isRolledBackAutomatically(now.Models):
		return advice{"find the cause of the rollback; then start the canary again, or abandon the pack",
			"'gatehouse models canary' or " + now.retireCommand(""), "press “Propose a canary” or “Retire " + now.Other.Name + "”"}
	case now.Stage == state.StageShadow:
		return advice{"if the shadow's figures are good, let the pack decide some sessions", "'gatehouse models canary'", "press “Propose a canary”"}
	}
	return advice{"if the canary's figures are good, check the effect on each tenant", "'gatehouse models promote --dry-run'",
		"open “See what a promotion would change”"}
}

func (now snapshot) nextAfterPromotion() advice {
	const sure = "when you are sure that you will not roll back, finish the migration"
	button := "press “Retire " + now.Other.Name + "”"
	switch t := now.total; {
	case t.BlockedNeedOther > 0:
		return advice{fmt.Sprintf("before retiring %s, replace the blocklist entries that need it (%s)", now.Other.Name, now.describeBlocked()),
			adviceBlocklist, "the compliance staff of these tenants add each person again from a picture, and then remove the old entry"}
	case t.HeldNeedOther > 0:
		return advice{what: fmt.Sprintf("keep %s until the legal holds on the faces that need it have ended", now.Other.Name)}
	case t.NeedOther > 0:
		return advice{sure, now.retireCommand(now.loseFacesFlag()) + "; that many faces then stop being searchable",
			"confirm the number of faces that stop being searchable, and " + button}
	}
	return advice{sure, now.retireCommand(""), button}
}

// isRolledBackAutomatically reports whether the last step was an automatic rollback.
func isRolledBackAutomatically(m *command.Models) bool {
	return m.Rollback != nil && m.Rollback.Revision == m.Revision
}
