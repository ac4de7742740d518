package histories

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/store/state"
)

// This file plays what happens to the whole bank: lists, time, backups and the upgrade.

func (w *world) list(s step) error {
	party := s.words["UNLISTED"]
	if w.listed[party] {
		return errImpossible
	}
	w.listed[party] = true
	w.publish(party)
	return nil
}

func (w *world) delist(s step) error {
	w.listed[s.words["LISTED"]] = false
	w.publish(s.words["LISTED"])
	return nil
}

func (w *world) renumber(s step) error {
	w.entryIDs[s.words["LISTED"]]++
	w.publish(s.words["LISTED"])
	return nil
}

func (w *world) renewList(s step) error {
	if _, exists := w.published[s.words["STALE"]]; !exists {
		return errImpossible
	}
	w.publish(s.words["STALE"])
	return nil
}

// publish activates a new version of the list that may name a party. Each party has a list of its own, with one more
// entry that matches nobody and differs in each version.
func (w *world) publish(party string) {
	i := identityOf(party)
	name, file := "own.csv", fmt.Sprintf("id,type,name,birth_date,documents,reason\nx%d,person,Ozymandias Buttercup,,,\n", w.now)
	entry := fmt.Sprintf("%s,person,%s,%s,%s,%s\n", party, i.name, i.birth, i.number, confidential)
	if topic := topics[party]; topic != "" {
		const entity = `{"id":"%s-%d","schema":"Person","target":true,"referents":[%s],` +
			`"properties":{"name":[%q],"birthDate":[%q],"passportNumber":[%q],"topics":[%q]}}` + "\n"
		var former []string
		for n := range w.entryIDs[party] {
			former = append(former, fmt.Sprintf(`"%s-%d"`, party, n))
		}
		name, file = "entities.ftm.json", fmt.Sprintf(entity, "x", w.now, "", "Ozymandias Buttercup", "1950-05-05", "ZZ0918273", topic)
		entry = fmt.Sprintf(entity, party, len(former), strings.Join(former, ","), i.name, i.birth, i.number, topic)
	}
	if w.listed[party] {
		file += entry
	}
	w.bank.ActivateFile("watch-"+party, name, file)
	w.published[party] = w.days
	w.settle()
	w.listChanged(party)
}

// passDays lets the last day pass in parts, because nothing is deleted for a day after the clock has jumped.
func (s *stage) passDays(c *kyctest.Cluster, days int) {
	for _, hours := range []int{24*days - 26, 13, 13} {
		c.Advance(time.Duration(hours) * time.Hour)
		require.NoError(s, errorOf(c.Tick(s.Context())), "ticking")
		require.NoError(s, errorOf(c.ProcessDue(s.Context())), "processing what is due")
	}
}

func (w *world) wait(s step) error {
	days, err := strconv.Atoi(s.words["DAYS"])
	require.NoError(w.t, err, "the number of days")
	w.t.passDays(w.bank.Cluster, days)
	w.days += days
	w.examineOverdue()
	w.settle()
	for _, v := range w.visits {
		isKept := func(o *visit) bool {
			isCustomer := v.relationship == "" && o.before.state != state.Erased && state.IsOnFile(w.bank.Cluster.Session(o.id))
			return isCustomer || o.before.inCase || o.before.state == state.Collecting || o.kind == imported || len(w.held) > 0
		}
		if days > retentionDays && v.before.state != state.Erased && v.relationship != state.RelationshipActive && !some(w.visitsOf(v), isKept) {
			w.expect("erasure: retention ends", v.state == state.Erased, "%s is %s", v, v.state)
		}
	}
	return nil
}

// examineOverdue lets the node end the sessions whose time is up. It submits those in whose document it finds something.
func (w *world) examineOverdue() {
	w.bank.Sessions.CheckExpiring(w.ctx)
	w.observe()
	for _, v := range filter(w.visits, func(v *visit) bool { return v.state == state.Submitted }) {
		w.bank.Work(v.session())
		w.observe()
		w.submitted(v)
	}
}

type backup struct {
	state  kyctest.Backup
	memory memory
}

func (w *world) backUp(step) error {
	w.backup = &backup{w.bank.Cluster.Backup(), w.memory.clone()}
	return nil
}

// restore also imports today's lists again, as a bank would.
func (w *world) restore(step) error {
	if w.backup == nil {
		return errImpossible
	}
	w.bank.Cluster.Restore(w.backup.state)
	w.bank.Restart()
	newest := w.memory
	w.memory, w.backup = w.backup.memory, nil
	w.wasRestored, w.isRestoring = true, true
	for _, v := range newest.visits { // an erasure is repeated, and so what it has left of an impostor stays
		if w.impostors[v.id] != "" && w.visit(v.id) == nil && v.state != state.Erased {
			w.visits = append(w.visits, v)
		}
	}
	w.observe()
	w.restored(newest)
	w.forgetUndone()
	for _, party := range slices.Sorted(maps.Keys(w.listed)) {
		w.publish(party)
	}
	return nil
}

// restored takes in what a restore keeps of the newest state: erasures, detachments and retired faces. What a detachment has left may be
// as it was then, or as it is now.
func (w *world) restored(newest memory) {
	for _, e := range w.entries {
		later := first(newest.entries, func(o *entry) bool { return o.source == e.source && o.step == e.step && o.face == e.face })
		if v := w.visit(e.source); later != nil && (later.onFile < e.onFile || later.isLost != e.isLost) {
			e.onFile = min(e.onFile, later.onFile)
			v.isDisplaced = true
			v.isReplaced = max(v.isReplaced, maybe)
			w.takeBack(v, maybe)
		}
	}
	for _, v := range w.visits {
		v.touched = w.now
		w.question(v)
		if v.kind != kept {
			continue
		}
		w.findings = append(w.findings, filter(newest.findings, func(f *finding) bool { return f.source == v.id })...)
		for _, f := range w.findingsOf(v) {
			f.stands = maybe
		}
	}
}

// finalise lets the cases that are open go on as they have begun.
func (w *world) finalise(step) error {
	if w.isFinalised() {
		return errImpossible
	}
	w.bank.Cluster.Finalise()
	w.settle()
	for _, f := range w.findings {
		f.isFromBefore = true
	}
	for _, v := range filter(w.visits, func(v *visit) bool { return v.inCase }) {
		v.isFromBefore = true
		w.question(v)
	}
	return nil
}
