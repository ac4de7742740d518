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
	w.settle()
	w.listChanged(party)
}

// wait lets the last day pass in parts, because nothing is deleted for a day after the clock has jumped.
func (w *world) wait(s step) error {
	days, err := strconv.Atoi(s.words["DAYS"])
	require.NoError(w.t, err, "the number of days")
	for _, hours := range []int{24*days - 26, 13, 13} {
		w.bank.Cluster.Advance(time.Duration(hours) * time.Hour)
		require.NoError(w.t, errorOf(w.bank.Cluster.Tick(w.ctx)), "ticking")
	}
	w.days += days
	return nil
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
	w.observe()
	w.restored(newest)
	w.corrected = everybody
	for _, party := range slices.Sorted(maps.Keys(w.listed)) {
		w.publish(party)
	}
	return nil
}

func (w *world) finalise(step) error {
	if !w.old {
		return errImpossible
	}
	w.bank.Cluster.Finalise()
	w.old = false
	return nil
}
