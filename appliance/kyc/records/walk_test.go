package records_test

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"gatehouse/appliance/base/task"
	"gatehouse/appliance/kyc/kyctest"
	"gatehouse/appliance/kyc/records"
	"gatehouse/store/command"
	"gatehouse/store/id"
)

func TestAReportVisitsEverybodyAsAJob(t *testing.T) {
	c := kyctest.New(t)
	subjects := make([]string, 600) // two pages
	for i := range subjects {
		subjects[i] = c.Store.NewID(id.Subject)
		c.CreateSession(subjects[i], c.Store.NewID(id.Session))
	}
	slices.Sort(subjects)
	c.Do(command.Type_ERASE_SUBJECT, kyctest.Bank, &command.EraseSubject{Subject: subjects[0], Reason: "error"})

	var isNoted atomic.Bool
	ctx, cancel := context.WithCancel(task.WithProgress(t.Context(), func() { isNoted.Store(true) }))
	defer cancel()
	visit := func(u *command.Subject) ([]string, error) {
		if u.Id == subjects[len(subjects)-1] {
			assert.Equal(t, "512 of 600 done", c.Store.Walks.Jobs()[0].Progress(), "the job's progress")
		}
		return []string{u.Id}, nil
	}
	found, err := records.ReportOnPeople(ctx, c.Store, kyctest.Bank, "everybody", visit)
	require.NoError(t, err, "the report")
	assert.Equal(t, subjects[1:], found, "the people, in order")
	assert.True(t, isNoted.Load(), "whether the request was told of progress")
	assert.Empty(t, c.Store.Walks.Jobs(), "jobs afterwards")

	cancel()
	_, err = records.ReportOnPeople(ctx, c.Store, kyctest.Bank, "everybody", visit)
	assert.ErrorIs(t, err, context.Canceled, "a report whose caller has left")
}

func TestOnePersonsKeyIsDecryptedOnce(t *testing.T) {
	c := kyctest.New(t)
	subject := c.Store.NewID(id.Subject)
	c.CreateSession(subject, c.Store.NewID(id.Session))
	isShared := func(s *records.Store) bool {
		first, err := s.SubjectKey(kyctest.Bank, subject)
		require.NoError(t, err, "opening the key")
		second, err := s.SubjectKey(kyctest.Bank, subject)
		require.NoError(t, err, "opening it again")
		return first == second
	}
	assert.True(t, isShared(c.Store.ForOnePerson()), "whether one person's store keeps the key")
	assert.False(t, isShared(c.Store), "whether the shared store keeps it")
}
