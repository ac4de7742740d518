package kyc

import (
	"fmt"
	"strings"
	"time"

	"gatehouse/appliance/api"
	"gatehouse/cmd/gatehouse/internal/cli"
)

func describeModels(m *api.Models) string {
	var w cli.Text
	w.Printf("Models: %s\n", describeStage(m))
	w.Field("active", describePack(&m.Active))
	if m.Stage == api.ModelStagePromoted {
		w.Field("previous pack", describePack(m.Other))
	} else if m.Other != nil {
		w.Field("next pack", describePack(m.Other))
	}
	if r := m.Retired; r != nil {
		w.Fieldf("retired", "%s; %s stopped being searchable", r.Pack, cli.Plural(int(r.FacesLost), "face"))
	}
	for _, n := range m.Nodes {
		w.Field("node", describeModelNode(n))
		if n.Warning != nil {
			w.Field("WARNING", n.Name+": "+*n.Warning)
		}
	}
	if r := m.Recomputation; r != nil {
		w.Field("recomputation", describeRecomputation(r))
		if t := r.Total; t.WithoutPicture > 0 {
			w.Fieldf("no picture", "%s, %d of them on the blocklist; searched with the pack that enrolled them",
				cli.Plural(int(t.WithoutPicture), "face"), t.BlockedWithoutPicture)
		}
	}
	writeModelFigures(&w, "shadow", m.Shadow)
	writeModelFigures(&w, "canary", m.Canary)
	if r := m.Rollback; r != nil {
		w.Field("rolled back", "automatically, "+cli.FormatTime(r.At)+": "+r.Reason)
	}
	if p := m.Proposal; p != nil {
		w.Fieldf("PROPOSED", "%s, by %s (%s), %s; not in effect yet", p.Text, p.ProposerName, p.ProposedBy, cli.FormatTime(p.ProposedAt))
		w.FieldIf(p.Own, "", "you proposed it, so repeating the command does not count as the approval")
	}
	w.Optional("note", m.Recommendation)
	w.Field("to do", m.Next)
	return w.String()
}

func describeStage(m *api.Models) string {
	text := "stage " + cli.OneLine(string(m.Stage))
	switch m.Stage {
	case api.ModelStageNone:
		return "no migration is in progress"
	case api.ModelStageCanary:
		text += fmt.Sprintf(" on %d %% of the sessions", cli.ValueOr(m.Percent, 0))
		if m.P95Ms != nil {
			text += fmt.Sprintf(" with a p95 budget of %v", time.Duration(*m.P95Ms)*time.Millisecond)
		}
	}
	if m.ChangedAt != nil {
		text += ", since " + cli.FormatTime(*m.ChangedAt)
	}
	return text
}

func describePack(p *api.ModelPack) string {
	text := fmt.Sprintf("%s, templates of %d numbers", p.Name, p.Dimension)
	if p.Sha256 != nil {
		text += ", SHA-256 " + *p.Sha256
	}
	return text
}

func describeModelNode(n api.ModelNode) string {
	if !n.Reachable {
		return n.Name + ": does not answer"
	}
	var all []string
	for _, p := range n.Packs {
		if p.Loaded {
			all = append(all, p.Pack+" loaded")
		} else {
			all = append(all, fmt.Sprintf("%s NOT LOADED (%s)", p.Pack, cli.ValueOr(p.Detail, "")))
		}
	}
	return n.Name + ": " + strings.Join(all, ", ")
}

func describeRecomputation(r *api.ModelRecomputation) string {
	text := fmt.Sprintf("%d of %s have both templates", r.Total.Done, cli.Plural(int(r.Total.Faces), "face"))
	switch {
	case r.Counting:
		return "the stored faces are being counted"
	case r.Finished && r.Total.Faces == 0:
		return "none is needed"
	case r.Finished:
		return "finished: " + text
	}
	text += fmt.Sprintf(", %d waiting", r.Total.Waiting)
	if r.PerSecond != nil && r.EndsAt != nil {
		text += fmt.Sprintf("; %.1f per second, ends about %s", *r.PerSecond, cli.FormatTime(*r.EndsAt))
	}
	if r.Problem != nil {
		text += "; " + *r.Problem
	}
	return text
}

// writeModelFigures writes the comparison of both packs under a name. f may be nil.
func writeModelFigures(w *cli.Text, name string, f *api.ModelFigures) {
	if f == nil {
		return
	}
	text := fmt.Sprintf("%d of %s with another outcome; %s, %d skipped", f.Different, cli.Plural(int(f.Compared), "compared session"),
		cli.Plural(int(f.Errors), "error"), f.Skipped)
	if f.Decided > 0 {
		text += fmt.Sprintf("; the canary decided %d, %d over its time budget", f.Decided, f.OverBudget)
	}
	w.Field(name, text)
	if f.Compared == 0 {
		return
	}
	for _, o := range f.Outcomes {
		w.FieldIf(o.Active != o.Next, "", "%s -> %s: %d", o.Active, o.Next, o.Sessions)
	}
	w.Fieldf("", "old / new pack: only it matched %d / %d, only it found a known face %d / %d, %d / %d ms; score shift %+.2f",
		f.MatchOnlyActive, f.MatchOnlyNext, f.DuplicateOnlyActive, f.DuplicateOnlyNext, f.ActiveMs, f.NextMs, f.ScoreShift)
}

func describeModelDryRun(d *api.ModelDryRun) string {
	var w cli.Text
	for _, t := range d.Tenants {
		w.Printf("Tenant %s (%s): %s -> %s\n", cli.OneLine(t.Name), cli.OneLine(t.Tenant), cli.OneLine(t.Before.Pack), cli.OneLine(t.After.Pack))
		for _, row := range []struct {
			name, rate    string
			before, after api.ModelThreshold
		}{
			{"match", "FMR", t.Before.Match, t.After.Match},
			{"other person", "FMR", t.Before.OtherPerson, t.After.OtherPerson},
			{"search", "FPIR", t.Before.Search, t.After.Search},
		} {
			w.Field(row.name, describeThreshold(row.before, row.rate)+" -> "+describeThreshold(row.after, row.rate))
		}
		w.Fieldf("faces", "%d in the customers' gallery; %d on any list have no picture, and stay with the old pack", t.Faces, t.FacesLeft)
		writeModelFigures(&w, "decisions", t.Evidence)
		w.Each("WARNING", t.Warnings)
		w.WriteString("\n")
	}
	return w.String()
}

func describeThreshold(t api.ModelThreshold, rate string) string {
	text := fmt.Sprintf("%.3f (%s %.2g %%", t.Score, rate, 100*t.Rate)
	if t.Extrapolated {
		text += ", extrapolated"
	}
	return text + ")"
}
