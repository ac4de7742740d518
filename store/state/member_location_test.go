package state_test

import (
	"bytes"
	"testing"

	"gatehouse/store/audit"
	"gatehouse/store/command"
	"gatehouse/store/state"
)

// someLocation returns a location for the generator, which may be absent, empty or invalid.
func (g *generator) someLocation() *command.Location {
	if g.oneIn(20) {
		return &command.Location{Country: "Germany"}
	}
	return oneOf(g, nil, &command.Location{}, &command.Location{Zone: "a"}, &command.Location{Zone: "b", Site: "Zürich", Country: "CH"})
}

func TestLocationOfAMember(t *testing.T) {
	w := foundedAt(t, state.SinceLocations)
	first := member("nod_a")
	first.Commands = command.Version
	w.ok(w.join("", first))
	want := func(l audit.Location) {
		t.Helper()
		w.view(func(v *state.View) {
			if m, err := v.Member("nod_a"); err != nil || m.Location.Value() != l {
				t.Errorf("the member is %v, %v; want it at %q", m, err, l)
			}
		})
		w.sound()
	}
	here := audit.Location{Zone: "Raum 1", Site: "Zürich", Country: "CH"}
	w.ok(w.change(&command.ChangeMember{Node: "nod_a", Location: command.NewLocation(here)}))
	w.ok(w.change(&command.ChangeMember{Node: "nod_a", Name: new("a")}))
	for _, wrong := range []*command.Location{{Country: "ch"}, {Zone: "a\nb"}, {Site: " a"}} {
		w.refusedWith(w.change(&command.ChangeMember{Node: "nod_a", Location: wrong}), state.Malformed)
	}
	want(here)
	w.ok(w.change(&command.ChangeMember{Node: "nod_a", Location: &command.Location{}}))
	want(audit.Location{})
}

func TestLocationOfAVoteReachesFollowingCases(t *testing.T) {
	w := listedLater(t, state.SinceLocations, "ses_1", "ses_2")
	here := audit.Location{Node: "nod_a", Site: "Zürich", Country: "CH"}
	w.ok(w.claim("ses_1", "cli_anna"))
	w.ok(w.command(command.Type_JUDGE_HIT, "ten_a", &command.JudgeHit{Subject: "sub_ses_1", List: "un", Entry: "7",
		Judgement: &command.Judgement{Sum: hash("a")}}))
	from := w.size("ten_a")
	w.ok(w.with(w.vote("ses_1", "cli_anna", state.Approved), &command.DecideCase{Session: "ses_1", Outcome: state.Approved, Reason: "not_listed",
		Followers: []string{"ses_2"}, Screened: &command.Screened{Versions: []string{"lst_1"}}, Location: command.NewLocation(here)}, "ses_1", "sub_ses_1"))
	for _, session := range []string{"ses_1", "ses_2"} {
		if votes := state.Votes(w.caseOf(session)); len(votes) != 1 || votes[0].Location.Value() != here {
			t.Errorf("the votes on %s: %v", session, votes)
		}
	}
	for seq := from; seq < w.size("ten_a"); seq++ {
		if leaf := w.leaf("ten_a", seq); bytes.Contains(leaf, []byte(audit.ReviewSettle)) && bytes.Contains(leaf, []byte(`"site":"Zürich"`)) {
			return
		}
	}
	t.Errorf("no event says where the following case was decided: %q", w.lastLeaves(w.size("ten_a")-from))
}
